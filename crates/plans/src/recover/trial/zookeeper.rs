//! The trial of a ZooKeeper backup. Accounts are in the settings of the servers, and a recovery needs no permission of an ACL: only
//! a server that cannot load the data is a reason to refuse.

use super::changes::name_some;
use super::present::PresentData;
use super::server::{REQUEST_TIMEOUT, ServerSettings, TrialProgram, limit_for, undecided};
use super::{ServedBackup, Trial, TrialFiles, TrialPhase, TrialReport};
use crate::advice::Advice;
use crate::backend::commit_probe::CommitProbe;
use crate::backend::zookeeper::Zookeeper;
use crate::error::ErrorChain;
use crate::facts::{FileFacts, TroubleKind, ZookeeperFiles};
use crate::failure::Failure;
use crate::format::keys::{KeyMap, KeyState, name_key};
use crate::format::zookeeper::FileName;
use crate::hazard::{Hazard, HazardName};
use crate::lab::trial::{MEMBER_NAME, TrialEnd, TrialServer};
use crate::recover::reseed::RecordLimits;
use crate::snapshot::ZookeeperNodes;
use crate::spool::SpoolError;
use crate::target::{Auth, Target};
use crate::transport::Deadline;
use crate::value::format_count;
use crate::{private, trust};
use std::io;
use std::path::{Path, PathBuf};

const VERSION_DIR: &str = "version-2";
/// A trial uses these limits if the limits of the members are unknown, so that a guess refuses no backup.
const WIDE_RECORD_LIMITS: RecordLimits = RecordLimits { limit: 256 << 20, extra: 256 << 20 };

impl Trial<'_> {
    pub(super) async fn try_zookeeper(
        &self,
        files: &TrialFiles,
        report: &mut TrialReport,
    ) -> Result<(), Failure> {
        let Some(FileFacts::Zookeeper(read)) = self.situation.files_backup.as_ref().map(|given| &given.files)
        else {
            return Err(self.refuse("it is not a backup of ZooKeeper"));
        };
        let dir = find_data_dir(files)?;
        let bytes = list_data_files(&dir)?
            .iter()
            .filter_map(|path| path.metadata().ok())
            .map(|file| file.len())
            .sum();
        let serve = async |program: &TrialProgram| match read.is_repairable() {
            true => Err(undecided("a recovery repairs its snapshot first")),
            false => self.serve_zookeeper(files, program, &dir, bytes, read).await,
        };
        self.try_server(files, bytes, "all its records can be read", report, serve).await?;
        if self.find_record_limits().is_none() {
            report.notes.push(
                "The jute.maxbuffer of the members is not known. It must allow the largest znode.".to_owned(),
            );
        }
        let tree = read.tree.as_ref();
        let compared = self.compare_zookeeper(files, dir, report).await;
        let contents = tree.map_or_else(
            || "an unknown number of nodes".to_owned(),
            |tree| format!("{} before its logs", format_count(tree.nodes, "node")),
        );
        self.add_changes(compared, &contents, report);
        Ok(())
    }

    /// The limits of the member that accepts the smallest records.
    fn find_record_limits(&self) -> Option<RecordLimits> {
        let configs = self.situation.sites.values().filter_map(|site| site.zookeeper.config.known());
        configs
            .map(|config| config.read_record_limits())
            .min_by_key(|limits| limits.limit.saturating_add(limits.extra))
    }

    async fn serve_zookeeper(
        &self,
        files: &TrialFiles,
        program: &TrialProgram,
        dir: &Path,
        bytes: u64,
        read: &ZookeeperFiles,
    ) -> Result<ServedBackup, TrialEnd> {
        let arguments = list_settings(read, self.find_record_limits().unwrap_or(WIDE_RECORD_LIMITS));
        let settings =
            ServerSettings { arguments: &arguments, client_name: MEMBER_NAME, ..ServerSettings::default() };
        let mut server = self.prepare_server(files, "server", program, &settings)?;
        copy_files(&list_data_files(dir)?, server.data_dir())?;
        self.end_phase(TrialPhase::Restore)?;
        let written = self.write_to_zookeeper(&mut server, limit_for(bytes)).await;
        let done = self
            .confirm_exit(written, async || {
                let mut empty = self.prepare_server(files, "empty", program, &settings)?;
                self.write_to_zookeeper(&mut empty, limit_for(0)).await.map(drop)
            })
            .await?;
        self.end_phase(TrialPhase::Serve)?;
        let keys = server.while_paused(|| self.compare_restored_keys(dir, server.data_dir()))?;
        Ok(ServedBackup { done, keys })
    }

    /// Starts the server, which has no accounts for SASL.
    async fn write_to_zookeeper(
        &self,
        server: &mut TrialServer<'_>,
        deadline: Deadline,
    ) -> Result<String, TrialEnd> {
        let auth = self.login().filter(|login| matches!(login, Auth::Password { .. })).cloned();
        let login = if auth.is_some() { "with your login" } else { "without a login" };
        let zookeeper = Zookeeper::open(Target { auth, ..server.target.clone() }).map_err(undecided)?;
        let endpoint = server.endpoint();
        server.start()?;
        let write = async || match zookeeper
            .create_scratch_key(self.consent, &endpoint, Deadline::after(REQUEST_TIMEOUT))
            .await
        {
            Ok(_) => Ok(format!("accepts a write {login}")),
            Err(trouble) if trouble.kind == TroubleKind::PermissionDenied => Ok(format!(
                "opens a session. The ACL of / forbids a write {login}, which the recovery does not need"
            )),
            Err(trouble) => Err(trouble),
        };
        server.repeat(deadline, |_| false, &write).await
    }

    async fn compare_zookeeper(
        &self,
        files: &TrialFiles,
        dir: PathBuf,
        report: &mut TrialReport,
    ) -> Result<Vec<String>, ErrorChain> {
        let present = self.copy_present_data(files).await?;
        report.defects.extend(self.find_opened_nodes(files, &present)?);
        Ok(self.compare_keys(&ZookeeperNodes { dir: present.path }, &ZookeeperNodes { dir })?)
    }

    /// Both states are read with their logs: an ACL is in a snapshot only after up to 100,000 further transactions.
    pub(super) fn find_opened_nodes(
        &self,
        files: &TrialFiles,
        present: &PresentData,
    ) -> Result<Option<Hazard>, ErrorChain> {
        let [present, backup] = self.read_both([&present.path, &find_data_dir(files)?])?;
        let opened = list_opened_nodes(&present, &backup)?;
        Ok(name_some(opened.iter()).map(|names| {
            Hazard::new(
                HazardName::OpenAccess,
                "any client can read or change more nodes than now",
                format!("the backup lacks the ACLs of {names}"),
                Advice::by_hand(
                    "Use a backup from after those ACLs were set. Otherwise keep clients away until you have set them again.",
                ),
            )
        }))
    }
}

fn list_settings(read: &ZookeeperFiles, RecordLimits { limit, extra }: RecordLimits) -> Vec<String> {
    let mut settings = vec![
        format!("-Djute.maxbuffer={limit}"),
        format!("-Dzookeeper.jute.maxbuffer.extrasize={extra}"),
        // The AdminServer would send all data to any client.
        "-Dzookeeper.admin.enableServer=false".to_owned(),
    ];
    if read.tree.as_ref().is_some_and(|tree| tree.ttl_nodes > 0) {
        settings.push("-Dzookeeper.extendedTypesEnabled=true".to_owned());
    }
    settings
}

/// The nodes on which the backup gives everyone a right that they lack now.
fn list_opened_nodes(present: &KeyMap, backup: &KeyMap) -> Result<Vec<String>, SpoolError> {
    let find_open_rights = |state: &KeyState| {
        state
            .content
            .acl
            .iter()
            .filter(|entry| entry.scheme == "world")
            .fold(0, |all, entry| all | entry.rights)
    };
    let mut opened = Vec::new();
    for item in backup.iter() {
        let (path, old) = item?;
        // An empty ACL is one that the files do not show.
        let now = present.get(path)?.filter(|now| !now.content.acl.is_empty());
        opened.extend(
            now.filter(|now| find_open_rights(&old) & !find_open_rights(now) != 0).map(|_| name_key(path)),
        );
    }
    Ok(opened)
}

/// The directory with `version-2`. A single snapshot is copied into one.
fn find_data_dir(files: &TrialFiles) -> io::Result<PathBuf> {
    let path = files.backup.path();
    if path.is_dir() {
        return Ok(path.parent().filter(|_| path.ends_with(VERSION_DIR)).unwrap_or(path).to_owned());
    }
    let dir = files.dir.path().join("backup");
    if !dir.exists() {
        copy_files(&[path.to_owned()], &dir)?;
    }
    Ok(dir)
}

/// Snapshots and logs. A single server does not need the epochs.
fn list_data_files(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in std::fs::read_dir(dir.join(VERSION_DIR))? {
        let entry = entry?;
        paths.extend(entry.file_name().to_str().and_then(FileName::parse).map(|_| entry.path()));
    }
    Ok(paths)
}

fn copy_files(paths: &[PathBuf], data_dir: &Path) -> io::Result<()> {
    let dir = data_dir.join(VERSION_DIR);
    private::create_private_dir(&dir)?;
    for path in paths {
        let mut copy = std::fs::File::create_new(dir.join(path.file_name().unwrap_or_default()))?;
        io::copy(&mut trust::open_regular(path)?, &mut copy)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::keys::{AclEntry, KeyContent};

    #[test]
    fn a_lost_acl_opens_a_node_and_an_open_node_that_comes_back_does_not() {
        let tree = |nodes: &[(&str, &str, u8)]| -> KeyMap {
            let describe = |(path, scheme, rights): &(&str, &str, u8)| {
                let acl = vec![AclEntry { scheme: (*scheme).to_owned(), id: String::new(), rights: *rights }];
                (path.as_bytes().to_vec(), KeyState::new(KeyContent { acl, ..KeyContent::default() }, 1, 1))
            };
            let mut tree = KeyMap::default();
            nodes.iter().map(describe).for_each(|(path, state)| tree.insert(path, &state).expect("room"));
            tree
        };
        let present = tree(&[
            ("/closed", "digest", 31),
            ("/read", "world", 1),
            ("/same", "world", 1),
            ("/wider", "world", 31),
        ]);
        let backup = tree(&[
            ("/closed", "world", 1),
            ("/gone", "world", 31),
            ("/read", "world", 3),
            ("/same", "world", 1),
            ("/wider", "world", 1),
        ]);
        assert_eq!(list_opened_nodes(&present, &backup).expect("read"), ["/closed", "/read"]);
    }
}
