//! Text logs as users have them: compressed, rotated, or saved by PowerShell.

use crate::format::signature::{Packing, Signature};
use encoding_rs_io::DecodeReaderBytesBuilder;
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

/// The text of a log, in UTF-8.
pub struct LogText<'a> {
    input: Box<dyn Read + 'a>,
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
        let is_text =
            head.starts_with(UTF16_MARK) || !head.iter().take(TEXT_HEAD_BYTES).any(|byte| *byte == 0);
        if !is_text || Signature::detect(&head) != Signature::Unknown {
            return Ok(None);
        }
        // UTF-8 passes unchanged, also with invalid bytes.
        let text = DecodeReaderBytesBuilder::new()
            .utf8_passthru(true)
            .strip_bom(true)
            .build(Cursor::new(head).chain(input));
        Ok(Some(LogText { input: Box::new(text), is_compressed: outer != Signature::Unknown }))
    }

    /// Replaces `chunk` with the next piece; it is empty at the end. After an error, it has what came before the error.
    pub fn read_chunk(&mut self, chunk: &mut Vec<u8>) -> io::Result<()> {
        chunk.clear();
        self.input.by_ref().take(CHUNK_BYTES).read_to_end(chunk).map(drop)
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

    /// Returns the text, and whether it ended without an error.
    fn read_whole(file: &[u8]) -> (Vec<u8>, bool) {
        let mut text = LogText::open(file).expect("memory").expect("text");
        let (mut whole, mut chunk) = (Vec::new(), Vec::new());
        loop {
            let result = text.read_chunk(&mut chunk);
            whole.extend(&chunk);
            if result.is_err() || chunk.is_empty() {
                return (whole, result.is_ok());
            }
        }
    }

    fn encode_utf16(text: &str) -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
    }

    #[test]
    fn utf16_is_decoded_and_utf8_is_unchanged() {
        let text = "a😀\n".repeat(40_000);
        assert!(read_whole(&encode_utf16(&text)) == (text.into_bytes(), true));
        for file in [&b"a line \xff\xe9\n"[..], b"\xef\xbb\xbfa line \xff\xe9\n"] {
            assert_eq!(read_whole(file), (b"a line \xff\xe9\n".to_vec(), true));
        }
    }

    #[test]
    fn the_text_before_a_damage_is_read() {
        for text in ["a line\n".to_owned(), "a line\n".repeat(20_000)] {
            for plain in [text.clone().into_bytes(), encode_utf16(&text)] {
                let mut packed = Vec::new();
                let mut encoder = flate2::read::GzEncoder::new(&plain[..], flate2::Compression::fast());
                encoder.read_to_end(&mut packed).expect("memory");
                assert!(read_whole(&packed[..packed.len() - 4]) == (text.clone().into_bytes(), false));
            }
        }
    }
}
