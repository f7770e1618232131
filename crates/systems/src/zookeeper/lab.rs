//! A ZooKeeper server with the timing of the sample configuration, automatic purging, the AdminServer on the member's own
//! address only, and a member list with client ports.

use crate::facts::BackendKind;
use crate::lab::member::{ClusterSetup, LabServer, MemberLocation, MemberSpec, PortRole, Readiness};
use crate::lab::servers::{ProgramForm, ServerProgram};
use crate::lab::state::TlsPaths;
use crate::value::version_numbers;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

pub const PROGRAM: ServerProgram = ServerProgram {
    server: "zookeeper",
    variable: "QUORATE_ZOOKEEPER",
    form: ProgramForm::Jars { prefix: "zookeeper-", script: "zkServer.sh", package_dir: DEBIAN_JAR_DIR },
    default_version: "3.9.5",
    install_commands: &["apt install libzookeeper-java default-jre-headless"],
    download_url: "https://zookeeper.apache.org/releases.html",
    fork: None,
};

const DEBIAN_JAR_DIR: &str = "/usr/share/java";

/// The manifest of the first names most of its libraries. It lacks a logger, and some that TLS and the AdminServer need.
const DEBIAN_JARS: [&str; 7] = [
    "zookeeper.jar",
    "slf4j-log4j12.jar",
    "log4j-1.2.jar",
    "netty-codec.jar",
    "netty-resolver.jar",
    "netty-transport-native-unix-common.jar",
    "jetty9-util-ajax.jar",
];

/// ZooKeeper 3.5 to 3.9.
#[derive(Debug)]
pub struct ZookeeperServer;

const CLIENT: &str = "client";
const QUORUM: &str = "quorum";
const ELECTION: &str = "election";
const ADMIN: &str = "admin";

/// Name of the configuration file in the member's directory.
const CONFIG: &str = "zoo.cfg";

/// Enough for tests, and small enough to run nine servers on a small machine.
const HEAP: &str = "-Xmx128m";

/// Beside the jars: their classes as the JVM has loaded them, from `scripts/archive-classes`. It saves a third of a start.
const CLASS_ARCHIVE: &str = "classes.jsa";

impl LabServer for ZookeeperServer {
    fn backend(&self) -> BackendKind {
        BackendKind::Zookeeper
    }

    fn program(&self) -> &'static ServerProgram {
        &PROGRAM
    }

    fn port_roles(&self) -> &'static [PortRole] {
        &[
            PortRole { name: CLIENT, usual: 2181 },
            PortRole { name: QUORUM, usual: 2888 },
            PortRole { name: ELECTION, usual: 3888 },
            PortRole { name: ADMIN, usual: 8080 },
        ]
    }

    fn endpoint(&self, location: &MemberLocation, tls: bool) -> String {
        format!("{}://{}", if tls { "zk+tls" } else { "zk" }, location.host_port(CLIENT))
    }

    fn member_spec(&self, location: &MemberLocation, setup: &ClusterSetup) -> MemberSpec {
        let (jvm, settings): (Vec<_>, Vec<_>) =
            setup.extra_arguments.iter().cloned().partition(|argument| argument.starts_with('-'));
        let mut arguments = vec![
            HEAP.to_owned(),
            "-XX:+UseSerialGC".to_owned(),
            // In a server that runs for a minute, the JIT compilers use most of the CPU time.
            "-XX:TieredStopAtLevel=1".to_owned(),
            "-XX:CompileThresholdScaling=10".to_owned(),
            // Fewer pages are touched, and no file is left in /tmp by a killed server.
            "-Xmn8m".to_owned(),
            "-XX:-UsePerfData".to_owned(),
            // A server would parse all CA certificates of the system at its start.
            "-Djavax.net.ssl.trustStore=NONE".to_owned(),
            format!("-Dlogback.configurationFile={}", location.member_dir().join(LOGBACK).display()),
            format!("-Dlog4j.configuration=file:{}", location.member_dir().join(LOG4J).display()),
        ];
        let classes = setup.program.join(CLASS_ARCHIVE);
        if classes.is_file() {
            arguments.push(format!("-XX:SharedArchiveFile={}", classes.display()));
        }
        arguments.extend(jvm);
        arguments.extend([
            "-cp".to_owned(),
            class_path(&setup.program),
            "org.apache.zookeeper.server.quorum.QuorumPeerMain".to_owned(),
            location.member_dir().join(CONFIG).display().to_string(),
        ]);
        MemberSpec {
            program: PathBuf::from("java"),
            arguments,
            environment: BTreeMap::new(),
            files: member_files(location, setup, &settings),
            declared: BTreeMap::from([("admin".to_owned(), format!("http://{}", location.host_port(ADMIN)))]),
            readiness: Readiness {
                url: format!("{}/srvr", self.endpoint(location, setup.tls.is_some())),
                contains: "Mode: ".into(),
                ca: None,
            },
        }
    }
}

fn class_path(jar_dir: &Path) -> String {
    // It has the jars of all packages, among them several loggers that exclude each other.
    if jar_dir == Path::new(DEBIAN_JAR_DIR) {
        return DEBIAN_JARS.map(|jar| format!("{DEBIAN_JAR_DIR}/{jar}")).join(":");
    }
    format!("{}/*", jar_dir.display())
}

const LOGBACK: &str = "logback.xml";
const LOG4J: &str = "log4j.properties";

fn member_files(
    location: &MemberLocation,
    setup: &ClusterSetup,
    settings: &[String],
) -> BTreeMap<PathBuf, String> {
    let id = setup.locations.iter().position(|other| other.name == location.name).unwrap_or_default() + 1;
    BTreeMap::from([
        (PathBuf::from(CONFIG), zoo_cfg(location, setup, settings)),
        (Path::new("data").join("myid"), format!("{id}\n")),
        (PathBuf::from(LOGBACK), LOGBACK_TEXT.to_owned()),
        (PathBuf::from(LOG4J), LOG4J_TEXT.to_owned()),
    ])
}

/// 3.8.1 and later log with logback; Debian's 3.8.0 with log4j 1.2.
const LOGBACK_TEXT: &str = r#"<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{ISO8601} %-5p %c{1} - %m%n</pattern></encoder>
  </appender>
  <root level="WARN"><appender-ref ref="OUT"/></root>
</configuration>
"#;

const LOG4J_TEXT: &str = "log4j.rootLogger=WARN, OUT
log4j.appender.OUT=org.apache.log4j.ConsoleAppender
log4j.appender.OUT.layout=org.apache.log4j.PatternLayout
log4j.appender.OUT.layout.ConversionPattern=%d{ISO8601} %-5p %c{1} - %m%n
";

fn zoo_cfg(location: &MemberLocation, setup: &ClusterSetup, settings: &[String]) -> String {
    let port = |role: &str| location.ports.get(role).copied().unwrap_or_default();
    let mut text = format!(
        "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir={}\n\
         autopurge.snapRetainCount=3\nautopurge.purgeInterval=1\n\
         admin.serverAddress={}\nadmin.serverPort={}\n",
        location.data_dir.display(),
        location.address,
        port(ADMIN)
    );
    // From 3.10 on, the AdminServer is off by default.
    if !setup.extra_arguments.iter().any(|argument| argument.contains("admin.enableServer=")) {
        text.push_str("admin.enableServer=true\n");
    }
    match setup.tls {
        // The default of 64 MiB for each member is too much for a test's temporary directory.
        None => text.push_str("preAllocSize=1024\n"),
        Some(tls) => {
            let _ = write!(
                text,
                "preAllocSize=1024\nsecureClientPort={}\nsecureClientPortAddress={}\n{}",
                port(CLIENT),
                location.address,
                tls_settings(location, tls, setup)
            );
        }
    }
    for (position, location) in setup.locations.iter().enumerate() {
        let port = |role: &str| location.ports.get(role).copied().unwrap_or_default();
        let _ = write!(
            text,
            "server.{}={}:{}:{}:participant",
            position + 1,
            location.address,
            port(QUORUM),
            port(ELECTION)
        );
        // Before 3.10, a server line cannot contain a TLS port.
        text.push_str(&if setup.tls.is_none() {
            format!(";{}\n", location.host_port(CLIENT))
        } else {
            "\n".into()
        });
    }
    // The last value of a key is used.
    for setting in settings {
        let _ = writeln!(text, "{setting}");
    }
    text
}

fn tls_settings(location: &MemberLocation, tls: &TlsPaths, setup: &ClusterSetup) -> String {
    let bundle = tls.bundle_of(&location.name).display().to_string();
    let ca = tls.ca.display().to_string();
    let mut text = String::from(
        "sslQuorum=true\nserverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n",
    );
    for family in ["ssl", "ssl.quorum"] {
        let _ = write!(
            text,
            "{family}.keyStore.location={bundle}\n{family}.keyStore.type=PEM\n\
             {family}.trustStore.location={ca}\n{family}.trustStore.type=PEM\n"
        );
    }
    if !setup.client_cert_auth {
        text.push_str("ssl.clientAuth=none\n");
    }
    // FIPS mode, the default since 3.9, turns off the verification of host names between servers.
    if version_numbers(&setup.version) >= vec![3, 8, 2] {
        text.push_str("fips-mode=false\n");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_location(number: u16) -> MemberLocation {
        let ports = [(CLIENT, 1), (QUORUM, 2), (ELECTION, 3), (ADMIN, 4)];
        MemberLocation {
            name: format!("n{number}"),
            address: "127.0.0.1".into(),
            ports: ports.iter().map(|(role, port)| ((*role).to_owned(), number * 10 + port)).collect(),
            data_dir: PathBuf::from(format!("/lab/n{number}/data")),
        }
    }

    #[test]
    fn settings_come_last_and_options_of_the_machine_before_the_class() {
        let locations = [sample_location(1), sample_location(2)];
        let extra = ["4lw.commands.whitelist=*".to_owned(), "-Dx=y".to_owned()];
        let setup = ClusterSetup {
            program: "/jars".into(),
            version: "3.9.5".into(),
            token: "t".into(),
            secret: &[7; 32],
            locations: &locations,
            tls: None,
            client_cert_auth: false,
            extra_arguments: &extra,
        };
        let spec = ZookeeperServer.member_spec(&locations[1], &setup);
        let config = &spec.files[Path::new(CONFIG)];
        assert!(config.ends_with("\n4lw.commands.whitelist=*\n"), "{config}");
        assert!(config.contains("\nserver.1=127.0.0.1:12:13:participant;127.0.0.1:11\n"), "{config}");
        assert_eq!(spec.files[Path::new("data/myid")], "2\n");
        let at = |word: &str| spec.arguments.iter().position(|a| a == word);
        assert!(at("-Dx=y") < at("-cp"), "{:?}", spec.arguments);
    }
}
