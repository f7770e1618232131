//! Places at which a new member would harm another one, or could not join.

use super::{Joining, Machine};
use crate::backend::zookeeper::server_line::ServerLine;
use crate::facts::{Member, Observed, Reason, StartMounts};
use crate::maintain::Upkeep;
use crate::plan::Ownership;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::profile::{JoinMethod, LogFormat};
use crate::site::ServerConfig;
use crate::site::Site;
use crate::site::declarations::{check_data_dir, check_service, check_service_is_own};
use crate::site::startable::{check_joins_when_empty, check_mount_owners, check_startable};

impl Machine {
    /// Why nothing can be done there, as a phrase; `None` if its host and its service have answered.
    pub fn find_silence(&self) -> Option<&str> {
        self.site.running.reason().map(Reason::as_str)
    }

    /// The number of the ZooKeeper server that its own member list has at this address.
    pub fn find_server_id(&self, quorum_address: &str) -> Option<String> {
        let list = self.site.zookeeper.config.known()?.read_member_list()?;
        list.servers.into_iter().find(|(_, server)| server.quorum == quorum_address).map(|(id, _)| id)
    }
}

fn refuse(why: String, instead: impl Into<crate::advice::Advice>) -> Result<(), Refusal> {
    Err(Refusal::new(RefusalRule::NoSite, why, instead))
}

impl Joining<'_> {
    /// Whom its files have to belong to.
    pub(super) fn owner(&self) -> Option<Ownership> {
        self.machine.site.owner().or_else(|| self.model?.owner())
    }

    /// Whether the place is that of the member that is replaced.
    pub(super) fn has_old_data(&self) -> bool {
        self.old.is_some_and(|old| old.name == self.name || Some(&old.id) == self.machine.identity.as_ref())
    }

    pub(super) fn find_endpoint(&self, upkeep: &Upkeep<'_>) -> Option<String> {
        let declared = upkeep.target.members.get(self.name).and_then(|member| member.endpoint.clone());
        declared.or_else(|| self.old.filter(|old| old.name == self.name)?.endpoint.clone())
    }

    pub(super) fn check(&self, upkeep: &Upkeep<'_>) -> Result<(), Refusal> {
        let site = &self.machine.site;
        let new = Member { name: self.name.to_owned(), ..Member::default() };
        let here = self.old.filter(|old| old.name == self.name).unwrap_or(&new);
        self.check_configured_id(&upkeep.facts.common)?;
        let places = self.old.zip(self.old_machine).into_iter().chain([(here, self.machine)]);
        for (member, machine) in places {
            check_service(member, &machine.site)?;
            check_data_dir(member, &machine.site)?;
            self.check_data_is_free(upkeep, machine)?;
            check_service_is_own(upkeep.target, member, &machine.site)?;
        }
        if let Observed::Unknown(why) = &site.disk {
            let why = format!("the data directory of {} cannot be read: {why}", self.name);
            return refuse(
                why,
                "Solve this problem, or correct `data_dir` of that member in the config file.",
            );
        }
        if let StartMounts::Unread { why } = &site.start.mounts {
            let why = format!("it is not known whether the disk of {} is mounted: {why}", self.name);
            return refuse(
                why,
                "Solve this problem, or add `sudo = true` to `host` of that member in the config file.",
            );
        }
        if let Some(address) = self.machine.open_port.as_ref().filter(|_| !self.has_old_data()) {
            let why = format!("a server already runs on {} and listens at {address}", site.host);
            return refuse(
                why,
                format!(
                    "If no client needs it, stop it: `{}` on {}.",
                    site.service.stop_command(),
                    site.describe_shell()
                ),
            );
        }
        self.check_log_is_known(site)?;
        match site.backend.profile().members.joining {
            JoinMethod::ByRequest if self.find_endpoint(upkeep).is_none() => {
                refuse(
                    format!("the address of the API of {} is not known", self.name),
                    "Add `endpoint` of that member to the config file.",
                )?;
            }
            JoinMethod::AsLearner => {}
            JoinMethod::ByRequest => check_joins_when_empty([(&new, site)])?,
            JoinMethod::ByNumber => self.check_zookeeper(upkeep, site)?,
            JoinMethod::ByGossip => self.check_consul(upkeep, site, &new)?,
        }
        check_startable([(&new, site)], &upkeep.facts.common)?;
        check_mount_owners([(&new, site)], self.model.unwrap_or(site))
    }

    /// With a wrong `host`, another member would be stopped and emptied.
    fn check_data_is_free(&self, upkeep: &Upkeep<'_>, machine: &Machine) -> Result<(), Refusal> {
        let owner = machine.identity.as_ref().and_then(|id| upkeep.facts.common.find_member(id));
        match owner.filter(|owner| self.old.is_none_or(|old| old.id != owner.id)) {
            Some(owner) => refuse(
                format!(
                    "the data in {} on {} belongs to {}",
                    machine.site.data_dir.display(),
                    machine.site.host,
                    owner.label()
                ),
                "Correct `host` and `data_dir` of these members in the config file.",
            ),
            None => Ok(()),
        }
    }

    /// With its old log, the server would start as the old member, or not at all.
    fn check_log_is_known(&self, site: &Site) -> Result<(), Refusal> {
        let Some(why) = site.wal_unknown.as_ref().filter(|_| site.backend.profile().files.has_log_dir) else {
            return Ok(());
        };
        let has_database = matches!(site.disk.known(), Some(Some(disk)) if disk.db_bytes > 0);
        let sign = match self.model.and_then(|model| model.wal_dir.as_ref()) {
            Some(log) => format!("another member has its log in {}", log.display()),
            None if site.backend.profile().files.log == LogFormat::Wal
                && has_database
                && !site.wal_is_there =>
            {
                "its data directory has a database and no log".to_owned()
            }
            None => return Ok(()),
        };
        let inside = if site.backend.profile().files.log == LogFormat::Wal {
            site.dirs().log_dir()
        } else {
            site.data_dir.clone()
        };
        refuse(
            format!("{sign}, and it is not known where {} has its own: {why}", self.name),
            format!(
                "Set `wal_dir` of that member in the config file; if it has no directory for its log, to {}.",
                inside.display()
            ),
        )
    }

    fn check_zookeeper(&self, upkeep: &Upkeep<'_>, site: &Site) -> Result<(), Refusal> {
        let name = self.name;
        let id = self.server_id.unwrap_or_default();
        if let Some(found) = self.machine.identity.as_ref().filter(|found| *found != id) {
            let file = site.data_dir.join("myid");
            return refuse(
                format!("{name} is server.{id}, but its myid has {found}"),
                format!("Correct {} on {}.", file.display(), site.host),
            );
        }
        // With another list, such as none in the zoo.cfg of a new package, the server serves an empty tree by itself.
        let Some(config) = site.zookeeper.config.known() else { return Ok(()) };
        let listed = config.read_member_list().unwrap_or_default().servers;
        let voters = upkeep.facts.common.voters();
        if listed.contains_key(id)
            && voters.filter(|voter| voter.id != id).all(|voter| listed.contains_key(&voter.id))
        {
            let others =
                listed.keys().filter(|other| *other != id).filter_map(|other| config.parse_line(other));
            let is_new_number = self.old.is_none_or(|old| old.id != id);
            if !is_new_number {
                return Ok(());
            }
            let ports = self.check_ports(config, &others.collect::<Vec<_>>());
            return Refusal::join([ports, self.check_may_observe(upkeep, config)]);
        }
        refuse(
            format!(
                "the member list of {name} lacks its own line, or that of a voter: it could serve apart from them"
            ),
            format!(
                "Write the `server.N` lines of the ensemble, and its own, to the `dynamicConfigFile` of {} on {}, or to that file itself if it names none.",
                config.path.display(),
                site.host
            ),
        )
    }

    /// A new number joins as an observer. With a list of one voter and an observer, its election thread dies
    /// (`QuorumPeerConfig.parseDynamicConfig`).
    fn check_may_observe(&self, upkeep: &Upkeep<'_>, config: &ServerConfig) -> Result<(), Refusal> {
        let staying =
            upkeep.facts.common.voters().filter(|voter| self.old.is_none_or(|old| old.id != voter.id));
        if staying.count() > 1
            || config.find_property("zookeeper.standaloneEnabled").as_deref() == Some("false")
        {
            return Ok(());
        }
        refuse(
            format!(
                "{} cannot join a single voter while `standaloneEnabled` is true, which is the default",
                self.name
            ),
            format!(
                "Set `standaloneEnabled=false` in {} on {}.",
                config.path.display(),
                self.machine.site.host
            ),
        )
    }

    /// A new number gets the kinds of ports that most servers have, whatever its own line has.
    fn check_ports(&self, config: &ServerConfig, others: &[ServerLine]) -> Result<(), Refusal> {
        let own = self.server_id.and_then(|id| config.parse_line(id));
        let Some((own, usual)) = own.zip(ServerLine::find_usual(others.iter())) else { return Ok(()) };
        let effect = match (own.list_port_kinds(), usual.list_port_kinds()) {
            ([true, _], [false, _]) | ([_, true], [_, false]) => "close a client port",
            ([false, true], [true, _]) => "open a client port without TLS",
            _ => return Ok(()),
        };
        refuse(
            format!("{} would {effect}: a new server gets the ports of most others", self.name),
            format!(
                "Give its line the ports of the others in the list of {} on {}. Change them afterwards with `reconfig -add` of zkCli.sh.",
                config.path.display(),
                self.machine.site.host
            ),
        )
    }

    fn check_consul(&self, upkeep: &Upkeep<'_>, site: &Site, new: &Member) -> Result<(), Refusal> {
        let natives = upkeep.facts.native.consul().into_iter().flat_map(|consul| &consul.members);
        let mut gossip = natives.filter_map(|native| native.gossip.known()).flatten();
        let was_alone = gossip.any(|server| server.name == self.name && server.bootstrap);
        if site.bootstraps_alone().unwrap_or(was_alone) {
            return Err(site.refuse_bootstrap(self.name));
        }
        self.model.map_or(Ok(()), |model| crate::site::joining::check_can_join(new, site, model))
    }
}
