//! Changes of the membership. `crate::membership` decides whether a change is safe.

use crate::advice::Advice;
use crate::consent::Consent;
use crate::facts::{Facts, ListedMember, Member, Trouble};
use crate::membership::MembershipChange;
use crate::transport::Deadline;
use async_trait::async_trait;
use serde::Serialize;
use std::collections::BTreeMap;

/// Members by hex id, as the cluster lists them.
pub type ListedMembers = BTreeMap<String, ListedMember>;

/// `through` is the client URL of the member that receives the request; `id` is hex.
#[async_trait(?Send)]
pub trait Membership {
    /// Includes everything that was committed before: needs a quorum.
    async fn list_members(&self, through: &str, deadline: Deadline) -> Result<ListedMembers, Trouble>;

    /// Whether a server becomes a member by itself when it starts: then there is no request to add one.
    fn joins_when_started(&self) -> bool {
        false
    }

    /// Why this system, in its version and with its settings, cannot make the change on request.
    fn find_obstacle(&self, _facts: &Facts, _change: ProposedChange<'_>) -> Option<ChangeObstacle> {
        None
    }

    /// Returns the id of the new member.
    async fn add_member(
        &self,
        consent: &Consent,
        through: &str,
        member: NewMember<'_>,
        deadline: Deadline,
    ) -> Result<String, MemberChangeError>;

    /// Adds a server whose name may determine its id.
    async fn add_named_member(
        &self,
        consent: &Consent,
        through: &str,
        _name: &str,
        member: NewMember<'_>,
        deadline: Deadline,
    ) -> Result<String, MemberChangeError> {
        self.add_member(consent, through, member, deadline).await
    }

    async fn remove_member(
        &self,
        consent: &Consent,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError>;

    async fn promote_learner(
        &self,
        consent: &Consent,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError>;

    async fn update_member(
        &self,
        consent: &Consent,
        through: &str,
        id: &str,
        peer_urls: &[String],
        deadline: Deadline,
    ) -> Result<(), MemberChangeError>;

    /// `through` must be the leader.
    async fn move_leader(
        &self,
        consent: &Consent,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError>;

    /// A lower-case phrase; `None` if unknown.
    fn learner_progress(&self, facts: &Facts, id: &str) -> Option<String>;

    /// The addresses with which a replacement takes the place of this member.
    fn list_join_addresses(&self, member: &Member) -> Vec<String> {
        member.peer_urls.clone()
    }

    /// How to start the server of a member that was added.
    fn join_settings(&self, members: &ListedMembers, name: &str, peer_urls: &[String]) -> JoinSettings;
}

#[derive(Debug, Clone, Copy)]
pub struct NewMember<'a> {
    pub peer_urls: &'a [String],
    pub learner: bool,
}

/// A change that is not confirmed yet.
#[derive(Debug, Clone, Copy)]
pub enum ProposedChange<'a> {
    Add(NewMember<'a>),
    /// Removes the member with this id.
    Remove(&'a str),
    /// Promotes the member with this id.
    Promote(&'a str),
    MoveLeader,
    /// Updates the member with this id.
    Update(&'a str),
}

impl<'a> From<&'a MembershipChange> for ProposedChange<'a> {
    fn from(change: &'a MembershipChange) -> ProposedChange<'a> {
        match change {
            MembershipChange::Add { peer_urls, learner, .. } => {
                ProposedChange::Add(NewMember { peer_urls, learner: *learner })
            }
            MembershipChange::Remove { id } => ProposedChange::Remove(id),
            MembershipChange::Promote { id } => ProposedChange::Promote(id),
            MembershipChange::MoveLeader { .. } => ProposedChange::MoveLeader,
            MembershipChange::Update { id, .. } => ProposedChange::Update(id),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangeObstacle {
    /// The reason, as a lower-case phrase.
    pub why: String,
    /// What to do instead, as sentences.
    pub instead: Advice,
}

#[derive(Debug, Clone, PartialEq)]
pub enum MemberChangeError {
    /// Refused for now: a later attempt may succeed. Nothing was changed.
    NotYet(String),
    /// Refused. Nothing was changed.
    Refused(String),
    /// No answer: the change may have been made, or may still be made.
    InDoubt(Trouble),
    /// The request was not sent. Nothing was changed.
    NotAsked(Trouble),
}

/// How to start the server of a new member.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, schemars::JsonSchema)]
pub struct JoinSettings {
    /// Arguments of the server.
    pub arguments: Vec<String>,
    /// The same as environment variables.
    pub environment: BTreeMap<String, String>,
    /// Lines of its configuration files, by file name.
    pub files: BTreeMap<String, Vec<String>>,
    /// What else must be so, as sentences.
    pub remember: Vec<String>,
}
