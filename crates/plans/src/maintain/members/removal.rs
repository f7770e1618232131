//! The server of a removed member. Left alone, it exits and is started again without end, or it joins again by itself.

use crate::facts::{BackendKind, Facts, Member};
use crate::host::Hosts;
use crate::maintain::observe::{find_sites, inspect_machine};
use crate::plan::refusal::Refusal;
use crate::plan::{MemberRef, Phase, StepList, StopMember, Undo};
use crate::site::declarations::{check_data_dir, check_service, check_service_is_own};
use crate::site::gather::FileReading;
use crate::site::{Site, check_logins};
use crate::target::Target;
use std::time::Duration;

/// A service that is proven to be that of the member.
#[derive(Debug)]
pub struct RemovedServer {
    member: MemberRef,
    site: Site,
}

/// Why the server is left alone, although the config file has it. None of these reasons keeps the member in the list.
#[derive(Debug, thiserror::Error)]
pub enum RemovedServerError {
    #[error("{why}")]
    Silent { why: String },
    #[error("{}", .0.why)]
    Refused(Box<Refusal>),
    #[error("the server on {host} has the id {owner}")]
    OtherMember { host: String, owner: String },
    #[error("the member does not answer, and the server on {host} may belong to another cluster")]
    Unproven { host: String },
}

impl From<Refusal> for RemovedServerError {
    fn from(refusal: Refusal) -> RemovedServerError {
        RemovedServerError::Refused(Box::new(refusal))
    }
}

/// `None` if the config file lacks its `host`, `service` or `data_dir`. A platform owns pods and containers.
pub async fn find_removed_server(
    target: &Target,
    facts: &Facts,
    member: &Member,
    host_timeout: Duration,
) -> Result<Option<RemovedServer>, RemovedServerError> {
    if target.containers.is_some() {
        return Ok(None);
    }
    let hosts = Hosts::new(host_timeout);
    let mut sites = find_sites(target, &[&member.name], &hosts, FileReading::None).await;
    let Some(site) = sites.remove(&member.name) else { return Ok(None) };
    check_logins([&site])?;
    let machine = inspect_machine(target, site, &[], &hosts).await;
    if let Some(why) = machine.find_silence() {
        return Err(RemovedServerError::Silent { why: why.to_owned() });
    }
    // A server that has lost its data can run with a new id under the same name, while its old id is removed.
    let twin = facts.common.members.iter().find(|other| other.name == member.name && other.id != member.id);
    let has_identity = machine.identity.is_some();
    let owner = machine.identity.or_else(|| Some(twin?.id.clone()));
    let site = machine.site;
    if let Some(owner) = owner.filter(|owner| *owner != member.id) {
        return Err(RemovedServerError::OtherMember { host: site.host, owner });
    }
    if !member.reachable && !is_proven(member, &site, has_identity) {
        return Err(RemovedServerError::Unproven { host: site.host });
    }
    check_service(member, &site)?;
    check_data_dir(member, &site)?;
    check_service_is_own(target, member, &site)?;
    Ok(Some(RemovedServer { member: member.into(), site }))
}

/// The host of a member that does not answer may have got another job.
fn is_proven(member: &Member, site: &Site, has_identity: bool) -> bool {
    let is_stopped = site.running.known() == Some(&false);
    match site.backend {
        // Every ensemble has the ids 1, 2 and 3.
        BackendKind::Zookeeper => {
            match site.zookeeper.config.known().and_then(|config| config.read_member_list()) {
                Some(list) => {
                    list.servers.get(&member.id).is_some_and(|line| member.peer_urls.contains(&line.quorum))
                }
                None => is_stopped,
            }
        }
        BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault => has_identity || is_stopped,
    }
}

impl RemovedServer {
    /// What the plan does, as a sentence.
    pub fn describe(&self) -> String {
        let site = &self.site;
        format!(
            "Then {} on {} is stopped and disabled. The data stays in {}.",
            site.service.describe(),
            site.host,
            site.data_dir.display()
        )
    }

    /// For a stop that has failed, as a phrase.
    pub fn advise_to_stop(&self) -> String {
        format!(
            "stop it with `{}` on {}, and disable it",
            self.site.service.stop_command(),
            self.site.describe_shell()
        )
    }

    pub(super) fn add_steps(&self, steps: &mut StepList) {
        let RemovedServer { member, site } = self;
        let stop = StopMember { member: member.clone(), finished: Vec::new(), stop: site.stop_service(None) };
        steps.add(&format!("stop-{}", member.name), Phase::Finish, &site.host, stop, |step| {
            step.what = format!("Stop {}", member.name);
            step.why = "It is no member any more. Its data stays.".into();
            step.undo = Undo::Impossible("the member is removed".into());
        });
        steps.retire_server(&member.name, site);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::Observed;
    use crate::site::ServerConfig;

    #[test]
    fn a_running_server_of_another_ensemble_is_not_that_of_the_member() {
        let member = Member { id: "3".into(), peer_urls: vec!["10.0.0.3:2888".into()], ..Member::default() };
        let mut site = crate::recover::testing::sample_situation().sites.remove("n1").expect("a site");
        site.running = Observed::Known(true);
        assert!(is_proven(&member, &site, true) && !is_proven(&member, &site, false));
        site.backend = BackendKind::Zookeeper;
        assert!(!is_proven(&member, &site, true), "its settings are not known");
        for (port, is_own) in [(2888, true), (2889, false)] {
            let text = format!("server.3=10.0.0.3:{port}:3888\n");
            let owner = crate::plan::Ownership { uid: 0, gid: 0, mode: 0o600 };
            site.zookeeper.config = Observed::Known(ServerConfig {
                path: "zoo.cfg".into(),
                is_replaceable: true,
                text,
                dynamic: None,
                properties: [].into(),
                sasl: None,
                dir_owner: owner,
                has_next: false,
                owner,
            });
            assert_eq!(is_proven(&member, &site, true), is_own);
        }
    }
}
