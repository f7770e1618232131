//! `quorate completions`: shell completions, generated from the clap definition.

use super::{Context, files};
use crate::failure::Failure;
use clap::{Args, ValueEnum};
use clap_complete::{Generator, Shell};
use std::path::PathBuf;

/// Print shell completions
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate completions bash > /usr/share/bash-completion/completions/quorate\n  \
    quorate completions zsh > /usr/share/zsh/site-functions/_quorate\n  \
    quorate completions fish > ~/.config/fish/completions/quorate.fish\n  \
    quorate completions powershell >> $PROFILE\n  \
    quorate completions elvish >> ~/.config/elvish/rc.elv\n  \
    quorate completions --to completions/\n\n\
    Exit codes: 0 ok · 2 a file cannot be written · 64 usage")]
pub(super) struct CompletionsArgs {
    /// Shell
    #[arg(value_enum, required_unless_present = "all")]
    shell: Option<Shell>,
    /// Write the files for all shells to a directory
    #[arg(long = "to", value_name = "DIR", conflicts_with = "shell")]
    all: Option<PathBuf>,
}

pub(super) fn run(args: &CompletionsArgs, context: &Context) -> Result<u8, Failure> {
    if let Some(shell) = args.shell {
        context.print(&generate_completions(shell))?;
    }
    if let Some(dir) = &args.all {
        let wrong = |error| Failure::failed(error).context(format!("cannot write to {}", dir.display()));
        files::check_destination(dir, context)?;
        std::fs::create_dir_all(dir).map_err(wrong)?;
        for shell in Shell::value_variants() {
            files::replace_file(
                &dir.join(shell.file_name("quorate")),
                &generate_completions(*shell),
                context,
            )
            .map_err(wrong)?;
        }
    }
    Ok(0)
}

fn generate_completions(shell: Shell) -> Vec<u8> {
    let mut bytes = Vec::new();
    clap_complete::generate(shell, &mut super::command_tree(), "quorate", &mut bytes);
    bytes
}
