//! `sys/storage/raft/snapshot`: a standby of Vault answers with a redirect. One of OpenBao sends its own copy, which can be stale.

use super::connect::{REDIRECT, ServerApi, require_success};
use super::query::LeaderPage;
use super::{Vault, parse_api_address};
use crate::backend::Backend;
use crate::backend::hashicorp::ArchiveStream;
use crate::backend::snapshots::{SnapshotSource, SnapshotStream, Snapshots};
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::http::HttpStream;
use async_trait::async_trait;
use std::pin::pin;
use std::time::Duration;

pub(super) const SNAPSHOT: &str = "sys/storage/raft/snapshot";
/// The status of `sys/health` on a standby.
const STANDBY: u16 = 429;
/// Each has a new connection. A load balancer that chooses by chance among five servers fails them all once in 800 times.
const ATTEMPTS: usize = 30;

#[async_trait(?Send)]
impl Snapshots for Vault {
    async fn open_stream(
        &self,
        endpoint: &str,
        source: SnapshotSource,
        connect: Deadline,
        idle: Duration,
    ) -> Result<Box<dyn SnapshotStream>, Trouble> {
        let named = self.connection.target.endpoints.first().filter(|_| !self.sends_credentials_to(endpoint));
        let mut endpoint = named.map_or(endpoint, String::as_str).to_owned();
        let mut active = None;
        for _ in 0..ATTEMPTS {
            let api = self.open_api(&endpoint)?;
            let health = api.get_open("sys/health", connect).await?;
            if health.status == STANDBY && source != SnapshotSource::Member {
                let leader: LeaderPage = api.read_open("sys/leader", connect).await?;
                active = parse_api_address(&leader.leader_address).map(|address| address.url());
                endpoint = active.clone().filter(|url| self.sends_credentials_to(url)).unwrap_or(endpoint);
                continue;
            }
            let answer = open_while_alive(&api, idle).await?;
            match answer.status() {
                200 => return Ok(Box::new(ArchiveStream { answer, idle })),
                REDIRECT if source == SnapshotSource::Member => {
                    let why = "only the active server makes snapshots. Without one, stop a server and copy its data directory";
                    return Err(Trouble::new(TroubleKind::ServerError, why));
                }
                REDIRECT => {
                    active =
                        answer.header("location").and_then(parse_api_address).map(|address| address.url())
                }
                _ => {
                    return Err(explain_refusal(
                        require_success(answer.read_all(Deadline::after(idle)).await?).err(),
                    ));
                }
            }
            endpoint = active.clone().filter(|url| self.sends_credentials_to(url)).unwrap_or(endpoint);
        }
        let why = format!(
            "only the active server makes snapshots, and the token follows no redirect to {}: add that address to the target, or use https \
             with a CA file (--cacert)",
            active.as_deref().unwrap_or("it")
        );
        Err(Trouble::new(TroubleKind::ServerError, why))
    }
}

/// The server reads all its data once before it answers. Meanwhile it must answer other requests.
async fn open_while_alive(api: &ServerApi, idle: Duration) -> Result<HttpStream, Trouble> {
    let mut request = pin!(api.open_stream(SNAPSHOT, idle));
    loop {
        tokio::select! {
            answer = &mut request => return answer,
            () = tokio::time::sleep(idle) => drop(api.get_open("sys/health", Deadline::after(idle)).await?),
        }
    }
}

fn explain_refusal(trouble: Option<Trouble>) -> Trouble {
    match trouble {
        Some(Trouble { kind: kind @ TroubleKind::PermissionDenied, .. }) => {
            Trouble::new(kind, format!("a snapshot needs a token that may read {SNAPSHOT}"))
        }
        Some(trouble) => trouble,
        None => Trouble::new(TroubleKind::Garbage, "it answers a request for a snapshot with nothing"),
    }
}
