//! Quorum arithmetic. Pure numbers in, numbers and one verdict out; everything that decides about quorum uses this file.

mod forming;
mod sealed;
#[cfg(test)]
mod verdict_tests;
mod votes;
mod vouching;

pub use sealed::is_list_withheld;
pub use vouching::{fails_read_alone, mark_stopped_member, mark_vouched_members};

use crate::facts::{
    BackendKind, CommonFacts, Member, MembershipSource, Observed, QuorumRead, Reason, TroubleKind, VoteRule,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// How many of `voters` must agree: a strict majority. 0 voters need 1, so that an empty cluster is never quorate.
pub fn majority_size(voters: usize) -> usize {
    voters / 2 + 1
}

/// How many of `voters` may fail while the rest still has a majority.
pub fn failure_tolerance(voters: usize) -> usize {
    voters.saturating_sub(majority_size(voters))
}

/// Whether the loss of the largest zone leaves a majority. Zones map name to number of voters in it.
pub fn survives_any_zone(zones: &BTreeMap<String, usize>) -> bool {
    let voters: usize = zones.values().sum();
    zones.values().all(|in_zone| voters - in_zone >= majority_size(voters))
}

/// Quorum state of a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum QuorumState {
    /// All voters are serving.
    Healthy,
    /// The cluster is serving, but at least one voter is missing.
    Degraded,
    /// The cluster is serving, but loses quorum if one more voter fails.
    AtRisk,
    /// Quorum is lost: no write succeeds.
    Lost,
    /// The state could not be determined.
    Unknown,
}

impl QuorumState {
    /// Whether writes succeed, and with them changes of the membership.
    pub fn is_serving(self) -> bool {
        matches!(self, QuorumState::Healthy | QuorumState::Degraded | QuorumState::AtRisk)
    }

    /// The word of the JSON contract.
    pub fn name(self) -> &'static str {
        match self {
            QuorumState::Healthy => "healthy",
            QuorumState::Degraded => "degraded",
            QuorumState::AtRisk => "at-risk",
            QuorumState::Lost => "lost",
            QuorumState::Unknown => "unknown",
        }
    }
}

/// The verdict on quorum with its numbers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Quorum {
    pub state: QuorumState,
    pub voters: usize,
    /// How many must agree; where votes are grouped, how many at least.
    pub needed: usize,
    /// Voters that answered us and, where there is a leader, see it.
    pub serving: usize,
    /// How many more voters may fail before writes stop; `None` when the state is unknown.
    pub failures_until_stuck: Option<usize>,
    /// Hex id of the leader that most voters see.
    pub leader: Option<String>,
    /// Why the state is what it is, as a sentence fragment.
    pub why: String,
}

impl Quorum {
    /// `why` as the reason of a check that is unknown. Without voters, it is the reason why the member list is missing.
    pub fn explain_unknown(&self, facts: &CommonFacts) -> Reason {
        facts
            .membership
            .reason()
            .filter(|_| self.voters == 0)
            .map_or_else(|| (&self.why).into(), Reason::clone)
    }
}

/// Judges quorum from what was seen.
///
/// A quorum read that was served proves a quorum, whatever else is unreachable from here. Without one, quorum is lost
/// when too few voters are left even if every one that we could not judge serves; when a majority answers us but has
/// no leader; or when a majority refuses the read. Everything else is unknown.
pub fn assess_quorum(facts: &CommonFacts) -> Quorum {
    let seen = VoterCounts::from_facts(facts);
    let (state, mut failures_until_stuck, mut why) =
        sealed::adjust_verdict(facts, judge_quorum(facts, &seen));
    if has_unknown_voters(facts) && failures_until_stuck.is_some_and(|margin| margin > 0) {
        failures_until_stuck = None;
        why.push_str("; no server reports the member list, so there may be more voters");
    }
    let vouched: Vec<String> =
        facts.voters().filter(|voter| voter.is_vouched_for).map(Member::label).collect();
    if !vouched.is_empty() {
        why.push_str(&format!("; {} by the report of peers only", vouched.join(" and ")));
    }
    let leader = if state == QuorumState::Lost { None } else { seen.leader };
    Quorum {
        state,
        voters: seen.voters,
        needed: seen.needed,
        serving: seen.serving,
        failures_until_stuck,
        leader,
        why,
    }
}

/// A member that the operator calls dead, and that has no address any more, counts like a machine that is switched off.
pub fn mark_dead_members(facts: &mut CommonFacts, dead: &[String]) {
    let is_named = |member: &&mut Member| dead.contains(&member.name) || dead.contains(&member.id);
    for member in facts.members.iter_mut().filter(is_named).filter(|member| lacks_address(member)) {
        member.trouble.iter_mut().for_each(|trouble| trouble.kind = TroubleKind::HostUnreachable);
    }
}

/// Whether nothing can be asked of it, because its name does not resolve or its address is unknown.
pub fn lacks_address(member: &Member) -> bool {
    let kind = member.trouble.as_ref().map(|trouble| trouble.kind);
    !member.reachable && matches!(kind, Some(TroubleKind::DnsFailure | TroubleKind::AddressUnknown))
}

/// Whether there may be voters that nothing names: only addresses are known.
pub fn has_unknown_voters(facts: &CommonFacts) -> bool {
    matches!(facts.membership.known(), Some(MembershipSource::Given))
}

/// Whether these voters alone are a quorum.
pub fn have_quorum<'a>(facts: &'a CommonFacts, left: impl Iterator<Item = &'a Member>) -> bool {
    // Declared members have a name and no id until one of them answers.
    let key = |m: &'a Member| if m.id.is_empty() { m.name.as_str() } else { m.id.as_str() };
    let left: BTreeSet<&str> = left.filter(|m| m.voter).map(key).collect();
    facts.votes.is_quorum(facts.voters().count(), &left)
}

/// Voters that answer and, where there is a leader, follow it; also those that their peers vouch for.
pub fn list_serving_voters(facts: &CommonFacts) -> impl Iterator<Item = &Member> {
    let leader = agreed_leader(facts);
    facts.voters().filter(move |voter| {
        voter.is_vouched_for
            || voter.reachable
                && !voter.fails_clients
                && !voter.role.is_inactive()
                && follows_leader(facts, voter, leader.as_deref())
    })
}

/// The voters, counted by what can be said of them.
struct VoterCounts<'a> {
    facts: &'a CommonFacts,
    voters: usize,
    needed: usize,
    answering: usize,
    /// Answer us and, where there is a leader, follow it: one that does not is cut off from the others.
    serving: usize,
    /// Whether those are a quorum.
    answering_suffice: bool,
    serving_suffice: bool,
    /// Whether there is a quorum if all voters serve that are not known to be down.
    may_suffice: bool,
    /// Prove that their process is gone.
    down: usize,
    leader: Option<String>,
}

impl<'a> VoterCounts<'a> {
    fn from_facts(facts: &'a CommonFacts) -> VoterCounts<'a> {
        let leader = agreed_leader(facts);

        let voters = facts.voters().count();
        let answering = || facts.voters().filter(|m| m.reachable && !m.role.is_inactive());
        let serving = || list_serving_voters(facts);
        let gone = |by: fn(TroubleKind) -> bool| {
            facts.voters().filter(|m| m.trouble.as_ref().is_some_and(|t| by(t.kind))).count()
        };
        let down = gone(TroubleKind::proves_down);
        // No answer counts as down only if another answer shows that our own network works, and if nothing shows a
        // working quorum a moment ago.
        let lately = facts.voters().any(had_quorum_recently);
        let silence_counts = answering().count() + down > 0 && !lately;
        // Whom neither we nor the members that run can reach takes part in no quorum with them.
        let mut leaders = facts.voters().filter_map(|m| m.leader.known()).peekable();
        let without_leader = leaders.peek().is_some() && leaders.all(Option::is_none);
        let waits = |m: &Member| !m.reachable && without_leader && m.leader.known() == Some(&None);
        let alive = |kind| match facts.backend {
            // It closes connections of a client with too many of them (maxClientCnxns), but serves other clients.
            BackendKind::Zookeeper => matches!(kind, TroubleKind::EmptyReply | TroubleKind::ConnectionReset),
            BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault => false,
        };
        let is_behind_balancer =
            |m: &Member| facts.endpoints.iter().any(|endpoint| endpoint.shared_by.contains(&m.id));
        let out = |m: &&Member| {
            let trouble = m.trouble.as_ref().map(|t| t.kind).filter(|_| !m.reachable);
            waits(m)
                || m.role.is_inactive()
                || trouble.is_some_and(|kind| {
                    kind.proves_down()
                        || kind == TroubleKind::PeerCertificateExpired
                        || silence_counts && kind.means_hung() && !alive(kind)
                        || without_leader && kind.means_out_of_reach() && !is_behind_balancer(m)
                })
        };
        VoterCounts {
            facts,
            voters,
            needed: facts.votes.smallest_quorum(voters),
            answering: answering().count(),
            serving: serving().count(),
            answering_suffice: have_quorum(facts, answering()),
            serving_suffice: have_quorum(facts, serving()),
            may_suffice: have_quorum(facts, facts.voters().filter(|m| !out(m))),
            down,
            leader: leader.clone(),
        }
    }
}

/// Whether the member follows the leader that most members see. A member that does not report a leader counts as
/// following. If an election ended between our two requests (leader unknown, but a read was served), only members that
/// served the read count. Through a load balancer, another member may have served it.
fn follows_leader(facts: &CommonFacts, member: &Member, leader: Option<&str>) -> bool {
    let served = |m: &Member| matches!(m.quorum_read.known(), Some(QuorumRead::Served { .. }));
    match (&member.leader, leader) {
        (Observed::Known(seen), Some(agreed)) => seen.as_deref() == Some(agreed),
        (Observed::Known(None), None) if facts.voters().any(served) => {
            served(member) && !member.endpoint.as_ref().is_some_and(|url| facts.is_shared_endpoint(url))
        }
        _ => true,
    }
}

/// If a read at a leader waits this long without an answer, the leader has no majority: the default heartbeat interval
/// is 100 ms.
const NO_MAJORITY_AFTER_MS: f64 = 200.0;

/// A follower that names its leader has heard of it within an election timeout. A leader names itself for as long, so
/// what counts there is whether its read has waited for the others.
fn had_quorum_recently(member: &Member) -> bool {
    let waited = |read: &QuorumRead| matches!(read, QuorumRead::Failed { after_ms, .. } if *after_ms >= NO_MAJORITY_AFTER_MS);
    match member.leader.known() {
        Some(Some(leader)) if member.reachable && *leader == member.id => {
            !member.quorum_read.known().is_some_and(waited)
        }
        Some(Some(_)) => member.reachable,
        _ => false,
    }
}

fn judge_quorum(facts: &CommonFacts, seen: &VoterCounts) -> (QuorumState, Option<usize>, String) {
    let &VoterCounts { voters, answering, serving_suffice, .. } = seen;
    let asks = describe_needed_votes(facts, voters);
    if let Some(forming) = &facts.forming {
        return forming::judge_forming(forming);
    }
    if voters == 0 {
        let why = facts.membership.reason_or("no voter is known").to_string();
        return (QuorumState::Unknown, None, why);
    }
    let reads = || facts.voters().filter_map(|m| m.quorum_read.known());
    let served =
        facts.relayed_leader.is_some() || reads().any(|read| matches!(read, QuorumRead::Served { .. }));
    let refused = reads().any(|read| matches!(read, QuorumRead::Failed { refused: true, .. }));
    // Where a quorum of voters could not be asked, as without a login, the refusal of another one says nothing about them.
    let unasked = facts.voters().filter(|m| m.reachable && m.quorum_read.known().is_none());
    let untried = reads().next().is_none() || have_quorum(facts, unasked);
    let led = seen.leader.as_ref().is_some_and(|id| facts.voters().any(|m| m.reachable && &m.id == id));
    if served || (serving_suffice && led && untried) {
        return judge_serving_quorum(seen, served);
    }
    let answer = if answering == 1 { "answers" } else { "answer" };
    if seen.answering_suffice {
        let heard = format!("{answering} of {voters} voters {answer}");
        return if seen.leader.is_none() {
            (
                QuorumState::Lost,
                Some(0),
                format!(
                    "{heard}, but they have no leader; if an election is running, check again in a few seconds"
                ),
            )
        } else if !serving_suffice {
            (QuorumState::Unknown, None, format!("{heard}, but they do not follow the same leader"))
        } else if refused {
            (QuorumState::Lost, Some(0), format!("{heard}, but they refuse every quorum read"))
        } else {
            (QuorumState::Unknown, None, format!("{heard}, but no quorum read was answered in time"))
        };
    }
    if seen.may_suffice {
        return (QuorumState::Unknown, None, explain_unreachable_voters(facts, seen));
    }
    let has_no_address =
        |voter: &&Member| voter.trouble.as_ref().is_some_and(|t| t.kind == TroubleKind::NoAddress);
    let unasked: Vec<String> = facts.voters().filter(has_no_address).map(Member::label).collect();
    let why = if answering == 0 && seen.down == voters && (1..voters).contains(&unasked.len()) {
        let (refusing, source) = (voters - unasked.len(), membership_source_word(facts));
        format!(
            "{refusing} of the {voters} {source} voters refused the connection, and no client address is known of {}; {asks}",
            unasked.join(" and ")
        )
    } else if voters == 1 && seen.down == 1 {
        "the only voter is not running: it refuses connections".to_owned()
    } else if answering == 0 && seen.down == voters {
        format!(
            "none of the {voters} {} voters is running: all refuse connections",
            membership_source_word(facts)
        )
    } else if let Some(waiting) = facts.voters().find(|m| !m.reachable && m.leader.known() == Some(&None)) {
        let name = waiting.label();
        format!("{answering} of {voters} voters {answer}; {name} runs and waits for a leader; {asks}")
    } else if answering == 0 {
        format!("none of the {voters} {} voters answers, and {asks}", membership_source_word(facts))
    } else if facts.voters().any(|m| m.trouble.as_ref().is_some_and(|t| t.kind.means_out_of_reach())) {
        let has = if answering == 1 { "has" } else { "have" };
        format!(
            "{answering} of {voters} voters {answer} and {has} no leader; the others cannot be reached, and {asks}"
        )
    } else {
        format!("{answering} of {voters} voters {answer}; {asks}")
    };
    (QuorumState::Lost, Some(0), why)
}

fn judge_serving_quorum(seen: &VoterCounts, served: bool) -> (QuorumState, Option<usize>, String) {
    let &VoterCounts { facts, voters, needed, serving, serving_suffice, .. } = seen;
    let ids: BTreeSet<&str> = list_serving_voters(facts).map(|m| m.id.as_str()).collect();
    let margin = facts.votes.spare_voters(voters, &ids);
    if serving == voters {
        let why = if voters == 1 {
            "the only voter is serving".into()
        } else if facts.unconfirmed_membership_reason().is_some() {
            format!(
                "all {voters} voters are serving, if these servers are the voters: no member list was read"
            )
        } else {
            format!("all {voters} voters are serving")
        };
        let margin = margin.unwrap_or(0);
        return match facts.unlisted.len() {
            _ if facts.is_called_by_other_cluster() => (
                QuorumState::AtRisk,
                Some(margin),
                format!("{why}, but members of another cluster count it as their peer"),
            ),
            0 => (QuorumState::Healthy, Some(margin), why),
            // With a vote, they would replace a voter that fails.
            others => (
                if margin == 0 { QuorumState::AtRisk } else { QuorumState::Healthy },
                Some(margin),
                format!("{why}; servers that answer but are in no member list: {others}"),
            ),
        };
    }
    if !serving_suffice && served {
        let seen = if serving < seen.answering {
            "are known to take part"
        } else {
            "can be reached from this machine"
        };
        let why = format!(
            "a quorum read succeeds, so at least {needed} voters are working together, but only {serving} of {voters} \
             {seen}"
        );
        return (QuorumState::Degraded, None, why);
    }
    if facts.voters().any(|voter| voter.is_unjudged) {
        return (QuorumState::Degraded, None, format!("at least {serving} of {voters} voters are serving"));
    }
    let margin = margin.unwrap_or(0);
    let why = format!("{serving} of {voters} voters are serving; {}", describe_needed_votes(facts, voters));
    let state = if margin == 0 { QuorumState::AtRisk } else { QuorumState::Degraded };
    (state, Some(margin), why)
}

/// Too few voters answer, but those that we cannot reach may have a quorum.
fn explain_unreachable_voters(facts: &CommonFacts, seen: &VoterCounts) -> String {
    let &VoterCounts { voters, answering, .. } = seen;
    if answering == 0 {
        let is_silent =
            |voter: &Member| voter.trouble.as_ref().is_some_and(|t| t.kind == TroubleKind::NoAnswer);
        let fails = if facts.voters().all(is_silent) {
            "answers in time"
        } else {
            "can be reached from this machine"
        };
        if voters == 1 {
            return "the only voter does not answer this machine".to_owned();
        }
        return format!("none of the {voters} {} voters {fails}", membership_source_word(facts));
    }
    // The config file can also have hosts that are not members yet.
    let declared =
        if facts.membership.known() == Some(&MembershipSource::Declared) { "declared " } else { "" };
    format!(
        "only {answering} of {voters} {declared}voters can be reached from this machine; the others may still be running, and {}",
        describe_needed_votes(facts, voters)
    )
}

/// How many voters must agree. If only declared addresses of a ZooKeeper ensemble are known, adds that groups may
/// decide instead of a majority.
fn describe_needed_votes(facts: &CommonFacts, voters: usize) -> String {
    let asks = facts.votes.describe_quorum(voters);
    let addresses_only =
        matches!(facts.membership.known(), Some(MembershipSource::Declared | MembershipSource::Given))
            && facts.voters().all(|member| member.peer_urls.is_empty());
    let may_hide_groups = match facts.backend {
        BackendKind::Zookeeper => facts.votes == VoteRule::Majority && addresses_only,
        BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault => false,
    };
    if may_hide_groups {
        format!("{asks}, unless the ensemble uses groups or an oracle, which no server reports")
    } else {
        asks
    }
}

/// Where the list of voters comes from, as a word.
fn membership_source_word(facts: &CommonFacts) -> &'static str {
    match facts.membership.known() {
        Some(MembershipSource::Declared) => "declared",
        Some(MembershipSource::Given) => "given",
        Some(MembershipSource::Remembered { .. }) => "remembered",
        _ => "known",
    }
}

/// The leader that most reachable members name; of as many, the one of the later term.
fn agreed_leader(facts: &CommonFacts) -> Option<String> {
    let mut votes: BTreeMap<&str, (usize, u64)> = BTreeMap::new();
    for member in facts.members.iter().filter(|m| m.reachable) {
        if let Some(Some(leader)) = member.leader.known() {
            let (count, term) = votes.entry(leader.as_str()).or_default();
            *count += 1;
            *term = (*term).max(member.term.known().copied().unwrap_or(0));
        }
    }
    votes
        .into_iter()
        .max_by_key(|(_, votes)| *votes)
        .map(|(id, _)| id.to_owned())
        .or_else(|| facts.relayed_leader.clone())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn majorities_and_failure_tolerance() {
        let table = [(1, 1, 0), (2, 2, 0), (3, 2, 1), (4, 3, 1), (5, 3, 2), (6, 4, 2), (7, 4, 3), (9, 5, 4)];
        for (voters, majority, may_fail) in table {
            assert_eq!(
                (majority_size(voters), failure_tolerance(voters)),
                (majority, may_fail),
                "{voters} voters"
            );
        }
        assert_eq!((majority_size(0), failure_tolerance(0)), (1, 0), "no cluster is no quorum");
    }

    #[test]
    fn no_two_zones_survive_the_loss_of_either() {
        let zones =
            |counts: &[usize]| counts.iter().enumerate().map(|(z, n)| (format!("z{z}"), *n)).collect();
        assert!(survives_any_zone(&zones(&[1, 1, 1])));
        assert!(survives_any_zone(&zones(&[2, 2, 1])));
        assert!(!survives_any_zone(&zones(&[2, 1])));
        assert!(!survives_any_zone(&zones(&[3, 1, 1])));
        assert!(!survives_any_zone(&zones(&[3])));
    }

    proptest! {
        #[test]
        fn two_majorities_always_overlap(voters in 1usize..1000) {
            prop_assert!(2 * majority_size(voters) > voters);
            prop_assert_eq!(majority_size(voters) + failure_tolerance(voters), voters);
            prop_assert!(failure_tolerance(2 * voters) == failure_tolerance(2 * voters - 1), "one more to an odd number buys nothing");
        }
    }
}
