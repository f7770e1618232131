//! No check passes without something that it depends on. It depends on a part of an answer if it fails with some value of that part.
//! Each such part is removed from the recorded answers of all servers, and then renamed. No server runs, but this takes minutes.

mod parts;

use crate::common::replay::{Pages, Replay};
use parts::{Change, change_parts};
use quorate::backend::{ObserveOptions, Occasion, open_backend};
use quorate::checks::{Selection, evaluate_checks};
use quorate::facts::BackendKind;
use quorate::finding::{Severity, Status};
use quorate::policy::{Limit, Policy};
use quorate::target::{Auth, Secret, Target};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

/// An observation mostly waits.
const WORKERS: usize = 8;
/// Most parts concern no check, so this many are changed together first.
const GROUP_SIZE: usize = 16;

/// The worst status of each check that applies.
type Verdicts = BTreeMap<&'static str, Verdict>;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Passed,
    Unknown,
    Failed,
}

struct Trial {
    replay: Replay,
    recorded: Pages,
    target: Target,
}

impl Trial {
    fn start(backend: BackendKind, port: u16, recording: &str) -> Trial {
        let replay =
            Replay::start(&Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/{recording}.jsonl.gz")));
        let scheme = if backend == BackendKind::Zookeeper { "" } else { "http://" };
        let endpoints = replay.hosts.iter().map(|host| format!("{scheme}{host}:{port}")).collect();
        let auth = (backend == BackendKind::Vault)
            .then(|| Auth::Token { token: Secret::new("a-token"), file: None });
        let recorded = replay.lock().pages.clone();
        Trial {
            replay,
            recorded,
            target: Target { auth, ..Target::new("recorded".into(), backend, endpoints) },
        }
    }

    fn list_parts(&self) -> Vec<String> {
        let mut parts = BTreeSet::new();
        for ((_, request), page) in &self.recorded {
            change_parts(&page.body, &mut |part| {
                parts.insert(format!("{request} {part}"));
                None
            });
        }
        parts.into_iter().collect()
    }

    fn judge(&self, parts: &[String], change: Change) -> Verdicts {
        let mut pages = self.recorded.clone();
        for ((_, request), page) in &mut pages {
            let own: Vec<&str> = parts
                .iter()
                .filter_map(|part| part.strip_prefix(request.as_str())?.strip_prefix(' '))
                .collect();
            if !own.is_empty() {
                page.body = change_parts(&page.body, &mut |part| own.contains(&part).then_some(change));
            }
        }
        self.replay.lock().pages = pages;
        let now = self.replay.recorded_at.unwrap_or_else(jiff::Timestamp::now);
        let options = ObserveOptions {
            for_checks: true,
            occasion: Occasion::Single,
            ..ObserveOptions::for_one_look(Duration::from_secs(20), now)
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let facts = runtime
            .block_on(async { open_backend(&self.target).expect("a backend").observe(&options).await });
        // These measure the replay.
        let mut policy = Policy::default();
        for key in
            ["linearizable_read_warn", "linearizable_read_critical", "clock_skew_warn", "clock_skew_critical"]
        {
            policy.set(key, Limit::Millis(f64::INFINITY), "the test");
        }
        let mut verdicts = Verdicts::new();
        for finding in evaluate_checks(&facts, &policy, &[], &Selection::default()) {
            let verdict = match finding.status {
                Status::Fail if finding.severity > Some(Severity::Info) => Verdict::Failed,
                Status::Unknown => Verdict::Unknown,
                _ => Verdict::Passed,
            };
            verdicts
                .entry(finding.check.slug)
                .and_modify(|worst| *worst = verdict.max(*worst))
                .or_insert(verdict);
        }
        verdicts
    }

    /// Returns `PART: CHECK` for each check that passes without a part on which it depends.
    fn find_blind_passes(&self, parts: &[String], whole: &Verdicts) -> Vec<String> {
        let changes = [Change::Raise, Change::Lower, Change::Remove];
        if let [_, _, ..] = parts {
            if changes.iter().all(|change| self.judge(parts, *change) == *whole) {
                return Vec::new();
            }
            return parts
                .chunks(parts.len().div_ceil(4))
                .flat_map(|some| self.find_blind_passes(some, whole))
                .collect();
        }
        let [raised, lowered, removed] = changes.map(|change| self.judge(parts, change));
        if [&raised, &lowered, &removed].iter().all(|verdicts| *verdicts == whole) {
            return Vec::new();
        }
        let failed = [whole, &raised, &lowered]
            .into_iter()
            .flatten()
            .filter(|(_, verdict)| **verdict == Verdict::Failed);
        let failed: BTreeSet<&str> = failed.map(|(check, _)| *check).collect();
        let mut blind = BTreeSet::new();
        for missing in [removed, self.judge(parts, Change::Rename)] {
            // A check may stop to apply if another one says what is missing.
            let is_noticed = missing
                .iter()
                .any(|(check, verdict)| *verdict > *whole.get(check).unwrap_or(&Verdict::Passed));
            blind.extend(failed.iter().filter(|check| {
                missing.get(*check).map_or(!is_noticed, |verdict| *verdict == Verdict::Passed)
            }));
        }
        blind.into_iter().map(|check: &&str| format!("{}: {check}", parts[0])).collect()
    }
}

/// `expected.txt` has the parts whose absence is itself an answer, or that a check can do without.
fn no_check_passes_on_nothing(backend: BackendKind, port: u16, recording: &str) {
    let first = Trial::start(backend, port, recording);
    let (parts, whole) = (first.list_parts(), first.judge(&[], Change::Remove));
    assert!(parts.len() > 100, "{parts:?}");
    assert_eq!(whole.get("quorum-lost"), Some(&Verdict::Passed), "{whole:#?}");
    assert_ne!(whole.get("wal-fsync").unwrap_or(&Verdict::Unknown), &Verdict::Unknown, "{whole:#?}");
    let (groups, found) = (Mutex::new(parts.chunks(GROUP_SIZE)), Mutex::new(BTreeSet::new()));
    std::thread::scope(|scope| {
        for _ in 0..WORKERS {
            scope.spawn(|| {
                let trial = Trial::start(backend, port, recording);
                while let Some(group) = groups.lock().ok().and_then(|mut groups| groups.next()) {
                    let blind = trial.find_blind_passes(group, &whole);
                    found.lock().expect("no worker panics").extend(blind);
                }
            });
        }
    });
    let expected: Vec<&str> = include_str!("expected.txt").lines().collect();
    let found = found.into_inner().expect("no worker panics");
    let unexpected: Vec<&String> = found.iter().filter(|line| !expected.contains(&line.as_str())).collect();
    assert!(unexpected.is_empty(), "of {} parts, checks pass without these: {unexpected:#?}", parts.len());
}

#[test]
fn of_etcd() {
    no_check_passes_on_nothing(BackendKind::Etcd, 2379, "answers/recorded/etcd-3.7/healthy");
}

#[test]
fn of_zookeeper() {
    no_check_passes_on_nothing(BackendKind::Zookeeper, 2181, "answers/recorded/zookeeper-3.10/healthy");
}

#[test]
fn of_consul() {
    no_check_passes_on_nothing(BackendKind::Consul, 8500, "answers/recorded/consul-2.1/healthy");
}

#[test]
fn of_vault() {
    no_check_passes_on_nothing(BackendKind::Vault, 8200, "vault/recorded/vault/healthy");
}

#[test]
fn of_openbao() {
    no_check_passes_on_nothing(BackendKind::Vault, 8200, "vault/recorded/openbao/healthy");
}
