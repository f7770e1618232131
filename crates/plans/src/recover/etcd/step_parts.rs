//! Names and conditions that several steps share.

use super::{MemberSite, RecoveryChoice, Site};
use crate::facts::Member;
use crate::plan::part::{is_whole, path_in_part};
use crate::plan::run_files::run_path;
use crate::plan::{
    AnyCondition, ClusterSilent, ClusterStuck, DirectoryOf, LOCAL_HOST, MemberServes, OnlyOurWrites,
    ProcessGone, StillAtSnapshot, moving_path,
};
use crate::recover::earlier_runs::no_other_run_condition;
use std::path::PathBuf;

impl RecoveryChoice<'_> {
    pub(super) fn evidence_dir(&self) -> PathBuf {
        self.situation.run_dir.join("evidence")
    }

    pub(super) fn snapshot_path(&self) -> PathBuf {
        self.evidence_dir().join("before.db")
    }

    pub(super) fn new_snapshot_path(&self) -> PathBuf {
        self.evidence_dir().join("after.db")
    }

    pub(super) fn record_path(&self, of: &str) -> PathBuf {
        self.evidence_dir().join(format!("{of}.json"))
    }

    pub(super) fn scratch_key(&self) -> String {
        format!("quorate/recover/{}", self.situation.run_id)
    }

    pub(super) fn run_id(&self) -> &str {
        &self.situation.run_id
    }

    pub(super) fn restored_dir(&self) -> PathBuf {
        self.seed.site.new_data(self.run_id())
    }

    pub(super) fn restored_wal_dir(&self) -> Option<PathBuf> {
        self.seed.site.new_log(self.run_id())
    }

    /// Where the files of a stopped member are worked on: on its own volume or machine, or in a copy here.
    pub(super) fn working_files(&self, at: MemberSite<'_>) -> WorkingFiles {
        let site = at.site;
        if !self.source().is_fetched() {
            let beside = |suffix: &str| run_path(&site.data_part(), self.run_id(), suffix);
            return WorkingFiles {
                host: site.host.clone(),
                data: site.data_dir.clone(),
                part: site.part.clone(),
                log: site.wal_dir.clone().unwrap_or_else(|| site.data_dir.join("member/wal")),
                replayed: beside("replay"),
                replayed_log: beside("replay-log"),
            };
        }
        let here = |what: &str| self.evidence_dir().join(format!("{what}-{}", at.member.label()));
        let data = here("data");
        WorkingFiles {
            host: LOCAL_HOST.into(),
            log: if site.wal_dir.is_some() { here("log") } else { data.join("member/wal") },
            data,
            part: PathBuf::new(),
            replayed: here("replay"),
            replayed_log: here("replay-log"),
        }
    }

    pub(super) fn seed_url(&self) -> String {
        self.seed.member.client_url()
    }

    /// Every member once this one is added: those before it in the plan, and itself.
    pub(super) fn initial_cluster(&self, member: &Member) -> String {
        let mut members: Vec<&Member> = vec![self.seed.member];
        for (joiner, _) in &self.joiners {
            members.push(joiner);
            if joiner.peer_urls == member.peer_urls {
                break;
            }
        }
        let pairs: Vec<String> =
            members.iter().map(|m| format!("{}={}", m.label(), m.peer_urls.concat())).collect();
        pairs.join(",")
    }

    pub(super) fn still_stuck(&self) -> AnyCondition {
        // Members that the operator has called dead are asked before the new cluster starts, and at its end.
        let is_asked =
            |member: &&Member| !self.situation.is_assumed_dead(member) || !self.destination.is_reshaped();
        let voters = self.common.voters().filter(is_asked);
        let members =
            voters.map(|old| self.destination.find_place(&old.name).map_or(old, |place| &place.member));
        ClusterStuck {
            endpoints: members.map(|m| m.client_url()).collect(),
            cluster_id: self.cluster_id.clone(),
            needed: self.needed,
            new_cluster_id: Some(self.new_cluster_id.clone()),
        }
        .into()
    }

    /// What the plan was made for: the old cluster has no quorum, and no other run recovers it. Checked before every step that
    /// stops a server or renames its data. A cluster whose data is replaced may serve.
    pub(super) fn still_as_planned(&self) -> Vec<AnyCondition> {
        // Members that have all moved wait for a leader, and answer no client. The positions of their copies have to do.
        let are_silent = !self.situation.for_scripts
            && self.common.voters().all(|voter| !voter.reachable && self.destination.has_moved(voter));
        let stuck = (!self.situation.replaces_data && !self.situation.ends_quorum && !are_silent)
            .then(|| self.still_stuck());
        std::iter::once(self.no_other_run()).chain(stuck).collect()
    }

    fn no_other_run(&self) -> AnyCondition {
        let source = self.survivors.first().and_then(|survivor| survivor.site);
        let joiners = self.joiners.iter().map(|(_, site)| *site);
        let mut sites = vec![self.seed.site];
        for site in joiners.chain(source) {
            if !sites.iter().any(|known| known.host == site.host && known.data_dir == site.data_dir) {
                sites.push(site);
            }
        }
        no_other_run_condition(sites.into_iter(), &self.situation.run_id, &self.situation.earlier_runs)
    }

    /// Whether the seed is stopped already when its directory is to be moved.
    pub(super) fn is_seed_stopped(&self) -> bool {
        self.method.needs_stopped_server() && self.source().member.name == self.seed.member.name
    }

    pub(super) fn still_at_snapshot(&self) -> AnyCondition {
        StillAtSnapshot {
            endpoint: self.seed_url(),
            cluster_id: self.cluster_id.clone(),
            snapshot: self.snapshot_path(),
        }
        .into()
    }

    /// No member but the seed serves as the old cluster.
    pub(super) fn others_silent(&self) -> Vec<AnyCondition> {
        let held = self.joiners.iter().chain(&self.held).map(|(member, _)| *member);
        let urls: Vec<String> = held.flat_map(|member| self.member_urls(member)).collect();
        let held = (!urls.is_empty())
            .then(|| ClusterSilent { urls, cluster_id: self.cluster_id.clone(), held: true }.into());
        held.into_iter().chain(self.left_out_silent()).collect()
    }

    /// No member that does not join serves as the old cluster. Those that join are held, and their directories are new.
    pub(super) fn left_out_silent(&self) -> Option<AnyCondition> {
        let is_held = |member: &Member| self.held.iter().any(|(held, _)| held.name == member.name);
        let left_out =
            self.others.iter().copied().filter(|member| !self.is_joiner(member) && !is_held(member));
        let vacated = self
            .destination
            .list_vacated(self.situation)
            .flat_map(|old| old.client_urls.iter().chain(&old.peer_urls));
        let urls: Vec<String> =
            left_out.flat_map(|member| self.member_urls(member)).chain(vacated.cloned()).collect();
        (!urls.is_empty())
            .then(|| ClusterSilent { urls, cluster_id: self.cluster_id.clone(), held: false }.into())
    }

    pub(super) fn is_joiner(&self, member: &Member) -> bool {
        self.joiners.iter().any(|(joiner, _)| joiner.name == member.name)
    }

    pub(super) fn member_urls(&self, member: &Member) -> Vec<String> {
        let mut urls = vec![member.client_url()];
        urls.extend(member.peer_urls.iter().cloned());
        urls
    }

    /// The old server is no more.
    pub(super) fn old_server_gone(&self, member: &Member, site: &Site) -> Vec<AnyCondition> {
        let silent =
            ClusterSilent { urls: self.member_urls(member), cluster_id: self.cluster_id.clone(), held: true };
        let gone = site
            .process
            .map(|(pid, started_ticks)| ProcessGone { host: site.host.clone(), pid, started_ticks }.into());
        // The process first: the ports of a server that hangs do not show whether it runs.
        gone.into_iter().chain([silent.into()]).collect()
    }

    /// What going back would lose.
    pub(super) fn only_our_writes(&self) -> AnyCondition {
        OnlyOurWrites {
            endpoint: self.seed_url(),
            cluster_id: self.new_cluster_id.clone(),
            snapshot: self.snapshot_path(),
            bump: self.bump,
            key: self.scratch_key(),
            at: Some(self.seed.site.dirs()),
            record: Some(self.record_path("serving")),
            locks: Some(self.record_path("locks")),
            compared_voters: (!self.situation.for_scripts).then_some(self.joiners.len()),
        }
        .into()
    }

    pub(super) fn serves_new_cluster(&self, endpoint: String) -> AnyCondition {
        MemberServes { endpoint, cluster_id: self.new_cluster_id.clone() }.into()
    }

    /// `at`: where the data may be that is in its place in the end.
    pub(super) fn directory_of_seed(&self, at: &[PathBuf]) -> AnyCondition {
        let site = self.seed.site;
        DirectoryOf {
            host: site.host.clone(),
            at: at.to_vec(),
            wal_at: self.log_places(site, at),
            cluster_id: self.new_cluster_id.clone(),
            member_id: Some(self.new_member_id.clone()),
        }
        .into()
    }

    pub(super) fn directory_of_new_cluster(&self, site: &Site) -> AnyCondition {
        let at = vec![site.data_part()];
        DirectoryOf {
            host: site.host.clone(),
            wal_at: self.log_places(site, &at),
            at,
            cluster_id: self.new_cluster_id.clone(),
            member_id: None,
        }
        .into()
    }

    /// Where the log is that belongs to data at these places; nothing where that is in a whole data directory.
    fn log_places(&self, site: &Site, at: &[PathBuf]) -> Vec<PathBuf> {
        match site.new_log(self.run_id()).zip(site.wal_dir.clone()) {
            // A run may have been killed while it moved the files.
            Some((new, wal)) if site.log_is_mount => vec![moving_path(&new), new, wal],
            Some((new, wal)) => vec![new, wal],
            None if is_whole(&site.part) => Vec::new(),
            None => at.iter().map(|data| path_in_part(data, &site.part, "member/wal")).collect(),
        }
    }
}

/// The files of a stopped member, on the machine where they are worked on.
pub(super) struct WorkingFiles {
    pub(super) host: String,
    pub(super) data: PathBuf,
    /// What of the data directory is theirs: beside it there may be old data.
    pub(super) part: PathBuf,
    /// The directory of the log.
    pub(super) log: PathBuf,
    /// The copy that is replayed.
    pub(super) replayed: PathBuf,
    pub(super) replayed_log: PathBuf,
}
