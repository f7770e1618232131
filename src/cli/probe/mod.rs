//! `quorate probe`: measurements, each opt-in because it writes something or costs something.

mod commit;
mod disk;
mod tls;

pub(crate) use tls::TlsReport;

use super::Context;
use crate::failure::Failure;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(super) enum ProbeCommand {
    Disk(disk::DiskArgs),
    Commit(Box<commit::CommitArgs>),
    Tls(tls::TlsArgs),
}

pub(super) fn run(probe: &ProbeCommand, context: &Context) -> Result<u8, Failure> {
    match probe {
        ProbeCommand::Disk(args) => disk::run(args, context),
        ProbeCommand::Commit(args) => commit::run(args, context),
        ProbeCommand::Tls(args) => tls::run(args, context),
    }
}
