//! The trial of a ZooKeeper backup. Accounts are in the settings of the servers, and a recovery needs no permission of an ACL: only
//! a server that cannot load the data is a reason to refuse.

use super::changes::name_some;
use super::server::{REQUEST_TIMEOUT, ServerSettings, TrialProgram, confirm_exit, limit_for, undecided};
use super::{Trial, TrialFiles, TrialReport};
use crate::advice::Advice;
use crate::backend::commit_probe::CommitProbe;
use crate::backend::zookeeper::Zookeeper;
use crate::facts::{FileFacts, TroubleKind, ZookeeperFiles, ZookeeperTree};
use crate::failure::Failure;
use crate::format::zookeeper::FileName;
use crate::hazard::{Hazard, HazardName};
use crate::lab::trial::{MEMBER_NAME, TrialEnd, TrialServer};
use crate::offline::zookeeper::read_zookeeper_files;
use crate::snapshot::ZookeeperNodes;
use crate::target::{Auth, Target};
use crate::transport::Deadline;
use crate::value::format_count;
use crate::{private, trust};
use std::error::Error;
use std::io;
use std::path::{Path, PathBuf};

const VERSION_DIR: &str = "version-2";
/// `jute.maxbuffer` and its extra bytes where those of the members are unknown, so that a guess refuses no backup.
const WIDE_RECORD_LIMITS: (u64, u64) = (256 << 20, 256 << 20);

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
        let ended = match self.find_program(files, bytes) {
            Ok(_) if read.is_repairable() => Err(undecided("the run repairs its snapshot first")),
            Ok(program) => {
                let ended = self.serve_zookeeper(files, &program, (&dir, bytes), read).await;
                Ok((program, ended))
            }
            Err(end) => Err(end),
        };
        self.conclude(ended, "all its records can be read", report)?;
        if self.find_record_limits().is_none() {
            report.notes.push(
                "The jute.maxbuffer of the members is not known. It must allow the largest znode.".to_owned(),
            );
        }
        let tree = read.tree.as_ref();
        let compared = self.compare_zookeeper(files, dir, tree, report).await;
        let contents = tree.map_or_else(
            || "an unknown number of nodes".to_owned(),
            |tree| format!("{} before its logs", format_count(tree.nodes, "node")),
        );
        self.add_changes(compared, &contents, report);
        Ok(())
    }

    /// The tightest of the members.
    fn find_record_limits(&self) -> Option<(u64, u64)> {
        let configs = self.situation.sites.values().filter_map(|site| site.zookeeper.config.known());
        configs
            .map(|config| config.read_record_limits())
            .min_by_key(|(limit, extra)| limit.saturating_add(*extra))
    }

    async fn serve_zookeeper(
        &self,
        files: &TrialFiles,
        program: &TrialProgram,
        (dir, bytes): (&Path, u64),
        read: &ZookeeperFiles,
    ) -> Result<String, TrialEnd> {
        let arguments = list_settings(read, self.find_record_limits().unwrap_or(WIDE_RECORD_LIMITS));
        let settings =
            ServerSettings { arguments: &arguments, client_name: MEMBER_NAME, ..ServerSettings::default() };
        let mut server = self.prepare_server(files, "server", program, &settings)?;
        copy_files(&list_data_files(dir)?, server.data_dir())?;
        let written = self.write_to_zookeeper(&mut server, limit_for(bytes)).await;
        confirm_exit(written, async || {
            let mut empty = self.prepare_server(files, "empty", program, &settings)?;
            self.write_to_zookeeper(&mut empty, limit_for(0)).await.map(drop)
        })
        .await
    }

    /// Starts the server, which has no accounts for SASL.
    async fn write_to_zookeeper(
        &self,
        server: &mut TrialServer,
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
        tree: Option<&ZookeeperTree>,
        report: &mut TrialReport,
    ) -> Result<Vec<String>, Box<dyn Error>> {
        let present = self.copy_present_data(files).await?;
        if let (Some(present), Some(backup)) = (&read_zookeeper_files(&present.path, None)?.tree, tree) {
            report.defects.extend(find_opened_nodes(present, backup));
        }
        let count = present.keys.max(tree.map_or(0, |tree| tree.nodes));
        let changes =
            self.compare_keys(&ZookeeperNodes { dir: present.path }, &ZookeeperNodes { dir }, count);
        Ok(changes?)
    }
}

fn list_settings(read: &ZookeeperFiles, (limit, extra): (u64, u64)) -> Vec<String> {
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

/// Top-level nodes below which an ACL protects something now, and less in the backup.
fn find_opened_nodes(present: &ZookeeperTree, backup: &ZookeeperTree) -> Option<Hazard> {
    let opened = backup.prefixes.iter().filter(|(name, old)| {
        present.prefixes.get(*name).is_some_and(|now| {
            let is_opened = |open_now: u64, open_then: u64| {
                open_then > open_now
                    && old.nodes.saturating_sub(open_then) < now.nodes.saturating_sub(open_now)
            };
            is_opened(now.readable, old.readable) || is_opened(now.writable, old.writable)
        })
    });
    let names = name_some(opened.map(|(name, _)| name))?;
    Some(Hazard::new(
        HazardName::OpenAccess,
        "any client can read or change more nodes than now",
        format!("the backup lacks ACLs below {names}"),
        Advice::by_hand(
            "Use a backup from after those ACLs were set. Otherwise keep clients away until you have set them again.",
        ),
    ))
}

/// The directory with `version-2`. A single snapshot is copied into one.
fn find_data_dir(files: &TrialFiles) -> io::Result<PathBuf> {
    let path = files.backup.path();
    if path.is_dir() {
        return Ok(path.parent().filter(|_| path.ends_with(VERSION_DIR)).unwrap_or(path).to_owned());
    }
    let dir = files.dir.path().join("backup");
    copy_files(&[path.to_owned()], &dir)?;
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
    use crate::facts::ZookeeperPrefix;

    #[test]
    fn a_lost_acl_is_a_hazard_and_an_open_node_that_comes_back_is_not() {
        let tree = |nodes, readable| {
            let prefix = ZookeeperPrefix { nodes, readable, ..ZookeeperPrefix::default() };
            ZookeeperTree { prefixes: [("/app".to_owned(), prefix)].into(), ..ZookeeperTree::default() }
        };
        assert!(
            find_opened_nodes(&tree(5, 0), &tree(5, 5))
                .is_some_and(|hazard| hazard.record.evidence.contains("/app"))
        );
        assert_eq!(find_opened_nodes(&tree(5, 5), &tree(9, 9)), None);
        assert_eq!(find_opened_nodes(&tree(5, 0), &tree(2, 0)), None);
    }
}
