//! What earlier releases promised and wrote still works. Each test runs for every directory in `tests/releases/`.

mod release;
mod names;
mod site;
mod clients;
mod command_line;
mod outputs;
mod stored_files;
mod lab;
mod journals;
mod plan_versions;
mod repositories;
