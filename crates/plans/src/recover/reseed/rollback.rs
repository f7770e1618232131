//! What lets a recovery be rolled back after the cluster has a quorum again, until a client writes.

use super::steps::ReseedSteps;
use super::{Reseed, ReseedChoice};
use crate::facts::Member;
use crate::plan::run_files::run_path;
use crate::plan::{
    AnyCondition, KeepFiles, KeptDir, LOCAL_HOST, NoClientWrite, NotServing, Phase, PutFilesBack, QuorumLost,
    Undo,
};
use crate::profile::LogFormat;
use crate::site::Site;
use crate::site::steps::path_exists;

const UNTIL_QUORUM: &str = "It can be rolled back until the cluster has a quorum again.";
pub(super) const UNTIL_WRITE: &str = "It can be rolled back until a client writes.";
pub(in crate::recover) const ROLLBACK_NOTES: [&str; 2] = [UNTIL_QUORUM, UNTIL_WRITE];

impl ReseedChoice<'_> {
    /// The servers that are left, the source first. `None` if quorate cannot give one of them its old files back.
    pub(super) fn list_restorable_servers(&self, data: &dyn Reseed<'_>) -> Option<Vec<(&Member, &Site)>> {
        let keeps_data = |member: &&Member| {
            member.reachable
                && self.joiners.iter().chain(&self.held).all(|(other, _)| other.name != member.name)
        };
        let mut left: Vec<&Member> = self.common.members.iter().filter(keeps_data).collect();
        left.sort_by_key(|member| member.id != data.source().id);
        if let Some(alone) = self.alone {
            left = vec![alone.member];
        }
        let is_restorable = |site: &&Site| {
            (site.running.known() == Some(&true) || self.alone.is_some())
                && site.service.standing.prevents_start().is_none()
                && matches!(site.disk.known(), Some(Some(_)))
                && (site.backend.profile().files.log != LogFormat::RaftStore
                    || site.raft.log_store().is_some())
        };
        let sites = &self.situation.sites;
        left.into_iter()
            .map(|member| Some((member, sites.get(&member.name).filter(is_restorable)?)))
            .collect()
    }

    pub(super) fn describe_rollback(&self, data: &dyn Reseed<'_>) -> &'static str {
        match self.list_restorable_servers(data) {
            None => UNTIL_QUORUM,
            Some(_) => UNTIL_WRITE,
        }
    }
}

impl ReseedSteps<'_> {
    /// What must be so before a server that the recovery has started is stopped again.
    pub(super) fn rollback_condition(&self, data: &dyn Reseed<'_>) -> AnyCondition {
        let c = self.chosen;
        let Some(left) = c.list_restorable_servers(data) else {
            return match c.alone {
                Some(alone) => NotServing { endpoint: alone.member.client_url() }.into(),
                None => QuorumLost {}.into(),
            };
        };
        self.no_client_write(data, &left)
    }

    /// `left`: the survivors that can get their old files back.
    fn no_client_write(&self, data: &dyn Reseed<'_>, left: &[(&Member, &Site)]) -> AnyCondition {
        let c = self.chosen;
        let stopped = c.stopped_survivor().map(|survivor| survivor.site);
        let seeded = c.joiners.iter().map(|(_, site)| *site).chain(stopped);
        NoClientWrite {
            servers: left.iter().chain(&c.joiners).map(|(_, site)| site.copy_dirs()).collect(),
            members: self.list_member_names(),
            kept: left.iter().flat_map(|(member, site)| self.list_kept_dirs(member, site)).collect(),
            after: data.find_write_floor(),
            own_entries: u64::from(data.appends_entry(c)),
            served: self.record_path("serving"),
            start: data.find_start(),
            seeded: seeded.map(Site::copy_dirs).collect(),
        }
        .into()
    }

    /// For the last step, which has given a server new data: an operator can start it before the run does.
    pub(super) fn protect_new_data(&mut self, data: &dyn Reseed<'_>) {
        if data.find_start().is_none() {
            return;
        }
        let left = self.chosen.list_restorable_servers(data).unwrap_or_default();
        let condition = self.no_client_write(data, &left);
        self.require_for_undo(condition);
    }

    pub(super) fn require_for_undo(&mut self, condition: AnyCondition) {
        if let Some(step) = self.steps.0.last_mut().filter(|step| !step.undo_pre.contains(&condition)) {
            step.undo_pre.push(condition);
        }
    }

    fn list_member_names(&self) -> Vec<String> {
        self.chosen.common.members.iter().map(|member| member.name.clone()).collect()
    }

    fn list_kept_dirs(&self, member: &Member, site: &Site) -> Vec<KeptDir> {
        // A stopped survivor starts with a copy, and its own files are set aside.
        let suffix = if self.chosen.is_stopped(member) { "" } else { "before" };
        let dirs = std::iter::once(site.data_part()).chain(site.wal_dir.clone());
        dirs.map(|dir| KeptDir {
            host: site.host.clone(),
            kept: run_path(&dir, &self.chosen.situation.run_id, suffix),
            given_up: self.given_up_path(&dir),
            dir,
        })
        .collect()
    }

    /// The last steps before a server starts. A rollback comes to them when those servers are stopped again, and checks once more:
    /// a client may have written until then.
    pub(super) fn prepare_rollback(&mut self, data: &dyn Reseed<'_>) {
        let Some(left) = self.chosen.list_restorable_servers(data) else { return };
        for (member, site) in left {
            if !self.chosen.is_stopped(member) {
                self.keep_files(member, site, data);
            }
        }
        self.require_for_undo(self.rollback_condition(data));
    }

    fn keep_files(&mut self, member: &Member, site: &Site, data: &dyn Reseed<'_>) {
        let name = member.label();
        let dirs = self.list_kept_dirs(member, site);
        let [kept, restored] = ["kept", "put-back"].map(|what| self.record_path(&format!("{what}-{name}")));
        let keep = KeepFiles { dirs: dirs.clone(), record: kept.clone() };
        let put_back = PutFilesBack {
            host: site.host.clone(),
            service: site.service.clone(),
            dirs,
            record: restored.clone(),
            start: data.find_start(),
            members: self.list_member_names(),
        };
        self.steps.add(&format!("keep-files-{name}"), Phase::Restore, &site.host, keep, |step| {
            step.what = format!("Keep the files of {name} for a rollback");
            step.why = "The server changes them once there is a quorum. If its disk has no space for them, a rollback is \
                        possible only until then."
                .into();
            step.effect = vec![path_exists(LOCAL_HOST, &kept)];
            step.undo = Undo::by(put_back, Vec::new(), path_exists(LOCAL_HOST, &restored));
        });
    }
}
