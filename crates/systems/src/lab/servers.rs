//! Finds server programs on this machine, in the order of `scripts/servers`: environment variables, PATH, installed
//! before, the distribution's package. Downloads nothing.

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
    /// The name by which `scripts/servers` knows the server.
    pub server: &'static str,
    /// Environment variable with the path of the program.
    pub variable: &'static str,
    pub form: ProgramForm,
    /// The preferred version among those that `scripts/servers` installed.
    pub default_version: &'static str,
    /// Commands that install it from a distribution.
    pub install_commands: &'static [&'static str],
    /// The vendor's page with all versions.
    pub download_url: &'static str,
    /// A fork that can stand in for the server.
    pub fork: Option<ServerFork>,
}

#[derive(Debug)]
pub struct ServerFork {
    /// The product's name, which also precedes the version in its output.
    pub name: &'static str,
    pub program: &'static str,
    pub download_url: &'static str,
}

impl ServerProgram {
    /// A distribution has only one version, so it is not advised if `version` is given.
    pub fn installation_advice(&self, version: Option<&str>) -> String {
        let download = format!(
            "download {} from {} and set {} to {}",
            version.unwrap_or("it"),
            self.download_url,
            self.variable,
            self.form.describe_value()
        );
        let of_fork = self.fork.as_ref().map(|fork| {
            format!(
                "; for {}, download it from {} and name the program {}",
                fork.name, fork.download_url, fork.program
            )
        });
        let download = download + &of_fork.unwrap_or_default();
        if version.is_some() || self.install_commands.is_empty() {
            return download;
        }
        format!("run `{}`, or {download}", self.install_commands.join("` or `"))
    }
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
        /// Where the distribution's package has them, among the jars of other packages.
        package_dir: &'static str,
    },
}

impl ProgramForm {
    pub fn describe(&self) -> &'static str {
        match self {
            ProgramForm::Executable { .. } => "a program",
            ProgramForm::Jars { .. } => "a directory of jars",
        }
    }

    /// The value of the variable, for a user who has unpacked the vendor's release.
    pub fn describe_value(&self) -> String {
        match self {
            ProgramForm::Executable { program, .. } => format!("the program {program}"),
            ProgramForm::Jars { .. } => "the directory of its jars (lib)".to_owned(),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProgramOrigin {
    Environment,
    Path,
    /// Installed by `scripts/servers`.
    Cache,
    /// Jars of the distribution. Its programs are on PATH.
    Package,
}

impl ProgramOrigin {
    /// The word that `scripts/servers` prints.
    pub fn name(self) -> &'static str {
        match self {
            ProgramOrigin::Environment => "environment",
            ProgramOrigin::Path => "PATH",
            ProgramOrigin::Cache => "cached",
            ProgramOrigin::Package => "package",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InstalledServer {
    /// The name by which `scripts/servers` knows the server.
    pub server: &'static str,
    /// The program, or the directory of jars; absolute.
    pub path: PathBuf,
    /// A version such as `3.6.16`.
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
    /// The path is not a program, or not a directory of jars.
    Absent,
    /// It does not report a version of this server.
    Silent,
    /// Another user can change it, so it is not run.
    Foreign,
}

#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    #[error(
        "{}{} was not found in {looked}",
        program.server,
        version.as_ref().map(|v| format!(" {v}")).unwrap_or_default()
    )]
    Missing {
        program: &'static ServerProgram,
        version: Option<String>,
        /// The places that were searched.
        looked: String,
        found: Vec<String>,
    },
    #[error(
        "{} is set to {}, which does not report a version of {}",
        program.variable,
        path.display(),
        program.server
    )]
    Broken { program: &'static ServerProgram, path: PathBuf },
    #[error("{server} needs java, which was not found in PATH")]
    NoJava { server: &'static str },
}

impl ServerError {
    pub fn hint(&self) -> String {
        match self {
            ServerError::Missing { program, version, found, .. } => {
                let others =
                    if found.is_empty() { String::new() } else { format!("; found: {}", found.join(", ")) };
                format!("{}{others}", program.installation_advice(version.as_deref()))
            }
            ServerError::Broken { program, .. } => {
                format!("set {} to {}, or unset it", program.variable, program.form.describe_value())
            }
            ServerError::NoJava { .. } => {
                "run `apt install default-jre-headless` or `dnf install java-headless`".to_owned()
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
        let found = self.choose_candidate(program, version)?;
        if matches!(program.form, ProgramForm::Jars { .. }) && self.find_on_path("java").is_none() {
            return Err(ServerError::NoJava { server: program.server });
        }
        Ok(found)
    }

    fn choose_candidate(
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
                None => return Err(ServerError::Broken { program, path: named.path }),
            }
        }
        if let Some(found) =
            self.installed_on_path(program).filter_map(|s| usable_server(program, s)).find(wanted)
        {
            return Ok(found);
        }
        let installed: Vec<InstalledServer> = self
            .list_cached(program)
            .into_iter()
            .chain(self.installed_by_package(program))
            .filter_map(|candidate| usable_server(program, candidate))
            .collect();
        let preferred = installed.iter().find(|f| version.is_none() && f.version == program.default_version);
        match preferred.or_else(|| installed.iter().find(|f| wanted(f))) {
            Some(found) => Ok(found.clone()),
            None => Err(ServerError::Missing {
                program,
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
            .chain(self.installed_by_package(program))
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
        let mut places = vec![program.variable.to_owned(), "PATH".to_owned()];
        if let Some(cache) = self.cache_dir() {
            places.push(cache.join(program.server).display().to_string());
        }
        if let ProgramForm::Jars { package_dir, .. } = program.form {
            places.push(package_dir.to_owned());
        }
        places.join(", ")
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

    fn installed_on_path(&self, program: &ServerProgram) -> impl Iterator<Item = ServerCandidate> {
        let own = match program.form {
            ProgramForm::Executable { program, .. } => self.find_on_path(program),
            ProgramForm::Jars { script, .. } => self.find_jars_beside(script),
        };
        let of_fork = program.fork.as_ref().and_then(|fork| self.find_on_path(fork.program));
        own.into_iter().chain(of_fork).map(move |path| examine_unnamed(program, path, ProgramOrigin::Path))
    }

    /// The package of a distribution has the jars elsewhere.
    fn find_jars_beside(&self, script: &str) -> Option<PathBuf> {
        let script = self.find_on_path(script)?.canonicalize().ok()?;
        Some(script.parent()?.parent()?.join("lib")).filter(|lib| lib.is_dir())
    }

    fn installed_by_package(&self, program: &ServerProgram) -> Option<ServerCandidate> {
        let ProgramForm::Jars { prefix, package_dir, .. } = program.form else { return None };
        let dir = self.cwd.join(package_dir);
        find_jar_version(&dir, prefix)?;
        Some(examine_unnamed(program, dir, ProgramOrigin::Package))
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

/// Other users may be able to write to a directory on PATH. A program that the user names is not checked.
fn examine_unnamed(program: &ServerProgram, path: PathBuf, origin: ProgramOrigin) -> ServerCandidate {
    let version = match trust::find_foreign_writer(&path) {
        Ok(None) => read_version(program, &path),
        Ok(Some(_)) => Err(Unusable::Foreign),
        Err(_) => Err(Unusable::Absent),
    };
    ServerCandidate { version, path, origin }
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
            let mut prefixes =
                [version_prefix].into_iter().chain(program.fork.as_ref().map(|fork| fork.name));
            prefixes.find_map(|prefix| parse_version_output(&text, prefix)).ok_or(Unusable::Silent)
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
    let version = line.split_whitespace().next()?.trim_start_matches('v').trim_end_matches(',');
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
mod tests;
