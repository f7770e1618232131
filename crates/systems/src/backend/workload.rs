//! Adds to the facts of a cluster what its pods or containers show.

use crate::facts::{CommonFacts, Endpoint, EndpointOrigin, NativeFacts, Observed};
use crate::target::Platform;
use crate::trust::redact_variables;

pub(super) fn add_workload(platform: &dyn Platform, common: &mut CommonFacts, native: &mut NativeFacts) {
    let workload = platform.describe();
    for member in &mut common.members {
        let Some(container) = workload.find_container(member) else { continue };
        member.zone = member.zone.take().or_else(|| container.zone.known()?.clone());
        common.zones_declared |= member.zone.is_some();
        let own = native.etcd_mut().and_then(|etcd| etcd.members.iter_mut().find(|own| own.id == member.id));
        if let Some(Observed::Known(vars)) = own.map(|own| &mut own.vars) {
            let variables = platform.find_variables(&container.name).map(redact_variables);
            vars.environment = Observed::from_option(variables, "a script in its container may set them");
        }
    }
    // A chart lets each member advertise its Service too. quorate connects only to containers, so that address has not failed.
    let is_untried = |endpoint: &Endpoint| {
        let mut owners = common.members.iter().filter(|member| member.client_urls.contains(&endpoint.url));
        endpoint.origin == EndpointOrigin::Discovered
            && endpoint.reach.trouble().is_some()
            && !workload.has_url(&endpoint.url)
            && owners.any(|member| member.client_urls.iter().any(|url| workload.has_url(url)))
    };
    common.endpoints.retain(|endpoint| !is_untried(endpoint));
    common.workload = Some(workload);
}
