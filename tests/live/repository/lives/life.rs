//! One cluster with its shippers and its store: what every event is made of.

use super::Random;
use super::oracle::Oracle;
use super::store::Store;
use crate::cluster::{Cluster, alive};
use crate::common::{CommandResult, variable, wait};
use crate::keys::{BackupLoader, Entry, Keys, Writer};
use crate::recover::helpers::Running;
use crate::repository::{Vault, finish};
use jiff::Timestamp;
use serde_json::Value;
use std::collections::BTreeSet;
use std::process::Command;
use std::time::{Duration, Instant};

/// Between a marked time and any change: more than the tolerance of an exact time.
const CLEARANCE: Duration = Duration::from_millis(1300);

/// While a life waits for its shipper, it writes this often. A shipper that has no changes reports only once a minute.
const PROBE_INTERVAL: Duration = Duration::from_secs(3);

/// A time after some changes, about which questions are asked.
#[derive(Clone)]
pub(super) struct Mark {
    pub(super) time: Timestamp,
    /// Indexes of the first and the last of those changes.
    pub(super) first_state: usize,
    pub(super) state: usize,
    /// While it is there, the time and the revisions of these changes must be rebuilt exactly.
    pub(super) promise: Option<Promise>,
}

#[derive(Clone)]
pub(super) struct Promise {
    /// The repository when the mark had been shipped: the mark needs no other object.
    pub(super) objects: BTreeSet<String>,
    /// The file with the only key that it needs.
    pub(super) identity: String,
    /// Those that still existed when it had been shipped.
    pub(super) leases: Vec<i64>,
    /// A prune can keep its time without the revisions before it.
    pub(super) has_revisions: bool,
}

pub(super) struct Life {
    pub(super) backend: &'static str,
    pub(super) version: String,
    pub(super) random: Random,
    pub(super) oracle: Oracle,
    pub(super) marks: Vec<Mark>,
    /// Index of the newest state that was seen in the repository.
    pub(super) shipped_state: usize,
    /// Whether a shipper runs, and nothing has happened to it since it was seen to ship.
    pub(super) is_calm: bool,
    /// Of the current era; each has a key.
    pub(super) leases: Vec<i64>,
    /// Files with private keys. The last one is in use.
    pub(super) identities: Vec<String>,
    pub(super) faults: Vec<String>,
    /// How many answers were exact, inexact, and refused.
    pub(super) answers: [usize; 3],
    pub(super) loader: BackupLoader,
    /// `None` while the cluster has no data.
    pub(super) writer: Option<Writer>,
    pub(super) shippers: Vec<Running>,
    pub(super) store: Store,
    pub(super) cluster: Cluster,
    seed: u64,
    is_encrypted: bool,
    diary: Vec<String>,
}

pub(super) fn start_cluster(backend: &str, version: &str, name: &str, nodes: usize) -> Cluster {
    let mut options = vec![format!("--name={name}"), "--timeout=3m".to_owned()];
    if backend == "zookeeper" {
        let sessions = format!("maxSessionTimeout={}", Writer::LEASE_TTL_S * 1000);
        // One server then has epochs, as an ensemble does.
        let settings = [&sessions, "standaloneEnabled=false", "admin.enableServer=false", "snapCount=100"];
        options.extend(settings.map(|setting| format!("--server-arg={setting}")));
    }
    let cluster =
        Cluster::of(backend, version, nodes, &options.iter().map(String::as_str).collect::<Vec<_>>());
    cluster.wait_for_quorum_state("healthy");
    cluster
}

impl Life {
    pub(super) fn begin(backend: &'static str, version: &str, seed: u64, nodes: usize) -> Life {
        let cluster = start_cluster(backend, version, "prod", nodes);
        let is_bucket = seed % 2 == 1;
        let mut oracle = Oracle::default();
        oracle.begin_era(0, Timestamp::now(), Keys::new());
        let mut life = Life {
            backend,
            version: version.to_owned(),
            random: Random(seed),
            oracle,
            marks: Vec::new(),
            shipped_state: 0,
            is_calm: false,
            leases: Vec::new(),
            identities: Vec::new(),
            faults: Vec::new(),
            answers: [0; 3],
            loader: BackupLoader::new(backend, version),
            writer: Some(Writer::connect(cluster.endpoints()[0])),
            shippers: Vec::new(),
            store: match is_bucket {
                true => Store::Bucket(Box::new(Vault::start())),
                false => Store::create_directory(&cluster.home),
            },
            cluster,
            seed,
            is_encrypted: false,
            diary: Vec::new(),
        };
        life.make_key();
        life.is_encrypted = !seed.is_multiple_of(4);
        life.write_config(&[]);
        life.fill();
        life
    }

    pub(super) fn note(&mut self, line: String) {
        self.diary.push(format!("{:.3} {line}", Timestamp::now()));
    }

    pub(super) fn add_fault(&mut self, fault: String) {
        self.note(format!("FAULT: {fault}"));
        self.faults.push(fault);
    }

    /// New shippers and saves encrypt to it once the config file is written. `all-keys` has every key so far.
    pub(super) fn make_key(&mut self) {
        let name = format!("key-{}", self.identities.len());
        let script = format!(
            "age-keygen -o {name} && age-keygen -y {name} >recipient && umask 077 && cat key-* >all-keys"
        );
        finish(Command::new("sh").args(["-c", &script]).current_dir(self.cluster.home.path(""))).exits(0);
        self.identities.push(name);
        self.is_encrypted = true;
    }

    /// All clusters have the same repository.
    pub(super) fn write_config(&self, others: &[&Cluster]) {
        let recipients =
            if self.is_encrypted { "encrypt_to = ['recipient']\n" } else { "accept = ['plain-secrets']\n" };
        let keys =
            format!("\nsnapshots = {:?}\n{recipients}timeout = '20s'\nendpoints =", self.store.place());
        let declare = |cluster: &&Cluster| {
            std::fs::read_to_string(cluster.config()).expect("readable").replacen("\nendpoints =", &keys, 1)
        };
        let text: String = [&self.cluster].iter().chain(others).map(declare).collect();
        self.cluster.home.file("life.toml", &text);
    }

    /// The program under test. Labs are run by the built one.
    pub(super) fn command(&self, args: &[&str]) -> Command {
        let built = self.store.quorate(&self.cluster.home);
        let mut command = Command::new(
            variable("QUORATE_LIVES_PROGRAM").map_or_else(|| built.get_program().to_owned(), Into::into),
        );
        for (name, value) in built.get_envs() {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        command
            .env("QUORATE_CONFIG", self.cluster.home.path("life.toml"))
            .current_dir(self.cluster.home.path(""));
        command.args(args).stdin(std::process::Stdio::null());
        command
    }

    pub(super) fn run(&self, args: &[&str]) -> CommandResult {
        finish(&mut self.command(args))
    }

    pub(super) fn list_repository(&self) -> Value {
        self.run(&["snapshot", "list", "prod", "-o", "json"]).exits(0).json()
    }

    pub(super) fn writer(&mut self) -> &mut Writer {
        self.writer.as_mut().expect("the cluster has data")
    }

    fn change(&mut self, edit: impl FnOnce(&mut Writer, &mut Keys) -> i64) {
        let (sent_at, mut keys) = (Timestamp::now(), self.oracle.current().keys.clone());
        let position = edit(self.writer(), &mut keys);
        self.oracle.add_change(position, sent_at, keys);
    }

    /// No value is written twice.
    pub(super) fn put(&mut self, name: &str, owner: i64) {
        let entry = Entry { value: format!("v{}", self.oracle.states.len()), owner };
        self.change(|writer, keys| {
            let position = writer.put(name, &entry);
            keys.insert(name.to_owned(), entry);
            position
        });
    }

    /// So many keys that no later deletion is a fall of the data.
    pub(super) fn fill(&mut self) {
        (0..30).for_each(|number| self.put(&format!("key{number}"), 0));
    }

    pub(super) fn write_some(&mut self) {
        for _ in 0..4 + self.random.draw(8) {
            let name = format!("key{}", self.random.draw(40));
            let kind = self.random.draw(10);
            match (kind, self.leases.first().copied()) {
                (0 | 1, _) if self.oracle.current().keys.contains_key(&name) => {
                    self.change(|writer, keys| {
                        keys.remove(&name);
                        writer.delete(&name)
                    })
                }
                (2, _) => {
                    let lease = self.writer().grant_lease();
                    self.leases.push(lease);
                    self.put(&format!("leased{}", self.oracle.states.len()), lease);
                }
                (3, Some(lease)) if self.leases.len() > 1 => {
                    self.leases.remove(0);
                    self.change(|writer, keys| {
                        keys.retain(|_, entry| entry.owner != lease);
                        writer.revoke_lease(lease)
                    });
                }
                _ => self.put(&name, 0),
            }
        }
    }

    /// Returns the index of the mark.
    pub(super) fn write_and_mark(&mut self) -> usize {
        let first_state = self.oracle.states.len();
        self.write_some();
        std::thread::sleep(CLEARANCE);
        let time = Timestamp::from_millisecond(Timestamp::now().as_millisecond()).expect("a time");
        std::thread::sleep(CLEARANCE);
        self.marks.push(Mark { time, first_state, state: self.oracle.last_index(), promise: None });
        let positions =
            [first_state, self.oracle.last_index()].map(|state| self.oracle.states[state].position);
        self.note(format!("mark {} at {time}, after the changes {positions:?}", self.marks.len() - 1));
        self.marks.len() - 1
    }

    /// On a machine of its own.
    pub(super) fn start_shipper_of(&mut self, cluster: &str, every: &str) -> Running {
        self.note(format!("a shipper of {cluster} starts, with --every {every}"));
        let mut command = self.command(&["snapshot", "follow", cluster, "--every", every]);
        command.env("XDG_STATE_HOME", self.cluster.home.path(&format!("machine-{}", self.diary.len())));
        Running::in_home(&self.cluster.home, command)
    }

    pub(super) fn start_shipper(&mut self) {
        let every = ["1h", "1h", "12s"][self.random.draw(3)];
        let shipper = self.start_shipper_of("prod", every);
        self.shippers.push(shipper);
    }

    pub(super) fn stop_shippers(&mut self, signal: &str) {
        self.note(format!("the shippers get {signal}"));
        self.is_calm = false;
        self.shippers.iter().for_each(|shipper| shipper.signal(signal));
        self.shippers.drain(..).for_each(|shipper| drop(shipper.ends()));
    }

    /// Writes, and waits until an exact span has that write. A shipper that has ended is started again, as its unit would do.
    pub(super) fn wait_until_shipped(&mut self) {
        self.put("probe", 0);
        let (state, position) = (self.oracle.last_index(), self.oracle.current().position);
        let second = self.oracle.current().sent_at.as_second();
        let has_it = |span: &Value| {
            let end: Timestamp = span["to"]["time"].as_str().expect("a time").parse().expect("a time");
            span["cluster"] == "prod"
                && span["to"]["revision"].as_i64() >= Some(position)
                && end.as_second() >= second
        };
        let mut probed = Instant::now();
        wait("an exact span has the newest change", || {
            self.shippers.retain(|shipper| alive(shipper.pid().into()));
            if self.shippers.is_empty() {
                self.start_shipper();
            }
            if probed.elapsed() > PROBE_INTERVAL {
                self.put("probe", 0);
                probed = Instant::now();
            }
            std::thread::sleep(Duration::from_millis(700));
            self.list_repository()["spans"].as_array().expect("a list").iter().any(has_it)
        });
        self.note(format!("{position} is shipped"));
        self.shipped_state = state;
    }

    /// It changes when a shipper ends, is elected, or connects again.
    fn count_connections(&self) -> Vec<(u32, usize)> {
        let count =
            |shipper: &Running| (shipper.pid(), shipper.text().matches("shipping the changes").count());
        self.shippers.iter().map(count).collect()
    }

    /// Adds a mark with a promise. A busy machine can disturb a shipper too: it then tries again.
    pub(super) fn ship_undisturbed(&mut self) -> usize {
        for _ in 0..3 {
            if !self.is_calm {
                self.wait_until_shipped();
            }
            let connections = self.count_connections();
            let mark = self.write_and_mark();
            self.wait_until_shipped();
            self.is_calm = self.count_connections() == connections;
            if self.is_calm {
                let identity = self.identities.last().expect("a key").clone();
                let (objects, leases) = (self.store.list_objects(), self.leases.clone());
                self.marks[mark].promise = Some(Promise { objects, identity, leases, has_revisions: true });
                self.note(format!("mark {mark} is promised"));
                return mark;
            }
        }
        unreachable!("the shipper connects again and again, although nothing disturbs it")
    }

    pub(super) fn end(self) {
        let [exact, inexact, refused] = self.answers;
        eprintln!("seed {}: {exact} exact, {inexact} inexact, {refused} refused", self.seed);
        assert!(self.faults.is_empty(), "{} faults", self.faults.len());
    }
}

impl Drop for Life {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            return;
        }
        let logs = (0..).map_while(|number| {
            std::fs::read_to_string(self.cluster.home.path(&format!("said-{number}"))).ok()
        });
        for (number, log) in logs.enumerate() {
            eprintln!("--- shipper {number}\n{log}");
        }
        eprintln!("--- the life of seed {}\n{}", self.seed, self.diary.join("\n"));
        eprintln!("--- {} faults\n{}", self.faults.len(), self.faults.join("\n"));
    }
}
