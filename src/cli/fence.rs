//! `quorate fence`: what makes a resource refuse writers that have lost their lock.

use super::Context;
use crate::failure::Failure;
use crate::lock::POSTGRES_FENCE;
use clap::{Args, Subcommand, ValueEnum};

/// The verbs of `quorate fence`.
#[derive(Debug, Subcommand)]
pub(super) enum FenceCommand {
    Sql(SqlArgs),
}

/// Print SQL that makes a database refuse old fencing tokens
///
/// The output is a table, two functions and how to use them. It can be applied again at any time. Other resources: `quorate runbook
/// show fencing`.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate fence sql postgres | psql -v ON_ERROR_STOP=1 DATABASE\n\n\
    Exit codes: 0 ok · 64 usage")]
pub(super) struct SqlArgs {
    /// Database: postgres
    #[arg(value_enum, hide_possible_values = true, value_name = "DATABASE")]
    database: Database,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Database {
    Postgres,
}

pub(super) fn run(verb: &FenceCommand, context: &Context) -> Result<u8, Failure> {
    let FenceCommand::Sql(args) = verb;
    let text = match args.database {
        Database::Postgres => POSTGRES_FENCE,
    };
    context.print(text.as_bytes())?;
    Ok(0)
}
