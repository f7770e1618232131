//! What Consul and Vault have from the same libraries: metrics, and Raft's terms and snapshots.

pub(crate) mod last_run;
pub(crate) mod metrics;

use super::snapshots::{SnapshotSource, SnapshotStream, Snapshots};
use crate::error::{ErrorChain, ErrorContext, bail};
use crate::facts::{Trouble, TroubleKind};
use crate::files::FileSource;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::{HttpClient, HttpStream};
use async_trait::async_trait;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use std::io::Write;
use std::time::Duration;

/// `path` and `system` are for the error message.
pub(crate) fn parse_answer<'a, T: Deserialize<'a>>(
    body: &'a [u8],
    path: &str,
    system: &str,
) -> Result<T, Trouble> {
    serde_json::from_slice(body).map_err(|error| {
        let start = String::from_utf8_lossy(&body[..body.len().min(40)]).into_owned();
        let html = start.trim_start().starts_with('<');
        let kind = if html { TroubleKind::WrongService } else { TroubleKind::Garbage };
        let what = if html {
            "a web page, not JSON: there is a proxy in between".to_owned()
        } else {
            format!("{error}")
        };
        Trouble::new(kind, format!("{path} is not {system}'s answer: {what}"))
    })
}

/// A number that may be `null` or text: what is not a number is not one.
fn number<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<f64>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Loose {
        Number(f64),
        Other(serde::de::IgnoredAny),
    }
    Ok(match Loose::deserialize(deserializer)? {
        Loose::Number(number) => Some(number).filter(|n| n.is_finite()),
        Loose::Other(_) => None,
    })
}

/// For an address at which `expected` does not answer. These products have similar ports, and each has a page that needs no token.
pub(crate) async fn recognise_other_product(
    http: &HttpClient,
    address: &Address,
    expected: &str,
    deadline: Deadline,
) -> Option<Trouble> {
    let read = async |path: &str| {
        let answer = http.get(&format!("{}/v1/{path}", address.url()), deadline).await.ok()?;
        serde_json::from_slice::<Value>(&answer.body).ok()
    };
    let product = if read("sys/seal-status").await.is_some_and(|page| page["sealed"].is_boolean()) {
        "Vault"
    } else if read("agent/health")
        .await
        .is_some_and(|page| ["server", "client"].iter().any(|part| page[part]["ok"].is_boolean()))
    {
        "Nomad"
    } else {
        read("status/leader").await.filter(Value::is_string).map(|_| "Consul")?
    };
    (product != expected)
        .then(|| Trouble::new(TroubleKind::WrongService, format!("{product} answers there, not {expected}")))
}

/// A snapshot, which announces no size.
pub(crate) struct ArchiveStream {
    pub(crate) answer: HttpStream,
    pub(crate) idle: Duration,
}

#[async_trait(?Send)]
impl SnapshotStream for ArchiveStream {
    fn announced_bytes(&self) -> Option<u64> {
        None
    }

    async fn next(&mut self, into: &mut Vec<u8>) -> Result<bool, Trouble> {
        self.answer.read_piece(into, Deadline::after(self.idle)).await
    }
}

/// For measuring the data. The archive has every secret of the cluster, so its file has no name.
pub(crate) async fn fetch_unnamed_snapshot(
    api: &dyn Snapshots,
    endpoint: &str,
    source: SnapshotSource,
    deep: bool,
    deadline: Deadline,
) -> Result<FileSource, ErrorChain> {
    const LONGEST_PAUSE: Duration = Duration::from_secs(30);
    if !deep {
        bail!("a server has to make a snapshot for it: pass --deep");
    }
    let fetch = async {
        let mut stream = api.open_stream(endpoint, source, deadline, LONGEST_PAUSE).await?;
        let mut file = tempfile::tempfile()?;
        let mut piece = Vec::new();
        while stream.next(&mut piece).await? {
            file.write_all(&std::mem::take(&mut piece))?;
        }
        Ok(FileSource::from_open_file(file)?)
    };
    deadline.run(fetch).await.context("the snapshot took too long")?
}
