//! The pages: each is built in and has its parts, and commands list, show and fill them in.

use crate::common::Home;
use quorate::runbook::{PAGES, find_runbook};
use std::path::Path;

#[test]
fn no_page_is_left_out_and_each_has_its_parts() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("runbooks");
    let files = std::fs::read_dir(dir).expect("runbooks/").flatten();
    let mut names: Vec<String> =
        files.filter_map(|f| f.file_name().to_str()?.strip_suffix(".md").map(str::to_owned)).collect();
    names.sort();
    let mut built_in: Vec<&str> = PAGES.iter().map(|page| page.name).collect();
    built_in.sort_unstable();
    assert_eq!(names, built_in);
    for page in PAGES {
        for part in ["\n## 1. ", "## Never", "Sources: "] {
            let never = part == "## Never" && page.text.contains("Never\n");
            let whole = page.name == "after-recovery" && part == "## Never";
            assert!(page.text.contains(part) || never || whole, "{} lacks {part:?}", page.name);
        }
        for other in page.text.split("runbook show ").skip(1) {
            let name: String = other.chars().take_while(|c| c.is_ascii_alphanumeric() || *c == '-').collect();
            assert!(find_runbook(&name).is_some(), "{} names {name}", page.name);
        }
    }
}

#[test]
fn pages_are_listed_shown_and_filled_in() {
    let home = Home::new();
    let all = home.run(&["runbook", "list", "-o", "json"]).exits(0).json();
    assert_eq!(all["schema"], "quorate.runbooks/v1");
    assert_eq!(all["runbooks"].as_array().map(Vec::len), Some(PAGES.len()));
    let stuck = &all["runbooks"][0];
    assert!(stuck["name"] == "etcd-stuck-quorum" && stuck["text"].is_null(), "{stuck}");
    assert!(stuck["checks"].to_string().contains("quorum-lost"), "{stuck}");
    let shown = home.run(&["runbook", "show", "etcd-stuck-quorum", "prod-etcd"]).exits(0).stdout;
    assert!(shown.contains("quorate recover run prod-etcd") && !shown.contains("{cluster}"), "{shown}");
    home.run(&["runbook", "show", "etcd-stuck-qorum"]).exits(64).says(&["did you mean `etcd-stuck-quorum`?"]);
    home.run(&["runbook", "run", "etcd-stuck-quorum"])
        .exits(64)
        .says(&["runbook run etcd-stuck-quorum TARGET"]);
    let dry = home.run(&["runbook", "run", "etcd-replace-member", "prod", "--dry-run"]).exits(0);
    let dry = dry.says(&["[look]", "quorate member list prod", "[by hand]", "give --set member=…"]);
    assert!(dry.stdout.is_empty(), "nothing is run: {}", dry.stdout);
    home.run(&["runbook", "run", "change-ca", "prod", "--yes", "--set", "trust_both=true"])
        .exits(64)
        .says(&["needs --set new_certificate="]);
    home.run(&["runbook", "run", "change-ca", "prod", "--dry-run", "--set", "trust_both=cp ${A} {cluster}"])
        .exits(0)
        .says(&["[change] 3. Trust both CAs: quorate restart prod --command 'cp ${A} {cluster}'"]);
    let evil = ["runbook", "run", "etcd-replace-member", "--set", "member=x --yes", "prod", "--dry-run"];
    home.run(&evil).exits(0).says(&["quorate member replace prod 'x --yes'"]);
}

#[test]
fn the_name_of_a_check_leads_to_the_page_of_the_system() {
    let home = Home::new();
    let show = |more: &[&str]| home.run(&[&["runbook", "show", "quorum-lost"], more].concat()).exits(0);
    assert!(show(&["zk://127.0.0.1:1"]).stdout.starts_with("# ZooKeeper"));
    assert!(show(&[]).says(&["consul-stuck-quorum"]).stdout.starts_with("# etcd"));
    home.run(&["runbook", "run", "quorum-lost", "--dry-run"]).exits(64).says(&["a runbook for each system"]);
    home.file("quorate.toml", "[clusters.a]\nbackend = 'consul'\nendpoints = ['http://127.0.0.1:1']");
    assert!(show(&[]).stdout.starts_with("# Consul"));
}
