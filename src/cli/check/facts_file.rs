//! The file that `--save-facts` writes, and that a later check judges again.

use super::{Context, Failure, write_failure};
use crate::activity::scrub::export_facts;
use crate::facts::{FACTS_FORMAT, Facts};
use crate::render::{Page, Style};
use crate::stored::StoredFormat;
use crate::trust;
use std::path::Path;

const FILE_FORMAT: StoredFormat = StoredFormat::with_number("the facts file", FACTS_FORMAT);

pub(super) fn read_facts(path: &Path) -> Result<Vec<Facts>, Failure> {
    let bytes = trust::read_given(path, trust::RECORD_LIMIT).map_err(|error| {
        Failure::usage(error).context(format!("cannot read the facts file {}", path.display()))
    })?;
    FILE_FORMAT
        .check_version(&bytes)
        .map_err(|newer| Failure::usage(format!("{}: {newer}", path.display())))?;
    let facts: Vec<Facts> = serde_json::from_slice(&bytes).map_err(|error| {
        Failure::usage(error)
            .context(format!("{} is not a facts file of this version", path.display()))
            .hint("make one with `quorate check … --save-facts FILE`")
    })?;
    if facts.is_empty() {
        return Err(Failure::usage(format!("{} contains no cluster", path.display()))
            .hint("make a new one with `quorate check … --save-facts FILE`"));
    }
    Ok(facts)
}

pub(super) fn save_facts(path: &Path, clusters: &[Facts], context: &Context) -> Result<(), Failure> {
    // Opening a pipe to read would wake up its writer or reader.
    let old = if path.is_file() { trust::read_record(path).unwrap_or_default() } else { Vec::new() };
    FILE_FORMAT.check_version(&old).map_err(|newer| {
        Failure::usage(format!("--save-facts {}: {newer}", path.display())).hint("give another file name")
    })?;
    let clusters =
        clusters.iter().map(export_facts).collect::<Result<Vec<_>, _>>().map_err(std::io::Error::from)?;
    let bytes = Page::draw(Style::FILE, |page| page.json(&clusters))?;
    crate::cli::files::replace_private_file(path, &bytes, context)
        .map_err(|error| write_failure("--save-facts: cannot write the facts file", path, &error))
}
