//! Finds server programs on this machine, in the order of `scripts/servers`: environment variables, PATH, installed
//! before. Downloads nothing.

use crate::transport::Deadline;
use crate::trust;
use crate::value::version_numbers;
use rustix::fs::{Access, access};
use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

#[derive(Debug)]
pub struct ServerProgram {
    /// Its name for `scripts/servers`.
    pub server: &'static str,
    /// Environment variable with the path of the program.
    pub variable: &'static str,
    pub form: ProgramForm,
    /// The preferred version among those that `scripts/servers` installed.
    pub default_version: &'static str,
}

#[derive(Debug)]
pub enum ProgramForm {
    Executable {
        program: &'static str,
        /// The argument that prints the version.
        version_argument: &'static str,
        /// Text before the version in the output.
        version_prefix: &'static str,
    },
    /// A directory of jars. The name of one of them contains the version.
    Jars {
        /// Text before the version in that name.
        prefix: &'static str,
        /// A program of the unpacked release, with the jars in `../lib`.
        script: &'static str,
    },
}

impl ProgramForm {
    pub fn describe(&self) -> &'static str {
        match self {
            ProgramForm::Executable { .. } => "a program",
            ProgramForm::Jars { .. } => "a directory of jars",
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProgramOrigin {
    Environment,
    Path,
    /// Installed by `scripts/servers`.
    Cache,
}

impl ProgramOrigin {
    /// The word that `scripts/servers` prints.
    pub fn name(self) -> &'static str {
        match self {
            ProgramOrigin::Environment => "environment",
            ProgramOrigin::Path => "PATH",
            ProgramOrigin::Cache => "cached",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InstalledServer {
    /// Its name for `scripts/servers`.
    pub server: &'static str,
    /// The program, or the directory of jars; absolute.
    pub path: PathBuf,
    /// Such as `3.6.16`.
    pub version: String,
    pub origin: ProgramOrigin,
}

/// What was found in a place where a server can be.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerCandidate {
    /// The program, or the directory of jars; absolute.
    pub path: PathBuf,
    pub origin: ProgramOrigin,
    /// The version, or why the server cannot be used.
    pub version: Result<String, Unusable>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unusable {
    /// Not a program, or not a directory of jars.
    Absent,
    /// It does not report a version of this server.
    Silent,
    /// Another user can change it, so it is not run.
    Foreign,
}

#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    #[error("{server}{} was not found in {looked}", version.as_ref().map(|v| format!(" {v}")).unwrap_or_default())]
    Missing {
        /// Its name for `scripts/servers`.
        server: &'static str,
        version: Option<String>,
        /// The places that were searched.
        looked: String,
        found: Vec<String>,
    },
    #[error("{variable} is set to {}, which does not report a version of {server}", path.display())]
    Broken {
        variable: &'static str,
        /// Its name for `scripts/servers`.
        server: &'static str,
        path: PathBuf,
    },
}

impl ServerError {
    pub fn hint(&self) -> String {
        match self {
            ServerError::Missing { server, version, found, .. } => {
                let wanted =
                    version.as_ref().map_or_else(|| (*server).to_owned(), |v| format!("{server}@{v}"));
                let others =
                    if found.is_empty() { String::new() } else { format!("; found: {}", found.join(", ")) };
                format!("run `scripts/servers {wanted}` in quorate's source directory{others}")
            }
            ServerError::Broken { variable, server, .. } => {
                format!(
                    "set {variable} to the program {server}, or unset it and run `scripts/servers {server}`"
                )
            }
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub struct ServerSearch<'a> {
    /// Environment: the variables of the servers and of their cache, and PATH.
    pub env: &'a BTreeMap<String, String>,
    /// Base of relative paths.
    pub cwd: &'a Path,
}

impl ServerSearch<'_> {
    /// The server to use. `version` must match exactly.
    pub fn find_server(
        &self,
        program: &'static ServerProgram,
        version: Option<&str>,
    ) -> Result<InstalledServer, ServerError> {
        let wanted =
            |found: &InstalledServer| version.is_none_or(|v| v.trim_start_matches('v') == found.version);
        if let Some(named) = self.named_by_environment(program) {
            match usable_server(program, named.clone()) {
                Some(found) if wanted(&found) => return Ok(found),
                Some(_) => {}
                None => {
                    let variable = program.variable;
                    let server = program.server;
                    return Err(ServerError::Broken { variable, server, path: named.path });
                }
            }
        }
        if let Some(found) =
            self.installed_on_path(program).and_then(|s| usable_server(program, s)).filter(wanted)
        {
            return Ok(found);
        }
        let cached: Vec<InstalledServer> = self
            .list_cached(program)
            .into_iter()
            .filter_map(|candidate| usable_server(program, candidate))
            .collect();
        let preferred = cached.iter().find(|f| version.is_none() && f.version == program.default_version);
        match preferred.or_else(|| cached.iter().find(|f| wanted(f))) {
            Some(found) => Ok(found.clone()),
            None => Err(ServerError::Missing {
                server: program.server,
                version: version.map(str::to_owned),
                looked: self.searched_places(program),
                found: self.list_candidates(program).into_iter().filter_map(|s| s.version.ok()).collect(),
            }),
        }
    }

    /// Everything that was found, in order of preference. A version can be listed twice.
    pub fn list_candidates(&self, program: &ServerProgram) -> Vec<ServerCandidate> {
        self.named_by_environment(program)
            .into_iter()
            .chain(self.installed_on_path(program))
            .chain(self.list_cached(program))
            .collect()
    }

    pub fn find_on_path(&self, name: &str) -> Option<PathBuf> {
        let dirs = self.env_value("PATH")?.split(':').filter(|dir| !dir.is_empty());
        dirs.map(|dir| self.cwd.join(dir).join(name)).find(|path| is_executable(path))
    }

    fn env_value(&self, name: &str) -> Option<&str> {
        self.env.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    fn searched_places(&self, program: &ServerProgram) -> String {
        let cache = self.cache_dir().map(|dir| dir.join(program.server).display().to_string());
        let places = [Some(program.variable.to_owned()), Some("PATH".to_owned()), cache];
        places.into_iter().flatten().collect::<Vec<_>>().join(", ")
    }

    /// A program name without a slash is searched on PATH, as in a shell.
    fn named_by_environment(&self, program: &ServerProgram) -> Option<ServerCandidate> {
        let value = self.env_value(program.variable)?;
        let bare = matches!(program.form, ProgramForm::Executable { .. }) && !value.contains('/');
        let on_path = if bare { self.find_on_path(value) } else { None };
        let path = on_path.unwrap_or_else(|| self.cwd.join(value));
        Some(ServerCandidate {
            version: read_version(program, &path),
            path,
            origin: ProgramOrigin::Environment,
        })
    }

    fn installed_on_path(&self, program: &ServerProgram) -> Option<ServerCandidate> {
        let path = match program.form {
            ProgramForm::Executable { program, .. } => self.find_on_path(program)?,
            ProgramForm::Jars { script, .. } => {
                let script = self.find_on_path(script)?.canonicalize().ok()?;
                // The package of a distribution has the jars elsewhere, and is not used.
                Some(script.parent()?.parent()?.join("lib")).filter(|lib| lib.is_dir())?
            }
        };
        // Other users may be able to write to a directory on PATH. A program that the user names is not checked.
        let version = match trust::find_foreign_writer(&path) {
            Ok(None) => read_version(program, &path),
            Ok(Some(_)) => Err(Unusable::Foreign),
            Err(_) => Err(Unusable::Absent),
        };
        Some(ServerCandidate { version, path, origin: ProgramOrigin::Path })
    }

    fn cache_dir(&self) -> Option<PathBuf> {
        let home = || self.env_value("HOME").map(|home| self.cwd.join(home).join(".cache"));
        let cache = || self.env_value("XDG_CACHE_HOME").map(|dir| self.cwd.join(dir)).or_else(home);
        let named = self.env_value("QUORATE_SERVERS").map(|dir| self.cwd.join(dir));
        named.or_else(|| cache().map(|dir| dir.join("quorate/servers")))
    }

    /// Newest first. `scripts/servers` has checked that the directory name is the version.
    fn list_cached(&self, program: &ServerProgram) -> Vec<ServerCandidate> {
        let entries = self.cache_dir().and_then(|dir| std::fs::read_dir(dir.join(program.server)).ok());
        let mut versions: Vec<(Vec<u64>, ServerCandidate)> = entries
            .into_iter()
            .flatten()
            .flatten()
            .filter_map(|entry| {
                let version = entry.file_name().into_string().ok()?;
                let (path, usable) = match program.form {
                    ProgramForm::Executable { program, .. } => {
                        let path = entry.path().join(program);
                        (path.clone(), is_executable(&path))
                    }
                    ProgramForm::Jars { prefix, .. } => {
                        let path = entry.path().join("lib");
                        (path.clone(), path.join(format!("{prefix}{version}.jar")).is_file())
                    }
                };
                let numbers = version_numbers(&version);
                let candidate = ServerCandidate { path, origin: ProgramOrigin::Cache, version: Ok(version) };
                (usable && !numbers.is_empty()).then_some((numbers, candidate))
            })
            .collect();
        versions.sort_by(|(a, _), (b, _)| b.cmp(a));
        versions.into_iter().map(|(_, candidate)| candidate).collect()
    }
}

fn usable_server(program: &'static ServerProgram, candidate: ServerCandidate) -> Option<InstalledServer> {
    let ServerCandidate { path, origin, version } = candidate;
    version.ok().map(|version| InstalledServer { server: program.server, path, version, origin })
}

fn is_executable(path: &Path) -> bool {
    path.is_file() && access(path, Access::EXEC_OK).is_ok()
}

fn read_version(program: &ServerProgram, path: &Path) -> Result<String, Unusable> {
    match program.form {
        ProgramForm::Executable { .. } if !is_executable(path) => Err(Unusable::Absent),
        ProgramForm::Jars { .. } if !path.is_dir() => Err(Unusable::Absent),
        ProgramForm::Executable { version_argument, version_prefix, .. } => {
            let text = run_version_command(path, version_argument).ok_or(Unusable::Silent)?;
            parse_version_output(&text, version_prefix).ok_or(Unusable::Silent)
        }
        ProgramForm::Jars { prefix, .. } => find_jar_version(path, prefix).ok_or(Unusable::Silent),
    }
}

/// A program of the same name that does not exit must not block quorate.
const VERSION_TIMEOUT: Duration = Duration::from_secs(10);

fn run_version_command(program: &Path, argument: &str) -> Option<String> {
    let mut command = trust::command(program);
    command.arg(argument).stdin(Stdio::null()).stderr(Stdio::null()).stdout(Stdio::piped());
    let mut child = command.spawn().ok()?;
    let deadline = Deadline::after(VERSION_TIMEOUT);
    while child.try_wait().ok()?.is_none() {
        if deadline.remaining().is_zero() {
            let _ = child.kill();
            let _ = child.wait();
            return None;
        }
        std::thread::sleep(Duration::from_millis(2));
    }
    let mut text = String::new();
    // A program that fills the pipe has timed out above.
    child.stdout.take()?.take(65_536).read_to_string(&mut text).ok()?;
    Some(text)
}

/// `etcd Version: 3.6.16` → `3.6.16`, `Consul v1.14.11` → `1.14.11`.
fn parse_version_output(text: &str, prefix: &str) -> Option<String> {
    let line = text.lines().find_map(|line| line.strip_prefix(prefix))?;
    let version = line.split_whitespace().next()?.trim_start_matches('v');
    (!version_numbers(version).is_empty()).then(|| version.to_owned())
}

/// `zookeeper-3.9.5.jar` → `3.9.5`; `zookeeper-jute-3.9.5.jar` does not count.
fn find_jar_version(dir: &Path, prefix: &str) -> Option<String> {
    let files = std::fs::read_dir(dir).ok()?.flatten();
    let mut versions = files.filter_map(|file| {
        let name = file.file_name().into_string().ok()?;
        let version = name.strip_prefix(prefix)?.strip_suffix(".jar")?;
        (!version_numbers(version).is_empty()).then(|| version.to_owned())
    });
    versions.next()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::zookeeper;
    use std::os::unix::fs::PermissionsExt;

    const PROGRAM: ServerProgram = ServerProgram {
        server: "fake",
        variable: "QUORATE_FAKE",
        form: ProgramForm::Executable {
            program: "fake",
            version_argument: "--version",
            version_prefix: "fake Version:",
        },
        default_version: "3.6.16",
    };

    fn write_program(dir: &Path, says: &str) -> PathBuf {
        std::fs::create_dir_all(dir).expect("directory");
        let path = dir.join("fake");
        std::fs::write(&path, format!("#!/bin/sh\necho '{says}'\n")).expect("script");
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).expect("mode");
        path
    }

    type Environment = BTreeMap<String, String>;

    fn search(env: &Environment) -> ServerSearch<'_> {
        ServerSearch { env, cwd: Path::new("/nowhere") }
    }

    fn environment(pairs: &[(&str, &Path)]) -> Environment {
        pairs.iter().map(|(name, path)| ((*name).to_owned(), path.display().to_string())).collect()
    }

    #[test]
    fn looks_in_the_environment_then_on_path_then_in_the_cache() {
        let dir = tempfile::tempdir().expect("directory");
        let cache = dir.path().join("cache");
        for version in ["3.4.23", "3.6.16", "3.10.1"] {
            write_program(&cache.join("fake").join(version), "");
        }
        let bin = write_program(&dir.path().join("bin"), "fake Version: 3.5.0");
        let own = write_program(&dir.path().join("own"), "fake Version: 3.7.3");
        let all = environment(&[
            ("QUORATE_SERVERS", &cache),
            ("PATH", bin.parent().expect("parent")),
            ("QUORATE_FAKE", &own),
        ]);
        let version =
            |wanted, env: &Environment| search(env).find_server(&PROGRAM, wanted).map(|f| f.version).ok();
        assert_eq!(version(None, &all), Some("3.7.3".into()));
        assert_eq!(version(Some("3.5.0"), &all), Some("3.5.0".into()));
        assert_eq!(version(Some("3.4.23"), &all), Some("3.4.23".into()));
        assert_eq!(version(Some("9.9.9"), &all), None);
        let only_cache = environment(&[("QUORATE_SERVERS", &cache)]);
        assert_eq!(version(None, &only_cache), Some("3.6.16".into()), "the default before the newest");
        assert_eq!(search(&all).list_candidates(&PROGRAM).len(), 5);
        let missing = search(&all).find_server(&PROGRAM, Some("9.9.9")).expect_err("no such version");
        assert!(missing.hint().contains("scripts/servers fake@9.9.9"), "{}", missing.hint());
    }

    #[test]
    fn a_named_program_that_is_something_else_is_an_error() {
        let dir = tempfile::tempdir().expect("directory");
        let own = write_program(dir.path(), "hello");
        let env = environment(&[("QUORATE_FAKE", &own)]);
        assert!(matches!(search(&env).find_server(&PROGRAM, None), Err(ServerError::Broken { .. })));
    }

    #[test]
    fn a_named_program_may_be_relative_or_a_bare_name() {
        let dir = tempfile::tempdir().expect("directory");
        let path = write_program(&dir.path().join("bin"), "fake Version: 3.5.0");
        let find = |named: &str| {
            let env = environment(&[("QUORATE_FAKE", Path::new(named)), ("PATH", Path::new("bin"))]);
            ServerSearch { env: &env, cwd: dir.path() }
                .find_server(&PROGRAM, None)
                .map(|found| found.path)
                .ok()
        };
        assert_eq!([find("./bin/fake"), find("fake")], [Some(dir.path().join("./bin/fake")), Some(path)]);
        assert_eq!(find("absent"), None);
    }

    #[test]
    fn jars_tell_their_version_by_name() {
        let dir = tempfile::tempdir().expect("directory");
        let jars = |at: &str, names: &[&str]| {
            let dir = dir.path().join(at);
            std::fs::create_dir_all(&dir).expect("directory");
            names.iter().for_each(|name| std::fs::write(dir.join(name), "").expect("jar"));
            dir
        };
        let own = jars("own", &["zookeeper-jute-3.9.4.jar", "zookeeper-3.9.4.jar"]);
        jars("cache/zookeeper/3.9.5/lib", &["zookeeper-3.9.5.jar"]);
        jars("cache/zookeeper/3.9.6/lib", &["zookeeper-jute-3.9.6.jar"]);
        let env = environment(&[("QUORATE_ZOOKEEPER", &own), ("QUORATE_SERVERS", &dir.path().join("cache"))]);
        let seen: Vec<_> =
            search(&env).list_candidates(&zookeeper::PROGRAM).into_iter().map(|s| s.version).collect();
        assert_eq!(seen, [Ok("3.9.4".to_owned()), Ok("3.9.5".to_owned())]);
        let empty = environment(&[("QUORATE_ZOOKEEPER", &dir.path().join("cache"))]);
        assert_eq!(search(&empty).list_candidates(&zookeeper::PROGRAM)[0].version, Err(Unusable::Silent));
    }

    #[test]
    fn versions_out_of_what_programs_say() {
        assert_eq!(
            parse_version_output("etcd Version: 3.6.16\nGit SHA: x\n", "etcd Version:").as_deref(),
            Some("3.6.16")
        );
        assert_eq!(
            parse_version_output("Consul v1.14.11\nRevision 1\n", "Consul").as_deref(),
            Some("1.14.11")
        );
        assert_eq!(parse_version_output("no number", "no"), None);
    }
}
