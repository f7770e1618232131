//! `quorate inspect` on files of ZooKeeper: damage first, then what a start makes of them, then the tree.

use super::Page;
use super::files::{MAX_ROWS, write_stored_damages, write_verdict};
use super::text::escape;
use crate::facts::{
    ZookeeperFileState, ZookeeperFiles, ZookeeperLargeItem, ZookeeperLogFile, ZookeeperReplay,
    ZookeeperSnapshotFile, ZookeeperTree,
};
use crate::offline::zookeeper::ZookeeperLogLine;
use crate::value::{format_bytes, format_count};
use anstyle::AnsiColor;

/// Writes what the files hold.
pub(super) fn write_zookeeper_files(files: &ZookeeperFiles, page: &mut Page) {
    let about = files.myid.as_ref().map_or_else(String::new, |id| format!(" of server {id}"));
    let title = format!("{}  {}{}", escape(&files.path), files.kind.name(), escape(&about));
    page.paragraph(&title);
    write_troubles(files, page);
    if let Some(start) = &files.start {
        write_start(start, files, page);
    }
    write_snapshots(&files.snapshots, page);
    write_logs(&files.logs, page);
    if let Some(tree) = &files.tree {
        write_tree(tree, files.describe_unread_nodes().is_none(), page);
    }
}

/// The line above those of [`write_zookeeper_log_line`].
pub fn write_zookeeper_log_header(page: &mut Page) {
    writeln!(page, "{:<18} {:<20} {:<18} TRANSACTION", "ZXID", "TIME", "SESSION");
}

/// A line of `--log`: columns of fixed width, because lines are written while the log is read.
pub fn write_zookeeper_log_line(line: &ZookeeperLogLine, page: &mut Page) {
    let time = line.time.as_deref().unwrap_or("-");
    writeln!(page, "{:<18} {time:<20} {:<18} {}", line.zxid, line.session, escape(&line.says));
}

fn write_troubles(files: &ZookeeperFiles, page: &mut Page) {
    let count = files.damages.len() as u64 + files.more_damages;
    if files.has_only_wrong_settings() {
        page.hanging("DOES NOT START", AnsiColor::Red, "the data is undamaged, but the settings are wrong");
    } else if files.is_repairable() {
        page.hanging(
            "UNDECIDED",
            AnsiColor::Magenta,
            "the data is undamaged, but a server may load it wrongly",
        );
    } else {
        write_verdict(files.verdict, count, "everything that was read is undamaged", page);
        write_stored_damages(&files.damages, files.more_damages, page);
    }
    for note in &files.notes {
        page.hanging("  note", AnsiColor::Cyan, &escape(note));
    }
}

fn write_start(start: &ZookeeperReplay, files: &ZookeeperFiles, page: &mut Page) {
    page.heading("When a server starts with these files");
    let starts = match (start.refusals.is_empty(), &files.config) {
        (false, _) => "no",
        _ if start.risks.missing_acls > 0 || start.risks.unknown.is_some() => "unknown: see the notes above",
        (true, Some(_)) => "yes",
        (true, None) => "yes, as far as these files show (inspect its zoo.cfg to check that too)",
    };
    let refusals = start.refusals.iter().chain(&start.version_refusals).map(ToString::to_string);
    page.fact("starts", &Vec::from_iter([starts.to_owned()].into_iter().chain(refusals)).join("; "));
    let nothing =
        if start.starts_empty { "no snapshot: it starts with an empty tree" } else { "no snapshot" };
    page.fact("loads", start.snapshot.as_deref().unwrap_or(nothing));
    if !start.passed_over.is_empty() {
        let text = format!("{}, with only a warning in its log", start.passed_over.join(", "));
        page.fact("skips", &text);
    }
    let replays = match &start.first_log {
        Some(log) => format!("{}, starting with {log}", format_count(start.transactions, "transaction")),
        None => "no log".to_owned(),
    };
    page.fact("replays", &replays);
    page.fact("ends with", &format_zxid(&start.last_zxid));
    let missing = start.missing.len() as u64 + start.more_missing;
    let text = match (missing, start.log_seen) {
        (0, _) if start.starts_empty => "all data in these files".to_owned(),
        (0, _) if !start.refusals.is_empty() => "unknown: it does not start".to_owned(),
        (0, _) if !start.risks.is_empty() => "unknown: see the notes above".to_owned(),
        (0, _) if start.replaced_log.is_some() => {
            "the nodes of an earlier tree: see the notes above".to_owned()
        }
        (0, true) => "nothing: no transaction is missing".to_owned(),
        (0, false) => "unknown: no transaction log found".to_owned(),
        (1, _) => "transactions in 1 place".to_owned(),
        (places, _) => format!("transactions in {places} places"),
    };
    page.fact("loses", &text);
    if let Some(epochs) = &files.epochs {
        let number = |epoch: Option<u64>| epoch.map_or_else(|| "unknown".to_owned(), |n| n.to_string());
        let mut text = format!("accepted {}, current {}", number(epochs.accepted), number(epochs.current));
        if let Some(tmp) = epochs.current_tmp {
            text.push_str(&format!(", currentEpoch.tmp {tmp}"));
        }
        if epochs.updating {
            text.push_str(", updatingEpoch exists");
        }
        page.fact("epochs", &text);
    }
}

/// `0x100000005` with what is in it.
fn format_zxid(text: &str) -> String {
    let number = text.strip_prefix("0x").and_then(|hex| u64::from_str_radix(hex, 16).ok());
    match number {
        Some(number) => format!("{text} (epoch {}, transaction {})", number >> 32, number & 0xffff_ffff),
        None => text.to_owned(),
    }
}

fn format_state(state: ZookeeperFileState) -> &'static str {
    match state {
        ZookeeperFileState::Whole => "ok",
        ZookeeperFileState::Damaged => "DAMAGED",
        ZookeeperFileState::NotRead => "not read",
    }
}

fn write_snapshots(all: &[ZookeeperSnapshotFile], page: &mut Page) {
    let shown = page.visible_rows(all.len(), MAX_ROWS);
    let row = |one: &ZookeeperSnapshotFile| {
        let blocks = match (one.has_digest, one.has_last_zxid) {
            (Some(true), Some(true)) => "digest, last zxid",
            (Some(true), Some(false)) => "digest",
            (Some(false), Some(true)) => "last zxid",
            (Some(false), Some(false)) => "none",
            _ => "-",
        };
        let cells = [
            escape(&one.file),
            format_state(one.state).to_owned(),
            one.nodes.to_string(),
            format_bytes(one.size_bytes),
            one.written_at.clone().unwrap_or_else(|| "-".to_owned()),
            blocks.to_owned(),
        ];
        cells.to_vec()
    };
    let rows: Vec<Vec<String>> = all[..shown].iter().map(row).collect();
    let header = ["SNAPSHOT", "STATE", "NODES", "SIZE", "WRITTEN", "TRAILER"];
    page.table(&header, &rows, &["SNAPSHOT", "TRAILER"]);
    page.more_rows(all.len() - shown, "snapshots");
}

/// The newest logs, because a start ends with the last one.
fn write_logs(all: &[ZookeeperLogFile], page: &mut Page) {
    let skipped = all.len() - page.visible_rows(all.len(), MAX_ROWS);
    let row = |one: &ZookeeperLogFile| {
        let or_none = |zxid: &Option<String>| zxid.clone().unwrap_or_else(|| "-".to_owned());
        let cells = [
            escape(&one.file),
            format_state(one.state).to_owned(),
            one.transactions.to_string(),
            or_none(&one.first_zxid),
            or_none(&one.last_zxid),
            format_bytes(one.used_bytes),
        ];
        cells.to_vec()
    };
    let rows: Vec<Vec<String>> = all[skipped..].iter().map(row).collect();
    page.table(&["LOG", "STATE", "TXNS", "FIRST", "LAST", "USED"], &rows, &["LOG"]);
    page.more_rows(skipped, "older logs");
}

fn write_tree(tree: &ZookeeperTree, whole: bool, page: &mut Page) {
    let extent = if whole { "" } else { ", as far as it was read" };
    page.heading(&format!("Tree of {}{extent}", escape(&tree.file)));
    let mut nodes = vec![format!("{} of {}", tree.nodes, format_bytes(tree.bytes))];
    let kinds =
        [(tree.ephemerals, "ephemeral"), (tree.containers, "container"), (tree.ttl_nodes, "with a TTL")];
    nodes.extend(kinds.iter().filter(|(count, _)| *count > 0).map(|(count, kind)| format!("{count} {kind}")));
    page.fact("nodes", &nodes.join(", "));
    let timeouts = match (tree.shortest_timeout_ms, tree.longest_timeout_ms) {
        (Some(low), Some(high)) if low == high => format!(", timeout {low} ms"),
        (Some(low), Some(high)) => format!(", timeouts {low} to {high} ms"),
        _ => String::new(),
    };
    page.fact("sessions", &format!("{}{timeouts}", tree.sessions));
    let lists = if tree.acls == 1 { "list" } else { "lists" };
    page.fact("acls", &format!("{} {lists} other than world:anyone with all permissions", tree.acls));
    if whole {
        page.fact("digest", &format!("{} (version 2)", tree.digest));
    }
    for (at, line) in tree.config.iter().enumerate() {
        page.fact(if at == 0 { "config" } else { "" }, line);
    }
    write_large_items("biggest", &tree.biggest_values, |_| String::new(), page);
    write_large_items("children", &tree.longest_lists, |list| format!(" for {}", list.count), page);
    write_large_items(
        "ephemerals",
        &tree.biggest_sessions,
        |session| format!(" for {}", session.count),
        page,
    );
    write_subtrees(tree, page);
}

fn write_large_items(
    name: &str,
    all: &[ZookeeperLargeItem],
    more: impl Fn(&ZookeeperLargeItem) -> String,
    page: &mut Page,
) {
    let shown = page.visible_rows(all.len(), 3);
    for (at, one) in all[..shown].iter().enumerate() {
        let text = format!("{} {}{}", one.name, format_bytes(one.bytes), more(one));
        page.fact(if at == 0 { name } else { "" }, &text);
    }
}

fn write_subtrees(tree: &ZookeeperTree, page: &mut Page) {
    let mut all: Vec<_> = tree.prefixes.iter().collect();
    all.sort_by_key(|(_, prefix)| std::cmp::Reverse(prefix.bytes));
    let shown = page.visible_rows(all.len(), MAX_ROWS);
    let rows = all[..shown].iter().map(|(name, prefix)| {
        let cells = [
            escape(name),
            prefix.nodes.to_string(),
            format_bytes(prefix.bytes),
            prefix.ephemerals.to_string(),
            prefix.readable.to_string(),
            prefix.writable.to_string(),
        ];
        cells.to_vec()
    });
    let rows: Vec<Vec<String>> = rows.collect();
    let header = ["SUBTREE", "NODES", "BYTES", "EPHEMERAL", "ANYONE READS", "ANYONE WRITES"];
    page.table(&header, &rows, &["SUBTREE"]);
    page.more_rows(all.len() - shown, "subtrees");
}

#[cfg(test)]
mod tests {
    use super::super::Style;
    use super::*;
    use crate::facts::{StartRefusal, ZookeeperFileState, ZookeeperSnapshotFile};

    fn render_text(files: &ZookeeperFiles) -> String {
        let style = Style { color: false, width: Some(80), verbose: false };
        Page::draw_text(style, |page| write_zookeeper_files(files, page))
    }

    #[test]
    fn a_damaged_snapshot_shows_only_what_was_read() {
        let of = |state| {
            let file = "snapshot.8e".to_owned();
            let snapshot = ZookeeperSnapshotFile { file: file.clone(), state, ..Default::default() };
            let tree = ZookeeperTree { file, digest: "1cbce66db0".into(), ..Default::default() };
            render_text(&ZookeeperFiles { snapshots: vec![snapshot], tree: Some(tree), ..Default::default() })
        };
        let damaged = of(ZookeeperFileState::Damaged);
        assert!(damaged.contains("as far as it was read") && !damaged.contains("1cbce66db0"), "{damaged}");
        let whole = of(ZookeeperFileState::Whole);
        assert!(!whole.contains("as far as it was read") && whole.contains("1cbce66db0"), "{whole}");
    }

    #[test]
    fn losses_are_unknown_when_a_start_fails() {
        let of = |refused: bool, starts_empty| {
            let refusals =
                Vec::from_iter(refused.then(|| StartRefusal::new("snapshots", "none can be loaded")));
            let start = ZookeeperReplay { refusals, starts_empty, log_seen: true, ..Default::default() };
            render_text(&ZookeeperFiles { start: Some(start), ..Default::default() })
        };
        assert!(of(false, false).contains("nothing: no transaction is missing"));
        assert!(of(true, false).contains("unknown: it does not start"));
        assert!(of(false, true).contains("all data in these files"));
    }
}
