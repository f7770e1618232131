use super::{etcdctl, retry_until_ready};
use crate::backend::membership::{MemberChangeError, Membership};
use crate::dialer::Dialer;
use crate::facts::TroubleKind;
use crate::plan::prelude::*;
use crate::transport::address::Address;
use crate::transport::exchange::connect_probe;
use futures_util::future::join_all;
use std::time::Duration;

/// A server that has just started has opened its peer port after this time.
const LISTEN_TIME: Duration = Duration::from_secs(5);

const PROBE_TIMEOUT: Duration = Duration::from_secs(1);

/// Gives the learner a vote as soon as the server finds it ready.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Promote {
    /// Client URL of the member that is asked.
    pub through: String,
    /// Hex id.
    pub cluster_id: String,
    /// Peer URL of the member.
    pub peer_url: String,
}

#[async_trait(?Send)]
impl Operation for Promote {
    fn commands(&self) -> Vec<Vec<String>> {
        let list = etcdctl(&self.through, &["member", "list"]);
        vec![list, etcdctl(&self.through, &["member", "promote", "ID"])]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let cluster = decimal_id(&self.cluster_id);
        Some(vec![function_call("promote", &[&self.through, &cluster, &self.peer_url])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.through)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let etcd = driver.etcd()?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let (cluster, members) = etcd.fetch_members(&self.through, deadline).await?;
        let member = members.iter().find(|member| member.peer_urls.contains(&self.peer_url));
        let Some(member) = member.filter(|_| cluster == self.cluster_id) else {
            bail!("{} is not a member of {}", self.peer_url, self.cluster_id);
        };
        let urls: Vec<&String> = members.iter().flat_map(|member| &member.peer_urls).collect();
        let starting = Deadline::after(LISTEN_TIME);
        retry_until_ready(|| async {
            let deadline = Deadline::after(QUERY_TIMEOUT);
            match etcd.promote_learner(consent, &self.through, &member.id, deadline).await {
                Err(MemberChangeError::NotYet(why)) if starting.remaining().is_zero() => {
                    let cause = explain_closed_port(&driver.target.dialer, &urls).await;
                    Err(MemberChangeError::NotYet(
                        cause.map_or_else(|| why.clone(), |cause| format!("{why}; {cause}")),
                    ))
                }
                answer => answer,
            }
        })
        .await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        if !model.replicas.is_empty() && !model.has_leader(&self.peer_url) {
            bail!("it has not caught up");
        }
        match model.listed.insert(self.peer_url.clone(), true) {
            Some(false) => Ok(()),
            _ => Err(format_err!("it is not a learner")),
        }
    }
}

/// etcd reports only that the learner is not in sync. A timeout proves nothing: a firewall may keep this machine from the peer ports.
async fn explain_closed_port(dialer: &Dialer, urls: &[&String]) -> Option<String> {
    let probes = urls.iter().map(async |url| {
        let address = Address::parse(url, false, 2380).ok()?;
        let trouble = connect_probe(dialer, &address, Deadline::after(PROBE_TIMEOUT)).await.err()?;
        (trouble.kind == TroubleKind::ConnectionRefused).then_some(url)
    });
    let url = join_all(probes).await.into_iter().flatten().next()?;
    Some(format!(
        "no process listens at the peer URL {url}. Add it to --listen-peer-urls of its server. If the URL is wrong, roll back, and \
         set `peer_url` of that member in the config file"
    ))
}
