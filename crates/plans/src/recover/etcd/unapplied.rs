//! A survivor of a busy cluster has entries that it has not applied. Its recovery then needs a server program, and more room.

use super::survivor::{SnapshotMethod, Survivor};
use super::{Refusal, Situation, preflight};
use crate::facts::{EtcdDatabase, EtcdLog, Member};
use crate::offline::{EtcdFiles, LogPosition};

/// etcd preallocates each segment of its log.
const SEGMENT_BYTES: u64 = 64_000_000;

/// What would forbid the recovery from this running member if it had such entries.
pub(in crate::recover) fn check_replay(
    situation: &Situation,
    member: &Member,
    segments: u64,
) -> Result<(), Refusal> {
    let mut answers = situation
        .facts
        .native
        .etcd()
        .into_iter()
        .flat_map(|etcd| etcd.members_with_status(&situation.facts.common));
    let status = answers.find(|(one, ..)| one.id == member.id).map(|(.., status)| status);
    let (Some(status), Some(site)) = (status, situation.sites.get(&member.name)) else { return Ok(()) };
    let files = EtcdFiles {
        database: Some(EtcdDatabase {
            cluster_version: Some(status.version.clone()),
            ..EtcdDatabase::default()
        }),
        log: Some(EtcdLog { bytes: segments * SEGMENT_BYTES, ..EtcdLog::default() }),
        ..EtcdFiles::default()
    };
    let source = Survivor { member, site: Some(site), status: Some(status), copy: Some(&files) };
    let program = source.find_replay_program(site, &situation.program_here).map_err(|refusal| {
        let program = if site.is_over_ssh() { &situation.program_here } else { &site.program };
        let why = format!(
            "a survivor can have log entries that it has not applied, and only etcd can apply them: {}",
            program.reason_or("")
        );
        let instead = match site.is_over_ssh() {
            true => "Put etcd of the members' minor version on the PATH of this machine.".into(),
            false => refusal.instead,
        };
        Refusal::new(refusal.rule, why, instead)
    })?;
    let last = LogPosition { term: status.raft_term, index: status.raft_index };
    let method = SnapshotMethod::Replay { last, program };
    Refusal::join([
        preflight::find_tool(situation, &source, &method, site).map(drop),
        preflight::check_room(situation, &source, &method, member, site),
    ])
}
