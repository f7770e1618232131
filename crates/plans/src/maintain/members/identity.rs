//! A new server with the id of a member takes the seat of that member. Settings that were copied from another host have such an id.

use super::Joining;
use crate::facts::{CommonFacts, Facts, Member};
use crate::hazard::{Hazard, HazardName};
use crate::plan::refusal::{Refusal, RefusalRule};

impl Joining<'_> {
    /// The id in the settings is used instead of the file in the data directory. A server that runs may have read older settings.
    pub(super) fn check_configured_id(&self, facts: &CommonFacts) -> Result<(), Refusal> {
        let site = &self.machine.site;
        let id = match site.start.settings.known() {
            Some(settings) => settings.node_id.as_ref(),
            None => {
                let of_consul = site.consul.setup.as_ref().and_then(|setup| setup.node_id.as_ref());
                of_consul.or_else(|| site.vault.setup.as_ref()?.node_id.as_ref())
            }
        };
        let is_owner = |member: &&Member| {
            id.is_some_and(|id| id.eq_ignore_ascii_case(&member.id))
                && self.old.is_none_or(|old| old.id != member.id)
        };
        let Some(owner) = facts.members.iter().find(is_owner) else { return Ok(()) };
        Err(Refusal::new(
            RefusalRule::CannotStart,
            format!("{} has the `node_id` of {}, and would take its place", self.name, owner.label()),
            format!("Give it an id of its own in its settings on {}.", site.describe_shell()),
        ))
    }

    /// The run reads the id from the process after the start. That is too late only for a Vault server that needs no key holders.
    pub(super) fn find_unproven_id(&self, facts: &Facts) -> Option<Hazard> {
        let site = &self.machine.site;
        let unseals_itself = facts.native.vault()?.servers.iter().any(|server| server.seal.is_automatic);
        // The files of a replaced member show that this server has run with its id. Containers keep the settings that they had.
        let is_known = site.vault.setup.is_some()
            || site.is_container()
            || self.has_old_data() && site.start.has_data.known() == Some(&true);
        let why = site.start.settings.reason().filter(|_| unseals_itself && !is_known)?;
        Some(Hazard::new(
            HazardName::UnprovenId,
            format!("{} takes the seat of a voter at its start if it has the same `node_id`", self.name),
            format!("it unseals itself, and its settings cannot be read: {why}"),
            "Let its `service` start `vault server` directly, and let quorate read its settings. Otherwise compare its `node_id` \
             with the ids of `quorate member list`.",
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{Observed, StartSettings};
    use crate::maintain::members::Machine;
    use quorate_checks::checks::testing::{consul_cluster, vault_cluster};

    fn build_machine(settings: Observed<StartSettings>) -> Machine {
        let mut site = crate::recover::testing::sample_situation().sites.remove("n1").expect("a site");
        site.start.settings = settings;
        Machine { site, identity: None, open_port: None }
    }

    fn join<'a>(machine: &'a Machine, old: Option<&'a Member>) -> Joining<'a> {
        Joining {
            name: "n4",
            server_id: None,
            peer_urls: &[],
            machine,
            old,
            old_machine: None,
            model: None,
            hold: None,
        }
    }

    #[test]
    fn only_a_replacement_may_have_the_id_of_a_member() {
        for facts in [consul_cluster(3), vault_cluster(3)] {
            let common = &facts.0.common;
            let [_, second, third] = &common.members[..] else { unreachable!("three members") };
            for (id, old, is_refused) in [
                (Some(third.id.as_str()), None, true),
                (Some(&third.id), Some(second), true),
                (Some(&third.id), Some(third), false),
                (Some("own"), None, false),
                (None, None, false),
            ] {
                let settings = StartSettings { node_id: id.map(str::to_owned), ..StartSettings::default() };
                let machine = build_machine(Observed::Known(settings));
                assert_eq!(join(&machine, old).check_configured_id(common).is_err(), is_refused, "{id:?}");
            }
        }
    }

    #[test]
    fn unread_settings_are_a_hazard_only_with_auto_unseal() {
        let mut facts = vault_cluster(3).0;
        let [hidden, shown] =
            [Observed::unknown("a script"), Observed::Known(StartSettings::default())].map(build_machine);
        assert_eq!(join(&hidden, None).find_unproven_id(&facts), None);
        let crate::facts::NativeFacts::Vault(vault) = &mut facts.native else { unreachable!("it is Vault") };
        vault.servers.iter_mut().for_each(|server| server.seal.is_automatic = true);
        assert!(join(&hidden, None).find_unproven_id(&facts).is_some());
        assert_eq!(join(&shown, None).find_unproven_id(&facts), None);
    }
}
