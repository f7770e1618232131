//! Kubeconfig files, merged as kubectl does it: the first file that has a name or the current context decides.

use crate::format::yaml::describe_yaml_error;
use crate::quote::shell_join;
use crate::trust::{self, ConfigError};
use serde::Deserialize;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// kubectl writes `null` for an empty list.
#[derive(Deserialize, Default)]
#[serde(rename_all = "kebab-case")]
struct Kubeconfig {
    current_context: Option<String>,
    contexts: Option<Vec<NamedEntry<ContextEntry>>>,
    clusters: Option<Vec<NamedEntry<ClusterEntry>>>,
    users: Option<Vec<NamedEntry<UserEntry>>>,
}

#[derive(Deserialize)]
struct NamedEntry<T> {
    name: String,
    #[serde(alias = "context", alias = "cluster", alias = "user")]
    entry: Option<T>,
}

#[derive(Deserialize, Default, Clone)]
#[serde(default)]
struct ContextEntry {
    cluster: String,
    user: String,
    namespace: Option<String>,
}

#[derive(Deserialize, Default, Clone)]
#[serde(default, rename_all = "kebab-case")]
pub(super) struct ClusterEntry {
    pub(super) server: String,
    pub(super) certificate_authority: Option<PathBuf>,
    pub(super) certificate_authority_data: Option<String>,
    pub(super) insecure_skip_tls_verify: bool,
    pub(super) tls_server_name: Option<String>,
}

#[derive(Deserialize, Default, Clone)]
#[serde(rename_all = "kebab-case")]
pub(super) struct UserEntry {
    pub(super) client_certificate: Option<PathBuf>,
    pub(super) client_certificate_data: Option<String>,
    pub(super) client_key: Option<PathBuf>,
    pub(super) client_key_data: Option<String>,
    pub(super) token: Option<String>,
    #[serde(rename = "tokenFile")]
    pub(super) token_file: Option<PathBuf>,
    pub(super) exec: Option<Value>,
    pub(super) auth_provider: Option<Value>,
    #[serde(rename = "as")]
    pub(super) impersonated: Option<String>,
}

/// Its paths are relative to the working directory.
pub(super) struct CurrentContext {
    pub(super) cluster: ClusterEntry,
    pub(super) user: UserEntry,
    pub(super) namespace: String,
}

/// An error begins with the file or files that it is about.
pub(super) fn read_current_context(
    paths: &[PathBuf],
    sudo_uid: Option<u32>,
) -> Result<CurrentContext, String> {
    let read = |path: &PathBuf| read_file(path, sudo_uid).map_err(|why| format!("{}: {why}", path.display()));
    let files: Vec<Kubeconfig> = paths.iter().map(read).collect::<Result<_, _>>()?;
    let wrong = |why: &str| format!("{}: {why}", join_paths(paths));
    let current = files.iter().find_map(|file| file.current_context.as_ref().filter(|name| !name.is_empty()));
    let context =
        current.and_then(|name| files.iter().find_map(|file| find_entry(file.contexts.as_deref(), name)));
    let context = context.ok_or_else(|| wrong("it has no current context"))?;
    let cluster = files.iter().find_map(|file| find_entry(file.clusters.as_deref(), &context.cluster));
    let user = files.iter().find_map(|file| find_entry(file.users.as_deref(), &context.user));
    Ok(CurrentContext {
        cluster: cluster.ok_or_else(|| wrong("the cluster of the current context is missing"))?,
        user: user.unwrap_or_default(),
        namespace: context.namespace.filter(|name| !name.is_empty()).unwrap_or_else(|| "default".into()),
    })
}

pub(super) fn join_paths(paths: &[PathBuf]) -> String {
    paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join(":")
}

fn find_entry<T: Clone + Default>(list: Option<&[NamedEntry<T>]>, name: &str) -> Option<T> {
    list?.iter().find(|named| named.name == name).map(|named| named.entry.clone().unwrap_or_default())
}

/// A kubeconfig names a server, and files that are sent to it: no other user may have written it.
fn read_file(path: &Path, sudo_uid: Option<u32>) -> Result<Kubeconfig, String> {
    let text = trust::read_config(path, sudo_uid).map_err(|error| match error {
        ConfigError::Unreadable(error) => error.to_string(),
        ConfigError::Foreign(writer) => format!(
            "it is not used, because another user could have written it: {writer}. Read the file; if it is yours, run `{} {}`",
            writer.repair_command(),
            shell_join(&[writer.path().display().to_string()])
        ),
    })?;
    let parsed: Option<Kubeconfig> =
        serde_saphyr::from_str(&text).map_err(|error| describe_yaml_error(&error))?;
    let mut config = parsed.unwrap_or_default();
    let clusters = config.clusters.iter_mut().flatten().filter_map(|named| named.entry.as_mut());
    let users = config.users.iter_mut().flatten().filter_map(|named| named.entry.as_mut());
    let user_files =
        users.flat_map(|user| [&mut user.client_certificate, &mut user.client_key, &mut user.token_file]);
    for file in clusters.map(|cluster| &mut cluster.certificate_authority).chain(user_files).flatten() {
        *file = path.parent().unwrap_or(Path::new("")).join(&*file);
    }
    Ok(config)
}
