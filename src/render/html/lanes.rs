//! One lane for each member: when it led, what happened to it, and its latency. The logs are on the left, and the window, which is
//! much shorter, on the right. Latency has a logarithmic scale.

use crate::facts::activity::{Activity, MemberActivity, Sample};
use crate::facts::history::{EventKind, History, TimelineEvent};
use crate::render::log_history::{Clock, describe_election, describe_event};
use crate::render::text::escape;
use crate::report::ClusterReport;
use crate::value::format_millis;
use jiff::Timestamp;
use maud::{Html, html};

/// The width, in units of the view box.
const WIDTH: f64 = 1000.0;
const PAST: (f64, f64) = (54.0, 780.0);
const WINDOW: (f64, f64) = (810.0, 994.0);
const LANE: f64 = 104.0;
/// Within a lane: the row of the leader and the events, then the plot.
const EVENT_ROW: f64 = 27.0;
const PLOT: (f64, f64) = (42.0, 96.0);
/// Powers of ten of a millisecond.
const SCALE: (f64, f64) = (-1.0, 4.0);
const TICKS: u32 = 4;

#[derive(Clone, Copy)]
struct Axis {
    from: Timestamp,
    seconds: f64,
    area: (f64, f64),
}

impl Axis {
    fn to_x(self, time: Timestamp) -> f64 {
        let share = (time.duration_since(self.from).as_secs_f64() / self.seconds.max(1.0)).clamp(0.0, 1.0);
        ((self.area.0 + share * (self.area.1 - self.area.0)) * 10.0).round() / 10.0
    }

    fn draw_times(self, ticks: u32, y: f64) -> Html {
        let format = if self.seconds > 86_400.0 { "%m-%d %H:%M" } else { "%T" };
        let at = |tick| {
            jiff::SignedDuration::try_from_secs_f64(self.seconds * f64::from(tick) / f64::from(ticks)).ok()
        };
        html! { @for tick in 0..=ticks {
            @if let Some(time) = at(tick).and_then(|span| self.from.checked_add(span).ok()) {
                text.end[tick == ticks].middle[tick > 0 && tick < ticks] x=(self.to_x(time)) y=(y) { (time.strftime(format)) }
            }
        } }
    }
}

fn to_y(ms: f64) -> f64 {
    let share = ((ms.max(0.001).log10() - SCALE.0) / (SCALE.1 - SCALE.0)).clamp(0.0, 1.0);
    ((PLOT.1 - share * (PLOT.1 - PLOT.0)) * 10.0).round() / 10.0
}

pub(super) fn draw_lanes(cluster: &ClusterReport, activity: &Activity) -> Html {
    let seconds = activity.window_ms as f64 / 1000.0;
    let first_line =
        activity.history.iter().flat_map(|history| &history.members).filter_map(|log| log.first).min();
    let from = first_line.unwrap_or(activity.since).max(activity.since).min(activity.began_at);
    let past =
        Axis { from, seconds: activity.began_at.duration_since(from).as_secs_f64() + seconds, area: PAST };
    let window = Axis { from: activity.began_at, seconds, area: WINDOW };
    let height = LANE * activity.members.len() as f64 + 18.0;
    html! { @if !activity.members.is_empty() {
        figure.lanes {
            figcaption {
                span.key.c2 { "▬ leader" } span.key.c3 { "◆ election" } span.key.bad { "● stall, pause or crash" }
                span.key.c4 { "● start, stop or lost peer" } span.key.c1 { "┃ wait in the log" }
                span.key.c0 { "— request" } span.key.c1 { "— fsync" }
            }
            div.scroll { svg viewBox={ "0 0 " (WIDTH) " " (height) } role="img" aria-label="Leader, events and latency of each member" {
                text.end x=(PAST.1) y="14" { "by the logs" }
                text.end x=(WINDOW.1) y="14" { "measured" }
                @for (at, member) in activity.members.iter().enumerate() {
                    g.lane transform={ "translate(0 " (LANE * at as f64) ")" } {
                        text.name x="0" y="14" { (escape(&member.name)) }
                        (draw_grid())
                        (draw_terms(cluster, activity, &member.name, past))
                        @if let Some(history) = &activity.history { (draw_past(history, &member.name, past)) }
                        @if member.log_command.is_none() { text x=(PAST.0 + 8.0) y=(PLOT.0 + 22.0) { "its log was not read" } }
                        (draw_window(member, window))
                    }
                }
                (past.draw_times(TICKS, height - 6.0))
                (window.draw_times(1, height - 6.0))
            } }
        }
    } }
}

fn draw_grid() -> Html {
    html! { @for ms in [0.1, 10.0, 1000.0] {
        path.grid d={ "M" (PAST.0) " " (to_y(ms)) "H" (PAST.1) "M" (WINDOW.0) " " (to_y(ms)) "H" (WINDOW.1) } {}
        text.end x=(PAST.0 - 6.0) y=(to_y(ms) + 3.0) { (format_millis(ms).replace(".10", ".1")) }
    } }
}

/// Who led from when on. Without an election in a log, the present leader is known only for the window.
fn list_terms<'a>(cluster: &'a ClusterReport, activity: &'a Activity) -> Vec<(Timestamp, Option<&'a str>)> {
    let elections = activity.history.as_ref().map(|history| history.elections.as_slice()).unwrap_or_default();
    let present = cluster.quorum.leader.as_deref();
    let has_log = activity
        .members
        .iter()
        .any(|member| Some(member.name.as_str()) == present && member.log_command.is_some());
    let first = match elections.first() {
        Some(election) => (activity.since, election.previous_leader.as_deref()),
        None => (if has_log { activity.since } else { activity.began_at }, present),
    };
    std::iter::once(first)
        .chain(elections.iter().map(|election| (election.time, election.leader.as_deref())))
        .collect()
}

fn draw_terms(cluster: &ClusterReport, activity: &Activity, name: &str, axis: Axis) -> Html {
    let terms = list_terms(cluster, activity);
    let mut spans: Vec<(f64, f64)> = (0..terms.len())
        .filter(|at| terms[*at].1 == Some(name))
        .map(|at| (axis.to_x(terms[at].0), terms.get(at + 1).map_or(PAST.1, |(end, _)| axis.to_x(*end))))
        .collect();
    spans.extend((cluster.quorum.leader.as_deref() == Some(name)).then_some(WINDOW));
    html! { @for (from, to) in spans { rect.term.c2 x=(from) y=(EVENT_ROW - 6.0) width=((to - from).max(1.0)) height="12" {} } }
}

fn draw_past(history: &History, name: &str, axis: Axis) -> Html {
    let clock = Clock::new(history);
    let is_fault = |event: &TimelineEvent| {
        event.after_silent_end
            || matches!(
                event.kind,
                EventKind::DiskStall | EventKind::Pause | EventKind::LateHeartbeat | EventKind::Exit
            )
    };
    let mut events: Vec<_> = history
        .events
        .iter()
        .filter(|event| event.member == name && event.kind != EventKind::Snapshot)
        .collect();
    events.sort_by_key(|event| is_fault(event));
    html! {
        @for wait in history.waits.iter().filter(|wait| wait.member == name) {
            path.line.c1 d={ "M" (axis.to_x(wait.time)) " " (PLOT.1) "V" (to_y(wait.ms)) } {
                title { (clock.format(wait.time)) " " (format_millis(wait.ms)) }
            }
        }
        @for event in events {
            path.mark.bad[is_fault(event)].c4[!is_fault(event)] d={ "M" (axis.to_x(event.time)) " " (EVENT_ROW) "H" (axis.to_x(event.until)) } {
                title { (clock.format(event.time)) " " (escape(&describe_event(event, clock))) }
            }
        }
        @for election in history.elections.iter().filter(|election| election.leader.as_deref() == Some(name)) {
            path.won.c3 d={ "M" (axis.to_x(election.time)) " " (EVENT_ROW - 7.0) "l6 7-6 7-6-7z" } {
                title { (clock.format(election.time)) " " (escape(&describe_election(election))) }
            }
        }
    }
}

fn draw_window(member: &MemberActivity, axis: Axis) -> Html {
    let trace = |value: fn(&Sample) -> Option<f64>| {
        let samples = member.usage.iter().flat_map(|usage| &usage.samples);
        let mut from = axis.area.0;
        let step = |sample: &Sample| {
            let start = std::mem::replace(&mut from, axis.to_x(sample.at));
            Some(format!("M{start} {}H{from}", to_y(value(sample)?)))
        };
        samples.filter_map(step).collect::<String>()
    };
    html! {
        path.line.c1 d=(trace(|sample| sample.sync_ms)) {}
        path.line.c0 d=(trace(|sample| sample.request_ms)) {}
    }
}
