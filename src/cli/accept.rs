//! `--accept`, and the question about a hazard on a terminal.

use super::observed::ObservedCluster;
use super::{Context, block_on};
use crate::acceptance::settle_hazards;
use crate::failure::Failure;
use crate::hazard::{Hazard, HazardName, HazardRecord};
use crate::plan::Plan;
use crate::plan::upkeep_lock::{describe_missing_lock, find_missing_lock};
use crate::render::escape;
use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};

#[derive(Debug, Clone, Default, Args)]
pub(super) struct AcceptArgs {
    /// Go on despite these hazards
    ///
    /// A refusal names each hazard, and the safe way around it. --yes accepts none.
    #[arg(long, value_delimiter = ',', value_name = "HAZARD,…", value_parser = hazard_parser())]
    #[arg(hide_possible_values = true, hide_short_help = true)]
    accept: Vec<HazardName>,
}

fn hazard_parser() -> impl TypedValueParser<Value = HazardName> {
    PossibleValuesParser::new(HazardName::ALL.iter().map(|name| name.as_str()))
        .try_map(|name| HazardName::from_name(&name).ok_or("unknown hazard"))
}

impl AcceptArgs {
    /// `may_ask`: false with `--yes`, and where nothing will be changed.
    pub(super) fn to_acceptance(&self, may_ask: bool) -> Acceptance {
        Acceptance { names: self.accept.clone(), may_ask }
    }
}

/// The hazards that the options of a command accept.
#[derive(Debug, Clone)]
pub(super) struct Acceptance {
    pub(super) names: Vec<HazardName>,
    may_ask: bool,
}

impl Acceptance {
    /// For an option or a key of the config file that accepts one hazard.
    #[must_use]
    pub(super) fn and_if(mut self, is_given: bool, name: HazardName) -> Acceptance {
        self.names.extend(is_given.then_some(name));
        self
    }

    pub(super) fn without_questions(&self) -> Acceptance {
        Acceptance { may_ask: false, ..self.clone() }
    }

    pub(super) fn has(&self, name: HazardName) -> bool {
        self.names.contains(&name)
    }

    /// Refuses unless an option or an answer accepts each hazard.
    pub(super) fn settle(&self, hazards: &[Hazard], context: &Context) -> Result<Vec<HazardRecord>, Failure> {
        settle_hazards(hazards, &self.names, |hazard| Ok(self.may_ask && ask_about(hazard, context)?))
    }

    /// [`Acceptance::settle_plan`], with the hazard of the upkeep lock.
    pub(super) fn settle_upkeep(
        &self,
        plan: &Plan,
        subject: &ObservedCluster,
        context: &Context,
    ) -> Result<Plan, Failure> {
        let mut plan = plan.clone();
        if plan.needs_lock() && !plan.steps.is_empty() {
            let seen = block_on(find_missing_lock(subject.backend.as_ref(), &subject.facts))?;
            let expected = self
                .has(HazardName::NoUpkeepLock)
                .then(|| describe_missing_lock("it was not tried yet", &plan.backend));
            plan.open_hazards.extend(seen.or(expected));
        }
        self.settle_plan(&plan, context)
    }

    /// The plan with its hazards recorded as accepted. Only then can it begin.
    pub(super) fn settle_plan(&self, plan: &Plan, context: &Context) -> Result<Plan, Failure> {
        let accepted = self.settle(&plan.open_hazards, context)?;
        Ok(plan.clone().accept_hazards(&accepted.iter().map(|record| record.name).collect::<Vec<_>>()))
    }
}

/// False without a terminal.
fn ask_about(hazard: &Hazard, context: &Context) -> Result<bool, Failure> {
    let safe_way = context.render_advice(&hazard.safe_way, context.subject.get()).0;
    let name = hazard.name().as_str();
    let question = format!(
        "\nHAZARD {}.\n{}\nType `{name}` to accept it: ",
        escape(&hazard.record.to_string()),
        escape(&safe_way)
    );
    Ok(context.prompt(&question)?.is_some_and(|typed| typed == name))
}
