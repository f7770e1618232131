//! The files of a tar archive, with the offset of any damage. The `tar` crate reads them, but its errors are only text, and it
//! keeps headers of any size in memory. So its input is watched.

use crate::format::source::{Damage, Location};
use crate::value::format_bytes;
use std::cell::Cell;
use std::io::{self, BufRead, Read};
use std::rc::Rc;

/// A header is one block, and each file is padded to whole blocks.
const BLOCK_BYTES: u64 = 512;
/// The limit on all header bytes before one file. Go's headers for a long name or a large size have a few hundred bytes.
const MAX_HEADER_BYTES: u64 = 1 << 20;

#[derive(Debug)]
pub(in crate::format) enum TarError {
    /// The input has failed, and knows its own offset.
    Input(io::Error),
    /// The location is an offset in the archive.
    Form(Damage),
}

pub(in crate::format) struct TarFile<'a> {
    pub(in crate::format) name: String,
    /// Bytes in the archive.
    pub(in crate::format) size: u64,
    /// Not a link, a directory, a device or a sparse file.
    pub(in crate::format) regular: bool,
    /// It ends early without an error if the archive is cut. The next file is then the error.
    pub(in crate::format) content: Box<dyn Read + 'a>,
}

pub(in crate::format) struct TarReader<'i> {
    archive: tar::Archive<WatchedInput<'i>>,
    progress: Rc<Progress>,
}

impl<'i> TarReader<'i> {
    /// Reads from the input's present position, which becomes offset 0.
    pub(in crate::format) fn new(input: &'i mut dyn BufRead) -> TarReader<'i> {
        let progress = Rc::<Progress>::default();
        TarReader { archive: tar::Archive::new(WatchedInput { input, progress: progress.clone() }), progress }
    }

    /// The files end at a block of zeros, or where nothing follows.
    pub(in crate::format) fn read_files(
        &mut self,
    ) -> Result<impl Iterator<Item = Result<TarFile<'_>, TarError>>, TarError> {
        let progress = &*self.progress;
        let entries = self.archive.entries().map_err(TarError::Input)?;
        Ok(entries.filter_map(|entry| {
            entry
                .and_then(|entry| progress.begin_file(entry))
                .map_err(|error| progress.explain(error))
                .transpose()
        }))
    }

    /// After the last file: how many bytes follow the end of the archive, and whether one of them is not zero.
    pub(in crate::format) fn count_trailing_bytes(self) -> Result<(u64, bool), TarError> {
        let input = self.archive.into_inner().input;
        // The library has read only the first of the two blocks at the end.
        let second = io::copy(&mut input.take(BLOCK_BYTES), &mut io::sink()).map_err(TarError::Input)?;
        if !second.is_multiple_of(BLOCK_BYTES) {
            return Err(damage_at(self.progress.at.get(), "it ends inside a header"));
        }
        let mut bytes = 0;
        let mut more_than_zeros = false;
        loop {
            let there = input.fill_buf().map_err(TarError::Input)?;
            let length = there.len();
            if length == 0 {
                return Ok((bytes, more_than_zeros));
            }
            more_than_zeros |= there.iter().any(|byte| *byte != 0);
            bytes += length as u64;
            input.consume(length);
        }
    }
}

/// Why the input gave the library no more bytes.
#[derive(Clone, Copy)]
enum InputStop {
    Failed,
    Ended,
    LongHeader,
}

/// Offsets in the archive.
#[derive(Default)]
struct Progress {
    at: Cell<u64>,
    /// The end of the latest file, without its padding.
    file_end: Cell<u64>,
    stop: Cell<Option<InputStop>>,
}

impl Progress {
    /// `None` for a header that describes the whole archive.
    fn begin_file<'a>(&self, entry: tar::Entry<'a, impl Read>) -> io::Result<Option<TarFile<'a>>> {
        let kind = entry.header().entry_type();
        let size = if kind.is_gnu_sparse() { entry.header().entry_size()? } else { entry.size() };
        self.file_end.set(self.at.get().saturating_add(size));
        let name = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
        // The library fills the holes of a sparse file, which can be of any size.
        let content = Box::new(entry.take(if kind.is_gnu_sparse() { 0 } else { size }));
        Ok((!kind.is_pax_global_extensions()).then_some(TarFile {
            name,
            size,
            regular: kind.is_file(),
            content,
        }))
    }

    fn find_next_header(&self) -> u64 {
        self.file_end.get().checked_next_multiple_of(BLOCK_BYTES).unwrap_or(u64::MAX)
    }

    fn explain(&self, error: io::Error) -> TarError {
        let at = self.at.get();
        match self.stop.get() {
            Some(InputStop::Failed) => TarError::Input(error),
            Some(InputStop::Ended) if at < self.file_end.get() => damage_at(at, "it ends inside a file"),
            Some(InputStop::Ended) if at < self.find_next_header() => {
                damage_at(at, "it ends inside the last block of a file")
            }
            Some(InputStop::Ended) => damage_at(at - at % BLOCK_BYTES, "it ends inside a header"),
            Some(InputStop::LongHeader) => damage_at(
                self.find_next_header(),
                format!("a header of more than {}", format_bytes(MAX_HEADER_BYTES)),
            ),
            None => damage_at(
                at.saturating_sub(BLOCK_BYTES),
                "not a file header of a tar archive, or a damaged one: its checksum or another field is wrong",
            ),
        }
    }
}

fn damage_at(offset: u64, what: impl Into<String>) -> TarError {
    TarError::Form(Damage::new(Location::Offset(offset), what))
}

struct WatchedInput<'i> {
    input: &'i mut dyn BufRead,
    progress: Rc<Progress>,
}

impl Read for WatchedInput<'_> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let Progress { at, stop, .. } = &*self.progress;
        if at.get().saturating_sub(self.progress.find_next_header()) > MAX_HEADER_BYTES {
            stop.set(Some(InputStop::LongHeader));
            return Err(io::ErrorKind::InvalidData.into());
        }
        loop {
            match self.input.read(into) {
                // The tar crate takes EINTR for a failure.
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => {
                    stop.set(Some(InputStop::Failed));
                    return Err(error);
                }
                Ok(read) => {
                    at.update(|at| at + read as u64);
                    stop.set((read == 0).then_some(InputStop::Ended));
                    return Ok(read);
                }
            }
        }
    }
}

#[cfg(test)]
pub(in crate::format) mod handmade {
    /// A header with its padded content.
    pub(in crate::format) fn encode_file(name: &str, kind: u8, content: &[u8]) -> Vec<u8> {
        let mut header = tar::Header::new_ustar();
        // The setters would refuse or change some names and types.
        header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
        header.as_old_mut().linkflag = [kind];
        header.set_size(content.len() as u64);
        header.set_cksum();
        let mut file = [header.as_bytes(), content].concat();
        file.resize(file.len().next_multiple_of(super::BLOCK_BYTES as usize), 0);
        file
    }
}

#[cfg(test)]
mod tests {
    use super::handmade::encode_file;
    use super::*;

    fn read_all(mut bytes: &[u8]) -> (Vec<(String, Vec<u8>)>, String) {
        let mut archive = TarReader::new(&mut bytes);
        let mut files = Vec::new();
        let read = archive.read_files().expect("at the start").try_for_each(|file| {
            let (mut file, mut content) = (file?, Vec::new());
            file.content.read_to_end(&mut content).expect("memory");
            files.push((file.name, content));
            Ok(())
        });
        match read.and_then(|()| archive.count_trailing_bytes()) {
            Ok(trailing) => (files, format!("{trailing:?}")),
            Err(TarError::Form(damage)) => (files, damage.to_string()),
            Err(other) => (files, format!("{other:?}")),
        }
    }

    fn encode_header_with_size(size: &[u8; 12]) -> Vec<u8> {
        let mut header = tar::Header::new_ustar();
        header.as_old_mut().size = *size;
        header.set_cksum();
        header.as_bytes().to_vec()
    }

    #[test]
    fn files_are_read_in_order() {
        let end = vec![0; 1024];
        let archive = [encode_file("a", b'0', b"hello"), encode_file("b", 0, b""), end.clone()].concat();
        let (files, rest) = read_all(&archive);
        assert_eq!(files, [("a".into(), b"hello".to_vec()), ("b".into(), Vec::new())]);
        assert_eq!(rest, "(0, false)");
        assert_eq!(read_all(&[archive.clone(), vec![0; 512]].concat()).1, "(512, false)");
        assert_eq!(read_all(&[archive.clone(), vec![1]].concat()).1, "(1, true)");
        assert_eq!(read_all(&archive[..1024]).1, "(0, false)", "an archive may just end");

        let long = [encode_file("x", b'x', b"13 path=long\n9 size=3\n"), encode_file("s", b'0', b"abc"), end]
            .concat();
        assert_eq!(read_all(&long).0, [("long".into(), b"abc".to_vec())]);
    }

    #[test]
    fn damage_is_reported_with_its_location() {
        let archive =
            [encode_file("a", b'0', b"hello"), encode_file("b", b'0', b"x"), vec![0; 1024]].concat();
        assert_eq!(read_all(&archive[..515]).1, "offset 515: it ends inside a file");
        assert_eq!(read_all(&archive[..600]).1, "offset 600: it ends inside the last block of a file");
        assert_eq!(read_all(&archive[..1100]).1, "offset 1024: it ends inside a header");
        let mut flipped = archive.clone();
        flipped[1024] ^= 1;
        let (files, says) = read_all(&flipped);
        assert!(files.len() == 1 && says.starts_with("offset 1024: not a file header"), "{says}");
        assert_eq!(read_all(&archive[..2600]).1, "offset 2560: it ends inside a header");
    }

    #[test]
    fn a_size_is_octal_or_binary() {
        let mut large = &encode_header_with_size(b"\x80\0\0\0\0\0\0\x01\0\0\0\0")[..];
        let mut archive = TarReader::new(&mut large);
        let file = archive.read_files().expect("at the start").next().expect("a file").expect("valid");
        assert_eq!(file.size, 1 << 32);
        let (_, says) = read_all(&encode_header_with_size(b"12x\0\0\0\0\0\0\0\0\0"));
        assert!(says.starts_with("offset 0: not a file header"), "{says}");
    }

    #[test]
    fn only_headers_are_limited() {
        let large = vec![b'a'; 2 << 20];
        let archive =
            [encode_file("a", b'0', &large), encode_file("x", b'L', &large), encode_file("b", b'0', b"")];
        let (files, says) = read_all(&archive.concat());
        assert_eq!((files.len(), says.as_str()), (1, "offset 2097664: a header of more than 1 MiB"));
    }

    #[test]
    fn the_holes_of_a_sparse_file_are_not_read() {
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(tar::EntryType::GNUSparse);
        header.set_size(0);
        let gnu = header.as_gnu_mut().expect("of GNU");
        gnu.set_real_size(1 << 30);
        gnu.sparse[0].set_offset(1 << 30);
        gnu.sparse[0].set_length(0);
        header.set_cksum();
        assert_eq!(read_all(header.as_bytes()), (vec![(String::new(), Vec::new())], "(0, false)".to_owned()));
    }
}
