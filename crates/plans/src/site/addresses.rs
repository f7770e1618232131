//! The addresses that a member has now, by the config file, its own settings and its host. Its cluster may remember others.

use crate::address::Address;
use crate::facts::BackendKind;
use std::collections::BTreeSet;
use std::net::IpAddr;

#[derive(Debug, Clone, Default)]
pub struct OwnAddresses {
    /// `endpoint` of the config file.
    pub endpoint: Option<String>,
    /// `peer_url` of the config file, or that of `--replace`.
    pub declared_peer: Option<String>,
    /// Of its host's interfaces. Empty if they were not read.
    pub ips: BTreeSet<IpAddr>,
}

impl OwnAddresses {
    /// `None` for a name, and if the interfaces are not known.
    pub(crate) fn has_ip(&self, host: &str) -> Option<bool> {
        let ip = parse_ip(host).filter(|_| !self.ips.is_empty())?;
        Some(ip.is_loopback() || self.ips.contains(&ip))
    }
}

pub(crate) fn parse_ip(host: &str) -> Option<IpAddr> {
    host.trim_matches(['[', ']']).parse().ok()
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("write the peer address of {0} as {1}")]
pub struct InvalidPeerUrl(&'static str, &'static str);

/// A user's peer address, as the member list of its system has it.
pub fn parse_peer_urls(backend: BackendKind, text: &str) -> Result<Vec<String>, InvalidPeerUrl> {
    let parse =
        |text: &str, port| Address::parse_endpoint(text, false, port).ok().filter(|at| !at.is_socket());
    let (urls, form) = match backend {
        BackendKind::Etcd => {
            let url = parse(text, 2380).filter(|_| text.contains("://")).map(|_| vec![text.to_owned()]);
            (url, "a URL, such as https://10.0.0.7:2380")
        }
        BackendKind::Zookeeper => {
            let ports = text.rsplit_once(':').and_then(|(quorum, election)| {
                let quorum = parse(quorum, 0).filter(|quorum| quorum.port > 0)?;
                Some(vec![quorum.authority(), Address { port: election.parse().ok()?, ..quorum }.authority()])
            });
            (ports, "HOST:QUORUM_PORT:ELECTION_PORT, such as 10.0.0.7:2888:3888")
        }
        BackendKind::Consul => {
            (parse(text, 8300).map(|at| vec![at.authority()]), "HOST:PORT, such as 10.0.0.7:8300")
        }
        BackendKind::Vault => {
            (parse(text, 8201).map(|at| vec![at.authority()]), "HOST:PORT, such as 10.0.0.7:8201")
        }
    };
    urls.ok_or(InvalidPeerUrl(backend.profile().title, form))
}

/// From `/proc/net/fib_trie` and `/proc/net/if_inet6`.
pub(super) fn parse_interfaces(routes: &str, inet6: &str) -> BTreeSet<IpAddr> {
    let own = routes
        .lines()
        .zip(routes.lines().skip(1))
        .filter(|(_, kind)| kind.split_whitespace().eq(["/32", "host", "LOCAL"]));
    let v4 = own.filter_map(|(leaf, _)| leaf.split_whitespace().last()?.parse().ok());
    let v6 = inet6.lines().filter_map(|line| u128::from_str_radix(line.split(' ').next()?, 16).ok());
    v4.chain(v6.map(|bits| IpAddr::V6(bits.into()))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_addresses_of_a_host_are_its_local_routes() {
        let routes = "Local:\n  +-- 10.0.0.0/24 2 0 2\n     |-- 10.0.0.0\n        /24 link UNICAST\n     |-- 10.0.0.7\n        /32 host LOCAL\n     |-- 10.0.0.255\n        /32 link BROADCAST\n";
        let ips = parse_interfaces(routes, "fd000000000000000000000000000007 02 40 00 80 eth0\n");
        let own = OwnAddresses { ips, ..OwnAddresses::default() };
        let found = ["10.0.0.7", "[fd00::7]", "127.0.8.1", "10.0.0.255", "db1"].map(|host| own.has_ip(host));
        assert_eq!(found, [Some(true), Some(true), Some(true), Some(false), None]);
    }

    #[test]
    fn a_peer_address_has_the_form_of_its_system() {
        let zookeeper = |text| parse_peer_urls(BackendKind::Zookeeper, text).ok();
        assert_eq!(
            zookeeper("[fd00::7]:2888:3888"),
            Some(vec!["[fd00::7]:2888".into(), "[fd00::7]:3888".into()])
        );
        assert_eq!(zookeeper("zk1:2888"), None);
        assert_eq!(parse_peer_urls(BackendKind::Vault, "https://v1"), Ok(vec!["v1:8201".into()]));
        assert!(parse_peer_urls(BackendKind::Etcd, "10.0.0.7:2380").is_err());
    }
}
