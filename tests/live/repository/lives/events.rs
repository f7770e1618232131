//! What happens in a life. Each event begins while a shipper runs undisturbed, and says which promises it ends.

use super::life::{Life, start_cluster};
use super::questions::Answer;
use crate::common::wait;
use crate::keys::{Entry, Keys, Writer, describe_difference};
use crate::recover::reseed_rollback::name_last_run;
use crate::repository::finish;
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Event {
    Downtime,
    Compaction,
    Restart,
    SavesAndPrune,
    SecondShipper,
    Outage,
    LostObject,
    DamagedObject,
    NewKey,
    Wipe,
    Recovery,
    Rollback,
    SecondCluster,
}

impl Event {
    pub(super) const ALL: [Event; 13] = [
        Event::Downtime,
        Event::Compaction,
        Event::Restart,
        Event::SavesAndPrune,
        Event::SecondShipper,
        Event::Outage,
        Event::LostObject,
        Event::DamagedObject,
        Event::NewKey,
        Event::Wipe,
        Event::Recovery,
        Event::Rollback,
        Event::SecondCluster,
    ];
}

/// For each snapshot of prod, a time by which it was complete.
fn list_snapshot_times(listing: &Value) -> impl Iterator<Item = (Timestamp, String)> {
    let snapshots = listing["snapshots"].as_array().expect("a list").iter();
    let own = snapshots.filter(|one| one["manifest"]["cluster"] == "prod" && one["trouble"].is_null());
    own.map(|one| {
        let manifest = &one["manifest"];
        let taken_at: Timestamp = manifest["taken_at"].as_str().expect("a time").parse().expect("a time");
        // `taken_at` is rounded down.
        let copying =
            SignedDuration::from_millis(1000 + manifest["duration_ms"].as_i64().expect("a duration"));
        (taken_at + copying, one["file"].to_string())
    })
}

impl Life {
    pub(super) fn undergo(&mut self, event: Event) {
        self.note(format!("=== {event:?}"));
        match event {
            Event::Downtime => self.pause_shipping(false),
            Event::Compaction => self.compact(),
            Event::Restart => self.restart_members(),
            Event::SavesAndPrune => self.save_and_prune(),
            Event::SecondShipper => self.double_shipper(),
            Event::Outage => self.take_store_away(),
            Event::LostObject => self.harm_object(false),
            Event::DamagedObject => self.harm_object(true),
            Event::NewKey => self.change_key(),
            Event::Wipe => self.wipe(),
            Event::Recovery => self.recover(),
            Event::Rollback => self.roll_back(),
            Event::SecondCluster => self.add_cluster(),
        }
    }

    fn save(&mut self, cluster: &str) {
        self.note(format!("{cluster} is saved"));
        self.run(&["snapshot", "save", cluster, "--to", &format!("{}/", self.store.place())]).exits(0);
    }

    fn pause_shipping(&mut self, compacts: bool) {
        // These may be received and not shipped.
        self.write_some();
        let signal = if self.random.toss() { "-KILL" } else { "-TERM" };
        self.stop_shippers(signal);
        let mark = self.write_and_mark();
        if self.random.draw(3) == 0 {
            self.save("prod");
        }
        self.write_some();
        if compacts {
            self.compact_history();
        }
        self.ask_time(mark);
        self.wait_until_shipped();
    }

    fn compact_history(&mut self) {
        let position = self.oracle.current().position;
        self.note(format!("compacted up to {position}"));
        self.writer().compact(position);
    }

    /// Behind a shipper, or ahead of one that is down. ZooKeeper begins a new log by itself, after at most 100 transactions.
    fn compact(&mut self) {
        (0..100).for_each(|_| self.put("busy", 0));
        if self.random.toss() {
            return self.pause_shipping(true);
        }
        self.wait_until_shipped();
        self.compact_history();
        self.ship_undisturbed();
    }

    fn run_on_members(&self, verb: &str, options: &[&str]) {
        let names = ["n1", "n2", "n3"];
        self.cluster.lab(verb, &[options, &names[..self.cluster.endpoints().len()]].concat());
    }

    fn start_members(&self) {
        self.run_on_members("start", &["--wait", "--timeout=3m"]);
        self.cluster.wait_for_quorum_state("healthy");
    }

    /// As after a power cut. ZooKeeper begins another epoch.
    fn restart_members(&mut self) {
        self.write_some();
        self.is_calm = false;
        self.run_on_members("kill", &[]);
        self.start_members();
        assert!(self.writer().read_keys() == self.oracle.current().keys, "the cluster has lost a write");
        self.write_and_mark();
        self.wait_until_shipped();
    }

    fn save_and_prune(&mut self) {
        for _ in 0..2 {
            self.save("prod");
            self.ship_undisturbed();
        }
        let keep = self.random.draw(4);
        let rule = if keep == 0 { "--keep-days=1".to_owned() } else { format!("--keep-last={keep}") };
        let before = self.list_repository();
        self.prune("prod", &rule);
        // The shipper may have saved another one meanwhile.
        let after = self.list_repository();
        let times: BTreeSet<_> = list_snapshot_times(&before).chain(list_snapshot_times(&after)).collect();
        if let Some((oldest_kept, _)) = keep.checked_sub(1).and_then(|place| times.iter().rev().nth(place)) {
            self.note(format!("promises end before {oldest_kept}"));
            for mark in &mut self.marks {
                mark.promise.take_if(|_| mark.time <= *oldest_kept);
                if let Some(promise) = &mut mark.promise {
                    promise.has_revisions &= self.oracle.states[mark.first_state].sent_at > *oldest_kept;
                }
            }
        }
        self.ask_newest();
    }

    fn prune(&mut self, cluster: &str, rule: &str) {
        let pruned = self.run(&["snapshot", "prune", cluster, rule, "--yes"]).exits(0);
        self.note(format!("prune {cluster} {rule}:\n{}{}", pruned.stdout, pruned.stderr));
    }

    /// The first one is killed, or hangs until the second one writes and then goes on.
    fn double_shipper(&mut self) {
        self.start_shipper();
        self.ship_undisturbed();
        self.is_calm = false;
        self.write_some();
        let is_killed = self.random.toss();
        self.note(format!("the first shipper is {}", if is_killed { "killed" } else { "frozen" }));
        let others = self.shippers.len() - 1;
        let first: Vec<_> = self.shippers.drain(..others).collect();
        first.iter().for_each(|shipper| shipper.signal(if is_killed { "-KILL" } else { "-STOP" }));
        self.write_and_mark();
        self.write_some();
        // Soon after a wipe, the first one has no lock to lose.
        wait("the second shipper is elected", || {
            let log = self.shippers[0].text();
            log.rfind("elected") > log.rfind("waiting for the lock")
        });
        if !is_killed {
            first.iter().for_each(|shipper| shipper.signal("-CONT"));
            self.shippers.extend(first);
        }
        self.write_and_mark();
        self.wait_until_shipped();
    }

    fn take_store_away(&mut self) {
        self.is_calm = false;
        self.store.begin_outage();
        let first = self.write_and_mark();
        self.write_and_mark();
        self.write_some();
        if self.random.draw(3) == 0 {
            self.stop_shippers("-KILL");
        }
        self.store.end_outage();
        self.wait_until_shipped();
        self.ask_time(first);
    }

    /// One of the changes of the last mark, or the newest snapshot or its manifest. Nothing could show that the last segment is lost.
    fn choose_object(&mut self, is_damaged: bool) -> String {
        let before = self.store.list_objects();
        self.ship_undisturbed();
        self.wait_until_shipped();
        let now = self.store.list_objects();
        let mut segments: Vec<&String> =
            now.difference(&before).filter(|name| name.ends_with(".changes")).collect();
        segments.pop();
        if self.random.draw(3) > 0 {
            return self.random.choose(&segments).expect("a segment").clone();
        }
        let listing = self.list_repository();
        let mut own = listing["snapshots"].as_array().expect("a list").iter();
        let newest =
            own.find(|one| one["manifest"]["history"].is_string() && one["manifest"]["cluster"] == "prod");
        let file = newest.expect("a snapshot")["file"].as_str().expect("a name");
        if !is_damaged && self.random.toss() { format!("{file}.json") } else { file.to_owned() }
    }

    fn harm_object(&mut self, is_damaged: bool) {
        let name = self.choose_object(is_damaged);
        self.note(format!("{name} is {}", if is_damaged { "damaged" } else { "lost" }));
        if is_damaged {
            self.store.damage(&name)
        } else {
            self.store.lose(&name)
        }
        self.is_calm = false;
        let promises = self.marks.iter_mut().map(|mark| &mut mark.promise);
        promises.for_each(|promise| drop(promise.take_if(|promise| promise.objects.contains(&name))));
        let file_name = name.rsplit('/').next().expect("a name");
        for answer in [self.ask_time(self.marks.len() - 1), self.ask_newest()] {
            if matches!(answer, Answer::Refused(message) if is_damaged && !message.contains(file_name)) {
                self.add_fault(format!("a moment is refused, and the damaged {name} is not named"));
            }
        }
        self.write_and_mark();
        self.replace_base();
    }

    /// Later moments need no object from before.
    fn replace_base(&mut self) {
        self.stop_shippers("-TERM");
        let shipper = self.start_shipper_of("prod", "2s");
        wait("a new snapshot", || {
            self.put("probe", 0);
            std::thread::sleep(Duration::from_secs(1));
            shipper.text().contains("saved ")
        });
        self.shippers.push(shipper);
        self.stop_shippers("-TERM");
        self.wait_until_shipped();
    }

    /// Later promises hold for the new key alone.
    fn change_key(&mut self) {
        self.make_key();
        self.write_config(&[]);
        self.is_calm = false;
        self.write_and_mark();
        self.stop_shippers("-TERM");
        let before = self.store.list_objects();
        self.start_shipper();
        let recipient = std::fs::read_to_string(self.cluster.home.path("recipient")).expect("a key");
        wait("a snapshot for the new key", || {
            self.list_repository()["snapshots"].to_string().contains(recipient.trim())
        });
        self.wait_until_shipped();
        assert!(before.is_subset(&self.store.list_objects()), "a shipper has deleted an object");
    }

    /// ZooKeeper keeps its `myid` unless the disks are lost.
    fn erase_members(&mut self, are_disks_lost: bool) {
        self.is_calm = false;
        if self.random.toss() {
            self.stop_shippers("-KILL");
        }
        self.run_on_members("kill", &[]);
        self.writer = None;
        self.leases.clear();
        for member in self.cluster.lab["members"].as_array().expect("members") {
            let dir = Path::new(member["data_dir"].as_str().expect("a directory"));
            let keeps_id = self.backend == "zookeeper" && !are_disks_lost;
            std::fs::remove_dir_all(if keeps_id { dir.join("version-2") } else { dir.to_owned() })
                .expect("removed");
        }
    }

    /// The cluster comes back empty, with its old id. Without a shipper it may get beyond its old revision unseen.
    fn wipe(&mut self) {
        self.write_and_mark();
        let old_changes =
            self.oracle.states.iter().filter(|state| state.era == self.oracle.current().era).count();
        self.erase_members(false);
        self.oracle.begin_era(0, Timestamp::now(), Keys::new());
        self.start_members();
        self.writer = Some(Writer::connect(self.cluster.endpoints()[0]));
        if self.shippers.is_empty() && self.random.toss() {
            self.note("it overtakes its old revision".to_owned());
            (0..old_changes + 50).for_each(|_| self.put("busy", 0));
        }
        self.write_and_mark();
        self.wait_until_shipped();
        if let Answer::Exact(rebuilt) = self.ask_newest()
            && rebuilt["fall"].is_null()
        {
            self.add_fault("the newest moment is after a wipe, and no fall is reported".to_owned());
        }
        self.fill();
    }

    /// All disks are lost. A machine that has only the config file and the keys goes back to a promised moment.
    fn recover(&mut self) {
        let unshipped = self.write_and_mark();
        self.erase_members(true);
        let (place, began) = (self.store.place(), Timestamp::now());
        let state_dir = self.cluster.home.path("colleague");
        let recover = |life: &Life, mark: usize, verb: &[&str]| {
            let mut command = life.command(&["recover"]);
            command.args(verb).args(["prod", "--identity=all-keys", "--snapshot", &place]);
            finish(
                command.arg(format!("--to-time={}", life.marks[mark].time)).env("XDG_STATE_HOME", &state_dir),
            )
        };
        // A shipper that still runs could ship more between the two commands.
        if self.shippers.is_empty()
            && matches!(self.ask_time(unshipped), Answer::Inexact(_))
            && recover(self, unshipped, &["plan"]).code != 4
        {
            self.add_fault(format!("a recovery to the inexact mark {unshipped} is not refused"));
        }
        let promised: Vec<usize> =
            (0..self.marks.len()).filter(|mark| self.marks[*mark].promise.is_some()).collect();
        let mark = self.random.choose(&promised).expect("a promised mark");
        let has_fallen = matches!(self.ask_time(mark), Answer::Exact(rebuilt) if rebuilt["fall"].is_string());
        self.note(format!("a recovery to mark {mark}"));
        recover(self, mark, &["run", "--yes", "--allow-inexact"][..2 + usize::from(has_fallen)]).exits(0);
        self.cluster.wait_for_quorum_state("healthy");
        let mut writer = Writer::connect(self.cluster.endpoints()[0]);
        let keys = writer.read_keys();
        self.writer = Some(writer);
        let source = &self.oracle.states[self.marks[mark].state];
        let position = source.position;
        if keys != source.keys {
            self.add_fault(format!("after the recovery, {}", describe_difference(&keys, &source.keys)));
        }
        self.oracle.begin_era(position, began, keys);
        self.write_and_mark();
        self.fill();
        self.wait_until_shipped();
    }

    /// The cluster goes back to the last mark while a shipper runs, and the operator takes that back.
    fn roll_back(&mut self) {
        let mark = self.marks.len() - 1;
        let has_fallen = matches!(self.ask_time(mark), Answer::Exact(rebuilt) if rebuilt["fall"].is_string());
        self.ship_undisturbed();
        (self.is_calm, self.writer) = (false, None);
        self.leases.clear();
        let [then, now] = [self.marks[mark].state, self.oracle.last_index()]
            .map(|state| (self.oracle.states[state].position, self.oracle.states[state].keys.clone()));
        let count_histories = |life: &Life| {
            life.shippers.iter().map(|shipper| shipper.text().matches("the first one").count()).sum::<usize>()
        };
        let histories = count_histories(self);
        self.oracle.begin_era(then.0, Timestamp::now(), then.1);
        let mut run =
            self.command(&["recover", "run", "prod", "--yes", "--replace-data", "--identity=all-keys"]);
        run.args(["--snapshot", &self.store.place(), &format!("--to-time={}", self.marks[mark].time)]);
        finish(run.args(has_fallen.then_some("--allow-inexact"))).exits(0);
        wait("a snapshot of the recovered cluster", || count_histories(self) > histories);
        self.note("the rollback".to_owned());
        self.oracle.begin_era(now.0, Timestamp::now(), now.1);
        self.run(&["recover", "rollback", "prod", "--yes", &name_last_run(&self.cluster)]).exits(0);
        self.cluster.wait_for_quorum_state("healthy");
        self.writer = Some(Writer::connect(self.cluster.endpoints()[0]));
        assert!(self.writer().read_keys() == self.oracle.current().keys, "the rollback has lost a write");
        self.write_and_mark();
        self.wait_until_shipped();
        if let Answer::Exact(rebuilt) = self.ask_newest()
            && rebuilt["fall"].is_string()
            && !has_fallen
        {
            self.add_fault(format!("a rollback counts as a loss of data: {}", rebuilt["fall"]));
        }
    }

    /// It ships, saves and prunes in the same place. That ends no promise.
    fn add_cluster(&mut self) {
        let staging = start_cluster(self.backend, &self.version, "staging", 1);
        self.write_config(&[&staging]);
        let mut writer = Writer::connect(staging.endpoints()[0]);
        let entry = Entry { value: "staging".to_owned(), owner: 0 };
        (0..30).for_each(|number| _ = writer.put(&format!("key{number}"), &entry));
        let identity = ["--identity=all-keys".to_owned()];
        if self.rebuild("staging", &identity).1.is_some() {
            self.add_fault("staging has no backup, and is rebuilt".to_owned());
        }
        let mut shipper = self.start_shipper_of("staging", "1h");
        shipper.says("saved ");
        self.ship_undisturbed();
        writer.put("last", &entry);
        self.save("staging");
        let before = self.store.list_objects();
        self.prune("staging", "--keep-last=1");
        let after = self.store.list_objects();
        if let Some(name) = before.difference(&after).find(|name| !name.contains("staging")) {
            self.add_fault(format!("a prune of staging has deleted {name}"));
        }
        shipper.signal("-TERM");
        shipper.ends();
        let (ran, content) = self.rebuild("staging", &identity);
        if content.map(|content| content.keys) != Some(writer.read_keys()) {
            self.add_fault(format!("staging is not rebuilt with its keys: {}", ran.stderr));
        }
        self.write_config(&[]);
    }
}
