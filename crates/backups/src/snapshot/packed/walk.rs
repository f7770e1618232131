//! The entries of a packed file, one after the other, as streams. Nothing is written, and nothing in the file is trusted.

use crate::format::signature::{Packing, Signature};
use crate::value::format_bytes;
use flate2::bufread::MultiGzDecoder;
use std::cell::Cell;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, BufReader, Cursor, Read, Seek};
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};
use zip::result::ZipError;

pub(in crate::snapshot) const MAX_ENTRIES: usize = 10_000;
/// The most layers of compression around one another.
const MAX_LAYERS: usize = 3;
const MAX_PATH_PARTS: usize = 32;
/// What precedes one entry of a tar archive: long names, attributes, a map of holes. The library keeps it in memory.
const MAX_TAR_HEADER_BYTES: u64 = 1 << 20;
const READ_BYTES: usize = 128 << 10;

/// Why a walk ended early.
#[derive(Debug)]
pub(in crate::snapshot) enum WalkError {
    /// An error of the packed file or its decoder.
    Input(io::Error),
    /// An error of the place where the file is unpacked.
    Output(io::Error),
    /// The reason for the refusal, as a phrase.
    Refused(String),
    /// It unpacks to more than the budget.
    TooLarge,
    /// The visitor has seen enough.
    Stopped,
}

/// Bytes that may still be unpacked.
#[derive(Debug)]
pub(in crate::snapshot) struct Budget {
    left: Cell<u64>,
    is_exceeded: Cell<bool>,
}

impl Budget {
    pub(in crate::snapshot) fn new(bytes: u64) -> Budget {
        Budget { left: Cell::new(bytes), is_exceeded: Cell::new(false) }
    }

    pub(in crate::snapshot) fn left(&self) -> u64 {
        self.left.get()
    }

    fn spend(&self, bytes: u64) -> io::Result<()> {
        let left = self.left.get().checked_sub(bytes);
        self.left.set(left.unwrap_or(0));
        self.is_exceeded.set(self.is_exceeded.get() || left.is_none());
        left.map(drop).ok_or_else(|| io::Error::other("more data than allowed"))
    }
}

struct LimitedReader<'a, R> {
    inner: R,
    budget: &'a Budget,
}

impl<R: Read> Read for LimitedReader<'_, R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let read = self.inner.read(into)?;
        self.budget.spend(read as u64).map(|()| read)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::snapshot) enum EntryKind {
    File,
    Directory,
    /// A link, a device or a pipe.
    Special,
}

pub(in crate::snapshot) struct Entry<'a> {
    /// Relative and without `..`; `None` for the only content of a compressed stream.
    pub(in crate::snapshot) path: Option<PathBuf>,
    pub(in crate::snapshot) kind: EntryKind,
    /// The size that the archive states.
    pub(in crate::snapshot) size: Option<u64>,
    /// Seconds since 1970.
    pub(in crate::snapshot) modified: Option<u64>,
    pub(in crate::snapshot) signature: Signature,
    pub(in crate::snapshot) content: &'a mut dyn Read,
}

pub(in crate::snapshot) type Visitor<'v> = &'v mut dyn FnMut(Entry<'_>) -> Result<(), WalkError>;

/// One pass over a packed file.
pub(in crate::snapshot) struct Walk<'a> {
    budget: &'a Budget,
    /// The layers of packing, outermost first.
    pub(in crate::snapshot) layers: Vec<Packing>,
}

impl<'a> Walk<'a> {
    pub(in crate::snapshot) fn new(budget: &'a Budget) -> Walk<'a> {
        Walk { budget, layers: Vec::new() }
    }

    /// A walk that returns `Ok` has read all checksums of the wrappings.
    pub(in crate::snapshot) fn visit_file(
        &mut self,
        mut file: File,
        visit: Visitor<'_>,
    ) -> Result<(), WalkError> {
        let (signature, _) = peek_signature(&mut file)?;
        file.rewind().map_err(WalkError::Input)?;
        match signature {
            Signature::Packed(Packing::Zip) => self.visit_zip(file, visit),
            _ => self.visit_stream(&mut file, visit),
        }
        .map_err(|error| self.explain(error))
    }

    /// A zip archive in a stream is one entry: its directory is at its end.
    pub(in crate::snapshot) fn visit_stream(
        &mut self,
        input: &mut dyn Read,
        visit: Visitor<'_>,
    ) -> Result<(), WalkError> {
        let (signature, input) = peek_signature(input)?;
        let mut input = BufReader::with_capacity(READ_BYTES, input);
        let walked = match signature {
            Signature::Packed(_) if self.layers.len() >= MAX_LAYERS => {
                Err(WalkError::Refused(format!("it is packed more than {MAX_LAYERS} times")))
            }
            Signature::Packed(Packing::Gzip) => {
                self.layers.push(Packing::Gzip);
                self.visit_decoded(MultiGzDecoder::new(input), visit)
            }
            Signature::Packed(Packing::Zstd) => {
                self.layers.push(Packing::Zstd);
                self.visit_decoded(zstd::Decoder::with_buffer(input).map_err(WalkError::Input)?, visit)
            }
            Signature::Packed(Packing::Tar) => self.visit_tar(&mut input, visit),
            _ => {
                let content = &mut LimitedReader { inner: input, budget: self.budget };
                visit(Entry {
                    path: None,
                    kind: EntryKind::File,
                    size: None,
                    modified: None,
                    signature,
                    content,
                })
            }
        };
        walked.map_err(|error| self.explain(error))
    }

    /// Each layer has its own count: an inner one can read without end and give nothing.
    fn visit_decoded(&mut self, decoder: impl Read, visit: Visitor<'_>) -> Result<(), WalkError> {
        let budget = Budget::new(self.budget.left());
        match self.visit_stream(&mut LimitedReader { inner: decoder, budget: &budget }, visit) {
            Err(_) if budget.is_exceeded.get() => Err(WalkError::TooLarge),
            walked => walked,
        }
    }

    fn explain(&self, error: WalkError) -> WalkError {
        match error {
            WalkError::Input(_) if self.budget.is_exceeded.get() => WalkError::TooLarge,
            // The library reports its errors only as text.
            WalkError::Input(error) if error.to_string().contains("too much memory") => {
                WalkError::Refused("zstd needs a window of more than 128 MiB for it".to_owned())
            }
            other => other,
        }
    }

    fn visit_tar(&mut self, input: &mut dyn Read, visit: Visitor<'_>) -> Result<(), WalkError> {
        self.layers.push(Packing::Tar);
        let headers = Budget::new(MAX_TAR_HEADER_BYTES);
        let mut archive = tar::Archive::new(LimitedReader { inner: input, budget: &headers });
        for (number, entry) in archive.entries().map_err(WalkError::Input)?.enumerate() {
            check_entry_count(number + 1)?;
            let mut entry = entry.map_err(|error| match headers.is_exceeded.get() {
                true => WalkError::Refused(format!(
                    "an entry has a header of more than {}",
                    format_bytes(MAX_TAR_HEADER_BYTES)
                )),
                false => WalkError::Input(error),
            })?;
            headers.left.set(u64::MAX);
            let kind = match entry.header().entry_type() {
                tar::EntryType::Regular | tar::EntryType::Continuous | tar::EntryType::GNUSparse => {
                    EntryKind::File
                }
                tar::EntryType::Directory => EntryKind::Directory,
                _ => EntryKind::Special,
            };
            let path = check_path(&entry.path_bytes())?;
            let modified = entry.header().mtime().ok();
            let size = entry.size();
            self.visit_member(path, kind, size, modified, &mut entry, visit)?;
            headers.left.set(MAX_TAR_HEADER_BYTES);
        }
        // The library has read the first of the two empty blocks at the end, and takes a file without them as complete.
        let rest = &mut LimitedReader { inner: archive.into_inner().inner, budget: self.budget };
        match io::copy(rest, &mut io::sink()).map_err(WalkError::Input)? {
            0 => Err(WalkError::Input(io::ErrorKind::UnexpectedEof.into())),
            _ => Ok(()),
        }
    }

    fn visit_zip(&mut self, file: File, visit: Visitor<'_>) -> Result<(), WalkError> {
        self.layers.push(Packing::Zip);
        let mut archive =
            zip::ZipArchive::new(BufReader::with_capacity(READ_BYTES, file)).map_err(convert_zip_error)?;
        check_entry_count(archive.len())?;
        for number in 0..archive.len() {
            let mut entry = archive.by_index(number).map_err(convert_zip_error)?;
            let kind = match (entry.is_dir(), entry.is_symlink()) {
                (true, _) => EntryKind::Directory,
                (false, true) => EntryKind::Special,
                (false, false) => EntryKind::File,
            };
            let path = check_path(entry.name().map_err(convert_zip_error)?.as_bytes())?;
            // Its times have no time zone.
            self.visit_member(path, kind, entry.size(), None, &mut entry, visit)?;
        }
        Ok(())
    }

    fn visit_member(
        &self,
        path: PathBuf,
        kind: EntryKind,
        size: u64,
        modified: Option<u64>,
        input: &mut dyn Read,
        visit: Visitor<'_>,
    ) -> Result<(), WalkError> {
        // One byte more shows an entry that is longer than it says.
        let mut input = LimitedReader { inner: input, budget: self.budget }.take(size.saturating_add(1));
        let (signature, mut content) = peek_signature(&mut input)?;
        visit(Entry {
            path: Some(path),
            kind,
            size: Some(size),
            modified,
            signature,
            content: &mut content,
        })?;
        drop(content);
        if input.limit() > self.budget.left().saturating_add(1) {
            return Err(WalkError::TooLarge);
        }
        io::copy(&mut input, &mut io::sink()).map_err(WalkError::Input)?;
        match input.limit() {
            0 => Err(WalkError::Input(io::Error::other("an entry is longer than its header says"))),
            1 => Ok(()),
            _ => Err(WalkError::Input(io::ErrorKind::UnexpectedEof.into())),
        }
    }
}

/// The reader still has all bytes.
fn peek_signature(input: &mut dyn Read) -> Result<(Signature, impl Read), WalkError> {
    let mut head = Vec::with_capacity(Signature::HEAD_BYTES);
    input.take(Signature::HEAD_BYTES as u64).read_to_end(&mut head).map_err(WalkError::Input)?;
    Ok((Signature::detect(&head), Cursor::new(head).chain(input)))
}

fn check_entry_count(count: usize) -> Result<(), WalkError> {
    match count > MAX_ENTRIES {
        true => Err(WalkError::Refused(format!("it has more than {MAX_ENTRIES} entries"))),
        false => Ok(()),
    }
}

/// A leading `/` is dropped, as tar does.
fn check_path(name: &[u8]) -> Result<PathBuf, WalkError> {
    let given = Path::new(OsStr::from_bytes(name));
    let refuse =
        |why: &str| Err(WalkError::Refused(format!("its entry {:.200} {why}", given.to_string_lossy())));
    let mut path = PathBuf::new();
    for (depth, part) in given.components().enumerate() {
        match part {
            _ if depth > MAX_PATH_PARTS => {
                return refuse(&format!("is more than {MAX_PATH_PARTS} levels deep"));
            }
            Component::ParentDir => return refuse("leads out of the archive"),
            // The library would give the map of holes as content.
            Component::Normal(part) if part.as_bytes().starts_with(b"GNUSparseFile.") => {
                return refuse("is a sparse file in the pax format, which quorate does not read");
            }
            Component::Normal(part) if part.len() > 255 || part.as_bytes().contains(&0) => {
                return refuse("is not a valid file name");
            }
            Component::Normal(part) => path.push(part),
            Component::RootDir | Component::CurDir | Component::Prefix(_) => {}
        }
    }
    Ok(path)
}

fn convert_zip_error(error: ZipError) -> WalkError {
    match error {
        ZipError::Io(error) => WalkError::Input(error),
        ZipError::InvalidArchive(why) => WalkError::Input(io::Error::other(why)),
        other => WalkError::Refused(format!(
            "quorate reads zip only with deflate and without a password ({other})"
        )),
    }
}

/// What is wrong with a packed file, as a phrase.
pub(in crate::snapshot) fn describe_input_error(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::UnexpectedEof => "the data end early: the file is cut".to_owned(),
        _ => error.to_string(),
    }
}
