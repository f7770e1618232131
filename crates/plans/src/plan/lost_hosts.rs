//! Members whose hosts are lost during a run: finds them, and takes them off the list of the new cluster.

use super::driver::{LiveDriver, QUERY_TIMEOUT};
use super::operation::etcd::retry_until_ready;
use super::{MemberPlan, Plan};
use crate::backend::membership::Membership;
use crate::consent::Consent;
use crate::error::{ErrorChain, ErrorContext, bail};
use crate::facts::BackendKind;
use crate::host::HostError;
use crate::transport::Deadline;
use futures_util::future::join_all;

impl LiveDriver {
    /// The members of the plan whose hosts do not answer now.
    pub async fn find_silent_hosts(&self, plan: &Plan) -> Vec<String> {
        let used = plan.members.iter().filter(|member| plan.uses_member(member));
        let looks = used.map(async |member| {
            self.is_host_silent(member.host.as_ref()?).await.then(|| member.name.clone())
        });
        join_all(looks).await.into_iter().flatten().collect()
    }

    pub(super) async fn is_host_silent(&self, name: &str) -> bool {
        let Ok(host) = self.find_host(name) else { return false };
        let answer = host.user_id(Deadline::after(QUERY_TIMEOUT)).await;
        matches!(answer, Err(HostError::Unreachable { .. } | HostError::TimedOut { .. }))
    }

    /// Selects the members whose servers answer.
    pub async fn find_answering<'a>(&self, members: &[&'a MemberPlan]) -> Vec<&'a MemberPlan> {
        let facts = self.observe_quorum().await;
        let is_live = |planned: &&MemberPlan| {
            facts
                .common
                .reachable_members()
                .any(|member| member.endpoint.as_ref().is_some_and(|url| planned.urls.contains(url)))
        };
        members.iter().copied().filter(is_live).collect()
    }

    pub(super) async fn remove_from_list(
        &self,
        lost: &[&MemberPlan],
        consent: &Consent,
    ) -> Result<(), ErrorChain> {
        match self.backend().kind() {
            // It has room for one learner. A member that was removed stops by itself when it returns.
            BackendKind::Etcd => {}
            // The others join beside it. It has data of the new cluster, or none, and cannot make a quorum.
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => return Ok(()),
        }
        let (etcd, facts) = (self.etcd()?, self.observe_quorum().await);
        let through = facts
            .common
            .reachable_members()
            .filter(|member| member.voter)
            .find_map(|member| member.endpoint.as_ref());
        let through = through.context("no member answers")?;
        let (cluster, members) = etcd.fetch_members(through, Deadline::after(QUERY_TIMEOUT)).await?;
        if Some(&cluster) != self.cluster_id.as_ref() {
            bail!("{through} is a member of another cluster, {cluster}");
        }
        let is_lost = |url: &String| lost.iter().any(|member| member.urls.contains(url));
        for member in members.iter().filter(|member| member.peer_urls.iter().any(is_lost)) {
            retry_until_ready(|| {
                etcd.remove_member(consent, through, &member.id, Deadline::after(QUERY_TIMEOUT))
            })
            .await?;
        }
        Ok(())
    }
}
