//! The messages of checks are written for many things. This makes them right for one.

use crate::value::pluralize;

/// What checks count. Other words after a number are verbs, as in "term 1 differs".
const NOUNS: &str = "append commit connection day entry file follower fsync heartbeat key list member message node observer \
                     pause request revision sample segment server session snapshot sync time transaction voter watch write \
                     znode";

const VERBS: [(&str, &str); 11] = [
    ("are", "is"),
    ("were", "was"),
    ("have", "has"),
    ("do", "does"),
    ("accept", "accepts"),
    ("answer", "answers"),
    ("expire", "expires"),
    ("see", "sees"),
    ("serve", "serves"),
    ("tolerate", "tolerates"),
    ("wait", "waits"),
];

/// `text` follows the number 1. Appends its noun and its verb to `sentence`, and returns the rest.
pub(super) fn agree_with_one<'t>(text: &'t str, sentence: &mut String) -> &'t str {
    let (word, rest) = split_word(text);
    let Some(noun) = NOUNS.split(' ').find(|noun| pluralize(noun) == word) else { return text };
    sentence.push(' ');
    sentence.push_str(noun);
    let (word, after_verb) = split_word(rest);
    let Some((_, verb)) = VERBS.iter().find(|(plural, _)| *plural == word) else { return rest };
    sentence.push(' ');
    sentence.push_str(verb);
    after_verb
}

/// The word after a space, and what follows it.
fn split_word(text: &str) -> (&str, &str) {
    let Some(text) = text.strip_prefix(' ') else { return ("", text) };
    text.split_at(text.find(|character: char| !character.is_ascii_lowercase()).unwrap_or(text.len()))
}
