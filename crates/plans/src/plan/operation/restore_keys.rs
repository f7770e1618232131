use crate::plan::keys::KeyWriter;
use crate::plan::prelude::*;
use crate::plan::{AnyOperation, Plan, Undo};

/// Writes the keys in `keys.json` of the run, or takes them back. Every write has a condition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RestoreKeys {
    /// On this machine.
    pub run_dir: PathBuf,
    /// Of `keys.json`, in hex.
    pub sha256: String,
    /// What this step does with them.
    pub work: KeyWork,
    /// At most so many keys a second; 0 for no limit.
    pub rate: u32,
    /// Whether the keys that are left must fit the quota.
    pub checks_quota: bool,
}

/// A part of a key restore.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum KeyWork {
    /// Creates keys, and replaces values.
    Write,
    /// Sets the ACLs that the writes could not set.
    SetAcls,
    /// Gives objects of Kubernetes the owners that the writes have left out.
    SetOwners,
    /// Takes the writes and the ACLs back.
    Undo,
}

impl Plan {
    /// Whether it is a key restore with a rollback. That of a namespace of Kubernetes has none.
    pub fn can_undo_keys(&self) -> bool {
        self.steps
            .iter()
            .any(|step| matches!((&step.action, &step.undo), (AnyOperation::RestoreKeys(_), Undo::By { .. })))
    }
}

impl RestoreKeys {
    /// It exists once the keys are taken back.
    pub(crate) fn undo_record(&self) -> PathBuf {
        self.run_dir.join("keys-undone.json")
    }
}

#[async_trait(?Send)]
impl Operation for RestoreKeys {
    /// The member is chosen again after each error.
    fn resources(&self) -> Vec<Resource<'_>> {
        Vec::new()
    }

    fn completes_earlier_step(&self) -> bool {
        matches!(self.work, KeyWork::SetAcls | KeyWork::SetOwners)
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let mut writer = KeyWriter::open(self, driver, consent)?;
        if self.checks_quota {
            writer.check_quota(self.work).await?;
        }
        let ended = match self.work {
            KeyWork::Write => writer.write_keys().await,
            KeyWork::SetAcls => writer.set_acls().await,
            KeyWork::SetOwners => writer.set_owners().await,
            KeyWork::Undo => writer.undo().await,
        };
        writer.close().await;
        match ended {
            Ok(()) if self.work == KeyWork::Undo => {
                driver.write_record(&self.undo_record(), &true.into(), consent).await
            }
            ended => ended,
        }
    }
}
