//! What only the place of a Vault server has.
use super::Site;
use super::planned_rename::PlannedRename;
use crate::discovery::VaultSetup;
use crate::plan::Ownership;
use crate::plan::run_files::run_path;
use std::path::PathBuf;

#[derive(Debug, Clone, Default)]
pub struct VaultSite {
    /// The server's setup, from its process or its unit.
    pub setup: Option<VaultSetup>,
    /// `None` if there is no database.
    pub database_bytes: Option<u64>,
    /// The owner of the data directory.
    pub dir_owner: Option<Ownership>,
}

impl Site {
    /// `None` where all data is in the directory that is renamed.
    pub(crate) fn database_path(&self) -> Option<PathBuf> {
        Some(self.data_dir.join(self.backend.profile().files.database?))
    }

    pub(crate) fn set_database_aside(&self, run: &str) -> Option<(PathBuf, PlannedRename)> {
        let path = self.vault.database_bytes.and(self.database_path())?;
        let change = self.set_aside(&path, run_path(&path, run, ""));
        Some((path, change))
    }
}
