//! Reasons to read the log of a server on this machine that serves, or that is no member. Each is a sign from the present, and
//! cheap to find: a log alone may be about the past, and takes long to read.

use super::find_declared;
use crate::address::Address;
use crate::facts::{BackendKind, CommonFacts, Member, TroubleKind};
use crate::procfs::{TcpNetEntry, TcpState, list_tcp_sockets};
use crate::target::DeclaredMember;
use crate::trust::read_record;
use std::path::Path;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Doubt {
    /// It is declared and has a data directory, but is in no member list and does not answer.
    Unlisted,
    /// It is declared and answers, but is in no member list.
    Outside,
    /// It has no peer, but another machine is connected to its peer port.
    UnknownCallers,
    /// These hosts of voters do not resolve on this machine, and no peer can tell whether those voters serve.
    UnresolvedPeers(Vec<String>),
}

pub(super) fn find_declared_doubt(
    name: &str,
    declared: &DeclaredMember,
    facts: &CommonFacts,
) -> Option<Doubt> {
    if let Some(member) = find_declared(name, declared, &facts.members).next() {
        return find_doubt(facts, member);
    }
    if find_declared(name, declared, &facts.unlisted).next().is_some() {
        return Some(Doubt::Outside);
    }
    let has_answered = facts
        .endpoints
        .iter()
        .any(|at| Some(&at.url) == declared.endpoint.as_ref() && at.reach.is_answered());
    (!has_answered && declared.data_dir.as_ref().is_some_and(|dir| dir.exists())).then_some(Doubt::Unlisted)
}

pub(super) fn find_doubt(facts: &CommonFacts, member: &Member) -> Option<Doubt> {
    if !member.reachable {
        return None;
    }
    // Client agents use the peer port of Consul, and a standalone ZooKeeper has no such port.
    let expects_no_callers = match facts.backend {
        BackendKind::Etcd => facts.members.len() == 1,
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => false,
    };
    if expects_no_callers {
        let is_called = list_peer_addresses(member).any(|address| has_remote_callers(address.port));
        return is_called.then_some(Doubt::UnknownCallers);
    }
    let is_unresolved = |voter: &&Member| {
        voter.is_unjudged
            && voter.trouble.as_ref().is_some_and(|trouble| trouble.kind == TroubleKind::DnsFailure)
    };
    let hosts: Vec<String> = facts
        .voters()
        .filter(is_unresolved)
        .flat_map(list_peer_addresses)
        .map(|address| address.host)
        .collect();
    (!hosts.is_empty()).then_some(Doubt::UnresolvedPeers(hosts))
}

fn list_peer_addresses(member: &Member) -> impl Iterator<Item = Address> {
    member.peer_urls.iter().filter_map(|url| Address::parse(url, false, 1).ok())
}

fn has_remote_callers(port: u16) -> bool {
    let mut tables =
        ["/proc/net/tcp", "/proc/net/tcp6"].into_iter().flat_map(|path| read_record(Path::new(path)));
    tables.any(|table| list_tcp_sockets(&table).any(|socket| is_remote_caller(&socket, port)))
}

/// A connection from the same address is that of a local client, such as quorate.
fn is_remote_caller(socket: &TcpNetEntry, port: u16) -> bool {
    let own = socket.local_address;
    socket.state == TcpState::Established && own.port() == port && own.ip() != socket.remote_address.ip()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_open_connection_from_another_address_is_a_caller() {
        for (row, is_caller) in [
            ("0: 0100000A:094C 0200000A:9C40 01 0:0", true),
            ("1: 0100000A:094C 0100000A:9C40 01 0:0", false),
            ("2: 0100000A:094C 0200000A:9C40 06 0:0", false),
            ("3: 0100000A:9C40 0200000A:094C 01 0:0", false),
            ("4: 0100000A:094C 00000000:0000 0A 0:0", false),
            ("sl local_address rem_address st", false),
        ] {
            let row = format!("{row} 0:0 0 0 0 7");
            let mut sockets = list_tcp_sockets(row.as_bytes());
            assert_eq!(sockets.any(|socket| is_remote_caller(&socket, 2380)), is_caller, "{row}");
        }
    }
}
