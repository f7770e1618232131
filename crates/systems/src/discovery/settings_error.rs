//! Why the settings of a server could not be read. A setting that could not be read never gets its default value.

use crate::error::ErrorChain;
use crate::facts::BackendKind;
use crate::host::HostError;
use crate::host::launch::Denied;
use std::path::Path;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum SettingsError {
    /// root could read them.
    #[error(transparent)]
    Denied(#[from] Denied),
    #[error("{0}")]
    Unusable(#[from] ErrorChain),
}

impl SettingsError {
    pub(crate) fn from_host(error: HostError, path: &Path) -> SettingsError {
        match error {
            HostError::Permission(_) => Denied::File(path.to_owned()).into(),
            other => SettingsError::Unusable(other.into()),
        }
    }
}

/// A server whose settings this user may not read, or not all of them.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{} ({found_as}): {denied}", backend.name())]
pub struct DeniedServer {
    pub backend: BackendKind,
    /// Such as `process 7`.
    pub found_as: String,
    pub denied: Denied,
}
