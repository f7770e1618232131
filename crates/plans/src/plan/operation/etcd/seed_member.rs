use super::SeedJoiner;
use crate::plan::prelude::*;

/// The data directory of a member that joins a cluster that serves. It lists no members: the leader may send its log from the
/// first entry, and a server ignores an entry that adds a member that it already knows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SeedMember {
    /// Whichever voter answers is asked for the id, in place of its `through`.
    pub joiner: SeedJoiner,
}

#[async_trait(?Send)]
impl Operation for SeedMember {
    fn commands(&self) -> Vec<Vec<String>> {
        self.joiner.commands()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        self.joiner.resources()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let joiner = SeedJoiner { through: driver.find_voter_endpoint().await?, ..self.joiner.clone() };
        joiner.make_directory(driver, consent, |_| &[]).await
    }
}
