//! What only Consul needs: an empty server with the node id of the lost one gets its data from the leader. It can vote at
//! once, because raft knows it by its id.

use super::consul_backup::{RestoredData, choose_node_ids, choose_restored_data};
use super::consul_copies::CopiedLog;
use super::steps::ReseedSteps;
use super::{Reseed, ReseedChoice, StoppedSurvivor};
use crate::facts::{ConsulFacts, Member};
use crate::format::consul::{LAST_SEEN_FILE, format_last_seen};
use crate::plan::refusal::Refusal;
use crate::plan::{
    AnyCondition, AnyOperation, LOCAL_HOST, MakeServerDir, MemberDirs, Ownership, Phase, Position,
    SaveBackup, StartAlone, Step, WriteFile,
};
use crate::recover::lost_members::refuse_undecided;
use crate::recover::situation::GivenBackup;
use crate::site::Site;
use crate::site::joining::is_node_id;
use crate::site::steps::{free_space, path_absent, path_exists};
use std::collections::BTreeMap;

/// Data that the leader sends.
pub(super) struct SentData<'a> {
    pub(super) source: &'a Member,
    pub(super) position: String,
    /// The last entry of the data, if it is known.
    pub(super) end: Option<Position>,
    /// The recovered cluster has this raft term or a higher one, so that no old log wins an election against its own.
    pub(super) term: u64,
    facts: &'a ConsulFacts,
    /// Whether the survivor has had a leader since its start. Otherwise it is known to send no snapshot.
    has_had_leader: bool,
    /// Where the data is from, if no server is left.
    pub(super) restored: Option<RestoredData<'a>>,
    /// Set if every server gets a copy of the files of the source.
    copied: Option<CopiedLog<'a>>,
    /// The gossip addresses of the servers that start empty, by name, where they are known.
    pub(super) gossip_addresses: BTreeMap<String, String>,
}

/// Where the log of a server ends by its own report, and whether it has had a leader since its start.
fn read_report(facts: &ConsulFacts, member: &Member) -> Option<(Position, bool)> {
    let raft = facts.members.iter().find(|native| native.id == member.id)?.raft.known()?;
    Some((Position { term: raft.last_log_term, index: raft.last_log_index }, raft.has_had_leader()))
}

fn find_facts<'a>(chosen: &ReseedChoice<'a>) -> Result<&'a ConsulFacts, Refusal> {
    chosen.situation.facts.native.consul().ok_or_else(|| refuse_undecided("these facts are not from Consul"))
}

/// The server with the newest log, and among equals one that runs. `None` for a backup.
pub(super) fn choose_source<'a>(chosen: &ReseedChoice<'a>) -> Result<Option<&'a Member>, Refusal> {
    if chosen.situation.files_backup.is_some() {
        return Ok(None);
    }
    super::consul_guards::check_survivors_are_sound(chosen)?;
    let all: Vec<&Member> = chosen.survivors.iter().chain(&chosen.disks).copied().collect();
    let best =
        all.iter().copied().min_by_key(|member| chosen.situation.rank_source(member, chosen.destination));
    // With access control, a server reports nothing until there is a leader.
    let is_known = |member: &&Member| {
        all.len() == 1 || chosen.situation.read_member_copy(&member.name).log_end.is_some()
    };
    best.filter(is_known)
        .map(Some)
        .ok_or_else(|| refuse_undecided("the survivors do not report the end of their logs"))
}

pub(super) fn choose_data<'a>(
    chosen: &ReseedChoice<'a>,
    source: Option<&'a Member>,
) -> Result<SentData<'a>, Refusal> {
    let (situation, facts) = (chosen.situation, find_facts(chosen)?);
    super::consul_guards::check_servers(chosen, facts)?;
    if let Some(backup) = &situation.files_backup {
        let restored = choose_restored_data(chosen, backup)?;
        return Ok(SentData {
            source: chosen.joiners[0].0,
            position: backup.position(),
            end: Some(Position { term: restored.term, index: restored.index }),
            term: restored.term,
            facts,
            has_had_leader: false,
            restored: Some(restored),
            copied: None,
            gossip_addresses: BTreeMap::new(),
        });
    }
    let source = source.ok_or_else(|| refuse_undecided("no server has data"))?;
    let report = read_report(facts, source);
    let end = situation.find_data_end(source).max(report.map(|(end, _)| end)).filter(|end| end.index > 0);
    let shown = report.map(|(end, _)| end).or(end.filter(|_| !source.reachable));
    let position = shown.map_or("the end of its log".to_owned(), |end| format!("index {}", end.index));
    let files = situation.find_source_files(source).filter(|_| chosen.is_rebuilt);
    let copied = files.map(|files| CopiedLog { files, node_ids: choose_node_ids(chosen, &[]) });
    let terms = facts.members.iter().filter_map(|native| Some(native.raft.known()?.term));
    let seen = terms
        .chain(situation.copies.values().filter_map(|copy| Some(copy.position?.term)))
        .chain(end.map(|end| end.term))
        .max();
    let term = situation.plan_term(seen.unwrap_or_default());
    let has_had_leader = report.is_some_and(|(_, has_had_leader)| has_had_leader);
    let gossip_addresses = chosen.list_gossip_addresses(facts, source);
    Ok(SentData {
        source,
        position,
        end,
        term,
        facts,
        has_had_leader,
        restored: None,
        copied,
        gossip_addresses,
    })
}

impl SentData<'_> {
    /// `leaves_out`: whether a lost server is not started again.
    pub(super) fn notes(&self, is_alone: bool, leaves_out: bool) -> Vec<String> {
        if let Some(restored) = &self.restored {
            let start = format!(
                "All servers start with the backup, which goes up to {}. New writes get indexes above {}. The servers find \
                 each other by their `retry_join`.",
                self.position, restored.index
            );
            return vec![start];
        }
        let mut notes = vec![self.describe_uncommitted_entries()];
        if (is_alone || self.copied.is_some()) && leaves_out {
            notes.push(
                "First detach the disks of lost servers that quorate cannot reach. If a majority starts again, they serve old \
                 data, and can overwrite the survivor's. A new gossip key does not prevent that. Sessions and locks of the lost \
                 servers end."
                    .to_owned(),
            );
        } else if !is_alone && self.copied.is_none() {
            notes.push(
                "Lost servers start empty, at their old addresses and with their old node ids.".to_owned(),
            );
            notes.push(format!(
                "The raft term continues above {}: a lost server that returns loses every election.",
                self.term
            ));
        }
        if !self.has_had_leader && self.source.reachable && self.copied.is_none() {
            notes.push(format!(
                "{} was restarted since the quorum was lost, and sends no snapshot before there is a leader.",
                self.source.label()
            ));
        }
        notes
    }

    fn describe_uncommitted_entries(&self) -> String {
        let raft = self.facts.find_member(&self.source.id).and_then(|native| native.raft.known());
        // After a restart, a server does not know what is committed.
        match raft.filter(|_| self.has_had_leader) {
            Some(raft) if raft.commit_index >= raft.last_log_index => {
                format!("All entries in the log of {} are committed.", self.source.label())
            }
            Some(raft) => format!(
                "Entries {} to {} in the log of {} are applied, although they may never have been acknowledged.",
                raft.commit_index + 1,
                raft.last_log_index,
                self.source.label()
            ),
            None => {
                "Writes that the survivor has and that were never acknowledged can become visible.".to_owned()
            }
        }
    }
}

impl<'a> Reseed<'a> for SentData<'a> {
    fn source(&self) -> &'a Member {
        self.source
    }

    fn backup(&self) -> Option<&GivenBackup> {
        self.restored.as_ref().map(|restored| restored.backup)
    }

    fn position(&self) -> &str {
        &self.position
    }

    fn end(&self) -> Option<Position> {
        self.end
    }

    fn find_original_end(&self) -> Option<Position> {
        let Some(restored) = &self.restored else { return self.end };
        Some(Position { term: restored.snapshot.term?, index: restored.snapshot.index? })
    }

    fn first_term(&self) -> u64 {
        self.term
    }

    fn restored_index(&self) -> Option<u64> {
        self.restored.as_ref().map(|restored| restored.index)
    }

    fn find_write_floor(&self) -> u64 {
        self.restored_index().unwrap_or_default()
    }

    fn appends_entry(&self, chosen: &ReseedChoice<'_>) -> bool {
        chosen.appends_lock_epoch() || self.copied.is_some()
    }

    fn copied_files(&self) -> Option<MemberDirs> {
        None
    }

    fn list_kept_entries(&self) -> Vec<String> {
        Vec::new()
    }

    fn is_clock_behind(&self) -> bool {
        self.restored.as_ref().is_some_and(|restored| restored.is_clock_behind)
    }

    fn list_notes(&self, chosen: &ReseedChoice<'_>) -> Vec<String> {
        self.notes(chosen.alone.is_some(), chosen.list_returning().count() < chosen.left_out.len())
    }

    fn check_alone(&self, _: &ReseedChoice<'_>, survivor: StoppedSurvivor<'_>) -> Result<(), Refusal> {
        super::consul_guards::check_peers_info(&survivor)
    }

    fn find_replay_condition(&self, chosen: &ReseedChoice<'_>) -> Option<AnyCondition> {
        self.copied.as_ref().map(CopiedLog::log_replayable).or_else(|| chosen.alone?.log_replayable())
    }

    fn keep_data(&self, list: &mut ReseedSteps<'_>) {
        match &self.restored {
            Some(restored) => list.unpack_backup(restored),
            None => list.save_stale_snapshot(self),
        }
    }

    fn take_stopped_data(&self, list: &mut ReseedSteps<'_>) {
        if let Some(copied) = &self.copied {
            list.prepare_log(self, copied);
        }
    }

    fn prepare_server(&self, list: &mut ReseedSteps<'_>, member: &Member, site: &Site) {
        list.prepare_consul_server(member, site, self);
    }

    fn prepare_alone(&self, list: &mut ReseedSteps<'_>, survivor: StoppedSurvivor<'_>) {
        list.prepare_consul_survivor(survivor, self.term);
    }

    fn start_alone(&self, chosen: &ReseedChoice<'_>, survivor: StoppedSurvivor<'_>) -> AnyOperation {
        let StoppedSurvivor { member, site } = survivor;
        StartAlone {
            host: site.host.clone(),
            service: site.service.clone(),
            raft_dir: site.data_part(),
            node_id: site
                .identity
                .known()
                .cloned()
                .flatten()
                .filter(|_| !is_node_id(&member.id))
                .unwrap_or_else(|| member.id.clone()),
            // A lone voter corrects its address.
            address: member.peer_urls.first().cloned().unwrap_or_else(|| "0.0.0.0:1".to_owned()),
            owner: chosen.owner_at(site),
        }
        .into()
    }

    fn complete_start_alone(&self, step: &mut Step, site: &Site) {
        let raft = site.data_part();
        step.what += &format!(", with {}", raft.join("peers.json").display());
        step.why += " The server deletes the file when it has read it.";
        step.pre = vec![path_exists(&site.host, &raft.join("peers.info")), site.stopped_condition()];
        step.effect.push(path_absent(&site.host, &raft.join("peers.json")));
    }

    fn start_empty_server(&self, list: &mut ReseedSteps<'_>, member: &Member, site: &Site) {
        list.make_consul_dir(member, site, self);
        list.start_member(member, site, self, None);
        if let Some(step) = list.steps.0.last_mut() {
            step.why = "It joins by its `retry_join`, and the leader sends it all data.".into();
        }
    }

    fn count_first_joiners(&self, chosen: &ReseedChoice<'_>) -> usize {
        // Empty servers would vote for a survivor with less data, if they were more than a quorum needs.
        if self.restored.is_none() && self.copied.is_none() {
            chosen.first_joiners()
        } else {
            chosen.joiners.len()
        }
    }

    fn joins_in_own_step(&self, member: &Member) -> bool {
        self.gossip_addresses.contains_key(&member.name)
    }

    fn join(&self, list: &mut ReseedSteps<'_>, member: &Member, voters: Option<usize>) {
        if list.chosen.alone.is_some() {
            return;
        }
        if list.chosen.is_rebuilt {
            return list.introduce_server(member, self);
        }
        if voters.is_none() && self.restored.is_none() {
            list.require(list.chosen.only_survivors_can_lead());
        }
        list.join_server(member, self, voters);
    }

    fn prove_same_data(&self, _: usize) -> Option<AnyCondition> {
        None
    }

    fn describe_lock_step(&self, chosen: &ReseedChoice<'_>) -> Option<(&'static str, &'static str)> {
        match self.restored {
            None if self.appends_entry(chosen) => Some((
                "Wait for a leader, and end the locks of quorate",
                "Their holders have the old epoch of fencing tokens.",
            )),
            None if !chosen.is_lossless() => Some((
                "Wait for a leader, raise the epoch of fencing tokens, and end the locks of quorate",
                "The lost servers may have given higher indexes as tokens than the survivor has.",
            )),
            None => None,
            Some(_) => Some((
                "Wait for a leader, and end the sessions and locks that the backup contains",
                "Locks in the snapshot are stale.",
            )),
        }
    }
}

impl ReseedSteps<'_> {
    /// Only the server knows whether it can make one: not after a restart, nor if its last committed entry changed the members.
    /// Its files have the same data, so the run does not depend on the snapshot.
    fn save_stale_snapshot(&mut self, data: &SentData<'_>) {
        let c = self.chosen;
        // The server writes the snapshot to its own disk first.
        let is_full =
            c.situation.sites.get(&data.source.name).is_some_and(|site| site.lacks_room(site.data_bytes()));
        if !data.has_had_leader || is_full && c.is_rebuilt {
            return;
        }
        let to = self.copy_path();
        let name = data.source.label();
        let endpoint = data.source.client_url();
        let record = self.record_path(&format!("snapshot-{name}"));
        let save = SaveBackup {
            endpoint,
            files: None,
            complete: false,
            to: to.clone(),
            record: Some(record.clone()),
        };
        self.steps.add(&format!("snapshot-{name}"), Phase::Evidence, LOCAL_HOST, save, |step| {
            step.what = format!("Save a snapshot of {name} to {}, if it can make one", to.display());
            step.why = "It is a backup if the recovery fails.".into();
            step.pre = c.still_as_planned();
            step.effect = vec![path_exists(LOCAL_HOST, &record)];
        });
    }

    pub(super) fn prepare_consul_server(&mut self, member: &Member, site: &Site, data: &SentData<'_>) {
        let restored = data.restored.as_ref().map(|restored| &restored.node_ids);
        let node_ids = restored.or(data.copied.as_ref().map(|copied| &copied.node_ids));
        self.write_node_id(
            member,
            site,
            node_ids.map_or(&member.id, |ids| &ids[&member.name]),
            self.chosen.owner_at(site),
        );
        match &data.copied {
            Some(copied) => {
                self.write_last_seen(member, site);
                self.send_log(member, site, copied);
            }
            None => self.make_consul_dir(member, site, data),
        }
    }

    pub(super) fn make_consul_dir(&mut self, member: &Member, site: &Site, data: &SentData<'_>) {
        let restored = data.restored.as_ref();
        self.write_last_seen(member, site);
        let log_store = self.chosen.find_log_store(member, site).unwrap_or_default();
        let store = log_store.name();
        let path = site.data_part();
        let given_up = self.given_up_path(&path);
        let make = MakeServerDir {
            host: site.host.clone(),
            path: path.clone(),
            owner: self.chosen.owner_at(site),
            snapshot: restored.map(|restored| self.unpacked_path(restored)),
            term: restored.is_none().then_some(data.term),
            log_store,
        };
        let proof = make.proof_path();
        self.steps.add(&format!("prepare-{}", member.label()), Phase::Restore, &site.host, make, |step| {
            step.what =
                format!("Create {} with an empty log ({store}) in term {}", path.display(), data.term);
            step.why = "The server stores there what the leader sends. A rollback moves it away.".into();
            step.pre = site.unused_conditions();
            step.pre.push(path_absent(&site.host, &path));
            if let Some(restored) = restored {
                step.what = format!(
                    "Create {} with the data of the backup, and an empty log ({store})",
                    path.display()
                );
                step.why = "The server starts from it: clients never see an empty cluster.".into();
                step.pre.push(free_space(&site.host, &site.data_dir, restored.snapshot.state_bytes));
            }
            step.effect = vec![path_exists(&site.host, &proof)];
            step.undo = site.undo_rename(&path, &given_up, path_absent(&site.host, &path));
        });
    }

    pub(super) fn write_node_id(&mut self, member: &Member, site: &Site, id: &str, owner: Option<Ownership>) {
        let name = member.label();
        let path = site.data_dir.join("node-id");
        let found = site.identity.known().cloned().flatten();
        if found.as_deref() == Some(id) {
            return;
        }
        if found.is_some() {
            let aside = site
                .set_aside(&path, crate::plan::run_files::run_path(&path, &self.chosen.situation.run_id, ""));
            self.change_name(&format!("aside-id-{name}"), site, &path, aside);
        }
        let write = WriteFile {
            host: site.host.clone(),
            path: path.clone(),
            text: id.to_owned(),
            mode: 0o600,
            owner,
        };
        let given_up = self.given_up_path(&path);
        self.steps.add(&format!("identify-{name}"), Phase::Restore, &site.host, write, |step| {
            step.what = format!("Write the node id of {name} to {}", path.display());
            step.why = "Raft knows a voter by this id.".into();
            step.pre = vec![path_absent(&site.host, &path)];
            step.effect = vec![path_exists(&site.host, &path)];
            step.undo = site.undo_rename(&path, &given_up, path_absent(&site.host, &path));
        });
    }

    /// The server would make a new file itself. A rollback moves this one away, so that the old one can get its name back.
    fn write_last_seen(&mut self, member: &Member, site: &Site) {
        if !site.consul.has_last_seen_file {
            return;
        }
        let path = site.data_dir.join(LAST_SEEN_FILE);
        let write = WriteFile {
            host: site.host.clone(),
            path: path.clone(),
            text: format_last_seen(self.chosen.situation.now),
            mode: 0o600,
            owner: self.chosen.owner_at(site),
        };
        let given_up = self.given_up_path(&path);
        self.steps.add(&format!("last-seen-{}", member.label()), Phase::Restore, &site.host, write, |step| {
            step.what = format!("Write the present time to {}", path.display());
            step.why = "A server does not start if that time is older than `server_rejoin_age_max`.".into();
            step.pre = vec![path_absent(&site.host, &path)];
            step.effect = vec![path_exists(&site.host, &path)];
            step.undo = site.undo_rename(&path, &given_up, path_absent(&site.host, &path));
        });
    }
}
