//! A recovery that was begun, and whose journal does not say that it is over: its data may be newer than every data
//! directory. Nothing is planned before that is settled.

use super::earlier_runs::{TAKE_OVER, UnfinishedRun};
use super::situation::Situation;
use crate::advice::Advice;
use crate::facts::BackendKind;
use crate::host::HostSpec;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::run_files::{BEGUN, FINISHED, run_path};
use crate::quote::shell_join;

pub(super) fn refuse_second_run(situation: &Situation) -> Result<(), Refusal> {
    situation.earlier_runs.refuse_newer_run()?;
    let Some(first) = situation.earlier_runs.unfinished.first() else { return Ok(()) };
    let mut found: Vec<&UnfinishedRun> =
        situation.earlier_runs.unfinished.iter().filter(|one| one.run == first.run).collect();
    // The member that the new cluster begins with.
    found.sort_by_key(|one| !one.left.data.contains(BEGUN));
    let places: Vec<String> = found.iter().flat_map(|one| leftover_paths(one, situation)).collect();
    let journal = found.iter().find_map(|one| one.mark.as_ref()).map_or_else(
        || "Find the machine on which it was started".to_owned(),
        |mark| format!("Its journal is in {} on {}", mark.journal.display(), mark.machine),
    );
    let without_journal = match situation.facts.common.backend {
        BackendKind::Etcd => Advice::from("If that journal is lost:")
            .and(super::etcd::advise_without_journal(&found, situation)),
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
            advise_to_end_run(first, situation).into()
        }
    };
    Err(Refusal::new(
        RefusalRule::Unfinished,
        format!(
            "recovery {} is unfinished, and this machine has no journal of it; it left {}",
            first.run,
            places.join(", ")
        ),
        Advice::from(format!("{journal}."))
            .and(TAKE_OVER)
            .and("If neither finds the run, continue it there.")
            .and(without_journal),
    ))
}

fn leftover_paths(one: &UnfinishedRun, situation: &Situation) -> Vec<String> {
    let Some(site) = situation.sites.get(&one.member) else { return Vec::new() };
    let data = one.left.data.iter().map(|suffix| run_path(&one.left.data_name, &one.run, suffix));
    let log = one.left.log.iter().map(|suffix| run_path(&one.left.log_name, &one.run, suffix));
    let host = if site.spec == HostSpec::Local { String::new() } else { format!("{}:", site.host) };
    data.chain(log).map(|path| format!("{host}{}", path.display())).collect()
}

/// For a recovery that was left unfinished although the cluster had a quorum again.
fn advise_to_end_run(run: &UnfinishedRun, situation: &Situation) -> String {
    let Some(site) = situation.sites.get(&run.member) else { return String::new() };
    let mark = run_path(&site.data_part(), &run.run, FINISHED);
    let command = shell_join(&["touch".to_owned(), mark.display().to_string()]);
    format!(
        "If the cluster has had a quorum since then, mark that recovery as finished: `{command}` on {}. Then make the plan \
         again.",
        site.describe_shell()
    )
}
