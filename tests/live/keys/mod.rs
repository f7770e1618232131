//! The keys below `w/`, or the children of `/w`, as a client writes them and as a server finds them in a backup. No code of quorate
//! takes part.

mod backups;
mod writer;

pub(crate) use backups::{BackupContent, BackupLoader};
pub(crate) use writer::Writer;

use std::collections::BTreeMap;
use tokio::runtime::Runtime;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) value: String,
    /// The id of its lease, or of the session that owns the znode; 0 without one.
    pub(crate) owner: i64,
}

/// By name, without the prefix.
pub(crate) type Keys = BTreeMap<String, Entry>;

/// The first differences, as a phrase.
pub(crate) fn describe_difference(found: &Keys, wanted: &Keys) -> String {
    let names: std::collections::BTreeSet<&String> = found.keys().chain(wanted.keys()).collect();
    let differing: Vec<_> = names.into_iter().filter(|name| found.get(*name) != wanted.get(*name)).collect();
    let show = |entry: Option<&Entry>| match entry {
        None => "absent".to_owned(),
        Some(Entry { value, owner: 0 }) => value.clone(),
        Some(Entry { value, owner }) => format!("{value} of {owner:x}"),
    };
    let first = differing.iter().take(3);
    let first =
        first.map(|name| format!("{name} is {}, not {}", show(found.get(*name)), show(wanted.get(*name))));
    format!("{} keys differ: {}", differing.len(), first.collect::<Vec<_>>().join("; "))
}

/// Its thread keeps sessions alive between calls.
pub(crate) fn start_runtime() -> Runtime {
    quorate::transport::tls::install_provider();
    tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime")
}

/// With the revision.
async fn read_etcd(client: &mut etcd_client::Client) -> Option<(i64, Keys)> {
    let all = client.get("w/", Some(etcd_client::GetOptions::new().with_prefix())).await.ok()?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let keys = all
        .kvs()
        .iter()
        .map(|kv| (text(&kv.key()[2..]), Entry { value: text(kv.value()), owner: kv.lease() }));
    Some((all.header()?.revision(), keys.collect()))
}
