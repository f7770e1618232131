//! Whether the API servers beside the members still have the keys that encrypt the objects in the newest backup.

use crate::drill::kubernetes_keys::{ApiServerKeys, list_needed_keys, list_nodes};
use crate::facts::{Backups, Facts, Observed};
use crate::failure::Failure;
use crate::repository::is_bucket;
use crate::snapshot::OpenedBackup;
use crate::target::Target;
use crate::transport::block_on;
use std::collections::BTreeSet;
use std::time::Duration;

/// Logs in only if the backup has encrypted objects. One without a manifest is read only if `deep` is set.
pub fn add_missing_backup_key(
    target: &Target,
    facts: &mut Facts,
    deep: bool,
    timeout: Duration,
) -> Result<(), Failure> {
    let mut nodes = list_nodes(target);
    nodes.retain(|(name, _)| facts.common.reachable_members().any(|member| member.label() == *name));
    let Some(Observed::Known(backups)) = facts.common.backups.as_mut().filter(|_| !nodes.is_empty()) else {
        return Ok(());
    };
    let keys = match &backups.kubernetes_keys {
        Some(keys) => keys.iter().cloned().collect(),
        None if deep && backups.newest.is_some() => {
            let Some(keys) = read_needed_keys(target, backups) else {
                let why = "it has no manifest, and is in a bucket or cannot be read";
                backups.missing_key = Some(Observed::unknown(why));
                return Ok(());
            };
            keys
        }
        None => BTreeSet::new(),
    };
    if keys.is_empty() {
        return Ok(());
    }
    let present = block_on(ApiServerKeys::read(&nodes, timeout))?;
    backups.missing_key = match present.find_missing(&keys) {
        // A manifest also lists the keys of old revisions.
        Some(Observed::Known(_)) if let Some(needed) = read_needed_keys(target, backups) => {
            present.find_missing(&needed)
        }
        missing => missing,
    };
    Ok(())
}

/// `None` unless the newest backup is in a directory, and can be read.
fn read_needed_keys(target: &Target, backups: &Backups) -> Option<BTreeSet<String>> {
    let dir = target.snapshots.as_deref().filter(|place| !is_bucket(place))?;
    let files = OpenedBackup::open(&dir.join(&backups.newest.as_ref()?.file)).ok()?.read_as_etcd().ok()?;
    files.database.as_ref().map(list_needed_keys)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::etcd_cluster;
    use crate::facts::{BackendKind, Backup, MissingKey};
    use crate::host::HostSpec;
    use crate::service::ServiceManager;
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

        let mut facts = etcd_cluster(3).0;
        let (file, taken_at) = ("unread.db".to_owned(), facts.taken_at);
        let newest = Some(Backup { file, taken_at, bytes: 1, bytes_before: None, fall: None });
        facts.common.backups = Some(Observed::Known(Backups { newest, ..Backups::default() }));
        assert!(add_missing_backup_key(&target, &mut facts, true, Duration::from_secs(60)).is_ok());
        let unread = facts.common.backups.and_then(|backups| backups.known()?.missing_key.clone());
        assert!(unread.is_some_and(|unread| unread.reason().is_some()));
    }
}
