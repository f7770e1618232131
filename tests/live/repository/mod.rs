//! Backups in a real S3 server on loopback, with static keys, encrypted to a key of the real `age-keygen`.

mod bucket_faults;
mod bucket_keys;
mod compacted;
mod etcd_moments;
mod faulty_proxy;
mod gone_back;
mod holes;
mod lives;
mod other_moments;
mod owners;
mod plain_secrets;
mod real_stores;
mod saved;
mod shippers;
mod stale_survivors;

use crate::cluster::{Cluster, server_dir};
use crate::common::{CommandResult, Home, free_address, wait};
use serde_json::Value;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

const REPOSITORY: &str = "s3://backups/prod";
const KEYS: (&str, &str) = ("tester", "canary-of-the-store");

/// It is killed with the test.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// The store, and a machine with its keys that knows no cluster.
struct Vault {
    server: Option<Running>,
    address: SocketAddr,
    home: Home,
    recipient: String,
    identity: String,
}

impl Vault {
    fn start() -> Vault {
        let mut vault = Vault::without_server();
        vault.start_server();
        vault
    }

    fn without_server() -> Vault {
        let home = Home::new();
        std::fs::create_dir(home.path("tmp")).expect("a directory");
        let identity = home.path("key.txt").display().to_string();
        let mut vault =
            Vault { server: None, address: free_address(), home, recipient: String::new(), identity };
        vault.recipient =
            vault.shell("age-keygen -o key.txt 2>/dev/null; age-keygen -y key.txt").trim().to_owned();
        vault
    }

    fn start_server(&mut self) {
        let mut server = Command::new(server_dir("minio", "2025.01.20").join("minio"));
        server.args([
            "server",
            "--quiet",
            "--certs-dir=certs",
            "--address",
            &self.address.to_string(),
            "data",
        ]);
        server.envs([
            ("MINIO_ROOT_USER", KEYS.0),
            ("MINIO_ROOT_PASSWORD", KEYS.1),
            ("MINIO_UPDATE", "off"),
            ("MINIO_BROWSER", "off"),
        ]);
        server.current_dir(self.home.path("")).stdout(Stdio::null()).stderr(Stdio::null());
        self.server = Some(Running(server.spawn().expect("minio starts")));
        wait("the bucket", || {
            self.request("-X PUT", "");
            self.request("", "").contains("ListBucketResult")
        });
    }

    /// `path` is below the bucket.
    fn request(&self, options: &str, path: &str) -> String {
        let (address, (user, password)) = (self.address, KEYS);
        let sign = format!(
            "--aws-sigv4 aws:amz:us-east-1:s3 -u {user}:{password} -H x-amz-content-sha256:UNSIGNED-PAYLOAD"
        );
        self.shell(&format!(
            "curl -s --noproxy '*' {sign} {options} 'http://{address}/backups{path}' || true"
        ))
    }

    /// Gives these rights to clients without a key.
    fn allow_anonymous(&self, actions: &[&str]) {
        let resources = ["arn:aws:s3:::backups", "arn:aws:s3:::backups/*"];
        let statement = serde_json::json!({ "Effect": "Allow", "Principal": "*", "Action": actions, "Resource": resources });
        self.home.file(
            "policy",
            &serde_json::json!({ "Version": "2012-10-17", "Statement": [statement] }).to_string(),
        );
        assert_eq!(self.request("-T policy", "?policy="), "");
    }

    #[track_caller]
    fn shell(&self, script: &str) -> String {
        let output = Command::new("bash")
            .args(["-eo", "pipefail", "-c", script])
            .current_dir(self.home.path(""))
            .output();
        CommandResult::new(script.to_owned(), &output.expect("bash runs")).exits(0).stdout
    }

    fn command(&self, home: &Home, args: &[&str]) -> Command {
        let mut command = home.quorate();
        std::env::vars()
            .filter(|(name, _)| name.starts_with("AWS_"))
            .for_each(|(name, _)| _ = command.env_remove(name));
        command.envs([
            ("AWS_ACCESS_KEY_ID", KEYS.0),
            ("AWS_SECRET_ACCESS_KEY", KEYS.1),
            ("AWS_EC2_METADATA_DISABLED", "true"),
        ]);
        command
            .env("AWS_ENDPOINT_URL", format!("http://{}", self.address))
            .env("TMPDIR", self.home.path("tmp"))
            .args(args);
        command
    }

    /// With the private key.
    fn run(&self, args: &[&str]) -> CommandResult {
        finish(self.command(&self.home, args).env("QUORATE_IDENTITY", &self.identity))
    }

    /// With the config file of a cluster, and without the private key.
    fn on(&self, cluster: &Cluster, args: &[&str]) -> Command {
        let mut command = self.command(&cluster.home, args);
        command.env("QUORATE_CONFIG", cluster.config());
        command
    }

    fn save(&self, cluster: &Cluster) -> Command {
        self.on(cluster, &["snapshot", "save", REPOSITORY, "--encrypt-to", &self.recipient, "-o", "json"])
    }

    fn follow(&self, cluster: &Cluster, options: &[&str]) -> Follower {
        let mut command =
            self.on(cluster, &["snapshot", "follow", REPOSITORY, "--encrypt-to", &self.recipient]);
        self.start_follower(command.args(options))
    }

    fn start_follower(&self, command: &mut Command) -> Follower {
        let (file, log) =
            tempfile::NamedTempFile::new_in(self.home.path("")).expect("a file").keep().expect("kept");
        Follower { process: Running(command.stderr(file).spawn().expect("it starts")), log }
    }

    fn list(&self) -> Value {
        self.run(&["snapshot", "list", REPOSITORY, "-o", "json"]).exits(0).json()
    }

    fn count_snapshots(&self) -> usize {
        self.list()["snapshots"].as_array().expect("a list").len()
    }

    fn wait_until_shipped(&self, position: i64) {
        wait("the changes to be shipped", || {
            let spans = self.list()["spans"].as_array().cloned().expect("a list");
            spans.iter().any(|span| span["to"]["revision"].as_i64() >= Some(position))
        });
    }

    fn has_clear_text(&self) -> bool {
        std::fs::read_dir(self.home.path("tmp")).expect("a directory").next().is_some()
    }
}

fn finish(command: &mut Command) -> CommandResult {
    CommandResult::new(format!("{:?}", command.get_args()), &command.output().expect("quorate starts"))
}

struct Follower {
    process: Running,
    log: PathBuf,
}

impl Follower {
    fn read_log(&self) -> String {
        std::fs::read_to_string(&self.log).expect("its log")
    }

    fn wait_for(&self, words: &str) {
        wait(words, || self.read_log().contains(words));
    }

    #[track_caller]
    fn stop(mut self) {
        let pid = rustix::process::Pid::from_child(&self.process.0);
        rustix::process::kill_process(pid, rustix::process::Signal::TERM).expect("a signal");
        assert_eq!(self.process.0.wait().expect("it ends").code(), Some(0));
    }
}

impl Drop for Follower {
    fn drop(&mut self) {
        eprintln!("--- follower:\n{}", self.read_log());
    }
}

/// A whole second after everything so far, and before everything that follows.
fn mark_time() -> String {
    let second = jiff::Timestamp::now().as_second() + 2;
    wait("the next seconds", || jiff::Timestamp::now().as_millisecond() > second * 1000 + 100);
    jiff::Timestamp::from_second(second).expect("a time").to_string()
}

/// Nothing of the members is left. The machine that recovers has only the config file, the bucket and the key. It is killed once.
fn recover_from_store(vault: &Vault, cluster: &Cluster, options: &[&str]) {
    let members: Vec<usize> = (0..cluster.endpoints().len()).collect();
    let names: Vec<String> = members.iter().map(|at| format!("n{}", at + 1)).collect();
    cluster.lab("kill", &names.iter().map(String::as_str).collect::<Vec<_>>());
    crate::recover::oracle::take_disks(cluster, &members);
    let machine = Home::new();
    let recover =
        |verb: &str| vault.command(&machine, &["recover", verb, "--yes", "--config", cluster.config()]);
    let mut run = recover("run");
    run.args(["--snapshot", REPOSITORY, "--identity", &vault.identity]).args(options);
    crate::recover::interrupt::kill_when_it_says(run, "keep-evidence");
    finish(&mut recover("resume")).exits(0);
    cluster.wait_for_quorum_state("healthy");
    assert_eq!(
        vault.shell(&format!("find {} -mindepth 2", machine.path("state/quorate/fetched").display())),
        ""
    );
}
