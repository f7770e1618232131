//! A restart of a cluster that has no quorum, although every member has its data: no member can come back before a majority has restarted.

use super::{RestartSteps, START_TIMEOUT_S};
use crate::facts::Member;
use crate::maintain::Upkeep;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{MemberRef, MembersServe, Phase};
use crate::quorum::{assess_quorum, have_quorum};
use crate::site::Site;

pub(super) fn choose_members<'a>(upkeep: &'a Upkeep<'_>) -> Result<Vec<&'a Member>, Refusal> {
    Refusal::refuse_keeper(upkeep.facts)?;
    if assess_quorum(&upkeep.facts.common).state.is_serving() {
        return Err(Refusal::new(
            RefusalRule::NotServing,
            "the cluster has a quorum, and would lose it",
            "Leave out --without-quorum.",
        ));
    }
    let mut members = upkeep.order_members();
    members.sort_by_key(|member| !member.voter);
    Ok(members)
}

impl RestartSteps<'_> {
    pub(super) fn restart_without_quorum(&mut self, turns: &[(&Member, &Site)]) {
        self.finished.clear();
        for (at, (member, site)) in turns.iter().enumerate() {
            let member = MemberRef::from(*member);
            self.stop_service(&member, site);
            if let Some(line) = &self.options.command {
                self.run_command(&member, site, line);
            }
            self.start_member(&member, site);
            let restarted = &turns[..=at];
            if have_quorum(&self.upkeep.facts.common, restarted.iter().map(|(member, _)| *member)) {
                for (member, site) in &restarted[self.finished.len()..] {
                    self.await_member(&MemberRef::from(*member), site);
                    self.finished.push(MemberRef::from(*member));
                }
            }
        }
    }

    fn stop_service(&mut self, member: &MemberRef, site: &Site) {
        let name = &member.name;
        self.steps.add(&format!("stop-{name}"), Phase::Upkeep, &site.host, site.stop_service(None), |step| {
            step.what = format!("Stop {name}");
            step.why = "It cannot serve as it is.".into();
            let members = self.finished.clone();
            step.pre.extend((!members.is_empty()).then(|| MembersServe { members }.into()));
            step.effect = vec![site.stopped_condition()];
            step.settle_s = site.start_limit(START_TIMEOUT_S);
            step.undo = if site.running.known() == Some(&true) { site.undo_stop() } else { site.undo_hold() };
        });
    }
}
