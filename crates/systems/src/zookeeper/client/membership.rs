//! Changes of the ensemble by `reconfig`, one server at a time, with the version of the configuration that was read. A new server
//! joins as an observer. It needs `reconfigEnabled=true`, and write permission on `/zookeeper/config`.

use super::Zookeeper;
use super::connect::{SESSION_TIMEOUT, Session};
use super::parse::parse_member_list;
use super::server_line::{ServerLine, ServerLines};
use crate::advice::{Advice, advice};
use crate::backend::membership::{
    ChangeObstacle, JoinSettings, ListedMembers, MemberChangeError, Membership, NewMember, ProposedChange,
};
use crate::consent::Consent;
use crate::diagnostic;
use crate::facts::{
    Facts, ListedMember, Member, Observed, Role, Trouble, TroubleKind, ZookeeperConfig, ZookeeperSettings,
};
use crate::transport::Deadline;
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::time::Duration;
use zookeeper_client::{EnsembleUpdate, Error};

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
        let config = self.read_config(&session, deadline).await?;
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
            let lines = ServerLines::parse(config);
            let id = parse_server_number(name).unwrap_or_else(|| lines.next_id());
            if lines.0.contains_key(&id) {
                return Err(MemberChangeError::Refused(format!("there is already a server.{id}")));
            }
            let line = self.build_new_line(id, member, &lines)?;
            Ok((id.to_string(), Update::Join(line.format(id))))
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
        let config = self.read_config(&session, deadline).await.map_err(MemberChangeError::NotAsked)?;
        let lines = ServerLines::parse(&config);
        let line = find_line(&lines, id)?;
        match self.join_server(through, id, line.clone().with_role(false), deadline).await {
            Err(MemberChangeError::NotYet(_)) if lines.count_voters() == 1 => {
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
            let lines = ServerLines::parse(config);
            let old = find_line(&lines, id)?;
            let member = NewMember { peer_urls, learner: old.observer };
            let new = build_line(member, |line| line.with_listeners_of(old))?;
            Ok((id.to_owned(), Update::Join(new.format(id))))
        };
        self.reconfigure(through, deadline, update).await.map(drop)
    }

    async fn move_leader(&self, _: &Consent, _: &str, _: &str, _: Deadline) -> Result<(), MemberChangeError> {
        Err(MemberChangeError::Refused(NO_TRANSFER.to_owned()))
    }

    fn find_obstacle(&self, facts: &Facts, change: ProposedChange<'_>) -> Option<ChangeObstacle> {
        if facts.is_keeper() {
            let why = "this is ClickHouse Keeper, which quorate only checks".to_owned();
            return Some(ChangeObstacle { why, instead: "Use `clickhouse keeper-client`.".into() });
        }
        let leader = facts.common.members.iter().find(|member| member.role == Role::Leader);
        if let ProposedChange::MoveLeader = change {
            let leader = leader.map_or_else(|| "the leader".to_owned(), Member::label);
            let instead = advice!(
                "Restart {leader}: the others elect a new leader. First: `quorate check --before-restart {leader}`.",
                leader
            );
            return Some(ChangeObstacle { why: NO_TRANSFER.to_owned(), instead });
        }
        if let (ProposedChange::Add(_), Some(other)) = (change, facts.common.unlisted.first()) {
            return Some(ChangeObstacle {
                why: format!(
                    "{} is running but is not a member: both servers could have the same number",
                    other.label()
                ),
                instead: "Stop that server first, and disable its service.".into(),
            });
        }
        let servers = &facts.native.zookeeper()?.members;
        let is_off = servers.iter().any(|server| is_reconfig_off(&server.settings));
        is_off.then(|| ChangeObstacle {
            why: DISABLED.to_owned(),
            instead: self.describe_manual_change(facts, change, leader),
        })
    }

    fn learner_progress(&self, facts: &Facts, id: &str) -> Option<String> {
        let zookeeper = facts.native.zookeeper()?;
        let of = |id: &str| zookeeper.members.iter().find(|server| server.id == id)?.srvr.known()?.nodes;
        let leader = facts.common.members.iter().find(|member| member.role == Role::Leader)?;
        Some(format!("it has {} of {} nodes", of(id)?, of(&leader.id)?))
    }

    /// The third address is where it listens for clients, which is not always where they connect.
    fn list_join_addresses(&self, member: &Member) -> Vec<String> {
        let line = member.peer_urls.first().and_then(|quorum| self.find_seen_line(&member.id, quorum));
        let listener = line.as_ref().and_then(ServerLine::plain_listener).filter(|at| at.contains(':'));
        member.peer_urls.iter().cloned().chain(listener.map(str::to_owned)).collect()
    }

    fn join_settings(&self, members: &ListedMembers, name: &str, peer_urls: &[String]) -> JoinSettings {
        let mut servers = self.restore_lines(members);
        let is_new = |line: &ServerLine| peer_urls.first().is_some_and(|at| line.has_quorum_address(at));
        let own = servers.0.iter().find(|(_, line)| is_new(line)).map(|(id, _)| *id);
        let id = own.or_else(|| parse_server_number(name)).unwrap_or_else(|| servers.next_id());
        // Before it is added, or while its line was not read back, it is shown as it will be.
        let is_seen = peer_urls.first().is_some_and(|at| self.find_seen_line(&id.to_string(), at).is_some());
        let learner = servers.0.get(&id).filter(|_| own.is_some()).is_none_or(|line| line.observer);
        if !(own.is_some() && is_seen)
            && let Ok(line) = self.build_new_line(id, NewMember { peer_urls, learner }, &servers)
        {
            servers.0.insert(id, line);
        }
        let mut lines = vec!["reconfigEnabled=true".to_owned()];
        // By default, a server does not start with observers and only one voter.
        if servers.count_voters() < 2 {
            lines.push("standaloneEnabled=false".to_owned());
        }
        lines.extend(servers.0.iter().map(|(id, line)| line.format(id)));
        let has_port = servers.0.get(&id).is_none_or(|line| line.plain_listener().is_some());
        let unwanted = if has_port { "dynamicConfigFile, clientPort" } else { "dynamicConfigFile" };
        JoinSettings {
            files: BTreeMap::from([("myid".to_owned(), vec![id.to_string()]), ("zoo.cfg".to_owned(), lines)]),
            remember: vec![
                "Start it with an empty dataDir (and dataLogDir) that has only the file myid.".to_owned(),
                format!(
                    "Its other settings are those of the other servers, without {unwanted} and peerType."
                ),
            ],
            ..JoinSettings::default()
        }
    }
}

const NEEDS_ADDRESSES: &str = "it needs its addresses as HOST:2888,HOST:3888";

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

    async fn read_config(&self, session: &Session, deadline: Deadline) -> Result<String, Trouble> {
        let (data, _) = session.await_response(deadline, session.client.get_config()).await?;
        let config = String::from_utf8_lossy(&data).into_owned();
        self.seen_lines().record(&config);
        Ok(config)
    }

    fn find_seen_line(&self, id: &str, quorum: &str) -> Option<ServerLine> {
        self.seen_lines().lines.find(id).filter(|line| line.has_quorum_address(quorum)).cloned()
    }

    /// A member whose line was not seen gets one without a client address.
    fn restore_lines(&self, members: &ListedMembers) -> ServerLines {
        let lines = members.iter().filter_map(|(id, member)| {
            let [quorum, election] = member.peer_urls.as_slice() else { return None };
            let line = self.find_seen_line(id, quorum).unwrap_or_else(|| ServerLine::new(quorum, election));
            Some((id.parse().ok()?, line.with_role(!member.voter)))
        });
        ServerLines(lines.collect())
    }

    /// A server that takes the number and the address of a removed one also listens where that one did.
    fn build_new_line(
        &self,
        id: u64,
        member: NewMember<'_>,
        others: &ServerLines,
    ) -> Result<ServerLine, MemberChangeError> {
        let replaced = member.peer_urls.first().and_then(|at| self.find_seen_line(&id.to_string(), at));
        build_line(member, |line| match &replaced {
            Some(replaced) => line.with_listeners_of(replaced),
            None => line.with_listeners_like(others),
        })
    }

    /// Which lines to write, and in which order to restart.
    fn describe_manual_change(
        &self,
        facts: &Facts,
        change: ProposedChange<'_>,
        leader: Option<&Member>,
    ) -> Advice {
        let others = self.restore_lines(&facts.common.listed_members());
        let id = others.next_id();
        // A leader that is stopped or restarted first is not among the others, and they elect a new one.
        let last = match (leader, change) {
            (Some(leader), ProposedChange::Remove(id) | ProposedChange::Update(id)) if leader.id == id => {
                "their new leader".to_owned()
            }
            (Some(leader), _) => format!("{} (the leader)", leader.label()),
            (None, _) => "the leader".to_owned(),
        };
        let restart = advice!(
            "Then restart the others one at a time, {last} last; before each: `quorate check --before-restart MEMBER`.",
            last
        );
        match change {
            ProposedChange::Add(member) => {
                match self.build_new_line(id, NewMember { learner: false, ..member }, &others) {
                    Ok(line) => {
                        let line = line.format(id);
                        Advice::from(format!(
                            "Write `{line}` in the zoo.cfg of all servers, start the new one with myid {id}."
                        ))
                        .and(restart)
                    }
                    Err(_) => format!("Give --peer-urls: {NEEDS_ADDRESSES}.").into(),
                }
            }
            ProposedChange::Remove(id) => Advice::from(format!(
                "Stop this server, and delete the line `server.{id}` in the zoo.cfg of the others."
            ))
            .and(restart),
            ProposedChange::Promote(id) => Advice::from(format!(
                "Delete `:observer` in the line `server.{id}` in the zoo.cfg of all servers."
            ))
            .and(restart),
            ProposedChange::Update(id) => Advice::from(format!(
                "Change the line `server.{id}` in the zoo.cfg of all servers, and restart this one."
            ))
            .and(restart),
            ProposedChange::MoveLeader => restart,
        }
    }

    async fn join_server(
        &self,
        through: &str,
        id: &str,
        line: ServerLine,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        self.reconfigure(through, deadline, |_| Ok((id.to_owned(), Update::Join(line.format(id)))))
            .await
            .map(drop)
    }

    /// Two voters need both for a quorum, and ZooKeeper does not count an observer as up to date. A server that is in no list
    /// follows without a vote, and counts: so the observer leaves the list for a moment. `line` is its own.
    async fn promote_second_voter(
        &self,
        through: &str,
        id: &str,
        line: &ServerLine,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        self.reconfigure(through, deadline, |_| Ok((id.to_owned(), Update::Leave))).await?;
        let waits = Deadline::after(FOLLOWER_TIMEOUT);
        loop {
            match self.join_server(through, id, line.clone().with_role(false), deadline).await {
                Err(MemberChangeError::NotYet(_)) if !waits.remaining().is_zero() => {
                    diagnostic::pause(FOLLOWER_INTERVAL).await;
                }
                Err(MemberChangeError::NotYet(why)) => {
                    self.join_server(through, id, line.clone(), deadline).await?;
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
        let config = self.read_config(&session, deadline).await.map_err(MemberChangeError::NotAsked)?;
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

/// Accepts `4` or `server.4`.
fn parse_server_number(name: &str) -> Option<u64> {
    name.strip_prefix("server.").unwrap_or(name).parse().ok()
}

fn find_line<'a>(lines: &'a ServerLines, id: &str) -> Result<&'a ServerLine, MemberChangeError> {
    lines
        .find(id)
        .ok_or_else(|| MemberChangeError::Refused(format!("server.{id} is not in the configuration")))
}

/// Builds the line from `HOST:QUORUM,HOST:ELECTION[,HOST:CLIENT]`. The client address overrides what `add_listeners` adds.
fn build_line(
    member: NewMember<'_>,
    add_listeners: impl FnOnce(ServerLine) -> ServerLine,
) -> Result<ServerLine, MemberChangeError> {
    let ([quorum, election] | [quorum, election, _]) = member.peer_urls else {
        return Err(MemberChangeError::Refused(NEEDS_ADDRESSES.to_owned()));
    };
    let line = add_listeners(ServerLine::new(quorum, election).with_role(member.learner));
    Ok(match member.peer_urls.get(2) {
        Some(client) => line.with_plain_listener(client),
        None => line,
    })
}

/// Whether it is certain: a property of the command line is visible only on the machine or through the AdminServer.
fn is_reconfig_off(settings: &ZookeeperSettings) -> bool {
    let is_on = |value: Observed<Option<&str>>| value.known().map(|value| *value == Some("true"));
    is_on(settings.property_setting("reconfigEnabled")) == Some(false)
        && is_on(settings.parsed_setting("reconfigEnabled")) != Some(true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::BackendKind;
    use crate::target::Target;

    const CONFIG: &str = "server.1=zk1:2888:3888:participant;0.0.0.0:2199\n\
                          server.3=zk3:2888:3888:participant;0.0.0.0:2183;0.0.0.0:2283\nversion=100000000";

    /// The `server.N` lines for the `zoo.cfg` of a new server, after `removed` has left.
    fn list_lines(name: &str, urls: &[&str], removed: &str) -> Vec<String> {
        let target = Target::new("zk".into(), BackendKind::Zookeeper, vec!["zk1:2199".into()]);
        let zookeeper = Zookeeper::open(target).expect("a target");
        zookeeper.seen_lines().record(CONFIG);
        let mut members = to_listed_members(&parse_member_list(CONFIG).expect("a list"));
        members.remove(removed);
        let urls: Vec<String> = urls.iter().map(|url| (*url).to_owned()).collect();
        let lines = zookeeper.join_settings(&members, name, &urls).files["zoo.cfg"].clone();
        lines.into_iter().filter(|line| line.starts_with("server.")).collect()
    }

    #[test]
    fn a_new_server_gets_the_lines_as_they_are_and_the_next_number() {
        let mut expected: Vec<&str> = CONFIG.lines().take(2).collect();
        expected.push("server.4=zk4:2888:3888:observer;0.0.0.0:2183;0.0.0.0:2283");
        assert_eq!(list_lines("", &["zk4:2888", "zk4:3888"], ""), expected);
        let given = list_lines("", &["zk4:2888", "zk4:3888", "zk4:2181"], "");
        assert_eq!(given[2], "server.4=zk4:2888:3888:observer;zk4:2181;0.0.0.0:2283");
        assert_eq!(list_lines("", &["zk4:2888"], "").len(), 2);
    }

    #[test]
    fn a_replacement_listens_where_its_predecessor_did() {
        let lines = list_lines("server.3", &["zk3:2888", "zk3:3888"], "3");
        assert_eq!(lines[1], "server.3=zk3:2888:3888:observer;0.0.0.0:2183;0.0.0.0:2283");
    }
}
