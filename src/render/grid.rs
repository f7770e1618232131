//! Tables without borders that fit the terminal. Sentences wrap; names, addresses and numbers stay whole.

use super::text::{display_width, split_words, wrap_tightly};
use comfy_table::{ContentArrangement, Table, presets};

/// The number of spaces between two columns.
const GAP: usize = 2;
/// A column of sentences is not made narrower.
const MIN_TEXT_WIDTH: usize = 36;

struct Column<'a> {
    name: &'a str,
    cells: Vec<&'a str>,
    natural: usize,
    narrowest: usize,
}

/// The columns named by `flexible` can wrap at spaces. If that is not enough, the table becomes several below each other, each
/// with the first column.
pub(super) fn format_grid(
    header: &[&str],
    rows: &[Vec<String>],
    flexible: &[&str],
    width: Option<usize>,
) -> Vec<String> {
    let measure = |(at, name): (usize, &&str)| {
        let cells: Vec<&str> = rows.iter().map(|row| row.get(at).map_or("", String::as_str)).collect();
        let texts = || cells.iter().flat_map(|cell| cell.lines()).chain([header[at]]);
        let natural = texts().map(display_width).max().unwrap_or(0);
        let longest_word = texts().flat_map(split_words).map(display_width).max().unwrap_or(0);
        let narrowest =
            if flexible.contains(name) { longest_word.max(natural.min(MIN_TEXT_WIDTH)) } else { natural };
        Column { name: header[at], cells, natural, narrowest }
    };
    let columns: Vec<Column<'_>> = header.iter().enumerate().map(measure).collect();
    let Some((first, others)) = columns.split_first() else { return Vec::new() };
    let width = width.unwrap_or(usize::MAX);
    let mut parts = vec![vec![first]];
    for column in others {
        match parts.last_mut() {
            Some(part) if part.len() == 1 || sum_widths(part) + GAP + column.narrowest <= width => {
                part.push(column)
            }
            _ => parts.push(vec![first, column]),
        }
    }
    let tables: Vec<Vec<String>> = parts.iter().map(|part| format_part(part, width)).collect();
    tables.join(&String::new())
}

fn sum_widths(columns: &[&Column<'_>]) -> usize {
    columns.iter().map(|column| column.narrowest + GAP).sum::<usize>() - GAP
}

fn format_part(columns: &[&Column<'_>], width: usize) -> Vec<String> {
    let rows = 0..columns[0].cells.len();
    let Some(mut spare) = width.checked_sub(sum_widths(columns)) else {
        // Too narrow even for two columns: each row is a paragraph.
        let names: Vec<&str> = columns.iter().map(|column| column.name).collect();
        let cells = rows.map(|row| columns.iter().flat_map(|column| column.cells[row].lines()).collect());
        let paragraphs = std::iter::once(names).chain(cells);
        return paragraphs.flat_map(|cells| wrap_tightly(&cells.join("  "), Some(width))).collect();
    };
    let mut widths = Vec::new();
    for column in columns {
        let more = spare.min(column.natural - column.narrowest);
        spare -= more;
        widths.push(column.narrowest + more);
    }
    let mut table = Table::new();
    table.load_style(presets::NOTHING).set_content_arrangement(ContentArrangement::Disabled);
    table.set_header(columns.iter().map(|column| column.name));
    for row in rows {
        table
            .add_row(columns.iter().zip(&widths).map(|(column, width)| wrap_cell(column.cells[row], *width)));
    }
    for column in table.column_iter_mut() {
        column.set_padding((0, GAP as u16));
    }
    table.to_string().lines().map(|line| line.trim_end().to_owned()).collect()
}

fn wrap_cell(cell: &str, width: usize) -> String {
    let lines = cell
        .lines()
        .flat_map(|line| wrap_tightly(line, Some(width).filter(|width| display_width(line) > *width)));
    lines.collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn make_rows(cells: &[&str]) -> Vec<Vec<String>> {
        vec![cells.iter().map(|cell| (*cell).to_owned()).collect()]
    }

    #[test]
    fn a_grid_never_exceeds_the_width_and_loses_nothing() {
        let url = "https://etcd-1.example.com:2379";
        let rows = make_rows(&["日本語の名前", "leader", url]);
        for width in 6..60 {
            let lines =
                format_grid(&["MEMBER", "ROLE", "ENDPOINT"], &rows, &["MEMBER", "ENDPOINT"], Some(width));
            assert!(lines.iter().all(|line| display_width(line) <= width), "{width}: {lines:?}");
            let text: String = lines.concat().split_whitespace().collect();
            assert!(
                ["日本語の名前", "leader", url].iter().all(|cell| text.contains(cell)),
                "{width}: {lines:?}"
            );
            assert!(width < url.len() || lines.iter().any(|line| line.contains(url)), "{width}: {lines:?}");
        }
    }

    #[test]
    fn too_wide_a_table_is_stacked() {
        let rows = make_rows(&["n1", "aaaaaaaa", "bbbbbbbb", "cccccccc"]);
        let lines = format_grid(&["MEMBER", "A", "B", "C"], &rows, &[], Some(28));
        assert_eq!(
            lines,
            ["MEMBER  A         B", "n1      aaaaaaaa  bbbbbbbb", "", "MEMBER  C", "n1      cccccccc"]
        );
        assert_eq!(format_grid(&["MEMBER", "A", "B", "C"], &rows, &[], None).len(), 2);
    }
}
