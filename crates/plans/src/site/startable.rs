//! Whether the servers that a plan stops may be started again.

use super::Site;
use crate::advice::{Advice, advice};
use crate::facts::{CommonFacts, Facts, Member, StartObstacle, StoredSeal, VaultData};
use crate::hazard::{Hazard, HazardName};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::quote::shell_join;
use crate::service::{ServiceManager, ServiceState};
use crate::start::{
    ExpectedData, StartFault, StartProblem, StartScene, Starter, explain_unproven_start, judge_start,
};

/// Refuses when a server could not make files in a mount point: a new disk belongs to root. `seed` is whose data is used.
pub(crate) fn check_mount_owners<'a>(
    members: impl IntoIterator<Item = (&'a Member, &'a Site)>,
    seed: &Site,
) -> Result<(), Refusal> {
    for (member, site) in members {
        let Some(user) = site.owner().or_else(|| seed.owner()).filter(|user| user.uid != 0) else { continue };
        let Some((dir, owner)) = site.mount_owners.iter().find(|(_, owner)| owner.uid != user.uid) else {
            continue;
        };
        // Its group may be enough, as it was for the data that is there.
        if owner.gid == user.gid && owner.mode & 0o070 == 0o070 || owner.mode & 0o007 == 0o007 {
            continue;
        }
        let dir = dir.display().to_string();
        let to = format!("{}:{}", user.uid, user.gid);
        return Err(Refusal::new(
            RefusalRule::CannotStart,
            format!(
                "{dir} on {} belongs to user {}, but the server of {} runs as user {}: it could not start",
                site.host,
                owner.uid,
                member.label(),
                user.uid
            ),
            format!(
                "Run `{}` on {}. Then make the plan again.",
                shell_join(&["chown".into(), to, dir.clone()]),
                site.describe_shell()
            ),
        ));
    }
    Ok(())
}

impl Site {
    /// `data`: what its server is to find when the plan starts it.
    pub(crate) fn judge_start(
        &self,
        member: &Member,
        data: ExpectedData,
        facts: &CommonFacts,
    ) -> Option<StartProblem> {
        let (name, service) = (member.label(), self.service.describe());
        let obstacle = self
            .service
            .standing
            .prevents_start()
            .map(|what| StartObstacle::Other { what: what.into(), cure: None });
        let starter = Starter {
            obstacle: obstacle.as_ref().map(|obstacle| (service.as_str(), obstacle)),
            has_entry_script: self.is_container(),
            ..Starter::new(&name, &self.start, data)
        };
        judge_start(&starter, &StartScene::around(&name, facts))
    }

    /// Whether its server makes a cluster of its own if it has no data, by its service, its process or its container.
    pub(crate) fn bootstraps_alone(&self) -> Option<bool> {
        let by_service = self.start.settings.known().map(|settings| settings.bootstraps_alone);
        let of_consul = self.consul.setup.as_ref().map(|setup| setup.bootstraps_alone);
        let of_vault = self.vault.setup.as_ref().map(|setup| setup.bootstraps_alone);
        by_service.max(of_consul).max(of_vault).max(self.container_bootstraps_alone)
    }

    pub(crate) fn refuse_bootstrap(&self, name: &str) -> Refusal {
        let cure = self.backend.profile().words.stop_bootstrap.unwrap_or("Correct its settings.");
        Refusal::new(
            RefusalRule::CannotStart,
            format!(
                "{name} would start without data, and with its settings it then makes a cluster of its own"
            ),
            match self.is_container() {
                true => format!("{cure} Then repeat this command."),
                false => format!("On {}: {cure} Then repeat this command.", self.describe_shell()),
            },
        )
    }

    /// Why it is not known whether its server can use its TLS files, as a phrase. The files of a container are never read.
    pub(crate) fn explain_unproven_start(&self, member: &Member) -> Option<String> {
        explain_unproven_start(&self.start, member).filter(|_| !self.is_container())
    }

    pub(crate) fn refuse_start(&self, member: &Member, problem: &StartProblem) -> Refusal {
        let name = member.label();
        let (why, instead) = match self.service.standing.prevents_start() {
            Some(why) if problem.fault == StartFault::ServiceBlocked => (
                format!("{} of {name} {why}: it could not start again", self.service.describe()),
                self.advise_on_service().into(),
            ),
            _ => {
                let verb = if problem.fault.is_harmful() { "must not start" } else { "would not come back" };
                let place = if self.is_over_ssh() {
                    format!("On {}: ", self.describe_shell())
                } else {
                    String::new()
                };
                (
                    format!("{name} {verb}: {}", problem.why),
                    advice!("{place}{instead}", place, instead = problem.instead),
                )
            }
        };
        Refusal::new(RefusalRule::CannotStart, why, instead)
    }

    fn advise_on_service(&self) -> String {
        match (&self.service.manager, &self.service.standing) {
            (ServiceManager::Systemd(unit), ServiceState::Unit(word)) if word.starts_with("masked") => {
                let unmask = shell_join(&["systemctl".into(), "unmask".into(), unit.0.clone()]);
                format!("Run `{unmask}` on {}. It does not start the service; quorate starts it.", self.describe_shell())
            }
            (_, ServiceState::WithoutKubelet) if self.about_to_start_s.is_some() => {
                "Its machine has just started: make the plan again in some seconds.".into()
            }
            (_, ServiceState::WithoutKubelet) => {
                format!("Run `systemctl start kubelet` on {}. Then make a new plan.", self.describe_shell())
            }
            _ => "Write a unit file for it, or declare `start`, `stop` and `status` commands as `service` of that member."
                .into(),
        }
    }
}

/// Refuses when one of these members, which a plan starts without data, would make a cluster of its own instead of joining.
pub(crate) fn check_joins_when_empty<'a>(
    members: impl IntoIterator<Item = (&'a Member, &'a Site)>,
) -> Result<(), Refusal> {
    Refusal::join(
        members
            .into_iter()
            .filter(|(_, site)| site.bootstraps_alone() == Some(true))
            .map(|(member, site)| Err(site.refuse_bootstrap(&member.label()))),
    )
}

/// Whether the servers may be of OpenBao with auto-unseal. `data` tells the product if no server answers.
pub(crate) fn can_initialize(facts: &Facts, data: Option<&VaultData>) -> bool {
    let Some(vault) = facts.native.vault() else { return false };
    let is_unknown = facts.common.reachable_members().next().is_none() && data.is_none();
    is_unknown
        || vault.servers.iter().any(|server| server.is_openbao() && server.seal.is_automatic)
        || data.is_some_and(|data| {
            data.is_of_openbao && data.seal.as_ref().is_some_and(StoredSeal::is_automatic)
        })
}

/// With auto-unseal, OpenBao runs its `initialize` blocks at once, before a run can look at the process.
pub(crate) fn find_unproven_join<'a>(
    members: impl IntoIterator<Item = (&'a str, &'a Site)>,
    facts: &Facts,
    data: Option<&VaultData>,
) -> Option<Hazard> {
    let can_initialize = can_initialize(facts, data);
    let unread = members.into_iter().filter(|(_, site)| can_initialize && site.bootstraps_alone().is_none());
    let names: Vec<&str> = unread.map(|(name, _)| name).collect();
    (!names.is_empty()).then(|| {
        Hazard::new(
            HazardName::UnprovenStart,
            "an empty server of OpenBao makes a second cluster if its settings have `initialize` blocks",
            format!("the settings of {} cannot be read", names.join(", ")),
            Advice::by_hand("Remove any `initialize` block from these settings, and accept the hazard then."),
        )
    })
}

/// `members` join a ZooKeeper ensemble. A server that lists no other one serves alone, and acknowledges writes that are lost.
/// A host without data may have been installed again, so it counts as new.
pub(crate) fn find_unread_lists<'a>(
    members: impl IntoIterator<Item = (&'a str, &'a Site)>,
    is_new: impl Fn(&'a str) -> bool,
) -> Option<Hazard> {
    let unread = members.into_iter().filter_map(|(name, site)| {
        let has_own_list = site.backend.profile().members.has_own_lists && !site.is_container();
        let is_of_lab =
            matches!(&site.service.manager, ServiceManager::Commands(lines) if lines.starts_lab_server());
        let is_empty = site.start.has_data.known() == Some(&false) && !is_of_lab;
        let why = site.zookeeper.config.reason().filter(|_| has_own_list && (is_empty || is_new(name)))?;
        Some(format!("the zoo.cfg of {name} is not known: {why}"))
    });
    let unread: Vec<String> = unread.collect();
    (!unread.is_empty()).then(|| {
        Hazard::new(
            HazardName::UnprovenStart,
            "an empty server that does not list the others serves alone, and the writes that it accepts are lost",
            unread.join("; "),
            Advice::by_hand(
                "Let its `service` start it with `zkServer.sh start FILE`, or with systemd. Otherwise make sure that its zoo.cfg has \
                 the `server.N` lines of all members, in its `dynamicConfigFile` if it names one, and accept the hazard then. \
                 A new server gets the client ports of most others, and closes any other port of its line.",
            ),
        )
    })
}

/// Refuses when one of these members, to which a plan gives new data, would not start or would leave the others. A doubt about
/// its certificates does not stand in the way of a repair.
pub(crate) fn check_startable<'a>(
    members: impl IntoIterator<Item = (&'a Member, &'a Site)>,
    facts: &CommonFacts,
) -> Result<(), Refusal> {
    members.into_iter().try_for_each(|(member, site)| {
        let problem = site.judge_start(member, ExpectedData::Replaced, facts);
        let problem = problem.filter(|problem| problem.fault != StartFault::Untrusted);
        problem.map_or(Ok(()), |problem| Err(site.refuse_start(member, &problem)))
    })
}
