//! Merges the responses of all addresses into the facts of one ensemble. Reports that differ are all kept, as views.

use super::connect::SessionResponse;
use super::identity::is_standalone;
use super::member_list::{Members, find_declared_member, to_listed_member};
use super::response::{ServerResponse, ServingState, own_member_list};
use super::{Zookeeper, window};
use crate::backend::ObserveOptions;
use crate::backend::last_run::{LastRun, carry_position};
use crate::facts::*;
use std::collections::BTreeMap;

pub(super) struct Responses {
    pub(super) servers: Vec<ServerResponse>,
    pub(super) members: Members,
    /// Troubles of the members without a known client address, by key.
    pub(super) unknown_addresses: BTreeMap<String, Trouble>,
    /// Peer ports, by client address of the server.
    pub(super) peer_ports: BTreeMap<String, Listener>,
    pub(super) quorum_port: Observed<ZookeeperQuorumPort>,
    /// The first of this run's two readings of the metrics, by client address.
    pub(super) earlier: BTreeMap<String, ZookeeperMetrics>,
    pub(super) last: Option<LastRun>,
}

pub(super) fn merge_facts(
    zookeeper: &Zookeeper,
    options: &ObserveOptions,
    duration_ms: f64,
    responses: &Responses,
) -> Facts {
    let Responses { servers, members, .. } = responses;
    let natives: Vec<ZookeeperMember> =
        (0..servers.len()).map(|index| to_zookeeper_member(zookeeper, options, index, responses)).collect();
    let merger = MemberMerger {
        zookeeper,
        responses,
        natives: &natives,
        leaders: find_leaders(servers, members),
        committed: servers.iter().any(has_new_transaction),
    };
    let common = CommonFacts {
        endpoints: (0..servers.len()).map(|index| to_endpoint(index, responses)).collect(),
        views: membership_views(zookeeper, servers, members),
        members: members.listed.iter().map(|(key, listed)| merger.merge_member(key, listed)).collect(),
        unlisted: members.unlisted.keys().map(|key| merger.merge_unlisted_server(key)).collect(),
        votes: members.votes.clone(),
        ..zookeeper.connection.common_facts(members.source.clone())
    };
    let first_known = |select: fn(&SessionResponse) -> &Observed<bool>| {
        let reported = servers.iter().map(|server| select(&server.session).clone());
        Observed::first_known(reported, "no server answered")
    };
    let native = ZookeeperFacts {
        members: natives,
        is_keeper: servers.iter().any(|server| {
            matches!(
                server.state,
                Ok(ServingState::NotServing { is_keeper: true }
                    | ServingState::Serving(ZookeeperSrvr { is_keeper: true, .. }))
            )
        }),
        relayed_followers: servers.iter().find_map(|server| server.relayed_followers),
        // A server that was given by two names is one.
        addresses_given: zookeeper.connection.addresses.len().saturating_sub(members.aliases.len()),
        root_open: first_known(|session| &session.root_open),
        root_digest: first_known(|session| &session.root_digest),
        quorum_port: responses.quorum_port.clone(),
        remembered: responses
            .last
            .as_ref()
            .and_then(|last| last.remember_position(common.backend, &common.members)),
    };
    if common.unconfirmed_membership_reason().is_none() {
        let zxid = native.find_leader_position(&common);
        let add_position = carry_position(common.backend, responses.last.as_ref(), &common.members, zxid);
        let run = add_position(build_last_run(options, members, &native.members));
        zookeeper.connection.stage_last_run(run, responses.last.clone());
    }
    zookeeper.connection.assemble_facts(options, duration_ms, common, NativeFacts::Zookeeper(native))
}

struct Leader {
    key: String,
    epoch: u64,
}

fn find_leaders(servers: &[ServerResponse], members: &Members) -> Vec<Leader> {
    let leaders = members.responses.iter().filter_map(|(key, index)| {
        let srvr = servers[*index].latest_srvr().filter(|srvr| is_leading(srvr))?;
        Some(Leader { key: key.clone(), epoch: srvr.epoch() })
    });
    leaders.collect()
}

fn is_leading(srvr: &ZookeeperSrvr) -> bool {
    matches!(srvr.mode.as_str(), "leader" | "standalone")
}

/// Its name in the config file, unless that is the name of the member whose address it has.
fn unlisted_name(zookeeper: &Zookeeper, members: &Members, key: &str) -> String {
    let declared = find_declared_member(zookeeper, key).map(|(name, _)| name);
    let is_free = |name: &&String| members.listed.values().all(|other| other.name != **name);
    declared.filter(is_free).map_or_else(|| key.to_owned(), String::clone)
}

/// Whether the server applied a transaction between the two readings.
fn has_new_transaction(server: &ServerResponse) -> bool {
    server.latest_srvr().map(|srvr| srvr.zxid) > server.first_srvr().map(|srvr| srvr.zxid)
}

struct MemberMerger<'a> {
    zookeeper: &'a Zookeeper,
    responses: &'a Responses,
    /// The members, in the order of the responses.
    natives: &'a [ZookeeperMember],
    leaders: Vec<Leader>,
    /// Whether the ensemble committed a transaction while a session was opened.
    committed: bool,
}

impl MemberMerger<'_> {
    fn merge_member(&self, key: &str, listed: &ListedMember) -> Member {
        let members = &self.responses.members;
        let index = members.responses.get(key).or_else(|| members.unlisted.get(key)).copied();
        let found = index.map(|index| &self.responses.servers[index]);
        let occupant = members.occupied.get(key).map(|index| &self.responses.servers[*index]);
        let server = found.filter(|server| server.state.is_ok());
        let srvr = server.and_then(ServerResponse::latest_srvr);
        let quorum_read = server.map_or_else(no_answer, |server| self.adjust_quorum_read(server));
        let client = listed.client_urls.first();
        let declared = client.and_then(|client| find_declared_member(self.zookeeper, client));
        Member {
            id: key.to_owned(),
            name: listed.name.clone(),
            voter: listed.voter,
            started: true,
            role: member_role(listed, server, srvr),
            client_urls: listed.client_urls.clone(),
            peer_urls: listed.peer_urls.clone(),
            peer_troubles: BTreeMap::new(),
            endpoint: found.map(|server| server.address.authority()).or_else(|| client.cloned()),
            possible_names: members.possible_names.get(key).cloned().unwrap_or_default(),
            inferred: members.inferred.contains(key),
            other_cluster_id: None,
            is_vouched_for: false,
            boot: None,
            tls_files: None,
            is_unjudged: false,
            fails_clients: false,
            reads_own_copy: false,
            own_peer_url: None,
            trouble: match found.or(occupant) {
                _ if server.is_some() => None,
                Some(other) if other.state.is_ok() => Some(Trouble::new(
                    TroubleKind::WrongService,
                    match is_standalone(other) {
                        true => "a standalone server answers on its address",
                        false => "a server that is not in the member list answers on its address",
                    },
                )),
                Some(server) => server.state.as_ref().err().cloned(),
                None => self.responses.unknown_addresses.get(key).cloned(),
            },
            reachable: server.is_some(),
            zone: declared.and_then(|(_, member)| member.zone.clone()),
            version: match srvr {
                Some(srvr) => Observed::Known(srvr.version.clone()),
                None if server.is_some_and(ServerResponse::is_shared) => {
                    Observed::unknown(Reason::shared_endpoint())
                }
                None if server.is_some() => {
                    Observed::unknown("a server that does not serve does not report its version")
                }
                None => no_answer(),
            },
            leader: server.map_or_else(no_answer, |server| self.merge_leader(key, server, &quorum_read)),
            term: srvr.map_or_else(no_answer, |srvr| Observed::Known(srvr.epoch())),
            quorum_read,
            log_sync: match index {
                Some(index) if server.is_some() => {
                    let native = &self.natives[index];
                    native.metrics.and_then(|metrics| window::sync_latency(metrics, &native.window))
                }
                _ => no_answer(),
            },
            store_commit: Observed::unknown("ZooKeeper keeps its znodes in memory"),
            clock: server.map_or_else(no_answer, |server| server.admin.clock.clone()),
            listeners: server.map(|server| self.merge_listeners(server)).unwrap_or_default(),
        }
    }

    /// A server that answers, but is in no member list.
    fn merge_unlisted_server(&self, key: &str) -> Member {
        let Responses { servers, members, .. } = self.responses;
        let listed = ListedMember {
            name: unlisted_name(self.zookeeper, members, key),
            voter: false,
            peer_urls: Vec::new(),
            client_urls: vec![key.to_owned()],
        };
        let member = self.merge_member(key, &listed);
        let leader = members.unlisted.get(key).map(|index| self.find_own_leader(key, &servers[*index]));
        Member { role: Role::Unlisted, leader: leader.unwrap_or_default(), ..member }
    }

    /// The leader that an unlisted server follows: one of the same epoch that is in the server's own list. Two ensembles may
    /// have the same epoch.
    fn find_own_leader(&self, key: &str, server: &ServerResponse) -> Observed<Option<String>> {
        let Some(srvr) = server.latest_srvr() else { return Observed::Known(None) };
        if is_leading(srvr) {
            return Observed::Known(Some(key.to_owned()));
        }
        let listed = &self.responses.members.listed;
        let is_in_own_list = |leader: &&Leader| {
            let own = own_member_list(server).known().copied();
            let mut own = own.into_iter().flat_map(|list| list.servers.values());
            let quorum = listed.get(&leader.key).and_then(|member| member.peer_urls.first());
            leader.epoch == srvr.epoch() && own.any(|entry| Some(&entry.quorum) == quorum)
        };
        match self.leaders.iter().find(is_in_own_list) {
            Some(leader) => Observed::Known(Some(leader.key.clone())),
            None => Observed::unknown("it follows a leader that is not in the member list"),
        }
    }

    fn merge_listeners(&self, server: &ServerResponse) -> Vec<Listener> {
        let peer_port = self.responses.peer_ports.get(&server.address.authority());
        server.listeners.iter().chain(peer_port).cloned().collect()
    }

    /// A session that was opened is a transaction, unless sessions are local: then no server's counter has moved.
    fn adjust_quorum_read(&self, server: &ServerResponse) -> Observed<QuorumRead> {
        match &server.session.read {
            Observed::Known(QuorumRead::Served { .. })
                if !self.committed && server.again.known().is_some() =>
            {
                Observed::unknown(
                    "a session was opened, but the ensemble committed nothing for it: sessions are local",
                )
            }
            // The time of a connection and an answer without the ensemble is not part of the commit.
            Observed::Known(QuorumRead::Served { ms }) => {
                Observed::Known(QuorumRead::Served { ms: (ms - server.ms).max(0.1) })
            }
            read => read.clone(),
        }
    }

    /// The leader that this member follows.
    fn merge_leader(
        &self,
        key: &str,
        server: &ServerResponse,
        read: &Observed<QuorumRead>,
    ) -> Observed<Option<String>> {
        let srvr = match server.latest_srvr() {
            Some(srvr) => srvr,
            None if matches!(server.state, Ok(ServingState::Mute)) => {
                return Observed::unknown(server.explain_missing_srvr());
            }
            None => return Observed::Known(None),
        };
        if srvr.read_only {
            return Observed::Known(None);
        }
        if is_leading(srvr) {
            return Observed::Known(Some(key.to_owned()));
        }
        match self.find_followed_leader(server, srvr) {
            Some(leader) => Observed::Known(Some(leader)),
            None if matches!(read, Observed::Known(QuorumRead::Failed { .. })) => {
                Observed::unknown("it follows, and its leader did not answer")
            }
            // What the member forwards is committed: there is a leader, though it did not answer us.
            None => Observed::Known(Some(self.infer_leader())),
        }
    }

    /// Each epoch has one leader. A follower that has not yet applied a transaction of the new epoch still reports an older
    /// one.
    fn find_followed_leader(&self, server: &ServerResponse, srvr: &ZookeeperSrvr) -> Option<String> {
        let members = &self.responses.members;
        if let Some(id) = server.admin.admin.known().and_then(|admin| admin.leader.as_ref()) {
            let key = members.member_key(id);
            // A leader that is gone is still named for a while.
            if self.leaders.iter().any(|leader| leader.key == key) || !members.responses.contains_key(&key) {
                return Some(key);
            }
        }
        let epoch = srvr.epoch();
        let same = self.leaders.iter().find(|leader| leader.epoch == epoch);
        let newer = self.leaders.iter().filter(|leader| leader.epoch > epoch);
        same.or_else(|| newer.max_by_key(|leader| leader.epoch)).map(|leader| leader.key.clone())
    }

    /// The leader that followers must have: the only voter that did not answer, else one of several.
    fn infer_leader(&self) -> String {
        let Responses { servers, members, .. } = self.responses;
        let mut silent = members.listed.iter().filter(|(key, member)| {
            member.voter && members.responses.get(*key).is_none_or(|index| servers[*index].state.is_err())
        });
        match (silent.next(), silent.next()) {
            (Some((only, _)), None) => only.clone(),
            _ => "a server that did not answer".to_owned(),
        }
    }
}

fn no_answer<T>() -> Observed<T> {
    Observed::unknown("the member did not answer")
}

fn member_role(listed: &ListedMember, server: Option<&ServerResponse>, srvr: Option<&ZookeeperSrvr>) -> Role {
    match (server, srvr.map(|srvr| srvr.mode.as_str())) {
        _ if !listed.voter => Role::Learner,
        (None, _) => Role::Unknown,
        (Some(server), _) if matches!(server.state, Ok(ServingState::Mute)) => Role::Unknown,
        (Some(_), Some("leader" | "standalone")) => Role::Leader,
        (Some(_), Some("follower")) => Role::Follower,
        (Some(_), Some("observer")) => Role::Learner,
        (Some(_), _) => Role::Leaderless,
    }
}

fn to_endpoint(index: usize, responses: &Responses) -> Endpoint {
    let server = &responses.servers[index];
    Endpoint {
        url: server.address.authority(),
        origin: server.origin,
        reach: Reachability::from_result(&server.state, server.ms),
        member_id: responses.members.response_key(index).filter(|_| server.state.is_ok()).cloned(),
        cluster_id: None,
        shared_by: server.shared_by.clone(),
    }
}

/// Each server's own list, with the keys of `members`.
fn membership_views(
    zookeeper: &Zookeeper,
    servers: &[ServerResponse],
    members: &Members,
) -> Vec<MembershipView> {
    let to_view = |(key, index): (&String, &usize)| {
        let server = servers.get(*index).filter(|server| server.state.is_ok())?;
        let listed = if is_standalone(server) {
            // In an ensemble, the list of a standalone server does not count.
            (members.listed.len() == 1).then(|| members.listed.clone())?
        } else {
            let list = server.session.config.known()?;
            let listed = list.servers.iter().map(|(id, entry)| {
                let key = members.member_key(id);
                let response = members.responses.get(&key).and_then(|index| servers.get(*index));
                let unsure = Some(key.as_str()).filter(|key| key != id);
                let listed = to_listed_member(zookeeper, id, entry, response, unsure);
                (key, listed)
            });
            listed.collect()
        };
        Some(MembershipView { source: key.clone(), interface: "client".into(), members: listed })
    };
    members.responses.iter().filter_map(to_view).collect()
}

fn to_zookeeper_member(
    zookeeper: &Zookeeper,
    options: &ObserveOptions,
    index: usize,
    responses: &Responses,
) -> ZookeeperMember {
    let server = &responses.servers[index];
    let members = &responses.members;
    let key = members.response_key(index).cloned().unwrap_or_default();
    let authority = server.address.authority();
    let name = match members.listed.get(&key) {
        Some(member) => member.name.clone(),
        None if members.unlisted.contains_key(&key) => unlisted_name(zookeeper, members, &key),
        None => String::new(),
    };
    let why = match &server.state {
        Ok(ServingState::Serving(_)) => Reason::default(),
        Ok(ServingState::NotServing { .. }) => "it is not currently serving requests".into(),
        Ok(ServingState::Mute) => server.explain_missing_srvr(),
        Err(trouble) => trouble.into(),
    };
    let measured = responses.earlier.get(&authority);
    let last_run = responses.last.as_ref().and_then(|last| last.zookeeper_metrics.get(&authority));
    let longer_windows = server.metrics.known().map_or_else(Vec::new, |now| {
        let beginnings = zookeeper.connection.list_window_beginnings(options, responses.last.as_ref());
        let earlier = beginnings.into_iter().map(|sample| sample?.zookeeper_metrics.get(&authority));
        earlier.map(|then| window::build_longer_window(now, then)).collect()
    });
    ZookeeperMember {
        longer_windows,
        id: key,
        name,
        endpoint: authority,
        not_serving: matches!(server.state, Ok(ServingState::NotServing { .. })),
        srvr: Observed::from_option(server.latest_srvr().cloned(), &why),
        zxid: Observed::from_option(server.latest_srvr().map(|srvr| srvr.zxid), &why),
        zxid_before: Observed::from_option(server.first_srvr().map(|srvr| srvr.zxid), &why),
        config: own_member_list(server).map(|list| (*list).clone()),
        window: server
            .metrics
            .and_then(|now| window::build_window(now, measured.or(last_run), measured.is_some())),
        metrics: server.metrics.clone(),
        digest_matches_again: server.digest_matches_again,
        settings: merge_settings(server),
        admin: server.admin.admin.clone(),
        answers_any_word: server.any_word.clone(),
        snapshot: match server.local.facts.known().and_then(|facts| facts.snapshot) {
            // An AdminServer does not always report when its snapshot was written; the file shows it.
            Some(file) => Observed::Known(file),
            None => server.admin.snapshot.clone(),
        },
        here: server.local.facts.clone(),
    }
}

/// Takes each kind of setting from the best source: the running server, then its machine.
fn merge_settings(server: &ServerResponse) -> ZookeeperSettings {
    let admin = &server.admin;
    let local = &server.local;
    ZookeeperSettings {
        properties: prefer_known(&admin.properties, &local.properties),
        running: prefer_known(&server.conf, &admin.running),
        file: match (&admin.initial, &local.file) {
            // If both are unread, the machine's reason is the one that can be fixed.
            (Observed::Unknown(_), Observed::Unknown(_)) if !local.elsewhere => local.file.clone(),
            (initial, file) => prefer_known(initial, file),
        },
        expected: admin.expected,
    }
}

fn prefer_known<T: Clone>(best: &Observed<T>, other: &Observed<T>) -> Observed<T> {
    if best.known().is_none() && other.known().is_some() { other.clone() } else { best.clone() }
}

fn build_last_run(options: &ObserveOptions, members: &Members, natives: &[ZookeeperMember]) -> LastRun {
    let metrics = natives.iter().filter_map(|n| Some((n.endpoint.clone(), n.metrics.known()?.clone())));
    LastRun {
        taken_at: Some(options.now),
        members: members.listed.clone(),
        votes: members.votes.clone(),
        zookeeper_metrics: metrics.collect(),
        ..LastRun::default()
    }
}
