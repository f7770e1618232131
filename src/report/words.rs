//! The fixed words of a report, when one is read again. Renderers do not escape them, so only plain ones are accepted.

use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};

/// As an alias, because serde would borrow a `&str` from the input.
pub(super) type Word = &'static str;

const MAX_WORD_BYTES: usize = 64;

/// Each word is allocated once, and never freed. All checks together have some hundreds.
const MAX_WORDS: usize = 10_000;
static WORDS: Mutex<BTreeSet<Word>> = Mutex::new(BTreeSet::new());

fn intern_word<E: Error>(text: String) -> Result<Word, E> {
    let mut words = WORDS.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(word) = words.get(text.as_str()) {
        return Ok(word);
    }
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b" -_./".contains(&byte));
    if !is_plain || text.len() > MAX_WORD_BYTES || words.len() >= MAX_WORDS {
        return Err(E::custom("a name that quorate does not write"));
    }
    let word: Word = text.leak();
    words.insert(word);
    Ok(word)
}

pub(super) fn read_word<'de, D: Deserializer<'de>>(input: D) -> Result<Word, D::Error> {
    intern_word(String::deserialize(input)?)
}

pub(super) fn read_optional_word<'de, D: Deserializer<'de>>(input: D) -> Result<Option<Word>, D::Error> {
    Option::<String>::deserialize(input)?.map(intern_word).transpose()
}

pub(super) fn read_evidence<'de, D: Deserializer<'de>>(input: D) -> Result<Box<[(Word, Value)]>, D::Error> {
    let values = BTreeMap::<String, Value>::deserialize(input)?;
    values.into_iter().map(|(name, value)| Ok((intern_word(name)?, value))).collect()
}
