use crate::checks::is_listed_as_voter;
use crate::facts::{
    CommonFacts, Endpoint, EtcdDatabase, EtcdFiles, ListedMember, Member, MembershipDriftKind,
    MembershipView, Observed, Reason,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Remedy, Rule, Severity, Tally};
use crate::policy::Policy;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

const REMEDY: Fix = Fix::changing_members(
    "Check again in a minute: a membership change may be in progress. If the difference stays, do not \
                      add or remove members: see the runbook.",
);

pub(super) const CHECK: Check = Check {
    slug: "membership-drift",
    family: Family::Membership,
    question: "Do all members report the same member list, and does raft count the same members?",
    why: "All members must count the same voters. If raft counts a voter that is not in the member list (a \
          ghost), more voters must agree, and the ghost cannot be removed by its name.",
    runbook: Some("membership-drift"),
    thresholds: &[],
    sources: &[
        "ZooKeeper /zookeeper/config and the server.N lines of zoo.cfg",
        "Consul /v1/operator/raft/configuration?stale of every server, compared",
        "etcd-io/etcd#20967 (zombie members in 3.6), #19557 and #20793 (learners promoted only in one store)",
        "etcd /debug/vars: raft.status.progress",
    ],
    rules: &[
        Rule::Common {
            judge,
            remedy: Remedy {
                etcd: REMEDY,
                zookeeper: Fix::changing_members("Make the server.N lines the same in every zoo.cfg, and restart the servers that differ, \
                            one at a time. A server's own line may keep 0.0.0.0: never copy that address to the \
                            others. If you use reconfiguration, look for a leftover zoo.cfg.dynamic.next."),
                consul: Fix::changing_members("Check again in a minute: a membership change may be in progress. If the difference stays, \
                         compare `consul operator raft list-peers -stale` on each server. Do not add or remove \
                         servers until then."),
                vault: Fix::new("Check again in a minute: a membership change may be in progress. If the difference stays, the \
                    servers follow different active ones: see split-brain.").referring_to("split-brain"),
            },
        },
        Rule::EtcdFile { judge: judge_file, remedy: REMEDY },
    ],
};

type MemberList = BTreeMap<String, ListedMember>;

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    let views: Vec<&MembershipView> =
        facts.views.iter().filter(|view| is_from_this_cluster(facts, view)).collect();
    let lists: Vec<&MembershipView> = views.iter().copied().filter(|v| v.interface != "raft").collect();
    if facts.members.is_empty() && !facts.unlisted.is_empty() {
        return Outcome::NotApplicable("the servers have no member list in common: see split-brain".into());
    }
    let mut tally = Tally::new();
    let unlisted = facts.unlisted.iter().filter(|server| !has_own_check(facts, server));
    tally.judge_each(unlisted, |server, tally| tally.add_problem(unlisted_problem(facts, server)));
    if lists.is_empty() {
        tally.add_gap(Reason::nobody_to_ask("no member reported its member list"), Severity::Critical);
        return tally.into_outcome();
    }
    for view in views.iter().filter(|view| view.interface == "raft") {
        tally.add_problems(compare_raft_members(facts, view, &lists));
    }
    let mut most = facts.listed_members();
    most.iter_mut().for_each(|(id, member)| member.voter |= is_listed_as_voter(facts, id));
    for view in &lists {
        if let Some(difference) = describe_difference(&view.members, &most) {
            let message =
                "its {interface} port reports a different member list than most members: {difference}";
            let problem = Problem::new(Severity::Warning, message)
                .with_value("interface", view.interface.as_str())
                .with_value("difference", difference);
            let is_voter = facts.find_member(&view.source).is_some_and(|member| member.voter);
            let problem = match is_voter {
                true => problem.with_prohibitions([Prohibition::MemberChange]),
                false => problem.with_remedy(LEARNER_CATCHES_UP),
            };
            tally.add_problem(problem.on_member(member_label(facts, &view.source)));
        }
    }
    for stranger in facts.endpoints.iter().filter(|endpoint| is_unlisted_server(facts, endpoint)) {
        tally.add_problem(not_a_member_problem(&stranger.url));
    }
    tally.add_evidence("lists_compared", views.len());
    tally.into_outcome()
}

const LEARNER_CATCHES_UP: Fix = Fix::new(
    "Check again in a minute: a member without a vote reports old lists while it catches up. If \
                                  the difference stays, see the runbook.",
);

const STOP_UNLISTED_SERVER: Fix = Fix::changing_members(
    "If it was removed, stop it and remove its address from the clients' configuration. \
                        If it should be a member, check its log to see why it does not join.",
);

const STOP_STALE_SERVER: Fix = Fix::changing_members(
    "Stop it now. To make it a member again, run `quorate member add TARGET NAME`: that sets its old data aside.",
);

fn not_a_member_problem(url: &str) -> Problem {
    let message = "the server at {url} is not a member: it was removed, or has never joined";
    Problem::new(Severity::Warning, message).with_value("url", url).with_remedy(STOP_UNLISTED_SERVER)
}

/// What to do about a server that receives the data but has no vote.
const ADD_FOLLOWER: Remedy = Remedy {
    etcd: STOP_UNLISTED_SERVER,
    zookeeper: Fix::changing_members(
        "Add it to the member list before you restart it: without this it does not start again. See the runbook, \
                step 5. If the listed voters stop, it stops serving too.",
    ),
    consul: Fix::changing_members(
        "Add it as a server: stop it, and start it again with the addresses of the others in `retry_join`.",
    ),
    vault: Fix::changing_members(
        "It was removed, and still forwards requests. Stop it. It can join again with an empty data \
                    directory: `quorate runbook show vault-replace-member`.",
    ),
};

/// Servers without data must not become a majority.
const CORRECT_LISTS: Fix = Fix::changing_members(
    "If it was removed, stop it. If it should be a member, make the server.N lines the same in every \
                             zoo.cfg. The server that has the data must start first: see the runbook, step 6.",
);

fn unlisted_problem(facts: &CommonFacts, server: &Member) -> Problem {
    let url = server.endpoint.clone().unwrap_or_default();
    if server.reads_own_copy {
        let message =
            "the server at {url} is not a member, and answers reads with data that no longer changes";
        return Problem::new(Severity::Critical, message)
            .with_value("url", url)
            .with_remedy(STOP_STALE_SERVER);
    }
    let leader = server.leader.known().and_then(|leader| facts.find_member(leader.as_deref()?));
    let Some(leader) = leader else {
        let problem = not_a_member_problem(&url);
        let is_waiting =
            facts.backend.profile().members.has_own_lists && server.leader == Observed::Known(None);
        return if is_waiting { problem.with_remedy(CORRECT_LISTS) } else { problem };
    };
    let message = "the server at {url} follows {leader}, but is not in the member list: it has no vote";
    Problem::new(Severity::Warning, message)
        .with_value("url", url)
        .with_value("leader", leader.label())
        .with_remedy(ADD_FOLLOWER.for_backend(facts.backend))
}

/// Whether another check reports this server of etcd: split-brain reports one of another cluster, and duplicate-identity one with
/// the id of a member.
fn has_own_check(facts: &CommonFacts, server: &Member) -> bool {
    let is_elsewhere = |endpoint: &Endpoint| {
        server.endpoint.as_ref() == Some(&endpoint.url)
            && endpoint.cluster_id.as_ref() != facts.cluster_ids.first()
    };
    facts.backend.profile().members.has_cluster_id
        && (facts.find_member(&server.id).is_some() || facts.endpoints.iter().any(is_elsewhere))
}

/// Whether a server answers there that is not a member, but reports the id of this cluster or none.
fn is_unlisted_server(facts: &CommonFacts, endpoint: &Endpoint) -> bool {
    let elsewhere =
        endpoint.cluster_id.is_some() && endpoint.cluster_id.as_ref() != facts.cluster_ids.first();
    // It may have answered at several addresses.
    let is_reported = |server: &Member| {
        server.endpoint.as_ref() == Some(&endpoint.url) || endpoint.member_id.as_ref() == Some(&server.id)
    };
    endpoint.reach.is_answered()
        && !elsewhere
        && !facts.unlisted.iter().any(is_reported)
        && endpoint.member_id.as_ref().is_some_and(|id| facts.find_member(id).is_none())
}

/// Compares raft's membership with the member list, as stored in one member's database.
fn judge_file(_: &EtcdDatabase, files: &EtcdFiles, _: &Policy) -> Outcome {
    // Later membership changes are only in the log.
    if let Some(gap) = files.gaps.first() {
        return Outcome::unknown(Reason::about(&gap.what, &gap.why), Severity::Critical);
    }
    if files.membership.raft.is_none() {
        return Outcome::NotApplicable(
            "databases before etcd 3.5 do not store which members raft counts".into(),
        );
    }
    let mut tally = Tally::new();
    for drift in &files.membership.drifts {
        let (severity, message) = match drift.kind {
            MembershipDriftKind::Ghosts => {
                (Severity::Critical, "raft counts members that are not in the member list: {members}")
            }
            MembershipDriftKind::Zombies => (
                Severity::Critical,
                "the member list has members that raft does not count, and etcd 3.6 would count them again: \
                 {members}",
            ),
            MembershipDriftKind::VotersCalledLearners => {
                (Severity::Warning, "voters in raft, but learners in the member list: {members}")
            }
            MembershipDriftKind::LearnersCalledVoters => {
                (Severity::Warning, "learners in raft, but voters in the member list: {members}")
            }
            MembershipDriftKind::PresentAndRemoved => {
                (Severity::Warning, "members are both listed and marked as removed: {members}")
            }
            // The first start writes the new membership.
            MembershipDriftKind::FreshlyRestored => continue,
        };
        let members: Vec<String> = drift.members.iter().map(|id| files.member_label(id)).collect();
        tally.add_problem(Problem::new(severity, message).with_value("members", members));
    }
    tally.add_evidence("members", files.membership.members.len());
    tally.into_outcome()
}

/// split-brain handles views of another cluster.
fn is_from_this_cluster(facts: &CommonFacts, view: &MembershipView) -> bool {
    let source = facts.endpoints.iter().find(|e| e.member_id.as_ref() == Some(&view.source));
    let cluster_id = source.and_then(|endpoint| endpoint.cluster_id.as_ref());
    facts.find_member(&view.source).is_some_and(|member| member.other_cluster_id.is_none())
        && (cluster_id.is_none() || facts.cluster_ids.is_empty() || cluster_id == facts.cluster_ids.first())
}

/// Compares the members that raft counts on one member with the member lists of the same member. The lists
/// were read shortly before and shortly after: during a membership change one of them matches.
fn compare_raft_members(
    facts: &CommonFacts,
    raft: &MembershipView,
    lists: &[&MembershipView],
) -> Option<Problem> {
    let counted: BTreeSet<&String> = raft.members.keys().collect();
    let mut own = lists.iter().filter(|view| view.source == raft.source).peekable();
    own.peek()?;
    if own.clone().any(|view| view.members.keys().collect::<BTreeSet<_>>() == counted) {
        return None;
    }
    let listed: BTreeSet<&String> = own.flat_map(|view| view.members.keys()).collect();
    let names = |ids: Vec<&&String>| ids.into_iter().map(|id| member_label(facts, id)).collect::<Vec<_>>();
    let ghosts = names(counted.difference(&listed).collect());
    let uncounted = names(listed.difference(&counted).collect());
    let message = match (ghosts.is_empty(), uncounted.is_empty()) {
        (false, true) => "raft counts members that are not in the member list: {ghosts}",
        (true, _) => "the member list has members that raft does not count: {uncounted}",
        (false, false) => {
            "raft counts {ghosts} (not in the member list), but does not count {uncounted} (in the member \
             list)"
        }
    };
    let problem = Problem::new(Severity::Critical, message)
        .with_value("ghosts", ghosts)
        .with_value("uncounted", uncounted)
        // The quorum is not the one that the member list shows.
        .with_prohibitions([Prohibition::MemberChange, Prohibition::AnyStop]);
    Some(problem.on_member(member_label(facts, &raft.source)))
}

/// The difference between `list` and `most` as a sentence fragment; `None` if there is none. Empty fields are
/// not compared: the source does not report them.
fn describe_difference(list: &MemberList, most: &MemberList) -> Option<String> {
    let mut parts = Vec::new();
    let extra = members_only_in(list, most);
    if !extra.is_empty() {
        parts.push(format!("extra: {}", extra.join(", ")));
    }
    let missing = members_only_in(most, list);
    if !missing.is_empty() {
        parts.push(format!("missing: {}", missing.join(", ")));
    }
    for (id, member) in list {
        let change = most.get(id).and_then(|other| describe_changed_attribute(member, other));
        parts.extend(change.map(|change| format!("{} {change}", name_with_id(id, member))));
    }
    (!parts.is_empty()).then(|| parts.join("; "))
}

fn members_only_in(list: &MemberList, other: &MemberList) -> Vec<String> {
    let only = list.iter().filter(|(id, _)| !other.contains_key(*id));
    only.map(|(id, member)| name_with_id(id, member)).collect()
}

fn describe_changed_attribute(member: &ListedMember, other: &ListedMember) -> Option<String> {
    if member.voter != other.voter {
        Some(format!("listed as a {}", if member.voter { "voter" } else { "learner" }))
    } else if member.name != other.name {
        Some(format!("named {:?}", member.name))
    } else if urls_differ(&member.peer_urls, &other.peer_urls) {
        Some(format!("with peer URLs {}", member.peer_urls.join(", ")))
    } else if urls_differ(&member.client_urls, &other.client_urls) {
        Some(format!("with client URLs {}", member.client_urls.join(", ")))
    } else {
        None
    }
}

fn urls_differ(urls: &[String], other: &[String]) -> bool {
    let sorted = |urls: &[String]| urls.iter().cloned().collect::<BTreeSet<_>>();
    !urls.is_empty() && !other.is_empty() && sorted(urls) != sorted(other)
}

fn name_with_id(id: &str, member: &ListedMember) -> String {
    if member.name.is_empty() { id.to_owned() } else { format!("{} ({id})", member.name) }
}

fn member_label(facts: &CommonFacts, id: &str) -> String {
    facts.find_member(id).map_or_else(|| id.to_owned(), crate::facts::Member::label)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{
        TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster, zookeeper_ensemble,
    };
    use crate::facts::Role;

    fn with_raft_members(ids: &[&str]) -> TestFacts {
        let mut facts = etcd_cluster(3);
        let members = ids.iter().map(|id| ((*id).to_owned(), ListedMember::default())).collect();
        let view = MembershipView { source: "1".into(), interface: "raft".into(), members };
        facts.0.common.views.push(view);
        facts
    }

    #[test]
    fn raft_must_count_the_listed_members() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &with_raft_members(&["1", "2", "3"]), &[]);
        assert_problems(&CHECK, &with_raft_members(&["1", "2", "3", "f00d"]), &[Severity::Critical]);
        assert_problems(&CHECK, &with_raft_members(&["1", "2"]), &[Severity::Critical]);
    }

    #[test]
    fn a_machine_that_serves_another_cluster_can_be_removed() {
        let mut facts = etcd_cluster(3);
        facts.0.common.views[2].members.remove("1");
        assert_problems(&CHECK, &facts, &[Severity::Warning]);
        facts.member_mut("n3").other_cluster_id = Some("f00d".into());
        assert_problems(&CHECK, &facts, &[]);
    }

    #[test]
    fn a_change_in_progress_is_not_a_ghost() {
        let mut facts = with_raft_members(&["1", "2", "3", "4"]);
        let mut later = facts.0.common.views[0].clone();
        later.interface = "peer".into();
        later.members.insert("4".into(), ListedMember { voter: true, ..ListedMember::default() });
        facts.0.common.views.push(later);
        assert_problems(&CHECK, &facts, &[Severity::Warning]);
    }

    #[test]
    fn different_lists_are_reported() {
        let changed = |change: fn(&mut ListedMember)| {
            let mut facts = etcd_cluster(3);
            change(facts.0.common.views[1].members.get_mut("3").expect("n3 is listed"));
            facts
        };
        assert_problems(&CHECK, &changed(|m| m.voter = false), &[Severity::Warning]);
        assert_problems(&CHECK, &changed(|m| m.name = String::new()), &[Severity::Warning]);
        assert_problems(
            &CHECK,
            &changed(|m| m.peer_urls = vec!["https://10.9.9.9:2380".into()]),
            &[Severity::Warning],
        );
        assert_problems(&CHECK, &changed(|m| m.client_urls = vec![]), &[]);
        let mut shorter = etcd_cluster(3);
        shorter.0.common.views[1].members.remove("3");
        assert_problems(&CHECK, &shorter, &[Severity::Warning]);
    }

    #[test]
    fn a_server_that_is_not_a_member_is_reported() {
        let mut removed = etcd_cluster(3);
        let mut endpoint = removed.0.common.endpoints[2].clone();
        (endpoint.url, endpoint.member_id) = ("https://10.0.0.9:2379".into(), Some("9".into()));
        removed.0.common.endpoints.push(endpoint);
        assert_problems(&CHECK, &removed, &[Severity::Warning]);
        removed.0.common.endpoints[3].cluster_id = None;
        assert_problems(&CHECK, &removed, &[Severity::Warning]);
        // split-brain reports a server of another cluster.
        removed.0.common.endpoints[3].cluster_id = Some("c2".into());
        assert_problems(&CHECK, &removed, &[]);
    }

    #[test]
    fn an_unlisted_server_is_reported_once() {
        for mut sample in [etcd_cluster(3), zookeeper_ensemble(3), consul_cluster(3)] {
            let third = sample.0.common.members.pop().expect("a member");
            for view in &mut sample.0.common.views {
                view.members.remove(&third.id);
            }
            sample.0.common.unlisted = vec![Member { voter: false, role: Role::Unlisted, ..third }];
            assert_problems(&CHECK, &sample, &[Severity::Warning]);
            let Outcome::Judged { problems, .. } = sample.run_check(&CHECK) else { unreachable!("judged") };
            assert!(problems[0].sentence().contains("follows n1, but is not in the member list"));
            sample.0.common.unlisted[0].leader = Observed::Known(None);
            let Outcome::Judged { problems, .. } = sample.run_check(&CHECK) else { unreachable!("judged") };
            assert!(problems[0].sentence().contains("is not a member"));
        }
    }

    #[test]
    fn other_checks_report_servers_of_another_cluster_and_copies() {
        let mut sample = etcd_cluster(3);
        let third = sample.0.common.members[2].clone();
        sample.0.common.unlisted = vec![Member { voter: false, role: Role::Unlisted, ..third }];
        assert_problems(&CHECK, &sample, &[]);
        sample.0.common.unlisted[0].id = "9".into();
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        sample.0.common.endpoints[2].cluster_id = Some("c2".into());
        assert_problems(&CHECK, &sample, &[]);
    }

    #[test]
    fn another_clusters_list_is_not_compared() {
        let mut facts = etcd_cluster(3);
        let members = BTreeMap::from([("9".into(), ListedMember::default())]);
        facts.0.common.views.push(MembershipView { source: "9".into(), interface: "client".into(), members });
        assert_problems(&CHECK, &facts, &[]);
        facts.0.common.views.clear();
        assert_unknown(&CHECK, &facts, Severity::Critical);
    }
}
