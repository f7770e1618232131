//! What differs between a baseline and a cluster. Each difference has the value `change`, a word for scripts.

use super::settings::{CurrentSettings, read_cluster_settings, read_member_settings};
use super::{find_recorded, has_seen_chain, list_client_urls, list_leaves, sort_urls};
use crate::address::Address;
use crate::facts::{
    Baseline, BaselineCertificate, BaselineMember, Certificate, CommonFacts, Facts, Member, Observed, Reason,
    SecuritySettings, TroubleKind,
};
use crate::finding::{Fix, Gap, Outcome, Problem, Severity};

const AUTOPILOT_REMEDY: Fix = Fix::new(
    "Autopilot removes a server that has failed: bring that server back, and it joins again. Only if it \
                                was retired, record that: `quorate baseline save`.",
);

#[derive(Debug, Default)]
pub struct Comparison {
    pub problems: Vec<Problem>,
    /// Changes that `check` does not report, such as a renewed certificate.
    pub harmless: Vec<Problem>,
    pub gaps: Vec<Gap>,
}

impl Comparison {
    pub fn into_outcome(self) -> Outcome {
        match self.problems.is_empty() && self.gaps.is_empty() {
            true => Outcome::clear(),
            false => Outcome::Judged { problems: self.problems, gaps: self.gaps },
        }
    }

    fn add_change(&mut self, member: Option<String>, change: &'static str, problem: Problem) {
        let list = if problem.severity == Severity::Info { &mut self.harmless } else { &mut self.problems };
        list.push(Problem { member, ..problem.with_value("change", change) });
    }
}

pub fn compare_members(baseline: &Baseline, facts: &CommonFacts) -> Comparison {
    let mut found = Comparison::default();
    if let Some(why) = facts.unconfirmed_membership_reason() {
        found.gaps.push(Gap::new(None, Reason::about("the members", why), Severity::Critical));
        return found;
    }
    let mut missing: Vec<&BaselineMember> = baseline.members.iter().collect();
    // Ids first: a stranger can take the name of a member.
    let mut members: Vec<&Member> = facts.members.iter().collect();
    members.sort_by_key(|member| baseline.members.iter().all(|old| old.id != member.id));
    for member in members {
        let is_same_place = |old: &BaselineMember| has_same_peer_urls(old, member, facts);
        let has_name = |old: &BaselineMember| member.name.is_empty() || old.name == member.name;
        let by_id = missing.iter().position(|old| old.id == member.id);
        match by_id.or_else(|| missing.iter().position(|old| has_name(old) && is_same_place(old))) {
            Some(at) => compare_member(missing.remove(at), member, facts, &mut found),
            None => {
                let problem = Problem::new(
                    Severity::Critical,
                    "this member is not in the baseline: id {id}, at {peer_urls}",
                );
                let problem = problem
                    .with_value("id", member.id.as_str())
                    .with_value("peer_urls", member.peer_urls.clone());
                found.add_change(Some(member.label()), "unknown-member", problem);
            }
        }
    }
    for old in missing {
        let problem = Problem::new(
            Severity::Warning,
            "it is in the baseline with the id {id}, but is no longer a member",
        );
        let problem = match facts.backend.profile().members.removes_dead_servers {
            true => problem.with_remedy(AUTOPILOT_REMEDY),
            false => problem,
        };
        let label = if old.name.is_empty() { &old.id } else { &old.name };
        found.add_change(Some(label.clone()), "missing-member", problem.with_value("id", old.id.as_str()));
    }
    found
}

/// A pod or a container gets another IP address at each start.
fn has_same_peer_urls(old: &BaselineMember, member: &Member, facts: &CommonFacts) -> bool {
    sort_urls(&old.peer_urls) == sort_urls(&member.peer_urls)
        || are_passing_addresses(&old.peer_urls, &member.peer_urls, member, facts)
}

/// Only for a member that has the name of one of the containers.
fn are_passing_addresses(before: &[String], now: &[String], member: &Member, facts: &CommonFacts) -> bool {
    let is_ip = |url: &String| {
        Address::parse(url, false, 1).is_ok_and(|address| address.host.parse::<core::net::IpAddr>().is_ok())
    };
    let mut containers = facts.workload.iter().flat_map(|workload| &workload.containers);
    containers.any(|container| container.member_name == member.name) && before.iter().chain(now).all(is_ip)
}

fn compare_member(old: &BaselineMember, member: &Member, facts: &CommonFacts, found: &mut Comparison) {
    let mut add = |change, severity, message, before: String, now: String| {
        let before = if before.is_empty() { "none".to_owned() } else { before };
        let problem = Problem::new(severity, message).with_value("before", before).with_value("now", now);
        found.add_change(Some(member.label()), change, problem);
    };
    if old.id != member.id {
        let message = "it was replaced: its id is {now}, in the baseline {before}";
        add("replaced-member", Severity::Warning, message, old.id.clone(), member.id.clone());
    } else if old.name != member.name {
        add(
            "name",
            Severity::Warning,
            "its name in the baseline is {before}",
            old.name.clone(),
            member.name.clone(),
        );
    }
    if !has_same_peer_urls(old, member, facts) {
        let message =
            "its peer address is {now}, in the baseline {before}: another machine may have its vote";
        add("peer-urls", Severity::Critical, message, old.peer_urls.join(", "), member.peer_urls.join(", "));
    }
    let client_urls = list_client_urls(member, facts.backend);
    if member.started
        && sort_urls(&old.client_urls) != client_urls
        && !are_passing_addresses(&old.client_urls, &client_urls, member, facts)
    {
        let message = "it advertises {now} to clients, in the baseline {before}";
        add("client-urls", Severity::Warning, message, old.client_urls.join(", "), client_urls.join(", "));
    }
    if old.voter != member.voter {
        let [before, now] =
            [old.voter, member.voter].map(|voter| if voter { "voter" } else { "non-voter" }.to_owned());
        add("vote", Severity::Warning, "it is a {now}, in the baseline a {before}", before, now);
    }
}

pub fn compare_security(baseline: &Baseline, facts: &Facts) -> Comparison {
    let mut found = Comparison::default();
    if facts.common.reachable_members().next().is_none() {
        found.gaps.push(Gap::new(None, Reason::nobody_to_ask("no member answered"), Severity::Warning));
        return found;
    }
    compare_settings(&baseline.settings, &read_cluster_settings(facts), None, &mut found);
    for member in &facts.common.members {
        let Some(old) = find_recorded(baseline, member) else { continue };
        let missing = match explain_unseen(member) {
            Some(why) => Reason::about("its protection", why),
            None if old.settings.is_empty() => {
                "its protection: the baseline does not have it; save the baseline again".into()
            }
            None => {
                compare_settings(
                    &old.settings,
                    &read_member_settings(member, &facts.native),
                    Some(member),
                    &mut found,
                );
                compare_certificates(old, member, &mut found);
                continue;
            }
        };
        found.gaps.push(Gap::new(Some(member.label()), missing, Severity::Warning));
    }
    found
}

/// Returns why the member's protection cannot be read, or `None` if it can.
pub fn explain_unseen(member: &Member) -> Option<&'static str> {
    match member.trouble.as_ref().map(|trouble| trouble.kind) {
        _ if member.reachable => None,
        Some(TroubleKind::AddressUnknown | TroubleKind::NoAddress) if member.started => {
            Some("its client address is unknown; add it to the endpoints")
        }
        _ => Some("it does not answer"),
    }
}

fn compare_settings(
    recorded: &SecuritySettings,
    current: &CurrentSettings,
    member: Option<&Member>,
    found: &mut Comparison,
) {
    let label = || member.map(Member::label);
    for (name, was_on) in recorded {
        let (change, severity, message) = match (was_on, current.get(name.as_str())) {
            (true, Some(Observed::Known(false))) => {
                ("weaker-setting", Severity::Warning, "{setting} is off, and on in the baseline")
            }
            (false, Some(Observed::Known(true))) => {
                ("stronger-setting", Severity::Info, "{setting} is on, and off in the baseline")
            }
            (true, unseen @ (None | Some(Observed::Unknown(_)))) => {
                let why = unseen
                    .and_then(Observed::reason)
                    .map_or_else(|| "it cannot be seen from here".into(), Reason::clone);
                found.gaps.push(Gap::new(
                    label(),
                    Reason::about(format!("whether {name} is still on"), why),
                    Severity::Warning,
                ));
                continue;
            }
            _ => continue,
        };
        found.add_change(
            label(),
            change,
            Problem::new(severity, message).with_value("setting", name.as_str()),
        );
    }
}

fn compare_certificates(old: &BaselineMember, member: &Member, found: &mut Comparison) {
    let mut leaves: Vec<_> = list_leaves(member).collect();
    leaves.sort_by_key(|(kind, leaf)| (kind.name(), &leaf.fingerprint));
    leaves.dedup();
    for (kind, leaf) in leaves {
        let recorded: Vec<&BaselineCertificate> =
            old.certificates.iter().filter(|old| old.listener == kind).collect();
        if recorded.iter().any(|old| old.fingerprint == leaf.fingerprint) {
            continue;
        }
        let (change, severity, message) = match recorded.first() {
            None if old.settings.get(&format!("{}_tls", kind.name())) == Some(&true) => {
                let missing =
                    format!("the issuer of its {} certificate: the baseline does not have it", kind.name());
                found.gaps.push(Gap::new(Some(member.label()), missing, Severity::Warning));
                continue;
            }
            None => {
                ("new-certificate", Severity::Info, "its {listener} listener has a certificate from {issuer}")
            }
            Some(_) if recorded.iter().any(|old| has_same_issuer(old, leaf)) => (
                "renewed-certificate",
                Severity::Info,
                "its {listener} certificate was renewed by the same issuer",
            ),
            Some(old) if old.issuer == leaf.issuer => (
                "issuer",
                Severity::Warning,
                "its {listener} certificate is from another CA with the same name, {issuer}",
            ),
            Some(_) => (
                "issuer",
                Severity::Warning,
                "its {listener} certificate is from {issuer}, in the baseline from {before}",
            ),
        };
        let problem = Problem::new(severity, message)
            .with_value("listener", kind.name())
            .with_value("issuer", leaf.issuer.as_str())
            .with_value("before", recorded.first().map_or("", |old| &old.issuer))
            .with_value("fingerprint", leaf.fingerprint.as_str());
        found.add_change(Some(member.label()), change, problem);
    }
    for unseen in old.certificates.iter().filter(|old| !has_seen_chain(member, old.listener)) {
        let missing =
            format!("the issuer of its {} certificate: it cannot be seen from here", unseen.listener.name());
        found.gaps.push(Gap::new(Some(member.label()), missing, Severity::Warning));
    }
}

/// A CA of etcd's auto-TLS, or a script with plain `openssl x509 -req`, writes no key identifier: then only the name counts.
fn has_same_issuer(old: &BaselineCertificate, leaf: &Certificate) -> bool {
    old.issuer == leaf.issuer && (old.issuer_key.is_none() || old.issuer_key == leaf.issuer_key)
}
