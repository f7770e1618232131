//! Compacts a private copy of an etcd database.

use super::check_free_space;
use crate::failure::Failure;
use crate::files::FileSource;
use crate::format::bbolt::Database;
use crate::format::etcd::write_compacted_database;
use crate::format::sha256::Sha256;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;

const BUFFER_BYTES: usize = 1 << 20;
/// A member on the same file system allocates its next log ahead, with 64 MB.
const RESERVE_BYTES: u64 = 128 << 20;
const CHECK_INTERVAL_BYTES: usize = 8 << 20;

/// Fails before the disk is full. The size of a compacted copy is not known ahead, and can be far below that of its source.
struct SparingWriter<'a> {
    file: &'a File,
    path: &'a Path,
    unchecked_bytes: usize,
}

impl Write for SparingWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.unchecked_bytes >= CHECK_INTERVAL_BYTES {
            check_free_space(self.path, RESERVE_BYTES)
                .map_err(|error| io::Error::other(error.to_string()))?;
            self.unchecked_bytes = 0;
        }
        let written = self.file.write(&bytes[..bytes.len().min(CHECK_INTERVAL_BYTES)])?;
        self.unchecked_bytes += written;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// Returns the file that is then at `path`, and its length. It has no digest.
pub fn compact_in_place(path: &Path, revision: i64) -> Result<(File, u64), Failure> {
    let mut copy = path.as_os_str().to_owned();
    copy.push(".compacted");
    let compacted = write_compacted_file(path, Path::new(&copy), revision)?;
    std::fs::rename(copy, path)?;
    Ok(compacted)
}

/// With a digest, as a server sends it.
pub fn write_compacted_snapshot(from: &Path, to: &Path, revision: i64) -> Result<(), Failure> {
    let (file, length) = write_compacted_file(from, to, revision)?;
    let mut hasher = Sha256::new();
    let mut buffer = vec![0; BUFFER_BYTES];
    for offset in (0..length).step_by(BUFFER_BYTES) {
        let part = &mut buffer[..(length - offset).min(BUFFER_BYTES as u64) as usize];
        file.read_exact_at(part, offset)?;
        hasher.update(part);
    }
    file.write_all_at(&hasher.finalize(), length)?;
    Ok(file.sync_all()?)
}

fn write_compacted_file(from: &Path, to: &Path, revision: i64) -> Result<(File, u64), Failure> {
    let failed = |why: String| Failure::failed(format!("cannot compact {}: {why}", from.display()));
    let source = FileSource::open(from)?;
    let database = Database::open(&source).map_err(|damage| failed(damage.to_string()))?;
    let file = File::options().read(true).write(true).create_new(true).mode(0o600).open(to)?;
    let output =
        BufWriter::with_capacity(BUFFER_BYTES, SparingWriter { file: &file, path: to, unchecked_bytes: 0 });
    let (metas, length) =
        write_compacted_database(&database, revision, output).map_err(|error| failed(error.to_string()))?;
    file.write_all_at(&metas, 0)?;
    Ok((file, length))
}
