//! Whether a unit starts after a reboot: because it is enabled, or because a unit that starts pulls it in.

use crate::deadline::Deadline;
use crate::facts::{BootSetting, BootStart, ManualStart};
use crate::host::{Host, HostError};
use crate::quote::command_line;
use crate::service::{to_argv, to_words};
use std::collections::BTreeSet;

/// Shell functions that enable and disable a unit. Rendered scripts contain them too.
pub const BOOT_LIBRARY: &str = include_str!("boot.sh");

const PROPERTIES: &str =
    "--property=Names,LoadState,UnitFileState,FragmentPath,WantedBy,RequiredBy,UpheldBy,BoundBy,TriggeredBy";

/// The properties with the units whose start also starts this one.
const PULLED_BY: [&str; 4] = ["WantedBy", "RequiredBy", "UpheldBy", "BoundBy"];

/// One unit in the output of `systemctl show`.
#[derive(Clone, Copy)]
struct ShownUnit<'a>(&'a str);

impl<'a> ShownUnit<'a> {
    fn get(self, property: &str) -> &'a str {
        self.0.lines().find_map(|line| line.strip_prefix(property)?.strip_prefix('=')).unwrap_or_default()
    }

    fn list_pullers(self) -> impl Iterator<Item = &'a str> {
        PULLED_BY.into_iter().flat_map(move |property| self.get(property).split_whitespace())
    }

    fn starts_by_itself(self) -> bool {
        matches!(self.get("UnitFileState"), "enabled" | "generated")
            || self.get("Names").split_whitespace().any(|name| name == "default.target")
    }

    /// A socket or a timer counts only for the unit itself: a nightly job that requires the server does not start it at a boot.
    fn list_starters(self) -> Vec<String> {
        // The links of `enable --runtime` are in /run, and look like any other.
        let is_temporary =
            |name: &str| self.get("UnitFileState") == "enabled-runtime" && name.ends_with(".target");
        let pullers = self.list_pullers().filter(|name| !is_temporary(name));
        pullers.chain(self.get("TriggeredBy").split_whitespace()).map(str::to_owned).collect()
    }

    /// Judges the unit by the state of its own unit file.
    fn judge(self, unit: &str) -> BootStart {
        let enable = command_line("systemctl enable", &[unit]);
        let manual = |state: &str, command, setting| {
            BootStart::Manual(ManualStart { why: format!("the unit {unit} {state}"), command, setting })
        };
        match self.get("UnitFileState") {
            _ if self.get("LoadState") == "masked" => manual(
                "is masked",
                Some(format!("{} && {enable}", command_line("systemctl unmask", &[unit]))),
                None,
            ),
            "generated" => BootStart::Hidden,
            _ if self.get("FragmentPath").starts_with("/run/") => {
                manual("exists only until the next reboot", None, None)
            }
            "enabled" => BootStart::Automatic,
            "disabled" => manual("is disabled", Some(enable), Some(BootSetting::Disabled)),
            "linked" => manual("is linked, but not enabled", Some(enable), Some(BootSetting::Disabled)),
            "enabled-runtime" => {
                manual("is enabled only until the next reboot", Some(enable), Some(BootSetting::Disabled))
            }
            // A static or an indirect unit is made to be started by something else.
            _ => BootStart::Hidden,
        }
    }
}

async fn show_units(host: &dyn Host, units: &[String], deadline: Deadline) -> Result<String, HostError> {
    let mut words = to_argv(&["systemctl", "show", PROPERTIES, "--"]);
    words.extend(units.iter().map(Into::into));
    let output = host.run_read_only(&words, deadline).await?.require_success(host, &words)?;
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

pub(super) async fn read_boot(
    unit: &str,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<BootStart, HostError> {
    let shown = show_units(host, &[unit.to_owned()], deadline).await?;
    let own = ShownUnit(&shown).judge(unit);
    if !matches!(own, BootStart::Manual(ManualStart { setting: Some(_), .. })) {
        return Ok(own);
    }
    let mut next = ShownUnit(&shown).list_starters();
    let mut asked: BTreeSet<String> = next.iter().cloned().collect();
    while !next.is_empty() {
        let shown = show_units(host, &next, deadline).await?;
        let units = shown.split("\n\n").map(ShownUnit);
        if units.clone().any(ShownUnit::starts_by_itself) {
            return Ok(BootStart::Automatic);
        }
        let pullers = units.flat_map(ShownUnit::list_pullers).map(str::to_owned);
        next = pullers.filter(|name| asked.insert(name.clone())).collect();
    }
    Ok(own)
}

pub(super) fn name_command(unit: &str, setting: &BootSetting) -> Vec<String> {
    to_words(&["systemctl", if *setting == BootSetting::Enabled { "enable" } else { "disable" }, unit])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_unit_that_certainly_stays_down_is_manual() {
        let judge = |state: &str, file: &str| {
            let shown =
                format!("LoadState=loaded\nUnitFileState={state}\nFragmentPath={file}/etcd.service\n");
            ShownUnit(&shown).judge("etcd")
        };
        assert_eq!(judge("enabled", "/etc"), BootStart::Automatic);
        for (state, dir) in
            [("static", "/etc"), ("indirect", "/etc"), ("generated", "/run/systemd/generator")]
        {
            assert_eq!(judge(state, dir), BootStart::Hidden, "{state}");
        }
        for state in ["disabled", "linked", "enabled-runtime"] {
            let BootStart::Manual(manual) = judge(state, "/etc") else {
                unreachable!("{state} does not start")
            };
            assert_eq!(manual.command.as_deref(), Some("systemctl enable etcd"));
            assert_eq!(manual.setting, Some(BootSetting::Disabled));
        }
        for state in ["transient", "linked-runtime", "enabled"] {
            assert!(matches!(
                judge(state, "/run/systemd"),
                BootStart::Manual(ManualStart { setting: None, .. })
            ));
        }
    }

    #[test]
    fn a_link_in_run_pulls_nothing_in_after_a_reboot() {
        let list = |state: &str| {
            let shown = format!(
                "UnitFileState={state}\nWantedBy=multi-user.target app.service\nTriggeredBy=a.socket"
            );
            ShownUnit(&shown).list_starters()
        };
        assert_eq!(list("disabled"), ["multi-user.target", "app.service", "a.socket"]);
        assert_eq!(list("enabled-runtime"), ["app.service", "a.socket"]);
    }
}
