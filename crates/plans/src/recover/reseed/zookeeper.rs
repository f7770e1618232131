//! What only ZooKeeper needs: the files of the best survivor, with a higher epoch.

use super::choose::find_observers;
use super::steps::ReseedSteps;
use super::zookeeper_guards::{check_joiner, check_like_survivor, check_log_is_known, check_reads_backup};
use super::zookeeper_lists::{ListedServer, PlannedServerList, list_coming_lines, list_servers};
use super::{Reseed, ReseedChoice, StoppedSurvivor};
use crate::copies::ELECTIONS_PER_SECOND;
use crate::copies::{Has, Kinship};
use crate::facts::{FileFacts, Member, Observed, Reason, ZookeeperFiles};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{
    AnyCondition, AnyOperation, LOCAL_HOST, MemberDirs, Phase, Position, SameNodeCount, SaveBackup,
    SeedServer, SeededFiles, ServerSeeded, Step, WriteFile,
};
use crate::recover::lost_members::refuse_undecided;
use crate::recover::situation::{GivenBackup, Situation};
use crate::site::Site;
use crate::site::steps::{free_space, path_absent, path_exists};
use std::path::Path;

/// How much the epoch is raised: lost servers that come back have gone through fewer elections since.
const EPOCH_JUMP: u64 = 1000;

/// A copy of a survivor's files.
pub(super) struct CopiedData<'a> {
    pub(super) source: &'a Member,
    site: &'a Site,
    pub(super) position: String,
    /// The last transaction or snapshot of the files.
    pub(super) end: Position,
    /// The end of its log, one line for each transaction.
    pub(super) last_transactions: Vec<String>,
    bytes: u64,
    pub(super) accepted_epoch: u64,
    /// Whether the lost servers may have had a higher one.
    pub(super) needs_lock_epoch: bool,
    /// Where the files are from, if no server is left.
    pub(super) backup: Option<&'a GivenBackup>,
    /// The servers of a rebuilt ensemble; empty if the member list stays.
    servers: Vec<ListedServer>,
    /// Where the recovered ensemble is saved from.
    first: &'a Site,
    is_standalone: bool,
}

/// The server whose files are the newest. `None` for a backup.
pub(super) fn choose_source<'a>(chosen: &ReseedChoice<'a>) -> Result<Option<&'a Member>, Refusal> {
    if chosen.situation.files_backup.is_some() {
        return Ok(None);
    }
    let ranked = rank_servers(chosen)?.into_iter();
    let best = ranked.min_by_key(|(_, member)| chosen.situation.rank_source(member, chosen.destination));
    Ok(Some(best.ok_or_else(|| refuse_undecided("no survivor's files were read"))?.1))
}

/// Ranks the servers that answer, and the stopped ones that continue their log. If none answers, ranks the disks.
fn rank_servers<'a>(chosen: &ReseedChoice<'a>) -> Result<Vec<(FilesRank, &'a Member)>, Refusal> {
    let situation = chosen.situation;
    // What only an observer has was committed too.
    let mut trusted: Vec<&Member> =
        chosen.survivors.iter().copied().chain(find_observers(chosen.common)).collect();
    if trusted.is_empty() {
        trusted.clone_from(&chosen.disks);
    }
    let mut read = Vec::new();
    for member in &trusted {
        let files = situation.zookeeper.server_files.get(&member.name);
        let files = files.ok_or_else(|| refuse_unread(situation, member, None))?;
        let files = files
            .known()
            .ok_or_else(|| refuse_unread(situation, member, files.reason().map(Reason::as_str)))?;
        let site = situation.sites.get(&member.name).ok_or_else(|| refuse_unread(situation, member, None))?;
        check_log_is_known(member, files, Some(site))?;
        if let Some(damage) = files.find_harmful_damage() {
            return Err(situation.refuse_damaged_survivor(
                member,
                site,
                &format!("{}: {}", damage.at, damage.what),
            ));
        }
        read.push((rank_files(member, files)?, *member));
    }
    // A survivor does not give up even its last writes to a stopped disk, which may be from before an earlier recovery.
    let continues = |disk: &Member, survivor: &Member| {
        let verdict = situation.relate_members(&disk.name, &survivor.name);
        let is_kin = verdict.kin == Kinship::Proven || !situation.is_assumed_dead(disk);
        verdict.supersedes() && is_kin && verdict.forward != Has::Uncommitted
    };
    let others = chosen.common.voters().filter(|member| !trusted.contains(member) && !situation.alone);
    for member in others
        .filter(|_| trusted.iter().all(|other| other.reachable))
        .filter(|member| trusted.iter().all(|other| continues(member, other)))
    {
        let site = situation.sites.get(&member.name);
        read.extend(
            site.and_then(|site| rank_stopped_server(situation, member, site)).map(|rank| (rank, member)),
        );
    }
    Ok(read)
}

pub(super) fn choose_data<'a>(
    chosen: &ReseedChoice<'a>,
    source: Option<&'a Member>,
) -> Result<CopiedData<'a>, Refusal> {
    let situation = chosen.situation;
    if chosen.is_standalone() {
        return Ok(CopiedData { is_standalone: true, ..choose_backup(chosen, Vec::new())? });
    }
    let is_listed_again = chosen.is_rebuilt || chosen.alone.is_some();
    let servers = if is_listed_again { list_servers(chosen)? } else { Vec::new() };
    for (member, site) in chosen.joiners.iter().filter(|_| !is_listed_again) {
        check_joiner(member, site, chosen.common)?;
    }
    let Some(source) = source else { return choose_backup(chosen, servers) };
    let site = situation.sites.get(&source.name).ok_or_else(|| refuse_unread(situation, source, None))?;
    chosen.joiners.iter().try_for_each(|(member, own)| check_like_survivor(member, own, site))?;
    let read = rank_servers(chosen)?;
    let highest =
        read.iter().map(|(rank, _)| rank.accepted_epoch.max(rank.zxid >> 32)).max().unwrap_or_default();
    let zxid = read.iter().find(|(_, member)| member.name == source.name).map_or(0, |(rank, _)| rank.zxid);
    Ok(CopiedData {
        source,
        site,
        end: Position::from_zxid(zxid).max(situation.find_position(&source.name).unwrap_or_default()),
        position: format!("zxid {zxid:#x}"),
        last_transactions: last_transactions(situation, source),
        bytes: site.data_bytes(),
        accepted_epoch: highest + situation.plan_jump(highest, ELECTIONS_PER_SECOND, EPOCH_JUMP).distance,
        needs_lock_epoch: false,
        backup: None,
        servers,
        first: chosen.joiners.first().filter(|_| chosen.is_rebuilt).map_or(site, |(_, first)| first),
        is_standalone: false,
    })
}

fn last_transactions(situation: &Situation, source: &Member) -> Vec<String> {
    let files = situation.zookeeper.server_files.get(&source.name).and_then(Observed::known);
    let last = files.and_then(|files| files.logs.iter().rfind(|log| log.transactions > 0));
    last.map(|log| log.last_transactions.clone()).unwrap_or_default()
}

fn choose_backup<'a>(
    chosen: &ReseedChoice<'a>,
    servers: Vec<ListedServer>,
) -> Result<CopiedData<'a>, Refusal> {
    let Some(backup @ GivenBackup { files: FileFacts::Zookeeper(files), .. }) =
        &chosen.situation.files_backup
    else {
        return Err(refuse_undecided("the backup is not from ZooKeeper"));
    };
    let (source, site) = chosen.joiners[0];
    for (member, site) in &chosen.joiners {
        check_reads_backup(member, site, files)?;
    }
    let position = backup.position();
    let zxid = backup.files.contents().end;
    let end =
        Position::from_zxid(zxid.ok_or_else(|| refuse_undecided("the last zxid of the backup is unknown"))?);
    let epoch = end.term;
    let accepted = files.epochs.and_then(|epochs| epochs.accepted).unwrap_or_default();
    let jump = chosen.situation.plan_jump(accepted.max(epoch), ELECTIONS_PER_SECOND, EPOCH_JUMP);
    let sizes = files.snapshots.iter().map(|file| file.size_bytes);
    let sizes = sizes.chain(files.logs.iter().map(|file| file.size_bytes));
    Ok(CopiedData {
        source,
        site,
        position,
        end,
        last_transactions: files.logs.last().map(|log| log.last_transactions.clone()).unwrap_or_default(),
        bytes: sizes.sum(),
        accepted_epoch: accepted.max(epoch) + jump.distance,
        needs_lock_epoch: !jump.is_sufficient,
        backup: Some(backup),
        servers,
        first: site,
        is_standalone: false,
    })
}

fn list_dirs(site: &Site) -> MemberDirs {
    let log_dir = site.wal_dir.as_ref().and_then(|log| log.parent()).map(Path::to_owned);
    MemberDirs { host: site.host.clone(), dir: site.data_dir.clone(), wal_dir: log_dir }
}

/// Orders files as servers compare each other in an election.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct FilesRank {
    zxid: u64,
    accepted_epoch: u64,
}

/// `None` unless its log continues that of the survivors, and a copy of its files starts. A full disk leaves an empty epoch file.
/// The copy then has no epoch files, and its server takes the epochs from the last transaction.
fn rank_stopped_server(situation: &Situation, member: &Member, site: &Site) -> Option<FilesRank> {
    let mut files = situation.zookeeper.server_files.get(&member.name)?.known()?.clone();
    check_log_is_known(member, &files, Some(site)).ok()?;
    let epochs = files.epochs.unwrap_or_default();
    let has_no_number = |file: &str| {
        file == "currentEpoch" && epochs.current.is_none()
            || file == "acceptedEpoch" && epochs.accepted.is_none()
    };
    if files.damages.iter().any(|damage| has_no_number(&damage.at)) {
        files.damages.retain(|damage| !damage.at.ends_with("Epoch"));
        files.epochs = None;
    }
    rank_files(member, &files).ok().filter(|_| files.find_harmful_damage().is_none())
}

fn rank_files(member: &Member, files: &ZookeeperFiles) -> Result<FilesRank, Refusal> {
    let name = member.label();
    let start =
        files.start.as_ref().ok_or_else(|| refuse_undecided(&format!("{name} has no data directory")))?;
    let zxid = u64::from_str_radix(start.last_zxid.trim_start_matches("0x"), 16);
    let zxid = zxid.map_err(|_| refuse_undecided(&format!("the last zxid of {name} is unknown")))?;
    // Without the files, a server takes its epochs from the last transaction.
    let epochs = files.epochs.as_ref();
    let accepted_epoch = epochs.and_then(|epochs| epochs.accepted).unwrap_or(zxid >> 32);
    Ok(FilesRank { zxid, accepted_epoch })
}

fn refuse_unread(situation: &Situation, member: &Member, why: Option<&str>) -> Refusal {
    let why = why.map_or_else(|| situation.explain_no_site(&member.name), str::to_owned);
    Refusal::new(
        RefusalRule::NoSite,
        format!("the files of {} were not read: {why}", member.label()),
        situation.advise_to_declare(&member.name),
    )
}

impl CopiedData<'_> {
    pub(super) fn notes(&self, is_alone: bool) -> Vec<String> {
        let name = self.source.label();
        let position = &self.position;
        let copy = match is_alone {
            _ if self.is_standalone => {
                format!("{name} starts with the backup, which goes up to {position}, and stays standalone.")
            }
            _ if self.backup.is_some() => {
                format!("All servers start with the backup, which goes up to {position}.")
            }
            false if !self.servers.is_empty() => {
                format!("All servers start with a copy of the files of {name}, which go up to {position}.")
            }
            false if !self.source.reachable => format!(
                "{name} is stopped, and has newer data than the servers that are left. All members continue with a copy of \
                 its files, which go up to {position}."
            ),
            true => format!("{name} continues with everything up to {position}."),
            false => {
                format!("The lost members get a copy of the files of {name}, which go up to {position}.")
            }
        };
        let effect = match self.is_standalone {
            true => "zxids never go back, so clients can connect again.",
            false => {
                "a lost server that returns loses every election. A majority of them can still serve old data: keep them off."
            }
        };
        let epoch = format!("The next epoch is {}: {effect}", self.first_term());
        let counters = "If writes are lost, node versions and sequence numbers can repeat: tell the owners of clients such \
                        as HBase.";
        vec![copy, epoch, counters.to_owned()]
    }
}

impl<'a> Reseed<'a> for CopiedData<'a> {
    fn source(&self) -> &'a Member {
        self.source
    }

    fn backup(&self) -> Option<&GivenBackup> {
        self.backup
    }

    fn position(&self) -> &str {
        &self.position
    }

    fn end(&self) -> Option<Position> {
        Some(self.end)
    }

    fn find_original_end(&self) -> Option<Position> {
        Some(self.end)
    }

    fn first_term(&self) -> u64 {
        // An election begins the next one.
        self.accepted_epoch + u64::from(!self.is_standalone)
    }

    fn restored_index(&self) -> Option<u64> {
        None
    }

    fn find_write_floor(&self) -> u64 {
        self.first_term() << 32
    }

    fn copied_files(&self) -> Option<MemberDirs> {
        Some(list_dirs(self.first))
    }

    fn list_kept_entries(&self) -> Vec<String> {
        self.last_transactions.clone()
    }

    fn is_clock_behind(&self) -> bool {
        self.needs_lock_epoch
    }

    fn list_notes(&self, chosen: &ReseedChoice<'_>) -> Vec<String> {
        self.notes(chosen.alone.is_some())
    }

    fn check_alone(&self, _: &ReseedChoice<'_>, _: StoppedSurvivor<'_>) -> Result<(), Refusal> {
        Ok(())
    }

    fn take_stopped_data(&self, _: &mut ReseedSteps<'_>) {}

    fn find_replay_condition(&self, _: &ReseedChoice<'_>) -> Option<AnyCondition> {
        None
    }

    fn keep_data(&self, list: &mut ReseedSteps<'_>) {
        list.copy_server_files(self);
    }

    fn prepare_server(&self, list: &mut ReseedSteps<'_>, member: &Member, site: &Site) {
        list.seed_server(member, site, self);
    }

    fn prepare_alone(&self, list: &mut ReseedSteps<'_>, survivor: StoppedSurvivor<'_>) {
        list.prepare_lone_zookeeper(survivor, self);
    }

    fn start_alone(&self, _: &ReseedChoice<'_>, survivor: StoppedSurvivor<'_>) -> AnyOperation {
        survivor.site.start_service().into()
    }

    fn complete_start_alone(&self, _: &mut Step, _: &Site) {}

    fn start_empty_server(&self, _: &mut ReseedSteps<'_>, _: &Member, _: &Site) {}

    fn count_first_joiners(&self, chosen: &ReseedChoice<'_>) -> usize {
        // With equal data, any of them can lead.
        chosen.joiners.len()
    }

    fn joins_in_own_step(&self, _: &Member) -> bool {
        false
    }

    fn join(&self, _: &mut ReseedSteps<'_>, _: &Member, _: Option<usize>) {}

    fn prove_same_data(&self, voters: usize) -> Option<AnyCondition> {
        (voters > 1).then(|| SameNodeCount { servers: voters }.into())
    }

    fn describe_lock_step(&self, _: &ReseedChoice<'_>) -> Option<(&'static str, &'static str)> {
        self.needs_lock_epoch.then_some((
            "Wait for a leader, and raise the epoch of fencing tokens, if the ACLs allow a write to /quorate.lock",
            "Tokens then grow even if the lost servers had a higher epoch than this plan expects.",
        ))
    }
}

impl ReseedSteps<'_> {
    pub(super) fn copy_server_files(&mut self, data: &CopiedData<'_>) {
        if let Some(backup) = data.backup {
            return self.copy_backup(backup, data.source);
        }
        let c = self.chosen;
        let to = self.copy_path();
        let name = data.source.label();
        let url = data.source.client_url();
        let save = SaveBackup {
            endpoint: url,
            files: Some(list_dirs(data.site)),
            complete: false,
            to: to.clone(),
            record: None,
        };
        self.steps.add(&format!("copy-{name}"), Phase::Evidence, LOCAL_HOST, save, |step| {
            step.what = format!("Copy the files of {name} to {}, and verify them", to.display());
            step.why = match data.source.reachable {
                true => "Its server runs on. Without a quorum, its files do not change.".into(),
                false => "They have the newest data.".into(),
            };
            step.pre = c.still_as_planned();
            step.pre.push(free_space(LOCAL_HOST, &c.situation.run_dir, data.bytes));
            step.effect = vec![path_exists(LOCAL_HOST, &to)];
        });
    }

    pub(super) fn seed_server(&mut self, member: &Member, site: &Site, data: &CopiedData<'_>) {
        let name = member.label();
        let id = data
            .servers
            .iter()
            .find(|server| server.name == member.name)
            .map_or(&member.id, |server| &server.id);
        let needed_id = match data.is_standalone {
            true => self.chosen.find_standalone_id(site),
            false => Some(id.clone()),
        };
        if let Some(id) = needed_id.filter(|_| matches!(site.identity.known(), Some(None))) {
            let path = site.data_dir.join("myid");
            let write = WriteFile {
                host: site.host.clone(),
                path: path.clone(),
                text: format!("{id}\n"),
                mode: 0o644,
                owner: self.chosen.owner_at(site),
            };
            let given_up = self.given_up_path(&path);
            self.steps.add(&format!("identify-{name}"), Phase::Restore, &site.host, write, |step| {
                step.what = format!("Write {}", path.display());
                step.why = "The server reads its own id from this file.".into();
                step.pre = vec![path_absent(&site.host, &path)];
                step.effect = vec![path_exists(&site.host, &path)];
                // With an id and no data, two servers would elect each other at their next start.
                step.undo = site.undo_rename(&path, &given_up, path_absent(&site.host, &path));
            });
        }
        match site.wal_dir.clone() {
            None => self.seed_directory(&name, site, data, SeededFiles::All, &site.data_part()),
            Some(log) => {
                self.seed_directory(&name, site, data, SeededFiles::Logs, &log);
                self.seed_directory(&name, site, data, SeededFiles::AllButLogs, &site.data_part());
            }
        }
        if !data.servers.is_empty() {
            self.exchange_config(&name, site, PlannedServerList { servers: &data.servers, own_id: id });
        }
    }

    fn seed_directory(
        &mut self,
        name: &str,
        site: &Site,
        data: &CopiedData<'_>,
        files: SeededFiles,
        to: &Path,
    ) {
        let host = site.host.as_str();
        let from = self.copy_path().join("version-2");
        let own = data.servers.iter().find(|server| server.name == name);
        let seed = SeedServer {
            host: host.into(),
            from: from.clone(),
            files,
            to: to.to_owned(),
            accepted_epoch: data.accepted_epoch,
            owner: self.chosen.owner_at(site),
            member_list: list_coming_lines(
                self.chosen,
                site,
                PlannedServerList { servers: &data.servers, own_id: own.map_or("", |server| &server.id) },
            ),
            epoch_begins_ms: data.is_standalone.then(|| self.chosen.situation.now.as_millisecond()),
        };
        let seeded = ServerSeeded {
            host: host.into(),
            dir: to.to_owned(),
            from: from.clone(),
            files,
            accepted_epoch: data.accepted_epoch,
        };
        let slug =
            if files == SeededFiles::Logs { format!("seed-log-{name}") } else { format!("seed-{name}") };
        let given_up = self.given_up_path(to);
        let self_copy = data.backup.is_none() && *name == data.source.label();
        self.steps.add(&slug, Phase::Restore, host, seed, |step| {
            step.what = format!("Create {} from the copy, with epoch {}", to.display(), data.accepted_epoch);
            step.why = match self_copy {
                true => "The server changes its copy; a rollback gives it the old files.".into(),
                false => "With the same data as the others, it can never win an election with less.".into(),
            };
            step.pre = site.unused_conditions();
            step.pre.extend([path_absent(host, to), free_space(host, &site.data_dir, data.bytes)]);
            step.effect = vec![seeded.into()];
            step.undo = site.undo_rename(to, &given_up, path_absent(host, to));
        });
    }
}
