//! The database of a Vault server, read on any host, also while the server runs. Its log is read like that of Consul.
use super::prelude::*;
use super::raft_db_head::read_few_pages;
use crate::format::bbolt::Database;
use crate::format::vault::{AppliedPosition, DATABASE_FILE, read_position};

/// Reads the applied position of the database beside the directory `raft`. All zero if it is missing or empty.
pub(crate) async fn read_applied(host: &dyn Host, raft_dir: &Path) -> Result<AppliedPosition, ErrorChain> {
    let path = raft_dir.with_file_name(DATABASE_FILE);
    let found = host.stat(&path, Deadline::after(QUERY_TIMEOUT)).await?;
    if found.is_none_or(|found| found.size == 0) {
        return Ok(AppliedPosition::default());
    }
    read_few_pages(host, &path, |source| read_position(&Database::open(source)?)).await
}
