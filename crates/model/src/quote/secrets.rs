//! The one rule for secrets in text that quorate quotes from servers and commands. A value is kept only if its name or its form
//! is known to be harmless. In free text, the secrets of `formats.rs` are hidden.
//!
//! Text passes it where it is read, so that every output has the same text. Checks need the values of settings, so a setting passes it
//! in two steps: [`is_secret`] where it is read, and [`show_setting`] where it is printed or saved.

mod formats;

use regex::bytes::{Captures, Regex, RegexBuilder};
use std::sync::LazyLock;

/// Takes the place of a secret.
pub const REDACTED: &str = "REDACTED";

/// Fields of logs, and settings, whose text says what a server is or does. A name matches also at the end of a longer one.
const HARMLESS_NAMES: &str = "level caller msg message error err logger module routine network name type kind mode state status \
    reason version sha os arch suffix protocol method action event area cluster member members attributes node peer leader follower \
    server servers host hostname address addresses addr from to target id ids partition namespace datacenter dc signal alarm metric \
    stacktrace steps step took size duration latency time timestamp ts expiration expiry index term zxid myid \
    vendor provider factory class classname scheme schemes whitelist suites protocols ciphers gates deprecation outputs format prefix \
    retention policy clientAuth required verification cn cors metrics origin loginContext principal \
    dns-names node_to_add plain secure";

/// Settings whose value is a path if it begins with `/`.
const PATH_NAMES: &str = "path file filename dir home location socket url";

/// The settings in `PATH_NAMES` whose value can also be a relative path.
const FILE_NAMES: &str = "file filename dir";

/// How the names of ZooKeeper's numbered settings begin: its member list, and classes.
const NUMBERED_SETTINGS: [&str; 4] = ["server.", "group.", "weight.", "authProvider."];

/// The value of a setting with one of these words is hidden even if it is a number.
const SECRET_WORDS: [&str; 8] =
    ["token", "passw", "secret", "digest", "credential", "encrypt", "value", "apikey"];

/// These mark a secret only at the end of a name, as harmless words contain them. etcd's `--discovery` is a URL that ends in a token.
const SECRET_ENDS: &str = "pin pwd pass login discovery";

/// A URL among these can have a secret in its path.
const ADDRESS_NAMES: &str = "address addresses addr target";

/// How the paths of the servers' own APIs and manuals begin. That of a webhook is its secret.
const KNOWN_PATHS: &str =
    "v1 v2 v3 raft version health readyz livez members metrics downgrade leases commands docs consul vault";

struct Patterns {
    /// The name, what follows it, and the value: in JSON, in hclog and in Java's messages.
    field: Regex,
    /// A number with a unit, a time, a switch, an id of etcd, or `HOST:PORT` with or without a scheme; and lists of these.
    plain: Regex,
    /// A URL up to its path, and its path.
    url: Regex,
    /// Such lines have requests and credentials in any form.
    verbose: Regex,
}

fn compile(pattern: &str) -> Option<Regex> {
    RegexBuilder::new(pattern).unicode(false).build().ok()
}

/// If a pattern were invalid, nothing would be kept.
static PATTERNS: LazyLock<Option<Patterns>> = LazyLock::new(|| {
    let quoted = r#""(?:[^"\\]|\\.)*"?"#;
    let nested = format!(r#"\[(?:{quoted}|[^"\]])*\]?"#);
    let one = concat!(
        r"[-+]?[\d.:,TZ+ -]+(?:[a-zA-Z%]{0,3}|\xc2\xb5s)(?:[\d.]+[a-z]{1,2})*|0x[0-9a-f]+|[0-9a-f]{15,16}|true|false|null|yes|no|none|",
        r"(?:[\w.-]+=)?(?:\w+://)?(?:[\w.-]+|\[[0-9a-f:]+\])(?::\d+)+(?::participant|:observer)?/?"
    );
    Some(Patterns {
        field: compile(&format!(
            r#"(?P<json>"[^"\\\s]{{1,80}}": ?)(?P<a>{quoted}|{nested})|(?P<variable>\b[A-Z][A-Z0-9]*_[A-Z0-9_]+=)(?P<b>.*)|(?P<name>\b[A-Za-z][\w.-]*=)(?P<c>\\"(?:[^"\\]|\\[^"])*(?:\\")?|{quoted}|{nested}|[^\s"\\]+)"#
        ))?,
        plain: compile(&format!(r#"^[\[\\"]*(?:(?:{one})[,;\s\\")\]}}]*)*$"#))?,
        url: compile(r#"(https?://[^/\s"\\]+/)([^\s"\\?,)\]]+)"#)?,
        verbose: compile(r#"^.{0,60}(?:\b(?:DEBUG|TRACE)\b|"@?level": ?"(?:debug|trace)"| [DT] \| )"#)?,
    })
});

/// Whether the last word of the name, or of `someName`, is in the list.
fn ends_with_any(name: &str, words: &str) -> bool {
    words.split_whitespace().any(|word| {
        let Some((start, end)) = name.len().checked_sub(word.len()).and_then(|at| name.split_at_checked(at))
        else {
            return false;
        };
        end.eq_ignore_ascii_case(word)
            && (!start.ends_with(char::is_alphanumeric)
                || end.starts_with(char::is_uppercase) && start.ends_with(char::is_lowercase))
    })
}

fn has_secret_name(name: &str) -> bool {
    let lower = name.to_lowercase();
    SECRET_WORDS.iter().any(|word| lower.contains(word)) || ends_with_any(name, SECRET_ENDS)
}

/// Whether the value is harmless under any name.
fn is_keyword(name: &str, text: &str) -> bool {
    // etcd's `--auth-token` says which kind of token it gives out, and where the keys are.
    let is_token_kind =
        name.to_lowercase().ends_with("auth-token") && (text == "simple" || text.starts_with("jwt,"));
    is_token_kind
        || ["", "true", "false", REDACTED, "(set)"].iter().any(|word| word.eq_ignore_ascii_case(text))
}

/// Whether the value of a setting is dropped as soon as it is read. A path stays in memory, because quorate opens its file.
pub fn is_secret(name: &str, value: &str) -> bool {
    has_secret_name(name) && !is_keyword(name, value) && !ends_with_any(name, PATH_NAMES)
}

/// The value of a setting as any output may have it.
pub fn show_setting<'v>(name: &str, value: &'v str) -> &'v str {
    if is_harmless(name, value) { value } else { REDACTED }
}

/// Whether this value of a setting or a field may be kept.
fn is_harmless(name: &str, value: &str) -> bool {
    let text = value.trim_matches(['"', '\\']);
    let is_path = ends_with_any(name, PATH_NAMES)
        && !text.contains(['?', ' '])
        && (text.starts_with('/') || ends_with_any(name, FILE_NAMES) && !text.contains(':'));
    // etcd names a variable, with or without its value.
    let is_variable =
        text.starts_with("ETCD_") && text.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'_'));
    let is_plain =
        |text: &str| PATTERNS.as_ref().is_some_and(|patterns| patterns.plain.is_match(text.as_bytes()));
    match () {
        () if is_keyword(name, text) || is_path => true,
        () if has_secret_name(name) => false,
        () if NUMBERED_SETTINGS.iter().any(|start| name.starts_with(start))
            || text.starts_with("unix://") =>
        {
            true
        }
        () if text.contains("://") && ends_with_any(name, ADDRESS_NAMES) => match text.rsplit_once('/') {
            Some((server, page)) if KNOWN_PATHS.split(' ').any(|known| known == page) => is_plain(server),
            _ => is_plain(value),
        },
        () => ends_with_any(name, HARMLESS_NAMES) || is_variable || is_plain(value),
    }
}

/// Lines of a log, or the messages of a command. Shorten a text only afterwards, because a part of a secret is not recognised.
pub fn hide_secrets(text: &str) -> String {
    let hide = |line: &str| match is_verbose(line) {
        true => Some(REDACTED.to_owned()),
        false => hide_other_paths(&hide_other_fields(line, 0)?),
    };
    let lines = formats::hide_known_formats(text)
        .and_then(|text| text.split('\n').map(hide).collect::<Option<Vec<_>>>());
    lines.map_or_else(|| REDACTED.to_owned(), |lines| lines.join("\n"))
}

/// Whether a line has the level debug or trace. Nothing of it is kept.
pub fn is_verbose(line: &str) -> bool {
    PATTERNS.as_ref().is_none_or(|patterns| patterns.verbose.is_match(line.as_bytes()))
}

fn hide_other_paths(text: &str) -> Option<String> {
    let kept = PATTERNS.as_ref()?.url.replace_all(text.as_bytes(), |found: &Captures<'_>| {
        let first = found[2].split(|byte| !byte.is_ascii_alphanumeric()).next();
        let is_known = KNOWN_PATHS.split(' ').any(|known| Some(known.as_bytes()) == first);
        [&found[1], if is_known { &found[2] } else { REDACTED.as_bytes() }].concat()
    });
    Some(String::from_utf8_lossy(&kept).into_owned())
}

fn hide_other_fields(text: &str, depth: usize) -> Option<String> {
    /// A message in JSON can quote a URL with parameters.
    const MOST_DEPTH: usize = 3;
    let (mut kept, mut end) = (Vec::new(), 0);
    for found in PATTERNS.as_ref()?.field.captures_iter(text.as_bytes()) {
        let part = |found: &Captures<'_>, names: [&str; 3]| {
            let part = names.into_iter().find_map(|name| found.name(name));
            part.map(|part| (String::from_utf8_lossy(part.as_bytes()).into_owned(), part.range()))
                .unwrap_or_default()
        };
        let ((name, _), (value, range)) =
            (part(&found, ["json", "variable", "name"]), part(&found, ["a", "b", "c"]));
        let is_kept = depth < MOST_DEPTH && is_harmless(name.trim_matches(['"', ':', ' ', '=']), &value);
        let shown = match (is_kept, value.chars().next()) {
            (true, _) => hide_other_fields(&value, depth + 1)?,
            (false, Some('"' | '[')) => format!("\"{REDACTED}\""),
            (false, _) if found.name("variable").is_some() && depth > 0 && value.ends_with('"') => {
                format!("{REDACTED}\"")
            }
            (false, _) => REDACTED.to_owned(),
        };
        kept.extend([&text.as_bytes()[end..range.start], shown.as_bytes()].concat());
        end = range.end;
    }
    kept.extend(&text.as_bytes()[end..]);
    Some(String::from_utf8_lossy(&kept).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_fields_are_hidden() {
        for line in [
            r#"{"msg":"recognized and used environment variable","variable-name":"ETCD_X","variable-value":"hunter2"}"#,
            r#"{"msg":"unrecognized environment variable","environment-variable":"ETCD_ROOT_PASSWORD=x&hunter2"}"#,
            r#"{"msg":"a","of-a-later-release":"hunter2","next":"1"}"#,
            r#"{"msg":"ETCD_A_B=x hunter2","next":"1"}"#,
            "pkg/flags: recognized and used environment variable ETCD_DISCOVERY=https://d/x hunter2",
            r#"[ERROR] agent: check failed: error="Get \"http://a:1/x?api_key=hunter2\": EOF" next=1"#,
            r#"[ERROR] agent: failed to run watch handler: args=["notify", "--to", "hunter2"]"#,
            r#"[ERROR] agent: failed to run watch handler: watch_handler="[notify hunter2]""#,
            "INFO Server environment:plugin.login=hunter2",
            "[myid:1] - DEBUG [main] Processing ACL: 31,s{'auth,'me:hunter2}",
            "door.pin=2222",
            r#"agent.watch: Failed to invoke handler: error="Post \"http://a:1/api/hook?code=hunter2\": EOF""#,
            "cannot start\nlogin=hunter2",
            r#"[ERROR] agent: failed to invoke http watch handler: error="Post \"http://a:1/hook/hunter2\": EOF""#,
        ] {
            let kept = hide_secrets(line);
            assert!(!kept.contains("hunter2") && !kept.contains("2222"), "{kept}");
            assert_eq!(
                serde_json::from_str::<serde_json::Value>(&kept).is_ok(),
                line.starts_with('{'),
                "{kept}"
            );
        }
    }

    #[test]
    fn what_explains_a_fault_stays() {
        for line in [
            r#"{"level":"warn","ts":"2027-01-04T13:44:16.46Z","caller":"wal/wal.go:805","msg":"slow fdatasync","took":"1.2s","expected-duration":"1s"}"#,
            r#"{"msg":"lost","remote-peer-id":"8e9e05c52164694d","listen-peer-urls":["https://10.0.0.1:2380"],"data-dir":"/var/lib/etcd"}"#,
            r#"[WARN]  agent.server.raft: failed to contact: server-id=0b7d1f6e-5c1a time=2.5s error="dial tcp 10.0.0.1:8300: i/o timeout""#,
            r#"{"msg":"failed to reach the peer URL","error":"Get \"https://10.0.0.2:2380/version\": EOF"}"#,
            "[myid:1] - INFO  Created server with tickTime=2000 dataDir=/var/lib/zookeeper maxCommittedLog=0x100000004",
        ] {
            assert_eq!(hide_secrets(line), line);
        }
    }

    #[test]
    fn settings_are_kept_by_their_name_or_form() {
        for (name, value, expected) in [
            ("initial-cluster", "a=https://a:2380,b=https://b:2380", true),
            ("server.1", "zk1:2888:3888:participant;0.0.0.0:2181", true),
            ("ssl.keyStore.passwordPath", "/etc/zk/password", true),
            ("4lw.commands.whitelist", "srvr, mntr", true),
            ("data-dir", "n1.etcd", true),
            ("auth-token", "simple", true),
            ("auth-token", "abc", false),
            ("address", "http://10.0.0.2:2380/members", true),
            ("environment-variable", "ETCD_NAME", true),
            ("environment-variable", "ETCD_NAME=A", false),
            ("plugin.apiKey", "abc", false),
            ("plugin.hook", "https://a:1/abc", false),
            ("my.password", "123456", false),
            ("plugin.pwd", "123456", false),
            ("plugin.login", "admin:4455", false),
            ("plugin.hook.address", "https://h/hook/abc", false),
            ("leader.address", "https://h:8200", true),
        ] {
            assert_eq!(is_harmless(name, value), expected, "{name}");
        }
    }

    #[test]
    fn a_setting_that_quorate_needs_is_read_whole() {
        for (name, value, expected) in [
            ("ssl.keyStore.passwordPath", "conf/key password", false),
            ("digest.enabled", "False", false),
            ("auth-token", "jwt,priv-key=/k", false),
            ("plugin.hook", "https://a:1/abc", false),
            ("plugin.apiKey", "abc", true),
            ("discovery", "https://d/abc", true),
        ] {
            assert_eq!(is_secret(name, value), expected, "{name}");
        }
    }
}
