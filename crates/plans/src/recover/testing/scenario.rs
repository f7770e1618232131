//! Stuck clusters of each system, made from a seed: what the planner sees, and what the model has.

use super::{SampleLayout, sample_situation};
use crate::facts::{
    BackendKind, ConsulFacts, ConsulMember, GossipServer, Member, NativeFacts, Observed, RaftStats,
    VaultFacts, ZookeeperEpochFiles, ZookeeperFiles, ZookeeperReplay,
};
use crate::hazard::HazardName;
use crate::plan::dice::Dice;
use crate::plan::model::replication::{Entry, Replica, ZOO_CFG};
use crate::plan::model::{ModelState, OLD_CLUSTER};
use crate::plan::{Ownership, Plan, SeenCopy};
use crate::recover::situation::Situation;
use crate::site::{ServerConfig, Site};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The term of writes that the lost servers made among themselves, after many elections.
const LATE_TERM: u64 = 22;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::recover) enum Fate {
    Survives,
    /// Its host is known, and its disk is missing.
    LostDisk,
    /// Its host is known, and it does not start.
    Stopped,
    /// The member's host is not known.
    LeftOut,
}

#[derive(Debug, Clone)]
pub(in crate::recover) struct ModelMember {
    pub(in crate::recover) fate: Fate,
    /// Its data directory, which names its server on the model.
    pub(in crate::recover) dir: PathBuf,
    /// The path of the member's replica.
    pub(in crate::recover) path: PathBuf,
    pub(in crate::recover) disk: Replica,
}

pub(in crate::recover) struct Scenario {
    pub(in crate::recover) plan: Plan,
    pub(in crate::recover) state: ModelState,
    /// The first one has the newest data of those that survive.
    pub(in crate::recover) members: Vec<ModelMember>,
    /// Acknowledged writes that the plan promises to keep.
    pub(in crate::recover) promised: BTreeSet<u32>,
}

pub(in crate::recover) fn build_scenario(backend: BackendKind, dice: &mut Dice) -> Scenario {
    let part = Path::new(match backend {
        BackendKind::Etcd => "member",
        BackendKind::Zookeeper => "version-2",
        BackendKind::Consul | BackendKind::Vault => "raft",
    });
    let members = choose_members(backend, part, dice);
    let mut situation = build_situation(backend, part, &members);
    let has_one_survivor = members[1].fate != Fate::Survives;
    situation.alone = backend != BackendKind::Etcd && has_one_survivor && dice.one_in(5);
    situation.consul.restart_survivor =
        (backend == BackendKind::Consul && !situation.alone).then(|| dice.one_in(2));
    let planned = crate::recover::planner::build_plan(&situation);
    let planned =
        planned.map(|plan| plan.accept_hazards(&[HazardName::RepeatedTokens, HazardName::NewerDisk]));
    let mut state = SampleLayout::Whole.stuck_cluster();
    (state.backend, state.voters, state.part) = (backend, members.len(), part.to_owned());
    state.paths = [(ZOO_CFG.into(), OLD_CLUSTER.to_owned())].into();
    for member in members.iter().filter(|member| member.fate != Fate::LostDisk) {
        state.paths.insert(member.path.clone(), OLD_CLUSTER.to_owned());
        state.replicas.insert(member.path.clone(), member.disk.clone());
        state.paths.extend(
            backend.profile().files.database.map(|name| (member.dir.join(name), OLD_CLUSTER.to_owned())),
        );
    }
    state.running =
        members.iter().filter(|one| one.fate == Fate::Survives).map(|one| one.dir.clone()).collect();
    let count_holders =
        |write: u32| members.iter().filter(|one| one.disk.writes().any(|own| own == write)).count();
    let promised =
        members[0].disk.writes().filter(|write| count_holders(*write) > members.len() / 2).collect();
    Scenario { plan: planned.expect("a plan"), state, members, promised }
}

/// Every disk has a beginning of the same log.
fn choose_members(backend: BackendKind, part: &Path, dice: &mut Dice) -> Vec<ModelMember> {
    let voters = if dice.one_in(3) { 5 } else { 3 };
    let mut fates = vec![Fate::Survives];
    fates.extend((1..voters).map(|_| if dice.one_in(2) { Fate::LostDisk } else { Fate::Stopped }));
    if voters == 5 && backend != BackendKind::Etcd && dice.one_in(2) {
        fates[1] = Fate::Survives;
    }
    if dice.one_in(2) {
        fates[voters - 1] = Fate::LeftOut;
    }
    let lost_term = if dice.one_in(2) { LATE_TERM } else { 2 };
    let log: Vec<Entry> =
        (0..8).map(|at| Entry { term: if at < 6 { 2 } else { lost_term }, write: Some(at) }).collect();
    let newest = 3 + dice.below(4);
    let members = fates.into_iter().enumerate().map(|(at, fate)| {
        let (length, term) = match fate {
            Fate::Survives if at == 0 => (newest, 2),
            Fate::Survives => (newest - 1, 2),
            Fate::LostDisk | Fate::Stopped | Fate::LeftOut => (2 + dice.below(7), lost_term),
        };
        let dir = PathBuf::from(format!("/data/n{}", at + 1));
        let disk = Replica { log: log[..length].to_vec(), term, is_old: true, ..Replica::default() };
        ModelMember { fate, path: dir.join(part), dir, disk }
    });
    members.collect()
}

fn build_situation(backend: BackendKind, part: &Path, members: &[ModelMember]) -> Situation {
    let sample = sample_situation();
    let mut situation = Situation { sites: Default::default(), ..sample.clone() };
    situation.facts.common.backend = backend;
    situation.facts.common.members.clear();
    for (number, one) in (1..).zip(members) {
        let name = format!("n{number}");
        let like = if one.fate == Fate::Survives { "n1" } else { "n2" };
        let template =
            sample.facts.common.members.iter().find(|member| member.name == like).expect("a member");
        situation.facts.common.members.push(Member {
            id: match backend {
                BackendKind::Consul => format!("{number:08}-0000-0000-0000-000000000000"),
                BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault => number.to_string(),
            },
            name: name.clone(),
            client_urls: vec![format!("http://{name}:2379")],
            peer_urls: super::list_peer_urls(backend, &name),
            endpoint: Some(format!("http://{name}:2379")),
            ..template.clone()
        });
        if one.fate != Fate::Survives {
            situation.assumed_dead.push(name.clone());
        }
        if one.fate != Fate::LeftOut {
            let site = build_site(Site { backend, part: part.to_owned(), ..sample.sites[like].clone() }, one);
            let position =
                Some(if one.fate == Fate::LostDisk { Default::default() } else { one.disk.position() });
            let copy = SeenCopy { member: name.clone(), at: site.copy_dirs(), position, stamp: "any".into() };
            situation.copies.insert(name.clone(), copy);
            situation.sites.insert(name, site);
        }
    }
    match backend {
        BackendKind::Etcd => {}
        BackendKind::Zookeeper => add_zookeeper_files(&mut situation, members),
        BackendKind::Consul => add_consul_facts(&mut situation, members),
        BackendKind::Vault => {
            situation.facts.native = NativeFacts::Vault(VaultFacts { has_token: true, ..Default::default() })
        }
    }
    situation
}

fn build_site(mut site: Site, member: &ModelMember) -> Site {
    site.data_dir.clone_from(&member.dir);
    site.service.trace.path.clone_from(&member.dir);
    site.raft.files = vec!["raft.db".into(), "peers.info".into()];
    site.vault.database_bytes = (member.fate != Fate::LostDisk).then_some(1 << 20);
    if member.fate == Fate::LostDisk {
        site.disk = Observed::Known(None);
    }
    site
}

fn add_zookeeper_files(situation: &mut Situation, members: &[ModelMember]) {
    for (number, one) in (1..).zip(members).filter(|(_, one)| one.fate == Fate::Survives) {
        let epoch = Some(one.disk.term);
        let files = ZookeeperFiles {
            epochs: Some(ZookeeperEpochFiles { accepted: epoch, current: epoch, ..Default::default() }),
            start: Some(ZookeeperReplay {
                last_zxid: format!("{:#x}", one.disk.position().to_zxid()),
                ..Default::default()
            }),
            ..ZookeeperFiles::default()
        };
        situation.zookeeper.server_files.insert(format!("n{number}"), Observed::Known(Box::new(files)));
    }
    let owner = Ownership { uid: 0, gid: 0, mode: 0o755 };
    situation.sites.get_mut("n1").expect("a site").zookeeper.config = Observed::Known(ServerConfig {
        is_replaceable: true,
        path: ZOO_CFG.into(),
        text: (1..=members.len()).map(|number| format!("server.{number}=n{number}:1:2\n")).collect(),
        dynamic: None,
        properties: Default::default(),
        dir_owner: owner,
        has_next: false,
        sasl: None,
        owner,
    });
}

fn add_consul_facts(situation: &mut Situation, members: &[ModelMember]) {
    let listed = &situation.facts.common.members;
    let gossip = listed.iter().map(|member| GossipServer {
        id: member.id.clone(),
        name: member.name.clone(),
        gossip_address: format!("{}:8301", member.name),
        ..GossipServer::default()
    });
    let gossip: Vec<GossipServer> = gossip.collect();
    let survivors =
        listed.iter().zip(members).filter(|(_, one)| one.fate == Fate::Survives).map(|(member, one)| {
            let end = one.disk.position();
            let raft = RaftStats {
                term: one.disk.term,
                last_log_term: end.term,
                last_log_index: end.index,
                ..Default::default()
            };
            ConsulMember {
                id: member.id.clone(),
                raft: Observed::Known(raft),
                gossip: Observed::Known(gossip.clone()),
                ..ConsulMember::default()
            }
        });
    situation.facts.native =
        NativeFacts::Consul(ConsulFacts { members: survivors.collect(), ..ConsulFacts::default() });
}
