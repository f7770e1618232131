//! A baseline from the facts of a cluster, its text, and what has changed since.

mod compare;
mod settings;
mod text;

pub use compare::{Comparison, compare_members, compare_security, explain_unseen};
pub use text::{format_baseline, parse_baseline};

use crate::facts::{
    BackendKind, Baseline, BaselineCertificate, BaselineMember, Certificate, Facts, ListenerKind, Member,
};
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

/// What cannot be seen now is taken from `earlier`: a member that is down does not lose its protection. Returns `earlier` itself if
/// nothing has changed.
pub fn record_baseline(facts: &Facts, earlier: Option<&Baseline>) -> Baseline {
    let mut members: Vec<BaselineMember> =
        facts.common.members.iter().map(|member| record_member(member, facts, earlier)).collect();
    members.sort_by(|one, other| (&one.name, &one.id).cmp(&(&other.name, &other.id)));
    let current = text::BASELINE_FORMAT.version();
    let baseline = Baseline {
        format: earlier.map_or(current, |earlier| earlier.format),
        backend: facts.common.backend,
        saved: earlier.map_or(Date::MIN, |earlier| earlier.saved),
        settings: settings::record_settings(
            settings::read_cluster_settings(facts),
            earlier.map(|old| &old.settings),
        ),
        members,
    };
    match earlier == Some(&baseline) {
        true => baseline,
        false => Baseline { format: current, saved: to_date(facts.taken_at), ..baseline },
    }
}

fn record_member(member: &Member, facts: &Facts, earlier: Option<&Baseline>) -> BaselineMember {
    let old = earlier.and_then(|earlier| find_recorded(earlier, member));
    let mut certificates: Vec<BaselineCertificate> = list_leaves(member)
        .map(|(listener, leaf)| BaselineCertificate {
            listener,
            fingerprint: leaf.fingerprint.clone(),
            issuer: leaf.issuer.clone(),
            issuer_key: leaf.issuer_key.clone(),
            since: find_first_use(earlier, member, listener, leaf),
        })
        .collect();
    let unseen =
        old.iter().flat_map(|old| &old.certificates).filter(|old| !has_seen_chain(member, old.listener));
    certificates.extend(unseen.cloned());
    certificates.sort_by(|one, other| {
        (one.listener.name(), &one.fingerprint).cmp(&(other.listener.name(), &other.fingerprint))
    });
    certificates.dedup();
    let current = settings::read_member_settings(member, &facts.native);
    BaselineMember {
        name: member.name.clone(),
        id: member.id.clone(),
        voter: member.voter,
        peer_urls: sort_urls(&member.peer_urls),
        client_urls: list_client_urls(member, facts.common.backend),
        settings: settings::record_settings(current, old.map(|old| &old.settings)),
        certificates,
    }
}

/// By id, else by name: a member that was replaced has the duties of the old one.
fn find_recorded<'b>(baseline: &'b Baseline, member: &Member) -> Option<&'b BaselineMember> {
    let by_name = || baseline.members.iter().find(|old| !old.name.is_empty() && old.name == member.name);
    baseline.members.iter().find(|old| old.id == member.id).or_else(by_name)
}

/// The certificates with which its listeners identify themselves.
pub fn list_leaves(member: &Member) -> impl Iterator<Item = (ListenerKind, &Certificate)> {
    member.listeners.iter().filter_map(|listener| Some((listener.kind, listener.chain.known()?.first()?)))
}

fn has_seen_chain(member: &Member, kind: ListenerKind) -> bool {
    member.listeners.iter().any(|listener| listener.kind == kind && listener.chain.known().is_some())
}

/// Some CAs date a renewed certificate back to their own start, as older versions of kubeadm do. One that has replaced a
/// certificate of the baseline is younger than the baseline.
pub fn find_first_use(
    baseline: Option<&Baseline>,
    member: &Member,
    kind: ListenerKind,
    leaf: &Certificate,
) -> Date {
    let valid_from = to_date(leaf.not_before);
    let Some(baseline) = baseline else { return valid_from };
    let recorded = find_recorded(baseline, member).map_or(&[][..], |old| &old.certificates);
    match recorded.iter().find(|old| old.fingerprint == leaf.fingerprint) {
        Some(same) => same.since,
        None if recorded.iter().any(|old| old.listener == kind) => valid_from.max(baseline.saved),
        None => valid_from,
    }
}

fn sort_urls(urls: &[String]) -> Vec<String> {
    let mut sorted = urls.to_vec();
    sorted.sort();
    sorted
}

/// Empty unless the members list their client URLs: in the other systems, the URLs depend on where quorate runs.
fn list_client_urls(member: &Member, backend: BackendKind) -> Vec<String> {
    if backend.profile().members.lists_client_urls { sort_urls(&member.client_urls) } else { Vec::new() }
}

pub fn to_date(moment: Timestamp) -> Date {
    moment.to_zoned_datetime(TimeZone::UTC).date()
}
