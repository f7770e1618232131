//! Lists of endpoints as people write and paste them.

use crate::error::{ErrorChain, bail};
use crate::facts::BackendKind;

/// The entries of a list, without spaces and empty entries, and with each scheme in lower case.
pub fn split_list(text: &str) -> impl Iterator<Item = String> {
    // As etcd logs a list, or as JSON has it. An IPv6 address has no slash in its brackets.
    let inside = text.trim().strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    let text = inside.filter(|inside| inside.contains("://")).unwrap_or(text);
    let is_socket = text.contains(":///");
    let entries = text.split(move |c: char| c == ',' || c.is_whitespace() && !is_socket);
    entries.map(|entry| entry.trim().trim_matches(['"', '\''])).filter(|entry| !entry.is_empty()).map(
        |entry| match entry.split_once("://") {
            Some((scheme, rest)) => format!("{}://{rest}", scheme.to_ascii_lowercase()),
            None => entry.to_owned(),
        },
    )
}

/// Takes the path from the end of an entry of ZooKeeper's connect string, such as `zk3:2181/kafka`, into `chroot`.
pub fn take_chroot(endpoint: &mut String, chroot: &mut Option<String>) -> Result<(), ErrorChain> {
    let host_at = endpoint.find("://").map_or(0, |at| at + 3);
    let Some(at) = endpoint[host_at..].find('/').filter(|at| *at > 0) else { return Ok(()) };
    let path = endpoint[host_at + at..].trim_end_matches('/').to_owned();
    if path.is_empty() || endpoint.contains(['@', '?']) {
        return Ok(());
    }
    if path[1..].split('/').any(|part| matches!(part, "" | "." | "..")) || path.contains(char::is_control) {
        bail!("the chroot is not the path of a znode: write it as /kafka");
    }
    if let Some(other) = chroot.replace(path.clone()).filter(|other| *other != path) {
        bail!("there are two chroots, {other} and {path}: write one, after the last server");
    }
    endpoint.truncate(host_at + at);
    Ok(())
}

/// The system whose clients use the port of the first entry by default.
pub fn guess_backend(list: &str) -> Option<BackendKind> {
    let first = split_list(list).next()?;
    let authority = first.rsplit("://").next()?.split('/').next()?;
    let port = authority.rsplit_once(':')?.1.parse().ok()?;
    BackendKind::ALL.into_iter().find(|backend| backend.profile().client.ports.contains(&port))
}
