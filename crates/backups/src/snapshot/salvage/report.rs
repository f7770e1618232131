//! What a salvage says about its result.

use crate::facts::{BackendKind, KeyDoubt, ProofRule, SalvageLoss, SalvageProof, SalvageVerdict};
use crate::format::kubernetes_objects::ObjectKey;
use crate::offline::{SnapshotContent, SnapshotManifest};
use crate::value::format_count;
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::Path;

/// Further ranges are only counted in a sentence.
const MAX_NAMED_RANGES: usize = 40;

/// `snapshot salvage -o json`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SalvageReport {
    /// `quorate.snapshot-salvage/v1`.
    pub schema: &'static str,
    /// Where the snapshot is.
    pub path: String,
    /// Whether all of it is proven.
    pub complete: bool,
    /// What is proven, and by which rules.
    pub proven: SalvageProof,
    /// What is missing or doubtful.
    pub loss: SalvageLoss,
    /// The doubtful keys that are objects of Kubernetes.
    pub kubernetes: Vec<KubernetesDoubts>,
    /// What the files cannot show, even if all is proven.
    pub cannot_know: Vec<&'static str>,
    /// How the snapshot was made.
    pub notes: Vec<String>,
    /// The newest backup of the cluster, if the config file names a place with one.
    pub newest_backup: Option<ComparedBackup>,
    /// The manifest.
    pub manifest: SnapshotManifest,
}

/// The doubtful objects of one kind in one namespace.
#[derive(Debug, Serialize, JsonSchema)]
pub struct KubernetesDoubts {
    /// As in the key, such as `pods` or `example.com/widgets`.
    pub kind: String,
    /// `null` for objects without a namespace.
    pub namespace: Option<String>,
    /// Their number.
    pub objects: u64,
}

/// A backup that was saved while the cluster served.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ComparedBackup {
    /// Where it is.
    pub path: String,
    /// When it was saved, RFC 3339 UTC.
    pub taken_at: String,
    /// Its revision, raft index or zxid; `null` without a manifest.
    pub revision: Option<i64>,
}

impl SalvageReport {
    pub(super) fn new(
        path: &Path,
        manifest: SnapshotManifest,
        verdict: SalvageVerdict,
        notes: Vec<String>,
    ) -> SalvageReport {
        let complete = verdict.is_complete();
        let SalvageVerdict { proven, loss } = verdict;
        let mut counts: BTreeMap<(&str, Option<&str>), u64> = BTreeMap::new();
        for object in loss.keys.iter().filter_map(|doubtful| ObjectKey::parse(doubtful.key.as_bytes())) {
            *counts.entry((object.resource, object.namespace)).or_default() += 1;
        }
        let kubernetes = counts.into_iter().map(|((kind, namespace), objects)| KubernetesDoubts {
            kind: kind.to_owned(),
            namespace: namespace.map(str::to_owned),
            objects,
        });
        SalvageReport {
            schema: "quorate.snapshot-salvage/v1",
            path: path.display().to_string(),
            complete,
            proven,
            kubernetes: kubernetes.collect(),
            loss,
            cannot_know: list_limits(manifest.content.backend),
            notes,
            newest_backup: None,
            manifest,
        }
    }
}

fn list_limits(backend: BackendKind) -> Vec<&'static str> {
    let own: &[&str] = match backend {
        BackendKind::Etcd => &[
            "a changed byte inside a key or a value that is older than the log, and a wrong version or create_revision of a key whose earlier rows are lost",
            "the rest of a transaction that is older than the log, if it was alone on a lost page whose branch is lost too",
            "an older page in the place of a newer one with the same first key, if both are older than the log",
        ],
        BackendKind::Consul => &["a changed byte inside an entry of raft.db"],
        BackendKind::Vault => &[
            "a changed byte inside a path or a value, until Vault reads it",
            "an older page in the place of a newer one with the same paths, if both are older than the log",
        ],
        BackendKind::Zookeeper => {
            &["old writes that never had a majority, if syncLimit let a leader stay without one for minutes"]
        }
    };
    let lost_end = "last writes that are gone from the end of the log without a trace";
    [&[lost_end], own, &["writes that only other members had"]].concat()
}

/// After "3 keys", or a list of them.
pub fn describe_doubt(doubt: KeyDoubt) -> &'static str {
    match doubt {
        KeyDoubt::FreePage => "from free pages, possibly outdated or deleted",
        KeyDoubt::UnclearRequest => "with a request in the log whose result is not known",
        KeyDoubt::ChangedBytes => "with a value that may be damaged",
        KeyDoubt::Replaced => "that a lost write has changed or deleted",
        KeyDoubt::Contradicted => "about which the files contradict each other",
        KeyDoubt::Unconfirmed => "written or deleted by entries that may never have had a majority",
        KeyDoubt::LaterWrite => "with later writes that could not be applied",
        KeyDoubt::OlderThanGap => "last written before missing revisions, possibly outdated or deleted",
    }
}

/// `None` if no rule has held.
pub fn describe_proof(proven: &SalvageProof) -> Option<String> {
    let describe = |rule: &ProofRule| match rule {
        ProofRule::Checksum => Some("the checksum of a snapshot"),
        ProofRule::EmptyStore => Some("a log from the first write"),
        ProofRule::Tree => Some("the tree of pages"),
        ProofRule::Revisions => Some("revisions without a gap"),
        ProofRule::Log => Some("consecutive entries of the log"),
        ProofRule::Digest => Some("the digests of the server"),
        ProofRule::End => None,
    };
    let rules: Vec<&str> = proven.rules.iter().filter_map(describe).collect();
    let what =
        proven.keys.map_or_else(|| "The state at this position".to_owned(), |keys| format_count(keys, "key"));
    let end = if proven.rules.contains(&ProofRule::End) { " No file shows a later write." } else { "" };
    (!rules.is_empty() && proven.keys != Some(0)).then(|| format!("{what}, by {}.{end}", rules.join(", ")))
}

/// Sentences, without the names of keys.
pub fn describe_loss(loss: &SalvageLoss, content: &SnapshotContent) -> Vec<String> {
    let mut sentences = Vec::new();
    if !loss.missing.is_empty() {
        let spans = loss.missing.iter().map(|span| format!("{} to {}", span.first, span.last));
        sentences.push(format!(
            "Keys that were last written at revisions {} are missing or older.",
            join_ranges(spans)
        ));
    }
    if let Some(gap) = loss.missing.iter().rfind(|span| span.may_hide_deletions) {
        let last = gap.last;
        sentences.push(format!(
            "Any key that was last written up to revision {last} may have been changed or deleted in them."
        ));
    }
    if !loss.missing_paths.is_empty() {
        let spans = loss.missing_paths.iter().map(|span| {
            let (after, before) = (span.after.as_deref(), span.before.as_deref());
            format!("between {} and {}", after.unwrap_or("the beginning"), before.unwrap_or("the end"))
        });
        sentences.push(format!("Entries may be missing {}.", join_ranges(spans)));
    }
    if let Some(why) = &loss.later_writes {
        let unit = match content.backend {
            BackendKind::Etcd => "revision",
            BackendKind::Zookeeper => "zxid",
            BackendKind::Consul | BackendKind::Vault => "raft index",
        };
        sentences.push(format!("Writes after {unit} {} may be missing: {why}.", content.position()));
    }
    if let Some(entries) = loss.unconfirmed {
        let writes = format_count(entries.count, "write");
        sentences
            .push(format!("It includes {writes} at the end of the log that may never have had a majority."));
    }
    if loss.count_keys() > 0 {
        sentences.push(format!(
            "{} may differ from what the server last had.",
            format_count(loss.count_keys(), "key")
        ));
    }
    sentences.extend(loss.other.iter().take(MAX_NAMED_RANGES).cloned());
    sentences
}

fn join_ranges(ranges: impl ExactSizeIterator<Item = String>) -> String {
    let more = ranges.len().saturating_sub(MAX_NAMED_RANGES);
    let named: Vec<String> = ranges.take(MAX_NAMED_RANGES).collect();
    let rest =
        if more > 0 { format!(" (and {})", format_count(more, "further range")) } else { String::new() };
    format!("{}{rest}", named.join(", "))
}
