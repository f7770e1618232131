//! The problems of all checks that make a restart or a change of members unsafe. Waivers and `--skip` do not apply: they
//! silence a report, and do not make a step safe.

use super::catalogue;
use crate::facts::{Facts, Member};
use crate::finding::{Check, Gap, Outcome, Problem, Prohibition};
use crate::policy::Policy;

/// A problem with at least one prohibition.
#[derive(Debug, Clone)]
pub struct ProhibitingProblem {
    pub check: &'static Check,
    pub problem: Problem,
}

impl ProhibitingProblem {
    pub fn prohibits(&self, prohibition: &Prohibition) -> bool {
        self.problem.prohibitions.contains(prohibition)
    }

    /// Whether only old connections join this member to the others.
    pub fn cuts_off(&self, member: &Member) -> bool {
        member.reachable
            && self.prohibits(&Prohibition::NewConnections)
            && self.problem.is_about(&member.label())
    }

    fn forbids_start(&self, member: &Member) -> bool {
        self.prohibits(&Prohibition::Start) && self.problem.is_about(&member.label())
    }

    /// `leader`: a member that restarts must connect to it again.
    fn forbids_restart(&self, member: &Member, leader: Option<&Member>) -> bool {
        self.prohibits(&Prohibition::AnyStop)
            || self.prohibits(&Prohibition::Restart) && self.problem.is_about(&member.label())
            || self.forbids_start(member)
            || self.cuts_off(member)
            || leader.is_some_and(|leader| self.cuts_off(leader))
    }
}

#[derive(Debug, Clone, Default)]
pub struct Prohibitions {
    pub problems: Vec<ProhibitingProblem>,
    restart_gaps: Vec<Gap>,
}

impl Prohibitions {
    pub fn find(facts: &Facts, policy: &Policy) -> Prohibitions {
        let mut prohibitions = Prohibitions::default();
        for check in catalogue() {
            let Outcome::Judged { problems, gaps } = check.run(facts, policy) else { continue };
            let problems = problems.into_iter().filter(|problem| !problem.prohibitions.is_empty());
            prohibitions.problems.extend(problems.map(|problem| ProhibitingProblem { check, problem }));
            prohibitions.restart_gaps.extend(gaps.into_iter().filter(|gap| gap.decides_restart));
        }
        for start in super::next_start::list_start_prohibitions(&facts.common) {
            let is_same = |known: &ProhibitingProblem| {
                known.check.slug == start.check.slug && known.problem.member == start.problem.member
            };
            if !prohibitions.problems.iter().any(is_same) {
                prohibitions.problems.push(start);
            }
        }
        prohibitions
    }

    /// Returns the problems that may keep this member from coming back after a restart.
    pub(super) fn against_restart(
        &self,
        member: &Member,
        leader: Option<&Member>,
    ) -> Vec<&ProhibitingProblem> {
        self.problems.iter().filter(|found| found.forbids_restart(member, leader)).collect()
    }

    /// Why this member, which does not serve, must stay down.
    pub(super) fn against_start(&self, member: &Member) -> Vec<&ProhibitingProblem> {
        self.problems.iter().filter(|found| found.forbids_start(member)).collect()
    }

    /// Why servers would not work after a start, also with new data: their certificates, or the service that unseals them.
    pub fn against_new_start(&self) -> impl Iterator<Item = &ProhibitingProblem> {
        let is_of_seal =
            |found: &ProhibitingProblem| found.check.slug == "seal" && found.prohibits(&Prohibition::AnyStop);
        self.problems
            .iter()
            .filter(move |found| found.prohibits(&Prohibition::NewConnections) || is_of_seal(found))
    }

    /// Why no member that serves may be taken away, by whichever command.
    pub fn against_any_stop(&self) -> impl Iterator<Item = &ProhibitingProblem> {
        self.problems.iter().filter(|found| found.prohibits(&Prohibition::AnyStop))
    }

    /// Returns the problems that make these voters unreliable in an election.
    pub(super) fn against_election(&self, voters: &[&Member]) -> Vec<&ProhibitingProblem> {
        self.problems.iter().filter(|found| voters.iter().any(|voter| found.cuts_off(voter))).collect()
    }

    /// What is not known, and decides whether this member comes back from a restart.
    pub(super) fn gaps_of_restart(&self, member: &Member) -> Vec<Gap> {
        let label = member.label();
        let is_own = |gap: &&Gap| gap.member.as_ref().is_none_or(|about| *about == label);
        self.restart_gaps.iter().filter(is_own).cloned().collect()
    }
}
