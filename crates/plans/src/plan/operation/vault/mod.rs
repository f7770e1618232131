//! Operations that only Vault has.
mod await_unseal;
mod make_log;
mod restore_database;

pub use await_unseal::AwaitUnseal;
pub(crate) use await_unseal::describe_sealed;
pub use make_log::MakeVaultLog;
pub use restore_database::RestoreVaultDatabase;
