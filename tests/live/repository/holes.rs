//! A repository that has lost something, or is shared, as each command sees it. `crates/backups/src/repository/tests` has the decisions.

use super::shippers::put_keys;
use super::{Vault, finish};
use crate::cluster::Cluster;
use crate::common::{CommandResult, wait};
use crate::recover::helpers::config_with;
use crate::versions;

/// A cluster whose config file names the directory `repo` and the file `recipients` of the vault.
struct Configured<'a> {
    vault: &'a Vault,
    cluster: Cluster,
    config: String,
}

impl<'a> Configured<'a> {
    fn start(vault: &'a Vault) -> Configured<'a> {
        let cluster = Cluster::etcd(versions::etcd(), 1);
        vault.shell(&format!("mkdir -p repo; echo {} > recipients", vault.recipient));
        let (repo, keys) = (vault.home.path("repo"), vault.home.path("recipients"));
        let lines = format!("snapshots = {repo:?}\nencrypt_to = [{keys:?}]\nbackend = ");
        Configured { vault, config: config_with(&cluster, "with.toml", &[("backend = ", &lines)]), cluster }
    }

    fn name(&self) -> &str {
        self.cluster.lab["name"].as_str().expect("a name")
    }

    fn command(&self, args: &[&str]) -> std::process::Command {
        let mut command = self.vault.on(&self.cluster, args);
        command.env("QUORATE_CONFIG", &self.config).env("QUORATE_IDENTITY", &self.vault.identity);
        command
    }

    fn run(&self, args: &[&str]) -> CommandResult {
        finish(&mut self.command(args))
    }

    fn check(&self, options: &[&str]) -> CommandResult {
        self.run(
            &[&["check", "--only=recovery-point", "--fail-on=warning", "--timeout=20s"], options].concat(),
        )
    }

    fn wait_until_shipped(&self) {
        wait("the changes", || {
            self.check(&["-o=json"]).json()["clusters"][0]["recovery_point"]["changes_behind"] == 0
        });
    }
}

#[test]
fn a_missing_segment_shows_in_every_command_until_the_shipper_saves_again() {
    let vault = Vault::start();
    let own = Configured::start(&vault);
    let follower = vault.start_follower(&mut own.command(&["snapshot", "follow"]));
    follower.wait_for("saved /");
    put_keys(&own.cluster, "first", 5, None);
    own.wait_until_shipped();
    own.check(&[]).exits(0);
    let lost = vault.shell(r#"ls repo/quorate-changes/*/* | xargs grep -al '"after":2,"last":3,'"#);
    put_keys(&own.cluster, "second", 5, None);
    own.wait_until_shipped();
    follower.stop();
    vault.shell(&format!("rm {lost}"));

    let (name, file) = (own.name(), lost.trim().rsplit('/').next().expect("a name"));
    own.run(&["snapshot", "list", name]).exits(0).prints(&["MISSING", file]);
    own.run(&["snapshot", "verify", name]).exits(2).says(&[file, "--to-revision 2 "]);
    own.run(&["snapshot", "verify", name, "--to-revision=2"]).exits(0).says(&["warning", file]);
    own.run(&["snapshot", "rebuild", name, "new.db"]).exits(0).says(&[
        "warning",
        file,
        "2 changes before the end",
    ]);
    own.run(&["drill", "run", "restore", name]).exits(2).prints_phrase("every object");
    let repo = vault.home.path("repo").display().to_string();
    own.run(&["recover", "plan", "--replace-data", "--snapshot", &repo]).exits(4).says(&[file]);
    own.check(&["-v"]).exits(1).prints_phrase("the repository has a hole");
    let metrics = own.check(&["-o=prometheus"]).stdout;
    assert!(
        metrics
            .lines()
            .any(|line| line.starts_with("quorate_recovery_point_changes{") && line.ends_with(" 3")),
        "{metrics}"
    );

    let follower = vault.start_follower(&mut own.command(&["snapshot", "follow"]));
    follower.wait_for("the repository is damaged");
    follower.wait_for("saved /");
    own.run(&["snapshot", "verify", name]).exits(0).says(&["warning", file]);
}

#[test]
fn a_cut_snapshot_and_a_lost_manifest_are_named() {
    let vault = Vault::start();
    let own = Configured::start(&vault);
    let follower = vault.start_follower(&mut own.command(&["snapshot", "follow", "--every=1s"]));
    follower.wait_for("saved /");
    put_keys(&own.cluster, "first", 5, None);
    wait("a second snapshot", || follower.read_log().matches("saved /").count() >= 2);
    follower.stop();
    let newest = vault.shell("cd repo; ls *.age | tail -n 1").trim().to_owned();
    vault.shell(&format!("truncate -s 100 repo/{newest}"));
    own.check(&["-o=json"]).exits(1).prints(&[&newest]);

    vault.shell("rm repo/*.json");
    own.run(&["snapshot", "rebuild", own.name(), "new.db"])
        .exits(2)
        .says(&[&format!("{newest}.json is missing")]);
}

#[test]
fn a_new_key_is_a_finding_until_a_shipper_has_taken_it_up() {
    let vault = Vault::start();
    let own = Configured::start(&vault);
    let follower = vault.start_follower(&mut own.command(&["snapshot", "follow"]));
    follower.wait_for("saved /");
    vault.shell("age-keygen -o new.txt 2>/dev/null; age-keygen -y new.txt > next; mv next recipients");
    wait("a snapshot with the new key", || follower.read_log().matches("saved /").count() == 2);
    own.check(&[]).exits(0);
    follower.stop();
    let identity = vault.home.path("new.txt").display().to_string();
    own.run(&["snapshot", "verify", own.name(), "--identity", &identity]).exits(0);
    vault.shell(&format!("echo {} > recipients", vault.recipient));
    own.check(&["-v"]).exits(1).prints_phrase("so that key cannot open it");
}

#[test]
fn the_name_of_a_cluster_selects_only_its_own_backups() {
    let vault = Vault::start();
    let (prod, staging) = (Configured::start(&vault), Configured::start(&vault));
    // The labs have one name, so only their addresses tell them apart.
    let renamed = std::fs::read_to_string(&staging.config)
        .expect("a file")
        .replace(&format!("clusters.{}", staging.name()), "clusters.staging");
    std::fs::write(&staging.config, renamed).expect("written");
    let repo = format!("{}/", vault.home.path("repo").display());
    for at in 0..3 {
        put_keys(&prod.cluster, &at.to_string(), 1, None);
        prod.run(&["snapshot", "save", &repo]).exits(0);
    }
    staging.run(&["snapshot", "rebuild", "staging", "new.db"]).exits(2).says(&["no snapshot of staging"]);
    for at in 0..2 {
        put_keys(&staging.cluster, &at.to_string(), 1, None);
        staging.run(&["snapshot", "save", &repo]).exits(0);
    }
    for target in [prod.name(), &prod.cluster.target()] {
        prod.run(&["snapshot", "diff", &repo, target]).exits(0);
    }
    let count = || vault.shell("ls repo/*.age | wc -l").trim().to_owned();
    staging
        .run(&["snapshot", "prune", "staging", "--keep-last=1", "--yes", "--dry-run"])
        .exits(0)
        .prints(&["Nothing was deleted"]);
    assert_eq!(count(), "5");
    staging.run(&["snapshot", "prune", "staging", "--keep-last=1", "--yes"]).exits(0);
    assert_eq!(count(), "4");
    let listed = staging.run(&["snapshot", "list", "staging", "-o", "json"]).exits(0).json();
    assert_eq!(listed["snapshots"].as_array().map(Vec::len), Some(1), "{listed:#}");
}
