//! Lines of a member list, as a server parses them: `HOST:QUORUM:ELECTION[:ROLE][;[ADDRESS:]PORT[;[ADDRESS:]TLS_PORT]]`
//! (QuorumPeer.QuorumServer and ConfigUtils.getHostAndPort).

use std::net::IpAddr;

/// Why a server does not start with this line in its member list; `None` if it accepts it.
pub fn find_line_fault(key: &str, line: &str) -> Option<String> {
    if key.strip_prefix("server.")?.parse::<i64>().is_err() {
        return Some(format!("{key}: the id is not a number"));
    }
    if line != line.trim_end() {
        return Some(format!("{key}: a space follows its last port"));
    }
    let mut parts = line.split(';');
    let servers: Vec<&str> = parts.next().unwrap_or_default().split('|').collect();
    let fault = servers.iter().find_map(|server| find_server_fault(server));
    let fault =
        fault.or_else(|| have_different_roles(&servers).then_some("its addresses have different roles"));
    let fault = fault.or_else(|| parts.filter(|part| !part.is_empty()).find_map(find_client_fault));
    fault.map(|fault| format!("{key}={line}: {fault}"))
}

fn find_server_fault(server: &str) -> Option<&'static str> {
    let parts = split_address(server);
    let (Some(quorum), Some(election), ..=4) = (parts.get(1), parts.get(2), parts.len()) else {
        return Some("it needs HOST:QUORUM_PORT:ELECTION_PORT");
    };
    let [quorum, election] = [quorum, election].map(|port| parse_port(port));
    let is_role = |role: &&str| ["observer", "participant"].contains(&role.trim().to_lowercase().as_str());
    if quorum.is_none() || election.is_none() {
        Some("a port is not a number")
    } else if quorum == election {
        Some("the two ports must differ")
    } else if parts.get(3).is_some_and(|role| !is_role(role)) {
        Some("the role is neither observer nor participant")
    } else {
        None
    }
}

/// An address without a role has that of the others.
fn have_different_roles(servers: &[&str]) -> bool {
    let mut roles =
        servers.iter().filter_map(|server| Some(split_address(server).get(3)?.trim().to_lowercase()));
    roles.next().is_some_and(|first| roles.any(|other| other != first))
}

/// Whether a server is listed with several addresses, `HOST:QUORUM:ELECTION|HOST:QUORUM:ELECTION`. Not every server accepts this.
pub(super) fn has_several_addresses(line: &str) -> bool {
    line.split(';').next().is_some_and(|servers| servers.contains('|'))
}

fn find_client_fault(client: &str) -> Option<&'static str> {
    let parts = split_address(client);
    let port = parts.last().and_then(|port| parse_port(port));
    (parts.len() > 2 || port.is_none()).then_some("the client port must be PORT or ADDRESS:PORT")
}

fn parse_port(text: &str) -> Option<u16> {
    text.parse().ok()
}

/// The address, which may be an IPv6 address in brackets, and what follows its colons.
fn split_address(text: &str) -> Vec<&str> {
    match text.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((address, "")) => vec![address],
        Some((address, rest)) => {
            std::iter::once(address).chain(rest.trim_start_matches(':').split(':')).collect()
        }
        None => text.split(':').collect(),
    }
}

/// An address that a server listens on for clients.
#[derive(Debug, PartialEq)]
pub(super) struct ClientAddress<'a> {
    /// `None`: on all addresses.
    host: Option<&'a str>,
    port: u16,
}

impl<'a> ClientAddress<'a> {
    pub(super) fn new(host: Option<&'a str>, port: u16) -> ClientAddress<'a> {
        let is_any = |host: &&str| host.parse().is_ok_and(|address: IpAddr| address.is_unspecified());
        ClientAddress { host: host.filter(|host| !is_any(host)), port }
    }

    /// `which`: 1 for plain connections, 2 for TLS.
    pub(super) fn from_line(line: &'a str, which: usize) -> Option<ClientAddress<'a>> {
        let parts = split_address(line.split(';').nth(which)?);
        let host = parts.first().filter(|_| parts.len() == 2);
        Some(ClientAddress::new(host.copied(), parse_port(parts.last()?)?))
    }

    /// Whether a server that has this address in `zoo.cfg` does not start with `listed` in the member list. Two names may be
    /// one address.
    pub(super) fn contradicts(&self, listed: &ClientAddress) -> bool {
        let is_number = |host: &str| host.parse::<IpAddr>().is_ok();
        self.port != listed.port
            || match (self.host, listed.host) {
                (None, _) => false,
                (Some(_), None) => true,
                (Some(own), Some(listed)) => own != listed && is_number(own) && is_number(listed),
            }
    }
}

impl std::fmt::Display for ClientAddress<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.host {
            Some(host) => write!(f, "{host}:{}", self.port),
            None => write!(f, "{}", self.port),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_that_a_server_refuses() {
        let fault = |line| find_line_fault("server.1", line);
        for line in [
            "a:2888:3888",
            "a:2888:3888:Observer",
            "a:2888:3888;2181",
            "a:2888:3888;;2281",
            "[::1]:2888:3888:participant;[::]:2181",
            "a:2888:3888|b:2888:3888",
            "a:2888:3888:observer|b:2888:3888|c:2888:3888:Observer",
        ] {
            assert_eq!(fault(line), None, "{line}");
        }
        for (line, why) in [
            ("a:2888", "HOST:QUORUM_PORT"),
            ("a:2888:3888:participant:5", "HOST:QUORUM_PORT"),
            ("a:x:3888", "not a number"),
            ("a:2888:2888", "must differ"),
            ("a:2888:3888:voter", "the role"),
            ("a:2888:3888:observer|b:2888:3888:participant", "different roles"),
            ("a:2888:3888;x", "the client port"),
            ("a:2888:3888;a:b:2181", "the client port"),
        ] {
            assert!(fault(line).is_some_and(|fault| fault.contains(why)), "{line}: {:?}", fault(line));
        }
        assert!(find_line_fault("server.a", "a:2888:3888").is_some());
        assert_eq!(find_line_fault("clientPort", "x"), None);
    }

    #[test]
    fn client_addresses_are_compared_as_a_server_does() {
        let contradicts = |host, line| {
            let listed = ClientAddress::from_line(line, 1).expect("an address");
            ClientAddress::new(host, 2181).contradicts(&listed)
        };
        for (host, line, expected) in [
            (None, "a:1:2;2181", false),
            (None, "a:1:2;10.0.0.1:2181", false),
            (None, "a:1:2;2182", true),
            (Some("0.0.0.0"), "a:1:2;[::1]:2181", false),
            (Some("10.0.0.1"), "a:1:2;2181", true),
            (Some("10.0.0.1"), "a:1:2;10.0.0.1:2181", false),
            (Some("10.0.0.1"), "a:1:2;10.0.0.2:2181", true),
            (Some("a"), "a:1:2;10.0.0.2:2181", false),
        ] {
            assert_eq!(contradicts(host, line), expected, "{host:?} {line}");
        }
    }
}
