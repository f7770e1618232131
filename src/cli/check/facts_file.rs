//! The file that `--save-facts` writes, and that a later check judges again.

use super::{Failure, write_failure};
use crate::facts::{FACTS_FORMAT, Facts};
use crate::render::{Page, Style};
use crate::trust;
use std::path::Path;

pub(super) fn read_facts(path: &Path) -> Result<Vec<Facts>, Failure> {
    let bytes = trust::read_given(path, trust::RECORD_LIMIT)
        .map_err(|error| Failure::usage(format!("cannot read the facts file {}: {error}", path.display())))?;
    let facts: Vec<Facts> = serde_json::from_slice(&bytes).map_err(|error| {
        Failure::usage(format!("{} is not a facts file of this version: {error}", path.display()))
            .hint("make one with `quorate check … --save-facts FILE`")
    })?;
    if facts.is_empty() {
        return Err(Failure::usage(format!("{} contains no cluster", path.display()))
            .hint("make a new one with `quorate check … --save-facts FILE`"));
    }
    match facts.iter().find(|f| f.format > FACTS_FORMAT) {
        Some(newer) => Err(Failure::usage(format!(
            "{} was written by a newer quorate ({})",
            path.display(),
            newer.quorate
        ))),
        None => Ok(facts),
    }
}

pub(super) fn save_facts(path: &Path, clusters: &[Facts]) -> Result<(), Failure> {
    let bytes = Page::draw(Style::FILE, |page| page.json(&clusters))?;
    crate::cli::files::replace_private_file(path, &bytes)
        .map_err(|error| write_failure("--save-facts: cannot write the facts file", path, &error))
}
