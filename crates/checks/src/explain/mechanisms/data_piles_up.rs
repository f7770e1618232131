//! An application keeps data that it should delete.

use super::full_heap;
use super::space::{claim_space, find_space};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::growth;
use crate::explain::words::format_size;
use crate::facts::BackendKind;
use crate::facts::activity::{Counter, Gauge, KeyTotals, PrefixUse};
use crate::value::format_count;

/// With its index, and with garbage that is not collected yet, data takes about so many times its size in memory.
const MEMORY_FACTOR: f64 = 3.0;

/// The kind of Consul's records.
const CONSUL_TOKENS: &str = "(acltoken)";

/// Who adds to the data in the window.
#[derive(Default)]
struct Source<'a> {
    per_second: f64,
    /// The mount, if the system is Vault.
    mount: Option<&'a str>,
    client: Option<String>,
}

impl Source<'_> {
    fn describe(&self) -> Option<String> {
        let mount = self.mount.map(|mount| format!(" through {mount}")).unwrap_or_default();
        let client = self.client.as_ref().map(|client| format!(", mostly from {client}")).unwrap_or_default();
        (self.per_second > 0.0)
            .then(|| format!("It gets {:.1} writes a second{mount}{client}.", self.per_second))
    }
}

/// Only if that prefix gets most of what is written: the sockets and the timers do not tell prefixes apart.
fn find_source<'a>(prefix: &str, evidence: &Evidence<'a>) -> Option<Source<'a>> {
    let writes = evidence.activity.writes.as_ref()?;
    let (top, percent) = writes.keys.find_top(|totals| totals.bytes)?;
    let mut parts = top.prefix.split_inclusive('/');
    let is_below = prefix
        .split_inclusive('/')
        .all(|part| parts.next().is_some_and(|own| own == part || part.contains('*')));
    if !is_below || percent < 50.0 {
        return None;
    }
    let mounts = evidence.activity.list_usages().flat_map(|(_, usage)| &usage.requests).filter_map(|kind| {
        Some((kind.kind.strip_prefix("update ").or(kind.kind.strip_prefix("create "))?, kind.per_second))
    });
    let per_second = writes.per_second(top.totals.count);
    let busiest = mounts
        .max_by(|a, b| a.1.total_cmp(&b.1))
        .filter(|(_, rate)| *rate >= per_second / 2.0)
        .map(|(mount, _)| mount);
    let client =
        evidence.find_busiest_client(|client| client.received_bytes_per_second).filter(|_| percent >= 90.0);
    Some(Source {
        per_second,
        mount: if prefix.starts_with("sys/") { evidence.find_largest_part(Counter::Grants) } else { busiest },
        client: client.map(|(client, _)| client),
    })
}

/// Where the data cannot be read by prefix, the writes can still show where it grows.
fn find_growing_pile<'a>(evidence: &Evidence<'a>) -> Option<&'a PrefixUse> {
    const MANY_KEYS: f64 = 10_000.0;
    const LEAST_CREATED: u64 = 10;
    evidence.find_highest(Gauge::Keys).filter(|keys| *keys >= MANY_KEYS)?;
    let (top, percent) = evidence
        .activity
        .writes
        .as_ref()?
        .keys
        .find_top(|totals| totals.created.saturating_sub(totals.deleted))?;
    (percent >= 70.0 && top.totals.created >= LEAST_CREATED.max(top.totals.deleted.saturating_mul(2)))
        .then_some(top)
}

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
    let pile = find_growing_pile(evidence).filter(|_| space.live == 0.0 && space.unknown == 0.0);
    claims.extend(pile.map(|_| (HarmKind::Size, 0.5)));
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
    let prefix = top
        .map(|(top, _)| top.prefix.trim_end_matches("(other)"))
        .filter(|prefix| !prefix.is_empty())
        .or(pile.map(|pile| pile.prefix.as_str()));
    let figure = top.map(|(top, percent)| {
        format!(
            "{} has {percent}% of the {what}: {} with {}.",
            top.prefix,
            format_count(top.totals.count, "key"),
            format_size(top.totals.bytes as f64)
        )
    });
    let title = match prefix {
        Some(CONSUL_TOKENS) => "ACL tokens pile up".to_owned(),
        Some(prefix) => format!("data piles up below {prefix}"),
        None => "there is too much data".to_owned(),
    };
    let source = prefix.and_then(|prefix| find_source(prefix, evidence)).unwrap_or_default();
    let znodes = evidence.find_highest(Gauge::Keys).filter(|_| tree_share > 0.0);
    let (aid, fix) = advise(prefix.unwrap_or_default(), evidence);
    let [aid, fix] = [aid, fix]
        .map(|text| source.mount.map_or_else(|| text.to_owned(), |mount| text.replace("MOUNT/", mount)));
    let explanation = Explanation::new("data-piles-up", title)
        .about(prefix)
        .because(figure)
        .because(pile.map(|pile| {
            format!(
                "In the window, {} keys were created there, and {} deleted.",
                pile.totals.created, pile.totals.deleted
            )
        }))
        .because(source.describe())
        .by_client(source.client)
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
            "Delete the objects that are not needed with kubectl, never with etcdctl. Then run `quorate defrag --compact`, which also clears the alarm.",
            "Make the controller that creates them clean up. If they are needed, raise --quota-backend-bytes on every member.",
        ),
        BackendKind::Etcd => (
            "Have its owner delete the keys that are not needed. Then run `quorate defrag --compact`, which also clears the alarm.",
            "Make that application delete old keys, or give them a lease. If they are needed, raise --quota-backend-bytes on every member.",
        ),
        BackendKind::Zookeeper if evidence.find_harm(HarmKind::Heap).is_none() => (
            "Have its owner delete what it does not need. Ephemeral znodes, such as locks, go when their client is restarted.",
            CLEAN_UP,
        ),
        BackendKind::Zookeeper => (
            "Raise -Xmx within the host's memory, one server at a time. Then have the owner delete what it does not need.",
            CLEAN_UP,
        ),
        BackendKind::Consul if prefix == CONSUL_TOKENS => (
            "`consul acl token list` shows the auth method of each. Delete those whose clients are gone.",
            "Make the clients log out, and give that auth method a MaxTokenTTL.",
        ),
        BackendKind::Consul => ("Have its owner delete the entries that are not needed.", CLEAN_UP),
        BackendKind::Vault if prefix.ends_with("/certs/") || prefix.ends_with("/revoked/") => (
            "Stop a client that asks for more certificates than it needs. `vault write MOUNT/tidy tidy_cert_store=true` removes those that expired over 72 h ago.",
            "Enable MOUNT/config/auto-tidy, and set no_store=true in the roles of short-lived certificates.",
        ),
        BackendKind::Vault if prefix.starts_with("sys/") => (
            "These are tokens and leases: `vault list sys/leases/lookup/MOUNT/`. Shorten the TTL of their role. `vault lease revoke -prefix` ends them, also those in use.",
            "Let clients reuse their tokens, shorten the TTLs, or use batch tokens.",
        ),
        BackendKind::Vault => (
            "Find the mount by its UUID: `vault secrets list -detailed`. Have its owner delete what is not needed.",
            CLEAN_UP,
        ),
    }
}
