//! quorate against the answers and files of real clusters of Vault and OpenBao, which `tests/vault/record.py` has kept.

mod answers;
mod files;

use crate::common::{CommandResult, Finish, Home};
use std::path::{Path, PathBuf};

/// The directory of each recorded product, and its program.
const PRODUCTS: [(&str, &str); 2] = [("vault", "vault"), ("openbao", "bao")];

fn find_recording(product: &str, name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/vault/recorded").join(product).join(name)
}

/// The home is also `HOME`, where the client of Vault keeps its token.
fn run(home: &Home, line: &str, variables: &[(&str, &str)]) -> CommandResult {
    home.quorate().env("HOME", home.path("")).envs(variables.iter().copied()).args(line.split(' ')).finish()
}

/// A copy, so that the path of the checkout is in no line.
fn copy_snapshot(home: &Home) -> Vec<u8> {
    let snapshot = std::fs::read(find_recording("vault", "vault.snap")).expect("the recorded snapshot");
    std::fs::write(home.path("vault.snap"), &snapshot).expect("written");
    snapshot
}
