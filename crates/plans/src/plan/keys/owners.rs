//! Gives restored objects of Kubernetes their owners back.
//!
//! The garbage collector remembers the UIDs of deleted owners. If it hears of an object before that object's owner, it looks at the
//! owner, and deletes it if that has such a UID among its own owners. Nothing orders the watches of different resources. So no
//! object has an owner until the collector has had time to see them all.

use super::file::PlannedKey;
use super::writer::KeyWriter;
use crate::backend::key_store::{KeyWrite, WriteOutcome};
use crate::diagnostic;
use crate::error::{ErrorChain, format_err};
use crate::format::keys::{KeyContent, name_key};
use crate::format::kubernetes_objects::{AnyObject, decode_object};
use crate::format::kubernetes_owners::replace_owners;
use std::cell::Cell;
use std::time::Duration;

const COLLECTOR_PAUSE: Duration = Duration::from_secs(5);

/// Controllers write the status of an object a few times after its creation.
const MOST_CONFLICTS: usize = 50;

impl KeyWriter<'_> {
    /// The step can be repeated. Dependents go before their owners, as they were written.
    pub(in crate::plan) async fn set_owners(&self) -> Result<(), ErrorChain> {
        diagnostic::pause(COLLECTOR_PAUSE).await;
        let owned = self.list_places(|key| !key.owners.is_empty())?;
        for (done, at) in owned.iter().enumerate() {
            let key = self.load(*at)?;
            self.member.show_progress(done, owned.len());
            self.set_owners_of(&key).await?;
        }
        Ok(())
    }

    async fn set_owners_of(&self, key: &PlannedKey) -> Result<(), ErrorChain> {
        let write = key.to_write();
        for _ in 0..MOST_CONFLICTS {
            self.member.take_turn([write.count_bytes()].into_iter()).await?;
            let live = self.member.read(&[write]).await?;
            let Some(live) = live.first().and_then(|live| live.state()) else { return Ok(()) };
            let Some(value) = add_owners(&live.content.value, &key.new.value, &key.owners) else {
                return Ok(());
            };
            let content = KeyContent { value, ..live.content.clone() };
            let write = KeyWrite { expected: Some(live.modified), content: Some(&content), ..write };
            match self.member.write(&[write], &Cell::default()).await? {
                WriteOutcome::Written(_) => return Ok(()),
                WriteOutcome::Conflict(_) => {}
                WriteOutcome::TooLarge => {
                    return Err(ErrorChain::msg(super::connection::describe_too_large([write.key])));
                }
                WriteOutcome::Refused(why) => return Err(ErrorChain::msg(why)),
            }
        }
        Err(format_err!("{} changes all the time, so its owners could not be set", name_key(write.key)))
    }
}

/// `None` if `live` is another object, has these owners, or was adopted by another one. The API server may also have encrypted it.
fn add_owners(live: &[u8], bare: &[u8], owners: &[u8]) -> Option<Vec<u8>> {
    let read = |value: &[u8]| decode_object::<AnyObject>(value).map(|object| object.metadata);
    let (now, saved) = (read(live)?, read(&replace_owners(bare, owners)?.0)?);
    let is_saved = |uid: &String| saved.owner_references.iter().any(|owner| owner.uid == *uid);
    let lacks_owner = now.uid == saved.uid
        && !now.is_being_deleted()
        && live.starts_with(b"k8s") == bare.starts_with(b"k8s")
        && now.owner_references.len() < saved.owner_references.len()
        && now.owner_references.iter().all(|owner| is_saved(&owner.uid));
    Some(replace_owners(live, owners).filter(|_| lacks_owner)?.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    #[test]
    fn only_the_same_object_without_other_owners_gets_them() {
        let list = |uids: &[&str]| uids.iter().map(|uid| json!({ "uid": uid })).collect::<Value>();
        let object = |uid: &str, owners: &[&str], status: u8| {
            json!({ "metadata": { "ownerReferences": list(owners), "uid": uid }, "status": status })
                .to_string()
                .into_bytes()
        };
        let add = |live: Vec<u8>| {
            add_owners(&live, &object("own", &[], 1), list(&["a", "b"]).to_string().as_bytes())
        };
        let parse = |value: Vec<u8>| serde_json::from_slice::<Value>(&value).expect("JSON");
        for adopted_by in [&[][..], &["b"]] {
            assert_eq!(
                add(object("own", adopted_by, 2)).map(parse),
                Some(parse(object("own", &["a", "b"], 2)))
            );
        }
        for live in [object("new", &[], 2), object("own", &["c"], 2), object("own", &["b", "a"], 2)] {
            assert_eq!(add(live), None);
        }
    }
}
