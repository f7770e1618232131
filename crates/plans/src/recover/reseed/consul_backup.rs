//! All Consul servers are lost: each starts from the same snapshot, which lists them as the voters.

use super::ReseedChoice;
use super::steps::ReseedSteps;
use crate::facts::{ConsulSnapshot, ConsulStoredServer, FileFacts, Member};
use crate::site::joining::is_node_id;

use crate::copies::WRITES_PER_SECOND;
use crate::format::sha256::Sha256;
use crate::plan::refusal::Refusal;
use crate::plan::{LOCAL_HOST, Phase, UnpackBackup};
use crate::recover::lost_members::refuse_undecided;
use crate::recover::situation::GivenBackup;
use crate::site::Site;
use crate::site::steps::{free_space, path_exists};
use crate::value::format_hex;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::path::PathBuf;

pub(super) struct RestoredData<'a> {
    pub(super) backup: &'a GivenBackup,
    pub(super) snapshot: &'a ConsulSnapshot,
    /// The cluster continues after it.
    pub(super) index: u64,
    pub(super) term: u64,
    /// Whether lost servers can have given higher indexes, or a higher epoch of fencing tokens.
    pub(super) is_clock_behind: bool,
    /// The node ids, by member name.
    pub(super) node_ids: BTreeMap<String, String>,
}

pub(super) fn choose_restored_data<'a>(
    chosen: &ReseedChoice<'a>,
    backup: &'a GivenBackup,
) -> Result<RestoredData<'a>, Refusal> {
    let snapshot = match &backup.files {
        FileFacts::Consul(files) => files.snapshot.as_ref(),
        _ => None,
    };
    let snapshot = snapshot.ok_or_else(|| refuse_undecided("the backup is not a snapshot of Consul"))?;
    let last = snapshot.index.unwrap_or_default();
    let jump = chosen.situation.plan_jump(last, WRITES_PER_SECOND, chosen.situation.bump);
    let term = chosen.situation.plan_term(snapshot.term.unwrap_or_default());
    let node_ids = choose_node_ids(chosen, &snapshot.servers);
    // The backup can contain any epoch of fencing tokens up to its own time.
    let taken_at = snapshot.taken_at.as_ref().and_then(|text| text.parse::<Timestamp>().ok());
    let is_clock_behind = !jump.is_sufficient || taken_at.is_some_and(|taken| taken > chosen.situation.now);
    let index = last.saturating_add(jump.distance);
    Ok(RestoredData { backup, snapshot, index, term, is_clock_behind, node_ids })
}

/// Chooses the node ids, by member name. `saved` lists the servers of a backup.
pub(super) fn choose_node_ids(
    chosen: &ReseedChoice<'_>,
    saved: &[ConsulStoredServer],
) -> BTreeMap<String, String> {
    let mut node_ids = BTreeMap::new();
    for (member, site) in &chosen.joiners {
        let id = list_known_ids(member, site, saved).find(|id| !node_ids.values().any(|taken| taken == id));
        node_ids.insert(
            member.name.clone(),
            id.unwrap_or_else(|| derive_node_id(&chosen.situation.token, member)),
        );
    }
    node_ids
}

/// The best first. A configured id cannot be changed. The restored catalog reserves each name for the id that it had.
fn list_known_ids(
    member: &Member,
    site: &Site,
    saved: &[ConsulStoredServer],
) -> impl Iterator<Item = String> {
    let configured = site.consul.setup.as_ref().and_then(|setup| setup.node_id.clone());
    let in_backup = saved.iter().find(|server| server.name.as_ref() == Some(&member.name));
    let on_disk = site.identity.known().cloned().flatten();
    let ids = [configured, Some(member.id.clone()), in_backup.map(|server| server.id.clone()), on_disk];
    ids.into_iter().flatten().filter(|id| is_node_id(id)).map(|id| id.to_ascii_lowercase())
}

fn derive_node_id(random: &str, member: &Member) -> String {
    let hex = format_hex(&Sha256::digest(format!("{random} {}", member.name)));
    [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..32]].join("-")
}

impl ReseedSteps<'_> {
    pub(super) fn unpacked_path(&self, data: &RestoredData<'_>) -> PathBuf {
        self.evidence_dir().join(format!(
            "{}-{}-{}",
            data.term,
            data.index,
            self.chosen.situation.now.as_millisecond()
        ))
    }

    pub(super) fn unpack_backup(&mut self, data: &RestoredData<'_>) {
        let c = self.chosen;
        let to = self.unpacked_path(data);
        let from = self.extract_backup(data.backup);
        let unpack = UnpackBackup {
            from: from.clone(),
            sha256: data.snapshot.sha256.clone(),
            to: to.clone(),
            index: data.index,
            term: data.term,
            voters: c.list_voters(&data.node_ids),
            lock_epoch: c.situation.next_lock_epoch(),
        };
        self.steps.add("unpack-backup", Phase::Evidence, LOCAL_HOST, unpack, |step| {
            step.what = format!("Unpack {} to {}", from.display(), to.display());
            step.why = "The copy gets the list of servers, a higher index, and a new epoch of fencing tokens. The backup itself is \
                        only read."
                .into();
            step.pre = vec![free_space(LOCAL_HOST, &c.situation.run_dir, data.snapshot.state_bytes)];
            step.effect = vec![path_exists(LOCAL_HOST, &to)];
        });
    }
}
