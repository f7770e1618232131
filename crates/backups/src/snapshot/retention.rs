//! Which snapshots of a directory may be deleted. One goes only if a newer one stays that is of the same cluster, is intact,
//! is not proven to lack its writes, does not have much less, and was not saved while the members had different data. A snapshot that
//! is found damaged takes no place in any rule.

use super::copy::{SavedCopy, Step, judge_step};
use super::fall::{describe_fall, has_gone_back};
use super::store::{SnapshotStore, StoredSnapshot, taken_at};
use crate::offline::{ClusterOrigin, OriginMatch, SnapshotManifest};
use crate::value::format_count;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// What to keep. What one rule keeps is kept.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RetentionRule {
    /// The newest so many of each cluster.
    pub keep: Option<usize>,
    /// Everything younger than so many days.
    pub keep_days: Option<u32>,
    /// The last of each of so many hours, days, weeks and months that have one.
    pub periods: [usize; 4],
}

impl RetentionRule {
    /// Keeps what either of the two keeps.
    #[must_use]
    pub fn or(self, other: RetentionRule) -> RetentionRule {
        RetentionRule {
            keep: self.keep.max(other.keep),
            keep_days: self.keep_days.max(other.keep_days),
            periods: std::array::from_fn(|at| self.periods[at].max(other.periods[at])),
        }
    }
}

/// Their names, and what tells them apart in UTC.
const PERIODS: [(&str, &str); 4] =
    [("hour", "%F %H:00"), ("day", "%F"), ("week", "%G-W%V"), ("month", "%Y-%m")];

/// How many of the snapshots that `--keep-last` counts are read before one is deleted. Reading all would download a whole repository in
/// each run.
const MAX_COUNTED_READ: usize = 5;

/// What becomes of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Retention {
    /// The snapshot is kept with the changes that were shipped after it.
    Keep(String),
    /// The snapshot is kept only for its own moment, without later changes.
    KeepAlone(String),
    Delete(String),
}

/// A snapshot that is as long as its manifest says.
#[derive(Clone, Copy)]
struct Candidate<'a> {
    /// The index of the snapshot in the store.
    at: usize,
    file: &'a str,
    manifest: &'a SnapshotManifest,
}

struct ClusterSnapshots<'a> {
    /// Each once: they differ where members changed.
    origins: Vec<ClusterOrigin>,
    newest_first: Vec<Candidate<'a>>,
    /// Why a newer snapshot that may be of this cluster does not count.
    doubt: Option<String>,
}

/// Decides about each of `store.kept`, in their order. `intact` reads a snapshot again and says whether it is still what
/// was saved.
pub fn plan_prune(
    store: &SnapshotStore,
    rule: RetentionRule,
    now: Timestamp,
    intact: &mut dyn FnMut(&StoredSnapshot) -> bool,
) -> Vec<Retention> {
    let mut fates: Vec<Retention> = store.kept.iter().map(keep_unusable).collect();
    let mut verified = BTreeMap::new();
    let mut is_intact = |at: usize| *verified.entry(at).or_insert_with(|| intact(&store.kept[at]));
    for cluster in group_by_cluster(store) {
        let mut damaged = BTreeSet::new();
        loop {
            let (decided, successors) = apply_rule(&cluster, rule, now, &damaged, &mut is_intact);
            decided.into_iter().for_each(|(at, fate)| fates[at] = fate);
            let Some(at) = successors.into_iter().find(|at| !is_intact(*at)) else { break };
            damaged.insert(at);
        }
    }
    fates
}

/// Returns the fate of each position in the store, and the positions of the snapshots for whose sake others are deleted. None of
/// these is among `damaged`.
fn apply_rule(
    cluster: &ClusterSnapshots<'_>,
    rule: RetentionRule,
    now: Timestamp,
    damaged: &BTreeSet<usize>,
    is_intact: &mut dyn FnMut(usize) -> bool,
) -> (Vec<(usize, Retention)>, BTreeSet<usize>) {
    let (mut fates, mut successors) = (Vec::new(), BTreeSet::new());
    let mut staying: Vec<Candidate<'_>> = Vec::new();
    let mut periods: [Vec<String>; 4] = Default::default();
    let mut newer = 0;
    for (place, candidate) in cluster.newest_first.iter().enumerate() {
        if damaged.contains(&candidate.at) {
            fates.push((
                candidate.at,
                Retention::Keep("it is damaged, so no rule counts it: inspect it".into()),
            ));
            continue;
        }
        let of_periods = reason_by_periods(rule, candidate.manifest, &mut periods)
            .or_else(|| reason_by_loss(&cluster.newest_first, candidate));
        let why = reason_by_rule(rule, newer, candidate.manifest, now)
            .or_else(|| reason_by_changes(rule, &cluster.newest_first, place, damaged, now))
            .or_else(|| reason_by_history(&cluster.newest_first, place))
            .or_else(|| reason_not_replaced(candidate, &staying, is_intact));
        newer += 1;
        let fate = match (why, of_periods, cluster.doubt.as_ref().filter(|_| place == 0)) {
            (Some(why), _, Some(doubt)) => Retention::Keep(format!("{why}; {doubt}")),
            (Some(why), _, None) => Retention::Keep(why),
            (None, Some(why), _) => Retention::KeepAlone(why),
            (None, None, _) => Retention::Delete(reason_to_delete(rule)),
        };
        if let Retention::Delete(_) = fate {
            // The nearest newer one holds its period, or has pushed it out of a rule.
            let counted = staying.iter().take(rule.keep.unwrap_or(0).min(MAX_COUNTED_READ));
            successors.extend(counted.chain(staying.last()).map(|newer| newer.at));
        } else {
            staying.push(*candidate);
        }
        fates.push((candidate.at, fate));
    }
    (fates, successors)
}

fn keep_unusable(kept: &StoredSnapshot) -> Retention {
    Retention::Keep(match (&kept.manifest, &kept.trouble) {
        (None, Some(trouble)) => trouble.clone(),
        (None, None) => "not a snapshot that quorate saved: no manifest".into(),
        (Some(_), _) => "changed since it was saved: inspect it, and remove it yourself".into(),
    })
}

/// A snapshot belongs to a cluster if it matches any of its snapshots, so that all members can be replaced one by one.
fn group_by_cluster(store: &SnapshotStore) -> Vec<ClusterSnapshots<'_>> {
    let mut clusters: Vec<ClusterSnapshots<'_>> = Vec::new();
    for (at, kept) in store.kept.iter().enumerate() {
        let (Some(manifest), None) = (&kept.manifest, &kept.trouble) else { continue };
        let candidate = Candidate { at, file: &kept.file, manifest };
        let origin = ClusterOrigin::from_manifest(manifest);
        let is_same = |other: &ClusterOrigin| origin.compare(other) == OriginMatch::Same;
        // A recovery gives etcd another id.
        let continues = |other: &Candidate<'_>| {
            let lineages = manifest.lineage.as_ref().zip(other.manifest.lineage.as_ref());
            lineages.is_some_and(|(own, theirs)| own.id == theirs.id)
                && origin.compare_without_id(&ClusterOrigin::from_manifest(other.manifest))
                    == OriginMatch::Same
        };
        let is_own = |cluster: &&mut ClusterSnapshots<'_>| {
            cluster.origins.iter().any(is_same) || cluster.newest_first.iter().any(continues)
        };
        if let Some(cluster) = clusters.iter_mut().find(is_own) {
            cluster.newest_first.push(candidate);
            if !cluster.origins.contains(&origin) {
                cluster.origins.push(origin);
            }
            continue;
        }
        let doubt = clusters.iter().find_map(|cluster| match origin.compare(&cluster.origins[0]) {
            OriginMatch::Unknown(why) => Some(format!(
                "it is unknown whether {} is of the same cluster: {why}",
                cluster.newest_first[0].file
            )),
            OriginMatch::Different(why) if origin.shares_endpoint(&cluster.origins[0]) => Some(format!(
                "{} does not replace it, as after a recovery ({why}): remove it yourself when you no longer need it",
                cluster.newest_first[0].file
            )),
            OriginMatch::Same | OriginMatch::Different(_) => None,
        });
        clusters.push(ClusterSnapshots { origins: vec![origin], newest_first: vec![candidate], doubt });
    }
    clusters
}

/// `newer` snapshots count before it.
fn reason_by_rule(
    rule: RetentionRule,
    newer: usize,
    manifest: &SnapshotManifest,
    now: Timestamp,
) -> Option<String> {
    if let Some(keep) = rule.keep
        && newer < keep
    {
        return Some(format!("among the newest {keep} of its cluster"));
    }
    let days = rule.keep_days?;
    let oldest =
        now.saturating_sub(SignedDuration::from_hours(i64::from(days) * 24)).unwrap_or(Timestamp::MIN);
    match taken_at(manifest) {
        None => Some("the time when it was saved is unknown".into()),
        Some(taken) if taken >= oldest => Some(format!("younger than {}", format_count(days, "day"))),
        Some(_) => None,
    }
}

/// `seen` has the periods of newer snapshots.
fn reason_by_periods(
    rule: RetentionRule,
    manifest: &SnapshotManifest,
    seen: &mut [Vec<String>; 4],
) -> Option<String> {
    let Some(taken) = taken_at(manifest) else {
        return (rule.periods != [0; 4]).then(|| "the time when it was saved is unknown".into());
    };
    let mut reasons = Vec::new();
    for (((name, format), most), seen) in PERIODS.into_iter().zip(rule.periods).zip(seen) {
        let period = taken.strftime(format).to_string();
        if seen.len() < most && !seen.contains(&period) {
            reasons.push(format!("the {name} {period}"));
            seen.push(period);
        }
    }
    (!reasons.is_empty()).then(|| format!("the last of {}", reasons.join(", ")))
}

/// The first moments of the days that are kept are rebuilt from a snapshot before them.
fn reason_by_changes(
    rule: RetentionRule,
    newest_first: &[Candidate<'_>],
    place: usize,
    damaged: &BTreeSet<usize>,
    now: Timestamp,
) -> Option<String> {
    let by_age = RetentionRule { keep_days: Some(rule.keep_days?), ..RetentionRule::default() };
    let is_base = |one: &Candidate<'_>| {
        one.manifest.history.is_some()
            && !damaged.contains(&one.at)
            && reason_by_rule(by_age, 0, one.manifest, now).is_none()
    };
    let is_needed = place > 0 && newest_first.iter().position(is_base) == Some(place);
    is_needed.then(|| {
        format!(
            "the oldest moments of the last {} begin with it",
            format_count(by_age.keep_days.unwrap_or_default(), "day")
        )
    })
}

/// Where the cluster went back, another history begins: it never has the old data, however far it gets. Its first snapshot
/// stays too, because only that shows the step to the next run.
fn reason_by_history(newest_first: &[Candidate<'_>], place: usize) -> Option<String> {
    let own = newest_first[place].manifest;
    if let Some(step) = newest_first[..place].last().and_then(|newer| describe_break(own, newer.manifest)) {
        return Some(describe_last_before(&step));
    }
    let older = newest_first.get(place + 1).filter(|older| describe_break(older.manifest, own).is_some())?;
    Some(format!("the first after the cluster went back: it stays as long as {}", older.file))
}

/// `None` if the newer snapshot can be of the same history. After a restore of older data, its position can be the higher one.
fn describe_break(older: &SnapshotManifest, newer: &SnapshotManifest) -> Option<String> {
    if has_gone_back(older, newer) {
        return describe_fall(older, newer);
    }
    let verdict = SavedCopy::from_manifest(newer).relate_to(&SavedCopy::from_manifest(older));
    verdict.forward.is_no().then(|| "the cluster went on from older data".to_owned())
}

/// Whether one file is proven to lack a write of another, whatever the other members had. Only the rollback of a recovery gives up
/// positions without writes.
fn lacks_writes(newer: &SnapshotManifest, older: &SnapshotManifest) -> bool {
    let [new, old] = [newer, older].map(SavedCopy::from_manifest);
    let last_write = old.last_write.filter(|_| judge_step(older, newer) == Step::RolledBack);
    let new = new.extend_to(newer.content.revision.cast_unsigned(), new.last_write);
    new.relate_to(&old.extend_to(older.content.revision.cast_unsigned(), last_write)).forward.is_no()
}

fn reason_by_loss(newest_first: &[Candidate<'_>], candidate: &Candidate<'_>) -> Option<String> {
    let standing = newest_first.iter().find_map(|newer| newer.manifest.standing.as_ref())?;
    (standing.behind.as_deref() == Some(candidate.file))
        .then(|| "the cluster has fallen behind it, and that is neither repaired nor accepted".to_owned())
}

/// `staying` are the newer snapshots that are kept, the newest first.
fn reason_not_replaced(
    candidate: &Candidate<'_>,
    staying: &[Candidate<'_>],
    is_intact: &mut dyn FnMut(usize) -> bool,
) -> Option<String> {
    let own = candidate.manifest;
    let replaces = |newer: &&Candidate<'_>| {
        !lacks_writes(newer.manifest, own)
            && describe_fall(own, newer.manifest).is_none()
            // Any member may have had the only right data, and so may the last snapshot from before.
            && (!newer.manifest.diverged || own.diverged && own.member_id == newer.manifest.member_id)
    };
    let replacing: Vec<usize> = staying.iter().filter(replaces).map(|newer| newer.at).collect();
    if replacing.iter().any(|at| is_intact(*at)) {
        return None;
    }
    Some(match staying.first().filter(|_| replacing.is_empty()) {
        Some(newest) => match describe_fall(own, newest.manifest) {
            Some(fall) => describe_last_before(&fall),
            None if newest.manifest.diverged => {
                format!("the members had different data when {} was saved", newest.file)
            }
            None => format!("it has newer data than {}", newest.file),
        },
        None if is_intact(candidate.at) => "the newest that is intact".into(),
        None => "it is damaged, and no newer snapshot is intact: inspect it first".into(),
    })
}

fn describe_last_before(fall: &str) -> String {
    format!("the last before {fall}: remove it yourself if that was intended")
}

fn reason_to_delete(rule: RetentionRule) -> String {
    match (rule.keep, rule.keep_days) {
        _ if rule.periods != [0; 4] => "no rule keeps it".to_owned(),
        (Some(keep), Some(days)) => {
            format!(
                "not among the newest {keep} of its cluster, and older than {}",
                format_count(days, "day")
            )
        }
        (Some(keep), None) => format!("not among the newest {keep} of its cluster"),
        (_, days) => format!("older than {}", format_count(days.unwrap_or_default(), "day")),
    }
}

#[cfg(test)]
mod tests;
