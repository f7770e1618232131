//! One step of a plan, with its phase and its undo.

use super::{AnyCondition, AnyOperation};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// One step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// Stable and in order: `07-swap-in-n1`.
    pub id: String,
    /// Which part of the plan it belongs to.
    pub phase: Phase,
    /// On which of the plan's hosts.
    pub host: String,
    /// What is done, as a short sentence.
    pub what: String,
    /// Why it is needed.
    pub why: String,
    /// What must be so before.
    pub pre: Vec<AnyCondition>,
    /// What is done.
    pub action: AnyOperation,
    /// What is so afterwards. In a recovery it stays so to the end of the plan.
    pub effect: Vec<AnyCondition>,
    /// How long the effect may take to show, in seconds, once the action has returned.
    pub settle_s: u32,
    /// How it is undone.
    pub undo: Undo,
    /// What must be so for a rollback over this step.
    pub undo_pre: Vec<AnyCondition>,
    /// What could go wrong, as a sentence; `None` for a step that cannot hurt.
    pub danger: Option<String>,
    /// The same as argument vectors that a person would type on the host.
    pub commands: Vec<Vec<String>>,
}

/// Parts of a plan, in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    /// The cluster is still as the plan expects it.
    Triage,
    /// Copies that survive whatever comes.
    Evidence,
    /// Nothing of the old cluster can come back.
    Fence,
    /// The new data, beside the old.
    Restore,
    /// What was restored is what was meant.
    Verify,
    /// Old data aside, new data in place.
    Swap,
    /// The first member of the new cluster.
    Start,
    /// The others, one at a time.
    Rejoin,
    /// Work on one member at a time, while the others serve.
    Upkeep,
    /// The whole is verified and saved.
    Finish,
}

impl Phase {
    pub fn name(self) -> &'static str {
        match self {
            Phase::Triage => "triage",
            Phase::Evidence => "evidence",
            Phase::Fence => "fence",
            Phase::Restore => "restore",
            Phase::Verify => "verify",
            Phase::Swap => "swap",
            Phase::Start => "start",
            Phase::Rejoin => "rejoin",
            Phase::Upkeep => "upkeep",
            Phase::Finish => "finish",
        }
    }
}

/// How a step is undone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Undo {
    /// By an action, which is not carried out where its effect is there already.
    By {
        /// What undoes it.
        action: Box<AnyOperation>,
        /// What must be so right before it.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pre: Vec<AnyCondition>,
        /// What is so once it is undone, or was never done.
        effect: Vec<AnyCondition>,
    },
    /// Nothing that was there is different; the reason.
    NotNeeded(String),
    /// It cannot be; the reason.
    Impossible(String),
}

impl Undo {
    pub fn by(
        action: impl Into<AnyOperation>,
        pre: Vec<AnyCondition>,
        effect: impl Into<AnyCondition>,
    ) -> Undo {
        Undo::By { action: Box::new(action.into()), pre, effect: vec![effect.into()] }
    }
}
