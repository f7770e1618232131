//! An application keeps data that it should delete.

use super::full_heap;
use super::space::{claim_space, find_space};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::growth;
use crate::explain::words::format_size;
use crate::facts::BackendKind;
use crate::facts::activity::Gauge;
use crate::facts::activity::KeyTotals;
use crate::value::format_count;

/// With its index, and with garbage that is not collected yet, data takes about so many times its size in memory.
const MEMORY_FACTOR: f64 = 3.0;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let space = find_space(evidence);
    let find_member = |kind| {
        evidence
            .list_members()
            .find(|member| evidence.find_harm(kind).is_some_and(|harm| harm.members.contains(&member.name)))
    };
    let tree_share = find_member(HarmKind::Heap).and_then(growth::estimate_tree_share).unwrap_or_default();
    let memory = find_member(HarmKind::Memory).and_then(|member| member.process.memory_bytes);
    let mut claims = claim_space(space.live, true, &space).to_vec();
    claims.extend([
        (HarmKind::Heap, 1.3 * tree_share),
        (HarmKind::Memory, memory.map_or(0.0, |bytes| MEMORY_FACTOR * space.live / bytes as f64)),
    ]);
    claims.iter().find(|(kind, share)| *share >= 0.35 && evidence.find_harm(*kind).is_some())?;
    if tree_share >= 0.5 {
        claims.extend(full_heap::claim_pauses(evidence));
    }
    let stored =
        evidence.activity.stored.as_ref().filter(|stored| stored.covers_all()).map(|stored| &stored.keys);
    // In a heap, a znode takes more than a usual value.
    let (amount, what): (fn(&KeyTotals) -> u64, _) = match stored {
        Some(keys) if tree_share > 0.0 && keys.total.bytes < 350 * keys.total.count => {
            (|totals| totals.count, "znodes")
        }
        _ => (|totals| totals.bytes, "data"),
    };
    let top = stored.and_then(|keys| keys.find_top(amount)).filter(|(_, percent)| *percent >= 30.0);
    let prefix =
        top.map(|(top, _)| top.prefix.trim_end_matches("(other)")).filter(|prefix| !prefix.is_empty());
    let figure = top.map(|(top, percent)| {
        format!(
            "{} has {percent}% of the {what}: {} with {}.",
            top.prefix,
            format_count(top.totals.count, "key"),
            format_size(top.totals.bytes as f64)
        )
    });
    let title = prefix.map_or_else(
        || "there is too much data".to_owned(),
        |prefix| format!("data piles up below {prefix}"),
    );
    let znodes = evidence.find_highest(Gauge::Keys).filter(|_| tree_share > 0.0);
    let (aid, fix) = advise(prefix.unwrap_or_default(), evidence);
    let explanation = Explanation::new("data-piles-up", title)
        .about(prefix)
        .because(figure)
        .because(znodes.map(|znodes| {
            format!("Its {znodes:.0} znodes need about {:.0}% of the heap.", tree_share.min(1.0) * 100.0)
        }))
        .because((space.free + space.history > 0.0 && evidence.find_harm(HarmKind::Quota).is_some()).then(
            || {
                format!(
                    "Compaction and defragmentation would free only {}.",
                    format_size(space.free + space.history)
                )
            },
        ))
        .although(stored.is_none().then(|| "The data could not be read by prefix.".to_owned()))
        .explaining_all(claims)
        .absorbing(&["data-growth", "store-size", "jvm", "stalls"]);
    Some(explanation.advising(aid, fix, "`quorate diagnose --deep -v` lists the largest prefixes."))
}

fn advise(prefix: &str, evidence: &Evidence<'_>) -> (&'static str, &'static str) {
    const CLEAN_UP: &str = "Make that application delete its old entries, or keep them in a database.";
    match evidence.backend {
        BackendKind::Etcd if prefix.starts_with("/registry/") => (
            "Delete the objects that are not needed with kubectl, never with etcdctl. Then run `quorate defrag --compact`.",
            "Make the controller that creates them clean up. If they are needed, raise --quota-backend-bytes on every member.",
        ),
        BackendKind::Etcd => (
            "Have its owner delete the keys that are not needed. Then run `quorate defrag --compact`.",
            "Make that application delete old keys, or give them a lease. If they are needed, raise --quota-backend-bytes on every member.",
        ),
        BackendKind::Zookeeper => (
            "Raise -Xmx within the host's memory, one server at a time. Then have the owner delete what it does not need.",
            CLEAN_UP,
        ),
        BackendKind::Consul => ("Have its owner delete the entries that are not needed.", CLEAN_UP),
        BackendKind::Vault if prefix.ends_with("/certs/") || prefix.ends_with("/revoked/") => (
            "Remove expired certificates: `vault write MOUNT/tidy tidy_cert_store=true tidy_revoked_certs=true`.",
            "Enable MOUNT/config/auto-tidy, and set no_store=true in the roles of short-lived certificates.",
        ),
        BackendKind::Vault if prefix.starts_with("sys/") => (
            "These are tokens and leases. Find who creates them: `vault list sys/leases/lookup/auth`.",
            "Let clients reuse their tokens, shorten the TTLs, or use batch tokens.",
        ),
        BackendKind::Vault => (
            "Find the mount by its UUID: `vault secrets list -detailed`. Have its owner delete what is not needed.",
            CLEAN_UP,
        ),
    }
}
