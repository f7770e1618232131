//! A message of a log, short enough for a screen.

const EXAMPLE_CHARS: usize = 360;
const WORD_CHARS: usize = 64;

/// Leaves out what only developers read, and shortens dumps before it shortens sentences.
pub fn abridge_message(text: &str) -> String {
    let is_detail =
        |word: &&str| ["caller=", "local-member-id=", "logger="].iter().any(|key| word.starts_with(key));
    let words: Vec<_> =
        text.split(' ').filter(|word| !is_detail(word)).map(|word| keep_ends(word, WORD_CHARS)).collect();
    keep_ends(words.join(" ").trim_end_matches(':'), EXAMPLE_CHARS)
}

/// For one row of 80 columns, beside a short label.
pub fn abridge_to_row(text: &str) -> String {
    const ROW_CHARS: usize = 68;
    keep_ends(&abridge_message(text), ROW_CHARS)
}

/// A message begins with what failed, and often ends with why.
fn keep_ends(text: &str, most: usize) -> String {
    let chars: Vec<char> = text.chars().collect();
    if chars.len() <= most {
        return text.to_owned();
    }
    chars[..most / 2].iter().chain(&['…']).chain(&chars[chars.len() - most / 2..]).collect()
}

/// Keeps both ends. A secret must be taken out first, because a part of it is not recognised.
pub(crate) fn shorten(text: String, bytes: usize) -> String {
    if text.len() <= bytes {
        return text;
    }
    let head = text.floor_char_boundary(bytes / 2);
    let tail = text.ceil_char_boundary(text.len() - bytes / 2);
    format!("{} … {}", &text[..head], &text[tail..])
}
