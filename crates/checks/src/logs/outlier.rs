//! The member that differs from the others.

use super::members::Member;
use crate::facts::history::{EventKind, MessageGroup, Outlier};

/// A member differs if it has so many times as much of something as any other.
const FACTOR: u64 = 4;

/// Fewer events can be chance.
const MIN_EVENTS: u64 = 3;
const MIN_MESSAGES: u64 = 20;

const EVENT_LIMITS: OutlierLimits = OutlierLimits { least: MIN_EVENTS, factor: FACTOR };

#[derive(Clone, Copy)]
struct OutlierLimits {
    /// The lowest count that an outlier can have.
    least: u64,
    /// The lowest ratio of its count to the second highest count.
    factor: u64,
}

/// A member's own trouble comes first: when one member is down, it is the others that fill their logs.
pub(super) fn find_outlier(members: &[Member], messages: &[MessageGroup]) -> Option<Outlier> {
    let count_own = |kinds: &'static [EventKind]| {
        move |member: &Member| member.events.iter().filter(|event| kinds.contains(&event.kind)).count() as u64
    };
    let count_losses = |member: &Member| {
        let reports = members.iter().flat_map(|other| other.list_events(EventKind::PeerLost));
        reports.filter(|event| event.peer.as_ref().is_some_and(|peer| member.is_called(peer))).count() as u64
    };
    // A member that is cut off loses all peers, but each of them only as often as they lose it.
    let loss_factor = 2;
    let count_messages = |member: &Member| {
        messages
            .iter()
            .filter(|group| !group.routine)
            .filter_map(|group| group.members.get(&member.name))
            .sum()
    };
    find_highest(members, count_own(&[EventKind::DiskStall]), EVENT_LIMITS, "disk stalls")
        .or_else(|| find_highest(members, count_own(&[EventKind::Pause]), EVENT_LIMITS, "pauses"))
        .or_else(|| find_highest(members, count_own(&[EventKind::Start]), EVENT_LIMITS, "starts"))
        .or_else(|| {
            find_highest(
                members,
                count_losses,
                OutlierLimits { least: 2 * MIN_EVENTS, factor: loss_factor },
                "reports of peers that lost it",
            )
        })
        .or_else(|| {
            find_highest(
                members,
                count_messages,
                OutlierLimits { least: MIN_MESSAGES, factor: FACTOR },
                "warnings and errors",
            )
        })
}

fn find_highest(
    members: &[Member],
    count: impl Fn(&Member) -> u64,
    OutlierLimits { least, factor }: OutlierLimits,
    what: &str,
) -> Option<Outlier> {
    let mut counts: Vec<_> = members.iter().map(|member| (count(member), &member.name)).collect();
    counts.sort();
    let [.., (second, _), (highest, name)] = counts[..] else { return None };
    (highest >= least && highest >= second * factor).then(|| Outlier {
        member: name.clone(),
        evidence: match second {
            0 => format!("{name} has {highest} {what}, and the other members have none"),
            _ => format!("{name} has {highest} {what}, and no other member has more than {second}"),
        },
    })
}
