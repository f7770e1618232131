//! The files of a release, and the invocations that were recorded with them.

use crate::common::{CommandResult, Home};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

pub struct Release {
    pub version: String,
    dir: PathBuf,
}

pub fn list_releases() -> Vec<Release> {
    let entries = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases"));
    let entries = entries.expect("tests/releases").map(|entry| entry.expect("an entry"));
    let releases: Vec<Release> = entries
        .filter(|entry| entry.path().is_dir())
        .map(|entry| Release { version: entry.file_name().display().to_string(), dir: entry.path() })
        .collect();
    assert!(!releases.is_empty(), "tests/releases has no release");
    releases
}

/// The release whose manual is promised.
pub fn find_last_release() -> Release {
    list_releases().into_iter().max_by_key(|release| parse_version(&release.version)).expect("a release")
}

fn parse_version(version: &str) -> Vec<u32> {
    version.split('.').map(|number| number.parse().expect("a version")).collect()
}

/// For files that earlier releases did not write.
pub fn list_releases_since(first: &str) -> Vec<Release> {
    let mut releases = list_releases();
    releases.retain(|release| parse_version(&release.version) >= parse_version(first));
    assert!(!releases.is_empty(), "tests/releases has no release since {first}");
    releases
}

impl Release {
    pub fn read_lines(&self, name: &str) -> Vec<String> {
        let text = std::fs::read_to_string(self.dir.join(name)).expect("a file of the release");
        assert!(!text.is_empty(), "{name} of {} is empty", self.version);
        text.lines().map(str::to_owned).collect()
    }

    pub fn has_archive(&self, name: &str) -> bool {
        self.dir.join(format!("{name}.tar.gz")).exists()
    }

    pub fn unpack(&self, name: &str, to: &Path) {
        let mut tar = Command::new("tar");
        tar.args(["--no-same-owner", "--no-same-permissions", "-xzf"]);
        let ended = tar.arg(self.dir.join(format!("{name}.tar.gz"))).arg("-C").arg(to).output();
        let ended = ended.expect("tar runs");
        assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
    }

    /// The files that work in any directory.
    pub fn open_files(&self) -> Unpacked {
        self.open_archive("files")
    }

    /// In a temporary directory: its lab cannot be started there.
    pub fn open_archive(&self, name: &str) -> Unpacked {
        let home = Home::new();
        let dir = home.path("files");
        std::fs::create_dir(&dir).expect("a directory");
        // With umask 002, quorate would refuse the config files below them.
        for path in [&home.path(""), &dir] {
            std::fs::set_permissions(path, Permissions::from_mode(0o700)).expect("our directory");
        }
        self.unpack(name, &dir);
        Unpacked { home, dir }
    }
}

/// An archive of a release in the directory where today's program runs.
pub struct Unpacked {
    pub home: Home,
    pub dir: PathBuf,
}

/// What the released program was asked, and what it answered.
#[derive(Clone, Deserialize)]
pub struct Invocation {
    pub args: Vec<String>,
    /// `{dir}` is the directory of the unpacked files.
    pub env: BTreeMap<String, String>,
    pub code: i32,
    /// Texts in stdout or stderr which show that a variable had its effect.
    pub prints: Vec<String>,
    pub stdout: String,
}

impl Invocation {
    pub fn starts_with(&self, command: &str) -> bool {
        self.args.join(" ").starts_with(command)
    }

    pub fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).expect("the release printed JSON")
    }

    /// How today's exit code and messages differ.
    pub fn find_difference(&self, today: &CommandResult) -> Option<String> {
        let is_printed = |text: &&String| today.stdout.contains(*text) || today.stderr.contains(*text);
        let what = match self.prints.iter().find(|text| !is_printed(text)) {
            _ if today.code != self.code => format!("exits with {}, not {}", today.code, self.code),
            Some(text) => format!("does not print {text:?}"),
            None => return None,
        };
        let variables: String = self.env.iter().map(|(name, value)| format!("{name}={value} ")).collect();
        Some(format!("`{variables}quorate {}` {what}: {}", self.args.join(" "), today.stderr.trim()))
    }
}

impl Unpacked {
    pub fn read_json<T: DeserializeOwned>(&self, name: impl AsRef<Path>) -> T {
        let path = self.dir.join(name);
        let bytes = std::fs::read(&path).expect("a file of the archive");
        let parsed = serde_json::from_slice(&bytes).map_err(|error| format!("{}: {error}", path.display()));
        parsed.expect("today's program reads it")
    }

    /// Those that start with these words; there is at least one.
    #[track_caller]
    pub fn list_invocations(&self, command: &str) -> Vec<Invocation> {
        let mut invocations: Vec<Invocation> = self.read_json("invocations.json");
        invocations.retain(|invocation| invocation.starts_with(command));
        assert!(!invocations.is_empty(), "`quorate {command}` was not recorded");
        invocations
    }

    pub fn run(&self, args: &[&str]) -> CommandResult {
        self.run_with_variables(args, &BTreeMap::new())
    }

    pub fn replay(&self, invocation: &Invocation) -> CommandResult {
        // The recordings have three flags under names that the last manual does not show.
        let renamed = [
            ("lab up", "--version", "--server-version"),
            ("lock exec", "--wait", "--max-wait"),
            ("snapshot prune", "--keep", "--keep-last"),
        ];
        let flag = renamed.into_iter().find(|(command, ..)| invocation.starts_with(command));
        let words = invocation.args.iter().map(String::as_str);
        let args: Vec<&str> =
            words.map(|word| flag.filter(|(_, old, _)| *old == word).map_or(word, |(.., new)| new)).collect();
        self.run_with_variables(&args, &invocation.env)
    }

    fn run_with_variables(&self, args: &[&str], variables: &BTreeMap<String, String>) -> CommandResult {
        let dir = self.dir.display().to_string();
        let mut command = self.home.quorate();
        command.current_dir(&self.dir).args(args);
        command.env("XDG_STATE_HOME", self.dir.join("state")).env("XDG_CONFIG_HOME", &self.dir);
        command.envs(variables.iter().map(|(name, value)| (name, value.replace("{dir}", &dir))));
        CommandResult::new(args.join(" "), &command.output().expect("quorate starts"))
    }
}
