//! The EncryptionConfiguration of the API server on a host. Only the names of its keys are kept.
//!
//! Format: kubernetes staging/src/k8s.io/apiserver/pkg/apis/apiserver/v1/types_encryption.go.

use super::MANIFEST_LIMIT;
use super::api_server::MANIFEST_NAME;
use crate::deadline::Deadline;
use crate::host::launch::manifest::parse_manifest;
use crate::host::{Host, HostError};
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::path::{Path, PathBuf};

/// Where kubeadm puts the manifests of a control plane.
pub const MANIFESTS_DIR: &str = "/etc/kubernetes/manifests";

/// An API server without such a file has no rules.
#[derive(Debug, Default, Deserialize)]
pub struct EncryptionConfig {
    resources: Vec<Rule>,
}

#[derive(Debug, Deserialize)]
struct Rule {
    resources: Vec<String>,
    providers: Vec<Provider>,
}

#[derive(Debug, Deserialize)]
struct Provider {
    identity: Option<IgnoredAny>,
    aescbc: Option<Keys>,
    aesgcm: Option<Keys>,
    secretbox: Option<Keys>,
    kms: Option<Kms>,
}

#[derive(Debug, Deserialize)]
struct Keys {
    keys: Vec<Key>,
}

#[derive(Debug, Deserialize)]
struct Key {
    name: String,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Kms {
    api_version: Option<String>,
    name: String,
}

/// No variant has text of the file: a parser's message can quote a key.
#[derive(Debug, thiserror::Error)]
pub enum EncryptionConfigError {
    #[error(transparent)]
    Host(#[from] HostError),
    #[error("{0} is not valid")]
    Invalid(PathBuf),
    #[error("{0} is only in the container of the API server")]
    Hidden(PathBuf),
}

impl Provider {
    /// The key names as they appear in stored values, such as `aescbc:v1:key1`.
    fn list_key_names(&self) -> impl Iterator<Item = String> {
        let local = [("aescbc", &self.aescbc), ("aesgcm", &self.aesgcm), ("secretbox", &self.secretbox)];
        let local = local.into_iter().flat_map(|(kind, keys)| {
            keys.iter().flat_map(|keys| &keys.keys).map(move |key| format!("{kind}:v1:{}", key.name))
        });
        let name_plugin =
            |kms: &Kms| format!("kms:{}:{}", kms.api_version.as_deref().unwrap_or("v1"), kms.name);
        local.chain(self.kms.iter().map(name_plugin))
    }
}

impl EncryptionConfig {
    pub fn parse(text: &str) -> Option<EncryptionConfig> {
        serde_saphyr::from_str(text).ok()
    }

    /// The first rule that names a resource decides. `resource` is as in its keys, such as `secrets` or `example.com/widgets`.
    fn find_rule(&self, resource: &str) -> Option<&Rule> {
        let (group, plural) =
            resource.split_once('/').filter(|(group, _)| group.contains('.')).unwrap_or(("", resource));
        let plural = plural.split('/').next().unwrap_or(plural);
        self.resources.iter().find(|rule| {
            rule.resources.iter().any(|entry| match entry.split_once('.').unwrap_or((entry, "")) {
                ("*", of) => of == "*" || of == group,
                // The keys of built-in resources lack their group.
                (name, of) => name == plural && (group.is_empty() || of == group),
            })
        })
    }

    /// Without a rule that is known to apply, a key of any rule counts.
    pub fn has_key(&self, resource: &str, key: &str) -> bool {
        let rules = self.find_rule(resource).map_or(self.resources.as_slice(), std::slice::from_ref);
        rules
            .iter()
            .flat_map(|rule| &rule.providers)
            .flat_map(Provider::list_key_names)
            .any(|name| name == key)
    }

    /// Checks a key whose resource is not known.
    pub fn has_key_in_any_rule(&self, key: &str) -> bool {
        let providers = self.resources.iter().flat_map(|rule| &rule.providers);
        providers.flat_map(Provider::list_key_names).any(|name| name == key)
    }

    pub fn reads_plain(&self, resource: &str) -> bool {
        self.find_rule(resource).is_none_or(|rule| rule.providers.iter().any(|one| one.identity.is_some()))
    }
}

/// `None` if `manifests` has no API server.
pub async fn read_encryption_config(
    host: &dyn Host,
    manifests: &Path,
    deadline: Deadline,
) -> Result<Option<EncryptionConfig>, EncryptionConfigError> {
    let manifest = manifests.join(MANIFEST_NAME);
    let text = match host.read_file(&manifest, MANIFEST_LIMIT, deadline).await {
        Err(HostError::NotFound(_)) => return Ok(None),
        read => read?,
    };
    let containers = parse_manifest(&String::from_utf8_lossy(&text)).unwrap_or_default();
    let server = containers.iter().find(|one| one.command.flag("etcd-servers").is_some());
    let server = server.ok_or(EncryptionConfigError::Invalid(manifest))?;
    let Some(file) = server.command.flag("encryption-provider-config").map(Path::new) else {
        return Ok(Some(EncryptionConfig::default()));
    };
    let file = server.paths.to_host(file).ok_or_else(|| EncryptionConfigError::Hidden(file.to_owned()))?;
    let text = host.read_file(&file, MANIFEST_LIMIT, deadline).await?;
    EncryptionConfig::parse(&String::from_utf8_lossy(&text))
        .map(Some)
        .ok_or(EncryptionConfigError::Invalid(file))
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONFIG: &str = "
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets, widgets.example.com]
    providers:
      - aescbc: {keys: [{name: key2, secret: c2VjcmV0}]}
      - kms: {apiVersion: v2, name: vault, endpoint: 'unix:///kms'}
  - resources: ['*.*']
    providers:
      - secretbox: {keys: [{name: all, secret: c2VjcmV0}]}
      - identity: {}
";

    #[test]
    fn the_first_rule_of_a_resource_decides() {
        let config = EncryptionConfig::parse(CONFIG).expect("valid");
        for (resource, key, is_there) in [
            ("secrets", "aescbc:v1:key2", true),
            ("secrets", "aescbc:v1:key1", false),
            ("secrets", "kms:v2:vault", true),
            ("secrets", "secretbox:v1:all", false),
            ("example.com/widgets", "aescbc:v1:key2", true),
            ("other.org/widgets", "aescbc:v1:key2", false),
            ("services/specs", "secretbox:v1:all", true),
        ] {
            assert_eq!(config.has_key(resource, key), is_there, "{resource} {key}");
        }
        assert!(!config.reads_plain("secrets") && config.reads_plain("configmaps"));
        assert!(EncryptionConfig::default().reads_plain("secrets"));
    }
}
