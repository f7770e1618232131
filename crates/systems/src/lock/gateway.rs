//! HTTP answers that say nothing about a lock: those of a gateway in front of the servers, and of a server that limits requests.

use super::repeat::REPEAT_PAUSE;
use crate::facts::{Reason, ReasonKind, Trouble, TroubleKind};
use crate::transport::http::HttpResponse;
use std::cell::Cell;
use std::time::Duration;

/// Longest part of an answer that is shown.
const MAX_SHOWN_CHARS: usize = 200;

/// `system`: whose answer was expected.
pub(crate) fn describe_gateway_answer(answer: &HttpResponse, system: &str) -> Trouble {
    let text = shorten(&String::from_utf8_lossy(&answer.body));
    let detail =
        format!("a gateway or proxy answers instead of {system}, with HTTP status {}{text}", answer.status);
    Trouble::new(TroubleKind::WrongService, Reason::new(ReasonKind::GatewayAnswered, detail))
}

/// Describes a response with HTTP status 429.
pub(crate) fn describe_rate_limit(message: &str) -> Trouble {
    let detail =
        format!("the server or its gateway limits requests, with HTTP status 429{}", shorten(message));
    Trouble::new(TroubleKind::ServerError, detail)
}

/// The start of the text, after a colon. The result is empty for a web page.
fn shorten(text: &str) -> String {
    let start: String = text.trim().chars().take(MAX_SHOWN_CHARS).collect();
    if start.is_empty() || start.starts_with('<') {
        return String::new();
    }
    format!(": {}", start.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// The pause that the last answer to a request has asked for.
#[derive(Default)]
pub(crate) struct RetryAfter(Cell<Duration>);

impl RetryAfter {
    pub(crate) fn note(&self, answer: &HttpResponse) {
        let seconds = answer.header("retry-after").and_then(|seconds| seconds.trim().parse().ok());
        self.0.set(Duration::from_secs(seconds.unwrap_or(0)));
    }

    /// `None` if the trouble is in the settings or the network: its cause is reported at once.
    pub(crate) fn pause_after(&self, trouble: &Trouble) -> Option<Duration> {
        let may_pass =
            trouble.kind == TroubleKind::ServerError || trouble.detail.is(ReasonKind::GatewayAnswered);
        may_pass.then(|| self.0.take().max(REPEAT_PAUSE))
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn answer(status: u16, headers: &[(&'static str, &str)], body: &str) -> HttpResponse {
        let mut answer = HttpResponse { status, headers: Default::default(), body: body.into() };
        for (name, value) in headers {
            answer.headers.insert(*name, value.parse().expect("a header"));
        }
        answer
    }

    #[test]
    fn the_pause_is_that_of_the_last_answer() {
        let retry = RetryAfter::default();
        retry.note(&answer(429, &[("retry-after", "3")], ""));
        assert_eq!(retry.pause_after(&describe_rate_limit("")), Some(Duration::from_secs(3)));
        let page = answer(502, &[], "<html>");
        retry.note(&page);
        assert_eq!(retry.pause_after(&describe_gateway_answer(&page, "Consul")), Some(REPEAT_PAUSE));
        assert_eq!(retry.pause_after(&Trouble::new(TroubleKind::WrongCa, "")), None);
    }
}
