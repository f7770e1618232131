//! A backup in the place of newer data (`--replace-data`), also while the cluster serves. What the cluster has is saved, every
//! member is stopped, and from there on it is the plan for a cluster that has lost all its disks.

use super::lost_members::{check_no_unmanaged_server, refuse_unproven_members};
use super::situation::Situation;
use crate::facts::{CommonFacts, Member};
use crate::hazard::{Hazard, HazardName};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{
    AnyOperation, DataLoss, LOCAL_HOST, MemberDirs, Phase, Plan, SAVE_PRESENT, SaveBackup, SaveSnapshot,
    SnapshotWhole, Statement, StatementKind, StepList,
};
use crate::profile::SnapshotFormat;
use crate::quorum::{assess_quorum, list_serving_voters};
use crate::site::SaslAccounts;
use crate::site::startable::check_startable;
use crate::site::steps::{free_space, path_exists};
use std::path::{Path, PathBuf};

impl Situation {
    /// A member that went on would serve the data that is replaced, or give it to the others again.
    pub(super) fn check_all_can_stop(
        &self,
        common: &CommonFacts,
        assumed: &[&Member],
    ) -> Result<(), Refusal> {
        let mut unproven = Vec::new();
        let mut results = vec![check_no_unmanaged_server(self, common)];
        for member in &common.members {
            let site = self.sites.get(&member.name);
            let why = match site.map(|site| (site, site.running.reason())) {
                Some((site, None)) => {
                    results.push(check_startable([(member, site)], common));
                    continue;
                }
                Some((_, Some(why))) => why.to_string(),
                None => self.explain_no_site(&member.name),
            };
            if member.reachable {
                let why = format!("it is not known how to stop {}: {why}", member.label());
                results.push(Err(Refusal::new(
                    RefusalRule::NoSite,
                    why,
                    self.advise_to_declare(&member.name),
                )));
            } else if assumed.iter().all(|dead| dead.id != member.id) {
                unproven.push((member.label(), why));
            }
        }
        results.extend((!unproven.is_empty()).then(|| Err(refuse_unproven_members(self, &unproven))));
        Refusal::join(results)
    }

    /// Whether enough servers run for the quorum that the present data would be saved from.
    pub(super) fn may_elect_soon(&self) -> bool {
        let quorum = assess_quorum(&self.facts.common);
        let running = self.sites.values().filter(|site| site.running.known() == Some(&true));
        self.replaces_data && !quorum.state.is_serving() && running.count() >= quorum.needed.max(1)
    }

    pub(super) fn find_present_source<'a>(&self, common: &'a CommonFacts) -> Option<&'a Member> {
        let is_wanted = self.replaces_data && assess_quorum(common).state.is_serving();
        let serving = list_serving_voters(common).filter(|member| is_wanted && member.reachable);
        serving.max_by_key(|member| member.leader.known().and_then(Option::as_ref) == Some(&member.id))
    }

    fn present_path(&self) -> PathBuf {
        self.run_dir.join("evidence").join(match self.facts.common.backend.profile().backups.format {
            SnapshotFormat::Database => "present.db",
            SnapshotFormat::ServerFiles => "present",
            SnapshotFormat::RaftArchive => "present.snap",
        })
    }

    /// Without a quorum there is no step: the directories that are set aside have everything.
    pub(super) fn save_present_data(&self, steps: &mut StepList, common: &CommonFacts) {
        let Some(member) = self.find_present_source(common) else { return };
        let site = self.sites.get(&member.name);
        let (endpoint, to) = (member.client_url(), self.present_path());
        let (save, saved): (AnyOperation, _) =
            if common.backend.profile().backups.format == SnapshotFormat::Database {
                let save = SaveSnapshot {
                    endpoint,
                    cluster_id: common.cluster_ids.concat(),
                    to: to.clone(),
                    min_revision: 0,
                };
                (save.into(), SnapshotWhole { path: to.clone(), min_revision: 0 }.into())
            } else {
                let files = site
                    .filter(|_| common.backend.profile().backups.format == SnapshotFormat::ServerFiles)
                    .map(|site| MemberDirs {
                        wal_dir: site.wal_dir.as_deref().and_then(Path::parent).map(Path::to_owned),
                        ..site.dirs()
                    });
                (
                    SaveBackup { endpoint, files, complete: true, to: to.clone(), record: None }.into(),
                    path_exists(LOCAL_HOST, &to),
                )
            };
        let bytes = site.and_then(|site| Some(site.disk.known()?.as_ref()?.db_bytes)).unwrap_or_default();
        steps.add(SAVE_PRESENT, Phase::Evidence, LOCAL_HOST, save, |step| {
            step.what =
                format!("Save the present data of {} to {}, and verify it", member.label(), to.display());
            step.why =
                "It can be restored again. Later writes stay in the directories that are set aside.".into();
            step.pre = vec![free_space(LOCAL_HOST, &self.run_dir, bytes)];
            step.effect = vec![saved];
        });
    }

    /// `position`: how far the backup goes, as a phrase.
    pub(super) fn describe_replacement(&self, plan: &mut Plan, common: &CommonFacts, position: &str) {
        if !self.replaces_data {
            return;
        }
        let says = "the backup replaces newer data (--replace-data)";
        plan.statements.push(Statement::about_cluster(StatementKind::ReplacesData, says));
        let kept = match self.find_present_source(common) {
            Some(_) => format!("The present data is saved first, to {}.", self.present_path().display()),
            None => "There is no quorum to save the present data from. Its directories are kept.".to_owned(),
        };
        let why = format!("every change after {position} is undone, in all keys");
        plan.loss = Some(DataLoss::AtRisk { why, entries: vec![kept] });
        plan.open_hazards.extend(self.find_unproven_start(common));
        plan.open_hazards.extend(self.find_untried_kdc(common));
        plan.notes.push("All members are stopped: no client is served until they start again.".to_owned());
        if self.leaves_when_stopped() {
            plan.notes.push(
                "Members may leave the cluster when they are stopped. After a rollback, add those again."
                    .to_owned(),
            );
        }
    }

    /// A cluster that does not serve loses nothing by the stop, so its recovery goes on with this doubt.
    fn find_unproven_start(&self, common: &CommonFacts) -> Option<Hazard> {
        let explain = |member: &Member| {
            let why = self.sites.get(&member.name)?.explain_unproven_start(member)?;
            Some(format!("on {}, {why}", member.label()))
        };
        let doubts: Vec<String> = common.reachable_members().filter_map(explain).collect();
        (assess_quorum(common).state.is_serving() && !doubts.is_empty()).then(|| {
            Hazard::new(
                HazardName::UnprovenStart,
                "the cluster serves, and may not start again after it is stopped",
                doubts.join("; "),
                "Let quorate read the TLS files: run it as root, or add `sudo = true` to `host` in the config file. Otherwise \
                 prove with `quorate restart` that each member starts, and accept the hazard then.",
            )
        })
    }

    /// A ZooKeeper server logs in to its KDC when it starts. quorate asks a KDC only for a ticket of its own.
    fn find_untried_kdc(&self, common: &CommonFacts) -> Option<Hazard> {
        let mut configs = self.sites.values().filter_map(|site| site.zookeeper.config.known());
        let uses_kerberos = configs.any(|config| matches!(config.sasl, Some(SaslAccounts::Kerberos(_))));
        let is_untried = uses_kerberos && self.zookeeper.ticket.is_none();
        (is_untried && assess_quorum(common).state.is_serving()).then(|| {
            Hazard::new(
                HazardName::UnprovenStart,
                "the cluster serves, and may not start again after it is stopped",
                "its servers need their KDC to start, and quorate has no Kerberos login with which to try it",
                "Give a login with `--keytab`, or with `--kerberos` after `kinit`.",
            )
        })
    }

    fn leaves_when_stopped(&self) -> bool {
        let servers = self.facts.native.consul().into_iter().flat_map(|consul| &consul.members);
        let pods = self.facts.common.workload.as_ref().and_then(|workload| workload.stateful_set.as_ref());
        pods.is_some_and(|pods| pods.removes_on_stop.known() != Some(&false))
            || servers
                .filter_map(|server| server.settings.known())
                .any(|settings| settings.leave_on_terminate)
    }
}
