//! Servers that repeat what real ones answered in each state of `states.json`.

use super::{PRODUCTS, copy_snapshot, find_recording, run};
use crate::common::Home;
use crate::common::replay::{Page, Replay};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;

const SNAPSHOT: &str = "sys/storage/raft/snapshot";
const TOKEN: &str = "a-token-of-this-test";
const WITH_TOKEN: &[(&str, &str)] = &[("VAULT_TOKEN", TOKEN)];

/// `record.py` expects the same of the real cluster.
#[derive(Deserialize)]
struct State {
    quorum: String,
    roles: Vec<String>,
    /// What the first screen must say.
    advice: String,
}

fn start(state: &str) -> Replay {
    Replay::start(&find_recording("vault", &format!("{state}.jsonl.gz")))
}

impl Replay {
    fn target(&self) -> String {
        format!("vault://{}", self.hosts.join(","))
    }

    fn url(&self, index: usize) -> String {
        format!("http://{}:8200", self.hosts[index])
    }

    fn set_page(&self, host: &str, path: &str, page: Page) {
        self.lock().pages.insert((format!("{host}:8200"), format!("/v1/{path}")), page);
    }

    fn take_tokens(&self) -> Vec<(String, String)> {
        std::mem::take(&mut self.lock().tokens).into_iter().collect()
    }

    /// Since the last call, only this server has got a token, and only this one.
    #[track_caller]
    fn assert_only_token(&self, index: usize, token: &str) {
        assert_eq!(self.take_tokens(), [(format!("{}:8200", self.hosts[index]), token.to_owned())]);
    }
}

#[track_caller]
fn check(home: &Home, options: &str, variables: &[(&str, &str)]) -> Value {
    let ran = run(home, format!("check -o json --timeout=8s {options}").trim(), variables);
    assert!((0..=3).contains(&ran.code), "{}", ran.describe());
    assert!(!ran.stdout.contains(TOKEN) && !ran.stderr.contains(TOKEN), "{}", ran.describe());
    ran.json()["clusters"][0].take()
}

fn write_private(home: &Home, name: &str, text: &str) {
    std::fs::set_permissions(home.file(name, text), PermissionsExt::from_mode(0o600)).expect("our file");
}

fn read_json(home: &Home, name: &str) -> Value {
    serde_json::from_slice(&std::fs::read(home.path(name)).expect("quorate has written it")).expect("JSON")
}

#[test]
fn each_state_has_its_quorum_roles_and_advice() {
    let home = Home::new();
    let states: BTreeMap<String, State> =
        serde_json::from_str(include_str!("../../vault/states.json")).expect("the states");
    assert!(!states.is_empty());
    for ((name, state), (product, program)) in
        states.iter().flat_map(|state| PRODUCTS.map(|product| (state, product)))
    {
        let target = Replay::start(&find_recording(product, &format!("{name}.jsonl.gz"))).target();
        let (name, advice) = (format!("{product} {name}"), state.advice.replace("PROGRAM", program));
        let report = check(&home, &target, WITH_TOKEN);
        assert_eq!(report["quorum"]["state"], state.quorum, "{name}");
        let members = report["members"].as_array().expect("members").iter();
        assert_eq!(
            members.filter_map(|member| member["role"].as_str()).collect::<Vec<_>>(),
            state.roles,
            "{name}"
        );
        let screen = run(&home, &format!("check --timeout=8s {target}"), WITH_TOKEN).shows(&[&advice]);
        let codes = if state.quorum == "lost" { 2..=2 } else { 0..=2 };
        assert!(codes.contains(&screen.code), "{}", screen.describe());
        assert!(!screen.stdout.contains(TOKEN) && !screen.stderr.contains(TOKEN), "{name}");
    }
}

#[test]
fn without_a_token_only_what_open_pages_prove_is_said() {
    let (home, healthy) = (Home::new(), start("healthy"));
    let ran = run(&home, &format!("check --timeout=8s {}", healthy.target()), &[]).shows(&["token"]);
    assert!([0, 1, 3].contains(&ran.code), "{}", ran.describe());
    assert_eq!(healthy.take_tokens(), []);
    assert_eq!(check(&home, &start("stale-leader").target(), &[])["quorum"]["state"], "lost");
    let sealed = format!("vault://{}", start("one-sealed").hosts[2]);
    assert_eq!(check(&home, &sealed, &[])["quorum"]["state"], "unknown");
}

#[test]
fn a_token_follows_no_redirect_to_an_address_that_was_not_named() {
    let (home, replay) = (Home::new(), start("healthy"));
    let [active, standby, _] = &replay.hosts;
    let headers = [("Location".into(), format!("{}/v1/{SNAPSHOT}", replay.url(0)))].into();
    replay.set_page(
        active,
        SNAPSHOT,
        Page { status: 200, headers: BTreeMap::new(), body: copy_snapshot(&home) },
    );
    replay.set_page(standby, SNAPSHOT, Page { status: 307, headers, body: Vec::new() });
    let save = |hosts: &str| run(&home, &format!("snapshot save --to a.snap vault://{hosts}"), WITH_TOKEN);
    check(&home, &format!("vault://{standby}"), WITH_TOKEN);
    save(standby).exits(2).shows(&["follows no redirect"]);
    replay.assert_only_token(1, TOKEN);
    run(&home, &format!("snapshot save vault://{active} ./ --all-members"), &[])
        .exits(64)
        .shows(&["only the active"]);
    save(&format!("{standby},{active}")).exits(0);
    assert_eq!(read_json(&home, "a.snap.json")["schema"], "quorate.snapshot/v3");
}

#[test]
fn the_variables_of_both_clients_are_read() {
    let (home, replay) = (Home::new(), start("healthy"));
    let (first, second) = (replay.url(0), replay.url(1));
    let (vault, own, fork) = (("VAULT_ADDR", first.as_str()), ("VAULT_TOKEN", "own"), ("BAO_TOKEN", "fork"));
    write_private(&home, ".vault-token", "saved");
    for (variables, token) in [
        (&[vault][..], "saved"),
        (&[vault, fork], "saved"),
        (&[vault, own, fork], "own"),
        (&[("BAO_ADDR", &first), own, fork], "fork"),
        (&[vault, ("BAO_ADDR", &second), fork], "saved"),
    ] {
        check(&home, "--backend vault", variables);
        replay.assert_only_token(0, token);
    }
    for (index, token) in [(0, "own"), (1, "fork")] {
        check(&home, &format!("vault://{}", replay.hosts[index]), &[vault, own, ("BAO_ADDR", &second), fork]);
        replay.assert_only_token(index, token);
    }
    let closed = format!("{}:1", replay.hosts[0]);
    assert_eq!(check(&home, "", &[vault, ("CONSUL_HTTP_ADDR", &closed)])["backend"], "consul");
    write_private(
        &home,
        "quorate.toml",
        &format!("[clusters.kube]\nbackend = 'etcd'\nendpoints = ['{closed}']"),
    );
    assert_eq!(check(&home, "--backend vault", &[vault])["backend"], "vault");
}

#[test]
fn saved_facts_give_the_same_findings() {
    let home = Home::new();
    let live = check(&home, &format!("{} --save-facts facts.json", start("one-sealed").target()), WITH_TOKEN);
    assert_eq!(read_json(&home, "facts.json")[0]["format"], 3);
    let saved = run(&home, "check --facts facts.json -o json", &[]);
    assert!((0..=2).contains(&saved.code), "{}", saved.describe());
    let list = |report: &Value| -> Vec<[Value; 2]> {
        let findings = report["findings"].as_array().expect("findings").iter();
        findings.map(|finding| [finding["check"].clone(), finding["summary"].clone()]).collect()
    };
    assert_eq!(list(&live), list(&saved.json()["clusters"][0]));
}

#[test]
fn locks_and_single_keys_are_refused() {
    let (home, target) = (Home::new(), start("healthy").target());
    copy_snapshot(&home);
    run(&home, &format!("lock exec {target} job -- true"), &[]).exits(125).shows(&["has no locks"]);
    let restore = format!("restore vault.snap {target} --prefix a");
    for words in ["get vault.snap --all-keys", &restore, "diff vault.snap vault.snap"] {
        let ran = run(&home, &format!("snapshot {words}"), WITH_TOKEN).shows(&["encrypts each entry"]);
        assert!([4, 64].contains(&ran.code), "{}", ran.describe());
    }
}

/// n1 is active. The list has another address of it, as after `vault operator migrate`, and also other members unless it is alone.
fn start_with_moved_active(is_alone: bool) -> Replay {
    let replay = start("healthy");
    let mut shared = replay.lock();
    for (_, page) in
        shared.pages.iter_mut().filter(|((_, path), _)| path == "/v1/sys/storage/raft/configuration")
    {
        let mut body: Value = serde_json::from_slice(&page.body).expect("JSON");
        let servers = body["data"]["config"]["servers"].as_array_mut().expect("servers");
        servers.truncate(if is_alone { 1 } else { 3 });
        servers[0]["address"] = format!("{}0:8201", replay.hosts[0]).into();
        page.body = body.to_string().into_bytes();
    }
    drop(shared);
    replay
}

#[test]
fn an_active_server_at_another_cluster_address_is_one_member() {
    for (is_alone, given) in [(true, 0..1), (false, 0..3), (false, 1..2)] {
        let (home, replay) = (Home::new(), start_with_moved_active(is_alone));
        let target = format!("vault://{}", replay.hosts[given].join(","));
        let report = check(&home, &target, WITH_TOKEN);
        let members = report["members"].as_array().expect("members");
        assert_eq!(
            (members.len(), &members[0]["role"]),
            (if is_alone { 1 } else { 3 }, &"leader".into()),
            "{report:#}"
        );
        assert_eq!(report["quorum"]["state"], "healthy", "{report:#}");
        let findings = report["findings"].as_array().expect("findings");
        let finding = findings.iter().find(|finding| finding["check"] == "peer-urls").expect("a finding");
        assert_eq!(finding["evidence"]["new"], format!("{}:8201", replay.hosts[0]), "{finding:#}");
        if !is_alone {
            run(&home, &format!("member replace {target} n1 --dry-run"), WITH_TOKEN)
                .exits(4)
                .shows(&["still answers"]);
        }
    }
}

#[test]
fn the_active_server_is_not_stopped_in_the_place_of_a_dead_one() {
    let (home, replay) = (Home::new(), start("healthy"));
    replay.lock().pages.retain(|(host, _), _| !host.starts_with(&replay.hosts[2]));
    write_private(&home, "token", TOKEN);
    let config = format!(
        "[clusters.c]\nbackend = \"vault\"\nendpoints = [\"{}\", \"{}\"]\nauth = {{ token_file = \"token\" }}\n\
         [clusters.c.members.n3]\nendpoint = \"{0}\"\nhost = {{ local = true }}\ndata_dir = \"/nonexistent\"\n\
         service = {{ start = \"false\", stop = \"false\", status = \"false\" }}\n",
        replay.url(0),
        replay.url(1),
    );
    write_private(&home, "quorate.toml", &config);
    run(&home, "member replace --config quorate.toml c n3 --dry-run", &[])
        .exits(4)
        .shows(&["the leader answers at"]);
}

#[test]
fn advice_names_only_options_that_work_for_vault() {
    let (home, replay) = (Home::new(), start("healthy"));
    replay.set_page(
        &replay.hosts[0],
        SNAPSHOT,
        Page { status: 200, headers: BTreeMap::new(), body: b"cut".to_vec() },
    );
    let saved = run(&home, &format!("snapshot save --to a.snap {}", replay.target()), WITH_TOKEN).exits(2);
    assert!(!saved.stderr.contains("another member"), "{}", saved.describe());
    let checked = run(&home, &format!("check --timeout=8s {}", replay.target()), &[]);
    assert!(!checked.shows(&["--token-file"]).stdout.contains("VAULT_TOKEN"));
    replay.take_tokens();
    write_private(&home, "token", "of-the-file");
    run(&home, &format!("drill run readiness {} --token-file token", replay.target()), &[]);
    assert!(replay.take_tokens().iter().any(|(_, token)| token == "of-the-file"));
}

#[test]
fn advice_names_the_client_that_this_machine_has() {
    let home = Home::new();
    let target = Replay::start(&find_recording("openbao", "one-empty.jsonl.gz")).target();
    let path = home.path("").display().to_string();
    for (installed, advised) in [("other", "vault"), ("bao", "bao"), ("vault", "vault")] {
        std::fs::set_permissions(home.file(installed, ""), PermissionsExt::from_mode(0o755))
            .expect("our file");
        let report = check(&home, &target, &[("PATH", &path), ("VAULT_TOKEN", TOKEN)]);
        assert!(report.to_string().contains(&format!("Never run `{advised} operator init`")), "{report:#}");
    }
}
