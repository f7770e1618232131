use crate::plan::member_ref::check_members_serve;
use crate::plan::prelude::*;

/// The cluster has a quorum, and all these members follow its leader. It is waited for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MembersServe {
    /// Those that served when the plan was made.
    pub members: Vec<MemberRef>,
}

#[async_trait(?Send)]
impl Condition for MembersServe {
    fn describe(&self) -> String {
        let names: Vec<&str> = self.members.iter().map(|member| member.name.as_str()).collect();
        format!("the cluster serves with {}", names.join(", "))
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let look = async || check_members_serve(&driver.observe_same_cluster().await?.common, &self.members);
        met_unless(driver.wait_until(look).await)
    }
}
