//! Sends the keys of a run in conditional batches, and takes them back.

use super::connection::{Connection, describe_too_large};
use super::file::{count_joined, find_counter};
use super::ledger::{KeyFate, Ledger};
use super::{KEY_FILE, KeyFile, LEDGER_FILE, PlannedKey, PlannedKeys, QuotaNeed, list_some_keys};
use crate::backend::key_store::{AclChange, Counter, KeyStore, KeyWrite, LiveKey, WriteOutcome};
use crate::format::keys::KeyState;
use crate::plan::prelude::*;
use crate::plan::{KeyWork, RestoreKeys};
use crate::spool::SpoolError;
use crate::value::format_count;
use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};

/// The number of keys or bytes that are read ahead: more than any request has.
const WINDOW_KEYS: usize = 4096;
const WINDOW_BYTES: usize = 16 << 20;

/// The next keys of a list, each with its place in the file of keys.
struct Window<I> {
    waiting: I,
    keys: VecDeque<(usize, PlannedKey)>,
    bytes: usize,
}

impl<I: Iterator<Item = usize>> Window<I> {
    fn new(waiting: I) -> Window<I> {
        Window { waiting, keys: VecDeque::new(), bytes: 0 }
    }

    /// Drops the first keys, and reads further ones. Returns whether any is left.
    fn advance(&mut self, count: usize, all: &PlannedKeys) -> Result<bool, SpoolError> {
        let measure = |key: &PlannedKey| key.to_write().count_bytes() + key.to_undo(0).count_bytes();
        self.bytes -= self.keys.drain(..count).map(|(_, key)| measure(&key)).sum::<usize>();
        while (self.keys.len() < 2 || self.keys.len() < WINDOW_KEYS && self.bytes < WINDOW_BYTES)
            && let Some(at) = self.waiting.next()
        {
            let key = all.get(at)?;
            self.bytes += measure(&key);
            self.keys.push_back((at, key));
        }
        Ok(!self.keys.is_empty())
    }
}

pub(in crate::plan) struct KeyWriter<'a> {
    pub(super) member: Connection<'a>,
    keys: PlannedKeys,
    counters: BTreeMap<String, i64>,
    ledger: Ledger,
}

impl<'a> KeyWriter<'a> {
    pub(in crate::plan) fn open(
        step: &RestoreKeys,
        driver: &'a LiveDriver,
        consent: &'a Consent,
    ) -> Result<KeyWriter<'a>, ErrorChain> {
        let explain = |name: &str, error: std::io::Error| {
            ErrorChain::from(error).context(step.run_dir.join(name).display().to_string())
        };
        let KeyFile { password, keys, counters, .. } =
            KeyFile::load(&step.run_dir, &step.sha256).map_err(|error| explain(KEY_FILE, error))?;
        let ledger = Ledger::open(&step.run_dir, keys.len()).map_err(|error| explain(LEDGER_FILE, error))?;
        let member = Connection::new(driver, consent, password, step.rate);
        Ok(KeyWriter { member, keys, counters, ledger })
    }

    pub(in crate::plan) async fn close(self) {
        self.member.close().await;
    }

    pub(super) fn load(&self, at: usize) -> Result<PlannedKey, SpoolError> {
        self.keys.get(at)
    }

    pub(super) fn list_places(&self, fits: impl Fn(&PlannedKey) -> bool) -> Result<Vec<usize>, SpoolError> {
        let places = self.keys.iter().enumerate().map(|(at, key)| Ok(fits(&key?).then_some(at)));
        places.filter_map(Result::transpose).collect()
    }

    fn list_names(&self, fate: KeyFate) -> Result<Vec<Vec<u8>>, SpoolError> {
        self.ledger.list(fate).into_iter().map(|at| Ok(self.load(at)?.key)).collect()
    }

    /// The plan may be days old, and a rollback writes values too.
    pub(in crate::plan) async fn check_quota(&self, work: KeyWork) -> Result<(), ErrorChain> {
        let mut need = QuotaNeed::default();
        for (key, fate) in self.keys.iter().zip(&self.ledger.fates) {
            match (work, fate) {
                (KeyWork::Write, KeyFate::Pending | KeyFate::Sent) => need.add(key?.to_write()),
                (KeyWork::Undo, KeyFate::Written(_) | KeyFate::Sent) => need.add(key?.to_undo(0)),
                _ => {}
            }
        }
        let driver = self.member.driver;
        let look = async || {
            let facts = driver.observe_same_cluster().await?;
            let fits = need.check(&facts);
            match crate::quorum::assess_quorum(&facts.common) {
                quorum if fits.is_err() && !quorum.state.is_serving() => {
                    Err(Delay::Expected(ErrorChain::msg(quorum.why)))
                }
                _ => Ok(fits),
            }
        };
        driver.wait_until(look).await?
    }

    pub(in crate::plan) async fn write_keys(&mut self) -> Result<(), ErrorChain> {
        let is_resumed = self.ledger.fates.iter().any(|fate| *fate != KeyFate::Pending);
        self.write_batch(self.ledger.list(KeyFate::Sent), true).await?;
        let pending = self.ledger.list(KeyFate::Pending);
        let (mut done, mut count) = (self.keys.len() - pending.len(), 0);
        let mut window = Window::new(pending.into_iter());
        while window.advance(count, &self.keys)? {
            let keys = &window.keys;
            let most = self.member.take_turn_to_write(keys.iter().map(|(_, key)| key.to_write())).await?;
            let is_border = |count: &usize| keys.get(*count).is_none_or(|(_, key)| !key.joins_previous);
            count =
                (1..=most).rfind(is_border).unwrap_or_else(|| count_joined(keys.iter().map(|(_, key)| key)));
            self.write_batch(keys.iter().take(count).map(|(at, _)| *at).collect(), false).await?;
            done += count;
            self.member.show_progress(done, self.keys.len());
        }
        self.member.warn_about(
            self.list_names(KeyFate::Skipped)?.iter().map(Vec::as_slice).collect(),
            "not restored, because a client has written them or their parents meanwhile",
        );
        if is_resumed {
            let all = format_count(self.keys.len(), "key");
            self.member
                .driver
                .notify(&format!("the run has written {} of {all}", self.ledger.list_written().len()));
        }
        self.raise_counters().await?;
        match self.list_names(KeyFate::Pending)? {
            refused if refused.is_empty() => Ok(()),
            // The run may be abandoned now.
            refused => self.set_acls().await.and(Err(format_err!(
                "{}; all other keys are written",
                describe_too_large(refused.iter().map(Vec::as_slice))
            ))),
        }
    }

    /// `is_in_doubt`: whether an earlier request with exactly these keys may have succeeded. Keys that are too large stay pending.
    async fn write_batch(&mut self, batch: Vec<usize>, is_in_doubt: bool) -> Result<(), ErrorChain> {
        let keys: BTreeMap<usize, PlannedKey> =
            batch.iter().map(|at| Ok((*at, self.load(*at)?))).collect::<Result<_, SpoolError>>()?;
        let KeyWriter { member, ledger, .. } = self;
        let requests = Cell::new(u32::from(is_in_doubt));
        let mut batches = vec![batch];
        while let Some(mut batch) = batches.pop() {
            if batch.is_empty() {
                continue;
            }
            let writes: Vec<KeyWrite<'_>> = batch.iter().map(|at| keys[at].to_write()).collect();
            ledger.record(&batch, KeyFate::Sent)?;
            let outcome = member.write(&writes, &requests).await?;
            let is_repeated = requests.take() > 1;
            let live = match outcome {
                WriteOutcome::Refused(why) if is_repeated => return Err(ErrorChain::msg(why)),
                WriteOutcome::Refused(why) => {
                    return ledger.record(&batch, KeyFate::Pending).and(Err(ErrorChain::msg(why)));
                }
                WriteOutcome::Written(Some(position)) => {
                    ledger.record(&batch, KeyFate::Written(position))?;
                    continue;
                }
                _ => member.read(&writes).await?,
            };
            let own = match find_own_write(&writes, &live) {
                Some(position) if is_repeated && ledger.is_of_other_run(position)? => None,
                // Their restored ACLs hide them from the run.
                None if is_repeated && live.iter().all(|live| *live == LiveKey::Hidden) => Some(0),
                own => own,
            };
            let blamed = match outcome {
                WriteOutcome::Conflict(blamed) if own.is_none() || !is_repeated => {
                    blamed.or((batch.len() == 1).then_some(0))
                }
                WriteOutcome::TooLarge if own.is_none() => None,
                _ => {
                    ledger.record(&batch, KeyFate::Written(own.unwrap_or(0)))?;
                    continue;
                }
            };
            let lost = (0..batch.len()).filter(|at| blamed == Some(*at) || !writes[*at].expects(&live[*at]));
            let lost: Vec<usize> = lost.map(|at| batch[at]).collect();
            ledger.record(&lost, KeyFate::Skipped)?;
            batch.retain(|at| !lost.contains(at));
            ledger.record(&batch, KeyFate::Pending)?;
            if !lost.is_empty() {
                batches.push(batch);
            } else if let Some(border) = (1..batch.len())
                .filter(|at| outcome != WriteOutcome::TooLarge || !keys[&batch[*at]].joins_previous)
                .min_by_key(|at| at.abs_diff(batch.len() / 2))
            {
                batches.extend([batch.split_off(border), batch]);
            }
        }
        Ok(())
    }

    async fn raise_counters(&self) -> Result<(), ErrorChain> {
        let member = &self.member;
        let mut counters: BTreeMap<Vec<u8>, i64> =
            self.counters.iter().map(|(parent, count)| (parent.clone().into(), *count)).collect();
        let is_tree = member.driver.target.backend.profile().client.has_key_tree;
        for (at, _) in self.ledger.list_written().into_iter().take_while(|_| is_tree) {
            if let Some((parent, next)) = find_counter(&self.load(at)?) {
                counters.entry(parent.to_vec()).and_modify(|known| *known = next.max(*known)).or_insert(next);
            }
        }
        let mut low = Vec::new();
        for (parent, count) in counters.iter().map(|(parent, count)| (&parent[..], *count)) {
            let raise = async |store: &dyn KeyStore, deadline| {
                store.raise_counter(member.consent, parent, count, deadline).await
            };
            loop {
                match member.call(raise).await? {
                    Counter::Reached => break,
                    Counter::Raised => member.take_turn(std::iter::repeat(0)).await?,
                    Counter::OutOfReach => break low.push(parent),
                };
            }
        }
        member.warn_about(low, "new sequential znodes can get numbers that were used before, below");
        Ok(())
    }

    /// The written keys that have another ACL than that of the backup, without their values, and each with its position.
    fn list_acl_keys(&self) -> Result<Vec<(PlannedKey, i64)>, SpoolError> {
        let mut keys = Vec::new();
        for (at, position) in self.ledger.list_written() {
            let mut key = self.load(at)?;
            key.new.value = Vec::new();
            key.old.iter_mut().for_each(|old| old.content.value = Vec::new());
            keys.extend(key.needs_acl().then_some((key, position)));
        }
        Ok(keys)
    }

    pub(in crate::plan) async fn set_acls(&self) -> Result<(), ErrorChain> {
        let keys = self.list_acl_keys()?;
        let changes = keys.iter().filter_map(|(key, position)| key.to_acl_change(*position));
        self.member.change_acls(&changes.collect::<Vec<_>>()).await
    }

    /// Children go before their parents.
    pub(in crate::plan) async fn undo(&mut self) -> Result<(), ErrorChain> {
        let sent = self.ledger.list(KeyFate::Sent);
        let keys: Vec<PlannedKey> = sent.iter().map(|at| self.load(*at)).collect::<Result<_, _>>()?;
        let writes: Vec<KeyWrite<'_>> = keys.iter().map(PlannedKey::to_write).collect();
        if !sent.is_empty()
            && let Some(position) = find_own_write(&writes, &self.read_visible(&writes).await?)
            && !self.ledger.is_of_other_run(position)?
        {
            self.ledger.record(&sent, KeyFate::Written(position))?;
        }
        let written: BTreeMap<usize, i64> = self.ledger.list_written().into_iter().collect();
        let mut window = Window::new(written.keys().rev().copied());
        let (mut left, mut done, mut count) = (Vec::new(), 0, 0);
        while window.advance(count, &self.keys)? {
            let undos = window.keys.iter().map(|(at, key)| (key, key.to_undo(written[at])));
            count = self.member.take_turn_to_write(undos.clone().map(|(_, undo)| undo)).await?;
            let (planned, undos): (Vec<&PlannedKey>, Vec<KeyWrite<'_>>) = undos.take(count).unzip();
            left.extend(self.undo_batch(&planned, &undos).await?.into_iter().map(<[u8]>::to_vec));
            done += count;
            self.member.show_progress(done, written.len());
        }
        let mut left: Vec<&[u8]> = left.iter().map(Vec::as_slice).collect();
        left.sort_unstable();
        let all = format_count(written.len(), "written key");
        self.member.driver.notify(&format!("rolled back {} of {all}", written.len() - left.len()));
        // A znode that stays must not keep the rights of the run.
        let keys = self.list_acl_keys()?;
        let changes = keys.iter().filter_map(|(key, position)| key.to_acl_change(*position));
        let granted =
            changes.filter(|change| change.from.is_none() && left.binary_search(&change.key).is_ok());
        self.member.change_acls(&granted.collect::<Vec<_>>()).await?;
        self.member
            .warn_about(left, "not rolled back, because a client has written them or their children since");
        Ok(())
    }

    async fn read_visible(&self, writes: &[KeyWrite<'_>]) -> Result<Vec<LiveKey>, ErrorChain> {
        let live = self.member.read(writes).await?;
        match live.iter().position(|live| *live == LiveKey::Hidden) {
            Some(at) => Err(format_err!(
                "this login may not read {}: give one that its ACL names",
                list_some_keys([writes[at].key])
            )),
            None => Ok(live),
        }
    }

    /// Returns the keys that stay. A position alone is no proof: a cluster that was restored since has had it twice.
    async fn undo_batch<'k>(
        &self,
        planned: &[&'k PlannedKey],
        undos: &[KeyWrite<'k>],
    ) -> Result<Vec<&'k [u8]>, ErrorChain> {
        let (mut writes, mut acls, mut left) = (Vec::new(), Vec::new(), Vec::new());
        for ((key, undo), live) in planned.iter().zip(undos).zip(self.read_visible(undos).await?) {
            match &live {
                LiveKey::Present(state) if undo.expects(&live) && key.is_as_written(&state.content) => {
                    writes.push(*undo);
                    let change = key.to_acl_change(state.modified);
                    acls.extend(change.and_then(|change| {
                        Some(AclChange { from: Some(change.to), to: change.from?, ..change })
                    }));
                }
                LiveKey::Present(state)
                    if !undo.content.is_some_and(|old| old.has_value_of(&state.content)) =>
                {
                    left.push(undo.key)
                }
                LiveKey::Present(_) | LiveKey::Absent | LiveKey::Hidden => {}
            }
        }
        // The restored ACL may not allow the write.
        self.member.change_acls(&acls).await?;
        left.extend(self.member.send_undos(writes).await?);
        Ok(left)
    }
}

/// The position at which a request without an answer has succeeded. It is all or nothing, but clients may have written since, and one
/// may have written the same value. So two keys must show that position, unless no key is as it was before.
fn find_own_write(writes: &[KeyWrite<'_>], live: &[LiveKey]) -> Option<i64> {
    let pairs = || writes.iter().zip(live);
    let changed = || {
        pairs()
            .filter(|(write, live)| !write.expects(live))
            .filter_map(|(write, live)| Some((write, live.state()?)))
    };
    let find_position = |(write, state): (&KeyWrite<'_>, &KeyState)| {
        if write.expected.is_none() { state.created } else { state.modified }
    };
    let is_none_left = !pairs().any(|(write, live)| write.expects(live));
    let equal =
        changed().filter(|(write, state)| write.content.is_some_and(|own| own.has_value_of(&state.content)));
    let is_shared = |position: &i64| changed().filter(|pair| find_position(*pair) == *position).count() > 1;
    equal.map(find_position).filter(|position| is_none_left || is_shared(position)).min()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::keys::KeyContent;

    #[test]
    fn a_write_without_an_answer_is_recognised() {
        let content = |value: &str| KeyContent { value: value.into(), ..KeyContent::default() };
        let own = content("own");
        let write = KeyWrite { key: b"k", expected: None, content: Some(&own), grants_access: false };
        let key =
            |value, created, modified| LiveKey::Present(KeyState::new(content(value), created, modified));
        for (live, expected) in [
            (vec![LiveKey::Absent, LiveKey::Absent], None),
            (vec![key("own", 5, 5)], Some(5)),
            (vec![key("other", 5, 5)], None),
            (vec![key("own", 5, 5), key("own", 5, 5), LiveKey::Absent], Some(5)),
            (vec![key("own", 5, 5), key("other", 5, 8), LiveKey::Absent], Some(5)),
            (vec![key("own", 5, 5), key("own", 6, 6), LiveKey::Absent], None),
            (vec![key("other", 5, 5), key("other", 5, 5)], None),
        ] {
            assert_eq!(find_own_write(&vec![write; live.len()], &live), expected, "{live:?}");
        }
    }
}
