//! A cluster and its shippers as a model. They write real manifests and segments, which the real readers and `prune` then get. The data of
//! the cluster is one number, a hash of all its changes, so a rebuild is right only if it has each of them once and in order.

use super::store::MemoryStore;
use crate::consent::{Consent, ConsentRequest};
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::format::changes::{Change, ChangeKind};
use crate::format::sha256::Sha256;
use crate::offline::{
    ClusterOrigin, ClusterTraits, Lineage, SnapshotManifest, StoredFile, format_file_timestamp,
};
use crate::repository::coverage::Point;
use crate::repository::follow::outbox::{QueuedSegment, append_to_history};
use crate::repository::history::Window;
use crate::repository::key_count::KeyCount;
use crate::repository::moment::MomentRequest;
use crate::repository::replay::{AddedChanges, RebuildError, Recipe, SegmentPart};
use crate::repository::segment::{SegmentHeader, build_segment, name_segment, pack_changes};
use crate::repository::{
    ClusterFilter, Identities, Moment, RebuiltMoment, Recipients, Repository, StoreErrorKind, Tolerance,
};
use crate::snapshot::store::testing::sample_manifest;
use crate::snapshot::{Retention, RetentionRule, SnapshotStore};
use crate::value::{format_hex, format_rfc3339};
use jiff::{SignedDuration, Timestamp};
use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::Arc;

pub(super) fn mix(data: u64, bytes: &[u8]) -> u64 {
    bytes.iter().fold(data, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3))
}

/// What the cluster had from a time on.
#[derive(Debug, Clone)]
pub(super) struct State {
    pub(super) time: Timestamp,
    pub(super) position: i64,
    pub(super) data: u64,
    pub(super) keys: u64,
    pub(super) lineage: u32,
    pub(super) last_write: i64,
    /// The changes that led to it; `None` after a wipe or a recovery.
    changes: Option<Vec<(ChangeKind, Vec<u8>)>>,
}

pub(super) struct Shipper {
    pub(super) history: String,
    next_number: u64,
    header: SegmentHeader,
    /// The state at which `header` ends.
    shipped: usize,
    /// The state of the cluster when it connected.
    backlog: usize,
    pub(super) queue: VecDeque<QueuedSegment>,
    pub(super) reaches_store: bool,
    pub(super) is_collecting: bool,
}

pub(super) struct ModelCluster {
    pub(super) name: &'static str,
    backend: BackendKind,
    id: u32,
    /// Whether its manifests are those of a release without lineages.
    pub(super) has_lineage: bool,
    pub(super) states: Vec<State>,
    /// No shipper can catch up from a state before this one.
    pub(super) compacted: usize,
    pub(super) shippers: Vec<Shipper>,
    /// Each segment and snapshot that was stored, with its last state.
    pub(super) stored: Vec<(String, usize)>,
    store: MemoryStore,
    names: u32,
}

impl ModelCluster {
    pub(super) fn new(name: &'static str, backend: BackendKind, store: &MemoryStore) -> ModelCluster {
        let time = store.content().now;
        let first = State {
            time,
            position: 1,
            data: mix(0, name.as_bytes()),
            keys: 0,
            lineage: 0,
            last_write: 0,
            changes: None,
        };
        ModelCluster {
            name,
            backend,
            id: 1,
            has_lineage: true,
            states: vec![first],
            compacted: 0,
            shippers: Vec::new(),
            stored: Vec::new(),
            store: store.clone(),
            names: 0,
        }
    }

    pub(super) fn now(&self) -> Timestamp {
        self.store.content().now
    }

    pub(super) fn pass(&self, seconds: i64) {
        self.store.content().now += SignedDuration::from_secs(seconds);
    }

    pub(super) fn state(&self) -> &State {
        self.states.last().expect("the first one")
    }

    pub(super) fn origin(&self) -> ClusterOrigin {
        let endpoints = [format!("{}:2379", self.name)].into();
        let traits = ClusterTraits { endpoints, machine: Some("m".into()), ..ClusterTraits::default() };
        ClusterOrigin { backend: self.backend, name: self.name.into(), id: None, traits }
    }

    /// One revision that creates so many keys, or deletes them.
    pub(super) fn write(&mut self, keys: i64) {
        let last = self.state().clone();
        let keys = keys.max(-last.keys.cast_signed());
        let encode = |at| {
            let key = format!("{}-{at}", self.states.len());
            let version = if keys < 0 { &[][..] } else { &[0x20, if keys == 0 { 2 } else { 1 }] };
            let kind = if keys < 0 { ChangeKind::Delete } else { ChangeKind::Put };
            (kind, [&[0x0a, key.len() as u8], key.as_bytes(), version].concat())
        };
        let changes: Vec<_> = (0..keys.abs().max(1)).map(encode).collect();
        self.states.push(State {
            time: self.now(),
            position: last.position + 1,
            data: changes.iter().fold(last.data, |data, (_, body)| mix(data, body)),
            keys: last.keys.saturating_add_signed(keys),
            last_write: if keys < 0 { last.last_write } else { last.position + 1 },
            changes: Some(changes),
            ..last
        });
    }

    fn begin_again(&mut self, state: State) {
        self.states.push(State { time: self.now(), changes: None, ..state });
        self.compacted = self.states.len() - 1;
        self.shippers.iter_mut().for_each(|shipper| shipper.is_collecting = false);
    }

    /// With the same settings, and so with the same id.
    pub(super) fn wipe(&mut self) {
        let lineage = self.states.len() as u32;
        self.begin_again(State {
            position: 1,
            data: mix(lineage.into(), self.name.as_bytes()),
            keys: 0,
            lineage,
            last_write: 0,
            ..self.state().clone()
        });
    }

    pub(super) fn recover(&mut self, to: usize) {
        let highest = self.states.iter().map(|state| state.position).max().unwrap_or_default();
        self.id += 1;
        let old = self.states[to].clone();
        self.begin_again(State {
            position: highest + 1000,
            data: mix(old.data, &self.states.len().to_be_bytes()),
            ..old
        });
    }

    /// Returns to the state before the last recovery. A shipper takes its lock there.
    pub(super) fn roll_back(&mut self, to: usize) {
        self.id -= 1;
        let old = self.states[to].clone();
        let data = mix(old.data, &self.states.len().to_be_bytes());
        self.begin_again(State { position: old.position + 1, data, ..old });
    }

    fn make_name(&mut self) -> String {
        self.names += 1;
        format!("{}-{}-{}", self.name, format_file_timestamp(self.now()), self.names)
    }

    /// Returns the name of its file.
    pub(super) fn save(&mut self, history: Option<String>) -> String {
        let (file, state) = (format!("{}.db.zst", self.make_name()), self.state().clone());
        let bytes = state.data.to_be_bytes();
        let landmarks = serde_json::json!({
            "position": state.position, "rank_below": 0, "created_before": 0, "marks": "", "last_write": state.last_write,
        });
        let lineage =
            serde_json::json!({ "id": format!("{}-{}", self.name, state.lineage), "landmarks": landmarks });
        let mut manifest = SnapshotManifest {
            file: file.clone(),
            cluster: self.name.into(),
            cluster_id: format!("{}{}", self.name, self.id),
            origin: Some(self.origin().traits),
            lineage: self.has_lineage.then(|| serde_json::from_value::<Lineage>(lineage).expect("a lineage")),
            taken_at: format_rfc3339(self.now()),
            duration_ms: 0,
            stored: Some(StoredFile {
                size_bytes: 8,
                sha256: format_hex(&Sha256::digest(bytes)),
                recipients: Vec::new(),
            }),
            history,
            ..sample_manifest(state.position, state.keys)
        };
        manifest.content.backend = self.backend;
        if self.backend == BackendKind::Zookeeper {
            (manifest.cluster_id, manifest.znodes) = (String::new(), Some(state.keys + 5));
        }
        let repository = self.store.open();
        repository.create_object(&file, &bytes).expect("stored");
        repository
            .create_object(&format!("{file}.json"), &manifest.to_bytes().expect("JSON"))
            .expect("stored");
        self.stored.push((file.clone(), self.states.len() - 1));
        file
    }

    fn read_end(&self, history: &str) -> Option<(u64, SegmentHeader)> {
        let repository = self.store.open();
        let history = repository.open_history(history, Window::END).expect("listed");
        history.find_last().map(|(number, header)| (number, header.clone()))
    }

    /// It continues the history of the newest snapshot if it can and may. Returns whether it has begun a new one, which needs a snapshot.
    pub(super) fn start_shipper(&mut self, may_continue: bool) -> bool {
        let store = self.store.open().read_snapshots(self.now()).expect("listed");
        let manifests =
            store.kept.iter().filter(|kept| kept.trouble.is_none()).filter_map(|kept| kept.manifest.as_ref());
        let newest = manifests
            .filter(|manifest| manifest.cluster == self.name)
            .find_map(|manifest| manifest.history.clone());
        let last = self.states.len() - 1;
        let continued = newest.filter(|_| may_continue).and_then(|history| {
            let (number, header) = self.read_end(&history)?;
            let shipped = header.tail.as_ref()?.parse().ok().filter(|shipped| *shipped >= self.compacted)?;
            Some((history, number + 1, header, shipped))
        });
        let is_new = continued.is_none();
        let (history, next_number, header, shipped) = continued.unwrap_or_else(|| {
            (self.make_name(), 0, SegmentHeader::begin_at(self.state().position, self.now()), last)
        });
        let queue = VecDeque::new();
        self.shippers.push(Shipper {
            history,
            next_number,
            header,
            shipped,
            backlog: last,
            queue,
            reaches_store: true,
            is_collecting: true,
        });
        self.ship();
        is_new
    }

    /// Each shipper makes a segment of what has changed, and uploads what it can.
    pub(super) fn ship(&mut self) {
        for at in 0..self.shippers.len() {
            if self.shippers[at].is_collecting {
                let was_behind = self.shippers[at].shipped < self.shippers[at].backlog;
                self.collect(at);
                if was_behind {
                    self.collect(at);
                }
            }
            self.upload(at);
        }
        self.shippers.retain(|shipper| shipper.is_collecting || !shipper.queue.is_empty());
    }

    fn collect(&mut self, at: usize) {
        let (now, last) = (self.now(), self.states.len() - 1);
        let shipper = &mut self.shippers[at];
        let is_late = shipper.shipped < shipper.backlog && self.backend == BackendKind::Etcd;
        let mut records = Vec::new();
        let find_point = |state: &State| Point { time: state.time, position: state.position };
        let begin = &self.states[shipper.shipped];
        let mut keys = shipper.header.keys.unwrap_or(KeyCount::new(begin.keys, find_point(begin)));
        for state in &self.states[shipper.shipped + 1..] {
            keys.count = state.keys;
            keys.note_moment(find_point(state));
            let time_ms = if is_late { now } else { state.time }.as_millisecond();
            for (kind, body) in state.changes.iter().flatten() {
                Change { kind: *kind, position: state.position, time_ms, body }.encode_into(&mut records);
            }
            Change { kind: ChangeKind::Lease, position: 0, time_ms: 0, body: b"" }.encode_into(&mut records);
        }
        shipper.header = SegmentHeader {
            after: shipper.header.last,
            last: self.states[last].position,
            until: now,
            tail: Some(last.to_string()),
            keys: Some(keys),
            last_write: Some(self.states[last].last_write),
            stretch: Some(shipper.header.continue_stretch(shipper.next_number, is_late)),
            ..shipper.header.clone()
        };
        shipper.queue.push_back(QueuedSegment {
            history: shipper.history.clone(),
            number: shipper.next_number,
            header: shipper.header.clone(),
            packed: Arc::new(pack_changes(&records, &Recipients::default()).expect("packed")),
        });
        (shipper.next_number, shipper.shipped) = (shipper.next_number + 1, last);
    }

    fn upload(&mut self, at: usize) {
        let repository = self.store.open();
        while let Some(segment) =
            self.shippers[at].queue.front().filter(|_| self.shippers[at].reaches_store).cloned()
        {
            let name = name_segment(&segment.history, segment.number);
            match repository
                .create_object(&name, &build_segment(&segment.header, &segment.packed).expect("built"))
            {
                Ok(()) => {
                    self.stored.push((
                        name,
                        segment.header.tail.and_then(|tail| tail.parse().ok()).expect("a state"),
                    ));
                    self.shippers[at].queue.pop_front();
                }
                Err(error) => {
                    assert_eq!(error.kind, StoreErrorKind::Exists);
                    let end = self.read_end(&segment.history);
                    let shipper = &mut self.shippers[at];
                    shipper.is_collecting = false;
                    match end {
                        Some(end) => append_to_history(&mut shipper.queue, &segment.history, end),
                        None => shipper.queue.clear(),
                    }
                }
            }
        }
    }

    /// Rebuilds the moment, and also returns its data.
    pub(super) fn rebuild(
        &self,
        snapshots: &SnapshotStore,
        moment: Moment,
        tolerance: Tolerance,
    ) -> Result<(u64, RebuiltMoment), Failure> {
        let (repository, origin) = (self.store.open(), self.origin());
        let cluster = ClusterFilter::Declared(&origin, &[]);
        let request = MomentRequest { cluster, moment, tolerance, now: self.now(), notify: &|_| {} };
        repository.deliver_moment(snapshots, &request, |recipe| replay(&repository, recipe))
    }

    pub(super) fn read_snapshots(&self) -> SnapshotStore {
        self.store.open().read_snapshots(self.now()).expect("listed")
    }

    pub(super) fn prune(&self, rule: RetentionRule) {
        let (repository, store, origin) = (self.store.open(), self.read_snapshots(), self.origin());
        let plan = repository
            .plan_prune(&store, ClusterFilter::Declared(&origin, &[]), rule, self.now())
            .expect("proven");
        let consent =
            &Consent::obtain(ConsentRequest { what: "", word: "", yes: true }, |_| Ok(None)).expect("given");
        for (kept, _) in store
            .kept
            .iter()
            .zip(plan.snapshots)
            .filter(|(_, fate)| matches!(fate, Some(Retention::Delete(_))))
        {
            repository.delete_snapshot(consent, &store, kept).expect("deleted");
        }
        for name in &plan.orphans {
            repository.delete_orphan(consent, &store, name).expect("deleted");
        }
        plan.changes.iter().for_each(|fate| repository.delete_changes(consent, fate).expect("deleted"));
    }
}

fn replay(repository: &Repository, recipe: &Recipe<'_>) -> Result<(u64, AddedChanges), RebuildError> {
    let file = recipe.base.file;
    let bytes =
        repository.read_object(file, 9).map_err(|error| RebuildError::Snapshot(error.failure.to_string()))?;
    if format_hex(&Sha256::digest(&bytes)) != recipe.base.manifest.describe_file().1 {
        return Err(RebuildError::Snapshot(format!("{file} has changed")));
    }
    let mut data = u64::from_be_bytes(bytes.try_into().expect("8 bytes"));
    let mut added = AddedChanges::new(recipe.base);
    let read = repository.read_segments(recipe, &Identities::default(), &mut |part| {
        match part {
            SegmentPart::Change(change) if change.kind == ChangeKind::Lease => {}
            SegmentPart::Change(change) if added.admit(&change, recipe.moment) => {
                data = mix(data, change.body)
            }
            SegmentPart::Change(_) => return Ok(ControlFlow::Break(())),
            SegmentPart::End(_) if added.is_at(recipe.moment) => return Ok(ControlFlow::Break(())),
            SegmentPart::End(header) => added.end_segment(header, recipe),
        }
        Ok(ControlFlow::Continue(()))
    });
    read.map(|()| (data, added))
}
