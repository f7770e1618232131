//! The `server.N` lines that quorate writes.
//!
//! The part of a line after its first `;` says where the server listens for clients. Facts have that part in the form in which
//! a client connects, which is another address. So a line is never built from facts: a server whose client address changes
//! binds again, and with Netty it then closes its client port.

use super::parse::list_settings;
use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;

const DEFAULT_CLIENT_PORT: &str = "2181";

/// The value of a `server.N` line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerLine {
    /// `HOST:QUORUM:ELECTION`; several are separated by `|`.
    peers: String,
    pub observer: bool,
    /// `[ADDRESS:]PORT` as written: for plain connections, then for TLS. Either can be empty.
    listeners: Vec<String>,
}

impl ServerLine {
    pub fn parse<'a>(value: &'a str) -> ServerLine {
        let mut parts = value.split(';');
        // ZooKeeper reads a role after any address, in any case of letters.
        let split_role = |address: &'a str| match address.rsplit_once(':') {
            Some((address, role)) if role.eq_ignore_ascii_case("observer") => (address, true),
            Some((address, role)) if role.eq_ignore_ascii_case("participant") => (address, false),
            _ => (address, false),
        };
        let (peers, roles): (Vec<&str>, Vec<bool>) =
            parts.next().unwrap_or_default().split('|').map(split_role).unzip();
        ServerLine {
            observer: roles.contains(&true),
            peers: peers.join("|"),
            listeners: parts.map(str::to_owned).collect(),
        }
    }

    /// A server without a client address. `quorum` and `election` are `HOST:PORT`.
    pub fn new(quorum: &str, election: &str) -> ServerLine {
        let peers = format!("{quorum}:{}", split_listener(election).1);
        ServerLine { peers, observer: false, listeners: Vec::new() }
    }

    pub fn has_quorum_address(&self, quorum: &str) -> bool {
        self.peers.strip_prefix(quorum).is_some_and(|rest| rest.starts_with(':'))
    }

    /// The host of its first peer address.
    pub fn host(&self) -> &str {
        let first = self.peers.split('|').next().unwrap_or_default();
        first.rsplitn(3, ':').last().unwrap_or_default()
    }

    /// Where it listens for plain connections, if its line says so.
    pub fn plain_listener(&self) -> Option<&str> {
        self.listeners.first().map(String::as_str).filter(|listener| !listener.is_empty())
    }

    #[must_use]
    pub fn with_role(self, observer: bool) -> ServerLine {
        ServerLine { observer, ..self }
    }

    #[must_use]
    pub fn with_listeners_of(self, other: &ServerLine) -> ServerLine {
        ServerLine { listeners: other.listeners.clone(), ..self }
    }

    /// Replaces the plain listener, and keeps the TLS listener.
    #[must_use]
    pub fn with_plain_listener(mut self, listener: &str) -> ServerLine {
        self.listeners.splice(..self.listeners.len().min(1), [listener.to_owned()]);
        self
    }

    /// Gives its own host to each listener whose address `is_foreign`. Listeners on all interfaces stay.
    #[must_use]
    pub fn with_own_host(mut self, is_foreign: impl Fn(&str) -> bool) -> ServerLine {
        let own = self.host().to_owned();
        for listener in &mut self.listeners {
            if let (Some(host), port) = split_listener(listener)
                && !parse_ip(host).is_some_and(|ip| ip.is_unspecified())
                && is_foreign(host)
            {
                *listener = format!("{own}:{port}");
            }
        }
        self
    }

    /// Whether it has a listener for plain connections, and one for TLS.
    pub fn list_port_kinds(&self) -> [bool; 2] {
        [0, 1].map(|at| self.listeners.get(at).is_some_and(|listener| !listener.is_empty()))
    }

    /// The first line with the kinds of listeners that most have. A tie goes to the one with more ports, so that none is closed.
    pub fn find_usual<'a>(lines: impl Iterator<Item = &'a ServerLine> + Clone) -> Option<&'a ServerLine> {
        let lines = lines.filter(|line| !line.listeners.is_empty());
        lines.clone().min_by_key(|line| {
            let kinds = line.list_port_kinds();
            let alike = lines.clone().filter(|other| other.list_port_kinds() == kinds);
            std::cmp::Reverse((alike.count(), kinds == [true; 2]))
        })
    }

    /// A new server listens as most others do: on the same ports, and on all interfaces, on loopback or on its own address.
    #[must_use]
    pub(super) fn with_listeners_like(self, others: &ServerLines) -> ServerLine {
        let Some(model) = ServerLine::find_usual(others.0.values()) else {
            return self.with_plain_listener(DEFAULT_CLIENT_PORT);
        };
        let is_loopback =
            |host: &str| host == "localhost" || parse_ip(host).is_some_and(|ip| ip.is_loopback());
        self.with_listeners_of(model).with_own_host(|host| host == model.host() || !is_loopback(host))
    }

    pub fn format(&self, id: impl fmt::Display) -> String {
        let role = if self.observer { "observer" } else { "participant" };
        let listeners: String = self.listeners.iter().flat_map(|listener| [";", listener]).collect();
        format!("server.{id}={}:{role}{listeners}", self.peers)
    }
}

/// The address, if there is one, and the port.
fn split_listener(listener: &str) -> (Option<&str>, &str) {
    listener.rsplit_once(':').map_or((None, listener), |(host, port)| (Some(host), port))
}

fn parse_ip(host: &str) -> Option<IpAddr> {
    host.trim_matches(['[', ']']).parse().ok()
}

/// The lines of a member list by id.
#[derive(Debug, Clone, Default)]
pub(super) struct ServerLines(pub(super) BTreeMap<u64, ServerLine>);

impl ServerLines {
    pub(super) fn parse(config: &str) -> ServerLines {
        let lines = list_settings(config).filter_map(|(key, value)| {
            Some((key.strip_prefix("server.")?.parse().ok()?, ServerLine::parse(&value)))
        });
        ServerLines(lines.collect())
    }

    pub(super) fn find(&self, id: &str) -> Option<&ServerLine> {
        self.0.get(&id.parse().ok()?)
    }

    /// No id of a present server, and none below them, which a removed one may have had.
    pub(super) fn next_id(&self) -> u64 {
        self.0.keys().next_back().map_or(1, |last| last.saturating_add(1))
    }

    pub(super) fn count_voters(&self) -> usize {
        self.0.values().filter(|line| !line.observer).count()
    }
}

/// The newest line of each server that `/zookeeper/config` has shown. That of a removed server stays, for its replacement.
#[derive(Debug, Default)]
pub(super) struct SeenLines {
    version: Option<u64>,
    pub(super) lines: ServerLines,
}

impl SeenLines {
    pub(super) fn record(&mut self, config: &str) {
        let version = super::parse::parse_member_list(config).and_then(|list| list.version);
        if version >= self.version {
            self.version = version;
            self.lines.0.extend(ServerLines::parse(config).0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LISTENERS: [&str; 8] = [
        "",
        ";2181",
        ";0.0.0.0:2181",
        ";[0:0:0:0:0:0:0:0]:2181",
        ";127.0.0.1:2181",
        ";clients.example:2181",
        ";0.0.0.0:2181;0.0.0.0:2281",
        ";;0.0.0.0:2281",
    ];

    proptest::proptest! {
        /// Parts after the TLS listener are those of a later ZooKeeper.
        #[test]
        fn a_line_that_is_written_back_keeps_each_part(
            peers in r"(a|observer|\[fd00::1\]):1:2(\|b:3:4)?",
            role in "(|:participant|:observer|:OBSERVER|:Participant)",
            plain in "(|2181|a:2181)",
            later in "(;[a-z0-9:=.]{0,12}){0,3}",
        ) {
            let line = ServerLine::parse(&format!("{peers}{role};{plain}{later}"));
            let role = if role.eq_ignore_ascii_case(":observer") { "observer" } else { "participant" };
            assert_eq!(line.format(1), format!("server.1={peers}:{role};{plain}{later}"));
            let moved = ServerLine::new("c:5", "c:6").with_listeners_of(&line);
            assert_eq!(moved.format(1), format!("server.1=c:5:6:participant;{plain}{later}"));
            let changed = line.with_role(true).with_plain_listener("9");
            assert_eq!(changed.format(1), format!("server.1={peers}:observer;9{later}"));
        }
    }

    #[test]
    fn other_peer_addresses_and_another_role_keep_the_listeners() {
        for listeners in LISTENERS {
            let old = ServerLine::parse(&format!("a:1:2|b:1:2:observer{listeners}"));
            let moved = ServerLine::new("c:3", "c:4").with_listeners_of(&old);
            assert_eq!(moved.format(7), format!("server.7=c:3:4:participant{listeners}"));
            assert_eq!(
                old.with_role(false).format(7),
                format!("server.7=a:1:2|b:1:2:participant{listeners}")
            );
        }
    }

    #[test]
    fn another_client_address_keeps_the_tls_listener() {
        for (old, new) in
            [("", ";c:9"), (";2181", ";c:9"), (";2181;2281", ";c:9;2281"), (";;2281", ";c:9;2281")]
        {
            let line = ServerLine::parse(&format!("a:1:2{old}")).with_plain_listener("c:9");
            assert_eq!(line.format(1), format!("server.1=a:1:2:participant{new}"));
        }
    }

    #[test]
    fn a_new_server_listens_like_the_others() {
        for (other, new) in [
            ("a:1:2", ";2181"),
            ("a:1:2;0.0.0.0:2199", ";0.0.0.0:2199"),
            ("a:1:2;a:2199;a:2299", ";[fd00::4]:2199;[fd00::4]:2299"),
            ("a:1:2;;0.0.0.0:2281", ";;0.0.0.0:2281"),
            ("a:1:2;127.0.0.1:12181", ";127.0.0.1:12181"),
            ("127.0.0.11:1:2;127.0.0.11:2181", ";[fd00::4]:2181"),
        ] {
            let others = ServerLines::parse(&format!("server.3={other}"));
            let line = ServerLine::new("[fd00::4]:1", "[fd00::4]:2").with_listeners_like(&others);
            assert_eq!(line.format(others.next_id()), format!("server.4=[fd00::4]:1:2:participant{new}"));
        }
    }

    #[test]
    fn a_new_line_has_the_ports_of_most_others() {
        for (others, new) in [
            (&["2181", "2181;2281", "2181;2281"][..], "2181;2281"),
            (&["2181", "2181;2281"], "2181;2281"),
            (&["2181;2281", ";2281", ";2281"], ";2281"),
        ] {
            let lines = others.iter().zip(1..).map(|(ports, id)| format!("server.{id}=a{id}:1:2;{ports}\n"));
            let line = ServerLine::new("b:1", "b:2")
                .with_listeners_like(&ServerLines::parse(&lines.collect::<String>()));
            assert_eq!(line.format(4), format!("server.4=b:1:2:participant;{new}"));
        }
    }

    #[test]
    fn an_older_list_does_not_replace_a_line_and_a_removed_line_stays() {
        let mut seen = SeenLines::default();
        seen.record("server.1=a:1:2;5\nserver.2=b:1:2;6\nversion=2");
        seen.record("server.1=a:1:2;7\nversion=3");
        seen.record("server.1=a:1:2;8\nversion=1");
        let listeners = ["1", "2"].map(|id| seen.lines.find(id).and_then(ServerLine::plain_listener));
        assert_eq!(listeners, [Some("7"), Some("6")]);
    }
}
