//! A file that is read while it is written: a snapshot is verified while it arrives.

use crate::format::source::Source;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

#[derive(Debug, Default)]
struct Progress {
    written: u64,
    ended: bool,
}

#[derive(Debug, Default)]
struct SharedProgress {
    progress: Mutex<Progress>,
    changed: Condvar,
}

impl SharedProgress {
    fn lock(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The side that writes. The file ends when it is dropped.
#[derive(Debug, Default)]
pub(super) struct WriteProgress(Arc<SharedProgress>);

impl WriteProgress {
    pub(super) fn add(&self, bytes: u64) {
        self.0.lock().written += bytes;
        self.0.changed.notify_all();
    }

    pub(super) fn read(&self, file: File) -> GrowingFile {
        GrowingFile { file, progress: Arc::clone(&self.0) }
    }
}

impl Drop for WriteProgress {
    fn drop(&mut self) {
        self.0.lock().ended = true;
        self.0.changed.notify_all();
    }
}

/// The side that reads: it waits for bytes that are not written yet.
#[derive(Debug)]
pub(super) struct GrowingFile {
    file: File,
    progress: Arc<SharedProgress>,
}

impl Source for GrowingFile {
    fn len(&self) -> u64 {
        self.progress.lock().written
    }

    fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize> {
        let waits = |progress: &mut Progress| progress.written <= offset && !progress.ended;
        let progress = self.progress.changed.wait_while(self.progress.lock(), waits);
        let written = progress.unwrap_or_else(PoisonError::into_inner).written;
        let there = usize::try_from(written.saturating_sub(offset)).unwrap_or(usize::MAX);
        let length = into.len().min(there);
        self.file.read_at(&mut into[..length], offset)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    #[test]
    fn the_reader_sees_every_byte_and_then_the_end() {
        let mut file = tempfile::tempfile().expect("a file");
        let progress = WriteProgress::default();
        let reader = progress.read(file.try_clone().expect("a handle"));
        let read = std::thread::spawn(move || {
            let (mut all, mut piece) = (Vec::new(), [0; 7]);
            while let count @ 1.. = reader.read_at(all.len() as u64, &mut piece).expect("readable") {
                all.extend_from_slice(&piece[..count]);
            }
            all
        });
        for number in 0..100_u8 {
            file.write_all(&[number; 3]).expect("written");
            progress.add(3);
        }
        drop(progress);
        let expected: Vec<u8> = (0..100).flat_map(|number| [number; 3]).collect();
        assert_eq!(read.join().expect("no panic"), expected);
    }
}
