//! Discovers a cluster: queries all addresses at once, and those in the member lists as soon as they are known. No address
//! delays another; the slowest one determines the total time.

use super::listeners::{self, ClaimedSockets, MemberListeners};
use super::merge::{self, Responses};
use super::peer_port::{self, PeerResponse};
use super::query::{self, MemberConnection, QueryProgress};
use super::response::{MemberDetails, MemberStatus};
use super::shared_address::is_own_page;
use super::static_pod::PodClient;
use super::{Etcd, auth, brief, hash, heard_peers, kubernetes, mirror_pods, parse_address, window};
use crate::backend::ObserveOptions;
use crate::backend::last_run::LastRun;
use crate::backend::membership::ListedMembers;
use crate::facts::{EndpointOrigin, Facts, HashComparison, Observed};
use crate::port_probe::anonymous::Socket;
use crate::quorum;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::HttpClient;
use crate::transport::limits::{MAX_ADDRESSES, too_many_addresses};
use futures_util::future::{FutureExt, LocalBoxFuture, join_all};
use futures_util::stream::{FuturesUnordered, StreamExt};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// How long peer ports may still answer after everything else has. Where a firewall blocks them, a check must not wait
/// for its whole deadline.
const PEER_PORT_GRACE: Duration = Duration::from_millis(200);

/// How long a client port may be silent before the member is asked on its peer port, which serves without a quorum.
const SILENCE: Duration = Duration::from_millis(500);

pub(super) async fn observe_cluster(etcd: &Etcd, options: &ObserveOptions) -> Facts {
    let deadline = Deadline::after(options.timeout);
    let last = etcd.connection.load_last_run(options);
    if etcd.is_limited_to_quorum {
        let limit = deadline.limited_to(SILENCE.min(options.timeout / 8));
        if let Some(responses) = brief::query_serving_members(etcd, limit).await {
            return merge::merge_facts(etcd, options, responses, last, deadline.elapsed_ms());
        }
    }
    let http = etcd.connection.open_http().ok();
    let store = kubernetes::SharedStore::new(etcd.connection.target.kubernetes_prefix.as_deref())
        .with_earlier_result(etcd.kept.kubernetes.get(&()));
    let mut responses = {
        let mut collector = Collector {
            etcd,
            options,
            deadline,
            http: http.as_ref(),
            store: &store,
            last: last.as_ref(),
            responses: Responses::default(),
            untried: etcd.connection.given_addresses(),
            progress: BTreeMap::new(),
            queries: FuturesUnordered::new(),
            pending_statuses: 0,
            peer_queries: FuturesUnordered::new(),
            queried_peers: BTreeSet::new(),
            peer_list: None,
            claimed: ClaimedSockets::default(),
            hashing: false,
        };
        collector.run_queries().await;
        collector.finish_peer_ports().await;
        collector.responses
    };
    responses.kubernetes = store.into_facts();
    if let Some(store) = responses.kubernetes.known().filter(|store| store.unfinished.is_none())
        && etcd.connection.memory.is_some()
    {
        etcd.kept.kubernetes.insert((), store.clone());
    }
    if options.for_checks {
        mirror_pods::add_variables(&mut responses, deadline).await;
    }
    if let (Some(window), Some(http)) = (options.window, &http) {
        let deadline = deadline.extended_by(window);
        window::read_metrics_again(&mut responses.details, window, http, options, deadline).await;
    }
    if let Some(http) = &http {
        let deadline = deadline.extended_by(options.window.unwrap_or_default());
        heard_peers::add_heard_peers(&mut responses, http, options, deadline).await;
        responses.serves_unseen =
            heard_peers::ask_unseen_members(etcd, &mut responses, http, options, deadline).await;
    }
    merge::merge_facts(etcd, options, responses, last, deadline.elapsed_ms())
}

enum Response {
    Status(Box<MemberStatus>),
    Details(Box<MemberDetails>),
    Listeners(MemberListeners),
    Auth(Observed<bool>),
    /// The result is in the shared store.
    Kubernetes,
    Hashes(Observed<HashComparison>),
}

/// Runs the queries of one observation. A response may start further queries.
struct Collector<'a> {
    etcd: &'a Etcd,
    options: &'a ObserveOptions,
    deadline: Deadline,
    http: Option<&'a HttpClient>,
    store: &'a kubernetes::SharedStore,
    last: Option<&'a LastRun>,
    responses: Responses,
    untried: Vec<(Address, EndpointOrigin)>,
    /// Every address that was tried.
    progress: BTreeMap<Address, watch::Sender<QueryProgress>>,
    /// Awaited to their end.
    queries: FuturesUnordered<LocalBoxFuture<'a, Response>>,
    /// Number of status queries among `queries`.
    pending_statuses: usize,
    /// Dropped soon after the last of `queries` has ended.
    peer_queries: FuturesUnordered<LocalBoxFuture<'a, PeerResponse>>,
    queried_peers: BTreeSet<String>,
    /// The member list of a peer port, for when no client port gives one.
    peer_list: Option<Arc<ListedMembers>>,
    claimed: ClaimedSockets,
    hashing: bool,
}

impl<'a> Collector<'a> {
    /// Returns when only peer ports are still being queried, and the members are known without them.
    async fn run_queries(&mut self) {
        // A member that hangs must not take the time that hashing the others needs.
        let mut half_time = Box::pin(tokio::time::sleep(self.options.timeout / 2));
        let mut silence = Box::pin(tokio::time::sleep(SILENCE.min(self.options.timeout / 4)));
        let mut is_silence_over = false;
        let wants_hashes = self.wants_hashes();
        loop {
            self.query_new_addresses();
            if self.queries.is_empty() && (self.peer_queries.is_empty() || self.has_member_list()) {
                return;
            }
            tokio::select! {
                Some(response) = self.queries.next() => self.on_response(response),
                Some(response) = self.peer_queries.next() => self.on_peer_response(response),
                () = &mut silence, if !is_silence_over => {
                    is_silence_over = true;
                    self.query_silent_members();
                }
                () = &mut half_time, if wants_hashes && !self.hashing => self.start_hashing(),
            }
        }
    }

    fn query_new_addresses(&mut self) {
        for (address, origin) in std::mem::take(&mut self.untried) {
            if self.progress.contains_key(&address) {
                continue;
            }
            if origin == EndpointOrigin::Discovered && self.progress.len() >= MAX_ADDRESSES {
                self.report_skipped_address(address);
                continue;
            }
            let (sender, progress) = watch::channel(QueryProgress::default());
            self.progress.insert(address.clone(), sender);
            let etcd = self.etcd;
            let http = self.http;
            let options = self.options;
            let deadline = self.deadline;
            let pod = PodClient::find(etcd, &address);
            // A port-forward or a tunnel to a lost machine takes the whole deadline.
            let connection =
                MemberConnection::open(etcd, address, origin, deadline).map(Arc::new).boxed_local().shared();
            let shared = connection.clone();
            self.pending_statuses += 1;
            let same_pod = pod.clone();
            self.start_query(async move {
                let status = query::query_status(etcd, &*shared.await, http, deadline).await;
                Response::Status(Box::new(match same_pod {
                    Some(pod) => pod.query_status(status, deadline).await,
                    None => status,
                }))
            });
            self.start_query(async move {
                let connection = connection.await;
                Response::Details(Box::new(match pod {
                    Some(pod) => pod.query_details(etcd, &connection.address, http, options, deadline).await,
                    None => query::query_details(etcd, &connection, http, options, deadline, progress).await,
                }))
            });
        }
    }

    fn start_query(&self, query: impl Future<Output = Response> + 'a) {
        self.queries.push(query.boxed_local());
    }

    /// The first address beyond the limit is reported for all of them.
    fn report_skipped_address(&mut self, address: Address) {
        let trouble = too_many_addresses();
        let statuses = &mut self.responses.statuses;
        if !statuses.iter().any(|status| status.answer.as_ref().is_err_and(|other| *other == trouble)) {
            let status = MemberStatus::failed(address, EndpointOrigin::Discovered, trouble, 0.0);
            statuses.push(Arc::new(status));
        }
    }

    fn on_response(&mut self, response: Response) {
        match response {
            Response::Status(status) => self.on_status(Arc::from(status)),
            Response::Details(details) => {
                let mut statuses = self.responses.statuses.iter();
                if let Some(status) = statuses.find(|status| status.address.url() == details.url).cloned() {
                    let page_id = details.vars.known().and_then(|vars| vars.member_id.as_ref());
                    if is_own_page(page_id, &status, &self.responses.statuses) {
                        let sockets = listeners::sockets_in_vars(&status, &details.vars, &mut self.claimed);
                        self.probe_sockets(&status, sockets);
                    }
                    if !self.has_member_list() {
                        let urls = details.vars.known().map(listeners::peer_urls_in_arguments);
                        urls.iter().flatten().for_each(|url| self.query_peer(url));
                    }
                }
                self.responses.details.push(*details);
            }
            Response::Listeners(listeners) => self.responses.listeners.push(listeners),
            Response::Auth(enabled) => self.responses.auth.push(enabled),
            Response::Hashes(hashes) => self.responses.hashes = Some(hashes),
            Response::Kubernetes => {}
        }
    }

    fn has_member_list(&self) -> bool {
        self.peer_list.is_some() || self.responses.statuses.iter().any(|status| status.members.is_ok())
    }

    /// Without a list from a client port, that of a peer port leads to the other members.
    fn on_peer_response(&mut self, response: PeerResponse) {
        if let (Some(members), false) = (response.members(), self.has_member_list()) {
            // A presumed peer port may be that of another cluster on the same host.
            let mut known = self.etcd.connection.list_known_peers().flat_map(|peers| peers.members.values());
            if !self.has_queried_member(members)
                && !self.has_ports_of_member(&response.url, members)
                && !known.any(|peer| peer.peer_urls.contains(&response.url))
            {
                return;
            }
            let members = Arc::new(members.clone());
            self.query_members(&members);
            self.peer_list = Some(members);
            self.probe_advertised_sockets();
        }
        self.responses.peers.push(response);
    }

    fn has_queried_member(&self, members: &ListedMembers) -> bool {
        let answers = self.responses.statuses.iter().filter_map(|status| status.answer.as_ref().ok());
        answers.into_iter().any(|answer| members.contains_key(&answer.member_id))
            || client_addresses(members).any(|(address, _)| self.progress.contains_key(&address))
    }

    /// Whether a member has both ports of the server that was asked. Another cluster on its host would have other ports, so
    /// this list is its own, although it has another address of it.
    fn has_ports_of_member(&self, peer_url: &str, members: &ListedMembers) -> bool {
        let has_port = |urls: &[String], port: u16| {
            urls.iter().any(|url| Address::parse(url, false, 0).is_ok_and(|listed| listed.port == port))
        };
        let mut asked =
            self.progress.keys().filter_map(|client| Some((client, presume_peer_address(client)?)));
        asked.find(|(_, peer)| peer.url() == peer_url).is_some_and(|(client, peer)| {
            members.values().any(|member| {
                has_port(&member.client_urls, client.port) && has_port(&member.peer_urls, peer.port)
            })
        })
    }

    fn query_members(&mut self, members: &ListedMembers) {
        let declared = members.values().filter_map(|member| self.etcd.find_declared_address(&member.name));
        self.untried.extend(declared.map(|address| (address, EndpointOrigin::Discovered)));
        self.untried.extend(client_addresses(members));
        self.query_peers_of(members);
    }

    fn query_peers_of(&mut self, members: &ListedMembers) {
        members.values().flat_map(|member| &member.peer_urls).for_each(|url| self.query_peer(url));
    }

    fn query_peer(&mut self, url: &str) {
        if self.queried_peers.len() < MAX_ADDRESSES && self.queried_peers.insert(url.to_owned()) {
            let (etcd, http, now, deadline) = (self.etcd, self.http, self.options.now, self.deadline);
            let asked = url.to_owned();
            let ask = move || peer_port::query_peer(asked, http, now, deadline);
            let query = etcd.connection.reuse(
                &etcd.kept.refusals,
                url.to_owned(),
                PeerResponse::refuses_certificate,
                ask,
            );
            self.peer_queries.push(query.boxed_local());
        }
    }

    fn query_silent_members(&mut self) {
        let answered = |address: &&Address| self.responses.statuses.iter().any(|s| s.address == **address);
        let silent: Vec<Address> =
            self.progress.keys().filter(|address| !answered(address)).cloned().collect();
        silent.iter().for_each(|address| self.query_unanswered(address, false));
        self.query_fallbacks();
    }

    /// While no member has answered: the addresses that are known from elsewhere.
    fn query_fallbacks(&mut self) {
        if self.responses.statuses.iter().all(|status| status.answer.is_err()) {
            let etcd = self.etcd;
            self.untried.extend(etcd.connection.fallback_addresses(self.last, parse_address));
            etcd.connection.list_known_peers().for_each(|peers| self.query_peers_of(&peers.members));
        }
    }

    /// Asks the peer port of the member that gives no status at this address, and looks at its certificates. `own`:
    /// whether to look at that of the client port too.
    fn query_unanswered(&mut self, address: &Address, own: bool) {
        let statuses = self.responses.statuses.iter().filter_map(|status| status.members.as_ref().ok());
        let lists = statuses.chain(self.peer_list.as_deref()).chain(self.last.map(|last| &last.members));
        let peer_urls = find_peer_urls(address, lists);
        peer_urls.iter().for_each(|url| self.query_peer(url));
        let probe = listeners::probe_unanswered(
            &self.etcd.connection.credentials.dialer,
            address.clone(),
            own,
            peer_urls,
            self.deadline,
        );
        self.start_query(probe.map(Response::Listeners));
    }

    fn on_status(&mut self, status: Arc<MemberStatus>) {
        self.pending_statuses -= 1;
        if let Some(progress) = self.progress.get(&status.address) {
            progress.send_modify(|progress| progress.on_status(&status));
        }
        if let Ok(members) = &status.members {
            self.query_members(members);
        }
        let etcd = self.etcd;
        let http = self.http;
        let options = self.options;
        let deadline = self.deadline;
        let member = status.clone();
        let store = self.store;
        self.start_query(async move {
            kubernetes::read_through_member(&member, store, options, deadline).await;
            Response::Kubernetes
        });
        let member = status.clone();
        self.start_query(async move {
            Response::Auth(auth::is_auth_enabled(etcd, &member, http, deadline).await)
        });
        self.responses.statuses.push(status.clone());
        // This list may have the sockets of a member that answered before: a learner serves no list itself.
        self.probe_advertised_sockets();
        let trouble = status.answer.as_ref().err().or(status.members.as_ref().err());
        if let Some(trouble) = trouble.filter(|_| status.answer.is_err() || !self.has_member_list()) {
            self.query_unanswered(&status.address, trouble.kind.is_about_certificate());
        }
        self.on_status_complete();
    }

    fn probe_advertised_sockets(&mut self) {
        let peer_list = self.peer_list.clone();
        for status in self.responses.statuses.clone() {
            let statuses = &self.responses.statuses;
            let sockets =
                listeners::advertised_sockets(&status, statuses, peer_list.as_deref(), &mut self.claimed);
            self.probe_sockets(&status, sockets);
        }
    }

    /// Acts once the status of every known address is in.
    fn on_status_complete(&mut self) {
        if self.pending_statuses > 0 {
            return;
        }
        self.query_fallbacks();
        if self.untried.iter().any(|(address, _)| !self.progress.contains_key(address)) {
            return;
        }
        if lacks_quorum(&self.responses.statuses) {
            self.progress.values().for_each(|progress| progress.send_modify(|p| p.hopeless = true));
        }
        if self.wants_hashes() && !self.hashing {
            self.start_hashing();
        }
    }

    fn probe_sockets(&mut self, status: &Arc<MemberStatus>, sockets: Vec<Socket>) {
        if let Some(probe) =
            listeners::probe_sockets(self.etcd, status, sockets, self.options.deep, self.deadline)
        {
            self.start_query(probe.map(Response::Listeners));
        }
    }

    /// Members that have started on empty volumes can agree with a survivor on everything but the data.
    fn wants_hashes(&self) -> bool {
        let has_new_volumes = || {
            let workload = self.etcd.connection.target.describe_workload().unwrap_or_default();
            workload
                .find_new_volumes()
                .is_some_and(|found| !found.old.is_empty() && found.is_recent(self.options.now))
        };
        self.options.deep || self.options.for_checks && has_new_volumes()
    }

    fn start_hashing(&mut self) {
        self.hashing = true;
        let statuses = self.responses.statuses.clone();
        let deadline = self.deadline;
        self.start_query(async move {
            let main = merge::rank_reported_clusters(&statuses).into_iter().next().unwrap_or_default();
            Response::Hashes(hash::compare_hashes(&statuses, &main, deadline).await)
        });
    }

    /// Waits a little for the remaining peer ports, then probes those that answer in plaintext.
    async fn finish_peer_ports(&mut self) {
        let grace = self.etcd.connection.credentials.dialer.limit_probe(self.deadline, PEER_PORT_GRACE);
        while let Some(Some(response)) = grace.run(self.peer_queries.next()).await {
            self.responses.peers.push(response);
        }
        let peer_list = self.peer_list.as_deref();
        let probes = self.responses.peers.iter().filter_map(|response| {
            let (status, sockets) = listeners::peer_port_sockets(
                response,
                &self.responses.statuses,
                peer_list,
                &mut self.claimed,
            )?;
            listeners::probe_sockets(self.etcd, &status, sockets, self.options.deep, self.deadline)
        });
        let found = join_all(probes.collect::<Vec<_>>()).await;
        self.responses.listeners.extend(found);
    }
}

pub(super) fn client_addresses(members: &ListedMembers) -> impl Iterator<Item = (Address, EndpointOrigin)> {
    let urls = members.values().flat_map(|member| &member.client_urls);
    let addresses = urls.filter_map(|url| Address::parse(url, false, 2379).ok());
    addresses.map(|address| (address, EndpointOrigin::Discovered))
}

/// The peer URLs of the member with this client address. If no list has it, the port after it.
fn find_peer_urls<'l>(client: &Address, mut lists: impl Iterator<Item = &'l ListedMembers>) -> Vec<String> {
    let is_client =
        |url: &String| Address::parse(url, client.tls, 2379).is_ok_and(|address| address == *client);
    let listed = lists.find_map(|list| list.values().find(|member| member.client_urls.iter().any(is_client)));
    match listed {
        Some(member) => member.peer_urls.clone(),
        None => presume_peer_address(client).iter().map(Address::url).collect(),
    }
}

/// Presumes that the peer port follows the client port, as 2380 follows 2379.
pub(super) fn presume_peer_address(client: &Address) -> Option<Address> {
    Some(Address { port: client.port.checked_add(1)?, ..client.clone() })
}

/// Whether fewer voters answered than any of the lists requires.
fn lacks_quorum(statuses: &[Arc<MemberStatus>]) -> bool {
    let answers = statuses.iter().filter_map(|status| status.answer.as_ref().ok());
    let answered: BTreeSet<&str> = answers.map(|answer| answer.member_id.as_str()).collect();
    let mut lists = statuses.iter().filter_map(|status| status.members.as_ref().ok()).peekable();
    if lists.peek().is_none() {
        return answered.is_empty();
    }
    lists.all(|members| {
        let voters: Vec<&String> = members.iter().filter(|(_, m)| m.voter).map(|(id, _)| id).collect();
        let answering = voters.iter().filter(|id| answered.contains(id.as_str())).count();
        answering < quorum::majority_size(voters.len())
    })
}
