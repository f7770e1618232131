//! How a server is started: its arguments, its variables and its directory, as its process, its unit or its manifest tells.

pub mod manifest;
mod started;
mod variables;

use super::Process;
use crate::facts::etcd_variable;
use std::collections::BTreeMap;
use std::path::PathBuf;
use variables::{parse_variables, split_words};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LaunchCommand {
    pub argv: Vec<String>,
    pub env: BTreeMap<String, String>,
    pub cwd: PathBuf,
    pub unread: UnreadParts,
}

/// What of a command is missing, because this user may not read it or quorate does not follow it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct UnreadParts {
    pub variables: Option<Denied>,
    pub directory: bool,
    /// Its unit gives it a root directory or mounts of its own, so its paths are not those of the host.
    pub has_own_files: bool,
}

/// What only root, or another user, may read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Denied {
    #[error("no permission to read {}", .0.display())]
    File(PathBuf),
    #[error("no permission to read the environment variables of its process")]
    Variables,
    #[error("no permission to read the working directory of its process")]
    Directory,
}

impl LaunchCommand {
    pub fn from_process(process: &Process) -> LaunchCommand {
        let text = |word: &std::ffi::OsString| word.to_string_lossy().into_owned();
        LaunchCommand {
            argv: process.argv.iter().map(text).collect(),
            env: process.env.iter().flatten().map(|(name, value)| (text(name), text(value))).collect(),
            cwd: process.cwd.clone().unwrap_or_else(|| "/".into()),
            unread: UnreadParts {
                variables: process.env.is_none().then_some(Denied::Variables),
                directory: process.cwd.is_none(),
                has_own_files: false,
            },
        }
    }

    /// The file name of the program.
    pub fn program(&self) -> &str {
        file_name(self.argv.first().map_or("", String::as_str))
    }

    /// Whether its program runs a server in a container, which is then in no control group of its unit.
    pub fn starts_container(&self) -> bool {
        ["docker", "podman", "nerdctl", "ctr"].contains(&self.program())
    }

    /// The last value of a flag, as Go's programs read it: `--flag=value`, `--flag value`, or with one hyphen.
    pub fn flag(&self, flag: &str) -> Option<&str> {
        self.flags(flag).pop()
    }

    /// Every value of a flag that can be repeated; empty for a switch without one.
    pub fn flags(&self, flag: &str) -> Vec<&str> {
        let mut values = Vec::new();
        for (at, word) in self.argv.iter().enumerate().skip(1) {
            let Some(name) = word.strip_prefix("--").or_else(|| word.strip_prefix('-')) else { continue };
            let next = self.argv.get(at + 1).map_or("", String::as_str);
            match name.split_once('=') {
                Some((name, value)) if name == flag => values.push(value),
                None if name == flag => values.push(if next.starts_with('-') { "" } else { next }),
                _ => {}
            }
        }
        values
    }

    /// The value of a flag of etcd, else that of its variable: etcd's own order.
    pub fn etcd_setting(&self, flag: &str) -> Option<&str> {
        self.flag(flag)
            .or_else(|| self.env.get(&etcd_variable(flag)).map(String::as_str))
            .filter(|value| !value.is_empty())
    }

    pub fn has_switch(&self, flag: &str) -> bool {
        self.flag(flag).is_some_and(|value| value != "false")
    }

    /// A path as the server understands it.
    pub fn resolve(&self, path: &str) -> PathBuf {
        self.cwd.join(path)
    }
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// A unit as `systemctl show` prints it, and the files of variables that it names.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct UnitLaunch {
    pub command: LaunchCommand,
    pub variable_files: Vec<PathBuf>,
}

/// Properties that [`UnitLaunch::parse`] reads.
pub const UNIT_PROPERTIES: &str = "--property=ExecStart,Environment,EnvironmentFiles,WorkingDirectory,RootDirectory,RootImage,BindPaths,BindReadOnlyPaths";

impl UnitLaunch {
    pub fn parse(shown: &str) -> UnitLaunch {
        // `{ path=/usr/bin/etcd ; argv[]=/usr/bin/etcd --name n1 ; ignore_errors=no ; … }`
        // The text of a shell can contain semicolons too.
        let command = properties(shown, "ExecStart")
            .find_map(|value| value.split_once("argv[]=")?.1.split(" ; ignore_errors=").next());
        let cwd = properties(shown, "WorkingDirectory").next().filter(|dir| dir.starts_with('/'));
        // An entry looks like `/etc/default/etcd (ignore_errors=yes)`.
        let files =
            properties(shown, "EnvironmentFiles").filter_map(|value| value.split(" (ignore_errors=").next());
        UnitLaunch {
            command: LaunchCommand {
                argv: command.into_iter().flat_map(str::split_whitespace).map(str::to_owned).collect(),
                env: properties(shown, "Environment")
                    .flat_map(split_words)
                    .filter_map(|word| {
                        word.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned()))
                    })
                    .collect(),
                cwd: cwd.unwrap_or("/").into(),
                unread: UnreadParts { has_own_files: has_own_files(shown), ..UnreadParts::default() },
            },
            variable_files: files.filter(|path| !path.is_empty()).map(PathBuf::from).collect(),
        }
    }

    /// The command with the variables of its files, in the order in which systemd reads them.
    pub fn with_variables<'a>(mut self, files: impl Iterator<Item = &'a str>) -> LaunchCommand {
        for text in files {
            self.command.env.extend(parse_variables(text));
        }
        self.command.expand_variables();
        self.command
    }
}

fn has_own_files(shown: &str) -> bool {
    let mut roots = properties(shown, "RootDirectory").chain(properties(shown, "RootImage"));
    // `/srv/certs:/etc/certs:rbind`, with a `-` before a source that may be missing.
    let binds = properties(shown, "BindPaths").chain(properties(shown, "BindReadOnlyPaths"));
    let is_moved = |bind: &str| {
        let mut paths = bind.trim_start_matches('-').split(':');
        paths.next().zip(paths.next()).is_some_and(|(source, place)| source != place)
    };
    roots.any(|root| !matches!(root, "" | "/")) || binds.flat_map(str::split_whitespace).any(is_moved)
}

fn properties<'a>(shown: &'a str, name: &'a str) -> impl Iterator<Item = &'a str> {
    shown.lines().filter_map(move |line| line.strip_prefix(name)?.strip_prefix('='))
}

impl LaunchCommand {
    /// Puts variables into the arguments, as systemd does: `$NAME` becomes several words, `${NAME}` a part of one.
    fn expand_variables(&mut self) {
        let mut argv = Vec::new();
        for word in &self.argv {
            match word.strip_prefix('$').filter(|name| !name.starts_with(['{', '$'])) {
                Some(name) => {
                    argv.extend(self.env.get(name).into_iter().flat_map(|value| split_words(value)))
                }
                None => argv.push(variables::expand_word(word, &self.env)),
            }
        }
        self.argv = argv;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    fn sample_launch(argv: &str) -> LaunchCommand {
        LaunchCommand { argv: argv.split(' ').map(str::to_owned).collect(), ..LaunchCommand::default() }
    }

    #[test]
    fn a_unit_can_have_other_files_than_its_host() {
        for (shown, expected) in [
            ("RootDirectory=\nRootImage=\nBindPaths=\n", false),
            ("BindReadOnlyPaths=/etc/ssl:/etc/ssl:rbind -/etc/a:/etc/a:rbind\n", false),
            ("RootDirectory=/srv/etcd\n", true),
            ("RootImage=/srv/etcd.raw\n", true),
            ("BindPaths=/var/a:/var/a:rbind /srv/certs:/etc/certs:rbind\n", true),
        ] {
            assert_eq!(UnitLaunch::parse(shown).command.unread.has_own_files, expected, "{shown}");
        }
    }

    #[test]
    fn flags_are_read_as_go_reads_them() {
        for argv in
            ["/usr/bin/etcd --wal-dir=/w", "etcd -wal-dir /w --name a", "etcd --wal-dir=/v --wal-dir /w"]
        {
            assert_eq!(sample_launch(argv).flag("wal-dir"), Some("/w"), "{argv}");
            assert_eq!(sample_launch(argv).program(), "etcd");
        }
        assert_eq!(sample_launch("etcd --name wal-dir").flag("wal-dir"), None);
        let consul = sample_launch("consul agent -config-dir=/a -server -config-dir /b");
        assert_eq!(consul.flags("config-dir"), ["/a", "/b"]);
        assert!(consul.has_switch("server") && !consul.has_switch("dev"));
        assert!(!sample_launch("consul agent -server=false").has_switch("server"));
    }

    #[test]
    fn a_unit_is_read_with_its_variables() {
        let shown = "ExecStart={ path=/usr/bin/etcd ; argv[]=/usr/bin/etcd $ARGS --name=${NAME} ; ignore_errors=no ; \
                     pid=0 }\nEnvironment=NAME=n1 \"ARGS=--wal-dir /fast/wal\"\nEnvironmentFiles=/etc/default/etcd \
                     (ignore_errors=yes)\nWorkingDirectory=/srv\n";
        let unit = UnitLaunch::parse(shown);
        assert_eq!(unit.variable_files, [PathBuf::from("/etc/default/etcd")]);
        let launch = unit.with_variables(["# old\nNAME='n2'\n"].into_iter());
        assert_eq!(launch.cwd, Path::new("/srv"));
        assert_eq!(launch.argv, ["/usr/bin/etcd", "--wal-dir", "/fast/wal", "--name=n2"]);
    }

    /// The unit of etcd on Red Hat and CentOS, as systemd 252 shows it.
    #[test]
    fn a_server_behind_a_shell_has_the_settings_of_its_unit() {
        let shown = "ExecStart={ path=/bin/bash ; argv[]=/bin/bash -c ulimit -n 65536 ; GOMAXPROCS=$(nproc) \
                     /usr/bin/etcd --name=\"${ETCD_NAME}\" --data-dir=\"${ETCD_DATA_DIR}\" ; ignore_errors=no ; \
                     start_time=[n/a] ; pid=0 }\nEnvironmentFiles=/etc/etcd/etcd.conf (ignore_errors=yes)\n\
                     WorkingDirectory=/var/lib/etcd/\n";
        let settings = "#[Member]\nETCD_DATA_DIR=\"/var/lib/etcd/default.etcd\"\nETCD_NAME=\"n1\"\n\
                        ETCD_LISTEN_CLIENT_URLS=\"http://10.0.0.1:2379\"\n";
        let started = UnitLaunch::parse(shown).with_variables([settings].into_iter()).started_commands();
        let etcd = started.last().expect("a command");
        assert_eq!(etcd.argv, ["/usr/bin/etcd", "--name=n1", "--data-dir=/var/lib/etcd/default.etcd"]);
        assert_eq!(etcd.etcd_setting("listen-client-urls"), Some("http://10.0.0.1:2379"));
    }

    fn with_variables(argv: &str, env: &str) -> LaunchCommand {
        LaunchCommand { env: parse_variables(env), ..sample_launch(argv) }
    }

    #[test]
    fn a_flag_comes_before_a_variable() {
        for argv in ["etcd --wal-dir=/w", "etcd --wal-dir /w", "etcd -wal-dir /w --name a"] {
            assert_eq!(with_variables(argv, "ETCD_WAL_DIR=/v").etcd_setting("wal-dir"), Some("/w"), "{argv}");
        }
        assert_eq!(with_variables("etcd", "ETCD_WAL_DIR=\"/v\"").etcd_setting("wal-dir"), Some("/v"));
        assert_eq!(with_variables("etcd --name wal-dir", "").etcd_setting("wal-dir"), None);
    }
}
