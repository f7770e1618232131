//! Files on disk, for people: damage first, then their content.

use super::Page;
use super::consul_files::write_consul_files;
use super::etcd_files::write_etcd_files;
use super::text::escape;
use super::vault_files::write_vault_files;
use super::zookeeper_files::write_zookeeper_files;
use crate::facts::{FileFacts, FilesVerdict, Reason, StoredDamage};
use anstyle::AnsiColor;

/// Rows of a table or list that are shown without `--verbose`.
pub(super) const MAX_ROWS: usize = 12;

/// How much of the content is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FilesDetail {
    /// Without the tables of members, entries and prefixes of etcd.
    Summary,
    Full,
}

/// Writes the content of files of any system.
pub fn write_files(files: &FileFacts, detail: FilesDetail, page: &mut Page) {
    match files {
        FileFacts::Etcd(files) => write_etcd_files(files, detail, page),
        FileFacts::Zookeeper(files) => write_zookeeper_files(files, page),
        FileFacts::Consul(files) => write_consul_files(files, page),
        FileFacts::Vault(files) => write_vault_files(files, detail, page),
    }
}

/// `sound` says what was verified.
pub(super) fn write_verdict(verdict: FilesVerdict, damages: u64, sound: &str, page: &mut Page) {
    match verdict {
        FilesVerdict::Sound => page.hanging("SOUND", AnsiColor::Green, sound),
        FilesVerdict::Damaged if damages == 1 => page.hanging("DAMAGED", AnsiColor::Red, "in 1 place"),
        FilesVerdict::Damaged => page.hanging("DAMAGED", AnsiColor::Red, &format!("in {damages} places")),
        FilesVerdict::Undecided => {
            page.hanging("UNDECIDED", AnsiColor::Magenta, "some data could not be read");
        }
    }
}

/// The first damages; `more` is the number of further ones.
pub(super) fn write_damages(damages: impl ExactSizeIterator<Item = String>, more: u64, page: &mut Page) {
    let shown = if page.style.verbose { usize::MAX } else { MAX_ROWS };
    let rest = damages.len().saturating_sub(shown) as u64 + more;
    for text in damages.take(shown) {
        page.hanging("  damage", AnsiColor::Red, &escape(&text));
    }
    if rest > 0 {
        let all = if page.style.verbose { "" } else { " (--verbose shows more)" };
        page.hanging("  damage", AnsiColor::Red, &format!("and {rest} more{all}"));
    }
}

pub(super) fn write_stored_damages(damages: &[StoredDamage], more: u64, page: &mut Page) {
    write_damages(damages.iter().map(|damage| format!("{}: {}", damage.at, damage.what)), more, page);
}

pub(super) fn write_remarks(unread: &[Reason], notes: &[String], page: &mut Page) {
    for unread in unread {
        page.hanging("  unread", AnsiColor::Magenta, &escape(unread.as_str()));
    }
    for note in notes {
        page.hanging("  note", AnsiColor::Cyan, &escape(note));
    }
}
