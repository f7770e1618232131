//! The events of the diagnostic log: each request, command and wait, with its duration.
//!
//! The log has no secrets because it gets none: no header, body, query, argument, output or error text is passed to it.

mod waits;

pub use waits::{Wait, describe_open_waits, record_waits};

use crate::deadline::Deadline;
use std::fmt::Display;
use std::panic::Location;
use std::time::Duration;

/// Events of libraries have other targets. They must stay out of the log: some print whole requests.
pub const TARGET: &str = "quorate";

pub fn is_enabled() -> bool {
    tracing::enabled!(target: TARGET, tracing::Level::DEBUG)
}

/// Is logged when it is dropped, so also when a deadline ends the work.
#[must_use]
pub struct Activity {
    entry: Option<Box<Entry>>,
    _wait: Wait,
}

struct Entry {
    what: String,
    began: Deadline,
    outcome: Option<String>,
}

impl Activity {
    /// `describe` is called only if the log is on, or if waits are recorded.
    pub fn begin(describe: impl Fn() -> String) -> Activity {
        Activity::begin_with_wait(Wait::begin_call(&describe), describe)
    }

    /// Begins the activity for a step of a run. A line about a wait always names such a step.
    pub fn begin_step(describe: impl Fn() -> String) -> Activity {
        Activity::begin_with_wait(Wait::begin_step(&describe), describe)
    }

    fn begin_with_wait(wait: Wait, describe: impl FnOnce() -> String) -> Activity {
        let entry = is_enabled().then(|| {
            // Names and addresses can come from a server.
            let what = describe().escape_debug().to_string();
            tracing::trace!(target: TARGET, "{what}: begins");
            Box::new(Entry { what, began: Deadline::after(Duration::ZERO), outcome: None })
        });
        Activity { entry, _wait: wait }
    }

    /// The description omits the login and the query of the URL.
    pub fn begin_request(request: &reqwest::Request) -> Activity {
        // A path can contain a key or a session, which only the user who turns on the log has asked to see.
        let wait =
            Wait::begin_call(|| format!("request to {}", request.url().origin().ascii_serialization()));
        Activity::begin_with_wait(wait, || describe_request(request))
    }

    /// `outcome`: a status or a code, never the text of an error.
    pub fn end(mut self, outcome: impl Display) {
        if let Some(entry) = &mut self.entry {
            entry.outcome = Some(outcome.to_string());
        }
    }

    /// Ends with `ok` or `failed`, and passes the result on.
    pub fn end_with<T, E>(self, result: Result<T, E>) -> Result<T, E> {
        self.end(if result.is_ok() { "ok" } else { "failed" });
        result
    }
}

impl Drop for Activity {
    fn drop(&mut self) {
        if let Some(entry) = &self.entry {
            let outcome = entry.outcome.as_deref().unwrap_or("no result");
            tracing::debug!(target: TARGET, "{}: {outcome} ({:.1} ms)", entry.what, entry.began.elapsed_ms());
        }
    }
}

fn describe_request(request: &reqwest::Request) -> String {
    format!(
        "request {} {}{}",
        request.method(),
        request.url().origin().ascii_serialization(),
        request.url().path()
    )
}

/// Sleeps. The log names the wait by its place in the source.
#[track_caller]
pub fn pause(duration: Duration) -> impl Future<Output = ()> {
    let place = Location::caller();
    async move {
        let activity = Activity::begin_with_wait(Wait::none(), || {
            format!("wait at {}:{}", place.file().rsplit("src/").next().unwrap_or_default(), place.line())
        });
        tokio::time::sleep(duration).await;
        activity.end("over");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_described_without_its_login_and_query() {
        let url = "https://user:secret@store:9000/bucket/key?sig=secret#secret".parse().expect("a URL");
        assert_eq!(
            describe_request(&reqwest::Request::new(reqwest::Method::PUT, url)),
            "request PUT https://store:9000/bucket/key"
        );
    }
}
