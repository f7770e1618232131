//! `quorate config`: write the config file, show what is in force, and find what is no longer true.

mod check;
mod init;
mod machines;
mod show;
mod toml_text;

pub(super) use check::ConfigCheckReport;
pub(super) use show::ConfigShowReport;

use super::Context;
use crate::failure::Failure;
use clap::Subcommand;

/// The verbs of `quorate config`.
#[derive(Debug, Subcommand)]
pub(in crate::cli) enum ConfigCommand {
    Init(init::InitArgs),
    Show(show::ShowArgs),
    Check(check::CheckArgs),
}

pub(in crate::cli) fn run(command: &ConfigCommand, context: &Context) -> Result<u8, Failure> {
    match command {
        ConfigCommand::Init(args) => init::write_config(args, context),
        ConfigCommand::Show(args) => show::show_config(args, context),
        ConfigCommand::Check(args) => check::check_config(args, context),
    }
}
