use super::*;
use crate::facts::Trouble;
use async_trait::async_trait;
use std::io::Write;

/// Announces some bytes, and sends others.
struct HostileStream {
    announced: u64,
    messages: usize,
}

#[async_trait(?Send)]
impl SnapshotStream for HostileStream {
    fn announced_bytes(&self) -> Option<u64> {
        Some(self.announced)
    }

    async fn next(&mut self, into: &mut Vec<u8>) -> Result<bool, Trouble> {
        self.messages = self.messages.saturating_sub(1);
        into.extend_from_slice(&[7; 64 << 10]);
        Ok(self.messages > 0)
    }
}

fn receive_hostile_stream(announced: u64, messages: usize) -> (Result<ReceivedSnapshot, SaveError>, u64) {
    let dir = tempfile::tempdir().expect("a directory");
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let (mut stream, mut most) = (HostileStream { announced, messages }, 0);
    let came = runtime.block_on(receive_snapshot(&mut stream, dir.path(), &mut |bytes, _| most = bytes));
    assert_eq!(std::fs::read_dir(dir.path()).expect("lists").count(), 0, "a part is left");
    (came, most)
}

#[test]
fn a_stream_takes_no_more_disk_than_it_announced() {
    let (endless, most) = receive_hostile_stream(1 << 20, usize::MAX);
    assert!(matches!(endless, Err(SaveError::TooLong { .. })), "{endless:?}");
    assert!(most <= 2 << 20, "{most} bytes were written");
    // More than any disk has, also when the digest is added.
    for announced in [u64::MAX, u64::MAX - 40, 1 << 60] {
        assert!(
            matches!(receive_hostile_stream(announced, 3).0, Err(SaveError::NoSpace { .. })),
            "{announced}"
        );
    }
}

/// Sends some bytes, and ends as if they were all.
struct CutStream(Vec<u8>);

#[async_trait(?Send)]
impl SnapshotStream for CutStream {
    fn announced_bytes(&self) -> Option<u64> {
        None
    }

    async fn next(&mut self, into: &mut Vec<u8>) -> Result<bool, Trouble> {
        into.append(&mut self.0);
        Ok(false)
    }
}

#[test]
fn a_part_of_an_archive_is_not_saved() {
    let mut archive = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    let mut header = [0; 512];
    header[..9].copy_from_slice(b"meta.json");
    archive.write_all(&header).expect("written");
    let archive = archive.finish().expect("written");
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let no_progress = &mut |_, _| {};
    for length in [0, archive.len() / 2, archive.len()] {
        let dir = tempfile::tempdir().expect("a directory");
        let mut stream = CutStream(archive[..length].to_vec());
        let came =
            runtime.block_on(receive_archive(BackendKind::Consul, &mut stream, dir.path(), no_progress));
        assert!(matches!(came, Err(SaveError::Incomplete(_))), "{length}: {came:?}");
        assert_eq!(std::fs::read_dir(dir.path()).expect("lists").count(), 0, "a part is left");
    }
}
