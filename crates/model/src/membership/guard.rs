//! Which changes a cluster survives. Pure.

use super::{ChangeForecast, ChangeVerdict, MembershipChange, VoterCounts, simulate_change};
use crate::advice::{Advice, QuorateCommand, advice};
use crate::facts::{BackendKind, CommonFacts, Member, Observed, Role, TroubleKind, VoteRule};
use crate::profile::JoinMethod;
use crate::quorum::{self, QuorumState};

/// More voters than this cost every write more than they add (etcd FAQ: "What is maximum cluster size").
const MAX_USEFUL_VOTERS: usize = 7;

/// What `change` does to the quorum, and whether it may be made.
///
/// Unknown state counts against the change: a voter that did not answer counts as not serving.
pub fn forecast_change(facts: &CommonFacts, change: &MembershipChange) -> ChangeForecast {
    let before = VoterCounts::from_facts(facts);
    let after = VoterCounts::from_facts(&simulate_change(facts, change));
    let first = find_leadership_transfer(facts, change);
    let verdict =
        require_quorum(facts).and_then(|()| require_majority_rule(facts)).and_then(|()| match change {
            MembershipChange::Add { name, peer_urls, learner } => {
                check_add(facts, name.as_deref(), peer_urls, *learner, after)
            }
            MembershipChange::Remove { id } => check_remove(facts, id, before, after, first.as_ref()),
            MembershipChange::Promote { id } => check_promote(facts, id, after),
            MembershipChange::MoveLeader { id } => check_move_leader(facts, id),
            MembershipChange::Update { id, peer_urls } => check_update(facts, id, peer_urls),
        });
    ChangeForecast { before, after, first, verdict: verdict.unwrap_or_else(|stop| stop) }
}

/// Either way a verdict; `Err` ends the judging.
type GuardResult = Result<ChangeVerdict, ChangeVerdict>;

fn refuse<T>(why: impl Into<String>, instead: impl Into<Advice>) -> Result<T, ChangeVerdict> {
    Err(ChangeVerdict::Refused { why: why.into(), instead: instead.into() })
}

/// Without a quorum a change request hangs, and may be committed much later, unexpectedly.
fn require_quorum(facts: &CommonFacts) -> Result<(), ChangeVerdict> {
    let quorum = quorum::assess_quorum(facts);
    match quorum.state {
        QuorumState::Healthy | QuorumState::Degraded | QuorumState::AtRisk => Ok(()),
        QuorumState::Lost => refuse(
            format!(
                "quorum is lost: {}; the change cannot be committed now, but could be committed later without notice",
                quorum.why
            ),
            "Start the voters that are down. Only if they are permanently lost, run `quorate recover plan`.",
        ),
        QuorumState::Unknown => refuse(
            format!("the quorum state is unknown: {}", quorum.why),
            "Run `quorate check` to find the problem, or run this command on a machine that can reach the members.",
        ),
    }
}

/// ZooKeeper refuses single changes of an ensemble with groups, and their effect depends on the groups.
fn require_majority_rule(facts: &CommonFacts) -> Result<(), ChangeVerdict> {
    match facts.votes {
        VoteRule::Majority => Ok(()),
        VoteRule::Groups(_) => refuse(
            "the ensemble counts votes by groups (`group.` and `weight.`): its members cannot be changed one at a time",
            "Give ZooKeeper a complete new list of members and groups: `reconfig -file` in zkCli.sh.",
        ),
    }
}

fn check_add(
    facts: &CommonFacts,
    name: Option<&str>,
    peer_urls: &[String],
    learner: bool,
    after: VoterCounts,
) -> GuardResult {
    require_unique_identity(facts, name, peer_urls)?;
    if let Some(other) = facts.members.iter().find(|m| !m.started) {
        return refuse(
            format!("{} was added before and has never started", other.label()),
            "Add one member at a time: start this one first, or remove it with `quorate member remove`.",
        );
    }
    if let Some((member, url)) = find_moved_member(facts) {
        return refuse(
            format!(
                "{} answers, but no process listens at its peer URL {url}: the new member could not connect to it",
                member.label()
            ),
            advice!(
                "Correct its URL in the member list first: {update}.",
                update = QuorateCommand::new("member update --peer-urls=URL").operand(member.label())
            ),
        );
    }
    if learner {
        let voting = MembershipChange::Add { name: None, peer_urls: Vec::new(), learner: false };
        let voters = VoterCounts::from_facts(&simulate_change(facts, &voting));
        require_spare_voter(facts, voters.needed, voters.voters, voters.serving + 1)?;
    } else {
        require_spare_voter(facts, after.needed, after.voters, after.serving)?;
        require_quorum_without_new(after)?;
    }
    let mut notes = Vec::new();
    if learner {
        notes.push(
            "It joins as a learner, without a vote: the quorum does not change until it is promoted.".into(),
        );
        let other = facts.members.iter().find(|m| !m.voter);
        if let Some(other) =
            other.filter(|_| facts.backend.profile().members.joining == JoinMethod::AsLearner)
        {
            notes.push(format!(
                "{} is already a learner: etcd allows only one learner at a time, unless --max-learners is higher.",
                other.label()
            ));
        }
    } else {
        notes.push(format!(
            "It has a vote immediately: until it has started, {} of {} voters must agree and only {} are serving. A \
             learner (the default) does not affect the quorum while it catches up.",
            after.needed, after.voters, after.serving
        ));
        notes.extend(describe_size(after.voters));
    }
    notes.extend(describe_absent_voters(facts, None));
    Ok(ChangeVerdict::Allowed { notes })
}

/// A member that answers its clients, but not at any peer URL in the member list.
fn find_moved_member(facts: &CommonFacts) -> Option<(&Member, &String)> {
    let mut moved = facts.reachable_members().filter(|member| has_moved(member));
    moved.find_map(|member| Some((member, member.peer_urls.first()?)))
}

fn has_moved(member: &Member) -> bool {
    let refuses = |url: &String| {
        member.peer_troubles.get(url).is_some_and(|trouble| trouble.kind == TroubleKind::ConnectionRefused)
    };
    member.peer_urls.iter().all(refuses)
}

/// Two members under one address or name are one of the ways to lose a cluster.
fn require_unique_identity(
    facts: &CommonFacts,
    name: Option<&str>,
    peer_urls: &[String],
) -> Result<(), ChangeVerdict> {
    let taken = facts.members.iter().find_map(|m| {
        peer_urls
            .iter()
            .find(|url| m.peer_urls.iter().any(|theirs| is_same_url(theirs, url)))
            .map(|url| (m, url))
    });
    if let Some((member, url)) = taken {
        return refuse(
            format!("the peer URL {url} belongs to {}", member.label()),
            "To replace the member with a new server: `quorate member replace`.",
        );
    }
    match name.and_then(|name| facts.members.iter().find(|m| m.name == name)) {
        Some(member) => refuse(
            format!("there is already a member with the name {} (id {})", member.name, member.id),
            "Use another name. To replace the member with a new server: `quorate member replace`.",
        ),
        None => Ok(()),
    }
}

fn is_same_url(one: &str, other: &str) -> bool {
    one.trim_end_matches('/').eq_ignore_ascii_case(other.trim_end_matches('/'))
}

/// Refuses to add a voter while another is down and every serving voter would be needed: the dead voter must be
/// removed first.
fn require_spare_voter(
    facts: &CommonFacts,
    needed: usize,
    voters: usize,
    serving: usize,
) -> Result<(), ChangeVerdict> {
    match facts.voters().find(|m| !is_serving(m)) {
        Some(dead) if serving <= needed => refuse(
            format!(
                "{} is not serving: with one more voter, {needed} of {voters} must agree, but only {serving} would be \
                 serving",
                dead.label(),
            ),
            if dead.role == Role::Sealed {
                format!("Unseal {} first.", dead.label()).into()
            } else {
                advice!(
                    "Start {dead}, or remove it first: {remove}.",
                    dead = dead.label(),
                    remove = QuorateCommand::new("member remove").operand(dead.label())
                )
            },
        ),
        _ => Ok(()),
    }
}

/// Until the new voter has started, the others must have a quorum without it.
fn require_quorum_without_new(after: VoterCounts) -> Result<(), ChangeVerdict> {
    if after.margin >= 0 {
        return Ok(());
    }
    refuse(
        format!(
            "{} of {} voters would have to agree, but only {} are serving until the new one has started: every write \
             would stop, permanently if it never starts",
            after.needed, after.voters, after.serving
        ),
        "Add it as a learner (without --voter) and promote it when it has caught up.",
    )
}

fn check_remove(
    facts: &CommonFacts,
    id: &str,
    before: VoterCounts,
    after: VoterCounts,
    first: Option<&MembershipChange>,
) -> GuardResult {
    let member = find_member(facts, id)?;
    let mut notes = describe_absent_voters(facts, Some(id));
    if !member.reachable && member.started {
        let trouble = member.trouble.as_ref().map_or("no-answer", |t| t.name());
        let afterwards = match facts.backend.profile().members.joining {
            JoinMethod::ByGossip => {
                "If its server is started after the removal, it joins again by itself: keep it stopped"
            }
            JoinMethod::AsLearner | JoinMethod::ByNumber | JoinMethod::ByRequest => {
                "After removal it cannot rejoin with its old data: its replacement must start with an empty data directory"
            }
        };
        notes.push(format!("{} does not answer ({trouble}). {afterwards}.", member.label()));
    }
    if member.voter && member.role == Role::Sealed {
        notes.push(format!(
            "{} is only sealed. After its removal, it cannot return with its data.",
            member.label()
        ));
    }
    if !member.voter {
        return Ok(ChangeVerdict::Allowed { notes });
    }
    if after.voters == 0 {
        return refuse(
            format!("{} is the last voter: the cluster would have no members left", member.label()),
            "To move to another server, add the new server as a learner, promote it, then remove this one. To shut \
             down the cluster, stop the server.",
        );
    }
    require_quorum_without_removed(facts, id, after)?;
    if is_serving(member) {
        notes.extend(facts.backend.profile().words.after_removal.map(String::from));
    }
    if member.role == Role::Leader && first.is_none() {
        notes.push("It is the leader: no write is accepted until the others have elected a new one.".into());
    }
    if let Some(MembershipChange::MoveLeader { id }) = first {
        let heir = facts.find_member(id).map_or_else(|| id.clone(), Member::label);
        notes.push(format!(
            "It is the leader: leadership moves to {heir} first, so that no write waits for an election."
        ));
    }
    if is_serving(member) && after.margin < before.margin {
        notes.push(match after.margin {
            0 => "After this change, the next failure of a voter stops all writes.".into(),
            more => format!("After this change, {more} more voters can fail before writes stop."),
        });
    }
    notes.extend(describe_size(after.voters));
    Ok(ChangeVerdict::Allowed { notes })
}

fn require_quorum_without_removed(
    facts: &CommonFacts,
    id: &str,
    after: VoterCounts,
) -> Result<(), ChangeVerdict> {
    if after.margin >= 0 {
        return Ok(());
    }
    let instead = match facts.voters().find(|m| !is_serving(m) && m.id != id) {
        Some(sealed) if sealed.role == Role::Sealed => format!("Unseal {} first.", sealed.label()).into(),
        Some(dead) => advice!(
            "Remove {dead} first, because it is not serving: {remove}. Or start it again.",
            dead = dead.label(),
            remove = QuorateCommand::new("member remove").operand(dead.label())
        ),
        None => "Add its replacement first.".into(),
    };
    refuse(
        format!(
            "without it {} of {} voters would have to agree, but only {} would be serving: every write would stop",
            after.needed, after.voters, after.serving
        ),
        instead,
    )
}

fn check_promote(facts: &CommonFacts, id: &str, after: VoterCounts) -> GuardResult {
    let member = find_member(facts, id)?;
    if member.voter {
        return Err(ChangeVerdict::Nothing { why: format!("{} is already a voter", member.label()) });
    }
    if !member.started {
        return refuse(
            format!(
                "{} has never started: as a voter it would count towards the quorum but could not agree to any write",
                member.label()
            ),
            "Start it first (`quorate member promote --wait` waits for it). Promote it when it has caught up.",
        );
    }
    if !member.reachable {
        let trouble = member.trouble.as_ref().map_or("no-answer", |t| t.name());
        return refuse(
            format!(
                "{} does not answer ({trouble}): as a voter it would count against the quorum",
                member.label()
            ),
            "Start it (`quorate member promote --wait` waits for it), or remove it: `quorate member remove`.",
        );
    }
    require_spare_voter(facts, after.needed, after.voters, after.serving)?;
    let mut notes = describe_size(after.voters);
    notes.extend(describe_absent_voters(facts, None));
    Ok(ChangeVerdict::Allowed { notes })
}

fn check_move_leader(facts: &CommonFacts, id: &str) -> GuardResult {
    let member = find_member(facts, id)?;
    if member.role == Role::Leader {
        return Err(ChangeVerdict::Nothing { why: format!("{} is already the leader", member.label()) });
    }
    if !member.voter {
        return refuse(
            format!("{} has no vote: it cannot become leader", member.label()),
            "Promote it first: `quorate member promote`.",
        );
    }
    if !is_serving(member) {
        return refuse(
            format!("{} is not serving: it cannot become leader", member.label()),
            "Choose a voter that is serving: `quorate member list`.",
        );
    }
    Ok(ChangeVerdict::Allowed { notes: Vec::new() })
}

/// The others cannot connect to the member until it listens at the new URLs: it counts as lost, unless its old ones are dead.
fn check_update(facts: &CommonFacts, id: &str, peer_urls: &[String]) -> GuardResult {
    let member = find_member(facts, id)?;
    let name = member.label();
    if has_same_urls(&member.peer_urls, peer_urls) {
        return Err(ChangeVerdict::Nothing { why: format!("{name} already has these peer URLs") });
    }
    require_unique_identity(
        &simulate_change(facts, &MembershipChange::Remove { id: id.into() }),
        None,
        peer_urls,
    )?;
    let keeps_url = member.peer_urls.iter().any(|old| peer_urls.iter().any(|new| is_same_url(old, new)));
    let others = facts.voters().filter(|other| other.id != id && is_serving(other));
    let is_needed = member.voter && facts.voters().count() > 1 && !quorum::have_quorum(facts, others);
    if is_needed && !keeps_url && !has_moved(member) {
        return refuse(
            format!(
                "the other voters have no quorum without {name}: if it does not listen at the new URL, every write stops"
            ),
            match facts.backend {
                BackendKind::Etcd => {
                    "Start the voters that are down. Or give the old URL beside the new one, and drop it later."
                }
                BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
                    "Start the voters that are down first."
                }
            },
        );
    }
    let mut notes = vec![format!(
        "Only the member list changes. The server of {name} must listen at {}, with a certificate for it if that is TLS: \
         change its settings, and restart it.",
        peer_urls.join(",")
    )];
    notes.extend(describe_absent_voters(facts, Some(id)));
    Ok(ChangeVerdict::Allowed { notes })
}

/// Whether the listed peer URLs are the wanted ones. The third address of a ZooKeeper server is for clients.
pub fn has_same_urls(listed: &[String], wanted: &[String]) -> bool {
    let is_in = |all: &[String], url: &String| all.iter().any(|other| is_same_url(other, url));
    let is_client = |at: usize, url: &String| at == 2 && !url.contains("://");
    listed.iter().all(|url| is_in(wanted, url))
        && wanted.iter().enumerate().all(|(at, url)| is_client(at, url) || is_in(listed, url))
}

/// Who takes over before the leader is removed: a voter that serves, and has the latest term.
fn find_leadership_transfer(facts: &CommonFacts, change: &MembershipChange) -> Option<MembershipChange> {
    let MembershipChange::Remove { id } = change else { return None };
    // The others elect a new leader when the old one has left.
    if !facts.backend.profile().members.hands_over_at_stop {
        return None;
    }
    facts.find_member(id).filter(|m| m.voter && m.role == Role::Leader)?;
    let heir = facts.voters().filter(|m| m.id != *id && is_serving(m) && m.role == Role::Follower);
    let heir = heir.max_by_key(|m| m.term.known().copied())?;
    Some(MembershipChange::MoveLeader { id: heir.id.clone() })
}

fn find_member<'a>(facts: &'a CommonFacts, id: &str) -> Result<&'a Member, ChangeVerdict> {
    match facts.find_member(id) {
        Some(member) => Ok(member),
        None => refuse(format!("there is no member {id}"), "List the members: `quorate member list`."),
    }
}

/// `quorum::assess_quorum` counts by the same rule.
fn is_serving(member: &Member) -> bool {
    member.reachable && member.leader != Observed::Known(None)
}

fn describe_size(voters: usize) -> Vec<String> {
    let mut notes = Vec::new();
    if voters == 2 {
        notes.push("With 2 voters, any failure stops all writes. Use 2 voters only temporarily.".into());
    } else if voters.is_multiple_of(2) {
        notes.push(format!(
            "{voters} voters tolerate no more failures than {}: use an odd number of voters.",
            voters - 1
        ));
    }
    if voters == 1 {
        notes.push("With a single voter, any failure stops the whole service.".into());
    }
    if voters > MAX_USEFUL_VOTERS {
        notes.push(format!(
            "With {voters} voters, every write waits for {} of them.",
            quorum::majority_size(voters)
        ));
    }
    notes
}

/// Voters that do not serve now, other than the one the change is about.
fn describe_absent_voters(facts: &CommonFacts, except: Option<&str>) -> Vec<String> {
    let absent = facts.voters().filter(|m| !is_serving(m) && except != Some(m.id.as_str()));
    absent.map(|m| format!("{} is not serving, but still counts towards the quorum.", m.label())).collect()
}
