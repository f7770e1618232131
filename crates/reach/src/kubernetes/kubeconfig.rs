//! Kubeconfig files, merged as kubectl does it: the first file that has a name or the current context decides. kube's own reader
//! checks no owner, quotes secrets in its errors, and takes an empty value for one that is set.

use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::format::yaml::describe_yaml_error;
use crate::quote::shell_join;
use crate::trust::{self, ConfigError};
use serde::{Deserialize, Deserializer};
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
    cluster: Setting,
    user: Setting,
    namespace: Setting,
}

/// Templates write an empty text for what is not set.
#[derive(Default, Clone)]
pub(super) struct Setting(pub(super) Option<String>);

impl<'de> Deserialize<'de> for Setting {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Setting, D::Error> {
        Ok(Setting(Option::<String>::deserialize(deserializer)?.filter(|text| !text.is_empty())))
    }
}

#[derive(Deserialize, Default, Clone)]
#[serde(default, rename_all = "kebab-case")]
pub(super) struct ClusterEntry {
    pub(super) server: Setting,
    pub(super) certificate_authority: Setting,
    pub(super) certificate_authority_data: Setting,
    pub(super) insecure_skip_tls_verify: Option<bool>,
    pub(super) tls_server_name: Setting,
    pub(super) proxy_url: Setting,
    pub(super) extensions: Value,
}

#[derive(Deserialize, Default, Clone)]
#[serde(default, rename_all = "kebab-case")]
pub(super) struct UserEntry {
    pub(super) client_certificate: Setting,
    pub(super) client_certificate_data: Setting,
    pub(super) client_key: Setting,
    pub(super) client_key_data: Setting,
    pub(super) token: Setting,
    #[serde(rename = "tokenFile")]
    pub(super) token_file: Setting,
    pub(super) username: Setting,
    pub(super) password: Setting,
    pub(super) exec: Value,
    pub(super) auth_provider: Value,
    #[serde(rename = "as")]
    pub(super) as_user: Setting,
    pub(super) as_uid: Setting,
    pub(super) as_groups: Value,
    pub(super) as_user_extra: Value,
}

/// The paths in this context are relative to the working directory.
pub(super) struct ChosenContext {
    pub(super) cluster: ClusterEntry,
    pub(super) user: UserEntry,
    pub(super) namespace: String,
}

/// Without a name, the current context. An error begins with the file or files that it is about.
pub(super) fn read_context(
    paths: &[PathBuf],
    name: Option<&str>,
    sudo_uid: Option<u32>,
) -> Result<ChosenContext, ErrorChain> {
    let read = |path: &PathBuf| read_file(path, sudo_uid).with_context(|| path.display().to_string());
    let files: Vec<Kubeconfig> = paths.iter().map(read).collect::<Result<_, _>>()?;
    let wrong = |why: &str| format_err!("{}: {why}", join_paths(paths));
    let current =
        files.iter().find_map(|file| file.current_context.as_deref().filter(|name| !name.is_empty()));
    let name =
        name.or(current).ok_or_else(|| wrong("it has no current context: choose one with --context"))?;
    let context =
        files.iter().find_map(|file| find_entry(file.contexts.as_deref(), name)).ok_or_else(|| {
            let known =
                files.iter().flat_map(|file| file.contexts.iter().flatten()).map(|named| named.name.as_str());
            wrong(&format!("it has no context `{name}` (it has: {})", known.collect::<Vec<_>>().join(", ")))
        })?;
    let [cluster, user] = [context.cluster, context.user].map(|name| name.0.unwrap_or_default());
    let cluster = files.iter().find_map(|file| find_entry(file.clusters.as_deref(), &cluster));
    let user = files.iter().find_map(|file| find_entry(file.users.as_deref(), &user));
    Ok(ChosenContext {
        cluster: cluster.ok_or_else(|| wrong(&format!("the cluster of the context `{name}` is missing")))?,
        user: user.unwrap_or_default(),
        namespace: context.namespace.0.unwrap_or_else(|| "default".into()),
    })
}

pub(super) fn join_paths(paths: &[PathBuf]) -> String {
    paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join(":")
}

fn find_entry<T: Clone + Default>(list: Option<&[NamedEntry<T>]>, name: &str) -> Option<T> {
    list?.iter().find(|named| named.name == name).map(|named| named.entry.clone().unwrap_or_default())
}

/// A kubeconfig names a server, files that are sent to it, and programs that run: no other user may have written it.
fn read_file(path: &Path, sudo_uid: Option<u32>) -> Result<Kubeconfig, ErrorChain> {
    let text = trust::read_config(path, sudo_uid).map_err(|error| match error {
        ConfigError::Unreadable(error) => error.into(), ConfigError::Foreign(writer) => format_err!(
            "it is not used, because another user could have written it: {writer}. Read the file; if it is yours, run `{} {}`",
            writer.repair_command(),
            shell_join(&[writer.path().display().to_string()])
        ),
    })?;
    let parsed: Option<Kubeconfig> =
        serde_saphyr::from_str(&text).map_err(|error| describe_yaml_error(&error))?;
    let mut config = parsed.unwrap_or_default();
    let beside = |file: &str| path.parent().unwrap_or(Path::new("")).join(file).display().to_string();
    let resolve = |file: &mut Setting| file.0 = file.0.as_deref().map(beside);
    for cluster in config.clusters.iter_mut().flatten().filter_map(|named| named.entry.as_mut()) {
        resolve(&mut cluster.certificate_authority);
    }
    for user in config.users.iter_mut().flatten().filter_map(|named| named.entry.as_mut()) {
        [&mut user.client_certificate, &mut user.client_key, &mut user.token_file]
            .into_iter()
            .for_each(resolve);
        // A bare name is looked up in PATH.
        if let Some(program) = user.exec["command"].as_str().filter(|program| program.contains('/')) {
            user.exec["command"] = beside(program).into();
        }
    }
    Ok(config)
}
