//! Where bytes come from and how trouble with them is told: a thing that can be read at an offset, and damage that
//! always names its place.

use crate::value::format_hex;
use std::fmt;
use std::io::{self, Read};

/// Bytes that can be read at any offset and are never written. The length is asked once per reader; a source that
/// shrinks meanwhile shows as damage ("ends early"), never as a crash.
pub trait Source {
    /// Length in bytes.
    fn len(&self) -> u64;
    /// Reads at `offset` into `into`; returns how many bytes were read, 0 at the end.
    fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize>;
    /// An offset from `offset` on, up to which there are only zeros.
    fn skip_hole(&self, offset: u64) -> u64 {
        offset
    }
    fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl Source for [u8] {
    fn len(&self) -> u64 {
        <[u8]>::len(self) as u64
    }

    fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize> {
        let rest = usize::try_from(offset).ok().and_then(|at| self.get(at..)).unwrap_or(&[]);
        let taken = rest.len().min(into.len());
        into[..taken].copy_from_slice(&rest[..taken]);
        Ok(taken)
    }
}

impl Source for Vec<u8> {
    fn len(&self) -> u64 {
        Source::len(self.as_slice())
    }

    fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize> {
        self.as_slice().read_at(offset, into)
    }
}

impl<S: Source + ?Sized> Source for &S {
    fn len(&self) -> u64 {
        (**self).len()
    }

    fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize> {
        (**self).read_at(offset, into)
    }
}

impl Source for Box<dyn Source + '_> {
    fn len(&self) -> u64 {
        (**self).len()
    }

    fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize> {
        (**self).read_at(offset, into)
    }
}

/// Reads a source from its start to its end.
pub(in crate::format) struct SourceReader<S> {
    source: S,
    at: u64,
}

impl<S: Source> SourceReader<S> {
    pub(in crate::format) fn new(source: S) -> SourceReader<S> {
        SourceReader { source, at: 0 }
    }
}

impl<S: Source> Read for SourceReader<S> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let read = self.source.read_at(self.at, into)?;
        self.at += read as u64;
        Ok(read)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Location {
    /// The file as a whole.
    File,
    /// A byte offset from the start of the file.
    Offset(u64),
    /// A page of a bbolt file. The offset of the page is `id × page size`.
    Page(u64),
    /// An element of a page of a bbolt file.
    Element {
        page: u64,
        /// Position in the page, from 0.
        element: usize,
    },
    /// A record of a bucket: a decoded value is wrong, not the structure.
    Record {
        bucket: String,
        /// The key, printable or as hex.
        key: String,
    },
    /// A record of a segment of a write-ahead log.
    Log {
        /// Sequence number of the segment, as in its file name.
        segment: u64,
        /// Byte offset in that segment's file.
        offset: u64,
    },
    /// An offset in one of several files, or in a file inside an archive.
    Inside { file: String, offset: u64 },
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Location::File => f.write_str("the file"),
            Location::Offset(at) => write!(f, "offset {at}"),
            Location::Page(id) => write!(f, "page {id}"),
            Location::Element { page, element } => write!(f, "page {page}, element {element}"),
            Location::Record { bucket, key } => write!(f, "bucket {bucket}, key {key}"),
            Location::Log { segment, offset } => write!(f, "segment {segment:016x}, offset {offset}"),
            Location::Inside { file, offset } => write!(f, "{file}, offset {offset}"),
        }
    }
}

/// Damage with its location.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, thiserror::Error)]
#[error("{at}: {what}")]
pub struct Damage {
    pub at: Location,
    /// What is wrong, as a sentence fragment.
    pub what: String,
}

impl Damage {
    /// Damage at a place.
    pub fn new(at: Location, what: impl Into<String>) -> Damage {
        Damage { at, what: what.into() }
    }
}

/// A limited list of damages: the first ones in full, then only their number.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize)]
pub struct Damages {
    pub first: Vec<Damage>,
    /// Number of further ones.
    pub more: u64,
}

/// Enough to see a pattern, few enough to read.
const MAX_LISTED: usize = 64;

impl Damages {
    pub fn push(&mut self, damage: Damage) {
        if self.first.len() < MAX_LISTED {
            self.first.push(damage);
        } else {
            self.more += 1;
        }
    }

    pub fn is_empty(&self) -> bool {
        self.first.is_empty()
    }

    pub fn count(&self) -> u64 {
        self.first.len() as u64 + self.more
    }

    /// Adds the damages of `other`.
    pub fn merge(&mut self, other: Damages) {
        self.more += other.more;
        other.first.into_iter().for_each(|damage| self.push(damage));
    }
}

/// Fills `into` from `offset`, or says that the file ends early or cannot be read there.
pub fn read_exact(source: &dyn Source, offset: u64, into: &mut [u8]) -> Result<(), Damage> {
    let wanted = into.len();
    let got = read_available(source, offset, into)?;
    if got < wanted {
        let what = format!("the file ends early: {got} of {wanted} bytes");
        return Err(Damage::new(Location::Offset(offset), what));
    }
    Ok(())
}

/// Reads as much of `into` as there is, and says how much that was.
pub fn read_available(source: &dyn Source, offset: u64, into: &mut [u8]) -> Result<usize, Damage> {
    let mut filled = 0;
    while filled < into.len() {
        let at = offset.saturating_add(filled as u64);
        match source.read_at(at, &mut into[filled..]) {
            Ok(0) => break,
            Ok(read) => filled += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(Damage::new(Location::Offset(at), format!("cannot be read: {error}"))),
        }
    }
    Ok(filled)
}

/// A key as people can read it: printable text as it is, anything else as hex; never longer than 80 characters.
pub fn printable_key(key: &[u8]) -> String {
    let printable = std::str::from_utf8(key).ok().filter(|text| !text.chars().any(char::is_control));
    let mut text: String = match printable {
        Some(text) => text.chars().take(81).collect(),
        None => format_hex(&key[..key.len().min(41)]),
    };
    if text.chars().count() > 80 {
        text = text.chars().take(77).chain("...".chars()).collect();
    }
    text
}

/// Little-endian u16 at `at`; `None` beyond the end.
pub(in crate::format) fn u16_at(bytes: &[u8], at: usize) -> Option<u16> {
    Some(u16::from_le_bytes(bytes.get(at..at.checked_add(2)?)?.try_into().ok()?))
}

/// Little-endian u32 at `at`; `None` beyond the end.
pub(in crate::format) fn u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    Some(u32::from_le_bytes(bytes.get(at..at.checked_add(4)?)?.try_into().ok()?))
}

/// Little-endian u64 at `at`; `None` beyond the end.
pub(in crate::format) fn u64_at(bytes: &[u8], at: usize) -> Option<u64> {
    Some(u64::from_le_bytes(bytes.get(at..at.checked_add(8)?)?.try_into().ok()?))
}

/// etcd and ZooKeeper allocate 64 MB of zeros ahead, so they are compared in blocks.
pub(super) fn position_of_nonzero(bytes: &[u8]) -> Option<usize> {
    const ZEROS: [u8; 4096] = [0; 4096];
    let mut blocks = bytes.chunks(ZEROS.len());
    let block = blocks.position(|block| *block != ZEROS[..block.len()])? * ZEROS.len();
    Some(block + bytes[block..].iter().position(|byte| *byte != 0)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_of_a_slice_stop_at_its_end() {
        let mut buffer = [0u8; 4];
        assert_eq!(b"abcdef"[..].read_at(4, &mut buffer).expect("a slice"), 2);
        assert_eq!(&buffer[..2], b"ef");
        assert_eq!(b"abcdef"[..].read_at(u64::MAX, &mut buffer).expect("a slice"), 0);
        let early = read_exact(&b"abc".to_vec(), 1, &mut buffer).expect_err("too short");
        assert_eq!(early.to_string(), "offset 1: the file ends early: 2 of 4 bytes");
    }

    #[test]
    fn damage_is_bounded() {
        let mut damages = Damages::default();
        (0..1000).for_each(|id| damages.push(Damage::new(Location::Page(id), "wrong")));
        assert_eq!((damages.first.len(), damages.more, damages.count()), (MAX_LISTED, 936, 1000));
    }

    #[test]
    fn keys_are_readable_and_short() {
        assert_eq!(printable_key(b"/registry/pods/a"), "/registry/pods/a");
        assert_eq!(printable_key(&[0, 255]), "00ff");
        assert_eq!(printable_key(&[b'a'; 500]).len(), 80);
    }
}
