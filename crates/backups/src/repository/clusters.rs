//! Which snapshots of a repository are of one cluster, and which cluster a command means.

use super::coverage::{Base, ClusterBackups, LostSnapshot, SpanKind};
use crate::advice::{QuorateCommand, advice};
use crate::copies::Kinship;
use crate::failure::Failure;
use crate::offline::{ClusterOrigin, OriginMatch};
use crate::snapshot::{SavedCopy, SnapshotStore, sanitise_name};
use jiff::Timestamp;

/// Whose snapshots count, where several clusters share a repository.
#[derive(Debug, Clone, Copy, Default)]
pub enum ClusterFilter<'a> {
    #[default]
    Any,
    /// Name or id in the manifests.
    Named(&'a str),
    /// A cluster of the config file, and the names of the others there.
    Declared(&'a ClusterOrigin, &'a [String]),
    /// Like `Declared`, for a repository that the user has named beside the cluster. If the repository has no snapshot of the cluster, any
    /// snapshot of the same system counts.
    Preferred(&'a ClusterOrigin, &'a [String]),
}

/// The time in the name of a snapshot or a history of this cluster: `CLUSTER-TIME-…`.
pub(super) fn parse_time_in_name(name: &str, cluster: &str) -> Option<Timestamp> {
    let text = name.strip_prefix(&sanitise_name(cluster))?.strip_prefix('-')?.split('-').next()?;
    let time = jiff::civil::DateTime::strptime("%Y%m%dT%H%M%SZ", text).ok()?;
    jiff::tz::Offset::UTC.to_timestamp(time).ok()
}

/// Whether the snapshots from before a move count. A copy under the same name looks like a move until its original saves again, so
/// nothing is deleted for its sake.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Moves {
    Followed,
    Ignored,
}

#[derive(Default)]
struct Group<'s> {
    /// Each once: they differ where members changed.
    origins: Vec<ClusterOrigin>,
    newest_first: Vec<Base<'s>>,
}

impl<'s> Group<'s> {
    /// A recovery gives etcd another id, and a wipe may give any system one.
    fn accepts(&self, origin: &ClusterOrigin) -> bool {
        self.origins.iter().any(|own| own.is_same_or_successor(origin))
    }

    /// Whether this cluster has taken over the data of one with other addresses, which has saved nothing since.
    fn has_moved_from(&self, earlier: &Group<'_>) -> bool {
        let Some((first, last)) = self.newest_first.last().zip(earlier.newest_first.first()) else {
            return false;
        };
        if first.manifest.cluster != last.manifest.cluster || first.taken_at < last.taken_at {
            return false;
        }
        let verdict =
            SavedCopy::from_manifest(first.manifest).relate_to(&SavedCopy::from_manifest(last.manifest));
        verdict.kin == Kinship::Proven || verdict.kin == Kinship::Likely && !verdict.forward.is_no()
    }

    fn into_backups(mut self, store: &SnapshotStore) -> Option<ClusterBackups<'s>> {
        let newest = self.newest_first.first()?.manifest;
        let describe = |file: &str, kind, what| {
            let time = parse_time_in_name(file, &newest.cluster)?;
            Some(LostSnapshot { time, kind, what })
        };
        let unreadable = store.kept.iter().filter(|kept| kept.manifest.is_none()).filter_map(|kept| {
            describe(&kept.file, SpanKind::Unreadable, format!("{}: {}", kept.file, kept.trouble.as_ref()?))
        });
        let missing = store.orphans.iter().filter_map(|name| {
            describe(name, SpanKind::Missing, format!("{} is missing", name.strip_suffix(".json")?))
        });
        let lost = unreadable.chain(missing).collect();
        self.newest_first.reverse();
        Some(ClusterBackups {
            name: &newest.cluster,
            backend: newest.content.backend,
            bases: self.newest_first,
            lost,
        })
    }
}

fn group_bases<'s>(bases: impl Iterator<Item = Base<'s>>) -> Vec<Group<'s>> {
    let mut groups: Vec<Group<'s>> = Vec::new();
    for base in bases {
        let origin = ClusterOrigin::from_manifest(base.manifest);
        let at = groups.iter().position(|group| group.accepts(&origin)).unwrap_or_else(|| {
            groups.push(Group::default());
            groups.len() - 1
        });
        if !groups[at].origins.contains(&origin) {
            groups[at].origins.push(origin);
        }
        groups[at].newest_first.push(base);
    }
    groups
}

/// By its addresses; else by its name, because the cluster may have moved, or be reached in another way from here. Two clusters
/// behind one forwarded port differ only by their names.
fn select_declared<'s>(
    all: &[Base<'s>],
    cluster: &ClusterOrigin,
    others: &[String],
    moves: Moves,
) -> Vec<Group<'s>> {
    let possible = all.iter().filter(|base| base.manifest.content.backend == cluster.backend);
    let is_named = |base: &Base<'_>| base.manifest.cluster == cluster.name;
    let is_here = |group: &Group<'_>| group.accepts(cluster);
    let possible = possible.filter(|base| !others.contains(&base.manifest.cluster));
    let (here, elsewhere): (Vec<_>, Vec<_>) = group_bases(possible.cloned()).into_iter().partition(is_here);
    if here.is_empty() {
        return elsewhere.into_iter().filter(|group| group.newest_first.iter().any(is_named)).collect();
    }
    let mut own = join_groups(here);
    for earlier in elsewhere {
        if moves == Moves::Followed && own.has_moved_from(&earlier) {
            own = join_groups(vec![own, earlier]);
        }
    }
    vec![own]
}

fn join_groups(groups: Vec<Group<'_>>) -> Group<'_> {
    let mut joined = Group::default();
    for group in groups {
        joined.origins.extend(group.origins);
        joined.newest_first.extend(group.newest_first);
    }
    joined.newest_first.sort_by_key(|base| std::cmp::Reverse((base.taken_at, base.position())));
    joined
}

/// The one with the newest snapshot first.
pub(super) fn select_clusters<'s>(
    store: &'s SnapshotStore,
    filter: ClusterFilter<'_>,
) -> Vec<ClusterBackups<'s>> {
    select_groups(store, filter, Moves::Followed)
}

fn select_groups<'s>(
    store: &'s SnapshotStore,
    filter: ClusterFilter<'_>,
    moves: Moves,
) -> Vec<ClusterBackups<'s>> {
    let all: Vec<Base<'s>> = store.kept.iter().filter_map(Base::new).collect();
    let groups = match filter {
        ClusterFilter::Any => group_bases(all.into_iter()),
        ClusterFilter::Named(name) => {
            let is_named =
                |base: &Base<'_>| base.manifest.cluster == name || base.manifest.cluster_id == name;
            vec![join_groups(group_bases(all.into_iter().filter(is_named)))]
        }
        ClusterFilter::Declared(cluster, others) => select_declared(&all, cluster, others, moves),
        ClusterFilter::Preferred(cluster, others) => match select_declared(&all, cluster, others, moves) {
            own if !own.is_empty() => own,
            _ => group_bases(all.into_iter().filter(|base| base.manifest.content.backend == cluster.backend)),
        },
    };
    groups.into_iter().filter_map(|group| group.into_backups(store)).collect()
}

/// By what the cluster itself shows, whatever it is called.
pub(super) fn find_own_backups<'s>(
    store: &'s SnapshotStore,
    cluster: &ClusterOrigin,
) -> Option<ClusterBackups<'s>> {
    let unnamed = ClusterOrigin { name: String::new(), ..cluster.clone() };
    select_clusters(store, ClusterFilter::Declared(&unnamed, &[])).into_iter().next()
}

/// Selects the clusters for `prune`: a name is not enough where the addresses show another cluster.
pub(super) fn select_own_clusters<'s>(
    store: &'s SnapshotStore,
    filter: ClusterFilter<'_>,
) -> Vec<ClusterBackups<'s>> {
    let mut clusters = select_groups(store, filter, Moves::Ignored);
    if let ClusterFilter::Declared(cluster, _) = filter {
        let may_be_own = |base: &Base<'_>| {
            let origin = ClusterOrigin::from_manifest(base.manifest);
            !matches!(origin.compare(cluster), OriginMatch::Different(_))
                || !origin.traits.endpoints.is_disjoint(&cluster.traits.endpoints)
        };
        clusters.retain(|backups| backups.bases.iter().any(may_be_own));
    }
    clusters
}

/// Selects the cluster for a command that needs exactly one.
pub(super) fn select_cluster<'s>(
    store: &'s SnapshotStore,
    filter: ClusterFilter<'_>,
    place: &str,
) -> Result<ClusterBackups<'s>, Failure> {
    let list =
        advice!("{list} shows what it has", list = QuorateCommand::new("snapshot list").operand(place));
    let describe = |backups: &ClusterBackups<'_>| {
        backups
            .bases
            .last()
            .map(|base| ClusterOrigin::from_manifest(base.manifest).describe())
            .unwrap_or_default()
    };
    let mut clusters = select_clusters(store, filter).into_iter();
    match (clusters.next(), clusters.next()) {
        (Some(only), None) => Ok(only),
        (Some(one), Some(other)) => {
            let message = format!(
                "{place} has snapshots of several clusters: {}, and {}",
                describe(&one),
                describe(&other)
            );
            Err(Failure::usage(message)
                .hint("choose one: `quorate snapshot rebuild --cluster NAME`")
                .hint(list))
        }
        (None, _) => {
            let whose = match filter {
                ClusterFilter::Any => String::new(),
                ClusterFilter::Named(name) => format!(" of {name}"),
                ClusterFilter::Declared(cluster, _) | ClusterFilter::Preferred(cluster, _) => {
                    format!(" of {}", cluster.name)
                }
            };
            let unreadable = store.kept.iter().find_map(|kept| Some((&kept.file, kept.trouble.as_ref()?)));
            let why = unreadable.map(|(file, why)| format!("; {file}: {why}")).unwrap_or_default();
            Err(Failure::failed(format!("{place} has no snapshot{whose} that quorate has saved{why}"))
                .hint(list))
        }
    }
}
