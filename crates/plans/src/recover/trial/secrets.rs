//! Whether the API servers of Kubernetes can decrypt the objects of a backup. One object that they cannot read fails every list of its
//! resource, and an API server that cannot list Secrets does not become ready.

use super::{Trial, TrialFiles, TrialReport};
use crate::advice::Advice;
use crate::facts::{EtcdDatabase, ResourceStorage};
use crate::hazard::{Hazard, HazardName};
use crate::host::{HOST_TIMEOUT, HostSpec, Hosts};
use crate::offline::read_etcd_files;
use crate::service::{
    EncryptionConfig, EncryptionConfigError, MANIFESTS_DIR, ServiceManager, read_encryption_config,
};
use crate::site::Site;
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

const HARM: &str = "the API servers of Kubernetes cannot read the restored objects, and do not become ready";
const POSSIBLE_HARM: &str = "the API servers of Kubernetes may be unable to read the restored objects";

/// What the API server on the host of a member is started with; `None` if that host has none.
type HostConfig<'a> = (&'a str, Result<Option<EncryptionConfig>, EncryptionConfigError>);

/// Whether the API servers have the keys of a backup. Each variant has what was found, as a phrase.
#[derive(Debug)]
pub enum SecretKeys {
    Present(String),
    Missing(String),
    /// A configuration could not be read.
    Unread(String),
    NoApiServer(String),
}

/// The live objects, by resource. An API server does not read old revisions, which are known only of Secrets.
pub fn list_live_objects(database: &EtcdDatabase) -> BTreeMap<String, ResourceStorage> {
    let mut stored = database.kubernetes.clone();
    if let Some((all, current)) = stored.get_mut("secrets").zip(database.current_secrets.as_ref()) {
        all.clone_from(current);
    }
    stored
}

impl Trial<'_> {
    pub(super) async fn check_secrets(&self, files: Option<&TrialFiles>, report: &mut TrialReport) {
        let database = self.situation.etcd.backup.as_ref().and_then(|given| given.copy.database.as_ref());
        let Some(stored) = &database.map(list_live_objects).filter(|all| !all.is_empty()) else { return };
        let hosts = Hosts::new(HOST_TIMEOUT);
        let nodes = self.list_nodes().into_iter();
        let configs: Vec<HostConfig<'_>> = join_all(
            nodes.map(async |(name, (host, service))| (name, read_config(&hosts, host, service).await)),
        )
        .await;
        match find_missing_key(stored, &configs) {
            Some(hazard) => {
                report.secrets = Some(SecretKeys::Missing(hazard.record.evidence.clone()));
                report.defects.push(hazard);
            }
            None => {
                report.secrets = describe_needed_keys(stored, &configs);
                report.hazards.extend(find_unproven_key(stored, &configs, || self.list_present_keys(files)))
            }
        }
    }

    /// The hosts that may have an API server, by member. A recovery leaves out those that are lost, and a drill expects none to be.
    fn list_nodes(&self) -> BTreeMap<&str, (&HostSpec, &ServiceManager)> {
        let declared =
            self.target.members.iter().filter(|_| self.lab.is_some()).filter_map(|(name, member)| {
                let service =
                    member.service.as_ref().filter(|service| matches!(service, ServiceManager::StaticPod(_)));
                Some((name.as_str(), member.host.as_ref().zip(service)?))
            });
        // The volume of a container has no manifests.
        let sites = self.situation.sites.iter();
        let sites = sites.filter(|(_, site)| !site.is_container() && site.running.known().is_some());
        declared
            .chain(sites.map(|(name, site)| (name.as_str(), (&site.spec, &site.service.manager))))
            .collect()
    }

    /// The keys that the data of the members is encrypted with.
    fn list_present_keys(&self, files: Option<&TrialFiles>) -> BTreeSet<String> {
        let present = files.and_then(|files| read_etcd_files(files.present.get()?, None).ok());
        let copies = present.iter().chain(self.situation.sites.values().filter_map(Site::etcd_files));
        let databases = copies.filter_map(|copy| copy.database.as_ref());
        databases.flat_map(|database| database.encryption_keys()).map(str::to_owned).collect()
    }
}

async fn read_config(
    hosts: &Hosts,
    host: &HostSpec,
    service: &ServiceManager,
) -> Result<Option<EncryptionConfig>, EncryptionConfigError> {
    let own = match service {
        ServiceManager::StaticPod(manifest) => manifest.0.parent(),
        _ => None,
    };
    let host = hosts.open(host)?;
    read_encryption_config(
        host.as_ref(),
        own.unwrap_or(Path::new(MANIFESTS_DIR)),
        Deadline::after(HOST_TIMEOUT),
    )
    .await
}

fn advise_to_add(provider: &str) -> Advice {
    Advice::by_hand(format!(
        "Add {provider} to the EncryptionConfiguration of every API server, after its first provider, and try again."
    ))
}

fn find_missing_key(
    stored: &BTreeMap<String, ResourceStorage>,
    configs: &[HostConfig<'_>],
) -> Option<Hazard> {
    let mut read =
        configs.iter().filter_map(|(member, config)| Some((member, config.as_ref().ok()?.as_ref()?)));
    read.find_map(|(member, config)| {
        let (resource, provider) = stored.iter().find_map(|(resource, storage)| {
            let key = storage.encrypted.keys().find(|key| !config.has_key(resource, key));
            let is_plain_refused = storage.plaintext > 0 && !config.reads_plain(resource);
            let provider = key.map(|key| format!("the key {key}"));
            Some((resource, provider.or(is_plain_refused.then(|| "the provider `identity`".to_owned()))?))
        })?;
        let evidence = format!(
            "the {resource} of the backup need {provider}, which the API server on the host of {member} lacks"
        );
        Some(Hazard::new(HazardName::UnreadableSecrets, HARM, evidence, advise_to_add(&provider)))
    })
}

/// Describes the needed keys, provided that no configuration lacks a key.
fn describe_needed_keys(
    stored: &BTreeMap<String, ResourceStorage>,
    configs: &[HostConfig<'_>],
) -> Option<SecretKeys> {
    let keys: BTreeSet<String> =
        stored.values().flat_map(|storage| storage.encrypted.keys().cloned()).collect();
    keys.first()?;
    let names = Vec::from_iter(keys).join(", ");
    Some(match configs.iter().find_map(|(_, config)| config.as_ref().err()) {
        Some(error) => SecretKeys::Unread(error.to_string()),
        None if configs.iter().any(|(_, config)| matches!(config, Ok(Some(_)))) => SecretKeys::Present(names),
        None => SecretKeys::NoApiServer(names),
    })
}

/// Without a configuration to read, a key counts as present if the data of the members uses it.
fn find_unproven_key(
    stored: &BTreeMap<String, ResourceStorage>,
    configs: &[HostConfig<'_>],
    list_present_keys: impl FnOnce() -> BTreeSet<String>,
) -> Option<Hazard> {
    let mut keys = stored.values().flat_map(|storage| storage.encrypted.keys()).peekable();
    keys.peek()?;
    let failure = configs.iter().find_map(|(member, config)| Some((member, config.as_ref().err()?)));
    let why = match failure {
        Some((member, error)) => {
            format!("the EncryptionConfiguration on the host of {member} was not read ({error})")
        }
        None if configs.iter().any(|(_, config)| matches!(config, Ok(Some(_)))) => return None,
        None => "no host of a member has the manifest of an API server".to_owned(),
    };
    let present = list_present_keys();
    let key = keys.find(|key| !present.contains(*key))?;
    let safe_way =
        format!("Make sure that the EncryptionConfiguration of every API server has the key {key}.");
    let evidence = format!("the backup needs the key {key}, and {why}");
    Some(Hazard::new(HazardName::UnreadableSecrets, POSSIBLE_HARM, evidence, Advice::by_hand(safe_way)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn store_secrets(key: Option<&str>) -> BTreeMap<String, ResourceStorage> {
        let encrypted = key.iter().map(|key| (format!("aescbc:v1:{key}"), 1)).collect();
        let plaintext = u64::from(key.is_none());
        [("secrets".to_owned(), ResourceStorage { plaintext, encrypted, ..ResourceStorage::default() })]
            .into()
    }

    fn configure(member: &'static str, key: &str) -> HostConfig<'static> {
        let text = format!(
            "resources: [{{resources: [secrets], providers: [{{aescbc: {{keys: [{{name: {key}}}]}}}}]}}]"
        );
        (member, Ok(Some(EncryptionConfig::parse(&text).expect("valid"))))
    }

    #[test]
    fn a_key_that_one_api_server_lacks_is_a_hazard() {
        let configs = [configure("cp1", "old"), configure("cp2", "new")];
        let hazard = find_missing_key(&store_secrets(Some("old")), &configs).expect("a hazard");
        assert_eq!(
            hazard.record.evidence,
            "the secrets of the backup need the key aescbc:v1:old, which the API server on the host of cp2 lacks"
        );
        assert!(
            find_missing_key(&store_secrets(None), &configs)
                .is_some_and(|one| one.record.evidence.contains("identity"))
        );
        assert_eq!(find_missing_key(&store_secrets(Some("old")), &configs[..1]), None);
    }

    #[test]
    fn the_key_of_an_old_revision_is_not_needed() {
        let current_secrets = store_secrets(Some("new")).remove("secrets");
        let database =
            EtcdDatabase { kubernetes: store_secrets(Some("old")), current_secrets, ..Default::default() };
        assert_eq!(find_missing_key(&list_live_objects(&database), &[configure("cp1", "new")]), None);
    }

    #[test]
    fn an_unread_configuration_is_a_hazard_unless_the_present_data_has_the_key() {
        let unread = || ("cp1", Err(EncryptionConfigError::Hidden("/enc.yaml".into())));
        let is_hazard = |key, configs: &[HostConfig<'_>], present: &str| {
            find_unproven_key(&store_secrets(key), configs, || [format!("aescbc:v1:{present}")].into())
                .is_some()
        };
        assert!(is_hazard(Some("old"), &[unread(), configure("cp2", "old")], "new"));
        assert!(is_hazard(Some("old"), &[("n1", Ok(None))], "new"));
        assert!(!is_hazard(Some("old"), &[("n1", Ok(None))], "old"));
        assert!(!is_hazard(Some("old"), &[configure("cp1", "old"), ("n2", Ok(None))], "new"));
        assert!(!is_hazard(None, &[unread()], "new"));
    }
}
