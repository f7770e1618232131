//! Writers: clients that write until they are stopped, through faults and recovery, and record the result of each write.

use super::oracle::{ClientWrite, WriteOperation, WriteOutcome};
use super::report::WriteTraffic;
use super::system::KeyValueClient;
use super::timeline::DrillClock;
use crate::transport::Deadline;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;
use tokio::task::JoinHandle;

/// Prefix of the keys that a drill writes.
pub(super) const PREFIX: &str = "quorate.drill/";

const WRITE_TIMEOUT: Duration = Duration::from_secs(2);

/// Enough load to lose something, but not so much that the servers compete for the disk.
const WRITE_INTERVAL: Duration = Duration::from_millis(15);

const RETRY_DELAY: Duration = Duration::from_millis(100);

/// Number of keys that a writer uses at a time.
const KEYS_PER_WRITER: u64 = 6;

/// One of this many writes deletes its key.
const DELETE_EVERY: u64 = 7;

/// Length of a time slot of [`WriteTraffic`].
const SLOT_MS: u64 = 250;

#[derive(Default)]
struct WriterControl {
    stop: Cell<bool>,
    pause: Cell<bool>,
    /// Number of writers that wait for an answer.
    busy: Cell<usize>,
}

/// Running writers. They are local tasks, so they need a [`tokio::task::LocalSet`].
pub(super) struct WriteLoad {
    clock: DrillClock,
    log: Rc<RefCell<Vec<ClientWrite>>>,
    control: Rc<WriterControl>,
    tasks: Vec<JoinHandle<()>>,
}

impl WriteLoad {
    /// Starts one writer for each client.
    pub(super) fn start(clients: Vec<Box<dyn KeyValueClient>>, clock: DrillClock) -> WriteLoad {
        let log = Rc::new(RefCell::new(Vec::new()));
        let control = Rc::new(WriterControl::default());
        let tasks = clients.into_iter().enumerate().map(|(number, client)| {
            let keys = (0..KEYS_PER_WRITER).collect();
            let writer = Writer { number, client, keys, next_key: KEYS_PER_WRITER, count: 0, clock };
            tokio::task::spawn_local(writer.run(Rc::clone(&log), Rc::clone(&control)))
        });
        let tasks = tasks.collect();
        WriteLoad { clock, log, control, tasks }
    }

    pub(super) fn acknowledged_count(&self) -> usize {
        self.log.borrow().iter().filter(|write| write.is_acknowledged()).count()
    }

    /// The time of the first acknowledgement of a write that was sent after `ms`.
    pub(super) fn first_acknowledged_after(&self, ms: u64) -> Option<u64> {
        let log = self.log.borrow();
        let after = log.iter().filter(|write| write.is_acknowledged() && write.began_ms > ms);
        after.map(|write| write.ended_ms).min()
    }

    /// The highest position of a write that was acknowledged before `ms`, and the lowest of one that was sent after it.
    pub(super) fn positions_around(&self, ms: u64) -> (Option<u64>, Option<u64>) {
        let log = self.log.borrow();
        let position = |write: &ClientWrite| match write.outcome {
            WriteOutcome::Acknowledged { position } => Some(position),
            WriteOutcome::NeverSent | WriteOutcome::InDoubt { .. } => None,
        };
        let before = log.iter().filter(|write| write.ended_ms < ms).filter_map(position).max();
        (before, log.iter().filter(|write| write.began_ms > ms).filter_map(position).min())
    }

    /// Waits until a write that is sent from now on is acknowledged. Returns the time of the acknowledgement.
    pub(super) async fn wait_for_acknowledged(&self, deadline: Deadline) -> Option<u64> {
        let from = self.clock.elapsed_ms();
        while !deadline.remaining().is_zero() {
            if let Some(at) = self.first_acknowledged_after(from) {
                return Some(at);
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        None
    }

    /// Waits until this many writes are acknowledged. Returns whether they are.
    pub(super) async fn wait_for_count(&self, acknowledged: usize, deadline: Deadline) -> bool {
        while self.acknowledged_count() < acknowledged {
            if deadline.remaining().is_zero() {
                return false;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        true
    }

    /// Pauses all writers, each after its current write.
    pub(super) async fn pause(&self) {
        self.control.pause.set(true);
        while self.control.busy.get() > 0 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    pub(super) fn resume(&self) {
        self.control.pause.set(false);
    }

    /// Stops all writers, each after its current write. Returns all writes.
    pub(super) async fn stop(self) -> Vec<ClientWrite> {
        self.control.stop.set(true);
        for task in self.tasks {
            // If a writer panicked, its writes are still in the log.
            let _ = task.await;
        }
        self.log.take()
    }
}

pub(super) fn count_traffic(writes: &[ClientWrite]) -> WriteTraffic {
    let slots = writes.iter().map(|write| write.ended_ms / SLOT_MS + 1).max().unwrap_or(0) as usize;
    let mut traffic = WriteTraffic { slot_ms: SLOT_MS, acknowledged: vec![0; slots], failed: vec![0; slots] };
    for write in writes {
        let slot = (write.ended_ms / SLOT_MS) as usize;
        let counts = if write.is_acknowledged() { &mut traffic.acknowledged } else { &mut traffic.failed };
        counts[slot] += 1;
    }
    traffic
}

struct Writer {
    number: usize,
    client: Box<dyn KeyValueClient>,
    /// Numbers of the keys in use.
    keys: Vec<u64>,
    next_key: u64,
    count: u64,
    clock: DrillClock,
}

impl Writer {
    async fn run(mut self, log: Rc<RefCell<Vec<ClientWrite>>>, control: Rc<WriterControl>) {
        while !control.stop.get() {
            if control.pause.get() {
                tokio::time::sleep(WRITE_INTERVAL).await;
                continue;
            }
            control.busy.set(control.busy.get() + 1);
            let write = self.write_next().await;
            control.busy.set(control.busy.get() - 1);
            let pause = if write.is_acknowledged() { WRITE_INTERVAL } else { RETRY_DELAY };
            log.borrow_mut().push(write);
            tokio::time::sleep(pause).await;
        }
    }

    async fn write_next(&mut self) -> ClientWrite {
        self.count += 1;
        let slot = (self.count % KEYS_PER_WRITER) as usize;
        let key = format!("{PREFIX}{}/{}", self.number, self.keys[slot]);
        let change = if self.count.is_multiple_of(DELETE_EVERY) {
            WriteOperation::Delete
        } else {
            WriteOperation::Put(format!("{}-{}", self.number, self.count))
        };
        let deadline = Deadline::after(WRITE_TIMEOUT);
        let write = write_key(&mut *self.client, self.number, key, change, deadline, self.clock).await;
        if matches!(write.outcome, WriteOutcome::InDoubt { .. }) {
            // It may take effect later. Without further writes to this key, its value can still be explained.
            self.keys[slot] = self.next_key;
            self.next_key += 1;
        }
        write
    }
}

/// Makes one write and records its outcome.
pub(super) async fn write_key(
    client: &mut dyn KeyValueClient,
    writer: usize,
    key: String,
    change: WriteOperation,
    deadline: Deadline,
    clock: DrillClock,
) -> ClientWrite {
    let began_ms = clock.elapsed_ms();
    let outcome = client.write(&key, &change, deadline).await.into();
    ClientWrite { writer, key, change, began_ms, ended_ms: clock.elapsed_ms(), outcome }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drill::oracle;
    use crate::facts::{Trouble, TroubleKind};
    use async_trait::async_trait;
    use std::collections::BTreeMap;

    /// A store that makes every write, but answers every third one with an error.
    struct LossyStore {
        kept: Rc<RefCell<BTreeMap<String, String>>>,
        position: u64,
    }

    #[async_trait(?Send)]
    impl KeyValueClient for LossyStore {
        async fn write(
            &mut self,
            key: &str,
            operation: &WriteOperation,
            _: Deadline,
        ) -> Result<u64, Trouble> {
            match operation {
                WriteOperation::Put(value) => self.kept.borrow_mut().insert(key.to_owned(), value.clone()),
                WriteOperation::Delete => self.kept.borrow_mut().remove(key),
            };
            self.position += 1;
            match self.position % 3 {
                0 => Err(Trouble::new(TroubleKind::NoAnswer, "lost")),
                _ => Ok(self.position),
            }
        }

        async fn read_prefix(&mut self, _: &str, _: Deadline) -> Result<BTreeMap<String, String>, Trouble> {
            Ok(self.kept.borrow().clone())
        }

        async fn read_own_copy(
            &mut self,
            prefix: &str,
            deadline: Deadline,
        ) -> Result<BTreeMap<String, String>, Trouble> {
            self.read_prefix(prefix, deadline).await
        }
    }

    #[test]
    fn what_writers_remember_agrees_with_what_a_store_did_and_a_hole_is_seen() {
        let kept = Rc::new(RefCell::new(BTreeMap::new()));
        let store = LossyStore { kept: Rc::clone(&kept), position: 0 };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let writes = tokio::task::LocalSet::new().block_on(&runtime, async {
            let load = WriteLoad::start(vec![Box::new(store)], DrillClock::start());
            assert!(load.wait_for_count(20, Deadline::after(Duration::from_secs(30))).await);
            let middle = load.log.borrow()[10].ended_ms;
            let (before, after) = load.positions_around(middle);
            assert!(before.is_some() && before < after, "{before:?} {after:?}");
            load.stop().await
        });
        let comparison = oracle::compare_writes(&writes, &kept.borrow());
        assert!(comparison.is_consistent() && comparison.in_doubt > 5, "{comparison:?}");
        let traffic = count_traffic(&writes);
        assert_eq!(traffic.acknowledged.iter().sum::<u32>() as u64, comparison.acknowledged);
        let settled = |key: &str, value: &str| {
            let is = |w: &ClientWrite| {
                w.is_acknowledged() && w.key == key && w.change == WriteOperation::Put(value.to_owned())
            };
            writes.iter().any(is)
        };
        let hole = kept.borrow().iter().find(|(key, value)| settled(key, value)).map(|(key, _)| key.clone());
        kept.borrow_mut().remove(&hole.expect("some write"));
        assert!(!oracle::compare_writes(&writes, &kept.borrow()).is_consistent(), "a missing key is a loss");
    }
}
