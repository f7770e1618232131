//! Whether a recovery has to raise the epoch of fencing tokens before the election.
//!
//! A survivor may have lagged since before the first lock, and then shows no trace of locks. That is safe where clients can create
//! the key of the epoch: the next one takes a higher epoch from its clock.

use super::Consul;
use super::connect::ServerConnection;
use crate::backend::LOCK_EPOCH_KEY;
use crate::facts::{Facts, Member};
use crate::format::consul::parse_settings;
use crate::transport::Deadline;
use futures_util::future::join_all;
use serde::Deserialize;

/// The id of the policy `global-management`, which allows everything.
const MANAGEMENT_POLICY: &str = "00000000-0000-0000-0000-000000000001";

#[derive(Deserialize)]
struct Policy {
    #[serde(rename = "ID")]
    id: String,
    /// A list of policies has none.
    #[serde(rename = "Rules", default)]
    rules: String,
}

/// What the servers that are left report about locks.
#[derive(Debug, Clone, Copy, Default)]
pub struct LockUse {
    /// Whether a client could take a lock with an old epoch once there is a leader. `None` if a server cannot report it.
    pub can_repeat_tokens: Option<bool>,
    /// The highest epoch of fencing tokens that was read, or 0.
    pub epoch: u64,
}

impl Consul {
    pub async fn fetch_lock_use(&self, facts: &Facts, deadline: Deadline) -> LockUse {
        let ask = async |member: &Member| {
            // A server that has had no leader since its start fails the request, or answers from its last snapshot.
            let native = facts.native.consul()?.find_member(&member.id)?;
            native.raft.known().filter(|raft| raft.has_had_leader())?;
            let settings = native.settings.known()?;
            let server = ServerConnection::open(self, member.endpoint.as_ref()?).ok()?;
            let response =
                server.api().get(&format!("kv/{LOCK_EPOCH_KEY}?stale&raw"), deadline).await.ok()?;
            let can_repeat_tokens = match response.status {
                200 => Some(true),
                404 if !super::is_missing_key(&response) => return None,
                404 if settings.acls_enabled == Some(false) => Some(false),
                404 => has_job_policy(&server, settings.acl_default_policy.as_deref(), deadline).await,
                _ => return None,
            };
            let epoch = String::from_utf8_lossy(&response.body).trim().parse().unwrap_or_default();
            Some(LockUse { can_repeat_tokens, epoch })
        };
        let left = facts.common.members.iter().filter(|member| member.reachable);
        let answers = join_all(left.map(ask)).await;
        let risks: Option<Vec<bool>> =
            answers.iter().map(|answer| answer.as_ref()?.can_repeat_tokens).collect();
        LockUse {
            can_repeat_tokens: risks.map(|risks| risks.contains(&true)),
            epoch: answers.iter().flatten().map(|answer| answer.epoch).max().unwrap_or_default(),
        }
    }
}

/// Whether an ACL token may take locks without the right to create the key. Policies that the survivor does not have are lost.
async fn has_job_policy(
    server: &ServerConnection,
    default: Option<&str>,
    deadline: Deadline,
) -> Option<bool> {
    let listed: Vec<Policy> = server.api().get_json("acl/policies?stale", deadline).await.ok()?;
    for Policy { id, .. } in listed.iter().filter(|policy| policy.id != MANAGEMENT_POLICY) {
        let policy: Policy = server.api().get_json(&format!("acl/policy/{id}?stale"), deadline).await.ok()?;
        if default != Some("deny") || allows_sessions(&policy.rules) {
            return Some(true);
        }
    }
    Some(false)
}

/// Rules that mention sessions in a form that is not understood count as allowing them.
fn allows_sessions(rules: &str) -> bool {
    let rules = rules.to_ascii_lowercase();
    let mut rights = parse_settings(&rules);
    rights.retain(|path, _| path.starts_with("session"));
    rights.values().any(|right| right == "write") || rights.len() < rules.matches("session").count()
}

#[cfg(test)]
mod tests {
    use super::allows_sessions;

    #[test]
    fn only_rules_that_are_understood_rule_out_sessions() {
        for (rules, allows) in [
            (r#"node_prefix "" { policy = "write" }"#, false),
            (r#"session_prefix "" { policy = "read" } key "a" { policy = "write" }"#, false),
            (r#"session "web-1" { policy = "Write" }"#, true),
            (r#"session_prefix "" { policy = "write" } session_prefix "" { policy = "read" }"#, true),
            (r#"{"session_prefix": {"": {"policy": "read"}, "web": {"policy": "write"}}}"#, true),
            (r#"{"session_prefix": [{"": [{"policy": "write"}]}]}"#, true),
            (r#"namespace "a" { session_prefix "" { policy = "write" } }"#, true),
        ] {
            assert_eq!(allows_sessions(rules), allows, "{rules}");
        }
    }
}
