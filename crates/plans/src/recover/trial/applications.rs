//! Whether an application runs whose metadata a backup would take back in time. It would act on that within seconds.

use super::{Trial, TrialFiles};
use crate::advice::Advice;
use crate::facts::Application;
use crate::format::keys::{KeyQuery, KeyTable, Selector, name_key};
use crate::hazard::{Hazard, HazardName};
use crate::offline::{ReadOptions, read_files, read_keys};
use crate::plan::advice::{describe_harm, describe_stop};
use crate::recover::applications::group_prefixes;
use std::collections::BTreeSet;

/// The keys, below its prefix, that only a running process holds. Empty where no key shows that: Vault holds its lock only with
/// `ha_enabled`.
fn list_signs_of_life(application: Application) -> &'static [&'static str] {
    match application {
        Application::Kafka => &["brokers/ids", "controller"],
        // The second is that on etcd, and the third that of AutoRecovery.
        Application::BookKeeper => &["available", "bookies", "underreplication/auditorelection"],
        Application::Solr => &["live_nodes"],
        Application::HBase => &["rs", "master", "backup-masters"],
        Application::Patroni => &["members", "leader"],
        Application::Vault | Application::Kubernetes => &[],
    }
}

fn list_selectors(application: Application, prefixes: &BTreeSet<&[u8]>) -> Vec<Selector> {
    let below = |prefix: &[u8], sign: &str| Selector::Prefix([prefix, sign.as_bytes()].concat());
    let signs = list_signs_of_life(application);
    prefixes.iter().flat_map(|prefix| signs.iter().map(move |sign| below(prefix, sign))).collect()
}

/// `present`: the keys of the selectors in the cluster, if it could be read.
fn judge(application: Application, selectors: &[Selector], present: Option<&KeyTable>) -> Option<Hazard> {
    let harm = describe_harm(application)?;
    let name = application.name();
    let evidence = match present.filter(|_| !selectors.is_empty()) {
        None => format!("the data has keys of {name}, and quorate cannot see whether it is stopped"),
        Some(table) => {
            let is_sign = |key: &[u8]| selectors.iter().any(|selector| table.matches(selector, key));
            let is_held = |key: &[u8]| {
                table
                    .keys
                    .get(key)
                    .map_or(true, |state| state.is_some_and(|state| state.content.lifetime.has_owner()))
            };
            let key = table.keys.keys().find(|key| is_sign(key) && is_held(key))?;
            format!("{name} is running: one of its processes holds {}", name_key(key))
        }
    };
    Some(Hazard::new(
        HazardName::RunningApplication,
        harm,
        evidence,
        Advice::by_hand(describe_stop(application)),
    ))
}

impl Trial<'_> {
    pub(super) fn find_running_applications(&self, files: Option<&TrialFiles>) -> Vec<Hazard> {
        let situation = self.situation;
        // The applications of the original do not know a new copy.
        if situation.is_copy() && !situation.replaces_data {
            return Vec::new();
        }
        let options = || ReadOptions { log_dir: None, now: situation.now };
        let path = files.and_then(|files| files.present.get());
        let present = path.and_then(|path| read_files(path, options()).ok());
        let mut states = situation.list_read_states();
        states.extend(present.as_ref().and_then(|files| files.contents().landmarks));
        let found: Vec<(Application, Vec<Selector>)> = group_prefixes(&states)
            .iter()
            .map(|(application, prefixes)| (*application, list_selectors(*application, prefixes)))
            .collect();
        let query = KeyQuery::new(found.iter().flat_map(|(_, selectors)| selectors.clone()).collect());
        let read = path
            .filter(|_| !query.selectors.is_empty())
            .and_then(|path| read_keys(path, options(), &query).ok());
        let table = read.as_ref().map(|read| &read.table);
        found.iter().filter_map(|(application, selectors)| judge(*application, selectors, table)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::BackendKind;
    use crate::format::keys::{KeyContent, KeyState, Lifetime};

    fn find_evidence(application: Application, present: Option<&[(&str, Lifetime)]>) -> Option<String> {
        let selectors = list_selectors(application, &[b"/app/".as_slice()].into());
        let table = present.map(|keys| {
            let mut table = KeyTable::new(BackendKind::Zookeeper, &KeyQuery::new(selectors.clone()));
            for (key, lifetime) in keys {
                let content = KeyContent { lifetime: *lifetime, ..KeyContent::default() };
                table.put(key.as_bytes(), KeyState::new(content, 1, 1));
            }
            table
        });
        judge(application, &selectors, table.as_ref()).map(|hazard| hazard.record.evidence)
    }

    #[test]
    fn only_a_held_key_of_the_application_shows_that_it_runs() {
        let stopped = [("/app/brokers/ids", Lifetime::Persistent), ("/app/locks/a", Lifetime::Session(1))];
        assert_eq!(find_evidence(Application::Kafka, Some(&stopped)), None);
        assert_eq!(
            find_evidence(Application::Kafka, Some(&[("/app/brokers/ids/1", Lifetime::Session(1))]))
                .as_deref(),
            Some("Kafka is running: one of its processes holds /app/brokers/ids/1")
        );
    }

    #[test]
    fn an_application_that_cannot_be_seen_is_not_taken_for_stopped() {
        assert!(find_evidence(Application::Patroni, None).is_some());
        assert!(find_evidence(Application::Vault, Some(&[])).is_some());
        assert_eq!(find_evidence(Application::Kubernetes, None), None, "its revisions jump");
    }
}
