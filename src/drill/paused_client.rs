//! A client that is paused as soon as it has a lock.

use crate::error::{ErrorChain, format_err};
use crate::lock::acquire::{WaitRules, acquire};
use crate::lock::{LockError, LockRequest, LockService, open_locks};
use crate::target::Target;
use std::future::pending;
use std::sync::mpsc;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::sync::oneshot;

/// Waits as long as it takes, and does not run a command.
pub(super) const WAIT: WaitRules = WaitRules { limit: None, for_cluster: true, grace: Duration::ZERO };

/// It has a thread of its own, which runs nothing until the client continues. So its session gets no heartbeat, as if its process was
/// stopped.
pub(super) struct PausedClient {
    pub(super) token: u64,
    pub(super) epoch: u64,
    go_on: mpsc::Sender<()>,
    released: oneshot::Receiver<Result<(), LockError>>,
}

type Acquired = Result<(u64, u64), ErrorChain>;

impl PausedClient {
    pub(super) async fn acquire(target: &Target, request: &LockRequest) -> Result<PausedClient, ErrorChain> {
        let target = target.clone();
        let request = request.clone();
        let (acquired, token) = oneshot::channel();
        let (go_on, order) = mpsc::channel();
        let (end, released) = oneshot::channel();
        std::thread::Builder::new().spawn(move || hold_lock(&target, &request, acquired, &order, end))?;
        let (token, epoch) = token.await??;
        Ok(PausedClient { token, epoch, go_on, released })
    }

    /// Continues, and gives the lock back. [`LockError::Lost`] if it was not its own any more.
    pub(super) async fn release(self) -> Result<Result<(), LockError>, ErrorChain> {
        self.go_on.send(())?;
        Ok(self.released.await?)
    }
}

fn hold_lock(
    target: &Target,
    request: &LockRequest,
    acquired: oneshot::Sender<Acquired>,
    order: &mpsc::Receiver<()>,
    released: oneshot::Sender<Result<(), LockError>>,
) {
    let (runtime, locks) = match open_runtime(target) {
        Ok(opened) => opened,
        Err(why) => return drop(acquired.send(Err(why))),
    };
    let held = match runtime.block_on(acquire(&*locks, request, WAIT, pending::<()>(), &|_| {})) {
        Ok(held) => held,
        Err(missed) => return drop(acquired.send(Err(format_err!("no lock: {missed:?}")))),
    };
    let _ = acquired.send(Ok((held.token, held.epoch)));
    // An error: the drill has ended.
    if order.recv().is_ok() {
        let _ = released.send(runtime.block_on(held.release()));
    }
}

fn open_runtime(target: &Target) -> Result<(Runtime, Box<dyn LockService>), ErrorChain> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime?;
    Ok((runtime, open_locks(target)?))
}
