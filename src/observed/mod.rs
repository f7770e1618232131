//! The one cluster that a change is about, as it was seen, and the guards that need the checks.

pub mod member_changes;
pub mod replacement;
pub mod upgrade_gate;

use crate::backend::Backend;
use crate::facts::{EndpointOrigin, Facts, Member};
use crate::failure::Failure;
use crate::nearest::closest_match;
use crate::policy::Policy;
use crate::suggest::check_hint;
use crate::target::Target;
use crate::{membership, quorum};
use std::collections::BTreeSet;

/// The cluster that a command is about, and what was seen of it.
pub struct ObservedCluster {
    pub target: Target,
    pub backend: Box<dyn Backend>,
    pub facts: Facts,
    pub policy: Policy,
}

impl ObservedCluster {
    /// A change is refused where it is not clear which cluster would be changed, or who is in it.
    pub fn refuse_unclear_members(&self) -> Result<(), Failure> {
        let common = &self.facts.common;
        // An address that only the member list has may by now belong to another cluster: that one is not meant.
        let given = common.endpoints.iter().filter(|endpoint| endpoint.origin == EndpointOrigin::Given);
        let clusters: BTreeSet<&str> = given.filter_map(|endpoint| endpoint.cluster_id.as_deref()).collect();
        if clusters.len() > 1 {
            return Err(Failure::refused(format!(
                "the endpoints belong to {} clusters: {}",
                clusters.len(),
                clusters.into_iter().collect::<Vec<_>>().join(", ")
            ))
            .hint("give only endpoints of one cluster"));
        }
        if common.members.is_empty() {
            let why = quorum::assess_quorum(common).why;
            return Err(Failure::refused(format!("the quorum state is unknown: {why}"))
                .hint(check_hint(&self.target)));
        }
        Ok(())
    }

    /// Finds the one member that a word means: by id, else by name.
    pub fn find_member(&self, word: &str) -> Result<&Member, Failure> {
        let members = &self.facts.common.members;
        let meant = membership::find_members(&self.facts.common, word);
        match meant.as_slice() {
            [member] => Ok(member),
            [] => {
                let failure = Failure::usage(format!("{} has no member `{word}`", self.target.name));
                let names =
                    || members.iter().map(|m| if m.name.is_empty() { m.id.as_str() } else { &m.name });
                if let Some(new) = members.iter().find(|member| member.name.is_empty() && !member.started) {
                    let urls = new.peer_urls.join(",");
                    return Err(failure.hint(format!(
                        "a member has no name until it has started; the id of that at {urls} is {}",
                        new.id
                    )));
                }
                // n3 is another member than n1, not a slip of the hand.
                let digits = |name: &str| name.chars().filter(char::is_ascii_digit).collect::<String>();
                Err(match closest_match(word, names().filter(|name| digits(name) == digits(word))) {
                    Some(nearest) => failure.hint(format!("did you mean `{nearest}`?")),
                    None => failure.hint(format!("members: {}", names().collect::<Vec<_>>().join(", "))),
                })
            }
            several => {
                let ids: Vec<&str> = several.iter().map(|m| m.id.as_str()).collect();
                Err(Failure::usage(format!("`{word}` means {} members", several.len()))
                    .hint(format!("give the id of one: {}", ids.join(", "))))
            }
        }
    }

    pub fn refuse_stop_obstacle(&self) -> Result<(), Failure> {
        let found = crate::guards::find_stop_obstacle(&self.facts, &self.policy);
        found.map_or(Ok(()), |found| Err(Failure::refused(found.why).hint(found.instead)))
    }
}
