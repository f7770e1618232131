//! A rebuilt cluster of Consul from the files of one server. Every server gets the same copy of them, and a `peers.json` with all
//! new voters. No server is ever the only voter, so a host that is lost during the run cannot serve by itself when it returns.

use super::ReseedChoice;
use super::consul::SentData;
use super::steps::ReseedSteps;
use crate::facts::Member;
use crate::plan::{AnyCondition, CopyRaftDir, FetchTree, LOCAL_HOST, LogReplayable, Phase, SendTree};
use crate::recover::fetched_files::SourceFiles;
use crate::site::Site;
use crate::site::steps::{free_space, path_absent, path_exists};
use std::collections::BTreeMap;
use std::path::PathBuf;

pub(super) struct CopiedLog<'a> {
    pub(super) files: SourceFiles<'a>,
    /// The node ids, by member name.
    pub(super) node_ids: BTreeMap<String, String>,
}

impl CopiedLog<'_> {
    pub(super) fn log_replayable(&self) -> AnyCondition {
        let (host, raft_dir) = match self.files {
            SourceFiles::OnHost(site) => (site.host.clone(), site.data_part()),
            SourceFiles::Fetched(files) => (LOCAL_HOST.into(), files.log.clone()),
        };
        LogReplayable { host, raft_dir }.into()
    }
}

impl ReseedChoice<'_> {
    /// Servers look each other up by id in the gossip pool, and the leader corrects the addresses. So one that is not known is left
    /// as a placeholder, and never taken from a cluster that may still serve.
    pub(super) fn list_voters(&self, node_ids: &BTreeMap<String, String>) -> BTreeMap<String, String> {
        let voters = self.joiners.iter().zip(1..).map(|((member, site), port)| {
            // The next container to start may get the address of another one.
            let address = member.peer_urls.first().filter(|_| !site.is_container());
            (node_ids[&member.name].clone(), address.cloned().unwrap_or_else(|| format!("0.0.0.0:{port}")))
        });
        voters.collect()
    }
}

impl ReseedSteps<'_> {
    fn prepared_log_path(&self) -> PathBuf {
        self.evidence_dir().join("raft")
    }

    /// Returns where it is on this machine.
    fn fetch_log(&mut self, name: &str, site: &Site) -> PathBuf {
        let (from, fetched) = (site.data_part(), self.evidence_dir().join(format!("raft-{name}")));
        let run_dir = &self.chosen.situation.run_dir;
        let fetch = FetchTree { host: site.host.clone(), from: from.clone(), to: fetched.clone() };
        self.steps.add(&format!("fetch-data-{name}"), Phase::Restore, &site.host, fetch, |step| {
            step.what =
                format!("Copy {} of {} to {} on this machine", from.display(), site.host, fetched.display());
            step.why = "Every server gets these files. The hash of each is compared.".into();
            step.pre = site.unused_conditions();
            step.pre.extend([
                LogReplayable { host: site.host.clone(), raft_dir: from.clone() }.into(),
                free_space(LOCAL_HOST, run_dir, 2 * site.data_bytes()),
            ]);
            step.effect = vec![path_exists(LOCAL_HOST, &fetched)];
        });
        fetched
    }

    pub(super) fn prepare_log(&mut self, data: &SentData<'_>, copied: &CopiedLog<'_>) {
        let fetched = match copied.files {
            SourceFiles::OnHost(site) => self.fetch_log(&data.source.label(), site),
            SourceFiles::Fetched(files) => files.log.clone(),
        };
        let prepared = self.prepared_log_path();
        let copy = CopyRaftDir {
            host: LOCAL_HOST.into(),
            from: fetched.clone(),
            to: prepared.clone(),
            lock_epoch: self.chosen.situation.next_lock_epoch(),
            work_dir: self.evidence_dir(),
            term: Some(data.term),
        };
        self.steps.add("raise-term", Phase::Restore, LOCAL_HOST, copy, |step| {
            step.what = format!(
                "Copy {} to {}, and add a new epoch of fencing tokens to the log, in term {}",
                fetched.display(),
                prepared.display(),
                data.term
            );
            step.why = "A lost server that returns loses every election against this log.".into();
            step.effect = vec![path_exists(LOCAL_HOST, &prepared)];
        });
    }

    pub(super) fn send_log(&mut self, member: &Member, site: &Site, copied: &CopiedLog<'_>) {
        let path = site.data_part();
        let send = SendTree {
            host: site.host.clone(),
            from: self.prepared_log_path(),
            to: path.clone(),
            owner: self.chosen.owner_at(site),
            voters: self.chosen.list_voters(&copied.node_ids),
        };
        let (proof, given_up) = (send.proof_path(), self.given_up_path(&path));
        self.steps.add(&format!("prepare-{}", member.label()), Phase::Restore, &site.host, send, |step| {
            step.what =
                format!("Create {} from that copy, with a peers.json of the new voters", path.display());
            step.why = "The server starts from it: clients never see an empty cluster.".into();
            step.pre = site.unused_conditions();
            step.pre.extend([
                path_absent(&site.host, &path),
                free_space(&site.host, &site.data_dir, copied.files.data_bytes()),
            ]);
            step.effect = vec![path_exists(&site.host, &proof)];
            step.undo = site.undo_rename(&path, &given_up, path_absent(&site.host, &path));
        });
    }
}
