//! Whether the hazards of a command stop it.

use crate::advice::Advice;
use crate::failure::Failure;
use crate::hazard::{Hazard, HazardName, HazardRecord, accept_by_options};

/// The one decision about hazards: their records if all are accepted, else a refusal that lists the others. `ask` is called for
/// each that `accepted` lacks, until it says no.
pub fn settle_hazards(
    hazards: &[Hazard],
    accepted: &[HazardName],
    mut ask: impl FnMut(&Hazard) -> Result<bool, Failure>,
) -> Result<Vec<HazardRecord>, Failure> {
    let open: Vec<&Hazard> = hazards.iter().filter(|hazard| !accepted.contains(&hazard.name())).collect();
    for hazard in &open {
        if !ask(hazard)? {
            return Err(refuse(&open, accepted));
        }
    }
    Ok(hazards.iter().map(|hazard| hazard.record.clone()).collect())
}

fn refuse(open: &[&Hazard], accepted: &[HazardName]) -> Failure {
    let reasons: Vec<String> = open.iter().map(|hazard| format!("hazard {}", hazard.record)).collect();
    let mut failure = Failure::refused(reasons.join("; "));
    for hazard in open {
        failure.hazards.push(hazard.record.clone());
        let label = if open.len() > 1 { format!("{}:", hazard.name()) } else { String::new() };
        failure = failure.hint(Advice::from(label).and(hazard.safe_way.clone()));
    }
    let names = open.iter().map(|hazard| hazard.name()).chain(accepted.iter().copied());
    let which = if open.len() > 1 { "these hazards" } else { "this hazard" };
    failure.hint(Advice::offer(format!("Or accept {which}: "), accept_by_options(names)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hazard::HazardName::*;

    fn list_hazards() -> [Hazard; 3] {
        [OpenAccess, RunningApplication, RepeatedTokens]
            .map(|name| Hazard::new(name, "it hurts", "it was seen", format!("Avoid {name}.")))
    }

    #[test]
    fn a_refusal_lists_every_open_hazard_and_gives_the_safe_ways_first() {
        let failure =
            settle_hazards(&list_hazards(), &[RunningApplication], |_| Ok(false)).expect_err("two are open");
        assert_eq!(failure.kind.exit_code(), 4);
        assert_eq!(
            failure.to_string(),
            "hazard open-access: it hurts, because it was seen; hazard repeated-tokens: it hurts, because it was seen"
        );
        assert_eq!(
            failure.hints.iter().map(Advice::to_string).collect::<Vec<_>>(),
            [
                "open-access: Avoid open-access.",
                "repeated-tokens: Avoid repeated-tokens.",
                "Or accept these hazards: `quorate recover run --accept=open-access,running-application --assume-no-jobs`"
            ]
        );
    }

    #[test]
    fn each_open_hazard_is_asked_about_and_all_are_recorded() {
        let mut asked = Vec::new();
        let records = settle_hazards(&list_hazards(), &[RunningApplication, PlainSecrets], |hazard| {
            asked.push(hazard.name());
            Ok(true)
        });
        assert_eq!(asked, [OpenAccess, RepeatedTokens]);
        assert_eq!(records.expect("accepted"), list_hazards().map(|hazard| hazard.record));
    }

    #[test]
    fn one_no_refuses_all() {
        let ask = |hazard: &Hazard| Ok(hazard.name() != RepeatedTokens);
        assert_eq!(settle_hazards(&list_hazards(), &[], ask).expect_err("refused").hazards.len(), 3);
    }
}
