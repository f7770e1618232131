//! The backup that `--snapshot` names.

use super::backup_origin::BackupOrigin;
use super::etcd;
use super::newer_backup::BackupEnd;
use super::packed_backup::PackedBackup;
use super::planning::Surroundings;
use super::situation::{GivenBackup, Situation};
use crate::advice::{QuorateCommand, advice};
use crate::copies::DataCopy;
use crate::facts::{BackendKind, FileFacts, FilesVerdict, KeyWrites, ZookeeperFilesKind};
use crate::failure::{Failure, FailureKind};
use crate::files::FileSource;
use crate::format::etcd::read_old_revisions;
use crate::format::zookeeper::FileName;
use crate::offline::{self, ClusterOrigin};
use crate::plan::Plan;
use crate::plan::journal::{JOURNAL_FILE, read_journal, recorded_plan};
use crate::plan::plain_copies::name_encrypted_copy;
use crate::profile::SnapshotFormat;
use crate::snapshot::{OpenError, OpenedBackup};
use std::path::Path;

#[derive(Default)]
pub(super) struct ReadBackup {
    etcd: Option<etcd::GivenSnapshot>,
    files: Option<GivenBackup>,
    origin: Option<BackupOrigin>,
    /// A snapshot of etcd, which stays open after its unpacked file is removed.
    database: Option<FileSource>,
}

impl ReadBackup {
    pub(super) fn read(
        path: &Path,
        backend: BackendKind,
        may_be_foreign: bool,
        here: &Surroundings<'_>,
    ) -> Result<ReadBackup, Failure> {
        let refused = |why: String| Failure::refused(format!("{}: {why}", path.display()));
        let full = here.cwd.join(path).canonicalize().map_err(|error| refused(error.to_string()))?;
        let opened = OpenedBackup::open(&full).map_err(refuse_unopened)?;
        let packed = PackedBackup::describe(&full, &opened).map_err(|error| refused(error.to_string()))?;
        let content = opened.path();
        // The manifest is beside the directory that contains `version-2`.
        let saved = content.parent().filter(|_| content.ends_with("version-2")).unwrap_or(content);
        if let Some(newer) = offline::find_newer_manifest(saved) {
            return Err(refused(newer.to_string()));
        }
        // A manifest that cannot be read says nothing; the snapshot itself is what counts.
        let manifest = offline::read_manifest(saved).ok().flatten();
        let mut backup = ReadBackup::default();
        let files = match backend {
            BackendKind::Etcd => {
                let copy = opened.read_as_etcd().map_err(|error| refused(error.to_string()))?;
                let cluster_id = manifest.as_ref().map(|manifest| manifest.cluster_id.clone());
                backup.database = FileSource::open(content).ok();
                let old_revisions = KeyWrites::default();
                let given = backup.etcd.insert(etcd::GivenSnapshot {
                    path: full,
                    copy,
                    cluster_id,
                    packed,
                    old_revisions,
                });
                &FileFacts::Etcd(Box::new(given.copy.clone()))
            }
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
                let files = read_files_backup(path, &opened, backend, here)?;
                &backup.files.insert(GivenBackup { path: full, files, packed }).files
            }
        };
        let member_ids = manifest.iter().flat_map(|manifest| {
            let others = manifest.others.iter().map(|other| (other.member.clone(), other.member_id.clone()));
            others.chain([(manifest.member.clone(), manifest.member_id.clone())])
        });
        let member_ids = member_ids.collect();
        let salvaged = manifest.as_ref().and_then(|manifest| manifest.salvaged.clone());
        let divergence = manifest.as_ref().and_then(|manifest| manifest.find_divergence());
        let (cluster, time) = match manifest {
            Some(manifest) => (ClusterOrigin::from_manifest(&manifest), Some(manifest.taken_at)),
            None => match find_saving_plan(saved) {
                Some(plan) => (
                    ClusterOrigin { name: plan.cluster, ..ClusterOrigin::from_files(files) },
                    Some(plan.made_at.to_string()),
                ),
                None => (ClusterOrigin::from_files(files), files.contents().last_time.map(str::to_owned)),
            },
        };
        backup.origin = Some(BackupOrigin {
            cluster,
            taken_at: time.and_then(|text| text.parse().ok()),
            may_be_foreign,
            member_ids,
            salvaged,
            divergence,
        });
        Ok(backup)
    }

    pub(super) fn find_end(&self) -> Option<BackupEnd> {
        let of_etcd = self.etcd.as_ref().map(|given| DataCopy::from_etcd_files(&given.copy));
        let copy = of_etcd.or_else(|| Some(DataCopy::from_backup(&self.files.as_ref()?.files)))?;
        Some(BackupEnd {
            position: copy.end?,
            last_write: copy.last_write,
            time: self.origin.as_ref()?.taken_at,
            term: copy.find_last_term().unwrap_or_default(),
        })
    }

    /// `None` without a backup. The planner refuses the same snapshots of etcd.
    pub(super) fn describe_whole(&self) -> Result<Option<FileFacts>, Failure> {
        let Some(given) = &self.etcd else { return Ok(self.files.as_ref().map(|given| given.files.clone())) };
        given.check_whole()?;
        Ok(Some(FileFacts::Etcd(Box::new(given.copy.clone()))))
    }

    /// Counts the servers of a ZooKeeper backup. Its manifest lacks the members that did not answer, and its first snapshot has no list.
    /// Only a server of an ensemble has epochs.
    pub(super) fn count_servers(&self) -> Option<usize> {
        let FileFacts::Zookeeper(files) = &self.files.as_ref()?.files else { return None };
        let is_standalone = files.kind == ZookeeperFilesKind::DataDirectory && files.epochs.is_none();
        let lines = files.tree.iter().flat_map(|tree| &tree.config);
        let listed = lines.filter(|line| line.starts_with("server.")).count();
        let count = listed.max(self.origin.as_ref()?.member_ids.len());
        Some(count).filter(|count| *count > 0).or(is_standalone.then_some(1))
    }

    pub(super) fn is_packed(&self) -> bool {
        self.etcd.as_ref().is_some_and(|given| given.packed.is_some())
            || self.files.as_ref().is_some_and(|given| given.packed.is_some())
    }

    pub(super) fn add_to(&self, situation: Situation) -> Situation {
        let mut situation =
            Situation { files_backup: self.files.clone(), backup_origin: self.origin.clone(), ..situation };
        situation.etcd.backup = self.etcd.clone();
        super::reseed::adopt_listed_ids(&mut situation);
        if let Some((old_revisions, given)) =
            self.read_old_revisions(&situation).zip(situation.etcd.backup.as_mut())
        {
            given.old_revisions = old_revisions;
        }
        situation
    }

    /// What a snapshot of etcd has at the revisions of the members' keys. Without it, only its live keys are compared.
    fn read_old_revisions(&self, situation: &Situation) -> Option<KeyWrites> {
        let own = self.etcd.as_ref()?.copy.database.as_ref().filter(|_| !situation.replaces_data)?;
        let copies = situation.sites.values().filter_map(|site| site.etcd_files());
        let behind =
            copies.filter_map(|copy| copy.database.as_ref()).filter(|other| other.revision <= own.revision);
        let wanted: Vec<_> = behind.map(|database| &database.landmarks).collect();
        read_old_revisions(self.database.as_ref()?, own.compacted.unwrap_or(0).cast_unsigned(), &wanted).ok()
    }
}

/// The plan of the run which has saved this file before it replaced the data.
pub(super) fn find_saving_plan(path: &Path) -> Option<Plan> {
    let lines = read_journal(&path.parent()?.parent()?.join(JOURNAL_FILE)).ok()?;
    recorded_plan(&lines)
        .filter(|plan| {
            plan.find_present_copy().is_some_and(|plain| plain == path || name_encrypted_copy(plain) == path)
        })
        .cloned()
}

fn refuse_unopened(error: OpenError) -> Failure {
    Failure { kind: FailureKind::Refused, ..error.into() }
}

/// A backup of ZooKeeper or Consul, read completely.
fn read_files_backup(
    path: &Path,
    opened: &OpenedBackup,
    backend: BackendKind,
    here: &Surroundings<'_>,
) -> Result<FileFacts, Failure> {
    let refused = |why: String| Failure::refused(format!("{}: {why}", path.display()));
    let options = offline::ReadOptions { log_dir: None, now: (here.clock)() };
    let files = opened.relabel(opened.read_files(options).map_err(|error| refused(error.to_string()))?);
    if files.backend() != backend {
        return Err(refused(format!("this is not a backup of {}", backend.name())));
    }
    let is_repairable = matches!(&files, FileFacts::Zookeeper(files) if files.is_repairable());
    if files.verdict() != FilesVerdict::Sound && !is_repairable {
        let details = QuorateCommand::new("inspect").operand(files.path());
        return Err(refused("it is damaged or incomplete".to_owned()).hint(advice!("see {details}", details)));
    }
    let content = opened.path();
    let is_unpacked =
        content.is_dir() || ["state.bin", "meta.json", "raft.db"].iter().any(|name| content.ends_with(name));
    if backend.profile().backups.format == SnapshotFormat::RaftArchive && is_unpacked {
        return Err(refused("this is not a snapshot archive".to_owned())
            .hint("give a file from `quorate snapshot save` or from the server's own `snapshot save`"));
    }
    // The copy keeps the name, and a server loads no other.
    let name = content.file_name().and_then(|name| name.to_str()).and_then(FileName::parse);
    if matches!(&files, FileFacts::Zookeeper(files) if files.kind == ZookeeperFilesKind::Snapshot)
        && name.is_none()
    {
        return Err(refused("this ZooKeeper snapshot has no zxid in its name".to_owned())
            .hint("give it the name that the server gave it: snapshot.ZXID"));
    }
    Ok(files)
}
