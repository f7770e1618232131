//! Checks and their results. The checks contain the messages; values stay typed until a renderer turns them into text.

mod check;
mod fix;
mod prohibition;
mod singular;
mod tally;

use crate::facts::{Reason, ReasonKind};
pub use crate::value::{Value, format_bytes, format_millis};
pub use check::{Check, Remedy, Rule};
pub use fix::Fix;
pub use prohibition::Prohibition;
use serde::{Deserialize, Serialize};
use std::fmt::Write as _;
pub use tally::{Subject, Tally, each_member};

/// Severity of a finding.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, schemars::JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    /// For information; never changes the exit code.
    Info,
    /// Fix it during working hours.
    Warning,
    /// Fix it now, also at night.
    Critical,
}

impl Severity {
    /// The word of the JSON contract.
    pub fn name(self) -> &'static str {
        match self {
            Severity::Info => "info",
            Severity::Warning => "warning",
            Severity::Critical => "critical",
        }
    }
}

/// Groups of checks, in the order they are shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Family {
    Quorum,
    Replication,
    Disk,
    Resources,
    /// What only `diagnose` measures.
    Activity,
    Versions,
    Membership,
    Transport,
    Access,
    AtRest,
    /// How the servers were started.
    Configuration,
    /// StatefulSets and containers.
    Pods,
    Backup,
}

impl Family {
    /// The name used in listings.
    pub fn name(self) -> &'static str {
        match self {
            Family::Quorum => "quorum",
            Family::Replication => "replication",
            Family::Disk => "disk",
            Family::Resources => "resources",
            Family::Activity => "activity",
            Family::Versions => "versions",
            Family::Membership => "membership",
            Family::Transport => "transport",
            Family::Access => "access",
            Family::AtRest => "at-rest",
            Family::Configuration => "configuration",
            Family::Pods => "pods",
            Family::Backup => "backup",
        }
    }

    /// Topic of the runbook for what has no page of its own.
    pub fn runbook_topic(self) -> &'static str {
        match self {
            Family::Quorum => "stuck-quorum",
            Family::Replication | Family::Resources | Family::Activity => "slow-cluster",
            Family::Disk => "full-disk",
            Family::Versions => "rolling-upgrade",
            Family::Membership => "membership-drift",
            Family::Pods => "pods",
            Family::Backup => "take-snapshots",
            Family::Transport | Family::Access | Family::AtRest | Family::Configuration => "hardening",
        }
    }
}

/// How a finding is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Basis {
    /// Members reported it during this run.
    Observed,
    /// It relies on the member list of an earlier run.
    Remembered,
    /// It relies on the member list in a configuration file: no member reported one.
    Declared,
    /// Concluded from other facts, for example by elimination. It may be wrong.
    Inferred,
}

/// What a check found wrong, once per subject.
#[derive(Debug, Clone, PartialEq)]
pub struct Problem {
    pub severity: Severity,
    /// The member it is about, by label; `None` for the cluster.
    pub member: Option<String>,
    /// The sentence, with `{name}` for each value.
    pub message: &'static str,
    /// The values. All are evidence; those named in `message` also appear in the sentence.
    pub values: Vec<(&'static str, Value)>,
    /// Instead of the check's own remedy, where this problem needs another. It can name values too.
    pub remedy: Option<Fix>,
    /// Instead of what the source of the member list implies.
    pub basis: Option<Basis>,
    /// What must not be done while it lasts.
    pub prohibitions: Vec<Prohibition>,
}

impl Problem {
    /// A problem about the whole cluster.
    pub fn new(severity: Severity, message: &'static str) -> Self {
        Problem {
            severity,
            member: None,
            message,
            values: Vec::new(),
            remedy: None,
            basis: None,
            prohibitions: Vec::new(),
        }
    }

    #[must_use]
    pub fn with_value(mut self, name: &'static str, value: impl Into<Value>) -> Self {
        self.values.push((name, value.into()));
        self
    }

    #[must_use]
    pub fn with_values(mut self, values: Vec<(&'static str, Value)>) -> Self {
        self.values.extend(values);
        self
    }

    /// Says which member it is about.
    #[must_use]
    pub fn on_member(mut self, member: impl Into<String>) -> Self {
        self.member = Some(member.into());
        self
    }

    /// Replaces the check's remedy.
    #[must_use]
    pub fn with_remedy(mut self, remedy: Fix) -> Self {
        self.remedy = Some(remedy);
        self
    }

    /// Says how it is known, if not by observation.
    #[must_use]
    pub fn with_basis(mut self, basis: Basis) -> Self {
        self.basis = Some(basis);
        self
    }

    /// Declares what must not be done while it lasts.
    #[must_use]
    pub fn with_prohibitions(mut self, prohibitions: impl IntoIterator<Item = Prohibition>) -> Self {
        self.prohibitions.extend(prohibitions);
        self
    }

    /// Whether it is about this member, alone or with others, or about the whole cluster.
    pub fn is_about(&self, label: &str) -> bool {
        self.member.as_deref().is_none_or(|all| all == label || all.split(", ").any(|one| one == label))
    }

    /// The sentence with its values filled in. Not yet escaped.
    pub fn sentence(&self) -> String {
        fill_template(self.message, &self.values)
    }
}

/// Replaces each `{name}` in `template` by the value of that name, in one pass: placeholders in text from a server are
/// not replaced.
pub fn fill_template(template: &str, values: &[(&'static str, Value)]) -> String {
    let mut sentence = String::with_capacity(template.len() + 32);
    let mut rest = template;
    while let Some(open) = rest.find('{') {
        sentence.push_str(&rest[..open]);
        let Some(close) = rest[open..].find('}') else {
            rest = &rest[open..];
            break;
        };
        let name = &rest[open + 1..open + close];
        rest = &rest[open + close + 1..];
        match values.iter().find(|(key, _)| *key == name) {
            Some((_, value)) => {
                let text = value.to_text();
                sentence.push_str(&text);
                if text == "1" && matches!(value, Value::Count(_) | Value::Number(_)) {
                    rest = singular::agree_with_one(rest, &mut sentence);
                }
            }
            None => {
                let _ = write!(sentence, "{{{name}}}");
            }
        }
    }
    sentence.push_str(rest);
    sentence
}

/// A datum a check needed and did not get.
#[derive(Debug, Clone, PartialEq)]
pub struct Gap {
    /// The member it is about, by label; `None` for the cluster.
    pub member: Option<String>,
    /// What is missing, and why.
    pub missing: Reason,
    /// The highest severity that the check could have reported with this datum. If it is at or above `--fail-on`, the
    /// exit code is 3.
    pub at_worst: Severity,
    /// Whether the datum decides if its member comes back from a restart.
    pub decides_restart: bool,
    /// Whether a healthy cluster never shows the datum to this machine.
    pub is_out_of_sight: bool,
    /// The next step, where the missing datum is itself the emergency.
    pub remedy: Option<Fix>,
}

impl Gap {
    pub fn new(member: Option<String>, missing: impl Into<Reason>, at_worst: Severity) -> Gap {
        Gap {
            member,
            missing: missing.into(),
            at_worst,
            decides_restart: false,
            is_out_of_sight: false,
            remedy: None,
        }
    }
}

/// What came of one check.
#[derive(Debug, Clone, PartialEq)]
pub enum Outcome {
    /// No problem found; the values are the evidence.
    Clear(Vec<(&'static str, Value)>),
    /// Nothing here can have the problem, and why: for example, no member is a learner. The question is answered.
    NothingToCheck(String),
    /// Not judged, and why: it needs another input, another flag or another system. The question is open.
    NotApplicable(String),
    /// Problems, or data that could not be read. Never both empty.
    Judged { problems: Vec<Problem>, gaps: Vec<Gap> },
}

impl Outcome {
    /// One problem and nothing else.
    pub fn from_problem(problem: Problem) -> Outcome {
        Outcome::Judged { problems: vec![problem], gaps: Vec::new() }
    }

    /// Clear, without anything to show.
    pub fn clear() -> Outcome {
        Outcome::Clear(Vec::new())
    }

    /// The outcome of a check that cannot be decided for the whole cluster.
    pub fn unknown(missing: impl Into<Reason>, at_worst: Severity) -> Outcome {
        Outcome::Judged { problems: Vec::new(), gaps: vec![Gap::new(None, missing, at_worst)] }
    }

    pub fn with_problem(self, problem: Problem) -> Outcome {
        let (mut problems, gaps) = self.into_parts();
        problems.push(problem);
        Outcome::Judged { problems, gaps }
    }

    /// Adds something that could not be read.
    pub fn with_gap(self, missing: Reason, at_worst: Severity) -> Outcome {
        let (problems, mut gaps) = self.into_parts();
        gaps.push(Gap::new(None, missing, at_worst));
        Outcome::Judged { problems, gaps }
    }

    fn into_parts(self) -> (Vec<Problem>, Vec<Gap>) {
        match self {
            Outcome::Judged { problems, gaps } => (problems, gaps),
            Outcome::Clear(_) | Outcome::NothingToCheck(_) | Outcome::NotApplicable(_) => {
                (Vec::new(), Vec::new())
            }
        }
    }

    /// Without problems or gaps, a check that judged nothing does not apply.
    pub fn clear_only_if(self, judged: bool, why_not: &str) -> Outcome {
        match self {
            Outcome::Clear(_) if !judged => Outcome::NotApplicable(why_not.into()),
            outcome => outcome,
        }
    }

    /// Without problems or gaps, a check that found nothing to judge has nothing to check.
    pub fn nothing_to_check_unless(self, judged: bool, why: &str) -> Outcome {
        match self {
            Outcome::Clear(_) if !judged => Outcome::NothingToCheck(why.into()),
            outcome => outcome,
        }
    }

    /// Gives this remedy to the problems that have none of their own.
    pub fn with_remedy(mut self, remedy: Fix) -> Outcome {
        if let Outcome::Judged { problems, .. } = &mut self {
            problems.iter_mut().for_each(|problem| _ = problem.remedy.get_or_insert(remedy));
        }
        self
    }
}

/// Status of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// Checked, no problem found.
    Pass,
    /// A problem was found.
    Fail,
    /// Could not be checked.
    Unknown,
    /// A problem that a waiver silences until a date.
    Waived,
}

impl Status {
    /// The word of the JSON contract.
    pub fn name(self) -> &'static str {
        match self {
            Status::Pass => "pass",
            Status::Fail => "fail",
            Status::Unknown => "unknown",
            Status::Waived => "waived",
        }
    }
}

/// A known finding, silenced until a date.
#[derive(Debug, Clone, PartialEq)]
pub struct Waiver {
    pub check: String,
    /// The waiver applies only to this cluster, or to any cluster if `None`.
    pub cluster: Option<String>,
    /// The waiver applies only to this member, or to any member if `None`.
    pub member: Option<String>,
    /// Last day on which it holds.
    pub until: jiff::civil::Date,
    /// Why, in the user's words.
    pub reason: String,
}

/// One line of the result.
#[derive(Debug, Clone)]
pub struct Finding {
    pub check: &'static Check,
    pub status: Status,
    /// How bad; for `Unknown`, at worst; `None` for `Pass`.
    pub severity: Option<Severity>,
    /// `None` for `Unknown`.
    pub basis: Option<Basis>,
    /// The sentence. Server-supplied text in it is not yet escaped.
    pub summary: String,
    /// The reason why the result is unknown; `summary` has the same words.
    pub reason: Option<Reason>,
    /// The member's label, when it is about one.
    pub member: Option<String>,
    pub evidence: Vec<(&'static str, Value)>,
    /// What to do; `None` for `Pass`.
    pub remedy: Option<Fix>,
    /// The waiver that silences it.
    pub waiver: Option<Waiver>,
    /// Whether it is unknown only because it cannot be seen from here, or not yet. Then it decides no verdict.
    pub is_out_of_sight: bool,
}

impl Finding {
    pub fn is_unknown_for(&self, kind: ReasonKind) -> bool {
        self.reason.as_ref().is_some_and(|reason| reason.is(kind))
    }
}

/// Begins the summary of a finding that is unknown.
pub const UNKNOWN_PREFIX: &str = "cannot determine: ";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_thing_is_singular() {
        for (template, one) in [
            ("{n} keys", "1 key"),
            ("{n} requests were slow", "1 request was slow"),
            ("{n} entries took long, {n} times.", "1 entry took long, 1 time."),
            ("{n} voters serve", "1 voter serves"),
            ("term {n} differs", "term 1 differs"),
        ] {
            assert_eq!(fill_template(template, &[("n", Value::Count(1))]), one);
            assert_eq!(fill_template(template, &[("n", Value::Count(2))]), template.replace("{n}", "2"));
        }
    }

    #[test]
    fn placeholders_inside_values_are_not_filled() {
        let values = vec![("name", Value::Text("{used}".into())), ("used", Value::Bytes(2048))];
        assert_eq!(fill_template("{name} uses {used}", &values), "{used} uses 2 KiB");
        assert_eq!(fill_template("{absent} and {", &values), "{absent} and {");
    }
}
