//! Changes of the members, and the work on the machine of a new one.

mod guards;
mod hazards;
mod identity;
mod removal;

pub use hazards::find_list_hazard;
pub use removal::{RemovedServer, RemovedServerError, find_removed_server};

use super::Upkeep;
use crate::facts::Member;
use crate::membership::MembershipChange;
use crate::plan::StopMember;
use crate::plan::refusal::Refusal;
use crate::plan::{
    AnyCondition, AwaitMember, AwaitUnseal, ChangeMembers, ChangesAllowed, CopyKind, CopyStanding,
    DirectoryOf, JoinGossip, LOCAL_HOST, MemberOutcome, MemberRef, MembersChanged, Phase, Plan, PlannedCopy,
    PromoteJoiner, Purpose, SeedJoiner, SeedMember, StepList, Undo, WriteFile,
};
use crate::profile::JoinMethod;
use crate::site::Site;
use crate::site::container_hold::PlannedHold;
use crate::site::planned_rename::PlannedRename;
use crate::site::startable::{find_unproven_join, find_unread_lists};
use crate::site::steps::path_exists;

/// Seconds until a service manager reports a server that it has started.
const START_TIMEOUT_S: u32 = 30;

/// A place, and what is there.
#[derive(Debug, Clone)]
pub struct Machine {
    pub site: Site,
    /// The id of the member that its data is of.
    pub identity: Option<String>,
    /// An address of the new member at which its running server accepts connections.
    pub open_port: Option<String>,
}

/// A new member whose machine is known.
pub struct Joining<'a> {
    /// The member's name in the config file.
    pub name: &'a str,
    /// For ZooKeeper, its number.
    pub server_id: Option<&'a str>,
    pub peer_urls: &'a [String],
    pub machine: &'a Machine,
    /// The member that it replaces.
    pub old: Option<&'a Member>,
    /// The place of that one, if it is another.
    pub old_machine: Option<&'a Machine>,
    /// The place of a member that serves: new files get the same owner.
    pub model: Option<&'a Site>,
    /// The planned hold, if the member runs in a pod or a container.
    pub hold: Option<&'a PlannedHold>,
}

/// Changes the member list, and then stops the server of a removed member. Each change has its words.
pub fn plan_list_changes(
    upkeep: &Upkeep<'_>,
    changes: &[(MembershipChange, String)],
    removed: Option<&RemovedServer>,
) -> Plan {
    let mut steps = StepList::default();
    (0..changes.len()).for_each(|at| change_members(&mut steps, &changes[at..]));
    if let Some(removed) = removed {
        removed.add_steps(&mut steps);
    }
    upkeep.new_plan(Purpose::Members, steps, |_| MemberOutcome::Unchanged).with_hash()
}

/// Adds the first of the changes.
fn change_members(steps: &mut StepList, changes: &[(MembershipChange, String)]) {
    let [(change, what), later @ ..] = changes else { return };
    let later = later.iter().map(|(change, _)| change.clone()).collect();
    let is_made = |is_made: bool| AnyCondition::from(MembersChanged { change: change.clone(), is_made });
    let slug = match change {
        MembershipChange::Add { .. } => "add",
        MembershipChange::Remove { .. } => "remove",
        MembershipChange::Promote { .. } => "promote",
        MembershipChange::MoveLeader { .. } => "lead",
        MembershipChange::Update { .. } => "update",
    };
    steps.add(slug, Phase::Rejoin, LOCAL_HOST, ChangeMembers { change: change.clone(), later }, |step| {
        step.what.clone_from(what);
        step.why = "The quorum and the checks are looked at again right before it.".into();
        step.effect = vec![is_made(true)];
        if !matches!(change, MembershipChange::MoveLeader { .. }) {
            step.undo = Undo::Impossible("the member list is changed".into());
            step.undo_pre = vec![is_made(false)];
        }
    });
}

/// `changes` has no addition for a server that adds itself, and is empty for a ZooKeeper server that keeps its line.
pub fn plan_joining(
    upkeep: &Upkeep<'_>,
    changes: &[(MembershipChange, String)],
    joining: &Joining<'_>,
) -> Result<Plan, Refusal> {
    crate::distribution::check_joining(upkeep.target, upkeep.facts)?;
    joining.check(upkeep)?;
    let mut list = JoinSteps { upkeep, joining, changes, steps: StepList::default() };
    let is_addition =
        |(change, _): &(MembershipChange, String)| matches!(change, MembershipChange::Add { .. });
    let removals = changes.iter().position(is_addition).unwrap_or(changes.len());
    // A member that serves may be needed to agree to its own removal. One of Consul would join again by itself.
    let stops_first = match upkeep.target.backend.profile().members.joining {
        JoinMethod::AsLearner | JoinMethod::ByNumber | JoinMethod::ByRequest => {
            removals == 0 || joining.old.is_none_or(|old| !old.reachable)
        }
        JoinMethod::ByGossip => true,
    };
    if let Some(hold) = joining.hold {
        let pre = list.still_allowed();
        hold.add_hold(&mut list.steps, pre);
    }
    if stops_first {
        list.hold_servers(list.still_allowed());
    }
    (0..removals).for_each(|at| change_members(&mut list.steps, &changes[at..]));
    if !stops_first {
        list.hold_servers(Vec::new());
    }
    list.set_old_data_aside();
    change_members(&mut list.steps, &changes[removals..]);
    list.prepare_server();
    list.start_server();
    list.steps.enable_server(joining.name, &joining.machine.site, Phase::Finish);
    // The new member may use the same unit, with another data directory.
    let is_own_service = |old: &&Machine| {
        old.site.host != joining.machine.site.host
            || old.site.service.manager != joining.machine.site.service.manager
    };
    if let Some((old, machine)) = joining.old.zip(joining.old_machine.filter(is_own_service)) {
        list.steps.retire_server(&old.label(), &machine.site);
    }
    let boot_note = joining.machine.site.advise_on_boot(joining.name);
    let is_old = |member: &Member| joining.old.is_some_and(|old| old.id == member.id);
    let outcome =
        |member: &Member| if is_old(member) { MemberOutcome::Rejoins } else { MemberOutcome::Unchanged };
    let place = (joining.name, &joining.machine.site);
    let is_new = |name: &str| upkeep.facts.common.members.iter().all(|member| member.name != name);
    let unproven_join =
        find_unproven_join([place], upkeep.facts, None).or(find_unread_lists([place], is_new));
    let lost_writes = hazards::judge_old_data(joining.name, &joining.machine.site.start);
    let open_hazards =
        joining.find_unproven_id(upkeep.facts).into_iter().chain(unproven_join).chain(lost_writes).collect();
    let copies = joining.find_other_data().into_iter().collect();
    let plan = Plan { open_hazards, copies, ..upkeep.new_plan(Purpose::Members, list.steps, outcome) };
    if joining.hold.is_some() {
        let mut notes =
            vec!["Nothing is deleted. Do not upgrade or scale the cluster until the run ends.".to_owned()];
        notes.extend(boot_note);
        return Ok(Plan { notes, ..plan }.with_hash());
    }
    let mut notes = vec!["Nothing is deleted, and no file of the service is edited.".to_owned()];
    notes.extend(boot_note);
    let site = &joining.machine.site;
    if joining.has_old_data() && matches!(site.disk.known(), Some(None)) {
        notes.push(format!(
            "There is no old data in {}. If its server has another directory, correct `data_dir` first.",
            site.data_dir.display()
        ));
    }
    Ok(Plan { notes, ..plan }.with_hash())
}

impl Joining<'_> {
    /// The data that is set aside, unless it is what the replaced member had in this cluster. `recover clean` asks about it.
    fn find_other_data(&self) -> Option<PlannedCopy> {
        let Machine { site, identity, .. } = self.machine;
        let is_own = self.old.is_some_and(|old| {
            old.started
                && identity.as_ref().is_none_or(|id| *id == old.id)
                && site.start.later_histories.is_empty()
        });
        (!is_own && site.start.has_data.known() == Some(&true)).then(|| PlannedCopy {
            name: self.name.to_owned(),
            kind: CopyKind::Disk,
            end: None,
            standing: CopyStanding::Unknown,
        })
    }
}

struct JoinSteps<'a> {
    upkeep: &'a Upkeep<'a>,
    joining: &'a Joining<'a>,
    changes: &'a [(MembershipChange, String)],
    steps: StepList,
}

impl<'a> JoinSteps<'a> {
    fn site(&self) -> &'a Site {
        &self.joining.machine.site
    }

    /// What the old data is called after. With this end, no recovery takes it for that of an unfinished one.
    fn aside_name(&self) -> String {
        format!("{}.old", self.upkeep.run_id)
    }

    fn still_allowed(&self) -> Vec<AnyCondition> {
        let old = self.joining.old;
        let mut changes: Vec<MembershipChange> =
            self.changes.iter().map(|(change, _)| change.clone()).collect();
        // To empty a member is as much as to remove it.
        changes.extend(
            old.filter(|_| changes.is_empty()).map(|old| MembershipChange::Remove { id: old.id.clone() }),
        );
        let is_dead = old.is_some_and(|old| !old.reachable);
        vec![ChangesAllowed { changes, stopped: old.map(MemberRef::from), is_dead }.into()]
    }

    fn hold_servers(&mut self, pre: Vec<AnyCondition>) {
        let joining = self.joining;
        let old = joining.old.map(MemberRef::from);
        let new = MemberRef {
            id: String::new(),
            name: joining.name.to_owned(),
            endpoint: String::new(),
            voter: false,
        };
        let here =
            old.clone().filter(|_| joining.old_machine.is_none() && joining.has_old_data()).unwrap_or(new);
        for (member, machine) in old.into_iter().zip(joining.old_machine).chain([(here, joining.machine)]) {
            let site = &machine.site;
            self.steps.hold_server(&member.name.clone(), site, None, |step| {
                step.action =
                    StopMember { member, finished: Vec::new(), stop: site.stop_service(None) }.into();
                step.why = "It must not start with old data, or with none.".into();
                step.pre.clone_from(&pre);
            });
        }
    }

    fn set_old_data_aside(&mut self) {
        let site = self.site();
        let run = self.aside_name();
        let log = site.wal_dir.clone().unwrap_or_default();
        // An emptied voter that keeps its place must find all data with the others.
        let pre = if self.changes.is_empty() { self.still_allowed() } else { Vec::new() };
        let (database, database_aside) = site.set_database_aside(&run).unzip();
        let (last_seen, last_seen_aside) = site.set_last_seen_aside(&run).unzip();
        for (slug, from, change) in [
            ("aside-log", log, site.set_log_aside(&run)),
            ("aside-data", site.data_part(), site.set_data_aside(&run)),
            ("aside-database", database.unwrap_or_default(), database_aside),
            ("aside-last-seen", last_seen.unwrap_or_default(), last_seen_aside),
        ] {
            let Some(change) = change else { continue };
            let what = format!("Rename {} to {}", from.display(), change.to.display());
            self.rename(slug, what, change, pre.clone());
        }
    }

    fn rename(&mut self, slug: &str, what: String, change: PlannedRename, pre: Vec<AnyCondition>) {
        let site = self.site();
        self.steps.add(slug, Phase::Swap, &site.host, change.action, |step| {
            step.what = what;
            step.why = "The new member starts without data. Nothing is deleted.".into();
            step.pre = [pre, site.unused_conditions(), change.pre].concat();
            step.effect = change.effect;
            step.undo = change.undo;
        });
    }

    fn prepare_server(&mut self) {
        match self.upkeep.target.backend.profile().members.joining {
            JoinMethod::AsLearner => self.seed_member(),
            JoinMethod::ByNumber => self.write_server_id(),
            JoinMethod::ByGossip | JoinMethod::ByRequest => {}
        }
    }

    fn seed_member(&mut self) {
        let Joining { name, peer_urls, old, .. } = *self.joining;
        let site = self.site();
        let common = &self.upkeep.facts.common;
        let run = self.aside_name();
        let cluster_id = common.cluster_ids.first().cloned().unwrap_or_default();
        let others = common.members.iter().filter(|member| old.is_none_or(|old| old.id != member.id));
        let all =
            others.map(|member| (member.name.as_str(), &member.peer_urls[..])).chain([(name, peer_urls)]);
        let all = all.flat_map(|(name, urls)| urls.iter().map(move |url| format!("{name}={url}")));
        let joiner = SeedJoiner {
            host: site.host.clone(),
            through: String::new(),
            cluster_id: cluster_id.clone(),
            name: name.to_owned(),
            peer_url: peer_urls.first().cloned().unwrap_or_default(),
            initial_cluster: all.collect::<Vec<_>>().join(","),
            dir: site.data_part(),
            part: site.part.clone(),
            wal_dir: site.wal_dir.clone(),
            new_log: site.new_log(&run),
            owner: self.joining.owner(),
        };
        let seeded = DirectoryOf {
            host: site.host.clone(),
            at: vec![site.data_part()],
            wal_at: vec![site.new_log(&run).unwrap_or_else(|| site.dirs().log_dir())],
            cluster_id: cluster_id.clone(),
            member_id: None,
        };
        self.steps.add(
            &format!("prepare-{name}"),
            Phase::Rejoin,
            &site.host,
            SeedMember { joiner },
            |step| {
                step.what =
                    format!("Create {} with the identity of the new member", site.data_part().display());
                step.why = "The server then joins this cluster, whatever its --initial-cluster says.".into();
                step.pre = site.unused_conditions();
                step.effect = vec![seeded.into()];
            },
        );
        if let Some(change) = site.put_log_in_place(&run, &cluster_id) {
            self.rename(
                "place-log",
                format!("Move its new log to {}", change.to.display()),
                change,
                Vec::new(),
            );
        }
    }

    /// A container writes its own.
    fn write_server_id(&mut self) {
        let site = self.site();
        let Some(id) = self
            .joining
            .server_id
            .filter(|_| self.joining.machine.identity.is_none() && !site.is_container())
        else {
            return;
        };
        let path = site.data_dir.join("myid");
        let owner = self.joining.owner();
        let write = WriteFile {
            host: site.host.clone(),
            path: path.clone(),
            text: format!("{id}\n"),
            mode: 0o644,
            owner,
        };
        self.steps.add(
            &format!("identify-{}", self.joining.name),
            Phase::Rejoin,
            &site.host,
            write,
            |step| {
                step.what = format!("Write {}", path.display());
                step.why = "The server reads its own id from this file.".into();
                step.effect = vec![path_exists(&site.host, &path)];
            },
        );
    }

    fn start_server(&mut self) {
        let Joining { name, peer_urls, old, .. } = *self.joining;
        let site = self.site();
        self.steps.add(&format!("start-{name}"), Phase::Rejoin, &site.host, site.start_service(), |step| {
            step.what = format!("Start {name}");
            step.why = "The leader sends it all data.".into();
            step.effect = vec![site.running_condition()];
            step.settle_s = site.start_limit(START_TIMEOUT_S);
            step.undo = Undo::Impossible("the new member has started".into());
        });
        match self.joining.hold {
            // The release comes before the wait: until the hold ends, another pod that is evicted does not come back.
            Some(hold) => hold.add_release(&mut self.steps),
            None => self.join_gossip(),
        }
        self.await_unseal();
        let started = site.start_service();
        let keeps_line = self.upkeep.target.backend.profile().members.joining == JoinMethod::ByNumber
            && self.changes.is_empty();
        if let Some(old) = old.filter(|_| keeps_line) {
            let wait = AwaitMember { member: old.into(), started };
            return self.steps.add(&format!("wait-{name}"), Phase::Rejoin, &site.host, wait, |step| {
                step.what = format!("Wait until {name} has caught up");
                step.why = "It keeps its line in the member list.".into();
            });
        }
        let promote = PromoteJoiner { name: name.to_owned(), peer_urls: peer_urls.to_vec(), started };
        self.steps.add(&format!("promote-{name}"), Phase::Rejoin, LOCAL_HOST, promote, |step| {
            step.what = format!("Wait until {name} has caught up and has a vote");
            step.why = "With a vote, it counts in the quorum.".into();
        });
    }

    fn await_unseal(&mut self) {
        let Joining { name, old, .. } = *self.joining;
        let starts_sealed = self.upkeep.target.backend.profile().members.starts_sealed;
        let Some(endpoint) = self.joining.find_endpoint(self.upkeep).filter(|_| starts_sealed) else {
            return;
        };
        let others = self
            .upkeep
            .facts
            .common
            .reachable_members()
            .filter(|member| old.is_none_or(|old| old.id != member.id));
        let through = others.filter_map(|member| member.endpoint.clone()).collect();
        let wait = AwaitUnseal { name: name.to_owned(), endpoint, through, address: None, record: None };
        self.steps.add(&format!("unseal-{name}"), Phase::Rejoin, LOCAL_HOST, wait, |step| {
            step.what = format!("Let {name} join, and wait until it is unsealed");
            step.why = "The key holders give their keys to Vault itself, unless it has auto-unseal.".into();
        });
    }

    /// A Consul server without `retry_join` finds no other one.
    fn join_gossip(&mut self) {
        let facts = self.upkeep.facts;
        let Some(consul) = facts.native.consul() else { return };
        let name = self.joining.name;
        let address_of = |member: &Member| {
            let mut servers = consul.members.iter().filter_map(|native| native.gossip.known()).flatten();
            let address = &servers.find(|server| server.id == member.id)?.gossip_address;
            address.contains(':').then(|| address.clone())
        };
        let is_old = |member: &Member| self.joining.old.is_some_and(|old| old.id == member.id);
        let Some(other) = facts.common.reachable_members().find(|member| !is_old(member)) else { return };
        let same_place = self.joining.old.filter(|old| old.name == name).and_then(address_of);
        let own_endpoint = || self.upkeep.target.members.get(name)?.endpoint.clone();
        let pair = other.endpoint.clone().zip(same_place).or_else(|| own_endpoint().zip(address_of(other)));
        let Some((through, address)) = pair else { return };
        self.steps.add(
            &format!("join-{name}"),
            Phase::Rejoin,
            LOCAL_HOST,
            JoinGossip { through, address },
            |step| {
                step.what = format!("Connect {name} and {}", other.label());
                step.why = "Its own settings may name no other server.".into();
            },
        );
    }
}
