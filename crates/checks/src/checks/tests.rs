use super::testing::{TestFacts, consul_cluster, etcd_cluster, vault_cluster, zookeeper_ensemble};
use super::*;
use crate::facts::{BackendKind, NativeFacts, Observed, TroubleKind};
use crate::runbook::{BlockKind, PAGES, Page};

fn healthy_clusters() -> [TestFacts; 4] {
    [etcd_cluster(3), zookeeper_ensemble(3), consul_cluster(3), vault_cluster(3)]
}

/// What is known when no given address answers and there is no member list.
fn silent_cluster(mut sample: TestFacts) -> Facts {
    for name in ["n1", "n2", "n3"] {
        sample = sample.make_unreachable(name, TroubleKind::ConnectionRefused);
    }
    let mut facts = sample.0;
    facts.common.members.clear();
    facts.common.views.clear();
    facts.common.cluster_ids.clear();
    facts.common.membership = Observed::unknown(Reason::nobody_to_ask("no member answered"));
    match &mut facts.native {
        NativeFacts::Etcd(etcd) => {
            etcd.members.clear();
            etcd.auth_enabled = Observed::unknown(Reason::nobody_to_ask("no member answered"));
            etcd.kubernetes = Observed::unknown(Reason::nobody_to_ask("no member answered"));
        }
        NativeFacts::Zookeeper(zookeeper) => {
            zookeeper.members.clear();
            zookeeper.root_open = Observed::unknown(Reason::nobody_to_ask("no server answered"));
            zookeeper.root_digest = Observed::unknown(Reason::nobody_to_ask("no server answered"));
            zookeeper.quorum_port = Observed::unknown(Reason::nobody_to_ask("no server answered"));
        }
        NativeFacts::Vault(vault) => {
            *vault = crate::facts::VaultFacts { has_token: true, ..Default::default() }
        }
        NativeFacts::Consul(consul) => {
            consul.members.clear();
            consul.autopilot = Observed::unknown(Reason::nobody_to_ask("no server answered"));
            consul.health = Observed::unknown(Reason::nobody_to_ask("no server answered"));
            consul.roots = Observed::unknown(Reason::nobody_to_ask("no server answered"));
        }
    }
    facts
}

fn select(slugs: &str) -> Selection {
    Selection { only: slugs.split(',').map(str::to_owned).collect(), skip: Vec::new() }
}

#[test]
fn no_selected_check_passes_on_a_silent_cluster() {
    let mut passed = Vec::new();
    for sample in healthy_clusters() {
        let facts = silent_cluster(sample);
        for check in catalogue() {
            let findings = evaluate_checks(&facts, &Policy::default(), &[], &select(check.slug));
            let verdict = judge_gate(&findings);
            let is_open = verdict == ClusterVerdict::Unknown || verdict == ClusterVerdict::Critical;
            if !is_open {
                let why = findings.into_iter().map(|finding| finding.summary).collect::<Vec<_>>().join("; ");
                passed.push(format!("{} on {}: {why}", check.slug, facts.common.backend.name()));
            }
        }
    }
    assert!(passed.is_empty(), "{passed:#?}");
}

#[test]
fn a_selected_check_that_does_not_apply_says_what_to_pass() {
    let live = |slug: &str| {
        let findings = evaluate_checks(&etcd_cluster(3).0, &Policy::default(), &[], &select(slug));
        assert_eq!(judge_gate(&findings), ClusterVerdict::Unknown, "{slug}");
        findings[0].summary.clone()
    };
    for (slug, hint) in [
        ("upgrade-gate", "quorate check --snapshot FILE --only upgrade-gate"),
        ("data-divergence", "pass --deep"),
        ("tls-version", "pass --deep"),
        ("before-restart", "--before-restart MEMBER"),
        ("zone-spread", "set members.NAME.zone"),
        ("autopilot", "only for consul"),
    ] {
        assert!(live(slug).contains(hint), "{slug}: {}", live(slug));
    }
    let facts = etcd_cluster(3).0;
    let files = FileFacts::Etcd(Box::default());
    for (slug, hint) in [("quorum-lost", "Name the cluster"), ("upgrade-gate", "a snapshot")] {
        let findings = evaluate_file_checks(&files, &facts, &Policy::default(), &[], &select(slug));
        assert_eq!(judge_gate(&findings), ClusterVerdict::Unknown, "{slug}");
        assert!(findings[0].summary.contains(hint), "{slug}: {}", findings[0].summary);
    }
}

#[test]
fn a_run_that_judges_nothing_is_unknown_and_says_why() {
    let judged = catalogue().filter(|check| !check.backends().contains(&BackendKind::Etcd));
    let only_others: Vec<&str> = judged.map(|check| check.slug).collect();
    let skip = catalogue().map(|check| check.slug).filter(|slug| !only_others.contains(slug));
    let selection = Selection { only: Vec::new(), skip: skip.map(str::to_owned).collect() };
    let findings = evaluate_checks(&etcd_cluster(3).0, &Policy::default(), &[], &selection);
    assert_eq!(findings.len(), only_others.len());
    assert_eq!(judge_gate(&findings), ClusterVerdict::Unknown);
}

/// Checks in runbooks that need something of this machine or of the config file: they say what.
const NEED_PREPARATION: [&str; 8] = [
    "peer-trust",
    "disk-space",
    "snapshot-age",
    "recovery-point",
    "zone-spread",
    "tls-files",
    "data-dir-permissions",
    "recovery-file",
];

#[test]
fn every_check_that_a_runbook_runs_is_evaluated_on_a_healthy_cluster() {
    let mut skipped = Vec::new();
    for sample in healthy_clusters() {
        let backend = sample.0.common.backend;
        let is_foreign =
            |page: &Page| BackendKind::ALL.iter().any(|b| *b != backend && page.name.starts_with(b.name()));
        let blocks = PAGES.iter().filter(|page| !is_foreign(page)).flat_map(|page| page.blocks());
        let commands = blocks.filter(|block| block.kind == BlockKind::Look).flat_map(|block| block.commands);
        for command in commands.filter(|command| command.contains("{cluster}") && !command.contains("--deep"))
        {
            let Some((_, rest)) = command.split_once(" --only ") else { continue };
            let slugs = rest.split(' ').next().unwrap_or_default();
            for finding in evaluate_checks(&sample.0, &Policy::default(), &[], &select(slugs)) {
                let expected = NEED_PREPARATION.contains(&finding.check.slug);
                if !expected && finding.summary.starts_with("not evaluated") {
                    skipped.push(format!("{command}: {} on {}", finding.check.slug, backend.name()));
                }
            }
        }
    }
    assert!(skipped.is_empty(), "{skipped:#?}");
}

fn judge_gate(findings: &[Finding]) -> ClusterVerdict {
    let counted = findings.iter().filter(|finding| !finding.is_out_of_sight);
    combine_results(&counted.map(|one| (one.status, one.severity)).collect::<Vec<_>>(), Severity::Critical)
}

#[test]
fn an_unknown_result_counts_only_if_it_could_change_the_verdict() {
    use Severity::{Critical, Warning};
    use Status::{Fail, Pass, Unknown};
    let judge = |findings: &[(Status, Severity)], fail_on| {
        let results: Vec<_> = findings.iter().map(|(status, severity)| (*status, Some(*severity))).collect();
        combine_results(&results, fail_on)
    };
    assert_eq!(judge(&[(Unknown, Warning), (Pass, Warning)], Critical), ClusterVerdict::Ok);
    assert_eq!(judge(&[(Unknown, Warning)], Critical), ClusterVerdict::Unknown);
    assert_eq!(judge(&[], Critical), ClusterVerdict::Unknown);
    assert_eq!(judge(&[(Unknown, Warning)], Warning), ClusterVerdict::Unknown);
    assert_eq!(judge(&[(Unknown, Warning), (Fail, Warning)], Warning), ClusterVerdict::Warning);
    assert_eq!(judge(&[(Unknown, Critical), (Fail, Warning)], Critical), ClusterVerdict::Unknown);
    assert_eq!(judge(&[(Unknown, Critical), (Fail, Critical)], Critical), ClusterVerdict::Critical);
}

#[test]
fn healthy_clusters_have_no_problems() {
    for sample in healthy_clusters() {
        let findings = evaluate_checks(&sample.0, &Policy::default(), &[], &Selection::default());
        let bad: Vec<_> = findings
            .iter()
            .filter(|f| f.status != Status::Pass && f.severity > Some(Severity::Info))
            .map(|f| f.check.slug)
            .collect();
        assert!(bad.is_empty(), "{bad:?}");
    }
}

/// Commands and flags of etcd do not help users of another backend.
#[test]
fn no_remedy_names_another_backends_commands() {
    for check in catalogue() {
        for backend in check.backends().into_iter().filter(|backend| *backend != BackendKind::Etcd) {
            let remedy = check.remedy(backend);
            for word in ["etcd", "--peer-", "--client-cert", "--initial-", "a learner"] {
                assert!(!remedy.text.contains(word), "{} on {}: {remedy:?}", check.slug, backend.name());
            }
        }
    }
}

#[test]
fn every_check_has_a_runbook_for_its_backends() {
    for check in catalogue() {
        let own = |topic: &str| check.backends().iter().any(|b| Page::for_topic(topic, b.name()).is_some());
        assert!(check.runbook.is_none_or(own), "{}: no page of {:?}", check.slug, check.runbook);
        for backend in check.backends() {
            let page = check.runbook_page(backend).map(|page| page.name);
            let other = BackendKind::ALL.iter().filter(|kind| **kind != backend);
            let foreign = other.clone().any(|kind| page.is_some_and(|p| p.starts_with(kind.name())));
            assert!(page.is_some() && !foreign, "{} on {}: {page:?}", check.slug, backend.name());
        }
    }
}
