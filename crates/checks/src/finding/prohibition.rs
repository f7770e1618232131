//! What a problem makes unsafe. The check that finds the problem declares it; `check --before-restart` and the commands
//! that change members obey it.

/// "Its member" is the member that the problem is about: every member, if it is about the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Prohibition {
    /// The affected member may not come back from a restart as it is now.
    Restart,
    /// The affected member must not be started or restarted, even if it does not answer now.
    Start,
    /// No member that serves may be stopped: not for a restart, a replacement or a defragmentation.
    AnyStop,
    /// Only old connections join the affected member to the others. It does not come back from a restart, and it cannot be counted on in an
    /// election or by a new member.
    NewConnections,
    /// No member may be added, removed or promoted.
    MemberChange,
    /// The member with this id may not be removed.
    Removal(String),
}
