//! `server_metadata.json` in a data directory. A server of 1.15 or later notes the time there every hour, and does not start
//! if that is longer ago than `server_rejoin_age_max`, even without raft data.

use jiff::{SignedDuration, Timestamp};
use serde::Deserialize;

pub const LAST_SEEN_FILE: &str = "server_metadata.json";
/// The default of `server_rejoin_age_max`.
const REJOIN_AGE_MAX: SignedDuration = SignedDuration::from_hours(7 * 24);

#[derive(Deserialize)]
struct ServerMetadata {
    last_seen_unix: i64,
}

pub fn parse_last_seen(text: &[u8]) -> Option<Timestamp> {
    Timestamp::from_second(serde_json::from_slice::<ServerMetadata>(text).ok()?.last_seen_unix).ok()
}

pub fn format_last_seen(now: Timestamp) -> String {
    format!(r#"{{"last_seen_unix":{}}}"#, now.as_second())
}

/// Why the server does not start with the default settings, as a sentence without its end.
pub fn explain_refused_start(last_seen: Timestamp, now: Timestamp) -> Option<String> {
    let age = now.duration_since(last_seen);
    (age > REJOIN_AGE_MAX).then(|| {
        format!(
            "{LAST_SEEN_FILE} says that the server last ran {} days ago. It does not start after more than \
             `server_rejoin_age_max` (7 days by default). If its cluster was not recovered or replaced since, rename that file",
            age.as_hours() / 24
        )
    })
}
