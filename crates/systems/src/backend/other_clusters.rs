//! Asks the addresses of the config file that belong to no member of the observed cluster whether they serve another one.
//!
//! Their answers stay out of the observation. A host that is not added yet, or was removed, has no leader or has ours, and so changes
//! nothing. Only a leader that the member list does not have is a second cluster. At a retired address, unrelated data is no second
//! cluster either: the host has a new use.

use super::ObserveOptions;
use super::connection::Connection;
use crate::copies::{DataCopy, Kinship, relate};
use crate::facts::{
    CommonFacts, Facts, ForeignServer, Landmarks, Member, NativeFacts, SampleLimits, Trouble, TroubleKind,
};
use crate::format::landmarks::{is_birth, mark_birth};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::exchange::connect_probe;
use crate::transport::limits::MAX_ADDRESSES;
use futures_util::future::join_all;
use std::collections::BTreeSet;
use std::time::Duration;

/// A host that is switched off is normal here, so it gets only this part of the time limit to accept a connection: 100 ms of a
/// check. A server that has accepted gets the whole limit.
const CONNECTION_DIVISOR: u32 = 20;

/// Most servers have answered by then, and get no second connection.
const HEAD_START: Duration = Duration::from_millis(10);

/// The leader that a server reports.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct ReportedLeader {
    /// Its id or peer address; those of all servers that it may be. Empty if the server reports neither.
    pub(crate) candidates: Vec<String>,
    pub(crate) cluster_id: Option<String>,
    /// The leader's epoch. It is set for ZooKeeper, where a server can have several names.
    pub(crate) epoch: Option<u64>,
    /// The peer addresses in the member list of a ZooKeeper server.
    pub(crate) peers: Vec<String>,
    /// Whether the reporting ZooKeeper server is that leader. It can then still have the member list of the data that it was restored from.
    pub(crate) is_reporter: bool,
    /// A sealed Vault server has data, and reports nothing until it is unsealed.
    pub(crate) is_sealed: bool,
}

/// What one system does for the search.
pub(crate) trait LeaderSource {
    fn connection(&self) -> &Connection;

    fn parse_endpoint(&self, endpoint: &str) -> Option<Address>;

    /// `None` without a leader, and for a server that its package has started and that no client has used.
    async fn ask_for_leader(
        &self,
        address: &Address,
        deadline: Deadline,
    ) -> Result<Option<ReportedLeader>, Trouble>;
}

struct LeaderSighting {
    server: ForeignServer,
    leader: ReportedLeader,
}

/// Completes `observation`. Its run is remembered only if it shows one cluster.
pub(crate) async fn observe_with_other_clusters(
    source: &impl LeaderSource,
    options: &ObserveOptions,
    observation: impl Future<Output = Facts>,
) -> Facts {
    let connection = source.connection();
    let target = &connection.target;
    let deadline = Deadline::after(options.timeout);
    let retired = target.retired_endpoints.iter().filter(|_| target.seeks_other_clusters);
    let retired = retired.map(|url| ForeignServer { is_retired: true, ..to_server(url, None) });
    let retired = ask_servers(source, retired.collect(), options, deadline);
    let (mut facts, (mut seen, mut silent)) = tokio::join!(Box::pin(observation), Box::pin(retired));
    if target.seeks_other_clusters {
        let common = &facts.common;
        let is_open = |server: &ForeignServer| is_unexplained(source, server, common);
        let declared = (target.members.iter())
            .filter_map(|(name, member)| Some(to_server(member.endpoint.as_ref()?, Some(name))));
        let given = target.endpoints.iter().map(|url| to_server(url, None));
        let given = given.filter(|server| common.members.is_empty() || is_unlisted(source, server, common));
        // A member that hangs may have taken all the time of the observation.
        let deadline = Deadline::after(deadline.remaining().max(options.timeout / 4));
        let is_new =
            |server: &ForeignServer| !target.retired_endpoints.iter().any(|url| is_at(source, server, url));
        let others = declared.chain(given).filter(is_new).filter(is_open).collect();
        seen.retain(|sighting| is_open(&sighting.server));
        seen.extend(Box::pin(ask_servers(source, others, options, deadline)).await.0);
        silent.retain(is_open);
        let (sealed, seen): (Vec<_>, Vec<_>) =
            seen.into_iter().partition(|sighting| sighting.leader.is_sealed);
        facts.common.foreign_servers = select_foreign(&seen, common);
        facts.common.silent_retired = silent.into_iter().map(|server| server.endpoint).collect();
        if let NativeFacts::Vault(vault) = &mut facts.native {
            let retired =
                sealed.into_iter().map(|sighting| sighting.server).filter(|server| server.is_retired);
            vault.sealed_retired = retired.map(|server| server.endpoint).collect();
        }
    }
    connection.settle_last_run(options, &facts.common);
    facts
}

fn to_server(endpoint: &str, name: Option<&String>) -> ForeignServer {
    ForeignServer { endpoint: endpoint.to_owned(), name: name.cloned(), ..ForeignServer::default() }
}

fn is_at(source: &impl LeaderSource, server: &ForeignServer, url: &str) -> bool {
    let parse = |url| source.parse_endpoint(url).map(|address| address.authority());
    parse(url).is_some_and(|address| Some(address) == parse(&server.endpoint))
}

fn is_unlisted(source: &impl LeaderSource, server: &ForeignServer, common: &CommonFacts) -> bool {
    common.unlisted.iter().flat_map(|other| &other.endpoint).any(|url| is_at(source, server, url))
}

/// Whether the observation leaves open to which cluster the server belongs.
fn is_unexplained(source: &impl LeaderSource, server: &ForeignServer, common: &CommonFacts) -> bool {
    let Some(asked) = common.endpoints.iter().find(|asked| is_at(source, server, &asked.url)) else {
        return true;
    };
    let has_other_id = asked.cluster_id.is_some() && asked.cluster_id.as_ref() != common.cluster_ids.first();
    let trouble = asked.reach.trouble().map(|trouble| trouble.kind);
    let is_silent = trouble.is_some_and(|it| it.proves_down() || it.means_hung() || it.means_out_of_reach());
    !has_other_id && (is_unlisted(source, server, common) || common.members.is_empty() && !is_silent)
}

/// Asks each address only once. Also returns the servers that accept the connection and do not answer in time.
async fn ask_servers(
    source: &impl LeaderSource,
    servers: Vec<ForeignServer>,
    options: &ObserveOptions,
    deadline: Deadline,
) -> (Vec<LeaderSighting>, Vec<ForeignServer>) {
    let mut asked = BTreeSet::new();
    let servers =
        servers.into_iter().filter_map(|server| Some((source.parse_endpoint(&server.endpoint)?, server)));
    let servers = servers.filter(|(address, _)| asked.insert(address.authority())).take(MAX_ADDRESSES);
    let answers = servers.map(async |(address, server)| {
        let dialer = &source.connection().credentials.dialer;
        let is_off = async {
            let limit = dialer.limit_connection(deadline, options.timeout / CONNECTION_DIVISOR);
            tokio::time::sleep(HEAD_START).await;
            connect_probe(dialer, &address, limit).await.is_err()
        };
        let leader = tokio::select! {
            leader = source.ask_for_leader(&address, deadline) => leader,
            true = is_off => Ok(None),
        };
        (server, leader)
    });
    let (mut seen, mut silent) = (Vec::new(), Vec::new());
    for (server, leader) in join_all(answers).await {
        match leader {
            Ok(Some(leader)) => seen.push(LeaderSighting { server, leader }),
            Err(trouble) if trouble.kind == TroubleKind::NoAnswer => silent.push(server),
            Ok(None) | Err(_) => {}
        }
    }
    (seen, silent)
}

fn select_foreign(seen: &[LeaderSighting], common: &CommonFacts) -> Vec<ForeignServer> {
    let foreign =
        seen.iter().filter(|sighting| is_foreign(sighting, seen, common) && !is_reused(sighting, common));
    foreign
        .map(|LeaderSighting { server, leader }| ForeignServer {
            cluster_id: leader.cluster_id.clone(),
            ..server.clone()
        })
        .collect()
}

/// Whether a retired address serves data that is proven unrelated, and this cluster sends no client there. Without a login, only the
/// birth of Consul or Vault proves that.
fn is_reused(LeaderSighting { server, leader }: &LeaderSighting, common: &CommonFacts) -> bool {
    let sample = |id: &String| {
        let marks = vec![mark_birth(id).filter(|_| is_birth(common.backend, id))?];
        Some(Landmarks { limits: SampleLimits::ALL, marks, has_other_data: true, ..Landmarks::default() })
    };
    let births = common.cluster_ids.first().and_then(sample).zip(leader.cluster_id.as_ref().and_then(sample));
    let is_unrelated = births.is_some_and(|(own, theirs)| {
        let [own, theirs] = [&own, &theirs].map(|keys| DataCopy::from_keys(common.backend, keys));
        relate(&own, &theirs).kin == Kinship::Foreign
    });
    let is_advertised = common.members.iter().any(|member| member.client_urls.contains(&server.endpoint));
    server.is_retired && is_unrelated && !is_advertised
}

fn is_foreign(
    LeaderSighting { server, leader }: &LeaderSighting,
    seen: &[LeaderSighting],
    common: &CommonFacts,
) -> bool {
    if leader.cluster_id.as_ref().zip(common.cluster_ids.first()).is_some_and(|(its, own)| its != own) {
        return true;
    }
    let is_listed = |key: &String| {
        let has_key = |member: &Member| {
            member.id == *key || member.peer_urls.iter().chain(&member.own_peer_url).any(|url| url == key)
        };
        common.members.iter().any(has_key)
    };
    let own_leader = common.members.iter().find(|member| member.names_itself_leader());
    let own_epoch = own_leader.and_then(|member| member.term.known().copied());
    let has_own_epoch = leader.epoch.is_some() && leader.epoch == own_epoch;
    let is_outsider = leader.is_reporter || server.is_retired && leader.epoch.is_some();
    if is_outsider && own_epoch.is_some() && !has_own_epoch {
        return true;
    }
    if leader.candidates.iter().any(is_listed) || has_own_epoch && leader.peers.iter().any(is_listed) {
        return false;
    }
    if leader.candidates.is_empty() {
        // Every standalone server has epoch 0.
        return match own_epoch.filter(|_| leader.epoch.is_some()) {
            Some(epoch) => !has_own_epoch || epoch == 0 && server.is_retired,
            None => server.is_retired,
        };
    }
    let has_peer_urls = |member: &Member| !member.peer_urls.is_empty();
    let knows_all = !common.members.is_empty() && common.members.iter().all(has_peer_urls);
    let has_rival = |LeaderSighting { leader: other, .. }: &LeaderSighting| {
        !other.candidates.is_empty() && other.candidates.iter().all(|key| !leader.candidates.contains(key))
    };
    knows_all && (server.is_retired || common.unconfirmed_membership_reason().is_none())
        || own_leader.is_some_and(has_peer_urls)
        || server.is_retired && own_epoch.zip(leader.epoch).is_some_and(|(own, its)| own != its)
        || common.members.is_empty() && seen.iter().any(has_rival)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{BackendKind, Observed};
    use crate::target::Target;

    /// Members `1` to `3` at `a1:8300` to `a3:8300`. The first leads, in term 7.
    fn build_cluster() -> CommonFacts {
        let target = Target::new("c".into(), BackendKind::Consul, Vec::new());
        let connection = Connection::open(target, |url| Address::parse(url, false, 1)).expect("opens");
        let to_member = |id: u8| Member {
            id: id.to_string(),
            peer_urls: vec![format!("a{id}:8300")],
            leader: Observed::Known(Some("1".into())),
            term: Observed::Known(7),
            ..Member::default()
        };
        CommonFacts {
            members: (1..=3).map(to_member).collect(),
            cluster_ids: vec!["ours".into()],
            ..connection.common_facts(Observed::unknown("in a test"))
        }
    }

    fn follow(candidates: &[&str]) -> ReportedLeader {
        let candidates = candidates.iter().map(|key| (*key).to_owned()).collect();
        ReportedLeader { candidates, ..ReportedLeader::default() }
    }

    fn count_foreign(leaders: &[ReportedLeader], common: &CommonFacts) -> usize {
        let seen: Vec<LeaderSighting> = leaders
            .iter()
            .map(|one| LeaderSighting { server: ForeignServer::default(), leader: one.clone() })
            .collect();
        select_foreign(&seen, common).len()
    }

    #[test]
    fn only_a_leader_outside_of_the_member_list_is_a_second_cluster() {
        let with_id = |id: &str, leader| ReportedLeader { cluster_id: Some(id.into()), ..follow(&[leader]) };
        let in_epoch = |epoch, leader: ReportedLeader| ReportedLeader { epoch: Some(epoch), ..leader };
        let respelled = ReportedLeader { peers: vec!["a2:8300".into()], ..follow(&["10.0.0.1:8300"]) };
        for (leader, expected) in [
            (follow(&["a1:8300"]), 0),
            // An election may lie between the two looks.
            (follow(&["2"]), 0),
            (follow(&["b1:8300"]), 1),
            (follow(&["b1:8300", "a3:8300"]), 0),
            (with_id("ours", "b1:8300"), 1),
            (with_id("other", "1"), 1),
            (in_epoch(7, follow(&[])), 0),
            (in_epoch(2, follow(&[])), 1),
            (in_epoch(7, follow(&["b1:8300"])), 1),
            (in_epoch(7, respelled.clone()), 0),
            (in_epoch(2, respelled), 1),
            (in_epoch(9, ReportedLeader { is_reporter: true, ..follow(&["a1:8300"]) }), 1),
        ] {
            assert_eq!(
                count_foreign(std::slice::from_ref(&leader), &build_cluster()),
                expected,
                "{leader:?}"
            );
        }
    }

    #[test]
    fn a_retired_follower_in_another_epoch_is_of_a_second_cluster() {
        let retired = ForeignServer { is_retired: true, ..ForeignServer::default() };
        let count = |epoch| {
            let leader = ReportedLeader { epoch: Some(epoch), ..follow(&["a1:8300", "b1:8300"]) };
            select_foreign(&[LeaderSighting { server: retired.clone(), leader }], &build_cluster()).len()
        };
        assert_eq!([7, 2].map(count), [0, 1]);
    }

    #[test]
    fn unrelated_data_at_a_retired_address_is_no_second_cluster() {
        let count = |backend, is_retired, id: Option<&str>| {
            let server = ForeignServer { is_retired, ..ForeignServer::default() };
            let leader = ReportedLeader { cluster_id: id.map(str::to_owned), ..follow(&["b1:8300"]) };
            select_foreign(&[LeaderSighting { server, leader }], &CommonFacts { backend, ..build_cluster() })
                .len()
        };
        for backend in [BackendKind::Consul, BackendKind::Vault] {
            assert_eq!([Some("other"), Some("ours"), None].map(|id| count(backend, true, id)), [0, 1, 1]);
            assert_eq!(count(backend, false, Some("other")), 1);
        }
        assert_eq!(count(BackendKind::Etcd, true, Some("other")), 1, "a recovery changes its id");
    }

    #[test]
    fn without_a_member_list_the_servers_are_compared_with_each_other() {
        let unknown = CommonFacts { members: Vec::new(), ..build_cluster() };
        assert_eq!(count_foreign(&[follow(&["a1:8300"]), follow(&["a1:8300"])], &unknown), 0);
        assert_eq!(count_foreign(&[follow(&["a1:8300"]), follow(&["b1:8300"])], &unknown), 2);
    }
}
