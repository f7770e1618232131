use super::PROBE_TIMEOUT;
use crate::backend::etcd::recovery::{is_unanswered, is_unreachable};
use crate::plan::prelude::*;
use futures_util::future::join_all;

/// No server answers as a member of the cluster at any of these client or peer URLs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterSilent {
    /// Client and peer URLs.
    pub urls: Vec<String>,
    /// Hex id.
    pub cluster_id: String,
    /// Whether their hosts showed them stopped: then what accepts a connection there and is no etcd is a proxy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub held: bool,
}

#[async_trait(?Send)]
impl Condition for ClusterSilent {
    fn describe(&self) -> String {
        format!("no server of cluster {} answers at {}", self.cluster_id, self.urls.join(", "))
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        let ids = [self.cluster_id.as_str(), &decimal_id(&self.cluster_id)];
        function_call("silent", &chain_words(&ids, &self.urls))
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let etcd = driver.etcd()?;
        let asked = self.urls.iter().map(|url| etcd.fetch_cluster_id(url, Deadline::after(PROBE_TIMEOUT)));
        // A server that was started without a quorum answers only at its peer URL.
        let mut unknown = None;
        for (url, answer) in self.urls.iter().zip(join_all(asked).await) {
            match answer {
                Ok(Some(found)) if found == self.cluster_id => {
                    return Ok(CheckResult::No(format!("{url} answers as a member of this cluster")));
                }
                Ok(Some(_)) => {}
                Err(trouble) if driver.is_way_broken(url, &trouble) => {
                    unknown = unknown.or(Some(format!("{url}: {trouble}")))
                }
                // A proxy before a server whose host shows that it does not run.
                Ok(None) if self.held => {}
                Err(trouble) if self.held && is_unanswered(&trouble) => {}
                Ok(None) => unknown = unknown.or(Some(format!("{url} answers, but it is not etcd"))),
                Err(trouble) if is_unreachable(&trouble) => {}
                Err(trouble) => unknown = unknown.or(Some(format!("{url}: {trouble}"))),
            }
        }
        Ok(unknown.map_or(CheckResult::Yes, CheckResult::Unknown))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        !self.urls.iter().any(|url| model.running_cluster(url) == Some(&self.cluster_id))
    }
}
