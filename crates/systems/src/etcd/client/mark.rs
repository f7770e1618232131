//! The mark of upkeep as a key.

use super::connect::await_response;
use super::{Etcd, parse_address};
use crate::backend::upkeep_mark::{MARK_KEY, MarkStore};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use async_trait::async_trait;
use etcd_client::{Compare, CompareOp, GetOptions, Txn, TxnOp};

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

    async fn read_own_mark(&self, endpoint: &str, deadline: Deadline) -> Result<Option<Vec<u8>>, Trouble> {
        let mut kv = self.client_for(endpoint, deadline).await?.kv_client();
        let answer = await_response(deadline, kv.get(MARK_KEY, None)).await?;
        Ok(answer.kvs().first().map(|key| key.value().to_vec()))
    }

    async fn swap_mark(
        &self,
        _: &Consent,
        endpoint: &str,
        expected: Option<&[u8]>,
        new: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<bool, Trouble> {
        let mut kv = self.client_for(endpoint, deadline).await?.kv_client();
        let is_expected = match expected {
            Some(value) => Compare::value(MARK_KEY, CompareOp::Equal, value),
            None => Compare::version(MARK_KEY, CompareOp::Equal, 0),
        };
        let write = match new {
            Some(value) => TxnOp::put(MARK_KEY, value, None),
            None => TxnOp::delete(MARK_KEY, None),
        };
        Ok(await_response(deadline, kv.txn(Txn::new().when([is_expected]).and_then([write])))
            .await?
            .succeeded())
    }
}
