//! Dangers of a change of members that the quorum arithmetic does not show.

use crate::address::Address;
use crate::advice::{Advice, QuorateCommand};
use crate::facts::{BackendKind, CommonFacts, Member, Role, StartFacts};
use crate::hazard::{Hazard, HazardName};
use crate::host::{HOST_TIMEOUT, Hosts};
use crate::maintain::observe::find_sites;
use crate::membership::MembershipChange;
use crate::plan::condition::find_open_port;
use crate::site::gather::FileReading;
use crate::target::Target;

/// A replacement has no such hazard: `member replace` asks for `--even-if-alive`.
pub async fn find_list_hazard(
    target: &Target,
    facts: &CommonFacts,
    changes: &[MembershipChange],
) -> Option<Hazard> {
    let [change] = changes else { return None };
    let member = facts.find_member(change.id()?)?;
    match change {
        MembershipChange::Remove { .. } => judge_removal(member),
        MembershipChange::Update { peer_urls, .. } => match facts.backend {
            BackendKind::Etcd => {
                judge_update(member, peer_urls, &observe_peer_ports(target, member, peer_urls).await)
            }
            // A ZooKeeper server opens the ports of its new line by itself. The others have no such change.
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => None,
        },
        MembershipChange::Add { .. }
        | MembershipChange::Promote { .. }
        | MembershipChange::MoveLeader { .. } => None,
    }
}

/// For a member that gets new data. Those that serve may have begun again without its own.
pub(super) fn judge_old_data(name: &str, start: &StartFacts) -> Option<Hazard> {
    (!start.later_histories.is_empty()).then(|| {
        let others = start.later_histories.join(" and ");
        Hazard::new(
            HazardName::ForeignDisk,
            format!("the data of {name} is set aside, and may be the wanted one"),
            format!("it has writes that {others} cannot have, as they started empty or with older data"),
            Advice::offer(
                "To see both histories, and continue with its data: ",
                QuorateCommand::new("recover plan"),
            ),
        )
    })
}

fn judge_removal(member: &Member) -> Option<Hazard> {
    (member.voter && member.role == Role::Sealed).then(|| {
        Hazard::new(
            HazardName::SealedMember,
            format!("the cluster loses the voter {}, which cannot return with its data", member.label()),
            "its server runs, and is only sealed",
            "Unseal it, and it votes again: `quorate runbook show vault-sealed`.",
        )
    })
}

/// Where the server of a member listens for its peers.
#[derive(Debug)]
enum PeerPorts {
    /// The server listens at one of the new URLs.
    New,
    /// At a listed URL, and at none of the new ones.
    OnlyListed,
    /// This machine reaches neither. The URLs are those of its settings, and empty if these are not known.
    Configured(Vec<String>),
}

async fn observe_peer_ports(target: &Target, member: &Member, urls: &[String]) -> PeerPorts {
    let (new, listed) =
        tokio::join!(find_open_port(&target.dialer, urls), find_open_port(&target.dialer, &member.peer_urls));
    match (new, listed) {
        (Some(_), _) => PeerPorts::New,
        (None, Some(_)) => PeerPorts::OnlyListed,
        (None, None) => {
            let hosts = Hosts::new(HOST_TIMEOUT);
            let mut sites = find_sites(target, &[&member.name], &hosts, FileReading::None).await;
            PeerPorts::Configured(
                sites.remove(&member.name).map(|site| site.etcd.peers.listened).unwrap_or_default(),
            )
        }
    }
}

/// Settings are compared only by their ports: a server that is stopped to move gets its new host name after the update.
fn judge_update(member: &Member, urls: &[String], ports: &PeerPorts) -> Option<Hazard> {
    let (name, wanted) = (member.label(), urls.join(","));
    let read_port = |url: &String| Some(Address::parse(url, false, 2380).ok()?.port);
    let is_wanted = |own: &String| urls.iter().any(|url| read_port(url) == read_port(own));
    let evidence = match ports {
        PeerPorts::New => return None,
        PeerPorts::OnlyListed => {
            format!(
                "its server listens at {}, and accepts no connection at {wanted}",
                member.peer_urls.join(",")
            )
        }
        PeerPorts::Configured(own) if own.is_empty() || own.iter().any(is_wanted) => return None,
        PeerPorts::Configured(own) => {
            format!("its server is set to listen at {}, not at {wanted}", own.join(","))
        }
    };
    let restart = QuorateCommand::new("restart").with("--members", [&name]);
    Some(Hazard::new(
        HazardName::UnreachableMember,
        format!("the other members cannot connect to {name}"),
        evidence,
        Advice::offer(
            "Correct --peer-urls. If the URL is right, first add it to --listen-peer-urls of that server, and restart it: ",
            restart,
        ),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_checks::checks::testing::{etcd_cluster, vault_cluster};
    use std::net::TcpListener;

    async fn find_name(facts: &CommonFacts, changes: &[MembershipChange]) -> Option<HazardName> {
        let target = Target::new("sample".into(), facts.backend, Vec::new());
        Some(find_list_hazard(&target, facts, changes).await?.name())
    }

    #[tokio::test]
    async fn only_the_plain_removal_of_a_sealed_voter_is_a_hazard() {
        let mut facts = vault_cluster(4).0.common;
        facts.members[2].role = Role::Sealed;
        facts.members[3].role = Role::default();
        let ids: Vec<String> = facts.members.iter().map(|member| member.id.clone()).collect();
        let remove = |number: usize| MembershipChange::Remove { id: ids[number - 1].clone() };
        assert_eq!(find_name(&facts, &[remove(3)]).await, Some(HazardName::SealedMember));
        assert_eq!(find_name(&facts, &[remove(2)]).await, None);
        assert_eq!(find_name(&facts, &[remove(4)]).await, None);
        let add = MembershipChange::Add { name: None, peer_urls: Vec::new(), learner: true };
        assert_eq!(find_name(&facts, &[remove(3), add]).await, None);
        facts.members[2].voter = false;
        assert_eq!(find_name(&facts, &[remove(3)]).await, None);
    }

    #[tokio::test]
    async fn a_new_peer_url_needs_a_listener() {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let port = listener.local_addr().expect("an address").port();
        // No other test can open this address while the listener has the port.
        let [open, with_tls, closed] = ["http://127.0.0.1", "https://127.0.0.1", "http://127.0.0.2"]
            .map(|start| format!("{start}:{port}"));
        let mut facts = etcd_cluster(3).0.common;
        facts.members[1].peer_urls = vec![open.clone()];
        for (peer_urls, expected) in [
            (vec![closed.clone()], Some(HazardName::UnreachableMember)),
            (vec![open, closed], None),
            (vec![with_tls], None),
        ] {
            let update = MembershipChange::Update { id: "2".into(), peer_urls };
            assert_eq!(find_name(&facts, std::slice::from_ref(&update)).await, expected, "{update:?}");
        }
    }

    #[test]
    fn the_settings_of_a_stopped_server_need_the_port() {
        let urls = ["http://10.0.0.7:2381".to_owned()];
        for (own, is_hazard) in
            [(Some("http://0.0.0.0:2380"), true), (Some("http://10.0.0.2:2381"), false), (None, false)]
        {
            let ports = PeerPorts::Configured(own.into_iter().map(str::to_owned).collect());
            assert_eq!(judge_update(&Member::default(), &urls, &ports).is_some(), is_hazard, "{own:?}");
        }
    }
}
