//! The recent part of a member's text log, with its rotated files.

use super::Measurement;
use super::place::{Place, Server, create_copy};
use crate::error::{ErrorChain, ErrorContext, bail};
use crate::log_files::{LogText, strip_rotation};
use crate::logs::{KeptLines, LogDigest, LogReader, RecentPast};
use crate::service::LogSource;
use crate::transport::Deadline;
use jiff::{SignedDuration, Timestamp};
use std::fs::File;
use std::io::Seek;
use std::path::Path;
use std::time::Duration;

/// The size limit of the files of one member; `--deep` reads 32 times as much.
const MAX_BYTES: u64 = 64 << 20;
const DEEP_FACTOR: u64 = 32;
/// A compressed file counts as so many times its size, and no more of it is unpacked than twice that.
const PACKING: u64 = 10;
const MAX_FILES: usize = 32;
const UNCUT_CONTAINER_BYTES: u64 = 256 << 10;
/// Logs are read so long before the window ends.
const READING_TIME: Duration = Duration::from_secs(2);
/// An election is explained by the term before it, so the journal is read from earlier on.
const LEAD: Duration = Duration::from_secs(120);

/// Prints the machine's zone, then time, size, owner and name of each regular file.
const LIST_FILES: &str = r#"date +%z && find -H "$1" -maxdepth 1 -type f -printf '%Ts %s %U %f\n'"#;
const COPY_JOURNAL: &str = r#"
exec 3>&1
code=$({ { journalctl --quiet --no-pager --all --output=short-iso-precise --since="-$2s" --unit="$1"; echo $? >&4; } | tail -c "$3" >&3; } 4>&1)
exit "$code"
"#;

pub(super) struct RecentLog {
    /// One for each file.
    pub(super) digests: Vec<LogDigest>,
    pub(super) command: String,
    /// The text of the log, if it is kept for an archive.
    pub(super) text: Option<String>,
    /// The reason why a part of the log is missing.
    pub(super) shortfall: Option<String>,
}

#[derive(Default)]
struct OpenedLog {
    /// The log's files, oldest first.
    files: Vec<File>,
    utc_offset: SignedDuration,
    /// Whether older lines were left out for their size.
    is_cut: bool,
    /// Whether no line is missing if the first one is late: the server was quiet.
    reaches_back: bool,
}

pub(super) async fn read_recent_log(server: &Server, run: &Measurement<'_>) -> Result<RecentLog, ErrorChain> {
    let (source, command) = server.log.clone()?;
    run.wait_until_left(READING_TIME.min(run.options.window / 2)).await;
    let deadline = Deadline::after(run.options.limit_transfer());
    let budget = MAX_BYTES * if run.options.deep { DEEP_FACTOR } else { 1 };
    let span = run.options.since + run.options.window + LEAD;
    let opened = match (&source, &server.place) {
        (LogSource::File(file), place) => {
            open_files(place, &file.with_file_name(""), Some(file), run.since, budget, deadline).await?
        }
        (LogSource::Directory(dir), place) => {
            open_files(place, dir, None, run.since, budget, deadline).await?
        }
        (LogSource::Journal(unit), place) => {
            let copy = place
                .run(COPY_JOURNAL, &[unit, &span.as_secs().to_string(), &budget.to_string()], deadline)
                .await?;
            let is_cut = copy.metadata().is_ok_and(|about| about.len() >= budget);
            OpenedLog { files: vec![copy], is_cut, reaches_back: true, ..OpenedLog::default() }
        }
        (LogSource::Container | LogSource::Pod, Place::Container(platform, name)) => {
            let mut copy = create_copy()?;
            platform.copy_log(name, span, &copy, deadline).await?;
            copy.rewind()?;
            // A runtime rotates a log at 10 MiB, and the API gives a limited number of lines.
            let reaches_back = copy.metadata().is_ok_and(|about| about.len() < UNCUT_CONTAINER_BYTES);
            OpenedLog { files: vec![copy], reaches_back, ..OpenedLog::default() }
        }
        (LogSource::Container | LogSource::Pod, Place::Machine(_)) => {
            bail!("its container is not known");
        }
    };
    let recent = RecentPast { since: run.since, utc_offset: opened.utc_offset };
    let (now, keeps_lines) = (run.now(), run.options.keeps_logs);
    let read =
        tokio::task::spawn_blocking(move || digest_files(opened, recent, now, keeps_lines, 2 * budget)).await;
    Ok(RecentLog { command, ..read?? })
}

#[derive(Debug, PartialEq)]
struct ListedFile<'a> {
    modified: i64,
    size: u64,
    owner: &'a str,
    name: &'a str,
}

fn parse_file(line: &str) -> Option<ListedFile<'_>> {
    let [modified, size, owner, name] = line.splitn(4, ' ').collect::<Vec<_>>()[..] else { return None };
    let file = ListedFile { modified: modified.parse().ok()?, size: size.parse().ok()?, owner, name };
    (!name.contains('/')).then_some(file)
}

/// The newest first. Other users can put files beside a log in a shared directory.
fn choose_files<'a>(listing: &'a str, current: Option<&Path>, since: Timestamp) -> Vec<ListedFile<'a>> {
    let mut files: Vec<ListedFile<'a>> = listing.lines().filter_map(parse_file).collect();
    let is_current = |file: &ListedFile<'_>| current.is_some_and(|path| path.ends_with(file.name));
    files.sort_by_key(|file| std::cmp::Reverse((is_current(file), file.modified)));
    let owner = files.first().map(|first| first.owner);
    let is_part = |file: &ListedFile<'_>| {
        let is_rotated = current.is_none_or(|current| is_rotation_of(current, file.name));
        is_rotated && file.modified >= since.as_second() && [owner, Some("0")].contains(&Some(file.owner))
    };
    files
        .into_iter()
        .enumerate()
        .filter(|(at, file)| *at == 0 || is_part(file))
        .map(|(_, file)| file)
        .collect()
}

/// Also true for a file whose compression cannot be read, so that its lines are missed.
fn is_rotation_of(current: &Path, name: &str) -> bool {
    let name = [".xz", ".bz2", ".lz4"].iter().fold(name, |name, ending| name.trim_end_matches(ending));
    let own = current.file_name().unwrap_or_default().to_string_lossy();
    let has_ending =
        [".log", ".out", ".txt"].iter().any(|ending| name.contains(ending) && own.contains(ending));
    has_ending && strip_rotation(current) == strip_rotation(Path::new(name))
}

/// Parses an offset such as `+0530`.
fn parse_zone(text: &str) -> Option<SignedDuration> {
    let number: i64 = text.parse().ok().filter(|number: &i64| number.abs() < 2400)?;
    Some(SignedDuration::from_mins(number / 100 * 60 + number % 100))
}

async fn open_files(
    place: &Place,
    dir: &Path,
    current: Option<&Path>,
    since: Timestamp,
    mut budget: u64,
    deadline: Deadline,
) -> Result<OpenedLog, ErrorChain> {
    let listing = place.read_text(LIST_FILES, &[&dir.to_string_lossy()], deadline).await?;
    let (zone, listing) = listing.split_once('\n').unwrap_or_default();
    let mut opened = OpenedLog {
        utc_offset: parse_zone(zone).context("the time zone of its machine is not known")?,
        reaches_back: listing.lines().filter_map(parse_file).any(|file| {
            file.modified < since.as_second()
                && current.is_none_or(|current| is_rotation_of(current, file.name))
        }),
        ..OpenedLog::default()
    };
    for file in choose_files(listing, current, since) {
        let is_packed = file.name.ends_with(".gz") || file.name.ends_with(".zst");
        let bytes = if is_packed { file.size.saturating_mul(PACKING) } else { file.size };
        opened.is_cut = bytes > budget || opened.files.len() == MAX_FILES;
        if !opened.is_cut || !is_packed && opened.files.len() < MAX_FILES {
            opened.files.insert(
                0,
                place.open_file(&dir.join(file.name), bytes.saturating_sub(budget), deadline).await?,
            );
        }
        if opened.is_cut {
            break;
        }
        budget -= bytes;
    }
    Ok(opened)
}

fn digest_files(
    opened: OpenedLog,
    recent: RecentPast,
    now: Timestamp,
    keeps_lines: bool,
    limit: u64,
) -> Result<RecentLog, ErrorChain> {
    let mut reader = LogReader::new(now)?;
    reader.recent = Some(recent);
    reader.kept = keeps_lines.then(KeptLines::default);
    let (mut digests, mut shortfall, mut chunk) = (Vec::new(), None, Vec::new());
    for file in opened.files {
        let is_empty = file.metadata()?.len() == 0;
        let Some(mut text) = LogText::open(file)? else {
            let why = "a file of it is neither text nor compressed with gzip or zstd";
            shortfall = shortfall.or_else(|| (!is_empty).then(|| why.to_owned()));
            continue;
        };
        let mut read = 0;
        loop {
            if let Err(error) = text.read_chunk(&mut chunk) {
                shortfall = Some(format!("a file of it was read only in part: {error}"));
            }
            reader.read(&chunk)?;
            read += chunk.len() as u64;
            if read > limit {
                shortfall = Some("a file of it is too large, and was read only in part".to_owned());
            }
            if chunk.is_empty() || read > limit {
                break;
            }
        }
        digests.extend(reader.finish()?.into_iter().filter(LogDigest::is_log));
    }
    let oldest = digests.iter().filter_map(|digest| Some((digest.span()?.0, digest.begins_with_start))).min();
    let gap = match oldest.map(|(first, is_start)| (first > recent.since, is_start, first.strftime("%T UTC")))
    {
        Some((true, _, first)) if opened.is_cut => {
            Some(format!("it is so large that it was read only from {first} on: pass --deep"))
        }
        Some((true, false, first)) if !opened.reaches_back => Some(format!("it begins only at {first}")),
        None if !opened.reaches_back => Some("it has no line with a time".to_owned()),
        Some(_) | None => None,
    };
    let shortfall = shortfall.or(gap);
    if digests.is_empty() {
        digests.push(LogDigest::default());
    }
    Ok(RecentLog { digests, command: String::new(), text: reader.kept.map(KeptLines::into_text), shortfall })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recent_rotated_files_of_the_same_owner_belong_to_a_log() {
        let listing = "50 1 7 m1.log\n200 1 7 m1.log.1\n150 1 0 m1.log.2.gz\n90 1 7 m1.log.3.gz\n300 1 8 m1.log.4\n300 1 7 m10.log\n300 1 7 m1\n300 1 7 m1.txt\n120 1 7 m1.log.5.xz\n";
        let chosen = choose_files(
            listing,
            Some(Path::new("/var/log/m1.log")),
            Timestamp::from_second(100).expect("valid"),
        );
        assert_eq!(
            chosen.iter().map(|file| file.name).collect::<Vec<_>>(),
            ["m1.log", "m1.log.1", "m1.log.2.gz", "m1.log.5.xz"]
        );
    }

    fn digest(texts: &[&[u8]], reaches_back: bool) -> RecentLog {
        let write = |text: &&[u8]| {
            let mut file = create_copy().expect("a file");
            std::io::Write::write_all(&mut file, text).and_then(|()| file.rewind()).expect("written");
            file
        };
        let opened =
            OpenedLog { files: texts.iter().map(write).collect(), reaches_back, ..OpenedLog::default() };
        let now: Timestamp = "2026-01-01T12:00:00Z".parse().expect("a time");
        let recent =
            RecentPast { since: now - SignedDuration::from_hours(1), utc_offset: SignedDuration::ZERO };
        digest_files(opened, recent, now, true, MAX_BYTES).expect("read")
    }

    const LATE: &[u8] = br#"{"level":"warn","ts":"2026-01-01T11:30:00.000Z","msg":"slow","request":"Method:\"PUT\" Val:\"hidden\""}"#;

    #[test]
    fn lines_that_may_be_missing_are_reported() {
        let start = br#"{"level":"info","ts":"2026-01-01T11:20:00.000Z","msg":"Running: ","args":["etcd","--listen-peer-urls=http://10.0.0.1:32377"]}"#;
        assert_eq!(digest(&[LATE], false).shortfall.as_deref(), Some("it begins only at 11:30:00 UTC"));
        assert_eq!(digest(&[b""], false).shortfall.as_deref(), Some("it has no line with a time"));
        assert!(digest(&[b"\xfd7zXZ\0\0", LATE], true).shortfall.is_some());
        for log in [digest(&[LATE], true), digest(&[b""], true), digest(&[start, LATE], false)] {
            assert_eq!(log.shortfall, None);
        }
    }

    #[test]
    fn neither_values_nor_other_text_is_kept() {
        let text = digest(&[b"/db/key\nhidden\n", LATE], true).text.expect("it is kept");
        assert!(text.contains("slow") && !text.contains("hidden"), "{text}");
    }

    #[test]
    fn a_zone_has_hours_and_minutes() {
        assert_eq!(
            ["+0530", "-0330", "+0000"].map(|zone| parse_zone(zone).expect("valid").as_mins()),
            [330, -210, 0]
        );
    }
}
