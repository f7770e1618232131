//! Fsync latency over the last hour. The scale is logarithmic, as the buckets of the servers are.

use crate::render::text::escape;
use crate::report::fsync_history::{FsyncHistory, FsyncPoint, HISTORY_SECONDS};
use crate::value::format_millis;
use maud::{Html, html};
use std::collections::VecDeque;

/// The area of the lines, in units of the view box.
const LEFT: f64 = 52.0;
const RIGHT: f64 = 392.0;
const TOP: f64 = 8.0;
const BOTTOM: f64 = 92.0;

/// A line ends where a member was not seen for longer.
const MAX_GAP_SECONDS: i64 = 150;

/// The number of colours that page.css defines.
const COLOURS: usize = 5;

pub(super) fn draw_plot(history: &FsyncHistory, limit_ms: f64, now: i64) -> Html {
    let is_shown = |point: &&FsyncPoint| point.second >= now - HISTORY_SECONDS;
    let Some(slowest) = history.0.values().flatten().filter(is_shown).map(|point| point.ms).reduce(f64::max)
    else {
        return html! {};
    };
    // Powers of ten, from 0.1 ms on.
    let top = slowest.max(2.0 * limit_ms).log10().ceil().clamp(1.0, 5.0);
    let to_y = |ms: f64| BOTTOM - (BOTTOM - TOP) * ((ms.log10() + 1.0) / (top + 1.0)).clamp(0.0, 1.0);
    let to_x = |second: i64| RIGHT - (RIGHT - LEFT) * (now - second).max(0) as f64 / HISTORY_SECONDS as f64;
    let trace = |points: &VecDeque<FsyncPoint>, shift: f64| {
        let mut path = String::new();
        let mut previous = i64::MIN;
        for point in points.iter().filter(is_shown) {
            let place = format!("{:.1} {:.1}", to_x(point.second), to_y(point.ms) - shift);
            let is_joined = point.second.saturating_sub(previous) <= MAX_GAP_SECONDS;
            path.push_str(&if is_joined { format!("L{place}") } else { format!("M{place}h0") });
            previous = point.second;
        }
        path
    };
    html! {
        figure {
            figcaption {
                "Fsync p99, last hour"
                @for (at, name) in history.0.keys().enumerate() { " " span class={ "key c" (at % COLOURS) } { (escape(name)) } }
            }
            svg viewBox="0 0 400 110" role="img" aria-label={ "Fsync p99 of the last hour: at most " (format_millis(slowest)) } {
                @for power in 0..=top as i32 {
                    @let y = to_y(10f64.powi(power)).round();
                    path.grid d={ "M" (LEFT) " " (y) "H" (RIGHT) } {}
                    text.end x=(LEFT - 6.0) y=(y + 4.0) { (format_millis(10f64.powi(power))) }
                }
                path.grid d={ "M" (LEFT) " " (BOTTOM) "H" (RIGHT) } {}
                @let limit = to_y(limit_ms).round();
                path.limit d={ "M" (LEFT) " " (limit) "H" (RIGHT) } {}
                text x=(LEFT + 2.0) y=(limit - 3.0) { "limit " (format_millis(limit_ms)) }
                text x=(LEFT) y="106" { "1 h ago" }
                text.end x=(RIGHT) y="106" { "now" }
                // Members are often in the same bucket: each line is a little above the one before.
                @for (at, points) in history.0.values().enumerate() {
                    path class={ "line c" (at % COLOURS) } d=(trace(points, (at % COLOURS) as f64)) {}
                }
            }
        }
    }
}
