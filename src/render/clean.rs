//! The old data of a run, and its deletion, for people.

use super::Page;
use super::text::escape;
use crate::report::clean::{CleanReport, CleanedPath};
use crate::value::{format_bytes, format_count};

/// No path is shortened: the operator confirms its deletion.
pub fn write_paths(report: &CleanReport, page: &mut Page) {
    let Some(run) = report.run.as_ref().filter(|_| !report.paths.is_empty()) else { return };
    page.paragraph(&escape(&format!("Old data of run {run} of {}", report.cluster)));
    for paths in report.paths.chunk_by(|one, other| one.host == other.host) {
        writeln!(page, "on {}:", escape(&paths[0].host));
        for one in paths {
            let size = one.bytes.map_or_else(|| "unknown".to_owned(), format_bytes);
            writeln!(page, "  {size:>9}  {}", escape(&one.path.display().to_string()));
        }
    }
}

/// Such as `3 paths with 1.2 GiB`.
pub fn summarize_paths<'a>(paths: impl Iterator<Item = &'a CleanedPath>) -> String {
    let sizes: Vec<u64> = paths.filter_map(|one| one.bytes).collect();
    format!("{} with {}", format_count(sizes.len(), "path"), format_bytes(sizes.iter().sum()))
}

pub fn write_result(report: &CleanReport, page: &mut Page) {
    let deleted = || report.paths.iter().filter(|one| one.deleted);
    let line = match &report.run {
        None => format!("No run of {} on this machine has left old data.", report.cluster),
        Some(run) if report.paths.is_empty() => format!("Run {run} has no old data left."),
        Some(_) if deleted().next().is_none() => "Nothing was deleted.".to_owned(),
        Some(_) => format!("Deleted {}.", summarize_paths(deleted())),
    };
    page.paragraph(&escape(&line));
}
