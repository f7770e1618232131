//! `snapshot get`, `snapshot restore`, and `snapshot diff` with a cluster.

/// [`cases`] for the three systems.
macro_rules! for_each_system {
    ($function:ident) => {
        cases!($function { etcd("etcd", versions::etcd()), zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul()) } matrix {
            etcd_3_4("etcd", "3.4.23"),
            etcd_3_7("etcd", "3.7.5"),
            zookeeper_3_8("zookeeper", "3.8.0"),
            consul_1_13("consul", "1.13.9"),
        });
    };
}

mod client;
mod generated;
mod guards;
mod kubernetes;
mod moments;
mod zookeeper;

use crate::cluster::Cluster;
use crate::common::CommandResult;
use crate::versions;
use client::Client;
use std::process::{Child, Command, Stdio};

struct Scene {
    client: Client,
    cluster: Cluster,
}

/// It is killed with the test.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

impl Scene {
    fn start(system: &str, version: &str, options: &[&str]) -> Scene {
        let cluster = Cluster::of(system, version, 1, options);
        Scene { client: Client::connect(system, cluster.endpoints()[0]), cluster }
    }

    /// `@NAME` in the line is a key, as this system names it.
    fn command(&self, line: &str) -> Command {
        let words = line
            .split(' ')
            .map(|word| word.strip_prefix('@').map_or(word.to_owned(), |name| self.client.name_key(name)));
        let mut command = self.cluster.home.quorate();
        command.args(words).env("QUORATE_CONFIG", self.cluster.config());
        command
    }

    fn run(&self, line: &str) -> CommandResult {
        CommandResult::new(line.to_owned(), &self.command(line).output().expect("quorate starts"))
    }

    fn spawn(&self, line: &str) -> Running {
        Running(self.command(line).stdout(Stdio::null()).spawn().expect("quorate starts"))
    }

    fn save(&self, name: &str) {
        self.run(&format!("snapshot save --to {name}")).exits(0);
    }

    fn roll_back(&self, restored: &CommandResult) -> CommandResult {
        self.run(&format!("recover rollback --yes --run={}", restored.json()["run"].as_str().expect("a run")))
    }
}

for_each_system!(a_deleted_prefix_comes_back);

fn a_deleted_prefix_comes_back(system: &str, version: &str) {
    const NAMES: [&str; 6] = ["app/a", "app/b", "app/deep/c", "app/owned", "app/new", "apple"];
    let scene = Scene::start(system, version, &[]);
    let client = &scene.client;
    let binary = b"\0\xff\x1b[2J\n";
    for (name, value) in [("app/a", "1"), ("app/b", "2"), ("app/deep/c", "3"), ("apple", "4")] {
        client.put(name, value);
    }
    client.put("binary", binary);
    client.put_owned("app/owned");
    scene.save("backup");
    assert_eq!(scene.command("snapshot get backup --key @binary").output().expect("it runs").stdout, binary);
    let listed = scene.run("snapshot get backup --key @apple --key @binary -o json").exits(0).json();
    assert_eq!(
        (&listed["keys"][0]["value"], &listed["keys"][1]["value_base64"]),
        (&"4".into(), &"AP8bWzJKCg==".into())
    );
    assert!(
        !scene
            .run("snapshot get backup --prefix @app/")
            .exits(0)
            .prints(&["app/deep/c\n"])
            .stdout
            .contains("apple")
    );
    assert_eq!(scene.run("snapshot get backup --key @absent").exits(1).stdout, "");
    scene.run("snapshot diff backup").exits(0).prints(&["EQUAL\n"]);

    client.delete_tree("app");
    client.delete("apple");
    client.put("app/b", "default");
    client.put("app/new", "5");
    let diff = scene.run("snapshot diff backup").exits(1);
    assert!(!diff.prints(&["deleted, 1 changed", "app/deep/c"]).stdout.contains("owned"));
    scene.run("snapshot restore backup --yes").exits(64).says(&["recover run --snapshot backup"]);
    scene.run("snapshot restore backup --prefix= --yes").exits(64).says(&["--all-keys"]);
    scene.run("snapshot restore backup --prefix @app/ --key @absent --yes").exits(4).says(&["absent"]);
    scene.run("snapshot restore backup --prefix @app/").exits(4).says(&["--yes"]);
    scene
        .run("snapshot restore backup --prefix @app/ --dry-run")
        .exits(0)
        .prints(&["app/b", "left out    1 key"]);
    assert_eq!(client.read_all(&NAMES), "- default - - 5 -");

    let created = scene.run("snapshot restore backup --prefix @app/ --yes -o json").exits(0);
    assert_eq!(client.read_all(&NAMES), "1 default 3 - 5 -");
    scene.run("snapshot restore backup --prefix @app/").exits(0).prints(&["Nothing to write."]);
    let replaced = scene.run("snapshot restore backup --prefix @app/ --overwrite --yes -o json").exits(0);
    assert_eq!(client.read_all(&NAMES), "1 2 3 - 5 -");
    scene.roll_back(&replaced).exits(0);
    client.put("app/a", "newer");
    scene.roll_back(&created).exits(0).says(&["not rolled back", "app/a"]);
    assert_eq!(client.read_all(&NAMES), "newer default - - 5 -");
    scene.roll_back(&created).exits(4);
}
