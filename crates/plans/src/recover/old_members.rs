//! After a recovery: whether members of the old cluster live again. They cannot join the new one, but clients that find
//! them would read old data, and write what is lost.

use crate::advice::QuorateCommand;
use crate::backend::etcd::Etcd;
use crate::backend::etcd::recovery::is_unreachable;
use crate::backend::{ObserveOptions, OpenError, open_backend};
use crate::facts::BackendKind;
use crate::host::trusted::ServerData;
use crate::plan::condition::find_open_port;
use crate::plan::{MemberOutcome, MemberPlan, Plan};
use crate::suggest::suggest_command;
use crate::target::Target;
use crate::transport::Deadline;
use futures_util::future::join_all;
use schemars::JsonSchema;
use serde::Serialize;
use std::time::Duration;

/// How long an address is waited for.
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);

/// A member of the old cluster, as it is found now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OldMember {
    /// Its name.
    pub name: String,
    /// Its hex id in the old cluster.
    pub id: String,
    /// What is found at its addresses.
    pub found: OldMemberState,
    /// At which of them.
    pub url: Option<String>,
    /// The leader that it sees: then it serves writes; or why it cannot be told what it is.
    pub says: Option<String>,
    /// How to stop it and let it join, if the config file has its host and its service.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cure: Option<String>,
}

/// What is found at the addresses of an old member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum OldMemberState {
    /// No server runs there, or only one of another cluster, such as the new one.
    Gone,
    /// It cannot be told.
    Unseen,
    /// It runs without a leader: it serves no write.
    Lives,
    /// ZooKeeper and Consul: it runs, and the recovered cluster does not list it. It may take writes.
    Unlisted,
    /// It runs and sees a leader: it takes writes.
    Serves,
}

impl OldMember {
    pub fn new(member: &MemberPlan, found: OldMemberState, says: Option<String>) -> OldMember {
        OldMember { name: member.name.clone(), id: member.id.clone(), found, url: None, says, cure: None }
    }
}

impl Plan {
    /// Whether lost members that return can make a quorum of their own.
    pub fn leaves_old_cluster(&self) -> bool {
        !self.keeps_cluster() || self.members.iter().any(|member| member.begins_new_list())
    }
}

/// Looks for every member of the cluster that was lost.
pub async fn find_old_members(
    plan: &Plan,
    target: Target,
    options: &ObserveOptions,
) -> Result<Vec<OldMember>, OpenError> {
    let mut found = match target.backend {
        BackendKind::Etcd => {
            let mut found = find_by_cluster_id(plan, &Etcd::open(target.clone())?).await;
            for (old, member) in
                found.iter_mut().zip(&plan.members).filter(|(old, _)| old.found > OldMemberState::Unseen)
            {
                old.cure = describe_cure(member, &target);
            }
            found
        }
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
            find_by_member_list(plan, target, options).await?
        }
    };
    doubt_unaddressed(plan, &mut found);
    Ok(found)
}

/// A run that was taken over keeps only the addresses that this machine knows. Silence at no address proves nothing.
fn doubt_unaddressed(plan: &Plan, found: &mut [OldMember]) {
    let left_out = plan.members.iter().filter(|member| member.becomes == MemberOutcome::LeftOut);
    for member in left_out.filter(|member| member.urls.is_empty()) {
        if let Some(old) = found.iter_mut().find(|old| old.name == member.name) {
            let says = "this machine knows no address of it. Make sure that its host is off.";
            *old = OldMember::new(member, OldMemberState::Unseen, Some(says.to_owned()));
        }
    }
}

/// The first of its URLs is that for clients.
fn describe_cure(member: &MemberPlan, target: &Target) -> Option<String> {
    let declared = target.members.get(&member.name).filter(|_| member.becomes == MemberOutcome::LeftOut)?;
    let data = ServerData { dir: declared.data_dir.clone()?, databases: Vec::new() };
    let stop = declared.service.as_ref()?.kind().stop_line(&data);
    let add = suggest_command(
        QuorateCommand::new("member add").with("--peer-urls", member.urls.get(1..)?),
        target,
        &[&member.name],
    );
    Some(format!(
        "As root on {}: `{stop}`. When all old members have ended, `{add}` sets its data aside and lets it join.",
        declared.host.as_ref()?.name()
    ))
}

/// The recovered cluster of ZooKeeper or Consul has the old id. An old member is a server that runs and is not in its list.
async fn find_by_member_list(
    plan: &Plan,
    target: Target,
    options: &ObserveOptions,
) -> Result<Vec<OldMember>, OpenError> {
    let with_outcome = |outcome| plan.members.iter().filter(move |member| member.becomes == outcome);
    let endpoints = plan
        .members
        .iter()
        .filter(|member| member.begins_new_list())
        .filter_map(|member| member.urls.first().cloned())
        .collect();
    let dialer = target.dialer.clone();
    let survivor = open_backend(&Target { endpoints, members: Default::default(), ..target })?;
    let now = survivor.observe(&ObserveOptions { state_dir: None, ..options.clone() }).await.common;
    let looks = with_outcome(MemberOutcome::LeftOut).map(async |member| {
        let url = find_open_port(&dialer, &member.urls).await.cloned();
        // Of a new host that was lost during a run, the plan has only the client address.
        let mut listed = now
            .members
            .iter()
            .flat_map(|one| one.peer_urls.iter().chain(&one.client_urls).chain(&one.endpoint));
        let is_listed = listed.any(|url| member.urls.contains(url));
        let (found, says) = match now.unconfirmed_membership_reason() {
            _ if url.is_none() => (OldMemberState::Gone, None),
            Some(_) => (
                OldMemberState::Unseen,
                Some("the recovered server reports no members, and a server runs at".into()),
            ),
            None if is_listed => (OldMemberState::Gone, None),
            None => (OldMemberState::Unlisted, None),
        };
        OldMember { url, ..OldMember::new(member, found, says) }
    });
    Ok(join_all(looks).await)
}

async fn find_by_cluster_id(plan: &Plan, etcd: &Etcd) -> Vec<OldMember> {
    let looks = plan.members.iter().map(|member| async move {
        let mut worst = OldMember::new(member, OldMemberState::Gone, None);
        for (url, (found, says)) in member
            .urls
            .iter()
            .zip(join_all(member.urls.iter().map(|url| probe_address(url, plan, etcd))).await)
        {
            if found > worst.found {
                worst = OldMember { found, says, url: Some(url.clone()), ..worst };
            }
        }
        worst
    });
    join_all(looks).await
}

async fn probe_address(url: &str, plan: &Plan, etcd: &Etcd) -> (OldMemberState, Option<String>) {
    match etcd.fetch_cluster_id(url, Deadline::after(PROBE_TIMEOUT)).await {
        Ok(Some(id)) if id == plan.cluster_id => {}
        Ok(Some(_)) => return (OldMemberState::Gone, None),
        Ok(None) => {
            return (OldMemberState::Unseen, Some("the server that answers there is not etcd".into()));
        }
        Err(trouble) if is_unreachable(&trouble) => return (OldMemberState::Gone, None),
        Err(trouble) => return (OldMemberState::Unseen, Some(trouble.to_string())),
    }
    // A peer port says no more; a client port does.
    match etcd.fetch_status(url, Deadline::after(PROBE_TIMEOUT)).await.ok().and_then(|status| status.leader) {
        Some(leader) => (OldMemberState::Serves, Some(format!("its leader is {leader}"))),
        None => (OldMemberState::Lives, None),
    }
}

impl MemberPlan {
    fn begins_new_list(&self) -> bool {
        matches!(self.becomes, MemberOutcome::Alone | MemberOutcome::Seed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::recover::testing::SampleLayout;

    #[test]
    fn a_member_without_a_known_address_is_not_called_gone() {
        let mut plan = SampleLayout::Whole.plan();
        plan.members[1].becomes = MemberOutcome::LeftOut;
        (plan.members[2].becomes, plan.members[2].urls) = (MemberOutcome::LeftOut, Vec::new());
        let mut found: Vec<OldMember> =
            plan.members.iter().map(|member| OldMember::new(member, OldMemberState::Gone, None)).collect();
        doubt_unaddressed(&plan, &mut found);
        let states: Vec<OldMemberState> = found.iter().map(|old| old.found).collect();
        assert_eq!(states, [OldMemberState::Gone, OldMemberState::Gone, OldMemberState::Unseen]);
    }
}
