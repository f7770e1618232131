//! The frame of a snapshot: an archive (tar with gzip), or the separate files that raft keeps. The state is read once, in pieces,
//! by the reader of its product, and never unpacked.

use super::msgpack::MsgpackError;
use super::product::{ProductSigns, STATE_HEAD_BYTES};
use super::snapshot::{Crc64, SnapshotMeta, parse_meta};
use super::streams::{CountingReader, HashingReader};
use super::tar::{self, TarReader};
use super::{META_FILE, SEALED_SUMS_FILE, STATE_FILE, SUMS_FILE};
use crate::facts::ConsulChecksum;
use crate::format::gzip::decode_gzip;
use crate::format::sha256::Sha256;
use crate::format::source::{Damage, Damages, Location, Source, SourceReader};
use crate::value::format_hex;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read};

/// Much longer than both small files can be: a meta.json has some 120 bytes for each server.
const MAX_SMALL_FILE_BYTES: u64 = 4 << 20;
/// A snapshot has three files: an archive of more than so many is read no further.
const MAX_FILES: usize = 64;
const CHUNK: usize = 64 << 10;

/// Returns what it has read, also after damage.
pub(in crate::format) type StateReader<S> = fn(&mut dyn BufRead) -> (S, Result<(), MsgpackError>);

/// Why a file is not an archive of a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NotASnapshot {
    /// The content is not a tar archive.
    NoArchive,
    /// Compressed, and damaged before the first file.
    Unpackable(Damage),
    /// An archive of something else, with the name of its first file.
    OtherArchive(String),
}

/// Reads an archive; its first bytes show whether it is compressed.
///
/// # Errors
/// It is not an archive of a snapshot. Damage is not an error.
pub(in crate::format) fn read_archive<S: Default>(
    source: &dyn Source,
    reader: StateReader<S>,
) -> Result<ArchiveParts<S>, NotASnapshot> {
    let at = Cell::new(0);
    let mut bytes = CountingReader::new(BufReader::with_capacity(CHUNK, SourceReader::new(source)), &at);
    let compressed = bytes.fill_buf().is_ok_and(|first| first.starts_with(&[0x1f, 0x8b]));
    let mut parts = ArchiveParts::default();
    let read = if compressed {
        let mut plain = BufReader::with_capacity(CHUNK, decode_gzip(bytes));
        parts.read_files(&mut plain, reader)
    } else {
        parts.read_files(&mut bytes, reader)
    };
    let parts_found = !parts.names.is_empty();
    match read {
        Ok(()) if parts_found => {}
        Ok(()) => return Err(NotASnapshot::NoArchive),
        Err(ReadStop::Foreign(foreign)) => return Err(foreign),
        Err(ReadStop::Form(damage)) if parts_found => parts.damages.push(damage),
        Err(ReadStop::Form(_)) => return Err(NotASnapshot::NoArchive),
        Err(ReadStop::Input(error)) => {
            let damage = Damage::new(Location::Offset(at.get()), describe_input_error(&error));
            if !parts_found {
                return Err(NotASnapshot::Unpackable(damage));
            }
            parts.damages.push(damage);
            return Ok(parts);
        }
    }
    parts.verify();
    if !compressed {
        parts.add_damage(
            "it is not compressed: a server refuses it (gzip: invalid header); compress it with gzip"
                .to_owned(),
        );
    }
    Ok(parts)
}

pub(in crate::format) fn read_state_file<T>(
    source: &dyn Source,
    read: impl FnOnce(&mut dyn BufRead) -> Result<T, MsgpackError>,
) -> Result<T, Damage> {
    let mut bytes = BufReader::with_capacity(CHUNK, SourceReader::new(source));
    let compressed = bytes.fill_buf().is_ok_and(|first| first.starts_with(&[0x1f, 0x8b]));
    let read = if compressed {
        find_state_file(&mut BufReader::with_capacity(CHUNK, decode_gzip(bytes)), read)
    } else {
        find_state_file(&mut bytes, read)
    };
    read.map_err(|stop| match stop {
        ReadStop::Form(damage) => damage,
        ReadStop::Input(error) => Damage::new(Location::File, describe_input_error(&error)),
        ReadStop::Foreign(_) => Damage::new(Location::File, "it is not a snapshot"),
    })
}

fn find_state_file<T>(
    input: &mut dyn BufRead,
    read: impl FnOnce(&mut dyn BufRead) -> Result<T, MsgpackError>,
) -> Result<T, ReadStop> {
    let mut archive = TarReader::new(input);
    for file in archive.read_files()? {
        let file = file?;
        if file.name == STATE_FILE {
            let read = read(&mut BufReader::with_capacity(CHUNK, file.content));
            return read.map_err(|error| match error {
                MsgpackError::Input(error) => ReadStop::Input(error),
                MsgpackError::Form(damage) => ReadStop::Form(damage),
            });
        }
    }
    Err(ReadStop::Foreign(NotASnapshot::NoArchive))
}

fn describe_input_error(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::UnexpectedEof => "the compressed data end early: the file is cut".to_owned(),
        io::ErrorKind::InvalidInput | io::ErrorKind::InvalidData => {
            format!("the compressed data are damaged, at or before this offset ({error})")
        }
        _ => format!("cannot be read: {error}"),
    }
}

/// Reads the files of a snapshot that are not in an archive: `meta.json`, `state.bin` and `SHA256SUMS`.
pub(in crate::format) fn read_snapshot_files<S: Default>(
    meta: Option<&[u8]>,
    state: &dyn Source,
    sums: Option<Vec<u8>>,
    reader: StateReader<S>,
) -> ArchiveParts<S> {
    let mut parts = ArchiveParts { sums, ..ArchiveParts::default() };
    if let Some(bytes) = meta {
        parts.read_meta(bytes);
    }
    match parts.read_state(&mut SourceReader::new(state), reader) {
        Err(ReadStop::Input(error)) => {
            parts.add_damage_in(STATE_FILE, parts.state_bytes, format!("cannot be read: {error}"));
        }
        _ => parts.verify(),
    }
    parts
}

enum ReadStop {
    Input(io::Error),
    Form(Damage),
    Foreign(NotASnapshot),
}

impl From<tar::TarError> for ReadStop {
    fn from(broken: tar::TarError) -> ReadStop {
        match broken {
            tar::TarError::Input(error) => ReadStop::Input(error),
            tar::TarError::Form(Damage { at: Location::Offset(offset), what }) => {
                ReadStop::Form(Damage::new(Location::Inside { file: "the archive".to_owned(), offset }, what))
            }
            tar::TarError::Form(damage) => ReadStop::Form(damage),
        }
    }
}

/// The files of a snapshot while they are read.
#[derive(Default)]
pub(in crate::format) struct ArchiveParts<S> {
    names: Vec<String>,
    pub(in crate::format) meta: Option<SnapshotMeta>,
    pub(in crate::format) state: Option<S>,
    pub(in crate::format) state_bytes: u64,
    /// SHA-256 of the state, hex.
    pub(in crate::format) state_sha256: String,
    sums: Option<Vec<u8>>,
    /// SHA-256 of `meta.json`, hex.
    meta_sha256: Option<String>,
    /// Computed CRC-64 of the state.
    crc: Option<u64>,
    pub(in crate::format) checksum: ConsulChecksum,
    pub(in crate::format) damages: Damages,
    pub(in crate::format) signs: ProductSigns,
}

impl<S> ArchiveParts<S> {
    fn read_files(&mut self, input: &mut dyn BufRead, reader: StateReader<S>) -> Result<(), ReadStop> {
        let mut archive = TarReader::new(input);
        for file in archive.read_files()? {
            let mut file = file?;
            let known = [META_FILE, STATE_FILE, SUMS_FILE, SEALED_SUMS_FILE].contains(&file.name.as_str());
            if self.names.is_empty() && !known && !is_snapshot_file(&file.name) {
                return Err(ReadStop::Foreign(NotASnapshot::OtherArchive(file.name)));
            }
            if self.names.len() >= MAX_FILES {
                self.add_damage(format!("it contains more than {MAX_FILES} files; a snapshot has three"));
                return Ok(());
            }
            let repeated = self.names.contains(&file.name);
            self.names.push(file.name.clone());
            if !known || !file.regular {
                let name = file.name;
                self.add_damage(format!(
                    "it contains {name}, which is not part of a snapshot: a server refuses it"
                ));
            } else if repeated {
                self.add_damage(format!("it contains {} twice", file.name));
            } else if file.name == STATE_FILE {
                self.read_state(&mut file.content, reader)?;
            } else if file.size > MAX_SMALL_FILE_BYTES {
                self.add_damage(format!("{} has {} bytes, which is too large", file.name, file.size));
            } else {
                let mut content = Vec::new();
                file.content.read_to_end(&mut content).map_err(ReadStop::Input)?;
                match file.name.as_str() {
                    META_FILE => self.read_meta(&content),
                    SUMS_FILE => self.sums = Some(content),
                    _ => self.signs.has_sealed_sums = !content.is_empty(),
                }
            }
        }
        let (bytes, _) = archive.count_trailing_bytes()?;
        if bytes > 0 {
            self.add_damage(format!(
                "{bytes} bytes follow after the end of the archive: a server refuses it"
            ));
        }
        for name in [META_FILE, STATE_FILE, SUMS_FILE] {
            if !self.names.iter().any(|found| found == name) {
                self.add_damage(format!("it does not contain {name}"));
            }
        }
        Ok(())
    }

    fn add_damage(&mut self, what: String) {
        self.damages.push(Damage::new(Location::File, what));
    }

    fn add_damage_in(&mut self, file: &str, offset: u64, what: impl Into<String>) {
        self.damages.push(Damage::new(Location::Inside { file: file.to_owned(), offset }, what));
    }

    fn read_meta(&mut self, bytes: &[u8]) {
        self.meta_sha256 = Some(format_hex(&Sha256::digest(bytes)));
        match parse_meta(bytes) {
            Ok(meta) => {
                self.signs.id.clone_from(&meta.id);
                self.meta = Some(meta);
            }
            Err(why) => self.add_damage_in(META_FILE, 0, format!("invalid: {why}")),
        }
    }

    /// Reads the state to its end, also after damage: the checksum covers all of its bytes.
    fn read_state(&mut self, input: &mut dyn Read, reader: StateReader<S>) -> Result<(), ReadStop> {
        // an archive's meta.json has no CRC-64
        let crc = self.meta.as_ref().is_none_or(|meta| meta.crc.is_some());
        let mut hashing = HashingReader::new(input, crc.then(Crc64::default));
        let head = (&mut hashing).take(STATE_HEAD_BYTES).read_to_end(&mut self.signs.state_head);
        let mut buffered =
            BufReader::with_capacity(CHUNK, self.signs.state_head.as_slice().chain(&mut hashing));
        let (state, read) = reader(&mut buffered);
        let rest = io::copy(&mut buffered, &mut io::sink());
        self.state_bytes = hashing.bytes;
        self.state_sha256 = format_hex(&hashing.sha256.finalize());
        self.crc = hashing.crc.map(Crc64::sum);
        self.state = Some(state);
        head.map_err(ReadStop::Input)?;
        match read {
            Err(MsgpackError::Input(error)) => return Err(ReadStop::Input(error)),
            Err(MsgpackError::Form(Damage { at: Location::Offset(offset), what })) => {
                self.add_damage_in(STATE_FILE, offset, what);
            }
            Err(MsgpackError::Form(damage)) => self.damages.push(damage),
            Ok(()) => {}
        }
        rest.map(|_| ()).map_err(ReadStop::Input)
    }

    /// Compares the content with its checksums.
    fn verify(&mut self) {
        if let Some(sums) = self.sums.take() {
            self.checksum = ConsulChecksum::Sha256;
            self.verify_sums(&String::from_utf8_lossy(&sums));
        }
        let Some((size, stored_crc)) = self.meta.as_ref().map(|meta| (meta.size, meta.crc)) else { return };
        let bytes = self.state_bytes;
        if size != bytes && self.state.is_some() {
            let what = format!("it has {bytes} bytes, but {size} according to meta.json");
            self.add_damage_in(STATE_FILE, bytes.min(size), what);
        }
        let Some((stored, computed)) = stored_crc.zip(self.crc) else { return };
        if self.checksum == ConsulChecksum::None {
            self.checksum = ConsulChecksum::Crc64;
        }
        if stored != computed {
            let what = "its CRC-64 does not match the one in meta.json: it was changed after it was written";
            self.add_damage_in(STATE_FILE, 0, what);
        }
    }

    fn verify_sums(&mut self, sums: &str) {
        let mut listed: BTreeMap<&str, &str> = BTreeMap::new();
        for line in sums.lines().filter(|line| !line.trim().is_empty()) {
            match line.split_once(char::is_whitespace) {
                Some((sum, name)) if sum.len() == 64 => drop(listed.insert(name.trim(), sum)),
                _ => self.add_damage_in(SUMS_FILE, 0, "a line is not a SHA-256 with a file name"),
            }
        }
        let state_sha256 = self.state.as_ref().map(|_| self.state_sha256.clone());
        let computed = [(META_FILE, self.meta_sha256.take()), (STATE_FILE, state_sha256)];
        for (name, computed) in computed {
            let Some(computed) = computed else { continue };
            match listed.remove(name) {
                Some(stored) if stored.eq_ignore_ascii_case(&computed) => {}
                Some(_) => {
                    let what = format!(
                        "its SHA-256 does not match the one in {SUMS_FILE}: it was changed after it was saved"
                    );
                    self.add_damage_in(name, 0, what);
                }
                None => self.add_damage_in(name, 0, format!("{SUMS_FILE} does not list it")),
            }
        }
        for name in listed.keys().filter(|name| ![META_FILE, STATE_FILE].contains(name)) {
            self.add_damage_in(SUMS_FILE, 0, format!("it lists {name}, which is not part of a snapshot"));
        }
    }
}

/// Whether the name is that of a snapshot's file, in any directory.
pub(crate) fn is_snapshot_file(name: &str) -> bool {
    [META_FILE, STATE_FILE, SUMS_FILE, SEALED_SUMS_FILE].contains(&name.rsplit('/').next().unwrap_or(name))
}
