//! ZooKeeper servers that start empty elect each other, and give the same zxids a second time. A server with the data from before
//! joins them: it cuts its log back to theirs, or goes on with another tree.

use super::MemberDirs;
use super::position::{CopyReader, find_first_transaction, find_transaction};
use crate::facts::BackendKind;
use crate::format::zookeeper::TxnHeader;
use crate::host::Hosts;
use crate::target::{DeclaredMember, Target};
use crate::transport::Deadline;
use futures_util::future::join_all;

/// By how much the clocks of two leaders may differ.
const CLOCK_SKEW_MS: i64 = 60_000;

/// In one history, a transaction with a lower zxid is not younger.
pub(crate) fn begins_later(first: &TxnHeader, last: &TxnHeader) -> bool {
    let skew = if first.zxid.0 >> 32 == last.zxid.0 >> 32 { 0 } else { CLOCK_SKEW_MS };
    first.zxid.0 <= last.zxid.0 && first.time_ms > last.time_ms.saturating_add(skew)
}

/// Those of `peers` whose log has begun anew since that of this stopped member ended. A log that cannot be read in time is left out.
pub(crate) async fn list_later_histories(
    name: &str,
    peers: impl Iterator<Item = String>,
    (target, hosts): (&Target, &Hosts),
    deadline: Deadline,
) -> Vec<String> {
    let open = |member: &DeclaredMember| {
        let spec = member.host.as_ref().filter(|_| target.backend == BackendKind::Zookeeper)?;
        let (dir, wal_dir) = (member.data_dir.as_ref()?.join("version-2"), member.wal_dir.as_ref());
        let at = MemberDirs { host: spec.name(), dir, wal_dir: wal_dir.map(|dir| dir.join("version-2")) };
        Some((hosts.open(spec).ok()?, at))
    };
    let read_last = async {
        let (host, at) = open(target.members.get(name)?)?;
        let end = CopyReader { host: host.as_ref(), backend: target.backend, at: &at }
            .read_position()
            .await
            .ok()??;
        find_transaction(host.as_ref(), &at, end).await.ok()?
    };
    let Some(last) = deadline.run(read_last).await.flatten() else { return Vec::new() };
    let compare = async |peer: String| {
        let (host, at) = open(target.members.get(&peer).filter(|_| peer != name)?)?;
        let first = deadline.run(find_first_transaction(host.as_ref(), &at)).await?.ok()??;
        begins_later(&first, &last).then_some(peer)
    };
    join_all(peers.map(compare)).await.into_iter().flatten().collect()
}
