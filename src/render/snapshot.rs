//! Snapshots for people: what was saved, the snapshots in a directory, how two differ.

use super::Page;
use super::text::escape;
use crate::offline::SnapshotManifest;
use crate::profile::SnapshotFormat;
use crate::snapshot::{KeyDifferenceKind, KeyDifferences, StoredSnapshot};
use crate::value::{AgeStyle, format_age, format_bytes, format_count};

/// Writes what was saved, and from which member.
pub fn write_manifest(manifest: &SnapshotManifest, page: &mut Page) {
    let from =
        format!("{} ({}) at {}: {}", manifest.member, manifest.role, manifest.endpoint, manifest.chosen);
    page.field("from", &from);
    write_content(manifest, page);
}

pub fn write_content(manifest: &SnapshotManifest, page: &mut Page) {
    let content = &manifest.content;
    let position = content.describe_position();
    let holds = match manifest.behind_entries {
        0 => position,
        behind => format!("{position}; {} behind the newest member", format_count(behind, "entry")),
    };
    page.field("holds", &holds);
    let checked = match content.backend.profile().backups.format {
        SnapshotFormat::Database => "digest, pages, records",
        SnapshotFormat::ServerFiles => "checksums, nodes, transactions",
        SnapshotFormat::RaftArchive => "checksums, records",
    };
    page.field("verified", &format!("{checked}; sha256 {}", content.sha256));
    if let Some(stored) = &manifest.stored {
        let how = match stored.recipients.len() {
            0 => "not encrypted".to_owned(),
            keys => format!("encrypted to {}", format_count(keys as u64, "key")),
        };
        page.field("stored", &format!("{}, compressed, {how}", format_bytes(stored.size_bytes)));
    }
    if !content.restorable_by.is_empty() {
        page.field("restore by", &format!("etcd {}", content.restorable_by.join(", ")));
    }
    if !content.encryption_keys.is_empty() {
        page.field("needs", &format!("encryption keys {}", content.encryption_keys.join(", ")));
    }
}

/// Lists the snapshots in a directory.
/// `find_number` gives the number by which the lines after the table name the cluster of a file.
pub fn write_stored_snapshots(
    kept: &[StoredSnapshot],
    find_number: &dyn Fn(&String) -> Option<usize>,
    page: &mut Page,
) {
    let row = |kept: &StoredSnapshot| {
        let of = |get: fn(&SnapshotManifest) -> String| {
            kept.manifest.as_ref().map_or_else(|| "-".into(), |m| escape(&get(m)))
        };
        let state = match (&kept.trouble, kept.verified, &kept.manifest) {
            (Some(trouble), _, _) => format!("NO: {}", escape(trouble)),
            (None, true, Some(SnapshotManifest { diverged: true, .. })) => {
                "when saved; members differed".to_owned()
            }
            (None, true, _) => "when saved".to_owned(),
            (None, false, None) => "no: no manifest".to_owned(),
            (None, false, Some(SnapshotManifest { salvaged: Some(_), .. })) => "no: salvaged".to_owned(),
            (None, false, Some(_)) => "no".to_owned(),
        };
        vec![
            escape(&kept.file),
            kept.age_seconds.map_or_else(|| "-".into(), |age| format_age(age as f64, AgeStyle::Column)),
            match (find_number(&kept.file), &kept.manifest) {
                (Some(number), Some(manifest)) => format!("#{number} {}", escape(&manifest.cluster)),
                (Some(number), None) => format!("#{number}"),
                (None, _) => of(|manifest| manifest.cluster.clone()),
            },
            of(|manifest| manifest.member.clone()),
            of(|manifest| manifest.content.position()),
            format_bytes(kept.size_bytes),
            state,
        ]
    };
    let rows: Vec<Vec<String>> = kept.iter().map(row).collect();
    let header = ["FILE", "AGE", "CLUSTER", "MEMBER", "REVISION", "SIZE", "VERIFIED"];
    page.condensed_grid(&header, &rows, &["FILE", "CLUSTER", "VERIFIED"], &["CLUSTER", "VERIFIED", "MEMBER"]);
}

/// How the keys of two files differ.
pub fn write_difference(difference: &KeyDifferences, page: &mut Page) {
    let rows: Vec<Vec<String>> = difference
        .prefixes
        .iter()
        .map(|(name, counts)| {
            let name = if name.is_empty() { "(no prefix)".to_owned() } else { escape(name) };
            let numbers = [counts.only_in_a, counts.only_in_b, counts.changed].map(|count| count.to_string());
            std::iter::once(name).chain(numbers).collect()
        })
        .collect();
    page.table(&["PREFIX", "ONLY IN A", "ONLY IN B", "CHANGED"], &rows, &["PREFIX"]);
    writeln!(page);
    for example in &difference.examples {
        let side = match example.side {
            KeyDifferenceKind::OnlyInA => "only in A",
            KeyDifferenceKind::OnlyInB => "only in B",
            KeyDifferenceKind::Changed => "changed",
        };
        page.field(side, &example.key);
    }
}
