//! Shared code of the checks that judge a Consul snapshot file.

use crate::facts::{ConsulFiles, ConsulSnapshot, Reason};
use crate::finding::{Outcome, Severity};

/// The snapshot, or the outcome if there is none. If a file could not be read, the outcome is unknown.
pub(super) fn require_snapshot(files: &ConsulFiles, at_worst: Severity) -> Result<&ConsulSnapshot, Outcome> {
    match (&files.snapshot, files.unread.first()) {
        (Some(snapshot), _) => Ok(snapshot),
        (None, Some(unread)) => Err(Outcome::unknown(Reason::about("its snapshot", unread), at_worst)),
        (None, None) => Err(Outcome::NotApplicable("there is no snapshot".into())),
    }
}
