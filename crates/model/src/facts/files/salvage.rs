//! What is proven of a snapshot that was salvaged from damaged files, and what it lacks.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Further keys are only counted.
const MAX_NAMED_KEYS: usize = 500_000;

/// The answer of a checker. The default one proves nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SalvageVerdict {
    pub proven: SalvageProof,
    pub loss: SalvageLoss,
}

/// What the damaged files prove about the snapshot.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SalvageProof {
    /// Number of keys in the snapshot that are not doubtful; `null` where the proof is about entries of a log.
    pub keys: Option<u64>,
    /// The rules that have held.
    pub rules: BTreeSet<ProofRule>,
}

/// A rule that clears a part of a snapshot of doubt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ProofRule {
    /// It builds on a snapshot whose checksum is right.
    Checksum,
    /// The log begins with the first write of the cluster.
    EmptyStore,
    /// A tree of pages, in which each page fits its parent, says which keys existed.
    Tree,
    /// The pages have all rows of consecutive revisions.
    Revisions,
    /// Entries of the log follow each other without a gap, and their results are certain.
    Log,
    /// The digests that the server has recorded agree across an election.
    Digest,
    /// The log ends as a server leaves it, and no file shows a later write.
    End,
}

/// The last entries of a log, of which no file shows that a majority had them. A client may have got an error for them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct UnconfirmedEntries {
    /// Their number.
    pub count: u64,
    /// The raft index or zxid before the first of them.
    pub after: u64,
}

/// Every difference from the last state of the server lies within this, as far as the files can show.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SalvageLoss {
    /// Revisions of etcd whose writes are lost.
    pub missing: Vec<MissingSpan>,
    /// Ranges of Vault's storage paths in which entries may be missing.
    pub missing_paths: Vec<MissingPaths>,
    /// Why writes after the position of the snapshot may be missing; `null` if the files show none.
    pub later_writes: Option<String>,
    /// Entries that are applied, and may never have had a majority; `null` if there are none.
    pub unconfirmed: Option<UnconfirmedEntries>,
    /// Keys that may differ.
    pub keys: Vec<DoubtfulKey>,
    /// Number of further such keys.
    pub more_keys: u64,
    /// Other losses, such as users or leases, as sentences.
    pub other: Vec<String>,
}

/// Revisions whose writes are lost. A key that was last written at one of them is missing, or has an older value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MissingSpan {
    /// First revision.
    pub first: u64,
    /// Last revision.
    pub last: u64,
    /// If so, any key that was last written before them may have been changed or deleted.
    pub may_hide_deletions: bool,
}

/// The paths between two that are there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MissingPaths {
    /// The last path before them; `null` at the beginning.
    pub after: Option<String>,
    /// The first path after them; `null` at the end.
    pub before: Option<String>,
}

/// A key that may differ from the last state of the server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct DoubtfulKey {
    /// The key; in hex after `0x` if it is not UTF-8.
    pub key: String,
    /// Whether the snapshot has it. If so, it may be outdated or deleted; if not, it may have existed. `null` if that was not looked up.
    pub in_snapshot: Option<bool>,
    /// The reason.
    pub why: KeyDoubt,
}

/// Why a key may differ.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum KeyDoubt {
    /// It is from a page that was no longer in use, so it may have been changed or deleted since.
    FreePage,
    /// The log has a request for it, and nothing shows whether that succeeded.
    UnclearRequest,
    /// Its value may be damaged: its copies differ, or it has a whole page of zeros.
    ChangedBytes,
    /// It was changed or deleted, and that write is lost.
    Replaced,
    /// The files contradict each other about it, or the snapshot.
    Contradicted,
    /// An entry that may never have had a majority has written or deleted it.
    Unconfirmed,
    /// The log has a request for it after the place where the salvage had to stop.
    LaterWrite,
    /// It was last written before revisions that are missing.
    OlderThanGap,
}

/// Marks a manifest: the snapshot is no backup of a cluster that served.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SalvageMark {
    /// The damaged directories or files.
    pub sources: Vec<String>,
    /// What it lacks, as sentences; empty if no loss was found.
    pub loss: Vec<String>,
}

impl SalvageMark {
    pub fn describe(&self) -> String {
        let loss = if self.loss.is_empty() { "No loss was found.".to_owned() } else { self.loss.join(" ") };
        let sources = self.sources.join(", ");
        format!(
            "The snapshot was salvaged from {sources}. Its time is that of the salvage, not of its data. {loss}"
        )
    }
}

impl SalvageVerdict {
    pub fn prove(&mut self, rule: ProofRule) {
        self.proven.rules.insert(rule);
    }

    /// The absence of a known loss is not enough: both the beginning and the end need a proof.
    pub fn is_complete(&self) -> bool {
        use ProofRule::{Checksum, EmptyStore, End, Revisions, Tree};
        let rules = &self.proven.rules;
        let has_base = [Checksum, EmptyStore, Tree, Revisions].iter().any(|rule| rules.contains(rule));
        has_base && rules.contains(&End) && self.loss.is_empty()
    }
}

impl SalvageLoss {
    pub fn is_empty(&self) -> bool {
        *self == SalvageLoss::default()
    }

    pub fn count_keys(&self) -> u64 {
        self.keys.len() as u64 + self.more_keys
    }

    pub fn add_key(&mut self, key: &[u8], in_snapshot: Option<bool>, why: KeyDoubt) {
        match self.keys.len() < MAX_NAMED_KEYS {
            true => self.keys.push(DoubtfulKey { key: name_key(key), in_snapshot, why }),
            false => self.more_keys += 1,
        }
    }
}

/// The whole key, so that a script can ask for it.
pub fn name_key(key: &[u8]) -> String {
    let in_hex = |_| key.iter().fold("0x".to_owned(), |text, byte| text + &format!("{byte:02x}"));
    std::str::from_utf8(key).map_or_else(in_hex, str::to_owned)
}
