mod diagnosis;
mod obstacles;
#[cfg(test)]
mod tests;

use crate::advice::{Advice, QuorateCommand, advice};
use crate::causes::LastStep;
use crate::checks::next_start::judge_next_start;
use crate::facts::{
    CommonFacts, ConsulFacts, Member, MemberMachine, MembershipSource, Observed, Reason, Role, ServerActivity,
};
use crate::finding::{Check, Family, Finding, Fix, Gap, Outcome, Problem, Remedy, Rule, Severity, Status};
use crate::quorum::{self, QuorumState};
use crate::start::{StartFault, StartProblem};
use diagnosis::{Diagnosis, diagnose, diagnose_datacenter};

pub(in crate::checks) const CHECK: Check = Check {
    slug: "start-failure",
    family: Family::Quorum,
    question: "Why does a member not serve?",
    why: "The cause is usually on the member's machine: in its log, its service or its files. quorate looks there if the \
          member does not serve and its machine is known.",
    runbook: Some("member-does-not-start"),
    thresholds: &[],
    sources: &[
        "the servers' sources: crates/checks/src/causes/ has each cause with the place where the server reports it",
    ],
    rules: &[
        Rule::Consul { judge: |consul, facts, _| judge(facts, Some(consul)), remedy: REMEDY },
        Rule::Common { judge: |facts, _, _| judge(facts, None), remedy: Remedy::same(REMEDY) },
    ],
};

const REMEDY: Fix =
    Fix::changing_members("Apply the fix that the finding gives for its cause, then start the server.");

/// The remedy of what only follows from the causes.
pub(in crate::checks) const FOLLOWS: Fix =
    Fix::after("start-failure", "This follows from start-failure: apply its fix.");

/// It may also be the restored cluster, and the others its old members.
const SERVES_ALONE: &str = "Decide which cluster has the data that you want to keep: run quorate on the machines of the other \
    members too. If it is theirs, save a snapshot of this member, stop it, and replace it from there. If it is this one, stop the \
    other members, and keep their data.";

const MAY_NEED_RECOVERY: Fix = Fix::changing_members(
    "If too few other voters can start: `quorate recover run` shows the plan and asks first.",
);

/// This key is in the evidence of a member that must not start.
const UNSAFE_START: &str = "unsafe_start";

/// A longer command of the user would fill the screen.
const LONGEST_COMMAND: usize = 200;

/// Checks that fail because members do not serve.
const CONSEQUENCES: [&str; 5] =
    ["quorum-lost", "quorum-margin", "unstarted-member", "leader-agreement", "linearizable-read"];

/// Checks of Consul that can advise the start of a server, whether or not voters are missing.
const ADVISE_START: [&str; 2] = ["gossip-membership", "autopilot"];

fn judge(facts: &CommonFacts, consul: Option<&ConsulFacts>) -> Outcome {
    let quorum = quorum::assess_quorum(facts);
    if facts.machines.is_empty() {
        return match quorum.state {
            QuorumState::Healthy => Outcome::NothingToCheck("all voters serve".into()),
            _ => Outcome::NotApplicable(
                "the machines of the members that do not serve are unknown: run it there, set members.NAME.host in the config \
                 file, or give a log to `quorate inspect`"
                    .into(),
            ),
        };
    }
    let severity = if quorum.state == QuorumState::Lost { Severity::Critical } else { Severity::Warning };
    let mut problems = Vec::new();
    let mut gaps = Vec::new();
    for (name, machine) in &facts.machines {
        match machine {
            Observed::Unknown(why) => {
                gaps.push(Gap::new(Some(name.clone()), Reason::about("its machine", why), Severity::Warning))
            }
            Observed::Known(machine) => {
                let serves_other_data = machine.is_called_by_other_cluster
                    || machine.has_data_from_before_recovery && diagnosis::is_unsealed(facts, name);
                let severity = if serves_other_data { Severity::Critical } else { severity };
                let found = diagnose(facts, consul, name, machine)
                    .or_else(|| diagnose_datacenter(consul?, facts, name, machine))
                    .or_else(|| {
                        // Without a service there is no diagnosis, and other findings would say to start it.
                        let is_running = machine.activity.known() == Some(&ServerActivity::Running);
                        let harm =
                            judge_next_start(name, machine, facts).filter(|one| one.fault.is_harmful());
                        harm.filter(|harm| !is_running && !harm.fault.lacks_data())?;
                        let unknown =
                            Diagnosis::new("unknown", String::new(), String::new(), LastStep::Start);
                        Some(Diagnosis { is_known: false, ..unknown })
                    });
                problems.extend(found.map(|found| describe(found, name, machine, facts, severity)));
            }
        }
    }
    // The first fix is the one that is shown on a small screen.
    problems.sort_by_key(|problem| !problem.values.iter().any(|(name, _)| *name == "log_line"));
    if problems.is_empty() && gaps.is_empty() {
        return Outcome::NothingToCheck("the servers run, and their logs name no cause".into());
    }
    Outcome::Judged { problems, gaps }
}

/// How many voters cannot take part with the data that they have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::checks) enum DataLoss {
    /// The others are no quorum, also if all of them start.
    Majority,
    All,
}

/// `None` also for a cluster that may be new. The volumes of pods have their own check.
pub(in crate::checks) fn find_data_loss(facts: &CommonFacts) -> Option<DataLoss> {
    let is_in_pods = facts.workload.as_ref().is_some_and(|workload| workload.stateful_set.is_some());
    if is_in_pods || facts.forming.is_some() || quorum::assess_quorum(facts).state != QuorumState::Lost {
        return None;
    }
    let find_machine = |voter: &Member| facts.machines.get(&voter.name).and_then(Observed::known);
    let needs_data = |voter: &Member| {
        let found = find_machine(voter).and_then(|machine| diagnose(facts, None, &voter.name, machine));
        voter.role == Role::Uninitialized || found.is_some_and(|found| found.then == LastStep::Replace)
    };
    let has_run = |voter: &Member| match voter.role {
        // A first server is sealed until it gets its keys, and then the others join.
        Role::Sealed | Role::Uninitialized => false,
        _ => {
            voter.reachable
                || find_machine(voter)
                    .and_then(|machine| machine.disk.known())
                    .is_some_and(|disk| disk.has_data)
        }
    };
    let was_seen = matches!(facts.membership.known(), Some(MembershipSource::Remembered { .. }));
    let left: Vec<&Member> = facts.voters().filter(|voter| !needs_data(voter)).collect();
    if quorum::have_quorum(facts, left.iter().copied()) || !was_seen && !facts.voters().any(has_run) {
        return None;
    }
    Some(if left.is_empty() { DataLoss::All } else { DataLoss::Majority })
}

fn describe(
    mut found: Diagnosis,
    name: &str,
    machine: &MemberMachine,
    facts: &CommonFacts,
    severity: Severity,
) -> Problem {
    let start = judge_next_start(name, machine, facts);
    if found.id == "held"
        && facts
            .list_open_runs()
            .iter()
            .all(|run| !run.is_recovery && !run.stopped.iter().any(|held| held == name))
        && let Some(next) = advise_after_ended_run(name, machine, start.as_ref(), facts)
    {
        found.fix = found.fix.and("If that run has ended:").and(next);
    }
    let loss = find_data_loss(facts);
    let is_uninitialized =
        facts.members.iter().any(|member| member.name == name && member.role == Role::Uninitialized);
    if is_uninitialized && found.id == "join-peer-sealed" {
        // The server's log cannot tell a peer that is sealed from one that has no data either.
        if let Some(fix) = super::seal::advise_without_data(facts) {
            found.fix = fix.into();
        }
    }
    if let Some(repair) = found.repair.take().filter(|_| loss.is_some() && found.then == LastStep::Replace) {
        found.fix = repair;
    }
    let is_harmful = start.as_ref().is_some_and(|problem| fit_to_start(&mut found, problem, machine));
    let is_stranger = |member: &Member| {
        member.other_cluster_id.is_some() && (member.name == name || member.name.is_empty())
    };
    if found.id == "cluster-id-mismatch" && facts.members.iter().any(is_stranger) {
        found.fix = super::unstarted_member::LEAVE_OTHER_CLUSTER.into();
    }
    if machine.is_called_by_other_cluster {
        "It takes writes as a cluster of its own, while members of another cluster count it as their peer."
            .clone_into(&mut found.summary);
        found.fix = SERVES_ALONE.into();
    }
    let is_uncompared = machine.start.as_ref().is_some_and(|start| start.is_history_unread);
    let last_step = match found.then {
        LastStep::Start if is_uncompared => describe_guarded_start(name, facts),
        LastStep::Start => describe_start(machine, found.fix.is_empty()),
        LastStep::Replace => describe_replacement(name, machine, facts),
        LastStep::Nothing => Advice::default(),
    };
    let needs_recovery = is_uninitialized && loss.is_some();
    let is_on_machine = !found.fix.is_empty() && !needs_recovery || found.then == LastStep::Start;
    let user = if machine.uses_sudo { " as root" } else { "" };
    let is_on_machine = is_on_machine && !(is_uncompared && found.fix.is_empty());
    let place = machine.ssh.as_ref().filter(|_| is_on_machine).map(|host| format!("On {host}{user}:").into());
    let comparison =
        (found.then == LastStep::Start && !is_uncompared && may_meet_other_history(machine, facts))
            .then(|| Advice::from(COMPARE_DISKS));
    let steps = comparison
        .into_iter()
        .chain(place)
        .chain([found.fix, last_step])
        .fold(Advice::default(), Advice::and);
    let message = match (&found.line, found.is_known) {
        (Some(_), true) => "{what} Log: {log_line}",
        (Some(_), false) => "{what} Last error: {last_error}",
        (None, _) => "{what}",
    };
    let mut problem = Problem::new(severity, message)
        .on_member(name)
        .with_value("cause", found.id)
        .with_value("what", found.summary)
        .with_value("fix", steps)
        .with_value("cure", name_cure(found.then, found.is_known))
        .with_remedy(Fix::new("{fix}"));
    if is_harmful {
        problem = problem.with_value(UNSAFE_START, "yes");
    }
    if let Some(line) = found.line {
        problem = problem.with_value(if found.is_known { "log_line" } else { "last_error" }, line);
    }
    if let Some(log) = machine.log.known().filter(|log| !found.is_known && !log.errors.is_empty()) {
        problem = problem.with_value("last_errors", log.errors.clone());
    }
    match machine.service.as_ref().and_then(|service| service.restarts) {
        Some(restarts) => problem.with_value("restarts", restarts),
        None => problem,
    }
}

/// A run that was abandoned leaves its hold. So does one that cannot be seen from here. The data that a recovery leaves would start as
/// a cluster of its own.
fn advise_after_ended_run(
    name: &str,
    machine: &MemberMachine,
    start: Option<&StartProblem>,
    facts: &CommonFacts,
) -> Option<Advice> {
    // A learner that has never started has no name.
    let find = |name: &str| facts.members.iter().find(|member| member.name == name);
    let member = find(name).or_else(|| find(""))?;
    let needs_data = !member.voter
        || machine.is_left_by_recovery
        || start.is_some_and(|problem| problem.fault.lacks_data());
    match quorum::assess_quorum(facts).state.is_serving() {
        true if needs_data => Some(describe_replacement(name, machine, facts)),
        _ if needs_data || member.name != name || start.is_some_and(|problem| problem.fault.is_harmful()) => {
            None
        }
        true => Some(advice!("`quorate restart --members={name}`.", name)),
        false => Some("`quorate runbook show unfinished-run`.".into()),
    }
}

/// Makes the fix safe to follow. Returns whether it now forbids the start.
fn fit_to_start(found: &mut Diagnosis, problem: &StartProblem, machine: &MemberMachine) -> bool {
    let StartProblem { fault, why, instead } = problem;
    match (found.then, fault) {
        // It would do that with new data too.
        (LastStep::Replace, fault) if *fault != StartFault::ServesAlone => return false,
        (LastStep::Nothing, _) if fault.lacks_data() || !fault.is_harmful() => return false,
        // The service has its own diagnosis.
        (_, StartFault::Held | StartFault::ServiceBlocked | StartFault::DataUnknown) => return false,
        (_, fault) if fault.lacks_data() && machine.container.is_none() => {
            found.then = LastStep::Replace;
            return false;
        }
        // The log may have named the same.
        _ if found.is_known && !fault.is_harmful() => return false,
        _ => {}
    }
    if !found.is_known {
        let id = if fault.is_harmful() { "unsafe-start" } else { "start-would-fail" };
        // Whether a volume is empty is for a plan to find out.
        *found = Diagnosis {
            is_known: !fault.lacks_data(),
            ..Diagnosis::new(id, String::new(), String::new(), found.then)
        };
    }
    if fault.is_harmful() {
        found.summary = format!("It must not start: {why}. {}", found.summary).trim_end().to_owned();
        (found.fix, found.then) =
            (advice!("Do not start it yet. {instead} Then check again.", instead), LastStep::Nothing);
    } else {
        (found.summary, found.fix) = (format!("It would not come back: {why}."), instead.clone());
    }
    fault.is_harmful()
}

fn name_cure(then: LastStep, is_known: bool) -> &'static str {
    match then {
        LastStep::Replace => "replace",
        LastStep::Start | LastStep::Nothing if is_known => "repair",
        LastStep::Start | LastStep::Nothing => "unknown",
    }
}

fn describe_start(machine: &MemberMachine, is_only_step: bool) -> Advice {
    let start = if is_only_step { "Start it" } else { "Then start it again" };
    match &machine.service {
        Some(service) => match &service.start_line {
            Some(line) => {
                let is_running = machine.activity.known() == Some(&ServerActivity::Running);
                match service.stop_line.as_ref().filter(|_| is_running) {
                    _ if line.len() > LONGEST_COMMAND || line.contains('`') => {
                        format!("{start}, with `service` of the config file.").into()
                    }
                    Some(stop) => format!("Then stop it with `{stop}`, and start it again: `{line}`.").into(),
                    None => format!("{start}: `{line}`.").into(),
                }
            }
            None if machine.container.is_some() => advice!(
                "{start}: its pod has no volume that lasts, or a hook, so see `quorate runbook show pods` first.",
                start
            ),
            None => "Its service starts it again within 5 minutes.".into(),
        },
        None => format!("{start}.").into(),
    }
}

const COMPARE_DISKS: &str =
    "First run `quorate recover plan`: go on unless it finds that the disks have different histories.";

/// Without a leader, a check compares no logs. A disk of another cluster or history would win the election, or lose its data.
fn may_meet_other_history(machine: &MemberMachine, facts: &CommonFacts) -> bool {
    machine.container.is_none()
        && machine.activity.known() == Some(&ServerActivity::Stopped)
        && machine.disk.known().is_some_and(|disk| disk.has_data)
        && facts.machines.len().max(facts.voters().count()) > 1
        && !quorum::assess_quorum(facts).state.is_serving()
}

/// These commands have the time to compare its log with those of the others.
fn describe_guarded_start(name: &str, facts: &CommonFacts) -> Advice {
    let command = match quorum::assess_quorum(facts).state.is_serving() {
        true => QuorateCommand::new("restart").with("--members", [name]),
        false => QuorateCommand::new("recover plan"),
    };
    advice!(
        "Do not start it by hand yet: its log could not be compared with those of the others. Run {command}.",
        command
    )
}

fn describe_stop(machine: &MemberMachine) -> String {
    match machine.service.as_ref().and_then(|service| service.stop_line.as_ref()) {
        Some(line) if line.len() <= LONGEST_COMMAND && !line.contains('`') => {
            format!("Stop it with `{line}`.")
        }
        _ => "Stop it.".to_owned(),
    }
}

/// Only the other members can give this member new data.
fn describe_replacement(name: &str, machine: &MemberMachine, facts: &CommonFacts) -> Advice {
    let is_listed = facts.members.iter().any(|member| member.name == name || member.name.is_empty());
    match quorum::assess_quorum(facts).state {
        state if machine.container.is_some() && !state.is_serving() => {
            "Keep all volumes, and do not scale to 0: `quorate runbook show pods`.".into()
        }
        _ if machine.container.is_some() => "It needs new data from the other members: `quorate runbook show pods`.".into(),
        state if state.is_serving() && is_listed => {
            let member = facts.members.iter().find(|member| member.name == name);
            let nameless: Vec<&Member> = facts.members.iter().filter(|member| member.name.is_empty()).collect();
            let command = match (member, nameless.as_slice()) {
                (None, [only]) => advice!("`quorate member replace --name {name} {id}`", name, id = only.id),
                _ => advice!("`quorate member replace {name}`", name),
            };
            // The command refuses a member that answers.
            let give = match member {
                Some(member) if member.reachable => format!("{} Then give", describe_stop(machine)),
                _ => "Give".to_owned(),
            };
            advice!("{give} it new data from the other members: {command}. Its old data is kept.", give, command)
        }
        state if state.is_serving() => advice!("It is not a member of the cluster that serves. To add it \
             with new data: `quorate runbook show {name}-replace-member`.", name = facts.backend.name()),
        QuorumState::Lost => Advice::from("Keep its files, and do not start it with an empty data directory.")
            .and(if facts.backend.profile().members.can_adopt_empty_history { "Empty voters can outvote those with data." } else { "" })
            .and(find_data_loss(facts).map_or(MAY_NEED_RECOVERY, DataLoss::remedy)),
        _ => "Keep its files. It needs new data, which only a quorum can give it: first find out whether there is one, see \
              quorum-lost."
            .into(),
    }
}

/// Where the causes explain why voters are missing, the findings that count those voters give no advice of their own.
pub(in crate::checks) fn mark_consequences(findings: &mut [Finding], facts: &CommonFacts) {
    let find_cure = |member: &Member| {
        let is_own = |finding: &&Finding| {
            let is_nameless =
                |name: &str| member.name.is_empty() && facts.members.iter().all(|other| other.name != name);
            finding.check.slug == CHECK.slug
                && finding.status == Status::Fail
                && finding.member.as_deref().is_some_and(|name| name == member.name || is_nameless(name))
        };
        let evidence = &findings.iter().find(is_own)?.evidence;
        evidence.iter().find(|(name, _)| *name == "cure").map(|(_, cure)| cure.to_text())
    };
    let is_explained = match quorum::assess_quorum(facts).state {
        QuorumState::Degraded | QuorumState::AtRisk => {
            let serving: Vec<&Member> = quorum::list_serving_voters(facts).collect();
            let mut missing = facts.voters().filter(|voter| !serving.contains(voter)).peekable();
            missing.peek().is_some()
                && missing.all(|voter| find_cure(voter).is_some_and(|cure| cure != "unknown"))
        }
        QuorumState::Lost => {
            let is_repaired = |voter: &Member| find_cure(voter).is_some_and(|cure| cure == "repair");
            facts.voters().any(is_repaired)
                && quorum::have_quorum(
                    facts,
                    facts
                        .voters()
                        .filter(|voter| is_repaired(voter) || voter.reachable && find_cure(voter).is_none()),
                )
        }
        QuorumState::Healthy | QuorumState::Unknown => false,
    };
    let forbids_start = |finding: &Finding| finding.evidence.iter().any(|(name, _)| *name == UNSAFE_START);
    let is_start_forbidden = facts.workload.is_none() && findings.iter().any(forbids_start);
    let is_explained = is_explained || is_start_forbidden;
    // Autopilot removes a Consul server that is down, and adds it again when it starts.
    let will_return = |finding: &Finding| {
        finding.check.slug == CHECK.slug
            && finding.status == Status::Fail
            && finding
                .member
                .as_ref()
                .is_some_and(|name| facts.members.iter().all(|member| member.name != *name))
    };
    let is_short_of_one =
        facts.backend.profile().members.removes_dead_servers && findings.iter().any(will_return);
    let follows = |finding: &&mut Finding| {
        let slug = finding.check.slug;
        finding.remedy.is_some()
            && (is_explained && CONSEQUENCES.contains(&slug)
                || is_start_forbidden && ADVISE_START.contains(&slug)
                || is_short_of_one && slug == "even-voters")
    };
    for finding in findings.iter_mut().filter(follows) {
        finding.remedy = Some(FOLLOWS);
        finding.evidence.push(("follows_from", CHECK.slug.into()));
    }
}
