//! Hosts and servers of one plan: what operations and conditions work with.

mod awaited;
mod timeouts;

pub use timeouts::Timeouts;

use super::MemberPlan;
use super::access::RequestError;
use super::executor::{CheckResult, Driver, StepWatch};
use super::member_change::ChangeResult;
use super::supervisor::Supervisor;
use super::verified_snapshots::VerifiedSnapshots;
use super::{AnyCondition, AnyOperation, HoldContainers, LOCAL_HOST, Plan, StartService};
use crate::backend::consul::Consul;
use crate::backend::etcd::Etcd;
use crate::backend::vault::Vault;
use crate::backend::zookeeper::Zookeeper;
use crate::backend::{Backend, ObserveOptions, Occasion, OpenError};
use crate::consent::Consent;
use crate::diagnostic;
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::{BackendKind, Facts};
use crate::host::{FileContent, FileKind, Host, HostError, HostSpec, Hosts};
use crate::quorum::{self, Quorum};
use crate::start::ExpectedData;
use crate::target::Target;
use crate::transport::Deadline;
use async_trait::async_trait;
use awaited::AwaitedCondition;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

/// Time between two looks while waiting.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Interval between queries for an expected effect. A query leaves no line in a server's log.
const EFFECT_POLL_INTERVAL: Duration = Duration::from_millis(25);
/// A look at a host or a server.
pub(super) const QUERY_TIMEOUT: Duration = Duration::from_secs(5);
/// A look at all members. Silence of a member that is lost takes all of it.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(3);
/// Anything that moves a database.
pub(super) const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3600);
/// What a server may take for its own work beside a stop or a start: to agree to a change, to serve after it.
pub(super) const SERVER_TIMEOUT: Duration = Duration::from_secs(120);

/// A new leader refuses logins until it has applied its log.
const LOGIN_DELAY: Duration = Duration::from_secs(10);

#[derive(Debug, thiserror::Error)]
pub enum OpenDriverError {
    #[error(transparent)]
    Host(#[from] HostError),
    #[error(transparent)]
    Servers(#[from] OpenError),
    #[error("the plan is for {0}, not for {1}")]
    OtherPlace(String, String),
}

enum Servers {
    Etcd(Etcd),
    Zookeeper(Zookeeper),
    Consul(Consul),
    Vault(Vault),
}

impl Servers {
    fn open(target: &Target) -> Result<Servers, OpenError> {
        // A run looks many times, and the servers that it is starting may accept a connection and not answer.
        let target = Target { seeks_other_clusters: false, ..target.clone() };
        Ok(match target.backend {
            BackendKind::Etcd => Servers::Etcd(Etcd::open(target)?),
            BackendKind::Zookeeper => Servers::Zookeeper(Zookeeper::open(target)?),
            BackendKind::Consul => Servers::Consul(Consul::open(target)?),
            BackendKind::Vault => Servers::Vault(Vault::open(target)?),
        })
    }
}

/// Hosts and servers of one plan.
pub struct LiveDriver {
    hosts: BTreeMap<String, Rc<dyn Host>>,
    /// Has the connections of `hosts`.
    pub(super) machines: Hosts,
    servers: Servers,
    /// How a look at all members is taken.
    look: ObserveOptions,
    pub(super) target: Target,
    /// The id that the cluster reports after the plan, if it has one.
    pub(super) cluster_id: Option<String>,
    /// The members that the operator has called dead.
    dead: Vec<String>,
    supervisor: Option<Rc<dyn Supervisor>>,
    /// Changes of members that this process has asked for.
    pub(super) changes: RefCell<Vec<ChangeResult>>,
    pub(super) snapshots: VerifiedSnapshots,
    pub(super) limits: Timeouts,
    /// Takes lines for the operator, which are not escaped.
    notifier: Box<dyn Fn(&str)>,
    /// In place of the command that a run of another machine does not bring.
    pub(super) given_command: Option<String>,
    /// Whether that has been seen, and said.
    pub(super) has_lost_quorum: Cell<bool>,
    /// Whether a member that the run has stopped could bring the quorum back.
    pub(super) needs_member_back: Cell<bool>,
    has_named_busy_command: Cell<bool>,
    /// Client URLs that the last check of a stuck etcd has waited for in vain, and how.
    pub(super) silent_members: RefCell<BTreeMap<String, crate::facts::TroubleKind>>,
    awaited: RefCell<AwaitedCondition>,
    /// The service of the member that served until this process stopped it.
    pub(super) last_stopped: RefCell<Option<super::ServiceSpec>>,
}

impl LiveDriver {
    /// Reaches the plan's hosts; connects to nothing yet.
    pub fn new(
        plan: &Plan,
        target: &Target,
        look: ObserveOptions,
        limits: Timeouts,
    ) -> Result<LiveDriver, OpenDriverError> {
        let servers = Servers::open(target)?;
        let volumes = target.containers.as_ref().map(|containers| containers.volumes.clone());
        let place = volumes.as_ref().map(|volumes| volumes.runtime.place());
        for step in &plan.steps {
            // The current context of a kubeconfig can change between a run and its resumption.
            if let (AnyOperation::HoldContainers(HoldContainers { hold, .. }), Some(place)) =
                (&step.action, &place)
                && hold.place != *place
            {
                return Err(OpenDriverError::OtherPlace(hold.place.clone(), place.clone()));
            }
        }
        let machines = Hosts::new(limits.host).with_volumes(volumes);
        let mut hosts = BTreeMap::new();
        let here = (LOCAL_HOST.to_owned(), HostSpec::Local);
        let specs = plan.hosts.iter().map(|(name, spec)| (name.clone(), spec.clone()));
        for (name, spec) in specs.chain([here]) {
            hosts.insert(name, machines.open(&spec)?);
        }
        Ok(LiveDriver {
            hosts,
            machines,
            servers,
            look,
            target: target.clone(),
            cluster_id: plan.new_cluster_id.clone(),
            dead: plan.statements.iter().filter_map(|statement| statement.member.clone()).collect(),
            supervisor: None,
            changes: RefCell::default(),
            snapshots: VerifiedSnapshots::default(),
            limits,
            notifier: Box::new(|_| {}),
            given_command: None,
            has_lost_quorum: Cell::new(false),
            needs_member_back: Cell::new(false),
            has_named_busy_command: Cell::new(false),
            silent_members: RefCell::default(),
            awaited: RefCell::default(),
            last_stopped: RefCell::default(),
        })
    }

    #[must_use]
    pub fn with_notifier(self, notifier: impl Fn(&str) + 'static) -> LiveDriver {
        LiveDriver { notifier: Box::new(notifier), ..self }
    }

    pub(super) fn notify(&self, line: &str) {
        (self.notifier)(line);
    }

    #[must_use]
    pub fn with_command(self, given_command: Option<String>) -> LiveDriver {
        LiveDriver { given_command, ..self }
    }

    /// For the data of a backup, if that refuses the login of the target. The accounts of ZooKeeper are not in its data.
    #[must_use]
    pub fn with_backup_login(mut self, login: Option<crate::target::Auth>) -> LiveDriver {
        match (&mut self.servers, login) {
            (Servers::Etcd(etcd), Some(login)) => etcd.set_second_login(login),
            (Servers::Consul(consul), Some(login)) => consul.set_second_login(login),
            (Servers::Vault(vault), Some(login)) => vault.set_second_login(login),
            (Servers::Zookeeper(_), _) | (_, None) => {}
        }
        self
    }

    /// A plan of upkeep needs one.
    #[must_use]
    pub fn with_supervisor(self, supervisor: Rc<dyn Supervisor>) -> LiveDriver {
        LiveDriver { supervisor: Some(supervisor), ..self }
    }

    pub(super) fn supervisor(&self) -> Result<&dyn Supervisor, ErrorChain> {
        self.supervisor.as_deref().context("this step is not part of a recovery")
    }

    /// How the changes of members ended, in order.
    pub fn take_change_results(&self) -> Vec<ChangeResult> {
        self.changes.take()
    }

    /// Upkeep can take hours, and certificates expire meanwhile.
    pub(super) fn observe_options(&self) -> ObserveOptions {
        let now = self.supervisor.as_ref().map_or(self.look.now, |supervisor| supervisor.now());
        ObserveOptions { timeout: self.target.extend_timeout(QUORUM_TIMEOUT), now, ..self.look.clone() }
    }

    pub(super) fn etcd(&self) -> Result<&Etcd, ErrorChain> {
        match &self.servers {
            Servers::Etcd(etcd) => Ok(etcd),
            _ => Err(format_err!("this is not an etcd cluster")),
        }
    }

    pub(super) fn consul(&self) -> Result<&Consul, ErrorChain> {
        match &self.servers {
            Servers::Consul(consul) => Ok(consul),
            _ => Err(format_err!("this is not a Consul cluster")),
        }
    }

    pub(super) fn zookeeper(&self) -> Result<&Zookeeper, ErrorChain> {
        match &self.servers {
            Servers::Zookeeper(zookeeper) => Ok(zookeeper),
            _ => Err(format_err!("this is not a ZooKeeper ensemble")),
        }
    }

    pub(super) fn vault(&self) -> Result<&Vault, ErrorChain> {
        match &self.servers {
            Servers::Vault(vault) => Ok(vault),
            _ => Err(format_err!("this is not a Vault cluster")),
        }
    }

    /// What all systems can do.
    pub(super) fn backend(&self) -> &dyn Backend {
        match &self.servers {
            Servers::Etcd(etcd) => etcd,
            Servers::Zookeeper(zookeeper) => zookeeper,
            Servers::Consul(consul) => consul,
            Servers::Vault(vault) => vault,
        }
    }

    pub(super) fn find_host(&self, name: &str) -> Result<&dyn Host, ErrorChain> {
        self.hosts.get(name).map(AsRef::as_ref).with_context(|| format!("the plan has no host {name}"))
    }

    pub(super) fn local_host(&self) -> Result<&dyn Host, ErrorChain> {
        self.find_host(LOCAL_HOST)
    }

    pub(super) async fn observe_members(&self) -> Facts {
        let mut facts = self.backend().observe(&self.observe_options()).await;
        quorum::mark_dead_members(&mut facts.common, &self.dead);
        facts
    }

    /// Observes the cluster, but skips the facts that only checks read.
    pub(super) async fn observe_quorum(&self) -> Facts {
        let options =
            ObserveOptions { for_checks: false, occasion: Occasion::Single, ..self.observe_options() };
        let mut facts = self.backend().observe(&options).await;
        quorum::mark_vouched_members(&mut facts);
        facts
    }

    /// Observes servers that are starting: they are asked no more than the verdict on the quorum needs.
    pub(super) async fn observe_starting_members(&self) -> Facts {
        if let Ok(zookeeper) = self.zookeeper() {
            let facts = zookeeper.observe_client_ports(&self.observe_options()).await;
            if quorum::assess_quorum(&facts.common).state != quorum::QuorumState::Unknown {
                return facts;
            }
        }
        self.observe_members().await
    }

    pub(super) async fn assess_quorum(&self) -> Quorum {
        quorum::assess_quorum(&self.observe_members().await.common)
    }

    /// The way to a pod or a container can fail while its server runs. Only a refusal shows that it does not.
    pub(super) fn is_way_broken(&self, url: &str, trouble: &crate::facts::Trouble) -> bool {
        let Some(containers) = self.target.containers.as_ref().filter(|_| trouble.kind.means_out_of_reach())
        else {
            return false;
        };
        let member = crate::facts::Member { endpoint: Some(url.to_owned()), ..Default::default() };
        containers.platform.describe().find_container(&member).is_some()
    }

    /// Whether the host's files are this machine's.
    pub(super) fn is_local(&self, host: &str) -> bool {
        self.find_host(host).is_ok_and(|host| host.is_local())
    }

    pub(super) async fn write_record(
        &self,
        record: &Path,
        found: &serde_json::Value,
        consent: &Consent,
    ) -> Result<(), ErrorChain> {
        let text = found.to_string();
        let content = FileContent::Bytes(text.as_bytes());
        self.local_host()?
            .write_new_file(consent, record, content, 0o600, Deadline::after(QUERY_TIMEOUT))
            .await
            .map_err(ErrorChain::from)
    }
}

/// Free bytes on the file system of the path, or of the nearest directory above that exists.
pub async fn free_space_near(host: &dyn Host, path: &Path, deadline: Deadline) -> Result<u64, ErrorChain> {
    for above in path.ancestors() {
        match host.stat(above, deadline).await? {
            Some(found) if found.kind == FileKind::Directory => {
                return host.free_space(above, deadline).await.map_err(ErrorChain::from);
            }
            _ => {}
        }
    }
    Err(format_err!("nothing above {} exists", path.display()))
}

#[async_trait(?Send)]
impl Driver for LiveDriver {
    async fn check(&self, condition: &AnyCondition) -> CheckResult {
        let result = condition
            .condition()
            .check(self)
            .await
            .unwrap_or_else(|why| CheckResult::Unknown(why.to_string()));
        self.awaited.borrow_mut().note_result(condition, &result);
        result
    }

    async fn apply(&self, action: &AnyOperation, consent: &Consent) -> Result<(), ErrorChain> {
        self.awaited.take();
        let began = Deadline::after(Duration::ZERO);
        let applied = action.operation().apply(self, consent).await;
        applied.map_err(|why| {
            self.limits.explain_failure(action, why, Duration::from_secs_f64(began.elapsed_ms() / 1000.0))
        })
    }

    async fn is_idle(&self, action: &AnyOperation) -> CheckResult {
        self.awaited.take();
        let idle = action
            .operation()
            .is_idle(self)
            .await
            .unwrap_or_else(|why| CheckResult::Unknown(why.to_string()));
        if let CheckResult::No(why) = &idle
            && !self.has_named_busy_command.replace(true)
        {
            self.notify(&format!("waiting: {why}"));
        }
        idle
    }

    async fn wait_for_retry(&self, deadline: Deadline) -> bool {
        self.awaited.borrow_mut().note_pause();
        diagnostic::pause(deadline.poll_interval(EFFECT_POLL_INTERVAL)).await;
        let has_time = !deadline.remaining().is_zero();
        if !has_time {
            self.awaited.take();
        }
        has_time
    }

    async fn watch(&self, watch: &StepWatch<'_>) -> String {
        self.watch_step(watch).await
    }

    fn warn(&self, line: &str) {
        self.notify(line);
    }

    fn extend_wait(&self, planned: Duration) -> Duration {
        let is_raised = self.limits.service > Timeouts::default().service && !planned.is_zero();
        if is_raised { planned.max(self.limits.service) } else { planned }
    }

    async fn remove_members(&self, lost: &[&MemberPlan], consent: &Consent) -> Result<(), ErrorChain> {
        self.remove_from_list(lost, consent).await
    }

    async fn find_lost_quorum(&self) -> Option<String> {
        self.look_for_lost_quorum().await
    }

    async fn find_harm(&self, start: &StartService, data: ExpectedData) -> Option<ErrorChain> {
        Box::pin(self.find_harm_of_start(start, data)).await
    }

    async fn renew_hold(&self, hold: &HoldContainers, consent: &Consent) -> Result<(), ErrorChain> {
        let Some(containers) = &self.target.containers else { return Ok(()) };
        let deadline = Deadline::after(self.limits.service);
        if containers.volumes.runtime.renew_hold(consent, &hold.hold, deadline).await? {
            self.notify("something has changed the StatefulSet during the run; its pods are held again");
        }
        Ok(())
    }
}

/// Tries the endpoints in turn until a request succeeds, which needs a leader. Returns where it did, or the last error.
pub(super) async fn try_endpoints<'a, T>(
    driver: &LiveDriver,
    endpoints: &'a [String],
    request: impl AsyncFn(&str) -> Result<T, RequestError>,
) -> Result<(&'a str, T), ErrorChain> {
    let mut quiet = Some(Deadline::after(SERVER_TIMEOUT / 10));
    let limit = Deadline::after(SERVER_TIMEOUT);
    let (mut why, mut refused) = (String::new(), None::<Deadline>);
    while !limit.remaining().is_zero() && refused.is_none_or(|until| !until.remaining().is_zero()) {
        let mut is_refused = true;
        for endpoint in endpoints {
            match request(endpoint).await {
                Ok(answer) => return Ok((endpoint, answer)),
                Err(error) => {
                    why = format!("{endpoint}: {}", error.why);
                    is_refused &= error.is_refused;
                }
            }
        }
        refused = is_refused.then(|| refused.unwrap_or_else(|| Deadline::after(LOGIN_DELAY)));
        if quiet.take_if(|quiet| quiet.remaining().is_zero()).is_some() {
            driver.notify(&format!("waiting: {why}"));
        }
        diagnostic::pause(limit.poll_interval(EFFECT_POLL_INTERVAL)).await;
    }
    Err(ErrorChain::msg(why))
}

/// `Yes` if the condition holds, else `No` with the reason.
pub(super) fn met_or(is: bool, otherwise: impl FnOnce() -> String) -> CheckResult {
    if is { CheckResult::Yes } else { CheckResult::No(otherwise()) }
}
