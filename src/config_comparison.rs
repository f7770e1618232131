//! The config file compared with its cluster and with the machines of the members.

use crate::facts::{Facts, Member, Role};
use crate::failure::Failure;
use crate::host::HostSpec;
use crate::render::toml_text::draw_service;
use crate::service::ServiceManager;
use crate::site::member_servers::{MachineAnswer, inspect_machines};
use crate::target::{DeclaredMember, Target};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// One setting of the file, compared with what is found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ComparedSetting {
    /// Its key in the config file.
    pub key: String,
    pub result: ComparisonResult,
    /// What the file says; `null` if it says nothing.
    pub declared: Option<String>,
    /// What is there, or why it could not be looked at.
    pub found: Option<String>,
}

/// Whether a setting is true.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ComparisonResult {
    Same,
    Unknown,
    Differs,
}

/// Reads the machines of the declared members.
pub fn compare_cluster(target: &Target, facts: &Facts) -> Result<Vec<ComparedSetting>, Failure> {
    if let Some(containers) = &target.containers {
        let answering = facts.common.answering_servers().count();
        return Ok(vec![ComparedSetting {
            key: format!("clusters.{}.endpoints", target.name),
            result: if answering > 0 { ComparisonResult::Same } else { ComparisonResult::Unknown },
            declared: Some(containers.url.clone()),
            found: Some(format!("{answering} of {} servers answer", target.endpoints.len())),
        }]);
    }
    let hosts: BTreeMap<String, HostSpec> = target
        .members
        .iter()
        .filter_map(|(name, member)| Some((name.clone(), member.host.clone()?)))
        .collect();
    let machines = inspect_machines(target, &hosts)?;
    let mut compared = compare_members(target, facts);
    for (name, declared) in &target.members {
        if let Some(found) = machines.get(name) {
            compared.extend(compare_machine(
                &format!("clusters.{}.members.{name}", target.name),
                declared,
                found,
            ));
        }
    }
    Ok(compared)
}

/// The members of the file and those of the cluster.
fn compare_members(target: &Target, facts: &Facts) -> Vec<ComparedSetting> {
    let members = &facts.common.members;
    let key = |name: &str| format!("clusters.{}.members.{name}", target.name);
    let has_list = facts.common.unconfirmed_membership_reason().is_none();
    let mut compared = Vec::new();
    for (name, declared) in &target.members {
        let is_declared = |member: &&Member| {
            member.name == *name || declared.endpoint.is_some() && member.endpoint == declared.endpoint
        };
        let found = members.iter().find(is_declared).filter(|member| member.role != Role::Unlisted);
        let (result, found) = match found {
            _ if !has_list => (ComparisonResult::Unknown, "no member reports the member list".to_owned()),
            Some(member) => (ComparisonResult::Same, member.id.clone()),
            None => (ComparisonResult::Differs, "not a member of the cluster".to_owned()),
        };
        let declared = declared.endpoint.clone();
        compared.push(ComparedSetting { key: key(name), result, declared, found: Some(found) });
    }
    let is_missing = |member: &&Member| {
        !target.members.iter().any(|(name, declared)| {
            member.name == *name || declared.endpoint.is_some() && member.endpoint == declared.endpoint
        })
    };
    for member in members.iter().filter(|_| has_list && !target.members.is_empty()).filter(is_missing) {
        compared.push(ComparedSetting {
            key: key(&member.label()),
            result: ComparisonResult::Differs,
            declared: None,
            found: Some("a member of the cluster".to_owned()),
        });
    }
    compared
}

/// What the file says of a member's machine, and what is there.
fn compare_machine(key: &str, declared: &DeclaredMember, found: &MachineAnswer) -> Vec<ComparedSetting> {
    let server = match found {
        Ok(server) => &server.member,
        Err(why) => {
            return vec![ComparedSetting {
                key: format!("{key}.host"),
                result: ComparisonResult::Unknown,
                declared: None,
                found: Some(why.to_string()),
            }];
        }
    };
    let path = |path: &Option<PathBuf>| path.as_ref().map(|path| path.display().to_string());
    let service = |service: &Option<ServiceManager>| service.as_ref().map(normalize_service);
    let pairs = [
        ("data_dir", path(&declared.data_dir), path(&server.data_dir)),
        ("wal_dir", path(&declared.wal_dir), path(&server.wal_dir)),
        ("service", service(&declared.service), service(&server.service)),
    ];
    let compare = |(name, declared, found): (&str, Option<String>, Option<String>)| {
        let result = match (&declared, &found) {
            (None, _) => return None,
            (Some(one), Some(other)) if one == other => ComparisonResult::Same,
            _ => ComparisonResult::Differs,
        };
        Some(ComparedSetting { key: format!("{key}.{name}"), result, declared, found })
    };
    pairs.into_iter().filter_map(compare).collect()
}

/// `etcd` and `etcd.service` are one unit.
fn normalize_service(service: &ServiceManager) -> String {
    match service {
        ServiceManager::Systemd(unit) => draw_service(&ServiceManager::systemd(unit.short_name())),
        other => draw_service(other),
    }
}
