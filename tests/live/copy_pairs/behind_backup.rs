//! A cluster that lacks writes of its backup stays critical when its position has caught up. Deletions are no such case.

use super::client::Verb::{Create, Delete, Overwrite};
use super::history::{History, Logs, Saved};
use super::{LARGE, SMALL, name_keys};
use crate::common::{CommandResult, Home, wait};
use crate::recover::helpers::{config_with, with};
use quorate::facts::BackendKind;

const BEHIND: &str = "has fallen behind its own backup";
const CHECK: [&str; 2] = ["check", "--only=snapshot-age"];

/// A history whose config file has `snapshots`.
struct Watched {
    history: History,
    config: String,
}

impl Watched {
    fn begin(backend: BackendKind, size: usize) -> Watched {
        let mut history = History::begin(backend, 1, Logs::Whole);
        history.fill(&name_keys("key", 0..size));
        std::fs::create_dir(history.cluster.home.path("backups")).expect("a directory");
        let edit = ("\nbackend =", "\nsnapshots = \"backups\"\nbackend =");
        Watched { config: config_with(&history.cluster, "watched.toml", &[edit]), history }
    }

    fn run(&self, words: &[&str]) -> CommandResult {
        with(&self.history.cluster, &self.config, words)
    }

    /// On a machine that has never seen the cluster.
    fn run_elsewhere(&self, words: &[&str]) -> CommandResult {
        Home::new().run(&[words, &["--config", &self.config]].concat())
    }

    fn back_up(&self, options: &[&str]) -> CommandResult {
        let saved = self.run(&[&["backup"], options].concat()).exits(0);
        wait_for_next_second();
        saved
    }

    /// As a job of cron does it, without a manifest.
    fn back_up_by_hand(&mut self, name: &str) -> Saved {
        let saved = self.history.save_backup();
        let dir = self.history.cluster.home.path("backups").join(name);
        std::fs::create_dir(&dir).expect("a directory");
        std::fs::copy(&saved.path, dir.join(saved.path.file_name().expect("a name"))).expect("copied");
        wait_for_next_second();
        saved
    }

    /// Advances the position, and leaves no key behind that shows at which positions the cluster has written.
    fn overtake(&mut self) {
        self.history.change(Create, name_keys("counter", 0..1));
        (0..60).for_each(|_| self.history.change(Overwrite, name_keys("counter", 0..1)));
        self.history.change(Delete, name_keys("counter", 0..1));
    }
}

/// Manifests have whole seconds.
fn wait_for_next_second() {
    let second = jiff::Timestamp::now().as_second();
    wait("the next second", || jiff::Timestamp::now().as_second() > second);
}

fn a_restore_of_older_data_stays_critical(backend: BackendKind, size: usize) {
    let mut watched = Watched::begin(backend, size);
    let older = watched.history.save_backup();
    watched.history.change(Create, name_keys("lost", 0..3));
    watched.back_up(&[]);
    watched.run_elsewhere(&CHECK).exits(0);
    watched.history.restore_by_hand(&older);
    match backend {
        // Its restore raises the index at once. The next write of a key leaves only what a machine remembers.
        BackendKind::Consul => {}
        _ => watched.overtake(),
    }
    watched.run_elsewhere(&CHECK).exits(2).prints(&[BEHIND]);
    watched.run(&CHECK).exits(2).prints(&[BEHIND]);

    watched.history.change(Create, name_keys("later", 0..5));
    watched.history.change(Delete, name_keys("later", 0..5));
    watched.history.compact();
    watched.run(&CHECK).exits(2).prints(&[BEHIND]);
    watched.back_up(&[]).says(&["lacks data of its backup"]);
    let place = watched.history.cluster.home.path("backups").display().to_string();
    let to_newest = ["recover", "plan", "--replace-data", "--snapshot", &place];
    watched.run(&to_newest).exits(4).says(&["after a loss of data", "went back"]);
    watched.run_elsewhere(&CHECK).exits(2).prints(&[BEHIND]);
    watched.back_up(&["--accept-data-loss"]);
    watched.run(&CHECK).exits(0);
    watched.run_elsewhere(&CHECK).exits(0);
}

cases!(a_restore_of_older_data_stays_critical {
    etcd(BackendKind::Etcd, SMALL),
    large_etcd(BackendKind::Etcd, LARGE),
    zookeeper(BackendKind::Zookeeper, SMALL),
    large_zookeeper(BackendKind::Zookeeper, LARGE),
    consul(BackendKind::Consul, SMALL),
});

fn a_restore_that_only_undoes_deletions_is_a_loss(backend: BackendKind) {
    let mut watched = Watched::begin(backend, SMALL);
    let older = watched.history.save_backup();
    watched.history.change(Delete, name_keys("key", 0..3));
    watched.back_up(&[]);
    watched.run_elsewhere(&CHECK).exits(0);
    watched.history.restore_by_hand(&older);
    watched.run_elsewhere(&CHECK).exits(2).prints(&[BEHIND]);
    watched.overtake();
    watched.history.compact();
    watched.run_elsewhere(&CHECK).exits(2).prints(&[BEHIND]);
}

cases!(a_restore_that_only_undoes_deletions_is_a_loss {
    etcd(BackendKind::Etcd),
    zookeeper(BackendKind::Zookeeper),
    consul(BackendKind::Consul),
});

fn a_restore_of_the_lost_backup_ends_a_remembered_loss(backend: BackendKind) {
    let mut watched = Watched::begin(backend, SMALL);
    let older = watched.history.save_backup();
    watched.history.change(Create, name_keys("key-0/lost", 0..3));
    let newest = watched.back_up_by_hand("monday");
    watched.history.restore_by_hand(&older);
    watched.run(&CHECK).exits(2).prints(&[BEHIND]);
    watched.history.restore_by_hand(&newest);
    watched.run(&CHECK).exits(0);
    watched.history.change(Delete, name_keys("key-0/lost", 0..3));
    watched.run(&CHECK).exits(0);
}

cases!(a_restore_of_the_lost_backup_ends_a_remembered_loss {
    etcd(BackendKind::Etcd),
    zookeeper(BackendKind::Zookeeper),
    consul(BackendKind::Consul),
});

fn a_wipe_stays_critical_when_other_keys_have_overtaken_it(backend: BackendKind) {
    let mut watched = Watched::begin(backend, SMALL);
    watched.back_up(&[]);
    watched.history.wipe();
    watched.history.change(Create, name_keys("new", 0..3 * SMALL));
    watched.run_elsewhere(&CHECK).exits(2).prints(&[BEHIND]);
    watched.history.compact();
    watched.run_elsewhere(&CHECK).exits(2).prints(&[BEHIND]);
}

cases!(a_wipe_stays_critical_when_other_keys_have_overtaken_it {
    etcd(BackendKind::Etcd),
    zookeeper(BackendKind::Zookeeper),
    consul(BackendKind::Consul),
});

fn writes_and_deletions_of_clients_are_no_loss(backend: BackendKind) {
    let mut watched = Watched::begin(backend, SMALL);
    watched.history.change(Create, name_keys("key-39/child", 0..3));
    watched.back_up(&[]);
    let is_ok = |watched: &Watched| {
        watched.run(&CHECK).exits(0);
        watched.run_elsewhere(&CHECK).exits(0);
    };
    watched.history.change(Delete, name_keys("key-39/child", 0..3));
    is_ok(&watched);
    watched.history.change(Delete, name_keys("key", SMALL - 5..SMALL));
    watched.history.change(Overwrite, name_keys("key", 0..5));
    is_ok(&watched);
    watched.history.change(Create, name_keys("key", SMALL - 2..SMALL + 5));
    watched.history.compact();
    is_ok(&watched);
    watched.history.delete_all_keys();
    watched.history.stop("KILL");
    watched.history.start();
    watched.history.cluster.wait_until_warm();
    is_ok(&watched);
    watched.history.change(Create, name_keys("key", 0..SMALL));
    is_ok(&watched);
    assert!(!watched.back_up(&[]).stderr.contains("lacks data"));
    is_ok(&watched);
}

cases!(writes_and_deletions_of_clients_are_no_loss {
    etcd(BackendKind::Etcd),
    zookeeper(BackendKind::Zookeeper),
    consul(BackendKind::Consul),
});

fn the_next_backup_of_cron_accepts_no_loss(wipes: bool) {
    let mut watched = Watched::begin(BackendKind::Zookeeper, SMALL);
    let older = watched.back_up_by_hand("monday");
    watched.history.change(Create, name_keys("lost", 0..3));
    watched.back_up_by_hand("tuesday");
    watched.run_elsewhere(&CHECK).exits(0);
    match wipes {
        true => watched.history.wipe(),
        false => watched.history.restore_by_hand(&older),
    }
    watched.back_up_by_hand("wednesday");
    watched.run_elsewhere(&CHECK).exits(2).prints(&[BEHIND, "tuesday"]);
    watched.overtake();
    watched.back_up_by_hand("thursday");
    watched.run_elsewhere(&CHECK).exits(2).prints(&[BEHIND, "tuesday"]);
    watched.back_up(&["--accept-data-loss"]);
    watched.run_elsewhere(&CHECK).exits(0);
}

cases!(the_next_backup_of_cron_accepts_no_loss {
    wiped_zookeeper(true),
    restored_zookeeper(false),
});

#[test]
fn a_later_copy_of_an_older_zookeeper_snapshot_is_no_loss() {
    let mut watched = Watched::begin(BackendKind::Zookeeper, SMALL);
    let older = watched.history.save_backup();
    watched.history.change(Create, name_keys("late", 0..3));
    watched.back_up_by_hand("n1");
    let copy = watched.history.cluster.home.path("backups").join(older.path.file_name().expect("a name"));
    std::fs::copy(&older.path, copy).expect("copied");
    watched.run_elsewhere(&CHECK).exits(0);
}

#[test]
fn an_old_backup_of_another_zookeeper_is_no_wipe() {
    let mut other = History::begin(BackendKind::Zookeeper, 1, Logs::Whole);
    other.fill(&name_keys("other", 0..SMALL));
    let foreign = other.save_backup().path;
    wait_for_next_second();
    let mut watched = Watched::begin(BackendKind::Zookeeper, SMALL);
    let moved = watched.history.cluster.home.path("backups").join(foreign.file_name().expect("a name"));
    std::fs::rename(foreign, moved).expect("moved");
    watched.back_up_by_hand("monday");
    watched.run_elsewhere(&CHECK).exits(0);
    assert!(!watched.back_up(&[]).stderr.contains("lacks data"));
    watched.run_elsewhere(&CHECK).exits(0);
}

fn an_older_disk_stays_reported_when_it_has_caught_up(backend: BackendKind) {
    let mut watched = Watched::begin(backend, SMALL);
    let position = ["check", "--only=revision-divergence", "--fail-on=warning"];
    let disk = watched.history.save_disk("older-disk");
    watched.history.change(Create, name_keys("lost", 0..30));
    watched.back_up(&[]);
    watched.run(&CHECK).exits(0);
    watched.run(&position).exits(0);
    watched.history.return_to(&disk);
    watched.history.start();
    watched.run(&position).exits(1).prints(&["with older data"]);
    watched.run(&CHECK).exits(2).prints(&[BEHIND]);
    // The sample of the backup covers about half of all names.
    watched.history.change(Create, name_keys("app/new", 0..10));
    watched.overtake();
    watched.run(&CHECK).exits(2).prints(&[BEHIND]);
    // The keys of Vault have no positions.
    if backend != BackendKind::Vault {
        watched.run_elsewhere(&CHECK).exits(2).prints(&[BEHIND]);
    }
    watched.back_up(&[]);
    watched.run_elsewhere(&CHECK).exits(2).prints(&[BEHIND]);
    watched.back_up(&["--accept-data-loss"]);
    watched.run(&CHECK).exits(0);
    watched.run(&position).exits(0);
}

cases!(an_older_disk_stays_reported_when_it_has_caught_up {
    consul(BackendKind::Consul),
} matrix {
    vault(BackendKind::Vault),
});
