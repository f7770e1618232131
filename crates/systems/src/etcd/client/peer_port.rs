//! The HTTP pages of the peer ports: a second, independent view of the membership, the id of the cluster, and a clock that
//! is precise to the round trip. With `--peer-client-cert-auth` a peer port normally refuses us.

use super::parse;
use crate::backend::clock;
use crate::backend::membership::ListedMembers;
use crate::facts::{
    ClockOffset, CommonFacts, EtcdPeerView, ListedMember, MembershipView, Observed, Reachability, Trouble,
    TroubleKind,
};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::HttpClient;
use jiff::Timestamp;
use std::collections::BTreeMap;

/// The response of one peer URL.
#[derive(Clone)]
pub(super) struct PeerResponse {
    /// The peer URL from the member list, or the presumed one.
    pub(super) url: String,
    answer: Result<PeerMembers, Trouble>,
    clock: Observed<ClockOffset>,
    took_ms: f64,
    /// How long the client port was waited for.
    limit_ms: f64,
}

/// A round trip between members takes less than the heartbeat interval, 100 ms by default.
const PROMPT_MS: f64 = 300.0;

/// `/members` of a peer port.
#[derive(Clone)]
struct PeerMembers {
    cluster_id: Option<String>,
    members: ListedMembers,
}

/// Reads the members, then the time: the second request reuses the connection, so that the clock is uncertain by only half a
/// round trip.
pub(super) async fn query_peer(
    url: String,
    http: Option<&HttpClient>,
    now: Timestamp,
    deadline: Deadline,
) -> PeerResponse {
    let limit_ms = deadline.elapsed_ms() + deadline.remaining().as_secs_f64() * 1000.0;
    let failed = |url, trouble: Trouble| {
        let clock = Observed::unknown(&trouble);
        PeerResponse { url, answer: Err(trouble), clock, took_ms: f64::INFINITY, limit_ms }
    };
    let Some(http) = http else {
        return failed(url, Trouble::new(TroubleKind::TlsFailure, "the TLS material makes no HTTP client"));
    };
    let base = match Address::parse(&url, false, 2380) {
        Ok(address) => address.url(),
        Err(reason) => return failed(url, Trouble::new(TroubleKind::DnsFailure, reason)),
    };
    let began = deadline.elapsed_ms();
    let page = match http.get_ok(&format!("{base}/members"), deadline).await {
        Ok(page) => page,
        Err(trouble) => return failed(url, trouble),
    };
    let answer = parse::parse_peer_members(&page.body).map(|members| PeerMembers {
        cluster_id: page.header("x-etcd-cluster-id").map(str::to_owned),
        members,
    });
    let sent = deadline.elapsed_ms();
    let probed = http.get_ok(&format!("{base}/raft/probing"), deadline).await;
    let received = deadline.elapsed_ms();
    let clock = match probed.and_then(|answer| parse::parse_probing_time(&answer.body)) {
        Ok(theirs) => Observed::Known(peer_clock_offset(theirs, now, sent, received)),
        Err(trouble) => Observed::unknown(trouble),
    };
    PeerResponse { url, answer, clock, took_ms: received - began, limit_ms }
}

fn peer_clock_offset(theirs: Timestamp, start: Timestamp, sent_ms: f64, received_ms: f64) -> ClockOffset {
    let middle = clock::wall_time(start, (sent_ms + received_ms) / 2.0);
    ClockOffset {
        offset_ms: theirs.duration_since(middle).as_secs_f64() * 1000.0,
        uncertainty_ms: (received_ms - sent_ms) / 2.0,
    }
}

impl PeerResponse {
    /// Whether both requests together took much less time than a client waits.
    pub(super) fn is_prompt(&self) -> bool {
        self.took_ms <= PROMPT_MS
    }

    /// Whether a silent client port has had clearly more time than this port has needed. With a short `--timeout`, a busy member
    /// that has a leader answers on one port and misses the other.
    fn outruns_client_port(&self) -> bool {
        self.is_prompt() && self.limit_ms >= PROMPT_MS + self.took_ms
    }

    pub(super) fn has_answered(&self) -> bool {
        self.answer.is_ok()
    }

    pub(super) fn refuses_certificate(&self) -> bool {
        self.answer.as_ref().is_err_and(|refusal| refusal.kind.is_about_certificate())
    }

    pub(super) fn members(&self) -> Option<&ListedMembers> {
        self.answer.as_ref().ok().map(|answer| &answer.members)
    }

    /// Why no connection was made; `None` if something listens there.
    fn connection_trouble(&self) -> Option<&Trouble> {
        self.answer.as_ref().err().filter(|trouble| {
            matches!(
                trouble.kind,
                TroubleKind::ConnectionRefused
                    | TroubleKind::ConnectTimeout
                    | TroubleKind::DnsFailure
                    | TroubleKind::HostUnreachable
            )
        })
    }
}

/// The responses, by peer URL as the member list has it.
#[derive(Default)]
pub(super) struct PeerResponses(BTreeMap<String, PeerResponse>);

impl PeerResponses {
    pub(super) fn new(responses: Vec<PeerResponse>) -> Self {
        PeerResponses(responses.into_iter().map(|response| (response.url.clone(), response)).collect())
    }

    /// What the first peer URL that answered reports.
    pub(super) fn member_view(&self, listed: &ListedMember) -> Observed<EtcdPeerView> {
        if let Some((url, answer)) = self.first_answer(&listed.peer_urls) {
            return Observed::Known(EtcdPeerView {
                url: url.to_owned(),
                cluster_id: answer.cluster_id.clone(),
                serves_clients: Observed::default(),
            });
        }
        let Some(url) = listed.peer_urls.first() else {
            return Observed::unknown("no peer URL is known");
        };
        match self.0.get(url).map(|response| &response.answer) {
            Some(Err(trouble)) => Observed::unknown(trouble),
            _ => Observed::unknown("its peer port gave no answer while everything else was read"),
        }
    }

    /// Clusters whose peer ports answered, each with the list that one of its members has.
    pub(super) fn member_lists(&self) -> impl Iterator<Item = (&String, &ListedMembers)> {
        let answers = self.0.values().filter_map(|response| response.answer.as_ref().ok());
        answers.filter_map(|answer| Some((answer.cluster_id.as_ref()?, &answer.members)))
    }

    /// Whether a server of this cluster answers at the URL, and lists the member.
    pub(super) fn has_member(&self, url: &str, cluster_id: Option<&str>, id: &str) -> bool {
        let answer = self.0.get(url).and_then(|response| response.answer.as_ref().ok());
        answer.is_some_and(|answer| {
            answer.cluster_id.as_deref() == cluster_id && answer.members.contains_key(id)
        })
    }

    /// Peer URLs of a member that could not be connected to.
    pub(super) fn connection_troubles(&self, listed: &ListedMember) -> BTreeMap<String, Trouble> {
        let late =
            || Trouble::new(TroubleKind::ConnectTimeout, "no connection while everything else was read");
        let trouble = |url: &String| match self.0.get(url) {
            Some(response) => response.connection_trouble().cloned(),
            None => Some(late()),
        };
        listed.peer_urls.iter().filter_map(|url| Some((url.clone(), trouble(url)?))).collect()
    }

    pub(super) fn member_clock(&self, listed: &ListedMember) -> Option<Observed<ClockOffset>> {
        let responses = listed.peer_urls.iter().filter_map(|url| self.0.get(url));
        responses.map(|response| &response.clock).find(|clock| clock.known().is_some()).cloned()
    }

    /// The lists that the peer ports of these members report.
    pub(super) fn membership_views(&self, list: &ListedMembers) -> impl Iterator<Item = MembershipView> {
        list.iter().filter_map(|(id, listed)| {
            let (_, answer) = self.first_answer(&listed.peer_urls)?;
            Some(MembershipView {
                source: id.clone(),
                interface: "peer".into(),
                members: answer.members.clone(),
            })
        })
    }

    /// Notes on every member that answered only on its peer port that its process is running: the trouble is then in the
    /// client listener, or in what we present to it.
    pub(super) fn mark_reachable(&self, common: &mut CommonFacts) {
        for member in common.members.iter_mut().filter(|member| !member.reachable) {
            let reported =
                self.first_answer(&member.peer_urls).and_then(|(_, answer)| answer.cluster_id.clone());
            member.other_cluster_id =
                reported.filter(|id| common.cluster_ids.first().is_some_and(|own| own != id));
            let Some(trouble) = member.trouble.as_mut().filter(|trouble| !trouble.is_defragmenting()) else {
                continue;
            };
            if trouble.kind == TroubleKind::NoAnswer && self.are_silent(&member.peer_urls) {
                trouble.add_silent_peer_port();
            }
            let urls: Vec<String> = member.peer_urls.iter().chain(&member.own_peer_url).cloned().collect();
            let Some(response) = self.find_running(&urls, trouble.kind) else { continue };
            let answers = if response.has_answered() { "answers" } else { "accepts connections" };
            let note = format!("; its peer port {} {answers}, so the process runs", response.url);
            add_running_note(trouble, &note);
            // etcd answers clients only once it has found a leader. Where the peer port is slow, too, the machine is busy.
            if trouble.kind == TroubleKind::NoAnswer && response.outruns_client_port() {
                member.leader = Observed::Known(None);
            }
            for endpoint in common.endpoints.iter_mut().filter(|e| Some(&e.url) == member.endpoint.as_ref()) {
                if let Reachability::Failed(trouble) = &mut endpoint.reach {
                    add_running_note(trouble, &note);
                }
            }
        }
    }

    /// The response that proves that the process is running. If the client port refuses connections, a peer port that refuses
    /// our certificate proves it too.
    fn find_running(&self, urls: &[String], trouble: TroubleKind) -> Option<&PeerResponse> {
        self.first_response(urls).or_else(|| {
            let mut responses = urls.iter().filter_map(|url| self.0.get(url));
            responses.find(|response| response.refuses_certificate()).filter(|_| trouble.proves_down())
        })
    }

    pub(super) fn are_silent(&self, urls: &[String]) -> bool {
        let is_silent = |response: &PeerResponse| {
            response.answer.as_ref().is_err_and(|trouble| trouble.kind == TroubleKind::NoAnswer)
        };
        !urls.is_empty() && urls.iter().all(|url| self.0.get(url).is_some_and(is_silent))
    }

    fn first_answer(&self, urls: &[String]) -> Option<(&str, &PeerMembers)> {
        let response = self.first_response(urls)?;
        Some((response.url.as_str(), response.answer.as_ref().ok()?))
    }

    fn first_response(&self, urls: &[String]) -> Option<&PeerResponse> {
        urls.iter().filter_map(|url| self.0.get(url)).find(|response| response.has_answered())
    }
}

/// A running member may serve clients on another address, such as loopback: then a refused connection proves nothing.
fn add_running_note(trouble: &mut Trouble, note: &str) {
    trouble.detail = std::mem::take(&mut trouble.detail).followed_by(note);
    if trouble.kind.proves_down() {
        trouble.kind = TroubleKind::AddressUnknown;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{Endpoint, EndpointOrigin, Member};

    fn answered_peer(url: &str) -> PeerResponse {
        let answer = PeerMembers { cluster_id: Some("c1".into()), members: BTreeMap::new() };
        PeerResponse {
            url: url.into(),
            answer: Ok(answer),
            clock: Observed::default(),
            took_ms: 1.0,
            limit_ms: 2000.0,
        }
    }

    fn listed_member(urls: &[&str]) -> ListedMember {
        ListedMember { peer_urls: urls.iter().map(|u| (*u).to_owned()).collect(), ..ListedMember::default() }
    }

    #[test]
    fn a_client_port_that_had_too_little_time_shows_no_lack_of_a_leader() {
        let find_leader = |limit_ms| {
            let peer = PeerResponse { limit_ms, ..answered_peer("http://10.0.0.1:2380") };
            let mut common =
                super::super::open_sample().connection.common_facts(Observed::unknown("in a test"));
            let trouble = Some(Trouble::new(TroubleKind::NoAnswer, "no answer within the deadline"));
            common.members = vec![Member { peer_urls: vec![peer.url.clone()], trouble, ..Member::default() }];
            PeerResponses::new(vec![peer]).mark_reachable(&mut common);
            common.members[0].leader.known().cloned()
        };
        assert_eq!(find_leader(2000.0), Some(None));
        assert_eq!(find_leader(20.0), None);
    }

    #[test]
    fn the_first_url_that_answered_speaks_for_the_member() {
        let refused = PeerResponse {
            url: "http://a:1".into(),
            answer: Err(Trouble::new(TroubleKind::ConnectionRefused, "nothing listens on that port")),
            clock: Observed::default(),
            took_ms: f64::INFINITY,
            limit_ms: 2000.0,
        };
        let peers = PeerResponses::new(vec![refused, answered_peer("http://b:1")]);
        let both = peers.member_view(&listed_member(&["http://a:1", "http://b:1"]));
        assert_eq!(both.known().map(|v| v.url.as_str()), Some("http://b:1"));
        let one = peers.member_view(&listed_member(&["http://a:1"]));
        assert!(one.reason().is_some_and(|why| why.as_str().contains("connection-refused")), "{one:?}");
        assert!(
            peers
                .member_view(&listed_member(&["http://late:1"]))
                .reason()
                .is_some_and(|why| why.as_str().contains("no answer"))
        );
        assert!(peers.member_view(&listed_member(&[])).reason().is_some());
    }

    /// n1 refuses clients, and its peer port gives this answer.
    fn troubles_after(peer: PeerResponse) -> (TroubleKind, TroubleKind) {
        let refused = || Trouble::new(TroubleKind::ConnectionRefused, "nothing listens on that port");
        let client = "http://10.0.0.1:2379".to_owned();
        let connection = super::super::open_sample().connection;
        let mut common = connection.common_facts(Observed::unknown("in a test"));
        common.members = vec![Member {
            peer_urls: vec![peer.url.clone()],
            endpoint: Some(client.clone()),
            trouble: Some(refused()),
            ..Member::default()
        }];
        common.endpoints = vec![Endpoint {
            shared_by: Vec::new(),
            url: client,
            origin: EndpointOrigin::Given,
            reach: Reachability::Failed(refused()),
            member_id: None,
            cluster_id: None,
        }];
        PeerResponses::new(vec![peer]).mark_reachable(&mut common);
        let member = common.members[0].trouble.as_ref().expect("it does not answer clients");
        let endpoint = common.endpoints[0].reach.trouble().expect("it refuses connections");
        (member.kind, endpoint.kind)
    }

    #[test]
    fn a_member_with_an_open_peer_port_is_not_down() {
        let failed = |kind| PeerResponse {
            answer: Err(Trouble::new(kind, "in a test")),
            ..answered_peer("https://10.0.0.1:2380")
        };
        let running = [answered_peer("http://10.0.0.1:2380"), failed(TroubleKind::ClientCertificate)];
        for peer in running {
            let (member, endpoint) = troubles_after(peer);
            assert!(!member.proves_down() && !endpoint.proves_down(), "{member:?}, {endpoint:?}");
        }
        for kind in [TroubleKind::ConnectionRefused, TroubleKind::ConnectTimeout] {
            assert!(troubles_after(failed(kind)).0.proves_down(), "{kind:?}");
        }
    }

    #[test]
    fn a_clock_is_off_by_no_more_than_half_the_round_trip() {
        let start: Timestamp = "2026-11-24T12:00:00Z".parse().expect("a valid time");
        let theirs: Timestamp = "2026-11-24T12:00:01.006Z".parse().expect("a valid time");
        let clock = peer_clock_offset(theirs, start, 4.0, 8.0);
        assert!((clock.offset_ms - 1000.0).abs() < 0.01, "{clock:?}");
        assert_eq!(clock.uncertainty_ms, 2.0);
    }
}
