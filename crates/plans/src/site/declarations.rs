//! Whether the config file names the directories and services that the servers really have. A wrong directory would be
//! renamed, and a wrong service stopped, while the server goes on as it was.

use crate::facts::BackendKind;
use crate::facts::{CommonFacts, Member, Observed};
use crate::host::cgroup::ProcessOrigin;
use crate::offline::EtcdFiles;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::service::ServiceState;
use crate::site::{ServiceMismatch, Site};
use crate::target::{DeclaredMember, Target};
use std::collections::BTreeMap;
use std::path::Path;

/// Refuses what is declared wrongly, with the line to write.
pub(crate) fn check_declarations<'a>(
    sites: &BTreeMap<String, Site>,
    common: &'a CommonFacts,
    new: impl IntoIterator<Item = &'a Member>,
) -> Result<(), Refusal> {
    let members: Vec<&Member> = common.members.iter().chain(new).collect();
    let sites = || members.iter().filter_map(|member| Some((*member, sites.get(&member.name)?)));
    let check_member = |(member, site)| {
        check_service(member, site)?;
        check_data_dir(member, site)?;
        check_owner(member, site, &common.members)
    };
    Refusal::join(sites().map(check_member))?;
    for (at, (member, site)) in sites().enumerate() {
        let other = sites().skip(at + 1).find(|(_, other)| {
            other.host == site.host && (other.data_dir == site.data_dir || is_same_log(site, other))
        });
        if let Some((other, _)) = other {
            return Err(refuse(
                format!(
                    "{} and {} have the same data directory, or the same directory for their logs, in the config file",
                    member.label(),
                    other.label()
                ),
                "Correct `data_dir` and `wal_dir` of these members in the config file.",
            ));
        }
    }
    Ok(())
}

/// Before upkeep stops the service of a member: it must not be that of another one, which serves.
pub(crate) fn check_service_is_own(target: &Target, member: &Member, site: &Site) -> Result<(), Refusal> {
    let name = member.label();
    let instead = format!("Correct `host` and `service` of {name} in the config file.");
    let is_same = |other: &DeclaredMember| {
        other.host.as_ref() == Some(&site.spec)
            && other.service.as_ref() == Some(&site.service.manager)
            && other.data_dir.as_ref() != Some(&site.data_dir)
    };
    if let Some((other, _)) =
        target.members.iter().find(|(other, declared)| **other != member.name && is_same(declared))
    {
        return Err(refuse(
            format!("{name} and {other} have the same `host` and `service` in the config file"),
            instead,
        ));
    }
    // A unit or a pod can be between two starts.
    let runs = site.service.standing == ServiceState::Commands
        && !site.is_container()
        && site.running.known() == Some(&true);
    if runs && site.process.is_none() && site.is_in_use.known() == Some(&false) {
        let dir = site.data_dir.display();
        return Err(refuse(
            format!("the `status` command of {name} says that it runs, but no server uses {dir}"),
            instead,
        ));
    }
    Ok(())
}

fn is_same_log(site: &Site, other: &Site) -> bool {
    site.wal_dir.is_some() && site.wal_dir == other.wal_dir
}

pub(crate) fn check_service(member: &Member, site: &Site) -> Result<(), Refusal> {
    let (pid, origin, manager) = match &site.service_mismatch {
        Some(ServiceMismatch::StartedBy { pid, origin, manager }) => (pid, origin, manager),
        Some(ServiceMismatch::StartsOther(program)) => {
            return Err(refuse(
                format!(
                    "{} on {} is not the server of {}: it starts {}",
                    site.service.describe(),
                    site.host,
                    member.label(),
                    program.display()
                ),
                format!(
                    "Correct `service` of that member in the config file. If a script of another name starts {}, declare \
                     `start`, `stop` and `status` commands.",
                    site.backend.name()
                ),
            ));
        }
        Some(ServiceMismatch::OtherUnit(unit)) => {
            return Err(refuse(
                format!(
                    "{} does not control the server of {}: on {}, the unit {unit} does",
                    site.service.describe(),
                    member.label(),
                    site.host
                ),
                format!("Write for that member in the config file: `service = {{ systemd = {unit:?} }}`"),
            ));
        }

        // What runs the data that is to be used must be known before anything else.
        None => {
            return match &site.running {
                // The survivors of the other systems are neither stopped nor started.
                Observed::Unknown(why) if member.reachable && stops_survivors(site.backend) => Err(refuse(
                    format!(
                        "{} answers, but what runs its server cannot be determined: {why}",
                        member.label()
                    ),
                    "Solve this problem, or correct `host` and `service` of that member in the config file.",
                )),
                _ => Ok(()),
            };
        }
    };
    let started = match origin {
        ProcessOrigin::Unit(unit) => format!("belongs to the unit {unit}"),
        ProcessOrigin::Pod => "runs in a pod of the kubelet".to_owned(),
        ProcessOrigin::Container => "runs in a container that the unit did not start".to_owned(),
        ProcessOrigin::Session(_) | ProcessOrigin::Other => {
            "was started by hand, or by a user's own service".to_owned()
        }
    };
    let line = match manager {
        Some(manager) => {
            let keys: Vec<String> =
                manager.to_keys().iter().map(|(key, value)| format!("{key} = {value:?}")).collect();
            format!("service = {{ {} }}", keys.join(", "))
        }
        None if *origin == ProcessOrigin::Pod => "service = { static_pod = \"MANIFEST\" }".to_owned(),
        None => "service = { start = \"…\", stop = \"…\", status = \"…\" }".to_owned(),
    };
    Err(refuse(
        format!(
            "{} does not control the server of {}: process {pid} on {} {started}",
            site.service.describe(),
            member.label(),
            site.host
        ),
        format!("Write for that member in the config file: `{line}`"),
    ))
}

pub(crate) fn check_data_dir(member: &Member, site: &Site) -> Result<(), Refusal> {
    let name = member.label();
    let dir = site.data_dir.display();
    if let Some(own) = &site.other_data_dir {
        return Err(refuse(
            format!("the server of {name} has its data in {}, but the config file has {dir}", own.display()),
            format!("Write for that member in the config file: `{}`", data_dir_line(own)),
        ));
    }
    check_wal_dir(member, site)?;
    if let Some(found) = &site.foreign_entry {
        let (key, flag) = match found.parent() == Some(&site.data_dir) {
            true => ("data_dir", "--data-dir"),
            false => ("wal_dir", "--wal-dir"),
        };
        return Err(refuse(
            format!(
                "{} is not a directory of {name}: it has none of the files of etcd, but {}",
                found.parent().unwrap_or(found).display(),
                found.display()
            ),
            format!("Correct `{key}` of that member in the config file: it is the {flag} of its server."),
        ));
    }
    if member.reachable && site.is_in_use.known() == Some(&false) {
        return Err(refuse(
            format!("{name} answers, but no server uses the data in {dir}, which the config file has for it"),
            "If it has just stopped or restarted, make the plan again. Otherwise, correct `data_dir` of that member in the \
             config file: it is the --data-dir of its server.",
        ));
    }
    Ok(())
}

fn check_wal_dir(member: &Member, site: &Site) -> Result<(), Refusal> {
    let name = member.label();
    if let Some(own) = &site.other_wal_dir {
        return Err(refuse(
            format!(
                "the server of {name} has its log in {}, which is not the `wal_dir` in the config file",
                own.display()
            ),
            format!("Write for that member in the config file: `wal_dir = {:?}`", own.display().to_string()),
        ));
    }
    Ok(())
}

/// The data of another member would be renamed while that one needs it.
fn check_owner(member: &Member, site: &Site, members: &[Member]) -> Result<(), Refusal> {
    let copy = site.disk.known().and_then(|disk| disk.as_ref()?.copy.known()).map(AsRef::as_ref);
    let owner = copy.and_then(|copy: &EtcdFiles| copy.identity.as_ref()).map(|own| &own.member);
    let other = members.iter().find(|other| Some(&other.id) == owner && other.id != member.id);
    let Some(other) = other else { return Ok(()) };
    Err(refuse(
        format!(
            "the data in {} belongs to {}, not to {}",
            site.data_dir.display(),
            other.label(),
            member.label()
        ),
        "Correct `data_dir` and `wal_dir` of these members in the config file.",
    ))
}

fn data_dir_line(dir: &Path) -> String {
    format!("data_dir = {:?}", dir.display().to_string())
}

fn refuse(why: String, instead: impl Into<crate::advice::Advice>) -> Refusal {
    Refusal::new(RefusalRule::NoSite, why, instead)
}

impl Site {
    /// Refuses when the file that gives the server its identity is another member's.
    pub(crate) fn check_identity(&self, member: &Member) -> Result<(), Refusal> {
        let Some(found) = self.identity.known().and_then(Option::as_ref).filter(|found| **found != member.id)
        else {
            return Ok(());
        };
        Err(Refusal::new(
            RefusalRule::NoSite,
            format!(
                "the data directory {} on {} belongs to member {found}, not to {}",
                self.data_dir.display(),
                self.host,
                member.label()
            ),
            "Correct `host` and `data_dir` of that member in the config file.",
        ))
    }
}

/// In every recovery; the others can do without the host of a server that runs.
fn stops_survivors(backend: BackendKind) -> bool {
    match backend {
        BackendKind::Etcd => true,
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => false,
    }
}
