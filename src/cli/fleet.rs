//! Queries many clusters, and ends whatever they answer.

use super::block_on;
use crate::backend::fleet::{max_observations, observe_fleet};
use crate::backend::{Backend, ObserveOptions};
use crate::facts::Facts;
use crate::failure::{Failure, FailureKind};
use crate::quorum::mark_vouched_members;
use crate::survey;
use crate::target::Target;
use futures_util::future::join_all;
use futures_util::stream::{self, StreamExt};
use std::collections::BTreeMap;
use std::sync::mpsc;
use std::time::Duration;
use tokio::sync::mpsc::unbounded_channel;

/// Clusters whose machines are looked at at the same time: each login is a process.
const MAX_LOOKS: usize = 16;

/// How much longer than its deadline a query may take.
const OBSERVE_GRACE: Duration = Duration::from_secs(5);

/// Queries clusters, each with its own timeout, and calls `on_facts` with the index of each one as soon as it is complete. A thread does the queries,
/// and is abandoned if it does not end. The deadline inside bounds the wait for servers; this limit also bounds the time
/// to parse their answers. For the clusters in `machines_of`, the machines of members that do not serve get as much time again.
pub(super) fn observe_each_cluster(
    backends: Vec<(Box<dyn Backend>, Duration)>,
    options: &ObserveOptions,
    machines_of: Vec<Option<Target>>,
    mut on_facts: impl FnMut(usize, Facts) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let clusters = backends.len();
    let mut by_timeout = BTreeMap::<Duration, (Vec<usize>, Vec<Box<dyn Backend>>)>::new();
    for (index, (backend, timeout)) in backends.into_iter().enumerate() {
        let (indexes, backends) = by_timeout.entry(timeout).or_default();
        indexes.push(index);
        backends.push(backend);
    }
    let look = by_timeout.keys().max().copied().unwrap_or_default() + options.window.unwrap_or_default();
    let limit = look * (max_observations(clusters) + 1) + OBSERVE_GRACE;
    let (sender, observed) = mpsc::channel();
    let options = options.clone();
    std::thread::Builder::new().stack_size(MAIN_STACK_BYTES).spawn(move || {
        let fleets = by_timeout.iter().map(async |(timeout, (indexes, backends))| {
            let options = &ObserveOptions { timeout: *timeout, ..options.clone() };
            let (observed, mut unsent) = unbounded_channel();
            let observe = async {
                let on_facts = move |at: usize, facts| _ = observed.send((indexes[at], facts));
                observe_fleet(backends, options, on_facts).await;
            };
            let complete = async |(index, mut facts): (usize, Facts)| {
                mark_vouched_members(&mut facts);
                if let Some(Some(target)) = machines_of.get(index) {
                    survey::add_machines(target, &mut facts, options).await;
                }
                // After the limit, nothing receives.
                let _ = sender.send(Ok((index, facts)));
            };
            let observed = stream::poll_fn(|context| unsent.poll_recv(context));
            tokio::join!(observe, observed.for_each_concurrent(MAX_LOOKS, &complete));
        });
        if let Err(failure) = block_on(async { join_all(fleets).await }) {
            let _ = sender.send(Err(failure));
        }
    })?;
    for _ in 0..clusters {
        let (index, facts) = observed.recv_timeout(limit).unwrap_or_else(|_| {
            let limit = humantime::format_duration(limit);
            Err(Failure {
                kind: FailureKind::Undecided,
                message: format!("the answers of the servers could not be read within {limit}"),
                hints: vec![
                    "query fewer servers at once: give the endpoint of one that you trust".to_owned(),
                ],
            })
        })?;
        on_facts(index, facts)?;
    }
    Ok(())
}

/// The stack that a main thread has on Linux.
const MAIN_STACK_BYTES: usize = 8 << 20;
