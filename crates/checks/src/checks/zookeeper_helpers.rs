//! Shared code of the ZooKeeper checks: they go through the servers that answered.

use crate::facts::{Observed, Reason, ZookeeperFacts, ZookeeperMember, ZookeeperSrvr};
use crate::finding::{Outcome, Severity, Tally, each_member};

/// Judges every server that answered. If no server answered, the outcome is unknown.
pub(super) fn each_server<'a>(
    facts: &'a ZookeeperFacts,
    at_worst: Severity,
    judge: impl FnMut(&'a ZookeeperMember, &mut Tally),
) -> Outcome {
    let mut tally = each_member(facts.responding_members(), at_worst, judge);
    tally.add_evidence("servers", facts.responding_members().count());
    tally.into_outcome()
}

/// Judges every server that serves, with its answer to `srvr`. If no server serves, the result is unknown.
pub(super) fn each_serving_server<'a>(
    facts: &'a ZookeeperFacts,
    at_worst: Severity,
    judge: impl FnMut((&'a ZookeeperMember, &'a ZookeeperSrvr), &mut Tally),
) -> Tally {
    let mut tally = Tally::new();
    if tally.judge_each(facts.serving_members(), judge) == 0 {
        tally.add_gap(Reason::nobody_to_ask("no server serves"), at_worst);
    }
    tally
}

/// Like [`each_server`], for checks that need the metrics of `mntr`, which many servers do not publish.
pub(super) fn each_server_with_metrics<'a>(
    facts: &'a ZookeeperFacts,
    at_worst: Severity,
    judge: impl FnMut(&'a ZookeeperMember, &mut Tally),
) -> Outcome {
    match shared_unknown_reason(facts, |member| &member.metrics) {
        Some(why) => Outcome::unknown(Reason::about("the servers' metrics", why), at_worst),
        None => each_server(facts, at_worst, judge),
    }
}

/// Like [`each_server`], for checks that need settings. Only the AdminServer or the server's own machine has them.
pub(super) fn each_server_with_settings<'a>(
    facts: &'a ZookeeperFacts,
    at_worst: Severity,
    judge: impl FnMut(&'a ZookeeperMember, &mut Tally),
) -> Outcome {
    let worst = facts
        .responding_members()
        .map(|member| missing_settings_severity(member, at_worst))
        .max()
        .unwrap_or(at_worst);
    match shared_unknown_reason(facts, |member| &member.settings.properties) {
        Some(why) => Outcome::unknown(Reason::about("the servers' settings", why), worst),
        None => each_server(facts, at_worst, judge),
    }
}

/// The reason why a value is unknown on all servers, if it is the same for all: then it is reported once, and
/// not for each server.
pub(super) fn shared_unknown_reason<'a, T: 'a>(
    facts: &'a ZookeeperFacts,
    datum: impl Fn(&'a ZookeeperMember) -> &'a Observed<T>,
) -> Option<&'a Reason> {
    let mut servers = facts.responding_members().map(datum);
    let why = servers.next()?.reason()?;
    servers.all(|other| other.reason() == Some(why)).then_some(why)
}

/// The severity of the gap if a server's settings could not be read. `at_worst`: the worst problem that they
/// could hide.
///
/// By default ZooKeeper answers only `srvr`. Its settings can be read from the AdminServer (often switched
/// off, and no longer started by 3.10) or on its machine. Missing settings are normal then, so the gap counts
/// as a warning at most: only `--fail-on warning` exits with 3. If it counted as critical, `check` would
/// never pass on such an ensemble, and users would turn it off. If the config file names the AdminServer, or
/// it answered and then failed, the gap keeps its full severity.
pub(super) fn missing_settings_severity(member: &ZookeeperMember, at_worst: Severity) -> Severity {
    if member.settings.expected { at_worst } else { at_worst.min(Severity::Warning) }
}

/// A metric of a server. If the server does not publish it, a gap is recorded. `what` names the metric in the
/// sentence.
pub(super) fn need_metric(
    member: &ZookeeperMember,
    name: &str,
    what: &str,
    at_worst: Severity,
    tally: &mut Tally,
) -> Option<f64> {
    let why = match &member.metrics {
        Observed::Known(metrics) => match metrics.numbers.get(name) {
            Some(value) => return Some(*value),
            None => "this version does not publish it".into(),
        },
        Observed::Unknown(why) => why.clone(),
    };
    tally.add_gap(Reason::about(what, why), at_worst);
    None
}

/// For a check that also has the numbers of `srvr`. If the server shows its metrics and this one is missing, records a gap.
pub(super) fn expect_metric(member: &ZookeeperMember, name: &str, tally: &mut Tally) -> Option<f64> {
    tally.need_published(name, member.metrics.known()?.numbers.get(name).copied())
}

/// How much a metric has grown since the earlier reading; `None` if there was no earlier reading or the
/// metric is not published.
pub(super) fn metric_growth(member: &ZookeeperMember, name: &str) -> Option<f64> {
    member.window.known()?.grown.get(name).copied()
}

/// The severity of a value at or above a limit.
pub(super) fn severity_above(value: f64, warn: f64, critical: f64) -> Option<Severity> {
    match value {
        value if value >= critical => Some(Severity::Critical),
        value if value >= warn => Some(Severity::Warning),
        _ => None,
    }
}

/// A setting that becomes a system property. If it cannot be read, a gap is recorded.
pub(super) fn need_property<'a>(
    member: &'a ZookeeperMember,
    key: &str,
    at_worst: Severity,
    tally: &mut Tally,
) -> Option<&'a str> {
    match member.settings.property_setting(key) {
        Observed::Known(value) => value,
        Observed::Unknown(why) => {
            tally.add_gap(Reason::about(key, why), at_worst);
            None
        }
    }
}

/// Whether the setting is `true`; `None` if it cannot be read.
pub(super) fn is_true(setting: &Observed<Option<&str>>) -> Option<bool> {
    let value = setting.known()?;
    Some(value.is_some_and(|value| value.trim().eq_ignore_ascii_case("true")))
}

/// Whether all servers that answered are standalone: they have no quorum port and no elections.
pub(super) fn all_standalone(facts: &ZookeeperFacts) -> bool {
    let mut servers = facts.responding_members().peekable();
    servers.peek().is_some()
        && servers.all(|member| member.srvr.known().is_some_and(|srvr| srvr.mode == "standalone"))
}
