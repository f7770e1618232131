//! The helper for volumes is committed: see scripts/build-helpers.

fn main() {}
