//! What Consul and Vault have from the same libraries: metrics, Raft's terms, and the notation of Go.

pub(crate) mod last_run;
pub(crate) mod metrics;

use crate::facts::{Trouble, TroubleKind};
use serde::{Deserialize, Deserializer};

/// `path` and `system` are for the error message.
pub(crate) fn parse_answer<'a, T: Deserialize<'a>>(
    body: &'a [u8],
    path: &str,
    system: &str,
) -> Result<T, Trouble> {
    serde_json::from_slice(body).map_err(|error| {
        let start = String::from_utf8_lossy(&body[..body.len().min(40)]).into_owned();
        let html = start.trim_start().starts_with('<');
        let kind = if html { TroubleKind::WrongService } else { TroubleKind::Garbage };
        let what = if html {
            "a web page, not JSON: there is a proxy in between".to_owned()
        } else {
            format!("{error}")
        };
        Trouble::new(kind, format!("{path} is not {system}'s answer: {what}"))
    })
}

/// A duration as Go prints it, such as `1m0.5s`, `17.081265ms`, `0s`, `0`; `None` for `never`.
pub(crate) fn parse_duration_ms(text: &str) -> Option<f64> {
    if text == "0" {
        return Some(0.0);
    }
    let mut total = 0.0;
    let mut rest = text;
    while !rest.is_empty() {
        let digits = rest.find(|c: char| !c.is_ascii_digit() && c != '.')?;
        let number: f64 = rest[..digits].parse().ok()?;
        rest = &rest[digits..];
        let unit = rest.find(|c: char| c.is_ascii_digit() || c == '.').unwrap_or(rest.len());
        total += number
            * match &rest[..unit] {
                "h" => 3_600_000.0,
                "m" => 60_000.0,
                "s" => 1000.0,
                "ms" => 1.0,
                "µs" | "us" => 0.001,
                "ns" => 0.000_001,
                _ => return None,
            };
        rest = &rest[unit..];
    }
    (!text.is_empty()).then_some(total)
}

/// A number that may be `null` or text: what is not a number is not one.
fn number<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<f64>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Loose {
        Number(f64),
        Other(serde::de::IgnoredAny),
    }
    Ok(match Loose::deserialize(deserializer)? {
        Loose::Number(number) => Some(number).filter(|n| n.is_finite()),
        Loose::Other(_) => None,
    })
}
