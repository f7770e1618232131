//! `/v1/snapshot`: an archive that the server makes first and then sends.

use super::Consul;
use super::connect::{ServerApi, ServerConnection, require_success};
use crate::backend::hashicorp::ArchiveStream;
use crate::backend::snapshots::{SnapshotSource, SnapshotStream, Snapshots};
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use async_trait::async_trait;
use std::future::Future;
use std::pin::pin;
use std::time::Duration;

/// What a server says when it cannot make a snapshot (hashicorp/raft snapshot.go, api.go), and what that means.
const REFUSALS: [(&str, &str); 2] = [
    (
        "nothing new to snapshot",
        "it was restarted after the cluster lost its leader, and does not know which entries of its log are committed. Its \
         data is complete on its disk: stop it and copy its data directory before anything else",
    ),
    (
        "wait until the configuration entry",
        "the last change of the members is newer than the last write. Any write ends this: `consul kv put quorate/written now`",
    ),
];

#[async_trait(?Send)]
impl Snapshots for Consul {
    async fn open_stream(
        &self,
        endpoint: &str,
        source: SnapshotSource,
        connect: Deadline,
        idle: Duration,
    ) -> Result<Box<dyn SnapshotStream>, Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        let api = server.api();
        api.get_ok("status/leader", connect).await?;
        let path = match source {
            SnapshotSource::Cluster => "snapshot",
            SnapshotSource::Member => "snapshot?stale",
        };
        let answer = wait_while_alive(&api, api.open(path), idle).await?;
        if answer.status() == 200 {
            return Ok(Box::new(ArchiveStream { answer, idle }) as Box<dyn SnapshotStream>);
        }
        let refused = require_success(answer.read_all(Deadline::after(idle)).await?);
        Err(refused.map_or_else(explain_refusal, |_| {
            Trouble::new(TroubleKind::Garbage, "it answers a request for a snapshot with something else")
        }))
    }
}

/// The server answers when the whole archive is made, which takes longer the more data there is. Meanwhile it must answer other
/// requests.
async fn wait_while_alive<T>(
    api: &ServerApi<'_>,
    request: impl Future<Output = Result<T, Trouble>>,
    idle: Duration,
) -> Result<T, Trouble> {
    let mut request = pin!(request);
    loop {
        tokio::select! {
            answer = &mut request => return answer,
            () = tokio::time::sleep(idle) => drop(api.get("status/leader", Deadline::after(idle)).await?),
        }
    }
}

fn explain_refusal(trouble: Trouble) -> Trouble {
    let meaning = REFUSALS.iter().find(|(words, _)| trouble.detail.as_str().contains(words));
    match (trouble.kind, meaning) {
        (_, Some((_, meaning))) => Trouble::new(trouble.kind, format!("{} ({meaning})", trouble.detail)),
        (TroubleKind::PermissionDenied, None) => {
            Trouble::new(trouble.kind, format!("{}: a snapshot needs a management token", trouble.detail))
        }
        _ => trouble,
    }
}
