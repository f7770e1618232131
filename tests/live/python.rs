//! Tests that are written for Python's unittest.

use crate::common::{Finish, Home};
use std::path::Path;

/// `directory` is in `tests/`.
pub(crate) fn run_unittest(directory: &str, name: &str, programs: &[(&str, &Path)]) {
    let home = Home::new();
    let quorate = home.quorate();
    let mut python = std::process::Command::new("python3");
    python
        .envs(quorate.get_envs().filter_map(|(name, value)| Some((name, value?))))
        .envs(programs.iter().copied())
        .env("QUORATE", quorate.get_program());
    python.current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests").join(directory));
    python.args(["-B", "-m", "unittest", name]).finish().exits(0);
}
