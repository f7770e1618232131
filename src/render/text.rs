//! Text that is safe to show: whatever a server put into a name or a key cannot drive the terminal.

use std::fmt::Write as _;
use textwrap::core::Word;
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_width::UnicodeWidthStr;

/// Replaces control characters (C0, DEL, C1) and characters that reorder or hide text by a visible escape.
pub fn escape(text: &str) -> String {
    if is_plain(text) || !text.chars().any(is_unsafe_char) {
        return text.to_owned();
    }
    let mut safe = String::with_capacity(text.len() + 8);
    for character in text.chars() {
        if is_unsafe_char(character) {
            let _ = if (character as u32) < 0x100 {
                write!(safe, "\\x{:02x}", character as u32)
            } else {
                write!(safe, "\\u{{{:x}}}", character as u32)
            };
        } else {
            safe.push(character);
        }
    }
    safe
}

/// Printable ASCII: each byte is one column.
fn is_plain(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

/// Control characters, invisible characters, characters that change the text direction, and characters that XML does
/// not allow.
pub(super) fn is_unsafe_char(character: char) -> bool {
    character.is_control()
        || matches!(character,
            '\u{ad}' | '\u{61c}' | '\u{180e}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}' | '\u{fffe}' | '\u{ffff}'
            | '\u{e0000}'..='\u{e007f}')
}

/// [`escape`] for each line of a text that has several.
pub fn escape_lines(text: &str) -> String {
    text.split('\n').map(escape).collect::<Vec<_>>().join("\n")
}

/// Columns that `text` takes on a terminal.
pub fn display_width(text: &str) -> usize {
    if is_plain(text) { text.len() } else { UnicodeWidthStr::width(text) }
}

/// Breaks `text` into lines of at most `width` columns at spaces, and inside a word only where it is longer than a
/// line. Paths, URLs, options and what is between backticks are never broken, so that they can be copied. No `width`: one line.
pub fn wrap(text: &str, width: Option<usize>) -> Vec<String> {
    wrap_keeping(text, width, |word| is_path_or_code(word) || word.starts_with("--") || word.contains("://"))
}

/// For a table, whose columns a long URL would move.
pub(super) fn wrap_tightly(text: &str, width: Option<usize>) -> Vec<String> {
    wrap_keeping(text, width, is_path_or_code)
}

fn is_path_or_code(word: &str) -> bool {
    word.matches('`').count() > 1 || word.starts_with('/') || word.starts_with("./")
}

fn wrap_keeping(text: &str, width: Option<usize>, stays_whole: fn(&str) -> bool) -> Vec<String> {
    let Some(width) = width else { return vec![text.to_owned()] };
    let mut pieces = Vec::new();
    for word in measure_words(text) {
        if word.width <= width || stays_whole(&word) {
            pieces.push(word);
        } else {
            pieces.extend(word.break_apart(width));
        }
    }
    wrap_first_fit(&pieces, &[width as f64]).into_iter().map(join_words).collect()
}

/// Each word has the spaces that follow it.
fn measure_words(text: &str) -> impl Iterator<Item = Word<'_>> {
    let mut rest = text.trim_start_matches(' ');
    split_words(text).filter(|word| !word.is_empty()).map(move |word| {
        let after = &rest[word.len()..];
        rest = after.trim_start_matches(' ');
        Word { word, whitespace: &after[..after.len() - rest.len()], penalty: "", width: display_width(word) }
    })
}

fn join_words(words: &[Word<'_>]) -> String {
    let mut line: String = words.iter().flat_map(|word| [word.word, word.whitespace]).collect();
    line.truncate(line.trim_end_matches(' ').len());
    line
}

/// Splits the text at the spaces that are not between a pair of backticks.
pub(super) fn split_words(text: &str) -> impl Iterator<Item = &str> {
    let mut backticks_left = text.matches('`').count() / 2 * 2;
    text.split(move |character| {
        backticks_left -= usize::from(character == '`' && backticks_left > 0);
        character == ' ' && backticks_left.is_multiple_of(2)
    })
}

/// The places of the colons, semicolons and full stops that end a word outside of a command.
pub(super) fn list_clause_ends(text: &str) -> impl Iterator<Item = usize> {
    let mut next = 0;
    split_words(text).filter_map(move |word| {
        next += word.len() + 1;
        (next < text.len() && word.ends_with([':', ';', '.'])).then(|| next - 2)
    })
}

/// The words that fit into so many rows, with an ellipsis for the rest.
pub(super) fn shorten(text: &str, width: Option<usize>, rows: usize) -> String {
    if wrap(text, width).len() <= rows {
        return text.to_owned();
    }
    let mut lines = wrap(text, width.map(|width| width.saturating_sub(1)));
    lines.truncate(rows);
    format!("{}…", lines.join(" ").trim_end_matches([',', ':', ';']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_drives_the_terminal() {
        assert_eq!(escape("n1\x1b[2J\n\u{9b}\u{202e}x"), "n1\\x1b[2J\\x0a\\x9b\\u{202e}x");
        assert_eq!(escape("plain – text"), "plain – text");
    }

    #[test]
    fn a_command_stays_on_one_line() {
        assert_eq!(wrap("run `a b c d`, then e", Some(6)), ["run", "`a b c d`,", "then e"]);
        assert_eq!(wrap("a `b c d", Some(4)), ["a `b", "c d"]);
        assert_eq!(list_clause_ends("a: `b; c` d; e.").collect::<Vec<_>>(), [1, 11]);
        assert_eq!(shorten("aa bb, cc dd", Some(7), 1), "aa bb…");
    }

    #[test]
    fn wraps_at_spaces() {
        assert_eq!(wrap("aa bb cc", Some(5)), ["aa bb", "cc"]);
        assert_eq!(wrap("aaaaaaa b", Some(5)), ["aaaaa", "aa b"]);
        assert_eq!(wrap("日本語 b", Some(4)), ["日本", "語 b"]);
        assert_eq!(wrap(" a  b  cc", Some(5)), ["a  b", "cc"]);
        assert_eq!(wrap("", Some(5)), [""]);
        assert_eq!(wrap("aa bb", None), ["aa bb"]);
        assert_eq!(wrap("in /a/long/path b", Some(5)), ["in", "/a/long/path", "b"]);
    }
}
