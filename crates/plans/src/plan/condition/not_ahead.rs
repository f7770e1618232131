use crate::plan::MemberDirs;
use crate::plan::prelude::*;

/// The log of one member has no entry after the last one of another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NotAhead {
    /// The data of the member.
    pub at: MemberDirs,
    /// The data that has to go at least as far.
    pub of: MemberDirs,
}

#[async_trait(?Send)]
impl Condition for NotAhead {
    fn describe(&self) -> String {
        format!("{} has no entry that {} lacks", self.at.dir.display(), self.of.dir.display())
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let read = async |at: &MemberDirs| {
            driver
                .read_position(at)
                .await?
                .with_context(|| format!("the log of {} cannot be read", at.dir.display()))
        };
        // In this order, because both can grow meanwhile.
        let own = read(&self.at).await?;
        let other = read(&self.of).await?;
        Ok(met_or(own <= other, || {
            format!(
                "clients may have written: {} on {} has entries that the first member lacks",
                self.at.dir.display(),
                self.at.host
            )
        }))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.find_position(&self.at.dir) <= model.find_position(&self.of.dir)
    }
}
