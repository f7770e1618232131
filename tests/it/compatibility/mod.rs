//! What earlier releases promised and wrote still works. Each test runs for every directory in `tests/releases/`.
//! `tests/live/compatibility/` has the files that need a server.

mod command_line;
mod diagnoses;
mod outputs;
mod repositories;
mod runs;
mod salvage;
mod stored_files;
mod vault;
