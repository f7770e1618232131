//! How long a read that needs a quorum is awaited.

use crate::diagnostic;
use crate::facts::{Observed, QuorumRead, Reason};
use crate::transport::Deadline;
use std::time::Duration;

/// How soon a refused quorum read is tried again.
pub(crate) const RETRY_AFTER: Duration = Duration::from_millis(50);

/// How much longer a quorum read may take once it is clear that too few voters answer.
const NO_QUORUM_GRACE: Duration = Duration::from_millis(250);

/// For an error that does not speak of the quorum, such as that of a rate limit. It proves neither a quorum nor its loss.
pub(crate) fn record_other_refusal(words: &str) -> Observed<QuorumRead> {
    Observed::unknown(format!("{}: {words}", Reason::RefusesRequests))
}

/// Awaits `read`, which started at `began`. `lacks_quorum` resolves to true when too few voters answer.
pub(crate) async fn await_quorum_read(
    read: impl Future<Output = Observed<QuorumRead>>,
    began: Deadline,
    lacks_quorum: impl Future<Output = bool>,
) -> Observed<QuorumRead> {
    let give_up = async {
        // While a majority answers without a leader, an election is under way: worth the whole deadline.
        if !lacks_quorum.await {
            std::future::pending::<()>().await;
        }
        diagnostic::pause(NO_QUORUM_GRACE).await;
    };
    tokio::select! {
        read = read => read,
        () = give_up => Observed::Known(QuorumRead::Failed {
            why: "no answer while too few voters can be reached".into(),
            after_ms: began.elapsed_ms(),
            refused: false,
        }),
    }
}
