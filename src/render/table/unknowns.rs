//! Checks that are unknown for one cause are one entry.

use super::entries::{Detail, Entry, unique};
use crate::facts::{Reason, ReasonKind, TroubleKind};
use crate::finding::Status;
use crate::quorum::QuorumState;
use crate::report::{ClusterReport, FindingReport, Standing};
use crate::value::format_count;

/// More checks than this are counted instead of named.
const MAX_NAMES: usize = 3;

pub(super) fn lacks_token(cluster: &ClusterReport) -> bool {
    cluster.findings.iter().any(|finding| finding.check == "token-rights" && finding.status == Status::Fail)
}

pub(super) fn group_by_cause<'a>(cluster: &ClusterReport, entries: &mut Vec<Entry<'a>>) {
    let is_silent = cluster.members.iter().all(|member| !member.reachable) && !cluster.unreachable.is_empty();
    let lacks_token = lacks_token(cluster);
    let find_known_cause = |finding: &FindingReport| match cluster.quorum.state {
        _ if lacks_token
            && (is_silent || is_unknown_for(finding, ReasonKind::Trouble(TroubleKind::PermissionDenied))) =>
        {
            Some("they need a token with more rights; see token-rights")
        }
        _ if is_silent => Some("no member answers; the reasons are above"),
        QuorumState::Lost => Some("they can wait until the quorum is back"),
        _ => None,
    };
    let find_cause = |entry: &Entry<'a>| {
        let finding: &'a FindingReport = entry.findings[0];
        find_known_cause(finding).or_else(|| finding.reason.as_ref().map(Reason::root_cause))
    };
    let mut merged: Vec<Entry<'a>> = Vec::new();
    for entry in entries.drain(..) {
        let is_host = |host: &&mut Entry<'a>| {
            [host.standing, entry.standing] == [Standing::Unknown; 2]
                && find_cause(host) == find_cause(&entry)
        };
        match merged.iter_mut().find(is_host) {
            Some(host) => host.findings.extend(entry.findings),
            None => merged.push(entry),
        }
    }
    for entry in merged.iter_mut().filter(|entry| entry.standing == Standing::Unknown) {
        let checks = entry.list_checks();
        let first = entry.findings[0];
        let text = match find_known_cause(first) {
            _ if checks.len() == 1 => describe_one_check(entry),
            Some(cause) => cause.to_owned(),
            None => find_common_end(entry),
        };
        entry.digest = Some(format!("{}: {text}", name_checks(&checks)));
        entry.detail = Detail::Short;
    }
    *entries = merged;
}

/// Where there is no room for the causes.
pub(super) fn merge_unknowns(entries: &mut Vec<Entry<'_>>) {
    let Some(first) = entries.iter().position(|entry| entry.standing == Standing::Unknown) else { return };
    let others: Vec<Entry<'_>> =
        entries.extract_if(first + 1.., |entry| entry.standing == Standing::Unknown).collect();
    let entry = &mut entries[first];
    entry.findings.extend(others.into_iter().flat_map(|other| other.findings));
    // The default of ZooKeeper, which stops other monitors too.
    let is_refused = |finding: &&FindingReport| is_unknown_for(finding, ReasonKind::NotWhitelisted);
    let why = if let Some(failed) = entry.findings.iter().find_map(|finding| find_login_failure(finding)) {
        failed
    } else if entry.findings.iter().any(is_refused) {
        "4lw.commands.whitelist refuses mntr or conf; see -v"
    } else {
        "-v says why"
    };
    entry.digest = Some(format!("{}: {why}", name_checks(&entry.list_checks())));
}

fn is_unknown_for(finding: &FindingReport, kind: ReasonKind) -> bool {
    finding.reason.as_ref().is_some_and(|reason| reason.is(kind))
}

/// The cause and its cure.
fn find_login_failure(finding: &FindingReport) -> Option<&str> {
    let reason = finding.reason.as_ref()?;
    (reason.is(ReasonKind::KerberosFailed) || reason.is(ReasonKind::LoginRequired))
        .then(|| reason.root_cause())
}

fn name_checks(checks: &[&str]) -> String {
    if checks.len() > MAX_NAMES { format_count(checks.len(), "check") } else { checks.join(", ") }
}

fn describe_one_check(entry: &Entry<'_>) -> String {
    let summary = &entry.findings[0].summary;
    let same = entry.findings.iter().filter(|finding| finding.summary == *summary);
    let members = unique(same.clone().filter_map(|finding| finding.member.as_deref()));
    let prefix = if members.is_empty() { String::new() } else { format!("{}: ", members.join(", ")) };
    match entry.findings.len() - same.count() {
        0 => format!("{prefix}{summary}"),
        more => format!("{prefix}{summary} (and {more} more)"),
    }
}

/// The parts that the reasons of all checks of this entry end with.
fn find_common_end(entry: &Entry<'_>) -> String {
    let Some(first) = &entry.findings[0].reason else { return entry.findings[0].summary.clone() };
    let firsts = entry.findings.windows(2).filter(|pair| pair[0].check != pair[1].check);
    let others: Vec<&Reason> = firsts.filter_map(|pair| pair[1].reason.as_ref()).collect();
    let is_common = |end: &&str| others.iter().all(|other| other.list_endings().any(|own| own == *end));
    first.list_endings().find(is_common).unwrap_or(first.as_str()).to_owned()
}
