//! All that the rest of quorate knows of a kind of service.

use super::{HoldResult, RunStatus, Service, ServiceError, ServiceHistory, ServiceState};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::error::{ErrorChain, format_err};
use crate::facts::{BootSetting, BootStart};
use crate::host::cgroup::ProcessOrigin;
use crate::host::launch::LaunchCommand;
use crate::host::launch::manifest::PodContainer;
use crate::host::trusted::ServerData;
use crate::host::{Host, Owner};
use crate::quote::shell_join;
use async_trait::async_trait;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Makes `ServiceManager`, with a variant for each kind.
macro_rules! service_kinds {
    ($($(#[$doc:meta])* $variant:ident($type:ty),)+) => {
        /// What starts and stops a server.
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
        #[serde(rename_all = "kebab-case")]
        pub enum ServiceManager {
            $($(#[$doc])* $variant($type),)+
        }

        impl ServiceManager {
            pub fn kind(&self) -> &dyn Manager {
                match self {
                    $(ServiceManager::$variant(kind) => kind,)+
                }
            }

            /// The keys of `service` in the config file, of all kinds, with their meaning.
            pub fn all_keys() -> Vec<(&'static str, &'static str)> {
                [$(<$type as Declared>::KEYS),+].concat()
            }

            /// The service with exactly these keys; `None` if no kind has them.
            pub fn from_keys(given: &[(&str, &str)]) -> Option<ServiceManager> {
                None$(.or_else(|| <$type as Declared>::from_keys(given).map(ServiceManager::$variant)))+
            }

            /// The manager's keys and values in the config file.
            pub fn to_keys(&self) -> Vec<(&'static str, String)> {
                match self {
                    $(ServiceManager::$variant(kind) => kind.to_keys(),)+
                }
            }
        }
    };
}
pub(super) use service_kinds;

/// A kind of service in the config file.
pub trait Declared: Sized {
    /// Each key with its meaning. All are required.
    const KEYS: &[(&str, &str)];

    /// `value` gives that of a key.
    fn from_values(value: impl Fn(&str) -> String) -> Self;

    /// The values are in the order of `KEYS`.
    fn values(&self) -> Vec<String>;

    fn from_keys(given: &[(&str, &str)]) -> Option<Self> {
        let find =
            |key: &str| given.iter().find(|(name, _)| *name == key).map(|(_, value)| (*value).to_owned());
        let is_exact =
            given.len() == Self::KEYS.len() && Self::KEYS.iter().all(|(key, _)| find(key).is_some());
        is_exact.then(|| Self::from_values(|key| find(key).unwrap_or_default()))
    }

    fn to_keys(&self) -> Vec<(&'static str, String)> {
        Self::KEYS.iter().map(|(key, _)| *key).zip(self.values()).collect()
    }
}

/// What a person or a script does with a service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ServiceVerb {
    Start,
    /// Stop the service, and keep it stopped.
    Stop,
    /// Let it start again.
    Release,
    Status,
}

/// How a service starts its server.
#[derive(Debug, Clone)]
pub enum Launch {
    /// The command runs on the host itself.
    Command(LaunchCommand),
    /// The containers, as the file at this path declares them.
    Containers(PathBuf, Vec<PodContainer>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ServiceNeed {
    Root,
    WritableDir(PathBuf),
    /// A program, as a shell finds it.
    Program(String),
}

/// One service, by the rules of its kind. [`Service`] adds what holds for all: a running process counts more than any state.
#[async_trait]
pub trait Manager: Sync {
    /// Names the service in an error, such as `the unit etcd`.
    fn describe(&self) -> String;

    /// Names the service in a plan. `data` is the path by which its process is recognised.
    fn describe_with(&self, _data: &Path) -> String {
        self.describe()
    }

    /// The kind's own proof of "stopped". `no_process`: it is certain that no process of the server runs on the host.
    async fn status(
        &self,
        service: &Service<'_>,
        no_process: bool,
        deadline: Deadline,
    ) -> Result<RunStatus, ServiceError>;

    /// Whether it runs a server itself, where the kind can tell that from a server that something else has started.
    async fn managed_status(
        &self,
        service: &Service<'_>,
        deadline: Deadline,
    ) -> Result<RunStatus, ServiceError> {
        service.status(deadline).await
    }

    async fn read_state(
        &self,
        service: &Service<'_>,
        deadline: Deadline,
    ) -> Result<ServiceState, ServiceError>;

    /// Releases a hold first, and waits until the manager reports that it starts or runs.
    async fn start(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError>;

    /// Starts it, and holds it from the next boot of its host on, until it is released.
    async fn start_until_reboot(
        &self,
        service: &Service<'_>,
        _: &Consent,
        _: Deadline,
    ) -> Result<(), ServiceError> {
        Err(service.not_started_error(format_err!("it cannot be held from the next boot on")))
    }

    /// What a person would type for that; `None` if this kind cannot do it.
    fn list_commands_until_reboot(&self) -> Option<Vec<Vec<String>>> {
        None
    }

    /// Need not wait for the end.
    async fn stop(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError>;

    /// Keeps it from starting after the stop that follows.
    async fn hold(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<HoldResult, ServiceError>;

    /// Undoes the hold of any run.
    async fn release(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError>;

    /// Whether it starts after a reboot of its host. The hold of a run does not count.
    async fn read_boot(&self, _: &Service<'_>, _: Deadline) -> Result<BootStart, ServiceError> {
        Ok(BootStart::Hidden)
    }

    /// Neither starts nor stops it. Can be repeated.
    async fn set_boot(
        &self,
        service: &Service<'_>,
        _: &Consent,
        _: &BootSetting,
        _: Deadline,
    ) -> Result<(), ServiceError> {
        Err(service.boot_error(format_err!("its kind of service has no such setting")))
    }

    /// The unit of systemd that has to be enabled for that.
    fn find_boot_unit(&self) -> Option<&str> {
        None
    }

    /// What a person would type instead of [`Manager::set_boot`].
    fn name_boot_command(&self, _: &BootSetting) -> Option<Vec<String>> {
        None
    }

    /// For a service that is stopped and held, and whose member was removed. The hold ends only if nothing would start it then.
    async fn retire(&self, _: &Service<'_>, _: &Consent, _: Deadline) -> Result<(), ServiceError> {
        Ok(())
    }

    /// A start or stop that is still in progress, as a phrase.
    async fn pending_command(
        &self,
        service: &Service<'_>,
        deadline: Deadline,
    ) -> Result<Option<String>, ServiceError>;

    /// The error says why that is not known.
    async fn read_launch(&self, host: &dyn Host, deadline: Deadline) -> Result<Launch, ErrorChain>;

    /// The error says why that is not known.
    async fn read_history(&self, host: &dyn Host, deadline: Deadline) -> Result<ServiceHistory, ErrorChain>;

    /// Whether it can have started a process of this origin; `None` if that cannot be read.
    async fn has_started(&self, origin: &ProcessOrigin, host: &dyn Host, deadline: Deadline) -> Option<bool>;

    /// Whether it has a process of its own now, whatever program that is; `None` if the kind does not tell.
    async fn has_process(&self, _: &dyn Host, _: Deadline) -> Option<bool> {
        None
    }

    /// What the user on the host needs to stop, hold and start it.
    fn list_needs(&self) -> Vec<ServiceNeed> {
        Vec::new()
    }

    /// The program that it starts on the host, if it tells.
    async fn find_program(&self, _: &dyn Host, _: Deadline) -> Option<PathBuf> {
        None
    }

    /// The user that the manager starts the server as, if it reports that.
    async fn find_user(&self, _: &dyn Host, _: Deadline) -> Option<Owner> {
        None
    }

    /// Whether it has yet to start the server by itself after a boot; `None` if its state does not tell.
    async fn waits_for_start(&self, _state: &ServiceState, _: &dyn Host, _: Deadline) -> Option<bool> {
        None
    }

    /// How long after its start the server begins: usually, and at most.
    fn start_delay(&self) -> (Duration, Duration) {
        (Duration::ZERO, Duration::ZERO)
    }

    /// Why a start can take that long, as a lower-case phrase.
    fn explain_start_delay(&self) -> Option<&'static str> {
        None
    }

    /// Variables for a command of the user that runs while it is held.
    fn held_variables(&self) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// What a person would type, as argument vectors.
    fn commands(&self, verb: ServiceVerb, data: &ServerData) -> Vec<Vec<String>>;

    /// One line that stops it until it is started again.
    fn stop_line(&self, data: &ServerData) -> String {
        let commands: Vec<String> =
            self.commands(ServiceVerb::Stop, data).iter().map(|argv| shell_join(argv)).collect();
        commands.join(" && ")
    }

    /// For the shell library of `-o script`: the kind, the service, and where its file is while it is held. `None` if the library
    /// has nothing to do for this verb, or does not know the kind.
    fn script_arguments(&self, _: ServiceVerb) -> Option<[String; 3]> {
        None
    }
}
