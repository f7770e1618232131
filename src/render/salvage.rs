//! The result of a salvage, for people: what is lost first, then what to type.

use super::Page;
use super::files::MAX_ROWS;
use super::text::escape;
use crate::advice::ACCEPT;
use crate::facts::{BackendKind, DoubtfulKey, KeyDoubt};
use crate::hazard::HazardName;
use crate::offline::format_position;
use crate::quote::command_line;
use crate::snapshot::salvage::{SalvageReport, describe_doubt, describe_loss, describe_proof};
use crate::value::{format_bytes, format_count};
use anstyle::AnsiColor;
use std::collections::BTreeMap;

/// Keys of one reason that a terminal shows.
const MAX_SHOWN_KEYS: usize = 5;

pub struct SalvageNextSteps {
    /// The cluster's name in the config file.
    pub cluster: Option<String>,
    /// Whether the files are of a server of this machine that `recover` finds by itself.
    pub is_found_here: bool,
    /// The file with all doubtful keys.
    pub list: Option<String>,
    pub lists_all: bool,
    /// The command that leaves out unconfirmed entries.
    pub confirmed_only: Option<String>,
}

pub fn write_salvage(report: &SalvageReport, next: &SalvageNextSteps, page: &mut Page) {
    let content = &report.manifest.content;
    page.paragraph(&escape(&format!(
        "{}  {} snapshot, {}: {}",
        report.path,
        content.backend.name(),
        format_bytes(content.size_bytes),
        content.describe_position()
    )));
    match report.complete {
        true => page.hanging("COMPLETE", AnsiColor::Green, "the files prove all of it"),
        false => page.hanging(
            "INCOMPLETE",
            AnsiColor::Yellow,
            "the snapshot is usable, but not all of it is proven",
        ),
    }
    if let Some(proof) = describe_proof(&report.proven) {
        page.hanging("  proven", AnsiColor::Green, &proof);
    }
    for sentence in describe_loss(&report.loss, content) {
        page.hanging("  loss  ", AnsiColor::Yellow, &escape(&sentence));
    }
    write_keys(report, next, page);
    writeln!(page);
    report.notes.iter().for_each(|note| page.field("note", note));
    page.field("note", &format!("A salvage cannot notice: {}.", report.cannot_know.join("; ")));
    if let Some(backup) = &report.newest_backup {
        let comparison = match backup.revision {
            Some(revision) if revision >= content.revision => {
                "It is at least as new as this snapshot, so prefer it".to_owned()
            }
            Some(revision) => {
                let [its, own] = [revision, content.revision].map(|at| format_position(content.backend, at));
                format!("It ends earlier: at {its}, and this snapshot at {own}")
            }
            None => "It has no manifest".to_owned(),
        };
        let diff = command_line("quorate snapshot diff", &[&backup.path, &report.path]);
        page.field(
            "backup",
            &format!("The newest is from {}. {comparison}. To compare them: `{diff}`", backup.taken_at),
        );
    }
    if let Some(command) = next.confirmed_only.as_ref().filter(|_| report.loss.unconfirmed.is_some()) {
        let why =
            "A client may have got a timeout for those writes, or a confirmation. For the state before them";
        page.field("or", &format!("{why}: `{command}`"));
    }
    let recover =
        command_line("quorate recover run", &next.cluster.as_deref().into_iter().collect::<Vec<_>>());
    // The loss stands right above it.
    let accept =
        if report.complete { String::new() } else { format!(" {ACCEPT}={}", HazardName::IncompleteBackup) };
    page.field("next", &format!("`{recover} {}{accept}`", command_line("--snapshot", &[&report.path])));
    let by_hand = match content.backend {
        BackendKind::Etcd => "restore it like any snapshot, with `etcdutl snapshot restore`",
        BackendKind::Zookeeper => {
            "move the server's version-2 directories away, and copy that of the snapshot into dataDir"
        }
        BackendKind::Consul => "start an empty server, and run `consul snapshot restore`",
        BackendKind::Vault => {
            "initialise an empty server, run `vault operator raft snapshot restore -force`, restart the server, and unseal it with \
             the old keys"
        }
    };
    if next.cluster.is_none() && !next.is_found_here {
        let needs = "That needs a config file with the host, data_dir and service of each member";
        page.field("", &format!("{needs}. Without one, {by_hand}."));
    }
}

fn write_keys(report: &SalvageReport, next: &SalvageNextSteps, page: &mut Page) {
    let lists_all = next.lists_all || page.style.verbose;
    let rows = report.kubernetes.iter().take(if lists_all { usize::MAX } else { MAX_ROWS }).map(|one| {
        vec![escape(&one.kind), escape(one.namespace.as_deref().unwrap_or("-")), one.objects.to_string()]
    });
    let rows: Vec<Vec<String>> = rows.collect();
    page.table(&["KIND", "NAMESPACE", "DOUBTFUL"], &rows, &["KIND", "NAMESPACE"]);
    let mut hidden = report.kubernetes.len() - rows.len();
    let mut groups: BTreeMap<KeyDoubt, Vec<&DoubtfulKey>> = BTreeMap::new();
    report.loss.keys.iter().for_each(|key| groups.entry(key.why).or_default().push(key));
    for (doubt, keys) in groups {
        writeln!(page);
        page.paragraph(&format!("{} {}:", format_count(keys.len(), "key"), describe_doubt(doubt)));
        let shown = if lists_all { keys.len() } else { keys.len().min(MAX_SHOWN_KEYS) };
        for key in &keys[..shown] {
            let state = if key.in_snapshot == Some(false) { "  (not in the snapshot)" } else { "" };
            writeln!(page, "  {}{state}", escape(&key.key));
        }
        if shown < keys.len() {
            writeln!(page, "  and {} more", keys.len() - shown);
            hidden += 1;
        }
    }
    if let Some(list) = next.list.as_ref().filter(|_| hidden > 0) {
        page.paragraph(&format!("All of them are in {}.", escape(list)));
    }
}
