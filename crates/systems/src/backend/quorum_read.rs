//! How long a read that needs a quorum is awaited, and when it is repeated.

use super::ObserveOptions;
use crate::diagnostic;
use crate::facts::{Facts, Observed, QuorumRead, Reason, ReasonKind, Trouble};
use crate::transport::Deadline;
use backon::{ConstantBuilder, Retryable};
use futures_util::future::join_all;
use std::time::Duration;

/// How soon a refused quorum read is tried again.
const RETRY_AFTER: Duration = Duration::from_millis(50);

/// How much longer a quorum read may take once it is clear that too few voters answer.
const NO_QUORUM_GRACE: Duration = Duration::from_millis(250);

/// Two thirds of the default limit of `linearizable-read`.
const REPEAT_ABOVE_MS: f64 = 100.0;

/// The first of them may have to open a connection.
const MOST_REPEATS: usize = 3;

/// Beyond the deadline, which a port that drops packets may have used up.
const LEAST_TIME_TO_REPEAT: Duration = Duration::from_millis(600);

/// The first read of a member competes with all other requests of a check, and with their handshakes. So a slow one is repeated
/// when they have ended, and the fastest counts. `read` asks an endpoint, and returns the milliseconds if it was served.
pub(crate) async fn repeat_slow_reads(
    mut facts: Facts,
    options: &ObserveOptions,
    read: impl AsyncFn(&str, Deadline) -> Option<f64>,
) -> Facts {
    if !options.for_checks {
        return facts;
    }
    let left = options.timeout.saturating_sub(Duration::from_secs_f64(facts.duration_ms / 1000.0));
    let deadline = Deadline::after(left.max(LEAST_TIME_TO_REPEAT));
    let repeats = facts.common.members.iter_mut().map(async |member| {
        let (Some(endpoint), Observed::Known(QuorumRead::Served { ms })) =
            (&member.endpoint, &mut member.quorum_read)
        else {
            return;
        };
        for _ in 0..MOST_REPEATS {
            if *ms <= REPEAT_ABOVE_MS {
                break;
            }
            let Some(again) = read(endpoint, deadline).await else { break };
            *ms = ms.min(again);
        }
    });
    join_all(repeats).await;
    facts.duration_ms += deadline.elapsed_ms();
    facts
}

/// The milliseconds of a read that succeeds.
pub(crate) async fn time_read<T, E>(read: impl Future<Output = Result<T, E>>) -> Option<f64> {
    let began = Deadline::after(Duration::ZERO);
    read.await.ok().map(|_| began.elapsed_ms())
}

pub(crate) struct FailedRead {
    pub(crate) trouble: Trouble,
    /// The duration of the last attempt alone.
    pub(crate) took_ms: f64,
    /// The server's words for the attempt before it.
    pub(crate) earlier_refusal: Option<Reason>,
}

/// Reads until a quorum answers, and returns the milliseconds of that attempt. A server may serve a read soon after it refused one
/// during an election: `is_temporary` recognises such a refusal.
pub(crate) async fn retry_refused_read<T, F: Future<Output = Result<T, Trouble>>>(
    deadline: Deadline,
    is_temporary: impl Fn(&FailedRead) -> bool,
    read: impl Fn() -> F,
) -> Result<f64, FailedRead> {
    let attempt = || async {
        let began = Deadline::after(Duration::ZERO);
        match read().await {
            Ok(_) => Ok(began.elapsed_ms()),
            Err(trouble) => Err(FailedRead { trouble, took_ms: began.elapsed_ms(), earlier_refusal: None }),
        }
    };
    let mut earlier_refusal = None;
    let result = attempt
        .retry(ConstantBuilder::new().with_delay(RETRY_AFTER).without_max_times())
        .sleep(async |pause| diagnostic::pause(pause).await)
        .when(|failed| is_temporary(failed) && deadline.remaining() > RETRY_AFTER)
        .notify(|failed, _| earlier_refusal = Some(failed.trouble.detail.clone()))
        .await;
    if result.as_ref().is_err_and(is_temporary) {
        // The report then says that the read was refused for the whole time.
        diagnostic::pause(deadline.remaining()).await;
    }
    result.map_err(|failed| FailedRead { earlier_refusal, ..failed })
}

/// For an error that does not speak of the quorum, such as that of a rate limit. It proves neither a quorum nor its loss.
pub(crate) fn record_other_refusal(words: &str) -> Observed<QuorumRead> {
    Observed::unknown(Reason::new(ReasonKind::RefusesRequests, Reason::about("it refuses requests", words)))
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
