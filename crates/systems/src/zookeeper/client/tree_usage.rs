//! Data by path, by a walk over the tree of one server. It reads the sizes of the values, and no value.

use super::Zookeeper;
use super::connect::{SESSION_TIMEOUT, Session};
use crate::backend::usage::AskedMember;
use crate::error::ErrorChain;
use crate::facts::activity::{KeyTotals, StoredKeys};
use crate::format::prefixes::{KeyChange, PrefixTally};
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::VecDeque;
use zookeeper_client::{Client, Error};

const TOO_SLOW: &str = "the server did not list it in time: pass --deep, or a longer --timeout";

/// The number of znodes that are read without `--deep`. Further children are only counted.
const QUICK_READS: usize = 2000;

/// So many names of 40 bytes fill half of the longest answer that quorate takes.
const LISTED_CHILDREN: usize = 12_000;
/// A tenth of a server's default for globalOutstandingLimit, so that its clients are not throttled.
const READS_AT_A_TIME: usize = 100;

impl Zookeeper {
    pub(super) async fn count_znodes(
        &self,
        at: AskedMember<'_>,
        deep: bool,
        deadline: Deadline,
    ) -> Result<StoredKeys, ErrorChain> {
        let address = self.member_address(at.endpoint)?;
        let session = Session::open_logged_in(self, &address, SESSION_TIMEOUT, deadline).await;
        let session = session?;
        let mut tally = PrefixTally::default();
        let walked = session
            .await_response(
                deadline,
                walk_tree(&session.client, if deep { usize::MAX } else { QUICK_READS }, &mut tally),
            )
            .await;
        session.close(deadline).await;
        match walked {
            Err(_) if !deep && deadline.remaining().is_zero() => Err(ErrorChain::msg(TOO_SLOW)),
            Err(trouble) if tally.total().count == 0 => Err(trouble.into()),
            walked => {
                Ok(StoredKeys { is_complete: walked == Ok(true), is_estimate: false, keys: tally.finish() })
            }
        }
    }
}

/// Breadth first, because the upper levels say most. Returns whether every znode was read.
async fn walk_tree(client: &Client, mut reads_left: usize, tally: &mut PrefixTally) -> Result<bool, Error> {
    let mut is_complete = true;
    let mut waiting = VecDeque::from(["/".to_owned()]);
    while !waiting.is_empty() {
        let batch: Vec<String> = waiting.drain(..waiting.len().min(READS_AT_A_TIME)).collect();
        let mut parents = Vec::new();
        for (path, stat) in batch.iter().zip(join_all(batch.iter().map(|path| client.check_stat(path))).await)
        {
            let stat = match stat {
                Ok(Some(stat)) => stat,
                Ok(None) => continue,
                Err(Error::NoAuth) => {
                    is_complete = false;
                    continue;
                }
                Err(error) => return Err(error),
            };
            let children = usize::try_from(stat.num_children).unwrap_or_default();
            let name = if children == 0 { path.clone() } else { format!("{}/", path.trim_end_matches('/')) };
            if path != "/" {
                tally.add_key(
                    name.as_bytes(),
                    path.len() as u64 + u64::try_from(stat.data_length).unwrap_or_default(),
                    KeyChange::Other,
                );
            }
            if children > reads_left.min(LISTED_CHILDREN) {
                tally.add_totals(
                    name.as_bytes(),
                    KeyTotals { count: children as u64, ..KeyTotals::default() },
                );
                is_complete = false;
            } else if children > 0 {
                reads_left -= children;
                parents.push((path, name));
            }
        }
        for ((_, name), listed) in
            parents.iter().zip(join_all(parents.iter().map(|(path, _)| client.list_children(path))).await)
        {
            match listed {
                Ok(children) => waiting.extend(children.iter().map(|child| format!("{name}{child}"))),
                Err(Error::NoNode) => {}
                Err(Error::NoAuth) => is_complete = false,
                Err(error) => return Err(error),
            }
        }
    }
    Ok(is_complete)
}
