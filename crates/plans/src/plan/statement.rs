//! What the operator has confirmed for a plan. A run that replaces an abandoned one inherits some of it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A fact that the operator confirmed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Statement {
    /// About which member; null if it is about the cluster.
    pub member: Option<String>,
    /// What, as a sentence.
    pub says: String,
    /// What, for programs. Plans before version 15 lack it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    kind: Option<StatementKind>,
}

/// What an operator can confirm.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StatementKind {
    /// A member is lost, or its data is not wanted.
    Dead,
    /// A member has started without its data, and what it has now is set aside.
    StartedEmpty,
    /// A member has the data of another cluster or history, which is set aside.
    OtherData,
    /// A new member takes the place of an old one. The text is the value of `--replace`.
    Replacement(String),
    /// The backup replaces newer data.
    ReplacesData,
    /// The backup has another login than the cluster.
    BackupLogin,
    /// The backup is used without a trial.
    SkippedTrial,
    /// A check or a guard is skipped.
    SkippedCheck,
    /// Only in plans before version 15; later ones have a hazard: the backup is of another cluster.
    ForeignBackup,
    /// Only in plans before version 15: no job uses fencing tokens.
    NoJobs,
    /// Only in plans before version 15: whatever else manages the pods is paused.
    OwnerPaused,
}

impl Statement {
    pub fn about_cluster(kind: StatementKind, says: impl Into<String>) -> Statement {
        Statement { member: None, says: says.into(), kind: Some(kind) }
    }

    pub fn about_member(member: impl Into<String>, kind: StatementKind, says: String) -> Statement {
        Statement { member: Some(member.into()), says, kind: Some(kind) }
    }

    /// `None` for a statement of an earlier release on which nothing depends.
    pub fn kind(&self) -> Option<StatementKind> {
        self.kind.clone().or_else(|| classify_released(&self.says))
    }

    pub fn is(&self, kind: &StatementKind) -> bool {
        self.kind().as_ref() == Some(kind)
    }
}

/// These words are those of the plans up to version 14. They do not follow the messages of today.
fn classify_released(says: &str) -> Option<StatementKind> {
    if let Some((_, value)) = says.split_once(" (--replace=") {
        return value.strip_suffix(')').map(|value| StatementKind::Replacement(value.to_owned()));
    }
    let known = [
        ("has started without its data", StatementKind::StartedEmpty),
        ("has the data of another cluster or history", StatementKind::OtherData),
        ("(--assume-dead)", StatementKind::Dead),
        ("(--replace-data)", StatementKind::ReplacesData),
        ("the backup has another login than the cluster", StatementKind::BackupLogin),
        ("(--skip-trial)", StatementKind::SkippedTrial),
        ("(--allow-foreign-snapshot)", StatementKind::ForeignBackup),
        ("no job uses fencing tokens of this cluster until the recovery ends", StatementKind::NoJobs),
        ("(--assume-paused)", StatementKind::OwnerPaused),
    ];
    known.into_iter().find(|(words, _)| says.contains(words)).map(|(_, kind)| kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_statements_of_released_plans_get_their_kinds() {
        let replacement = StatementKind::Replacement("n2=n4=https://d:2380".to_owned());
        for (says, kind) in [
            ("the backup replaces newer data (--replace-data)", StatementKind::ReplacesData),
            ("the backup has another login than the cluster", StatementKind::BackupLogin),
            ("n4 takes the place of n2 (--replace=n2=n4=https://d:2380)", replacement),
            (
                "n2 has started without its data, and what it has now is set aside (--assume-dead)",
                StatementKind::StartedEmpty,
            ),
            (
                "n2 has the data of another cluster or history, which is set aside (--assume-dead)",
                StatementKind::OtherData,
            ),
        ] {
            let stored = serde_json::json!({ "member": null, "says": says });
            let statement: Statement = serde_json::from_value(stored.clone()).expect("a statement");
            assert_eq!(statement.kind(), Some(kind));
            assert_eq!(serde_json::to_value(&statement).expect("JSON"), stored);
        }
    }

    #[test]
    fn the_words_of_a_new_statement_decide_nothing() {
        let statement = Statement::about_cluster(StatementKind::SkippedCheck, "x (--replace-data)");
        assert!(!statement.is(&StatementKind::ReplacesData));
    }
}
