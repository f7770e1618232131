//! Whether the server of a trial has the keys of the backup.

use super::Trial;
use super::changes::name_some;
use super::server::TRIAL_KEY;
use crate::facts::BackendKind;
use crate::format::keys::{KeyQuery, KeyState, Lifetime, Selector, name_key};
use crate::offline::{ReadOptions, read_keys};
use crate::plan::own_keys::is_own_key;
use crate::value::format_count;
use std::collections::BTreeMap;
use std::error::Error;
use std::path::Path;

/// Larger data is compared in several passes.
const KEYS_IN_MEMORY: u64 = 500_000;

pub(super) type Keys = BTreeMap<Vec<u8>, KeyState>;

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
    /// Gives `compare` the keys at both paths, a share at a time. `count` is about the larger number of keys.
    pub(super) fn read_both(
        &self,
        paths: [&Path; 2],
        count: u64,
        mut compare: impl FnMut(&Keys, &Keys),
    ) -> Result<(), Box<dyn Error>> {
        let parts = count / KEYS_IN_MEMORY + 1;
        for part in 0..parts {
            let query = KeyQuery::new(vec![Selector::Share { part, parts }]);
            let read = |path| read_keys(path, ReadOptions { log_dir: None, now: self.situation.now }, &query);
            compare(&read(paths[0])?.table.keys, &read(paths[1])?.table.keys);
        }
        Ok(())
    }

    pub(super) fn compare_restored_keys(&self, backup: &Path, restored: &Path) -> RestoredKeys {
        let count = self.situation.describe_backup().and_then(|files| files.contents().keys);
        let mut counts = KeyCounts::default();
        let add = |backup: &Keys, restored: &Keys| counts.add(self.target.backend, backup, restored);
        match self.read_both([backup, restored], count.unwrap_or_default(), add) {
            Ok(()) => counts.judge(),
            Err(error) => RestoredKeys::Unread(error.to_string()),
        }
    }
}

impl KeyCounts {
    fn add(&mut self, backend: BackendKind, backup: &Keys, restored: &Keys) {
        let is_of_user = |(key, _): &(&Vec<u8>, &KeyState)| {
            let is_of_server = backend.profile().client.has_key_tree && key.starts_with(b"/zookeeper/");
            !is_of_server && !is_own_key(backend, key) && key.as_slice() != TRIAL_KEY.as_bytes()
        };
        for (key, saved) in backup.iter().filter(is_of_user) {
            match restored.get(key) {
                Some(now) if now.has_content_of(saved) && now.modified == saved.modified => self.equal += 1,
                // A server without its clients ends their leases and sessions.
                _ if saved.content.lifetime != Lifetime::Persistent => {}
                Some(_) => self.changed.push(name_key(key)),
                None => self.missing.push(name_key(key)),
            }
        }
        let unexpected = restored.iter().filter(is_of_user).filter(|(key, _)| !backup.contains_key(*key));
        self.unexpected.extend(unexpected.map(|(key, _)| name_key(key)));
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
    use crate::format::keys::KeyContent;

    fn judge(backup: &[(&str, &str, Lifetime)], restored: &[(&str, &str, Lifetime)]) -> RestoredKeys {
        let build = |(key, value, lifetime): &(&str, &str, Lifetime)| {
            let content =
                KeyContent { value: value.as_bytes().to_vec(), lifetime: *lifetime, ..Default::default() };
            (key.as_bytes().to_vec(), KeyState::new(content, 1, 1))
        };
        let mut counts = KeyCounts::default();
        counts.add(
            BackendKind::Etcd,
            &backup.iter().map(build).collect(),
            &restored.iter().map(build).collect(),
        );
        counts.judge()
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
