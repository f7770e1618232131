//! What every run of upkeep checks before its plan is made, and after its last step.

use crate::facts::Facts;
use crate::failure::Failure;
use crate::plan::open_runs::{OpenUpkeep, find_open_upkeep, refuse_unfinished_recovery};
use crate::plan::operator::Operator;
use crate::plan::runs::RunDirs;
use crate::plan::{Plan, Purpose, identify_cluster, kerberos};
use crate::recover::shared_runs::SharedRuns;
use crate::target::Target;
use crate::transport::block_on;
use std::fs::File;

pub struct AdmittedUpkeep {
    /// Keeps other processes of this machine from the cluster. A dry run has none.
    pub lock: Option<File>,
    /// Unfinished runs that are no obstacle.
    pub open: Vec<OpenUpkeep>,
}

/// Refuses beside an unfinished recovery, and beside an unfinished run of the same kind that a new run would not complete.
pub fn admit_upkeep(
    target: &Target,
    facts: &Facts,
    purpose: Purpose,
    is_dry_run: bool,
    run_dirs: &RunDirs,
    operator: &dyn Operator,
) -> Result<AdmittedUpkeep, Failure> {
    let cluster_id = identify_cluster(&facts.common);
    let copies = SharedRuns::at_a_glance(target);
    copies.learn_of_ends(run_dirs, operator);
    refuse_unfinished_recovery(run_dirs, target, Some(&cluster_id), is_dry_run)?;
    if purpose.uses_machines()
        && let Some(Err(why)) = block_on(kerberos::request_ticket(target))??
    {
        return Err(Failure::refused(format!("a server that is stopped may not start again. {why}"))
            .hint(kerberos::REPAIR_KERBEROS));
    }
    // The hold of a recovery in containers shows by itself.
    if purpose.uses_machines() && target.containers.is_none() {
        let runs = copies.list(None)?;
        copies.refuse_open_recovery(&runs)?;
        // A replacement may be the repair that such a run is waiting for.
        if purpose == Purpose::Restart {
            let is_down =
                |name: &String| facts.common.reachable_members().all(|member| member.label() != *name);
            copies.refuse_open_upkeep(&runs, is_down, run_dirs, operator)?;
        }
    }
    let lock = (!is_dry_run).then(|| run_dirs.lock_cluster(&cluster_id)).transpose()?;
    let must_end =
        |plan: &Plan| plan.steps.iter().any(|step| step.action.operation().completes_earlier_step());
    let open = find_open_upkeep(run_dirs, target);
    if let Some(open) = open.iter().find(|open| open.plan.purpose == purpose && must_end(&open.plan)) {
        return Err(open.ways_on.iter().cloned().fold(Failure::refused(&open.state), Failure::hint));
    }
    Ok(AdmittedUpkeep { lock, open })
}

/// A server with `--force-new-cluster` behind a script comes back as the only member, and has caught up at once. Consul removes dead
/// servers by itself.
pub fn check_still_listed(plan: &Plan, after: &Facts) -> Result<(), Failure> {
    let common = &after.common;
    if common.backend.profile().members.removes_dead_servers
        || common.members.len() != 1
        || plan.members.len() == 1
    {
        return Ok(());
    }
    let name = common.members[0].label();
    Err(Failure::failed(format!(
        "{name} now lists itself as the only member: it has left the cluster, and serves alone"
    ))
    .hint("look for --force-new-cluster, or for missing `server.N` lines, in what starts it")
    .hint("keep the data of the other members: it may be newer. Do not add them again before you have compared it with `quorate inspect`"))
}
