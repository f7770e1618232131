//! `quorate runbook`: the pages to follow, and their commands one after the other.

use super::settings::{load_config, parse_backend};
use super::{Context, OutputFormat};
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::nearest::closest_match;
use crate::render::{self, escape};
use crate::runbook::{BlockKind, CommandBlock, PAGES, Page, find_runbook};
use crate::{checks, quote};
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;
use std::ffi::OsString;

/// The verbs of `quorate runbook`.
#[derive(Debug, Subcommand)]
pub(super) enum RunbookCommand {
    List(ListArgs),
    Show(ShowArgs),
    Run(RunArgs),
}

/// List the runbooks, and the checks that refer to them
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate runbook list\n\n\
    Exit codes: 0 ok · 64 usage")]
pub(super) struct ListArgs {
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// Show a runbook
///
/// On a terminal it is formatted; in a pipe it is Markdown.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate runbook show etcd-stuck-quorum\n  \
    quorate runbook show quorum-lost prod-etcd   # for a check, with that cluster\n\n\
    Exit codes: 0 ok · 64 unknown runbook")]
pub(super) struct ShowArgs {
    /// Name of the runbook, or of a check
    #[arg(value_name = "PAGE")]
    page: String,
    #[command(flatten)]
    values: Placeholders,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// Run the commands of a runbook, one after the other
///
/// Commands that only read run at once. Before each command that changes something, quorate asks you; the command
/// then asks for its own confirmation. Commands of other programs (etcdctl, systemctl) are shown, but not run.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate runbook run etcd-stuck-quorum prod-etcd --dry-run\n  \
    quorate runbook run etcd-stuck-quorum prod-etcd\n  \
    quorate runbook run etcd-replace-member prod-etcd --set member=n3 \\\n    --set peer_url=https://10.0.0.3:2380\n\n\
    Exit codes: 0 all commands ran · 4 no terminal to ask on, or a necessary step was declined · 64 usage or configuration · else the exit \
    code of the change that failed")]
pub(super) struct RunArgs {
    /// Name of the runbook, or of a check
    #[arg(value_name = "PAGE")]
    page: String,
    #[command(flatten)]
    values: Placeholders,
    /// Show the commands; run nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask; pass --yes to each change
    #[arg(long)]
    yes: bool,
}

/// Values for the placeholders in braces.
#[derive(Debug, Args)]
struct Placeholders {
    /// Name in the config file, or URL: replaces {cluster}
    #[arg(value_name = "TARGET", value_parser = operand)]
    cluster: Option<String>,
    /// Value that replaces {NAME}
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_assignment)]
    set: Vec<(String, String)>,
}

/// A placeholder of a command that has no value.
#[derive(Debug, PartialEq)]
struct MissingValue {
    name: String,
}

fn parse_assignment(text: &str) -> Result<(String, String), ErrorChain> {
    let pair = text.split_once('=').filter(|(name, _)| !name.is_empty());
    let (name, value) = pair.context("write NAME=VALUE")?;
    Ok((name.to_owned(), operand(value)?))
}

/// A value for an operand of a command. If it started with `-`, it would become an option.
fn operand(text: &str) -> Result<String, ErrorChain> {
    match text.starts_with('-') {
        true => Err(format_err!(
            "a value that begins with - would be an option of the command: give a member by its id"
        )),
        false => Ok(text.to_owned()),
    }
}

/// Result of `quorate runbook list -o json` and `show -o json`.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct RunbooksReport {
    /// `quorate.runbooks/v1`.
    schema: &'static str,
    /// In the order in which they are listed.
    runbooks: Vec<RunbookReport>,
}

/// One page.
#[derive(Debug, Serialize, JsonSchema)]
struct RunbookReport {
    /// Its name.
    name: &'static str,
    /// Its title.
    title: &'static str,
    /// When it is for.
    summary: String,
    /// Checks whose findings refer to it.
    checks: Vec<&'static str>,
    /// The page as Markdown; `null` in a list.
    text: Option<String>,
}

pub(super) fn run(verb: &RunbookCommand, context: &Context) -> Result<u8, Failure> {
    match verb {
        RunbookCommand::List(args) => list_pages(args, context),
        RunbookCommand::Show(args) => show_page(args, context),
        RunbookCommand::Run(args) => run_page(args, context),
    }
}

fn list_pages(args: &ListArgs, context: &Context) -> Result<u8, Failure> {
    let runbooks = PAGES.iter().map(|page| page_report(page, None)).collect();
    let report = RunbooksReport { schema: "quorate.runbooks/v1", runbooks };
    let rows: Vec<Vec<String>> = report
        .runbooks
        .iter()
        .map(|runbook| vec![runbook.name.to_owned(), runbook.title.to_owned()])
        .collect();
    context.answer(args.output, &report, |out| out.grid(&["RUNBOOK", "FOR"], &rows, &["FOR"]))
}

fn page_report(page: &'static Page, text: Option<String>) -> RunbookReport {
    let naming = checks::catalogue().filter(|check| {
        check
            .backends()
            .into_iter()
            .any(|backend| check.runbook_page(backend).map(|p| p.name) == Some(page.name))
    });
    RunbookReport {
        name: page.name,
        title: page.title(),
        summary: page.summary(),
        checks: naming.map(|check| check.slug).collect(),
        text,
    }
}

fn show_page(args: &ShowArgs, context: &Context) -> Result<u8, Failure> {
    let pages = find_pages(&args.page, &args.values, context)?;
    let page = pages[0];
    let filled = args.values.fill_quoted(page.text);
    let text = render::escape_lines(&filled);
    let runbooks = vec![page_report(page, Some(filled))];
    let report = RunbooksReport { schema: "quorate.runbooks/v1", runbooks };
    context.answer(args.output, &report, |out| match out.style.width {
        Some(_) => render::runbook::write_runbook(&text, out),
        None => write!(out, "{text}"),
    })?;
    for other in &pages[1..] {
        context.notify(&format!(
            "hint: for another system: `{}`",
            quote::command_line("quorate runbook show", &[other.name])
        ));
    }
    Ok(0)
}

/// The page with this name, or those of the check with this name: one for each system that the target can be. Never empty.
fn find_pages(name: &str, values: &Placeholders, context: &Context) -> Result<Vec<&'static Page>, Failure> {
    if let Some(page) = find_runbook(name) {
        return Ok(vec![page]);
    }
    let Some(check) = checks::find_check(name) else {
        let failure = Failure::usage(format!("there is no runbook `{name}`, and no such check"));
        let names = PAGES.iter().map(|page| page.name).chain(checks::catalogue().map(|check| check.slug));
        return Err(match closest_match(name, names) {
            Some(nearest) => failure.hint(format!("did you mean `{nearest}`?")),
            None => failure.hint("see `quorate runbook list`"),
        });
    };
    let meant =
        guess_backend(values.cluster.as_deref(), context).filter(|meant| check.backends().contains(meant));
    let backends = meant.map_or_else(|| check.backends(), |meant| vec![meant]);
    let mut pages: Vec<&Page> =
        backends.into_iter().filter_map(|backend| check.runbook_page(backend)).collect();
    pages.dedup();
    if pages.is_empty() {
        let explain = quote::command_line("quorate explain", &[name]);
        return Err(
            Failure::usage(format!("the check {name} has no runbook")).hint(format!("see `{explain}`"))
        );
    }
    Ok(pages)
}

/// By the scheme of the target, or from the config file. A runbook is also shown if that file is broken.
fn guess_backend(target: Option<&str>, context: &Context) -> Option<BackendKind> {
    if let Some((scheme, _)) = target.and_then(|target| target.split_once("://")) {
        return parse_backend(scheme.split('+').next()?).ok();
    }
    let config = load_config(context).ok()?;
    let meant = config.clusters.iter().filter(|(name, _)| target.is_none_or(|target| target == *name));
    let mut backends = meant.map(|(_, cluster)| cluster.backend);
    let first = backends.next()?;
    backends.all(|other| other == first).then_some(first)
}

impl Placeholders {
    fn all_values(&self) -> BTreeMap<&str, &str> {
        let set = self.set.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        self.cluster.iter().map(|cluster| ("cluster", cluster.as_str())).chain(set).collect()
    }

    /// As an argument, which no shell reads.
    fn fill_argument(&self, text: &str) -> String {
        self.fill_with(text, str::to_owned)
    }

    /// Fills in the values with shell quoting, because people copy commands from this text.
    fn fill_quoted(&self, text: &str) -> String {
        self.fill_with(text, |value| quote::shell_join(&[value.to_owned()]))
    }

    fn fill_with(&self, text: &str, written: impl Fn(&str) -> String) -> String {
        let values = self.all_values();
        let mut parts = text.split('{');
        let mut filled = parts.next().unwrap_or_default().to_owned();
        // Replace in one pass: a value can have braces itself.
        for part in parts {
            match part.split_once('}').and_then(|(name, rest)| Some((values.get(name)?, rest))) {
                Some((value, rest)) => filled += &(written(value) + rest),
                None => filled += &format!("{{{part}"),
            }
        }
        filled
    }

    /// A command's words, filled in one by one, so that a value is never more than one word.
    fn fill_words(&self, command: &str) -> Result<Vec<String>, MissingValue> {
        let values = self.all_values();
        let mut names = command.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0));
        match names.find(|name| !values.contains_key(name)) {
            Some(missing) => Err(MissingValue { name: missing.to_owned() }),
            None => Ok(command.split_whitespace().map(|word| self.fill_argument(word)).collect()),
        }
    }
}

fn run_page(args: &RunArgs, context: &Context) -> Result<u8, Failure> {
    let pages = find_pages(&args.page, &args.values, context)?;
    let [page] = pages.as_slice() else {
        let names: Vec<&str> = pages.iter().map(|page| page.name).collect();
        return Err(Failure::usage(format!("the check {} has a runbook for each system", args.page))
            .hint(format!("name one: {}", names.join(", "))));
    };
    let steps = page.blocks().into_iter().filter(|block| block.kind == BlockKind::Step && !args.dry_run);
    let missing =
        steps.flat_map(|block| block.commands).find_map(|command| args.values.fill_words(&command).err());
    if let Some(missing) = missing.map(|missing| missing.name).filter(|name| name != "cluster") {
        let show = quote::command_line("quorate runbook show", &[page.name]);
        return Err(Failure::usage(format!("{} needs --set {missing}=…", page.name))
            .hint(format!("see what it is: `{show}`")));
    }
    context.notify(page.title());
    for block in page.blocks() {
        for command in &block.commands {
            let code = run_command(&block, command, args, context)?;
            if code != 0 && block.kind.is_change() {
                context.notify(&format!("it ended with {code}: the runbook stops here"));
                return Ok(code);
            }
        }
    }
    Ok(0)
}

/// One command of a block; its exit code.
fn run_command(
    block: &CommandBlock,
    command: &str,
    args: &RunArgs,
    context: &Context,
) -> Result<u8, Failure> {
    let shown = escape(&args.values.fill_quoted(command));
    if block.kind == BlockKind::ByHand {
        context.notify(&format!("[by hand] {}: {shown}", block.under));
        return Ok(0);
    }
    let mut words = match args.values.fill_words(command) {
        Ok(words) => words,
        Err(missing) if missing.name == "cluster" => {
            let command = quote::command_line("quorate runbook run", &[&args.page, "TARGET"]);
            return Err(Failure::usage("no cluster is given").hint(format!("give one: `{command}`")));
        }
        Err(MissingValue { name: missing }) => {
            context.notify(&format!("[skipped] {}: {shown}: give --set {missing}=…", block.under));
            return Ok(0);
        }
    };
    let kind = if block.kind == BlockKind::Look { "look" } else { "change" };
    context.notify(&format!("[{kind}] {}: {shown}", block.under));
    if args.dry_run {
        return Ok(0);
    }
    if block.kind.is_change() && !confirm_change(args, context)? {
        if block.kind == BlockKind::Step {
            return Err(Failure::refused("this step was not confirmed, and the next ones need it"));
        }
        context.notify("[skipped]");
        return Ok(0);
    }
    if block.kind.is_change() && args.yes && !words.iter().any(|word| word == "--dry-run") {
        words.push("--yes".to_owned());
    }
    if let Some(config) = &context.options.config {
        words.extend(["--config".to_owned(), config.display().to_string()]);
    }
    let code = super::run(words.into_iter().map(OsString::from), context);
    if code != 0 && block.kind == BlockKind::Look {
        // A non-zero exit code of a command that only reads does not stop the runbook.
        context.notify(&format!("(exit code {code})"));
    }
    Ok(code)
}

fn confirm_change(args: &RunArgs, context: &Context) -> Result<bool, Failure> {
    if args.yes {
        return Ok(true);
    }
    match context.prompt("Type `yes` to run it, anything else to skip it: ")? {
        Some(typed) => Ok(typed == "yes"),
        None => Err(Failure::refused("there is no terminal to confirm on")
            .hint("see the commands with --dry-run, or pass --yes")),
    }
}

#[cfg(test)]
mod tests {
    use super::super::App;
    use super::*;
    use clap::Parser;

    fn example_values() -> Placeholders {
        let set = [
            ("member", "n3"),
            ("replacement", "n4"),
            ("survivor", "n1"),
            ("peer_url", "https://10.0.0.3:2380"),
            ("endpoint", "https://10.0.0.1:2379"),
            ("data_dir", "/var/lib/etcd"),
            ("host_port", "10.0.0.1:2379"),
            ("run", "20261124t211834z-3043"),
            ("snapshot", "/backup/a.db"),
            ("other", "/backup/b.db"),
            ("backup_dir", "/backup"),
        ];
        let commands = "renew trust_both new_certificate trust_new add_certificate listen_https accept_tls use_tls require_tls";
        let set = set.into_iter().chain(commands.split(' ').map(|name| (name, "sh step.sh")));
        let set = set.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        Placeholders { cluster: Some("prod".into()), set }
    }

    /// All lines that start with quorate, also those that are not run.
    #[test]
    fn every_command_of_quorate_in_a_page_is_one() {
        let values = example_values();
        let mut parsed = 0;
        for page in PAGES {
            for block in page.blocks() {
                for command in block.commands.iter().filter(|command| command.starts_with("quorate ")) {
                    let words = values.fill_words(command);
                    assert!(words.is_ok(), "{}: `{command}`: no value for {words:?}", page.name);
                    let app = App::try_parse_from(words.unwrap_or_default());
                    assert!(
                        app.is_ok(),
                        "{}: `{command}`: {}",
                        page.name,
                        app.err().map(|e| e.to_string()).unwrap_or_default()
                    );
                    parsed += 1;
                }
            }
        }
        assert!(parsed > 30, "{parsed} commands");
    }

    #[test]
    fn a_value_is_one_word_and_a_missing_one_is_named() {
        let values = Placeholders { cluster: Some("a b; c".into()), set: Vec::new() };
        assert_eq!(
            values.fill_words("quorate check {cluster}"),
            Ok(vec!["quorate".into(), "check".into(), "a b; c".into()])
        );
        assert_eq!(
            values.fill_words("quorate member lead {cluster} {member}"),
            Err(MissingValue { name: "member".into() })
        );
        assert_eq!(parse_assignment("a=b=c"), Ok(("a".into(), "b=c".into())));
        assert!(parse_assignment("=b").is_err() && parse_assignment("a").is_err());
    }

    #[test]
    fn a_value_is_neither_an_option_nor_a_second_command() {
        for text in ["member=--yes", "member=-v"] {
            assert!(parse_assignment(text).is_err_and(|why| why.to_string().contains("option")), "{text}");
        }
        let option =
            App::try_parse_from(["quorate", "runbook", "run", "etcd-stuck-quorum", "--", "--config=/tmp/x"]);
        assert!(option.is_err(), "a target that begins with - is refused");
        let values = Placeholders { cluster: Some("a; reboot".into()), set: Vec::new() };
        assert_eq!(values.fill_quoted("quorate check {cluster}"), "quorate check 'a; reboot'");
    }
}
