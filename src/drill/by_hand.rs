//! A person recovers the lab. The drill only watches, and then judges as always.

use super::context::DrillContext;
use super::writer::WriteLoad;
use crate::error::ErrorChain;
use crate::quorum::{QuorumState, assess_quorum};
use crate::quote;
use crate::transport::Deadline;
use std::time::Duration;

/// A multiple of `--max-outage`: a team that is late may still finish, and learns how late it was.
const PATIENCE_FACTOR: u32 = 2;
const POLL_INTERVAL: Duration = Duration::from_millis(500);

const RECOVERS: &str = "the operator recovers the cluster";

impl DrillContext<'_> {
    /// `None` if the cluster has not come back in time.
    pub(super) async fn lose_quorum_and_hand_over(
        &self,
        members: &[String],
    ) -> Result<Option<WriteLoad>, ErrorChain> {
        let (dead, left) = self.split_majority(members);
        let load = self.start_writers(&left[..1]).await?;
        let fault = self.lose_quorum(dead).await?;
        // A person could move them back, and recover nothing.
        for member in self.read_lab()?.members.iter().filter(|member| dead.contains(&member.name)) {
            std::fs::remove_dir_all(super::context::lost_data_dir(&member.data_dir))?;
        }
        let patience = self.request.max_outage.saturating_mul(PATIENCE_FACTOR);
        self.brief_operator(patience)?;
        if let Err(why) =
            self.timeline.time_phase("by hand", self.wait_for_operator(Deadline::after(patience))).await
        {
            self.expect(RECOVERS, false, format!("after {}: {why}", humantime::format_duration(patience)));
            load.stop().await;
            return Ok(None);
        }
        self.expect(RECOVERS, true, self.request.operator.clone());
        self.wait_for_full_size(fault).await;
        self.check_write_outage(fault, &load).await;
        Ok(Some(load))
    }

    fn brief_operator(&self, patience: Duration) -> Result<(), ErrorChain> {
        let config = self.read_lab()?.config;
        let check = quote::shell_join(
            &["quorate", "check", "--config", &config.to_string_lossy()].map(str::to_owned),
        );
        let [goal, patience] = [self.request.max_outage, patience].map(humantime::format_duration);
        self.log(&format!("your turn: bring back all {} members, and lose no write", self.request.nodes));
        self.log(&format!("clients must write again within {goal}; the drill waits for {patience}"));
        if self.request.backend.profile().members.starts_sealed {
            self.log(&format!(
                "the unseal key is in {}",
                self.entry.dir.join(crate::lab::UNSEAL_KEY_FILE).display()
            ));
        }
        self.log(&format!("begin in another terminal with: {check}"));
        Ok(())
    }

    /// The error is what is still missing.
    async fn wait_for_operator(&self, deadline: Deadline) -> Result<(), ErrorChain> {
        loop {
            let quorum = assess_quorum(&self.observe(None).await.common);
            let missing = if quorum.state != QuorumState::Healthy || quorum.voters != self.request.nodes {
                quorum.why
            } else if self.environment.recovery.has_open_run(&self.request.lab) {
                "the recovery is unfinished".to_owned()
            } else {
                return Ok(());
            };
            if deadline.remaining().is_zero() {
                return Err(ErrorChain::msg(missing));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
