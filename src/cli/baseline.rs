//! `quorate baseline save|diff`: who is supposed to be a member, and what has changed since.

use super::files::{replace_file, write_failure};
use super::observed::observe_options;
use super::settings::{allow_endpoints_with_operand, hide_argument, load_config, load_settings};
use super::{Context, OutputFormat, TargetArgs, block_on};
use crate::advice::Advice;
use crate::backend::ObserveOptions;
use crate::baseline::{compare_members, compare_security, explain_unseen, format_baseline, record_baseline};
use crate::config::values::{DEFAULT_TIMEOUT, duration};
use crate::consent::{Consent, ConsentRequest};
use crate::facts::{Baseline, Facts};
use crate::failure::{Failure, FailureKind};
use crate::finding::{Problem, Severity};
use crate::render::{Page, escape};
use crate::suggest::check_hint;
use crate::survey::read_baseline;
use crate::value::format_count;
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;
use std::path::{Path, PathBuf};
use std::time::Duration;

#[derive(Debug, Subcommand)]
pub(super) enum BaselineCommand {
    /// Write members, certificates and security settings to a file
    ///
    /// Keep the file in version control, and name it as `baseline` of the cluster in the config file: `check` then compares with it.
    #[command(
        override_usage = "quorate baseline save [OPTIONS] [TARGET] [FILE]",
        after_long_help = "Examples:\n  \
        quorate baseline save prod-etcd prod-etcd.baseline.toml\n  \
        quorate baseline save prod-etcd --yes     # after an intended change\n\n\
        Exit codes: 0 ok · 4 refused · 64 usage or configuration"
    )]
    Save {
        #[command(flatten)]
        common: BaselineArgs,
        /// Show the changes, and write nothing
        #[arg(long)]
        dry_run: bool,
        /// Replace a baseline that differs without asking
        #[arg(long, short)]
        yes: bool,
    },
    /// Show what has changed since the baseline was saved
    #[command(
        override_usage = "quorate baseline diff [OPTIONS] [TARGET] [FILE]",
        after_long_help = "Examples:\n  \
        quorate baseline diff prod-etcd\n  \
        quorate baseline diff etcd://10.0.0.1:2379 prod-etcd.baseline.toml\n\n\
        Exit codes: 0 no change, or only harmless ones such as a renewed certificate · 1 changes that `check` reports · 3 not \
        everything could be compared · 64 usage or configuration"
    )]
    Diff(BaselineArgs),
}

#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument), mut_arg("endpoints", allow_endpoints_with_operand))]
#[command(mut_arg("targets", |words| words.help("Cluster, then the file [default: its `baseline`]").long_help(None)))]
pub(super) struct BaselineArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
    /// Time limit [default: 2s; forwarded: 5s]
    ///
    /// Connections are forwarded to pods, to containers and through tunnels.
    #[arg(long, value_parser = duration, value_name = "DURATION")]
    timeout: Option<Duration>,
}

/// Result of `quorate baseline save` and `diff`.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct BaselineReport {
    /// `quorate.baseline/v1`.
    schema: &'static str,
    cluster: String,
    file: String,
    /// Whether this run has written the file.
    written: bool,
    /// How the cluster differs from the file as it was before this run.
    changes: Vec<ChangeReport>,
    /// What could not be compared.
    unknown: Vec<String>,
}

/// One difference.
#[derive(Debug, Serialize, JsonSchema)]
struct ChangeReport {
    /// Such as `unknown-member`, `issuer`, `weaker-setting` or `renewed-certificate`.
    change: String,
    /// `check` does not report `info`.
    severity: Severity,
    member: Option<String>,
    summary: String,
}

impl BaselineReport {
    fn new(baseline: Option<&Baseline>, facts: &Facts, path: &Path) -> BaselineReport {
        let describe = |problem: Problem| ChangeReport {
            change: crate::finding::fill_template("{change}", &problem.values),
            severity: problem.severity,
            summary: problem.sentence(),
            member: problem.member,
        };
        let (mut changes, mut unknown) = (Vec::new(), Vec::new());
        for found in baseline
            .into_iter()
            .flat_map(|old| [compare_members(old, &facts.common), compare_security(old, facts)])
        {
            changes.extend(found.problems.into_iter().chain(found.harmless).map(describe));
            unknown.extend(
                found.gaps.iter().map(|gap| prefix_member(gap.member.as_deref(), gap.missing.as_str())),
            );
        }
        changes.sort_by_key(|change| std::cmp::Reverse(change.severity));
        let (cluster, file) = (facts.cluster.clone(), path.display().to_string());
        BaselineReport { schema: "quorate.baseline/v1", cluster, file, written: false, changes, unknown }
    }

    fn write_changes(&self, page: &mut Page) {
        for change in &self.changes {
            let word = if change.severity == Severity::Info { "harmless" } else { change.severity.name() };
            page.field(word, &prefix_member(change.member.as_deref(), &change.summary));
        }
        self.unknown.iter().for_each(|missing| page.field("unknown", missing));
    }
}

fn prefix_member(member: Option<&str>, text: &str) -> String {
    member.map_or_else(|| text.to_owned(), |member| format!("{member}: {text}"))
}

pub(super) fn run(command: &BaselineCommand, context: &Context) -> Result<u8, Failure> {
    match command {
        BaselineCommand::Save { common, dry_run, yes } => save_baseline(common, *dry_run, *yes, context),
        BaselineCommand::Diff(args) => show_changes(args, context),
    }
}

struct Subject {
    facts: Facts,
    path: PathBuf,
    is_declared: bool,
    check_hint: Advice,
}

fn observe_subject(args: &BaselineArgs, context: &Context) -> Result<Subject, Failure> {
    let mut named = TargetArgs { search_timeout: args.timeout, ..args.target.clone() };
    let config = load_config(context)?;
    let is_alone = named.targets.len() == 1 && named.endpoints.is_empty();
    // A single word is a file only if it looks like one: a misspelled cluster must not become a file.
    let is_file = |word: &mut String| {
        !word.contains(':') && !config.clusters.contains_key(word) && word.contains(['.', '/'])
    };
    let given = named.targets.pop_if(|word| !is_alone || is_file(word)).map(PathBuf::from);
    let settings = load_settings(&named, context)?;
    let [target] = settings.targets.as_slice() else {
        return Err(Failure::usage("a baseline is of one cluster").hint("name one target, then the file"));
    };
    let cluster = config.clusters.get(&target.name);
    let declared = cluster.and_then(|cluster| cluster.baseline.as_ref());
    let path = given.or(declared.cloned()).filter(|path| path != Path::new("-")).ok_or_else(|| {
        Failure::usage(format!("the file of the baseline of {} is not named", target.name))
            .hint("give it after the target, or set `baseline` of the cluster in the config file")
    })?;
    let timeout = args.timeout.or(cluster.and_then(|cluster| cluster.gate.timeout));
    let timeout = timeout.unwrap_or(target.extend_timeout(DEFAULT_TIMEOUT));
    let options = ObserveOptions { timeout, ..observe_options(target, context) };
    let facts = block_on(settings.open_backend(target)?.observe(&options))?;
    Ok(Subject { facts, path, is_declared: declared.is_some(), check_hint: check_hint(target) })
}

fn show_changes(args: &BaselineArgs, context: &Context) -> Result<u8, Failure> {
    let Subject { facts, path, .. } = observe_subject(args, context)?;
    let baseline = read_baseline(&path, facts.common.backend, context.sudo_uid()).map_err(Failure::usage)?;
    let report = BaselineReport::new(Some(&baseline), &facts, &path);
    let harmful = report.changes.iter().filter(|change| change.severity > Severity::Info).count();
    let (code, result) = match harmful {
        0 if report.unknown.is_empty() => (0, "matches".to_owned()),
        0 => (FailureKind::Undecided.exit_code(), "could not be fully compared with".to_owned()),
        _ => (1, format!("has {} since", format_count(harmful, "change"))),
    };
    context.answer(args.output, &report, |page| {
        report.write_changes(page);
        page.paragraph(&escape(&format!("{} {result} the baseline of {}.", report.cluster, baseline.saved)));
    })?;
    Ok(code)
}

fn save_baseline(args: &BaselineArgs, is_dry_run: bool, yes: bool, context: &Context) -> Result<u8, Failure> {
    let Subject { facts, path, is_declared, check_hint } = observe_subject(args, context)?;
    let common = &facts.common;
    let doubt = common
        .unconfirmed_membership_reason()
        .or((common.cluster_ids.len() > 1).then_some("the endpoints belong to several clusters".into()));
    if let Some(why) = doubt.or(common.members.is_empty().then_some("the member list is empty".into())) {
        return Err(Failure::refused(format!("the members are not known: {why}")).hint(check_hint));
    }
    let has_content = std::fs::metadata(&path).is_ok_and(|about| about.len() > 0);
    let earlier = has_content.then(|| read_baseline(&path, common.backend, context.sudo_uid())).transpose();
    let earlier = earlier.map_err(|why| {
        Failure::refused(format!("{why}; it is not replaced")).hint("choose another file, or rename this one")
    })?;
    let baseline = record_baseline(&facts, earlier.as_ref());
    for (member, why) in
        common.members.iter().filter_map(|member| Some((member.label(), explain_unseen(member)?)))
    {
        context.notify(&format!(
            "warning: the protection of {member} was not read, and needs another save: {why}"
        ));
    }
    let mut report = BaselineReport::new(earlier.as_ref(), &facts, &path);
    if args.output == OutputFormat::Table {
        context.print_page(|page| report.write_changes(page))?;
    }
    let is_current = earlier.as_ref() == Some(&baseline);
    if !is_current && !is_dry_run {
        let harmful = report.changes.iter().filter(|change| change.severity > Severity::Info).count();
        let what = format!(
            "This accepts {}: `quorate check` will no longer report that.",
            format_count(harmful, "change")
        );
        Consent::obtain(
            ConsentRequest { what: &what, word: &facts.cluster, yes: yes || harmful == 0 },
            |prompt| context.prompt(prompt),
        )?;
        let text = format_baseline(&baseline).map_err(Failure::failed)?;
        replace_file(&path, text.as_bytes(), context)
            .map_err(|error| write_failure("cannot write the baseline", &path, &error))?;
        report.written = true;
        if let Err(why) = read_baseline(&path, common.backend, context.sudo_uid()) {
            context.notify(&format!("warning: `check` will not use {why}"));
        }
    }
    let certificates = baseline.members.iter().map(|member| member.certificates.len()).sum::<usize>();
    let content = format!(
        "{} and {}",
        format_count(baseline.members.len(), "member"),
        format_count(certificates, "certificate")
    );
    context.answer(args.output, &report, |page| {
        page.paragraph(&escape(&match (is_current, is_dry_run) {
            (true, _) => format!("{} is up to date.", report.file),
            (false, true) => format!("{} would have {content}. Nothing was written.", report.file),
            (false, false) => format!("Saved {content} to {}.", report.file),
        }));
        if report.written && !is_declared {
            page.paragraph(
                "To compare with it in each check, set `baseline` of the cluster in the config file.",
            );
        }
    })
}
