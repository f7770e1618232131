//! Opens the files in `tests/releases/`, and compares today's output with that of a release.

pub mod names;
pub mod release;
