use crate::facts::{CommonFacts, ConsulFacts, EtcdFacts, Member, PeerFiles, Reason, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Gap, Outcome, Problem, Prohibition, Rule, Severity};
use crate::policy::Policy;
use crate::start::{Distrust, DistrustKind, TrustingPeer, find_distrust};

const REMEDY: Fix = Fix::changing_members(
    "Do not restart it yet. Put the old files back, or change the CA in three rolling restarts: trust both CAs, use the \
                      new certificates, drop the old CA.",
);

pub(super) const CHECK: Check = Check {
    slug: "peer-trust",
    family: Family::Transport,
    question: "Will the members accept each other with the certificates that are on disk now?",
    why: "Connections between members last for weeks, so a certificate that a peer does not trust does no harm at first. It shows when \
          a member restarts, and cannot connect again.",
    runbook: Some("change-ca"),
    thresholds: &[],
    sources: &[
        "the certificate and CA files that the settings of the servers on this machine name",
        "etcd client/pkg/transport/listener.go: certificates are read for each connection, the CA file only at the start",
    ],
    rules: &[
        Rule::Etcd { judge: judge_etcd, remedy: REMEDY },
        Rule::Zookeeper { judge: judge_zookeeper, remedy: REMEDY },
        Rule::Consul { judge: judge_consul, remedy: REMEDY },
    ],
};

fn judge_etcd(etcd: &EtcdFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let peers = etcd.members_with_status(facts).map(|(member, native, _)| TrustingPeer {
        member,
        files: native.vars.known().and_then(|vars| vars.peer_files.as_ref()),
        trust_read_at: native.metrics.known().and_then(|metrics| metrics.process_start_seconds),
    });
    judge_peers(&peers.collect::<Vec<_>>())
}

fn judge_zookeeper(zookeeper: &ZookeeperFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let peers = zookeeper.responding_members().filter_map(|native| {
        let files = native.here.known().and_then(|here| here.peer_files.as_ref());
        Some(TrustingPeer { member: facts.find_member(&native.id)?, files, trust_read_at: None })
    });
    judge_peers(&peers.collect::<Vec<_>>())
}

fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let peers = consul.responding_members(facts).map(|(member, native)| {
        let files = native.here.known().and_then(|here| here.config.known()?.peer_files.as_ref());
        TrustingPeer { member, files, trust_read_at: None }
    });
    judge_peers(&peers.collect::<Vec<_>>())
}

fn judge_peers(peers: &[TrustingPeer<'_>]) -> Outcome {
    let local: Vec<(&TrustingPeer<'_>, &PeerFiles)> =
        peers.iter().filter_map(|peer| Some((peer, peer.files?))).collect();
    if local.is_empty() {
        return Outcome::NotApplicable("no server on this machine verifies its peers by a CA file".into());
    }
    let (mut problems, mut gaps) = (Vec::new(), Vec::new());
    for (own, files) in &local {
        let others: Vec<&TrustingPeer<'_>> =
            peers.iter().filter(|peer| peer.member.id != own.member.id).collect();
        match (judge_files(own.member, files, &others), files.chain.reason().or(files.authorities.reason())) {
            (Some(problem), _) => {
                problems.push(problem.on_member(own.member.label()).with_prohibitions([Prohibition::Restart]))
            }
            (None, Some(why)) => gaps.push(Gap::new(
                Some(own.member.label()),
                Reason::about("its TLS files", why),
                Severity::Warning,
            )),
            (None, None) => {}
        }
    }
    match problems.is_empty() && gaps.is_empty() {
        true => Outcome::Clear(vec![("members", local.len().into())]),
        false => Outcome::Judged { problems, gaps },
    }
}

fn judge_files<'a>(own: &Member, files: &'a PeerFiles, others: &[&TrustingPeer<'a>]) -> Option<Problem> {
    let problem = |message| Problem::new(Severity::Warning, message);
    if let Some(why) = &files.unfit {
        let problem =
            problem("it cannot start with its TLS files for peers: {why}").with_value("why", why.as_str());
        return Some(
            problem
                .with_remedy(Fix::changing_members("Do not restart it yet. Put the right files in place.")),
        );
    }
    let Distrust { kind, peer, issuer, ca_file } = find_distrust(Some(own), files, others)?;
    let found = match kind {
        DistrustKind::NotTrusted => problem(
            "its certificate {file} is from {issuer}, which is not in {ca_file}: {peer} will refuse it after a restart",
        ),
        DistrustKind::NotReadYet => problem(
            "its certificate {file} is from {issuer}, which is newer than the start of {peer}: that member has not read it yet",
        ),
        DistrustKind::DoesNotTrust => {
            problem("its CA file {ca_file} lacks {issuer}: after a restart it will refuse {peer}")
        }
    };
    let found = found.with_value("file", files.cert_file.as_str()).with_value("issuer", issuer);
    Some(found.with_value("ca_file", ca_file).with_value("peer", peer))
}
