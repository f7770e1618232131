//! The picture of a drill: what clients got over time, above the phases on the same time axis. Inline SVG, which needs
//! nothing else and can be copied out of the page.

use super::format_duration;
use crate::drill::report::{DrillReport, TimelinePhase};
use std::fmt::Write as _;

const WIDTH: f64 = 960.0;
const LEFT: f64 = 110.0;
const RIGHT: f64 = 24.0;
/// Height of the strip of writes.
const WRITES_HEIGHT: f64 = 90.0;
const TOP: f64 = 34.0;
const ROW: f64 = 22.0;
/// Pixels of one character of a moment's words.
const CHARACTER_WIDTH: f64 = 6.2;

/// The whole picture. Colours are classes: the page's style sheet has them, light and dark.
pub(super) fn draw_timeline(report: &DrillReport) -> String {
    let picture = TimelineChart::new(report);
    let mut svg = format!(
        "<svg viewBox=\"0 0 {WIDTH} {:.0}\" role=\"img\" aria-label=\"Timeline\" \
         xmlns=\"http://www.w3.org/2000/svg\">\n",
        picture.height()
    );
    picture.draw_axis(&mut svg);
    picture.draw_writes(&mut svg);
    for (row, phase) in report.phases.iter().enumerate() {
        picture.draw_phase(row, phase, &mut svg);
    }
    picture.draw_events(&mut svg);
    svg.push_str("</svg>\n");
    svg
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

    fn draw_axis(&self, svg: &mut String) {
        let top = self.writes_top();
        let bottom = self.bottom();
        let step = tick_interval_ms(self.end_ms);
        let mut ms = 0;
        while ms as f64 <= self.end_ms {
            let x = self.x_at(ms);
            let _ = writeln!(
                svg,
                "<line class=\"grid\" x1=\"{x:.1}\" x2=\"{x:.1}\" y1=\"{top:.0}\" y2=\"{bottom:.0}\"/>"
            );
            let label = bottom + 16.0;
            let _ = writeln!(
                svg,
                "<text class=\"tick\" x=\"{x:.1}\" y=\"{label:.0}\">{}</text>",
                format_seconds(ms)
            );
            ms += step;
        }
    }

    /// Acknowledged writes upwards, failed ones in a thin band below: the gap is what clients felt.
    fn draw_writes(&self, svg: &mut String) {
        let traffic = &self.report.traffic;
        let base = self.writes_top() + WRITES_HEIGHT;
        let most = traffic.acknowledged.iter().copied().max().unwrap_or(0).max(1);
        let middle = base - WRITES_HEIGHT / 2.0;
        let _ =
            writeln!(svg, "<text class=\"name\" x=\"{:.0}\" y=\"{middle:.0}\">writes</text>", LEFT - 10.0);
        let rate = f64::from(most) * 1000.0 / traffic.slot_ms.max(1) as f64;
        let peak = self.writes_top() + 10.0;
        let _ =
            writeln!(svg, "<text class=\"peak\" x=\"{:.0}\" y=\"{peak:.0}\">{rate:.0}/s</text>", LEFT - 10.0);
        let slots = traffic.acknowledged.iter().zip(&traffic.failed).enumerate();
        for (slot, (acknowledged, failed)) in slots {
            let from = slot as u64 * traffic.slot_ms;
            let to = (slot as u64 + 1) * traffic.slot_ms;
            let x = self.x_at(from);
            let width = (self.x_at(to) - self.x_at(from)).max(0.5);
            if *acknowledged > 0 {
                let height = f64::from(*acknowledged) / f64::from(most) * (WRITES_HEIGHT - 12.0);
                let y = base - height;
                let _ = writeln!(
                    svg,
                    "<rect class=\"ack\" x=\"{x:.1}\" y=\"{y:.1}\" width=\"{width:.2}\" height=\"{height:.1}\">\
                     <title>{}: {acknowledged} acknowledged, {failed} failed</title></rect>",
                    format_seconds(from)
                );
            }
            if *failed > 0 {
                let _ = writeln!(
                    svg,
                    "<rect class=\"failed\" x=\"{x:.1}\" y=\"{:.1}\" width=\"{width:.2}\" height=\"5\">\
                     <title>{}: {failed} failed</title></rect>",
                    base + 2.0,
                    format_seconds(from)
                );
            }
        }
    }

    fn draw_phase(&self, row: usize, phase: &TimelinePhase, svg: &mut String) {
        let y = self.phases_top() + row as f64 * ROW;
        let x = self.x_at(phase.began_ms);
        let end = self.x_at(phase.began_ms + phase.took_ms);
        let width = (end - x).max(1.5);
        let name = escape_html(&phase.name);
        let took = format_duration(phase.took_ms);
        let middle = y + 14.0;
        let _ =
            writeln!(svg, "<text class=\"name\" x=\"{:.0}\" y=\"{middle:.1}\">{name}</text>", LEFT - 10.0);
        let _ = writeln!(
            svg,
            "<rect class=\"phase {}\" x=\"{x:.1}\" y=\"{:.1}\" width=\"{width:.1}\" height=\"14\" rx=\"2\">\
             <title>{name}: {took}</title></rect>",
            phase_class(&phase.name),
            y + 3.0
        );
        // Beside the bar; inside the picture also where the bar ends at its edge.
        let words = took.chars().count() as f64 * CHARACTER_WIDTH + 8.0;
        let (at, anchor) = if end + words < WIDTH { (x + width + 5.0, "start") } else { (x - 5.0, "end") };
        let _ = writeln!(
            svg,
            "<text class=\"took\" text-anchor=\"{anchor}\" x=\"{at:.1}\" y=\"{middle:.1}\">{took}</text>"
        );
    }

    fn draw_events(&self, svg: &mut String) {
        for (moment, row) in self.report.moments.iter().zip(&self.word_rows) {
            let x = self.x_at(moment.at_ms);
            let y = TOP - 8.0 + *row as f64 * 16.0;
            let _ = writeln!(
                svg,
                "<line class=\"moment\" x1=\"{x:.1}\" x2=\"{x:.1}\" y1=\"{:.1}\" y2=\"{:.0}\"/>",
                y + 4.0,
                self.bottom()
            );
            let words = moment.what.chars().count() as f64 * CHARACTER_WIDTH;
            let (at, anchor) = if x + words < WIDTH { (x - 2.0, "start") } else { (x + 2.0, "end") };
            let _ = writeln!(
                svg,
                "<text class=\"moment\" text-anchor=\"{anchor}\" x=\"{at:.1}\" y=\"{y:.1}\">{}</text>",
                escape_html(&moment.what)
            );
        }
    }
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

/// Text that stays text.
pub(super) fn escape_html(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for character in crate::render::escape(text).chars() {
        match character {
            '<' => safe.push_str("&lt;"),
            '>' => safe.push_str("&gt;"),
            '&' => safe.push_str("&amp;"),
            '"' => safe.push_str("&quot;"),
            '\'' => safe.push_str("&#39;"),
            other => safe.push(other),
        }
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_comes_alive_and_ticks_are_few() {
        assert_eq!(escape_html("<b a='1'>&\u{202e}"), "&lt;b a=&#39;1&#39;&gt;&amp;\\u{202e}");
        for end in [1.0, 900.0, 64_000.0, 3_600_000.0] {
            assert!(end / tick_interval_ms(end) as f64 <= 12.0, "{end}");
        }
    }
}
