//! Words of commands and scripts: argument vectors for people, and calls of the shell library with data as quoted words.

use super::Ownership;
use crate::quote::shell_join;
use std::path::Path;

pub(super) fn to_argv<'a>(words: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    words.into_iter().map(str::to_owned).collect()
}

pub fn path_text(path: &Path) -> String {
    path.display().to_string()
}

/// Quotes data as one shell word.
pub fn quote_word(text: &str) -> String {
    shell_join(&[text.to_owned()])
}

/// A call with data as its arguments.
pub fn function_call(name: &str, data: &[&str]) -> String {
    let mut line = name.to_owned();
    for one in data {
        line.push(' ');
        line.push_str(&quote_word(one));
    }
    line
}

/// A hex id as etcdctl prints it in `-w fields`; 0 is the id of nothing.
pub fn decimal_id(hex: &str) -> String {
    u64::from_str_radix(hex, 16).unwrap_or(0).to_string()
}

pub(super) fn format_mode(mode: u32) -> String {
    format!("{mode:o}")
}

/// `UID:GID` and permission bits; both empty where nothing is known of the owner.
pub(super) fn owner_and_mode(owner: Option<Ownership>) -> (String, String) {
    owner.map_or_else(Default::default, |own| (format!("{}:{}", own.uid, own.gid), format_mode(own.mode)))
}

pub(super) fn chain_words<'a>(first: &[&'a str], more: &'a [String]) -> Vec<&'a str> {
    first.iter().copied().chain(more.iter().map(String::as_str)).collect()
}
