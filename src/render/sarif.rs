//! SARIF 2.1.0 for code scanning: one run, a rule per check, fingerprints that stay the same between runs.
//! <https://docs.oasis-open.org/sarif/sarif/v2.1.0/sarif-v2.1.0.html>

use super::text::escape;
use super::{Case, Page, group_cases};
use crate::checks;
use crate::facts::BackendKind;
use crate::finding::{Check, Family, Severity, Status};
use crate::report::{CheckReport, ClusterReport, FindingReport};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// GitHub rejects the whole file if one result has no location. The file need not exist.
const NO_CONFIG_FILE: &str = "quorate.toml";

pub(super) fn write_sarif(report: &CheckReport, page: &mut Page) {
    let all: Vec<(&ClusterReport, Case<'_>)> = report
        .clusters
        .iter()
        .flat_map(|c| group_cases(&c.findings).into_iter().map(move |case| (c, case)))
        .collect();
    let rules = collect_rules(&all);
    let results: Vec<Value> = all.iter().flat_map(|(cluster, case)| case_results(cluster, case)).collect();
    let undecided: Vec<Value> =
        all.iter().flat_map(|(cluster, case)| undecided_notifications(cluster, case)).collect();
    let document = json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{
            "tool": { "driver": {
                "name": "quorate",
                "semanticVersion": env!("CARGO_PKG_VERSION"),
                "rules": rules.into_values().collect::<Vec<_>>(),
            }},
            "automationDetails": { "id": "quorate/check/" },
            "invocations": [{
                "executionSuccessful": report.verdict != "unknown",
                "startTimeUtc": report.taken_at,
                "toolExecutionNotifications": undecided,
            }],
            "columnKind": "unicodeCodePoints",
            "results": results,
        }],
    });
    page.json(&document);
}

/// What is known of a rule from its results.
struct RuleFindings {
    worst: Severity,
    /// Systems in which it found something: what to do differs.
    backends: Vec<BackendKind>,
}

/// The rules that some result names, by slug.
fn collect_rules(all: &[(&ClusterReport, Case<'_>)]) -> BTreeMap<&'static str, Value> {
    let mut named: BTreeMap<&'static str, RuleFindings> = BTreeMap::new();
    for (cluster, case) in all {
        let backend = BackendKind::ALL.iter().find(|kind| kind.name() == cluster.backend);
        for finding in case.findings.iter().filter(|f| matches!(f.status, Status::Fail | Status::Unknown)) {
            let worst = finding.severity.unwrap_or(Severity::Info);
            let so_far = named.entry(finding.check).or_insert(RuleFindings { worst, backends: Vec::new() });
            so_far.worst = worst.max(so_far.worst);
            so_far.backends.extend(backend.filter(|kind| !so_far.backends.contains(kind)).copied());
        }
    }
    let known = named.into_iter().filter_map(|(slug, named)| Some((slug, checks::find_check(slug)?, named)));
    known.map(|(slug, check, named)| (slug, rule_json(check, &named))).collect()
}

fn rule_json(check: &Check, named: &RuleFindings) -> Value {
    let worst = named.worst;
    let mut properties = json!({ "tags": [check.family.name()], "problem.severity": sarif_level(worst) });
    // This property makes a security alert of it: only where strangers may get in or read.
    if matches!(check.family, Family::Transport | Family::Access | Family::AtRest) {
        properties["security-severity"] = json!(security_score(worst));
    }
    json!({
        "id": check.slug,
        "name": check.slug,
        "shortDescription": { "text": escape_message(check.question) },
        "fullDescription": { "text": escape_message(check.why) },
        "help": { "text": escape_message(&help_text(check, &named.backends)) },
        "defaultConfiguration": { "level": sarif_level(worst) },
        "properties": properties,
    })
}

/// What to do, in the words of the systems in which the rule found something; with their names where they differ.
fn help_text(check: &Check, backends: &[BackendKind]) -> String {
    let mut remedies: Vec<(&BackendKind, &str)> = Vec::new();
    for backend in backends {
        // A check that is not available there has no remedy: then the reason why it matters is the help.
        let remedy = Some(check.remedy(*backend).text).filter(|text| !text.is_empty()).unwrap_or(check.why);
        if remedies.iter().all(|(_, said)| *said != remedy) {
            remedies.push((backend, remedy));
        }
    }
    match remedies.as_slice() {
        [] => check.remedy(BackendKind::DEFAULT).text.to_owned(),
        [(_, remedy)] => (*remedy).to_owned(),
        several => {
            let each = several.iter().map(|(backend, remedy)| format!("{}: {remedy}", backend.name()));
            each.collect::<Vec<_>>().join(" ")
        }
    }
}

/// GitHub calls above 7 high, above 4 medium, below low.
fn security_score(worst: Severity) -> &'static str {
    match worst {
        Severity::Critical => "8.0",
        Severity::Warning => "5.0",
        Severity::Info => "2.0",
    }
}

fn case_results(cluster: &ClusterReport, case: &Case<'_>) -> Vec<Value> {
    let reported = case.findings.iter().filter(|f| f.status != Status::Pass);
    // GitHub ignores suppressions, and would open an alert. The other results keep their numbers.
    reported
        .enumerate()
        .filter(|(_, f)| f.status != Status::Waived)
        .map(|(at, finding)| result_json(cluster, finding, at))
        .collect()
}

/// A result; `at` distinguishes several findings of one check about one member.
fn result_json(cluster: &ClusterReport, finding: &FindingReport, at: usize) -> Value {
    let severity = finding.severity.unwrap_or(Severity::Info);
    // The standard requires level none for everything that is not a failure.
    let (kind, level) = match finding.status {
        Status::Unknown => ("open", "none"),
        _ if severity == Severity::Info => ("informational", "none"),
        _ => ("fail", sarif_level(severity)),
    };
    let fix = finding.remedy.as_ref().map_or_else(String::new, |remedy| format!(" Fix: {remedy}"));
    let member = finding.member.as_deref().map_or_else(String::new, |m| format!(" {m}:"));
    let text = format!("{}:{member} {}{fix}", cluster.name, finding.summary);
    json!({
        "ruleId": finding.check,
        "kind": kind,
        "level": level,
        "message": { "text": escape_message(&text) },
        "locations": [location_json(cluster, finding)],
        "partialFingerprints": { "quorateFinding/v1": finding_fingerprint(cluster, finding, at) },
        "properties": { "cluster": escape(&cluster.name), "member": finding.member.as_deref().map(escape) },
    })
}

/// What could not be decided is not a result of the cluster but of this run.
fn undecided_notifications(cluster: &ClusterReport, case: &Case<'_>) -> Vec<Value> {
    let undecided = case.findings.iter().filter(|f| f.status == Status::Unknown);
    undecided
        .map(|f| {
            json!({
                "level": sarif_level(f.severity.filter(|_| !f.out_of_sight).unwrap_or(Severity::Info)),
                "associatedRule": { "id": f.check },
                "message": { "text": escape_message(&format!("{}: {}", cluster.name, f.summary)) },
            })
        })
        .collect()
}

/// The config file's line, which code scanning can show; and the member, which it cannot.
fn location_json(cluster: &ClusterReport, finding: &FindingReport) -> Value {
    let member = finding.member.as_deref().map_or_else(String::new, |m| format!("/{}", escape(m)));
    let logical =
        json!([{ "fullyQualifiedName": format!("{}{member}", escape(&cluster.name)), "kind": "resource" }]);
    let (file, line) =
        cluster.declared_at.as_ref().map_or((NO_CONFIG_FILE, 1), |place| (&place.file, place.line));
    json!({
        "physicalLocation": { "artifactLocation": { "uri": path_uri(file) }, "region": { "startLine": line } },
        "logicalLocations": logical,
    })
}

fn sarif_level(severity: Severity) -> &'static str {
    match severity {
        Severity::Critical => "error",
        Severity::Warning => "warning",
        Severity::Info => "note",
    }
}

/// In a message, brackets would make a link.
fn escape_message(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for character in escape(text).chars() {
        if matches!(character, '[' | ']' | '\\') {
            safe.push('\\');
        }
        safe.push(character);
    }
    safe
}

/// A path as a URI reference.
fn path_uri(path: &str) -> String {
    const RESERVED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    let scheme = if path.starts_with('/') { "file://" } else { "" };
    format!("{scheme}{}", utf8_percent_encode(path.trim_start_matches("./"), RESERVED))
}

/// FNV-1a of what a finding is about: the same in every run and release, whatever the sentence says.
fn finding_fingerprint(cluster: &ClusterReport, finding: &FindingReport, at: usize) -> String {
    let cluster = cluster.cluster_id.as_deref().unwrap_or(&cluster.name);
    let subject = [cluster, finding.check, finding.member.as_deref().unwrap_or_default()].join("\0");
    let hash = subject
        .bytes()
        .fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3));
    format!("{hash:016x}:{at}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_helps_in_the_words_of_the_systems_that_were_looked_at() {
        let check = checks::find_check("client-tls").expect("a check");
        let alone = |backend| help_text(check, &[backend]);
        assert!(alone(BackendKind::Etcd).contains("--cert-file"), "{}", alone(BackendKind::Etcd));
        assert!(alone(BackendKind::Consul).contains("ports.https"), "{}", alone(BackendKind::Consul));
        assert!(alone(BackendKind::Zookeeper).contains("secureClientPort"));
        let both = help_text(check, &[BackendKind::Consul, BackendKind::Zookeeper]);
        let own = |backend: BackendKind| format!("{}: {}", backend.name(), check.remedy(backend).text);
        assert_eq!(both, [own(BackendKind::Consul), own(BackendKind::Zookeeper)].join(" "));
        let same = checks::find_check("snapshot-age").expect("a check");
        assert_eq!(help_text(same, &BackendKind::ALL), same.remedy(BackendKind::Etcd).text);
    }
}
