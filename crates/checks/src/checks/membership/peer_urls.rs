use crate::address::Address;
use crate::checks::moved_voters::find_address_change;
use crate::checks::way_out::NEW_ADDRESSES;
use crate::facts::{CommonFacts, EtcdFacts, Facts, Member, NativeFacts, Reason, TroubleKind};
use crate::finding::{
    Basis, Check, Family, Fix, Outcome, Problem, Prohibition, Remedy, Rule, Severity, Tally,
};
use crate::policy::Policy;
use std::collections::BTreeMap;

pub(super) const CHECK: Check = Check {
    slug: "peer-urls",
    family: Family::Membership,
    question: "Can the other members reach each member at its listed peer URL?",
    why: "Members connect to each other at the peer URLs in the member list. If a URL is wrong, existing \
          connections keep working, but new ones fail.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "Consul /v1/operator/raft/configuration: Address",
        "https://etcd.io/docs/v3.6/op-guide/runtime-configuration/#update-a-member",
        "a member that --force-new-cluster creates after its removal is listed at http://localhost:2380",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy {
            etcd: Fix::new(
                "Correct the URL while a quorum serves: `quorate member update MEMBER --peer-urls=URL`.",
            ),
            zookeeper: Fix::changing_members(
                "Correct the server's line in the zoo.cfg of the other servers (or use `reconfig`) while a \
                        quorum serves, then restart them one at a time. In its own zoo.cfg the line must be an \
                        address of its machine, or 0.0.0.0.",
            ),
            consul: Fix::changing_members(
                "Give each server its own advertise_addr and restart it: it joins again with the same node id.",
            ),
            vault: Fix::changing_members(
                "Give each server a cluster_addr at which the others reach it. A member keeps the address with which \
                    it has joined, so replace it: `quorate runbook show vault-replace-member`.",
            ),
        },
    }],
};

const CORRECT_LONE_ADDRESS: Fix = Fix::changing_members(
    "Correct that before you add a server, which would connect to the listed address: stop it, \
    write its node id and its cluster_addr into raft/peers.json, start it and unseal it. `quorate runbook show \
    vault-stuck-quorum` has that file.",
);

fn judge(all: &Facts, _: &Policy) -> Outcome {
    let facts = &all.common;
    if let Some(change) = find_address_change(facts) {
        let message = "the addresses of {names} have changed to {new}, but the members still use {old}";
        let problem = Problem::new(Severity::Critical, message)
            .with_value("names", change.names)
            .with_value("old", change.old)
            .with_value("new", change.new);
        let remedy = NEW_ADDRESSES.for_backend(facts.backend);
        return Outcome::from_problem(problem.with_basis(Basis::Inferred).with_remedy(remedy));
    }
    if let Some(why) = facts.unconfirmed_membership_reason() {
        return Outcome::unknown(Reason::about("the current members", why), Severity::Warning);
    }
    let listed: Vec<(&Member, Address)> = facts
        .members
        .iter()
        .flat_map(|member| member.peer_urls.iter().map(move |url| (member, url)))
        .filter_map(|(member, url)| Some((member, Address::parse(url, false, 2380).ok()?)))
        .collect();
    let moved: Vec<Problem> =
        facts.reachable_members().filter_map(|member| check_own_address(all, member)).collect();
    if facts.members.len() == 1 && moved.is_empty() {
        return Outcome::NothingToCheck("there is only one member: no other member connects to it".into());
    }
    if listed.is_empty() {
        let why = facts.membership.reason_or("the member list has no peer URL");
        return Outcome::unknown(Reason::about("the peer URLs", why), Severity::Critical);
    }
    let mut tally = Tally::new();
    tally.add_problems(moved);
    check_duplicate_addresses(&listed, &mut tally);
    for (member, address) in listed.iter().filter(|(_, address)| is_useless_to_others(address, &listed)) {
        if is_only_in_own_line(facts, member, address) {
            let missing = "the address at which the others connect to it: its own line is a wildcard, and no other server \
                           reported a member list";
            tally.add_gap_on(member.label(), missing, Severity::Info);
            continue;
        }
        let message = if address.is_loopback() {
            "its peer URL {url} leads every other member to its own machine"
        } else {
            "its peer URL {url} is not an address that members can connect to"
        };
        let problem = Problem::new(Severity::Critical, message).with_value("url", address.url());
        tally.add_problem(problem.with_prohibitions([Prohibition::NewConnections]).on_member(member.label()));
    }
    facts.reachable_members().for_each(|member| check_connections(member, &mut tally));
    check_mixed_schemes(&listed, &mut tally);
    tally.add_evidence("peer_urls", listed.len());
    tally.into_outcome()
}

/// A member that uses another peer address than the one in the member list.
fn check_own_address(facts: &Facts, member: &Member) -> Option<Problem> {
    let (own, remedy) = match &facts.native {
        NativeFacts::Etcd(etcd) => (find_unlisted_flag(etcd, member)?, None),
        NativeFacts::Vault(_) => (
            member.own_peer_url.as_deref()?,
            (facts.common.members.len() == 1).then_some(CORRECT_LONE_ADDRESS),
        ),
        // Consul's leader corrects the list within seconds. The lists of ZooKeeper are compared by membership-drift.
        NativeFacts::Consul(_) | NativeFacts::Zookeeper(_) => return None,
    };
    let listed = member.peer_urls.first()?;
    // A name may lead to the same address.
    let has_ip = |url: &str| Address::parse(url, false, 2380).is_ok_and(|address| address.has_ip());
    let severity =
        if has_ip(own) && has_ip(listed) || is_loopback(listed) { Severity::Warning } else { Severity::Info };
    let problem =
        Problem::new(severity, "it advertises the peer address {new}, but the member list has {old}")
            .with_value("new", own)
            .with_value("old", listed.as_str());
    Some(Problem { remedy, ..problem.on_member(member.label()) })
}

/// etcd reads this flag only at its first start, so it may be out of date. It counts if the listed URL works neither from here, nor
/// for a peer.
fn find_unlisted_flag<'a>(etcd: &'a EtcdFacts, member: &Member) -> Option<&'a str> {
    let vars =
        etcd.members.iter().filter(|native| native.id == member.id).find_map(|native| native.vars.known())?;
    let own = vars.flag_value("initial-advertise-peer-urls")?;
    let peers = etcd.members.iter().filter(|native| native.id != member.id);
    let is_cut_off = peers
        .filter_map(|peer| peer.metrics.known())
        .any(|metrics| metrics.active_peers.get(&member.id).is_none_or(|streams| *streams <= 0.0));
    let is_replaced =
        |url: &String| member.peer_troubles.contains_key(url) && own.split(',').all(|own| own != url);
    (is_cut_off && member.peer_urls.iter().all(is_replaced)).then_some(own)
}

/// A ZooKeeper server only listens at the addresses of its own line.
fn is_only_in_own_line(facts: &CommonFacts, member: &Member, address: &Address) -> bool {
    facts.backend.profile().members.has_own_lists
        && address.is_unspecified()
        && facts.views.iter().all(|view| view.source == member.id)
}

/// A member that answers its clients but not at its peer URL has moved: other members keep only old connections to it.
fn check_connections(member: &Member, tally: &mut Tally) {
    for (url, trouble) in &member.peer_troubles {
        if trouble.kind == TroubleKind::ConnectionRefused {
            let message = "no process listens at its peer URL {url}, although the member answers its clients: other members \
                           cannot open new connections to it";
            let problem = Problem::new(Severity::Warning, message).with_value("url", url.as_str());
            // Seen from another machine, a loopback URL is not the member's.
            let was_own_machine = is_loopback(url) && !member.endpoint.as_deref().is_some_and(is_loopback);
            let problem =
                problem.with_prohibitions((!was_own_machine).then_some(Prohibition::NewConnections));
            tally.add_problem(problem.on_member(member.label()));
        } else if !has_shown_certificate(member, url) {
            let missing = Reason::about(
                format!("whether its peer URL {url} works, from this machine"),
                trouble.without_detail(),
            );
            tally.add_gap_on(member.label(), missing, Severity::Info);
        }
    }
}

/// After the handshake, etcd looks up the names in a client's certificate. That can take longer than quorate waits.
fn has_shown_certificate(member: &Member, url: &str) -> bool {
    let Ok(address) = Address::parse(url, false, 2380) else { return false };
    let mut own = member.listeners.iter().filter(|listener| listener.address == address.authority());
    own.any(|listener| listener.chain.known().is_some_and(|chain| !chain.is_empty()))
}

fn is_loopback(url: &str) -> bool {
    Address::parse(url, false, 2380).is_ok_and(|address| address.is_loopback())
}

fn check_duplicate_addresses(listed: &[(&Member, Address)], tally: &mut Tally) {
    let mut members_by_address: BTreeMap<String, Vec<&Member>> = BTreeMap::new();
    for (member, address) in listed {
        let members = members_by_address.entry(address.authority()).or_default();
        if members.iter().all(|other| other.id != member.id) {
            members.push(member);
        }
    }
    for (address, members) in members_by_address.into_iter().filter(|(_, members)| members.len() > 1) {
        let names: Vec<String> = members.iter().map(|m| m.label()).collect();
        let message = "{names} are listed with the same peer address {place}";
        let problem = Problem::new(Severity::Critical, message).with_value("names", names);
        tally.add_problem(problem.with_value("place", address));
    }
}

/// A loopback URL works only if all members run on one machine.
fn is_useless_to_others(address: &Address, listed: &[(&Member, Address)]) -> bool {
    address.is_unspecified()
        || (address.is_loopback() && listed.iter().any(|(_, a)| !a.is_loopback() && !a.is_unspecified()))
}

fn check_mixed_schemes(listed: &[(&Member, Address)], tally: &mut Tally) {
    let (tls, plain): (Vec<_>, Vec<_>) = listed.iter().partition(|(_, address)| address.tls);
    if !plain.is_empty() && !tls.is_empty() {
        let labels = |members: Vec<&(&Member, Address)>| -> Vec<String> {
            members.iter().map(|(member, _)| member.label()).collect()
        };
        let message = "some peer URLs use http ({plain}), others https ({tls}): a switch to TLS or back was not \
                       completed";
        let problem = Problem::new(Severity::Warning, message).with_value("plain", labels(plain));
        tally.add_problem(problem.with_value("tls", labels(tls)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{
        TestFacts, assert_problems, assert_unknown, etcd_cluster, zookeeper_ensemble,
    };
    use crate::facts::Trouble;

    fn with_peer_url(n: usize, name: &str, url: &str) -> TestFacts {
        let mut facts = etcd_cluster(n);
        facts.member_mut(name).peer_urls = vec![url.into()];
        facts
    }

    #[test]
    fn a_url_that_does_not_lead_to_its_member() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &with_peer_url(3, "n2", "https://10.0.0.1:2380"), &[Severity::Critical]);
        assert_problems(&CHECK, &with_peer_url(3, "n2", "https://localhost:2380"), &[Severity::Critical]);
        assert_problems(&CHECK, &with_peer_url(3, "n2", "https://0.0.0.0:2380"), &[Severity::Critical]);
        assert_problems(&CHECK, &with_peer_url(3, "n2", "https://[::]:2380"), &[Severity::Critical]);
        assert_problems(&CHECK, &with_peer_url(3, "n2", "http://10.0.0.2:2380"), &[Severity::Warning]);
    }

    #[test]
    fn a_member_that_moved_is_reported() {
        let with = |kind| {
            let mut sample = etcd_cluster(3);
            let url = "https://10.0.0.2:2380".to_owned();
            sample.member_mut("n2").peer_troubles = [(url, Trouble::new(kind, "in a test"))].into();
            sample
        };
        assert_problems(&CHECK, &with(TroubleKind::ConnectionRefused), &[Severity::Warning]);
        let mut slow = with(TroubleKind::ConnectTimeout);
        assert_problems(&CHECK, &slow, &[]);
        slow.member_mut("n2").listeners.clear();
        assert_unknown(&CHECK, &slow, Severity::Info);
        let down = with(TroubleKind::ConnectionRefused).stop_member("n2");
        assert_problems(&CHECK, &down, &[]);
    }

    #[test]
    fn loopback_is_accepted_on_a_single_machine() {
        let mut lab = etcd_cluster(3);
        for (at, name) in ["n1", "n2", "n3"].iter().enumerate() {
            lab.member_mut(name).peer_urls = vec![format!("https://127.0.0.1:{}", 2380 + at)];
        }
        assert_problems(&CHECK, &lab, &[]);
        assert_problems(&CHECK, &with_peer_url(1, "n1", "http://localhost:2380"), &[]);
        assert_unknown(&CHECK, &etcd_cluster(0), Severity::Critical);
    }

    #[test]
    fn a_zookeeper_wildcard_is_a_problem_only_in_the_list_of_another_server() {
        let mut sample = zookeeper_ensemble(3);
        sample.member_mut("n1").peer_urls = vec!["[::]:2888".into()];
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        sample.0.common.views.retain(|view| view.source == "1");
        assert_unknown(&CHECK, &sample, Severity::Info);
    }
}
