//! Whether the server of a trial has the keys of the backup.

use super::Trial;
use super::changes::name_some;
use super::server::TRIAL_KEY;
use crate::facts::BackendKind;
use crate::format::keys::{KeyMap, KeyQuery, Lifetime, name_key};
use crate::offline::{KeysError, ReadOptions, read_keys};
use crate::plan::own_keys::is_own_key;
use crate::spool::SpoolError;
use crate::value::format_count;
use std::path::Path;

/// Each variant has what was found, as a phrase.
#[derive(Debug, PartialEq, Eq)]
pub enum RestoredKeys {
    Same(String),
    Different(String),
    Unread(String),
}

#[derive(Default)]
struct KeyCounts {
    equal: u64,
    missing: Vec<String>,
    unexpected: Vec<String>,
    changed: Vec<String>,
}

impl Trial<'_> {
    pub(super) fn read_both(&self, paths: [&Path; 2]) -> Result<[KeyMap; 2], KeysError> {
        let read =
            |path| read_keys(path, ReadOptions { log_dir: None, now: self.situation.now }, &KeyQuery::all());
        Ok([read(paths[0])?.table.keys, read(paths[1])?.table.keys])
    }

    pub(super) fn compare_restored_keys(&self, backup: &Path, restored: &Path) -> RestoredKeys {
        let count = |[backup, restored]: [KeyMap; 2]| {
            Ok(KeyCounts::compare(self.target.backend, &backup, &restored)?)
        };
        match self.read_both([backup, restored]).and_then(count) {
            Ok(counts) => counts.judge(),
            Err(error) => RestoredKeys::Unread(error.to_string()),
        }
    }
}

impl KeyCounts {
    fn compare(backend: BackendKind, backup: &KeyMap, restored: &KeyMap) -> Result<KeyCounts, SpoolError> {
        let is_of_user = |key: &[u8]| {
            let is_of_server = backend.profile().client.has_key_tree && key.starts_with(b"/zookeeper/");
            !is_of_server && !is_own_key(backend, key) && key != TRIAL_KEY.as_bytes()
        };
        let mut counts = KeyCounts::default();
        for item in backup.iter() {
            let (key, saved) = item?;
            match restored.get(key)? {
                _ if !is_of_user(key) => {}
                Some(now) if now.has_content_of(&saved) && now.modified == saved.modified => {
                    counts.equal += 1
                }
                // A server without its clients ends their leases and sessions.
                _ if saved.content.lifetime != Lifetime::Persistent => {}
                Some(_) => counts.changed.push(name_key(key)),
                None => counts.missing.push(name_key(key)),
            }
        }
        counts
            .unexpected
            .extend(restored.keys().filter(|key| is_of_user(key) && !backup.contains_key(key)).map(name_key));
        Ok(counts)
    }

    fn judge(&self) -> RestoredKeys {
        let KeyCounts { equal, missing, unexpected, changed } = self;
        match name_some(missing.iter().chain(unexpected).chain(changed)) {
            None => RestoredKeys::Same(format!("{} compared", format_count(equal, "key"))),
            Some(names) => RestoredKeys::Different(format!(
                "{} missing, {} unexpected, {} changed: {names}",
                missing.len(),
                unexpected.len(),
                changed.len()
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::keys::{KeyContent, KeyState};

    fn judge(backup: &[(&str, &str, Lifetime)], restored: &[(&str, &str, Lifetime)]) -> RestoredKeys {
        let build = |(key, value, lifetime): &(&str, &str, Lifetime)| {
            let content =
                KeyContent { value: value.as_bytes().to_vec(), lifetime: *lifetime, ..Default::default() };
            (key.as_bytes().to_vec(), KeyState::new(content, 1, 1))
        };
        let [backup, restored] = [backup, restored].map(|keys| {
            let mut map = KeyMap::default();
            keys.iter().map(build).for_each(|(key, state)| map.insert(key, &state).expect("room"));
            map
        });
        KeyCounts::compare(BackendKind::Etcd, &backup, &restored).expect("read").judge()
    }

    #[test]
    fn only_a_key_with_a_lease_may_be_gone() {
        const KEPT: Lifetime = Lifetime::Persistent;
        let backup = [("a", "1", KEPT), ("b", "1", KEPT), ("lock", "1", Lifetime::Lease(7))];
        assert_eq!(
            judge(&backup, &[("a", "1", KEPT), ("b", "1", KEPT), (TRIAL_KEY, "1", KEPT)]),
            RestoredKeys::Same("2 keys compared".into())
        );
        assert_eq!(
            judge(&backup, &[("b", "2", KEPT), ("c", "1", KEPT)]),
            RestoredKeys::Different("1 missing, 1 unexpected, 1 changed: a, c, b".into())
        );
    }
}
