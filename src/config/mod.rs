//! The config file: read, checked and explained. Every error names the file, the line, the key, and what to write.

mod backups;
mod cluster;
mod containers;
pub mod endpoints;
mod gate;
mod member;
mod shard;
pub mod values;
mod validate;
mod raw;
mod retired;
pub mod update;
mod waiver;

use crate::checks;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::finding::Waiver;
use crate::hazard::HazardName;
use crate::nearest::closest_match;
use crate::policy::Policy;
use crate::quote::shell_join;
use crate::snapshot::RetentionRule;
use crate::stored::StoredFormat;
use crate::target::{DeclaredMember, LockScope, TlsFiles};
use crate::trust::{self, ConfigError, ForeignWriter};
pub use backups::{KEEP_EXAMPLE, MAX_KEEP_DAYS};
pub use containers::ContainerPlace;
pub use gate::{ClusterGate, parse_bytes};
use raw::RawConfig;
pub use retired::RetiredMember;
pub use shard::{Shard, hash_name};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The highest `format` that a file may state. It stays the same when a key is added.
const CONFIG_FORMAT: StoredFormat = StoredFormat::with_number("the config file", 11);

/// How to log in to ZooKeeper with SASL.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SaslSettings {
    pub jaas_file: Option<PathBuf>,
    pub keytab: Option<PathBuf>,
    pub uses_ticket_cache: bool,
    pub server_principal: Option<String>,
}

impl SaslSettings {
    pub fn has_login(&self) -> bool {
        self.jaas_file.is_some() || self.keytab.is_some() || self.uses_ticket_cache
    }
}

/// A checked config file.
#[derive(Debug, Default)]
pub struct Config {
    /// Path; `None` without a config file.
    pub path: Option<PathBuf>,
    /// Clusters in the order of their names.
    pub clusters: BTreeMap<String, ClusterConfig>,
    pub policy: Policy,
    pub waivers: Vec<Waiver>,
}

impl Config {
    /// The thresholds for the cluster with this name; those of `[policy]` if the file does not have it.
    pub fn find_policy(&self, cluster: &str) -> &Policy {
        self.clusters.get(cluster).and_then(|cluster| cluster.gate.policy.as_ref()).unwrap_or(&self.policy)
    }
}

/// One cluster of the file.
#[derive(Debug)]
pub struct ClusterConfig {
    /// Line of the file that declares it, from 1.
    pub line: usize,
    pub backend: BackendKind,
    pub endpoints: Vec<String>,
    /// Set if its endpoint is the URL of a StatefulSet or of containers.
    pub containers: Option<ContainerPlace>,
    /// TLS files, absolute or relative to the current directory.
    pub tls: TlsFiles,
    pub user: Option<String>,
    pub password_file: Option<PathBuf>,
    pub token_file: Option<PathBuf>,
    pub sasl: SaslSettings,
    pub lock_scope: LockScope,
    /// Locations of keys for files and credentials, such as `tls.ca` → `quorate.toml:4: clusters.prod.tls.ca`.
    pub places: BTreeMap<&'static str, String>,
    /// Where Kubernetes keeps its objects, `/…/`, where that is not the usual place.
    pub kubernetes_prefix: Option<String>,
    /// Where its snapshots are kept.
    pub snapshots: Option<PathBuf>,
    /// Public keys of age, or files with some.
    pub encrypt_to: Vec<String>,
    /// `None` keeps every backup.
    pub keep: Option<RetentionRule>,
    /// Hazards that are accepted for every backup.
    pub accept: Vec<HazardName>,
    pub baseline: Option<PathBuf>,
    pub members: BTreeMap<String, DeclaredMember>,
    /// The entries of `members` that have `retired`.
    pub retired: BTreeMap<String, RetiredMember>,
    /// The retired endpoints, by the run that removed them from `endpoints`.
    pub retired_endpoints: BTreeMap<String, Vec<String>>,
    pub gate: ClusterGate,
}

/// The file's JSON schema; the keys of `[policy]` are the thresholds of the catalogue.
pub fn config_schema() -> schemars::Schema {
    let mut schema = schemars::schema_for!(RawConfig);
    schema.insert("title".into(), "quorate.toml".into());
    let keys = checks::all_thresholds().into_iter().map(|threshold| {
        (
            threshold.key.to_owned(),
            serde_json::json!({ "type": ["string", "number"], "description": threshold.source }),
        )
    });
    let policy = serde_json::json!({
        "type": "object",
        "description": "Thresholds for all clusters",
        "properties": keys.collect::<serde_json::Map<_, _>>(),
        "additionalProperties": false,
    });
    if let Some(properties) = schema.get_mut("properties").and_then(|p| p.as_object_mut()) {
        properties.insert("policy".into(), policy);
    }
    schema
}

/// Reads and checks a file that no other user can have written.
pub fn read_config(path: &Path, sudo_uid: Option<u32>) -> Result<Config, Failure> {
    let text = trust::read_config(path, sudo_uid).map_err(|error| match error {
        ConfigError::Unreadable(error) => {
            Failure::usage(format!("cannot read the config file {}: {error}", path.display()))
                .hint("check the path given by --config or QUORATE_CONFIG")
        }
        ConfigError::Foreign(writer) => foreign_writer_failure(path, &writer),
    })?;
    parse_config(&text, path)
}

/// A config file names commands that quorate runs, and files that it sends to servers.
fn foreign_writer_failure(path: &Path, writer: &ForeignWriter) -> Failure {
    let repair =
        format!("{} {}", writer.repair_command(), shell_join(&[writer.path().display().to_string()]));
    Failure::usage(format!(
        "the config file {} is not used, because another user could have written it: {writer}",
        path.display()
    ))
    .hint(format!("read the file; if it is yours, run `{repair}`"))
    .hint("or run quorate in another directory, or give a file that only you can change with --config")
}

/// Checks the text of a config file at `path`. The date has no part in it: a file that is valid stays valid.
pub fn parse_config(text: &str, path: &Path) -> Result<Config, Failure> {
    let at = ConfigSource { text, path, line_ends: text.match_indices('\n').map(|(at, _)| at).collect() };
    CONFIG_FORMAT
        .check_header(&toml::from_str(text).unwrap_or_default())
        .map_err(|newer| Failure::usage(format!("{}: {newer}", path.display())))?;
    let raw: RawConfig = toml::from_str(text).map_err(|error| at.syntax_failure(&error))?;
    let policy = at.parse_policy(&raw.policy, Policy::default())?;
    let mut config = Config { path: Some(path.to_owned()), policy, ..Config::default() };
    for (name, cluster) in raw.clusters {
        let gate = at.parse_gate(name.get_ref(), &cluster, &config.policy)?;
        let checked = at.parse_cluster(name.get_ref(), at.line_number(&name.span()), cluster, gate)?;
        config.clusters.insert(name.into_inner(), checked);
    }
    for waiver in raw.waivers {
        config.waivers.push(at.parse_waiver(waiver, &config.clusters)?);
    }
    Ok(config)
}

/// The file being read, to say where something is wrong.
struct ConfigSource<'a> {
    text: &'a str,
    path: &'a Path,
    /// Offsets in `text`, ascending.
    line_ends: Vec<usize>,
}

impl ConfigSource<'_> {
    fn line_number(&self, span: &Range<usize>) -> usize {
        self.line_ends.partition_point(|end| *end < span.start) + 1
    }

    fn format_location(&self, span: Range<usize>) -> String {
        format!("{}:{}", self.path.display(), self.line_number(&span))
    }

    fn failure_at(&self, span: Range<usize>, message: impl std::fmt::Display) -> Failure {
        Failure::usage(format!("{}: {message}", self.format_location(span)))
    }

    fn syntax_failure(&self, error: &toml::de::Error) -> Failure {
        let place =
            error.span().map_or_else(|| self.path.display().to_string(), |span| self.format_location(span));
        let message = validate::remove_quoted_value(error.message()).replace("unknown field", "unknown key");
        let message = match error.span() {
            Some(span) => validate::add_key_to_message(message, self.text, span),
            None => message,
        };
        let failure = Failure::usage(format!("{place}: {message}"));
        if let Some((key, value)) =
            error.span().and_then(|span| validate::find_misspelled_switch(self.text, span))
        {
            return Failure::usage(format!("{place}: {key} must be true or false"))
                .hint(format!("write {key} = {value}"));
        }
        if let Some(shape) = validate::expected_shape(&message) {
            return failure.hint(format!("write {shape}"));
        }
        match suggest_key(&message) {
            Some(key) => failure.hint(format!("write `{key}` instead")),
            None => failure.hint("see `quorate schema config` for every key"),
        }
    }

    /// Paths in the file are relative to the file.
    fn resolve_path(&self, path: &Path) -> PathBuf {
        let path = &crate::input::expand_home(path);
        self.path.parent().map_or_else(|| path.to_owned(), |dir| dir.join(path))
    }
}

/// The expected key nearest to the unknown one in a serde message: "unknown key `x`, expected one of `a`, `b`".
fn suggest_key(message: &str) -> Option<String> {
    let mut quoted = message.split('`').skip(1).step_by(2);
    let unknown = quoted.next()?;
    let expected: Vec<&str> = quoted.collect();
    closest_match(unknown, expected.into_iter()).map(str::to_owned)
}

#[cfg(test)]
mod tests;
