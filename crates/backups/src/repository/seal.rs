//! A verified snapshot goes into a repository: tar for a directory, zstd, age, and then its manifest.

use super::{HashingWriter, Identities, Recipients, Repository, StoreErrorKind};
use crate::failure::Failure;
use crate::offline::{SnapshotManifest, StoredFile};
use crate::trust;
use crate::trust::random_hex;
use std::io::{self, BufReader, Write};
use std::path::Path;

/// Higher ones save a few percent of a database, at half the speed.
pub(super) const ZSTD_LEVEL: i32 = 1;
const READ_BYTES: usize = 1 << 20;

pub struct StoreOptions<'a> {
    pub recipients: &'a Recipients,
    /// Else that of the snapshot, with a random part and the endings of its wrappings.
    pub name: Option<&'a str>,
}

/// A directory becomes a tar archive.
fn write_plain(path: &Path, manifest: &SnapshotManifest, output: &mut dyn Write) -> io::Result<()> {
    if manifest.content.files.is_empty() {
        return io::copy(&mut BufReader::with_capacity(READ_BYTES, trust::open_regular(path)?), output)
            .map(drop);
    }
    let mut archive = tar::Builder::new(output);
    archive.sparse(false);
    for file in &manifest.content.files {
        archive.append_file(
            Path::new(&manifest.file).join(&file.path),
            &mut trust::open_regular(&path.join(&file.path))?,
        )?;
    }
    archive.finish()
}

/// Without recipients and `compresses`, it writes the plain snapshot.
pub fn write_sealed(
    path: &Path,
    manifest: &SnapshotManifest,
    recipients: &Recipients,
    compresses: bool,
    output: &mut dyn Write,
) -> io::Result<()> {
    if !compresses {
        return write_plain(path, manifest, output);
    }
    recipients.encrypt(output, |encrypted| {
        let mut compressed = zstd::Encoder::new(encrypted, ZSTD_LEVEL)?;
        compressed.include_checksum(true)?;
        write_plain(path, manifest, &mut compressed)?;
        compressed.finish().map(drop)
    })
}

/// Writes a file or a directory without a manifest, compressed and encrypted. It is on the disk when this returns.
pub fn encrypt_copy(path: &Path, to: &Path, recipients: &Recipients) -> io::Result<()> {
    let dir = to.parent().unwrap_or(Path::new("."));
    let mut file = tempfile::NamedTempFile::new_in(dir)?;
    recipients.encrypt(&mut file, |encrypted| {
        let mut compressed = zstd::Encoder::new(encrypted, ZSTD_LEVEL)?;
        if path.is_dir() {
            let mut archive = tar::Builder::new(&mut compressed);
            archive.sparse(false);
            archive.follow_symlinks(false);
            archive.append_dir_all(path.file_name().unwrap_or_default(), path)?;
            archive.finish()?;
        } else {
            io::copy(&mut BufReader::with_capacity(READ_BYTES, trust::open_regular(path)?), &mut compressed)?;
        }
        compressed.finish().map(drop)
    })?;
    file.persist(to)?.sync_all()?;
    trust::open_directory(dir)?.sync_all()
}

/// The reverse of [`encrypt_copy`] for a file.
pub fn decrypt_copy(path: &Path, to: &Path, identities: &Identities) -> Result<(), Failure> {
    let plain =
        identities.decrypt(&path.display().to_string(), &[], BufReader::new(trust::open_regular(path)?))?;
    let mut file = tempfile::NamedTempFile::new_in(to.parent().unwrap_or(Path::new(".")))?;
    zstd::stream::copy_decode(plain, &mut file)?;
    Ok(file.persist(to).map_err(io::Error::from)?.sync_all()?)
}

/// Only S3 can refuse to replace an object that is sent in parts, so two are never given one name.
fn choose_name(manifest: &SnapshotManifest, recipients: &Recipients) -> Result<String, Failure> {
    let (stem, ending) = match manifest.content.files.is_empty() {
        true => manifest.file.rsplit_once('.').unwrap_or((&manifest.file, "db")),
        false => (manifest.file.as_str(), "tar"),
    };
    Ok(format!(
        "{stem}-{}.{ending}.zst{}",
        random_hex::<4>()?,
        if recipients.is_empty() { "" } else { ".age" }
    ))
}

impl Repository {
    /// `path` is the plain snapshot. It is listed once the manifest is written, which this returns.
    pub fn store_snapshot(
        &self,
        path: &Path,
        plain: &SnapshotManifest,
        options: &StoreOptions<'_>,
    ) -> Result<SnapshotManifest, Failure> {
        let recipients = options.recipients;
        let name = options.name.map_or_else(|| choose_name(plain, recipients), |name| Ok(name.to_owned()))?;
        let mut record = options.name.is_none().then(|| self.record_upload(&name));
        let mut written = Default::default();
        let mut write = |output: &mut dyn Write| {
            let mut hashed = HashingWriter::new(output);
            write_sealed(path, plain, recipients, true, &mut hashed)?;
            written = hashed.finish();
            Ok(())
        };
        let created = self
            .objects
            .create(&name, &mut write, &mut |id| record.iter_mut().for_each(|record| record.note_id(id)));
        let stored =
            StoredFile { size_bytes: written.0, sha256: written.1, recipients: recipients.names().to_vec() };
        let manifest = SnapshotManifest { file: name.clone(), stored: Some(stored), ..plain.clone() };
        let bytes = manifest.to_bytes()?;
        let ended = created.and_then(|()| self.create_object(&format!("{name}.json"), &bytes));
        match (record, &ended) {
            (Some(record), Err(error)) if error.kind != StoreErrorKind::Exists => {
                self.discard_upload(record);
            }
            (Some(record), _) => record.end(),
            (None, _) => {}
        }
        ended.map(|()| manifest).map_err(Failure::from)
    }
}
