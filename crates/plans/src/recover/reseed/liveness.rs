//! Liveness probes that fail without a quorum. The kubelet then kills the server that is left again and again, with pauses of up to
//! 5 minutes, and kills new servers while they fetch their data.

use crate::advice::Advice;
use crate::format::probes::{is_known_without_quorum, needs_quorum};
use crate::hazard::{Hazard, HazardName};
use crate::plan::Plan;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::recover::situation::Situation;
use crate::site::Site;

pub(in crate::recover) fn check_liveness_probes(situation: &Situation) -> Result<(), Refusal> {
    let mut places = Vec::new();
    let mut names = Vec::new();
    for (name, site) in &situation.sites {
        if let Some((manifest, probe)) = &site.liveness_probe
            && needs_quorum(site.backend, &probe.request_text())
        {
            names.push(name.as_str());
            places.push(format!("{} on {}", manifest.display(), site.host));
        }
    }
    if names.is_empty() {
        return Ok(());
    }
    Err(Refusal::new(
        RefusalRule::CannotStart,
        format!(
            "the liveness probe of {} fails without a quorum: the kubelet would kill servers during the recovery",
            names.join(", ")
        ),
        format!(
            "Remove `livenessProbe` from {}. Keep no copy in a directory that the kubelet watches. A running server restarts \
             then. Make the plan again when it answers.",
            places.join(", ")
        ),
    ))
}

/// What a script does is not known. A cluster that is down loses nothing by a run that has to be resumed, so its plan only says so.
pub(super) fn judge_unread_probes(situation: &Situation, plan: &mut Plan) {
    let runs_script = |site: &Site| {
        let probe = site.liveness_probe.as_ref();
        probe.is_some_and(|(_, probe)| probe.is_command() && !is_known_without_quorum(&probe.request_text()))
    };
    let sites = situation.sites.iter().filter(|(_, site)| runs_script(site));
    let names = sites.map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
    if names.is_empty() {
        return;
    }
    if situation.replaces_data {
        plan.open_hazards.push(Hazard::new(
            HazardName::UnprovenStart,
            "the kubelet may kill the servers before they have a quorum again",
            format!("the liveness probe of {names} runs a command that quorate cannot read"),
            Advice::by_hand(
                "If that command fails without a quorum, remove `livenessProbe` from the manifests first.",
            ),
        ));
    } else {
        plan.notes.push(format!(
            "The liveness probe of {names} runs a command. If it fails without a quorum, remove it first: the kubelet would kill \
             servers during the recovery."
        ));
    }
}
