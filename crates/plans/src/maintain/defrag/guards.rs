//! When a defragmentation would do harm, or would not help.

use super::Defrag;
use crate::advice::{Advice, QuorateCommand, advice};
use crate::facts::{EtcdDatabase, EtcdPrefix, Facts, Quota, parse_alarm};
use crate::hazard::{Hazard, HazardName};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::value::{format_bytes, format_count, version_numbers};
use std::cmp::Reverse;

/// What can be switched off.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DefragGuard {
    KnownBug,
    DiskSpace,
    RunningSnapshot,
}

impl DefragGuard {
    pub const ALL: [DefragGuard; 3] =
        [DefragGuard::KnownBug, DefragGuard::DiskSpace, DefragGuard::RunningSnapshot];

    pub fn name(self) -> &'static str {
        match self {
            DefragGuard::KnownBug => "version-known-bug",
            DefragGuard::DiskSpace => "disk-space",
            DefragGuard::RunningSnapshot => "running-snapshot",
        }
    }
}

/// Known faults from etcd's changelogs: the fault, and for each minor version that has it the first patch without it.
const KNOWN_FAULTS: [(&str, &[(u64, u64)]); 3] = [
    ("a crash during it makes revisions differ", &[(5, 6)]),
    ("a full disk during it ends the server", &[(4, 35), (5, 17)]),
    ("a snapshot that arrives during it may damage the database", &[(4, 38), (5, 23), (6, 5)]),
];

/// Share of the quota above which the first writes after a rescue would raise the alarm again.
const MAX_LIVE_PERCENT: u64 = 95;

/// Bytes that a row takes beside its key and value: its revision, its element in the page, and the numbers of its record.
const ROW_OVERHEAD: u64 = 48;

/// The pause grows with the data that is copied. From this size on, it can last seconds, as the timeouts and leases of clients do.
const LONG_PAUSE_BYTES: u64 = 100 << 20;

const LISTED_PREFIXES: usize = 5;

fn has_alarm(facts: &Facts, kind: &str) -> bool {
    let statuses = facts.native.etcd().into_iter().flat_map(|etcd| etcd.responding_members(&facts.common));
    statuses
        .flat_map(|(_, status)| &status.errors)
        .filter_map(|error| parse_alarm(error))
        .any(|(_, found)| found == kind)
}

pub fn has_nospace_alarm(facts: &Facts) -> bool {
    has_alarm(facts, "NOSPACE")
}

/// The size of the file after a compaction and a defragmentation. The used size does not tell: it has pages that are not free yet.
pub(super) fn estimate_live_bytes(database: &EtcdDatabase) -> u64 {
    let page = u64::from(database.pages.page_size).max(1);
    let estimate = |prefix: &EtcdPrefix| {
        let row = prefix.bytes / prefix.keys + ROW_OVERHEAD;
        // bbolt's `splitIndex`: a leaf is filled to 90 %, has two rows at least, and takes whole pages.
        let rows_in_leaf = (page * 9 / 10 / row).max(2);
        prefix.keys.saturating_mul((rows_in_leaf * row).next_multiple_of(page)) / rows_in_leaf
    };
    database.prefixes.values().filter(|prefix| prefix.keys > 0).map(estimate).sum()
}

/// The faults of a version, and the first one without them.
fn find_faults(version: &str) -> Option<(Vec<&'static str>, String)> {
    let [3, minor, patch, ..] = version_numbers(version)[..] else { return None };
    let fixed_in =
        |fixes: &[(u64, u64)]| fixes.iter().find(|fix| fix.0 == minor && patch < fix.1).map(|fix| fix.1);
    let faults = KNOWN_FAULTS.iter().filter_map(|(fault, fixes)| Some((*fault, fixed_in(fixes)?)));
    let (faults, patches): (Vec<_>, Vec<_>) = faults.unzip();
    Some((faults, format!("3.{minor}.{}", patches.iter().max()?)))
}

impl Defrag<'_> {
    pub(super) fn check_cluster(&self) -> Result<(), Refusal> {
        let upkeep = self.upkeep;
        let common = &upkeep.facts.common;
        let is_busy =
            |member: &&crate::facts::Member| member.trouble.as_ref().is_some_and(|t| t.is_defragmenting());
        if let Some(busy) = common.members.iter().find(is_busy) {
            let why = format!("{} is being defragmented", busy.label());
            return Err(Refusal::new(
                RefusalRule::NotServing,
                why,
                "Wait until it answers again: `quorate status`.",
            ));
        }
        upkeep.require_quorum()?;
        let etcd = upkeep.facts.native.etcd();
        let login_refused = etcd.and_then(|etcd| etcd.login_refused.as_deref());
        if login_refused.is_some()
            || self.answering.iter().any(|(member, status)| member.voter && status.without_login)
        {
            let why = format!("authentication is on, and {}", login_refused.unwrap_or("no login is given"));
            let instead =
                "Log in as root with --user and --password-file, or give a client certificate with CN=root.";
            return Err(Refusal::new(RefusalRule::NoLogin, why, instead));
        }
        if has_alarm(upkeep.facts, "CORRUPT") {
            let why = "the alarm CORRUPT is raised: the members have different data";
            let instead = "Compare them first: `quorate runbook show etcd-data-divergence`.";
            return Err(Refusal::new(RefusalRule::Undecided, why, instead));
        }
        // Under NOSPACE no write succeeds anyway, and a member cannot be replaced.
        match common.voters().find_map(|voter| upkeep.describe_absence(voter)).filter(|_| !self.is_rescue) {
            Some(why) => Err(Refusal::new(
                RefusalRule::NotServing,
                format!("{why}, and a member answers no client while it is defragmented"),
                "Bring it back first. To find the problem: `quorate check`.",
            )),
            None => Ok(()),
        }
    }

    pub(super) fn check_members(&self) -> Result<(), Refusal> {
        Refusal::join([self.check_addresses(), self.check_versions(), self.check_learners()])
    }

    /// Under NOSPACE no write succeeds anyway, and the defragmentation ends that outage.
    pub(super) fn find_outage(&self) -> Option<Hazard> {
        let [(member, _)] = self.chosen[..] else { return None };
        let is_alone = self.upkeep.facts.common.voters().count() == 1;
        (is_alone && !self.is_rescue && self.in_use() >= LONG_PAUSE_BYTES).then(|| {
            Hazard::new(
                HazardName::ClientOutage,
                "the cluster answers no client during the defragmentation, and leases can expire",
                format!("{} is the only voter, and has {} of data to copy", member.label(), format_bytes(self.in_use())),
                Advice::by_hand("Stop the clients, or choose a time at which they can wait. With more voters, the others serve meanwhile."),
            )
        })
    }

    fn check_addresses(&self) -> Result<(), Refusal> {
        let shared = self.upkeep.facts.common.endpoints.iter().filter(|endpoint| endpoint.is_shared());
        let shared: Vec<&String> = shared.map(|endpoint| &endpoint.url).collect();
        match self
            .chosen
            .iter()
            .find(|(member, _)| member.endpoint.as_ref().is_none_or(|url| shared.contains(&url)))
        {
            Some((member, _)) => Err(Refusal::new(
                RefusalRule::Undecided,
                format!("{} answers only at an address that leads to several members", member.label()),
                "Give the address of each member, separated by commas or in the config file.",
            )),
            None => Ok(()),
        }
    }

    fn check_versions(&self) -> Result<(), Refusal> {
        let mut faulty = self
            .chosen
            .iter()
            .filter_map(|(member, status)| Some((member, status, find_faults(&status.version)?)));
        match faulty.next().filter(|_| self.checks(DefragGuard::KnownBug)) {
            Some((member, status, (faults, fixed))) => Err(Refusal::new(
                RefusalRule::KnownFault,
                format!(
                    "{} runs etcd {}, whose defragmentation has known faults: {}",
                    member.label(),
                    status.version,
                    faults.join("; ")
                ),
                format!(
                    "Upgrade to {fixed} or later. To accept the risk, save a snapshot and add --skip {}.",
                    DefragGuard::KnownBug.name()
                ),
            )),
            None => Ok(()),
        }
    }

    /// The smallest quota of a member, if one has a quota that it reports.
    fn find_quota(&self) -> Option<u64> {
        let facts = self.upkeep.facts;
        let members = facts.native.etcd()?.responding_members(&facts.common);
        let quotas = members.filter_map(|(member, status)| match member.quota(status).known()? {
            Quota::Bytes(bytes) => Some(*bytes),
            Quota::Disabled => None,
        });
        quotas.min()
    }

    fn check_learners(&self) -> Result<(), Refusal> {
        let Some(quota) = self.find_quota().filter(|_| self.is_rescue) else { return Ok(()) };
        let is_full = |size: u64| size >= quota / 100 * MAX_LIVE_PERCENT;
        match self.answering.iter().find(|(member, status)| !member.voter && is_full(status.db_size)) {
            Some((learner, _)) => Err(Refusal::new(
                RefusalRule::NoSpace,
                format!(
                    "the learner {} cannot be defragmented, and would raise the alarm again",
                    learner.label()
                ),
                advice!(
                    "Give it a vote first, or remove it: {promote}.",
                    promote = QuorateCommand::new("member promote").operand(learner.label())
                ),
            )),
            None => Ok(()),
        }
    }

    /// Returns the note that says how full it will be.
    pub(super) fn check_live_data_fits(&self, database: &EtcdDatabase, live: u64) -> Result<String, Refusal> {
        let size = format_bytes(live);
        let Some(quota) = self.find_quota() else {
            return Ok(format!("NOSPACE is raised: no write succeeds. The live data needs about {size}."));
        };
        if live < quota / 100 * MAX_LIVE_PERCENT {
            return Ok(format!(
                "NOSPACE is raised: no write succeeds. The live data needs about {size} of the quota of {}.",
                format_bytes(quota)
            ));
        }
        let mut prefixes: Vec<_> = database.prefixes.iter().filter(|(_, prefix)| prefix.keys > 0).collect();
        prefixes.sort_by_key(|(_, prefix)| Reverse(prefix.bytes));
        let largest = prefixes.iter().take(LISTED_PREFIXES).map(|(name, prefix)| {
            let name = if name.is_empty() { "keys without a /" } else { name.as_str() };
            format!("{name} ({} in {})", format_bytes(prefix.bytes), format_count(prefix.keys, "key"))
        });
        Err(Refusal::new(
            RefusalRule::NoSpace,
            format!(
                "the live data alone needs about {size}, and the quota is {}. The largest prefixes: {}",
                format_bytes(quota),
                largest.collect::<Vec<_>>().join(", ")
            ),
            "Delete keys that you do not need: `etcdctl del` works under NOSPACE. Or raise --quota-backend-bytes on every \
             member, and restart them one at a time: `quorate restart`. Then run `quorate defrag` again.",
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_end_with_the_patch_that_corrects_the_last_one() {
        for (version, expected) in [
            ("3.4.23", Some((2, "3.4.38"))),
            ("3.5.5", Some((3, "3.5.23"))),
            ("3.5.22", Some((1, "3.5.23"))),
            ("3.6.4", Some((1, "3.6.5"))),
            ("3.4.38", None),
            ("3.5.23", None),
            ("3.6.5", None),
            ("3.7.0", None),
        ] {
            let found = find_faults(version);
            assert_eq!(
                found.as_ref().map(|(faults, fixed)| (faults.len(), fixed.as_str())),
                expected,
                "{version}"
            );
        }
    }
}
