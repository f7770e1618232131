//! Many clusters in one run. They share this machine's processors, and perhaps their servers do too: with too many at a
//! time, deadlines would pass while answers wait to be read.

use super::{Backend, ObserveOptions, clock};
use crate::facts::Facts;
use crate::quorum::{QuorumState, assess_quorum};
use crate::transport::Deadline;
use futures_util::stream::{FuturesUnordered, StreamExt};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::{MissedTickBehavior, interval};

/// Clusters that are observed at the same time, apart from those that keep quorate waiting.
const WIDTH: usize = 8;

/// Healthy clusters answer in less; one that takes longer mostly waits for a server, and needs no processor.
const WAITING_AFTER: Duration = Duration::from_millis(200);

/// One cluster holds up to a megabyte of answers while it is observed.
const MAX_WIDTH: usize = 32;

/// How many run at a time in the beginning, and at least.
const FIRST_LIMIT: usize = 8;
const MIN_LIMIT: usize = 3;

/// A cluster that answers, and takes so many times as long as the fastest one did, shows that servers have too much to do.
const SLOW_FACTOR: f64 = 4.0;

/// How often it is decided whether another cluster can start.
const TICK: Duration = Duration::from_millis(20);

/// A timer that fires later than this shows that the thread is busy.
const MAX_DELAY: Duration = Duration::from_millis(10);

/// How often a cluster may be observed. Only many clusters at a time are a load of our own.
pub fn max_observations(clusters: usize) -> u32 {
    if clusters > FIRST_LIMIT { 2 } else { 1 }
}

/// Observes all clusters, and calls `on_facts` with the index of each one when it is complete.
pub async fn observe_fleet(
    backends: &[Box<dyn Backend>],
    options: &ObserveOptions,
    mut on_facts: impl FnMut(usize, Facts),
) {
    let clock = Deadline::after(options.timeout);
    let late_ticks = Cell::new(0);
    let second_looks = RecheckLimiter::new();
    let observe = async |backend: &dyn Backend| {
        // Remote clocks are compared with the time at which this cluster's deadline begins.
        let now = clock::wall_time(options.now, clock.elapsed_ms());
        let began = Deadline::after(Duration::ZERO);
        let facts = backend.observe(&ObserveOptions { now, ..options.clone() }).await;
        (began.elapsed_ms(), facts)
    };
    let observe = &observe;
    let second_looks = &second_looks;
    let ticks = &late_ticks;
    let observations = backends.iter().enumerate().map(|(index, backend)| async move {
        let late_before = ticks.get();
        let (took_ms, facts) = observe(backend.as_ref()).await;
        // Silence shows nothing: a cluster that is lost takes all the time there is.
        let took_ms = has_answers(&facts).then_some(took_ms);
        if is_serving(&facts) || ticks.get() == late_before || max_observations(backends.len()) == 1 {
            return (took_ms, (index, facts));
        }
        drop(facts);
        let look = async || {
            let (_, facts) = observe(backend.as_ref()).await;
            (is_serving(&facts), facts)
        };
        let (serves, facts) = second_looks.run(look).await;
        // A cluster that serves after all was silent because of the load.
        (serves.then_some(f64::MAX), (index, facts))
    });
    run_adaptively(observations, &late_ticks, |(index, facts)| on_facts(index, facts)).await;
}

fn has_answers(facts: &Facts) -> bool {
    facts.common.answering_servers().next().is_some()
}

fn is_serving(facts: &Facts) -> bool {
    assess_quorum(&facts.common).state == QuorumState::Healthy
}

/// On a busy machine, answers are missed, and a healthy cluster looks lost. So a cluster with trouble is observed again, a few
/// at a time: more while the trouble is confirmed, the fewest after one that was false.
struct RecheckLimiter {
    permits: Semaphore,
    width: Cell<usize>,
}

impl RecheckLimiter {
    fn new() -> RecheckLimiter {
        RecheckLimiter { permits: Semaphore::new(MIN_LIMIT), width: Cell::new(MIN_LIMIT) }
    }

    /// `look` tells whether the cluster serves.
    async fn run<T>(&self, look: impl AsyncFnOnce() -> (bool, T)) -> (bool, T) {
        let permit = self.permits.acquire().await;
        let (serves, facts) = look().await;
        drop(permit);
        if serves {
            self.width.set(self.width.get() - self.permits.forget_permits(self.width.get() - MIN_LIMIT));
        } else if self.width.get() < MAX_WIDTH / 2 {
            self.permits.add_permits(1);
            self.width.set(self.width.get() + 1);
        }
        (serves, facts)
    }
}

/// How many clusters may be observed at a time: fewer while answers become slow.
struct FleetLimit {
    limit: usize,
    fastest_ms: f64,
}

impl FleetLimit {
    fn new() -> FleetLimit {
        FleetLimit { limit: FIRST_LIMIT, fastest_ms: f64::MAX }
    }

    /// `took_ms`: of a cluster that answered.
    fn adjust_limit(&mut self, took_ms: Option<f64>) {
        let took_ms = took_ms.unwrap_or_default();
        if took_ms > 0.0 {
            self.fastest_ms = self.fastest_ms.min(took_ms);
        }
        self.limit = match took_ms > self.fastest_ms * SLOW_FACTOR {
            true => (self.limit * 3 / 4).max(MIN_LIMIT),
            false => (self.limit + 1).min(MAX_WIDTH),
        };
    }
}

/// Takes a future from `work` only when it can start. Each tells how many milliseconds it took, if that counts.
/// `late_ticks` counts the moments at which this thread was busy.
async fn run_adaptively<T>(
    work: impl Iterator<Item = impl Future<Output = (Option<f64>, T)>>,
    late_ticks: &Cell<u64>,
    mut on_result: impl FnMut(T),
) {
    let mut work = work.enumerate();
    let mut running = FuturesUnordered::new();
    let mut active_until: BTreeMap<usize, Deadline> = BTreeMap::new();
    let mut is_busy = false;
    let mut limit = FleetLimit::new();
    let mut ticks = interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        while can_start(&active_until, is_busy, limit.limit)
            && let Some((number, next)) = work.next()
        {
            active_until.insert(number, Deadline::after(WAITING_AFTER));
            running.push(async move { (number, next.await) });
        }
        if running.is_empty() {
            return;
        }
        tokio::select! {
            Some((number, (took_ms, result))) = running.next() => {
                limit.adjust_limit(took_ms);
                active_until.remove(&number);
                on_result(result);
            }
            due = ticks.tick() => {
                is_busy = due.elapsed() > MAX_DELAY;
                late_ticks.set(late_ticks.get() + u64::from(is_busy));
            }
        }
    }
}

/// `active_until`: of those that run.
fn can_start(active_until: &BTreeMap<usize, Deadline>, is_busy: bool, limit: usize) -> bool {
    let active = active_until.values().filter(|until| !until.remaining().is_zero()).count();
    active_until.is_empty() || (!is_busy && active < WIDTH && active_until.len() < limit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_work_is_done_and_never_too_much_at_a_time() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let (running, most, done) = (Cell::new(0), Cell::new(0), Cell::new(0));
        let work = (0..1000).map(|number| {
            running.set(running.get() + 1);
            most.set(most.get().max(running.get()));
            async move {
                tokio::time::sleep(Duration::from_millis(20)).await;
                (None, number)
            }
        });
        runtime.block_on(run_adaptively(work, &Cell::new(0), |number: usize| {
            running.set(running.get() - 1);
            done.set(done.get() + number);
        }));
        assert_eq!((running.get(), done.get()), (0, 999 * 1000 / 2));
        assert_eq!(most.get(), WIDTH);
    }

    #[test]
    fn one_cluster_is_observed_within_its_deadline() {
        assert_eq!((max_observations(1), max_observations(FIRST_LIMIT), max_observations(1000)), (1, 1, 2));
    }

    #[test]
    fn second_looks_are_few_unless_the_trouble_is_real() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let looks = RecheckLimiter::new();
        let look = |serves| runtime.block_on(looks.run(async || (serves, ())));
        (0..100).for_each(|_| _ = look(false));
        assert_eq!(looks.permits.available_permits(), MAX_WIDTH / 2);
        look(true);
        assert_eq!((looks.permits.available_permits(), looks.width.get()), (MIN_LIMIT, MIN_LIMIT));
    }

    #[test]
    fn those_that_wait_leave_room_for_others() {
        let starts = |active: usize, waiting: usize| -> BTreeMap<usize, Deadline> {
            let until = |at| Deadline::after(if at < active { WAITING_AFTER } else { Duration::ZERO });
            (0..active + waiting).map(|at| (at, until(at))).collect()
        };
        let can_start = |running: &_, is_busy| can_start(running, is_busy, MAX_WIDTH);
        assert!(can_start(&starts(0, 0), true), "one always runs");
        assert!(can_start(&starts(WIDTH - 1, 20), false) && !can_start(&starts(WIDTH, 0), false));
        assert!(!can_start(&starts(1, 0), true) && !can_start(&starts(0, MAX_WIDTH), false));
    }

    #[test]
    fn fewer_run_while_answers_are_slow() {
        let mut limit = FleetLimit::new();
        (0..100).for_each(|_| limit.adjust_limit(Some(100.0)));
        assert_eq!(limit.limit, MAX_WIDTH);
        (0..100).for_each(|_| limit.adjust_limit(Some(1000.0)));
        assert_eq!(limit.limit, MIN_LIMIT);
        (0..100).for_each(|_| limit.adjust_limit(None));
        assert_eq!(limit.limit, MAX_WIDTH, "silence is no load");
    }
}
