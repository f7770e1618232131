//! The other ports of servers that do not answer clients: a running server accepts connections on its election port, and the
//! leader on its quorum port. Servers that answer clients are not probed: a connection without data leaves a warning in their
//! log.

use super::member_list::Members;
use super::response::ServerResponse;
use crate::dialer::Dialer;
use crate::facts::{ListedMember, MembershipSource, Observed, Reason, Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::exchange::connect_probe;
use futures_util::FutureExt;
use futures_util::future::{LocalBoxFuture, join_all};
use futures_util::stream::{FuturesUnordered, StreamExt};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A connection within a data centre takes a hundredth of this.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(250);

/// The defaults in ZooKeeper's administrator's guide.
const DEFAULT_PORTS: [(&str, u16); 3] =
    [(ELECTION_PORT, 3888), (QUORUM_PORT, 2888), (SECURE_CLIENT_PORT, 2281)];
const ELECTION_PORT: &str = "votes";
const QUORUM_PORT: &str = "leader only";
const SECURE_CLIENT_PORT: &str = "usual for TLS";

#[derive(Default)]
pub(super) struct PortProbe {
    dialer: Dialer,
    /// Every client address that was queried.
    addresses: Vec<Address>,
    /// Authorities of those that have not answered.
    silent: BTreeSet<String>,
    pub(super) started: bool,
    running: FuturesUnordered<LocalBoxFuture<'static, (String, PortResults)>>,
    /// The results, by client address, or by member key if the address is unknown.
    results: BTreeMap<String, PortResults>,
}

impl PortProbe {
    pub(super) fn new(dialer: Dialer) -> PortProbe {
        PortProbe { dialer, ..PortProbe::default() }
    }

    pub(super) fn add_address(&mut self, address: &Address) {
        self.silent.insert(address.authority());
        self.addresses.push(address.clone());
    }

    /// A closed connection or a failed handshake also proves that the server is running.
    pub(super) fn on_response(&mut self, response: &ServerResponse) {
        let is_silent = response.state.as_ref().is_err_and(|trouble| {
            matches!(
                trouble.kind,
                TroubleKind::ConnectionRefused
                    | TroubleKind::ConnectTimeout
                    | TroubleKind::NoAnswer
                    | TroubleKind::HostUnreachable
            )
        });
        if !is_silent {
            self.silent.remove(&response.address.authority());
        }
    }

    /// Starts to probe the servers that have not answered yet.
    pub(super) fn probe_silent(&mut self, members: &Members, deadline: Deadline) {
        self.started = true;
        for address in self.addresses.iter().filter(|address| self.silent.contains(&address.authority())) {
            let ports = address_ports(address, members, &self.addresses);
            self.running
                .push(try_ports(self.dialer.clone(), address.authority(), ports, deadline).boxed_local());
        }
    }

    /// Stores the next result; `None` if no probe is running.
    pub(super) async fn store_next(&mut self) -> Option<()> {
        let (key, results) = self.running.next().await?;
        self.results.insert(key, results);
        Some(())
    }

    /// Adds the results to the responses that failed. Returns the troubles of the members without a known client address, by
    /// key.
    pub(super) async fn finish(
        mut self,
        members: &Members,
        responses: &mut [ServerResponse],
        deadline: Deadline,
    ) -> BTreeMap<String, Trouble> {
        if !self.started {
            self.probe_silent(members, deadline);
        }
        let without_address: Vec<(&String, &ListedMember)> =
            members.listed.iter().filter(|(key, _)| !members.responses.contains_key(*key)).collect();
        for (key, member) in &without_address {
            self.running.push(
                try_ports(self.dialer.clone(), (*key).clone(), member_ports(member), deadline).boxed_local(),
            );
        }
        while self.store_next().await.is_some() {}
        let mut answered = responses.iter().filter(|response| response.state.is_ok()).peekable();
        let is_leaderless =
            answered.peek().is_some() && answered.all(|response| response.latest_srvr().is_none());
        for response in responses {
            let results = self.results.get(&response.address.authority());
            if let (Err(trouble), Some(results)) = (&mut response.state, results) {
                *trouble = add_port_results(trouble, results);
                if trouble.kind.proves_down() && leads_to_other_machine(&response.address, results) {
                    let detail = format!(
                        "{} is an address of this machine, which says nothing about the server: give the address of \
                         its own machine",
                        response.address.authority()
                    );
                    *trouble = Trouble::new(TroubleKind::AddressUnknown, detail);
                }
            }
        }
        let unlisted = Trouble::new(
            TroubleKind::AddressUnknown,
            "the member list has no client address for it, and it answers on no address that was given",
        );
        let has_open_port = self
            .results
            .values()
            .flatten()
            .any(|(port, outcome)| port.purpose == ELECTION_PORT && outcome.is_ok());
        let troubles = without_address.into_iter().map(|(key, _)| {
            let results = &self.results[key];
            // While the ensemble serves, a closed port more likely means a firewall, unless that of another member is open.
            let missing = explain_missing_vote(results)
                .filter(|trouble| is_leaderless || has_open_port && trouble.kind.proves_down());
            (key.clone(), missing.unwrap_or_else(|| add_port_results(&unlisted, results)))
        });
        troubles.collect()
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct OtherPort {
    purpose: &'static str,
    address: Address,
}

/// Empty if the member list lacks them.
fn member_ports(member: &ListedMember) -> Vec<OtherPort> {
    let [quorum, election] = member.peer_urls.as_slice() else { return Vec::new() };
    let ports =
        [(ELECTION_PORT, election), (QUORUM_PORT, quorum)].into_iter().filter_map(|(purpose, url)| {
            Some(OtherPort { purpose, address: Address::parse(url, false, 0).ok()? })
        });
    ports.collect()
}

/// The other ports of the server at this address: those in the member list, else the defaults if none of the `others` is on the
/// same host.
fn address_ports(address: &Address, members: &Members, others: &[Address]) -> Vec<OtherPort> {
    let authority = address.authority();
    let member = members.listed.values().find(|member| member.client_urls.contains(&authority));
    let listed = member.map(member_ports).unwrap_or_default();
    let shares_host = others.iter().any(|other| other != address && other.host == address.host);
    let is_reported = members.source == Observed::Known(MembershipSource::Cluster);
    if !listed.is_empty() || is_reported || shares_host {
        return listed;
    }
    let defaults = DEFAULT_PORTS.into_iter().filter(|(_, port)| *port != address.port);
    defaults
        .map(|(purpose, port)| OtherPort {
            purpose,
            address: Address { tls: false, host: address.host.clone(), port },
        })
        .collect()
}

type PortResults = Vec<(OtherPort, Result<(), Trouble>)>;

/// Connects to each port once, and sends nothing.
async fn try_ports(
    dialer: Dialer,
    key: String,
    ports: Vec<OtherPort>,
    deadline: Deadline,
) -> (String, PortResults) {
    let dialer = &dialer;
    let deadline = dialer.limit_probe(deadline, CONNECT_TIMEOUT);
    let attempts = ports.into_iter().map(|port| async move {
        let outcome = connect_probe(dialer, &port.address, deadline).await.map(drop);
        (port, outcome)
    });
    (key, join_all(attempts).await)
}

/// Whether the client address leads to this machine, while the server may run on another one. A closed port there shows that it
/// does not run.
fn leads_to_other_machine(client: &Address, results: &PortResults) -> bool {
    let is_closed =
        |outcome: &Result<(), Trouble>| outcome.as_ref().is_err_and(|trouble| trouble.kind.proves_down());
    client.is_loopback()
        && results.iter().any(|(port, outcome)| !port.address.is_loopback() && !is_closed(outcome))
}

/// A server that runs always listens on its election port.
fn explain_missing_vote(results: &PortResults) -> Option<Trouble> {
    if results.iter().any(|(_, outcome)| outcome.is_ok()) {
        return None;
    }
    let (port, outcome) = results.iter().find(|(port, _)| port.purpose == ELECTION_PORT)?;
    let trouble =
        outcome.as_ref().err().filter(|it| it.kind.proves_down() || it.kind.means_out_of_reach())?;
    Some(Trouble::new(
        trouble.kind,
        Reason::about(format!("its election port {}", port.address.authority()), &trouble.detail),
    ))
}

/// A server that accepts connections on another port is running, although it refuses clients.
fn add_port_results(trouble: &Trouble, results: &PortResults) -> Trouble {
    let mut open = Vec::new();
    let mut closed = Vec::new();
    for (port, outcome) in results {
        let name = format!("{} ({})", port.address.authority(), port.purpose);
        match outcome {
            Ok(()) => open.push(name),
            Err(trouble) if trouble.kind == TroubleKind::ConnectionRefused => closed.push(name),
            Err(_) => {}
        }
    }
    let open = open.join(", ");
    let closed = closed.join(", ");
    let (kind, note) = match trouble.kind {
        TroubleKind::ConnectionRefused if !open.is_empty() => (
            TroubleKind::AddressUnknown,
            format!("the server is running ({open} accepts connections), but not on this client port"),
        ),
        kind if !open.is_empty() => (kind, format!("open: {open}")),
        kind if !closed.is_empty() => (kind, format!("closed: {closed}")),
        _ => return trouble.clone(),
    };
    Trouble::new(kind, trouble.detail.clone().followed_by("; ").followed_by(note))
}

#[cfg(test)]
mod tests {
    use super::*;
    use TroubleKind::{AddressUnknown, ConnectTimeout, ConnectionRefused, NoAnswer};

    fn address(text: &str) -> Address {
        Address::parse(text, false, 0).expect("an address")
    }

    fn members_from(source: MembershipSource, members: &[(&str, &[&str])]) -> Members {
        let member = |(client, peers): &(&str, &[&str])| ListedMember {
            name: String::new(),
            voter: true,
            peer_urls: peers.iter().map(|peer| (*peer).to_owned()).collect(),
            client_urls: vec![(*client).to_owned()],
        };
        Members {
            listed: members.iter().map(|m| (m.0.to_owned(), member(m))).collect(),
            source: Observed::Known(source),
            ..Members::default()
        }
    }

    fn port_addresses(ports: &[OtherPort]) -> Vec<String> {
        ports.iter().map(|port| port.address.authority()).collect()
    }

    #[test]
    fn ports_come_from_the_member_list_or_are_the_defaults() {
        let reported = members_from(MembershipSource::Cluster, &[("a:2181", &["a:1", "a:2"])]);
        let (a, b) = (address("a:2181"), address("b:2181"));
        let both = [a.clone(), b.clone()];
        assert_eq!(port_addresses(&address_ports(&a, &reported, &both)), ["a:2", "a:1"]);
        assert_eq!(port_addresses(&address_ports(&b, &reported, &both)), [""; 0], "no member is there");
        let declared = members_from(MembershipSource::Declared, &[("a:2181", &[]), ("b:2181", &[])]);
        assert_eq!(port_addresses(&address_ports(&a, &declared, &both)), ["a:3888", "a:2888", "a:2281"]);
        let secure = address("a:2281");
        assert_eq!(
            port_addresses(&address_ports(&secure, &declared, std::slice::from_ref(&secure))),
            ["a:3888", "a:2888"]
        );
    }

    #[test]
    fn default_ports_are_not_tried_for_two_servers_on_one_host() {
        let declared = members_from(MembershipSource::Declared, &[("a:2181", &[]), ("a:2182", &[])]);
        let both = [address("a:2181"), address("a:2182")];
        assert_eq!(port_addresses(&address_ports(&both[0], &declared, &both)), [""; 0]);
    }

    fn explain_refusal(kind: TroubleKind, election: Option<TroubleKind>) -> (TroubleKind, String) {
        let port = OtherPort { purpose: ELECTION_PORT, address: address("a:3888") };
        let outcome = election.map_or(Ok(()), |kind| Err(Trouble::new(kind, "so")));
        let with = add_port_results(&Trouble::new(kind, "seen"), &vec![(port, outcome)]);
        (with.kind, with.detail.to_string())
    }

    #[test]
    fn only_an_open_port_changes_what_a_refusal_proves() {
        let (kind, detail) = explain_refusal(ConnectionRefused, None);
        assert!(kind == AddressUnknown && !kind.proves_down(), "it runs: {detail}");
        assert_eq!(
            explain_refusal(ConnectionRefused, Some(ConnectionRefused)),
            (ConnectionRefused, "seen; closed: a:3888 (votes)".into())
        );
        // What a firewall drops proves nothing, nor does it take anything away.
        assert_eq!(
            explain_refusal(ConnectionRefused, Some(ConnectTimeout)),
            (ConnectionRefused, "seen".into())
        );
        assert_eq!(explain_refusal(NoAnswer, None), (NoAnswer, "seen; open: a:3888 (votes)".into()));
        assert_eq!(explain_refusal(ConnectTimeout, Some(ConnectionRefused)).0, ConnectTimeout);
    }

    #[test]
    fn a_client_address_of_this_machine_proves_nothing_about_another() {
        let leads = |client: &str, election: &str, kind| {
            let port = OtherPort { purpose: ELECTION_PORT, address: address(election) };
            leads_to_other_machine(&address(client), &vec![(port, Err(Trouble::new(kind, "so")))])
        };
        assert!(leads("127.0.0.1:2181", "10.0.0.2:3888", ConnectTimeout));
        assert!(!leads("127.0.0.1:2181", "10.0.0.2:3888", ConnectionRefused), "it does not run there");
        assert!(!leads("127.0.0.1:2181", "127.0.0.1:3888", ConnectTimeout));
        assert!(!leads("10.0.0.2:2181", "10.0.0.2:3888", ConnectTimeout));
    }
}
