//! ClickHouse Keeper answers ZooKeeper's four-letter words. It has no JVM, no zoo.cfg, and other files and releases.

use crate::facts::Facts;
use crate::finding::{Check, Fix, Outcome, Problem, Severity, Tally};
use crate::policy::Policy;

/// The checks that apply to Keeper. Its member list is not read, so the number of voters is not judged.
const APPLICABLE: [&str; 7] = [
    "leader-agreement",
    "linearizable-read",
    "version-skew",
    "client-tls",
    "certificate-expiry",
    "certificate-names",
    "tls-version",
];

const REMEDY: Fix = Fix::new(
    "Bring back the servers that are missing. quorate does not change or recover ClickHouse Keeper: see \
                      https://clickhouse.com/docs/guides/sre/keeper/clickhouse-keeper.",
);

/// `None` for every other system.
pub(super) fn judge_keeper(check: &Check, facts: &Facts, policy: &Policy) -> Option<Outcome> {
    if !facts.is_keeper() {
        return None;
    }
    Some(match check.slug {
        "version-unsupported" => {
            let message = "this is ClickHouse Keeper: only the checks of quorum, of equal versions and of TLS for clients apply";
            let mut tally = Tally::default();
            tally.add_problem(
                Problem::new(Severity::Info, message)
                    .with_remedy(Fix::new("Watch the rest with ClickHouse's own metrics.")),
            );
            tally.into_outcome()
        }
        "quorum-lost" | "quorum-margin" => match check.run(facts, policy) {
            Outcome::Judged { problems, gaps } => Outcome::Judged {
                problems: problems.into_iter().map(|problem| problem.with_remedy(REMEDY)).collect(),
                gaps,
            },
            other => other,
        },
        slug if APPLICABLE.contains(&slug) => check.run(facts, policy),
        _ => Outcome::NotApplicable("this is ClickHouse Keeper, not ZooKeeper".into()),
    })
}
