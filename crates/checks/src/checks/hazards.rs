//! The problems of all checks that make a restart or a change of members unsafe. Waivers and `--skip` do not apply: they
//! silence a report, and do not make a step safe.

use super::catalogue;
use crate::facts::{Facts, Member};
use crate::finding::{Check, Gap, Hazard, Outcome, Problem};
use crate::policy::Policy;

/// A problem with at least one hazard.
#[derive(Debug, Clone)]
pub struct HazardousProblem {
    pub check: &'static Check,
    pub problem: Problem,
}

impl HazardousProblem {
    pub fn has_hazard(&self, hazard: &Hazard) -> bool {
        self.problem.hazards.contains(hazard)
    }

    /// Whether only old connections join this member to the others.
    pub fn cuts_off(&self, member: &Member) -> bool {
        member.reachable && self.has_hazard(&Hazard::NewConnections) && self.problem.is_about(&member.label())
    }

    fn forbids_start(&self, member: &Member) -> bool {
        self.has_hazard(&Hazard::Start) && self.problem.is_about(&member.label())
    }

    /// `leader`: a member that restarts must connect to it again.
    fn forbids_restart(&self, member: &Member, leader: Option<&Member>) -> bool {
        self.has_hazard(&Hazard::AnyStop)
            || self.has_hazard(&Hazard::Restart) && self.problem.is_about(&member.label())
            || self.forbids_start(member)
            || self.cuts_off(member)
            || leader.is_some_and(|leader| self.cuts_off(leader))
    }
}

#[derive(Debug, Clone, Default)]
pub struct Hazards {
    pub problems: Vec<HazardousProblem>,
    restart_gaps: Vec<Gap>,
}

impl Hazards {
    pub fn find(facts: &Facts, policy: &Policy) -> Hazards {
        let mut hazards = Hazards::default();
        for check in catalogue() {
            let Outcome::Judged { problems, gaps } = check.run(facts, policy) else { continue };
            let problems = problems.into_iter().filter(|problem| !problem.hazards.is_empty());
            hazards.problems.extend(problems.map(|problem| HazardousProblem { check, problem }));
            hazards.restart_gaps.extend(gaps.into_iter().filter(|gap| gap.decides_restart));
        }
        for start in super::next_start::list_start_hazards(&facts.common) {
            let is_same = |known: &HazardousProblem| {
                known.check.slug == start.check.slug && known.problem.member == start.problem.member
            };
            if !hazards.problems.iter().any(is_same) {
                hazards.problems.push(start);
            }
        }
        hazards
    }

    /// Why this member may not come back from a restart.
    pub(super) fn against_restart(&self, member: &Member, leader: Option<&Member>) -> Vec<&HazardousProblem> {
        self.problems.iter().filter(|found| found.forbids_restart(member, leader)).collect()
    }

    /// Why this member, which does not serve, must stay down.
    pub(super) fn against_start(&self, member: &Member) -> Vec<&HazardousProblem> {
        self.problems.iter().filter(|found| found.forbids_start(member)).collect()
    }

    /// Why servers would not work after a start, also with new data: their certificates, or the service that unseals them.
    pub fn against_new_start(&self) -> impl Iterator<Item = &HazardousProblem> {
        let is_of_seal =
            |found: &HazardousProblem| found.check.slug == "seal" && found.has_hazard(&Hazard::AnyStop);
        self.problems
            .iter()
            .filter(move |found| found.has_hazard(&Hazard::NewConnections) || is_of_seal(found))
    }

    /// Why no member that serves may be taken away, by whichever command.
    pub fn against_any_stop(&self) -> impl Iterator<Item = &HazardousProblem> {
        self.problems.iter().filter(|found| found.has_hazard(&Hazard::AnyStop))
    }

    /// Why these members cannot be counted on in an election.
    pub(super) fn against_election(&self, voters: &[&Member]) -> Vec<&HazardousProblem> {
        self.problems.iter().filter(|found| voters.iter().any(|voter| found.cuts_off(voter))).collect()
    }

    /// What is not known, and decides whether this member comes back from a restart.
    pub(super) fn gaps_of_restart(&self, member: &Member) -> Vec<Gap> {
        let label = member.label();
        let is_own = |gap: &&Gap| gap.member.as_ref().is_none_or(|about| *about == label);
        self.restart_gaps.iter().filter(is_own).cloned().collect()
    }
}
