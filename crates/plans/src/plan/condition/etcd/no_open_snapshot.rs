use crate::plan::prelude::*;
use futures_util::future::join_all;

/// None of these members sends or receives a snapshot. One that does stays locked in its defragmentation until the snapshot
/// ends. It is waited for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NoOpenSnapshot {
    /// The members that are asked.
    pub members: Vec<MemberRef>,
}

#[async_trait(?Send)]
impl Condition for NoOpenSnapshot {
    fn describe(&self) -> String {
        "no snapshot is running".to_owned()
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let etcd = driver.etcd()?;
        let ask = async |member: &MemberRef| {
            let name = &member.name;
            let unknown =
                |why: String| Delay::Surprise(format_err!("the metrics of {name} do not tell: {why}"));
            match etcd.fetch_activity(&member.endpoint, Deadline::after(QUERY_TIMEOUT)).await {
                Err(trouble) => Err(unknown(trouble.to_string())),
                Ok(activity) => match activity.has_open_snapshot {
                    Some(true) => {
                        Err(Delay::Expected(format_err!("{name} is sending or receiving a snapshot")))
                    }
                    Some(false) => Ok(()),
                    None => Err(unknown("they do not count calls".into())),
                },
            }
        };
        let look = async || join_all(self.members.iter().map(ask)).await.into_iter().collect();
        met_unless(driver.wait_until(look).await)
    }
}
