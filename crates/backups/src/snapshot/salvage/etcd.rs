//! The salvage of etcd: from pages and logs to a database with its digest.

use super::super::error::file_error;
use super::super::placement::UnnamedSnapshot;
use super::super::temporary::TemporaryFile;
use super::{Rescued, SalvageError, SalvageRequest, SalvageStep};
use crate::error::format_err;
use crate::format::bbolt::{AppendError, MAX_DATABASE_BYTES};
use crate::format::etcd::salvage::{EtcdRemains, EtcdSalvage, EtcdSalvageError, RemainingDatabase, Stranger};
use crate::format::etcd::{SnapshotDigest, UNKNOWN_TTL_S, has_digest, read_digest};
use crate::format::source::Source;
use crate::interrupt::RemovalOnSignal;
use crate::offline::{ClusterTraits, EtcdMemberFiles, SnapshotContent, seal_database};
use crate::value::format_count;
use std::cell::Cell;
use std::fs::File;
use std::io::{self, BufWriter};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

const SYNC_INTERVAL: Duration = Duration::from_millis(100);
/// The size of one write, and the distance between two reports of progress.
const WRITE_BYTES: usize = 1 << 20;

struct Meter<'a> {
    step: Cell<SalvageStep>,
    bytes: Cell<u64>,
    report: &'a dyn Fn(SalvageStep, u64),
}

impl Meter<'_> {
    fn begin(&self, step: SalvageStep) {
        self.step.set(step);
        self.bytes.set(0);
    }

    fn add(&self, bytes: usize) {
        let before = self.bytes.replace(self.bytes.get() + bytes as u64);
        if before / WRITE_BYTES as u64 != self.bytes.get() / WRITE_BYTES as u64 {
            (self.report)(self.step.get(), self.bytes.get());
        }
    }
}

struct MeteredSource<'a> {
    source: &'a dyn Source,
    meter: &'a Meter<'a>,
}

impl Source for MeteredSource<'_> {
    fn len(&self) -> u64 {
        self.source.len()
    }

    fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize> {
        self.source.read_at(offset, into).inspect(|read| self.meter.add(*read))
    }
}

pub(super) fn salvage(request: &SalvageRequest<'_>, dir: &Path) -> Result<Rescued, SalvageError> {
    let members = request.sources.iter().map(|path| EtcdMemberFiles::open(path, request.log_dir));
    let members: Vec<EtcdMemberFiles> = members.collect::<Result<_, _>>()?;
    let meter =
        Meter { step: Cell::new(SalvageStep::Reading), bytes: Cell::new(0), report: request.progress };
    let files = members
        .iter()
        .zip(request.sources)
        .flat_map(|(member, path)| member.databases.iter().map(move |file| (file, member, path)));
    let files: Vec<_> = files
        .map(|(source, member, path)| (MeteredSource { source, meter: &meter }, member.is_directory, path))
        .collect();
    if let Some((.., path)) = files.iter().find(|(file, ..)| file.len() > MAX_DATABASE_BYTES) {
        return Err(SalvageError::TooLarge(path.to_path_buf()));
    }
    let databases = files.iter().map(|(source, is_member, _)| RemainingDatabase {
        source,
        is_member: *is_member,
        is_as_saved: !is_member && is_as_saved(source),
    });
    let remains = EtcdRemains {
        databases: databases.collect(),
        has_directory: members.iter().any(|member| member.is_directory),
        is_confirmed_only: request.is_confirmed_only,
        logs: members.iter().map(EtcdMemberFiles::list_segments).filter(|log| !log.is_empty()).collect(),
        snap: members.iter().filter_map(|member| member.snap.clone()).max_by_key(|snap| snap.index),
    };
    let salvage = EtcdSalvage::examine(&remains).map_err(|error| match error {
        EtcdSalvageError::Nothing => SalvageError::Nothing(error.to_string()),
        EtcdSalvageError::Read(damage) => SalvageError::Read(damage),
        EtcdSalvageError::OtherCluster(..) | EtcdSalvageError::OtherHistory => {
            SalvageError::NotOneCluster(error.to_string())
        }
    })?;
    let cluster = salvage.list_members();
    let switch = if salvage.has_authentication() { "on" } else { "off" };
    let mut notes = vec![format!("Authentication is {switch} in the snapshot.")];
    if salvage.count_replayed_rows() > 0 {
        let writes = format_count(salvage.count_replayed_rows(), "write");
        notes.push(format!("{writes} came from the write-ahead log, because no page had them."));
    }
    if salvage.count_made_up_leases() > 0 {
        let leases = format_count(salvage.count_made_up_leases(), "lease");
        notes.push(format!("The time to live of {leases} is lost. Their keys expire {UNKNOWN_TTL_S} s after the start, unless a client renews them."));
    }
    notes.extend(salvage.strangers.iter().filter_map(|(at, why)| {
        let why = match why {
            Stranger::Unrelated => "it shares no write with the other files",
            Stranger::Ahead => {
                "it goes on beyond the other files. If the cluster was not restored since it was saved, prefer it to this snapshot"
            }
            Stranger::Unproven => return None,
        };
        Some(format!("{} is left out, because {why}.", files[*at].2.display()))
    }));
    Ok(Rescued {
        snapshot: write_snapshot(&salvage, &meter, dir)?,
        verdict: salvage.verdict.clone(),
        notes,
        cluster_id: salvage.identity().map(|identity| format!("{:x}", identity.cluster)).unwrap_or_default(),
        origin: ClusterTraits::from_peers(cluster.iter().filter_map(|member| member.peer_urls.first())),
    })
}

/// A file with a bad sector is still searched page by page.
fn is_as_saved(file: &dyn Source) -> bool {
    has_digest(file.len()) && matches!(read_digest(file), Ok((SnapshotDigest::Matches { .. }, _)))
}

fn write_snapshot(
    salvage: &EtcdSalvage<'_>,
    meter: &Meter<'_>,
    dir: &Path,
) -> Result<UnnamedSnapshot, SalvageError> {
    let temporary = TemporaryFile::create(dir).map_err(|error| file_error("create a file in", dir, error))?;
    let _removal = RemovalOnSignal::register(temporary.path());
    let (file, failed) = (temporary.file(), |error| SalvageError::from(file_error("write to", dir, error)));
    let database = sync_meanwhile(file, || {
        meter.begin(SalvageStep::Writing);
        let (metas, length) = salvage.write_database(BufWriter::with_capacity(WRITE_BYTES, file)).map_err(
            |error| match error {
                AppendError::Damage(damage) => SalvageError::Read(damage),
                AppendError::Output(error) => failed(error),
            },
        )?;
        file.write_all_at(&metas, 0).map_err(failed)?;
        meter.begin(SalvageStep::Verifying);
        seal_database(file, length, &|bytes| meter.add(bytes))
            .map_err(failed)?
            .map_err(|damage| SalvageError::Unusable(format_err!("{}: {}", damage.place, damage.what)))
    })
    .map_err(failed)??;
    let content = SnapshotContent::from_etcd(&database);
    Ok(UnnamedSnapshot { temporary: temporary.into(), content, landmarks: database.landmarks })
}

/// Lets the disk write while `work` computes. The file is durable at the end.
fn sync_meanwhile<T>(file: &File, work: impl FnOnce() -> T) -> io::Result<T> {
    std::thread::scope(|threads| {
        let (working, ended) = mpsc::channel::<()>();
        let synced = threads.spawn(move || {
            while ended.recv_timeout(SYNC_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                file.sync_data()?;
            }
            file.sync_all()
        });
        let result = work();
        drop(working);
        synced.join().map_err(|_| io::Error::other("the thread that syncs the file ended early"))??;
        Ok(result)
    })
}
