//! The member lists of a rebuilt ensemble. Each server has its own, in its `zoo.cfg` or its dynamic file. A list that already
//! describes the destination stays. Any other is set aside, and a static one takes its place. That needs no `reconfig`, and so no
//! super user.

use super::ReseedChoice;
use super::alone::StoppedSurvivor;
use super::listed_ids::is_server_id;
use super::steps::ReseedSteps;
use super::zookeeper::CopiedData;
use super::zookeeper_guards::refuse_unknown_id;
use crate::address::Address;
use crate::advice::Advice;
use crate::backend::zookeeper::server_line::ServerLine;
use crate::facts::Member;
use crate::format::java::properties::{PropertyLine, split_lines};
use crate::format::zookeeper::settings::list_settings;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::run_files::run_path;
use crate::plan::{Phase, WriteFile};
use crate::quote::shell_join;
use crate::recover::destination::{PlaceChange, find_own_line};
use crate::recover::disks::DiskContent;
use crate::recover::situation::Situation;
use crate::site::steps::{path_absent, path_exists};
use crate::site::{ServerConfig, Site};

/// One server of the rebuilt ensemble.
#[derive(Debug, Clone)]
pub(super) struct ListedServer {
    pub(super) name: String,
    pub(super) id: String,
    /// The server's quorum address. `None` if its settings were not read.
    address: Option<String>,
    /// Its `server.N` line, likewise.
    line: Option<String>,
}

impl ServerConfig {
    /// The same settings with these `server.N` lines.
    fn with_servers(&self, lines: &[&str]) -> String {
        let is_alone = lines.len() == 1;
        let is_kept = |line: &PropertyLine<'_>| {
            let of_list = ["server.", "group", "weight", "dynamicConfigFile", "standaloneEnabled"];
            read_key(line).is_none_or(|key| {
                !(of_list.iter().any(|start| key.starts_with(start)) || is_alone && key == "reconfigEnabled")
            })
        };
        let kept: String =
            split_lines(&self.text).filter(is_kept).map(|line| line.to_portable_text() + "\n").collect();
        let reconfig = if is_alone { "reconfigEnabled=true\n" } else { "" };
        format!("{kept}standaloneEnabled=false\n{reconfig}{}\n", lines.join("\n"))
    }

    fn find_line(&self, id: &str) -> Option<String> {
        let list = split_lines(self.dynamic.as_deref().unwrap_or(&self.text));
        Some(list.filter(|line| read_key(line) == Some(format!("server.{id}"))).last()?.to_portable_text())
    }

    pub(crate) fn parse_line(&self, id: &str) -> Option<ServerLine> {
        let list = list_settings(self.dynamic.as_deref().unwrap_or(&self.text));
        list.filter(|(key, _)| *key == format!("server.{id}"))
            .last()
            .map(|(_, line)| ServerLine::parse(&line))
    }

    /// Whether it has each of these servers at its address, and no other voter.
    fn describes(&self, servers: &[ListedServer], own: &str) -> bool {
        let Some(list) = self.read_member_list() else { return false };
        let is_listed = |server: &ListedServer| {
            list.servers.get(&server.id).is_some_and(|line| {
                let is_any = server.id == own
                    && Address::parse(&line.quorum, false, 1).is_ok_and(|at| at.is_unspecified());
                is_any || server.address.as_ref().is_none_or(|address| line.quorum == *address)
            })
        };
        let voters = || list.servers.iter().filter(|(_, line)| !line.observer);
        let present = voters().filter(|(id, _)| servers.iter().any(|server| server.id == **id)).count();
        servers.iter().all(is_listed) && present == voters().count()
    }
}

fn read_key(line: &PropertyLine<'_>) -> Option<String> {
    line.property.as_ref().map(|(key, _)| key.trim().to_owned())
}

/// The servers that start, each with its id. Refuses where a list has to be exchanged and cannot be.
pub(super) fn list_servers(chosen: &ReseedChoice<'_>) -> Result<Vec<ListedServer>, Refusal> {
    let places: Vec<(&Member, &Site)> = chosen
        .alone
        .map(|alone| (alone.member, alone.site))
        .into_iter()
        .chain(chosen.joiners.iter().copied())
        .collect();
    let mut servers = Vec::<ListedServer>::new();
    for (member, site) in &places {
        let server = describe_server(chosen.situation, member, site)?;
        if let Some(other) = servers.iter().find(|other| other.id == server.id) {
            let why = format!("{} and {} are both server {}", other.name, server.name, server.id);
            let instead = format!(
                "Write a number of its own to {} on {}.",
                site.data_dir.join("myid").display(),
                site.host
            );
            return Err(Refusal::new(RefusalRule::CannotStart, why, Advice::by_hand(instead)));
        }
        servers.push(server);
    }
    Refusal::join(places.iter().zip(&servers).map(|((member, site), own)| {
        check_config(chosen, member, site, PlannedServerList { servers: &servers, own_id: &own.id })
    }))?;
    Ok(servers)
}

fn describe_server(situation: &Situation, member: &Member, site: &Site) -> Result<ListedServer, Refusal> {
    let own = find_own_line(site, member);
    let replaced = situation.replacements.iter().find(|one| one.new.name == member.name).map(|one| &one.old);
    let inherited = situation
        .facts
        .common
        .members
        .iter()
        .find(|old| Some(&old.name) == replaced)
        .map(|old| old.id.clone());
    let saved =
        situation.backup_origin.as_ref().and_then(|origin| origin.member_ids.get(&member.name).cloned());
    let named = member.name.strip_prefix("server.").map(str::to_owned);
    let ids = [
        site.identity.known().cloned().flatten(),
        own.as_ref().map(|(id, _)| id.clone()),
        Some(member.id.clone()),
        named,
        inherited,
        saved,
    ];
    let id = ids
        .into_iter()
        .flatten()
        .find(|id| is_server_id(id))
        .ok_or_else(|| refuse_unknown_id(member, site))?;
    let line = match (member.peer_urls.as_slice(), &own) {
        ([quorum, ..], Some((_, line))) if *quorum == line.quorum => {
            site.zookeeper.config.known().and_then(|config| config.find_line(&id))
        }
        ([quorum, election], _) => {
            let is_observer = own.as_ref().map_or(!member.voter, |(_, line)| line.observer);
            let new = ServerLine::new(quorum, election).with_role(is_observer);
            let old = own.as_ref().and_then(|(id, _)| site.zookeeper.config.known()?.parse_line(id));
            let line = match &old {
                Some(old) => keep_listeners(new, old, |host| site.addresses.has_ip(host)),
                None => new,
            };
            Some(line.format(&id))
        }
        _ => site.zookeeper.config.known().and_then(|config| config.find_line(&id)),
    };
    Ok(ListedServer { name: member.name.clone(), id, address: member.peer_urls.first().cloned(), line })
}

/// A server listens for clients as before, except at an address that its host does not have: it could not start with that.
fn keep_listeners(new: ServerLine, old: &ServerLine, has_ip: impl Fn(&str) -> Option<bool>) -> ServerLine {
    new.with_listeners_of(old).with_own_host(|host| match has_ip(host) {
        Some(is_here) => !is_here,
        None => host == old.host(),
    })
}

#[derive(Clone, Copy)]
pub(super) struct PlannedServerList<'a> {
    pub(super) servers: &'a [ListedServer],
    /// The id of the server that gets the list.
    pub(super) own_id: &'a str,
}

/// `None` if the member list in the server's zoo.cfg stays, or was not read.
fn find_stale_config<'a>(
    chosen: &ReseedChoice<'_>,
    site: &'a Site,
    list: PlannedServerList<'_>,
) -> Option<&'a ServerConfig> {
    site.zookeeper
        .config
        .known()
        .filter(|config| chosen.alone.is_some() || !config.describes(list.servers, list.own_id))
}

/// The lines with which this server will start, if the data can have others. Empty if they are not known.
pub(super) fn list_coming_lines(
    chosen: &ReseedChoice<'_>,
    site: &Site,
    list @ PlannedServerList { servers, .. }: PlannedServerList<'_>,
) -> Vec<String> {
    // A backup of this ensemble can be older than a change of its members.
    if servers.is_empty() && chosen.situation.files_backup.is_none() {
        return Vec::new();
    }
    let is_exchanged = !servers.is_empty() && find_stale_config(chosen, site, list).is_some();
    match site.zookeeper.config.known().filter(|_| !is_exchanged) {
        Some(config) => {
            let ids = config.read_member_list().map(|list| list.servers).unwrap_or_default().into_keys();
            ids.filter_map(|id| config.find_line(&id)).collect()
        }
        None if servers.is_empty() => {
            chosen.list_all_members().map(format_old_line).collect::<Option<_>>().unwrap_or_default()
        }
        None => servers.iter().map(|server| server.line.clone()).collect::<Option<_>>().unwrap_or_default(),
    }
}

/// With the addresses that the ensemble last reported, or that the config file declares.
fn format_old_line(member: &Member) -> Option<String> {
    let [quorum, election] = member.peer_urls.as_slice() else { return None };
    is_server_id(&member.id)
        .then(|| ServerLine::new(quorum, election).with_role(!member.voter).format(&member.id))
}

fn check_config(
    chosen: &ReseedChoice<'_>,
    member: &Member,
    site: &Site,
    list: PlannedServerList<'_>,
) -> Result<(), Refusal> {
    let name = member.label();
    let refuse = |why: String| {
        let names: Vec<&str> = list.servers.iter().map(|server| server.name.as_str()).collect();
        let instead = format!(
            "Give each of {} a zoo.cfg that lists only these servers, with `standaloneEnabled=false`, and let `service` in the \
             config file be the unit or the pod that names it.",
            names.join(", ")
        );
        Err(Refusal::new(RefusalRule::NoSite, why, Advice::by_hand(instead)))
    };
    if let Some(why) = site.zookeeper.config.reason() {
        let is_old = chosen
            .destination
            .find_place(&member.name)
            .is_some_and(|place| place.change == PlaceChange::None);
        let has_data = chosen.situation.judge_disk(&member.name, site) != DiskContent::Empty;
        // An old list still works if most of its servers are at their places.
        let fits = chosen.alone.is_none()
            && !chosen.destination.is_reshaped()
            && list.servers.len() >= chosen.needed;
        let is_stale = !fits && (has_data || is_old && !chosen.destination.is_reshaped());
        return if is_stale { refuse(format!("the zoo.cfg of {name} is not known: {why}")) } else { Ok(()) };
    }
    let Some(config) = find_stale_config(chosen, site, list) else { return Ok(()) };
    if chosen.common.votes != crate::facts::VoteRule::Majority && chosen.alone.is_some() {
        return refuse(format!("the ensemble of {name} has groups, which one server cannot make"));
    }
    if !config.is_replaceable {
        let path = config.path.display();
        return refuse(format!(
            "{name} runs in a container, and it is not known whether it would read a new {path} after a restart"
        ));
    }
    if let Some(unknown) = list.servers.iter().find(|server| server.line.is_none()) {
        let why = format!(
            "{} needs a new member list, and the peer address of {} is not known",
            name, unknown.name
        );
        let instead =
            format!("Set `peer_url` of {} in the config file, such as \"10.0.0.7:2888:3888\".", unknown.name);
        return Err(Refusal::new(RefusalRule::NoSite, why, Advice::by_hand(instead)));
    }
    // Only a server that may be reconfigured writes its settings.
    if list.servers.len() == 1 { check_writable(config, member, site) } else { Ok(()) }
}

/// Refuses where the server could not write its configuration, which it does when `reconfigEnabled` is set: it would not start.
fn check_writable(config: &ServerConfig, member: &Member, site: &Site) -> Result<(), Refusal> {
    let dir = config.path.parent().unwrap_or(&config.path);
    let owner = config.dir_owner;
    let Some(user) = site.owner().filter(|user| user.uid != 0) else { return Ok(()) };
    let may_write = match () {
        () if owner.uid == user.uid => owner.mode & 0o200 != 0,
        () if owner.gid == user.gid => owner.mode & 0o020 != 0,
        () => owner.mode & 0o002 != 0,
    };
    if may_write {
        return Ok(());
    }
    let own = shell_join(&["chown".into(), user.uid.to_string(), dir.display().to_string()]);
    Err(Refusal::new(
        RefusalRule::CannotStart,
        format!(
            "the server of {} runs as user {}, which cannot write to {}: it stores new members there, and does not start \
             otherwise",
            member.label(),
            user.uid,
            dir.display()
        ),
        Advice::offer("Run ", site.command_on_host(own)).say(". Then make the plan again."),
    ))
}

impl ReseedSteps<'_> {
    pub(super) fn prepare_lone_zookeeper(&mut self, survivor: StoppedSurvivor<'_>, data: &CopiedData<'_>) {
        let StoppedSurvivor { member, site } = survivor;
        self.hold_server(member, site, "It reads its list of members only when it starts.");
        self.set_old_data_aside(member, site);
        self.seed_server(member, site, data);
    }

    pub(super) fn exchange_config(
        &mut self,
        name: &str,
        site: &Site,
        list @ PlannedServerList { servers, .. }: PlannedServerList<'_>,
    ) {
        let Some(config) = find_stale_config(self.chosen, site, list) else { return };
        let lines: Vec<&str> = servers.iter().filter_map(|server| server.line.as_deref()).collect();
        let path = &config.path;
        let aside = site.set_aside(path, run_path(path, &self.chosen.situation.run_id, ""));
        self.change_name(&format!("aside-config-{name}"), site, path, aside);
        let write = WriteFile {
            host: site.host.clone(),
            path: path.clone(),
            text: config.with_servers(&lines),
            mode: config.owner.mode,
            owner: Some(config.owner),
        };
        let given_up = self.given_up_path(path);
        self.steps.add(&format!("configure-{name}"), Phase::Restore, &site.host, write, |step| {
            let names: Vec<&str> = servers.iter().map(|server| server.name.as_str()).collect();
            step.what = format!("Write {} with {} as the members", path.display(), names.join(", "));
            step.why = "With the old list, it would wait for the lost members.".into();
            if let [only] = names[..] {
                step.what = format!("Write {} with {only} as the only member", path.display());
                step.why += " `reconfigEnabled` lets others join it.";
            }
            step.pre = vec![path_absent(&site.host, path)];
            step.effect = vec![path_exists(&site.host, path)];
            step.undo = site.undo_rename(path, &given_up, path_absent(&site.host, path));
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::Ownership;

    #[test]
    fn a_moved_server_keeps_the_listeners_that_its_host_can_have() {
        let has_ip = |host: &str| host.parse::<std::net::IpAddr>().ok().map(|ip| ip.is_loopback());
        for (old, new) in [
            ("", ""),
            (";0.0.0.0:2181;2281", ";0.0.0.0:2181;2281"),
            (";127.0.0.1:2181", ";127.0.0.1:2181"),
            (";clients:2181", ";clients:2181"),
            (";old:2181;10.0.0.1:2281", ";new:2181;new:2281"),
        ] {
            let old = ServerLine::parse(&format!("old:1:2{old}"));
            let line = keep_listeners(ServerLine::new("new:1", "new:2"), &old, has_ip);
            assert_eq!(line.format(1), format!("server.1=new:1:2:participant{new}"));
        }
    }

    fn lone(text: &str, dynamic: Option<&str>) -> Option<String> {
        let config = ServerConfig {
            is_replaceable: true,
            path: "/etc/zoo.cfg".into(),
            text: text.into(),
            dynamic: dynamic.map(str::to_owned),
            properties: Default::default(),
            dir_owner: Ownership { uid: 0, gid: 0, mode: 0o755 },
            has_next: false,
            sasl: None,
            owner: Ownership { uid: 0, gid: 0, mode: 0o644 },
        };
        Some(config.with_servers(&[&config.find_line("2")?]))
    }

    proptest::proptest! {
        #[test]
        fn settings_and_comments_that_are_written_back_stay_in_order(
            settings in proptest::collection::vec("[#!]? ?(ssl\\.|serverCnxn|x|é)[a-z.]{0,4}(=|: | )[a-z:;=# é]{0,6}", 0..8),
            place in 0..8_usize,
            end in "\n|\r\n",
        ) {
            use crate::format::java::properties::{decode_properties, parse_properties};
            let mut lines = settings.clone();
            lines.insert(place.min(lines.len()), "server.2=b:1:2;2181;2281;later".into());
            let written = lone(&lines.join(&end), None).expect("server 2 is listed");
            let own = ["standaloneEnabled=false", "reconfigEnabled=true", "server.2=b:1:2;2181;2281;later"];
            let expected = settings.iter().map(String::as_str).chain(own).collect::<Vec<_>>().join("\n");
            let read = decode_properties(written.as_bytes());
            assert_eq!(Vec::from_iter(parse_properties(&read)), Vec::from_iter(parse_properties(&expected)));
            let list_comments = |text: &str| Vec::from_iter(text.lines().filter(|line| line.starts_with(['#', '!'])).map(str::to_owned));
            assert_eq!(list_comments(&written), list_comments(&expected));
        }
    }

    #[test]
    fn everything_but_the_list_is_kept() {
        let list = "server.1=a:1:2\nserver.2 = b:1:2;3\nserver.22=c:1:2\n";
        let expected = "# ours\ndataDir=/d\nclientPort=3\nstandaloneEnabled=false\nreconfigEnabled=true\nserver.2 = b:1:2;3\n";
        let settings = "# ours\ndataDir=/d\nclientPort=3\n";
        assert_eq!(lone(&format!("{settings}{list}"), None).as_deref(), Some(expected));
        let dynamic = format!("{settings}standaloneEnabled=true\ndynamicConfigFile=/x.100000000\n");
        assert_eq!(lone(&dynamic, Some(list)).as_deref(), Some(expected));
        assert_eq!(lone(settings, None), None);
    }
}
