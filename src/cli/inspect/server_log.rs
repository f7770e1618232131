//! `quorate inspect LOGFILE…`: why a server failed, and what happened in its cluster, by text logs.

use crate::causes::{LoggedServer, is_nomad_log, read_any_log};
use crate::cli::{Context, OutputFormat};
use crate::failure::{Failure, FailureKind};
use crate::log_files::{LogText, strip_rotation};
use crate::logs::{
    BuiltInError, LabelledDigest, LineSplitter, LogDigest, LogReader, build_history, reverse_if_newest_first,
};
use crate::offline::{self, Unrecognised};
use crate::render::{self, escape};
use crate::report::server_log::{LogFiles, ServerLogReport};
use crate::trust;
use std::collections::VecDeque;
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::sync::mpsc;

/// The cause of a failure is in the last run, and is searched for in so much of the end.
const TAIL_BYTES: usize = 16 << 20;

const STDIN: &str = "-";

/// One file that has been read.
struct ReadLog {
    digests: Vec<LogDigest>,
    servers: Vec<LoggedServer>,
    is_truncated: bool,
    is_incomplete: bool,
}

/// `None` if no path is a log.
pub(super) fn inspect_server_logs(
    paths: &[PathBuf],
    output: OutputFormat,
    context: &Context,
) -> Result<Option<u8>, Failure> {
    let mut files = LogFiles {
        paths: paths.iter().map(|path| path.display().to_string()).collect(),
        ..LogFiles::default()
    };
    let mut digests = Vec::new();
    let mut servers = Vec::new();
    let mut other = None;
    let is_empty = |path: &Path| path.metadata().is_ok_and(|about| about.is_file() && about.len() == 0);
    for (at, path) in paths.iter().enumerate() {
        if is_empty(path) || paths[..at].contains(path) {
            continue;
        }
        let Some(mut log) = read_path(path, context)? else {
            other = other.or(Some(path));
            continue;
        };
        files.is_truncated |= log.is_truncated;
        files.is_incomplete |= log.is_incomplete;
        let file = label_file(path, paths);
        let is_only_log = paths.iter().all(|other| label_file(other, paths) == file);
        for mut server in log.servers {
            let Some(at) = log.digests.iter().position(|digest| digest.source == server.source) else {
                continue;
            };
            let digest = log.digests.swap_remove(at);
            let label = match &digest.source {
                Some(container) if is_only_log => container.clone(),
                Some(container) => format!("{file}/{container}"),
                None => file.clone(),
            };
            if paths.len() > 1 {
                server.source = Some(label.clone());
            }
            servers.push(server);
            digests.push(LabelledDigest { label, digest });
        }
    }
    if digests.is_empty() {
        return Ok(None);
    }
    if let Some(path) = other {
        let what = if path.exists() { "is not the text log of a server" } else { "does not exist" };
        return Err(
            Failure::usage(format!("{} {what}", path.display())).hint("give only logs, or only one path")
        );
    }
    // logrotate leaves an empty file beside the old ones. A `kubectl logs` that failed leaves nothing else.
    let has_content =
        |label: String| paths.iter().any(|path| !is_empty(path) && label_file(path, paths) == label);
    for path in paths.iter().filter(|path| is_empty(path) && !has_content(label_file(path, paths))) {
        warn(&format!("{} is empty", path.display()), context);
        files.is_incomplete = true;
    }
    let mut logs = digests.iter();
    servers.retain(|_| logs.next().is_some_and(|log| !digests.iter().any(|other| other.continues(log))));
    let report = ServerLogReport::new(files, &servers, build_history(digests).map_err(fail)?);
    context.answer(output, &report, |page| render::write_server_log(&report, page))?;
    Ok(Some(match report.verdict {
        "serving" => 0,
        "cause" => FailureKind::Failed.exit_code(),
        _ => FailureKind::Undecided.exit_code(),
    }))
}

fn warn(text: &str, context: &Context) {
    context.notify(&format!("warning: {}", escape(text)));
}

fn fail(error: BuiltInError) -> Failure {
    Failure::failed(error.to_string())
}

/// Files of one name in several directories are named with their directory.
fn label_file(path: &Path, all: &[PathBuf]) -> String {
    if path == Path::new(STDIN) {
        return "stdin".into();
    }
    let name = strip_rotation(path);
    let is_namesake = |other: &PathBuf| other.parent() != path.parent() && strip_rotation(other) == name;
    match all.iter().any(is_namesake) {
        true => path.with_file_name(name).display().to_string(),
        false => name,
    }
}

/// `None` for a file that is not a log, or that other readers know.
fn read_path(path: &Path, context: &Context) -> Result<Option<ReadLog>, Failure> {
    if path == Path::new(STDIN) {
        if io::stdin().is_terminal() {
            context.notify("Paste the log, then press Ctrl-D.");
        }
        let text = LogText::open(io::stdin().lock())?.ok_or_else(|| {
            Failure::usage("standard input is not a log of etcd, ZooKeeper, Consul or Vault")
                .hint("servers log to stderr: add 2>&1 to the command before the pipe")
        })?;
        return read_text(text, path, context).map(Some);
    }
    if !path.is_file() || !matches!(offline::recognise_etcd_path(path), Err(Unrecognised::Other { .. })) {
        return Ok(None);
    }
    let Some(text) = LogText::open(trust::open_regular(path)?)? else { return Ok(None) };
    // Such as zoo.cfg. Every gzip file counts as a damaged snapshot there.
    if !text.is_compressed && offline::detect_backend(path).is_some() {
        return Ok(None);
    }
    let mut log = read_text(text, path, context)?;
    let is_named_log = path.file_name().is_some_and(|name| name.to_string_lossy().contains(".log"));
    let is_log = log.digests.iter().any(LogDigest::is_log)
        || log.servers.iter().any(|server| server.backend.is_some());
    if is_named_log || is_log {
        return Ok(Some(log));
    }
    log.digests.iter_mut().for_each(LogDigest::forget_warnings);
    Ok(log.servers.iter().any(|server| !server.reading.errors.is_empty()).then_some(log))
}

#[derive(Default)]
struct Tail {
    bytes: VecDeque<u8>,
    is_truncated: bool,
}

impl Tail {
    fn append(&mut self, chunk: &[u8]) {
        let excess = (self.bytes.len() + chunk.len()).saturating_sub(TAIL_BYTES);
        self.is_truncated |= excess > 0;
        self.bytes.drain(..excess);
        // The buffer would double otherwise.
        if self.bytes.len() >= TAIL_BYTES / 2 {
            self.bytes.reserve_exact(TAIL_BYTES - self.bytes.len());
        }
        self.bytes.extend(chunk);
    }
}

fn read_text(mut text: LogText<'_>, path: &Path, context: &Context) -> Result<ReadLog, Failure> {
    let mut reader = LogReader::new(context.now()).map_err(fail)?;
    let mut tail = Tail::default();
    let ending = std::thread::scope(|scope| -> Result<io::Result<()>, Failure> {
        let (sender, receiver) = mpsc::sync_channel(3);
        let digest = || receiver.into_iter().for_each(|lines| reader.read_parsed(&lines));
        std::thread::Builder::new().spawn_scoped(scope, digest)?;
        let mut splitter = LineSplitter::default();
        let mut chunk = Vec::new();
        loop {
            let result = text.read_chunk(&mut chunk);
            tail.append(&chunk);
            let is_last = result.is_err() || chunk.is_empty();
            chunk.extend(is_last.then_some(b'\n'));
            // The other thread ends only after this sender, or by a panic that the scope passes on.
            _ = sender.send(splitter.parse(&chunk).map_err(fail)?);
            if is_last {
                return Ok(result);
            }
        }
    })?;
    let mut digests = reader.finish().map_err(fail)?;
    if let Err(error) = &ending {
        warn(&format!("{} was read only in part: {error}", path.display()), context);
    }
    if reader.has_left_out {
        warn(
            &format!("{} has more than {} containers; the rest is left out", path.display(), digests.len()),
            context,
        );
    }
    let is_truncated = tail.is_truncated;
    let tail = tail.bytes.make_contiguous();
    // The first line of a tail is incomplete.
    let start = tail.iter().position(|byte| *byte == b'\n').filter(|_| is_truncated).unwrap_or(0);
    if is_nomad_log(tail) {
        return Err(Failure::usage(format!(
            "{}: this is a log of Nomad, which quorate does not support",
            path.display()
        )));
    }
    let reversed = reverse_if_newest_first(tail).map_err(fail)?.filter(|_| !is_truncated);
    if let Some(text) = &reversed {
        digests = reader.read(text).and_then(|()| reader.finish()).map_err(fail)?;
    }
    let servers = read_any_log(reversed.as_deref().unwrap_or(&tail[start..])).map_err(fail)?;
    Ok(ReadLog { digests, servers, is_truncated, is_incomplete: ending.is_err() || reader.has_left_out })
}
