//! What the next start of a server does with `raft/peers.json` (hashicorp/consul agent/consul/server.go, setupRaft).

use crate::facts::{ConsulPeersFile, ConsulStoredServer};
use crate::format::consul::parse_peers;
use crate::trust;
use std::io;
use std::path::Path;

/// Default ports of Consul that are not the server port.
const OTHER_PORTS: [(&str, &str); 7] = [
    ("8500", "HTTP"),
    ("8501", "HTTPS"),
    ("8502", "gRPC"),
    ("8503", "gRPC"),
    ("8301", "LAN gossip"),
    ("8302", "WAN gossip"),
    ("8600", "DNS"),
];

/// The id of a server from its data directory; `None` if there is none yet.
pub fn read_node_id(data: &Path) -> Option<String> {
    trust::read_text(data.join("node-id")).ok().map(|id| id.trim().to_owned())
}

/// Reads the file in the directory `raft`; `None` without one. `node_id` is that of the server, and `previous` are the
/// members in its newest snapshot.
pub fn read_peers_file(
    raft: &Path,
    node_id: Option<&str>,
    previous: &[ConsulStoredServer],
) -> Option<ConsulPeersFile> {
    let bytes = match trust::read_limited(&raft.join("peers.json"), trust::SETTINGS_LIMIT) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return None,
        Err(error) => {
            let problems = vec![format!("it cannot be read: {error}")];
            return Some(ConsulPeersFile { problems, ..ConsulPeersFile::default() });
        }
    };
    let mut peers = ConsulPeersFile { used: raft.join("peers.info").exists(), ..ConsulPeersFile::default() };
    match parse_peers(&bytes) {
        Ok(servers) => {
            peers.problems = find_problems(&servers, node_id, previous);
            peers.servers = servers;
        }
        Err(why) => peers.problems.push(format!("{why}: the server does not start")),
    }
    if !peers.used {
        peers.problems =
            vec!["raft/peers.info is missing: the next start deletes peers.json without using it".to_owned()];
    }
    Some(peers)
}

/// For a server whose log is empty, in term 0 and without a snapshot: raft then refuses to recover it ("refused to recover
/// cluster with no initial state", hashicorp/raft api.go RecoverCluster).
pub fn report_missing_data(peers: &mut ConsulPeersFile) {
    // Without `peers.info`, the start only deletes the file.
    if peers.used {
        let why =
            "this server has no data: it does not start with peers.json. Remove the file and let it join";
        peers.problems = vec![why.to_owned()];
    }
}

/// Why a list that a server accepts does not lead to a cluster with a leader.
fn find_problems(
    servers: &[ConsulStoredServer],
    node_id: Option<&str>,
    previous: &[ConsulStoredServer],
) -> Vec<String> {
    let mut problems = Vec::new();
    if let Some(id) = node_id.filter(|id| servers.iter().all(|server| server.id != *id)) {
        problems.push(format!(
            "it does not list the node id of this server ({id}): the server cannot vote or lead"
        ));
    }
    for server in servers {
        if !is_node_id(&server.id) {
            let id = &server.id;
            problems.push(format!("{id} is not a node id: the id of a server is in its file node-id"));
        }
        let before = previous.iter().find(|other| other.id == server.id);
        problems.extend(find_port_problem(&server.address, before.map(|server| server.address.as_str())));
    }
    problems
}

/// Node ids are UUIDs.
pub(super) fn is_node_id(id: &str) -> bool {
    let lengths = id.split('-').map(str::len);
    lengths.eq([8, 4, 4, 4, 12]) && id.bytes().all(|byte| byte == b'-' || byte.is_ascii_hexdigit())
}

fn find_port_problem(address: &str, before: Option<&str>) -> Option<String> {
    let port = |address: &str| -> Option<String> {
        let (_, port) = address.rsplit_once(':')?;
        port.parse::<u16>().is_ok().then(|| port.to_owned())
    };
    let Some(own) = port(address) else {
        return Some(format!(
            "{address} has no port: other servers cannot reach it; the server port is 8300 by default"
        ));
    };
    let before = before.and_then(port);
    if before.as_ref() == Some(&own) {
        return None;
    }
    if let Some((_, name)) = OTHER_PORTS.iter().find(|(other, _)| *other == own) {
        return Some(format!(
            "{address} has the {name} port: other servers cannot reach it; the server port is 8300 by default"
        ));
    }
    let before = before?;
    Some(format!(
        "{address} has another port than in the newest snapshot ({before}): it must be the server port"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "c7969987-8f61-509f-874b-7b2810a6c7f0";

    fn problems(address: &str, id: &str, previous: &str) -> Vec<String> {
        let dir = tempfile::tempdir().expect("a directory");
        let text = format!(r#"[{{"id":"{id}","address":"{address}"}}]"#);
        std::fs::write(dir.path().join("peers.json"), text).expect("written");
        std::fs::write(dir.path().join("peers.info"), "").expect("written");
        let server = ConsulStoredServer { id: ID.into(), address: previous.into(), ..Default::default() };
        read_peers_file(dir.path(), Some(ID), &[server]).expect("is there").problems
    }

    #[test]
    fn a_list_that_leads_to_no_leader_is_reported() {
        assert_eq!(problems("10.0.0.1:8300", ID, "10.0.0.9:8300"), [""; 0]);
        assert_eq!(problems("10.0.0.1:8500", ID, "10.0.0.1:8500"), [""; 0], "it is the server port there");
        for (address, id, says) in [
            ("10.0.0.1:8500", ID, "HTTP port"),
            ("10.0.0.1", ID, "has no port"),
            ("10.0.0.1:4000", ID, "another port than in the newest snapshot (8300)"),
        ] {
            let found = problems(address, id, "10.0.0.1:8300");
            assert!(found.len() == 1 && found[0].contains(says), "{found:?}");
        }
        let named = problems("10.0.0.1:8300", "n1", "10.0.0.1:8300");
        assert!(
            named.len() == 2 && named[0].contains(ID) && named[1].contains("n1 is not a node id"),
            "{named:?}"
        );
    }

    #[test]
    fn without_peers_info_the_list_is_not_used() {
        let dir = tempfile::tempdir().expect("a directory");
        assert!(read_peers_file(dir.path(), None, &[]).is_none());
        std::fs::write(dir.path().join("peers.json"), "[]").expect("written");
        let peers = read_peers_file(dir.path(), None, &[]).expect("is there");
        assert!(!peers.used && peers.problems[0].contains("peers.info is missing"), "{peers:?}");
        std::fs::write(dir.path().join("peers.info"), "").expect("written");
        let peers = read_peers_file(dir.path(), None, &[]).expect("is there");
        assert!(peers.used && peers.problems[0].contains("does not start"), "{peers:?}");
    }
}
