//! `quorate man`: manual pages, generated from the clap definition.

use super::{Context, files};
use crate::failure::Failure;
use crate::nearest::closest_match;
use clap::{Args, Command};
use clap_mangen::Man;
use std::io;
use std::path::{Path, PathBuf};

/// Print a manual page, or write all of them
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate man | man -l -\n  \
    quorate man check | man -l -\n  \
    quorate man --to /usr/local/share/man/man1\n\n\
    Exit codes: 0 ok · 2 a file cannot be written · 64 unknown command")]
pub(super) struct ManArgs {
    /// Command to print the page for [default: quorate itself]
    #[arg(value_name = "COMMAND")]
    command: Vec<String>,
    /// Write one page for each command to a directory
    #[arg(long = "to", value_name = "DIR", conflicts_with = "command")]
    dir: Option<PathBuf>,
}

pub(super) fn run(args: &ManArgs, context: &Context) -> Result<u8, Failure> {
    let mut tree = super::command_tree().disable_help_subcommand(true);
    tree.build();
    if let Some(dir) = &args.dir {
        let wrong = |error| Failure::failed(error).context(format!("cannot write to {}", dir.display()));
        files::check_destination(dir, context)?;
        std::fs::create_dir_all(dir).map_err(wrong)?;
        write_pages(&tree, dir, context).map_err(wrong)?;
    } else {
        let mut command = &tree;
        for word in &args.command {
            command = find_subcommand(command, word)?;
        }
        context.print(&render_page(command)?)?;
    }
    Ok(0)
}

fn find_subcommand<'a>(command: &'a Command, word: &str) -> Result<&'a Command, Failure> {
    command.find_subcommand(word).ok_or_else(|| {
        let path = command.get_bin_name().unwrap_or_else(|| command.get_name());
        let failure = Failure::usage(format!("unknown command `{path} {word}`"));
        match closest_match(word, command.get_subcommands().map(Command::get_name)) {
            Some(nearest) => failure.hint(format!("did you mean `{path} {nearest}`?")),
            None => failure.hint(format!("see `{path} --help`")),
        }
    })
}

fn write_pages(command: &Command, dir: &Path, context: &Context) -> io::Result<()> {
    for below in command.get_subcommands() {
        write_pages(below, dir, context)?;
    }
    files::replace_file(&dir.join(Man::new(command.clone()).get_filename()), &render_page(command)?, context)
}

fn render_page(command: &Command) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    Man::new(command.clone()).render(&mut bytes)?;
    Ok(bytes)
}
