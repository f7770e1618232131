//! Keeps a session alive while it waits for a lock or holds it.

use super::clock::BootTimer;
use super::deadline::Renewal;
use super::{LockError, LockSession};
use crate::diagnostic;
use crate::facts::Trouble;
use crate::transport::Deadline;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedSender;

/// Pause after a renewal that failed.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// A slow renewal begins this many times its duration before it is due. That leaves time to notice a frozen server during one
/// renewal, and to repeat it with another server.
const SLOW_RENEWAL_LEAD: u32 = 3;

/// What happens to a session.
#[derive(Debug)]
pub(super) enum SessionNews {
    Renewed(Renewal),
    /// The first renewal in a row that failed.
    NotRenewed(Trouble),
    Lost(String),
}

/// Returns only when the session is certainly gone. `longest_pause` can make renewals more frequent than the TTL requires.
pub(super) async fn renew_until_lost(
    session: &dyn LockSession,
    mut last: Renewal,
    longest_pause: Duration,
    news: &UnboundedSender<SessionNews>,
) -> String {
    let timer = match BootTimer::new() {
        Ok(timer) => timer,
        Err(error) => return format!("there is no timer for its renewal: {error}"),
    };
    let mut failing = false;
    loop {
        let due = last.renew_at().before(session.shortest_renewal() * SLOW_RENEWAL_LEAD);
        timer.wait_until(due.min(last.sent.after(longest_pause))).await;
        match session.renew(Deadline::after(last.attempt_time())).await {
            Ok(renewal) => {
                (last, failing) = (renewal, false);
                let _ = news.send(SessionNews::Renewed(renewal));
            }
            Err(LockError::Lost(why) | LockError::Refused(why)) => return why,
            Err(LockError::Trouble(trouble)) => {
                if !std::mem::replace(&mut failing, true) {
                    let _ = news.send(SessionNews::NotRenewed(trouble));
                }
                diagnostic::pause(RETRY_PAUSE).await;
            }
        }
    }
}

/// Renews the lock and watches it. Never returns; the last news is that the lock is lost.
pub(super) async fn keep_lock(
    session: &dyn LockSession,
    last: Renewal,
    longest_pause: Duration,
    news: UnboundedSender<SessionNews>,
) {
    let why = tokio::select! {
        why = renew_until_lost(session, last, longest_pause, &news) => why,
        why = session.watch_loss() => why,
    };
    let _ = news.send(SessionNews::Lost(why));
    std::future::pending().await
}
