//! The picture of a drill: what clients got over time, above the phases on the same time axis. Inline SVG, which needs
//! nothing else and can be copied out of the page.

use super::format_duration;
use crate::drill::report::{DrillReport, TimelinePhase};
use crate::render::escape;
use maud::{Html, html};

const WIDTH: f64 = 960.0;
const LEFT: f64 = 110.0;
const RIGHT: f64 = 24.0;
/// Height of the strip of writes.
const WRITES_HEIGHT: f64 = 90.0;
const TOP: f64 = 34.0;
const ROW: f64 = 22.0;
/// Pixels of one character of a moment's words.
const CHARACTER_WIDTH: f64 = 6.2;

/// Colours are classes: the page's style sheet has them, light and dark.
pub(super) fn draw_timeline(report: &DrillReport) -> Html {
    let picture = TimelineChart::new(report);
    html! {
        svg viewBox={ "0 0 " (WIDTH) " " (picture.height()) } role="img" aria-label="Timeline" xmlns="http://www.w3.org/2000/svg" {
            (picture.draw_axis())
            (picture.draw_writes())
            @for (row, phase) in report.phases.iter().enumerate() { (picture.draw_phase(row, phase)) }
            @for (moment, row) in report.moments.iter().zip(&picture.word_rows) {
                (picture.draw_event(moment.at_ms, &moment.what, *row))
            }
        }
    }
}

struct TimelineChart<'a> {
    report: &'a DrillReport,
    end_ms: f64,
    /// Number of rows for the labels of the moments, so that they do not overlap.
    word_rows: Vec<usize>,
}

impl TimelineChart<'_> {
    fn new(report: &DrillReport) -> TimelineChart<'_> {
        let phases = report.phases.iter().map(|phase| phase.began_ms + phase.took_ms);
        let end_ms = phases.chain([report.duration_ms]).max().unwrap_or(1).max(1) as f64;
        let mut picture = TimelineChart { report, end_ms, word_rows: Vec::new() };
        let mut ends: Vec<f64> = Vec::new();
        for moment in &report.moments {
            let x = picture.x_at(moment.at_ms);
            let row = ends.iter().position(|end| *end < x).unwrap_or(ends.len());
            let end = x + moment.what.chars().count() as f64 * CHARACTER_WIDTH + 14.0;
            if row == ends.len() {
                ends.push(end);
            } else {
                ends[row] = end;
            }
            picture.word_rows.push(row);
        }
        picture
    }

    fn x_at(&self, ms: u64) -> f64 {
        LEFT + ms as f64 / self.end_ms * (WIDTH - LEFT - RIGHT)
    }

    /// Where the labels of the moments end and the strip starts.
    fn writes_top(&self) -> f64 {
        TOP + (self.word_rows.iter().max().map_or(0, |row| row + 1)) as f64 * 16.0
    }

    fn phases_top(&self) -> f64 {
        self.writes_top() + WRITES_HEIGHT + 18.0
    }

    fn bottom(&self) -> f64 {
        self.phases_top() + self.report.phases.len() as f64 * ROW
    }

    fn height(&self) -> f64 {
        self.bottom() + 26.0
    }

    fn draw_axis(&self) -> Html {
        let ticks = (0..=self.end_ms as u64).step_by(tick_interval_ms(self.end_ms) as usize);
        html! {
            @for ms in ticks {
                @let x = round(self.x_at(ms));
                line.grid x1=(x) x2=(x) y1=(self.writes_top()) y2=(self.bottom()) {}
                text.tick x=(x) y=(self.bottom() + 16.0) { (format_seconds(ms)) }
            }
        }
    }

    /// Acknowledged writes upwards, failed ones in a thin band below: the gap is what clients felt.
    fn draw_writes(&self) -> Html {
        let traffic = &self.report.traffic;
        let base = self.writes_top() + WRITES_HEIGHT;
        let most = traffic.acknowledged.iter().copied().max().unwrap_or(0).max(1);
        let rate = f64::from(most) * 1000.0 / traffic.slot_ms.max(1) as f64;
        html! {
            text.name x=(LEFT - 10.0) y=(base - WRITES_HEIGHT / 2.0) { "writes" }
            text.peak x=(LEFT - 10.0) y=(self.writes_top() + 10.0) { (format!("{rate:.0}/s")) }
            @for (slot, (acknowledged, failed)) in traffic.acknowledged.iter().zip(&traffic.failed).enumerate() {
                @let from = slot as u64 * traffic.slot_ms;
                @let x = self.x_at(from);
                @let width = format!("{:.2}", (self.x_at(from + traffic.slot_ms) - x).max(0.5));
                @if *acknowledged > 0 {
                    @let height = f64::from(*acknowledged) / f64::from(most) * (WRITES_HEIGHT - 12.0);
                    rect.ack x=(round(x)) y=(round(base - height)) width=(width) height=(round(height)) {
                        title { (format_seconds(from)) ": " (acknowledged) " acknowledged, " (failed) " failed" }
                    }
                }
                @if *failed > 0 {
                    rect.failed x=(round(x)) y=(base + 2.0) width=(width) height="5" {
                        title { (format_seconds(from)) ": " (failed) " failed" }
                    }
                }
            }
        }
    }

    fn draw_phase(&self, row: usize, phase: &TimelinePhase) -> Html {
        let y = self.phases_top() + row as f64 * ROW;
        let x = self.x_at(phase.began_ms);
        let end = self.x_at(phase.began_ms + phase.took_ms);
        let width = (end - x).max(1.5);
        let name = escape(&phase.name);
        let took = format_duration(phase.took_ms);
        let middle = y + 14.0;
        // The duration is beside the bar, and inside the picture also where the bar ends at its edge.
        let words = took.chars().count() as f64 * CHARACTER_WIDTH + 8.0;
        let (at, anchor) = if end + words < WIDTH { (x + width + 5.0, "start") } else { (x - 5.0, "end") };
        html! {
            text.name x=(LEFT - 10.0) y=(middle) { (name) }
            rect class={ "phase " (phase_class(&phase.name)) } x=(round(x)) y=(y + 3.0) width=(round(width)) height="14" rx="2" {
                title { (name) ": " (took) }
            }
            text.took text-anchor=(anchor) x=(round(at)) y=(middle) { (took) }
        }
    }

    fn draw_event(&self, at_ms: u64, what: &str, row: usize) -> Html {
        let x = self.x_at(at_ms);
        let y = TOP - 8.0 + row as f64 * 16.0;
        let words = what.chars().count() as f64 * CHARACTER_WIDTH;
        let (at, anchor) = if x + words < WIDTH { (x - 2.0, "start") } else { (x + 2.0, "end") };
        html! {
            line.moment x1=(round(x)) x2=(round(x)) y1=(y + 4.0) y2=(self.bottom()) {}
            text.moment text-anchor=(anchor) x=(round(at)) y=(y) { (escape(what)) }
        }
    }
}

/// Finer coordinates would only make the page larger.
fn round(pixels: f64) -> String {
    format!("{pixels:.1}")
}

/// Colours separate preparation and evaluation, the consequences of the fault, and the recovery.
fn phase_class(phase: &str) -> &'static str {
    match phase {
        "lab" | "load" | "judge" | "verify-with" => "around",
        "detect" | "plan" => "human",
        _ => "work",
    }
}

/// Milliseconds between two ticks: at most a dozen of them.
fn tick_interval_ms(end_ms: f64) -> u64 {
    let steps = [100, 250, 500, 1000, 2000, 5000, 10_000, 15_000, 30_000, 60_000, 120_000, 300_000];
    steps.into_iter().find(|step| end_ms / (*step as f64) <= 12.0).unwrap_or(600_000)
}

fn format_seconds(ms: u64) -> String {
    if ms.is_multiple_of(1000) { format!("{} s", ms / 1000) } else { format!("{:.2} s", ms as f64 / 1000.0) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_comes_alive_and_ticks_are_few() {
        let report = DrillReport::sample("a");
        let name = "<b a='1'>&\"\u{202e}";
        let phase = TimelinePhase { name: name.to_owned(), began_ms: 0, took_ms: 1 };
        let picture = TimelineChart::new(&report);
        for drawn in [picture.draw_phase(0, &phase), picture.draw_event(0, name, 0)].map(Html::into_string) {
            assert!(
                drawn.contains(">&lt;b a='1'&gt;&amp;&quot;\\u{202e}</text>") && !drawn.contains("<b"),
                "{drawn}"
            );
        }
        for end in [1.0, 900.0, 64_000.0, 3_600_000.0] {
            assert!(end / tick_interval_ms(end) as f64 <= 12.0, "{end}");
        }
    }
}
