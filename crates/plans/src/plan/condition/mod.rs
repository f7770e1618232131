//! Conditions: what must be so before a step, and what is so after it. All that is known about one is in its file: its
//! data, its words, its form in a script, what changes it, how it is checked, and how on the tests' model. A new one needs
//! its file, and a variant of [`AnyCondition`].

mod changes_allowed;
mod container_replaced;
mod etcd;
mod file_hash;
mod free_space;
mod in_gossip;
mod in_use;
mod log_replayable;
mod may_restart;
mod member_silent;
mod members_answer;
mod members_changed;
mod members_serve;
mod no_client_write;
mod no_other_run;
mod not_ahead;
mod not_serving;
mod path_absent;
mod path_exists;
mod ports_closed;
mod process_gone;
mod quorum_lost;
mod quorum_serves;
mod same_node_count;
mod server_seeded;
mod service_released;
mod service_running;
mod service_stopped;
mod starts_at_boot;
mod unlocked;
mod unmoved;
mod wal_opened;

pub use self::{
    changes_allowed::ChangesAllowed, container_replaced::ContainerReplaced, file_hash::FileHash,
    free_space::FreeSpace, in_gossip::InGossip, in_use::InUse, log_replayable::LogReplayable,
    may_restart::MayRestart, member_silent::MemberSilent, members_answer::MembersAnswer,
    members_changed::MembersChanged, members_serve::MembersServe, no_client_write::NoClientWrite,
    no_other_run::NoOtherRun, not_ahead::NotAhead, not_serving::NotServing, path_absent::PathAbsent,
    path_exists::PathExists, ports_closed::PortsClosed, process_gone::ProcessGone, quorum_lost::QuorumLost,
    quorum_serves::QuorumServes, same_node_count::SameNodeCount, server_seeded::ServerSeeded,
    service_released::ServiceReleased, service_running::ServiceRunning, service_stopped::ServiceStopped,
    starts_at_boot::StartsAtBoot, unlocked::Unlocked, unmoved::Unmoved, wal_opened::WalOpened,
};
pub use etcd::*;
pub(crate) use ports_closed::find_open_port;

use super::Plan;
use super::prelude::*;

variants! {
    /// Something that is so or not, and can be checked without changing it. `host` names one of the plan's hosts.
    pub enum AnyCondition, condition: Condition {
        PathExists(PathExists),
        PathAbsent(PathAbsent),
        Hash(FileHash),
        FreeSpace(FreeSpace),
        Unlocked(Unlocked),
        InUse(InUse),
        ServiceStopped(ServiceStopped),
        ServiceRunning(ServiceRunning),
        ServiceReleased(ServiceReleased),
        ProcessGone(ProcessGone),
        NoOtherRun(NoOtherRun),
        ServerSeeded(ServerSeeded),
        QuorumLost(QuorumLost),
        QuorumServes(QuorumServes),
        NotServing(NotServing),
        NoClientWrite(NoClientWrite),
        InGossip(InGossip),
        PortsClosed(PortsClosed),
        SameNodeCount(SameNodeCount),
        LogReplayable(LogReplayable),
        Unmoved(Unmoved),
        WalOpened(WalOpened),
        MembersAnswer(MembersAnswer),
        NotAhead(NotAhead),
        MembersServe(MembersServe),
        MayRestart(MayRestart),
        MemberSilent(MemberSilent),
        ChangesAllowed(ChangesAllowed),
        MembersChanged(MembersChanged),
        ContainerReplaced(ContainerReplaced),
        StartsAtBoot(StartsAtBoot),
        /// A condition that only etcd has.
        Etcd(EtcdCondition),
    }
}

#[async_trait(?Send)]
pub trait Condition {
    fn condition(&self) -> &dyn Condition
    where
        Self: Sized,
    {
        self
    }

    /// What must be so, as a lower-case phrase. Paths and URLs are raw: the renderer escapes them.
    fn describe(&self) -> String;

    /// Why it can take long to become true, as a lower-case phrase.
    fn explain_delay(&self) -> Option<&'static str> {
        None
    }

    /// The hosts from which a script can check the condition.
    fn scope(&self) -> Scope<'_> {
        Scope::StepHost
    }

    /// The call of the shell library that checks it. A plan with a condition that no shell can check is not given as
    /// scripts: its operations have no form there either.
    fn shell(&self, _script: &ScriptContext<'_>) -> String {
        "false".to_owned()
    }

    /// Whether an operation that works on the resource may change the answer: then a dry run cannot check it.
    fn is_changed_by(&self, resource: &Resource<'_>) -> bool {
        match self.scope() {
            Scope::Path(host, path) => resource.covers(host, path) || *resource == Resource::Servers(host),
            Scope::Host(host) => *resource == Resource::Servers(host),
            Scope::StepHost | Scope::AnyHost => {
                matches!(resource, Resource::Servers(_) | Resource::Member(_))
            }
        }
    }

    /// Whether only a new plan helps once it does not hold.
    fn outdates_plan(&self) -> bool {
        false
    }

    /// Whether an election or a late answer makes it false for a moment. As a precondition, it is then waited for.
    fn can_lapse(&self) -> bool {
        false
    }

    /// The error says why it cannot be seen.
    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain>;

    /// Whether it is so on the model of the tests, which has only recoveries.
    #[cfg(test)]
    fn holds_in(&self, _: &ModelState) -> bool {
        unreachable!("the model does not know whether {}", self.describe())
    }
}

/// The hosts whose scripts can check a condition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope<'a> {
    /// Only this host: the condition is about a path there.
    Path(&'a str, &'a Path),
    /// Only this host: the condition is about its servers.
    Host(&'a str),
    /// The one that does the step.
    StepHost,
    /// All: scripts of other hosts wait for it.
    AnyHost,
}

/// The script in which a condition is checked.
pub struct ScriptContext<'a> {
    pub host: &'a str,
    pub plan: &'a Plan,
}
