//! Connections from a member's machine to the peer ports of the others. Nothing is sent on them.

use super::Measurement;
use super::place::Server;
use crate::address::Address;
use crate::error::ErrorChain;
use crate::facts::activity::{LinkState, PeerLink};
use crate::facts::{Facts, Member, Observed, QuorumRead};
use crate::transport::Deadline;
use std::time::Duration;

/// Takes pairs of host and port, and prints for each its host, its port, the exit code of the attempt, and its message.
const TRY_PORTS: &str = r#"
has() { command -v "$1" >/dev/null; }
if has timeout && has bash; then
    try() { timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2"; }
elif has timeout && nc --help 2>&1 | grep -q -- '-e PROG'; then
    # BusyBox has two kinds of nc. That of Alpine gives a reason only with -v, which the other does not take.
    verbose=$(nc --help 2>&1 | grep -q '^[[:space:]]-v' && echo -v)
    try() { timeout 2 nc $verbose "$1" "$2" -e true; }
else
    echo "it takes timeout, and bash or the nc of BusyBox" >&2; exit 1
fi
export LC_ALL=C
while [ $# -gt 1 ]; do
    (said=$(try "$1" "$2" 2>&1); echo "$1 $2 $? $(echo "$said" | head -n 1)") &
    shift 2
done
wait
"#;
const ATTEMPT: Duration = Duration::from_secs(2);

pub(super) async fn try_links(
    server: &Server,
    member: &Member,
    run: &Measurement<'_>,
) -> Result<Vec<PeerLink>, ErrorChain> {
    let peers = run.facts.common.members.iter().filter(|peer| peer.label() != member.label());
    let addresses = peers.flat_map(|peer| {
        let unproven = peer.peer_urls.iter().skip(usize::from(is_connected(run.facts, member, peer)));
        unproven.filter_map(move |url| Some((peer, Address::parse(url, false, 0).ok()?)))
    });
    // The addresses come from a member, and become a part of a path.
    let is_plain = |host: &str| {
        !host.starts_with('-')
            && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".:-_".contains(&byte))
    };
    let targets: Vec<(&Member, Address, String)> = addresses
        .filter(|(_, address)| address.port != 0 && is_plain(&address.host))
        .map(|(peer, address)| (peer, address.clone(), address.port.to_string()))
        .collect();
    if targets.is_empty() {
        return Ok(Vec::new());
    }
    let arguments: Vec<&str> =
        targets.iter().flat_map(|(_, address, port)| [address.host.as_str(), port]).collect();
    // At the end, so that the logs are read before a peer complains of a connection without a word.
    run.wait_until_left(Duration::from_millis(500)).await;
    let text = server.place.read_text(TRY_PORTS, &arguments, Deadline::after(ATTEMPT + run.timeout)).await?;
    let describe = |(peer, address, port): &(&Member, Address, String)| {
        let result = text.lines().find_map(|line| line.strip_prefix(&format!("{} {port} ", address.host)))?;
        Some(PeerLink { peer: peer.label(), address: address.authority(), state: parse_state(result)? })
    };
    Ok(targets.iter().filter_map(describe).collect())
}

/// Whether it is known to use the first peer address of the other. A server logs a connection on which nothing is sent, so
/// that one is not tried.
fn is_connected(facts: &Facts, member: &Member, peer: &Member) -> bool {
    let follows = member.leader == Observed::Known(Some(peer.id.clone()));
    let natives = facts.native.etcd().into_iter().flat_map(|etcd| &etcd.members);
    let mut metrics =
        natives.filter(|native| native.id == member.id).filter_map(|native| native.metrics.known());
    // A server takes seconds to notice that a connection is dead.
    let serves = |one: &Member| matches!(one.quorum_read, Observed::Known(QuorumRead::Served { .. }));
    serves(member)
        && (follows || serves(peer) && metrics.any(|metrics| metrics.active_peers.get(&peer.id) > Some(&0.0)))
}

/// `None` for a failure that says nothing about the link.
fn parse_state(result: &str) -> Option<LinkState> {
    const UNREACHABLE: [&str; 8] = [
        "bad address",
        "denied",
        "not permitted",
        "No route",
        "unreachable",
        "not known",
        "name resolution",
        "No address",
    ];
    match result.split_once(' ')? {
        ("0", _) => Some(LinkState::Open),
        // GNU's `timeout`, and that of BusyBox.
        ("124" | "143", _) => Some(LinkState::Silent),
        (_, said) if said.contains("refused") => Some(LinkState::Refused),
        (_, said) => UNREACHABLE.iter().any(|words| said.contains(words)).then_some(LinkState::Unreachable),
    }
}
