//! Where the deletion of a namespace of Kubernetes has begun. `kubectl delete -f` and `helm uninstall` delete objects one by one, in
//! an order of their own, and perhaps the namespace among them.

use super::{KeyEvent, KeyEventKind, KeyTable};
use crate::format::kubernetes_objects::ObjectKey;
use std::collections::BTreeSet;

/// Helm waits for hooks between two deletions.
const MAX_PAUSE_MS: i64 = 10_000;
/// The longest pause where changes have no times, as a number of writes to other namespaces.
const MAX_PAUSE_POSITIONS: i64 = 16;

/// Controllers create and delete these all the time, and none of them is restored.
const TRANSIENT: [&str; 3] = ["pods", "events", "leases"];
/// Controllers create and delete these too, but so do users. Their creation ends no burst: a hook of Helm is a Job.
const CHURNING: [&str; 5] =
    ["endpointslices", "services/endpoints", "replicasets", "controllerrevisions", "jobs"];

/// Deletions of objects that follow each other closely.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Burst {
    /// The index of the burst's first event in the table.
    pub first_event: usize,
    pub last_event: usize,
    /// The objects, each as `RESOURCE/NAME`.
    pub objects: BTreeSet<String>,
}

/// The last one before the event `end`, and whether it leads up to that event. The table has the events of the whole namespace.
pub fn find_last_burst(table: &KeyTable, namespace: &str, end: usize) -> Option<(Burst, bool)> {
    let mut burst: Option<(Burst, bool)> = None;
    // The event that the next one has to be close to, and the writes in this namespace since.
    let (mut later, mut own_writes) = (table.events.get(end), 0);
    for (at, event) in table.events[..end].iter().enumerate().rev() {
        let Some(object) = ObjectKey::parse(&event.key).filter(|object| object.belongs_to(namespace)) else {
            continue;
        };
        let is_of_user =
            event.is_standalone && matches!(event.kind, KeyEventKind::Deleted | KeyEventKind::Terminating);
        match event.kind {
            _ if TRANSIENT.contains(&object.resource) || event.lifetime.has_owner() => own_writes += 1,
            _ if CHURNING.contains(&object.resource) && !is_of_user => own_writes += 1,
            KeyEventKind::Changed => own_writes += 1,
            // What was deleted before is of another life of the namespace, or was replaced on purpose.
            KeyEventKind::Created | KeyEventKind::Present
                if burst.is_some() || object.namespace.is_none() =>
            {
                break;
            }
            KeyEventKind::Created | KeyEventKind::Present => later = None,
            KeyEventKind::Deleted | KeyEventKind::Terminating => {
                let is_close = later.is_some_and(|later| is_close(event, later, own_writes));
                if burst.is_some() && !is_close {
                    break;
                }
                let new = || (Burst { first_event: at, last_event: at, objects: BTreeSet::new() }, is_close);
                let (burst, _) = burst.get_or_insert_with(new);
                burst.first_event = at;
                burst.objects.insert(format!("{}/{}", object.resource, object.name));
                (later, own_writes) = (Some(event), 0);
            }
        }
    }
    burst
}

fn is_close(earlier: &KeyEvent, later: &KeyEvent, own_writes: i64) -> bool {
    match (earlier.at.time_ms, later.at.time_ms) {
        // Two snapshots were compared: all that differs is one change.
        _ if earlier.after.is_some() || later.after.is_some() => earlier.at == later.at,
        (Some(from), Some(to)) => to.saturating_sub(from) <= MAX_PAUSE_MS,
        _ => later.at.position.saturating_sub(earlier.at.position) - own_writes <= MAX_PAUSE_POSITIONS,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::BackendKind;
    use crate::format::keys::{KeyQuery, KeyState, Selector, Stamp};

    /// Each word is a revision: `+` creates an object, `-` deletes one, and a number is so many writes elsewhere.
    fn find(history: &str) -> Option<(String, bool)> {
        let query = KeyQuery { with_events: true, ..KeyQuery::new(vec![Selector::Namespace("shop".into())]) };
        let mut table = KeyTable::new(BackendKind::Etcd, &query);
        let mut position = 0;
        for word in history.split(' ') {
            position += word.parse().unwrap_or(1);
            table.advance(Stamp { position, ..Stamp::default() });
            let key = match &word[1..] {
                "ns" => "/registry/namespaces/shop".to_owned(),
                "pod" => "/registry/pods/shop/a".to_owned(),
                name @ ("job" | "owned") => format!("/registry/jobs/shop/{name}"),
                name => format!("/registry/secrets/shop/{name}"),
            };
            match &word[..1] {
                "+" => table
                    .put(key.as_bytes(), KeyState { is_standalone: word != "+owned", ..KeyState::default() }),
                "-" => table.delete(key.as_bytes()),
                _ => {}
            }
        }
        let is_end = |event: &KeyEvent| event.kind == KeyEventKind::Deleted && event.key.ends_with(b"/shop");
        let end = table.events.iter().rposition(is_end).unwrap_or(table.events.len());
        let (burst, is_part) = find_last_burst(&table, "shop", end)?;
        Some((burst.objects.into_iter().collect::<String>().replace("secrets/", ""), is_part))
    }

    #[test]
    fn a_burst_is_what_was_deleted_without_a_pause() {
        let churn = "+pod -pod ".repeat(20);
        for (history, expected) in [
            ("-a -b -ns -c", Some(("ab", true))),
            ("-a 99 -b -ns", Some(("b", true))),
            (&format!("-a {churn}-b -ns"), Some(("ab", true))),
            ("-a -b 99 -ns", Some(("ab", false))),
            ("-a +d -ns", Some(("a", false))),
            ("-a +d -b -ns", Some(("b", true))),
            ("-a -b", Some(("ab", false))),
            ("-a -ns +ns -ns", None),
            ("+pod -pod +owned -owned -ns", None),
            ("+job 99 -job -ns", Some(("jobs/job", true))),
            ("-a +job -ns", Some(("a", true))),
        ] {
            let expected = expected.map(|(names, is_part)| (names.to_owned(), is_part));
            assert_eq!(find(&format!("+ns +a +b +c {history}")), expected, "{history}");
        }
    }
}
