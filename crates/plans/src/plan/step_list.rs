//! The list to which planners add steps.

use super::{AnyOperation, Phase, Step, Undo};

/// Steps of a plan that is being made.
#[derive(Debug, Default)]
pub struct StepList(pub Vec<Step>);

impl StepList {
    /// Adds a step, to which `fill` gives its words and conditions. Without them it has none, and needs no undoing.
    pub fn add(
        &mut self,
        slug: &str,
        phase: Phase,
        host: &str,
        action: impl Into<AnyOperation>,
        fill: impl FnOnce(&mut Step),
    ) {
        let action = action.into();
        let mut step = Step {
            id: format!("{:02}-{slug}", self.0.len() + 1),
            phase,
            host: host.to_owned(),
            what: String::new(),
            why: String::new(),
            pre: Vec::new(),
            commands: action.operation().commands(),
            action,
            effect: Vec::new(),
            settle_s: 0,
            undo: Undo::NotNeeded("it changes no existing data".into()),
            undo_pre: Vec::new(),
            danger: None,
        };
        fill(&mut step);
        self.0.push(step);
    }
}
