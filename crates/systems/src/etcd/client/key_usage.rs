//! Writes and data by prefix. Both are bounded, and cost one member.

use super::Etcd;
use super::connect::{await_response, classify_client_error};
use crate::backend::usage::{AskedMember, TOO_MUCH_DATA};
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::activity::{StoredKeys, Writes};
use crate::facts::{Trouble, TroubleKind};
use crate::format::key_sampler::{KeySampler, RangeSample};
use crate::format::prefixes::{KeyChange, PrefixTally};
use crate::transport::Deadline;
use etcd_client::{EventType, GetOptions, WatchOptions};
use std::time::Duration;

/// A watch makes the member send every write once more.
const WATCHED_BYTES: u64 = 64 << 20;
const MAX_MESSAGE_BYTES: usize = 64 << 20;
/// The most keys of a store that is read without `--deep`.
const SMALL_STORE_KEYS: f64 = 20_000.0;
const SMALL_STORE_BYTES: u64 = 16 << 20;
const PAGE_BYTES: u64 = 4 << 20;
/// So many of the largest values that etcd takes by default fit a message.
const FIRST_PAGE_KEYS: u64 = 8;
/// For each page the server counts all keys that follow, so small pages are expensive.
const MAX_PAGE_KEYS: u64 = 10_000;

impl Etcd {
    pub(super) async fn count_writes(
        &self,
        endpoint: &str,
        window: Duration,
        deadline: Deadline,
    ) -> Result<Writes, Trouble> {
        let end = Deadline::after(window);
        let client = self.client_for(endpoint, deadline).await?;
        let mut watches = client.watch_client().max_decoding_message_size(MAX_MESSAGE_BYTES);
        let mut watch =
            await_response(deadline, watches.watch("", Some(WatchOptions::new().with_all_keys()))).await?;
        let began_ms = end.elapsed_ms();
        let mut tally = PrefixTally::default();
        while tally.total().bytes < WATCHED_BYTES
            && !end.remaining().is_zero()
            && let Some(message) = end.run(watch.message()).await
        {
            let message = message.map_err(|error| classify_client_error(&error))?;
            let message = message.ok_or_else(|| {
                Trouble::new(TroubleKind::ConnectionReset, "the server has ended the watch")
            })?;
            if message.canceled() {
                let why = format!("the watch on all keys was cancelled: {}", message.cancel_reason());
                return Err(Trouble::new(TroubleKind::ServerError, why));
            }
            for (event, pair) in message.events().iter().filter_map(|event| Some((event, event.kv()?))) {
                let change = match event.event_type() {
                    EventType::Delete => KeyChange::Deleted,
                    EventType::Put if pair.version() == 1 => KeyChange::Created,
                    EventType::Put => KeyChange::Other,
                };
                tally.add_key(pair.key(), (pair.key().len() + pair.value().len()) as u64, change);
            }
        }
        Ok(Writes { seconds: (end.elapsed_ms() - began_ms) / 1000.0, is_watched: true, keys: tally.finish() })
    }

    /// The server counts the keys of a range in its index, and reads only the first few from its database.
    pub(super) async fn sample_keys(
        &self,
        at: AskedMember<'_>,
        deadline: Deadline,
    ) -> Result<StoredKeys, ErrorChain> {
        let client = self.client_for(at.endpoint, deadline).await?;
        let mut client = client.kv_client().max_decoding_message_size(MAX_MESSAGE_BYTES);
        let mut sampler = KeySampler::default();
        while let Some((start, end)) = sampler.find_next_range() {
            let options = GetOptions::new()
                .with_range(end)
                .with_serializable()
                .with_limit(FIRST_PAGE_KEYS.cast_signed());
            let page = match await_response(deadline, client.get(start, Some(options))).await {
                Ok(page) => page,
                Err(trouble) => return sampler.finish().ok_or_else(|| trouble.into()),
            };
            let first_keys = page
                .kvs()
                .iter()
                .map(|pair| (pair.key().to_vec(), (pair.key().len() + pair.value().len()) as u64));
            sampler.add_sample(RangeSample {
                count: page.count().unsigned_abs(),
                first_keys: first_keys.collect(),
            });
        }
        sampler.finish().context(TOO_MUCH_DATA)
    }

    /// Each page is of the latest revision: a compaction would end a scan at a fixed one.
    pub(super) async fn count_keys(
        &self,
        at: AskedMember<'_>,
        deep: bool,
        deadline: Deadline,
    ) -> Result<StoredKeys, ErrorChain> {
        let natives = at.facts.native.etcd().into_iter().flat_map(|etcd| &etcd.members);
        let keys = natives.filter_map(|native| native.metrics.known()?.keys).reduce(f64::max);
        if !deep && keys.is_none_or(|keys| keys > SMALL_STORE_KEYS) {
            return Err(ErrorChain::msg(TOO_MUCH_DATA));
        }
        let client = self.client_for(at.endpoint, deadline).await?;
        let mut client = client.kv_client().max_decoding_message_size(MAX_MESSAGE_BYTES);
        let mut tally = PrefixTally::default();
        let (mut start, mut limit) = (vec![0], FIRST_PAGE_KEYS);
        loop {
            let options = GetOptions::new()
                .with_range(KeySampler::find_last_end())
                .with_serializable()
                .with_limit(limit.cast_signed());
            let page = match await_response(deadline, client.get(start.clone(), Some(options))).await {
                Ok(page) => page,
                Err(_) if !deep && deadline.remaining().is_zero() => {
                    return Err(ErrorChain::msg(TOO_MUCH_DATA));
                }
                Err(trouble)
                    if limit > FIRST_PAGE_KEYS
                        && trouble.detail.as_str().contains("message length too large") =>
                {
                    limit = FIRST_PAGE_KEYS;
                    continue;
                }
                Err(trouble) if tally.total().count == 0 => return Err(trouble.into()),
                Err(_) => {
                    return Ok(StoredKeys { is_complete: false, is_estimate: false, keys: tally.finish() });
                }
            };
            let before = tally.total().bytes;
            for pair in page.kvs() {
                tally.add_key(pair.key(), (pair.key().len() + pair.value().len()) as u64, KeyChange::Other);
            }
            match page.kvs().last().filter(|last| page.more() && last.key() >= start.as_slice()) {
                None => {
                    return Ok(StoredKeys { is_complete: true, is_estimate: false, keys: tally.finish() });
                }
                Some(_) if !deep && tally.total().bytes > SMALL_STORE_BYTES => {
                    return Err(ErrorChain::msg(TOO_MUCH_DATA));
                }
                Some(last) => start = [last.key(), &[0]].concat(),
            }
            // The next values can be much larger, so a page grows slowly.
            limit = (limit * PAGE_BYTES / (tally.total().bytes - before).max(1))
                .clamp(1, MAX_PAGE_KEYS.min(4 * limit));
        }
    }
}
