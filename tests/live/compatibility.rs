//! What earlier releases promised and wrote still works. Each test runs for every directory in `tests/releases/`.

mod site;
mod clients;
mod lab;
mod journals;
mod plan_versions;
mod lost_hosts;
mod key_restores;
mod salvage;
mod repositories;
mod vault;
mod core_program;
mod library;
