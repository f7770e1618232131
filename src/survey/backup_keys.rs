//! Whether the API servers beside the members still have the keys that encrypt the objects in the newest backup.

use crate::facts::{Backups, EtcdDatabase, Facts, MissingKey, Observed};
use crate::failure::Failure;
use crate::host::{HostSpec, Hosts};
use crate::offline::read_etcd_files;
use crate::repository::is_bucket;
use crate::service::{EncryptionConfig, EncryptionConfigError, ServiceManager, read_encryption_config};
use crate::target::Target;
use crate::transport::{Deadline, block_on};
use futures_util::future::join_all;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

/// The static pod of a member that answers.
struct Node<'a> {
    member: String,
    host: &'a HostSpec,
    manifests: &'a Path,
}

/// Logs in only if the backup has encrypted objects. One without a manifest is read only if `deep` is set.
pub fn add_missing_backup_key(
    target: &Target,
    facts: &mut Facts,
    deep: bool,
    timeout: Duration,
) -> Result<(), Failure> {
    let nodes = list_nodes(target, facts);
    let Some(Observed::Known(backups)) = facts.common.backups.as_mut().filter(|_| !nodes.is_empty()) else {
        return Ok(());
    };
    let keys = match &backups.kubernetes_keys {
        Some(keys) => keys.iter().cloned().collect(),
        None if deep => read_needed_keys(target, backups).unwrap_or_default(),
        None => BTreeSet::new(),
    };
    if keys.is_empty() {
        return Ok(());
    }
    let configs = block_on(read_configs(&nodes, timeout))?;
    let find_missing = |keys: &BTreeSet<String>| {
        nodes.iter().zip(&configs).find_map(|(node, config)| {
            let config = config.as_ref().ok()?.as_ref()?;
            let key = keys.iter().find(|key| !config.has_key_in_any_rule(key))?;
            Some(MissingKey { key: key.clone(), member: node.member.clone() })
        })
    };
    // A manifest also lists the keys of old revisions.
    let missing = find_missing(&keys).and_then(|listed| match read_needed_keys(target, backups) {
        Some(needed) => find_missing(&needed),
        None => Some(listed),
    });
    let unread = configs.iter().find_map(|config| config.as_ref().err());
    backups.missing_key =
        missing.map(Observed::Known).or(unread.map(|error| Observed::unknown(error.to_string())));
    Ok(())
}

fn list_nodes<'a>(target: &'a Target, facts: &Facts) -> Vec<Node<'a>> {
    let nodes = facts.common.reachable_members().filter_map(|member| {
        let member = member.label();
        let declared = target.members.get(&member)?;
        let Some(ServiceManager::StaticPod(manifest)) = &declared.service else { return None };
        Some(Node { member, host: declared.host.as_ref()?, manifests: manifest.0.parent()? })
    });
    nodes.collect()
}

async fn read_configs(
    nodes: &[Node<'_>],
    timeout: Duration,
) -> Vec<Result<Option<EncryptionConfig>, EncryptionConfigError>> {
    let hosts = Hosts::for_one_look(timeout);
    let deadline = Deadline::after(timeout);
    let read = async |node: &Node<'_>| {
        read_encryption_config(hosts.open(node.host)?.as_ref(), node.manifests, deadline).await
    };
    join_all(nodes.iter().map(read)).await
}

/// `None` unless the newest backup is a plain snapshot in a directory.
fn read_needed_keys(target: &Target, backups: &Backups) -> Option<BTreeSet<String>> {
    let dir = target.snapshots.as_deref().filter(|place| !is_bucket(place))?;
    let files = read_etcd_files(&dir.join(&backups.newest.as_ref()?.file), None).ok()?;
    files.database.as_ref().map(list_needed_keys)
}

/// An API server does not read old revisions, which are known only of Secrets.
fn list_needed_keys(database: &EtcdDatabase) -> BTreeSet<String> {
    let resources = database.kubernetes.iter().map(|(name, all)| match &database.current_secrets {
        Some(current) if name == "secrets" => current,
        _ => all,
    });
    resources.flat_map(|storage| storage.encrypted.keys().cloned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::etcd_cluster;
    use crate::facts::BackendKind;
    use crate::target::DeclaredMember;

    #[test]
    fn a_key_of_the_backup_is_looked_for_in_the_configuration_of_the_node() {
        let dir = tempfile::tempdir().expect("a directory");
        let manifest = format!(
            "spec:
  containers:
  - command: [kube-apiserver, --etcd-servers=e, --encryption-provider-config=/enc/keys.yaml]
    volumeMounts: [{{mountPath: /enc, name: enc}}]
  volumes: [{{hostPath: {{path: {}}}, name: enc}}]",
            dir.path().display()
        );
        std::fs::write(dir.path().join("kube-apiserver.yaml"), manifest).expect("a manifest");
        let node = DeclaredMember {
            host: Some(HostSpec::Local),
            service: Some(ServiceManager::static_pod(dir.path().join("etcd.yaml"))),
            ..DeclaredMember::default()
        };
        let members = [("n1".to_owned(), node)].into();
        let target = Target { members, ..Target::new("prod".into(), BackendKind::Etcd, Vec::new()) };
        let find_missing = |key: &str| {
            let mut facts = etcd_cluster(3).0;
            let backups = Backups { kubernetes_keys: Some(vec![key.into()]), ..Backups::default() };
            facts.common.backups = Some(Observed::Known(backups));
            assert!(add_missing_backup_key(&target, &mut facts, false, Duration::from_secs(60)).is_ok());
            facts.common.backups?.known()?.missing_key.clone()
        };
        assert!(find_missing("aescbc:v1:new").is_some_and(|unread| unread.reason().is_some()));
        let config = "resources: [{resources: [secrets], providers: [{aescbc: {keys: [{name: new}]}}]}]";
        std::fs::write(dir.path().join("keys.yaml"), config).expect("a configuration");
        assert_eq!(find_missing("aescbc:v1:new"), None);
        let missing = MissingKey { key: "aescbc:v1:old".into(), member: "n1".into() };
        assert_eq!(find_missing("aescbc:v1:old"), Some(Observed::Known(missing)));
    }
}
