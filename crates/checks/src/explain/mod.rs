//! From the harm that a cluster does to its clients to its explanations. README.md describes the method, and how to add one.

mod answer;
mod evidence;
mod harm;
mod mechanisms;
mod ranking;
#[cfg(test)]
mod tests;
mod unexplained;
mod words;

pub use answer::{Answer, ExplainedHarm, Explanation, Harm, HarmKind, Span, Subject, Symptom, Unexplained};
pub use evidence::FailedCheck;

use crate::facts::activity::{Activity, MemberActivity};
use crate::facts::history::History;
use crate::facts::{BackendKind, Facts};
use crate::policy::Policy;
use evidence::Evidence;

/// `None` for facts that are not those of `diagnose`.
pub fn explain_cluster(
    facts: &Facts,
    failed: &[FailedCheck],
    policy: &Policy,
    symptom: Option<Symptom>,
) -> Option<Answer> {
    let evidence = Evidence::new(facts.common.backend, facts.common.activity.as_deref()?, policy);
    Some(find_answer(Evidence { facts: Some(facts), failed, symptom, ..evidence }))
}

/// Explains a history from logs alone. A problem that lasts until their last line counts as ongoing.
pub fn explain_logs(backend: BackendKind, history: &History) -> Answer {
    let activity = Activity {
        began_at: history.members.iter().filter_map(|log| log.last).max().unwrap_or_default(),
        members: history
            .members
            .iter()
            .map(|log| MemberActivity { name: log.name.clone(), ..MemberActivity::default() })
            .collect(),
        history: Some(history.clone()),
        ..Activity::default()
    };
    find_answer(Evidence::new(backend, &activity, &Policy::default()))
}

fn find_answer(mut evidence: Evidence<'_>) -> Answer {
    evidence.harms = harm::list_harms(&evidence);
    let candidates = mechanisms::MECHANISMS.iter().filter_map(|explain| explain(&evidence)).collect();
    ranking::choose_explanations(candidates, &evidence)
}

/// Whether the size of the data may be the trouble, so that it is worth reading a large store by prefix.
pub fn asks_who_holds_data(facts: &Facts, activity: &Activity, symptom: Option<Symptom>) -> bool {
    let policy = Policy::default();
    let evidence = Evidence { symptom, ..Evidence::new(facts.common.backend, activity, &policy) };
    let is_about_size = |harm: &Harm| {
        matches!(
            harm.kind,
            HarmKind::Quota | HarmKind::Heap | HarmKind::Memory | HarmKind::Disk | HarmKind::Size
        )
    };
    harm::growth::list_harms(&evidence).iter().any(is_about_size)
}

pub fn is_short_of_memory(activity: &Activity) -> bool {
    activity
        .members
        .iter()
        .any(|member| harm::growth::has_full_heap(member) || harm::growth::is_near_memory_limit(member))
}
