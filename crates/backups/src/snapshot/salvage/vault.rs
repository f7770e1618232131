//! The salvage of Vault: `vault.db` and the log as an archive. No value is decrypted.

use super::{Rescued, SalvageError, write_archive};
use crate::facts::BackendKind;
use crate::files::FileSource;
use crate::format::vault::{DATABASE_FILE, VaultSalvage};
use crate::offline::consul::RaftLogFiles;
use crate::offline::{ClusterTraits, vault};
use crate::value::format_count;
use std::path::Path;

pub(super) fn salvage(source: &Path, is_confirmed_only: bool, dir: &Path) -> Result<Rescued, SalvageError> {
    let data_dir = vault::find_data_dir(source).unwrap_or_else(|| source.to_owned());
    let path = data_dir.join(DATABASE_FILE);
    let database = FileSource::open(&path).map_err(|error| SalvageError::from_unopened(&path, error))?;
    let log = RaftLogFiles::open(&data_dir.join("raft"))?;
    let why = "vault.db has no tree that can be read, and the log does not begin with the first entry";
    let salvage = VaultSalvage::examine(&database, log.rescue(), is_confirmed_only)?
        .ok_or_else(|| SalvageError::Nothing(why.to_owned()))?;
    let snapshot = write_archive(BackendKind::Vault, dir, |output| salvage.write_archive(output))?;
    let mut notes = vec![
        "It opens with the old unseal keys. `vault operator raft snapshot restore` needs -force for it."
            .to_owned(),
    ];
    if salvage.replayed_entries > 0 {
        notes.push(format!("{} came from the log.", format_count(salvage.replayed_entries, "entry")));
    }
    let origin = ClusterTraits::from_peers(salvage.position.servers.iter().map(|server| &server.address));
    Ok(Rescued { snapshot, verdict: salvage.verdict, notes, cluster_id: String::new(), origin })
}
