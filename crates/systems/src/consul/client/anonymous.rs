//! What a client without a token may read.

use super::connect::{self, ServerApi, percent_encode};
use crate::facts::{AnonymousAccess, Trouble};
use crate::transport::Deadline;

/// The key does not exist: if it may be read, the answer is 404.
pub(super) async fn query_anonymous_access(
    api: ServerApi<'_>,
    node: &str,
    deadline: Deadline,
) -> Result<AnonymousAccess, Trouble> {
    let key = api.get("kv/quorate-check?stale", deadline).await?;
    let keys = match key.status {
        200 | 404 => true,
        // A policy may allow only some prefixes: keys that are listed may be read.
        403 => lists_keys(&api.get("kv/?keys&separator=/&stale", deadline).await?.body),
        _ => return connect::require_success(key).map(|_| AnonymousAccess::default()),
    };
    let node = api.get(&format!("catalog/node/{}?stale", percent_encode(node)), deadline).await?;
    Ok(AnonymousAccess { keys, nodes: node.status == 200 && node.body.starts_with(b"{\"Node\":{") })
}

fn lists_keys(body: &[u8]) -> bool {
    serde_json::from_slice::<Vec<String>>(body).is_ok_and(|keys| !keys.is_empty())
}
