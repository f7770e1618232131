//! Which members are left, and whether the others are really lost. One that only has to be started costs no data, and one that may
//! still run must not meet the recovered cluster.

use super::destination::Destination;
use super::disks::DiskContent;
use super::lost_members::{
    check_no_unmanaged_server, check_startable_members, refuse_silent_server, refuse_starting_server,
    refuse_unproven_members, resolve_assumed_dead,
};
use super::situation::Situation;
use crate::advice::{Advice, advice};
use crate::facts::{BackendKind, CommonFacts, Member};
use crate::plan::later_history::is_locked_out;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::profile::JoinMethod;
use crate::quorum::have_quorum;
use crate::site::Site;

/// The old members, once all that are not among these are proven or stated to be lost.
pub(super) struct LeftMembers<'a> {
    /// Voters that answer, and have data.
    pub(super) answering: Vec<&'a Member>,
    /// Members that do not answer, and whose disks are intact. Empty if the data is replaced.
    pub(super) disks: Vec<&'a Member>,
    /// The members that the operator has called dead.
    pub(super) assumed: Vec<&'a Member>,
}

/// What is known of a member that does not answer.
enum Silence<'a> {
    Lost,
    /// With it, the cluster may need no recovery. The text says why its disk was not read, if it was not.
    Startable(Option<String>),
    Runs(&'a Site),
    /// The member's machine started this many seconds ago.
    AboutToStart(&'a Site, u64),
    /// Another member reports that it waits for a leader.
    WaitsUnseen,
    HasOtherHistory,
    /// Why the member's host cannot be asked.
    Unseen(String),
}

/// How the systems differ here.
struct SystemRules {
    /// A server that has started without a quorum answers no client, so one that runs on an intact disk is a survivor.
    is_silent_without_quorum: bool,
    /// The recovered cluster is a new one, which every old member has to leave, with a vote or without.
    makes_new_cluster: bool,
    /// A member with a new address can still call those that have kept theirs.
    calls_from_new_address: bool,
}

impl SystemRules {
    fn new(backend: BackendKind) -> SystemRules {
        let is_etcd = match backend {
            BackendKind::Etcd => true,
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => false,
        };
        SystemRules {
            is_silent_without_quorum: is_etcd,
            makes_new_cluster: is_etcd,
            calls_from_new_address: is_etcd,
        }
    }
}

struct Classifier<'a> {
    situation: &'a Situation,
    common: &'a CommonFacts,
    destination: &'a Destination,
    rules: SystemRules,
}

pub(super) fn classify_members<'a>(
    situation: &Situation,
    common: &'a CommonFacts,
    destination: &Destination,
) -> Result<LeftMembers<'a>, Refusal> {
    let assumed = resolve_assumed_dead(situation, common)?;
    let answering: Vec<&Member> =
        common.voters().filter(|member| situation.answers_with_data(member)).collect();
    if situation.replaces_data {
        situation.check_all_can_stop(common, &assumed)?;
        return Ok(LeftMembers { answering, disks: Vec::new(), assumed });
    }
    let classifier = Classifier { situation, common, destination, rules: SystemRules::new(common.backend) };
    let counts = |member: &&Member| !member.reachable && (member.voter || classifier.rules.makes_new_cluster);
    let silent: Vec<&Member> = common.members.iter().filter(counts).collect();
    // Members of etcd store each other's addresses where no operator can correct them.
    if !classifier.rules.makes_new_cluster && classifier.can_elect(answering.iter().copied()) {
        check_none_locked_out(situation, answering.iter().copied())?;
        return Err(refuse_running_majority(common, answering.len()));
    }
    let able = answering.iter().chain(silent.iter().filter(|member| classifier.may_start(member)));
    let is_enough =
        classifier.can_elect(able.clone().copied()) && !situation.ends_quorum && !situation.replaces_run();
    if is_enough {
        check_none_locked_out(situation, able.copied())?;
    }
    classifier.check_lost(&silent, is_enough)?;
    check_no_unmanaged_server(situation, common)?;
    let disks =
        silent.into_iter().filter(|member| classifier.judge_disk(member) == Some(DiskContent::Intact));
    Ok(LeftMembers { answering, disks: disks.collect(), assumed })
}

impl<'a> Classifier<'a> {
    /// `None` if its host cannot be used.
    fn find_site(&self, member: &Member) -> Option<&'a Site> {
        self.situation.sites.get(&member.name).filter(|site| site.running.known().is_some())
    }

    fn judge_disk(&self, member: &Member) -> Option<DiskContent> {
        let site = self.find_site(member)?;
        Some(match site.backend {
            BackendKind::Etcd => super::etcd::judge_member_disk(member, site, self.common),
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
                self.situation.judge_disk(&member.name, site)
            }
        })
    }

    fn can_vote(&self, member: &Member) -> bool {
        member.voter
            && !self.find_site(member).is_some_and(Site::is_full)
            && (self.rules.calls_from_new_address || !self.destination.has_moved(member))
    }

    fn can_elect<'m>(&self, members: impl Iterator<Item = &'m Member>) -> bool {
        let voters: Vec<&Member> = members.filter(|member| self.can_vote(member)).collect();
        !voters.iter().all(|member| self.destination.has_moved(member))
            && have_quorum(self.common, voters.into_iter())
    }

    fn may_start(&self, member: &Member) -> bool {
        !self.situation.is_assumed_dead(member)
            && matches!(self.judge_disk(member), Some(DiskContent::Intact | DiskContent::Unread(_)))
    }

    /// `is_enough`: whether the members whose data is left have a quorum once they are started.
    fn classify(&self, member: &Member, is_enough: bool) -> Silence<'a> {
        let situation = self.situation;
        let is_named = situation.is_assumed_dead(member);
        let Some((site, content)) = self.find_site(member).zip(self.judge_disk(member)) else {
            let site = situation.sites.get(&member.name);
            return match site.and_then(|site| Some((site, site.about_to_start_s?))) {
                _ if is_named => Silence::Lost,
                Some((site, booted_s)) => Silence::AboutToStart(site, booted_s),
                None if site.is_none() && member.leader.known() == Some(&None) => Silence::WaitsUnseen,
                None => Silence::Unseen(situation.explain_unusable_host(&member.name)),
            };
        };
        let may_help = is_enough && self.may_start(member) && self.can_vote(member);
        let is_survivor = self.rules.is_silent_without_quorum && !is_named && content == DiskContent::Intact;
        // Why its server cannot take part, whatever its process does.
        let is_explained = !may_help
            && (is_survivor
                || situation.ends_quorum
                || situation.replaces_run()
                || self.destination.has_moved(member)
                || site.is_full()
                || matches!(content, DiskContent::Damaged(_))
                    && (is_named || site.has_process != Some(true))
                || site.is_in_crash_loop() && (is_named || !is_enough));
        let runs = if self.rules.is_silent_without_quorum {
            site.is_running()
        } else {
            site.running.known().copied()
        };
        let is_start_harmless = is_explained || self.rules.makes_new_cluster && !may_help;
        match content {
            // A statement does not outweigh what can be seen.
            _ if runs == Some(true) && !is_explained => Silence::Runs(site),
            _ if is_named => Silence::Lost,
            _ if let Some(booted_s) = site.about_to_start_s.filter(|_| !is_start_harmless) => {
                Silence::AboutToStart(site, booted_s)
            }
            _ if situation.is_from_before_rebirth(&member.name) => Silence::HasOtherHistory,
            DiskContent::Unread(why) => Silence::Startable(Some(why)),
            DiskContent::Intact if may_help => Silence::Startable(None),
            DiskContent::Intact | DiskContent::Empty | DiskContent::Damaged(_) => Silence::Lost,
        }
    }

    fn check_lost(&self, silent: &[&Member], is_enough: bool) -> Result<(), Refusal> {
        let situation = self.situation;
        let (mut startable, mut waiting, mut unproven) = (Vec::new(), Vec::new(), Vec::new());
        for member in silent {
            let name = member.label();
            match self.classify(member, is_enough) {
                Silence::Lost => {}
                Silence::Startable(unread) => startable.push((name, unread)),
                Silence::Runs(site) => waiting.push(refuse_silent_server(situation, &name, Some(site))),
                Silence::AboutToStart(site, booted_s) => {
                    waiting.push(refuse_starting_server(situation, &name, site, booted_s));
                }
                Silence::WaitsUnseen => {
                    let why = format!("{name} runs and waits for a leader, and may have the newest data");
                    waiting.push(Refusal::new(
                        RefusalRule::NotProvenDead,
                        why,
                        situation.advise_to_declare(&name),
                    ));
                }
                Silence::HasOtherHistory => return Err(refuse_other_history(situation, &name)),
                Silence::Unseen(why) => unproven.push((name, why)),
            }
        }
        // These may bring the quorum back, so nobody is asked to call the others dead.
        let startable = check_startable_members(situation, self.common, &startable);
        Refusal::join(std::iter::once(startable).chain(waiting.into_iter().map(Err)))?;
        if unproven.is_empty() { Ok(()) } else { Err(refuse_unproven_members(situation, &unproven)) }
    }
}

/// `voters` are enough to elect a leader. Those with a disk from before a recovery cannot join the others, but can outvote them.
fn check_none_locked_out<'m>(
    situation: &Situation,
    voters: impl Iterator<Item = &'m Member>,
) -> Result<(), Refusal> {
    let terms = situation.copies.values().filter_map(|copy| Some(copy.position?.term));
    let (backend, newest) = (situation.facts.common.backend, terms.max().unwrap_or_default());
    let is_old = |voter: &&Member| {
        situation.find_position(&voter.name).is_some_and(|end| is_locked_out(backend, end.term, newest))
    };
    let old: Vec<&Member> = voters.filter(is_old).collect();
    if old.is_empty() {
        return Ok(());
    }
    let names: Vec<String> = old.iter().map(|voter| voter.label()).collect();
    let first = match old.iter().any(|voter| voter.reachable) {
        true => Advice::by_hand("Do not unseal such a server, but stop it."),
        false => "Do not start such a server.".into(),
    };
    Err(Refusal::new(
        RefusalRule::Undecided,
        format!(
            "the data of {} is from before a recovery, and another disk has the recovered data",
            names.join(", ")
        ),
        first.and(
            Advice::offer("To continue with the recovered data: ", situation.repeat_with_dead(&names))
                .say("."),
        ),
    ))
}

fn refuse_other_history(situation: &Situation, name: &String) -> Refusal {
    let words = String::from(
        "Do not start it now: one side would overwrite the other. To continue with its data, stop the other servers, rename their \
         directories `version-2`, and make a new plan. To continue with their data: ",
    );
    Refusal::new(
        RefusalRule::Undecided,
        format!("{name} is stopped, and has the data from before the other servers started empty"),
        Advice::offer(words, situation.repeat_with_dead([name])).say("."),
    )
}

fn refuse_running_majority(common: &CommonFacts, running: usize) -> Refusal {
    let repair = match common.backend.profile().members.joining {
        JoinMethod::ByGossip => {
            "If their addresses have changed, set the new ones as `retry_join` on each of them, and restart it."
        }
        JoinMethod::ByRequest => {
            "Unseal each that is sealed: `vault operator unseal`. If their addresses have changed: \
             `quorate runbook show vault-stuck-quorum`."
        }
        JoinMethod::ByNumber | JoinMethod::AsLearner => {
            "If their addresses have changed, correct the `server.N` lines on each of them, and restart it."
        }
    };
    Refusal::new(
        RefusalRule::CanBeStarted,
        format!("{running} of {} voters answer: they are enough to elect a leader", common.voters().count()),
        advice!("They only need to reach each other. {repair} `quorate check` shows other causes.", repair),
    )
}
