//! The help of every command, and the commands that texts suggest.

use super::command_tree;
use crate::render::display_width;
use crate::trust;
use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use std::path::{Path, PathBuf};

/// Lines of a terminal, without the one for the next prompt.
const SCREEN_LINES: usize = 23;

/// Every command with its full name.
fn list_commands() -> Vec<(String, Command)> {
    let mut tree = command_tree().term_width(80);
    tree.build();
    let mut commands = vec![("quorate".to_owned(), tree)];
    let mut next = 0;
    while let Some((name, command)) = commands.get(next).cloned() {
        let subcommands = command.get_subcommands().filter(|sub| sub.get_name() != "help");
        commands.extend(
            subcommands.map(|sub| (format!("{name} {}", sub.get_name()), sub.clone().term_width(80))),
        );
        next += 1;
    }
    commands
}

#[test]
fn short_help_fits_a_screen() {
    for (name, mut command) in list_commands() {
        let help = command.render_help().to_string();
        let widest = help.lines().map(display_width).max().unwrap_or(0);
        assert!(help.lines().count() <= SCREEN_LINES && widest <= 80, "{name}:\n{help}");
    }
}

#[test]
fn the_main_help_has_every_command_once() {
    let mut tree = command_tree();
    let help = tree.render_help().to_string();
    for command in tree.get_subcommands().filter(|command| command.get_name() != "help") {
        let name = command.get_name();
        let jobs = super::help::JOBS.iter().filter(|(_, names)| names.contains(&name)).count();
        let others = super::help::OTHERS.split(", ").filter(|other| *other == name).count();
        assert!(help.contains(name) && jobs + others == 1, "{name}:\n{help}");
    }
}

#[test]
fn long_help_has_examples_and_ends_its_options_with_the_global_ones() {
    for (name, mut command) in list_commands().into_iter().skip(1) {
        let help = command.render_long_help().to_string();
        let (own, global) = help.split_once("\nGlobal options:\n").expect("a heading");
        assert!(!own.contains("--config <") && global.contains("--config <"), "{name}:\n{help}");
        assert!(command.has_subcommands() || global.contains("Examples:\n"), "{name}:\n{help}");
    }
}

/// Clap keeps the long help of a changed argument: `--help` would explain TARGET only, and not the operand.
#[test]
fn operands_are_not_explained_as_targets() {
    let mut operands = 0;
    for (name, command) in list_commands() {
        for words in command.get_positionals().filter(|words| words.get_id() == "targets") {
            if words.get_value_names().is_some_and(|names| names[0] != "TARGET") {
                operands += 1;
                assert!(words.get_long_help().is_none(), "{name}: {words:?}");
            }
        }
    }
    assert!(operands > 0);
}

/// The words of a command line in a text, up to the first operator or comment of a shell.
fn split_words(line: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut quoted = false;
    for character in line.chars() {
        match character {
            '\'' => quoted = !quoted,
            '|' | '>' | '&' | '#' if !quoted => break,
            ' ' if !quoted => words.push(String::new()),
            _ => words.last_mut().expect("one").push(character),
        }
    }
    words.retain(|word| !word.is_empty() && word != "…");
    words
}

#[test]
fn examples_can_be_typed() {
    for (name, command) in list_commands() {
        let help = command.get_after_long_help().map(ToString::to_string).unwrap_or_default();
        let examples = help.split("\n\n").find(|part| part.starts_with("Examples:")).unwrap_or_default();
        assert!(
            examples.lines().all(|line| display_width(line) <= 80),
            "{name}: help would break a line:\n{examples}"
        );
        for example in
            help.replace("\\\n", " ").lines().map(str::trim).filter(|line| line.starts_with("quorate "))
        {
            let parsed = command_tree().try_get_matches_from(split_words(example));
            assert!(parsed.is_ok(), "{name}: {example}: {}", parsed.expect_err("a reason"));
        }
    }
}

/// Where a text has a value that is known only when it is written.
const PLACEHOLDER: &str = "PLACEHOLDER";

/// Format strings with a placeholder for each value.
fn fill_placeholders(text: &str) -> String {
    let mut parts = text.split('{');
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |filled, part| filled + PLACEHOLDER + part.split_once('}').map_or("", |(_, rest)| rest))
}

fn list_sources(dir: &Path, sources: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(dir).expect("readable").flatten() {
        let path = entry.path();
        if path.is_dir() {
            list_sources(&path, sources);
        } else if path.extension().is_some_and(|extension| extension == "rs" || extension == "md") {
            sources.push(path);
        }
    }
}

/// Commands in a source file or page: between backticks, completed with names, or on a line of their own in a block.
fn find_commands(path: &Path) -> Vec<String> {
    let text = trust::read_text(path).expect("UTF-8");
    let lines =
        text.lines().map(|line| line.trim().trim_start_matches("///").trim_start_matches("//!").trim());
    let joined = lines.collect::<Vec<_>>().join(" ").replace("\\ ", "");
    let quoted = joined.split('`');
    let completed = joined.split("command_line(").skip(1).filter_map(|call| call.split('"').nth(1));
    let mut commands: Vec<String> = quoted.chain(completed).map(str::to_owned).collect();
    if path.extension().is_some_and(|extension| extension == "md") {
        let blocks = text.split("```").skip(1).step_by(2);
        commands.extend(blocks.flat_map(lines_of_block));
    }
    commands.retain(|command| command.starts_with("quorate "));
    commands
}

fn lines_of_block(block: &str) -> Vec<String> {
    block.replace("\\\n", " ").lines().map(|line| line.trim().to_owned()).collect()
}

/// What is wrong with a command in a text. Prose may leave out operands, and write `NAME` for a value.
fn find_fault(command: &str) -> Option<String> {
    let is_capital = |value: &str| value.contains(char::is_uppercase) && !value.contains(char::is_lowercase);
    let is_example = |value: &str| value.contains(PLACEHOLDER) || is_capital(value);
    let mut matches = match command_tree().try_get_matches_from(split_words(&fill_placeholders(command))) {
        Ok(matches) => matches,
        Err(error) => {
            let example = match error.get(ContextKind::InvalidValue) {
                Some(ContextValue::String(value)) => value.is_empty() || is_example(value),
                _ => error.to_string().contains(PLACEHOLDER),
            };
            let wrong = matches!(
                error.kind(),
                ErrorKind::UnknownArgument
                    | ErrorKind::InvalidSubcommand
                    | ErrorKind::ArgumentConflict
                    | ErrorKind::InvalidValue
                    | ErrorKind::ValueValidation
            );
            return (wrong && !example).then(|| error.to_string());
        }
    };
    while let Some((_, inner)) = matches.remove_subcommand() {
        matches = inner;
    }
    let values = |id: &str| matches.try_get_many::<String>(id).ok().flatten().into_iter().flatten();
    let is_target = |word: &String| !word.contains(':') || word.contains("://");
    let target = values("targets").find(|word| !is_target(word) && !is_example(word));
    let check = values("only")
        .chain(values("skip"))
        .find(|slug| !is_example(slug) && crate::checks::list_selectors().all(|known| known != *slug));
    let is_page = |name: &str| {
        crate::runbook::find_runbook(name).is_some() || crate::checks::find_check(name).is_some()
    };
    let page = values("page").find(|page| !is_example(page) && !is_page(page));
    let wrong = target.or(check).or(page);
    wrong.map(|word| format!("`{word}` is neither a target, nor a check, nor a runbook"))
}

#[test]
fn commands_in_texts_can_be_typed() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut sources = vec![root.join("README.md")];
    for dir in ["src", "crates", "runbooks"] {
        list_sources(&root.join(dir), &mut sources);
    }
    let mut faults = Vec::new();
    let mut commands = 0;
    for source in sources {
        for command in find_commands(&source) {
            commands += 1;
            faults.extend(
                find_fault(&command).map(|fault| format!("{}: {command}: {fault}", source.display())),
            );
        }
    }
    assert!(faults.is_empty() && commands > 100, "{commands} commands: {faults:#?}");
    for wrong in [
        "quorate check 127.0.0.1:2379",
        "quorate check --only no-such-check",
        "quorate chek",
        "quorate runbook show no-such-page",
    ] {
        assert!(find_fault(wrong).is_some(), "{wrong}");
    }
}

#[test]
fn a_flag_has_one_kind_of_value_everywhere() {
    let mut kinds = std::collections::BTreeMap::<String, std::collections::BTreeSet<String>>::new();
    for (name, command) in list_commands() {
        for (argument, flag) in
            command.get_arguments().filter_map(|argument| Some((argument, argument.get_long()?)))
        {
            let value = argument
                .get_value_names()
                .and_then(<[_]>::first)
                .filter(|_| argument.get_action().takes_values());
            let kind = match value.map_or("", |name| name.as_str()) {
                "FILE" | "DIR" | "PATH" | "FILE|DIR" | "REPOSITORY" => "PATH",
                "LAB" => "NAME",
                "X.Y.Z" => "VERSION",
                "etcd|zookeeper|consul|vault" => "BACKEND",
                other => other.trim_end_matches(",…"),
            };
            // In these two, `--key` selects a key, and the private key of TLS is `--client-key`.
            if flag == "key" && ["quorate snapshot get", "quorate snapshot restore"].contains(&name.as_str())
            {
                assert_eq!(kind, "KEY");
                continue;
            }
            kinds.entry(flag.to_owned()).or_default().insert(kind.to_owned());
        }
    }
    kinds.retain(|_, kinds| kinds.len() > 1);
    assert!(kinds.is_empty(), "{kinds:#?}");
}
