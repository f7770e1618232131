use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What a plan is for. All but a recovery are upkeep: the cluster serves, and changes while the plan runs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Purpose {
    /// A cluster without a quorum gets one again.
    #[default]
    Recovery,
    /// Database files give their free pages back.
    Defrag,
    /// Members are restarted one at a time.
    Restart,
    /// The members change.
    Members,
    /// Chosen keys of a backup are written back.
    Keys,
}

impl Purpose {
    pub fn is_recovery(&self) -> bool {
        *self == Purpose::Recovery
    }

    /// The others only send requests to members.
    pub fn uses_machines(self) -> bool {
        !matches!(self, Purpose::Defrag | Purpose::Keys)
    }

    /// In lower case, for a sentence.
    pub fn noun(self) -> &'static str {
        match self {
            Purpose::Recovery => "recovery",
            Purpose::Defrag => "defragmentation",
            Purpose::Restart => "restart",
            Purpose::Members => "change of members",
            Purpose::Keys => "key restore",
        }
    }

    pub fn describe_open_run(self, id: &str) -> crate::facts::OpenRun {
        crate::facts::OpenRun {
            id: id.to_owned(),
            work: self.noun().to_owned(),
            is_recovery: self.is_recovery(),
            ..Default::default()
        }
    }

    /// `Restart of NAME`.
    pub fn title(self, cluster: &str) -> String {
        let noun = self.noun();
        format!("{}{} of {cluster}", noun[..1].to_uppercase(), &noun[1..])
    }
}
