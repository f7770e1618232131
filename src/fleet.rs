//! Queries many clusters, and ends whatever they answer.

use crate::activity::{ActivityOptions, SavedLog, observe_activity};
use crate::backend::fleet::{max_observations, observe_fleet};
use crate::backend::{Backend, ObserveOptions};
use crate::discovery::serving_hosts::{HostTopics, add_host_answers, ask_hosts, list_host_questions};
use crate::facts::Facts;
use crate::failure::{Failure, FailureKind};
use crate::quorum::{QuorumState, assess_quorum, mark_vouched_members};
use crate::site::machine::{read_boot_starts, read_tls_files};
use crate::survey;
use crate::target::Target;
use crate::transport::{Deadline, block_on};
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

/// What follows the queries to the members of one cluster.
pub struct FurtherLooks {
    /// Set to look at the machines of members that do not serve. They get as much time as the queries.
    pub machines: Option<Target>,
    /// Set to read on the hosts of members that serve, in the same time.
    pub hosts: Option<(Target, HostTopics)>,
    /// Set to ask the same hosts what they start after a reboot.
    pub boot_starts: Option<Target>,
    /// Set to read there the TLS files of the next start.
    pub tls_files: Option<Target>,
    pub activity: Option<(Target, ActivityOptions)>,
}

/// Queries clusters, each with its own timeout, and calls `on_facts` with the index of each one as soon as it is complete. A thread does the queries,
/// and is abandoned if it does not end. The deadline inside bounds the wait for servers; this limit also bounds the time
/// to parse their answers. `looks` is by index too, and can be empty.
pub fn observe_each_cluster(
    backends: Vec<(Box<dyn Backend>, Duration)>,
    options: &ObserveOptions,
    looks: Vec<FurtherLooks>,
    mut on_facts: impl FnMut(usize, Facts, Vec<SavedLog>) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let clusters = backends.len();
    let mut by_timeout = BTreeMap::<Duration, (Vec<usize>, Vec<Box<dyn Backend>>)>::new();
    for (index, (backend, timeout)) in backends.into_iter().enumerate() {
        let (indexes, backends) = by_timeout.entry(timeout).or_default();
        indexes.push(index);
        backends.push(backend);
    }
    let look = by_timeout.keys().max().copied().unwrap_or_default() + options.window.unwrap_or_default();
    let measuring =
        looks.iter().filter_map(|looks| Some(looks.activity.as_ref()?.1.find_longest_time(look))).max();
    let limit = look * (max_observations(clusters) + 1) + measuring.unwrap_or_default() + OBSERVE_GRACE;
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
                let looks = looks.get(index);
                let measured = looks.and_then(|looks| Some((looks.activity.as_ref()?, facts.clone())));
                let measure = async {
                    let ((target, activity), facts) = measured.as_ref()?;
                    Some(observe_activity(target, facts, *activity, *timeout).await)
                };
                let questions = match looks.and_then(|looks| looks.hosts.as_ref()) {
                    Some((target, topics)) => list_host_questions(target, &facts, *topics),
                    None => Vec::new(),
                };
                let ask = Box::pin(ask_hosts(&questions, Deadline::after(*timeout)));
                let booted =
                    looks.and_then(|looks| Some((looks.boot_starts.as_ref()?, facts.common.clone())));
                let ask_boots = Box::pin(async {
                    let Some((target, common)) = &booted else { return Vec::new() };
                    read_boot_starts(target, common, Deadline::after(*timeout)).await
                });
                let secured = looks.and_then(|looks| Some((looks.tls_files.as_ref()?, facts.common.clone())));
                let ask_tls = Box::pin(async {
                    let Some((target, common)) = &secured else { return Vec::new() };
                    read_tls_files(target, common, Deadline::after(*timeout)).await
                });
                let look = async {
                    let Some(target) = looks.and_then(|looks| looks.machines.as_ref()) else { return };
                    if assess_quorum(&facts.common).state != QuorumState::Healthy && measured.is_none() {
                        let mut early = facts.clone();
                        let why = "it was not read in time: pass a longer --timeout";
                        survey::mark_machines_unread(target, &mut early, why);
                        let _ = sender.send(Ok((index, Observation::Servers((early, Vec::new())))));
                    }
                    survey::add_machines(target, &mut facts, options).await;
                };
                let (measured, answers, boots, tls, ()) =
                    tokio::join!(Box::pin(measure), ask, ask_boots, ask_tls, look);
                facts.common.members.iter_mut().zip(tls).for_each(|(member, files)| member.tls_files = files);
                facts.common.members.iter_mut().zip(boots).for_each(|(member, boot)| member.boot = boot);
                add_host_answers(&mut facts, answers);
                let completed = measured.transpose().map(|measured| {
                    let (activity, logs) = measured.unzip();
                    facts.common.activity = activity.map(Box::new);
                    (index, Observation::Complete((facts, logs.unwrap_or_default())))
                });
                // After the limit, nothing receives.
                let _ = sender.send(completed);
            };
            let observed = stream::poll_fn(|context| unsent.poll_recv(context));
            tokio::join!(observe, observed.for_each_concurrent(MAX_LOOKS, &complete));
        });
        if let Err(failure) = block_on(async { join_all(fleets).await }) {
            let _ = sender.send(Err(failure));
        }
    })?;
    receive_all(&observed, clusters, limit, |index, (facts, logs)| on_facts(index, facts, logs))
}

enum Observation<T> {
    /// An observation without the machines. A look at a machine whose disk hangs may never end.
    Servers(T),
    Complete(T),
}

fn receive_all<T>(
    observed: &mpsc::Receiver<Result<(usize, Observation<T>), Failure>>,
    mut missing: usize,
    limit: Duration,
    mut on_facts: impl FnMut(usize, T) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let mut incomplete = BTreeMap::new();
    while missing > 0 {
        match observed.recv_timeout(limit) {
            Ok(message) => match message? {
                (index, Observation::Servers(facts)) => _ = incomplete.insert(index, facts),
                (index, Observation::Complete(facts)) => {
                    incomplete.remove(&index);
                    missing -= 1;
                    on_facts(index, facts)?;
                }
            },
            Err(mpsc::RecvTimeoutError::Timeout) if incomplete.len() == missing => {
                return incomplete.into_iter().try_for_each(|(index, facts)| on_facts(index, facts));
            }
            Err(_) => {
                let limit = humantime::format_duration(limit);
                return Err(Failure::new(
                    FailureKind::Undecided,
                    format!("the answers of the servers could not be read within {limit}"),
                )
                .hint("query fewer servers at once: give the endpoint of one that you trust"));
            }
        }
    }
    Ok(())
}

/// The stack that a main thread has on Linux.
const MAIN_STACK_BYTES: usize = 8 << 20;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_look_at_a_machine_that_never_ends_does_not_cost_the_answers_of_the_servers() {
        let receive = |clusters| {
            let (sender, observed) = mpsc::channel();
            for message in [
                (0, Observation::Servers("0 early")),
                (1, Observation::Servers("1 early")),
                (0, Observation::Complete("0 whole")),
            ] {
                assert!(sender.send(Ok(message)).is_ok());
            }
            let mut received = Vec::new();
            let keep = |_, facts| {
                received.push(facts);
                Ok(())
            };
            receive_all(&observed, clusters, Duration::ZERO, keep).ok().map(|()| received)
        };
        assert_eq!(receive(2), Some(vec!["0 whole", "1 early"]));
        assert_eq!(receive(3), None);
    }
}
