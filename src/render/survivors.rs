//! Several copies in the order in which to recover from them, for people.

use super::Page;
use super::etcd_files::format_span;
use super::text::{escape, wrap};
use crate::offline::{EntryAtRisk, EntryFate, PossibleLoss, RankedCopy, Ranking, SurvivorsReport};
use anstyle::AnsiColor;

/// Entries at risk that are shown without `--verbose`.
const MAX_ENTRIES: usize = 20;

/// Writes `quorate inspect --survivors`.
pub fn write_survivors(report: &SurvivorsReport, page: &mut Page) {
    let ranking = &report.ranking;
    let (word, color, why) = match &ranking.loss {
        PossibleLoss::Lossless { why, .. } => ("LOSSLESS", AnsiColor::Green, why),
        PossibleLoss::AtRisk { why, .. } => ("AT RISK", AnsiColor::Red, why),
        PossibleLoss::Unknown { why } => ("UNKNOWN", AnsiColor::Magenta, why),
    };
    page.hanging(word, color, &escape(why));
    if let PossibleLoss::Lossless { condition, .. } = &ranking.loss {
        page.hanging("ONLY IF", AnsiColor::Yellow, &escape(condition));
    }
    if let Some(best) = ranking.order.first() {
        let best = if best.removed { "none: each member was removed from the cluster" } else { &best.path };
        page.hanging("BEST", AnsiColor::Cyan, &escape(best));
    }
    if ranking.majority {
        let advice = "a majority of the voters' disks is available: if these are the disks themselves, not older copies, start \
                      these members, and the cluster works again without a recovery";
        page.hanging("FIRST", AnsiColor::Yellow, advice);
    }
    let rows: Vec<Vec<String>> =
        ranking.order.iter().enumerate().map(|(at, ranked)| format_row(at, ranked)).collect();
    let header = ["#", "MEMBER", "LAST ENTRY", "COMMIT", "APPLIED", "COPY"];
    page.table(&header, &rows, &["COPY"]);
    for ranked in &ranking.order {
        write_remarks(ranked, report, page);
    }
    write_risks(ranking, page);
}

fn format_row(at: usize, ranked: &RankedCopy) -> Vec<String> {
    let number = |number: Option<u64>| number.map_or_else(|| "-".to_owned(), |number| number.to_string());
    let name = ranked.name.as_ref().or(ranked.member.as_ref());
    vec![
        (at + 1).to_string(),
        name.map_or_else(|| "-".to_owned(), |name| escape(name)),
        ranked
            .last
            .map_or_else(|| "unknown".to_owned(), |last| format!("{} of term {}", last.index, last.term)),
        number(ranked.commit),
        number(ranked.applied),
        escape(&ranked.path),
    ]
}

fn write_remarks(ranked: &RankedCopy, report: &SurvivorsReport, page: &mut Page) {
    let mut remarks = Vec::new();
    if let Some(why) = &ranked.why_not {
        remarks.push(format!("not counted as a voter's disk: {why}"));
    }
    if let Some(span) = ranked.not_in_best {
        remarks.push(format!(
            "{} are not in the best copy; by the rules of raft they were never committed",
            format_span(span)
        ));
    }
    if let Some(span) = ranked.beyond_best {
        let why = if ranked.removed { "its member was removed" } else { "it is damaged" };
        remarks.push(format!(
            "{why}, but it contains more than the best copy: {} may have been acknowledged",
            format_span(span)
        ));
    }
    if report.copies.get(ranked.copy).is_some_and(|copy| copy.holder.is_some()) {
        remarks.push("a server is using it: it may contain more entries now".to_owned());
    }
    for text in remarks {
        page.paragraph(&escape(&format!("{}: {text}", ranked.path)));
    }
}

fn write_risks(ranking: &Ranking, page: &mut Page) {
    for (fate, title) in FATE_TITLES {
        let of_fate: Vec<&EntryAtRisk> =
            ranking.entries_at_risk.iter().filter(|risk| risk.fate == fate).collect();
        if of_fate.is_empty() {
            continue;
        }
        let title = format!("{} {title}", of_fate.len());
        page.heading(&wrap(&title, page.style.width).join("\n"));
        let shown = page.visible_rows(of_fate.len(), MAX_ENTRIES);
        let row = |risk: &&EntryAtRisk| {
            let entry = &risk.entry;
            let holders = risk.holders.to_string();
            vec![entry.index.to_string(), entry.term.to_string(), holders, escape(&entry.says)]
        };
        let rows: Vec<Vec<String>> = of_fate[..shown].iter().map(row).collect();
        page.table(&["INDEX", "TERM", "ON DISKS", "OPERATION"], &rows, &["OPERATION"]);
        if shown < of_fate.len() {
            writeln!(page, "and {} more (--verbose shows them)", of_fate.len() - shown);
        }
    }
    if ranking.entries_more > 0 {
        writeln!(page, "\n{} more entries are not in the database (--log lists them)", ranking.entries_more);
    }
}

/// The worst last: the entries above it can be kept with the right method.
const FATE_TITLES: [(EntryFate, &str); 4] = [
    (
        EntryFate::Replayed,
        "committed, but only in the log: kept if a server starts with this directory, lost if you copy only the \
         database",
    ),
    (
        EntryFate::KnownElsewhere,
        "committed according to another copy: a server with only this copy does not apply them",
    ),
    (EntryFate::PossiblyAcknowledged, "possibly acknowledged to a client: kept only if you keep the log"),
    (EntryFate::NeverAcknowledged, "never acknowledged: on too few disks"),
];
