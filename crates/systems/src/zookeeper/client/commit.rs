//! Timed writes to an ephemeral znode.

use super::Zookeeper;
use super::connect::Session;
use crate::backend::commit_probe::{CommitProbe, SCRATCH_TTL, ScratchKey};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use async_trait::async_trait;
use zookeeper_client::{Acls, CreateMode, Error};

const KEY_PREFIX: &str = "/quorate-probe-";

#[async_trait(?Send)]
impl CommitProbe for Zookeeper {
    fn key_prefix(&self) -> &'static str {
        KEY_PREFIX
    }

    async fn create_scratch_key(
        &self,
        _: &Consent,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<Box<dyn ScratchKey>, Trouble> {
        let address =
            self.member_address(endpoint).map_err(|reason| Trouble::new(TroubleKind::DnsFailure, reason))?;
        let session = Session::open_logged_in(self, &address, SCRATCH_TTL, deadline).await?;
        // Session ids are unique, so the znode is new.
        let path = format!("{KEY_PREFIX}{}", session.client.session_id());
        let options = CreateMode::Ephemeral.with_acls(Acls::anyone_all());
        session.await_response(deadline, session.client.create(&path, b"", &options)).await?;
        let scratch: Box<dyn ScratchKey> = Box::new(EphemeralKey { session, path });
        Ok(scratch)
    }
}

struct EphemeralKey {
    session: Session,
    path: String,
}

#[async_trait(?Send)]
impl ScratchKey for EphemeralKey {
    fn key(&self) -> &str {
        &self.path
    }

    async fn keep_alive(&mut self, _: Deadline) -> Result<(), Trouble> {
        // The client keeps its session alive by itself.
        Ok(())
    }

    async fn write(&mut self, value: &[u8], deadline: Deadline) -> Result<(), Trouble> {
        let set = self.session.client.set_data(&self.path, value, None);
        self.session.await_response(deadline, set).await.map(drop)
    }

    async fn remove(&mut self, deadline: Deadline) -> Result<(), Trouble> {
        let removed = async {
            match self.session.client.delete(&self.path, None).await {
                Err(Error::NoNode) => Ok(()),
                other => other,
            }
        };
        self.session.await_response(deadline, removed).await
    }
}
