//! Records that are protected by a hash chain. `chain.jsonl` has a line for each drill that came to its end: which
//! record, the SHA-256 of its file, and the SHA-256 of the line before. Each record in turn holds the digests of its
//! other files. To change, remove or insert a record, someone must change all later lines too, including the last one,
//! which every report prints. Pure: what is on disk is an argument.

use crate::format::sha256::Sha256;
use crate::stored::{NewerFormat, ParseError, StoredFormat};
use crate::value::format_hex;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Each line has its own version.
const LINK_FORMAT: StoredFormat = StoredFormat::with_number("its line of chain.jsonl", 1);

/// One line of the chain.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ChainLink {
    /// The position in the chain, counted from 1.
    pub seq: u64,
    /// Id of the drill, and name of its directory.
    pub id: String,
    pub sealed_at: Timestamp,
    /// SHA-256 of its `record.json`, lower-case hex.
    pub record: String,
    /// SHA-256 of the line before, without its end; 64 zeros in the first.
    pub prev: String,
    /// Set if a newer quorate wrote the line; `sealed_at` is then unknown.
    #[serde(skip)]
    pub newer: Option<NewerFormat>,
}

impl ChainLink {
    /// Returns the link as JSON, without a newline.
    pub fn to_line(&self) -> serde_json::Result<String> {
        serde_json::to_string(&LINK_FORMAT.add_version(self))
    }
}

/// The fields of a line that every version keeps.
#[derive(Deserialize)]
struct LinkOutline {
    seq: u64,
    id: String,
    record: String,
    prev: String,
}

fn parse_link(line: &str) -> Option<ChainLink> {
    match LINK_FORMAT.parse(line.as_bytes()) {
        Err(ParseError::Newer(newer)) => {
            let LinkOutline { seq, id, record, prev } = serde_json::from_str(line).ok()?;
            Some(ChainLink { seq, id, sealed_at: Timestamp::UNIX_EPOCH, record, prev, newer: Some(newer) })
        }
        parsed => parsed.ok(),
    }
}

/// A file of a drill's evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SealedFile {
    /// Relative to the drill's directory.
    pub path: String,
    /// File size in bytes.
    pub bytes: u64,
    /// SHA-256, lower-case hex.
    pub sha256: String,
}

/// Evidence that was changed or is missing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BrokenEvidence {
    /// Id of the drill; `null` for the chain itself.
    pub drill: Option<String>,
    /// Description, as a phrase.
    pub what: String,
}

impl BrokenEvidence {
    pub fn of_drill(drill: &str, what: impl Into<String>) -> BrokenEvidence {
        BrokenEvidence { drill: Some(drill.to_owned()), what: what.into() }
    }

    fn of_line(line: usize, what: &str) -> BrokenEvidence {
        BrokenEvidence { drill: None, what: format!("line {line} of chain.jsonl {what}") }
    }
}

/// What comes before the first line.
pub fn first_prev_hash() -> String {
    "0".repeat(64)
}

/// SHA-256 in lower-case hex.
pub fn sha256_hex(bytes: &[u8]) -> String {
    format_hex(&Sha256::digest(bytes))
}

/// The links of a chain, and what is wrong with it. A line that cannot be read breaks the chain and is left out; the
/// second answer is the digest that the next line has to hold.
pub fn parse_chain(text: &str) -> (Vec<ChainLink>, String, Vec<BrokenEvidence>) {
    let mut links = Vec::<ChainLink>::new();
    let mut prev = first_prev_hash();
    let mut breaks = Vec::new();
    for (at, line) in text.lines().enumerate() {
        match parse_link(line) {
            None => breaks.push(BrokenEvidence::of_line(at + 1, "cannot be read")),
            Some(link) => {
                if link.prev != prev {
                    breaks.push(BrokenEvidence::of_line(at + 1, "does not match the previous line"));
                } else if link.seq != at as u64 + 1 {
                    breaks.push(BrokenEvidence::of_line(at + 1, "has a wrong number"));
                }
                links.push(link);
            }
        }
        prev = sha256_hex(line.as_bytes());
    }
    if !text.is_empty() && !text.ends_with('\n') {
        breaks
            .push(BrokenEvidence { drill: None, what: "the last line of chain.jsonl is incomplete".into() });
    }
    (links, prev, breaks)
}

/// The line that comes after `lines` lines, the last of which has the digest `prev`.
pub fn next_link(lines: usize, prev: String, id: &str, record: &[u8], now: Timestamp) -> ChainLink {
    ChainLink {
        seq: lines as u64 + 1,
        id: id.to_owned(),
        sealed_at: now,
        record: sha256_hex(record),
        prev,
        newer: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_lines() -> Vec<String> {
        let (mut prev, mut lines) = (first_prev_hash(), Vec::new());
        for id in ["a", "b", "c"] {
            let link = next_link(lines.len(), prev, id, id.as_bytes(), Timestamp::UNIX_EPOCH);
            let line = link.to_line().expect("JSON");
            prev = sha256_hex(line.as_bytes());
            lines.push(line);
        }
        lines
    }

    fn count_breaks(lines: &[String]) -> usize {
        parse_chain(&lines.iter().map(|line| format!("{line}\n")).collect::<String>()).2.len()
    }

    #[test]
    fn a_chain_that_was_left_alone_is_whole() {
        assert_eq!(count_breaks(&sample_lines()), 0);
        assert_eq!(count_breaks(&[]), 0);
        let (links, prev, _) = parse_chain(&(sample_lines().join("\n") + "\n"));
        assert_eq!((links.len(), prev), (3, sha256_hex(sample_lines()[2].as_bytes())));
    }

    #[test]
    fn whatever_is_changed_removed_or_inserted_is_noticed() {
        let lines = sample_lines();
        assert!(count_breaks(&[lines[0].clone(), lines[2].clone()]) > 0, "one is missing");
        assert!(count_breaks(&lines[1..]) > 0, "the first is missing");
        assert!(count_breaks(&[lines[1].clone(), lines[0].clone(), lines[2].clone()]) > 0, "order");
        for at in 0..2 {
            let mut changed = lines.clone();
            changed[at] = changed[at].replace("1970", "1971");
            assert!(count_breaks(&changed) > 0, "line {at} is changed");
        }
        let torn = sample_lines().join("\n");
        assert!(!parse_chain(&torn).2.is_empty(), "the last line has no end");
        assert!(!parse_chain("nonsense\n").2.is_empty());
    }
}
