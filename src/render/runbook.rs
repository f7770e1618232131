//! A page of Markdown on a terminal. Text wraps; a line of code stays one line, so that it can be copied.

use super::Page;
use super::layout::{paint, paint_bold};
use anstyle::AnsiColor;
use pulldown_cmark::{Event, HeadingLevel, Options, Parser, Tag, TagEnd};

/// `markdown` has no control characters but line ends.
pub fn write_runbook(markdown: &str, page: &mut Page) {
    let mut writer = BlockWriter {
        page,
        text: String::new(),
        marks: Vec::new(),
        numbers: Vec::new(),
        rows: Vec::new(),
        is_first: true,
    };
    for event in Parser::new_ext(markdown, Options::ENABLE_TABLES) {
        writer.take_event(event);
    }
}

struct BlockWriter<'p> {
    page: &'p mut Page,
    /// The text of the block that has not ended yet.
    text: String,
    /// One for each list that it is in. After its first line, a mark becomes spaces.
    marks: Vec<String>,
    /// The next number of each of these lists.
    numbers: Vec<Option<u64>>,
    /// The rows of the table that has not ended yet.
    rows: Vec<Vec<String>>,
    is_first: bool,
}

impl BlockWriter<'_> {
    fn take_event(&mut self, event: Event<'_>) {
        match event {
            Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => self.text.push_str(&text),
            Event::Code(code) => self.text.push_str(&format!("`{code}`")),
            Event::SoftBreak | Event::HardBreak => self.text.push(' '),
            Event::Start(tag) => self.start_block(&tag),
            Event::End(tag) => self.end_block(tag),
            _ => {}
        }
    }

    fn start_block(&mut self, tag: &Tag<'_>) {
        match tag {
            Tag::Heading { .. } | Tag::Paragraph | Tag::CodeBlock(_) | Tag::Table(_) => {
                self.separate_blocks()
            }
            Tag::List(first) => {
                if self.numbers.is_empty() {
                    self.separate_blocks()
                } else {
                    self.write_text()
                }
                self.numbers.push(*first);
            }
            Tag::Item => {
                let number = self.numbers.last_mut().and_then(Option::as_mut);
                self.marks.push(number.map_or_else(
                    || "- ".to_owned(),
                    |next| format!("{}. ", std::mem::replace(next, *next + 1)),
                ));
            }
            Tag::TableHead | Tag::TableRow => self.rows.push(Vec::new()),
            _ => {}
        }
    }

    fn end_block(&mut self, tag: TagEnd) {
        match tag {
            TagEnd::Heading(level) => self.write_heading(level),
            TagEnd::Paragraph | TagEnd::HtmlBlock => self.write_text(),
            TagEnd::Item => {
                self.write_text();
                self.marks.pop();
            }
            TagEnd::List(_) => _ = self.numbers.pop(),
            TagEnd::CodeBlock => self.write_code(),
            TagEnd::TableCell => {
                if let Some(row) = self.rows.last_mut() {
                    row.push(std::mem::take(&mut self.text));
                }
            }
            TagEnd::Table => self.write_table(),
            _ => {}
        }
    }

    fn separate_blocks(&mut self) {
        self.write_text();
        if !std::mem::take(&mut self.is_first) {
            writeln!(self.page);
        }
    }

    fn write_text(&mut self) {
        let text = std::mem::take(&mut self.text);
        if !text.is_empty() {
            self.page.item(&self.marks.concat(), text.trim().replace('\n', " ").as_str());
            self.marks.iter_mut().for_each(|mark| *mark = " ".repeat(mark.len()));
        }
    }

    fn write_heading(&mut self, level: HeadingLevel) {
        let lines = super::wrap(&std::mem::take(&mut self.text), self.page.style.width);
        for line in &lines {
            let line = paint_bold(line, self.page.style);
            writeln!(self.page, "{line}");
        }
        let width = lines.iter().map(|line| super::display_width(line)).max().unwrap_or(0);
        writeln!(self.page, "{}", if level == HeadingLevel::H1 { "=" } else { "-" }.repeat(width));
    }

    /// Without an indent: the end of a here-document must be at the start of its line.
    fn write_code(&mut self) {
        let code = std::mem::take(&mut self.text);
        let indent = if code.contains("<<") { "" } else { "    " };
        for line in code.lines() {
            let line = paint(line, AnsiColor::Cyan, self.page.style);
            writeln!(self.page, "{indent}{line}");
        }
    }

    /// Cells are sentences with commands, so each row is an item of a list.
    fn write_table(&mut self) {
        let rows = std::mem::take(&mut self.rows);
        let Some((header, rows)) = rows.split_first() else { return };
        for row in rows {
            for (at, (name, cell)) in
                header.iter().zip(row).enumerate().filter(|(_, (_, cell))| !cell.is_empty())
            {
                match at {
                    0 => self.page.item("- ", cell),
                    _ if header.len() == 2 || name.is_empty() => self.page.item("  -> ", cell),
                    _ => self.page.item("  ", &format!("{name}: {cell}")),
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::{Style, display_width};
    use crate::runbook::PAGES;

    const TERMINAL: Style = Style { color: false, width: Some(80), verbose: false };

    #[test]
    fn only_code_is_wider_than_the_terminal_and_it_is_whole() {
        for runbook in PAGES {
            let text = Page::draw_text(TERMINAL, |page| write_runbook(runbook.text, page));
            assert!(!text.contains("```") && !text.contains("|---") && !text.contains("\n## "), "{text}");
            let blocks = runbook.text.split("```").skip(1).step_by(2);
            let code: Vec<&str> = blocks.flat_map(|block| block.lines().skip(1)).map(str::trim).collect();
            assert!(code.iter().all(|line| text.contains(line)), "{text}");
            for line in text.lines().filter(|line| display_width(line) > 80) {
                assert!(
                    code.contains(&line.trim()) || line.matches('`').count() > 1,
                    "{}: {line}",
                    runbook.name
                );
            }
        }
    }

    #[test]
    fn lists_and_tables_are_readable() {
        let markdown =
            "# Title\n\nOne\n**two**.\n\n1. a\n   - b\n2. c\n\n| if | then |\n|---|---|\n| x | `y z` |\n";
        let text = Page::draw_text(TERMINAL, |page| write_runbook(markdown, page));
        assert_eq!(text, "Title\n=====\n\nOne two.\n\n1. a\n   - b\n2. c\n\n- x\n  -> `y z`\n");
    }
}
