//! Where the files of a running ZooKeeper server are read: on its host, or in its container.

use super::error::SaveError;
use super::server_files::ServerFiles;
use crate::backend::zookeeper::RunningConfig;
use crate::backend::zookeeper::parse::{SERVER_CLASSES, parse_settings};
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::format::java::properties::decode_properties;
use crate::host::{Host, HostError, HostOperation, Process};
use crate::target::Platform;
use crate::transport::Deadline;
use crate::trust;
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[derive(Debug, Clone)]
pub struct ServerConfig {
    pub(super) path: PathBuf,
    pub(super) settings: BTreeMap<String, String>,
}

/// These methods behave like those of [`Host`] with the same names.
#[async_trait(?Send)]
pub trait ServerDisk {
    async fn list_dir(&self, path: &Path, deadline: Deadline) -> Result<Vec<OsString>, HostError>;

    /// `None` if nothing exists at the path.
    async fn find_size(&self, path: &Path, deadline: Deadline) -> Result<Option<u64>, HostError>;

    async fn fetch_file(&self, path: &Path, into: &File, deadline: Deadline) -> Result<(), HostError>;

    /// The `zoo.cfg` of the server that has these files.
    async fn find_config(
        &self,
        files: &ServerFiles,
        deadline: Deadline,
    ) -> Result<Option<ServerConfig>, SaveError>;
}

pub struct HostDisk<'a>(pub &'a dyn Host);

#[async_trait(?Send)]
impl ServerDisk for HostDisk<'_> {
    async fn list_dir(&self, path: &Path, deadline: Deadline) -> Result<Vec<OsString>, HostError> {
        self.0.list_dir(path, deadline).await
    }

    async fn find_size(&self, path: &Path, deadline: Deadline) -> Result<Option<u64>, HostError> {
        Ok(self.0.stat(path, deadline).await?.map(|about| about.size))
    }

    async fn fetch_file(&self, path: &Path, into: &File, deadline: Deadline) -> Result<(), HostError> {
        self.0.fetch_file(path, into, deadline).await
    }

    /// Only root and the owner of the directory are believed.
    async fn find_config(
        &self,
        files: &ServerFiles,
        deadline: Deadline,
    ) -> Result<Option<ServerConfig>, SaveError> {
        let about = self.0.stat(&files.data_dir, deadline).await.map_err(SaveError::Host)?;
        let Some(about) = about else {
            return Err(SaveError::Incomplete(format_err!("{} does not exist", files.data_dir.display())));
        };
        if self.0.volumes().is_some() {
            return Ok(None);
        }
        let processes = self.0.list_processes(&[], deadline).await.map_err(SaveError::Host)?;
        for process in processes.iter().filter(|process| [0, about.uid].contains(&process.uid)) {
            let Some(path) = config_path(process) else { continue };
            let Ok(text) = self.0.read_file(&path, trust::SETTINGS_LIMIT, deadline).await else { continue };
            let settings = parse_settings(&decode_properties(&text));
            let Some(own) = settings.get("dataDir").map(PathBuf::from) else { continue };
            if own == files.data_dir || self.is_link_to(&own, &files.data_dir, deadline).await {
                return Ok(Some(ServerConfig { path, settings }));
            }
        }
        Ok(None)
    }
}

impl HostDisk<'_> {
    async fn is_link_to(&self, one: &Path, other: &Path, deadline: Deadline) -> bool {
        let real = (self.0.real_path(one, deadline).await, self.0.real_path(other, deadline).await);
        matches!(real, (Ok(one), Ok(other)) if one == other)
    }
}

fn config_path(process: &Process) -> Option<PathBuf> {
    let class = process.argv.iter().position(|word| SERVER_CLASSES.iter().any(|class| word == class))?;
    let path = PathBuf::from(process.argv.get(class + 1)?);
    if path.is_absolute() { Some(path) } else { Some(process.cwd.as_ref()?.join(path)) }
}

/// The exit code of the scripts below for a path that does not exist. They run with BusyBox too.
const MISSING: i32 = 66;

const LIST: &str = r#"[ -e "$1" ] || exit 66; exec ls -1A -- "$1""#;
const SIZE: &str = r#"[ -e "$1" ] || exit 66; exec stat -L -c %s -- "$1""#;
const FETCH: &str = r#"[ -e "$1" ] || exit 66; exec cat -- "$1""#;

pub struct ContainerDisk {
    platform: Arc<dyn Platform>,
    container: String,
    config: ServerConfig,
}

impl ContainerDisk {
    /// The directories are those that the running server was given. The error says why they are not known.
    pub async fn open(
        platform: Arc<dyn Platform>,
        container: &str,
        deadline: Deadline,
    ) -> Result<(ContainerDisk, ServerFiles), ErrorChain> {
        let RunningConfig { cwd, path, text } =
            RunningConfig::read(platform.as_ref(), container, deadline).await?;
        let settings = parse_settings(&text);
        let find_dir = |key: &str| settings.get(key).map(|dir| cwd.join(dir));
        let data_dir = find_dir("dataDir")
            .with_context(|| format!("in {container}: {} names no dataDir", path.display()))?;
        let files = ServerFiles { data_dir, log_dir: find_dir("dataLogDir") };
        Ok((
            ContainerDisk {
                platform,
                container: container.to_owned(),
                config: ServerConfig { path, settings },
            },
            files,
        ))
    }

    async fn run_script(
        &self,
        script: &str,
        path: &Path,
        into: Option<&File>,
        deadline: Deadline,
    ) -> Result<String, HostError> {
        let operation = HostOperation::on_path(&self.container, "read", path);
        let argv = ["sh", "-c", script, "sh", &path.to_string_lossy()];
        match self.platform.run_read_only(&self.container, &argv, into, deadline).await {
            Ok(output) if output.code == 0 && !output.truncated => {
                Ok(String::from_utf8_lossy(&output.stdout).into_owned())
            }
            Ok(output) if output.code == MISSING => Err(HostError::NotFound(operation)),
            Ok(output) => {
                Err(operation.refused_error(format!("exit code {}: {}", output.code, output.messages())))
            }
            Err(why) => Err(operation.refused_error(why)),
        }
    }
}

#[async_trait(?Send)]
impl ServerDisk for ContainerDisk {
    async fn list_dir(&self, path: &Path, deadline: Deadline) -> Result<Vec<OsString>, HostError> {
        Ok(self.run_script(LIST, path, None, deadline).await?.lines().map(Into::into).collect())
    }

    async fn find_size(&self, path: &Path, deadline: Deadline) -> Result<Option<u64>, HostError> {
        match self.run_script(SIZE, path, None, deadline).await {
            Err(HostError::NotFound(_)) => Ok(None),
            printed => Ok(Some(printed?.trim().parse().unwrap_or_default())),
        }
    }

    async fn fetch_file(&self, path: &Path, into: &File, deadline: Deadline) -> Result<(), HostError> {
        self.run_script(FETCH, path, Some(into), deadline).await.map(drop)
    }

    async fn find_config(&self, _: &ServerFiles, _: Deadline) -> Result<Option<ServerConfig>, SaveError> {
        Ok(Some(self.config.clone()))
    }
}
