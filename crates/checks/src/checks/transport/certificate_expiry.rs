use super::listeners::{add_unseen_certificates, members_with_certificates, refused_endpoints};
use crate::facts::{Certificate, CommonFacts, Listener, ListenerKind, Member, Observed, Reason, TroubleKind};
use crate::finding::{
    Check, Family, Fix, Outcome, Problem, Prohibition, Remedy, Rule, Severity, Tally, Value,
};
use crate::policy::{Limit, Policy, Threshold};
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

const WARN: Threshold = Threshold {
    key: "certificate_days_warn",
    default: Limit::Days(30.0),
    source: "time to renew in working hours; cert-manager renews 30 days before the end of a 90-day certificate",
};
const CRITICAL: Threshold = Threshold {
    key: "certificate_days_critical",
    default: Limit::Days(7.0),
    source: "one week: the last working days before connections fail",
};
const CA_WARN: Threshold = Threshold {
    key: "ca_days_warn",
    default: Limit::Days(365.0),
    source: "openshift/cluster-etcd-operator: signer certificates critical at 365 days, because replacing a CA takes \
             long",
};

pub(in crate::checks) const CHECK: Check = Check {
    slug: "certificate-expiry",
    family: Family::Transport,
    question: "Are all certificates valid, and not about to expire?",
    why: "Clients cannot connect if their certificate or the server's certificate has expired. Expired peer \
          certificates look like a network partition, and the cluster loses quorum.",
    runbook: Some("expired-certificates"),
    thresholds: &[WARN, CRITICAL, CA_WARN],
    sources: &[
        "etcd issue 12427: auto-TLS certificates expire after a year and are not renewed",
        "openshift/cluster-etcd-operator: signer expiry alerts",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::changing_members(
                "Renew the certificate and replace the file in place. etcd needs no restart: it reads the file \
                   again for each new connection.",
            ),
            zookeeper: Fix::changing_members(
                "Renew the certificate and replace the key store. Then restart the servers one at a time, \
                        unless they reload key stores (client.certReload=true, sslQuorumReloadCertFiles=true).",
            ),
            consul: Fix::changing_members(
                "Renew the certificate, replace the file, and make the agent read it again: `consul reload`.",
            ),
            vault: Fix::changing_members(
                "Renew the certificate, replace the file, and send SIGHUP to the server. It reads the file again, and \
                    stays unsealed.",
            ),
        },
    }],
};

fn judge(facts: &CommonFacts, policy: &Policy, now: Timestamp) -> Outcome {
    let mut tally = Tally::new();
    let expired = [TroubleKind::CertificateExpired, TroubleKind::PeerCertificateExpired];
    let refused = refused_endpoints(facts, &expired, "a certificate at {address} has expired: {detail}");
    if members_with_certificates(facts).next().is_none() && refused.is_empty() {
        tally.add_gap(Reason::nobody_to_ask("no member answered"), Severity::Critical);
    }
    tally.add_problems(refused);
    tally.add_problems(check_simultaneous_expiry(facts, policy, now));
    let mut ends: Vec<Timestamp> = Vec::new();
    if let Some(own) = &facts.own_certificate {
        ends.push(own.certificate.not_after);
        let problem = check_expiry(&own.certificate, OWN_MESSAGES, &WARN, policy, now);
        tally.add_problems(problem.map(|problem| problem.with_value("file", own.path.clone())));
    }
    tally.judge_each(&facts.api_server_certificates, |(_, found), tally| match found {
        Observed::Known(own) => {
            ends.push(own.certificate.not_after);
            let problem = check_expiry(&own.certificate, API_SERVER_MESSAGES, &WARN, policy, now);
            let problem = problem.map(|problem| problem.with_value("file", own.path.clone()));
            tally.add_problems(problem.map(|problem| problem.with_remedy(RENEW_FOR_API_SERVER)));
        }
        // A runner of a pipeline has the config file, but often no login to the hosts.
        Observed::Unknown(why) => {
            tally.add_gap_out_of_sight(
                Reason::about("the API server's client certificate", why),
                Severity::Critical,
            );
        }
    });
    add_unseen_certificates(facts, &mut tally);
    tally.judge_each(members_with_certificates(facts), |member, tally| {
        for listener in member.listeners.iter().filter(|_| member.reachable) {
            let what = format!("the certificate of its {} listener", listener.kind.name());
            if is_tls_peer_listener(member, listener) {
                tally.need_for_restart(&what, &listener.chain);
            } else {
                tally.need(&what, &listener.chain, Severity::Critical);
            }
        }
        for served in served_certificates(member) {
            ends.push(served.certificate.not_after);
            if is_renewed_by_consul(served.certificate, now) {
                continue;
            }
            let (messages, warn) = if served.leaf { (LEAF_MESSAGES, &WARN) } else { (CA_MESSAGES, &CA_WARN) };
            let problem = check_expiry(served.certificate, messages, warn, policy, now);
            let is_refused =
                served.kinds.contains(&ListenerKind::Peer.name()) && !served.certificate.is_valid_at(now);
            tally.add_problems(problem.map(|problem| {
                let problem = problem.with_prohibitions(is_refused.then_some(Prohibition::NewConnections));
                let problem = problem.with_value("listener", served.kinds.join(" and "));
                problem.with_value("addresses", served.addresses)
            }));
        }
    });
    let first = ends.iter().min();
    if let Some(first) = first {
        tally.add_evidence("first_to_expire", Value::Time(*first));
    }
    tally.into_outcome().clear_only_if(first.is_some(), "no listener uses TLS")
}

/// A peer port behind a firewall is not known to have a certificate, unless its URL says so.
fn is_tls_peer_listener(member: &Member, listener: &Listener) -> bool {
    let has_tls_url = member.peer_urls.iter().any(|url| url.starts_with("https://"));
    listener.kind == ListenerKind::Peer && (has_tls_url || listener.plaintext.known() == Some(&false))
}

/// Consul's own CA issues certificates for three days. An agent renews them before 90 % of that time has passed
/// (`calculateSoftExpiry` in its agent/cache-types/connect_ca_leaf.go): only a late renewal is a problem.
pub fn is_renewed_by_consul(certificate: &Certificate, now: Timestamp) -> bool {
    let is_from_consul = certificate.issuer.contains(".ca.") && certificate.issuer.ends_with(".consul");
    let used = 1.0 - days_left(certificate, now) / days_left(certificate, certificate.not_before);
    is_from_consul && !certificate.ca && now < certificate.not_after && (0.0..0.95).contains(&used)
}

/// A certificate, and where a member serves it.
struct ServedCertificate<'a> {
    certificate: &'a Certificate,
    leaf: bool,
    kinds: Vec<&'static str>,
    addresses: Vec<String>,
}

impl ServedCertificate<'_> {
    fn expires_with(&self, other: &Certificate, leaf: bool) -> bool {
        self.leaf == leaf
            && self.certificate.not_after == other.not_after
            && self.certificate.not_before == other.not_before
            && (leaf || self.certificate.subject == other.subject)
    }
}

/// Every certificate of a member once, with all the sockets that serve it or one that ends in the same second.
fn served_certificates(member: &Member) -> Vec<ServedCertificate<'_>> {
    let mut all: Vec<ServedCertificate<'_>> = Vec::new();
    for listener in &member.listeners {
        for (at, certificate) in listener.chain.known().into_iter().flatten().enumerate() {
            let leaf = at == 0;
            let kind = listener.kind.name();
            let address = listener.address.clone();
            match all.iter_mut().find(|served| served.expires_with(certificate, leaf)) {
                Some(known) => {
                    if !known.kinds.contains(&kind) {
                        known.kinds.push(kind);
                    }
                    known.addresses.push(address);
                }
                None => all.push(ServedCertificate {
                    certificate,
                    leaf,
                    kinds: vec![kind],
                    addresses: vec![address],
                }),
            }
        }
    }
    all
}

/// The messages about one certificate: it expires soon, has expired, or is not valid yet.
struct ExpiryMessages {
    expires: &'static str,
    expired: &'static str,
    early: &'static str,
}

const LEAF_MESSAGES: ExpiryMessages = ExpiryMessages {
    expires: "the {listener} certificate expires in {days} ({expires})",
    expired: "the {listener} certificate expired {days} ago ({expires})",
    early: "the {listener} certificate is not valid before {begins}",
};
const CA_MESSAGES: ExpiryMessages = ExpiryMessages {
    expires: "a CA in the {listener} chain, {subject}, expires in {days} ({expires})",
    expired: "a CA in the {listener} chain, {subject}, expired {days} ago ({expires})",
    early: "a CA in the {listener} chain, {subject}, is not valid before {begins}",
};
const OWN_MESSAGES: ExpiryMessages = ExpiryMessages {
    expires: "quorate's client certificate {file} expires in {days} ({expires})",
    expired: "quorate's client certificate {file} expired {days} ago ({expires})",
    early: "quorate's client certificate {file} is not valid before {begins}",
};
const API_SERVER_MESSAGES: ExpiryMessages = ExpiryMessages {
    expires: "the API server's client certificate {file} expires in {days} ({expires})",
    expired: "the API server's client certificate {file} expired {days} ago ({expires})",
    early: "the API server's client certificate {file} is not valid before {begins}",
};

const RENEW_FOR_API_SERVER: Fix = Fix::changing_members(
    "Renew it on that node, with kubeadm by `kubeadm certs renew apiserver-etcd-client`. Then restart its API server.",
);

fn check_expiry(
    certificate: &Certificate,
    messages: ExpiryMessages,
    warn: &Threshold,
    policy: &Policy,
    now: Timestamp,
) -> Option<Problem> {
    let left = days_left(certificate, now);
    let problem = if now < certificate.not_before {
        Problem::new(Severity::Critical, messages.early)
            .with_value("begins", Value::Time(certificate.not_before))
    } else if left < 0.0 {
        Problem::new(Severity::Critical, messages.expired)
    } else {
        Problem::new(expiry_severity(left, warn, policy)?, messages.expires)
    };
    Some(
        problem
            .with_value("days", Value::Days(left.abs().floor() as i64))
            .with_value("expires", Value::Time(certificate.not_after))
            .with_value("subject", certificate.subject.clone()),
    )
}

fn expiry_severity(days_left: f64, warn: &Threshold, policy: &Policy) -> Option<Severity> {
    if days_left < policy.value(&CRITICAL) {
        Some(Severity::Critical)
    } else if days_left < policy.value(warn) {
        Some(Severity::Warning)
    } else {
        None
    }
}

fn days_left(certificate: &Certificate, now: Timestamp) -> f64 {
    certificate.not_after.duration_since(now).as_secs_f64() / 86_400.0
}

/// Peer certificates that expire on the same day cause a quorum loss. Reported only when renewal is due: certificates
/// issued together always expire together, which alone is not a fault.
fn check_simultaneous_expiry(facts: &CommonFacts, policy: &Policy, now: Timestamp) -> Option<Problem> {
    let leaf = |member: &Member| {
        let peer = member.listeners.iter().find(|l| l.kind == ListenerKind::Peer)?;
        peer.chain.known()?.first().cloned()
    };
    let leaves: Vec<Certificate> = members_with_certificates(facts).map(leaf).collect::<Option<_>>()?;
    let first = leaves.first().filter(|_| leaves.len() > 1)?;
    if leaves.iter().any(|leaf| utc_date(leaf.not_after) != utc_date(first.not_after)) {
        return None;
    }
    let severity = expiry_severity(days_left(first, now), &WARN, policy)?;
    let message = if days_left(first, now) < 0.0 {
        "the peer certificates of all {members} members expired on {expires}: members cannot open new connections to each other, so restart none before you have read the runbook all-certificates-expired"
    } else {
        "the peer certificates of all {members} members expire on {expires}: the cluster loses quorum on that day"
    };
    Some(
        Problem::new(severity, message)
            .with_value("members", leaves.len())
            .with_value("expires", Value::Time(first.not_after)),
    )
}

fn utc_date(moment: Timestamp) -> Date {
    moment.to_zoned_datetime(TimeZone::UTC).date()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{
        TestFacts, assert_problems, assert_unknown, certificate, etcd_cluster, listener,
    };
    use crate::facts::{OwnCertificate, Reachability, Trouble};
    use jiff::SignedDuration;

    fn certificate_expiring_in(sample: &TestFacts, days: i64) -> Certificate {
        let not_after = sample.0.taken_at + SignedDuration::from_hours(24 * days + 12);
        Certificate { not_after, ..certificate("10.0.0.2") }
    }

    fn with_leaf_expiring_in(days: i64) -> TestFacts {
        let mut sample = etcd_cluster(3);
        let leaf = certificate_expiring_in(&sample, days);
        sample.member_mut("n2").listeners[0].chain = Observed::Known(vec![leaf]);
        sample
    }

    #[test]
    fn leaf_certificates_are_checked() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &with_leaf_expiring_in(31), &[]);
        assert_problems(&CHECK, &with_leaf_expiring_in(20), &[Severity::Warning]);
        assert_problems(&CHECK, &with_leaf_expiring_in(5), &[Severity::Critical]);
        assert_problems(&CHECK, &with_leaf_expiring_in(-2), &[Severity::Critical]);
        let Outcome::Judged { problems, .. } = with_leaf_expiring_in(5).run_check(&CHECK) else {
            unreachable!("a hit")
        };
        assert_eq!(problems[0].member.as_deref(), Some("n2"));
        assert!(problems[0].sentence().starts_with("the client certificate expires in 5 days"));
    }

    #[test]
    fn a_certificate_that_consul_renews_is_reported_when_that_is_late() {
        for (hours_left, expected) in
            [(71, &[][..]), (8, &[]), (2, &[Severity::Critical]), (-1, &[Severity::Critical])]
        {
            let mut sample = etcd_cluster(1);
            let not_after = sample.0.taken_at + SignedDuration::from_hours(hours_left);
            let leaf = Certificate {
                issuer: "CN=pri-9fr1jfd1.consul.ca.0387b6c9.consul".into(),
                not_before: not_after - SignedDuration::from_hours(72),
                not_after,
                ..certificate("10.0.0.1")
            };
            sample.member_mut("n1").listeners[0].chain = Observed::Known(vec![leaf]);
            assert_problems(&CHECK, &sample, expected);
        }
    }

    #[test]
    fn a_ca_is_reported_earlier() {
        let mut sample = etcd_cluster(3);
        let chain =
            vec![certificate("10.0.0.1"), Certificate { ca: true, ..certificate_expiring_in(&sample, 100) }];
        sample.member_mut("n1").listeners[1].chain = Observed::Known(chain);
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
    }

    #[test]
    fn the_certificate_of_each_api_server_is_checked() {
        let with_days = |days| {
            let mut sample = etcd_cluster(3);
            let certificate = certificate_expiring_in(&sample, days);
            let own = OwnCertificate { path: "apiserver-etcd-client.crt".into(), certificate };
            sample.0.common.api_server_certificates.insert("n2".into(), Observed::Known(own));
            sample
        };
        assert_problems(&CHECK, &with_days(300), &[]);
        assert_problems(&CHECK, &with_days(20), &[Severity::Warning]);
        assert_problems(&CHECK, &with_days(3), &[Severity::Critical]);
        let mut unread = with_days(300);
        unread.0.common.api_server_certificates.insert("n3".into(), Observed::unknown("no login"));
        assert_unknown(&CHECK, &unread, Severity::Critical);
    }

    #[test]
    fn the_own_certificate_is_checked() {
        let mut sample = etcd_cluster(3);
        let certificate = certificate_expiring_in(&sample, 3);
        sample.0.common.own_certificate = Some(OwnCertificate { path: "client.pem".into(), certificate });
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
    }

    #[test]
    fn simultaneous_peer_expiry_is_reported() {
        let mut sample = etcd_cluster(3);
        let leaf = certificate_expiring_in(&sample, 20);
        for name in ["n1", "n2", "n3"] {
            sample.member_mut(name).listeners[1].chain = Observed::Known(vec![leaf.clone()]);
        }
        assert_problems(&CHECK, &sample, &[Severity::Warning; 4]);
    }

    #[test]
    fn one_certificate_on_two_sockets_is_one_finding() {
        let mut sample = etcd_cluster(1);
        let leaf = certificate_expiring_in(&sample, 5);
        for listener in &mut sample.member_mut("n1").listeners {
            listener.chain = Observed::Known(vec![leaf.clone()]);
        }
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        let Outcome::Judged { problems, .. } = sample.run_check(&CHECK) else { unreachable!("a hit") };
        assert!(problems[0].sentence().starts_with("the client and peer certificate expires"));
    }

    /// The certificate may be the reason why they cannot be reached.
    #[test]
    fn members_that_do_not_answer_are_checked_too() {
        let mut sample = etcd_cluster(3).stop_member("n3");
        assert_unknown(&CHECK, &sample, Severity::Warning);
        let leaf = certificate_expiring_in(&sample, -2);
        let mut peer = listener("3", ListenerKind::Peer, 2380);
        peer.chain = Observed::Known(vec![leaf]);
        sample.member_mut("n3").listeners = vec![peer];
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        let mut silent = etcd_cluster(3);
        silent.0.common.members.clear();
        let trouble = Trouble::new(TroubleKind::PeerCertificateExpired, "in a test");
        silent.0.common.endpoints[0].reach = Reachability::Failed(trouble);
        assert_problems(&CHECK, &silent, &[Severity::Critical]);
    }

    #[test]
    fn unread_certificates_are_a_gap() {
        let mut unread = etcd_cluster(3);
        unread.member_mut("n1").listeners[0].chain = Observed::unknown("no answer");
        assert_unknown(&CHECK, &unread, Severity::Critical);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
        let mut plain = etcd_cluster(1);
        for listener in &mut plain.member_mut("n1").listeners {
            listener.chain = Observed::Known(vec![]);
        }
        assert!(matches!(plain.run_check(&CHECK), Outcome::NotApplicable(_)));
    }
}
