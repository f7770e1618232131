//! Operations that only Vault has.
mod await_unseal;
mod copy_database;
mod make_log;
mod restore_database;

pub use await_unseal::AwaitUnseal;
pub(crate) use await_unseal::describe_sealed;
pub use copy_database::CopyVaultDatabase;
pub use make_log::MakeVaultLog;
pub use restore_database::RestoreVaultDatabase;
