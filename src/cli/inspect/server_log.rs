//! `quorate inspect LOGFILE`: why a server failed, by its text log.

use crate::causes::read_any_log;
use crate::cli::{Context, OutputFormat};
use crate::failure::{Failure, FailureKind};
use crate::offline::{self, Unrecognised};
use crate::render;
use crate::report::server_log::ServerLogReport;
use crate::trust;
use std::collections::VecDeque;
use std::io::{self, IsTerminal, Read, Seek, SeekFrom};
use std::path::Path;

/// Of a longer log, only the end is read.
const MAX_BYTES: usize = 16 << 20;

/// Binary formats have a zero among so many bytes. A log can have one later: Consul prints a file that it cannot parse.
const HEAD_BYTES: u64 = 16;

/// What PowerShell's `>` begins a file with.
const UTF16_MARK: &[u8] = b"\xff\xfe";

/// The end of a log.
struct LogText {
    bytes: Vec<u8>,
    is_truncated: bool,
}

/// `None` if the path is not a log.
pub(super) fn inspect_server_log(
    path: &Path,
    output: OutputFormat,
    context: &Context,
) -> Result<Option<u8>, Failure> {
    let is_stdin = path == Path::new("-");
    let Some(text) = (if is_stdin { Some(read_stdin(context)?) } else { read_text_file(path)? }) else {
        return Ok(None);
    };
    let servers = read_any_log(&text.bytes).map_err(|error| Failure::failed(error.to_string()))?;
    if servers.iter().all(|server| server.backend.is_none() && server.reading.errors.is_empty()) {
        return match is_stdin {
            true => Err(Failure::usage("standard input is not a log of etcd, ZooKeeper or Consul")
                .hint("servers log to stderr: add 2>&1 to the command before the pipe")),
            false => Ok(None),
        };
    }
    let report = ServerLogReport::new(path.display().to_string(), text.is_truncated, &servers);
    context.answer(output, &report, |page| render::write_server_log(&report, page))?;
    Ok(Some(match report.verdict {
        "serving" => 0,
        "cause" => FailureKind::Failed.exit_code(),
        _ => FailureKind::Undecided.exit_code(),
    }))
}

fn read_stdin(context: &Context) -> io::Result<LogText> {
    if io::stdin().is_terminal() {
        context.notify("Paste the log, then press Ctrl-D.");
    }
    let mut input = io::stdin().lock();
    let head = read_head(&mut input)?;
    read_end(head.as_slice().chain(input), head.starts_with(UTF16_MARK), false)
}

/// `None` for a file that is not text, or that other readers know.
fn read_text_file(path: &Path) -> io::Result<Option<LogText>> {
    let is_unknown = || matches!(offline::recognise_etcd_path(path), Err(Unrecognised::Other { .. }));
    if !path.is_file() || offline::detect_backend(path).is_some() || !is_unknown() {
        return Ok(None);
    }
    let mut file = trust::open_regular(path)?;
    let head = read_head(&mut file)?;
    let is_utf16 = head.starts_with(UTF16_MARK);
    if head.is_empty() || head.contains(&0) && !is_utf16 {
        return Ok(None);
    }
    let start = file.metadata()?.len().saturating_sub(MAX_BYTES as u64).next_multiple_of(2);
    file.seek(SeekFrom::Start(start))?;
    read_end(file.take(MAX_BYTES as u64), is_utf16, start > 0).map(Some)
}

fn read_head(input: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    input.take(HEAD_BYTES).read_to_end(&mut head)?;
    Ok(head)
}

fn read_end(mut input: impl Read, is_utf16: bool, mut is_truncated: bool) -> io::Result<LogText> {
    const CHUNK: usize = 64 << 10;
    let mut end = VecDeque::new();
    while io::copy(&mut input.by_ref().take(CHUNK as u64), &mut end)? > 0 {
        // Room for the next chunk: the buffer would double otherwise.
        let excess = end.len().saturating_sub(MAX_BYTES).next_multiple_of(2);
        is_truncated |= excess > 0;
        end.drain(..excess);
        if end.len() >= MAX_BYTES / 2 {
            end.reserve_exact(MAX_BYTES + CHUNK - end.len());
        }
    }
    let mut bytes = Vec::from(end);
    if is_utf16 {
        let units = bytes.as_chunks().0.iter().map(|pair| u16::from_le_bytes(*pair));
        bytes = char::decode_utf16(units).flatten().collect::<String>().into_bytes();
    }
    // The first line of a truncated log is incomplete.
    let first = bytes.iter().position(|byte| *byte == b'\n').filter(|_| is_truncated);
    let mark = "\u{feff}".as_bytes();
    bytes.drain(..first.unwrap_or(if bytes.starts_with(mark) { mark.len() } else { 0 }));
    Ok(LogText { bytes, is_truncated })
}
