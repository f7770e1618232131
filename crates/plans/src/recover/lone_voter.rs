//! etcd and Vault begin a new cluster with one voter, which needs nobody else to serve. If its host is lost then, and returns after
//! another plan has recovered the cluster, it would be a second cluster. So it does not start after a reboot until it has a peer.

use super::situation::Situation;
use crate::plan::{Phase, ReleaseService, ServiceReleased, StartService, StepList, Undo};
use crate::service::ServiceState;
use crate::site::Site;

impl Situation {
    /// `has_joiners`: whether the plan adds voters, and calls [`StepList::release_first_voter`] once one has a vote.
    pub(super) fn start_first_voter(&self, site: &Site, has_joiners: bool) -> StartService {
        let can_hold = site.service.manager.kind().list_commands_until_reboot().is_some();
        StartService { until_reboot: has_joiners && can_hold && !self.for_scripts, ..site.start_service() }
    }
}

impl StepList {
    /// Adds a step only if the service is still held.
    pub(super) fn release_first_voter(&mut self, name: &str, site: &Site, phase: Phase) {
        let slug = format!("release-{name}");
        let is_held = self.0.iter().any(|step| step.starts_until_reboot());
        if !is_held || self.0.iter().any(|step| step.id.ends_with(&slug)) {
            return;
        }
        let (host, mut service) = (site.host.clone(), site.service.clone());
        // Also the hold of an earlier run ends here.
        if service.standing.is_held() {
            service.standing = match site.is_static_pod() {
                true => ServiceState::Manifest { in_place: true },
                false => ServiceState::Unit(String::new()),
            };
        }
        let released = ServiceReleased { host: host.clone(), service: service.clone() };
        self.add(&slug, phase, &site.host, ReleaseService { host, service }, |step| {
            step.what = format!("Let {name} start after a reboot again");
            step.why = "With a second voter, it can no longer serve by itself as a second cluster.".into();
            step.effect = vec![released.into()];
            step.undo = Undo::NotNeeded("a rollback stops it".into());
        });
    }
}
