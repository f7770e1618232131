//! The mark of upkeep as a znode.

use super::Zookeeper;
use super::connect::{SESSION_TIMEOUT, Session};
use crate::backend::upkeep_mark::{MARK_KEY, MarkStore};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use async_trait::async_trait;
use zookeeper_client::{Acls, CreateMode, Error};

#[async_trait(?Send)]
impl MarkStore for Zookeeper {
    async fn read_mark(&self, endpoint: &str, deadline: Deadline) -> Result<Option<Vec<u8>>, Trouble> {
        let address =
            self.member_address(endpoint).map_err(|why| Trouble::new(TroubleKind::NoAddress, why))?;
        let _turn = self.client_ports.take_turn(&address, deadline).await;
        let session = Session::open(self, &address, SESSION_TIMEOUT, deadline).await?;
        let read = async {
            match session.client.get_data(&format!("/{MARK_KEY}")).await {
                Err(Error::NoNode) => Ok(None),
                read => read.map(|(data, _)| Some(data)),
            }
        };
        let value = session.await_response(deadline, read).await;
        session.close(deadline).await;
        value
    }

    /// It is deleted and created again, so that only the ACL of the root decides who can change it. Its version is then always 0, so
    /// another mark can come between the read and the transaction. Its holder sees that at its next renewal.
    async fn swap_mark(
        &self,
        _: &Consent,
        endpoint: &str,
        expected: Option<&[u8]>,
        new: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<bool, Trouble> {
        let address =
            self.member_address(endpoint).map_err(|why| Trouble::new(TroubleKind::NoAddress, why))?;
        let _turn = self.client_ports.take_turn(&address, deadline).await;
        let session = Session::open_logged_in(self, &address, SESSION_TIMEOUT, deadline).await?;
        let path = format!("/{MARK_KEY}");
        let swap = async {
            let found = match session.client.get_data(&path).await {
                Err(Error::NoNode) => None,
                read => Some(read?.0),
            };
            if found.as_deref() != expected {
                return Ok(false);
            }
            let mut writer = session.client.new_multi_writer();
            if found.is_some() {
                writer.add_delete(&path, None)?;
            }
            if let Some(value) = new {
                writer.add_create(&path, value, &CreateMode::Persistent.with_acls(Acls::anyone_read()))?;
            }
            match writer.commit().await.map_err(Error::from) {
                Err(Error::NoNode | Error::NodeExists) => Ok(false),
                written => written.map(|_| true),
            }
        };
        let swapped = session.await_response(deadline, swap).await;
        session.close(deadline).await;
        swapped
    }
}
