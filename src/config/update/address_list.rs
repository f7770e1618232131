//! Edits a list of addresses, and keeps its layout and its comments. Pure.

use crate::config::endpoints::{split_list, take_chroot};
use toml_edit::{Array, RawString, Value};

/// A new address takes the place of a dropped one while there are some. An element can be a connect string of ZooKeeper, with several
/// addresses and a chroot.
pub(super) fn exchange_addresses(list: &mut Array, dropped: &[String], added: &[String], has_chroot: bool) {
    if !list.trailing_comma() {
        let suffix = list.iter_mut().last().map(take_suffix).unwrap_or_default();
        let trailing = suffix + to_text(Some(list.trailing()));
        list.set_trailing(trailing);
    }
    let mut added = added.iter();
    let mut lost_chroot = None;
    let mut emptied = Vec::new();
    for at in 0..list.len() {
        let mut chroot = None;
        let mut addresses: Vec<String> =
            split_list(list.get(at).and_then(Value::as_str).unwrap_or_default()).collect();
        for address in addresses.iter_mut().filter(|_| has_chroot) {
            // The file was checked, so its chroots are valid.
            let _ = take_chroot(address, &mut chroot);
        }
        if !addresses.iter().any(|address| dropped.contains(address)) {
            continue;
        }
        let exchange = |old: String| if dropped.contains(&old) { added.next().cloned() } else { Some(old) };
        let left: Vec<String> = addresses.into_iter().filter_map(exchange).collect();
        if left.is_empty() {
            lost_chroot = chroot.or(lost_chroot);
            emptied.push(at);
        } else {
            list.replace(at, left.join(",") + &chroot.unwrap_or_default());
        }
    }
    added.for_each(|address| push_address(list, address));
    emptied.into_iter().rev().for_each(|at| remove_element(list, at));
    let last = list.iter().last().and_then(Value::as_str).map(str::to_owned);
    if let Some((last, chroot)) = last.zip(lost_chroot).filter(|(last, chroot)| !last.ends_with(chroot)) {
        list.replace(list.len() - 1, last + &chroot);
    }
}

fn to_text(raw: Option<&RawString>) -> &str {
    raw.and_then(RawString::as_str).unwrap_or_default()
}

fn take_suffix(value: &mut Value) -> String {
    let suffix = to_text(value.decor().suffix()).to_owned();
    value.decor_mut().set_suffix("");
    suffix
}

/// A comment after the last element stays beside that element.
fn push_address(list: &mut Array, address: &str) {
    let last_prefix = list.iter().last().map_or("", |last| to_text(last.decor().prefix()));
    let mut prefix = last_prefix.rfind('\n').map_or(" ", |at| &last_prefix[at..]).to_owned();
    let trailing = to_text(Some(list.trailing())).to_owned();
    if let Some(end) = trailing.rfind('\n').filter(|_| trailing.contains('#')) {
        prefix = format!("{}\n{}", &trailing[..end], prefix.trim_start_matches('\n'));
        list.set_trailing(&trailing[end..]);
    }
    list.push_formatted(Value::from(address).decorated(prefix, ""));
}

/// The comments around the element go to what follows it.
fn remove_element(list: &mut Array, at: usize) {
    let removed = list.remove(at);
    let prefix = to_text(removed.decor().prefix());
    let around = format!("{prefix}{}", to_text(removed.decor().suffix()));
    let next = to_text(list.get(at).map_or(Some(list.trailing()), |next| next.decor().prefix()));
    let joined = match around.rfind('\n').filter(|_| around.contains('#')) {
        Some(end) if next.starts_with('\n') => format!("{}{next}", &around[..end]),
        Some(_) => format!("{around}{}", next.trim_start_matches(' ')),
        None if at == 0 && !next.contains('#') => prefix.to_owned(),
        None => return,
    };
    match list.get_mut(at) {
        Some(next) => next.decor_mut().set_prefix(joined),
        None => list.set_trailing(joined),
    }
}
