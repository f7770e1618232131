//! The file of `diagnose --save`: a gzipped tar with `diagnosis.json` first, then `logs/CLUSTER/MEMBER.log`.

use super::SavedLog;
use super::scrub::export_facts;
use crate::facts::{FACTS_FORMAT, Facts};
use crate::stored::{ParseError, StoredFormat};
use crate::transport::limits::MAX_MEMBERS;
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use serde::{Deserialize, Serialize};
use std::io::{self, Read};

const FORMAT: StoredFormat = StoredFormat::with_number("the archive of a diagnosis", 3);
const DOCUMENT: &str = "diagnosis.json";
/// A cluster takes less than a megabyte.
const MAX_DOCUMENT_BYTES: u64 = 64 << 20;
/// An empty object takes hundreds of bytes once it is parsed. A cluster has a few thousand.
const MAX_OBJECTS: usize = 200_000;
const MAX_VALUES: usize = 2_000_000;
/// The limit of events, elections, messages and signs: more than a history keeps.
const MAX_ENTRIES: usize = 2048;
const MAX_NAME_CHARS: usize = 40;

#[derive(Serialize, Deserialize)]
struct Document<F> {
    quorate: String,
    clusters: Vec<F>,
}

#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    #[error("it is not an archive of `quorate diagnose --save`")]
    Foreign,
    #[error("its {DOCUMENT} is too large: save fewer clusters in one archive")]
    TooLarge,
    #[error("it is damaged: {0}")]
    Damaged(String),
    #[error(transparent)]
    Newer(#[from] crate::stored::NewerFormat),
}

pub fn write_archive(clusters: &[(&Facts, &[SavedLog])]) -> io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    let mut append = |path: &str, facts: Option<&Facts>, bytes: &[u8]| {
        let mut header = tar::Header::new_ustar();
        header.set_size(bytes.len() as u64);
        header.set_mode(0o600);
        header.set_mtime(facts.map_or(0, |facts| facts.taken_at.as_second().unsigned_abs()));
        archive.append_data(&mut header, path, bytes)
    };
    let all = clusters.iter().map(|(facts, _)| *facts);
    let scrubbed = all.clone().map(export_facts).collect::<Result<Vec<_>, _>>()?;
    let document = Document { quorate: env!("CARGO_PKG_VERSION").to_owned(), clusters: scrubbed };
    append(DOCUMENT, all.clone().next(), &serde_json::to_vec(&FORMAT.add_version(&document))?)?;
    let mut paths = std::collections::BTreeSet::new();
    for (facts, log) in clusters.iter().flat_map(|(facts, logs)| logs.iter().map(move |log| (*facts, log))) {
        let stem = format!("logs/{}/{}", to_file_name(&facts.cluster), to_file_name(&log.member));
        let path = if paths.insert(stem.clone()) {
            format!("{stem}.log")
        } else {
            format!("{stem}_{}.log", paths.len())
        };
        paths.insert(path.clone());
        append(&path, Some(facts), log.text.as_bytes())?;
    }
    archive.into_inner()?.finish()
}

/// Members choose their names, and someone will unpack the archive.
fn to_file_name(name: &str) -> String {
    let plain = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' };
    let name: String = name.chars().take(MAX_NAME_CHARS).map(plain).collect();
    if name.is_empty() || name.starts_with('-') { format!("_{name}") } else { name }
}

/// Nothing is unpacked to a disk, and nothing in it is run or connected to.
pub fn read_archive(input: impl Read) -> Result<Vec<Facts>, ArchiveError> {
    let mut archive = tar::Archive::new(GzDecoder::new(input));
    // Raw, because the library would read a long name of any size into memory.
    let first = archive.entries().ok().and_then(|entries| entries.raw(true).next()?.ok());
    let mut entry =
        first.filter(|entry| *entry.path_bytes() == *DOCUMENT.as_bytes()).ok_or(ArchiveError::Foreign)?;
    if entry.size() > MAX_DOCUMENT_BYTES {
        return Err(ArchiveError::TooLarge);
    }
    let damaged = |error: &dyn std::error::Error| ArchiveError::Damaged(error.to_string());
    let mut json = Vec::new();
    entry.read_to_end(&mut json).map_err(|error| damaged(&error))?;
    let count = |wanted: u8| json.iter().filter(|byte| **byte == wanted).count();
    if count(b'{') > MAX_OBJECTS || count(b',') > MAX_VALUES {
        return Err(ArchiveError::TooLarge);
    }
    let document: Document<Facts> = FORMAT.parse(&json).map_err(|error| match error {
        ParseError::Newer(newer) => newer.into(),
        ParseError::Invalid(error) => damaged(&error),
    })?;
    // The checksum is at the end.
    let mut rest = archive.into_inner().take(16 * MAX_DOCUMENT_BYTES);
    io::copy(&mut rest, &mut io::sink()).map_err(|error| damaged(&error))?;
    if document.clusters.iter().any(|facts| facts.format > FACTS_FORMAT) {
        return Err(FORMAT.unknown_name("the format of its facts").into());
    }
    if document.clusters.is_empty() || document.clusters.iter().any(|facts| facts.common.activity.is_none()) {
        return Err(ArchiveError::Damaged("it has no diagnosis".to_owned()));
    }
    if !document.clusters.iter().all(is_within_limits) {
        return Err(ArchiveError::Damaged("it has more members or events than quorate saves".to_owned()));
    }
    Ok(document.clusters)
}

/// Checks compare each member with each other one, and with the events.
fn is_within_limits(facts: &Facts) -> bool {
    let Some(activity) = &facts.common.activity else { return false };
    let members = [facts.common.members.len(), facts.common.unlisted.len(), activity.members.len()];
    let mut entries = activity.history.iter().flat_map(|history| {
        [history.events.len(), history.elections.len(), history.messages.len(), history.signs.len()]
    });
    members.iter().all(|count| *count <= MAX_MEMBERS) && entries.all(|count| count <= MAX_ENTRIES)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::activity::Activity;

    fn save(members: usize) -> Vec<u8> {
        let mut facts = crate::checks::testing::etcd_cluster(3).0;
        facts.common.activity =
            Some(Box::new(Activity { members: vec![Default::default(); members], ..Activity::default() }));
        let logs =
            ["../n1", "../n1"].map(|member| SavedLog { member: member.into(), text: "a line\n".into() });
        write_archive(&[(&facts, &logs)]).expect("it is written")
    }

    fn pack(json: &str) -> Vec<u8> {
        let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
        let mut header = tar::Header::new_ustar();
        header.set_size(json.len() as u64);
        archive.append_data(&mut header, DOCUMENT, json.as_bytes()).expect("it is written");
        archive.into_inner().and_then(GzEncoder::finish).expect("it is written")
    }

    #[test]
    fn an_archive_opens_and_its_logs_stay_in_their_directory() {
        let saved = save(3);
        assert_eq!(read_archive(&saved[..]).expect("it opens")[0].common.members.len(), 3);
        let mut archive = tar::Archive::new(GzDecoder::new(&saved[..]));
        let paths = archive
            .entries()
            .expect("a tar")
            .flatten()
            .map(|entry| String::from_utf8_lossy(&entry.path_bytes()).into_owned());
        let paths: std::collections::BTreeSet<String> = paths.collect();
        assert!(paths.len() == 3 && paths.iter().all(|path| !path.contains("..")), "{paths:?}");
    }

    #[test]
    fn what_quorate_has_not_saved_is_refused() {
        let refuse = |bytes: &[u8]| read_archive(bytes).expect_err("it is refused");
        assert!(matches!(refuse(b"text"), ArchiveError::Foreign));
        assert!(matches!(refuse(&pack(r#"{"format": 4}"#)), ArchiveError::Newer(_)));
        assert!(matches!(
            refuse(&pack(r#"{"format": 1, "quorate": "", "clusters": []}"#)),
            ArchiveError::Damaged(_)
        ));
        assert!(matches!(refuse(&pack(&"{},".repeat(MAX_OBJECTS + 1))), ArchiveError::TooLarge));
        assert!(matches!(refuse(&save(MAX_MEMBERS + 1)), ArchiveError::Damaged(_)));
    }
}
