//! Generated lives of two clusters that share a repository. For any moment, the result is exact or says that it is not; and what a
//! shipper has shipped undisturbed, and the rules of `prune` keep, is exact.

use super::store::MemoryStore;
use super::world::{ModelCluster, State};
use crate::facts::BackendKind;
use crate::repository::{Moment, Tolerance};
use crate::snapshot::RetentionRule;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;

/// Events are at whole even seconds. A snapshot is known to be complete a second later.
const BETWEEN_EVENTS: SignedDuration = SignedDuration::from_millis(1500);

struct Life {
    seed: u64,
    random: u64,
    store: MemoryStore,
    cluster: ModelCluster,
    neighbour: ModelCluster,
    /// Times that must be exact, each with its history.
    promised: Vec<(Timestamp, String)>,
    /// Histories whose newest snapshot has all its changes.
    sound: BTreeSet<String>,
    /// When the cluster's snapshots were saved.
    saved_at: Vec<Timestamp>,
    times: Vec<Timestamp>,
    /// Whether a bit of a segment was flipped, which may be one of its header.
    has_damaged_segment: bool,
    log: Vec<String>,
}

impl Life {
    fn new(seed: u64) -> Life {
        let store = MemoryStore::default();
        store.content().now = "2026-03-01T00:00:00Z".parse().expect("a time");
        let backend = if seed.is_multiple_of(4) { BackendKind::Zookeeper } else { BackendKind::Etcd };
        let mut cluster = ModelCluster::new("prod", backend, &store);
        cluster.has_lineage = !seed.is_multiple_of(5);
        Life {
            seed,
            random: seed.wrapping_mul(0x9e37_79b9_7f4a_7c15),
            neighbour: ModelCluster::new("staging", backend, &store),
            store,
            cluster,
            promised: Vec::new(),
            sound: BTreeSet::new(),
            saved_at: Vec::new(),
            times: Vec::new(),
            has_damaged_segment: false,
            log: Vec::new(),
        }
    }

    fn draw(&mut self, below: usize) -> usize {
        self.random =
            self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 33) as usize % below
    }

    #[track_caller]
    fn require(&self, holds: bool, what: impl FnOnce() -> String) {
        assert!(holds, "life {}: {}\n{}", self.seed, what(), self.log.join("\n"));
    }

    fn save(&mut self, history: Option<String>) {
        self.sound.extend(history.clone());
        self.saved_at.push(self.cluster.now());
        self.cluster.save(history);
    }

    fn start_shipper(&mut self, may_continue: bool) {
        let is_new = self.cluster.start_shipper(may_continue);
        // A shipper may be killed before its first snapshot.
        if is_new && self.draw(8) > 0 {
            self.save(self.cluster.shippers.last().map(|shipper| shipper.history.clone()));
        }
    }

    fn spoil_object(&mut self) -> String {
        let is_own = |name: &&String| name.contains("prod");
        let names: Vec<String> = self.store.content().objects.keys().filter(is_own).cloned().collect();
        if names.is_empty() {
            return "nothing to spoil".into();
        }
        let (name, how, place) = (&names[self.draw(names.len())], self.draw(4), self.draw(1 << 16));
        let mut content = self.store.content();
        let bytes = &mut content.objects.get_mut(name).expect("listed").0;
        match how {
            0 => bytes.clear(),
            // A manifest has no checksum.
            1 if name.ends_with(".json") => bytes.truncate(20),
            1 if !bytes.is_empty() => {
                let at = bytes.len() - 1 - place % bytes.len().min(40);
                bytes[at] ^= 1;
                self.has_damaged_segment |= name.contains('/');
            }
            2 => drop(content.archived.insert(name.clone())),
            _ => drop(content.objects.remove(name)),
        }
        let is_hit = |history: &String| name.contains(&format!("/{history}/")) || !name.contains('/');
        self.promised.retain(|(_, history)| !is_hit(history));
        self.sound.retain(|history| !is_hit(history));
        format!("{name} is {}", ["emptied", "damaged", "archived", "lost"][how])
    }

    fn prune(&mut self) -> String {
        let (keep, days) = ([None, Some(1), Some(2), Some(3)][self.draw(4)], [None, Some(1)][self.draw(2)]);
        let periods = [if keep.is_none() { 2 } else { self.draw(2) }, 0, 0, 0];
        let rule = RetentionRule { keep, keep_days: days, periods };
        let list_foreign = |store: &MemoryStore| {
            store.content().objects.keys().filter(|name| !name.contains("prod")).count()
        };
        let foreign = list_foreign(&self.store);
        let newest =
            self.cluster.rebuild(&self.cluster.read_snapshots(), Moment::Newest, Tolerance::Any).ok();
        self.log.push(format!("prune {rule:?}"));
        self.cluster.prune(rule);
        self.require(list_foreign(&self.store) == foreign, || {
            "prune has deleted backups of the neighbour".into()
        });
        let left = self.cluster.rebuild(&self.cluster.read_snapshots(), Moment::Newest, Tolerance::Any).ok();
        if newest.as_ref().is_some_and(|(_, rebuilt)| rebuilt.exact) {
            let is_same = newest.as_ref().map(|(data, _)| data) == left.as_ref().map(|(data, _)| data);
            self.require(is_same, || format!("the newest moment was {newest:?}, and is {left:?}"));
        }
        let oldest =
            self.saved_at.iter().rev().take(keep.unwrap_or(1)).next_back().copied().unwrap_or(Timestamp::MIN);
        let since = days.map_or(oldest, |_| oldest.min(self.cluster.now() - SignedDuration::from_hours(24)));
        self.promised.retain(|(time, _)| *time >= since);
        self.saved_at.retain(|time| *time >= since);
        // Only the history of the newest snapshot that a shipper has saved is known to go on.
        let snapshots = self.cluster.read_snapshots();
        let own = snapshots
            .kept
            .iter()
            .filter_map(|kept| kept.manifest.as_ref())
            .filter(|own| own.cluster == "prod");
        let current = own.filter_map(|own| own.history.as_ref()).next();
        self.sound.retain(|history| Some(history) == current);
        "pruned".into()
    }

    fn cause_event(&mut self) -> String {
        let shipper = self.draw(self.cluster.shippers.len().max(1));
        let is_shipped = self.cluster.shippers.iter().any(|shipper| shipper.is_collecting);
        match self.draw(40) {
            0..12 => {
                let keys = self.draw(12) as i64 - 2;
                self.cluster.write(keys);
                format!("{keys} keys are written")
            }
            12 => {
                self.cluster.write(i64::MIN + 1);
                "all keys are deleted".into()
            }
            13..15 => {
                self.save(None);
                "snapshot save".into()
            }
            15..19 => {
                let shipper =
                    self.cluster.shippers.get(shipper).filter(|own| own.is_collecting && own.reaches_store);
                shipper
                    .map(|own| own.history.clone())
                    .into_iter()
                    .for_each(|history| self.save(Some(history)));
                "a shipper saves".into()
            }
            19..21 if is_shipped => {
                self.cluster.shippers.remove(shipper);
                "a shipper is killed".into()
            }
            21 => {
                self.start_shipper(true);
                "another shipper starts".into()
            }
            22 => {
                self.cluster.shippers.iter_mut().for_each(|shipper| shipper.is_collecting = false);
                self.start_shipper(false);
                "a new key".into()
            }
            23..25 if is_shipped => {
                self.cluster.shippers[shipper].reaches_store ^= true;
                "the store goes or returns".into()
            }
            25..27 => self.spoil_object(),
            27..30 => self.prune(),
            30 => {
                self.cluster.compacted = self.cluster.states.len() - 1;
                "a compaction".into()
            }
            31 => {
                self.cluster.wipe();
                "a wipe".into()
            }
            32 => {
                let (before, to) = (self.cluster.states.len() - 1, self.draw(self.cluster.states.len()));
                self.cluster.recover(to);
                if self.seed % 3 == 2 {
                    self.roll_back(before);
                }
                format!("a recovery to the state {to}")
            }
            33..35 => {
                self.neighbour.write(3);
                if self.neighbour.shippers.is_empty() {
                    self.neighbour.start_shipper(true);
                }
                self.neighbour.ship();
                self.neighbour.save(self.neighbour.shippers.first().map(|shipper| shipper.history.clone()));
                "the neighbour saves".into()
            }
            _ if is_shipped => "nothing".into(),
            _ => {
                self.start_shipper(true);
                "a shipper starts".into()
            }
        }
    }

    /// Rolls back after a shipper has seen the recovered cluster.
    fn roll_back(&mut self, to: usize) {
        self.cluster.ship();
        self.cluster.pass(2);
        self.start_shipper(true);
        self.times.push(self.cluster.now() + BETWEEN_EVENTS);
        self.cluster.pass(4);
        self.cluster.ship();
        self.cluster.pass(2);
        self.cluster.roll_back(to);
        self.log.push(format!("{}: the following recovery is rolled back", self.cluster.now()));
    }

    fn list_steady_histories(&self) -> Vec<String> {
        let steady = self.cluster.shippers.iter().filter(|own| own.is_collecting && own.queue.is_empty());
        steady.map(|own| own.history.clone()).filter(|history| self.sound.contains(history)).collect()
    }

    fn live(&mut self, events: usize) {
        for _ in 0..events {
            let (time, steady) = (self.cluster.now() + BETWEEN_EVENTS, self.list_steady_histories());
            let seconds = [2, 2, 2, 4, 100, 3600, 40_000][self.draw(7)];
            self.cluster.pass(seconds);
            let is_alone = self.cluster.shippers.len() == 1;
            self.cluster.ship();
            self.times.push(time);
            let still = self.list_steady_histories();
            self.promised.extend(
                steady
                    .into_iter()
                    .filter(|history| is_alone && still.contains(history))
                    .map(|history| (time, history)),
            );
            let event = self.cause_event();
            self.cluster.ship();
            self.log.push(format!("{}: {event}; at {}", self.cluster.now(), self.cluster.state().position));
        }
        self.cluster.pass(2);
    }

    fn ask(&mut self, questions: usize) {
        let snapshots = self.cluster.read_snapshots();
        for question in 0..questions {
            let (time, state, promise) =
                (self.draw(self.times.len()), self.draw(self.cluster.states.len()), self.draw(1000));
            let promise = self.promised.get(promise % self.promised.len().max(1)).map(|(time, _)| *time);
            let moment = match (question % 4, promise) {
                _ if question == 0 => Moment::Newest,
                (1, _) => Moment::Position(self.cluster.states[state].position, None),
                (2, Some(time)) => Moment::Time(time),
                _ => Moment::Time(self.times[time]),
            };
            let result = self.cluster.rebuild(&snapshots, moment, Tolerance::Any);
            let is_promised = self.promised.iter().any(|(time, _)| moment == Moment::Time(*time));
            let is_exact = result.as_ref().is_ok_and(|(_, rebuilt)| rebuilt.exact);
            self.require(is_exact || !is_promised, || format!("{moment:?} must be exact: {result:?}"));
            if let Ok((data, rebuilt)) = result {
                self.judge(moment, data, &rebuilt);
            }
        }
    }

    fn judge(&self, moment: Moment, data: u64, rebuilt: &crate::repository::RebuiltMoment) {
        let states = &self.cluster.states;
        let describe = |what: &str| format!("{moment:?} {what}: {rebuilt:#?}");
        let found =
            states.iter().position(|state| state.data == data && state.position == rebuilt.moment.revision);
        self.require(found.is_some(), || describe("gives data that the cluster never had"));
        let found = found.expect("required");
        self.require(rebuilt.exact == rebuilt.earlier_because.is_none(), || describe("has no reason"));
        let find_state =
            |time: Timestamp| states.iter().rposition(|state| state.time <= time).unwrap_or_default();
        let now = self.cluster.now();
        let content = self.store.content();
        let present = self.cluster.stored.iter().filter(|(name, _)| content.objects.contains_key(name));
        match moment {
            Moment::Time(time) => {
                self.require(found <= find_state(time), || describe("goes beyond the moment"));
                let gap = SignedDuration::from_millis(rebuilt.gap_ms.expect("a distance").cast_signed());
                // Changes of the same instant may follow a snapshot.
                let least = find_state(time - gap - SignedDuration::from_millis(1));
                self.require(found >= least, || describe("is further from the moment than it says"));
                self.require(!rebuilt.exact || found == find_state(time), || describe("is not exact"));
            }
            Moment::Position(position, _) => {
                let gap = position - states[found].position;
                self.require(gap >= 0 && (gap == 0 || !rebuilt.exact), || describe("is another revision"));
                self.require(gap == 0 || rebuilt.gap_positions == Some(gap.cast_unsigned()), || {
                    describe("has another gap")
                });
            }
            Moment::Newest => {
                // A snapshot whose manifest is gone is no backup any more.
                let is_listed = |name: &String| {
                    name.contains('/') || content.objects.contains_key(&format!("{name}.json"))
                };
                let newest = present
                    .clone()
                    .filter(|(name, _)| is_listed(name) && !self.is_first_segment(name))
                    .map(|(_, state)| *state)
                    .max();
                self.require(!rebuilt.exact || Some(found) >= newest, || {
                    describe("passes over later data in silence")
                });
            }
        }
        self.require(rebuilt.fall.is_none() || self.may_have_lost_data(found), || {
            describe("has a false loss")
        });
        self.judge_fall(
            now,
            found,
            rebuilt,
            present
                .filter(|(name, _)| !name.contains('/'))
                .filter_map(|(name, state)| {
                    let manifest = format!("{name}.json");
                    (content.objects.get(&manifest)?.0.len() > 20 && !content.archived.contains(&manifest))
                        .then_some(*state)
                })
                .collect(),
        );
    }

    /// Up to a state. Only the last writes in manifests and headers show that a fall was a rollback.
    fn may_have_lost_data(&self, last: usize) -> bool {
        let states = &self.cluster.states[..=last];
        let has_lost = |before: &State, now: &State| {
            let is_unproven = !self.cluster.has_lineage || self.has_damaged_segment;
            now.lineage != before.lineage
                || now.keys * 2 < before.keys
                || now.position < before.position && (is_unproven || now.last_write < before.last_write)
        };
        states.iter().enumerate().any(|(at, before)| states[at..].iter().any(|now| has_lost(before, now)))
    }

    /// One without a change and without a snapshot has no data.
    fn is_first_segment(&self, name: &str) -> bool {
        let history = name.rsplit_once('/').map(|(history, _)| history);
        let mut states =
            self.cluster.stored.iter().filter(|(other, _)| {
                history.is_some_and(|history| other.starts_with(&format!("{history}/")))
            });
        states.next().is_some_and(|(_, first)| states.all(|(_, state)| state == first))
    }

    /// `saved` are the states of the snapshots that can be listed.
    fn judge_fall(
        &self,
        now: Timestamp,
        found: usize,
        rebuilt: &crate::repository::RebuiltMoment,
        saved: Vec<usize>,
    ) {
        let states = &self.cluster.states;
        let own = &states[found];
        let mut earlier = saved.iter().rev().filter(|at| **at <= found);
        let (Some(last), Some(before)) = (earlier.next(), earlier.next()) else { return };
        let (last, before) = (&states[*last], &states[*before]);
        let has_lost = |state: &State| state.keys * 2 < before.keys && before.keys >= state.keys + 10;
        let is_recent = now.duration_since(last.time) < SignedDuration::from_hours(70);
        if has_lost(last) && has_lost(own) && is_recent && rebuilt.moment.revision == last.position {
            self.require(rebuilt.fall.is_some(), || {
                format!("the loss of {} keys is not named: {rebuilt:#?}", before.keys)
            });
        }
    }
}

/// Returns the number of its promises.
fn run_life(seed: u64) -> usize {
    let mut promised = 0;
    let mut life = Life::new(seed);
    life.start_shipper(true);
    for _ in 0..2 {
        life.live(20);
        life.ask(8);
        promised += life.promised.len();
    }
    promised
}

/// One failure does not hide the others.
fn run_lives(seeds: std::ops::Range<u64>) {
    let (mut promised, mut failed) = (0, Vec::new());
    for seed in seeds.clone() {
        match std::panic::catch_unwind(|| run_life(seed)) {
            Ok(count) => promised += count,
            Err(_) => failed.push(seed),
        }
    }
    assert!(failed.is_empty(), "these lives have failed: {failed:?}");
    assert!(promised > seeds.count(), "the lives promise too little to prove anything");
}

#[test]
fn lives_with_rare_coincidences_are_exact_or_say_that_they_are_not() {
    for seed in [1036, 1664, 2403, 3736, 6603, 8949, 9225, 10203, 10519, 10689, 10762] {
        run_life(seed);
    }
}

#[test]
fn a_sample_of_lives_is_exact_or_says_that_it_is_not() {
    run_lives(0..60);
}

#[cfg(feature = "slow")]
mod matrix {
    /// In parts, which the runner spreads over the processors.
    macro_rules! thousands {
        ($($name:ident $first:literal)*) => {
            $(#[test]
            fn $name() {
                super::run_lives($first..$first + 1000);
            })*
        };
    }

    thousands! {
        lives_1 1000 lives_2 2000 lives_3 3000 lives_4 4000 lives_5 5000
        lives_6 6000 lives_7 7000 lives_8 8000 lives_9 9000 lives_10 10000
    }
}
