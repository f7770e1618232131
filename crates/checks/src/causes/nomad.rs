//! Nomad has the libraries of Consul, and writes many of the same lines.
use memchr::memmem::find;

const OF_NOMAD: [&str; 6] = [
    "==> Nomad agent",
    "==> Starting Nomad",
    "]  nomad: ",
    "] nomad: ",
    " nomad.raft: ",
    "\"@module\":\"nomad",
];
/// A journal can have the lines of several servers.
const OF_OTHERS: [&str; 7] = [
    "agent.server",
    "==> Starting Consul",
    "==> Vault",
    "==> OpenBao",
    "storage.raft",
    "etcdserver",
    "zookeeper",
];

pub fn is_nomad_log(text: &[u8]) -> bool {
    let has_any = |marks: &[&str]| marks.iter().any(|mark| find(text, mark.as_bytes()).is_some());
    has_any(&OF_NOMAD) && !has_any(&OF_OTHERS)
}
