//! Which members lose their data: those that have none, and those that the operator names. Pure.

use crate::address::Address;
use crate::advice::{ASSUME_DEAD, Advice, Repeat};
use crate::facts::{
    Facts, Member, Observed, QuorumNeed, QuorumRead, ServerContainer, Trouble, TroubleKind, Workload,
    is_among_hosts,
};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{Position, SeenCopy};
use crate::profile::Consensus;
use crate::quorum::{assess_quorum, list_serving_voters};
use crate::recover::disks::has_writes;
use crate::recover::lost_members::advise_to_replace_data;
use crate::recover::planning::OperatorInput;
use crate::site::Site;
use std::collections::BTreeMap;

/// A member that is stopped first, and whose data is not used.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct GivenUp {
    pub(super) member: String,
    pub(super) container: String,
    pub(super) hosts: Vec<String>,
    /// Where its log ends; `None` if it has no write of a cluster.
    pub(super) data: Option<Option<Position>>,
    /// Whether it is in a quorum.
    pub(super) serves: bool,
    /// Most volumes have replaced lost ones, and its own is among them.
    pub(super) has_new_volume: bool,
    /// A rollback starts it. Damaged files do not prove that it will fail: a server reads only some of them at its start.
    pub(super) may_run_again: bool,
    pub(super) seen: SeenCopy,
}

/// Whether they are in a quorum, or have been in one on their new volumes. Such a quorum comes and goes: etcd members crash
/// when they meet a survivor whose log is longer than theirs, and serve again after their restart.
pub(super) fn have_served(given_up: &[GivenUp], members: usize) -> bool {
    let written = given_up.iter().filter(|one| one.has_new_volume && one.data.is_some());
    given_up.iter().any(|one| one.serves) || written.count() * 2 > members
}

/// Whether they could serve without the survivor after a rollback. A majority that is down need not show that it began empty: new
/// claims can be those of a scale-up, and other volumes have no known age. An empty member votes for one that has data.
pub(super) fn may_serve_again(given_up: &[GivenUp], members: usize) -> bool {
    let returning: Vec<&GivenUp> = given_up.iter().filter(|one| one.may_run_again).collect();
    let has_quorum = returning.len() * 2 > members && returning.iter().any(|one| one.data.is_some());
    have_served(given_up, members) || given_up.len() < members && has_quorum
}

fn is_dead(container: &ServerContainer, dead: &[String]) -> bool {
    [&container.name, &container.member_name]
        .into_iter()
        .chain(&container.hosts)
        .any(|name| dead.contains(name))
}

/// The containers that follow a leader, in whichever cluster.
pub(super) fn list_serving<'a>(facts: &Facts, workload: &'a Workload) -> Vec<&'a ServerContainer> {
    let common = &facts.common;
    let has_quorum = assess_quorum(common).state.is_serving();
    let is_led = |member: &&Member| member.leader.known().is_none_or(Option::is_some);
    let own = list_serving_voters(common).filter(is_led).filter(|_| has_quorum);
    own.filter_map(|member| workload.find_container(member)).collect()
}

/// A quorum ends only if it has formed on new volumes, and the operator gives up its members by name. Other containers can be stopped
/// by hand.
pub(super) fn check_quorum(
    facts: &Facts,
    workload: &Workload,
    operator: OperatorInput<'_>,
) -> Result<(), Refusal> {
    let quorum = assess_quorum(&facts.common);
    if operator.replaces_data || !quorum.state.is_serving() {
        return Ok(());
    }
    let refuse = |why: String, instead: Advice| Err(Refusal::new(RefusalRule::HasQuorum, why, instead));
    let has_quorum = format!("the cluster has a quorum: {}", quorum.why);
    let serving = list_serving(facts, workload);
    let has_backup = operator.snapshot.is_some();
    let found = workload.find_new_volumes();
    let is_kept = |container: &ServerContainer| !is_dead(container, operator.dead);
    let has_their_data =
        |old: &ServerContainer| serving.contains(&old) && workload.has_data_of_leader(old, facts);
    let to_name: Vec<&ServerContainer> = match found {
        _ if has_backup && workload.is_cluster_replaced(facts) => serving.clone(),
        Some(found) if found.old.iter().any(|old| is_kept(old) && !has_their_data(old)) => {
            if has_backup {
                let old: Vec<&str> = found.old.iter().map(|one| one.name.as_str()).collect();
                let why = format!(
                    "{} has the old volume, and may have newer data than the backup",
                    old.join(" and ")
                );
                return refuse(
                    why,
                    crate::recover::lost_members::advise_to_omit_backup("Leave out --snapshot: ")
                        .and("Only if that data is lost too, name all members with --assume-dead."),
                );
            }
            found.new
        }
        _ if has_backup && workload.stateful_set.is_some() => serving.clone(),
        _ if has_backup => return refuse(has_quorum, advise_to_replace_data()),
        _ if workload.stateful_set.is_none() => {
            let instead = "If a member is lost, replace it: `quorate member replace`. If members have started empty and serve \
                           without your data, stop their containers, and name them with --assume-dead.";
            return refuse(has_quorum, instead.into());
        }
        Some(found) if !found.old.is_empty() && found.old.iter().all(|old| has_their_data(old)) => {
            let old: Vec<&str> = found.old.iter().map(|one| one.name.as_str()).collect();
            let why = format!(
                "the members on new volumes serve, and {} has the same data as they have",
                old.join(" and ")
            );
            let instead = "If they have your data, recover nothing. If not, that member has dropped it: add --snapshot FILE.";
            return refuse(why, instead.into());
        }
        _ => {
            let instead = "If a member is lost, replace it: `quorate member replace`. If the cluster has started empty, add --snapshot FILE.";
            return refuse(has_quorum, instead.into());
        }
    };
    if !to_name.is_empty() && to_name.iter().all(|one| is_dead(one, operator.dead)) {
        return Ok(());
    }
    let names: Vec<&str> = to_name.iter().map(|one| one.name.as_str()).collect();
    let repeat = Repeat::with(ASSUME_DEAD, names.iter().copied());
    let (why, data, more) = match has_backup {
        true => (has_quorum, "the backup", advise_to_replace_data()),
        false if workload.is_cluster_replaced(facts) => {
            let why =
                "all members serve with a new cluster id: the old volumes have probably lost their data";
            let instead = Advice::from(
                "If the cluster has your data, recover nothing. If not, add --snapshot FILE. Only if `quorate check --deep` finds that \
                 its members differ: ").then(repeat).say(".");
            return refuse(why.into(), instead);
        }
        false if to_name.iter().any(|one| !serving.contains(one)) => {
            let instead = Advice::from(
                "Replace each member that is down: `quorate member replace`. Only if the cluster serves without your data, or \
                 `quorate check --deep` finds that its members differ, end this quorum: ").then(repeat).say(".");
            return refuse(has_quorum, instead);
        }
        false => (
            format!("{} have a quorum, on volumes that are newer than the cluster", names.join(" and ")),
            "the data on the old volume",
            Advice::default(),
        ),
    };
    refuse(
        why,
        Advice::offer("If they have your data, recover nothing. If they have started empty, run ", repeat)
            .say(format!(
                ": what clients have written to them is set aside, and the cluster continues with {data}."
            ))
            .and(more),
    )
}

pub(super) fn choose_members(
    facts: &Facts,
    workload: &Workload,
    sites: &BTreeMap<String, Site>,
    copies: &BTreeMap<String, SeenCopy>,
    dead: &[String],
) -> Vec<GivenUp> {
    let serving = list_serving(facts, workload);
    let replaced = workload.find_new_volumes().filter(|found| found.replace_others);
    let choose = |(name, site): (&String, &Site)| {
        let container = workload.containers.iter().find(|one| one.name == site.host)?;
        let seen = copies.get(name)?;
        let end = seen.position;
        let copy = site.disk.known().and_then(|disk| disk.as_ref()?.copy.known());
        let stays_stopped = workload.stateful_set.is_none() && site.running.known() == Some(&false);
        // A database of etcd can have keys without a log of them: one that was restored, or whose log is lost.
        let database = copy.and_then(|copy| copy.database.as_ref());
        let is_empty = database.is_none_or(|database| database.revision <= 1)
            && end.is_some_and(|end| !has_writes(site.backend, end));
        (is_empty || is_dead(container, dead)).then(|| GivenUp {
            member: name.clone(),
            container: container.name.clone(),
            hosts: container.hosts.clone(),
            data: (!is_empty).then_some(end),
            serves: serving.contains(&container),
            has_new_volume: replaced.as_ref().is_some_and(|found| found.new.contains(&container)),
            may_run_again: !stays_stopped,
            seen: seen.clone(),
        })
    };
    sites.iter().filter_map(choose).collect()
}

/// See [`crate::recover::situation::EtcdSituation::is_survivor_at_risk`].
pub(super) fn is_survivor_at_risk(facts: &Facts, workload: &Workload, given_up: &[GivenUp]) -> bool {
    let serving = list_serving(facts, workload);
    let is_outside = |one: &ServerContainer| {
        !serving.contains(&one) && given_up.iter().all(|other| other.container != one.name)
    };
    // After a recovery or a replacement, the ids that empty members derive from the template are not those of the cluster.
    let is_changed = workload.stateful_set.as_ref().is_some_and(|set| set.filled_until.is_some());
    facts.native.etcd().is_some()
        && workload.stateful_set.as_ref().is_some_and(|set| set.liveness.known() != Some(&QuorumNeed::Never))
        && given_up.len() * 2 > workload.containers.len()
        && (is_changed || given_up.iter().any(|one| one.serves || one.data.is_some()))
        && workload.containers.iter().any(is_outside)
}

/// Pods on new volumes that an earlier run has left at the gate. Their data must not be taken for the cluster's, or be started.
pub(super) fn check_gated_majority(
    workload: &Workload,
    sites: &BTreeMap<String, Site>,
    given_up: &[GivenUp],
) -> Result<(), Refusal> {
    let Some(found) = workload.find_new_volumes().filter(|found| !found.old.is_empty()) else {
        return Ok(());
    };
    let is_gated =
        |name: &&str| sites.values().any(|site| site.host == *name && site.running.known() == Some(&false));
    let names: Vec<&str> = found.new.iter().map(|one| one.name.as_str()).collect();
    if !given_up.is_empty() || !names.iter().all(is_gated) {
        return Ok(());
    }
    Err(Refusal::new(
        RefusalRule::Undecided,
        format!(
            "{} are stopped, and have data on volumes that are newer than the cluster",
            names.join(" and ")
        ),
        Advice::offer(
            "Do not start them. If they had started empty, run ",
            Repeat::with(ASSUME_DEAD, names.iter().copied()),
        )
        .say(": the cluster continues with the data on the old volume."),
    ))
}

/// Without a backup, one member must keep its data.
pub(super) fn check_data_left(given_up: &[GivenUp], members: usize) -> Result<(), Refusal> {
    let named: Vec<&str> =
        given_up.iter().filter(|one| one.data.is_some()).map(|one| one.container.as_str()).collect();
    let (why, instead) = match named.is_empty() {
        _ if given_up.len() < members => return Ok(()),
        true => ("no member has data".to_owned(), "Use a backup: `--snapshot FILE`."),
        false => (
            format!("--assume-dead names every member that has data: {}", named.join(", ")),
            "Leave out the member whose data the cluster is to continue with.",
        ),
    };
    Err(Refusal::new(RefusalRule::NoSurvivor, why, instead))
}

impl GivenUp {
    pub(super) fn is_named(&self, name: &str) -> bool {
        self.member == name || self.container == name || self.hosts.iter().any(|host| host == name)
    }

    /// Its directories are still there, to be set aside.
    pub(super) fn show_as_stopped(
        &self,
        sites: &mut BTreeMap<String, Site>,
        copies: &mut BTreeMap<String, SeenCopy>,
    ) {
        copies.remove(&self.member);
        if let Some(site) = sites.get_mut(&self.member) {
            site.show_as_stopped_and_empty();
        }
    }
}

/// Whether the facts may have something from these members.
pub(super) fn are_heard(facts: &Facts, given_up: &[GivenUp]) -> bool {
    let is_theirs = |url: &str| {
        let address = Address::parse(url.rsplit("://").next().unwrap_or(url), false, 1);
        address.is_ok_and(|address| given_up.iter().any(|one| is_among_hosts(&one.hosts, &address.host)))
    };
    let mut theirs = facts.common.endpoints.iter().filter(|endpoint| is_theirs(&endpoint.url));
    theirs.any(|endpoint| !endpoint.reach.trouble().is_some_and(|trouble| trouble.kind.proves_down()))
}

/// What was seen while the members that are given up still ran.
pub(super) fn adjust_facts(facts: &mut Facts, given_up: &[GivenUp], sites: &BTreeMap<String, Site>) {
    let common = &mut facts.common;
    if common.backend.profile().recovery.forgets_members_at_restart && common.voters().count() == sites.len()
    {
        // A server that has restarted knows the lost ones only by their ids. Any container can take the place of any of them.
        let mut free: Vec<&GivenUp> = given_up
            .iter()
            .filter(|one| common.members.iter().all(|member| member.name != one.member))
            .collect();
        for member in
            common.members.iter_mut().filter(|member| !member.reachable && !sites.contains_key(&member.name))
        {
            member.name = free.pop().map_or(member.name.clone(), |one| one.member.clone());
        }
    }
    let ends_quorum = given_up.iter().any(|one| one.serves);
    for member in &mut common.members {
        if given_up.iter().any(|one| one.member == member.name) {
            member.trouble = Some(Trouble::new(TroubleKind::ConnectionRefused, "it is stopped first"));
            // The next container to start may get that address.
            if common.backend.profile().recovery.lists_members_by_ip {
                member.peer_urls.clear();
            }
        } else if ends_quorum && (sites.len() - given_up.len()) * 2 <= sites.len() {
            // ZooKeeper drops its connections each time that it refuses their leader.
            let runs = sites.get(&member.name).is_some_and(|site| site.running.known() == Some(&true));
            if runs && common.backend.profile().consensus == Consensus::Zab {
                (member.reachable, member.trouble) = (true, None);
            }
            member.leader = Observed::Known(None);
            member.quorum_read = Observed::<QuorumRead>::default();
        }
    }
}
