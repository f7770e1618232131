//! Why members that do not answer are not taken for lost.

use super::disks::DiskContent;
use super::expected_loss::have_every_write;
use super::situation::is_called;
use super::situation::{Replacement, Situation};
use crate::advice::{ASSUME_DEAD, Advice, Repeat};
use crate::facts::{BackendKind, CommonFacts, Member, Reason};
use crate::format::consul::explain_refused_start;
use crate::plan::refusal::{Refusal, RefusalRule, StoppedMembers};
use crate::plan::{MemberOutcome, Plan, Statement, StatementKind};
use crate::quorum::{self, QuorumState};
use crate::service::ServiceState;
use crate::site::Site;
use crate::site::gather::BOOT_TIME_S;
use crate::start::{ExpectedData, StartProblem};

/// What the operator confirmed, for the plan. `assumed`: the old members among those that were named.
pub(super) fn describe_assumed_dead(
    situation: &Situation,
    assumed: &[&Member],
    plan: &Plan,
) -> Vec<Statement> {
    let others =
        situation.assumed_dead.iter().filter(|name| !assumed.iter().any(|member| is_called(member, name)));
    let stated = assumed.iter().map(|member| member.label()).chain(others.cloned()).map(|name| {
        let (kind, says) = match situation.given_up.contains(&name) {
            true if situation.other_disks.names.contains(&name) => (
                StatementKind::OtherData,
                format!(
                    "{name} has the data of another cluster or history, which is set aside (--assume-dead)"
                ),
            ),
            true => (
                StatementKind::StartedEmpty,
                format!(
                    "{name} has started without its data, and what it has now is set aside (--assume-dead)"
                ),
            ),
            false
                if plan
                    .members
                    .iter()
                    .any(|member| member.name == name && member.becomes != MemberOutcome::LeftOut) =>
            {
                (StatementKind::Dead, format!("{name} cannot bring the old quorum back (--assume-dead)"))
            }
            false => {
                (StatementKind::Dead, format!("{name} is dead and will not start again (--assume-dead)"))
            }
        };
        Statement::about_member(name, kind, says)
    });
    stated.chain(situation.replacements.iter().map(Replacement::to_statement)).collect()
}

/// Refuses while the cluster has a quorum, or may have one.
pub(super) fn check_quorum_state(situation: &Situation, common: &CommonFacts) -> Result<(), Refusal> {
    let quorum = quorum::assess_quorum(common);
    match quorum.state {
        QuorumState::Lost => Ok(()),
        QuorumState::Unknown => {
            let refusal =
                refuse_any_starting_server(situation).or_else(|| refuse_unseen_members(situation, common));
            Err(refusal.unwrap_or_else(|| refuse_undecided(&quorum.why)))
        }
        _ if situation.replaces_data => Ok(()),
        QuorumState::Healthy | QuorumState::Degraded | QuorumState::AtRisk => {
            let replace = Advice::from("If a member is lost, replace it: `quorate member replace`.");
            let more =
                situation.backup_origin.as_ref().map_or_else(Advice::default, |_| advise_to_replace_data());
            Err(Refusal::new(
                RefusalRule::HasQuorum,
                format!("the cluster has a quorum: {}", quorum.why),
                replace.and(more),
            ))
        }
    }
}

pub(super) fn advise_to_replace_data() -> Advice {
    let words =
        "To undo all changes after the snapshot, add --replace-data, which keeps the present data aside: ";
    Advice::offer(words, Repeat::with_switch("--replace-data")).say(".")
}

/// `disks`: sentences about disks that may be left.
pub(super) fn advise_to_use_backup(disks: impl Into<Advice>) -> Advice {
    let backup = Repeat::with("--snapshot", ["FILE"]);
    disks
        .into()
        .and(Advice::offer("If no disk is left, add a backup with --snapshot FILE: ", backup).say("."))
}

/// The advice for a backup that has less than a member.
pub(super) fn advise_to_omit_backup(words: &'static str) -> Advice {
    let repeat = Repeat::without("--snapshot")
        .and_without("--allow-foreign-snapshot")
        .and_without("--to-time")
        .and_without("--to-revision");
    Advice::offer(words, repeat).say(".")
}

/// Where the quorum is lost if the members that cannot be seen are dead. Only the operator can know that. While no host of the
/// config file answers either, it is more likely this machine that is cut off.
fn refuse_unseen_members(situation: &Situation, common: &CommonFacts) -> Option<Refusal> {
    let find_site =
        |member: &Member| situation.sites.get(&member.name).filter(|site| site.running.known().is_some());
    let has_host = situation.sites.values().any(|site| site.running.known().is_some());
    let is_unseen = |voter: &Member| {
        let is_out_of_reach = voter.trouble.as_ref().is_none_or(|trouble| trouble.kind.means_out_of_reach());
        quorum::lacks_address(voter)
            || has_host && !voter.reachable && is_out_of_reach && find_site(voter).is_none()
    };
    let (mut supposed, mut unseen) = (common.clone(), Vec::new());
    for voter in supposed.members.iter_mut().filter(|member| member.voter && is_unseen(member)) {
        let detail = voter
            .trouble
            .as_ref()
            .filter(|_| quorum::lacks_address(voter))
            .map(|trouble| trouble.detail.clone());
        unseen.push((
            voter.label(),
            detail.map_or_else(|| situation.explain_unusable_host(&voter.name), |why| why.to_string()),
        ));
        super::restarted_empty::show_as_silent(voter, "it is supposed to be dead");
    }
    if !unseen.is_empty() && quorum::assess_quorum(&supposed).state == QuorumState::Lost {
        return Some(refuse_unproven_members(situation, &unseen));
    }
    let looping =
        common.voters().filter(|voter| !voter.reachable).filter_map(|voter| Some((voter, find_site(voter)?)));
    let looping = looping.filter(|(_, site)| site.is_in_crash_loop());
    Refusal::join(
        looping.map(|(voter, site)| Err(refuse_silent_server(situation, &voter.label(), Some(site)))),
    )
    .err()
}

/// A host on which rights are missing is running, and may have the newest data.
pub(super) fn check_host_rights(situation: &Situation) -> Result<(), Refusal> {
    crate::site::check_logins(situation.sites.values())
}

/// A slow host is not an absent one: without it, the plan would leave its member out, or set its data aside unread.
pub(super) fn check_hosts_answer(situation: &Situation) -> Result<(), Refusal> {
    let slow = situation.sites.iter().filter_map(|(name, site)| Some((name, site.timed_out.as_ref()?)));
    Refusal::join(slow.map(|(name, why)| {
        let wait = Advice::offer("If it is slow: ", Repeat::with("--host-timeout", ["2m"])).say(".");
        let give_up = Advice::offer(
            format!("If it hangs, switch it off, and confirm that {name} is dead: "),
            situation.repeat_with_dead([name]),
        );
        let why = format!("the host of {name} does not answer in time: {why}");
        Err(Refusal::new(RefusalRule::Undecided, why, wait.and(give_up).say(".")))
    }))
}

/// Why members are left out although the config file names their hosts, as sentences.
pub(super) fn describe_unusable_hosts(situation: &Situation) -> impl Iterator<Item = String> {
    let unusable = situation.sites.iter().filter_map(|(name, site)| Some((name, site.running.reason()?)));
    unusable.map(|(name, why)| format!("The host of {name} cannot be used: {why}."))
}

/// The old members among those that the operator has named.
pub(super) fn resolve_assumed_dead<'a>(
    situation: &Situation,
    common: &'a CommonFacts,
) -> Result<Vec<&'a Member>, Refusal> {
    let members = &common.members;
    let can_restore = situation.backup_origin.is_some() && !situation.sites.is_empty();
    if members.is_empty() && !situation.assumed_dead.is_empty() && !can_restore {
        return Err(Refusal::new(
            RefusalRule::NoSurvivor,
            "the servers that answer know no members: they may have started without data",
            "Stop them before they form a new cluster. Start a server that has its data, and make a new plan. If none has, \
             add --snapshot FILE.",
        ));
    }
    let saved = situation.list_backup_members();
    let is_known = |name: &&String| {
        situation.sites.contains_key(*name)
            || members.iter().chain(&saved).any(|member| is_called(member, name))
    };
    // The cluster that an earlier run has made lacks the members that were dead then.
    if let Some(name) =
        situation.assumed_dead.iter().find(|name| !is_known(name) && !situation.replaces_run())
    {
        let known: Vec<String> = members.iter().map(Member::label).collect();
        return Err(Refusal::new(
            RefusalRule::NotProvenDead,
            format!("there is no member {name}"),
            format!("Members are: {}. Name only those.", known.join(", ")),
        ));
    }
    let mut named: Vec<&Member> = situation
        .assumed_dead
        .iter()
        .filter_map(|name| members.iter().find(|member| is_called(member, name)))
        .collect();
    named.dedup_by_key(|member| (&member.id, &member.name));
    Ok(named)
}

/// Members of which nothing is seen, each with the reason.
pub(super) fn refuse_unproven_members(situation: &Situation, members: &[(String, String)]) -> Refusal {
    let each: Vec<String> = members.iter().map(|(name, why)| format!("{name} ({why})")).collect();
    let (does, may) = if members.len() == 1 { ("does", "it may") } else { ("do", "they may") };
    let unproven: Vec<String> = members.iter().map(|(name, _)| name.clone()).collect();
    let mut instead =
        Advice::by_hand("Make sure that these machines are off, and that their servers will not start again with their old data.")
            .and(Advice::offer("Then confirm it: ", situation.repeat_with_dead(&unproven)))
            .say(". If their disks may be left, start their hosts instead; the config file needs `host`, `data_dir` and `service` of each.");
    if situation.may_want_copy() {
        instead = instead.and(super::backup_origin::advise_on_copy());
    }
    let why = format!("{} {does} not answer, but {may} still be running", each.join(" and "));
    Refusal { unproven, ..Refusal::new(RefusalRule::NotProvenDead, why, instead) }
}

/// A server that runs beside its service cannot be stopped by it, and would go on with data that is moved away.
pub(super) fn check_no_unmanaged_server(situation: &Situation, common: &CommonFacts) -> Result<(), Refusal> {
    let held = common.members.iter().find_map(|member| {
        let site = situation.sites.get(&member.name)?;
        Some((member.label(), &site.data_dir, site.locked_by.as_ref()?))
    });
    let Some((name, dir, by)) = held else { return Ok(()) };
    Err(Refusal::new(
        RefusalRule::NotProvenDead,
        format!(
            "the service of {name} is stopped, but {by} uses {}: another server is running on this data",
            dir.display()
        ),
        "Stop that process, or correct `service` of that member in the config file.",
    ))
}

pub(super) fn refuse_silent_server(situation: &Situation, name: &String, site: Option<&Site>) -> Refusal {
    if let Some(site) = site.filter(|site| site.is_container()) {
        let why = format!("{} does not answer, and its volume has data", site.host);
        let instead = Advice::from("`quorate check` says why. If it answers again, its data can be used.")
            .and(Advice::offer("To continue without its data: ", situation.repeat_with_dead([&site.host])));
        return Refusal::new(RefusalRule::RunsSilent, why, instead.say("."));
    }
    let confirm = situation.repeat_with_dead([name]);
    if let Some(site) = site.filter(|site| site.is_in_crash_loop()) {
        let why = format!("{} of {name} is on, but its server does not stay up", site.service.describe());
        let instead = Advice::from("`quorate check` says why. If it starts again, its data can be used.")
            .and(Advice::offer(
                "If it cannot start, confirm that, and the recovery stops its service: ",
                confirm,
            ));
        return Refusal::new(RefusalRule::RunsSilent, why, instead.say("."));
    }
    let mut unlisted = situation.facts.common.unlisted.iter();
    if let Some(site) = site.filter(|_| unlisted.any(|server| server.name == *name)) {
        let why = format!(
            "the server of {name} answers with another id than the member list has for it, as after a loss of its data"
        );
        let stop = Advice::offer("Stop it with ", site.command_on_host(site.service.stop_command()));
        let instead = stop.say(". Then confirm that its old data is lost: ").then(confirm).say(".");
        return Refusal::new(RefusalRule::RunsSilent, why, instead);
    }
    let why = format!("the server of {name} is running on its host, but it does not answer this machine");
    let mut instead = Advice::by_hand(
        "Check its network, its certificates and its disk. If it answers again, its data can be used.",
    );
    if let Some(site) = site {
        instead = match site.backend {
BackendKind::Consul => instead.and(
                "If it serves HTTP on loopback only, which is the default, add `tunnel = true` to its `host` in the config file.",
            ),
BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault => instead,
};
        let stop =
            Advice::offer("If it hangs, stop it with ", site.command_on_host(site.service.stop_command()));
        instead = instead.and(stop.say(", and confirm that it cannot start: ").then(confirm).say("."));
    }
    Refusal::new(RefusalRule::RunsSilent, why, instead)
}

/// Where the state of the quorum is unknown: a server that is about to start may tell it soon.
fn refuse_any_starting_server(situation: &Situation) -> Option<Refusal> {
    situation
        .sites
        .iter()
        .filter(|(name, _)| !situation.assumed_dead.contains(name))
        .find_map(|(name, site)| Some(refuse_starting_server(situation, name, site, site.about_to_start_s?)))
}

/// After a reboot, a kubelet takes about a minute to start its pods.
pub(super) fn refuse_starting_server(
    situation: &Situation,
    name: &String,
    site: &Site,
    booted_s: u64,
) -> Refusal {
    let is_empty = matches!(site.disk.known(), Some(None));
    let instead = if site.backend.profile().members.can_adopt_empty_history && is_empty {
        let words = "It has no data, and empty servers can elect each other. If its disk is lost, the recovery keeps it stopped until it \
                     has data: ";
        Advice::offer(words, situation.repeat_with_dead([name])).say(".")
    } else {
        // It may have the only copy, and the step that is offered must not give that up.
        let left_s = BOOT_TIME_S.saturating_sub(booted_s);
        Advice::offer(
            format!("Wait until its server runs, for {left_s} s at most, and try again: "),
            Repeat::default(),
        )
        .say(". If it does not start, its log says why.")
    };
    Refusal::new(
        RefusalRule::CanBeStarted,
        format!(
            "the machine of {name} started {booted_s} s ago, and {} starts by itself: its server may be about to start",
            site.service.describe()
        ),
        instead,
    )
}

/// What an election between the members that are left does to their data, as a phrase.
fn describe_election(situation: &Situation, old: &CommonFacts) -> String {
    let has_data = |member: &&Member| {
        let disk = situation.sites.get(&member.name).filter(|site| site.running.known().is_some());
        member.reachable
            || disk.is_some_and(|site| {
                matches!(
                    situation.judge_disk(&member.name, site),
                    DiskContent::Intact | DiskContent::Unread(_)
                )
            })
    };
    let left: Vec<&Member> = old.voters().filter(has_data).collect();
    let winner = left.iter().max_by_key(|member| situation.read_member_copy(&member.name).log_end);
    let contains_all = winner.is_some_and(|winner| {
        let mut others = left.iter().filter(|other| other.name != winner.name);
        others.all(|other| situation.relate_members(&winner.name, &other.name).forward.is_yes())
    });
    match situation.suspect_later_writes() {
        Some(why) => format!("continue with their data. It may lack writes: {why}"),
        None if contains_all
            && have_every_write(left.len(), old.voters().count(), quorum::assess_quorum(old).needed) =>
        {
            "no data is lost".to_owned()
        }
        None => "continue with the log that goes furthest".to_owned(),
    }
}

fn advise_to_start(situation: &Situation, old: &CommonFacts, names: &[&String]) -> Advice {
    let common = &situation.facts.common;
    let (it, its) = if names.len() == 1 { ("it", "its server") } else { ("they", "their servers") };
    let (mut warnings, mut starts, mut obstacles) = (Advice::default(), Advice::default(), Advice::default());
    for name in names {
        let Some(site) = situation.sites.get(*name) else { continue };
        let member = common.members.iter().find(|member| member.label() == **name);
        let problem = member.and_then(|member| site.judge_start(member, ExpectedData::Any, common));
        if let Some(StartProblem { why, instead, .. }) = problem.filter(|problem| problem.fault.is_harmful())
        {
            warnings = warnings.and(format!("Do not start {name} as it is: {why}.")).and(instead);
        }
        // A start command of the config file can have a secret.
        if site.service.standing != ServiceState::Commands {
            starts = starts.and(Advice::offer("Run ", site.start_command()).say("."));
        }
        if let Some(obstacle) =
            site.consul.last_seen.and_then(|time| explain_refused_start(time, situation.now))
        {
            obstacles = obstacles.and(format!("On {name}, {obstacle}."));
        }
    }
    let start = if warnings == Advice::default() { "Start" } else { "Then start" };
    let confirm = Advice::offer(
        format!("If {it} cannot start, confirm that with "),
        situation.repeat_with_dead(names.iter().copied()),
    );
    warnings
        .and(Advice::by_hand(format!(
            "{start} {its} first: then the cluster may have a quorum again, and {}.",
            describe_election(situation, old)
        )))
        .and(starts)
        .and(confirm.say("."))
        .and(obstacles)
}

/// Stopped members, each with the reason why its data was not read, if it was not.
pub(super) fn check_startable_members(
    situation: &Situation,
    old: &CommonFacts,
    members: &[(String, Option<String>)],
) -> Result<(), Refusal> {
    let refuse = |why: String, names: &[&String]| {
        let end = old.voters().filter_map(|member| situation.read_member_copy(&member.name).end).max();
        let terms =
            old.voters().filter_map(|member| situation.read_member_copy(&member.name).find_last_term());
        let stopped = Some(Box::new(StoppedMembers {
            end,
            term: terms.max().unwrap_or_default(),
            as_dead: situation.repeat_with_dead(names.iter().copied()),
        }));
        Err(Refusal {
            stopped,
            ..Refusal::new(RefusalRule::CanBeStarted, why, advise_to_start(situation, old, names))
        })
    };
    let intact: Vec<&String> =
        members.iter().filter(|(_, unread)| unread.is_none()).map(|(name, _)| name).collect();
    let of_intact = match intact.as_slice() {
        [] => Ok(()),
        [name] => refuse(format!("{name} is stopped, but its data is intact"), &intact),
        [first @ .., last] => {
            let first: Vec<&str> = first.iter().map(|name| name.as_str()).collect();
            refuse(format!("{} and {last} are stopped, but their data is intact", first.join(", ")), &intact)
        }
    };
    let of_unread = members.iter().filter_map(|(name, unread)| {
        let why = unread.as_ref()?;
        let why = format!(
            "{name} is stopped, and its data directory was not read completely, and may be undamaged: {why}"
        );
        Some(refuse(why, &[name]))
    });
    Refusal::join(std::iter::once(of_intact).chain(of_unread))
}

impl Situation {
    /// The repeated command keeps the names that the operator has given already.
    pub(super) fn repeat_with_dead<'a>(&'a self, names: impl IntoIterator<Item = &'a String>) -> Repeat {
        let given = || self.named_containers.iter().chain(&self.assumed_dead);
        Repeat::with(
            ASSUME_DEAD,
            given().chain(names.into_iter().filter(|name| given().all(|own| own != *name))),
        )
    }

    /// Why the host of a member cannot be used, as a phrase.
    pub(super) fn explain_unusable_host(&self, name: &str) -> String {
        let why = self.sites.get(name).and_then(|site| site.running.reason());
        why.map_or_else(|| self.explain_no_site(name), Reason::to_string)
    }
}

pub(super) fn refuse_undecided(why: &str) -> Refusal {
    Refusal::new(RefusalRule::Undecided, why, "`quorate check` shows the missing information.")
}
