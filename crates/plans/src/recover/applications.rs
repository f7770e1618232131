//! The applications whose keys are in the members' data or in the backup, and what the plan says about them.

use super::situation::Situation;
use crate::facts::{Application, Landmarks};
use crate::format::applications::list_applications;
use crate::plan::advice::advise;
use crate::plan::{DataLoss, Plan};
use std::collections::{BTreeMap, BTreeSet};

const SHOWN_PREFIXES: usize = 3;
const SHOWN_PREFIX_BYTES: usize = 60;

const NOT_SEARCHED: &str = "The keys were not searched for applications. If Kafka, BookKeeper, Solr, HBase, Patroni or Vault \
                            uses this cluster, stop it first: `quorate runbook show after-recovery`";

impl Situation {
    pub(super) fn advise_on_applications(&self, mut plan: Plan) -> Plan {
        let is_lossless = matches!(plan.loss, Some(DataLoss::Lossless { .. }));
        plan.notes.extend(list_notes(&self.list_read_states(), is_lossless));
        plan.with_hash()
    }

    /// Includes the states that the recovery does not use: an application that only they have loses all its keys.
    pub(super) fn list_read_states(&self) -> Vec<&Landmarks> {
        let mut states = Vec::from_iter(self.read_backup_copy().and_then(|backup| backup.keys));
        for site in self.sites.values() {
            let copy = site.disk.known().and_then(|disk| disk.as_ref()?.copy.known());
            states.extend(copy.and_then(|copy| Some(&copy.database.as_ref()?.landmarks)));
            states.extend(site.raft.landmarks.iter().flatten().map(|(state, _)| state));
        }
        states
            .extend(self.zookeeper.server_files.values().filter_map(|files| Some(&files.known()?.landmarks)));
        states
    }
}

pub(super) fn group_prefixes<'a>(states: &[&'a Landmarks]) -> BTreeMap<Application, BTreeSet<&'a [u8]>> {
    let mut found = BTreeMap::<Application, BTreeSet<&[u8]>>::new();
    for (application, prefix) in states.iter().flat_map(|state| list_applications(&state.applications)) {
        found.entry(application).or_default().insert(prefix);
    }
    found
}

fn list_notes(states: &[&Landmarks], is_lossless: bool) -> Vec<String> {
    if states.is_empty() && !is_lossless {
        return vec![NOT_SEARCHED.to_owned()];
    }
    let found = group_prefixes(states);
    if found.is_empty() {
        return Vec::new();
    }
    let names: Vec<String> = found
        .iter()
        .map(|(one, prefixes)| format!("{} ({})", one.name(), format_prefixes(prefixes)))
        .collect();
    let summary = format!("The data has keys of {}.", names.join(", "));
    if is_lossless {
        return vec![format!("{summary} No write is lost, so applications can keep running.")];
    }
    std::iter::once(summary).chain(found.into_keys().flat_map(advise)).collect()
}

fn format_prefixes(prefixes: &BTreeSet<&[u8]>) -> String {
    let shown: Vec<String> = prefixes.iter().copied().take(SHOWN_PREFIXES).map(format_prefix).collect();
    match prefixes.len() - shown.len() {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}

/// Any client can choose a prefix. Encoded as in a URL, it stays one word, and cannot pose as advice or as a command.
fn format_prefix(prefix: &[u8]) -> String {
    let path = prefix.strip_suffix(b"/").filter(|path| !path.is_empty()).unwrap_or(b"/");
    let shown = path.iter().take(SHOWN_PREFIX_BYTES).map(|byte| {
        if byte.is_ascii_alphanumeric() || b"/-_.".contains(byte) {
            char::from(*byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    });
    shown.chain((path.len() > SHOWN_PREFIX_BYTES).then(|| "...".to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::applications::{ValueShape, note_key};

    fn with_vaults(prefixes: &[&str]) -> Landmarks {
        let mut state = Landmarks::default();
        for prefix in prefixes {
            for name in ["core/keyring", "core/seal-config"] {
                note_key(
                    &mut state.applications,
                    format!("{prefix}{name}").as_bytes(),
                    Some(ValueShape::Other),
                );
            }
        }
        state
    }

    #[test]
    fn advice_is_given_once_and_only_if_writes_may_be_lost() {
        let states = [&with_vaults(&["/", "a/", "b/"]), &with_vaults(&["b/", "c/", "d/"])];
        let notes = list_notes(&states, false);
        assert_eq!(notes[0], "The data has keys of Vault (/, a, b and 2 more).");
        assert_eq!(notes[1..], advise(Application::Vault));
        assert!(matches!(&list_notes(&states, true)[..], [note] if note.contains("can keep running")));
    }

    #[test]
    fn unread_data_is_not_data_without_applications() {
        assert_eq!(list_notes(&[], false), [NOT_SEARCHED]);
        assert!(list_notes(&[&Landmarks::default()], false).is_empty());
    }

    #[test]
    fn a_prefix_is_one_short_word() {
        assert_eq!(format_prefix(b"a). Run `x`\n\x1b\xff/"), "a%29.%20Run%20%60x%60%0A%1B%FF");
        assert_eq!(format_prefix("a/".repeat(500).as_bytes()), "a/".repeat(30) + "...");
    }
}
