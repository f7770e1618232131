//! The mark of a restart as a key.

use super::connect::await_response;
use super::{Etcd, parse_address};
use crate::backend::upkeep_mark::{MARK_KEY, MarkStore};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use async_trait::async_trait;
use etcd_client::GetOptions;

#[async_trait(?Send)]
impl MarkStore for Etcd {
    async fn read_mark(&self, endpoint: &str, deadline: Deadline) -> Result<Option<Vec<u8>>, Trouble> {
        let address = parse_address(endpoint).map_err(|why| Trouble::new(TroubleKind::NoAddress, why))?;
        let client = match self.find_logged_in(&address) {
            Some(client) => client,
            None => self.open_observer(&address, deadline).await?,
        };
        let options = GetOptions::new().with_serializable();
        let answer = await_response(deadline, client.kv_client().get(MARK_KEY, Some(options))).await?;
        Ok(answer.kvs().first().map(|key| key.value().to_vec()))
    }

    async fn write_mark(
        &self,
        _: &Consent,
        endpoint: &str,
        value: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let mut kv = self.client_for(endpoint, deadline).await?.kv_client();
        match value {
            Some(value) => await_response(deadline, kv.put(MARK_KEY, value, None)).await.map(drop),
            None => await_response(deadline, kv.delete(MARK_KEY, None)).await.map(drop),
        }
    }
}
