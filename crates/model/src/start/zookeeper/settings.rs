//! Settings with which a server does not start, as its own code decides: QuorumPeerConfig.parse, parseProperties,
//! parseDynamicConfig and checkValidity, QuorumPeer.start.

use super::NumberFile;
use super::member_lines::{ClientAddress, find_line_fault, has_several_addresses};
use crate::facts::{StartRefusal, ZookeeperStartFiles};
use std::collections::BTreeMap;

/// Settings that must be numbers.
const NUMBERS: [&str; 9] = [
    "clientPort",
    "secureClientPort",
    "tickTime",
    "initLimit",
    "syncLimit",
    "maxClientCnxns",
    "minSessionTimeout",
    "maxSessionTimeout",
    "autopurge.snapRetainCount",
];
/// Settings that must be `true` or `false`.
const SWITCHES: [&str; 12] = [
    "localSessionsEnabled",
    "localSessionsUpgradingEnabled",
    "multiAddress.enabled",
    "portUnification",
    "quorum.auth.enableSasl",
    "quorum.auth.learnerRequireSasl",
    "quorum.auth.serverRequireSasl",
    "quorumListenOnAllIPs",
    "reconfigEnabled",
    "sslQuorum",
    "standaloneEnabled",
    "syncEnabled",
];
/// The default of `tickTime`, in milliseconds.
const DEFAULT_TICK_MS: i64 = 3000;

/// Reasons why a server does not start with its `zoo.cfg`, its dynamic file and `myid`.
pub fn find_start_refusals(files: &ZookeeperStartFiles) -> Vec<StartRefusal> {
    let settings = StartSettings { files };
    let refusals = [
        settings.check_values(),
        settings.check_quorum_login(),
        settings.check_dynamic_file(),
        settings.check_member_lines(),
        settings.check_roles(),
        settings.check_limits(),
        settings.check_server_id(),
    ];
    refusals.concat()
}

/// The first of those that holds whatever data and member list the server has.
pub fn find_invalid_value(files: &ZookeeperStartFiles) -> Option<StartRefusal> {
    let settings = StartSettings { files };
    settings.check_values().into_iter().next().or_else(|| settings.find_misplaced_line())
}

fn is_of_member_list(key: &str) -> bool {
    ["server.", "group", "weight"].iter().any(|of| key.starts_with(of))
}

/// A value of `electionAlg` with which servers from 3.6 on do not start. Until 3.5 it was only deprecated.
pub fn find_old_election(files: &ZookeeperStartFiles) -> Option<&str> {
    files.file.get("electionAlg").map(String::as_str).filter(|value| *value != "3")
}

/// The first `server.N` in the member list that has several addresses. Servers before 3.6 do not know this form. Later ones
/// refuse it ("Multiple address feature is disabled") without `-Dzookeeper.multiAddress.enabled=true`: the setting
/// `multiAddress.enabled` in `zoo.cfg` does not allow it (QuorumPeer.QuorumServer).
pub fn find_several_addresses(files: &ZookeeperStartFiles) -> Option<String> {
    let settings = StartSettings { files };
    let mut lines = settings.list_file()?.iter();
    let found = lines.find(|(key, line)| key.starts_with("server.") && has_several_addresses(line));
    found.map(|(key, _)| key.clone())
}

/// Reasons why only some servers start: it depends on the version, or on an option of the JVM that these files do not show.
pub fn find_version_refusals(files: &ZookeeperStartFiles) -> Vec<StartRefusal> {
    let election = find_old_election(files)
        .map(|value| format!("electionAlg={value}: servers from 3.6 on do not start"));
    let addresses = find_several_addresses(files).map(|server| {
        format!(
            "{server} has several addresses: a server starts only with \
             -Dzookeeper.multiAddress.enabled=true, and before 3.6 not at all"
        )
    });
    election.into_iter().chain(addresses).map(refuse).collect()
}

/// Whether a server starts as a member of an ensemble: otherwise it needs no `myid` and reads no epochs.
pub fn is_ensemble(files: &ZookeeperStartFiles) -> bool {
    StartSettings { files }.is_ensemble()
}

/// Whether a server starts with its logs alone, without a snapshot.
pub fn trusts_logs_alone(files: &ZookeeperStartFiles) -> bool {
    StartSettings { files }.is_set_to("snapshot.trust.empty", "true")
}

fn refuse(what: impl Into<String>) -> StartRefusal {
    StartRefusal::new("zoo.cfg", what)
}

struct StartSettings<'a> {
    files: &'a ZookeeperStartFiles,
}

impl StartSettings<'_> {
    fn has_setting(&self, key: &str) -> bool {
        self.files.file.contains_key(key)
    }

    fn is_set_to(&self, key: &str, expected: &str) -> bool {
        self.files.file.get(key).is_some_and(|value| value.eq_ignore_ascii_case(expected))
    }

    fn number(&self, key: &str) -> Option<i64> {
        self.files.file.get(key)?.parse().ok()
    }

    fn has_dynamic_file(&self) -> bool {
        self.has_setting("dynamicConfigFile")
    }

    /// The file with the member list.
    fn list_file(&self) -> Option<&BTreeMap<String, String>> {
        if self.has_dynamic_file() { self.files.dynamic.as_ref() } else { Some(&self.files.file) }
    }

    /// Voters and observers, by id.
    fn servers(&self) -> BTreeMap<u64, &str> {
        let servers = self.list_file().into_iter().flatten().filter_map(|(key, line)| {
            let id = key.strip_prefix("server.")?.parse().ok()?;
            Some((id, line.as_str()))
        });
        servers.collect()
    }

    fn count_roles(&self) -> (usize, usize) {
        let servers = self.servers();
        let observers = servers.values().filter(|line| is_observer(line)).count();
        (servers.len() - observers, observers)
    }

    fn allows_standalone(&self) -> bool {
        !self.is_set_to("standaloneEnabled", "false")
    }

    fn is_ensemble(&self) -> bool {
        !self.allows_standalone() || self.count_roles().0 > 1
    }

    fn check_values(&self) -> Vec<StartRefusal> {
        let mut refusals = Vec::new();
        if self.files.file.get("dataDir").is_none_or(String::is_empty) {
            refusals.push(refuse("dataDir is not set"));
        }
        let wrong = NUMBERS.into_iter().filter(|key| self.has_setting(key) && self.number(key).is_none());
        refusals.extend(wrong.map(|key| refuse(format!("{key} is not a number"))));
        let is_switch = |key: &&&str| self.is_set_to(key, "true") || self.is_set_to(key, "false");
        let wrong = SWITCHES.iter().filter(|key| self.has_setting(key) && !is_switch(key));
        refusals.extend(wrong.map(|key| refuse(format!("{key} is neither true nor false"))));
        for key in ["clientPort", "secureClientPort"] {
            if self.has_setting(&format!("{key}Address")) && !self.has_setting(key) {
                refusals.push(refuse(format!("{key}Address is set, but {key} is not")));
            }
        }
        let is_role = |role: &String| ["observer", "participant"].contains(&role.to_lowercase().as_str());
        if self.files.file.get("peerType").is_some_and(|role| !is_role(role)) {
            refusals.push(refuse("peerType is neither observer nor participant"));
        }
        let tick = self.number("tickTime").unwrap_or(DEFAULT_TICK_MS);
        if tick == 0 {
            refusals.push(refuse("tickTime=0 counts as not set"));
        }
        let limit = |key, ticks: i64| self.number(key).unwrap_or(tick.saturating_mul(ticks));
        if limit("minSessionTimeout", 2) > limit("maxSessionTimeout", 20) {
            refusals.push(refuse("minSessionTimeout is larger than maxSessionTimeout"));
        }
        refusals
    }

    /// What a server asks of others it must do itself.
    fn check_quorum_login(&self) -> Vec<StartRefusal> {
        let is_on = |key: &str| self.is_set_to(&format!("quorum.auth.{key}"), "true");
        let needed = ["learnerRequireSasl", "serverRequireSasl"].into_iter().find(|key| is_on(key));
        match needed {
            Some(key) if !is_on("enableSasl") => {
                vec![refuse(format!("quorum.auth.{key} needs quorum.auth.enableSasl=true"))]
            }
            Some(key) if key != "learnerRequireSasl" => {
                vec![refuse("quorum.auth.serverRequireSasl needs quorum.auth.learnerRequireSasl=true")]
            }
            _ => Vec::new(),
        }
    }

    fn find_misplaced_line(&self) -> Option<StartRefusal> {
        let key = self.files.file.keys().find(|key| self.has_dynamic_file() && is_of_member_list(key))?;
        Some(refuse(format!("{key} is only allowed in the dynamic file")))
    }

    fn check_dynamic_file(&self) -> Vec<StartRefusal> {
        let mut refusals = Vec::new();
        if !self.has_dynamic_file() {
            return refusals;
        }
        refusals.extend(self.find_misplaced_line());
        match &self.files.dynamic {
            None => refusals.push(StartRefusal::new("dynamicConfigFile", "it cannot be read")),
            Some(lines) if lines.contains_key("version") => {
                let what = "it contains version=, which must be in the file name";
                refusals.push(StartRefusal::new("dynamicConfigFile", what));
            }
            Some(lines) => {
                refusals.extend(lines.keys().find(|key| !is_of_member_list(key)).map(|key| {
                    StartRefusal::new("dynamicConfigFile", format!("{key} is not allowed in it"))
                }));
            }
        }
        refusals
    }

    fn check_member_lines(&self) -> Vec<StartRefusal> {
        let lines = self.list_file().into_iter().flatten();
        lines.filter_map(|(key, line)| find_line_fault(key, line)).map(refuse).collect()
    }

    fn check_roles(&self) -> Vec<StartRefusal> {
        let what = match self.count_roles() {
            (0, _) if !self.allows_standalone() => {
                "standaloneEnabled is false, but the member list has no voter"
            }
            (0 | 1, 1..) if self.allows_standalone() => {
                "the member list has observers, but fewer than two voters"
            }
            _ => return Vec::new(),
        };
        vec![refuse(what)]
    }

    fn check_limits(&self) -> Vec<StartRefusal> {
        let needed = if self.is_ensemble() { &["initLimit", "syncLimit"][..] } else { &[] };
        let missing = needed.iter().filter(|key| !self.has_setting(key) || self.number(key) == Some(0));
        missing.map(|key| refuse(format!("{key} is not set, or 0"))).collect()
    }

    fn check_server_id(&self) -> Vec<StartRefusal> {
        let Some(text) = &self.files.myid else {
            let missing = self.is_ensemble().then(|| StartRefusal::new("myid", "the file is missing"));
            return missing.into_iter().collect();
        };
        if let Some(refusal) = NumberFile::parse(text).check("myid") {
            return vec![refusal];
        }
        let servers = self.servers();
        match text.parse().ok().and_then(|id: u64| servers.get(&id)) {
            Some(line) => self.check_client_addresses(line),
            None if self.is_ensemble() => {
                vec![StartRefusal::new("myid", format!("server {text} is not in the member list"))]
            }
            None => Vec::new(),
        }
    }

    /// `line`: the server's own in the member list.
    fn check_client_addresses(&self, line: &str) -> Vec<StartRefusal> {
        let contradiction = |(which, key): (usize, &str)| {
            let port = self.files.file.get(key)?.parse().ok()?;
            let host = self.files.file.get(&format!("{key}Address")).map(String::as_str);
            let own = ClientAddress::new(host, port);
            let listed = ClientAddress::from_line(line, which)?;
            let what = format!("{key} is {own}, but the member list has {listed} for this server");
            own.contradicts(&listed).then(|| refuse(what))
        };
        [(1, "clientPort"), (2, "secureClientPort")].into_iter().filter_map(contradiction).collect()
    }
}

/// Whether the server of a line in a member list is an observer.
pub fn is_observer(line: &str) -> bool {
    line.split(';').next().is_some_and(|peers| peers.trim_end().ends_with(":observer"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_settings(text: &str) -> BTreeMap<String, String> {
        let pairs =
            text.lines().filter(|line| !line.is_empty()).map(|line| line.split_once('=').expect("KEY=VALUE"));
        pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }

    const LIMITS: &str = "dataDir=/d\ninitLimit=5\nsyncLimit=2\n";
    const THREE: &str = "server.1=a:1:2;3\nserver.2=b:1:2\nserver.3=c:1:2\n";

    fn refusals(text: &str, dynamic: Option<&str>, myid: Option<&str>) -> Vec<String> {
        let files = ZookeeperStartFiles {
            file: parse_settings(text),
            dynamic: dynamic.map(parse_settings),
            myid: myid.map(str::to_owned),
            left_over: None,
        };
        let found = find_start_refusals(&files);
        found.into_iter().map(String::from).collect()
    }

    #[test]
    fn several_addresses_need_an_option_of_the_jvm() {
        let found = |line: &str| {
            let text = format!("{LIMITS}multiAddress.enabled=true\nserver.1={line}\nserver.2=b:1:2\n");
            let files = ZookeeperStartFiles { file: parse_settings(&text), ..ZookeeperStartFiles::default() };
            find_version_refusals(&files)
        };
        assert_eq!(found("a:1:2;3"), []);
        let refusals = found("a:1:2|c:1:2;3");
        assert_eq!(refusals.len(), 1, "{refusals:?}");
        for words in ["server.1 has several addresses", "only with -Dzookeeper.multiAddress.enabled=true"] {
            assert!(refusals[0].what.contains(words), "{refusals:?}");
        }
    }

    /// The integration tests start servers with such settings.
    #[test]
    fn settings_that_stop_a_server() {
        let ensemble = format!("{LIMITS}{THREE}");
        let dynamic = format!("{LIMITS}dynamicConfigFile=/x\n");
        for (text, list, myid, why) in [
            (ensemble.as_str(), None, Some("1"), ""),
            (&dynamic, Some(THREE), Some("2"), ""),
            ("dataDir=/d\nclientPort=1\n", None, None, ""),
            ("dataDir=/d\nclientPort=1\nserver.1=a:1:2\n", None, Some("4"), ""),
            ("clientPort=1\n", None, None, "dataDir is not set"),
            (&ensemble, None, None, "myid: the file is missing"),
            (&ensemble, None, Some("4"), "myid: server 4 is not in the member list"),
            (&format!("dataDir=/d\n{THREE}"), None, Some("1"), "initLimit is not set"),
            (&format!("{ensemble}clientPort=4\n"), None, Some("1"), "the member list has 3"),
            (&format!("{ensemble}clientPort=4\n"), None, Some("2"), ""),
            (&format!("{dynamic}{THREE}"), Some(THREE), Some("1"), "server.1 is only allowed"),
            (&dynamic, None, Some("1"), "cannot be read"),
            (&dynamic, Some(&format!("{THREE}version=1\n")), Some("1"), "version="),
            (&format!("{LIMITS}standaloneEnabled=false\n"), None, None, "has no voter"),
            (
                &format!("{LIMITS}server.1=a:1:2\nserver.2=b:1:2:observer\n"),
                None,
                Some("1"),
                "fewer than two",
            ),
            (&format!("{LIMITS}clientPort=x\n"), None, None, "clientPort is not a number"),
            (&format!("{LIMITS}clientPortAddress=::\n"), None, None, "clientPort is not"),
            (&format!("{LIMITS}minSessionTimeout=90000\n"), None, None, "minSessionTimeout is larger"),
        ] {
            let found = refusals(text, list, myid);
            assert_eq!(found.is_empty(), why.is_empty(), "{text}: {found:?}");
            assert!(why.is_empty() || found.iter().any(|found| found.contains(why)), "{text}: {found:?}");
        }
    }
}
