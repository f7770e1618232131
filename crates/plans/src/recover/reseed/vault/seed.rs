//! The server that starts as the only voter, and its data.
use super::{Place, find_node_id};
use crate::address::Address;
use crate::advice::advice;
use crate::copies::WRITES_PER_SECOND;
use crate::facts::{FileFacts, Member, Reason, VaultData};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{Position, RecoveryStart};
use crate::recover::fetched_files::SourceFiles;
use crate::recover::lost_members::refuse_undecided;
use crate::recover::reseed::ReseedChoice;
use crate::recover::situation::GivenBackup;
use crate::site::Site;
use crate::site::UnusableData;

type Source<'a> = (&'a Member, SourceFiles<'a>);

pub(super) struct Seed<'a> {
    pub(super) member: &'a Member,
    pub(super) site: &'a Site,
    /// Whose files it gets, without a backup: its own, unless the disk with the newest data is full or lost.
    pub(super) source: Source<'a>,
    pub(super) node_id: String,
    /// `HOST:PORT` of its cluster port.
    pub(super) address: String,
    pub(super) is_address_assumed: bool,
    pub(super) backup: Option<(&'a GivenBackup, &'a VaultData)>,
    /// Where the data ends, in the numbers of the old cluster.
    pub(super) end: Position,
    pub(super) start: RecoveryStart,
}

pub(super) fn choose_seed<'a>(chosen: &ReseedChoice<'a>, places: &[Place<'a>]) -> Result<Seed<'a>, Refusal> {
    let situation = chosen.situation;
    let backup = situation.files_backup.as_ref().map(read_backup).transpose()?;
    let (from, end) = match backup {
        Some((_, data)) => choose_for_backup(chosen, places, data)?,
        None => choose_survivor(chosen)?,
    };
    let own = places.iter().find(|(member, _)| member.name == from.0.name);
    let (member, site) = own.copied().map_or_else(|| choose_place(places), Ok)?;
    let terms = situation.copies.values().filter_map(|copy| Some(copy.position?.term));
    let term = situation.plan_term(terms.fold(end.term, u64::max));
    let jump = situation.plan_jump(end.index, WRITES_PER_SECOND, situation.bump).distance;
    let source =
        if backup.is_some() { Position { term, index: end.index.saturating_add(jump) } } else { end };
    if let Some(why) = site.identity.reason() {
        return Err(refuse_undecided(&format!("the node id of {} cannot be read: {why}", member.label())));
    }
    let node_id = find_node_id((member, site)).to_owned();
    let known = find_address((member, site));
    let address = known.clone().or_else(|| assume_address(member, backup.map(|(_, data)| data)));
    let address = address.ok_or_else(|| {
        refuse_undecided(&format!("the cluster address of {} is not known", member.label()))
    })?;
    Ok(Seed {
        member,
        site,
        source: from,
        node_id,
        address,
        is_address_assumed: known.is_none(),
        backup,
        end,
        start: RecoveryStart { source, term },
    })
}

fn read_backup(backup: &GivenBackup) -> Result<(&GivenBackup, &VaultData), Refusal> {
    let data = match &backup.files {
        FileFacts::Vault(files) if files.is_snapshot => files.data.as_ref(),
        _ => None,
    };
    let instead = "Give a file from `quorate snapshot save` or `vault operator raft snapshot save`.";
    Ok((
        backup,
        data.ok_or_else(|| {
            Refusal::new(RefusalRule::UnfitSnapshot, "the backup is not a snapshot archive", instead)
        })?,
    ))
}

/// A sealed server tells nothing, so all are ranked by their files.
fn choose_survivor<'a>(chosen: &ReseedChoice<'a>) -> Result<(Source<'a>, Position), Refusal> {
    let mut ranked = Vec::new();
    let answering = chosen.common.members.iter().filter(|member| chosen.situation.answers_with_data(member));
    for member in answering.chain(chosen.disks.iter().copied()) {
        let site = match chosen.situation.find_source_files(member) {
            Some(SourceFiles::OnHost(site)) => site,
            Some(files @ SourceFiles::Fetched(fetched)) => {
                ranked.push(((member, files), fetched.end));
                continue;
            }
            None => continue,
        };
        let (name, dir) = (member.label(), site.data_dir.display());
        // Only a drill of readiness has no copies. A host that did not answer has been refused.
        let end =
            chosen.situation.copies.get(&member.name).map_or(Some(Position::default()), |copy| copy.position);
        let has_files = matches!(site.disk.known(), Some(Some(_)))
            && site.vault.database_bytes.is_some()
            && site.raft.log_store().is_some();
        let unread = match &site.raft.landmarks {
            Some(Err(UnusableData::Damaged(why))) => {
                return Err(chosen.situation.refuse_damaged_survivor(member, site, &why.to_string()));
            }
            Some(Err(UnusableData::Unread(why))) => Some(why.to_string()),
            Some(Ok(_)) | None => None,
        };
        let Some(end) = end.filter(|_| has_files && unread.is_none()) else {
            return Err(Refusal::new(
                RefusalRule::Undecided,
                format!(
                    "the data of {name} in {dir} cannot be read: {}",
                    site.disk
                        .reason()
                        .map(Reason::as_str)
                        .or(unread.as_deref())
                        .unwrap_or("a file is missing or damaged")
                ),
                advice!(
                    "`quorate inspect` on {host} shows what that directory has. If it is the wrong one, \
                     correct `data_dir` in the config file.",
                    host = site.describe_shell()
                ),
            ));
        };
        ranked.push(((member, SourceFiles::OnHost(site)), end));
    }
    let best = ranked
        .into_iter()
        .min_by_key(|((member, _), _)| chosen.situation.rank_source(member, chosen.destination));
    best.ok_or_else(|| refuse_undecided("no server that answers has data"))
}

fn choose_for_backup<'a>(
    chosen: &ReseedChoice<'a>,
    places: &[Place<'a>],
    data: &VaultData,
) -> Result<(Source<'a>, Position), Refusal> {
    let end = Position { term: data.term, index: data.index };
    for (member, site) in places {
        check_seal(chosen, (member, site), data)?;
    }
    let (member, site) = choose_place(places)?;
    Ok(((member, SourceFiles::OnHost(site)), end))
}

fn choose_place<'a>(places: &[Place<'a>]) -> Result<Place<'a>, Refusal> {
    let first = places.iter().min_by_key(|place| find_address(**place).is_none());
    first.copied().ok_or_else(|| refuse_undecided("no host of a server is known"))
}

/// A server with another seal than its data does not start, or begins to migrate it.
fn check_seal(chosen: &ReseedChoice<'_>, (member, site): Place<'_>, data: &VaultData) -> Result<(), Refusal> {
    let configured = site.vault.setup.as_ref().map(|setup| setup.seal.as_deref().unwrap_or("shamir"));
    let reported = || Some(chosen.situation.facts.native.vault()?.find_answer(member)?.seal.kind.as_str());
    let stored = data.seal.as_ref().map(|seal| seal.kind.as_str()).filter(|kind| *kind != "multiseal");
    match configured.or_else(reported).zip(stored) {
        Some((own, stored)) if own != stored => Err(Refusal::new(
            RefusalRule::UnfitSnapshot,
            format!("the backup has a {stored} seal, and {} a {own} seal", member.label()),
            "Give each server the `seal` block that the cluster had at the time of the backup; Shamir has none.",
        )),
        _ => Ok(()),
    }
}

fn find_address((member, site): Place<'_>) -> Option<String> {
    site.vault
        .setup
        .as_ref()
        .and_then(|setup| setup.cluster_address.clone())
        .or_else(|| member.peer_urls.first().cloned())
}

/// The address that the backup has on the same host, else Vault's default. A pod has several names that begin alike.
fn assume_address(member: &Member, backup: Option<&VaultData>) -> Option<String> {
    let api = Address::parse(&member.client_url(), false, 8200).ok()?;
    let is_here = |text: &str| {
        Address::parse(text, true, 8201)
            .is_ok_and(|at| format!("{}.", api.host).starts_with(&format!("{}.", at.host)))
    };
    let stored = backup.into_iter().flat_map(|data| &data.servers).filter(|server| is_here(&server.address));
    match stored.min_by_key(|server| server.id != member.id) {
        Some(server) => Some(server.address.clone()),
        None => Some(Address { port: api.port.checked_add(1)?, ..api }.authority()),
    }
}
