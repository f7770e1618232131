//! `quorate member`: lists members and changes them, with a check of the quorum before each change.

mod execute;
mod change;
mod list;
mod plan;
mod replace;
mod wait_notice;

use super::settings::{Settings, load_settings, split_operand};
use super::{Context, TargetArgs, block_on};
use crate::backend::{self, Backend, ObserveOptions};
use crate::facts::{EndpointOrigin, Facts, Member};
use crate::failure::Failure;
use crate::nearest::closest_match;
use crate::policy::Policy;
use crate::suggest::check_hint;
use crate::target::Target;
use crate::{membership, quorum};
use clap::builder::Resettable;
use clap::{Arg, Subcommand};
use std::collections::BTreeSet;
use std::time::Duration;

/// The verbs of `quorate member`.
#[derive(Debug, Subcommand)]
pub(super) enum MemberCommand {
    List(list::ListArgs),
    Add(change::AddArgs),
    Remove(change::RemoveArgs),
    Promote(change::PromoteArgs),
    Replace(replace::ReplaceArgs),
    Lead(change::LeadArgs),
}

pub(super) fn run(verb: &MemberCommand, context: &Context) -> Result<u8, Failure> {
    match verb {
        MemberCommand::List(args) => list::run(args, context),
        MemberCommand::Add(args) => change::add_member(args, context),
        MemberCommand::Remove(args) => change::remove_member(args, context),
        MemberCommand::Promote(args) => change::promote_member(args, context),
        MemberCommand::Replace(args) => replace::run(args, context),
        MemberCommand::Lead(args) => change::move_leader(args, context),
    }
}

/// Time limit for a query of the cluster: the default of `check`.
const OBSERVE_TIMEOUT: Duration = Duration::from_secs(2);

/// The cluster that a command is about, and what was seen of it.
struct ObservedCluster {
    target: Target,
    backend: Box<dyn Backend>,
    facts: Facts,
    policy: Policy,
}

impl ObservedCluster {
    /// Looks at the one target.
    fn observe(args: &TargetArgs, context: &Context) -> Result<ObservedCluster, Failure> {
        let Settings { mut targets, config, .. } = load_settings(args, context)?;
        if targets.len() > 1 {
            return Err(
                Failure::usage("member commands work on one cluster at a time").hint("name one target")
            );
        }
        let Some(target) = targets.pop() else { return Err(Failure::usage("no target")) };
        let backend = backend::open_backend(&target)?;
        let facts = block_on(backend.observe(&observe_options(context)))?;
        let policy = config.find_policy(&target.name).clone();
        Ok(ObservedCluster { target, backend, facts, policy })
    }

    /// The same for a change: refused where it is not clear which cluster would be changed, or who is in it.
    fn observe_for_change(args: &TargetArgs, context: &Context) -> Result<ObservedCluster, Failure> {
        let subject = ObservedCluster::observe(args, context)?;
        let common = &subject.facts.common;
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
                .hint(check_hint(&subject.target)));
        }
        Ok(subject)
    }

    /// The one member that a word means: by id, else by name.
    fn find_member(&self, word: &str) -> Result<&Member, Failure> {
        let members = &self.facts.common.members;
        let meant = membership::find_members(&self.facts.common, word);
        match meant.as_slice() {
            [member] => Ok(member),
            [] => {
                let failure = Failure::usage(format!("{} has no member `{word}`", self.target.name));
                let names =
                    || members.iter().map(|m| if m.name.is_empty() { m.id.as_str() } else { &m.name });
                Err(match closest_match(word, names()) {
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
}

fn observe_options(context: &Context) -> ObserveOptions {
    ObserveOptions {
        timeout: OBSERVE_TIMEOUT,
        deep: false,
        keyring: false,
        window: None,
        state_dir: context.state_dir(),
        now: context.now(),
    }
}

/// The words of a command about a member that is there.
fn member_operand(words: Arg) -> Arg {
    let words = words.value_name("[TARGET] MEMBER").num_args(1..=2).required(true);
    words.help("Name or id of the member; optionally its cluster first").long_help(Resettable::Reset)
}

/// The words of a command that makes one.
fn new_member_operand(words: Arg) -> Arg {
    let words = words.value_name("[TARGET] NAME").num_args(1..=2).required(true);
    words.help("Name of the new member; optionally its cluster first").long_help(Resettable::Reset)
}

/// Splits `[TARGET] MEMBER`.
fn split_member(args: &TargetArgs) -> Result<(TargetArgs, String), Failure> {
    split_operand(args, "member").map_err(|failure| match args.targets.is_empty() {
        true => failure.hint("name one: its name or its id"),
        false => failure,
    })
}
