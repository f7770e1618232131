//! Liveness probes that fail without a quorum. The kubelet then kills the server that is left again and again, with pauses of up to
//! 5 minutes, and kills new servers while they fetch their data.

use crate::format::probes::needs_quorum;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::recover::situation::Situation;
use crate::site::Site;

pub(super) fn check_liveness_probes(situation: &Situation) -> Result<(), Refusal> {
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

/// What a script does is not known.
pub(super) fn describe_liveness_probes(situation: &Situation) -> Option<String> {
    let runs_script = |site: &Site| site.liveness_probe.as_ref().is_some_and(|(_, probe)| probe.is_command());
    let sites = situation.sites.iter().filter(|(_, site)| runs_script(site));
    let names: Vec<&str> = sites.map(|(name, _)| name.as_str()).collect();
    (!names.is_empty()).then(|| {
        format!(
            "The liveness probe of {} runs a command. If it fails without a quorum, remove it first: the kubelet would kill \
             servers during the recovery.",
            names.join(", ")
        )
    })
}
