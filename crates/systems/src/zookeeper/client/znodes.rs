//! Reads and writes of znodes through one server, as an application makes them.

use super::Zookeeper;
use super::connect::{SESSION_TIMEOUT, Session};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::address::Address;
use std::collections::BTreeMap;
use zookeeper_client::{Acls, Client, CreateMode, CreateOptions, Error, MultiWriteResult, SessionState};

const READS_AT_A_TIME: usize = 100;

/// A client of one server. When it has lost the connection, the next request opens another session: the library waits
/// longer and longer before it connects again.
pub struct ZnodeClient {
    zookeeper: Zookeeper,
    address: Address,
    session: Option<Session>,
}

impl Zookeeper {
    /// Does not connect before the first request.
    pub fn into_znodes(self, _: &Consent, endpoint: &str) -> Result<ZnodeClient, Trouble> {
        let address =
            self.member_address(endpoint).map_err(|why| Trouble::new(TroubleKind::NoAddress, why))?;
        Ok(ZnodeClient { zookeeper: self, address, session: None })
    }

    /// Writes one znode, with those above it.
    pub async fn set_znode(
        &self,
        _: &Consent,
        endpoint: &str,
        path: &str,
        data: &[u8],
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let address =
            self.member_address(endpoint).map_err(|why| Trouble::new(TroubleKind::NoAddress, why))?;
        let session = Session::open_logged_in(self, &address, SESSION_TIMEOUT, deadline).await?;
        session.await_response(deadline, set_or_create(&session.client, path, data)).await.map(drop)
    }
}

impl ZnodeClient {
    /// Opens a session if there is none. Before that, nothing is sent.
    pub async fn connect(&mut self, deadline: Deadline) -> Result<(), Trouble> {
        self.open_session(deadline).await.map(drop)
    }

    async fn open_session(&mut self, deadline: Deadline) -> Result<&Session, Trouble> {
        let session =
            match self.session.take().filter(|session| session.client.state() == SessionState::SyncConnected)
            {
                Some(session) => session,
                None => {
                    Session::open_logged_in(&self.zookeeper, &self.address, SESSION_TIMEOUT, deadline).await?
                }
            };
        Ok(self.session.insert(session))
    }

    /// Writes a znode, with those above it. Returns its `mzxid`.
    pub async fn set(&mut self, path: &str, data: &[u8], deadline: Deadline) -> Result<u64, Trouble> {
        let session = self.open_session(deadline).await?;
        session.await_response(deadline, set_or_create(&session.client, path, data)).await
    }

    /// Deletes a znode. A delete alone has no zxid: the znode above is written in the same transaction, and its `mzxid` is
    /// returned.
    pub async fn delete(&mut self, path: &str, deadline: Deadline) -> Result<u64, Trouble> {
        let session = self.open_session(deadline).await?;
        session.await_response(deadline, delete_under_parent(&session.client, path)).await
    }

    /// The data of every znode below this one that has some. A majority has confirmed the session, and the server has
    /// caught up with the leader.
    pub async fn read_tree(
        &mut self,
        root: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, Vec<u8>>, Trouble> {
        let session = self.open_session(deadline).await?;
        session.await_response(deadline, read_below(&session.client, root)).await
    }
}

fn open_to_all() -> CreateOptions<'static> {
    CreateMode::Persistent.with_acls(Acls::anyone_all())
}

fn parent_path(path: &str) -> &str {
    path.rsplit_once('/').map(|(parent, _)| parent).filter(|parent| !parent.is_empty()).unwrap_or("/")
}

async fn set_or_create(client: &Client, path: &str, data: &[u8]) -> Result<u64, Error> {
    loop {
        match client.set_data(path, data, None).await {
            Ok(stat) => return Ok(stat.mzxid.cast_unsigned()),
            Err(Error::NoNode) => {}
            Err(error) => return Err(error),
        }
        match client.create(path, data, &open_to_all()).await {
            Ok((stat, _)) => return Ok(stat.mzxid.cast_unsigned()),
            // An earlier request without an answer has created it.
            Err(Error::NodeExists) => {}
            Err(Error::NoNode) => client.mkdir(parent_path(path), &open_to_all()).await?,
            Err(error) => return Err(error),
        }
    }
}

async fn delete_under_parent(client: &Client, path: &str) -> Result<u64, Error> {
    let parent = parent_path(path);
    let mut writer = client.new_multi_writer();
    writer.add_delete(path, None)?;
    writer.add_set_data(parent, b"", None)?;
    match writer.commit().await.map_err(Error::from) {
        Ok(results) => match results.last() {
            Some(MultiWriteResult::SetData { stat }) => Ok(stat.mzxid.cast_unsigned()),
            _ => Err(Error::UnexpectedError("the transaction has no result".into())),
        },
        Err(Error::NoNode) => set_or_create(client, parent, b"").await,
        Err(error) => Err(error),
    }
}

async fn read_below(client: &Client, root: &str) -> Result<BTreeMap<String, Vec<u8>>, Error> {
    client.sync(root).await?;
    let mut found = BTreeMap::new();
    let mut waiting = vec![root.to_owned()];
    while !waiting.is_empty() {
        let batch = waiting.split_off(waiting.len().saturating_sub(READS_AT_A_TIME));
        let reads = batch.iter().map(|path| async move {
            futures_util::future::try_join(client.get_data(path), client.list_children(path)).await
        });
        for (path, read) in batch.iter().zip(futures_util::future::join_all(reads).await) {
            let ((data, _), children) = match read {
                // Deleted since it was listed, or never there.
                Err(Error::NoNode) => continue,
                read => read?,
            };
            let above = path.trim_end_matches('/');
            waiting.extend(children.iter().map(|child| format!("{above}/{child}")));
            if !data.is_empty() && path != root {
                found.insert(path.clone(), data);
            }
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_znode_above() {
        assert_eq!(["/a/b/c", "/a"].map(parent_path), ["/a/b", "/"]);
    }
}
