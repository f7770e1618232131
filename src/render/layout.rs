//! What the tables of several commands share: the headline of a cluster, grids that fit the width, colours.

use super::text::{display_width, escape, wrap};
use super::{Page, Style};
use crate::facts::Role;
use crate::quorum::QuorumState;
use crate::report::{MemberReport, QuorumReport, UnreachableReport};
use anstyle::{AnsiColor, Style as Paint};
use comfy_table::{ColumnConstraint, ContentArrangement, Table, presets};

/// Two lines: the cluster and the state of its quorum.
pub(super) fn write_headline(name: &str, about: &str, quorum: &QuorumReport, page: &mut Page) {
    page.paragraph(&format!("{}  {about}", escape(name)));
    let (word, color) = match quorum.state {
        QuorumState::Healthy => ("QUORUM HEALTHY", AnsiColor::Green),
        QuorumState::Degraded => ("QUORUM DEGRADED", AnsiColor::Yellow),
        QuorumState::AtRisk => ("QUORUM AT RISK", AnsiColor::Yellow),
        QuorumState::Lost => ("QUORUM LOST", AnsiColor::Red),
        QuorumState::Unknown => ("QUORUM UNKNOWN", AnsiColor::Magenta),
    };
    page.hanging(word, color, &escape(&describe_quorum(quorum)));
}

/// Why the quorum is in this state, and how many more failures it tolerates.
pub(super) fn describe_quorum(quorum: &QuorumReport) -> String {
    let serves = matches!(quorum.state, QuorumState::Healthy | QuorumState::Degraded | QuorumState::AtRisk);
    match quorum.failures_until_stuck.filter(|_| serves) {
        Some(0) => format!("{}; the next failure stops all writes", quorum.why),
        Some(more) => format!("{}; failures tolerated: {more}", quorum.why),
        None => quorum.why.clone(),
    }
}

/// A member's name as the tables show it: else its id, else its address.
pub(super) fn member_label(member: &MemberReport) -> String {
    let label = member.name.as_ref().or(member.id.as_ref()).or(member.endpoint.as_ref());
    label.map_or_else(|| "-".into(), |text| escape(text))
}

/// Explains the role `unlisted`, if a server has it.
pub(super) fn write_unlisted_note<'a>(roles: impl IntoIterator<Item = &'a str>, page: &mut Page) {
    if roles.into_iter().any(|role| role == Role::Unlisted.name()) {
        page.paragraph(
            "unlisted: the server answers, but is in no member list of this cluster. See `quorate check`.",
        );
    }
}

/// One line for each address without an answer, unless the member table already says all there is.
pub(super) fn write_unreachable(failed: &[UnreachableReport], members: &[MemberReport], page: &mut Page) {
    let is_listed =
        |endpoint: &str| members.iter().any(|m| m.endpoint.as_deref() == Some(endpoint) && !m.reachable);
    let failed: Vec<_> = failed.iter().filter(|f| !f.detail.is_empty() || !is_listed(&f.endpoint)).collect();
    if !failed.is_empty() {
        writeln!(page);
    }
    for failed in failed {
        let detail = match failed.detail.as_str() {
            "" => String::new(),
            detail => format!(": {}", escape(detail)),
        };
        let line = format!("{}  {}{detail}", escape(&failed.endpoint), failed.diagnosis);
        for (at, line) in wrap(&line, page.style.width.map(|w| w.saturating_sub(2))).iter().enumerate() {
            writeln!(page, "{}{line}", if at > 0 { "  " } else { "" });
        }
    }
}

/// Lines of a table without borders. Where it is wider than the terminal, the columns named by `flexible` wrap.
pub(super) fn format_grid(
    header: &[&str],
    rows: &[Vec<String>],
    flexible: &[&str],
    width: Option<usize>,
) -> Vec<String> {
    let mut table = Table::new();
    table.load_style(presets::NOTHING).set_header(header.iter().copied());
    for row in rows {
        table.add_row(row);
    }
    for column in table.column_iter_mut() {
        column.set_padding((0, 2));
    }
    table.set_content_arrangement(ContentArrangement::Disabled);
    let natural = table_lines(&table);
    let Some(width) = width.filter(|w| natural.iter().any(|line| display_width(line) > *w)) else {
        return natural;
    };
    // The last column's padding is trimmed, so it may stick out.
    table.set_content_arrangement(ContentArrangement::Dynamic).set_width(width as u16 + 2);
    let rigid: Vec<bool> = header.iter().map(|name| !flexible.contains(name)).collect();
    for (column, rigid) in table.column_iter_mut().zip(rigid) {
        if rigid {
            column.set_constraint(ColumnConstraint::ContentWidth);
        }
    }
    let arranged = table_lines(&table);
    if arranged.iter().all(|line| display_width(line) <= width) {
        return arranged;
    }
    // Narrower than the rigid columns: no table any more, but every word of it.
    let plain = natural.iter().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
    plain.flat_map(|line| wrap(&line, Some(width))).collect()
}

/// Like [`grid`], but what is too wide becomes several grids of as many columns under each other, each with the first.
pub(super) fn stack_grids(header: &[&str], rows: &[Vec<String>], width: Option<usize>) -> Vec<Vec<String>> {
    let others: Vec<usize> = (1..header.len()).collect();
    let pick = |columns: &[usize], width| {
        let columns: Vec<usize> = std::iter::once(0).chain(columns.iter().copied()).collect();
        let names: Vec<&str> = columns.iter().map(|at| header[*at]).collect();
        format_grid(
            &names,
            &rows.iter().map(|row| columns.iter().map(|at| row[*at].clone()).collect()).collect::<Vec<_>>(),
            &header[..1],
            width,
        )
    };
    let fits = |lines: Vec<String>| width.is_none_or(|w| lines.iter().all(|line| display_width(line) <= w));
    let split = |parts: usize| others.chunks(others.len().div_ceil(parts));
    let parts = (1..others.len()).find(|parts| split(*parts).all(|some| fits(pick(some, None))));
    split(parts.unwrap_or(others.len()).max(1)).map(|some| pick(some, width)).collect()
}

fn table_lines(table: &Table) -> Vec<String> {
    table.to_string().lines().map(|line| line.trim_end().to_owned()).collect()
}

pub(super) fn paint(text: &str, color: AnsiColor, style: Style) -> String {
    if !style.color {
        return text.to_owned();
    }
    let paint = Paint::new().bold().fg_color(Some(color.into()));
    format!("{paint}{text}{paint:#}")
}

pub(super) fn paint_bold(text: &str, style: Style) -> String {
    if !style.color {
        return text.to_owned();
    }
    let paint = Paint::new().bold();
    format!("{paint}{text}{paint:#}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn make_row(cells: &[&str]) -> Vec<String> {
        cells.iter().map(|c| (*c).to_owned()).collect()
    }

    #[test]
    fn a_grid_never_exceeds_the_width_and_loses_nothing() {
        let rows = vec![make_row(&["日本語の名前", "leader", "https://etcd-1.example.com:2379"])];
        for width in 6..60 {
            let lines =
                format_grid(&["MEMBER", "ROLE", "ENDPOINT"], &rows, &["MEMBER", "ENDPOINT"], Some(width));
            assert!(lines.iter().all(|line| display_width(line) <= width), "{width}: {lines:?}");
            let text: String = lines.concat().split_whitespace().collect();
            for character in "日本語leaderhttps://etcd-1.example.com:2379".chars() {
                assert!(text.contains(character), "{width}: {character} is lost in {lines:?}");
            }
        }
    }

    #[test]
    fn too_wide_a_table_is_stacked() {
        let rows = vec![make_row(&["n1", "aaaaaaaa", "bbbbbbbb", "cccccccc"])];
        let grids = stack_grids(&["MEMBER", "A", "B", "C"], &rows, Some(28));
        assert_eq!(grids.len(), 2);
        assert_eq!(grids[1][1], "n1      cccccccc", "{grids:?}");
        assert_eq!(stack_grids(&["MEMBER", "A", "B", "C"], &rows, None).len(), 1);
    }
}
