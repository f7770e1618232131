//! A position that an earlier check has seen, as a copy.

use super::{DataCopy, relate};
use crate::profile::BackendKind;

/// Whether a cluster that ends at `now` lacks writes that it had at `remembered`. Any position may have been a write.
pub fn lacks_remembered(backend: BackendKind, remembered: u64, now: u64) -> bool {
    let earlier = DataCopy { last_write: Some(remembered), ..DataCopy::at_position(backend, remembered) };
    relate(&DataCopy::at_position(backend, now), &earlier).forward.is_no()
}
