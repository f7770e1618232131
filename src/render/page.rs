//! What renderers write on: text in memory, and the style in which it is drawn.

use super::Style;
use super::grid::format_grid;
use super::json::{write_json, write_json_line};
use super::layout::{paint, paint_bold};
use super::text::{display_width, escape, wrap};
use anstyle::AnsiColor;
use serde::Serialize;
use std::fmt;
use std::io::{self, Write};

/// Columns of the name of a fact, with the indent before it.
const FACT_INDENT: usize = 14;
/// Columns of the name of a field.
const FIELD_INDENT: usize = 12;
/// Minimum width of text next to a name or a mark.
const MIN_TEXT_WIDTH: usize = 20;

/// A text that is being written. `write!` and `writeln!` return nothing here, because writing to memory cannot fail.
pub struct Page {
    pub style: Style,
    bytes: Vec<u8>,
    failure: Option<io::Error>,
}

impl Page {
    pub fn new(style: Style) -> Page {
        Page { style, bytes: Vec::new(), failure: None }
    }

    /// The text that `draw` writes; an error if a document could not be serialized.
    pub fn draw(style: Style, draw: impl FnOnce(&mut Page)) -> io::Result<Vec<u8>> {
        let mut page = Page::new(style);
        draw(&mut page);
        page.take()
    }

    /// The text that `draw` writes, for tests.
    #[cfg(test)]
    pub fn draw_text(style: Style, draw: impl FnOnce(&mut Page)) -> String {
        String::from_utf8(Page::draw(style, draw).expect("no document is serialized")).expect("text")
    }

    /// This method lets `write!` and `writeln!` write to a page.
    pub fn write_fmt(&mut self, text: fmt::Arguments<'_>) {
        let _ = self.bytes.write_fmt(text);
    }

    /// Lets a serializer write. [`Page::into_bytes`] reports what it could not serialize, such as a path that is not UTF-8.
    pub fn serialize(&mut self, write: impl FnOnce(&mut Vec<u8>) -> io::Result<()>) {
        if let Err(error) = write(&mut self.bytes) {
            self.failure.get_or_insert(error);
        }
    }

    /// A document as indented JSON.
    pub fn json(&mut self, document: &impl Serialize) {
        self.serialize(|out| write_json(document, out));
    }

    /// A document as one line of JSON, for streams.
    pub fn json_line(&mut self, document: &impl Serialize) {
        self.serialize(|out| write_json_line(document, out));
    }

    /// Lines that wrap at the width.
    pub fn paragraph(&mut self, text: &str) {
        for line in wrap(text, self.style.width) {
            writeln!(self, "{line}");
        }
    }

    /// A mark or an indent, then text that wraps next to it.
    pub fn item(&mut self, mark: &str, text: &str) {
        self.write_beside(mark, display_width(mark), text);
    }

    /// A coloured word, then text that wraps next to it.
    pub fn hanging(&mut self, word: &str, color: AnsiColor, text: &str) {
        let mark = format!("{}  ", paint(word, color, self.style));
        self.write_beside(&mark, display_width(word) + 2, text);
    }

    /// A title after an empty line.
    pub fn heading(&mut self, text: &str) {
        let title = paint_bold(text, self.style);
        writeln!(self, "\n{title}");
    }

    /// A name and its value, below a heading. The value is escaped here.
    pub fn fact(&mut self, name: &str, value: &str) {
        self.write_beside(&format!("  {name:<11} "), FACT_INDENT, &escape(value));
    }

    /// A name and its value, without a heading. The value is escaped here.
    pub fn field(&mut self, name: &str, value: &str) {
        self.write_beside(&format!("{name:<FIELD_INDENT$}"), FIELD_INDENT, &escape(value));
    }

    /// `indent` is the width of the mark, which can have colours.
    pub(super) fn write_beside(&mut self, mark: &str, indent: usize, text: &str) {
        let width = self.style.width.map(|width| width.saturating_sub(indent).max(MIN_TEXT_WIDTH));
        for (at, line) in wrap(text, width).iter().enumerate() {
            let line = if at == 0 { format!("{mark}{line}") } else { format!("{:indent$}{line}", "") };
            writeln!(self, "{}", line.trim_end());
        }
    }

    /// A table. Where it is wider than the terminal, the columns named by `flexible` wrap, or some columns move below the others.
    pub fn grid(&mut self, header: &[&str], rows: &[Vec<String>], flexible: &[&str]) {
        for line in format_grid(header, rows, flexible, self.style.width) {
            writeln!(self, "{line}");
        }
    }

    /// [`Page::grid`]. If that keeps it from falling apart, columns of `spare` that have one value in all rows become a line below it.
    pub fn condensed_grid(
        &mut self,
        header: &[&str],
        rows: &[Vec<String>],
        flexible: &[&str],
        spare: &[&str],
    ) {
        let mut moved = Vec::new();
        let is_uniform = |at: &usize| rows.iter().all(|row| row.get(*at) == rows[0].get(*at));
        let mut candidates =
            spare.iter().filter_map(|name| header.iter().position(|own| own == name)).filter(is_uniform);
        loop {
            let kept = || (0..header.len()).filter(|at| !moved.contains(at));
            let names: Vec<&str> = kept().map(|at| header[at]).collect();
            let cells: Vec<Vec<String>> =
                rows.iter().map(|row| kept().map(|at| row[at].clone()).collect()).collect();
            if !format_grid(&names, &cells, flexible, self.style.width).contains(&String::new()) {
                self.grid(&names, &cells, flexible);
                break;
            }
            let Some(at) = candidates.next() else { return self.grid(header, rows, flexible) };
            moved.push(at);
        }
        if let Some(row) = rows.first().filter(|_| !moved.is_empty()) {
            let values: Vec<String> =
                moved.iter().map(|at| format!("{} {}", header[*at], row[*at])).collect();
            self.paragraph(&format!("In all rows: {}", values.join(", ")));
        }
    }

    /// [`Page::grid`] after an empty line; nothing where there are no rows.
    pub fn table(&mut self, header: &[&str], rows: &[Vec<String>], flexible: &[&str]) {
        if !rows.is_empty() {
            writeln!(self);
            self.grid(header, rows, flexible);
        }
    }

    /// How many of `total` rows are shown: `limit`, or all with `--verbose`.
    pub fn visible_rows(&self, total: usize, limit: usize) -> usize {
        if self.style.verbose { total } else { total.min(limit) }
    }

    /// Says that there are more rows than are shown.
    pub fn more_rows(&mut self, hidden: usize, what: &str) {
        if hidden > 0 {
            self.item("  ", &format!("{hidden} more {what} (--verbose shows all)"));
        }
    }

    /// Takes what was written so far; an error if a document could not be serialized.
    pub fn take(&mut self) -> io::Result<Vec<u8>> {
        match self.failure.take() {
            Some(error) => Err(error),
            None => Ok(std::mem::take(&mut self.bytes)),
        }
    }

    pub fn count_rows(&self) -> usize {
        self.bytes.iter().filter(|byte| **byte == b'\n').count()
    }

    /// Bytes written since the last [`Page::take`].
    pub fn pending_bytes(&self) -> usize {
        self.bytes.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_column_with_one_value_leaves_a_table_that_is_too_wide() {
        let draw = |width, second: &str| {
            let rows = [["n1", "3.6.16-vendor-build", "1"], ["n2", second, "2"]]
                .map(|row| row.map(str::to_owned).to_vec());
            let style = Style { color: false, width: Some(width), verbose: false };
            let drawn = Page::draw(style, |page| {
                page.condensed_grid(&["MEMBER", "VERSION", "FSYNC P99 IN MS"], &rows, &[], &["VERSION"])
            });
            String::from_utf8(drawn.expect("text")).expect("UTF-8")
        };
        assert!(
            draw(40, "3.6.16-vendor-build")
                .ends_with("n2      2\nIn all rows: VERSION 3.6.16-vendor-build\n")
        );
        assert!(!draw(80, "3.6.16-vendor-build").contains("all rows") && draw(40, "3.5.1").contains("3.5.1"));
    }
}
