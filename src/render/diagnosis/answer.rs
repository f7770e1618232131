//! The harm and its explanations, in the same words for the terminal and for the page.

use crate::explain::{Answer, Explanation, Harm, Span, Unexplained};
use crate::render::layout::paint_bold;
use crate::render::text::{escape, shorten};
use crate::render::{Page, Style};
use jiff::Timestamp;

const INDENT: &str = "  ";

/// How much of an answer is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::render) enum Detail {
    /// The first cause and its first aid, in few rows whatever their length.
    Least,
    /// Adds the fix of the first cause, and the names of other causes.
    Short,
    /// Adds the first aid of the second cause.
    Usual,
    /// Adds how to confirm the first cause.
    Roomy,
    All,
}

impl Detail {
    pub(in crate::render) fn choose(style: Style) -> Detail {
        if style.verbose { Detail::All } else { Detail::Usual }
    }

    /// How many things of a list are written.
    pub(super) fn limit(self, usual: usize) -> usize {
        match self {
            Detail::All => usize::MAX,
            Detail::Usual | Detail::Roomy => usual,
            Detail::Least | Detail::Short => usual.div_ceil(2),
        }
    }
}

/// What it means that something has not ended.
#[derive(Debug, Clone, Copy)]
pub(in crate::render) enum Present {
    Now(Timestamp),
    EndOfLogs,
}

impl Present {
    fn format_time(self, time: Timestamp) -> String {
        let is_today = matches!(self, Present::Now(now) if now.strftime("%F").to_string() == time.strftime("%F").to_string());
        time.strftime(if is_today { "%T" } else { "%m-%d %T" }).to_string()
    }

    fn describe_span(self, span: Span) -> String {
        let lasts = match (self, span.last_at) {
            (Present::Now(_), Some(last)) => format!("last at {}", self.format_time(last)),
            (Present::Now(_), None) => "still going on".to_owned(),
            (Present::EndOfLogs, _) => "until the logs end".to_owned(),
        };
        match (
            span.since.map(|time| self.format_time(time)),
            span.ended_at.map(|time| self.format_time(time)),
        ) {
            (None, None) => lasts,
            (Some(since), None) if span.since == span.last_at => format!("at {since} UTC"),
            (Some(since), None) => format!("since {since} UTC, {lasts}"),
            (Some(since), Some(end)) if since != end => format!("{since} to {end} UTC, over now"),
            (_, Some(end)) => format!("at {end} UTC, over now"),
        }
    }
}

/// A cause, or harm without one. Not yet escaped.
pub(in crate::render) struct Block<'a> {
    pub(in crate::render) label: &'static str,
    pub(in crate::render) title: String,
    pub(in crate::render) sentences: Vec<&'a str>,
    /// Each with its label. The most urgent comes first.
    pub(in crate::render) advice: Vec<(&'static str, String)>,
}

fn describe_explanation<'a>(
    label: &'static str,
    explanation: &'a Explanation,
    present: Present,
) -> Block<'a> {
    let advice = [
        ("now", Some(&explanation.first_aid)),
        ("later", explanation.fix.as_ref()),
        ("check", explanation.confirm.as_ref()),
    ];
    Block {
        label,
        title: format!("{} ({})", explanation.title, present.describe_span(explanation.span)),
        sentences: explanation.evidence.iter().chain(&explanation.doubts).map(String::as_str).collect(),
        advice: advice
            .into_iter()
            .filter_map(|(label, text)| Some((label, text.filter(|text| !text.is_empty())?.to_string())))
            .collect(),
    }
}

fn describe_unexplained<'a>(open: &'a Unexplained, answer: &Answer, present: Present) -> Option<Block<'a>> {
    let harm = answer.harms.iter().find(|harm| harm.kind == open.kind)?;
    Some(Block {
        label: "Cause not known",
        title: format!("{} ({})", harm.summary.trim_end_matches('.'), present.describe_span(harm.span)),
        sentences: open.clues.iter().map(String::as_str).collect(),
        advice: vec![("next", open.look_at.to_string())],
    })
}

/// What matters most comes first.
pub(in crate::render) fn list_blocks(answer: &Answer, present: Present) -> Vec<Block<'_>> {
    let label = |at| if at == 0 && !answer.is_worst_unexplained() { "Cause" } else { "Also" };
    let mut blocks: Vec<Block<'_>> = answer
        .explanations
        .iter()
        .enumerate()
        .map(|(at, one)| describe_explanation(label(at), one, present))
        .collect();
    let mut open = answer.unexplained.iter().filter_map(|open| describe_unexplained(open, answer, present));
    if answer.is_worst_unexplained() {
        blocks.splice(..0, open.next());
    }
    blocks.extend(open);
    blocks
}

pub(in crate::render) fn list_risks(answer: &Answer, present: Present) -> Vec<Block<'_>> {
    answer
        .risks
        .iter()
        .map(|risk| Block { title: risk.title.clone(), ..describe_explanation("No harm yet", risk, present) })
        .collect()
}

/// Describes the harms that have a cause; any other harm is in the title of its block. The text is not escaped yet.
pub(in crate::render) fn describe_harms(answer: &Answer, most: usize) -> String {
    let is_explained = |harm: &&Harm| answer.unexplained.iter().all(|open| open.kind != harm.kind);
    let (present, past): (Vec<&Harm>, _) =
        answer.harms.iter().filter(is_explained).take(most).partition(|harm| harm.span.goes_on());
    let past = past.iter().map(|harm| harm.summary.as_str());
    let label = (past.len() > 0).then_some("Earlier:");
    present.iter().map(|harm| harm.summary.as_str()).chain(label).chain(past).collect::<Vec<_>>().join(" ")
}

pub(in crate::render) fn write_answer(answer: &Answer, detail: Detail, present: Present, page: &mut Page) {
    let harms = describe_harms(answer, detail.limit(3));
    if !harms.is_empty() {
        write_text("", &harms, 2, detail, page);
    }
    let blocks = list_blocks(answer, present);
    let visible = blocks.len().min(detail.limit(4));
    for (at, block) in blocks[..visible].iter().enumerate() {
        if detail == Detail::All || at == 0 && !harms.is_empty() {
            writeln!(page);
        }
        let (sentences, advice) = match (detail, at) {
            (Detail::All, _) => (usize::MAX, usize::MAX),
            (Detail::Roomy, 0) => (4, 3),
            (Detail::Usual | Detail::Short, 0) => (detail.limit(3), 2),
            (Detail::Least, 0) => (1, 1),
            (Detail::Roomy, 1) => (1, 1),
            (Detail::Usual, 1) => (0, 1),
            _ => (0, 0),
        };
        write_block(block, BlockLimits { sentences, advice }, detail, page);
    }
    page.more_rows(blocks.len() - visible, "causes");
    if !answer.ruled_out.is_empty() {
        page.item("Ruled out: ", &escape(&answer.ruled_out.join(", ")));
    }
}

/// The most that is shown of a block.
#[derive(Clone, Copy)]
pub(super) struct BlockLimits {
    pub(super) sentences: usize,
    /// Counts items of advice, however many lines each takes.
    pub(super) advice: usize,
}

pub(super) fn write_block(
    block: &Block<'_>,
    BlockLimits { sentences, advice }: BlockLimits,
    detail: Detail,
    page: &mut Page,
) {
    let label = paint_bold(&format!("{}:", block.label), page.style);
    let mut title = Page::new(Style {
        width: page.style.width.map(|width| width.saturating_sub(INDENT.len())),
        ..page.style
    });
    write_text("", &format!("{}: {}", block.label, block.title), 3, detail, &mut title);
    let title = String::from_utf8_lossy(&title.take().unwrap_or_default()).replacen(
        &format!("{}:", block.label),
        &label,
        1,
    );
    writeln!(page, "{}", title.trim_end().replace('\n', &format!("\n{INDENT}")));
    let text = block.sentences[..block.sentences.len().min(sentences)].join(" ");
    if !text.is_empty() {
        write_text(INDENT, &text, 2, detail, page);
    }
    // A command that is cut off is worse than a long answer.
    for (label, text) in block.advice.iter().take(advice) {
        page.item(&format!("{INDENT}{:<7}", format!("{label}:")), &escape(text));
    }
}

/// Cuts it to so many rows if there is no room otherwise.
fn write_text(mark: &str, text: &str, rows: usize, detail: Detail, page: &mut Page) {
    let width = page.style.width.map(|width| width.saturating_sub(mark.len()));
    page.item(
        mark,
        &if detail == Detail::Least { shorten(&escape(text), width, rows) } else { escape(text) },
    );
}
