//! Whether the leader that a follower reports is still there. The follower reports it until its own election starts: up to twice
//! the heartbeat timeout.

use crate::facts::*;

/// A leader sends heartbeats at intervals of one to two tenths of the heartbeat timeout (hashicorp/raft `replicate`): after three
/// tenths one is missing.
const MISSED_HEARTBEAT_SHARE: f64 = 0.3;

/// Removes a leader that is gone from the members that report it.
pub(super) fn drop_stale_leader(members: &mut [Member], natives: &[ConsulMember]) {
    let orphans: Vec<usize> =
        (0..members.len()).filter(|index| is_leader_gone(&members[*index], members, natives)).collect();
    for index in orphans {
        members[index].leader = Observed::Known(None);
        if members[index].role == Role::Follower {
            members[index].role = Role::Leaderless;
        }
    }
}

fn is_leader_gone(member: &Member, members: &[Member], natives: &[ConsulMember]) -> bool {
    let Observed::Known(Some(leader)) = &member.leader else { return false };
    if *leader == member.id {
        return false;
    }
    let trouble = members.iter().find(|other| other.id == *leader).and_then(|leader| leader.trouble.as_ref());
    if trouble.is_some_and(|trouble| trouble.kind.proves_down()) {
        return true;
    }
    let Some(native) = natives.iter().find(|native| native.id == member.id) else { return false };
    let last_contact_ms = native.raft.known().and_then(|raft| raft.last_contact_ms);
    let heartbeat_ms = native.settings.known().and_then(|settings| settings.heartbeat_ms);
    let (Some(last_contact_ms), Some(heartbeat_ms)) = (last_contact_ms, heartbeat_ms) else { return false };
    // It is hanging if neither we nor its follower get an answer.
    let hangs = trouble.is_some_and(|trouble| trouble.kind.means_hung())
        && last_contact_ms > heartbeat_ms * MISSED_HEARTBEAT_SHARE;
    hangs || last_contact_ms > heartbeat_ms
}

#[cfg(test)]
mod tests {
    use super::*;

    fn follower(heard_ms: f64, trouble: Option<TroubleKind>) -> (Vec<Member>, Vec<ConsulMember>) {
        let member = |id: &str| Member {
            id: id.into(),
            role: Role::Follower,
            leader: Observed::Known(Some("1".into())),
            ..Member::default()
        };
        let leader = Member { trouble: trouble.map(|kind| Trouble::new(kind, "")), ..member("1") };
        let raft = RaftStats { last_contact_ms: Some(heard_ms), ..RaftStats::default() };
        let settings = ConsulSettings { heartbeat_ms: Some(5000.0), ..ConsulSettings::default() };
        let native = ConsulMember {
            id: "2".into(),
            raft: Observed::Known(raft),
            settings: Observed::Known(settings),
            ..ConsulMember::default()
        };
        (vec![leader, member("2")], vec![native])
    }

    fn follows(heard_ms: f64, trouble: Option<TroubleKind>) -> bool {
        let (mut members, natives) = follower(heard_ms, trouble);
        drop_stale_leader(&mut members, &natives);
        let follows = members[1].leader == Observed::Known(Some("1".into()));
        assert_eq!(members[1].role, if follows { Role::Follower } else { Role::Leaderless });
        assert_eq!(members[0].leader, Observed::Known(Some("1".into())), "a leader names itself");
        follows
    }

    #[test]
    fn a_leader_is_gone_when_proven_down_or_silent_to_all() {
        assert!(follows(40.0, None));
        assert!(!follows(40.0, Some(TroubleKind::ConnectionRefused)));
        // A pause of ours may be our own network's.
        assert!(follows(900.0, Some(TroubleKind::NoAnswer)));
        assert!(!follows(1600.0, Some(TroubleKind::NoAnswer)));
        assert!(follows(1600.0, None), "it answers us, and may be slow");
        assert!(!follows(5100.0, None));
        assert!(follows(1600.0, Some(TroubleKind::ConnectTimeout)), "its host may be beyond our reach only");
    }
}
