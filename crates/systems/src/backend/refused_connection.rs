//! Servers limit the connections of each client address and close those beyond the limit at once. Our own count, too, and one that we
//! have closed until the server notices: so a refused connection is tried again before it is reported.

use crate::diagnostic;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use std::time::Duration;

/// Pauses before the next attempts: on a busy machine, a server notices late that a connection was closed.
const RETRY_PAUSES: [Duration; 4] = [
    Duration::from_millis(50),
    Duration::from_millis(100),
    Duration::from_millis(200),
    Duration::from_millis(400),
];

/// Whether the server may have refused the connection because of its limit.
pub(crate) fn is_closed_without_answer(trouble: &Trouble) -> bool {
    matches!(trouble.kind, TroubleKind::EmptyReply | TroubleKind::ConnectionReset)
}

pub(crate) async fn retry_if_refused<T, F: Future<Output = Result<T, Trouble>>>(
    deadline: Deadline,
    is_refused: impl Fn(&Result<T, Trouble>) -> bool,
    attempt: impl Fn() -> F,
) -> Result<T, Trouble> {
    for pause in RETRY_PAUSES {
        let outcome = attempt().await;
        if !is_refused(&outcome) || deadline.remaining() <= pause {
            return outcome;
        }
        diagnostic::pause(pause).await;
    }
    attempt().await
}
