//! Names of runs and of their clusters.

use super::Plan;
use crate::facts::{BackendKind, CommonFacts};
use crate::failure::Failure;
use crate::format::sha256::Sha256;
use crate::trust::random_hex;
use crate::value::format_hex;
use jiff::Timestamp;

/// Hex digits of an id that is made of the member list.
const ID_DIGITS: usize = 12;

const RUN_TIME_FORMAT: &str = "%Y%m%dt%H%M%Sz";

/// Ids sort by time.
pub fn new_run_id(now: Timestamp) -> Result<String, Failure> {
    Ok(format!("{}-{}", now.strftime(RUN_TIME_FORMAT), random_hex::<2>()?))
}

/// When the plan of a run was made, by the clock of its operator.
pub(crate) fn parse_run_time(id: &str) -> Option<Timestamp> {
    let time = jiff::civil::DateTime::strptime(RUN_TIME_FORMAT, id.split_once('-')?.0).ok()?;
    jiff::tz::Offset::UTC.to_timestamp(time).ok()
}

/// ZooKeeper has no id: there, the ensemble is who is in it.
pub fn identify_cluster(common: &CommonFacts) -> String {
    if let [id] = common.cluster_ids.as_slice() {
        return id.clone();
    }
    let mut members: Vec<String> = common
        .members
        .iter()
        .map(|member| format!("{} {}\n", member.id, member.peer_urls.join(" ")))
        .collect();
    members.sort();
    format_hex(&Sha256::digest(members.concat()))[..ID_DIGITS].to_owned()
}

impl Plan {
    /// The id of the old cluster. `None` if no server has told it.
    pub fn find_shown_old_id(&self) -> Option<&str> {
        Some(self.cluster_id.as_str()).filter(|id| self.is_id_of_servers(id))
    }

    /// The id of the recovered cluster. `None` if no server has told it.
    pub fn find_shown_cluster_id(&self) -> Option<&str> {
        self.new_cluster_id.as_deref().filter(|id| self.is_id_of_servers(id))
    }

    /// One that [`identify_cluster`] has made of the member list means nothing to the operator.
    fn is_id_of_servers(&self, id: &str) -> bool {
        match BackendKind::from_name(&self.backend) {
            Some(BackendKind::Etcd) | None => true,
            Some(BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault) => id.len() != ID_DIGITS,
        }
    }
}
