//! Servers limit the connections of each client address and close those beyond the limit at once. Our own count, too, and one that we
//! have closed until the server notices: so a refused connection is tried again before it is reported.

use crate::diagnostic;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use backon::{ExponentialBuilder, Retryable};
use std::time::Duration;

/// 50, 100, 200 and 400 ms: on a busy machine, a server notices late that a connection was closed.
const RETRY_PAUSES: ExponentialBuilder =
    ExponentialBuilder::new().with_min_delay(Duration::from_millis(50)).with_max_times(4);

/// Whether the server may have refused the connection because of its limit.
pub(crate) fn is_closed_without_answer(trouble: &Trouble) -> bool {
    matches!(trouble.kind, TroubleKind::EmptyReply | TroubleKind::ConnectionReset)
}

pub(crate) async fn retry_if_refused<T, F: Future<Output = Result<T, Trouble>>>(
    deadline: Deadline,
    is_refused: impl Fn(&Trouble) -> bool,
    attempt: impl Fn() -> F,
) -> Result<T, Trouble> {
    attempt
        .retry(RETRY_PAUSES)
        .sleep(async |pause| diagnostic::pause(pause).await)
        .when(is_refused)
        .adjust(|_, pause| pause.filter(|pause| *pause < deadline.remaining()))
        .await
}
