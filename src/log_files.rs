//! Text logs as users have them: compressed, rotated, or saved by PowerShell.

use crate::format::signature::{Packing, Signature};
use flate2::read::MultiGzDecoder;
use std::io::{self, Cursor, Read};
use std::path::Path;

/// Binary formats have a zero among so many bytes. A log can have one later: Consul prints a file that it cannot parse.
const TEXT_HEAD_BYTES: usize = 16;

const CHUNK_BYTES: u64 = 64 << 10;

/// 32 MiB, enough for `zstd -20`. A file can ask for gigabytes.
const ZSTD_WINDOW_LOG: u32 = 25;

/// What PowerShell's `>` begins a file with.
const UTF16_MARK: &[u8] = b"\xff\xfe";
const UTF8_MARK: &[u8] = b"\xef\xbb\xbf";

/// The text of a log, in UTF-8.
pub struct LogText<'a> {
    input: Box<dyn Read + 'a>,
    is_utf16: bool,
    pub is_compressed: bool,
}

impl<'a> LogText<'a> {
    /// `None` if the input is empty, or is not text.
    pub fn open(input: impl Read + 'a) -> io::Result<Option<LogText<'a>>> {
        let mut input: Box<dyn Read + 'a> = Box::new(input);
        let mut head = Vec::new();
        read_head(&mut input, &mut head)?;
        let outer = Signature::detect(&head);
        if matches!(outer, Signature::Packed(Packing::Gzip | Packing::Zstd) | Signature::DamagedGzip) {
            input = unpack(Cursor::new(std::mem::take(&mut head)).chain(input), outer)?;
            // What comes before a damage is read, and the next read reports it.
            if let Err(error) = read_head(&mut input, &mut head) {
                input = Box::new(Damaged(Some(error)));
            }
        }
        let is_utf16 = head.starts_with(UTF16_MARK);
        let is_text = is_utf16 || !head.iter().take(TEXT_HEAD_BYTES).any(|byte| *byte == 0);
        if !is_text || Signature::detect(&head) != Signature::Unknown {
            return Ok(None);
        }
        let mark = [UTF16_MARK, UTF8_MARK].into_iter().find(|mark| head.starts_with(mark));
        head.drain(..mark.map_or(0, <[u8]>::len));
        Ok(Some(LogText {
            input: Box::new(Cursor::new(head).chain(input)),
            is_utf16,
            is_compressed: outer != Signature::Unknown,
        }))
    }

    /// Replaces `chunk` with the next piece; it is empty at the end. After an error, it has what came before the error.
    pub fn read_chunk(&mut self, chunk: &mut Vec<u8>) -> io::Result<()> {
        chunk.clear();
        let result = self.input.by_ref().take(CHUNK_BYTES).read_to_end(chunk);
        if self.is_utf16 {
            let units = chunk.as_chunks().0.iter().map(|pair| u16::from_le_bytes(*pair));
            let text: String =
                char::decode_utf16(units).map(|c| c.unwrap_or(char::REPLACEMENT_CHARACTER)).collect();
            *chunk = text.into_bytes();
        }
        result.map(|_| ())
    }
}

struct Damaged(Option<io::Error>);

impl Read for Damaged {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        self.0.take().map_or(Ok(0), Err)
    }
}

fn read_head(input: &mut impl Read, head: &mut Vec<u8>) -> io::Result<usize> {
    input.take(Signature::HEAD_BYTES as u64).read_to_end(head)
}

fn unpack<'a>(input: impl Read + 'a, signature: Signature) -> io::Result<Box<dyn Read + 'a>> {
    if signature != Signature::Packed(Packing::Zstd) {
        return Ok(Box::new(MultiGzDecoder::new(input)));
    }
    let mut decoder = zstd::Decoder::new(input)?;
    decoder.window_log_max(ZSTD_WINDOW_LOG)?;
    Ok(Box::new(decoder))
}

/// The name of a log without what its rotation adds, and without its ending.
pub fn strip_rotation(path: &Path) -> String {
    let name = path.file_name().unwrap_or(path.as_os_str()).to_string_lossy();
    let name = name.trim_end_matches(".gz").trim_end_matches(".zst");
    let end = [".log", ".out", ".txt"].iter().filter_map(|ending| name.rfind(ending)).max();
    // `etcd.log.n1` names a member.
    let end = end.filter(|end| !name[end + ".log".len()..].contains(char::is_alphabetic));
    let stem = &name[..end.unwrap_or(name.len())];
    // Consul and lumberjack put a time before the ending. `etcd-1` and `10.0.0.1` name members.
    let is_time = |rest: &str| {
        rest.chars().filter(char::is_ascii_digit).count() >= 8
            && rest.chars().all(|c| c.is_ascii_digit() || "-T._".contains(c))
            && rest.len() > 4
            && rest.bytes().take(4).all(|byte| byte.is_ascii_digit())
    };
    let time = stem.match_indices('-').map(|(at, _)| at).find(|at| is_time(&stem[at + 1..]));
    Some(&stem[..time.unwrap_or(stem.len())]).filter(|stem| !stem.is_empty()).unwrap_or(name).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rotated_files_have_one_name_and_members_have_their_own() {
        for (file, expected) in [
            ("/var/log/etcd.log", "etcd"),
            ("etcd.log.2.gz", "etcd"),
            ("etcd.log-20260102.zst", "etcd"),
            ("etcd-2026-01-02T03-04-05.000.log.gz", "etcd"),
            ("consul-1767225600000000000.log", "consul"),
            ("zookeeper-root-server-zk1.out", "zookeeper-root-server-zk1"),
            ("etcd.log.n1", "etcd.log.n1"),
            ("etcd-1.log", "etcd-1"),
            ("etcd-192.168.100.11.log", "etcd-192.168.100.11"),
            (".log", ".log"),
        ] {
            assert_eq!(strip_rotation(Path::new(file)), expected);
        }
    }
}
