//! Servers at given addresses that answer but are not in the member list that counts: removed, copied, or of another cluster.

use super::members::MemberMerger;
use super::response::MemberStatus;
use crate::facts::*;
use std::sync::Arc;

impl MemberMerger<'_> {
    /// Each process once. `natives` and `endpoints` are in the order of the statuses.
    pub(super) fn merge_unlisted(&self, natives: &[EtcdMember], endpoints: &[Endpoint]) -> Vec<Member> {
        let mut unlisted: Vec<Member> = Vec::new();
        // Where no list could be read, it is not known which servers are missing in it.
        if self.list.is_empty() {
            return unlisted;
        }
        let mut processes: Vec<&EtcdMember> = Vec::new();
        for (status, native) in self.statuses.iter().zip(natives) {
            let Some(answer) = native.status.known() else { continue };
            let namesakes = || processes.iter().filter(|other| has_ids_of(other, answer));
            let is_two = |other: &&EtcdMember| {
                matches!(compare_processes(other, native, endpoints), ProcessComparison::Two(_))
            };
            // Without a proof it counts once: duplicate-identity reports that this is not known.
            if !namesakes().all(is_two) {
                continue;
            }
            let is_listed = namesakes().next().is_none()
                && status.is_in_cluster(self.main)
                && self.list.contains_key(&answer.member_id);
            processes.push(native);
            if !is_listed && status.origin == EndpointOrigin::Given {
                let server = self.merge_unlisted_server(status, answer, &unlisted);
                unlisted.push(server);
            }
        }
        unlisted
    }

    /// `others`: the unlisted servers before this one.
    fn merge_unlisted_server(
        &self,
        status: &Arc<MemberStatus>,
        answer: &EtcdStatus,
        others: &[Member],
    ) -> Member {
        let own = status.members.as_ref().ok().and_then(|list| list.get(&answer.member_id));
        let ListedMember { name, peer_urls, client_urls, .. } = own.cloned().unwrap_or_default();
        // By default, every server is named `default`.
        let mut names = self.list.values().map(|member| &member.name).chain(others.iter().map(|m| &m.name));
        let has_own_name = !name.is_empty() && names.all(|other| *other != name);
        let name = if has_own_name { name } else { status.address.url() };
        // Its peer URL may be that of a member, such as localhost: then what answers there says nothing about this server.
        let listed = ListedMember { name, voter: false, peer_urls: Vec::new(), client_urls };
        let member = self.build_member(&answer.member_id, &listed, Some(status), None);
        // Another cluster may use the ids of this one.
        let is_known = |leader: &String| {
            *leader == member.id || status.is_in_cluster(self.main) && self.list.contains_key(leader)
        };
        let leader = match &member.leader {
            Observed::Known(Some(leader)) if !is_known(leader) => {
                Observed::unknown("it follows a leader that is not in the member list")
            }
            leader => leader.clone(),
        };
        Member { role: Role::Unlisted, leader, peer_urls, ..member }
    }
}

fn has_ids_of(member: &EtcdMember, answer: &EtcdStatus) -> bool {
    let status = member.status.known();
    status.is_some_and(|own| own.cluster_id == answer.cluster_id && own.member_id == answer.member_id)
}

#[cfg(test)]
mod tests {
    use super::super::merge::{Responses, merge_facts};
    use super::super::response::MemberDetails;
    use super::*;
    use crate::backend::{ObserveOptions, Occasion};
    use crate::quorum::{QuorumState, assess_quorum};
    use crate::transport::address::Address;
    use std::time::Duration;

    /// The id of every server that is started alone with default settings.
    const DEFAULT_ID: &str = "8e9e05c52164694d";

    /// A server that was started alone.
    fn started_alone(host: &str, cluster_id: &str, raft_index: u64) -> Arc<MemberStatus> {
        let address = Address { tls: false, host: host.to_owned(), port: 2379 };
        let answer = EtcdStatus {
            cluster_id: cluster_id.to_owned(),
            member_id: DEFAULT_ID.to_owned(),
            leader: Some(DEFAULT_ID.to_owned()),
            raft_index,
            ..EtcdStatus::default()
        };
        let listed = ListedMember {
            name: "default".to_owned(),
            voter: true,
            peer_urls: vec!["http://localhost:2380".to_owned()],
            client_urls: vec![address.url()],
        };
        let unused = Trouble::new(TroubleKind::NoAnswer, "in a test");
        Arc::new(MemberStatus {
            answer: Ok(answer),
            members: Ok([(DEFAULT_ID.to_owned(), listed)].into()),
            ..MemberStatus::failed(address, EndpointOrigin::Given, unused, 1.0)
        })
    }

    /// `started`: the start time that all of them report.
    fn merge(statuses: Vec<Arc<MemberStatus>>, started: Option<f64>) -> CommonFacts {
        let options = ObserveOptions {
            timeout: Duration::from_secs(1),
            deep: false,
            for_checks: false,
            occasion: Occasion::Single,
            window: None,
            state_dir: None,
            now: jiff::Timestamp::UNIX_EPOCH,
        };
        let metrics = EtcdMetrics { process_start_seconds: started, ..EtcdMetrics::default() };
        let details = statuses.iter().map(|status| MemberDetails {
            url: status.address.url(),
            metrics: Observed::Known(metrics.clone()),
            ..MemberDetails::default()
        });
        let responses = Responses { details: details.collect(), statuses, ..Responses::default() };
        merge_facts(&super::super::open_sample(), &options, responses, None, 1.0).common
    }

    fn endpoints(members: &[Member]) -> Vec<&str> {
        members.iter().filter_map(|member| member.endpoint.as_deref()).collect()
    }

    #[test]
    fn servers_that_were_each_started_alone_are_all_shown() {
        let hosts = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];
        for (cluster_ids, ends) in [(["a", "b", "c"], [9, 9, 9]), (["a", "a", "a"], [9, 5000, 90_000])] {
            let statuses = (0..3).map(|at| started_alone(hosts[at], cluster_ids[at], ends[at])).collect();
            let common = merge(statuses, None);
            assert_eq!(endpoints(&common.members), ["http://10.0.0.1:2379"], "{cluster_ids:?}");
            assert_eq!(common.members[0].client_urls, ["http://10.0.0.1:2379"]);
            assert_eq!(endpoints(&common.unlisted), ["http://10.0.0.2:2379", "http://10.0.0.3:2379"]);
            assert!(common.unlisted.iter().all(|server| server.role == Role::Unlisted && !server.voter));
            assert_eq!(common.unlisted[0].name, "http://10.0.0.2:2379", "the name is taken");
            let quorum = assess_quorum(&common);
            assert_eq!((quorum.voters, quorum.state), (1, QuorumState::AtRisk), "{}", quorum.why);
        }
    }

    #[test]
    fn one_process_at_two_addresses_is_one_member() {
        let statuses = || vec![started_alone("10.0.0.1", "a", 9), started_alone("localhost", "a", 9)];
        for started in [Some(1_795_600_000.12), None] {
            let common = merge(statuses(), started);
            assert_eq!((common.members.len(), common.unlisted.len()), (1, 0), "{started:?}");
        }
    }
}
