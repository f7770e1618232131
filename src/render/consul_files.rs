//! `quorate inspect` on files of Consul, for people: damage first, then the snapshot, what goes with it, and the log.

use super::Page;
use super::files::{MAX_ROWS, write_remarks, write_stored_damages, write_verdict};
use super::text::escape;
use crate::facts::{
    ConsulChecksum, ConsulDataDir, ConsulFiles, ConsulLog, ConsulRaftSnapshot, ConsulSecrets, ConsulSnapshot,
    ConsulVaultStorage, FilesVerdict,
};
use crate::value::{AgeStyle, format_age, format_bytes, format_count};

/// Writes what the files hold.
pub(super) fn write_consul_files(files: &ConsulFiles, page: &mut Page) {
    write_title(files, page);
    write_troubles(files, page);
    // a snapshot that is truncated at its start has no known data
    let known = |snapshot: &&ConsulSnapshot| snapshot.id.is_some() || snapshot.state_bytes > 0;
    if let Some(snapshot) = files.snapshot.as_ref().filter(known) {
        write_snapshot_details(snapshot, files, page);
        write_records(snapshot, page);
        write_prefixes(snapshot, page);
        write_other_content(snapshot, files.verdict != FilesVerdict::Damaged, page);
    }
    if let Some(dir) = &files.data_dir {
        write_data_dir(dir, files.snapshot.is_some(), page);
    }
}

fn write_title(files: &ConsulFiles, page: &mut Page) {
    let node = files.data_dir.as_ref().and_then(|dir| dir.node_id.as_ref());
    let node = node.map_or_else(String::new, |id| format!(" of node {id}"));
    let line = format!("{}  {}{}", escape(&files.path), files.kind.name(), escape(&node));
    page.paragraph(&line);
    let sound = match files.snapshot.as_ref().map(|snapshot| snapshot.proof) {
        Some(ConsulChecksum::None) => {
            "all records are complete; without a checksum, a changed byte inside a value cannot be detected"
        }
        _ => "everything was read and is undamaged",
    };
    write_verdict(files.verdict, files.damages.len() as u64 + files.more_damages, sound, page);
}

fn write_troubles(files: &ConsulFiles, page: &mut Page) {
    write_stored_damages(&files.damages, files.more_damages, page);
    write_remarks(&files.unread, &files.notes, page);
}

fn write_snapshot_details(snapshot: &ConsulSnapshot, files: &ConsulFiles, page: &mut Page) {
    page.heading("Snapshot");
    let unknown = || "unknown: meta.json is missing".to_owned();
    if files.data_dir.is_some() {
        page.fact("newest", snapshot.id.as_deref().unwrap_or(&snapshot.file));
    } else {
        page.fact("id", &snapshot.id.clone().unwrap_or_else(unknown));
    }
    let age = snapshot
        .age_seconds
        .map_or_else(String::new, |age| format!(", {}", format_age(age, AgeStyle::Sentence)));
    let taken = snapshot.taken_at.as_ref().map(|taken| format!("{taken}{age}"));
    page.fact("taken", &taken.unwrap_or_else(unknown));
    let index = snapshot.index.zip(snapshot.term).map(|(index, term)| format!("{index} of term {term}"));
    page.fact("raft index", &index.unwrap_or_else(unknown));
    let proof = match snapshot.proof {
        ConsulChecksum::Sha256 => "verified with SHA-256",
        ConsulChecksum::Crc64 => "verified with CRC-64",
        ConsulChecksum::None => "without a checksum",
    };
    page.fact("state", &format!("{}, {proof}", format_bytes(snapshot.state_bytes)));
    if page.style.verbose {
        page.fact("sha256", &snapshot.sha256);
    }
    let catalog = snapshot.catalog;
    let catalog = [
        format_count(catalog.nodes, "node"),
        format_count(catalog.services, "service instance"),
        format_count(catalog.checks, "check"),
    ];
    let least = if files.verdict != FilesVerdict::Damaged { "" } else { "at least " };
    page.fact("catalog", &format!("{least}{}", catalog.join(", ")));
    if let Some(readers) = &snapshot.readers {
        let who = match (readers.others, readers.group) {
            (true, _) => "every user of this machine can read it",
            (false, true) => "its group can read it",
            (false, false) => "only its owner can read it",
        };
        page.fact("mode", &format!("{}: {who}", readers.mode));
    }
    let row = |server: &crate::facts::ConsulStoredServer| {
        let name = server.name.as_deref().unwrap_or("(unknown)");
        let role = if server.voter { "voter" } else { "non-voter" };
        vec![escape(name), escape(&server.id), role.to_owned(), escape(&server.address)]
    };
    let rows: Vec<Vec<String>> = snapshot.servers.iter().map(row).collect();
    page.table(&["SERVER", "ID", "ROLE", "ADDRESS"], &rows, &["SERVER", "ID", "ADDRESS"]);
}

fn write_records(snapshot: &ConsulSnapshot, page: &mut Page) {
    let mut all: Vec<_> = snapshot.records.iter().collect();
    all.sort_by_key(|(_, records)| std::cmp::Reverse(records.bytes));
    let shown = page.visible_rows(all.len(), MAX_ROWS);
    let row = |(name, records): &(&String, &crate::facts::ConsulRecords)| {
        vec![(*name).clone(), records.count.to_string(), format_bytes(records.bytes)]
    };
    let rows: Vec<Vec<String>> = all[..shown].iter().map(row).collect();
    page.table(&["RECORDS", "COUNT", "BYTES"], &rows, &["RECORDS"]);
    page.more_rows(all.len() - shown, "kinds");
}

fn write_prefixes(snapshot: &ConsulSnapshot, page: &mut Page) {
    let mut all: Vec<_> = snapshot.keys.prefixes.iter().collect();
    all.sort_by_key(|(_, amount)| std::cmp::Reverse(amount.bytes));
    let shown = page.visible_rows(all.len(), MAX_ROWS);
    let row = |(name, amount): &(&String, &crate::facts::ConsulPrefix)| {
        vec![escape(name), amount.count.to_string(), format_bytes(amount.bytes)]
    };
    let rows: Vec<Vec<String>> = all[..shown].iter().map(row).collect();
    page.table(&["PREFIX", "KEYS", "BYTES"], &rows, &["PREFIX"]);
    page.more_rows(all.len() - shown, "prefixes");
}

/// Data other than keys and services that the file contains and a restore brings back. If the file is not `whole`, it
/// may contain more than was seen.
fn write_other_content(snapshot: &ConsulSnapshot, whole: bool, page: &mut Page) {
    let (title, no_ca, no_secret) = match whole {
        true => ("Also in this file", "not configured", "none found"),
        false => (
            "Also in this file, as far as it was read",
            "none in the part that was read",
            "none in the part that was read",
        ),
    };
    page.heading(title);
    let provider = snapshot.mesh_ca.provider.as_deref().unwrap_or(no_ca);
    let roots = format_count(snapshot.mesh_ca.roots, "root certificate");
    page.fact("mesh CA", &format!("{provider}, {roots}"));
    let secrets = Some(format_secrets(&snapshot.secrets)).filter(|found| !found.is_empty());
    page.fact("secrets", secrets.as_deref().unwrap_or(no_secret));
    let names = &snapshot.keys.private_key_names;
    if !names.is_empty() {
        let rest = snapshot.keys.private_keys - names.len() as u64;
        let rest = if rest > 0 { format!(" and {rest} more") } else { String::new() };
        page.fact("PEM in KV", &format!("private keys in {}{rest}", names.join(", ")));
    }
    for vault in &snapshot.vaults {
        page.fact("Vault", &format_vault(vault, whole));
    }
    for (name, kinds) in [("Enterprise", &snapshot.enterprise), ("unknown", &snapshot.unknown)] {
        if !kinds.is_empty() {
            let kinds: Vec<String> =
                kinds.iter().map(|(kind, count)| format!("{count} of kind {kind}")).collect();
            page.fact(name, &format!("records: {}", kinds.join(", ")));
        }
    }
}

fn format_secrets(secrets: &ConsulSecrets) -> String {
    let all = [
        (secrets.ca_private_keys, "private key of the mesh CA", "private keys of the mesh CA"),
        (secrets.ca_credentials, "credential for an external CA", "credentials for an external CA"),
        (secrets.acl_tokens, "ACL token", "ACL tokens"),
        (secrets.auth_methods, "credential of an auth method", "credentials of auth methods"),
        (secrets.peering_secrets, "peering secret", "peering secrets"),
    ];
    let management = format!(" ({} with global-management)", secrets.management_tokens);
    let found: Vec<String> = all
        .iter()
        .filter(|(count, ..)| *count > 0)
        .map(|(count, one, several)| {
            let more = if *one == "ACL token" { management.as_str() } else { "" };
            format!("{count} {}{more}", if *count == 1 { one } else { several })
        })
        .collect();
    found.join(", ")
}

fn format_vault(vault: &ConsulVaultStorage, whole: bool) -> String {
    let below = format!("{} below {}", format_count(vault.keys, "key"), vault.prefix);
    match vault.missing.as_slice() {
        [] => format!("{below}, with its keyring and seal configuration"),
        missing if whole => format!("{below}; MISSING: {}", missing.join(", ")),
        unseen => format!("{below}; not in the part that was read: {}", unseen.join(", ")),
    }
}

fn write_data_dir(dir: &ConsulDataDir, has_snapshot: bool, page: &mut Page) {
    if let Some(log) = &dir.log {
        write_log(log, page);
        if has_snapshot {
            write_log_tail(log, page);
        }
    }
    if let Some(last_seen) = &dir.last_seen {
        page.fact("last seen", &format!("{last_seen} (server_metadata.json)"));
    }
    let row = |snapshot: &ConsulRaftSnapshot| {
        let damage = snapshot.damage.as_deref().unwrap_or("ok");
        vec![escape(&snapshot.name), format_bytes(snapshot.bytes), escape(damage)]
    };
    let rows: Vec<Vec<String>> = dir.snapshots.iter().map(row).collect();
    page.table(&["RAFT SNAPSHOT", "BYTES", "STATE"], &rows, &["RAFT SNAPSHOT", "STATE"]);
}

fn write_log(log: &ConsulLog, page: &mut Page) {
    page.heading("Log");
    let text = |number: Option<u64>| number.map_or_else(|| "none".to_owned(), |number| number.to_string());
    if let Some(wal) = &log.wal {
        page.fact("store", &format!("WAL, {}", format_count(wal.segments, "segment")));
    }
    page.fact("term", &text(log.current_term));
    let vote = log.vote.as_ref().zip(log.vote_term);
    let vote = vote.map_or_else(|| "none".to_owned(), |(who, term)| format!("for {who} in term {term}"));
    page.fact("last vote", &vote);
    let term = log.last_term.map_or_else(String::new, |term| format!(" of term {term}"));
    page.fact("last entry", &format!("{}{term}", text(log.last)));
    let first = log.first.map_or_else(String::new, |first| format!(", the first is {first}"));
    page.fact("entries", &format!("{}{first}, in {}", log.entries, format_bytes(log.bytes)));
    for (from, to) in &log.holes {
        let missing = if from == to { format!("{from} is") } else { format!("{from} to {to} are") };
        page.fact("hole", &format!("{missing} missing"));
    }
}

/// What is in the log only.
fn write_log_tail(log: &ConsulLog, page: &mut Page) {
    let kinds: Vec<String> =
        log.behind_by_kind.iter().map(|(kind, count)| format!("{kind} {count}")).collect();
    let kinds = if kinds.is_empty() { String::new() } else { format!(": {}", kinds.join(", ")) };
    page.fact(
        "in log only",
        &format!("{} after the snapshot{kinds}", format_count(log.behind_snapshot, "entry")),
    );
    if log.behind_changes.is_empty() {
        return;
    }
    let shown = page.visible_rows(log.behind_changes.len(), MAX_ROWS);
    let rest = (log.behind_changes.len() - shown) as u64 + log.more_behind_changes;
    let rest = if rest > 0 { format!(" and {rest} more") } else { String::new() };
    page.fact("key changes", &format!("{}{rest}", log.behind_changes[..shown].join(", ")));
}

pub fn write_consul_log_header(page: &mut Page) {
    writeln!(page, "{:>10} {:>6} {:>8}  OPERATION", "INDEX", "TERM", "BYTES")
}

/// Columns of fixed width, because lines are written while the log is read.
pub fn write_consul_log_line(entry: &crate::format::consul::ConsulEntry, page: &mut Page) {
    let changes: Vec<String> =
        entry.changes.iter().map(|change| format!(" {} {}", change.operation, change.key)).collect();
    let name = if entry.changes.first().is_some_and(|change| change.operation == entry.r#type) {
        ""
    } else {
        &entry.r#type
    };
    let says = format!("{name}{}", changes.join(","));
    writeln!(
        page,
        "{:>10} {:>6} {:>8}  {}",
        entry.index,
        entry.term,
        entry.bytes,
        super::escape(says.trim_start())
    );
}

#[cfg(test)]
mod tests {
    use super::super::{Style, text::display_width};
    use super::*;
    use crate::facts::{
        ConsulFilesKind, ConsulPrefix, ConsulRecords, ConsulStoredServer, FileReaders, StoredDamage,
    };

    fn sample_files() -> ConsulFiles {
        let servers = vec![ConsulStoredServer {
            id: "031d976a-1305-6c77-0fe6-afe4a82916cd".into(),
            name: None,
            address: "10.0.0.1:8300".into(),
            voter: true,
        }];
        let records = ConsulRecords { kind: 2, count: 3, bytes: 2048 };
        let prefix = ConsulPrefix { count: 3, bytes: 2048 };
        let mut snapshot = ConsulSnapshot {
            file: "/backups/a.snap".into(),
            id: Some("2-300-1795609836913".into()),
            taken_at: Some("2026-11-25T12:30:36Z".into()),
            age_seconds: Some(7300.0),
            index: Some(300),
            term: Some(2),
            servers,
            records: [("KVS".to_owned(), records)].into(),
            readers: Some(FileReaders { mode: "0644".into(), group: true, others: true }),
            ..ConsulSnapshot::default()
        };
        snapshot.keys.prefixes = (0..20).map(|n| (format!("app\u{1b}[31m/{n}"), prefix)).collect();
        snapshot.keys.private_keys = 9;
        snapshot.keys.private_key_names = vec!["tls/key".into()];
        snapshot.secrets = ConsulSecrets { ca_private_keys: 1, acl_tokens: 2, ..ConsulSecrets::default() };
        snapshot.vaults = vec![ConsulVaultStorage {
            prefix: "vault/".into(),
            keys: 7,
            missing: vec!["core/keyring".into()],
        }];
        snapshot.enterprise = [(64, 3)].into();
        let log = ConsulLog {
            last: Some(310),
            holes: vec![(7, 8)],
            behind_snapshot: 20,
            behind_by_kind: [("KVS".to_owned(), 20)].into(),
            behind_changes: vec!["set app/\u{1b}a".into(); 20],
            more_behind_changes: 5,
            ..ConsulLog::default()
        };
        let dir = ConsulDataDir {
            node_id: Some("031d976a-1305-6c77-0fe6-afe4a82916cd".into()),
            log: Some(log),
            snapshots: vec![ConsulRaftSnapshot {
                name: "2-300-1795609836913".into(),
                bytes: 2048,
                damage: Some("state.bin, offset 0: its CRC-64 is not the one in its meta.json".into()),
            }],
            ..ConsulDataDir::default()
        };
        ConsulFiles {
            path: "/var/lib/consul".into(),
            kind: ConsulFilesKind::DataDirectory,
            damages: vec![StoredDamage { at: "offset 7".into(), what: "it ends".into() }; 20],
            unread: vec!["raft/wal: permission denied".into()],
            notes: vec!["peers.json waits".into()],
            snapshot: Some(snapshot),
            data_dir: Some(dir),
            ..ConsulFiles::default()
        }
    }

    fn render_text(files: &ConsulFiles, width: Option<usize>, verbose: bool) -> String {
        let style = Style { color: false, width, verbose };
        Page::draw_text(style, |page| write_consul_files(files, page))
    }

    #[test]
    fn output_fits_the_terminal_and_is_escaped() {
        let files = sample_files();
        for width in [40, 60, 80, 200] {
            let text = render_text(&files, Some(width), false);
            let widest = text.lines().map(display_width).max().unwrap_or(0);
            assert!(widest <= width, "{width}: {widest}\n{text}");
            assert!(!text.contains('\u{1b}'), "{text}");
        }
        let text = render_text(&files, None, false);
        for words in [
            "DAMAGED",
            "and 8 more",
            "2 hours ago",
            "300 of term 2",
            "every user of this machine can read it",
            "8 more prefixes",
            "1 private key of the mesh CA, 2 ACL tokens (0 with global-management)",
            "private keys in tls/key and 8 more",
            "not in the part that was read: core/keyring",
            "3 of kind 64",
            "7 to 8 are missing",
            "20 entries after the snapshot: KVS 20",
            "and 13 more",
        ] {
            assert!(text.contains(words), "{words}: {text}");
        }
        assert!(!render_text(&files, None, true).contains("--verbose"));
    }

    #[test]
    fn a_damaged_file_reports_nothing_as_missing() {
        let snapshot = ConsulSnapshot { state_bytes: 7, ..ConsulSnapshot::default() };
        let snapshot = ConsulSnapshot { vaults: sample_files().snapshot.expect("one").vaults, ..snapshot };
        let files =
            |verdict| ConsulFiles { verdict, snapshot: Some(snapshot.clone()), ..ConsulFiles::default() };
        let damaged = render_text(&files(FilesVerdict::Damaged), None, false);
        for words in [
            "as far as it was read",
            "at least 0 nodes",
            "none in the part that was read",
            "not in the part that was read: core/keyring",
        ] {
            assert!(damaged.contains(words), "{words}: {damaged}");
        }
        assert!(!damaged.contains("not configured") && !damaged.contains("MISSING"), "{damaged}");
        let sound = render_text(&files(FilesVerdict::Sound), None, false);
        for words in ["not configured", "none found", "MISSING: core/keyring"] {
            assert!(sound.contains(words), "{words}: {sound}");
        }
    }

    #[test]
    fn unknown_values_are_labelled() {
        let snapshot = ConsulSnapshot { state_bytes: 7, ..ConsulSnapshot::default() };
        let mut files = ConsulFiles { snapshot: Some(snapshot), ..ConsulFiles::default() };
        files.verdict = FilesVerdict::Sound;
        let text = render_text(&files, Some(80), false);
        assert!(text.contains("without a checksum") && text.contains("meta.json is missing"), "{text}");
        files.unread = vec!["raft.db: permission denied".into()];
        files.verdict = FilesVerdict::Undecided;
        assert!(render_text(&files, Some(80), false).contains("UNDECIDED"));
        let ages = [-1.0, 30.0, 90.0, 200_000.0].map(|age| format_age(age, AgeStyle::Sentence));
        let expected =
            ["in the future: a clock is wrong", "less than a minute ago", "1 minute ago", "2 days ago"];
        assert_eq!(ages, expected);
    }
}
