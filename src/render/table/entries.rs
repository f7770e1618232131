//! Findings as people read them: one entry for each check or decision, the most urgent first.

use super::unknowns;
use crate::checks::{Concern, find_cause, is_same_decision};
use crate::quorum::QuorumState;
use crate::report::{ClusterReport, FindingReport, Standing};

/// How much of an entry is shown. Least first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Detail {
    /// The entry takes one row.
    Line,
    /// Two rows, and its runbook.
    Short,
    /// With its fix, and the first of its sentences.
    FirstMember,
    Full,
}

pub(super) struct Entry<'a> {
    pub(super) standing: Standing,
    pub(super) concern: Concern,
    /// An entry has at least one finding.
    pub(super) findings: Vec<&'a FindingReport>,
    /// Checks that fail only because of the findings.
    pub(super) consequences: Vec<&'static str>,
    /// Stands for the names and sentences of the findings, as one paragraph. Not yet escaped.
    pub(super) digest: Option<String>,
    pub(super) detail: Detail,
}

impl<'a> Entry<'a> {
    pub(super) fn list_checks(&self) -> Vec<&'a str> {
        unique(self.findings.iter().map(|finding| finding.check))
    }

    fn list_members(&self) -> Vec<Option<&'a str>> {
        unique(self.findings.iter().map(|finding| finding.member.as_deref()))
    }
}

pub(super) fn list_entries(cluster: &ClusterReport, verbose: bool) -> Vec<Entry<'_>> {
    let mut entries: Vec<Entry<'_>> = Vec::new();
    for finding in &cluster.findings {
        let standing = Standing::from_finding(finding);
        if !verbose && standing >= Standing::Info {
            continue;
        }
        let is_same =
            |entry: &&mut Entry<'_>| entry.standing == standing && entry.findings[0].check == finding.check;
        if let Some(entry) = entries.iter_mut().find(is_same) {
            entry.findings.push(finding);
            continue;
        }
        // Before a restart, each is a reason for the answer.
        let concern = if cluster.restart.is_some() { Concern::Availability } else { finding.rank().0 };
        let (findings, consequences) = (vec![finding], Vec::new());
        entries.push(Entry { standing, concern, findings, consequences, digest: None, detail: Detail::Full });
    }
    // The number of voters is even because one does not start.
    let has_cause = entries
        .iter()
        .any(|entry| entry.findings[0].check == "start-failure" && entry.standing == Standing::Warning);
    let can_wait = |entry: &Entry<'_>| has_cause && entry.findings[0].check == "even-voters";
    // The first entry keeps its fix. While the quorum cannot be seen, the way in is the fix that matters.
    let is_way_in = |entry: &Entry<'_>| {
        cluster.quorum.state == QuorumState::Unknown && entry.findings[0].check == "token-rights"
    };
    entries.sort_by_key(|entry| {
        let standing = if can_wait(entry) { entry.standing.max(Standing::Warning) } else { entry.standing };
        (entry.concern, standing, !is_way_in(entry))
    });
    if !verbose {
        merge_decisions(&mut entries);
        if is_member_down(cluster) {
            postpone_hardening(&mut entries);
        }
        unknowns::group_by_cause(cluster, &mut entries);
    }
    entries
}

fn is_member_down(cluster: &ClusterReport) -> bool {
    cluster.quorum.state != QuorumState::Healthy
        || !cluster.unreachable.is_empty()
        || cluster.members.iter().any(|member| !member.reachable)
}

fn merge_decisions(entries: &mut Vec<Entry<'_>>) {
    let mut merged: Vec<Entry<'_>> = Vec::new();
    for entry in entries.drain(..) {
        let check = entry.findings[0].check;
        let is_host = |host: &&mut Entry<'_>| {
            let has_cause = find_cause(check).is_none_or(|cause| host.list_checks().contains(&cause));
            entry.standing <= Standing::Warning
                && is_same_decision(host.findings[0].check, check)
                && has_cause
                && host.list_members() == entry.list_members()
        };
        match merged.iter_mut().find(is_host) {
            Some(host) if find_cause(check).is_some() => host.consequences.push(check),
            Some(host) => host.findings.extend(entry.findings),
            None => merged.push(entry),
        }
    }
    *entries = merged;
}

/// Most of these fixes restart members. Findings stay as they are if there are no others, as with `--only security`.
fn postpone_hardening(entries: &mut Vec<Entry<'_>>) {
    let can_wait =
        |entry: &Entry<'_>| entry.concern == Concern::Hardening && entry.standing <= Standing::Warning;
    let Some(first) = entries.iter().position(can_wait).filter(|first| *first > 0) else { return };
    let others: Vec<Entry<'_>> = entries.extract_if(first + 1.., |entry| can_wait(entry)).collect();
    let entry = &mut entries[first];
    entry.findings.extend(others.into_iter().flat_map(|other| other.findings));
    entry.digest = Some(format!("hardening, after the repair: {}", entry.list_checks().join(", ")));
    entry.detail = Detail::Line;
}

/// Each once, in the order of first sight.
pub(super) fn unique<T: PartialEq>(all: impl Iterator<Item = T>) -> Vec<T> {
    let mut once = Vec::new();
    for one in all {
        if !once.contains(&one) {
            once.push(one);
        }
    }
    once
}
