//! What changes when the backup takes the place of the present data, as sentences. "Added" is what only the backup has.

use super::{Trial, TrialReport};
use crate::advice::Advice;
use crate::error::ErrorChain;
use crate::facts::BackendKind;
use crate::format::source::Damage;
use crate::hazard::{Hazard, HazardName};
use crate::plan::own_keys::is_own_key;
use crate::snapshot::{KeyDifferences, KeySource, PrefixDifferences, compare_keys};
use std::cmp::Reverse;

const MAX_PREFIXES: usize = 3;
const MAX_NAMES: usize = 5;

struct UserKeys<'a>(BackendKind, &'a dyn KeySource);

impl KeySource for UserKeys<'_> {
    fn for_each_key(&self, take: &mut dyn FnMut(&[u8], Option<u64>)) -> Result<(), Damage> {
        self.1.for_each_key(&mut |key, state| {
            if !is_own_key(self.0, key) {
                take(key, state);
            }
        })
    }
}

impl Trial<'_> {
    pub(super) fn compare_keys(
        &self,
        present: &dyn KeySource,
        backup: &dyn KeySource,
    ) -> Result<Vec<String>, Damage> {
        let backend = self.target.backend;
        Ok(describe_keys(&compare_keys(&UserKeys(backend, present), &UserKeys(backend, backup), 0)?))
    }

    /// `contents`: what the backup has, as a phrase.
    pub(super) fn add_changes(
        &self,
        compared: Result<Vec<String>, ErrorChain>,
        contents: &str,
        report: &mut TrialReport,
    ) {
        report.hazards.extend(compared.as_ref().err().and_then(|why| self.doubt_access(why)));
        match compared {
            Ok(changes) => report.changes.extend(changes),
            Err(why) if self.situation.replaces_data => report.changes.push(format!(
                "The backup has {contents}. It was not compared with the present data: {why}."
            )),
            Err(_) => report.notes.push(format!("The backup has {contents}.")),
        }
    }
}

fn describe_keys(keys: &KeyDifferences) -> Vec<String> {
    let mut prefixes: Vec<(&String, &PrefixDifferences)> = keys.prefixes.iter().collect();
    prefixes.sort_by_key(|(_, one)| Reverse(one.only_in_a + one.only_in_b + one.changed));
    let mut lines = vec![format!("Keys: {}.", describe_counts(keys.only_in_b, keys.only_in_a, keys.changed))];
    lines.extend(prefixes.iter().take(MAX_PREFIXES).map(|(prefix, one)| {
        let place = if prefix.is_empty() { "without a prefix".to_owned() } else { format!("in {prefix}") };
        format!("Keys {place}: {}.", describe_counts(one.only_in_b, one.only_in_a, one.changed))
    }));
    lines
}

pub(super) fn describe_counts(added: u64, removed: u64, changed: u64) -> String {
    let counts = [(added, "added"), (removed, "removed"), (changed, "changed")];
    let parts: Vec<String> =
        counts.iter().filter(|(count, _)| *count > 0).map(|(count, how)| format!("{count} {how}")).collect();
    if parts.is_empty() { "no change".to_owned() } else { parts.join(", ") }
}

/// `kind` heads the list of names.
pub(super) fn judge_revoked_access<'a>(
    kind: &str,
    names: impl Iterator<Item = &'a String>,
) -> Option<Hazard> {
    name_some(names).map(|names| {
        Hazard::new(
            HazardName::OpenAccess,
            "clients get back access that was taken from them",
            format!("the backup has logins or rights that the cluster no longer has ({kind}: {names})"),
            Advice::by_hand("Use a backup from after that change. Otherwise keep clients away until you have made it again."),
        )
    })
}

/// Returns `None` if there are no names.
pub(super) fn describe_names<'a>(what: &str, names: impl Iterator<Item = &'a String>) -> Option<String> {
    name_some(names).map(|names| format!("{what}: {names}."))
}

pub(super) fn name_some<'a>(names: impl Iterator<Item = &'a String>) -> Option<String> {
    let names: Vec<&str> = names.map(String::as_str).collect();
    let shown = names[..names.len().min(MAX_NAMES)].join(", ");
    match names.len() {
        0 => None,
        1..=MAX_NAMES => Some(shown),
        count => Some(format!("{shown}, and {} more", count - MAX_NAMES)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_prefixes_with_the_most_changes_are_named() {
        let added = |only_in_b| PrefixDifferences { only_in_b, ..Default::default() };
        let prefixes = [("/a/", 1), ("/b/", 9), ("/c/", 2), ("/d/", 3)]
            .map(|(name, count)| (name.to_owned(), added(count)));
        let keys =
            KeyDifferences { only_in_b: 15, changed: 1, prefixes: prefixes.into(), ..Default::default() };
        assert_eq!(
            describe_keys(&keys),
            [
                "Keys: 15 added, 1 changed.",
                "Keys in /b/: 9 added.",
                "Keys in /d/: 3 added.",
                "Keys in /c/: 2 added."
            ]
        );
        assert_eq!(describe_keys(&KeyDifferences::default()), ["Keys: no change."]);
    }
}
