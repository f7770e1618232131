//! What the space of a member consists of. Each part has its own cure.

use crate::explain::answer::HarmKind;
use crate::explain::evidence::Evidence;
use crate::facts::activity::FileGroup;
use crate::facts::activity::{Gauge, MemberActivity};

/// What a key takes in etcd's database beside its name and its value.
const ROW_BYTES: f64 = 100.0;
/// Pages of a database can be half empty, so only what is beyond this factor is taken for something other than data.
const PAGE_FACTOR: f64 = 2.5;
/// A server allocates its log in pieces of 64 MiB, and starts with two.
const LEAST_SURPLUS_BYTES: f64 = (64 << 20) as f64;

/// Files that can pile up, by the end of their pattern, with the number that a server keeps by itself.
const KEPT_FILES: [(&str, u64); 5] =
    [("*.wal", 6), ("/log.*", 6), ("/snapshot.*", 6), ("/snapshot.*.gz", 6), ("*.tmp/state.bin", 1)];

/// All sizes are in bytes.
#[derive(Default)]
pub(super) struct Space<'a> {
    pub(super) member: Option<&'a MemberActivity>,
    pub(super) live: f64,
    pub(super) history: f64,
    /// Unused pages of the database file.
    pub(super) free: f64,
    /// `raft.db`, where it is far larger than the data.
    pub(super) raft_log: f64,
    pub(super) old_files: Vec<&'a FileGroup>,
    /// The bytes that may be either data or history.
    pub(super) unknown: f64,
}

impl Space<'_> {
    pub(super) fn sum_old_files(&self) -> f64 {
        self.old_files.iter().map(|group| group.bytes as f64).sum()
    }
}

/// Returns the space of the member that is short of it, or else that of the first member.
pub(super) fn find_space<'a>(evidence: &Evidence<'a>) -> Space<'a> {
    let kinds = [HarmKind::Disk, HarmKind::Quota, HarmKind::Size];
    let short = kinds.into_iter().find_map(|kind| evidence.find_harm(kind)?.members.first());
    let Some(member) = evidence.list_members().find(|member| short.is_none_or(|short| *short == member.name))
    else {
        return Space::default();
    };
    let gauge = |gauge| member.usage.as_ref()?.gauge(gauge);
    let file = |name: &str| {
        member
            .process
            .files
            .iter()
            .find(|group| group.pattern.ends_with(name))
            .map(|group| group.bytes as f64)
    };
    let stored = evidence.activity.stored.as_ref().filter(|stored| stored.covers_all());
    let needed =
        stored.map(|stored| stored.keys.total.bytes as f64 + stored.keys.total.count as f64 * ROW_BYTES);
    let find_surplus = |bytes: f64| {
        needed.filter(|needed| bytes >= PAGE_FACTOR * needed).map_or(0.0, |needed| bytes - needed)
    };
    let mut space = Space { member: Some(member), live: needed.unwrap_or_default(), ..Space::default() };
    if let Some((database, in_use)) = gauge(Gauge::FileBytes).zip(gauge(Gauge::DataBytes)) {
        (space.free, space.history) = ((database - in_use).max(0.0), find_surplus(in_use));
        *(if needed.is_some() { &mut space.live } else { &mut space.unknown }) = in_use - space.history;
    } else if let Some(database) = evidence.backend.profile().files.database.and_then(file) {
        space.free =
            Some(find_surplus(database)).filter(|free| *free >= LEAST_SURPLUS_BYTES).unwrap_or_default();
        space.unknown = if needed.is_some() { 0.0 } else { database };
    }
    let others = member
        .process
        .files
        .iter()
        .filter(|group| !group.pattern.ends_with("raft.db"))
        .map(|group| group.bytes as f64 - space.free);
    let least = others.fold(0.0, f64::max).max(space.live) * PAGE_FACTOR + LEAST_SURPLUS_BYTES;
    space.raft_log = file("raft.db").filter(|bytes| *bytes >= least).unwrap_or_default();
    let is_surplus = |group: &&FileGroup| {
        KEPT_FILES.iter().any(|(end, kept)| group.pattern.ends_with(end) && group.count > *kept)
    };
    space.old_files = member.process.files.iter().filter(is_surplus).collect();
    space
}

/// The shares that one part has of the disk and of the whole size, and of the quota if it is in the database.
pub(super) fn claim_space(bytes: f64, is_in_database: bool, space: &Space<'_>) -> [(HarmKind, f64); 3] {
    let database = space.live + space.history + space.free + space.unknown;
    let process = space.member.map(|member| &member.process);
    let on_disk = process.and_then(|process| process.disk_total_bytes?.checked_sub(process.disk_free_bytes?));
    [
        (HarmKind::Quota, if is_in_database { bytes / database } else { 0.0 }),
        (HarmKind::Size, bytes / (database + space.raft_log + space.sum_old_files())),
        (HarmKind::Disk, on_disk.map_or(0.0, |used| bytes / used as f64)),
    ]
}
