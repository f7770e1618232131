//! A trial write: whether the key may write, and how this store must be written to.

use super::client::{Client, RequestError};
use super::fault::{Action, Cause};
use super::upload::{Quirks, put_new};
use object_store::PutPayload;
use object_store::path::Path as Key;

/// In the directory of the changes, where only subdirectories count. The name is fixed, because a writer may not delete.
pub(super) const TRIAL_NAME: &str = "write-test";

const CONTENT: &[u8] = b"quorate writes this object to test the bucket. You can delete it.\n";

/// A store that honours the condition refuses a second write, so the object is stored only once in the life of a repository.
/// It checks the rights before the condition.
pub(super) fn find_quirks(client: &Client, key: &Key) -> Result<Quirks, RequestError> {
    let mut quirks = Quirks::default();
    let mut is_stored = false;
    loop {
        // Only a write proves the right to write, so the name is not checked first.
        match put_new(client, key, PutPayload::from_static(CONTENT), quirks, false) {
            Ok(()) if is_stored || quirks.lacks_conditions => {
                return Ok(Quirks { lacks_conditions: true, ..quirks });
            }
            Ok(()) => is_stored = true,
            Err(error) if error.fault.classify(Action::Write) == Cause::Exists => return Ok(quirks),
            Err(error) => quirks = quirks.adapt(&error.fault).ok_or(error)?,
        }
    }
}
