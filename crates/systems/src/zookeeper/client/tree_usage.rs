//! Data by path, by a walk over the tree of one server. It reads the sizes of the values, and no value.

use super::Zookeeper;
use super::connect::{SESSION_TIMEOUT, Session};
use super::usage::find_server;
use crate::backend::usage::{AskedMember, TOO_MUCH_DATA};
use crate::facts::activity::StoredKeys;
use crate::format::prefixes::{KeyChange, PrefixTally};
use crate::transport::Deadline;
use futures_util::future::join_all;
use zookeeper_client::{Client, Error};

/// Without `--deep`.
const SMALL_TREE_NODES: u64 = 2000;
/// A tenth of a server's default for globalOutstandingLimit, so that its clients are not throttled.
const READS_AT_A_TIME: usize = 100;

impl Zookeeper {
    pub(super) async fn count_znodes(
        &self,
        at: AskedMember<'_>,
        deep: bool,
        deadline: Deadline,
    ) -> Result<StoredKeys, String> {
        let nodes = find_server(at).and_then(|server| server.srvr.known()?.nodes);
        if !deep && nodes.is_none_or(|nodes| nodes > SMALL_TREE_NODES) {
            return Err(TOO_MUCH_DATA.to_owned());
        }
        let address = self.member_address(at.endpoint)?;
        let session = Session::open_logged_in(self, &address, SESSION_TIMEOUT, deadline).await;
        let session = session.map_err(|trouble| trouble.to_string())?;
        let mut tally = PrefixTally::default();
        let walked = session.await_response(deadline, walk_tree(&session.client, &mut tally)).await;
        session.close(deadline).await;
        match walked {
            Err(_) if !deep && deadline.remaining().is_zero() => Err(TOO_MUCH_DATA.to_owned()),
            Err(trouble) if tally.total().count == 0 => Err(trouble.to_string()),
            walked => Ok(StoredKeys { is_complete: walked == Ok(true), keys: tally.finish() }),
        }
    }
}

/// Returns whether every znode could be read.
async fn walk_tree(client: &Client, tally: &mut PrefixTally) -> Result<bool, Error> {
    let mut is_complete = true;
    let mut waiting: Vec<String> =
        client.list_children("/").await?.iter().map(|name| format!("/{name}")).collect();
    while !waiting.is_empty() {
        let batch = waiting.split_off(waiting.len().saturating_sub(READS_AT_A_TIME));
        for (path, read) in
            batch.iter().zip(join_all(batch.iter().map(|path| client.get_children(path))).await)
        {
            match read {
                Ok((children, stat)) => {
                    let name = if children.is_empty() { path.clone() } else { format!("{path}/") };
                    let bytes = path.len() as u64 + u64::try_from(stat.data_length).unwrap_or_default();
                    tally.add_key(name.as_bytes(), bytes, KeyChange::Other);
                    waiting.extend(children.iter().map(|child| format!("{path}/{child}")));
                }
                Err(Error::NoNode) => {}
                Err(Error::NoAuth) => is_complete = false,
                Err(error) => return Err(error),
            }
        }
    }
    Ok(is_complete)
}
