//! Servers that lead or follow another cluster, and that no step stops: those of former members, above all. Clients may have
//! written to them since the recovered cluster stopped.

use super::situation::Situation;
use crate::facts::ForeignServer;
use crate::hazard::{Hazard, HazardName};

impl Situation {
    /// A declared member is classified like any other, and a copy has its own guards against its original.
    pub(super) fn find_other_cluster(&self) -> Option<Hazard> {
        let servers = self.facts.common.foreign_servers.iter().filter(|server| server.is_retired);
        let servers: Vec<String> = servers.map(ForeignServer::describe).collect();
        (!servers.is_empty() && !self.is_copy()).then(|| {
            Hazard::new(
                HazardName::SecondCluster,
                "two clusters take writes, and the plan does not have those of the other one",
                format!("another cluster serves at the addresses of former members: {}", servers.join(", ")),
                "Stop and disable those servers, and keep their data directories: `quorate inspect` shows what they have. Then make \
                 the plan again.",
            )
        })
    }
}
