//! All files are in place before the first server starts. So a rollback has stopped all servers before it renames anything.
use super::Place;
use super::find_node_id;
use super::seed::Seed;
use crate::facts::ConsulLogStore;
use crate::format::vault::DATABASE_FILE;
use crate::plan::FetchFile;
use crate::plan::FetchTree;
use crate::plan::SendTree;
use crate::plan::run_files::{RESTORED, run_path};
use crate::plan::{
    AnyCondition, AnyOperation, AwaitUnseal, CopyVaultDatabase, LOCAL_HOST, MakeVaultLog, NoClientWrite,
    Ownership, Phase, QuorumServes, RestoreVaultDatabase, SaveBackup, StartService, Step, StepList,
    VerifyQuorum, WriteFile,
};
use crate::recover::fetched_files::SourceFiles;
use crate::recover::reseed::ReseedChoice;
use crate::recover::reseed::steps::{ReseedSteps, SERVE_TIMEOUT_S};
use crate::site::Site;
use crate::site::steps::{free_space, path_absent, path_exists};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

struct VaultSteps<'a> {
    list: ReseedSteps<'a>,
    seed: &'a Seed<'a>,
    /// All with a place, the seed last.
    places: Vec<Place<'a>>,
}

#[derive(Clone, Copy)]
struct PreparedPath<'a> {
    path: &'a Path,
    /// The file whose existence shows that `path` is complete.
    proof: &'a Path,
}

/// `joining`: those of the others that are started again.
pub(super) fn build_steps<'a>(
    chosen: &'a ReseedChoice<'a>,
    seed: &'a Seed<'a>,
    others: &[Place<'a>],
    joining: &[Place<'a>],
) -> Vec<Step> {
    let first = (seed.member, seed.site);
    let mut steps = VaultSteps {
        list: ReseedSteps { chosen, steps: StepList::default() },
        seed,
        places: [others, &[first]].concat(),
    };
    steps.begin();
    steps.set_all_aside();
    others.iter().for_each(|place| steps.prepare_joiner(*place));
    steps.prepare_seed();
    let mut serving = Vec::new();
    steps.start_server(
        first,
        chosen.situation.start_first_voter(seed.site, !joining.is_empty()),
        &mut serving,
    );
    steps.verify_write(&serving);
    joining.iter().for_each(|place| steps.start_server(*place, place.1.start_service(), &mut serving));
    steps.finish(&serving);
    let mut all = steps.list.steps.0;
    chosen.situation.guard_positions(
        &mut all,
        steps.places.iter().chain(&chosen.held).map(|(member, _)| *member),
        Some(seed.start.term),
    );
    all
}

impl VaultSteps<'_> {
    fn run_path(&self, path: &Path, suffix: &str) -> PathBuf {
        run_path(path, &self.list.chosen.situation.run_id, suffix)
    }

    fn find_owner(&self, site: &Site) -> Option<Ownership> {
        site.owner()
            .or(site.vault.dir_owner.filter(|owner| owner.uid != 0))
            .or_else(|| self.seed.source.1.site()?.owner())
    }

    fn list_voters(&self) -> BTreeMap<String, String> {
        [(self.seed.node_id.clone(), self.seed.address.clone())].into()
    }

    /// What can fail for lack of space does so before a server is stopped.
    fn begin(&mut self) {
        let (chosen, (_, files)) = (self.list.chosen, self.seed.source);
        let log_bytes =
            files.site().and_then(|site| site.disk.known()?.as_ref()).map_or(0, |disk| disk.db_bytes);
        let (bytes, local_bytes) = match self.seed.backup {
            // A page of bbolt can be half empty.
            Some((_, data)) => (data.entries.total.bytes * 2, data.entries.total.bytes * 2),
            None if self.is_transferred() => (files.data_bytes() + log_bytes, files.data_bytes() + log_bytes),
            None => (files.data_bytes(), log_bytes),
        };
        self.list.steps.keep_evidence(
            &self.list.evidence_dir(),
            "copies and records",
            chosen.still_as_planned(),
        );
        self.list.require(chosen.lost_ports_closed());
        self.list.require([free_space(LOCAL_HOST, &chosen.situation.run_dir, local_bytes)]);
        self.list.require(self.places.iter().map(|(_, site)| free_space(&site.host, &site.data_dir, bytes)));
        self.list.mark_begun();
        self.restore_database();
        chosen.situation.save_present_data(&mut self.list.steps, chosen.common);
    }

    fn restore_database(&mut self) {
        let Some((backup, data)) = self.seed.backup else { return };
        let site = self.seed.site;
        let database = site.data_dir.join(DATABASE_FILE);
        let (to, record) = (self.run_path(&database, RESTORED), self.list.record_path("restored"));
        let restore = RestoreVaultDatabase {
            host: site.host.clone(),
            from: self.list.extract_backup(backup),
            sha256: data.sha256.clone(),
            to: to.clone(),
            index: self.seed.start.source.index,
            term: self.seed.start.term,
            voters: self.list_voters(),
            owner: self.find_owner(site),
            record: record.clone(),
        };
        self.list.steps.add("restore-database", Phase::Evidence, &site.host, restore, |step| {
            step.what = format!("Restore {} to {}", backup.path.display(), to.display());
            step.why =
                "The copy gets a higher index and a new member list. The backup itself is only read.".into();
            step.effect = vec![path_exists(LOCAL_HOST, &record)];
        });
    }

    fn set_all_aside(&mut self) {
        for (member, site) in self.list.chosen.held.iter().chain(&self.places) {
            self.list.hold_server(member, site, "Its files can only be exchanged while it is stopped.");
        }
        self.list.require(self.list.chosen.lost_ports_closed());
        if self.is_transferred() {
            self.transfer_files();
        }
        self.places.iter().for_each(|(member, site)| self.list.set_old_data_aside(member, site));
    }

    fn is_transferred(&self) -> bool {
        self.seed.source.0.name != self.seed.member.name
    }

    /// Returns where it is on this machine.
    fn fetch_part(&mut self, part: &str, source: &Site, from: PathBuf) -> PathBuf {
        let here = self.list.evidence_dir().join(format!("{part}-{}", self.seed.source.0.label()));
        let what =
            format!("Copy {} of {} to {} on this machine", from.display(), source.host, here.display());
        let fetch: AnyOperation = match from == source.data_part() {
            true => FetchTree { host: source.host.clone(), from, to: here.clone() }.into(),
            false => FetchFile { host: source.host.clone(), from, to: here.clone() }.into(),
        };
        self.list.steps.add(&format!("fetch-{part}"), Phase::Restore, &source.host, fetch, |step| {
            step.what = what;
            step.why = "That host has no room for a copy. The hashes are compared.".into();
            step.pre = source.unused_conditions();
            step.effect = vec![path_exists(LOCAL_HOST, &here)];
        });
        here
    }

    /// From a disk that has no room for the copy, or that is lost.
    fn transfer_files(&mut self) {
        let ((member, files), site) = (self.seed.source, self.seed.site);
        let (log, database) = match files {
            SourceFiles::OnHost(source) => (
                self.fetch_part("log", source, source.data_part()),
                self.fetch_part("database", source, source.data_dir.join(DATABASE_FILE)),
            ),
            SourceFiles::Fetched(files) => (files.log.clone(), files.database.clone().unwrap_or_default()),
        };
        for (part, here, to) in
            [("log", log, site.data_part()), ("database", database, site.data_dir.join(DATABASE_FILE))]
        {
            let to = self.run_path(&to, RESTORED);
            let what = format!("Copy {} of this machine to {}", here.display(), to.display());
            let send = SendTree {
                host: site.host.clone(),
                from: here,
                to: to.clone(),
                owner: self.find_owner(site),
                voters: BTreeMap::new(),
            };
            self.list.steps.add(&format!("send-{part}"), Phase::Restore, &site.host, send, |step| {
                step.what = what;
                step.why =
                    format!("{} starts with the data of {}.", self.seed.member.label(), member.label());
                step.effect = vec![path_exists(&site.host, &to)];
            });
        }
    }

    /// The server would make both by itself. With these steps, a rollback moves them out of the way of the old ones.
    fn prepare_joiner(&mut self, place @ (_, site): Place<'_>) {
        let (raft, path) = (site.data_part(), site.data_dir.join(DATABASE_FILE));
        self.make_log(place, self.plan_empty_log(site), format!("Create {}, empty", raft.display()));
        let what = format!("Create {}, empty", path.display());
        let write = WriteFile {
            host: site.host.clone(),
            path,
            text: String::new(),
            mode: 0o600,
            owner: self.find_owner(site),
        };
        self.make_database(place, write.into(), what);
    }

    fn prepare_seed(&mut self) {
        let &Seed { member, site, ref node_id, backup, start, .. } = self.seed;
        let (raft, database) = (site.data_part(), site.data_dir.join(DATABASE_FILE));
        let is_own = backup.is_none() && !self.is_transferred();
        let suffix = if is_own { "" } else { RESTORED };
        let from = self.run_path(&database, suffix);
        let paths = format!("{} to {}", from.display(), database.display());
        if !is_own {
            self.list.write_node_id(member, site, node_id, self.find_owner(site));
        }
        if backup.is_some() {
            self.make_database(
                (member, site),
                site.rename(&from, &database).into(),
                format!("Rename {paths}"),
            );
        } else {
            let copy = CopyVaultDatabase { host: site.host.clone(), from, to: database };
            self.make_database(
                (member, site),
                copy.into(),
                format!("Copy {paths}, without the keys of Raft"),
            );
        }
        let from = backup.is_none().then(|| self.run_path(&raft, suffix));
        let log = if from.is_some() { "a copy of its log" } else { "an empty log" };
        let what = format!(
            "Create {} with {log} in term {}, and a peers.json of {node_id} alone",
            raft.display(),
            start.term
        );
        self.make_log(
            (member, site),
            MakeVaultLog { from, voters: self.list_voters(), ..self.plan_empty_log(site) },
            what,
        );
        self.list.require(self.list_emptied());
        self.list.require_for_undo(self.no_client_write());
    }

    fn plan_empty_log(&self, site: &Site) -> MakeVaultLog {
        MakeVaultLog {
            host: site.host.clone(),
            from: None,
            to: site.data_part(),
            term: self.seed.start.term,
            voters: BTreeMap::new(),
            // A server uses a raft.db that it finds, whatever its settings say.
            log_store: site
                .vault
                .setup
                .as_ref()
                .map(|setup| setup.log_store)
                .or(site.raft.log_store())
                .unwrap_or(ConsulLogStore::BoltDb),
            owner: self.find_owner(site),
            work_dir: self.list.evidence_dir(),
        }
    }

    /// No old disk has come back, on which the old cluster could serve beside the new one.
    fn list_emptied(&self) -> Vec<AnyCondition> {
        let others = self.places.iter().filter(|(member, _)| *member != self.seed.member);
        others.map(|(_, site)| path_exists(&site.host, &self.plan_empty_log(site).proof_path())).collect()
    }

    fn make_log(&mut self, (member, site): Place<'_>, make: MakeVaultLog, what: String) {
        let proof = make.proof_path();
        self.make_path(
            &format!("prepare-{}", member.label()),
            site,
            PreparedPath { path: &site.data_part(), proof: &proof },
            make.into(),
            what,
        );
    }

    fn make_database(&mut self, (member, site): Place<'_>, make: AnyOperation, what: String) {
        let path = site.data_dir.join(DATABASE_FILE);
        self.make_path(
            &format!("database-{}", member.label()),
            site,
            PreparedPath { path: &path, proof: &path },
            make,
            what,
        );
    }

    fn make_path(
        &mut self,
        slug: &str,
        site: &Site,
        PreparedPath { path, proof }: PreparedPath<'_>,
        make: AnyOperation,
        what: String,
    ) {
        let given_up = self.list.given_up_path(path);
        self.list.steps.add(slug, Phase::Restore, &site.host, make, |step| {
            step.what = what;
            step.why = "The server changes only new files; a rollback gives it the old ones.".into();
            step.pre = vec![site.stopped_condition(), path_absent(&site.host, path)];
            step.effect = vec![path_exists(&site.host, proof)];
            step.undo = site.undo_rename(path, &given_up, path_absent(&site.host, proof));
        });
    }

    fn no_client_write(&self) -> AnyCondition {
        NoClientWrite {
            servers: self.places.iter().map(|(_, site)| site.copy_dirs()).collect(),
            members: Vec::new(),
            kept: Vec::new(),
            after: self.seed.start.source.index,
            own_entries: u64::from(self.seed.backup.is_none()),
            served: self.list.record_path("serving"),
            start: Some(self.seed.start),
            seeded: vec![self.seed.site.copy_dirs()],
        }
        .into()
    }

    /// `serving`: the client URLs of the servers before it; it adds its own.
    fn start_server(&mut self, (member, site): Place<'_>, start: StartService, serving: &mut Vec<String>) {
        let (chosen, name, is_first) = (self.list.chosen, member.label(), serving.is_empty());
        let phase = if is_first { Phase::Start } else { Phase::Rejoin };
        let (emptied, can_roll_back) = (self.list_emptied(), self.no_client_write());
        self.list.steps.add(&format!("start-{name}"), phase, &site.host, start, |step| {
            step.what = format!("Start {name}{}", if is_first { " as the only voter" } else { "" });
            step.why = if is_first {
                "It reads peers.json when it is unsealed."
            } else {
                "The active server sends it all data."
            }
            .into();
            // By its `retry_join`, an empty server would also join old ones.
            step.pre = [emptied, chosen.lost_ports_closed()].concat();
            step.effect = vec![site.running_condition()];
            step.settle_s = site.start_limit(SERVE_TIMEOUT_S);
            step.undo = site.undo_start(Vec::new());
            step.undo_pre = vec![can_roll_back];
            step.danger =
                is_first.then(|| "Once a client has written to it, this cannot be rolled back.".into());
        });
        let record = self.list.record_path(&format!("unsealed-{name}"));
        let wait = AwaitUnseal {
            name: name.clone(),
            endpoint: member.client_url(),
            through: serving.clone(),
            address: (is_first && self.seed.is_address_assumed).then(|| self.seed.address.clone()),
            record: Some(record.clone()),
        };
        serving.push(wait.endpoint.clone());
        self.list.steps.add(&format!("unseal-{name}"), phase, LOCAL_HOST, wait, |step| {
            step.what = match is_first {
                true => format!("Wait until {name} is unsealed and active"),
                false => format!("Let {name} join, and wait until it is unsealed and has caught up"),
            };
            step.why = "The key holders give their keys to Vault itself, unless it has auto-unseal.".into();
            step.effect = vec![path_exists(LOCAL_HOST, &record)];
        });
    }

    fn verify_write(&mut self, serving: &[String]) {
        let (chosen, record) = (self.list.chosen, self.list.record_path("serving"));
        let verify = VerifyQuorum { endpoints: serving.to_vec(), record: record.clone() };
        self.list.steps.add("verify-online", Phase::Start, LOCAL_HOST, verify, |step| {
            step.what = "Write to the cubbyhole of the token".into();
            step.why = "A server that answers may still refuse writes.".into();
            step.effect = vec![path_exists(LOCAL_HOST, &record)];
            // A server that has joined since has no old files to return to.
            step.undo_pre = [chosen.lost_ports_closed(), vec![chosen.no_other_run()]].concat();
        });
    }

    fn finish(&mut self, serving: &[String]) {
        let is_reused = |id: &String| self.places.iter().any(|place| find_node_id(*place) == id);
        let except = self
            .list
            .chosen
            .left_out
            .iter()
            .map(|member| member.id.clone())
            .filter(|id| !is_reused(id))
            .collect();
        let to = self.list.evidence_dir().join("after");
        let save = SaveBackup {
            endpoint: serving[0].clone(),
            files: None,
            complete: true,
            to: to.clone(),
            record: None,
        };
        self.list.steps.add("snapshot-new", Phase::Finish, LOCAL_HOST, save, |step| {
            step.what = format!("Save a snapshot to {}, and wait until each server has a vote", to.display());
            step.why = "It is the first backup with the data that was kept. Autopilot gives a vote after 10 to 20 s.".into();
            step.effect = vec![path_exists(LOCAL_HOST, &to), QuorumServes { voters: serving.len(), except }.into()];
            step.settle_s = SERVE_TIMEOUT_S;
        });
        self.list.steps.release_first_voter(&self.seed.member.label(), self.seed.site, Phase::Finish);
        self.list.mark_finished();
        for step in &mut self.list.steps.0 {
            if let AnyOperation::SaveBackup(save) = &step.action {
                step.commands = vec![
                    ["vault", "operator", "raft", "snapshot", "save", &save.to.to_string_lossy()]
                        .map(str::to_owned)
                        .into(),
                ];
            }
        }
    }
}
