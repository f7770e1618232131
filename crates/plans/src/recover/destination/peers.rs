//! At which address the other members will reach a member: what the config file declares, else what its server is set to, else
//! what its cluster remembers. The last resort is the host of its endpoint, with the usual ports.

use super::{Place, PlaceChange};
use crate::address::Address;
use crate::facts::{BackendKind, CommonFacts, Member, MembershipSource, TroubleKind, ZookeeperServer};
use crate::recover::situation::Situation;
use crate::site::{Site, parse_ip, parse_peer_urls};

/// `None` if the backend needs the peer address of the member, and that address is not known.
pub(super) fn find_place(
    situation: &Situation,
    name: &str,
    site: &Site,
    old: Option<&Member>,
    cluster: &CommonFacts,
) -> Option<Place> {
    let mut member =
        old.cloned().unwrap_or_else(|| Member { name: name.to_owned(), voter: true, ..Member::default() });
    if !member.reachable && site.addresses.endpoint.is_some() {
        member.endpoint.clone_from(&site.addresses.endpoint);
    }
    let known = &member.peer_urls;
    let declared =
        site.addresses.declared_peer.as_ref().and_then(|text| parse_peer_urls(site.backend, text).ok());
    // The entry script of a container completes its settings.
    let own = || {
        read_own_urls(site, &member, situation.is_copy()).filter(|_| !site.is_container() || known.is_empty())
    };
    let has_left = old.is_some_and(|old| has_other_endpoint(old, site, cluster));
    let (urls, is_address_assumed) = match declared.or_else(own) {
        Some(urls) if is_same_peer(&member, &urls, site) => (known.clone(), false),
        Some(urls) => (urls, false),
        None if !known.is_empty() && !has_left => (known.clone(), false),
        None => match site.backend {
            BackendKind::Etcd => (vec![assume_etcd_url(situation, site, cluster)?], true),
            // Their own settings decide, or gossip.
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => (Vec::new(), false),
        },
    };
    let change = match old {
        None => PlaceChange::New,
        Some(old) if old.peer_urls.is_empty() || old.peer_urls == urls => PlaceChange::None,
        Some(old) => PlaceChange::Moved(Box::new(old.clone())),
    };
    if change != PlaceChange::None {
        member.client_urls = member.endpoint.iter().cloned().collect();
    }
    Some(Place { member: Member { peer_urls: urls, ..member }, change, is_address_assumed })
}

/// `is_copy`: its settings may be those of the original.
pub(crate) fn read_own_urls(site: &Site, member: &Member, is_copy: bool) -> Option<Vec<String>> {
    match site.backend {
        BackendKind::Etcd => {
            let peers = &site.etcd.peers;
            let is_served = |url: &String| {
                let wanted = parse(url);
                peers.listened.iter().filter_map(|url| parse(url)).zip(std::iter::repeat(wanted)).any(
                    |(at, wanted)| {
                        wanted.is_some_and(|wanted| {
                            let is_own = at.is_unspecified()
                                && site.addresses.has_ip(&wanted.host) == Some(true)
                                && !wanted.is_loopback();
                            at.port == wanted.port && (at.host == wanted.host || is_own)
                        })
                    },
                )
            };
            // As after `member update`, which leaves the flag as it was.
            let is_flag_stale =
                member.peer_urls.iter().any(is_served) && !peers.advertised.iter().any(is_served);
            Some(peers.advertised.clone()).filter(|urls| !urls.is_empty() && !is_flag_stale)
        }
        BackendKind::Zookeeper => {
            let (_, line) = find_own_line(site, member)?;
            let listens_on_all =
                site.zookeeper.config.known()?.find_property("zookeeper.quorumListenOnAllIPs");
            let quorum = parse(&line.quorum)?;
            let is_gone = site.addresses.has_ip(&quorum.host) == Some(false)
                && listens_on_all.is_none_or(|value| value != "true")
                || is_copy && !site.is_container() && !is_address_of(&line.quorum, site);
            let host = match quorum.is_unspecified() {
                true if !member.peer_urls.is_empty() && !is_elsewhere(member, site) => return None,
                true => find_host_ip(site)?,
                false if is_gone => find_host_ip(site)?,
                false => return Some(vec![line.quorum, line.election]),
            };
            [line.quorum, line.election]
                .iter()
                .map(|text| Some(Address { host: host.clone(), ..parse(text)? }.authority()))
                .collect()
        }
        BackendKind::Consul => {
            let own = &site.consul.setup.as_ref()?.address;
            let host = match own.ip {
                Some(ip) => ip.to_string(),
                None if !member.peer_urls.is_empty() && !is_elsewhere(member, site) => return None,
                None => find_host_ip(site)?,
            };
            let host = if host.contains(':') { format!("[{}]", host.trim_matches(['[', ']'])) } else { host };
            Some(vec![format!("{host}:{}", own.server_port.unwrap_or(8300))])
        }
        BackendKind::Vault => Some(vec![site.vault.setup.as_ref()?.cluster_address.clone()?]),
    }
}

/// A server's id and its line in its own `zoo.cfg`: by its `myid`, else by the host of that line, else by the id that it had.
pub(in crate::recover) fn find_own_line(site: &Site, member: &Member) -> Option<(String, ZookeeperServer)> {
    let mut servers = site.zookeeper.config.known()?.read_member_list()?.servers;
    let endpoint = site.addresses.endpoint.as_deref().and_then(parse);
    let is_here = |line: &ZookeeperServer| {
        parse(&line.quorum).is_some_and(|at| {
            let is_own = !at.is_loopback() && site.addresses.has_ip(&at.host) == Some(true);
            is_own
                || at.is_unspecified()
                || endpoint.as_ref().is_some_and(|endpoint| endpoint.host == at.host)
        })
    };
    let is_client = |line: &ZookeeperServer| line.client.is_some() && line.client == site.addresses.endpoint;
    let find_only = |is_own: &dyn Fn(&ZookeeperServer) -> bool| {
        let mut found = servers.iter().filter(|(_, line)| is_own(line));
        found.next().filter(|_| found.next().is_none()).map(|(id, _)| id.clone())
    };
    let stored = site.identity.known().cloned().flatten();
    let id = stored
        .or_else(|| find_only(&is_client))
        .or_else(|| find_only(&is_here))
        .unwrap_or_else(|| member.id.clone());
    servers.remove_entry(&id)
}

/// Whether its host is known not to have the address that its cluster remembers.
fn is_elsewhere(member: &Member, site: &Site) -> bool {
    member.peer_urls.first().and_then(|url| site.addresses.has_ip(&parse(url)?.host)) == Some(false)
}

/// The IP address of the site's endpoint or login, if the host has that address; otherwise the host's only one.
fn find_host_ip(site: &Site) -> Option<String> {
    let login = site.spec.ssh_destination().and_then(|login| login.rsplit('@').next());
    let named = site.addresses.endpoint.as_deref().into_iter().chain(login).filter_map(parse);
    let mut named = named.filter(|at| !at.is_loopback() && site.addresses.has_ip(&at.host) == Some(true));
    let mut own = site.addresses.ips.iter().filter(|ip| ip.is_ipv4() && !ip.is_loopback());
    named
        .next()
        .map(|at| at.host)
        .or_else(|| own.next().filter(|_| own.next().is_none()).map(ToString::to_string))
}

fn is_same_peer(member: &Member, own: &[String], site: &Site) -> bool {
    let is_same = |(known, own): (&String, &String)| {
        let Some((old, new)) = parse(known).zip(parse(own)) else { return known == own };
        let is_unknown_name =
            member.peer_troubles.get(known).is_some_and(|trouble| trouble.kind == TroubleKind::DnsFailure);
        // A name and an address can mean the same.
        let may_be_alias = old.has_ip() != new.has_ip()
            && !is_unknown_name
            && site.addresses.has_ip(&old.host) != Some(false);
        old.port == new.port && (old.host.eq_ignore_ascii_case(&new.host) || may_be_alias)
    };
    let has_one = |known| own.iter().any(|own| is_same((known, own)));
    !member.peer_urls.is_empty() && member.peer_urls.iter().all(has_one)
}

/// Whether the config file now has it at another client address than it had, so that its old peer address says nothing.
fn has_other_endpoint(old: &Member, site: &Site, cluster: &CommonFacts) -> bool {
    let Some(now) = site.addresses.endpoint.as_deref().and_then(parse).filter(|_| !site.is_container())
    else {
        return false;
    };
    let is_other = |url: &String| {
        parse(url).is_some_and(|then| {
            let is_gone = then.host != now.host
                && parse_ip(&then.host).is_some_and(|ip| !site.addresses.ips.contains(&ip));
            // What quorate has remembered is an earlier endpoint. A server can advertise another one than the config file has.
            let is_remembered =
                matches!(cluster.membership.known(), Some(MembershipSource::Remembered { .. }));
            now.has_ip() && is_gone && site.addresses.has_ip(&now.host) == Some(true)
                || is_remembered && !site.backend.profile().members.lists_client_urls && then.port != now.port
        })
    };
    !old.reachable && !old.client_urls.is_empty() && old.client_urls.iter().all(is_other)
}

/// Only if each member has a host of its own, and the old ones had one port.
fn assume_etcd_url(situation: &Situation, site: &Site, cluster: &CommonFacts) -> Option<String> {
    let read_host = |site: &Site| Some(parse(site.addresses.endpoint.as_ref()?)?.host);
    let endpoint = parse(site.addresses.endpoint.as_ref()?).filter(|at| !at.is_socket())?;
    if situation.sites.values().filter(|other| read_host(other).as_ref() == Some(&endpoint.host)).count() > 1
    {
        return None;
    }
    let saved = situation.etcd.backup.iter().flat_map(|backup| &backup.copy.membership.members);
    let old = cluster
        .members
        .iter()
        .flat_map(|member| &member.peer_urls)
        .chain(saved.flat_map(|member| &member.peer_urls));
    let mut kinds: Vec<(bool, u16)> = old.filter_map(|url| parse(url)).map(|at| (at.tls, at.port)).collect();
    kinds.dedup();
    let [(tls, port)] = kinds[..] else { return None };
    Some(Address { tls, port, ..endpoint }.url())
}

/// Whether the address is known to mean this server. A name may resolve differently on each host, so it has to be one by which the
/// config file knows the server.
pub(in crate::recover) fn is_address_of(address: &str, site: &Site) -> bool {
    let login = site.spec.ssh_destination().and_then(|login| login.rsplit('@').next());
    let declared = site.addresses.endpoint.iter().chain(&site.addresses.declared_peer);
    declared.map(String::as_str).chain(login).any(|own| is_same_host(own, address))
        || parse(address).is_some_and(|at| at.is_loopback() || site.addresses.has_ip(&at.host) == Some(true))
}

pub(in crate::recover) fn is_same_host(one: &str, other: &str) -> bool {
    parse(one).zip(parse(other)).is_some_and(|(one, other)| one.host.eq_ignore_ascii_case(&other.host))
}

fn parse(text: &str) -> Option<Address> {
    let bare = ["zk://", "zk+tls://"].iter().find_map(|scheme| text.strip_prefix(scheme));
    Address::parse(bare.unwrap_or(text), false, 1).ok()
}
