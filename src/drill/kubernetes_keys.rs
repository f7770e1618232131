//! Whether the API servers beside the members have the keys that encrypt the objects of a backup. For `check`.

use crate::facts::{EtcdDatabase, MissingKey, Observed};
use crate::host::Hosts;
use crate::recover::trial::list_live_objects;
use crate::service::{EncryptionConfig, EncryptionConfigError, ServiceManager, read_encryption_config};
use crate::target::{DeclaredMember, Target};
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::BTreeSet;
use std::time::Duration;

/// By the name of a member: what the API server on its host is started with, or `None` if that host has no API server.
pub struct ApiServerKeys(Vec<(String, Result<Option<EncryptionConfig>, EncryptionConfigError>)>);

/// The members that are static pods, and so may have an API server beside them.
pub fn list_nodes(target: &Target) -> Vec<(String, DeclaredMember)> {
    let is_node = |member: &DeclaredMember| {
        member.host.is_some() && matches!(member.service, Some(ServiceManager::StaticPod(_)))
    };
    target.members.clone().into_iter().filter(|(_, member)| is_node(member)).collect()
}

pub fn list_needed_keys(database: &EtcdDatabase) -> BTreeSet<String> {
    list_live_objects(database).into_values().flat_map(|storage| storage.encrypted.into_keys()).collect()
}

impl ApiServerKeys {
    pub async fn read(nodes: &[(String, DeclaredMember)], timeout: Duration) -> ApiServerKeys {
        let hosts = Hosts::for_one_look(timeout);
        let deadline = Deadline::after(timeout);
        let read_config = async |member: &DeclaredMember| match (&member.host, &member.service) {
            (Some(host), Some(ServiceManager::StaticPod(manifest)))
                if let Some(dir) = manifest.0.parent() =>
            {
                read_encryption_config(hosts.open(host)?.as_ref(), dir, deadline).await
            }
            _ => Ok(None),
        };
        let reads = nodes.iter().map(async |(name, member)| (name.clone(), read_config(member).await));
        ApiServerKeys(join_all(reads).await)
    }

    /// `None` if every configuration was read, and has all these keys.
    pub fn find_missing(&self, keys: &BTreeSet<String>) -> Option<Observed<MissingKey>> {
        let missing = self.0.iter().find_map(|(member, config)| {
            let config = config.as_ref().ok()?.as_ref()?;
            let key = keys.iter().find(|key| !config.has_key_in_any_rule(key))?;
            Some(MissingKey { key: key.clone(), member: member.clone() })
        });
        let unread = self.0.iter().find_map(|(_, config)| config.as_ref().err());
        missing.map(Observed::Known).or(unread.map(|error| Observed::unknown(error.to_string())))
    }
}
