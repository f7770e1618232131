use super::{count_events, format_clock, judge_activity, list_events};
use crate::facts::Facts;
use crate::facts::activity::{Activity, LinkState, MemberActivity, Topic};
use crate::facts::history::{EventKind, TimelineEvent};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::Policy;
use jiff::SignedDuration;

const FLAPPING_LOSSES: u64 = 3;
/// Around a start or an end of a server, its peers report it as lost.
const NEAR: SignedDuration = SignedDuration::from_secs(30);
pub(super) const FIND_LINK: Fix = Fix::new(
    "Check the way between the peer ports of these members in both directions: firewall rules, network \
    policies, name resolution, packet loss, the MTU, and proxies that end idle connections.",
);

/// A vote takes a round trip, and so does each heartbeat that keeps a leader. etcd's tuning guide asks for ten.
const ROUND_TRIPS_PER_ELECTION: f64 = 5.0;
const RAISE_TIMEOUTS: Fix = Fix::changing_members(
    "Move the members closer together. Or set --heartbeat-interval to the round trip and --election-timeout to ten \
    times that, on every member, and restart them one at a time.",
);

pub(super) const CHECK: Check = Check {
    slug: "peer-links",
    family: Family::Activity,
    question: "Does every member reach its peers, without interruptions?",
    why: "A link can fail in one direction, or only now and then, while every member answers its clients. The \
          member behind it falls behind, and starts elections.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "the logs of the members, as `quorate inspect` reads them",
        "connections that are tried from the machine of each member",
    ],
    rules: &[Rule::Whole { judge, remedy: Remedy::same(FIND_LINK) }],
};

fn judge(facts: &Facts, _: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Links, Topic::Log], |activity, tally| {
        let answers = |name: &str| facts.common.reachable_members().any(|member| member.label() == name);
        for member in &activity.members {
            for peer in activity.members.iter().filter(|peer| peer.name != member.name && answers(&peer.name))
            {
                let problem = describe_attempts(member, &peer.name)
                    .or_else(|| describe_round_trip(facts, &member.name, &peer.name))
                    .or_else(|| describe_losses(activity, &member.name, &peer.name));
                tally.add_problems(
                    problem.map(|problem| {
                        problem.with_value("peer", peer.name.as_str()).on_member(&member.name)
                    }),
                );
            }
        }
    })
}

/// Only the leader of ZooKeeper listens at its quorum port, so a refusal counts only if no port is open.
fn describe_attempts(member: &MemberActivity, peer: &str) -> Option<Problem> {
    let links = || member.links.iter().filter(|link| link.peer == peer);
    let has_open = links().any(|link| link.state == LinkState::Open);
    let failed = links().find_map(|link| match link.state {
        LinkState::Silent => Some((link, "gets no answer")),
        LinkState::Unreachable => Some((link, "finds no address, or has no route that it may use")),
        LinkState::Refused if !has_open => Some((link, "is refused")),
        LinkState::Refused | LinkState::Open => None,
    });
    let (link, result) = failed?;
    let problem =
        Problem::new(Severity::Warning, "from its machine, a connection to {peer} at {address} {result}");
    Some(problem.with_value("address", link.address.as_str()).with_value("result", result))
}

/// Only etcd measures the round trip for each pair. The median counts, because the first sample is taken during a start.
fn describe_round_trip(facts: &Facts, member: &str, peer: &str) -> Option<Problem> {
    let find = |name: &str| facts.native.etcd()?.members.iter().find(|native| native.label() == name);
    let native = find(member)?;
    let trips = native.metrics.known()?.peer_rtt.get(&find(peer)?.id).filter(|trips| trips.count >= 2.0)?;
    let timeout_ms = native.election_timeout_ms();
    let problem = Problem::new(
        Severity::Warning,
        "a round trip to {peer} takes {mean}, and the election timeout is only {election_timeout}",
    )
    .with_value("mean", Value::Millis((trips.sum / trips.count * 1000.0).round()))
    .with_value("election_timeout", Value::Millis(timeout_ms))
    .with_remedy(RAISE_TIMEOUTS);
    (trips.quantile_bounds(0.5)?.0 * 1000.0 * ROUND_TRIPS_PER_ELECTION >= timeout_ms).then_some(problem)
}

/// Without the losses that a start or an end of either member explains.
fn describe_losses(activity: &Activity, member: &str, peer: &str) -> Option<Problem> {
    let is_explained = |loss: &TimelineEvent| {
        let changes = [member, peer].into_iter().flat_map(|name| {
            [EventKind::Start, EventKind::Stop, EventKind::Exit]
                .into_iter()
                .flat_map(move |kind| list_events(activity, name, kind))
        });
        changes.into_iter().any(|change| {
            loss.time.duration_since(change.until) <= NEAR && change.time.duration_since(loss.until) <= NEAR
        })
    };
    let losses =
        list_events(activity, member, EventKind::PeerLost).filter(|loss| loss.peer.as_deref() == Some(peer));
    let (explained, mut losses): (Vec<_>, Vec<_>) = losses.partition(|loss| is_explained(loss));
    // A series that goes on into the window is not over, whatever it began with.
    losses.extend(explained.into_iter().filter(|loss| loss.until >= activity.began_at));
    let count = count_events(losses.iter().copied());
    let last = losses.iter().map(|loss| loss.until).max().filter(|_| count >= FLAPPING_LOSSES)?;
    let problem =
        Problem::new(Severity::Warning, "it lost contact with {peer} {count} times; last at {last}");
    Some(problem.with_value("count", count).with_value("last", format_clock(last)))
}
