//! How a run writes chosen keys into a cluster that serves. The values are in a file beside the journal, and a ledger there records each
//! request before it is sent and after it is answered.

mod connection;
mod file;
mod ledger;
mod owners;
mod quota;
mod writer;

pub use file::{KeyFile, PlannedKey, PlannedKeys, ReplacedKey};
pub use ledger::{KeyFate, read_fates};
pub use quota::QuotaNeed;
pub(super) use writer::KeyWriter;

use crate::backend::key_store::KeyStore;
use crate::backend::{Backend, choose_voter};
use crate::facts::{Facts, Trouble, TroubleKind};
use crate::transport::Deadline;
use std::time::Duration;

/// Names in the directory of the run.
pub const KEY_FILE: &str = "keys.json";
const LEDGER_FILE: &str = "keys-written.jsonl";

/// For one read or write of a batch of keys.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) async fn open_key_store(
    backend: &dyn Backend,
    facts: &Facts,
) -> Result<Box<dyn KeyStore>, Trouble> {
    let endpoint = choose_voter(backend, facts, false).and_then(|voter| voter.endpoint.as_deref());
    // An agent or a balancer can answer where no member is reached by its own address.
    let mut answering = facts.common.endpoints.iter().filter(|endpoint| {
        endpoint.origin == crate::facts::EndpointOrigin::Given && endpoint.reach.trouble().is_none()
    });
    let endpoint = endpoint.or_else(|| Some(&answering.next()?.url));
    let endpoint = endpoint.ok_or_else(|| Trouble::new(TroubleKind::NoAnswer, "no voter answers"))?;
    backend.open_key_store(endpoint, Deadline::after(REQUEST_TIMEOUT)).await
}

/// `3 keys (a, b, c)`, with only the first names of many.
pub fn list_some_keys<'k>(keys: impl IntoIterator<Item = &'k [u8]>) -> String {
    const NAMED: usize = 5;
    let keys: Vec<&[u8]> = keys.into_iter().collect();
    let names: Vec<String> = keys.iter().take(NAMED).map(|key| crate::format::keys::name_key(key)).collect();
    let more = if keys.len() > NAMED { ", …" } else { "" };
    format!("{} ({}{more})", crate::value::format_count(keys.len(), "key"), names.join(", "))
}
