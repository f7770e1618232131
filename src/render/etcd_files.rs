//! Files of etcd, for people: damage first, then members, log, keys and other content.

use super::Page;
use super::files::{FilesDetail, MAX_ROWS, write_damages, write_verdict};
use super::text::{escape, wrap};
use crate::facts::{
    EtcdDatabase, EtcdFiles, EtcdFilesKind, EtcdLog, EtcdPrefix, EtcdStoredMember, IndexSpan, LogEntry,
    LoggedMembershipChange, NoteSeverity, ResourceStorage, StoredDigest,
};
use crate::value::{format_bytes, format_count};
use anstyle::AnsiColor;

pub(super) fn write_etcd_files(files: &EtcdFiles, detail: FilesDetail, page: &mut Page) {
    write_title(files, page);
    let sound = match files.database.as_ref().map(|database| &database.digest) {
        Some(Some(StoredDigest::Absent)) if files.kind == EtcdFilesKind::Database => {
            "pages and records are undamaged; without a digest, a changed byte inside a value cannot be detected"
        }
        _ => "everything was read and is undamaged",
    };
    write_verdict(files.verdict(), files.damage.len() as u64 + files.damage_more, sound, page);
    write_troubles(files, page);
    if let Some(holder) = &files.holder {
        let name = holder.command.clone().unwrap_or_else(|| "a process".to_owned());
        let pid = holder.pid.map_or_else(String::new, |pid| format!(" (pid {pid})"));
        writeln!(page);
        page.fact("in use by", &format!("{name}{pid}: the files can change"));
    }
    for link in &files.links {
        page.fact("link", link);
    }
    if detail == FilesDetail::Full {
        write_members(files, page);
        write_membership_changes(files, page);
    }
    if let Some(log) = &files.log {
        write_log(log, detail, page);
    }
    if let Some(database) = &files.database {
        write_database(database, files, page);
        if detail == FilesDetail::Full {
            write_prefixes(database, page);
        }
        write_other_content(database, files, page);
        if detail == FilesDetail::Full {
            write_resources(database, page);
        }
    }
}

fn write_title(files: &EtcdFiles, page: &mut Page) {
    let mut about = files.kind.name().to_owned();
    if let Some(identity) = &files.identity {
        let name = files.name.as_ref().map_or_else(String::new, |name| format!(" {name}"));
        about.push_str(&format!(" of member{name} ({}) of cluster {}", identity.member, identity.cluster));
    }
    if let Some(manifest) = &files.manifest {
        about.push_str(&format!(" of cluster {}, saved {}", manifest.cluster_id, manifest.taken_at));
    }
    page.paragraph(&format!("{}  {}", escape(&files.path), escape(&about)));
}

/// Damage, unread data, warnings, notes: in this order.
fn write_troubles(files: &EtcdFiles, page: &mut Page) {
    let damages = files.damage.iter().map(|damage| match damage.file == files.path {
        true => format!("{}: {}", damage.place, damage.what),
        false => format!("{}, {}: {}", damage.file, damage.place, damage.what),
    });
    write_damages(damages, files.damage_more, page);
    for gap in &files.gaps {
        let text = format!("{} could not be read: {}", gap.what, gap.why);
        page.hanging("  unread", AnsiColor::Magenta, &escape(&text));
    }
    for note in &files.notes {
        let (word, color) = match note.weight {
            NoteSeverity::Warning => ("  warning", AnsiColor::Yellow),
            NoteSeverity::Info => ("  note", AnsiColor::Cyan),
        };
        page.hanging(word, color, &escape(&note.says));
    }
}

fn write_members(files: &EtcdFiles, page: &mut Page) {
    let membership = &files.membership;
    if !membership.members.is_empty() {
        let own = files.identity.as_ref().map(|identity| &identity.member);
        let row = |member: &EtcdStoredMember| {
            let name = if member.name.is_empty() { "(never started)" } else { &member.name };
            let this = if Some(&member.id) == own { " *" } else { "" };
            vec![
                escape(&format!("{name}{this}")),
                member.id.clone(),
                if member.voter { "voter" } else { "learner" }.to_owned(),
                escape(&member.peer_urls.join(", ")),
            ]
        };
        let rows: Vec<Vec<String>> = membership.members.iter().map(row).collect();
        page.table(&["MEMBER", "ID", "ROLE", "PEER URL"], &rows, &["MEMBER", "PEER URL"]);
    } else if let Some(raft) = &membership.raft {
        page.heading("Members");
        page.fact("voters", &raft.voters.join(", "));
        page.fact("learners", &raft.learners.join(", "));
    }
    if !membership.removed.is_empty() {
        page.fact("removed", &membership.removed.join(", "));
    }
}

fn write_membership_changes(files: &EtcdFiles, page: &mut Page) {
    let history = &files.membership.history;
    if history.is_empty() {
        return;
    }
    let row = |change: &LoggedMembershipChange| {
        let name = change.name.as_ref().map_or_else(String::new, |name| format!(" {name}"));
        let what = format!("{} {}{name} {}", change.change, change.member, change.peer_urls.join(", "));
        let index = change.index.to_string();
        let term = change.term.to_string();
        vec![index, term, change.mark.name().to_owned(), escape(what.trim_end())]
    };
    let skip = history.len() - page.visible_rows(history.len(), MAX_ROWS);
    let rows: Vec<Vec<String>> = history[skip..].iter().map(row).collect();
    page.table(&["INDEX", "TERM", "STATE", "MEMBERSHIP CHANGE"], &rows, &["MEMBERSHIP CHANGE"]);
    let more = skip as u64 + files.membership.history_more;
    if more > 0 {
        writeln!(page, "  {more} changes are not shown; --log --type conf-change lists all");
    }
}

fn write_log(log: &EtcdLog, detail: FilesDetail, page: &mut Page) {
    page.heading("Log");
    let last =
        log.last.map_or_else(|| "none".to_owned(), |last| format!("{} of term {}", last.index, last.term));
    page.fact("last entry", &last);
    page.fact("commit", &format!("{} in term {}", log.commit, log.term));
    let first = log.first.map_or_else(String::new, |first| format!(", the first is {first}"));
    let files = format_count(log.files, "file");
    page.fact("entries", &format!("{}{first}, in {files} of {}", log.entries, format_bytes(log.bytes)));
    if let Some(torn) = &log.torn {
        page.fact("torn end", torn);
    }
    for (name, span) in [("not applied", log.tail.committed), ("uncertain", log.tail.uncertain)] {
        if let Some(span) = span {
            page.fact(name, &format_span(span));
        }
    }
    if !log.tail.entries.is_empty() && detail == FilesDetail::Full {
        write_entries(&log.tail.entries, log.tail.more, page);
    }
}

/// Entries that are not in the database; only the first ones without `--verbose`.
fn write_entries(entries: &[LogEntry], more: u64, page: &mut Page) {
    let row = |entry: &LogEntry| {
        let index = entry.index.to_string();
        let term = entry.term.to_string();
        vec![index, term, entry.mark.name().to_owned(), escape(&entry.says)]
    };
    let shown = page.visible_rows(entries.len(), MAX_ROWS);
    let rows: Vec<Vec<String>> = entries[..shown].iter().map(row).collect();
    page.table(&["INDEX", "TERM", "STATE", "OPERATION"], &rows, &["OPERATION"]);
    let rest = (entries.len() - shown) as u64 + more;
    if let (true, Some(next)) = (rest > 0, entries.get(shown).or(entries.last())) {
        writeln!(page, "and {rest} more; --log --from-index {} lists them", next.index);
    }
}

/// The line above those of [`write_log_line`].
pub fn write_log_header(page: &mut Page) {
    writeln!(page, "{:>10} {:>6}  {:<11} OPERATION", "INDEX", "TERM", "STATE")
}

/// A line of `--log`: columns of fixed width, because lines are written while the log is read.
pub fn write_log_line(entry: &LogEntry, page: &mut Page) {
    let head = format!("{:>10} {:>6}  {:<11}", entry.index, entry.term, entry.mark.name());
    let width = page.style.width.map(|width| width.saturating_sub(31).max(20));
    let mut lines: Vec<String> = wrap(&escape(&entry.says), width);
    let values = entry.keys.iter().filter_map(|key| key.value.as_ref().map(|value| (key, value)));
    for (key, value) in values {
        lines.extend(wrap(&format!("{} = {}", escape(&key.key), escape(value)), width));
    }
    for (at, line) in lines.iter().enumerate() {
        let head = if at == 0 { head.as_str() } else { "" };
        writeln!(page, "{head:<30} {line}");
    }
}

fn write_database(database: &EtcdDatabase, files: &EtcdFiles, page: &mut Page) {
    page.heading("Database");
    let compacted = database.compacted.map_or_else(String::new, |at| format!(", compacted up to {at}"));
    let at_least = if database.is_complete("key") { "" } else { "at least " };
    page.fact("revision", &format!("{at_least}{}{compacted}", database.revision));
    let index = database.consistent_index.map_or_else(|| "missing".to_owned(), |index| index.to_string());
    let term = database.term.map_or_else(String::new, |term| format!(" of term {term}"));
    page.fact("applied", &format!("{index}{term}"));
    let keys = format!(
        "{at_least}{} in {}, with {}",
        database.keys,
        format_count(database.rows, "revision"),
        format_count(database.tombstones, "deletion")
    );
    page.fact("keys", &keys);
    let used = format_bytes(database.used_bytes);
    page.fact("size", &format!("{}, of which {used} is used", format_bytes(database.file_bytes)));
    if files.kind != EtcdFilesKind::DataDirectory {
        let digest = match &database.digest {
            Some(StoredDigest::Matches { .. }) => "matches the content",
            Some(StoredDigest::Differs { .. }) => "does not match the content",
            Some(StoredDigest::Absent) => COPIED_DATABASE,
            None => "not checked, because a server is writing to the file",
        };
        page.fact("digest", digest);
        let hash = database.status_hash;
        page.fact("hash", &format!("{hash:x} ({hash}), as `etcdutl snapshot status` prints it"));
    }
    if let Some(sha256) = database.sha256.as_ref().filter(|_| page.style.verbose) {
        page.fact("sha256", sha256);
    }
}

const COPIED_DATABASE: &str = "absent: this is a database copied from a data directory, not a saved snapshot. `quorate \
    recover run --snapshot` accepts it; etcdutl restores it only with --skip-hash-check. Entries that were only in the \
    server's log are missing. If the server was running while it was copied, it can contain data of two moments";

fn write_prefixes(database: &EtcdDatabase, page: &mut Page) {
    let mut all: Vec<(&String, &EtcdPrefix)> = database.prefixes.iter().collect();
    if all.is_empty() {
        return;
    }
    all.sort_by_key(|(_, prefix)| std::cmp::Reverse(prefix.row_bytes));
    let row = |(name, prefix): &(&String, &EtcdPrefix)| {
        vec![
            if name.is_empty() { "(no prefix)".to_owned() } else { escape(name) },
            prefix.keys.to_string(),
            format_bytes(prefix.bytes),
            prefix.rows.to_string(),
            format_bytes(prefix.row_bytes),
        ]
    };
    let shown = page.visible_rows(all.len(), MAX_ROWS);
    let rows: Vec<Vec<String>> = all[..shown].iter().map(row).collect();
    page.table(&["PREFIX", "KEYS", "BYTES", "REVISIONS", "REVISION BYTES"], &rows, &["PREFIX"]);
    page.more_rows(all.len() - shown, "prefixes");
}

/// Data that a restored cluster has besides the keys.
fn write_other_content(database: &EtcdDatabase, files: &EtcdFiles, page: &mut Page) {
    page.heading("Also in this file");
    let alarms = database.alarms.iter();
    let alarms =
        alarms.map(|alarm| format!("{} of member {}", alarm.alarm, files.member_label(&alarm.member)));
    let known = |buckets: &[&str], text: String| match buckets.iter().all(|name| database.is_complete(name)) {
        true => text,
        false => "unknown, because this part is damaged".to_owned(),
    };
    page.fact("alarms", &known(&["alarm"], join_or_none(alarms.collect())));
    let users = database.auth.users.iter().map(|(name, roles)| format!("{name} ({})", roles.join(", ")));
    let state = if database.auth.enabled == Some(true) { "on" } else { "off" };
    let auth = format!("{state}; users: {}", join_or_none(users.collect()));
    page.fact("auth", &known(&["auth", "authUsers"], auth));
    let lost = match database.keys_without_lease {
        0 => String::new(),
        keys => format!("; {} with a lease that does not exist", format_count(keys, "key")),
    };
    page.fact("leases", &known(&["lease"], format!("{}{lost}", database.leases)));
    let versions = [("cluster", &database.cluster_version), ("storage", &database.storage_version)];
    let versions =
        versions.iter().filter_map(|(name, version)| Some(format!("{name} {}", version.as_ref()?)));
    page.fact("versions", &known(&["cluster", "meta"], join_or_none(versions.collect())));
    if !database.startable_by.is_empty() {
        let directory = files.kind == EtcdFilesKind::DataDirectory;
        let name = if directory { "starts with" } else { "restore by" };
        page.fact(name, &format!("etcd {}", database.startable_by.join(", ")));
    }
    if let Some(target) = &database.downgrade {
        page.fact("downgrade", &format!("in progress to {target}"));
    }
    if !database.kubernetes.is_empty() {
        let plaintext = database.kubernetes.get("secrets").map_or(0, |secrets| secrets.plaintext);
        let keys = join_or_none(database.encryption_keys().into_iter().map(str::to_owned).collect());
        let text = format!(
            "required encryption keys: {keys}; secrets in plaintext, including old revisions: {plaintext}"
        );
        page.fact("kubernetes", &text);
    }
    if !files.leftovers.is_empty() {
        page.fact("files", &files.leftovers.join(", "));
    }
}

fn write_resources(database: &EtcdDatabase, page: &mut Page) {
    if database.kubernetes.is_empty() {
        return;
    }
    let row = |(name, resource): (&String, &ResourceStorage)| {
        let keys: Vec<String> =
            resource.encrypted.iter().map(|(key, count)| format!("{key}: {count}")).collect();
        let values = resource.looked_at.to_string();
        let plaintext = resource.plaintext.to_string();
        vec![escape(name), values, plaintext, escape(&keys.join(", "))]
    };
    let rows: Vec<Vec<String>> = database.kubernetes.iter().map(row).collect();
    page.table(&["RESOURCE", "VALUES", "PLAINTEXT", "ENCRYPTED"], &rows, &["RESOURCE", "ENCRYPTED"]);
}

fn join_or_none(parts: Vec<String>) -> String {
    if parts.is_empty() { "none".to_owned() } else { parts.join(", ") }
}

pub(super) fn format_span(span: IndexSpan) -> String {
    match span.count() {
        1 => format!("entry {}", span.first),
        count => format!("{count} entries, {} to {}", span.first, span.last),
    }
}
