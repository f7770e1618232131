//! The keys of clients, read and written through one member. Every write has a condition.

use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::format::keys::{AclEntry, KeyContent, KeyState};
use crate::transport::Deadline;
use async_trait::async_trait;
use std::ops::ControlFlow;

#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum LiveKey {
    Absent,
    /// It exists, and this login may not read it.
    Hidden,
    Present(KeyState),
}

impl LiveKey {
    pub fn state(&self) -> Option<&KeyState> {
        match self {
            LiveKey::Present(state) => Some(state),
            LiveKey::Absent | LiveKey::Hidden => None,
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub struct KeyWrite<'a> {
    pub key: &'a [u8],
    /// The position of its last change; `None` if it must not exist.
    pub expected: Option<i64>,
    /// `None` deletes it. Only a new key gets the ACL and the lifetime.
    pub content: Option<&'a KeyContent>,
    /// Whether the ACL of the new key also gives all rights to this session.
    pub grants_access: bool,
}

impl KeyWrite<'_> {
    /// The size includes an allowance for what surrounds the write in a request.
    pub fn count_bytes(&self) -> usize {
        const FRAME_BYTES: usize = 32;
        let acl =
            self.content.iter().flat_map(|content| &content.acl).map(|entry| FRAME_BYTES + entry.id.len());
        FRAME_BYTES
            + 2 * self.key.len()
            + self.content.map_or(0, |content| content.value.len())
            + acl.sum::<usize>()
    }

    pub fn expects(&self, live: &LiveKey) -> bool {
        *live != LiveKey::Hidden && live.state().map(|state| state.modified) == self.expected
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WriteOutcome {
    /// The keys were written. The value is their position, if the answer has it.
    Written(Option<i64>),
    /// A condition does not hold: with its place in the list, if the answer has it.
    Conflict(Option<usize>),
    /// Fewer keys at a time may be accepted.
    TooLarge,
    /// It will not be accepted until something is repaired. A phrase.
    Refused(String),
}

/// A conditional change of the ACL of one key.
#[derive(Debug, Clone, Copy)]
pub struct AclChange<'a> {
    pub key: &'a [u8],
    /// A key that was created after this position is another one.
    pub written_at: i64,
    /// `None` for the ACL with which it was created.
    pub from: Option<&'a [AclEntry]>,
    pub to: &'a [AclEntry],
}

/// How far the counter of sequential children has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Counter {
    Reached,
    /// Another call raises it further.
    Raised,
    /// It is too far behind, or an ACL is in the way.
    OutOfReach,
}

impl Counter {
    /// Each number costs a creation and a deletion.
    pub const MOST_BEHIND: i64 = 1_000_000;
}

pub type KeyVisitor<'v> = dyn FnMut(&[u8], &KeyState) -> ControlFlow<()> + 'v;

#[async_trait(?Send)]
pub trait KeyStore {
    /// The most keys that one call accepts.
    fn max_keys(&self) -> usize;

    /// Returns the keys in the given order. The result includes every write that was acknowledged before the call.
    async fn read(&self, keys: &[&[u8]], deadline: Deadline) -> Result<Vec<LiveKey>, Trouble>;

    /// The position of the last change of each key, where that is cheaper than [`KeyStore::read`] and nothing changes without it.
    async fn read_positions(&self, keys: &[&[u8]], _: Deadline) -> Result<Vec<Option<i64>>, Trouble> {
        Ok(vec![None; keys.len()])
    }

    /// What the cluster had of these keys at `position`; `None` for a key of which it proves nothing. Each comes with the position
    /// of its last write in a state at `position`, which may be of another history.
    async fn read_past(
        &self,
        keys: &[(&[u8], i64)],
        _position: i64,
        _: Deadline,
    ) -> Result<Vec<Option<LiveKey>>, Trouble> {
        Ok(vec![None; keys.len()])
    }

    /// The position of the last write or deletion of any key, where the system records it.
    async fn read_last_write(&self, _: Deadline) -> Result<Option<i64>, Trouble> {
        Ok(None)
    }

    /// As many keys as a few small requests give, perhaps without their values. Of ZooKeeper, children of the root.
    async fn list_some(&self, deadline: Deadline) -> Result<Vec<(Vec<u8>, KeyState)>, Trouble>;

    /// All or none. After an error it is unknown which.
    async fn write(
        &self,
        consent: &Consent,
        writes: &[KeyWrite<'_>],
        deadline: Deadline,
    ) -> Result<WriteOutcome, Trouble>;

    /// Returns whether the key has the new ACL now.
    async fn change_acl(&self, _: &Consent, _: AclChange<'_>, _: Deadline) -> Result<bool, Trouble> {
        Err(Trouble::new(TroubleKind::WrongService, "the keys of this system have no ACL"))
    }

    /// A parent that was created again counts from 0. Once it comes to a name that exists, no sequential child can be created.
    async fn raise_counter(
        &self,
        _: &Consent,
        _parent: &[u8],
        _next: i64,
        _: Deadline,
    ) -> Result<Counter, Trouble> {
        Ok(Counter::Reached)
    }

    /// Gives a session without a login an identity that an ACL can name.
    async fn add_identity(&self, _password: &str, _: Deadline) -> Result<(), Trouble> {
        Ok(())
    }

    /// `prefix` ends with `/`. Only for the store of Kubernetes.
    async fn scan(&self, _prefix: &[u8], _: &mut KeyVisitor<'_>, _: Deadline) -> Result<(), Trouble> {
        Err(Trouble::new(TroubleKind::WrongService, "this system does not store Kubernetes"))
    }

    async fn close(self: Box<Self>, _: Deadline) {}
}
