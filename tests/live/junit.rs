//! An XML parser accepts the JUnit reports in `tests/golden/`. `tests/it/render.rs` shows that they are what quorate writes.

use crate::common::Finish;
use std::process::Command;

#[test]
fn accepted_reports_are_well_formed() {
    let reports = ["healthy", "lost", "silent", "hostile", "waived"].map(|name| format!("{name}.xml"));
    let mut xmllint = Command::new("xmllint");
    xmllint.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden"));
    xmllint.arg("--noout").args(reports).finish().exits(0);
}
