//! `quorate inspect` on files of Vault, for people.
use super::Page;
use super::files::{FilesDetail, MAX_ROWS, write_remarks, write_stored_damages, write_verdict};
use super::text::escape;
use crate::facts::{VaultData, VaultFiles, VaultLog};
use crate::value::{format_bytes, format_count};

pub(super) fn write_vault_files(files: &VaultFiles, detail: FilesDetail, page: &mut Page) {
    let (kind, sound) = match files.is_snapshot {
        true => ("snapshot", "its checksums match; only its keys can prove that it unseals"),
        false => ("data", "its structure is undamaged; only its keys can verify the values"),
    };
    page.paragraph(&format!("{}  Vault {kind}", escape(&files.path)));
    write_verdict(files.verdict, files.damages.len() as u64 + files.more_damages, sound, page);
    write_stored_damages(&files.damages, files.more_damages, page);
    write_remarks(&files.unread, &files.notes, page);
    if let Some(data) = files.data.as_ref().filter(|data| data.index > 0) {
        write_data(data, page);
        if detail == FilesDetail::Full {
            write_tables(data, page);
        }
    }
    files.log.iter().for_each(|log| write_log(log, page));
}

fn write_data(data: &VaultData, page: &mut Page) {
    page.heading("Data");
    page.fact("raft index", &format!("{} of term {}", data.index, data.term));
    page.fact(
        "entries",
        &format!("{} in {}", data.entries.total.count, format_bytes(data.entries.total.bytes)),
    );
    page.fact("leases", &data.leases.to_string());
    page.fact("opens with", &data.seal.as_ref().map_or("unknown".to_owned(), |seal| seal.describe_keys()));
    if page.style.verbose && !data.sha256.is_empty() {
        page.fact("sha256", &data.sha256);
    }
}

fn write_tables(data: &VaultData, page: &mut Page) {
    let servers = data.servers.iter().map(|server| {
        vec![
            escape(&server.id),
            if server.voter { "voter" } else { "non-voter" }.to_owned(),
            escape(&server.address),
        ]
    });
    page.table(&["SERVER", "ROLE", "ADDRESS"], &servers.collect::<Vec<_>>(), &["SERVER", "ADDRESS"]);
    let mut all: Vec<_> = data.entries.prefixes.iter().collect();
    all.sort_by_key(|one| std::cmp::Reverse(one.totals.bytes));
    let shown = page.visible_rows(all.len(), MAX_ROWS);
    let rows = all[..shown]
        .iter()
        .map(|one| vec![escape(&one.prefix), one.totals.count.to_string(), format_bytes(one.totals.bytes)]);
    page.table(&["PREFIX", "ENTRIES", "BYTES"], &rows.collect::<Vec<_>>(), &["PREFIX"]);
    page.more_rows(all.len() - shown, "prefixes");
}

fn write_log(log: &VaultLog, page: &mut Page) {
    page.heading("Log");
    page.fact("store", log.store.name());
    page.fact("term", &log.current_term.map_or("none".to_owned(), |term| term.to_string()));
    page.fact(
        "last entry",
        &log.last
            .zip(log.last_term)
            .map_or("none".to_owned(), |(index, term)| format!("{index} of term {term}")),
    );
    page.fact("in log only", &format_count(log.unapplied, "entry"));
}
