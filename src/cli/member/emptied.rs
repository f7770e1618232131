//! A script for 0.1.0 calls `member add` or `replace`, empties and starts the server, and calls `member promote`. Where the first command
//! has started the server itself, the script has emptied a voter, and etcd does not let that one join again. `promote` repairs this.

use super::change::ChangeOptions;
use super::machine::{MachineOptions, change_with_machine};
use super::{ObservedCluster, split_member};
use crate::cli::{Context, TargetArgs, block_on};
use crate::facts::Member;
use crate::failure::Failure;
use crate::host::{HOST_TIMEOUT, Hosts};
use crate::maintain::new_server::NewServer;
use crate::maintain::observe::{find_sites, read_member_files};
use crate::membership::{MembershipChange, has_same_urls};
use crate::plan::journal::{self, JOURNAL_FILE, JournalRecord};
use crate::plan::runs::RunDirs;
use crate::plan::{AnyOperation, Plan, Purpose};
use crate::profile::find_profile;
use crate::site::Site;
use crate::site::gather::FileReading;
use jiff::SignedDuration;

/// A voter that loses its data later than this after it was added has not lost it to the same script.
const SCRIPT_DURATION: SignedDuration = SignedDuration::from_hours(1);

/// `None` if the member is not in that state.
pub(super) fn rejoin_emptied_member(
    target: &TargetArgs,
    how: &ChangeOptions,
    context: &Context,
) -> Result<Option<u8>, Failure> {
    let plans = list_recent_joins(context);
    if plans.is_empty() {
        return Ok(None);
    }
    let (target, word) = split_member(target)?;
    let mut subject = ObservedCluster::observe_with_machines(&target, context)?;
    let Ok(member) = subject.find_member(&word).cloned() else { return Ok(None) };
    let was_started = plans.iter().any(|plan| plan.is_of(&subject.target) && has_added(plan, &member));
    if !was_started || !member.voter || subject.target.containers.is_some() {
        return Ok(None);
    }
    let (names, hosts) = ([member.name.as_str()], Hosts::new(HOST_TIMEOUT));
    let site = block_on(find_sites(&subject.target, &names, &hosts, FileReading::None))?.remove(&member.name);
    let Some(site) = site.filter(|site| site.disk.known().is_some()) else { return Ok(None) };
    if site.wal_is_there && (member.reachable || !has_empty_log(&subject, &member, &site, context)?) {
        return Ok(None);
    }
    // A start that fails leaves a database without a log. The earlier run has shown that the log is in the usual place.
    if let Some(declared) =
        subject.target.members.get_mut(&member.name).filter(|_| site.wal_unknown.is_some())
    {
        declared.wal_dir = Some(site.data_dir.join("member/wal"));
    }
    context.notify(&format!(
        "warning: quorate had started {} and given it a vote, and its data was removed since, so it is replaced again. If a script \
         starts the server, give --list-only to `member add` or `replace`.",
        member.label()
    ));
    let new = NewServer {
        name: &member.name,
        listed_name: &member.name,
        peer_urls: &member.peer_urls,
        learner: true,
        old: Some(&member),
    };
    change_with_machine(&subject, &new, &MachineOptions::implied(), how, context).map(Some)
}

/// A server that starts empty writes a new log, and panics at the first heartbeat of the leader.
fn has_empty_log(
    subject: &ObservedCluster,
    member: &Member,
    site: &Site,
    context: &Context,
) -> Result<bool, Failure> {
    let scratch = RunDirs::in_state_dir(context.state_dir())?.create_scratch_dir()?;
    let hosts = Hosts::new(HOST_TIMEOUT);
    let files = block_on(read_member_files(&subject.target, member, site, &hosts, scratch.path()))?;
    Ok(files.is_ok_and(|files| files.log.is_some_and(|log| log.entries == 0 && log.commit == 0)))
}

/// The runs of this machine that have just started a new member of etcd. `promote` needs no state directory.
fn list_recent_joins(context: &Context) -> Vec<Plan> {
    let Ok(run_dirs) = RunDirs::in_state_dir(context.state_dir()) else { return Vec::new() };
    let read = |run: String| {
        let lines = journal::read_journal(&run_dirs.run_dir(&run).join(JOURNAL_FILE)).ok()?;
        let (plan, end) = journal::recorded_plan(&lines).zip(journal::find_end(&lines))?;
        let is_recent =
            end.record == JournalRecord::Finished && context.now().duration_since(end.time) < SCRIPT_DURATION;
        let is_join = plan.purpose == Purpose::Members
            && plan.is_shared()
            && find_profile(&plan.backend).is_some_and(|profile| !profile.members.can_rejoin_empty);
        (is_recent && is_join).then(|| plan.clone())
    };
    run_dirs.list_runs().unwrap_or_default().into_iter().filter_map(read).collect()
}

fn has_added(plan: &Plan, member: &Member) -> bool {
    plan.steps.iter().any(|step| {
        matches!(&step.action, AnyOperation::ChangeMembers(list)
            if matches!(&list.change, MembershipChange::Add { peer_urls, .. } if has_same_urls(&member.peer_urls, peer_urls)))
    })
}
