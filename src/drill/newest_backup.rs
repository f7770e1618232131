//! Which of a cluster's backups a drill takes.

use crate::advice::{QuorateCommand, advice};
use crate::config::Config;
use crate::facts::{Backups, Facts, Observed, OtherBackup};
use crate::failure::Failure;
use crate::offline::{ClusterOrigin, read_manifest};
use crate::quote;
use crate::recover::readiness::Obstacle;
use crate::repository::{Access, BackupInventory, ReadEffort, is_bucket, observe_backups};
use crate::snapshot::{CHANGES_DIR, ServingCluster};
use crate::target::Target;
use jiff::Timestamp;
use std::path::{Path, PathBuf};

pub struct BackupSearch<'a> {
    pub target: &'a Target,
    pub origin: &'a ClusterOrigin,
    pub access: &'a Access,
    pub now: Timestamp,
}

pub enum NewestBackup {
    /// One of its moments has to be rebuilt.
    Repository(PathBuf),
    File {
        path: PathBuf,
        warning: Option<String>,
    },
}

/// Whether `snapshots` names a place that exists.
pub fn check_backup_place(target: &Target) -> Result<(), Obstacle> {
    let Some(place) = &target.snapshots else {
        return Err(Obstacle {
            why: "the config file names no place for its backups".to_owned(),
            fix: "Create a directory or a bucket, and name it in `snapshots` of the cluster.".into(),
        });
    };
    if !is_bucket(place) && !place.exists() {
        let create = quote::command_line("mkdir -p -m 700", &[&place.display().to_string()]);
        return Err(Obstacle {
            why: format!("{} does not exist", place.display()),
            fix: format!("Mount its disk, or create it: `{create}`.").into(),
        });
    }
    Ok(())
}

impl BackupSearch<'_> {
    /// With the facts of a cluster that serves, its data decides which backups are its own.
    pub fn observe(&self, facts: Option<&Facts>, effort: ReadEffort) -> Option<Observed<Backups>> {
        let BackupSearch { target, origin: cluster, access, now } = *self;
        let serving = facts.and_then(|facts| ServingCluster::new(target, facts));
        observe_backups(BackupInventory { target, cluster, position: None, serving, effort, access, now })
    }

    /// `wants_moment`: the user has asked for a time or a revision.
    pub fn choose_newest(
        &self,
        observed: Option<Observed<Backups>>,
        wants_moment: bool,
        config: &Config,
        cwd: &Path,
    ) -> Result<NewestBackup, Failure> {
        let (target, name) = (self.target, &self.target.name);
        if let Some(place) = target.snapshots.as_ref().filter(|place| wants_moment || is_repository(place)) {
            return Ok(NewestBackup::Repository(place.clone()));
        }
        let backups = match observed {
            Some(Observed::Known(backups)) => backups,
            Some(Observed::Unknown(why)) => return Err(Failure::failed(why)),
            None => {
                return Err(Failure::usage(format!(
                    "the config file names no directory of snapshots for {name}"
                ))
                .hint(format!(
                    "add `snapshots = \"/backup/{name}\"` to the cluster, or give --snapshot FILE"
                )));
            }
        };
        let may_be_own = |other: &OtherBackup| {
            let manifest = read_manifest(&cwd.join(&backups.dir).join(&other.file)).ok().flatten();
            manifest.is_none_or(|manifest| {
                manifest.cluster == *name || !config.clusters.contains_key(&manifest.cluster)
            })
        };
        let other = backups.doubtful.iter().chain(&backups.foreign).find(|other| may_be_own(other)).cloned();
        let (file, warning) = match (backups.newest, other) {
            (Some(newest), _) => (newest.file, None),
            // The config file of a machine for drills need not have the real endpoints.
            (None, Some(other)) => {
                let line = format!(
                    "no snapshot in {} is known to be of {name}; the drill uses {}, which is of {}",
                    backups.dir, other.file, other.cluster
                );
                (other.file, Some(line))
            }
            (None, None) => {
                let list = QuorateCommand::new("snapshot list").operand(&backups.dir);
                return Err(Failure::failed(format!("there is no snapshot of {name} in {}", backups.dir))
                    .hint(advice!("{list} names the files that are skipped", list)));
            }
        };

        Ok(NewestBackup::File { path: cwd.join(&backups.dir).join(file), warning })
    }

    /// The newest backup in the directory of the config file, if it has no manifest: a repository does not contain it.
    pub fn find_unlisted(&self) -> Option<PathBuf> {
        self.target.snapshots.as_ref().filter(|place| !is_repository(place))?;
        let backups = self.observe(None, ReadEffort::Quick)?;
        let backups = backups.known()?;
        let path = Path::new(&backups.dir).join(&backups.newest.as_ref()?.file);
        matches!(read_manifest(&path), Ok(None)).then_some(path)
    }
}

fn is_repository(place: &Path) -> bool {
    is_bucket(place) || place.join(CHANGES_DIR).is_dir()
}
