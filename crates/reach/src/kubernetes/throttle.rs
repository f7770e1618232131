//! Requests that the API server has turned away because it is busy. It has not acted on them, so writes are repeated too.

use crate::deadline::Deadline;
use crate::diagnostic;
use crate::transport::http::HttpResponse;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Status;
use std::time::Duration;

const TOO_MANY_REQUESTS: u16 = 429;
const UNAVAILABLE: u16 = 503;

/// Without `Retry-After`, the pause doubles from the first to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(3);

/// With less time left, the refusal is a better answer than a timeout.
const TIME_FOR_ATTEMPT: Duration = Duration::from_millis(300);

/// The least pause that an answer asks for. `None` if it is final.
pub(super) fn read_wanted_pause(answer: &HttpResponse, is_read: bool) -> Option<Duration> {
    let wanted =
        answer.header("retry-after").and_then(|text| text.trim().parse().ok()).map(Duration::from_secs);
    match answer.status {
        TOO_MANY_REQUESTS if !is_from_budget(&answer.body) => Some(wanted.unwrap_or_default()),
        // A gateway may have passed a write on.
        UNAVAILABLE if is_read => wanted,
        _ => None,
    }
}

/// The pause that the refusal of a WebSocket asks for. It comes from the Status, because kube does not keep the headers.
pub(super) fn read_pause_of_error(error: &kube::Error) -> Option<Duration> {
    let kube::Error::Api(status) = error else { return None };
    let seconds = status.details.as_ref().map_or(0, |details| details.retry_after_seconds);
    (status.code == TOO_MANY_REQUESTS).then(|| Duration::from_secs(seconds.into()))
}

/// An eviction that a disruption budget refuses has the same status. Its caller looks at the cluster before it tries again.
fn is_from_budget(body: &[u8]) -> bool {
    let Ok(status) = serde_json::from_slice::<Status>(body) else { return false };
    let causes = status.details.and_then(|details| details.causes).unwrap_or_default();
    causes.iter().any(|cause| cause.reason.as_deref() == Some("DisruptionBudget"))
}

/// The pauses between the attempts of one request.
pub(super) struct Backoff {
    next: Duration,
    deadline: Deadline,
}

impl Backoff {
    pub(super) fn new(deadline: Deadline) -> Backoff {
        Backoff { next: FIRST_PAUSE, deadline }
    }

    /// Returns whether to send the request again.
    pub(super) async fn wait(&mut self, wanted: Option<Duration>) -> bool {
        let Some(wanted) = wanted else { return false };
        // Requests that were refused together would otherwise return together. Without a random byte, they still get their pause.
        let mut random = [0];
        let _ = aws_lc_rs::rand::fill(&mut random);
        let pause = wanted.max(self.next).saturating_add(self.next * u32::from(random[0]) / 128);
        if pause.saturating_add(TIME_FOR_ATTEMPT) > self.deadline.remaining() {
            return false;
        }
        self.next = (self.next * 2).min(LONGEST_PAUSE);
        diagnostic::pause(pause).await;
        true
    }
}
