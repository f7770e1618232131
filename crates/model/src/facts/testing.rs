//! Clusters for the tests of this crate, written as one word for each member.

use super::*;

/// Members `n1`… with the ids `1`…. Each is a voter that follows `n1` and serves a quorum read, unless its words, joined by `+`,
/// say otherwise.
pub(crate) fn build_cluster(members: &str) -> CommonFacts {
    CommonFacts {
        backend: BackendKind::Etcd,
        endpoints: Vec::new(),
        cluster_ids: Vec::new(),
        members: (1..).zip(members.split_whitespace()).map(|(id, words)| build_member(id, words)).collect(),
        unlisted: Vec::new(),
        membership: Observed::Known(MembershipSource::Cluster),
        views: Vec::new(),
        own_certificate: None,
        api_server_certificates: Default::default(),
        zones_declared: false,
        backups: None,
        data_dirs: Default::default(),
        machines: Default::default(),
        drills: None,
        baseline: None,
        votes: VoteRule::Majority,
        forming: None,
        relayed_leader: None,
        foreign_servers: Vec::new(),
        silent_retired: Vec::new(),
        activity: None,
        workload: None,
        runs: Vec::new(),
    }
}

pub(crate) const BALANCER: &str = "https://balancer:2379";

/// Puts these members behind one address.
pub(crate) fn add_balancer(facts: &mut CommonFacts, ids: &[&str]) {
    facts.endpoints.push(Endpoint {
        url: BALANCER.into(),
        origin: EndpointOrigin::Given,
        reach: Reachability::Answered { ms: 1.0 },
        member_id: None,
        cluster_id: None,
        shared_by: ids.iter().map(|id| (*id).to_owned()).collect(),
    });
}

fn build_member(id: usize, words: &str) -> Member {
    let listed = Member {
        id: id.to_string(),
        name: format!("n{id}"),
        voter: true,
        started: true,
        peer_urls: vec![format!("https://10.0.0.{id}:2380")],
        endpoint: Some(format!("https://10.0.0.{id}:2379")),
        ..Member::default()
    };
    let serving = Member {
        reachable: true,
        role: if id == 1 { Role::Leader } else { Role::Follower },
        leader: Observed::Known(Some("1".into())),
        term: Observed::Known(2),
        quorum_read: Observed::Known(QuorumRead::Served { ms: 1.0 }),
        ..listed.clone()
    };
    let unreachable = |kind| Member { trouble: Some(Trouble::new(kind, "in a test")), ..listed.clone() };
    let failed =
        |after_ms, refused| Observed::Known(QuorumRead::Failed { why: "no".into(), after_ms, refused });
    words.split('+').fold(serving, |member, word| match word {
        "ok" => member,
        "down" => unreachable(TroubleKind::ConnectionRefused),
        "silent" => unreachable(TroubleKind::NoAnswer),
        "closes" => unreachable(TroubleKind::EmptyReply),
        "far" => unreachable(TroubleKind::ConnectTimeout),
        "unnamed" => unreachable(TroubleKind::DnsFailure),
        "expired" => unreachable(TroubleKind::PeerCertificateExpired),
        "errs" => unreachable(TroubleKind::ServerError),
        "wrong-ca" => unreachable(TroubleKind::WrongCa),
        "new" => Member { started: false, ..listed.clone() },
        "learner" => Member { voter: false, role: Role::Learner, ..member },
        "no-leader" => Member { leader: Observed::Known(None), role: Role::Leaderless, ..member },
        "follows-2" => Member { leader: Observed::Known(Some("2".into())), ..member },
        "later-term" => Member { term: Observed::Known(3), ..member },
        "unasked" => Member { quorum_read: Observed::unknown("no login"), ..member },
        "refuses" => Member { quorum_read: failed(1.0, true), ..member },
        "given-up" => Member { quorum_read: failed(100.0, false), ..member },
        "waited" => Member { quorum_read: failed(2000.0, false), ..member },
        "balanced" => Member { endpoint: Some(BALANCER.into()), ..member },
        "vouched" => Member { is_vouched_for: true, ..member },
        "unjudged" => Member { is_unjudged: true, ..member },
        "fails-clients" => Member { fails_clients: true, ..member },
        other => unreachable!("no member is {other}"),
    })
}
