//! What a run tells of its steps.

/// What happens, as it happens. Unlike a record of the journal, it is never stored, so it can change with the display.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StepEvent {
    /// A step was done before.
    Skipped {
        step: String,
    },
    /// A step's effect is there without this process having acted.
    AlreadyTrue {
        step: String,
    },
    Started {
        step: String,
    },
    /// A step's effect was seen.
    Done {
        step: String,
        took_ms: u64,
    },
    /// A step failed, or its undoing did.
    Failed {
        step: String,
        why: String,
    },
    /// A step is being undone.
    Undoing {
        step: String,
    },
    Undone {
        step: String,
    },
}

impl StepEvent {
    /// The id of its step.
    pub fn step(&self) -> &str {
        match self {
            StepEvent::Skipped { step }
            | StepEvent::AlreadyTrue { step }
            | StepEvent::Started { step }
            | StepEvent::Done { step, .. }
            | StepEvent::Failed { step, .. }
            | StepEvent::Undoing { step }
            | StepEvent::Undone { step } => step,
        }
    }
}
