//! The mark of a restart as a znode.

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

    /// It is deleted and created again, so that only the ACL of the root decides who can change it.
    async fn write_mark(
        &self,
        _: &Consent,
        endpoint: &str,
        value: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let address =
            self.member_address(endpoint).map_err(|why| Trouble::new(TroubleKind::NoAddress, why))?;
        let _turn = self.client_ports.take_turn(&address, deadline).await;
        let session = Session::open_logged_in(self, &address, SESSION_TIMEOUT, deadline).await?;
        let path = format!("/{MARK_KEY}");
        let write = async {
            match session.client.delete(&path, None).await {
                Ok(()) | Err(Error::NoNode) => {}
                Err(error) => return Err(error),
            }
            let Some(value) = value else { return Ok(()) };
            let options = CreateMode::Persistent.with_acls(Acls::anyone_read());
            session.client.create(&path, value, &options).await.map(drop)
        };
        let written = session.await_response(deadline, write).await;
        session.close(deadline).await;
        written
    }
}
