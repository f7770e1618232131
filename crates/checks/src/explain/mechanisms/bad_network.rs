//! The network between the members is slow, or loses packets.

use super::effects::{claim_absence, claim_elections, claim_wait, count_elections};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::format_wait;
use crate::facts::BackendKind;
use crate::facts::activity::PeerTraffic;
use crate::facts::activity::Stage;
use crate::facts::history::ElectionCause;
use std::collections::BTreeSet;

const LEAST_HEARTBEAT_MS: f64 = 10.0;
/// The kernel's round trip includes a delayed acknowledgement, which takes up to 40 ms.
const LEAST_KERNEL_MS: f64 = 50.0;
const LOSSY_SHARE: f64 = 0.03;
const LEAST_RESENT: u64 = 10;

fn list_traffic<'a>(evidence: &Evidence<'a>) -> impl Iterator<Item = (&'a str, PeerTraffic)> + use<'a> {
    evidence.list_members().filter_map(|member| Some((member.name.as_str(), member.peer_traffic?)))
}

/// The member that had to send most again, and the share.
fn find_loss<'a>(evidence: &Evidence<'a>) -> Option<(&'a str, f64)> {
    let lossy = list_traffic(evidence).filter(|(_, traffic)| traffic.resent_segments >= LEAST_RESENT);
    let shares = lossy
        .map(|(member, traffic)| (member, traffic.resent_segments as f64 / traffic.segments.max(1) as f64));
    shares.max_by(|a, b| a.1.total_cmp(&b.1)).filter(|(_, share)| *share >= LOSSY_SHARE)
}

pub(super) fn loses_packets(evidence: &Evidence<'_>) -> bool {
    find_loss(evidence).is_some()
}

/// The kernel's figure counts where there is one, because a heartbeat also waits for a server that does not run.
fn find_delay<'a>(evidence: &Evidence<'a>) -> Option<(&'a str, f64)> {
    let by_kernel = list_traffic(evidence)
        .map(|(member, traffic)| (member, traffic.round_trip_ms))
        .max_by(|a, b| a.1.total_cmp(&b.1));
    // A write waits for the nearest followers.
    let by_heartbeat = evidence
        .list_stages(Stage::Heartbeat)
        .map(|(member, time)| (member, time.mean_ms))
        .min_by(|a, b| a.1.total_cmp(&b.1));
    match (by_kernel, by_heartbeat) {
        (Some(kernel), _) if kernel.1 >= LEAST_KERNEL_MS => Some(kernel),
        (Some((_, kernel_ms)), Some((member, ms))) => {
            Some((member, ms.min(kernel_ms))).filter(|(_, ms)| *ms >= LEAST_HEARTBEAT_MS)
        }
        (None, Some(heartbeat)) => Some(heartbeat).filter(|(_, ms)| *ms >= LEAST_HEARTBEAT_MS),
        (Some(_), None) => None,
        (None, None) => find_probed_delay(evidence),
    }
}

/// etcd probes its peers now and then. The median counts, because the first probe is made during a start.
fn find_probed_delay<'a>(evidence: &Evidence<'a>) -> Option<(&'a str, f64)> {
    let natives = &evidence.facts?.native.etcd()?.members;
    let delays = evidence.list_members().filter_map(|member| {
        let trips = natives
            .iter()
            .find(|native| native.label() == member.name)?
            .metrics
            .known()?
            .peer_rtt
            .values()
            .filter(|trips| trips.count >= 2.0);
        Some((
            member.name.as_str(),
            trips.filter_map(|trips| Some(trips.quantile_bounds(0.5)?.0 * 1000.0)).reduce(f64::min)?,
        ))
    });
    delays.max_by(|a, b| a.1.total_cmp(&b.1)).filter(|(_, ms)| *ms >= LEAST_KERNEL_MS)
}

pub(in crate::explain) fn is_ruled_out(evidence: &Evidence<'_>) -> bool {
    let is_measured = evidence.list_members().all(|member| member.peer_traffic.is_some());
    // Nothing is measured on a link that carries nothing.
    let is_whole =
        [HarmKind::Outage, HarmKind::MemberOut].into_iter().all(|kind| evidence.find_harm(kind).is_none());
    is_measured && is_whole && find_delay(evidence).is_none() && !loses_packets(evidence)
}

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let (loss, delay) = (find_loss(evidence), find_delay(evidence));
    let (title, fit) = match (loss, delay) {
        (Some(_), _) => ("the network between the members loses packets", 0.9),
        (None, Some((_, ms))) => ("the network between the members is slow", claim_wait(ms, evidence).1),
        (None, None) => return None,
    };
    let all: BTreeSet<&str> = evidence.list_members().map(|member| member.name.as_str()).collect();
    // A distant member alone costs no election.
    let is_severe = loss.is_some() || delay.is_some_and(|(_, ms)| ms >= 200.0);
    let elections = count_elections(
        if is_severe { &[ElectionCause::Link, ElectionCause::NotKnown] } else { &[] },
        &all,
        evidence,
    );
    let fix = match evidence.backend {
        _ if loss.is_some() => {
            "Repair the link. Look for a wrong MTU, a full conntrack table, and other traffic that fills it."
        }
        BackendKind::Etcd => {
            "Move the members closer together. Else set --heartbeat-interval to the round trip, and --election-timeout to ten times that."
        }
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
            "Move the voters closer together: each write needs a round trip between them."
        }
    };
    let explanation = Explanation::new("bad-network", title)
        .on_members(loss.or(delay).map(|(member, _)| member))
        .because(loss.map(|(member, share)| {
            format!("{member} had to send {:.0}% of its packets to its peers again.", share * 100.0)
        }))
        .because(delay.map(|(member, ms)| {
            format!(
                "A round trip from {member} to its peers takes {}, and each write needs one.",
                format_wait(ms)
            )
        }))
        .explaining_all([(HarmKind::Slow, fit), claim_elections(elections)])
        .explaining_all(claim_absence(&all, if is_severe { 0.8 } else { 0.0 }, evidence))
        .absorbing(&["peer-network", "peer-links"]);
    Some(explanation.advising(
        "Find the hop that drops or delays packets: `mtr -rwc 100 PEER` from a member's host.",
        fix,
        "`ss -ti` on a member's host shows rtt and retrans for each connection.",
    ))
}
