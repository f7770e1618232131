use super::StopService;
use crate::diagnostic;
use crate::facts::{Member, TroubleKind};
use crate::plan::prelude::*;
use crate::plan::service::read_status;
use crate::service::{RunStatus, Service};
use std::time::Duration;

/// Between two looks at the other members.
const WATCH_INTERVAL: Duration = Duration::from_secs(1);

/// How long a stop may go on once it has hit another member.
const STOP_GRACE: Duration = Duration::from_secs(3);

/// Stops a member of a cluster that serves, and keeps it from starting. If it leads, it hands over first. If another member goes
/// down with it, the service is started again at once: it may be that one's.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StopMember {
    /// The member.
    pub member: MemberRef,
    /// Members that are preferred as the next leader.
    pub finished: Vec<MemberRef>,
    /// Its service.
    pub stop: StopService,
}

#[async_trait(?Send)]
impl Operation for StopMember {
    fn commands(&self) -> Vec<Vec<String>> {
        self.stop.commands()
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        self.stop.resources()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        driver.hand_over_before_stop(&self.member, &self.finished, consent).await?;
        let before = driver.observe_members().await.common;
        let own = self.member.find(&before).map(Member::label);
        let others: Vec<MemberRef> = before
            .reachable_members()
            .filter(|other| Some(other.label()) != own)
            .map(MemberRef::from)
            .collect();
        driver
            .last_stopped
            .replace(self.member.find_serving(&before).ok().map(|_| self.stop.service.clone()));
        let was_running =
            read_status(driver, &self.stop.host, &self.stop.service, false).await? != RunStatus::Stopped;
        let mut stop = self.stop.apply(driver, consent);
        if !was_running {
            return stop.await;
        }
        let lost = tokio::select! {
            stopped = &mut stop => match find_lost_member(driver, &others).await {
                Some(lost) => lost,
                None => return stopped,
            },
            lost = watch_members(driver, &others) => {
                Deadline::after(STOP_GRACE).run(&mut stop).await;
                lost
            }
        };
        let name = &self.member.name;
        let end = match self.start_again(driver, consent).await {
            Ok(()) => "so that service was started again".to_owned(),
            Err(why) => format!("and that service could not be started again ({why})"),
        };
        Err(format_err!(
            "{lost} went down when the service of {name} was stopped, {end}. Check `host` and `service` of {name} in the \
             config file"
        ))
    }

    async fn is_idle(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        self.stop.is_idle(driver).await
    }
}

impl StopMember {
    /// Does not look for the member's process, which may still run, though the service does not.
    async fn start_again(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let service = Service::new(driver.find_host(&self.stop.host)?, &self.stop.service.manager, None);
        let deadline = Deadline::after(driver.limits.service);
        service.allow_start(consent, deadline).await?;
        service.start(consent, deadline).await.map_err(ErrorChain::from)
    }
}

async fn watch_members(driver: &LiveDriver, members: &[MemberRef]) -> String {
    loop {
        diagnostic::pause(WATCH_INTERVAL).await;
        if let Some(lost) = find_lost_member(driver, members).await {
            return lost;
        }
    }
}

/// One whose port is closed, or that a proxy cannot reach, in two looks. A slow one is not lost.
async fn find_lost_member(driver: &LiveDriver, members: &[MemberRef]) -> Option<String> {
    let look = async || {
        let facts = driver.observe_members().await.common;
        let is_lost = |member: &&MemberRef| {
            let trouble =
                member.find(&facts).and_then(|found| found.trouble.as_ref()).map(|trouble| trouble.kind);
            matches!(
                trouble,
                Some(TroubleKind::ConnectionRefused | TroubleKind::EmptyReply | TroubleKind::ConnectionReset)
            )
        };
        members.iter().find(is_lost).map(|member| member.name.clone())
    };
    look().await?;
    look().await
}
