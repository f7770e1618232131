//! Every quorate command and option that the source spells exists. `tests/live/hints.rs` runs those that real clusters lead to.

mod with_config;

use clap::error::ErrorKind;
use clap::{Command, CommandFactory};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Options of other programs that a sentence names without their command.
const FOREIGN_OPTIONS: &str = include_str!("foreign-options.txt");

/// A string literal, a comment, or a paragraph of a data file or a runbook.
struct Text {
    place: String,
    words: String,
    kind: TextKind,
}

#[derive(Clone, Copy, PartialEq)]
enum TextKind {
    Message,
    Comment,
    /// Without backticks, and whatever its verb is.
    Command,
}

fn list_files(dir: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(dir).expect("a readable folder").flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let kind = entry.file_type().expect("a type");
        if name.contains("tests") || name.contains("testing") || name == "Cargo.toml" {
            continue;
        }
        if kind.is_dir() {
            list_files(&entry.path(), found);
        } else if kind.is_file() {
            found.push(entry.path());
        }
    }
}

fn read_texts() -> Vec<Text> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut files = Vec::new();
    ["src", "crates", "runbooks"].iter().for_each(|dir| list_files(&root.join(dir), &mut files));
    files.sort();
    let mut texts = Vec::new();
    for file in files {
        let name = file.strip_prefix(root).expect("inside").display().to_string();
        let read = || std::fs::read_to_string(&file).expect("text");
        match file.extension().and_then(|extension| extension.to_str()) {
            Some("rs") => texts.extend(split_rust(&name, &read())),
            Some("toml") => texts.extend(split_data_file(&name, &read())),
            Some("md") if name.starts_with("runbooks") => texts.extend(split_runbook(&name, &read())),
            _ => {}
        }
    }
    texts
}

/// Up to its unit tests, which spell wrong commands on purpose.
fn split_rust(file: &str, source: &str) -> Vec<Text> {
    let source = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let mut texts = Vec::new();
    let mut at = 0;
    while let Some(skipped) = source[at..].find(['"', '\'', '/']) {
        let (before, rest) = source.split_at(at + skipped);
        let mut add = |words, kind| {
            texts.push(Text { place: format!("{file}:{}", before.matches('\n').count() + 1), words, kind });
        };
        let length = if rest.starts_with("//") {
            let lines = rest.split_inclusive('\n').take_while(|line| line.trim_start().starts_with("//"));
            let lines: Vec<&str> = lines.collect();
            add(
                lines.iter().map(|line| line.trim().trim_start_matches(['/', '!'])).collect(),
                TextKind::Comment,
            );
            lines.iter().map(|line| line.len()).sum()
        } else if rest.starts_with('"') {
            let (words, length) = read_literal(before, rest);
            match before.trim_end() {
                call if call.ends_with("suggest_command(") || call.ends_with("QuorateCommand::new(") => {
                    add(format!("quorate {words}"), TextKind::Command)
                }
                call if call.ends_with("command_line(") => add(words, TextKind::Command),
                _ => add(words.replace("\\\n", " "), TextKind::Message),
            }
            length
        } else {
            ["'\"'", "'\\\"'", "'\\''"]
                .iter()
                .find(|quote| rest.starts_with(**quote))
                .map_or(1, |quote| quote.len())
        };
        at = before.len() + length;
    }
    texts
}

/// Its value, and its length in the source.
fn read_literal(before: &str, rest: &str) -> (String, usize) {
    let opening = before.trim_end_matches('#');
    if opening.ends_with('r') {
        let closing = format!("\"{}", &before[opening.len()..]);
        let words = rest[1..].split(&closing).next().unwrap_or_default();
        return (words.to_owned(), 1 + words.len() + closing.len());
    }
    let mut words = String::new();
    let mut characters = rest.char_indices().skip(1).peekable();
    while let Some((at, character)) = characters.next() {
        match character {
            '"' => return (words, at + 1),
            '\\' => match characters.next() {
                Some((_, '\n')) => while characters.next_if(|(_, next)| next.is_whitespace()).is_some() {},
                Some((_, 'n')) => words.push('\n'),
                escaped => words.extend(escaped.map(|(_, escaped)| escaped)),
            },
            other => words.push(other),
        }
    }
    (words, rest.len())
}

/// The patterns of a cause are the words of a server.
fn split_data_file(file: &str, source: &str) -> Vec<Text> {
    let lines = source.lines().enumerate().map(|(at, line)| {
        let is_advice = line.starts_with("fix = ") || line.starts_with("summary = ");
        let kind = if is_advice { TextKind::Message } else { TextKind::Comment };
        Text { place: format!("{file}:{}", at + 1), words: line.replace("\\\"", "\""), kind }
    });
    lines.collect()
}

fn split_runbook(file: &str, source: &str) -> Vec<Text> {
    let mut texts: Vec<Text> = Vec::new();
    let (mut is_code, mut continues) = (false, false);
    for (at, line) in source.lines().map(str::trim).enumerate() {
        let is_fence = line.starts_with("```");
        is_code ^= is_fence;
        match texts.last_mut() {
            _ if is_fence => {}
            Some(last) if continues => last.words = format!("{} {line}", last.words.trim_end_matches('\\')),
            _ => {
                let kind = if is_code { TextKind::Command } else { TextKind::Message };
                texts.push(Text { place: format!("{file}:{}", at + 1), words: line.to_owned(), kind });
            }
        }
        continues = if is_code { line.ends_with('\\') } else { !is_fence && !line.is_empty() };
    }
    texts
}

/// Between backticks, or as an indented line of a help text. A sentence can begin with "quorate" too.
fn list_commands<'t>(text: &'t Text, tree: &Command) -> Vec<&'t str> {
    let has_verb =
        |line: &&str| line.split(' ').nth(1).is_some_and(|verb| tree.find_subcommand(verb).is_some());
    let found: Vec<&str> = match text.kind {
        TextKind::Command => vec![&text.words],
        TextKind::Comment => {
            text.words.split('`').skip(1).step_by(2).filter(|span| !names_several_commands(span)).collect()
        }
        TextKind::Message => {
            let lines =
                text.words.lines().filter(|line| !line.contains('`') && !names_several_commands(line));
            let lines = lines.map(|line| line.trim().trim_start_matches("more: ")).filter(has_verb);
            text.words.split('`').skip(1).step_by(2).chain(lines).collect()
        }
    };
    let ends = [" && ", " || ", " | ", " # ", " > ", " >> ", " < ", " 2>", "; ", ", "];
    let own = found.into_iter().flat_map(|line| ends.iter().fold(vec![line], split_all));
    own.map(str::trim).filter(|command| command.starts_with("quorate ")).collect()
}

/// As in `save|diff`, `list and show`, or a line of a usage.
fn names_several_commands(line: &str) -> bool {
    line.contains(" and ")
        || line.contains("[OPTIONS]")
        || line.split(' ').any(|word| word.len() > 1 && word.contains('|'))
}

fn split_all<'t>(parts: Vec<&'t str>, mark: &&str) -> Vec<&'t str> {
    parts.into_iter().flat_map(|part| part.split(*mark)).collect()
}

/// As a shell splits them. A placeholder at the end of a word, as in `run{options}`, brings its own space.
fn split_words(command: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut quote = None;
    for character in command.chars() {
        match character {
            '\'' | '"' if quote.is_none() => quote = Some(character),
            _ if quote == Some(character) => quote = None,
            ' ' if quote.is_none() => words.push(String::new()),
            _ => words.last_mut().expect("one word").push(character),
        }
    }
    let cut = |word: String| match word.split_once('{') {
        Some((name, _)) if name.ends_with(|last: char| last.is_ascii_lowercase()) => name.to_owned(),
        _ => word,
    };
    words.into_iter().filter(|word| !word.is_empty()).map(cut).collect()
}

fn is_placeholder(word: &str) -> bool {
    word.contains(['{', '…', '$', '['])
        || word.as_bytes().windows(2).any(|two| two.iter().all(u8::is_ascii_uppercase))
        || word == "N"
}

/// The same commands and options, for which any text is a valid value.
fn accept_any_value(command: Command) -> Command {
    let open = command.mut_args(|argument| match argument.get_action().takes_values() {
        true => argument.value_parser(clap::value_parser!(String)),
        false => argument,
    });
    open.mut_subcommands(accept_any_value)
}

struct Parser {
    exact: Command,
    lenient: Command,
}

impl Parser {
    fn new() -> Parser {
        Parser {
            exact: quorate::cli::App::command(),
            lenient: accept_any_value(quorate::cli::App::command()),
        }
    }

    /// A sentence may leave out operands, or the value of its last option.
    fn find_fault(&mut self, command: &str) -> Option<String> {
        let mut words = split_words(command);
        let mut verb = &self.exact;
        let mut verbs = 1;
        while let Some(below) = words.get(verbs).and_then(|word| verb.find_subcommand(word)) {
            (verb, verbs) = (below, verbs + 1);
        }
        if verb.has_subcommands() && words.get(verbs).is_some_and(|word| is_placeholder(word)) {
            words.truncate(verbs);
        }
        if let [_, first, second, page, ..] = &words[..]
            && first == "runbook"
            && ["show", "run"].contains(&second.as_str())
            && !is_placeholder(page)
            && !page.starts_with('-')
            && !is_runbook(page)
        {
            return Some(format!("there is no runbook {page}"));
        }
        // `{}` and `…` can stand for options, or for nothing.
        let shorter = words.iter().filter(|word| !word.starts_with(['{', '…', '['])).cloned().collect();
        let longer = [words.clone(), vec!["VALUE".to_owned()]].concat();
        let ends_with_option = words.last().is_some_and(|last| last.starts_with("--"));
        let fault = self.parse(words)?;
        self.parse(shorter)?;
        if ends_with_option {
            self.parse(longer)?;
        }
        Some(fault)
    }

    fn parse(&mut self, words: Vec<String>) -> Option<String> {
        let tree =
            if words.iter().any(|word| is_placeholder(word)) { &mut self.lenient } else { &mut self.exact };
        let error = tree.try_get_matches_from_mut(words).err()?;
        match error.kind() {
            ErrorKind::MissingRequiredArgument
            | ErrorKind::MissingSubcommand
            | ErrorKind::DisplayHelp
            | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand
            | ErrorKind::DisplayVersion => None,
            _ => error.to_string().lines().next().map(str::to_owned),
        }
    }
}

/// The name of a page, with or without its system, or that of a check.
fn is_runbook(name: &str) -> bool {
    let is_page =
        |page: &quorate::runbook::Page| page.name == name || page.name.ends_with(&format!("-{name}"));
    quorate::runbook::PAGES.iter().any(is_page)
        || quorate::checks::catalogue().any(|check| check.slug == name)
}

fn list_options(command: &Command) -> BTreeSet<String> {
    let own = command.get_arguments().filter_map(|argument| Some(format!("--{}", argument.get_long()?)));
    own.chain(command.get_subcommands().flat_map(list_options)).collect()
}

/// The long options in a sentence that are not part of a command between backticks.
fn list_lone_options(text: &Text) -> Vec<&str> {
    let is_plain = |word: &&str| word.chars().all(|character| character.is_ascii_lowercase());
    let is_sentence =
        text.words.split_whitespace().filter(is_plain).count() >= 2 && !text.words.contains("[OPTIONS]");
    let is_shell_or_style_sheet = text.words.contains("\"$") || text.words.contains("var(--");
    if text.kind != TextKind::Message || !is_sentence || is_shell_or_style_sheet {
        return Vec::new();
    }
    let parts = text.words.split('`').enumerate().filter(|(at, part)| at % 2 == 0 || part.starts_with("--"));
    let words = parts.flat_map(|(_, part)| {
        part.split(|character: char| !character.is_ascii_alphanumeric() && character != '-')
    });
    let is_option = |word: &&str| {
        word.strip_prefix("--")
            .is_some_and(|name| name.starts_with(char::is_lowercase) && !name.ends_with('-'))
    };
    words.filter(is_option).collect()
}

#[test]
fn every_spelled_command_is_accepted() {
    let mut parser = Parser::new();
    let (mut parsed, mut faults) = (0, Vec::new());
    for text in read_texts() {
        for command in list_commands(&text, &parser.exact) {
            parsed += 1;
            faults.extend(
                parser.find_fault(command).map(|fault| format!("{}: `{command}`: {fault}", text.place)),
            );
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    assert!(parsed > 500, "only {parsed} commands were found");
}

/// A hidden alias does not count: the user cannot look it up.
#[test]
fn every_option_that_a_sentence_names_exists() {
    let mut tree = quorate::cli::App::command();
    tree.build();
    let own = list_options(&tree);
    let foreign: BTreeSet<&str> = FOREIGN_OPTIONS
        .lines()
        .filter(|line| !line.starts_with('#'))
        .flat_map(str::split_whitespace)
        .collect();
    let texts = read_texts();
    let named =
        texts.iter().flat_map(|text| list_lone_options(text).into_iter().map(move |option| (text, option)));
    let unknown = named.filter(|(_, option)| !own.contains(*option) && !foreign.contains(option));
    let faults: Vec<String> = unknown.map(|(text, option)| format!("{}: {option}", text.place)).collect();
    assert!(faults.is_empty(), "correct these, or add them to foreign-options.txt:\n{}", faults.join("\n"));
}

#[test]
fn wrong_commands_are_found_in_source_code() {
    let source = r#"
        let quote = '"';
        hint("run `quorate recover run{options} --snapshot` or `quorate member replace {name} --dry-run`");
        hint("run `quorate recover \
              begin` or `quorate check {cluster} --timeout DURATION --slow`");
        command_line("quorate restore-all", &[]);
        suggest_command("snapshot store", target, &[]);
        hint("see `quorate runbook show no-page`, `quorate check -o poem && ls`, or add --made-up");
    "#;
    let mut parser = Parser::new();
    let texts = split_rust("a.rs", source);
    let mut commands: Vec<&str> = texts.iter().flat_map(|text| list_commands(text, &parser.exact)).collect();
    commands.retain(|command| parser.find_fault(command).is_some());
    let wrong = [
        "quorate recover begin",
        "quorate check {cluster} --timeout DURATION --slow",
        "quorate restore-all",
        "quorate snapshot store",
        "quorate runbook show no-page",
        "quorate check -o poem",
    ];
    assert_eq!(commands, wrong);
    assert_eq!(texts.iter().flat_map(list_lone_options).collect::<Vec<_>>(), ["--made-up"]);
}
