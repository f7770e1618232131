use crate::facts::{CommonFacts, Observed};
use crate::plan::prelude::*;
use crate::quorum::{self, QuorumState};

/// The only voter does not serve. Other servers do not matter, and may be switched off.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NotServing {
    /// Client URL of the voter.
    pub endpoint: String,
}

#[async_trait(?Send)]
impl Condition for NotServing {
    fn describe(&self) -> String {
        format!("{} does not serve", self.endpoint)
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        Ok(self.judge(&driver.observe_members().await.common))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        !model.has_leader(&self.endpoint)
    }
}

impl NotServing {
    fn judge(&self, common: &CommonFacts) -> CheckResult {
        let quorum = quorum::assess_quorum(common);
        let voter = common.members.iter().find(|member| member.endpoint.as_ref() == Some(&self.endpoint));
        let is_out = voter.is_some_and(|voter| match &voter.trouble {
            Some(trouble) => trouble.kind.proves_down(),
            None => voter.reachable && voter.leader == Observed::Known(None),
        });
        match quorum.state {
            QuorumState::Lost => CheckResult::Yes,
            QuorumState::Unknown if is_out => CheckResult::Yes,
            QuorumState::Unknown => CheckResult::Unknown(quorum.why),
            QuorumState::Healthy | QuorumState::Degraded | QuorumState::AtRisk => {
                CheckResult::No(format!("the cluster has a quorum: {}", quorum.why))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{BackendKind, Member, MembershipSource, Observed, Trouble, TroubleKind};

    fn silent(name: &str, kind: TroubleKind) -> Member {
        Member {
            id: name.into(),
            name: name.into(),
            voter: true,
            started: true,
            endpoint: Some(format!("{name}:2181")),
            trouble: Some(Trouble::new(kind, "no answer")),
            ..Member::default()
        }
    }

    #[test]
    fn servers_that_are_switched_off_do_not_matter() {
        let judge = |kind| {
            let off = |name| silent(name, TroubleKind::ConnectTimeout);
            let members = vec![silent("n1", kind), off("n2"), off("n3")];
            let common = CommonFacts {
                backend: BackendKind::Etcd,
                members,
                membership: Observed::Known(MembershipSource::Cluster),
                endpoints: Vec::new(),
                cluster_ids: Vec::new(),
                unlisted: Vec::new(),
                views: Vec::new(),
                own_certificate: None,
                api_server_certificates: Default::default(),
                zones_declared: false,
                backups: None,
                data_dirs: Default::default(),
                machines: Default::default(),
                drills: None,
                baseline: None,
                votes: Default::default(),
                forming: None,
                relayed_leader: None,
                foreign_servers: Vec::new(),
                silent_retired: Vec::new(),
                activity: None,
                workload: None,
                runs: Vec::new(),
            };
            NotServing { endpoint: "n1:2181".into() }.judge(&common)
        };
        assert_eq!(judge(TroubleKind::ConnectionRefused), CheckResult::Yes);
        assert!(matches!(judge(TroubleKind::ConnectTimeout), CheckResult::Unknown(_)));
    }
}
