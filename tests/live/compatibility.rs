//! What the last release has promised still works, and the files of all releases in `tests/releases/` open.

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
