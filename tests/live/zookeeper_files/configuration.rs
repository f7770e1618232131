//! `inspect zoo.cfg`: a server starts with its configuration exactly when `inspect` says so.

use super::{copy, directory, word};
use crate::cluster::Cluster;
use crate::common::{free_address, wait};
use crate::versions;
use serde_json::Value;
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// What is changed in a configuration that works.
struct Change {
    name: &'static str,
    /// Lines that replace those with the same key; `KEY=` removes it.
    lines: &'static [&'static str],
    myid: Option<&'static str>,
    dynamic: Option<&'static str>,
    /// In the reason; `None` if a server starts.
    refused: Option<&'static str>,
}

const fn change(name: &'static str, lines: &'static [&'static str], refused: Option<&'static str>) -> Change {
    Change { name, lines, myid: Some("1\n"), dynamic: None, refused }
}

const ALONE: &[&str] = &["server.1=", "server.2=", "server.3="];
const LISTED: &str =
    "server.1=127.0.0.1:QUORUM:ELECTION;CLIENT\nserver.2=127.0.0.1:2:3;4\nserver.3=127.0.0.1:5:6;7\n";
const WITH_DYNAMIC: &[&str] =
    &["server.1=", "server.2=", "server.3=", "clientPort=", "dynamicConfigFile=DYNAMIC"];

const CHANGES: [Change; 40] = [
    change("an-ensemble", &[], None),
    change("alone", ALONE, None),
    Change { myid: None, ..change("alone-without-myid", ALONE, None) },
    Change { myid: None, ..change("no-myid", &[], Some("myid: the file is missing")) },
    Change { myid: Some("4\n"), ..change("another-id", &[], Some("server 4 is not in the member list")) },
    change("no-limit", &["initLimit="], Some("initLimit is not set")),
    change("zero-limit", &["syncLimit=0"], Some("syncLimit is not set")),
    change("no-limit-alone", &["initLimit=", "server.1=", "server.2=", "server.3="], None),
    change("other-port", &["clientPort=9"], Some("clientPort is 9")),
    change("own-address", &["clientPortAddress=127.0.0.1"], Some("clientPort is 127.0.0.1:")),
    change(
        "listed-address",
        &["clientPortAddress=127.0.0.1", "server.1=127.0.0.1:QUORUM:ELECTION;127.0.0.1:CLIENT"],
        None,
    ),
    change(
        "address-of-a-name",
        &["clientPortAddress=localhost", "server.1=127.0.0.1:QUORUM:ELECTION;127.0.0.1:CLIENT"],
        None,
    ),
    change(
        "another-address",
        &["clientPortAddress=127.0.0.1", "server.1=127.0.0.1:QUORUM:ELECTION;127.0.0.2:CLIENT"],
        Some("has 127.0.0.2:"),
    ),
    change(
        "secure-port",
        &["secureClientPort=9", "server.1=127.0.0.1:QUORUM:ELECTION;CLIENT;8"],
        Some("secureClientPort is 9"),
    ),
    change("one-port", &["server.2=127.0.0.1:2"], Some("it needs HOST:QUORUM_PORT")),
    change("one-port-twice", &["server.2=127.0.0.1:2:2"], Some("the two ports must differ")),
    change("a-port-by-name", &["server.2=127.0.0.1:two:3"], Some("a port is not a number")),
    change("unknown-role", &["server.2=127.0.0.1:2:3:voter"], Some("the role is neither")),
    change("a-loud-role", &["server.2=127.0.0.1:2:3:PARTICIPANT"], None),
    change("id-by-name", &["server.two=127.0.0.1:2:3"], Some("the id is not a number")),
    change("no-number", &["clientPort=x"], Some("clientPort is not a number")),
    change(
        "address-alone",
        &["clientPort=", "clientPortAddress=127.0.0.1"],
        Some("clientPortAddress is set"),
    ),
    change("session-timeouts", &["minSessionTimeout=90000"], Some("minSessionTimeout is larger")),
    change("no-tick", &["tickTime=0"], Some("tickTime=0")),
    change(
        "never-alone",
        &["server.1=", "server.2=", "server.3=", "standaloneEnabled=false"],
        Some("no voter"),
    ),
    change("one-voter", &["server.2=127.0.0.1:2:3:observer", "server.3="], Some("fewer than two voters")),
    Change { dynamic: Some(LISTED), ..change("dynamic", WITH_DYNAMIC, None) },
    change("no-dynamic-file", WITH_DYNAMIC, Some("dynamicConfigFile: it cannot be read")),
    Change {
        dynamic: Some("version=1\nserver.1=127.0.0.1:QUORUM:ELECTION;CLIENT\n"),
        ..change("version-inside", WITH_DYNAMIC, Some("version="))
    },
    Change {
        dynamic: Some(LISTED),
        ..change("two-lists", &["dynamicConfigFile=DYNAMIC"], Some("only allowed in the dynamic file"))
    },
    change("epochs-alone", ALONE, None),
    change("election", &["electionAlg=1"], Some("electionAlg=1")),
    change("role", &["peerType=voter"], Some("peerType is neither")),
    change("login-off", &["quorum.auth.learnerRequireSasl=true"], Some("enableSasl=true")),
    change("login-of-others-off", &["quorum.auth.serverRequireSasl=true"], Some("enableSasl=true")),
    change(
        "login-of-others",
        &["quorum.auth.enableSasl=true", "quorum.auth.serverRequireSasl=true"],
        Some("needs quorum.auth.learnerRequireSasl"),
    ),
    Change {
        dynamic: Some("tickTime=2000\nserver.1=127.0.0.1:QUORUM:ELECTION;CLIENT\n"),
        ..change("more-in-the-list", WITH_DYNAMIC, Some("tickTime is not allowed"))
    },
    change("old-key", &["skipACL=no"], None),
    change("a-switch", &["localSessionsEnabled=maybe"], Some("neither true nor false")),
    change("a-loud-switch", &["syncEnabled=TRUE"], None),
];

struct Server {
    config: PathBuf,
    client: SocketAddr,
}

impl Change {
    fn prepare(&self, cluster: &Cluster, data: &Path) -> Server {
        let home = cluster.home.path(self.name);
        let data = copy(data, &home.join("data"));
        let _ = std::fs::remove_file(data.join("myid"));
        if let Some(id) = self.myid {
            std::fs::write(data.join("myid"), id).expect("written");
        }
        if self.name == "epochs-alone" {
            // A server that stands alone does not read them.
            std::fs::write(data.join("version-2/currentEpoch"), "x").expect("written");
        }
        let [client, quorum, election] = [free_address(), free_address(), free_address()];
        let dynamic = home.join("zoo.cfg.dynamic");
        let fill = |text: &str| {
            text.replace("CLIENT", &client.port().to_string())
                .replace("QUORUM", &quorum.port().to_string())
                .replace("ELECTION", &election.port().to_string())
                .replace("DYNAMIC", &dynamic.display().to_string())
        };
        let basic = format!(
            "dataDir={}\ntickTime=2000\ninitLimit=5\nsyncLimit=2\nclientPort=CLIENT\n{LISTED}admin.enableServer=false\n",
            data.display()
        );
        let key = |line: &str| line.split('=').next().unwrap_or_default().to_owned();
        let changed: Vec<String> = self.lines.iter().map(|line| key(line)).collect();
        let kept = basic.lines().filter(|line| !changed.contains(&key(line)));
        let added = self.lines.iter().copied().filter(|line| !line.ends_with('='));
        let text = kept.chain(added).map(|line| format!("{}\n", fill(line))).collect::<String>();
        let config = home.join("zoo.cfg");
        std::fs::write(&config, text).expect("written");
        if let Some(text) = self.dynamic {
            std::fs::write(&dynamic, fill(text)).expect("written");
        }
        Server { config, client }
    }

    fn try_out(&self, cluster: &Cluster, data: &Path) {
        let server = self.prepare(cluster, data);
        let path = server.config.to_str().expect("a path");
        let files = cluster.home.run(&["inspect", "-o", "json", path]).json();
        let lists =
            ["refusals", "version_refusals"].map(|list| files["start"][list].as_array().expect("a list"));
        let refusals: Vec<&str> = lists.into_iter().flatten().filter_map(Value::as_str).collect();
        assert_eq!(refusals.is_empty(), self.refused.is_none(), "{}: {files:#}", self.name);
        if let Some(why) = self.refused {
            assert!(refusals.iter().any(|refusal| refusal.contains(why)), "{}: {refusals:?}", self.name);
        }
        assert_eq!(server.starts(cluster), self.refused.is_none(), "{}: {refusals:?}", self.name);
    }
}

impl Server {
    /// Whether a server listens with this configuration; one that refuses it ends by itself.
    fn starts(&self, cluster: &Cluster) -> bool {
        let words = cluster.lab["members"][0]["spec"]["arguments"].as_array().expect("arguments");
        let mut words: Vec<&str> = words.iter().filter_map(Value::as_str).collect();
        words.pop();
        let mut child = Command::new("java")
            .args(words)
            .arg(&self.config)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("java runs");
        let mut started = false;
        wait("a server starts or ends", || {
            // It opens the port before it decides whether to start.
            started =
                TcpStream::connect(self.client).is_ok() && !word(&self.client.to_string(), "srvr").is_empty();
            started || child.try_wait().expect("it can be asked").is_some()
        });
        let _ = child.kill();
        let _ = child.wait();
        started
    }
}

#[test]
fn a_server_starts_with_its_configuration_when_inspect_says_so() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 1, &[]);
    let data = directory(&cluster, 0);
    cluster.lab("kill", &["n1"]);
    for change in &CHANGES {
        change.try_out(&cluster, &data);
    }
    let config = cluster.home.path("no-myid/zoo.cfg");
    let config = config.to_str().expect("a path");
    let shown = cluster.home.run(&["inspect", config]).exits(2);
    assert!(shown.stdout.contains("DOES NOT START  the data is undamaged"), "{}", shown.stdout);
    let judged = cluster.home.run(&["check", "--snapshot", config]).exits(2);
    assert!(judged.stdout.contains("fix: Correct this file"), "{}", judged.stdout);
    let shown = cluster.home.run(&["inspect", data.to_str().expect("a path")]).exits(3);
    assert!(shown.stdout.contains("inspect its zoo.cfg"), "{}", shown.stdout);
}
