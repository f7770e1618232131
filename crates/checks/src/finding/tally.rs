//! Collects the results of a rule over several members.

use super::{Gap, Outcome, Problem, Severity, Value};
use crate::facts::{EtcdMember, Member, Observed, Reason, ZookeeperMember};

/// What a rule judges at a time: a member, alone or with what it reported.
pub trait Subject {
    fn label(&self) -> String;
}

impl Subject for &Member {
    fn label(&self) -> String {
        Member::label(self)
    }
}

impl Subject for &EtcdMember {
    fn label(&self) -> String {
        EtcdMember::label(self)
    }
}

impl Subject for &ZookeeperMember {
    fn label(&self) -> String {
        ZookeeperMember::label(self)
    }
}

impl Subject for &String {
    fn label(&self) -> String {
        self.to_string()
    }
}

impl<S: Subject, T> Subject for (S, T) {
    fn label(&self) -> String {
        self.0.label()
    }
}

impl<S: Subject, T, U> Subject for (S, T, U) {
    fn label(&self) -> String {
        self.0.label()
    }
}

/// Problems, gaps and evidence of a rule that has not finished.
#[derive(Debug, Default)]
pub struct Tally {
    /// The member that is judged now; `None` for the cluster.
    member: Option<String>,
    problems: Vec<Problem>,
    gaps: Vec<Gap>,
    evidence: Vec<(&'static str, Value)>,
    nearest: Option<(f64, Vec<(&'static str, Value)>)>,
}

/// Judges each of these members. Without any member, the result is unknown. Problems and gaps that `judge` adds
/// are about its member.
pub fn each_member<S: Subject>(
    members: impl IntoIterator<Item = S>,
    at_worst: Severity,
    judge: impl FnMut(S, &mut Tally),
) -> Tally {
    let mut tally = Tally::new();
    if tally.judge_each(members, judge) == 0 {
        tally.add_gap(Reason::nobody_to_ask("no member answered"), at_worst);
    }
    tally
}

impl Tally {
    pub fn new() -> Self {
        Self::default()
    }

    /// Judges each of these members, and returns how many there are. Problems and gaps that `judge` adds are about
    /// its member.
    pub fn judge_each<S: Subject>(
        &mut self,
        members: impl IntoIterator<Item = S>,
        mut judge: impl FnMut(S, &mut Tally),
    ) -> usize {
        let mut count = 0;
        for member in members {
            self.member = Some(member.label());
            judge(member, self);
            count += 1;
        }
        self.member = None;
        count
    }

    pub fn add_problem(&mut self, mut problem: Problem) {
        problem.member = problem.member.or_else(|| self.member.clone());
        self.problems.push(problem);
    }

    pub fn add_problems(&mut self, problems: impl IntoIterator<Item = Problem>) {
        problems.into_iter().for_each(|problem| self.add_problem(problem));
    }

    /// Records what could not be read.
    pub fn add_gap(&mut self, missing: impl Into<Reason>, at_worst: Severity) {
        self.gaps.push(Gap::new(self.member.clone(), missing, at_worst));
    }

    /// Records what a healthy cluster never shows to this machine.
    pub fn add_gap_out_of_sight(&mut self, missing: impl Into<Reason>, at_worst: Severity) {
        self.gaps.push(Gap { is_out_of_sight: true, ..Gap::new(self.member.clone(), missing, at_worst) });
    }

    /// Records what could not be read from this member.
    pub fn add_gap_on(&mut self, member: impl Into<String>, missing: impl Into<Reason>, at_worst: Severity) {
        self.gaps.push(Gap::new(Some(member.into()), missing, at_worst));
    }

    /// The value, if it is known. If not, records a gap: `what`, such as "its counters", and the reason.
    pub fn need<'a, T>(
        &mut self,
        what: &str,
        observed: &'a Observed<T>,
        at_worst: Severity,
    ) -> Option<&'a T> {
        match observed {
            Observed::Known(value) => Some(value),
            Observed::Unknown(why) => {
                self.add_gap(Reason::about(what, why), at_worst);
                None
            }
        }
    }

    /// Like [`Tally::need`], for a metric that a page lacks. `what` names what it measures.
    pub fn need_published<T>(&mut self, what: &str, metric: Option<T>) -> Option<T> {
        if metric.is_none() {
            self.add_gap(Reason::about(what, "this server publishes no such metric"), Severity::Warning);
        }
        metric
    }

    /// Like [`Tally::need`], for a datum without which a restart of the member cannot be allowed.
    pub fn need_for_restart<'a, T>(&mut self, what: &str, observed: &'a Observed<T>) -> Option<&'a T> {
        if let Observed::Unknown(why) = observed {
            let gap = Gap::new(self.member.clone(), Reason::about(what, why), Severity::Critical);
            self.gaps.push(Gap { decides_restart: true, ..gap });
        }
        observed.known()
    }

    /// Keeps a value to show when no problem is found.
    pub fn add_evidence(&mut self, name: &'static str, value: impl Into<Value>) {
        self.evidence.push((name, value.into()));
    }

    /// Keeps the values of the member that is nearest to a problem (greatest `closeness`), to show when no problem is found.
    pub fn keep_nearest(&mut self, closeness: f64, values: Vec<(&'static str, Value)>) {
        if self.nearest.as_ref().is_none_or(|(kept, _)| closeness > *kept) {
            self.nearest = Some((closeness, values));
        }
    }

    pub fn into_outcome(self) -> Outcome {
        if self.problems.is_empty() && self.gaps.is_empty() {
            let nearest = self.nearest.map(|(_, values)| values).unwrap_or_default();
            Outcome::Clear(self.evidence.into_iter().chain(nearest).collect())
        } else {
            Outcome::Judged { problems: self.problems, gaps: self.gaps }
        }
    }
}
