//! Logs of stopped servers: read, checked to be those of a member, and written again.

use crate::format::etcd::wal::{
    LogIdentity, LogScan, LogSegment, RewrittenLog, parse_segment_name, scan_segments,
};
use crate::plan::operation::partial_path::new_part_path;
use crate::plan::prelude::*;
use crate::plan::server_logs::fetch_copy;
use std::io::Seek;

/// Largest file of a log that is read: etcd cuts at 64 MB, and no request is larger than a few more.
const SEGMENT_LIMIT: u64 = 256 << 20;

/// Bytes at the beginning of a log that certainly hold whose it is.
const LOG_HEAD_BYTES: u64 = 4096;

/// The files of a log on its host: number, index of the first entry, content.
pub(super) async fn read_log(host: &dyn Host, log: &Path) -> Result<Vec<(u64, u64, Vec<u8>)>, ErrorChain> {
    let deadline = Deadline::after(TRANSFER_TIMEOUT);
    let mut files = Vec::new();
    for name in host.list_dir(log, deadline).await? {
        let Some((sequence, first_index)) = name.to_str().and_then(parse_segment_name) else { continue };
        let bytes = read_segment(host, &log.join(&name), deadline).await?;
        files.push((sequence, first_index, bytes));
    }
    files.sort();
    Ok(files)
}

/// Reads a segment of another host through a copy, for which the unused end is not transferred.
async fn read_segment(host: &dyn Host, path: &Path, deadline: Deadline) -> Result<Vec<u8>, ErrorChain> {
    if host.is_local() {
        return host.read_file(path, SEGMENT_LIMIT, deadline).await.map_err(ErrorChain::from);
    }
    let failed = |error: std::io::Error| ErrorChain::from(error).context(path.display().to_string());
    let mut copy = fetch_copy(host, path).await?;
    copy.rewind().map_err(failed)?;
    crate::trust::read_to_limit(copy, SEGMENT_LIMIT).map_err(failed)
}

/// Index of the last entry of a log.
pub(super) async fn read_last_index(host: &dyn Host, log: &Path) -> Result<u64, ErrorChain> {
    let files = read_log(host, log).await?;
    let last = scan_segments(&to_segments(&files)).last;
    last.map(|last| last.index).with_context(|| format!("{} has no entry", log.display()))
}

/// The files as the readers take them.
pub(super) fn to_segments(files: &[(u64, u64, Vec<u8>)]) -> Vec<LogSegment<'_>> {
    let segments = files.iter().map(|(sequence, first_index, bytes)| LogSegment {
        sequence: *sequence,
        first_index: *first_index,
        source: bytes,
    });
    segments.collect()
}

/// What is in a log that must be whole, and that of this member.
pub(super) fn scan_member_log(
    segments: &[LogSegment<'_>],
    log: &Path,
    member_id: &str,
    cluster_id: &str,
) -> Result<LogScan, ErrorChain> {
    let scan = scan_segments(segments);
    if let Some(damage) = scan.damages.first.first() {
        bail!("{} is damaged: {}: {}", log.display(), damage.at, damage.what);
    }
    let own = scan.identity.map(|own| (format!("{:x}", own.member), format!("{:x}", own.cluster)));
    if own != Some((member_id.to_owned(), cluster_id.to_owned())) {
        bail!("{} is not the log of {member_id}", log.display());
    }
    Ok(scan)
}

/// Writes the files of a log to a new directory beside `to`, which the caller gives its name.
pub(super) async fn write_log(
    host: &dyn Host,
    consent: &Consent,
    to: &Path,
    files: RewrittenLog<'_, '_>,
) -> Result<PathBuf, ErrorChain> {
    let part = new_part_path(to)?;
    host.make_dir(consent, &part, 0o700, Deadline::after(QUERY_TIMEOUT)).await?;
    let deadline = Deadline::after(TRANSFER_TIMEOUT);
    for (name, bytes) in files {
        let content = FileContent::Bytes(&bytes);
        host.write_new_file(consent, &part.join(name), content, 0o600, deadline).await?;
    }
    Ok(part)
}

/// A log that got its name before its data directory did, in an attempt that was killed between the two, gives the name
/// back. A log of any other cluster keeps it.
pub(super) async fn move_earlier_log(
    host: &dyn Host,
    consent: &Consent,
    wal: &Path,
    cluster_id: &str,
) -> Result<(), ErrorChain> {
    match read_log_identity(host, wal).await? {
        Some(own) if format!("{:x}", own.cluster) == cluster_id => host
            .rename(consent, wal, &new_part_path(wal)?, Deadline::after(QUERY_TIMEOUT))
            .await
            .map_err(ErrorChain::from),
        _ => Ok(()),
    }
}

/// Whose log a directory holds, from its oldest file.
pub(crate) async fn read_log_identity(
    host: &dyn Host,
    wal: &Path,
) -> Result<Option<LogIdentity>, ErrorChain> {
    let deadline = Deadline::after(QUERY_TIMEOUT);
    if host.stat(wal, deadline).await?.is_none() {
        return Ok(None);
    }
    let names = host.list_dir(wal, deadline).await?;
    let first = names.iter().filter_map(|name| name.to_str()).find_map(|name| {
        parse_segment_name(name).map(|(sequence, first_index)| (name, sequence, first_index))
    });
    let Some((name, sequence, first_index)) = first else { return Ok(None) };
    let bytes = host.read_head(&wal.join(name), LOG_HEAD_BYTES, deadline).await?;
    // The rest of the file is not there: what is read of it is only whose log it is.
    Ok(scan_segments(&[LogSegment { sequence, first_index, source: &bytes }]).identity)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::etcd::wal::{FIRST_SEGMENT_NAME, build_first_segment};
    use crate::host::local::LocalHost;
    use crate::plan::model::test_consent;

    #[tokio::test]
    async fn only_a_log_of_the_new_cluster_gives_its_name_back() {
        let dir = tempfile::tempdir().expect("a directory");
        let wal = dir.path().join("wal");
        let there = |cluster: u64| {
            std::fs::create_dir(&wal).expect("made");
            let log = build_first_segment(LogIdentity { member: 1, cluster });
            std::fs::write(wal.join(FIRST_SEGMENT_NAME), log).expect("written");
        };
        there(0xabc);
        move_earlier_log(&LocalHost, &test_consent(), &wal, "abd").await.expect("looked at");
        assert!(wal.exists(), "another's log keeps its name");
        move_earlier_log(&LocalHost, &test_consent(), &wal, "abc").await.expect("renamed");
        assert!(!wal.exists());
        there(0xabc);
        move_earlier_log(&LocalHost, &test_consent(), &wal, "abc").await.expect("renamed again");
        assert_eq!(std::fs::read_dir(dir.path()).expect("readable").count(), 2, "nothing is deleted");
        move_earlier_log(&LocalHost, &test_consent(), &wal, "abc").await.expect("there is none");
    }
}
