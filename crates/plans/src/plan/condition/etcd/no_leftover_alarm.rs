use crate::plan::prelude::*;

/// No alarm is set for a member that does not exist any more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NoLeftoverAlarm {
    /// Client URL.
    pub endpoint: String,
    /// Hex id.
    pub cluster_id: String,
}

#[async_trait(?Send)]
impl Condition for NoLeftoverAlarm {
    fn describe(&self) -> String {
        "no alarm is set for a member that no longer exists".into()
    }

    fn shell(&self, _: &ScriptContext<'_>) -> String {
        function_call("no_leftover_alarm", &[&self.endpoint, &decimal_id(&self.cluster_id)])
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let leftover = find_leftover_alarms(driver, &self.endpoint).await?;
        Ok(met_or(leftover.is_empty(), || format!("alarms are set for {}", leftover.join(", "))))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.serves(&self.endpoint, &self.cluster_id)
    }
}

/// Hex ids of members with alarms that are not in the list.
pub(crate) async fn find_leftover_alarms(
    driver: &LiveDriver,
    endpoint: &str,
) -> Result<Vec<String>, ErrorChain> {
    let deadline = Deadline::after(QUERY_TIMEOUT);
    let (_, members) = driver.etcd()?.fetch_members(endpoint, deadline).await?;
    let alarmed = driver.etcd()?.fetch_alarmed_members(endpoint, deadline).await?;
    Ok(alarmed.into_iter().filter(|id| !members.iter().any(|member| member.id == *id)).collect())
}
