//! Segments that wait for the repository. They outlast the lock and the connection to the cluster: after a loss of all disks they are
//! the only copy of their changes.

use super::{Complaint, Follower, RETRY_PAUSE, STALL_TIME, TICK, run_blocking};
use crate::diagnostic;
use crate::failure::Failure;
use crate::repository::history::Window;
use crate::repository::segment::{SegmentHeader, build_segment, name_segment};
use crate::repository::{Repository, StoreError, StoreErrorKind};
use crate::transport::Deadline;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

/// Then the changes wait in the cluster, until it compacts them.
const QUEUE_BYTES: usize = 32 << 20;

/// An upload that takes longer is reported.
const SLOW_UPLOAD: Duration = Duration::from_secs(10);

/// A shipper that catches up writes more often than this.
const OTHER_WRITER_TIME: Duration = Duration::from_secs(15);

#[derive(Clone)]
pub(in crate::repository) struct QueuedSegment {
    pub(in crate::repository) history: String,
    pub(in crate::repository) number: u64,
    pub(in crate::repository) header: SegmentHeader,
    pub(in crate::repository) packed: Arc<Vec<u8>>,
}

#[derive(Default)]
pub(super) struct Outbox {
    queue: RefCell<VecDeque<QueuedSegment>>,
    /// Runs out when no segment has left a queue that is not empty for too long.
    stalls_at: Cell<Option<Deadline>>,
    /// The history of the last segment that this process has made.
    pub(super) last_history: RefCell<Option<String>>,
    pub(super) has_lock: Cell<bool>,
    /// Another shipper has written a segment of the queue first. Nothing more is collected until the queue is empty.
    pub(super) is_overtaken: Cell<bool>,
    pub(super) is_collecting: Cell<bool>,
    /// While a member is connected: the history that it continues, and the position up to which it has compacted.
    pub(super) source: RefCell<Option<(String, i64)>>,
}

impl Outbox {
    pub(super) fn push(&self, segment: QueuedSegment) {
        self.stalls_at.set(self.stalls_at.get().or(Some(Deadline::after(STALL_TIME))));
        self.last_history.replace(Some(segment.history.clone()));
        self.queue.borrow_mut().push_back(segment);
    }

    fn note_progress(&self) {
        self.stalls_at.set((!self.is_empty()).then(|| Deadline::after(STALL_TIME)));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.queue.borrow().is_empty()
    }

    pub(super) fn is_full(&self) -> bool {
        self.queue.borrow().iter().map(|segment| segment.packed.len()).sum::<usize>() > QUEUE_BYTES
    }

    pub(super) async fn wait_until_empty(&self) {
        while !self.is_empty() {
            diagnostic::pause(TICK).await;
        }
    }

    pub(super) fn find_stall(&self) -> Option<&'static str> {
        self.stalls_at.get()?.remaining().is_zero().then_some("the repository has taken no changes")
    }

    /// Whether the next shipper can get all of it from the cluster.
    fn is_replaceable(&self) -> bool {
        let source = self.source.borrow();
        self.queue.borrow().iter().all(|segment| {
            let has_it = |(history, compacted): &(String, i64)| {
                *history == segment.history && *compacted <= segment.header.after
            };
            segment.packed.is_empty() || source.as_ref().is_some_and(has_it)
        })
    }
}

/// Puts the segments of a history after what another shipper has written to it, which ends with the segment `number`. Changes that the
/// history has are dropped. The other shipper's clock has timed some of the same changes, so the rest counts as late.
pub(in crate::repository) fn append_to_history(
    queue: &mut VecDeque<QueuedSegment>,
    history: &str,
    (mut number, mut last): (u64, SegmentHeader),
) {
    queue.retain_mut(|segment| {
        if segment.history != history {
            return true;
        }
        if segment.header.last <= last.last {
            return false;
        }
        number += 1;
        let stretch = last.continue_stretch(number, true);
        let header = &mut segment.header;
        (header.after, header.until) = (header.after.max(last.last), header.until.max(last.until));
        (segment.number, header.stretch) = (number, Some(stretch));
        last = header.clone();
        true
    });
}

impl Repository {
    /// Some stores replace an object although they are asked not to. `looks_first` is for a writer that may not be the only one.
    fn upload_segment(&self, segment: &QueuedSegment, looks_first: bool) -> Result<(), StoreError> {
        let name = name_segment(&segment.history, segment.number);
        let bytes = build_segment(&segment.header, &segment.packed)
            .map_err(|error| StoreError { kind: StoreErrorKind::Final, failure: error.into() })?;
        match looks_first.then(|| self.read_object(&name, bytes.len() as u64 + 1)) {
            Some(Ok(stored)) if stored == bytes => Ok(()),
            Some(Ok(_)) => Err(StoreError {
                kind: StoreErrorKind::Exists,
                failure: Failure::failed(format!("{name} exists")),
            }),
            Some(Err(error)) if error.kind == StoreErrorKind::Other => Err(error),
            _ => self.create_object(&name, &bytes),
        }
    }
}

impl Follower {
    /// In order, so that no segment is missing before another. It ends only if the store refuses for good, and nothing is lost by that.
    pub(super) async fn upload_segments(&self, outbox: &Outbox) -> Failure {
        let mut complaint = Complaint::default();
        loop {
            let Some(segment) = outbox.queue.borrow().front().cloned() else {
                diagnostic::pause(TICK).await;
                continue;
            };
            let (repository, history, looks_first) =
                (self.repository.clone(), segment.history.clone(), !outbox.has_lock.get());
            let mut upload =
                std::pin::pin!(run_blocking(move || repository.upload_segment(&segment, looks_first)));
            let uploaded = match Deadline::after(SLOW_UPLOAD).run(&mut upload).await {
                Some(uploaded) => uploaded,
                None => {
                    let (place, seconds) = (self.repository.place(), SLOW_UPLOAD.as_secs());
                    if !complaint.is_raised() {
                        complaint.raise(
                            self,
                            format!("changes are not shipped: {place} has not taken them for {seconds} s"),
                        );
                    }
                    upload.await
                }
            };
            match uploaded {
                Err(failure) => return failure,
                Ok(Ok(())) => {
                    outbox.queue.borrow_mut().pop_front();
                    outbox.note_progress();
                    complaint.end(self, "the repository takes changes again");
                }
                Ok(Err(error)) if error.kind == StoreErrorKind::Exists => {
                    self.yield_history(&history, outbox).await
                }
                Ok(Err(error)) if error.kind != StoreErrorKind::Other && outbox.is_replaceable() => {
                    return error.into();
                }
                Ok(Err(error)) => {
                    complaint.raise(self, format!("changes are not shipped: {}", error.failure));
                    diagnostic::pause(RETRY_PAUSE).await;
                }
            }
        }
    }

    /// Waits until the other shipper has shipped the changes of the queue, or has stopped short of them.
    async fn yield_history(&self, history: &str, outbox: &Outbox) {
        (self.notify)("another shipper has written to the repository");
        outbox.is_overtaken.set(true);
        while outbox.is_collecting.get() {
            diagnostic::pause(TICK).await;
        }
        let own = outbox
            .queue
            .borrow()
            .iter()
            .filter(|segment| segment.history == history)
            .map(|own| own.header.last)
            .max();
        let (mut seen, mut patience) = (None, Deadline::after(OTHER_WRITER_TIME));
        let mut complaint = Complaint::default();
        let end = loop {
            let (repository, name) = (self.repository.clone(), history.to_owned());
            let read = run_blocking(move || {
                let history = repository.open_history(&name, Window::END)?;
                let number = history.list_numbers().last().map(|numbers| *numbers.end());
                let header = history.index.headers.values().next_back().cloned();
                Ok::<_, Failure>(number.zip(header))
            });
            match read.await.flatten() {
                Err(failure) => complaint.raise(self, format!("changes are not shipped: {}", failure)),
                Ok(None) => break None,
                Ok(Some(end)) if Some(end.1.last) >= own => break Some(end),
                Ok(Some(end)) if seen.replace(end.1.last) != Some(end.1.last) => {
                    patience = Deadline::after(OTHER_WRITER_TIME)
                }
                Ok(end) if patience.remaining().is_zero() => break end,
                Ok(Some(_)) => {}
            }
            diagnostic::pause(RETRY_PAUSE).await;
        };
        let mut queue = outbox.queue.borrow_mut();
        match end {
            Some(end) => append_to_history(&mut queue, history, end),
            // What is in the way cannot be read.
            None => queue
                .iter_mut()
                .filter(|segment| segment.history == history)
                .for_each(|segment| segment.number += 1),
        }
        drop(queue);
        outbox.note_progress();
    }
}
