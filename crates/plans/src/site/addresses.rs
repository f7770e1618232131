//! The addresses that a member has now, by the config file, its own settings and its host. Its cluster may remember others.

use crate::address::Address;
use crate::facts::BackendKind;
use crate::host::Host;
use crate::service::run_script;
use crate::transport::Deadline;
use std::collections::BTreeSet;
use std::net::IpAddr;

#[derive(Debug, Clone, Default)]
pub struct OwnAddresses {
    /// `endpoint` of the config file.
    pub endpoint: Option<String>,
    /// `peer_url` of the config file, or that of `--replace`.
    pub declared_peer: Option<String>,
    /// The addresses of the host's interfaces. Empty if they were not read.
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

/// `ip` keeps the order of the interfaces, in which the first is mostly the main one. A small image lacks it, and a host without IPv6
/// lacks the last file.
const LIST_ADDRESSES: &str = r#"
PATH="$PATH:/usr/sbin:/sbin" ip -o address 2>/dev/null && exit
grep -B1 '/32 host LOCAL' /proc/net/fib_trie && { cat /proc/net/if_inet6 || true; }
"#;

/// Empty if they cannot be read.
pub(super) async fn read_interfaces(host: &dyn Host, deadline: Deadline) -> Vec<IpAddr> {
    let output = run_script(host, LIST_ADDRESSES, &[], deadline).await.unwrap_or_default();
    parse_interfaces(&String::from_utf8_lossy(&output))
}

fn parse_interfaces(output: &str) -> Vec<IpAddr> {
    let parse = |line: &str| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [_, _, "inet" | "inet6", address, ..] => address.split('/').next()?.parse::<IpAddr>().ok(),
        ["|--", address] => address.parse().ok(),
        [bits, ..] if bits.len() == 32 => Some(IpAddr::V6(u128::from_str_radix(bits, 16).ok()?.into())),
        _ => None,
    };
    let mut seen = BTreeSet::new();
    output.lines().filter_map(parse).filter(|ip| seen.insert(*ip)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_addresses_of_a_host_are_the_same_with_and_without_ip() {
        let by_ip = "2: eth0    inet 10.0.0.7/24 brd 10.0.0.255 scope global eth0\n2: eth0    inet6 fd00::7/64 scope global\n";
        let route = "     |-- 10.0.0.7\n        /32 host LOCAL\n";
        let by_proc = format!("{route}--\n{route}fd000000000000000000000000000007 02 40 00 80 eth0\n");
        assert_eq!(parse_interfaces(by_ip), parse_interfaces(&by_proc));
        let own =
            OwnAddresses { ips: parse_interfaces(by_ip).into_iter().collect(), ..OwnAddresses::default() };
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
