//! Merges the responses of all addresses into the facts of one cluster. Reports that differ are all kept, as views.

use super::agent::Agent;
use super::connect::is_token_refusal;
use super::declared_names::add_declared_names;
use super::last_run::{build_last_run, list_term_growth};
use super::main_cluster::{MainCluster, choose_main_cluster};
use super::native_facts::to_consul_facts;
use super::response::{MemberDetails, MemberStatus};
use super::responses::Responses;
use super::rpc_port::{self, RpcPort};
use super::{Consul, forming, leader, metrics, parse_address, shared_address};
use crate::backend::ObserveOptions;
use crate::backend::connection::{published_id, rank_cluster_ids};
use crate::backend::last_run::{LastRun, carry_position};
use crate::backend::membership::ListedMembers;
use crate::facts::*;
use crate::transport::address::Address;
use std::collections::BTreeMap;
use std::rc::Rc;

pub(super) fn merge_facts(
    consul: &Consul,
    options: &ObserveOptions,
    mut responses: Responses,
    last: Option<LastRun>,
    duration_ms: f64,
) -> Facts {
    responses.statuses.sort_by_key(|status| consul.connection.address_order(&status.address));
    shared_address::drop_foreign_answers(&mut responses);
    let statuses = &responses.statuses;
    let main = choose_main_cluster(statuses);
    let mut cluster_ids = rank_cluster_ids(statuses.iter().filter_map(|status| status.cluster_id()));
    cluster_ids.sort_by_key(|id| main.id() != Some(id));
    let (list, membership) = choose_membership(consul, statuses, &main, last.as_ref());
    let main = main.id().cloned();
    let merger = MemberMerger { consul, responses: &responses, list: &list, main };
    let mut common = CommonFacts {
        endpoints: statuses.iter().map(|status| to_endpoint(status)).collect(),
        members: list.iter().map(|(id, listed)| merger.merge_member(id, listed)).collect(),
        unlisted: merger.merge_unlisted(),
        views: membership_views(statuses, &list),
        forming: forming::describe_forming_cluster(&responses, last.as_ref()),
        cluster_ids,
        relayed_leader: statuses
            .iter()
            .find_map(|status| Some(status.relayed.as_ref()?.leader.clone()))
            .filter(|id| list.contains_key(id)),
        ..consul.connection.common_facts(membership)
    };
    let mut native = to_consul_facts(consul, options, &responses);
    leader::drop_stale_leader(&mut common.members, &native.members);
    for member in common.members.iter_mut().filter(|member| !member.peer_urls.is_empty()) {
        let settings = native.find_answer(member).and_then(|own| own.settings.known());
        let advertised = settings.map(|settings| settings.rpc_advertised.clone());
        member.own_peer_url = advertised.filter(|own| !own.is_empty() && !member.peer_urls.contains(own));
    }
    if common.unconfirmed_membership_reason().is_none() {
        native.remembered =
            last.as_ref().and_then(|last| last.remember_position(common.backend, &common.members));
        let committed =
            native.leader(&common).and_then(|(_, leader)| Some(leader.raft.known()?.commit_index));
        let add_position = carry_position(common.backend, last.as_ref(), &common.members, committed);
        let last = last.filter(|last| common.cluster_ids.first() == Some(&last.cluster_id));
        let run = add_position(build_last_run(&common, last.as_ref(), options.now));
        let beginnings = consul.connection.list_window_beginnings(options, last.as_ref());
        native.term_growth =
            last.as_ref().map(|last| list_term_growth(last, &beginnings, &run)).unwrap_or_default();
        native.departed.clone_from(&run.departed);
        consul.connection.stage_last_run(run, last);
    }
    consul.connection.assemble_facts(options, duration_ms, common, NativeFacts::Consul(native))
}

/// The members of the main cluster, and the source of the list.
fn choose_membership(
    consul: &Consul,
    statuses: &[Rc<MemberStatus>],
    main: &MainCluster,
    last: Option<&LastRun>,
) -> (ListedMembers, Observed<MembershipSource>) {
    let why = match main {
        MainCluster::One { configuration, .. } => {
            let mut listed = to_listed_members(configuration);
            // Gossip may not know the name of a server, or have forgotten it.
            for agent in statuses.iter().filter_map(|status| status.agent.as_ref().ok()) {
                if let Some(member) =
                    listed.get_mut(&agent.config.node_id).filter(|member| member.name.is_empty())
                {
                    member.name.clone_from(&agent.config.node_name);
                }
            }
            if let Some(last) = last {
                add_missing_names(&mut listed, &last.members);
            }
            add_declared_names(&mut listed, &consul.connection.target.members);
            return (listed, Observed::Known(MembershipSource::Cluster));
        }
        MainCluster::Several(clusters) => {
            format!(
                "the addresses lead to {clusters} clusters of the same size: see split-brain, or name the servers of one cluster").into() }
        MainCluster::Unknown => {
            let Some(server) = statuses.iter().find(|status| status.is_consul) else {
                return consul
                    .connection
                    .fallback_membership(last)
                    .unwrap_or_else(|| (ListedMembers::new(), Observed::unknown("no endpoint answered")));
            };
            if refuses_token_without_leader(server)
                && let Some(remembered) = recall_membership(consul, last)
            {
                return remembered;
            }
            match &server.configuration {
                Err(trouble) => Reason::about("raft's configuration could not be read", trouble),
                Ok(_) => Reason::new(ReasonKind::NoLeaderSinceStart, "the servers have had no leader since its start, and have no member list"),
            }
        }
    };
    (ListedMembers::new(), Observed::unknown(why))
}

/// With access control, a server that was restarted without a leader knows no token.
pub(super) fn refuses_token_without_leader(status: &MemberStatus) -> bool {
    status.agent.as_ref().is_err_and(is_token_refusal)
        && status.leader_address.known().is_some_and(Option::is_none)
}

/// The members of an earlier run.
fn recall_membership(
    consul: &Consul,
    last: Option<&LastRun>,
) -> Option<(ListedMembers, Observed<MembershipSource>)> {
    let found = consul.connection.fallback_membership(last)?;
    matches!(found.1, Observed::Known(MembershipSource::Remembered { .. })).then_some(found)
}

fn add_missing_names(members: &mut ListedMembers, known: &ListedMembers) {
    for (id, member) in members.iter_mut().filter(|(_, member)| member.name.is_empty()) {
        member.name = known.get(id).map(|known| known.name.clone()).unwrap_or_default();
    }
}

pub(super) fn to_listed_members(configuration: &[RaftServer]) -> ListedMembers {
    let listed = configuration.iter().map(|server| {
        let member = ListedMember {
            name: server.name.clone(),
            voter: server.voter,
            peer_urls: vec![server.address.clone()],
            client_urls: Vec::new(),
        };
        (server.id.clone(), member)
    });
    listed.collect()
}

/// Each server's own configuration. A name that it lacks is not a difference.
fn membership_views(statuses: &[Rc<MemberStatus>], list: &ListedMembers) -> Vec<MembershipView> {
    let has_direct = statuses.iter().any(|status| !status.is_shared() && status.configuration.is_ok());
    let views = statuses.iter().filter(|status| !(status.is_shared() && has_direct)).filter_map(|status| {
        let configuration = status.configuration.as_ref().ok().filter(|servers| !servers.is_empty())?;
        let mut members = to_listed_members(configuration);
        add_missing_names(&mut members, list);
        Some(MembershipView { source: status.node_id()?.to_owned(), interface: "client".into(), members })
    });
    views.collect()
}

fn to_endpoint(status: &MemberStatus) -> Endpoint {
    Endpoint {
        url: status.address.url(),
        origin: status.origin,
        reach: match status.relayed {
            Some(_) => Reachability::Answered { ms: status.ms },
            None => Reachability::from_result(&status.agent, status.ms),
        },
        member_id: status.node_id().map(str::to_owned),
        cluster_id: status.cluster_id(),
        shared_by: status.shared_by.clone(),
    }
}

pub(super) struct MemberMerger<'a> {
    consul: &'a Consul,
    pub(super) responses: &'a Responses,
    pub(super) list: &'a ListedMembers,
    /// Id of the cluster that most servers belong to.
    main: Option<String>,
}

impl MemberMerger<'_> {
    fn merge_member(&self, id: &str, listed: &ListedMember) -> Member {
        let answered = self.find_status(id, listed);
        self.build_member(id, listed, answered, answered.or_else(|| self.find_tried_status(listed)))
    }

    /// `answered`: the server's own answers; `tried`: what came from the address that was tried for it.
    pub(super) fn build_member(
        &self,
        id: &str,
        listed: &ListedMember,
        answered: Option<&MemberStatus>,
        tried: Option<&MemberStatus>,
    ) -> Member {
        let open = tried.filter(|status| {
            answered.is_none() && (status.answers_without_token() || refuses_token_without_leader(status))
        });
        let reachable = answered.or(open);
        let details = reachable.and_then(|status| self.responses.details.get(&status.address.url()));
        let agent = latest_agent(answered, details);
        let raft = agent.map(Agent::raft_stats).and_then(|raft| raft.known().cloned());
        let leader = match open {
            Some(status) => {
                status.leader_address.known().map(|address| self.find_server_id(address.as_deref()?))
            }
            None => raft.as_ref().map(|raft| self.find_leader(id, raft)),
        };
        let refusal =
            |status: &'_ MemberStatus| status.agent.as_ref().err().map(|refusal| refusal.detail.clone());
        let why = match open.map(|status| (status.withheld.as_ref(), refusal(status))) {
            Some((Some(withheld), _)) => withheld.detail.clone(),
            Some((None, Some(refusal))) => refusal,
            _ => "the server did not answer".into(),
        };
        let why = &why;
        Member {
            id: published_id(id),
            name: listed.name.clone(),
            voter: listed.voter,
            // Raft's configuration has only servers that have joined.
            started: true,
            role: member_role(id, listed, leader.as_ref()),
            client_urls: Vec::new(),
            peer_urls: listed.peer_urls.clone(),
            possible_names: Vec::new(),
            inferred: false,
            other_cluster_id: None,
            is_vouched_for: false,
            boot: None,
            tls_files: None,
            is_unjudged: false,
            fails_clients: false,
            reads_own_copy: false,
            own_peer_url: None,
            peer_troubles: BTreeMap::new(),
            endpoint: tried
                .map(|status| status.address.url())
                .or_else(|| listed.client_urls.first().cloned()),
            trouble: if reachable.is_some() { None } else { Some(self.find_trouble(listed, tried)) },
            reachable: reachable.is_some(),
            zone: self.consul.connection.member_zone(&listed.name),
            version: Observed::from_option(agent.map(|agent| agent.config.version.clone()), why),
            leader: Observed::from_option(leader, why),
            term: Observed::from_option(raft.map(|raft| raft.term), why),
            quorum_read: details.map(|details| details.read.clone()).unwrap_or_default(),
            log_sync: details.map_or_else(Observed::default, |details| {
                details.metrics.and_then(|metrics| {
                    let why = "nothing was written to its log in the last interval of 10 s";
                    Observed::from_option(metrics::sync_latency(metrics), why)
                })
            }),
            store_commit: Observed::unknown("Consul's state is in memory"),
            clock: answered.map(|status| status.clock.clone()).unwrap_or_default(),
            listeners: answered.map(|status| self.merge_listeners(status, listed)).unwrap_or_default(),
        }
    }

    /// The status of a member of this cluster. Of several servers with its id, it is the one at the listed address: the others
    /// are copies.
    pub(super) fn find_status(&self, id: &str, listed: &ListedMember) -> Option<&MemberStatus> {
        let statuses = self.responses.statuses.iter().map(Rc::as_ref);
        let mut own = statuses
            .filter(|status| status.node_id() == Some(id) && status.is_in_cluster(self.main.as_ref()))
            .peekable();
        let first = own.peek().copied();
        own.find(|status| status.rpc_address().is_some_and(|address| listed.peer_urls.contains(&address)))
            .or(first)
    }

    /// The address that was tried for a member that did not answer: the declared one, else one on the host of its RPC address
    /// unless other members share the host.
    fn find_tried_status(&self, listed: &ListedMember) -> Option<&MemberStatus> {
        let members = &self.consul.connection.target.members;
        let declared = members.get(&listed.name).and_then(|member| member.endpoint.as_ref());
        let urls = declared.into_iter().chain(&listed.client_urls);
        let addresses: Vec<Address> = urls.filter_map(|url| parse_address(url).ok()).collect();
        let mut statuses =
            self.responses.statuses.iter().map(Rc::as_ref).filter(|status| !status.is_client());
        if !addresses.is_empty() {
            return statuses.find(|status| status.node_id().is_none() && addresses.contains(&status.address));
        }
        let host = rpc_host(listed)?;
        if self.list.values().filter(|other| rpc_host(other).as_ref() == Some(&host)).count() > 1 {
            return None;
        }
        statuses.find(|status| status.node_id().is_none() && status.address.host == host)
    }

    fn find_trouble(&self, listed: &ListedMember, tried: Option<&MemberStatus>) -> Trouble {
        let rpc_port =
            find_rpc_address(listed).and_then(|address| self.responses.rpc_ports.get(&address.authority()));
        let trouble = tried.and_then(|status| status.agent.as_ref().err());
        let is_hidden = rpc_port
            .and_then(|port| port.unreachable.as_ref())
            .is_some_and(|closed| closed.kind.means_out_of_reach());
        if is_hidden && self.are_all_containers_known() {
            let gone = Trouble::new(TroubleKind::ConnectionRefused, "no container that runs has its node id");
            return trouble.filter(|trouble| trouble.kind.proves_down()).cloned().unwrap_or(gone);
        }
        explain_silence(rpc_port, trouble)
    }

    /// A pod gets a new address at each start. If there is a container for each server, and each is stopped or has said which server
    /// it is, no other one runs. A server without a leader that knows no token cannot say that, and is in no quorum.
    fn are_all_containers_known(&self) -> bool {
        let target = &self.consul.connection.target;
        let is_known = |status: &Rc<MemberStatus>| match &status.agent {
            Ok(_) => true,
            Err(trouble) => trouble.kind.proves_down() || refuses_token_without_leader(status),
        };
        let mut given =
            self.responses.statuses.iter().filter(|status| status.origin == EndpointOrigin::Given);
        target.containers.is_some() && self.list.len() <= target.members.len() && given.all(is_known)
    }

    fn find_leader(&self, id: &str, raft: &RaftStats) -> Option<String> {
        if raft.state == RaftStats::LEADER {
            return Some(id.to_owned());
        }
        let address = Some(&raft.leader_address).filter(|address| !address.is_empty())?;
        self.find_server_id(address)
    }

    /// The server with this RPC address, else the address itself.
    fn find_server_id(&self, address: &str) -> Option<String> {
        let mut members = self.list.iter();
        let server = members.find(|(_, member)| member.peer_urls.iter().any(|url| url == address));
        Some(server.map_or_else(|| address.to_owned(), |(id, _)| id.clone()))
    }

    fn merge_listeners(&self, status: &MemberStatus, listed: &ListedMember) -> Vec<Listener> {
        let clients = self.responses.listeners.get(&status.address.url()).cloned().unwrap_or_default();
        let rpc_ports = listed.peer_urls.iter().filter_map(|address| self.responses.rpc_ports.get(address));
        let settings = status.agent.as_ref().map(Agent::settings).unwrap_or_default();
        let rpc = rpc_ports.map(|port| match port.unreachable {
            None => port.listener.clone(),
            Some(_) => rpc_port::listener_from_settings(port, &settings),
        });
        clients.into_iter().chain(rpc).collect()
    }
}

/// The RPC port shows whether the server is running, wherever it serves HTTP.
fn explain_silence(rpc_port: Option<&RpcPort>, trouble: Option<&Trouble>) -> Trouble {
    let refused = trouble.filter(|trouble| trouble.kind.proves_down());
    let detail = match (rpc_port, trouble) {
        (Some(RpcPort { address, unreachable: Some(closed), .. }), _) if closed.kind.proves_down() => {
            return refused.cloned().unwrap_or_else(|| {
                let detail = format!("nothing listens on its RPC port {address}");
                Trouble::new(TroubleKind::ConnectionRefused, detail)
            });
        }
        // A request that is late does not tell whether it had a connection.
        (Some(RpcPort { unreachable: Some(lost), .. }), Some(late))
            if lost.kind.means_out_of_reach() && late.kind == TroubleKind::NoAnswer =>
        {
            return lost.clone();
        }
        // By default a server serves HTTP on loopback only: then a refused connection proves nothing.
        (Some(RpcPort { address, unreachable, .. }), Some(_)) if refused.is_some() => match unreachable {
            None => format!(
                "nothing serves HTTP there, but its RPC port {address} answers: name its HTTP address"
            ),
            Some(_) => format!(
                "nothing serves HTTP there, and its RPC port {address} cannot be reached from here: name its HTTP \
                 address"
            ),
        },
        (_, Some(trouble)) => return trouble.clone(),
        (Some(RpcPort { address, unreachable: None, .. }), None) => {
            format!("its HTTP address is not known; its RPC port {address} accepts connections")
        }
        (_, None) => "its HTTP address is not known: name it as an endpoint".to_owned(),
    };
    Trouble::new(TroubleKind::AddressUnknown, detail)
}

/// The config file has no RPC addresses: then it is the default port on the machine of the endpoint.
pub(super) fn find_rpc_address(member: &ListedMember) -> Option<Address> {
    if let Some(listed) = member.peer_urls.first() {
        return Address::parse(listed, false, 8300).ok();
    }
    let http = parse_address(member.client_urls.first()?).ok().filter(|address| !address.is_loopback())?;
    Some(Address { port: 8300, tls: false, ..http })
}

fn rpc_host(member: &ListedMember) -> Option<String> {
    Address::parse(member.peer_urls.first()?, false, 8300).ok().map(|address| address.host)
}

/// An election may have ended between the two answers.
pub(super) fn latest_agent<'a>(
    status: Option<&'a MemberStatus>,
    details: Option<&'a MemberDetails>,
) -> Option<&'a Agent> {
    let again = details.and_then(|details| details.agent_again.as_ref());
    again.or_else(|| status.and_then(|status| status.agent.as_ref().ok()))
}

/// `leader`: the one that the member reports, if it answered.
fn member_role(id: &str, listed: &ListedMember, leader: Option<&Option<String>>) -> Role {
    match leader {
        _ if !listed.voter => Role::Learner,
        Some(Some(leader)) if leader == id => Role::Leader,
        Some(Some(_)) => Role::Follower,
        Some(None) => Role::Leaderless,
        None => Role::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::port_probe::anonymous::{Socket, unknown_listener};

    /// A server whose HTTP port refuses connections.
    fn explain_refusal(rpc_trouble: Option<TroubleKind>) -> Trouble {
        let address = Address::parse("10.0.0.1:8300", false, 8300).expect("an address");
        let port = RpcPort {
            address: address.authority(),
            listener: unknown_listener(&Socket::new(ListenerKind::Peer, address, ""), "in a test"),
            unreachable: rpc_trouble.map(|kind| Trouble::new(kind, "in a test")),
            answered: false,
            socket: None,
        };
        let refused = Trouble::new(TroubleKind::ConnectionRefused, "nothing listens on that port");
        explain_silence(Some(&port), Some(&refused))
    }

    #[test]
    fn a_server_is_down_only_if_its_rpc_port_refuses_connections_too() {
        for (rpc_trouble, is_down) in [
            (Some(TroubleKind::ConnectionRefused), true),
            (Some(TroubleKind::ConnectTimeout), false),
            (Some(TroubleKind::HostUnreachable), false),
            (None, false),
        ] {
            let trouble = explain_refusal(rpc_trouble);
            assert_eq!(trouble.kind.proves_down(), is_down, "{rpc_trouble:?}: {trouble}");
            let member = |id: &str, trouble| Member {
                id: id.into(),
                role: Role::Follower,
                leader: Observed::Known(Some("1".into())),
                trouble,
                ..Member::default()
            };
            let mut members = [member("1", Some(trouble)), member("2", None)];
            leader::drop_stale_leader(&mut members, &[]);
            assert_eq!(members[1].leader.known() == Some(&None), is_down, "the leader, if it may be running");
        }
    }
}
