//! `quorate diagnose` on the recordings of `tests/gate/diagnose.py`: incidents on real servers, meanwhile and two minutes later.

use crate::common::{CommandResult, Home};
use quorate::render::{self, Page, Style};
use quorate::report::CheckReport;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// Recordings that get another answer than the right one, with their state. A repair removes its line.
const MISSES: &[(&str, &str)] = &[
    // Consul 1.14 neither logs nor counts it.
    ("consul-http-at-a-tls-port", "during"),
    ("consul-http-at-a-tls-port", "after"),
];

/// The harmless busy client of every incident.
const BYSTANDER: &str = "10.92.0.3";

struct Recording {
    name: String,
    path: PathBuf,
    /// For each state, what the first mechanism may be; what its subject has to name; and the options of the command.
    expected: Value,
}

fn list_recordings(system: &str) -> Vec<Recording> {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/gate/incidents/recorded");
    let read = |entry: std::fs::DirEntry| {
        let name = entry
            .file_name()
            .display()
            .to_string()
            .strip_suffix(".tar.gz")
            .filter(|name| name.starts_with(system))?
            .to_owned();
        let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(
            std::fs::File::open(entry.path()).expect("a file"),
        ));
        let last =
            archive.entries().expect("an archive").nth(1).expect("a second entry").expect("it is whole");
        Some(Recording { name, path: entry.path(), expected: serde_json::from_reader(last).expect("JSON") })
    };
    let recordings: Vec<_> = dir.read_dir().expect("recordings").flatten().filter_map(read).collect();
    assert!(recordings.len() >= 15, "{system}: {}", recordings.len());
    recordings
}

fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

impl Recording {
    fn replay(&self, home: &Home, format: &str) -> CommandResult {
        let options = list(&self.expected["options"]).iter().filter_map(Value::as_str);
        let path = self.path.display().to_string();
        home.run(&Vec::from_iter(["diagnose", "--from", &path, "-o", format].into_iter().chain(options)))
    }

    /// A healthy cluster has no harm either.
    fn is_right(&self, state: &str, diagnosis: &Value) -> bool {
        let first = &diagnosis["explanations"][0];
        let subject = first["subject"].to_string();
        let is_named =
            list(&self.expected["names"]).iter().all(|name| subject.contains(name.as_str().expect("text")));
        let is_healthy = list(&self.expected["during"]) == [Value::Null];
        list(&self.expected[state]).contains(&first["mechanism"])
            && !diagnosis["explanations"].to_string().contains(BYSTANDER)
            && (first.is_null() || is_named)
            && (!is_healthy || list(&diagnosis["harms"]).is_empty())
    }
}

/// Each cluster of a report alone, on a terminal of 80 columns.
fn draw_screens(json: &str) -> Vec<String> {
    let report: CheckReport = serde_json::from_str(json).expect("a report");
    let (table, style) = (
        render::find_format("table").expect("exists"),
        Style { color: false, width: Some(80), verbose: false },
    );
    let draw = |cluster| {
        let alone = CheckReport { clusters: vec![cluster], ..report.clone() };
        String::from_utf8(Page::draw(style, |page| (table.write)(&alone, page)).expect("drawn"))
            .expect("UTF-8")
    };
    report.clusters.iter().cloned().map(draw).collect()
}

fn first_causes_are_right_on_one_screen(system: &str) {
    let home = Home::new();
    let mut wrong = Vec::new();
    for recording in list_recordings(system) {
        let replayed = recording.replay(&home, "json");
        for cluster in list(&replayed.json()["clusters"]) {
            let (state, diagnosis) = (cluster["name"].as_str().expect("a state"), &cluster["diagnosis"]);
            if recording.is_right(state, diagnosis) == MISSES.contains(&(&recording.name, state)) {
                wrong.push(format!("{} {state}: {:#}", recording.name, diagnosis["explanations"]));
            }
        }
        for screen in draw_screens(&replayed.stdout) {
            assert!(
                screen.lines().count() < 24 && screen.lines().all(|line| line.chars().count() <= 80),
                "{}:\n{screen}",
                recording.name
            );
        }
    }
    assert!(wrong.is_empty(), "wrong, or right and still in MISSES:\n{}", wrong.join("\n"));
}

#[test]
fn incidents_of_etcd() {
    first_causes_are_right_on_one_screen("etcd");
}

#[test]
fn incidents_of_zookeeper() {
    first_causes_are_right_on_one_screen("zookeeper");
}

#[test]
fn incidents_of_consul() {
    first_causes_are_right_on_one_screen("consul");
}

#[test]
fn incidents_of_vault() {
    first_causes_are_right_on_one_screen("vault");
}

#[test]
fn a_stall_is_one_cause_that_has_ended_later_and_the_page_has_it_too() {
    let recording =
        list_recordings("etcd").into_iter().find(|one| one.name == "etcd-stalling-disk").expect("recorded");
    let home = Home::new();
    let report = recording.replay(&home, "json").json();
    let page = recording.replay(&home, "html").stdout;
    for (cluster, has_ended) in list(&report["clusters"]).iter().zip([false, true]) {
        let [only] = list(&cluster["diagnosis"]["explanations"]) else {
            unreachable!("{:#}", cluster["diagnosis"]["explanations"])
        };
        assert_eq!(
            (only["ended_at"].is_string(), &cluster["diagnosis"]["causes"]),
            (has_ended, &serde_json::json!(["stalls"]))
        );
        assert!(page.contains(only["title"].as_str().expect("a title")));
    }
}
