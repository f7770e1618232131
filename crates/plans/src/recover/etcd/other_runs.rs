//! What to type if the journal of an unfinished recovery is lost.

use super::{Site, Situation};
use crate::advice::{Advice, advice};
use crate::host::HostSpec;
use crate::plan::move_files_command;
use crate::plan::run_files::{FINISHED, MOVING, RESTORED, ROLLED_BACK, run_path};
use crate::quote::shell_join;
use crate::recover::earlier_runs::UnfinishedRun;
use crate::service::ServiceVerb;
use std::path::Path;

pub(in crate::recover) fn advise_without_journal(found: &[&UnfinishedRun], situation: &Situation) -> Advice {
    let sites = || found.iter().filter_map(|one| Some((*one, situation.sites.get(&one.member)?)));
    if let Some((one, site)) = sites().find(|(one, site)| has_new_data(one, site)) {
        let start = site.service.commands(ServiceVerb::Start);
        let over = touch_command(&run_path(&one.left.data_name, &one.run, FINISHED));
        return advice!(
            "{data_dir} contains the recovered data, which is newer than all other data. Start its server: `{start}`. Add the \
             other members with `quorate member add --peer-urls=URL NAME`. Then mark the recovery as finished: `{over}`.",
            data_dir = site.data_dir.display().to_string(),
            start = to_command_line(site, &start),
            over = to_command_line(site, &[over])
        );
    }
    let mut lines = Vec::new();
    for (one, site) in sites() {
        let mut argvs = Vec::new();
        argvs.extend(put_log_back(one, site));
        if one.left.data.contains("") {
            let is_taken = site.disk.known().is_none_or(Option::is_some);
            argvs.extend(put_back_commands(&one.left.data_name, &one.run, is_taken));
        }
        let name = if one.left.data.is_empty() { &site.data_part() } else { &one.left.data_name };
        argvs.push(touch_command(&run_path(name, &one.run, ROLLED_BACK)));
        lines.push(format!("`{}`", to_command_line(site, &argvs)));
    }
    format!(
        "move the old data back to its place, and mark the recovery as rolled back: {}. Then make a new plan.",
        lines.join(", ")).into()
}

/// Whether the restored data is in its place already.
fn has_new_data(one: &UnfinishedRun, site: &Site) -> bool {
    let disk = site.disk.known().and_then(Option::as_ref);
    let whose = disk.and_then(|disk| disk.copy.known()?.identity.as_ref()).map(|own| &own.cluster);
    match (whose, &one.mark) {
        (Some(cluster), Some(mark)) => *cluster == mark.new_cluster_id,
        _ => disk.is_some() && one.left.data.contains("") && !one.left.data.contains(RESTORED),
    }
}

fn put_log_back(one: &UnfinishedRun, site: &Site) -> Vec<Vec<String>> {
    let Some(wal) = &site.wal_dir else { return Vec::new() };
    let path = |suffix: &str| run_path(&one.left.log_name, &one.run, suffix);
    if one.left.log_name == *wal {
        let is_old = one.left.log.contains("");
        return if is_old { put_back_commands(wal, &one.run, site.wal_is_there) } else { Vec::new() };
    }
    // Of a mount point: its files, of which some may have been moved.
    let old =
        [("", "wal"), (MOVING, "moving.wal")].into_iter().find(|(suffix, _)| one.left.log.contains(*suffix));
    let Some((_, old)) = old else { return Vec::new() };
    let mut argvs = Vec::new();
    if old == "wal" && site.wal_is_there {
        argvs.push(vec!["mkdir".to_owned(), path("replaced").display().to_string()]);
        argvs.push(move_files_command(wal, &path("replaced")));
    }
    argvs.extend([
        move_files_command(&path(old), wal),
        vec!["rmdir".to_owned(), path(old).display().to_string()],
    ]);
    argvs
}

fn put_back_commands(path: &Path, run: &str, is_taken: bool) -> Vec<Vec<String>> {
    let rename = |from: &Path, to: &Path| {
        ["mv", "-nT", &from.display().to_string(), &to.display().to_string()].map(str::to_owned).to_vec()
    };
    let old = run_path(path, run, "");
    let away = is_taken.then(|| rename(path, &run_path(path, run, "replaced")));
    away.into_iter().chain([rename(&old, path)]).collect()
}

fn touch_command(path: &Path) -> Vec<String> {
    vec!["touch".to_owned(), path.display().to_string()]
}

/// The commands as one line to type, through ssh where that is another machine.
fn to_command_line(site: &Site, argvs: &[Vec<String>]) -> String {
    let line: Vec<String> = argvs.iter().map(|argv| shell_join(argv)).collect();
    match &site.spec {
        HostSpec::Local | HostSpec::Container(_) => line.join(" && "),
        HostSpec::Ssh(destination) => shell_join(&["ssh".to_owned(), destination.clone(), line.join(" && ")]),
        HostSpec::SshSudo(destination) => {
            shell_join(&["ssh".to_owned(), destination.clone(), format!("sudo {}", line.join(" && sudo "))])
        }
    }
}
