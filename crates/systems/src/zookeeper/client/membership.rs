//! Changes of the ensemble by `reconfig`, one server at a time, with the version of the configuration that was read. A new server
//! joins as an observer. It needs `reconfigEnabled=true`, and write permission on `/zookeeper/config`.

use super::Zookeeper;
use super::connect::{SESSION_TIMEOUT, Session};
use super::parse::parse_member_list;
use crate::backend::membership::{
    ChangeObstacle, JoinSettings, ListedMembers, MemberChangeError, Membership, NewMember, ProposedChange,
};
use crate::consent::Consent;
use crate::diagnostic;
use crate::facts::{
    Facts, ListedMember, Observed, Role, Trouble, TroubleKind, ZookeeperConfig, ZookeeperServer,
    ZookeeperSettings,
};
use crate::transport::Deadline;
use crate::transport::address::Address;
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::time::Duration;
use zookeeper_client::{EnsembleUpdate, Error};

const DEFAULT_CLIENT_PORT: u16 = 2181;

/// Codes that the client library does not know (KeeperException.Code).
const NEW_CONFIG_NO_QUORUM: i32 = -13;
const RECONFIG_IN_PROGRESS: i32 = -14;

/// How long an observer may take to follow as a server without a role, and how often it is tried.
const FOLLOWER_TIMEOUT: Duration = Duration::from_secs(10);
const FOLLOWER_INTERVAL: Duration = Duration::from_millis(200);

const DISABLED: &str = "dynamic reconfiguration is off (reconfigEnabled)";

#[async_trait(?Send)]
impl Membership for Zookeeper {
    async fn list_members(&self, through: &str, deadline: Deadline) -> Result<ListedMembers, Trouble> {
        let session = self.open_session(through, deadline).await?;
        let config = read_config(&session, deadline).await?;
        let list = parse_member_list(&config)
            .ok_or_else(|| Trouble::new(TroubleKind::Garbage, "/zookeeper/config names no server"))?;
        Ok(to_listed_members(&list))
    }

    async fn add_member(
        &self,
        consent: &Consent,
        through: &str,
        member: NewMember<'_>,
        deadline: Deadline,
    ) -> Result<String, MemberChangeError> {
        self.add_named_member(consent, through, "", member, deadline).await
    }

    async fn add_named_member(
        &self,
        _: &Consent,
        through: &str,
        name: &str,
        member: NewMember<'_>,
        deadline: Deadline,
    ) -> Result<String, MemberChangeError> {
        self.reconfigure(through, deadline, move |config| {
            let list = parse_member_list(config).unwrap_or_default();
            let id = parse_server_number(name).unwrap_or_else(|| next_id(&list));
            if list.servers.contains_key(&id) {
                return Err(MemberChangeError::Refused(format!("there is already a server.{id}")));
            }
            let server = new_server(member, &list).map_err(MemberChangeError::Refused)?;
            let server = bind_like_others(server, &list);
            Ok((id.clone(), Update::Join(format_server(&id, &server))))
        })
        .await
    }

    async fn remove_member(
        &self,
        _: &Consent,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        self.reconfigure(through, deadline, |_| Ok((id.to_owned(), Update::Leave))).await.map(drop)
    }

    async fn promote_learner(
        &self,
        _: &Consent,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        let session = self.open_session(through, deadline).await.map_err(MemberChangeError::NotAsked)?;
        let config = read_config(&session, deadline).await.map_err(MemberChangeError::NotAsked)?;
        // Its line as it is, because it may have several addresses.
        let line = config.lines().find(|line| line.starts_with(&format!("server.{id}=")));
        let line = line
            .ok_or_else(|| MemberChangeError::Refused(format!("server.{id} is not in the configuration")))?;
        let promoted = self.join_server(through, id, line.replacen(":observer", ":participant", 1), deadline);
        match promoted.await {
            Err(MemberChangeError::NotYet(_)) if count_voters(&config) == 1 => {
                self.promote_second_voter(through, id, line, deadline).await
            }
            result => result,
        }
    }

    async fn update_member(
        &self,
        _: &Consent,
        through: &str,
        id: &str,
        peer_urls: &[String],
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        let update = |config: &str| {
            let list = parse_member_list(config).unwrap_or_default();
            let missing = || MemberChangeError::Refused(format!("server.{id} is not in the configuration"));
            let old = list.servers.get(id).ok_or_else(missing)?;
            let member = NewMember { peer_urls, learner: old.observer };
            let new = new_server(member, &list).map_err(MemberChangeError::Refused)?;
            let client = if peer_urls.len() > 2 { new.client.clone() } else { old.client.clone() };
            Ok((id.to_owned(), Update::Join(format_server(id, &ZookeeperServer { client, ..new }))))
        };
        self.reconfigure(through, deadline, update).await.map(drop)
    }

    async fn move_leader(&self, _: &Consent, _: &str, _: &str, _: Deadline) -> Result<(), MemberChangeError> {
        Err(MemberChangeError::Refused(NO_TRANSFER.to_owned()))
    }

    fn find_obstacle(&self, facts: &Facts, change: ProposedChange<'_>) -> Option<ChangeObstacle> {
        if facts.is_keeper() {
            let why = "this is ClickHouse Keeper, which quorate only checks".to_owned();
            return Some(ChangeObstacle { why, instead: "Use `clickhouse keeper-client`.".to_owned() });
        }
        let leader = facts.common.members.iter().find(|member| member.role == Role::Leader);
        let leader = leader.map_or_else(|| "the leader".to_owned(), |member| member.label());
        if let ProposedChange::MoveLeader = change {
            let instead = format!(
                "Restart {leader}: the others elect a new leader. First: `quorate check --before-restart {leader}`."
            );
            return Some(ChangeObstacle { why: NO_TRANSFER.to_owned(), instead });
        }
        if let (ProposedChange::Add(_), Some(other)) = (change, facts.common.unlisted.first()) {
            return Some(ChangeObstacle {
                why: format!(
                    "{} is running but is not a member: both servers could have the same number",
                    other.label()
                ),
                instead: "Stop that server first, and disable its service.".to_owned(),
            });
        }
        let servers = &facts.native.zookeeper()?.members;
        let is_off = servers.iter().any(|server| is_reconfig_off(&server.settings));
        is_off.then(|| ChangeObstacle {
            why: DISABLED.to_owned(),
            instead: describe_manual_change(facts, change, &leader),
        })
    }

    fn learner_progress(&self, facts: &Facts, id: &str) -> Option<String> {
        let zookeeper = facts.native.zookeeper()?;
        let of = |id: &str| zookeeper.members.iter().find(|server| server.id == id)?.srvr.known()?.nodes;
        let leader = facts.common.members.iter().find(|member| member.role == Role::Leader)?;
        Some(format!("it has {} of {} nodes", of(id)?, of(&leader.id)?))
    }

    fn join_settings(&self, members: &ListedMembers, name: &str, peer_urls: &[String]) -> JoinSettings {
        let mut servers: BTreeMap<u64, ZookeeperServer> = members
            .iter()
            .filter_map(|(id, member)| Some((id.parse().ok()?, from_listed_member(member)?)))
            .collect();
        let is_new = |server: &ZookeeperServer| peer_urls.first() == Some(&server.quorum);
        let own = servers.iter().find(|(_, server)| is_new(server)).map(|(id, _)| *id);
        // Before it is added, it is shown as it will be.
        let config = config_of(&servers);
        let named = || parse_server_number(name).unwrap_or_else(|| next_id(&config));
        let id = own.or_else(|| named().parse().ok()).unwrap_or_default();
        if let (None, Ok(server)) = (own, new_server(NewMember { peer_urls, learner: true }, &config)) {
            servers.insert(id, server);
        }
        let mut lines = vec!["reconfigEnabled=true".to_owned()];
        // By default, a server does not start with observers and only one voter.
        if servers.values().filter(|server| !server.observer).count() < 2 {
            lines.push("standaloneEnabled=false".to_owned());
        }
        lines.extend(servers.iter().map(|(id, server)| format_server(&id.to_string(), server)));
        JoinSettings {
            files: BTreeMap::from([("myid".to_owned(), vec![id.to_string()]), ("zoo.cfg".to_owned(), lines)]),
            remember: vec![
                "Start it with an empty dataDir (and dataLogDir) that has only the file myid.".to_owned(),
                "Its other settings are those of the other servers, without dynamicConfigFile, clientPort and peerType."
                    .to_owned(),
            ],
            ..JoinSettings::default()
        }
    }
}

const NO_TRANSFER: &str = "ZooKeeper has no command that moves leadership";

enum Update {
    /// The line of a server, which is added or replaced.
    Join(String),
    Leave,
}

impl Zookeeper {
    async fn open_session(&self, through: &str, deadline: Deadline) -> Result<Session, Trouble> {
        let address =
            self.member_address(through).map_err(|why| Trouble::new(TroubleKind::DnsFailure, why))?;
        Session::open_logged_in(self, &address, SESSION_TIMEOUT, deadline).await
    }

    async fn join_server(
        &self,
        through: &str,
        id: &str,
        line: String,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        self.reconfigure(through, deadline, |_| Ok((id.to_owned(), Update::Join(line)))).await.map(drop)
    }

    /// Two voters need both for a quorum, and ZooKeeper does not count an observer as up to date. A server that is in no list
    /// follows without a vote, and counts: so the observer leaves the list for a moment. `line` is its own.
    async fn promote_second_voter(
        &self,
        through: &str,
        id: &str,
        line: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        self.reconfigure(through, deadline, |_| Ok((id.to_owned(), Update::Leave))).await?;
        let waits = Deadline::after(FOLLOWER_TIMEOUT);
        loop {
            let voter = line.replacen(":observer", ":participant", 1);
            match self.join_server(through, id, voter, deadline).await {
                Err(MemberChangeError::NotYet(_)) if !waits.remaining().is_zero() => {
                    diagnostic::pause(FOLLOWER_INTERVAL).await;
                }
                Err(MemberChangeError::NotYet(why)) => {
                    self.join_server(through, id, line.to_owned(), deadline).await?;
                    return Err(MemberChangeError::NotYet(why));
                }
                result => return result,
            }
        }
    }

    /// Returns the id of the server that `plan` chooses.
    async fn reconfigure(
        &self,
        through: &str,
        deadline: Deadline,
        plan: impl FnOnce(&str) -> Result<(String, Update), MemberChangeError>,
    ) -> Result<String, MemberChangeError> {
        let session = self.open_session(through, deadline).await.map_err(MemberChangeError::NotAsked)?;
        let config = read_config(&session, deadline).await.map_err(MemberChangeError::NotAsked)?;
        let (id, update) = plan(&config)?;
        let (joining, leaving) = match &update {
            Update::Join(line) => (line.as_str(), ""),
            Update::Leave => ("", id.as_str()),
        };
        let request = EnsembleUpdate::Incremental {
            joinings: std::iter::once(joining),
            leavings: std::iter::once(leaving),
        };
        let version = parse_member_list(&config).and_then(|list| i64::try_from(list.version?).ok());
        match deadline.run(session.client.update_ensemble(request, version)).await {
            Some(Ok(_)) => Ok(id),
            Some(Err(error)) => Err(classify_change_error(&error)),
            None => {
                let trouble = Trouble::new(TroubleKind::NoAnswer, "no answer within the deadline");
                Err(MemberChangeError::InDoubt(trouble))
            }
        }
    }
}

fn classify_change_error(error: &Error) -> MemberChangeError {
    let not_yet = |why: &str| MemberChangeError::NotYet(why.to_owned());
    match error {
        Error::UnexpectedErrorCode(NEW_CONFIG_NO_QUORUM) => {
            not_yet("too few of the new voters are connected to the leader and up to date")
        }
        Error::UnexpectedErrorCode(RECONFIG_IN_PROGRESS) => not_yet("another reconfiguration is in progress"),
        Error::BadVersion => not_yet("the configuration has just changed"),
        Error::ReconfigDisabled => MemberChangeError::Refused(format!(
            "{DISABLED}: `quorate runbook show zookeeper-replace-member` has the steps by hand"
        )),
        Error::NoAuth => MemberChangeError::NotAsked(Trouble::new(
            TroubleKind::PermissionDenied,
            "no write permission on /zookeeper/config",
        )),
        Error::Timeout | Error::ConnectionLoss | Error::SessionExpired => {
            MemberChangeError::InDoubt(Trouble::new(TroubleKind::ConnectionReset, error.to_string()))
        }
        Error::Unimplemented => MemberChangeError::Refused(
            "the server runs in standalone mode: it needs standaloneEnabled=false".to_owned(),
        ),
        _ => MemberChangeError::Refused(error.to_string()),
    }
}

fn count_voters(config: &str) -> usize {
    let list = parse_member_list(config).unwrap_or_default();
    list.servers.values().filter(|server| !server.observer).count()
}

async fn read_config(session: &Session, deadline: Deadline) -> Result<String, Trouble> {
    let (data, _) = session.await_response(deadline, session.client.get_config()).await?;
    Ok(String::from_utf8_lossy(&data).into_owned())
}

fn to_listed_members(config: &ZookeeperConfig) -> ListedMembers {
    let listed = config.servers.iter().map(|(id, server)| {
        let member = ListedMember {
            name: format!("server.{id}"),
            voter: !server.observer,
            peer_urls: vec![server.quorum.clone(), server.election.clone()],
            client_urls: server.client.iter().cloned().collect(),
        };
        (id.clone(), member)
    });
    listed.collect()
}

fn from_listed_member(member: &ListedMember) -> Option<ZookeeperServer> {
    let [quorum, election] = member.peer_urls.as_slice() else { return None };
    Some(ZookeeperServer {
        quorum: quorum.clone(),
        election: election.clone(),
        client: member.client_urls.first().cloned(),
        observer: !member.voter,
    })
}

fn config_of(servers: &BTreeMap<u64, ZookeeperServer>) -> ZookeeperConfig {
    let servers = servers.iter().map(|(id, server)| (id.to_string(), server.clone())).collect();
    ZookeeperConfig { servers, ..ZookeeperConfig::default() }
}

/// `4` or `server.4`.
fn parse_server_number(name: &str) -> Option<String> {
    let number: u64 = name.strip_prefix("server.").unwrap_or(name).parse().ok()?;
    Some(number.to_string())
}

/// No id of a present server, and none below them, which a removed one may have had.
fn next_id(config: &ZookeeperConfig) -> String {
    let last = config.servers.keys().filter_map(|id| id.parse::<u64>().ok()).max().unwrap_or(0);
    (last + 1).to_string()
}

/// From the addresses `HOST:QUORUM,HOST:ELECTION[,HOST:CLIENT]`. Without the last, the client port is that of the others.
fn new_server(member: NewMember<'_>, config: &ZookeeperConfig) -> Result<ZookeeperServer, String> {
    let (quorum, election, client) = match member.peer_urls {
        [quorum, election] => (quorum, election, None),
        [quorum, election, client] => (quorum, election, Some(client.clone())),
        _ => return Err("it needs its addresses as HOST:2888,HOST:3888".to_owned()),
    };
    let port = |client: &String| client.rsplit(':').next()?.parse::<u16>().ok();
    let usual = config.servers.values().find_map(|server| port(server.client.as_ref()?));
    let default = usual.unwrap_or(DEFAULT_CLIENT_PORT).to_string();
    Ok(ZookeeperServer {
        quorum: quorum.clone(),
        election: election.clone(),
        client: Some(client.unwrap_or(default)),
        observer: member.learner,
    })
}

/// A port alone means all interfaces. Where each of the others listens on one address, so does the new server.
fn bind_like_others(server: ZookeeperServer, config: &ZookeeperConfig) -> ZookeeperServer {
    let is_specific =
        |client: &String| Address::parse(client, false, 1).is_ok_and(|address| !address.is_unspecified());
    let are_specific = config
        .servers
        .values()
        .all(|other| other.client.iter().any(|client| client.contains(':') && is_specific(client)));
    match (server.quorum.rsplit_once(':'), &server.client) {
        (Some((host, _)), Some(port)) if are_specific && !port.contains(':') => {
            ZookeeperServer { client: Some(format!("{host}:{port}")), ..server.clone() }
        }
        _ => server,
    }
}

/// A line of the member list. A client address may be a port alone, which means all interfaces.
fn format_server(id: &str, server: &ZookeeperServer) -> String {
    let role = if server.observer { "observer" } else { "participant" };
    let election = server.election.rsplit(':').next().unwrap_or_default();
    let client = server.client.as_deref().map_or_else(String::new, |client| format!(";{client}"));
    format!("server.{id}={}:{election}:{role}{client}", server.quorum)
}

/// Whether it is certain: a property of the command line is visible only on the machine or through the AdminServer.
fn is_reconfig_off(settings: &ZookeeperSettings) -> bool {
    let is_on = |value: Observed<Option<&str>>| value.known().map(|value| *value == Some("true"));
    is_on(settings.property_setting("reconfigEnabled")) == Some(false)
        && is_on(settings.parsed_setting("reconfigEnabled")) != Some(true)
}

/// Which lines to write, and in which order to restart.
fn describe_manual_change(facts: &Facts, change: ProposedChange<'_>, leader: &str) -> String {
    let members = facts.common.listed_members();
    let servers: BTreeMap<u64, ZookeeperServer> = members
        .iter()
        .filter_map(|(id, member)| Some((id.parse().ok()?, from_listed_member(member)?)))
        .collect();
    let config = config_of(&servers);
    let restart = format!(
        "Then restart the others one at a time, {leader} (the leader) last; before each: `quorate check --before-restart MEMBER`."
    );
    match change {
        ProposedChange::Add(member) => match new_server(NewMember { learner: false, ..member }, &config) {
            Ok(server) => {
                let id = next_id(&config);
                let line = format_server(&id, &server);
                format!(
                    "Write `{line}` in the zoo.cfg of all servers, start the new one with myid {id}. {restart}"
                )
            }
            Err(why) => format!("Give --peer-urls: {why}."),
        },
        ProposedChange::Remove(id) => {
            format!(
                "Stop this server, and delete the line `server.{id}` in the zoo.cfg of the others. {restart}"
            )
        }
        ProposedChange::Promote(id) => {
            format!("Delete `:observer` in the line `server.{id}` in the zoo.cfg of all servers. {restart}")
        }
        ProposedChange::Update(id) => {
            format!(
                "Change the line `server.{id}` in the zoo.cfg of all servers, and restart this one. {restart}"
            )
        }
        ProposedChange::MoveLeader => restart,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_server_gets_the_next_number_and_the_usual_client_port() {
        let text = "server.1=zk1:2888:3888:participant;0.0.0.0:2199\nserver.3=zk3:2888:3888:participant;0.0.0.0:2199\n\
                    version=100000000";
        let config = parse_member_list(text).expect("a list");
        let line = |urls: &[&str]| {
            let urls: Vec<String> = urls.iter().map(|url| (*url).to_owned()).collect();
            let server = new_server(NewMember { peer_urls: &urls, learner: true }, &config)?;
            Ok::<_, String>(format_server(&next_id(&config), &server))
        };
        let expected = "server.4=zk4:2888:3888:observer;2199".to_owned();
        assert_eq!(line(&["zk4:2888", "zk4:3888"]), Ok(expected.clone()));
        let given = line(&["zk4:2888", "zk4:3888", "zk4:2181"]);
        assert_eq!(given, Ok(expected.replace(";2199", ";zk4:2181")));
        assert!(line(&["zk4:2888"]).is_err());
        let joining = [to_listed_members(&config)["1"].clone()];
        assert_eq!(from_listed_member(&joining[0]).expect("complete").quorum, "zk1:2888");
    }
}
