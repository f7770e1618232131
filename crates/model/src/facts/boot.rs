//! Whether the server of a member starts again after a reboot of its host.

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BootStart {
    Automatic,
    /// Something that quorate cannot see decides it, as for a service with `start` and `stop` commands.
    Hidden,
    Manual(ManualStart),
}

/// A server that stays down after a reboot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ManualStart {
    /// A clause, such as `the unit etcd is disabled`.
    pub why: String,
    /// The command that makes it start, if one is enough.
    pub command: Option<String>,
    /// The present setting, if quorate can change it and put it back.
    pub setting: Option<BootSetting>,
}

/// What decides whether a service starts after a reboot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum BootSetting {
    /// The unit is enabled, or the container has the restart policy `unless-stopped`.
    Enabled,
    /// The unit is not enabled.
    Disabled,
    /// A restart policy with which the container stays down, as the option `--restart`.
    RestartPolicy(String),
}

impl ManualStart {
    /// `host` is the machine as the advice names it.
    pub fn advise(&self, host: &str) -> String {
        match &self.command {
            Some(command) => format!("Run `{command}` on {host}."),
            None => {
                format!("On {host}, install a unit file for it in /etc/systemd/system, and enable that unit.")
            }
        }
    }
}

/// What `check` has observed of the start after a reboot, on the host of a member.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MemberBoot {
    /// The machine as the advice names it.
    pub host: String,
    pub start: super::Observed<BootStart>,
}
