//! Variables as systemd reads them: systemd.exec(5) on `EnvironmentFile=`, and systemd.service(5) on command lines.

use std::collections::BTreeMap;
use std::iter::Peekable;
use std::str::Chars;

const LINE_ENDS: [char; 2] = ['\n', '\r'];
const BLANKS: [char; 2] = [' ', '\t'];

/// Reads an environment file. It is no shell script: `export A=1` sets nothing, and `#` begins a comment only before a name.
pub(super) fn parse_variables(text: &str) -> BTreeMap<String, String> {
    let mut variables = BTreeMap::new();
    let mut chars = text.chars().peekable();
    while let Some(first) = chars.find(|c| !c.is_ascii_whitespace()) {
        let is_comment = matches!(first, '#' | ';');
        let mut name = first.to_string();
        name.extend(std::iter::from_fn(|| {
            chars.next_if(|c| !LINE_ENDS.contains(c) && (is_comment || *c != '='))
        }));
        if chars.next() != Some('=') {
            continue;
        }
        let value = read_value(&mut chars);
        let name = name.trim_end_matches(BLANKS);
        if !first.is_ascii_digit() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_') {
            variables.insert(name.to_owned(), value);
        }
    }
    variables
}

/// Quotes count only at the start of the value, or after other quotes.
fn read_value(chars: &mut Peekable<Chars<'_>>) -> String {
    let mut value = String::new();
    while let Some(start) = chars.next_if(|c| BLANKS.contains(c) || matches!(c, '"' | '\'')) {
        while let Some(c) = (!BLANKS.contains(&start)).then(|| chars.next()).flatten().filter(|c| *c != start)
        {
            match (start, c) {
                ('"', '\\') => match chars.next() {
                    Some(special @ ('"' | '\\' | '`' | '$')) => value.push(special),
                    Some('\n') | None => {}
                    Some(other) => value.extend(['\\', other]),
                },
                _ => value.push(c),
            }
        }
    }
    let mut kept = value.len();
    while let Some(c) = chars.next().filter(|c| !LINE_ENDS.contains(c)) {
        match c {
            '\\' => value.extend(chars.next().filter(|c| !LINE_ENDS.contains(c))),
            _ => value.push(c),
        }
        if !BLANKS.contains(&c) {
            kept = value.len();
        }
    }
    value.truncate(kept);
    value
}

/// Splits at white space outside quotes: the value of a `$NAME`, or `Environment=` as `systemctl show` prints it.
pub(super) fn split_words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        match c {
            '\\' => word.get_or_insert_default().extend(chars.next()),
            _ if quote == Some(c) => quote = None,
            '"' | '\'' if quote.is_none() => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            _ if quote.is_none() && c.is_ascii_whitespace() => words.extend(word.take()),
            _ => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    words
}

/// Replaces `${NAME}` and `$$`, once. A name without a value stays: systemd has variables of its own, and a file may have been
/// unreadable, so an empty value could make the path of something else.
pub(super) fn expand_word(mut rest: &str, variables: &BTreeMap<String, String>) -> String {
    let mut word = String::new();
    while let Some((before, after)) = rest.split_once('$') {
        word.push_str(before);
        let named = after.strip_prefix('{').and_then(|after| after.split_once('}'));
        let known = named.and_then(|(name, after)| Some((variables.get(name)?.as_str(), after)));
        let (value, after) = known.unwrap_or(("$", after.strip_prefix('$').unwrap_or(after)));
        word.push_str(value);
        rest = after;
    }
    word + rest
}
