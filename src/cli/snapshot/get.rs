//! `quorate snapshot get`: keys and values of a backup, and their changes.

use super::key_args::KeyArgs;
use crate::advice::advice;
use crate::cli::backup_source::{BackupReader, NamedPlace};
use crate::cli::{Context, OutputFormat};
use crate::failure::Failure;
use crate::format::keys::{KeyMap, KeyQuery, Selector, decode_text};
use crate::render::{self, escape, escape_lines};
use crate::report::keys::{GetReport, HistoryReport, KeyMoment};
use crate::repository::{ClusterFilter, HistoryStart, KeyBackup};
use clap::Args;
use jiff::SignedDuration;
use std::path::PathBuf;

const NOT_FOUND: u8 = 1;

/// Read keys and values from a backup
///
/// With one --key, it prints the value: byte for byte into a pipe or a file, and escaped on a terminal. Otherwise it lists the keys;
/// `-o json` adds their values and metadata. No server is needed. Of Consul, it reads the key-value store.
///
/// A snapshot of etcd also has the moments since its last compaction, and a data directory those since its last snapshot.
/// --history, --before-deletion and --to-revision work on them too.
#[derive(Debug, Args)]
#[command(mut_arg("to_time", |arg| arg.hide_short_help(false).help("Moment of a repository")))]
#[command(after_long_help = "Examples:\n  \
    quorate snapshot get backup.db --key /app/config > config.json\n  \
    quorate snapshot get backup.db --prefix /app/ -o json\n  \
    quorate snapshot get prod-etcd --prefix /app/ --history\n  \
    quorate snapshot get s3://backups/prod --key /app/config --to-time '1h ago'\n\n\
    Exit codes: 0 found · 1 a key or a prefix is not in the backup · 2 the backup is damaged or lacks that moment, or a disk is full · 4 \
    --before-deletion finds no deletion, or cannot choose · 64 usage, or not a backup")]
pub(in crate::cli) struct GetArgs {
    /// Snapshot, data directory or repository
    ///
    /// The name of a cluster means its `snapshots` in the config file.
    #[arg(value_name = "BACKUP")]
    backup: PathBuf,
    #[command(flatten)]
    keys: KeyArgs,
    /// Show their changes and deletions
    ///
    /// Of a repository: at least its last 24 hours, unless you give --from-time.
    #[arg(long, conflicts_with_all = ["before_deletion", "to_time", "to_revision"])]
    history: bool,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

pub(super) fn run_get(args: &GetArgs, context: &Context) -> Result<u8, Failure> {
    let selectors = args.keys.list_selectors(&args.keys.keys)?;
    if selectors.is_empty() {
        return Err(
            Failure::usage("no key is selected").hint("give --key KEY, --prefix PREFIX or --all-keys")
        );
    }
    let place = NamedPlace::find(&args.backup, context)?;
    let mut reader = BackupReader::new(&args.keys.identity, context)?;
    reader.cluster = args.keys.cluster.as_deref().map_or(place.to_filter(), ClusterFilter::Named);
    reader.with_request(&place.path, |request| {
        let backup = KeyBackup::open(&place.path, args.keys.wal_dir.as_deref(), request)?;
        match args.history {
            true => show_history(&backup, &selectors, args, context),
            false => show_keys(&backup, selectors, args, context),
        }
    })
}

fn show_history(
    backup: &KeyBackup<'_>,
    selectors: &[Selector],
    args: &GetArgs,
    context: &Context,
) -> Result<u8, Failure> {
    let last_day = HistoryStart::BeforeNewestSnapshot(SignedDuration::from_hours(24));
    let history =
        backup.read_history(selectors, args.keys.find_since(context)?.map_or(last_day, HistoryStart::At))?;
    let report = HistoryReport::new(&backup.name, history);
    report.warnings.iter().for_each(|warning| context.notify(&format!("warning: {warning}")));
    context.answer(args.output, &report, |page| render::keys::write_history(&report, page))?;
    Ok(if report.events.is_empty() { NOT_FOUND } else { 0 })
}

fn show_keys(
    backup: &KeyBackup<'_>,
    selectors: Vec<Selector>,
    args: &GetArgs,
    context: &Context,
) -> Result<u8, Failure> {
    let is_value = matches!(selectors[..], [Selector::Key(_)]);
    let with_values = is_value || args.output == OutputFormat::Json;
    let mut keys = KeyMap::default();
    let mut moments = Vec::new();
    let mut code = 0;
    for selected in args.keys.choose_moments(selectors, backup, None, context)? {
        selected.deletions.iter().for_each(|line| context.notify(line));
        let read = backup
            .read(&KeyQuery { with_values, ..KeyQuery::new(selected.selectors.clone()) }, selected.moment)?;
        if let Err(Failure { error, hints, .. }) = selected.require_keys(&read.table, &read.backup.name()) {
            context.notify(&format!("error: {error}"));
            hints.iter().for_each(|hint| context.advise(&advice!("  hint: {hint}", hint)));
            code = NOT_FOUND;
        }
        moments.push(KeyMoment::new(&read, selected.deletions));
        keys.merge(read.table.keys)?;
    }
    match args.output {
        OutputFormat::Json => {
            let report = GetReport::new(&backup.name, moments, keys);
            context.print_stream(|output| render::write_json(&report, output))?;
        }
        OutputFormat::Table if is_value => {
            let value =
                keys.into_items().next().transpose()?.map(|(_, state)| match context.stdout_terminal {
                    true => {
                        let text = escape_lines(&decode_text(&state.content.value));
                        format!("{}\n", text.strip_suffix('\n').unwrap_or(&text)).into_bytes()
                    }
                    false => state.content.value,
                });
            context.print_raw(&value.unwrap_or_default())?;
        }
        OutputFormat::Table => {
            context.print_stream(|output| {
                keys.keys().try_for_each(|key| writeln!(output, "{}", escape(&decode_text(key))))
            })?;
        }
    }
    Ok(code)
}
