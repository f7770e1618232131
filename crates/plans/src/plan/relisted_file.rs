//! A temporary copy of a ZooKeeper snapshot or log, with the member list of the rebuilt ensemble.

use crate::backend::zookeeper::parse::parse_member_list;
use crate::error::{ErrorChain, ErrorContext};
use crate::files::FileSource;
use crate::format::zookeeper::{FileName, StoredLists};
use std::io::{self, BufWriter, Write};
use std::path::Path;
use tempfile::{NamedTempFile, TempPath};

pub(super) struct RelistedFile {
    /// What a server has to call it.
    pub(super) name: String,
    pub(super) path: TempPath,
}

/// `None` if there are no `lines`, or if the file names no other servers than they do.
pub(super) async fn relist_file(path: &Path, lines: &[String]) -> Result<Option<RelistedFile>, ErrorChain> {
    let file = path.file_name().and_then(|name| FileName::parse(name.to_str()?));
    let Some(file) = file.filter(|_| !lines.is_empty()) else { return Ok(None) };
    let (from, text) = (path.to_owned(), format_list(lines));
    let written = tokio::task::spawn_blocking(move || write_copy(&from, file, &text)).await;
    let written = written.map_err(io::Error::other).and_then(|written| written);
    written.with_context(|| format!("cannot replace the member list in {}", path.display()))
}

/// Formats the list as a server writes it: with the role of each server, and with version 0 for a list in zoo.cfg.
fn format_list(lines: &[String]) -> String {
    let format_line = |line: &String| {
        let line: String = line.split_whitespace().collect();
        let (peer, client) = line.split_at(line.find(';').unwrap_or(line.len()));
        let has_role = peer.ends_with(":participant") || peer.ends_with(":observer");
        format!("{peer}{}{client}\n", if has_role { "" } else { ":participant" })
    };
    lines.iter().map(format_line).collect::<String>() + "version=0"
}

fn write_copy(path: &Path, file: FileName, text: &str) -> io::Result<Option<RelistedFile>> {
    let source = FileSource::open(path)?;
    // The run has verified every file that a server needs, so no server gets anything from this one.
    let Ok(stored) = StoredLists::read(&source, file) else { return Ok(None) };
    let list_peers = |text: &str| {
        let servers = parse_member_list(text)?.servers;
        Some(servers.into_iter().map(|(id, server)| (id, server.quorum)).collect::<Vec<_>>())
    };
    let wanted = list_peers(text);
    if stored
        .texts()
        .filter_map(|old| list_peers(&String::from_utf8_lossy(old)))
        .all(|old| Some(old) == wanted)
    {
        return Ok(None);
    }
    // Beside the copy, which has to stay as it was verified.
    let mut copy = BufWriter::new(NamedTempFile::new_in(path.ancestors().nth(3).unwrap_or(path))?);
    stored.write_replaced(&source, text.as_bytes(), &mut copy)?;
    copy.flush()?;
    let name = match file {
        FileName::Snapshot(zxid, _) => format!("snapshot.{:x}", zxid.0),
        FileName::Log(zxid) => format!("log.{:x}", zxid.0),
    };
    Ok(Some(RelistedFile { name, path: copy.into_parts().0.into_temp_path() }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_line_gets_its_role() {
        let lines = ["server.1 = a:1:2", "server.2=b:1:2;3", "server.3=c:1:2:observer;3"].map(str::to_owned);
        let expected =
            "server.1=a:1:2:participant\nserver.2=b:1:2:participant;3\nserver.3=c:1:2:observer;3\nversion=0";
        assert_eq!(format_list(&lines), expected);
    }
}
