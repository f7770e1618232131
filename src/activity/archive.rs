//! The file of `diagnose --save`: a gzipped tar with `diagnosis.json` first, then `logs/CLUSTER/MEMBER.log`.

use super::SavedLog;
use crate::facts::{FACTS_FORMAT, Facts};
use crate::stored::{ParseError, StoredFormat};
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use serde::{Deserialize, Serialize};
use std::io::{self, Read};

const FORMAT: StoredFormat = StoredFormat::with_number("the archive of a diagnosis", 1);
const DOCUMENT: &str = "diagnosis.json";
/// A cluster takes less than a megabyte.
const MAX_DOCUMENT_BYTES: u64 = 64 << 20;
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
    #[error("its {DOCUMENT} is larger than 64 MiB")]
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
    let document =
        Document { quorate: env!("CARGO_PKG_VERSION").to_owned(), clusters: all.clone().collect() };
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
    Ok(document.clusters)
}
