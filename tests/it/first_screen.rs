//! What `check` shows at 80×24 for clusters with default settings. The facts in `tests/facts/first-screen/` are recorded from
//! real servers; `QUORATE_BLESS=1` accepts what is shown now.

use crate::common::{Home, variable};
use quorate::checks::{self, Selection};
use quorate::config::values::FailOn;
use quorate::facts::{Facts, MemberMachine, Observed, ServerActivity};
use quorate::policy::Policy;
use quorate::render::{self, Page, Style};
use quorate::report::{CheckReport, ClusterReport, JudgedCluster};
use std::path::{Path, PathBuf};

const SYSTEMS: [&str; 3] = ["etcd", "zookeeper", "consul"];

fn find_recording(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/facts/first-screen/{name}.json"))
}

fn read_recording(name: &str) -> Facts {
    let bytes = std::fs::read(find_recording(name)).expect("a recording");
    serde_json::from_slice::<Vec<Facts>>(&bytes).expect("facts").remove(0)
}

fn draw(name: &str, verbose: bool) -> String {
    draw_facts(read_recording(name), verbose)
}

/// Where only hardening fails a gate, the last line says that instead.
fn draw_with_counts(name: &str, verbose: bool) -> String {
    draw_gate(read_recording(name), verbose, FailOn::Never)
}

fn draw_facts(facts: Facts, verbose: bool) -> String {
    draw_gate(facts, verbose, FailOn::Critical)
}

fn draw_gate(facts: Facts, verbose: bool, fail_on: FailOn) -> String {
    let taken_at = facts.taken_at;
    let findings = checks::evaluate_checks(&facts, &Policy::default(), &[], &Selection::default());
    let cluster = ClusterReport::new(&JudgedCluster { findings, declared_at: None, facts }, fail_on);
    let report = CheckReport::new(taken_at, 24, vec![cluster]);
    let table = render::find_format("table").expect("exists");
    let style = Style { color: false, width: Some(80), verbose };
    String::from_utf8(Page::draw(style, |page| (table.write)(&report, page)).expect("drawn")).expect("UTF-8")
}

/// The word at the start of each entry, and what follows it.
fn list_entries(text: &str) -> Vec<(&str, &str)> {
    let words = ["critical", "warning", "unknown", "waived", "info", "pass"];
    let pairs = text.lines().filter_map(|line| line.split_once(' '));
    pairs.filter(|(word, _)| words.contains(word)).map(|(word, rest)| (word, rest.trim())).collect()
}

#[test]
fn screens_fit_and_are_as_accepted() {
    let states = SYSTEMS
        .iter()
        .flat_map(|system| ["healthy", "one-dead", "lost"].map(|state| format!("{system}-{state}")));
    for name in states.chain(["consul-without-token".to_owned()]) {
        let text = draw(&name, false);
        assert!(
            text.lines().count() <= 23 && text.lines().all(|line| render::display_width(line) <= 80),
            "{text}"
        );
        let path =
            Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/golden/first-screen/{name}.txt"));
        if variable("QUORATE_BLESS").is_some() {
            std::fs::write(&path, &text).expect("written");
        }
        assert_eq!(
            text,
            std::fs::read_to_string(&path).expect("a golden file"),
            "QUORATE_BLESS=1 accepts it"
        );
    }
}

#[test]
fn a_dead_member_comes_first_and_hardening_is_one_line() {
    for system in SYSTEMS {
        let text = draw(&format!("{system}-one-dead"), false);
        let entries = list_entries(&text);
        assert_eq!(entries[0], ("warning", "quorum-margin"), "{text}");
        assert!(text.contains("fix: Start the missing"), "{text}");
        assert_eq!(
            text.lines().filter(|line| line.contains("tls") || line.contains("TLS")).count(),
            1,
            "{text}"
        );
        assert!(draw(&format!("{system}-one-dead"), true).contains("critical  client-cert-auth\n"));
    }
}

#[test]
fn no_tls_is_one_entry_with_its_members() {
    let text = draw("etcd-healthy", false);
    let about_tls: Vec<_> = list_entries(&text)
        .into_iter()
        .filter(|(_, rest)| rest.contains("-tls") || rest.contains("-cert-"))
        .collect();
    assert!(
        matches!(about_tls[..], [("critical", rest)] if rest.starts_with("client-tls, peer-tls")),
        "{text}"
    );
    assert!(text.contains("n1, n2, n3: client connections"), "{text}");
}

#[test]
fn a_missing_token_is_one_cause_with_its_cure() {
    let text = draw("consul-without-token", false);
    assert!(text.contains("--token-file"), "{text}");
    assert_eq!(list_entries(&text).iter().filter(|(word, _)| *word == "unknown").count(), 1, "{text}");
}

#[test]
fn the_last_line_counts_the_entries() {
    for system in SYSTEMS {
        for (state, verbose) in [("healthy", false), ("one-dead", false), ("lost", false), ("one-dead", true)]
        {
            let text = draw_with_counts(&format!("{system}-{state}"), verbose);
            let last = text.lines().last().expect("a line");
            let words: Vec<&str> = last.split([' ', ',']).collect();
            let known = words.windows(2).filter(|pair| pair[1] != "unknown");
            let counted: usize = known.filter_map(|pair| pair[0].parse::<usize>().ok()).sum();
            let shown = list_entries(&text).iter().filter(|(word, _)| *word != "unknown").count();
            assert_eq!(counted, shown, "{text}");
        }
    }
    // An unknown entry stands for all the checks that it names or counts.
    for (facts, entry, total) in [
        ("zookeeper-lost", "39 checks:", "39 unknown"),
        ("zookeeper-healthy", "autopurge, quorum-auth, jvm:", "3 unknown"),
    ] {
        let text = draw_with_counts(facts, false);
        assert!(
            text.contains(entry) && text.lines().last().is_some_and(|last| last.contains(total)),
            "{text}"
        );
    }
}

#[test]
fn the_answer_to_before_restart_is_in_words() {
    let home = Home::new();
    for (name, code, answer) in
        [("etcd-healthy", 0, "YES  n2 can restart now."), ("etcd-one-dead", 4, "NO  Do not restart n2 now.")]
    {
        let facts = find_recording(name).display().to_string();
        let text = home.run(&["check", "--facts", &facts, "--before-restart", "n2"]).exits(code).stdout;
        assert_eq!(text.lines().last(), Some(answer), "{text}");
    }
}

#[test]
fn a_family_or_group_runs_only_the_checks_that_apply() {
    let home = Home::new();
    let facts = find_recording("etcd-healthy").display().to_string();
    let check = |option: &str| home.run(&["check", "--facts", &facts, "-o", "json", option]);
    let quorum = check("--only=quorum").exits(0).json();
    let findings = quorum["clusters"][0]["findings"].as_array().expect("findings");
    assert!(findings.len() > 5 && findings.iter().all(|finding| finding["status"] == "pass"), "{quorum}");
    check("--skip=security").exits(0);
    check("--skip=transport,access").exits(0);
    check("--only=security").exits(2);
    check("--only=securty").exits(64).says(&["did you mean `security`"]);
    check("--skip=availability,security").exits(64).says(&["no check is left"]);
}

#[test]
fn the_way_in_comes_before_what_a_log_says() {
    let mut facts = read_recording("consul-without-token");
    let line =
        b"2026-01-02T03:04:05.123Z [WARN]  agent: Node info update blocked by ACLs: node=1 accessorID=2\n";
    let log = quorate::causes::read_log(&line.repeat(5), facts.common.backend).expect("a log");
    let activity = Observed::Known(ServerActivity::Running);
    let machine = MemberMachine { activity, log: Observed::Known(log), ..MemberMachine::default() };
    facts.common.machines.insert("n1".to_owned(), Observed::Known(machine));
    let text = draw_facts(facts, false);
    assert!(text.contains("start-failure") && text.contains("--token-file"), "{text}");
    assert!(list_entries(&text)[0].1.starts_with("token-rights"), "{text}");
}
