//! What `prune` may delete. The rules choose among the snapshots; the coverage says which snapshots and segments the promised moments
//! need; and the result is proven on the coverage that would be left.

use super::Repository;
use super::clusters::{ClusterFilter, parse_time_in_name, select_own_clusters};
use super::coverage::{Base, ClusterBackups, Coverage, Moment, Point};
use super::history::{History, Window};
use super::segment::name_segment;
use super::survey::list_unnamed_histories;
use crate::consent::Consent;
use crate::failure::Failure;
use crate::snapshot::{CHANGES_DIR, Retention, RetentionRule, SnapshotStore, StoredSnapshot, plan_prune};
use crate::value::format_rfc3339;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// So long after its last segment, a history may have a shipper that waits for the store, or for its first snapshot.
const SHIPPER_MAY_RETURN: SignedDuration = SignedDuration::from_hours(24);

/// One request of S3 deletes so many.
const NAMES_AT_A_TIME: usize = 1000;

pub struct PrunePlan {
    /// For each of `SnapshotStore::kept`; `None` if it is of a cluster that was not asked for.
    pub snapshots: Vec<Option<Retention>>,
    /// Manifests whose snapshot is gone.
    pub orphans: Vec<String>,
    pub changes: Vec<ChangesFate>,
    /// For each cluster with shipped changes, its name and the time from which every moment is kept.
    pub promises: Vec<(String, Timestamp)>,
}

/// What `prune` does with the segments of one history.
#[derive(Debug)]
pub struct ChangesFate {
    history: String,
    /// Number of segments, and their bytes.
    pub kept: (usize, u64),
    pub unused: (usize, u64),
    numbers: Vec<RangeInclusive<u64>>,
}

impl ChangesFate {
    /// The directory of these changes, relative to the repository.
    pub fn name_directory(&self) -> String {
        format!("{CHANGES_DIR}/{}/", self.history)
    }

    fn new(history: &History<'_>, kept: &[RangeInclusive<u64>]) -> ChangesFate {
        let mut unused = super::coverage::SegmentIndex { runs: history.list_numbers(), ..Default::default() };
        kept.iter().for_each(|numbers| unused.remove(numbers));
        let is_unused = |number| unused.runs.iter().any(|run| run.contains(&number));
        ChangesFate {
            history: history.index.name.clone(),
            kept: history.measure(|number| !is_unused(number)),
            unused: history.measure(is_unused),
            numbers: unused.runs,
        }
    }
}

const ALL: RangeInclusive<u64> = 0..=u64::MAX;

/// The state of one run of `prune`.
struct Pruning<'a> {
    repository: &'a Repository,
    store: &'a SnapshotStore,
    rule: RetentionRule,
    now: Timestamp,
    /// What becomes of each file, by its name.
    fates: BTreeMap<&'a str, Retention>,
    /// Each is read whole at most once.
    intact: BTreeMap<String, bool>,
    /// By the manifest of a snapshot that is gone, its history.
    orphans: BTreeMap<&'a str, String>,
    /// Histories that stay whole, because the snapshot for their first promised moments may come back.
    in_doubt: BTreeSet<String>,
}

impl Repository {
    /// Reads, and changes nothing. It is refused if a promised moment would be lost.
    pub fn plan_prune(
        &self,
        store: &SnapshotStore,
        filter: ClusterFilter<'_>,
        rule: RetentionRule,
        now: Timestamp,
    ) -> Result<PrunePlan, Failure> {
        let clusters = select_own_clusters(store, filter);
        let is_all = matches!(filter, ClusterFilter::Any);
        let is_named =
            |name: &str| is_all || clusters.iter().any(|own| parse_time_in_name(name, own.name).is_some());
        let files: BTreeSet<&str> =
            clusters.iter().flat_map(|own| &own.bases).map(|base| base.file).collect();
        let is_selected = |kept: &&StoredSnapshot| {
            is_all || files.contains(kept.file.as_str()) || kept.manifest.is_none() && is_named(&kept.file)
        };
        let selected: Vec<&StoredSnapshot> = store.kept.iter().filter(is_selected).collect();
        let mut orphans = BTreeMap::new();
        for name in &store.orphans {
            let manifest = self.read_manifest(name.strip_suffix(".json").unwrap_or(name))??;
            orphans.extend(manifest.and_then(|manifest| Some((name.as_str(), manifest.history?))));
        }
        let mut pruning = Pruning {
            repository: self,
            store,
            rule,
            now,
            fates: BTreeMap::new(),
            intact: BTreeMap::new(),
            orphans,
            in_doubt: BTreeSet::new(),
        };
        let own =
            SnapshotStore { kept: selected.iter().copied().cloned().collect(), ..SnapshotStore::default() };
        let fates = plan_prune(&own, rule, now, &mut |kept| pruning.is_intact(&kept.file));
        pruning.fates = selected.iter().map(|kept| kept.file.as_str()).zip(fates).collect();

        let histories = self.list_histories()?;
        let named: BTreeSet<&str> =
            store.kept.iter().filter_map(|kept| kept.manifest.as_ref()?.history.as_deref()).collect();
        let mut unnamed: BTreeSet<&str> = BTreeSet::new();
        unnamed.extend(histories.iter().map(String::as_str).filter(|name| is_all && !named.contains(name)));
        let (mut changes, mut promises) = (Vec::new(), Vec::new());
        for backups in &clusters {
            unnamed
                .extend(list_unnamed_histories(store, backups, &histories).into_iter().map(|(_, name)| name));
            if let Some(since) = pruning.find_promise(backups) {
                changes.extend(pruning.prune_cluster(backups, since)?);
                promises.push((backups.name.to_owned(), since));
            }
        }
        for name in unnamed {
            let history = self.open_history(name, Window::Whole)?;
            let since = promises.iter().map(|(_, since)| *since).min().unwrap_or(Timestamp::MIN);
            let is_in_doubt = pruning.has_unknown_base(name) || pruning.has_lost_base(&history, since);
            pruning.in_doubt.extend(is_in_doubt.then(|| name.to_owned()));
            let stays = history.is_newer || pruning.may_be_written(&history) || is_in_doubt;
            changes.push(ChangesFate::new(&history, stays.then_some(ALL).as_slice()));
        }
        changes.sort_by(|one, other| one.history.cmp(&other.history));
        let is_needed =
            |name: &str| pruning.orphans.get(name).is_some_and(|history| pruning.in_doubt.contains(history));
        let orphans =
            store.orphans.iter().filter(|name| is_named(name) && !is_needed(name)).cloned().collect();
        Ok(PrunePlan {
            snapshots: store.kept.iter().map(|kept| pruning.fates.remove(kept.file.as_str())).collect(),
            orphans,
            changes,
            promises,
        })
    }

    /// The oldest first, so that a run that is killed leaves no hole.
    pub fn delete_changes(&self, consent: &Consent, fate: &ChangesFate) -> Result<(), Failure> {
        let mut names =
            fate.numbers.iter().cloned().flatten().map(|number| name_segment(&fate.history, number));
        loop {
            let some: Vec<String> = names.by_ref().take(NAMES_AT_A_TIME).collect();
            if some.is_empty() {
                return Ok(());
            }
            self.delete_objects(consent, &some)?;
        }
    }
}

impl<'a> Pruning<'a> {
    fn is_intact(&mut self, file: &str) -> bool {
        let (repository, store) = (self.repository, self.store);
        let read = || store.kept.iter().any(|kept| kept.file == file && repository.is_intact(store, kept));
        *self.intact.entry(file.to_owned()).or_insert_with(read)
    }

    fn may_be_written(&self, history: &History<'_>) -> bool {
        history.index.written_at.is_none_or(|at| self.now.duration_since(at) < SHIPPER_MAY_RETURN)
    }

    /// A manifest that cannot be read may be of this history, unless its name is that of another cluster's snapshot.
    fn has_unknown_base(&self, history: &str) -> bool {
        let names: BTreeSet<&str> = self
            .store
            .kept
            .iter()
            .filter_map(|kept| Some(kept.manifest.as_ref()?.cluster.as_str()))
            .collect();
        let is_of_other = |file: &str| {
            names.iter().any(|name| {
                parse_time_in_name(file, name).is_some() && parse_time_in_name(history, name).is_none()
            })
        };
        self.store
            .kept
            .iter()
            .any(|kept| kept.manifest.is_none() && kept.trouble.is_some() && !is_of_other(&kept.file))
    }

    /// Whether a snapshot of a history with promised moments is gone.
    fn has_lost_base(&self, history: &History<'_>, since: Timestamp) -> bool {
        let has_promised = history.index.headers.values().any(|header| header.until > since);
        has_promised && self.orphans.values().any(|own| *own == history.index.name)
    }

    /// The time from which every moment stays; `None` if no changes were shipped.
    fn find_promise(&self, backups: &ClusterBackups<'_>) -> Option<Timestamp> {
        backups.bases.iter().find_map(Base::history)?;
        let usable = backups.bases.iter().rev().filter(|base| base.is_usable());
        let oldest =
            usable.take(self.rule.keep.unwrap_or(1)).last().map_or(Timestamp::MIN, |base| base.complete_at);
        let days = self.rule.keep_days.map(|days| SignedDuration::from_hours(i64::from(days) * 24));
        let by_days = days.map(|days| self.now.saturating_sub(days).unwrap_or(Timestamp::MIN));
        Some(by_days.map_or(oldest, |time| time.min(oldest)))
    }

    fn keeps_changes(&self, base: &Base<'_>) -> bool {
        matches!(self.fates.get(base.file), Some(Retention::Keep(_)))
    }

    fn prune_cluster(
        &mut self,
        backups: &ClusterBackups<'a>,
        since: Timestamp,
    ) -> Result<Vec<ChangesFate>, Failure> {
        let windows =
            backups.bases.iter().filter_map(Base::history).map(|name| (name.to_owned(), Window::Whole));
        let mut histories = self.repository.open_histories(&windows.collect())?;
        let cover = |backups: &ClusterBackups<'a>, histories: &[History<'_>]| {
            Coverage::new(backups.clone(), histories.iter().map(|history| history.index.clone()).collect())
        };
        let mut before = cover(backups, &histories);
        let current = backups.bases.iter().rev().find_map(Base::history);
        let running = histories.iter().find(|history| Some(history.index.name.as_str()) == current);
        let running = current.filter(|_| running.is_some_and(|history| self.may_be_written(history)));
        while let Some(at) = self.keep_needed_bases(&before, since, running) {
            before.backups.bases[at].trouble = Some("it has changed since it was saved".to_owned());
        }
        let mut fates = Vec::new();
        for history in &mut histories {
            let kept = self.list_kept_segments(history, &before, since)?;
            fates.push(ChangesFate::new(history, &kept));
        }
        let before = cover(&before.backups, &histories);
        let mut left = before.backups.clone();
        left.bases.retain(|base| !matches!(self.fates.get(base.file), Some(Retention::Delete(_))));
        for (history, fate) in histories.iter_mut().zip(&fates) {
            fate.numbers.iter().for_each(|numbers| history.index.remove(numbers));
            history.read_needed_headers()?;
        }
        match find_lost_moment(&before, &cover(&left, &histories), since) {
            None => Ok(fates),
            Some(lost) => Err(Failure::refused(format!(
                "nothing is deleted: {} could no longer be rebuilt as it was at {}",
                backups.name,
                format_rfc3339(lost.time)
            ))
            .hint("run it again; if that does not help, keep more")),
        }
    }

    /// Returns a snapshot that would take the place of older ones, and is damaged: the choice must then be made again without it.
    fn keep_needed_bases(
        &mut self,
        coverage: &Coverage<'a>,
        since: Timestamp,
        running: Option<&str>,
    ) -> Option<usize> {
        let bases = coverage.bases();
        let at_falls = coverage.list_bases_at_falls();
        let newest = coverage.choose_way(Moment::Newest).map(|way| way.base);
        for (at, base) in bases.iter().enumerate().rev().filter(|(_, base)| base.is_usable()) {
            let is_neighbour = |other: &&Base<'_>| other.history() == base.history() && other.is_usable();
            let next = bases[at + 1..].iter().find(is_neighbour);
            let chain = coverage.find_chain(base).map(|(_, chain)| chain);
            let next_in_chain =
                next.filter(|next| chain.is_some_and(|chain| chain.contains(next.position())));
            let end = next_in_chain.map(|next| next.complete_at).or(chain.map(|chain| chain.end.time));
            let why = if end.is_some_and(|end| end > since)
                || base.history().is_some() && base.complete_at >= since
            {
                "moments that are kept are rebuilt from it"
            } else if next.is_none() && running.is_some() && base.history() == running {
                "the changes that `snapshot follow` ships are added to it"
            } else if at_falls.contains(&at) {
                "the cluster has lost its data next to it: remove it yourself if that was intended"
            } else if newest == Some(at) {
                "the newest moment is rebuilt from it"
            } else {
                continue;
            };
            let replaces_older =
                base.complete_at <= since && bases[..at].iter().any(|other| is_neighbour(&other));
            if replaces_older && !self.is_intact(base.file) {
                return Some(at);
            }
            if !self.keeps_changes(base) {
                self.fates.insert(base.file, Retention::Keep(why.to_owned()));
            }
        }
        None
    }

    /// A snapshot that keeps its changes keeps them up to the next snapshot that stays and can be used.
    fn list_kept_segments(
        &mut self,
        history: &mut History<'_>,
        coverage: &Coverage<'_>,
        since: Timestamp,
    ) -> Result<Vec<RangeInclusive<u64>>, Failure> {
        let name = history.index.name.clone();
        let bases: Vec<&Base<'_>> =
            coverage.bases().iter().filter(|base| base.history() == Some(&name)).collect();
        let keeps = |base: &Base<'_>| base.is_usable() && self.keeps_changes(base);
        // The last readable segment that does not go beyond a snapshot, and the first that does.
        let mut find_place = |base: &Base<'_>| {
            let after = history.find_first(|header| header.last > base.position())?.unwrap_or(u64::MAX);
            let before = history.index.runs.iter().rfind(|run| *run.start() < after);
            let before = before.map(|run| (after - 1).min(*run.end()));
            Ok::<_, Failure>((before.unwrap_or(0), after))
        };
        let mut kept = Vec::new();
        let mut first = None;
        for base in bases.iter().filter(|base| base.is_usable()) {
            match first {
                // The last segment before it shows how long nothing has changed, and is where a shipper goes on.
                None if keeps(base) => first = Some(find_place(base)?.0),
                Some(number) if !keeps(base) => {
                    kept.push(number..=find_place(base)?.1);
                    first = None;
                }
                _ => {}
            }
        }
        kept.extend(first.map(|number| number..=u64::MAX));
        // A snapshot that is archived or moved away may come back, and be the only one for the oldest moments.
        let has_start = bases.iter().any(|base| keeps(base) && base.complete_at <= since);
        let is_in_doubt = self.has_unknown_base(&name)
            || self.has_lost_base(history, since)
            || bases.iter().any(|base| !base.is_usable());
        if history.is_newer || is_in_doubt && !has_start {
            kept.push(ALL);
            self.in_doubt.insert(name);
        }
        Ok(kept)
    }
}

/// A moment from `since` on that can be rebuilt `before` and not `after`.
pub(super) fn find_lost_moment(
    before: &Coverage<'_>,
    after: &Coverage<'_>,
    since: Timestamp,
) -> Option<Point> {
    let find_newest = |coverage: &Coverage<'_>| coverage.choose_way(Moment::Newest).map(|way| way.reach);
    let newest = find_newest(before);
    if newest.map(|point| point.position) != find_newest(after).map(|point| point.position) {
        return newest;
    }
    before.bases().iter().filter(|base| base.is_usable()).find_map(|base| {
        let (_, chain) = before.find_chain(base).filter(|(_, chain)| chain.end.time > since)?;
        let first = base.complete_at.max(since);
        let covers = |other: &Base<'_>| {
            let is_start =
                other.is_usable() && other.history() == base.history() && other.complete_at <= first;
            is_start && after.find_chain(other).is_some_and(|(_, left)| left.end == chain.end)
        };
        (!after.bases().iter().any(covers)).then_some(Point { time: first, ..base.point() })
    })
}
