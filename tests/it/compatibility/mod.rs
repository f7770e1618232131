//! What the last release has promised still works, and the files of all releases in `tests/releases/` open.
//! `tests/live/compatibility/` has the files that need a server.

mod command_line;
mod diagnoses;
mod outputs;
mod repositories;
mod runs;
mod salvage;
mod stored_files;
mod vault;
