use super::etcdctl;
use crate::backend::etcd::recovery::is_unreachable;
use crate::diagnostic;
use crate::facts::{Trouble, TroubleKind};
use crate::plan::member_ref::CatchUp;
use crate::plan::prelude::*;
use crate::plan::supervisor::Reminder;
use crate::value::format_bytes;
use std::time::Duration;

/// A member that serves no metrics for so long is lost: the connection of a call may never notice.
const SILENCE_LIMIT: Duration = Duration::from_secs(30);

const WATCH_INTERVAL: Duration = Duration::from_secs(2);

/// Writes the database of one member again without its free pages, and waits until it has caught up. If it leads, it hands over
/// first: leases are renewed through the leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Defragment {
    /// The member.
    pub member: MemberRef,
    /// Size of its file in bytes when the plan was made. If it is smaller, an earlier attempt has done the work.
    pub size: u64,
    /// Members that are preferred as the next leader.
    pub finished: Vec<MemberRef>,
}

#[async_trait(?Send)]
impl Operation for Defragment {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![etcdctl(&self.member.endpoint, &["--command-timeout=1h", "defrag"])]
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Member(&self.member.endpoint)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let MemberRef { id, name, endpoint, .. } = &self.member;
        let mut size = self.wait_for_size(driver).await?;
        let before = size.max(self.size);
        if size >= self.size {
            driver.hand_over(&self.member, &self.finished, consent).await?;
            let call =
                driver.etcd()?.defragment_member(consent, endpoint, id, Deadline::after(TRANSFER_TIMEOUT));
            let answer = driver.watch_member(&self.member, "is being defragmented", call).await?;
            // The server goes on when the connection breaks, as behind a proxy with a time limit.
            let may_go_on =
                |trouble: &Trouble| trouble.kind.means_hung() || trouble.kind == TroubleKind::Garbage;
            if answer.as_ref().err().is_none_or(may_go_on) {
                size = self.wait_for_size(driver).await?;
            }
            if size >= before {
                answer.with_context(|| name.to_string())?;
            }
        }
        driver.supervisor()?.notify(&format!(
            "{name}: from {} to {}",
            format_bytes(before),
            format_bytes(size)
        ));
        Ok(())
    }
}

impl Defragment {
    /// The size of its file, when it serves and has caught up.
    async fn wait_for_size(&self, driver: &LiveDriver) -> Result<u64, ErrorChain> {
        let mut catch_up = CatchUp::default();
        let look = async || {
            let facts = driver.observe_same_cluster().await?;
            let id = &self.member.find_serving(&facts.common)?.id;
            catch_up.check(&facts, &self.member)?;
            let mut statuses =
                facts.native.etcd().into_iter().flat_map(|etcd| etcd.responding_members(&facts.common));
            let size = statuses.find(|(_, status)| status.member_id == *id).map(|(_, status)| status.db_size);
            size.ok_or_else(|| Delay::Surprise(format_err!("{} reports no size", self.member.name)))
        };
        driver.wait_until(look).await
    }
}

impl LiveDriver {
    /// Waits for a call that takes as long as the database is large, but not for a member that is lost.
    pub(super) async fn watch_member<T>(
        &self,
        member: &MemberRef,
        activity: &str,
        call: impl Future<Output = T>,
    ) -> Result<T, ErrorChain> {
        let etcd = self.etcd()?;
        let mut reminder = Reminder::new(self.supervisor()?);
        let is_silence = |trouble: &Trouble| is_unreachable(trouble) || trouble.kind == TroubleKind::NoAnswer;
        let lost = async {
            let mut limit = Deadline::after(SILENCE_LIMIT);
            loop {
                diagnostic::pause(WATCH_INTERVAL).await;
                match etcd.fetch_activity(&member.endpoint, Deadline::after(QUERY_TIMEOUT)).await {
                    Err(trouble) if is_silence(&trouble) && limit.remaining().is_zero() => return trouble,
                    Err(trouble) if is_silence(&trouble) => {}
                    _ => limit = Deadline::after(SILENCE_LIMIT),
                }
                reminder.remind(&format!("{} {activity}", member.name));
            }
        };
        tokio::select! {
            answer = call => Ok(answer),
            trouble = lost => Err(ErrorChain::from(trouble).context(format!("{} has stopped answering, and may still be at work", member.name))),
        }
    }
}
