//! `quorate config`: write the config file, show what is in force, and find what is no longer true.

mod backup_keys;
mod check;
mod init;
mod show;

pub(super) use check::ConfigCheckReport;
pub(super) use show::ConfigShowReport;

use super::Context;
use crate::backend::{Backend, ObserveOptions, Occasion};
use crate::facts::Facts;
use crate::failure::Failure;
use crate::transport::block_on;
use clap::Subcommand;
use std::time::Duration;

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

/// The time limit for the cluster's answers.
const OBSERVE_TIMEOUT: Duration = Duration::from_secs(3);

/// The cluster as it is seen now.
fn observe_cluster(backend: &dyn Backend, context: &Context) -> Result<Facts, Failure> {
    let options = ObserveOptions {
        timeout: OBSERVE_TIMEOUT,
        deep: false,
        for_checks: false,
        occasion: Occasion::Single,
        window: None,
        state_dir: context.state_dir(),
        now: context.now(),
    };
    block_on(backend.observe(&options))
}
