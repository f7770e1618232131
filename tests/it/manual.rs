//! The README and `docs/`: the generated pages are fresh, and the commands work on a real cluster.

use crate::cluster::{CommandResult, Home};
use std::path::Path;
use std::process::Command;

/// The script gets the variables of a home, and with them its ports.
fn run_script(name: &str, options: &[&str]) {
    let home = Home::new();
    let quorate = home.quorate();
    let variables = quorate.get_envs().filter_map(|(name, value)| Some((name, value?)));
    let output = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("scripts").join(name))
        .arg(env!("CARGO_BIN_EXE_quorate"))
        .args(options)
        .envs(variables)
        .output()
        .expect("python3 runs");
    CommandResult::new(format!("scripts/{name}"), &output).exits(0);
}

#[test]
fn the_generated_pages_are_fresh() {
    run_script("generate-docs", &["--check"]);
}

#[test]
fn the_commands_of_the_pages_work() {
    run_script("test-docs", &[]);
}
