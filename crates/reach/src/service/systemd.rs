//! Units of systemd. Jobs are queued with `--no-block` and then polled, because systemctl waits without a limit.

mod boot;
mod history;
mod properties;

pub use boot::BOOT_LIBRARY;

use super::{
    Declared, HoldResult, Launch, Manager, POLL, RunStatus, Service, ServiceError, ServiceHistory,
    ServiceNeed, ServiceState, ServiceVerb, to_argv, to_words,
};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::error::{ErrorChain, bail};
use crate::facts::{BootSetting, BootStart};
use crate::host::cgroup::ProcessOrigin;
use crate::host::launch::{LaunchCommand, UNIT_PROPERTIES, UnitLaunch};
use crate::host::trusted::ServerData;
use crate::host::{Host, HostError, Owner};
use crate::quote::shell_join;
use async_trait::async_trait;
use properties::UnitProperties;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::ffi::OsString;
use std::path::PathBuf;

/// Shell functions that disable and enable a unit. Rendered scripts contain them too.
pub const HOLD_LIBRARY: &str = include_str!("hold.sh");

/// Name of the drop-in that [`HOLD_LIBRARY`] creates. It sorts after others, so that none of them resets its condition.
const HOLD_FILE: &str = "zz-quorate-hold.conf";

/// `/run` is empty after a boot, so a unit that needs this file starts only until then.
const BOOT_FILE: &str = "/run/quorate-same-boot";

/// Bytes of a file of variables: it has a few thousand.
const FILE_LIMIT: u64 = 1 << 20;

const UNKNOWN_UNIT: &str = "systemd has no such unit";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
pub struct Unit(pub String);

impl Declared for Unit {
    const KEYS: &[(&str, &str)] = &[("systemd", "Name of its systemd unit")];

    fn from_values(value: impl Fn(&str) -> String) -> Unit {
        Unit(value("systemd"))
    }

    fn values(&self) -> Vec<String> {
        vec![self.0.clone()]
    }
}

impl Unit {
    /// `etcd` and `etcd.service` are one unit.
    pub fn short_name(&self) -> &str {
        self.0.trim_end_matches(".service")
    }

    fn drop_in_dir(&self) -> String {
        let suffix = if self.0.contains('.') { "" } else { ".service" };
        format!("/etc/systemd/system/{}{suffix}.d", self.0)
    }
}

#[async_trait]
impl Manager for Unit {
    fn describe(&self) -> String {
        format!("the unit {}", self.0)
    }

    fn list_needs(&self) -> Vec<ServiceNeed> {
        vec![ServiceNeed::Root, ServiceNeed::WritableDir("/etc/systemd/system".into())]
    }

    async fn status(
        &self,
        service: &Service<'_>,
        _: bool,
        deadline: Deadline,
    ) -> Result<RunStatus, ServiceError> {
        self.managed_status(service, deadline).await
    }

    async fn managed_status(
        &self,
        service: &Service<'_>,
        deadline: Deadline,
    ) -> Result<RunStatus, ServiceError> {
        Ok(query_unit(service, &self.0, deadline).await?.run_status())
    }

    async fn read_state(
        &self,
        service: &Service<'_>,
        deadline: Deadline,
    ) -> Result<ServiceState, ServiceError> {
        let unit = self.0.as_str();

        let words =
            to_argv(&["systemctl", "show", "--property=LoadState,UnitFileState,DropInPaths", "--", unit]);
        let output =
            service.host.run_read_only(&words, deadline).await?.require_success(service.host, &words)?;
        let properties = UnitProperties::parse(&String::from_utf8_lossy(&output.stdout));
        match properties.load.as_str() {
            "not-found" => Err(service.missing_error(UNKNOWN_UNIT)),
            "masked" => Ok(ServiceState::Unit("masked".into())),
            "loaded" if properties.drop_ins.contains(HOLD_FILE) => Ok(ServiceState::Held),
            "loaded" => Ok(ServiceState::Unit(properties.file_state)),
            other => Err(service.missing_error(format_args!("systemd cannot load the unit ({other})"))),
        }
    }

    async fn start(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        self.release(service, consent, deadline).await?;
        start_unit(service, consent, &self.0, deadline).await
    }

    async fn start_until_reboot(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let call = format!(": >{BOOT_FILE} && hold_unit \"$1\" {BOOT_FILE}");
        call_library(service, consent, &call, &self.0, deadline).await?;
        start_unit(service, consent, &self.0, deadline).await
    }

    fn list_commands_until_reboot(&self) -> Option<Vec<Vec<String>>> {
        let write = format!("printf '[Unit]\\nConditionPathExists={BOOT_FILE}\\n' > \"$1\"");
        Some(vec![
            to_words(&["touch", BOOT_FILE]),
            to_words(&["sh", "-c", &write, "sh", &format!("{}/{HOLD_FILE}", self.drop_in_dir())]),
            to_words(&["systemctl", "daemon-reload"]),
            to_words(&["systemctl", "start", &self.0]),
        ])
    }

    async fn stop(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let unit = self.0.as_str();

        run_systemctl(service, consent, &["stop", "--no-block", "--", unit], deadline).await.map(|_| ())
    }

    /// Prevents the unit from starting until it is released, also after a reboot. `systemctl disable` would remove a linked or
    /// transient unit, and a unit in /etc/systemd/system cannot be masked.
    async fn hold(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<HoldResult, ServiceError> {
        let unit = self.0.as_str();

        call_library(service, consent, r#"hold_unit "$1""#, unit, deadline).await.map(|()| HoldResult::Firmly)
    }

    /// Undoes the hold of any run. Does not start the unit.
    async fn release(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let unit = self.0.as_str();

        call_library(service, consent, r#"release_unit "$1""#, unit, deadline).await
    }

    async fn read_boot(&self, service: &Service<'_>, deadline: Deadline) -> Result<BootStart, ServiceError> {
        Ok(boot::read_boot(&self.0, service.host, deadline).await?)
    }

    async fn set_boot(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        setting: &BootSetting,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let call =
            if *setting == BootSetting::Enabled { r#"enable_unit "$1""# } else { r#"disable_unit "$1""# };
        call_library(service, consent, call, &self.0, deadline).await
    }

    fn find_boot_unit(&self) -> Option<&str> {
        Some(&self.0)
    }

    fn name_boot_command(&self, setting: &BootSetting) -> Option<Vec<String>> {
        Some(boot::name_command(&self.0, setting))
    }

    /// A hold that stayed would make `systemctl start` do nothing, in silence, when the host is used again.
    async fn retire(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        if self.read_boot(service, deadline).await? == BootStart::Automatic {
            self.set_boot(service, consent, &BootSetting::Disabled, deadline).await?;
        }
        match self.read_boot(service, deadline).await? {
            BootStart::Manual(_) => self.release(service, consent, deadline).await,
            BootStart::Automatic | BootStart::Hidden => Ok(()),
        }
    }

    /// A unit that is stopping, or a queued job for one that is not starting. A unit that is starting does not count: with
    /// `Type=notify` it stays so until there is a quorum, and the next request replaces that job.
    async fn pending_command(
        &self,
        service: &Service<'_>,
        deadline: Deadline,
    ) -> Result<Option<String>, ServiceError> {
        let unit = self.0.as_str();

        let properties = query_unit(service, unit, deadline).await?;
        let moves = match properties.active.as_str() {
            "deactivating" => true,
            "activating" => false,
            _ => properties.has_job(),
        };
        Ok(moves.then(|| format!("the unit {unit} is {}", properties.describe())))
    }

    async fn read_launch(&self, host: &dyn Host, deadline: Deadline) -> Result<Launch, ErrorChain> {
        let unit = self.0.as_str();
        let argv: Vec<OsString> = ["systemctl", "show", UNIT_PROPERTIES, "--", unit].map(Into::into).into();
        let output = host.run_read_only(&argv, deadline).await?;
        if output.code != 0 {
            bail!("systemd does not report the start command of {unit}");
        }
        let started = UnitLaunch::parse(&String::from_utf8_lossy(&output.stdout));
        let mut variables = Vec::new();
        for file in &started.variable_files {
            match host.read_file(file, FILE_LIMIT, deadline).await {
                Ok(text) => variables.push(String::from_utf8_lossy(&text).into_owned()),
                Err(HostError::NotFound(_)) => {}
                Err(error) => return Err(error.into()),
            }
        }
        let launch = started.with_variables(variables.iter().map(String::as_str));
        Ok(Launch::Command(launch))
    }

    async fn read_history(&self, host: &dyn Host, deadline: Deadline) -> Result<ServiceHistory, ErrorChain> {
        history::read_history(&self.0, host, deadline).await
    }

    async fn has_started(&self, origin: &ProcessOrigin, host: &dyn Host, deadline: Deadline) -> Option<bool> {
        Some(match origin {
            ProcessOrigin::Unit(own) => *own == read_property(host, &self.0, "Id", deadline).await?,
            ProcessOrigin::Container => {
                let Launch::Command(launch) = self.read_launch(host, deadline).await.ok()? else {
                    return None;
                };
                launch.started_commands().iter().any(LaunchCommand::starts_container)
            }
            ProcessOrigin::Pod | ProcessOrigin::Session(_) | ProcessOrigin::Other => false,
        })
    }

    async fn has_process(&self, host: &dyn Host, deadline: Deadline) -> Option<bool> {
        Some(read_property(host, &self.0, "SubState", deadline).await? == "running")
    }

    /// `{ path=/usr/bin/etcd ; argv[]=… }`
    async fn find_program(&self, host: &dyn Host, deadline: Deadline) -> Option<PathBuf> {
        let shown = read_property(host, &self.0, "ExecStart", deadline).await?;
        shown.split_once("path=")?.1.split_whitespace().next().map(PathBuf::from)
    }

    async fn find_user(&self, host: &dyn Host, deadline: Deadline) -> Option<Owner> {
        let unit = self.0.as_str();
        let argv: Vec<OsString> = ["sh", "-c", UNIT_USER, "sh", unit].map(Into::into).into();
        let output = host.run_read_only(&argv, deadline).await.ok().filter(|output| output.code == 0)?;
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        let mut numbers = text.lines().map_while(|line| line.parse().ok());
        Some(Owner { uid: numbers.next()?, gid: numbers.next()? })
    }

    async fn waits_for_start(
        &self,
        state: &ServiceState,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Option<bool> {
        match state {
            ServiceState::Unit(_) => Some(is_unit_about_to_start(host, &self.0, deadline).await),
            _ => None,
        }
    }

    fn commands(&self, verb: ServiceVerb, _: &ServerData) -> Vec<Vec<String>> {
        let unit = self.0.as_str();
        let dir = self.drop_in_dir();
        let file = format!("{dir}/{HOLD_FILE}");
        let reload = to_words(&["systemctl", "daemon-reload"]);
        let write = "printf '[Unit]\\nConditionPathExists=!%s\\n' \"$1\" > \"$1\"";
        match verb {
            ServiceVerb::Stop => vec![
                to_words(&["mkdir", "-p", &dir]),
                to_words(&["sh", "-c", write, "sh", &file]),
                reload,
                to_words(&["systemctl", "stop", unit]),
            ],
            ServiceVerb::Release => vec![to_words(&["rm", "-f", &file]), reload],
            ServiceVerb::Start => {
                vec![to_words(&["rm", "-f", &file]), reload, to_words(&["systemctl", "start", unit])]
            }
            ServiceVerb::Status => Vec::new(),
        }
    }

    fn stop_line(&self, _: &ServerData) -> String {
        shell_join(&to_words(&["systemctl", "stop", &self.0]))
    }

    fn script_arguments(&self, _: ServiceVerb) -> Option<[String; 3]> {
        Some(["systemd".into(), self.0.clone(), String::new()])
    }
}

/// Prints the user's and the group's number of a unit's processes.
const UNIT_USER: &str = r#"
user=$(systemctl show --value --property=User -- "$1") && group=$(systemctl show --value --property=Group -- "$1") || exit 1
id -u -- "${user:-0}" && if [ -n "$group" ]; then getent group "$group" | cut -d: -f3; else id -g -- "${user:-0}"; fi
"#;

/// A property of a unit, as `systemctl show` prints it.
async fn read_property(host: &dyn Host, unit: &str, name: &str, deadline: Deadline) -> Option<String> {
    let argv: Vec<OsString> =
        ["systemctl", "show", "--value", "--property", name, "--", unit].map(Into::into).into();
    let output = host.run_read_only(&argv, deadline).await.ok().filter(|output| output.code == 0)?;
    Some(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

pub(super) async fn is_unit_about_to_start(host: &dyn Host, unit: &str, deadline: Deadline) -> bool {
    let properties = "--property=UnitFileState,InactiveExitTimestampMonotonic,Job";
    let argv: Vec<OsString> = ["systemctl", "show", properties, "--", unit].map(Into::into).into();
    let output = host.run_read_only(&argv, deadline).await;
    let Some(output) = output.ok().filter(|output| output.code == 0) else { return true };
    let shown = String::from_utf8_lossy(&output.stdout);
    // A unit that was enabled after the boot, as on a new host, waits for the next one.
    waits_for_start(&shown) && (has_job(&shown) || !has_booted(host, deadline).await)
}

async fn has_booted(host: &dyn Host, deadline: Deadline) -> bool {
    let output =
        host.run_read_only(&to_argv(&["systemctl", "show", "--property=SystemState"]), deadline).await;
    output.is_ok_and(|output| {
        matches!(output.stdout.trim_ascii(), b"SystemState=running" | b"SystemState=degraded")
    })
}

fn has_job(shown: &str) -> bool {
    shown.lines().filter_map(|line| line.strip_prefix("Job=")).any(|job| !matches!(job, "" | "0"))
}

/// Whether systemd has yet to start an enabled unit, by what `systemctl show` says of it.
fn waits_for_start(shown: &str) -> bool {
    let value = |name: &str| shown.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
    // It has not been started since the machine was, or is waiting for others.
    let waits = value("InactiveExitTimestampMonotonic=") == "0" || has_job(shown);
    value("UnitFileState=").starts_with("enabled") && waits
}

async fn start_unit(
    service: &Service<'_>,
    consent: &Consent,
    unit: &str,
    deadline: Deadline,
) -> Result<(), ServiceError> {
    run_systemctl(service, consent, &["start", "--no-block", "--", unit], deadline).await?;
    loop {
        let properties = query_unit(service, unit, deadline).await?;
        match properties.run_status() {
            RunStatus::Running => return Ok(()),
            // Without a job, it will not start any more.
            RunStatus::Stopped if !properties.has_job() => {
                return Err(service.not_started_error(ErrorChain::msg(properties.describe())));
            }
            _ if deadline.remaining() <= POLL => {
                return Err(service.not_started_error(ErrorChain::msg(properties.describe())));
            }
            _ => diagnostic::pause(deadline.poll_interval(POLL / 4).min(POLL)).await,
        }
    }
}

/// `call`: a line that uses [`HOLD_LIBRARY`] or [`BOOT_LIBRARY`], with the unit as `$1`.
async fn call_library(
    service: &Service<'_>,
    consent: &Consent,
    call: &str,
    unit: &str,
    deadline: Deadline,
) -> Result<(), ServiceError> {
    let script = format!("{HOLD_LIBRARY}\n{BOOT_LIBRARY}\n{call}");
    let words = to_argv(&["sh", "-c", &script, "quorate", unit]);
    service.host.run(consent, &words, None, deadline).await?.require_success(service.host, &words)?;
    Ok(())
}

async fn run_systemctl(
    service: &Service<'_>,
    consent: &Consent,
    arguments: &[&str],
    deadline: Deadline,
) -> Result<(), ServiceError> {
    let mut words = to_argv(&["systemctl"]);
    words.extend(to_argv(arguments));
    service.host.run(consent, &words, None, deadline).await?.require_success(service.host, &words)?;
    Ok(())
}

async fn query_unit(
    service: &Service<'_>,
    unit: &str,
    deadline: Deadline,
) -> Result<UnitProperties, ServiceError> {
    let properties = "--property=LoadState,ActiveState,SubState,MainPID,Job,Result";
    let words = to_argv(&["systemctl", "show", properties, "--", unit]);
    let output = service.host.run_read_only(&words, deadline).await?.require_success(service.host, &words)?;
    let properties = UnitProperties::parse(&String::from_utf8_lossy(&output.stdout));
    match properties.load.as_str() {
        "not-found" => Err(service.missing_error(UNKNOWN_UNIT)),
        _ => Ok(properties),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As systemd 252 has it of a kubelet in the first second, after its start, stopped by hand, and disabled.
    #[test]
    fn a_unit_that_systemd_has_not_come_to_is_about_to_start() {
        for (shown, waits) in [
            ("Job=145\nUnitFileState=enabled\nInactiveExitTimestampMonotonic=0\n", true),
            ("UnitFileState=enabled\nInactiveExitTimestampMonotonic=0\n", true),
            ("UnitFileState=enabled\nInactiveExitTimestampMonotonic=61700542816\n", false),
            ("Job=0\nUnitFileState=disabled\nInactiveExitTimestampMonotonic=0\n", false),
        ] {
            assert_eq!(waits_for_start(shown), waits, "{shown}");
        }
    }
}
