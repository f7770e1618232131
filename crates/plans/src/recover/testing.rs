//! Situations and plans for tests on the model.

pub(super) mod scenario;
mod situation;

pub(super) use situation::{consul_situation, give_disk, give_zookeeper_files, zookeeper_situation};
pub(crate) use situation::{list_peer_urls, sample_situation};

use super::situation::Situation;
use crate::facts::BackendKind;
use crate::plan::Plan;
use crate::plan::model::{ModelState, OLD_CLUSTER};
use crate::plan::part::join_part;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// What of the members' directories can get another name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SampleLayout {
    /// The data directories.
    Whole,
    /// What is in them: they are mount points, and so are the directories of the logs.
    InMounts,
}

impl SampleLayout {
    pub(super) const ALL: [SampleLayout; 2] = [SampleLayout::Whole, SampleLayout::InMounts];

    pub(super) fn situation(self) -> Situation {
        let mut situation = sample_situation();
        if self == SampleLayout::InMounts {
            for (name, site) in &mut situation.sites {
                site.part = "member".into();
                (site.wal_dir, site.log_is_mount, site.wal_is_there) = (Some(log_dir(name)), true, true);
            }
        }
        situation
    }

    pub(crate) fn plan(self) -> Plan {
        crate::recover::planner::build_plan(&self.situation()).expect("a plan")
    }

    /// The cluster as the situation has it: n1 runs, n2 and n3 are dead and their disks are not whole.
    pub(crate) fn stuck_cluster(self) -> ModelState {
        let data = |name: &str| PathBuf::from(format!("/data/{name}"));
        let mut paths: BTreeMap<PathBuf, String> = ["n1", "n2", "n3"]
            .map(|name| (join_part(&data(name), self.part()), OLD_CLUSTER.to_owned()))
            .into();
        if self == SampleLayout::InMounts {
            paths.extend(["n1", "n2", "n3"].map(|name| (log_dir(name), OLD_CLUSTER.to_owned())));
        }
        ModelState {
            part: self.part().to_owned(),
            paths,
            running: [data("n1")].into(),
            held: BTreeSet::new(),
            listed: BTreeMap::new(),
            key: false,
            client_writes: 0,
            backend: BackendKind::Etcd,
            voters: 3,
            free_bytes: 1 << 40,
            replicas: BTreeMap::new(),
            stalled: BTreeSet::new(),
            leaders: BTreeSet::new(),
            next_winner: 0,
            listed_quorums: None,
        }
    }

    /// Something that is called after the data of a member.
    pub(super) fn beside(self, name: &str, suffix: &str) -> PathBuf {
        let data = join_part(&PathBuf::from(format!("/data/{name}")), self.part());
        PathBuf::from(format!("{}.{suffix}", data.display()))
    }

    fn part(self) -> &'static Path {
        Path::new(if self == SampleLayout::InMounts { "member" } else { "" })
    }
}

fn log_dir(name: &str) -> PathBuf {
    PathBuf::from(format!("/log/{name}"))
}
