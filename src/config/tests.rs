use super::*;

const VALID_CLUSTER: &str = "[clusters.prod]\nbackend = \"etcd\"\nendpoints = [\"https://a:2379\"]\n";

fn parse_text(text: &str) -> Result<Config, Failure> {
    parse_config(text, Path::new("/etc/q.toml"))
}

#[track_caller]
fn assert_refused(text: &str, place: &str, hint: &str) {
    let failure = parse_text(text).expect_err("must be refused");
    assert_eq!(failure.kind.exit_code(), 64);
    assert!(failure.to_string().contains(place), "{}", failure.to_string());
    assert!(failure.hints.iter().any(|h| h.to_string().contains(hint)), "{:?}", failure.hints);
}

#[test]
fn paths_are_relative_to_the_file() {
    let config = parse_text(&format!("{VALID_CLUSTER}tls = {{ ca = \"ca.pem\" }}\n")).expect("good");
    assert_eq!(config.clusters["prod"].tls.ca.as_deref(), Some(Path::new("/etc/ca.pem")));
}

/// They are copied in an outage.
#[test]
fn examples_in_texts_load() {
    let readme = ("README", include_str!("../../README.md"));
    let pages = crate::runbook::PAGES.iter().map(|page| (page.name, page.text));
    let mut examples = 0;
    for (name, text) in pages.chain([readme]) {
        for block in text.split("```toml\n").skip(1) {
            let example = block.split("```").next().unwrap_or_default();
            let refusal = parse_text(example).err().map(|failure| failure.to_string());
            assert_eq!(refusal, None, "{name}");
            examples += 1;
        }
    }
    assert!(examples >= 4, "{examples}");
}

#[test]
fn errors_name_file_line_key_and_cure() {
    assert_refused(
        &format!("{VALID_CLUSTER}endpionts = []\n"),
        "/etc/q.toml:4: unknown key `endpionts`",
        "endpoints",
    );
    assert_refused(
        "[clusters.a]\nbackend = \"etc\"\nendpoints = [\"a\"]\n",
        "q.toml:2: clusters.a.backend",
        "zookeeper",
    );
    assert_refused(
        "[clusters.a]\nbackend = \"etcd\"\nendpoints = [\"a:1\",\n\"a:1\"]\n",
        "q.toml:4: clusters.a.endpoints",
        "once",
    );
    assert_refused(
        &format!(
            "{VALID_CLUSTER}\n[[waivers]]\ncheck = \"quorum-lst\"\nuntil = 2027-01-31\nreason = \"x\"\n"
        ),
        "q.toml:5: waivers.check",
        "quorum-lost",
    );
    let member = |lines: &str| format!("{VALID_CLUSTER}[clusters.prod.members.n1]\n{lines}");
    assert_refused(
        &member("endpoint = \"http://a:x\"\n"),
        "q.toml:5: clusters.prod.members.n1.endpoint",
        "HOST",
    );
    assert_refused(
        &member("metrics = \"http://a:1\"\n"),
        "q.toml: clusters.prod.members.n1.metrics",
        "`endpoint`",
    );
    assert_refused("[clusters.a]\n[clusters.a]\n", "q.toml:2", "");
    assert_refused("[policy]\nfsnc = 3\n", "q.toml:2: policy.fsnc", "explain --list");
}

#[test]
fn keep_is_a_rule_or_an_error() {
    let with_keep = |keep: &str| format!("{VALID_CLUSTER}{keep}\n");
    let read = |keep| parse_text(&with_keep(keep)).expect("good").clusters["prod"].keep;
    assert_eq!(read(""), None);
    let rule = RetentionRule { keep: Some(1), keep_days: Some(2), periods: [3, 4, 5, 6] };
    assert_eq!(
        read("keep = { last = 1, days = 2, hourly = 3, daily = 4, weekly = 5, monthly = 6 }"),
        Some(rule)
    );
    assert_eq!(read("[clusters.prod.keep]\nlast = 28").and_then(|rule| rule.keep), Some(28));
    assert!(read(KEEP_EXAMPLE).is_some());
    assert_refused(&with_keep("keep = {}"), "q.toml:4: clusters.prod.keep has no rule", KEEP_EXAMPLE);
    assert_refused(&with_keep("keep = 28"), "q.toml:4: keep: invalid type", KEEP_EXAMPLE);
    assert_refused(&with_keep("keep = { last = 0 }"), "q.toml:4: last: invalid value", "");
    assert_refused(&with_keep("keep = { montly = 1 }"), "unknown key `montly`", "monthly");
    assert_refused(&with_keep("keep = { days = 40000 }"), "keep.days is more than", "remove");
}

#[test]
fn only_plain_secrets_can_be_accepted() {
    let with_accept = |value: &str| format!("{VALID_CLUSTER}accept = {value}\n");
    let config = parse_text(&with_accept("['plain-secrets']")).expect("good");
    assert_eq!(config.clusters["prod"].accept, [HazardName::PlainSecrets]);
    assert_refused(&with_accept("['open-access']"), "q.toml:4: clusters.prod.accept", "plain-secrets");
    assert_refused(&with_accept("['plain']"), "q.toml:4: clusters.prod.accept", "plain-secrets");
    assert_refused(&with_accept("'plain-secrets'"), "q.toml:4: accept: invalid type", "[\"plain-secrets\"]");
}

#[test]
fn sizes() {
    assert_eq!(parse_bytes("100MiB"), Some(100 << 20));
    assert_eq!(parse_bytes("1.5 GB"), Some(1_500_000_000));
    assert_eq!(parse_bytes("x"), None);
}

/// With a search from the start of the file for each line number, or of the list for each endpoint, this takes minutes.
#[test]
fn errors_at_the_end_of_a_large_file_have_their_line() {
    let cluster = |number| VALID_CLUSTER.replace("prod", &format!("c{number}"));
    let clusters: String = (0..20_000).map(cluster).collect();
    let endpoints: String = (0..50_000).map(|number| format!("\"http://h{number}:2379\",\n")).collect();
    let text = format!(
        "{clusters}[clusters.z]\nbackend = \"etcd\"\nendpoints = [\n{endpoints}\"http://h7:2379\"]\n"
    );
    assert_refused(&text, "q.toml:110004: clusters.z.endpoints: `http://h7:2379` is listed twice", "once");
}
