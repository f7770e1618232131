//! Scalars from settings in HCL or JSON.

use crate::format::hcl::SettingsToken;
use crate::format::settings_tokens::{JsonDialect, read_tokens};
use std::collections::BTreeMap;

/// Scalars by the path to them, such as `tls.defaults.key_file`; of a repeated one the last. The scalars of a list are the
/// lines of `PATH[]`.
/// Other text gives meaningless settings, but never an error.
pub fn parse_settings(text: &str) -> BTreeMap<String, String> {
    let mut found = BTreeMap::<String, String>::new();
    let mut path: Vec<String> = Vec::new();
    let mut names: Vec<String> = Vec::new();
    let mut value = false;
    let mut lists = 0_usize;
    for token in read_tokens(text, JsonDialect::Consul) {
        match token {
            SettingsToken::Open('[') => lists += 1,
            SettingsToken::Open(_) if lists > 0 => lists += 1,
            SettingsToken::Close(_) if lists > 1 => lists -= 1,
            SettingsToken::Word(word) if lists == 1 => {
                found.entry(join_path(&path, &names) + "[]").or_default().extend([&word, "\n"]);
            }
            SettingsToken::Close(']') => {
                lists = lists.saturating_sub(1);
                (names, value) = (Vec::new(), false);
            }
            _ if lists > 0 => {}
            SettingsToken::Open(_) => {
                path.push(std::mem::take(&mut names).join("."));
                value = false;
            }
            SettingsToken::Close(_) => {
                path.pop();
                (names, value) = (Vec::new(), false);
            }
            SettingsToken::Is => value = true,
            SettingsToken::Word(word) if value => {
                if word != "null" {
                    found.insert(join_path(&path, &names), word);
                }
                (names, value) = (Vec::new(), false);
            }
            SettingsToken::Word(word) => names.push(word),
        }
    }
    found
}

/// Adds the settings of a later file. Its scalars replace earlier ones, and its lists are appended (agent/config/merge.go).
pub fn merge_settings(all: &mut BTreeMap<String, String>, later: BTreeMap<String, String>) {
    for (path, value) in later {
        match all.get_mut(&path) {
            Some(list) if path.ends_with("[]") => list.push_str(&value),
            _ => drop(all.insert(path, value)),
        }
    }
}

/// Consul ignores the case of names.
fn join_path(blocks: &[String], names: &[String]) -> String {
    blocks
        .iter()
        .chain(names)
        .filter(|part| !part.is_empty())
        .map(|part| part.to_lowercase())
        .collect::<Vec<_>>()
        .join(".")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hcl_and_json_say_the_same() {
        let hcl = r#"
            # a comment = "not read"
            data_dir = "/var/lib/consul" // nor this
            /* encrypt = "old" */ encrypt = "a+b/c=="
            retry_join = ["10.0.0.1", { encrypt = "x" }]
            server = true
            tls {
              defaults { key_file = "/k\"1.pem", verify_incoming = true }
              internal_rpc { key_file = "/k2.pem" }
            }
            acl = { tokens = { agent = "t" } }
            note = <<EOF
encrypt = "no"
EOF
        "#;
        let json = r#"{ "data_dir": "/var/lib/consul", "encrypt": "a+b/c==", "retry_join": ["10.0.0.1", {"encrypt": "x"}],
            "server": true, "tls": { "defaults": { "key_file": "/k\"1.pem", "verify_incoming": true },
            "internal_rpc": { "key_file": "/k2.pem" } }, "acl": { "tokens": { "agent": "t" } } }"#;
        let mut read = parse_settings(hcl);
        assert_eq!(read.remove("note").as_deref(), Some("encrypt = \"no\"\n"));
        assert_eq!(read, parse_settings(json));
        let of = |key: &str| read.get(key).map(String::as_str);
        assert_eq!(
            [
                of("data_dir"),
                of("encrypt"),
                of("server"),
                of("tls.defaults.key_file"),
                of("acl.tokens.agent")
            ],
            [Some("/var/lib/consul"), Some("a+b/c=="), Some("true"), Some("/k\"1.pem"), Some("t")]
        );
        assert_eq!((of("retry_join[]"), read.len()), (Some("10.0.0.1\n"), 8));
    }

    #[test]
    fn each_spelling_gives_the_value_that_consul_reads() {
        for (text, path, value) in [
            (r#"{"data_dir": "/donn\u00e9es\/\ud83d\ude00"}"#, "data_dir", Some("/données/😀")),
            (r#"data_dir = "/donn\u00e9es/\xc3\xa9\303\251""#, "data_dir", Some("/données/éé")),
            (r#"{"ports": {"http": 18500.0}}"#, "ports.http", Some("18500")),
            (r#"{"ports": {"http": 1.85e4}}"#, "ports.http", Some("18500")),
            ("ports { http = 18500.0 }", "ports.http", Some("18500")),
            ("ports { http = 0x4844 }", "ports.http", Some("18500")),
            (r#"{"ports": [{"http": -1}]}"#, "ports.http", Some("-1")),
            (r#"{"Ports": {"HTTP": 1}}"#, "ports.http", Some("1")),
            (r#"{"ports": {"http": 1}, "ports": {"dns": 2}}"#, "ports.http", None),
            (r#"{"retry_join": ["a"], "retry_join": ["b"]}"#, "retry_join[]", Some("b\n")),
            ("\u{feff}{\"server\": true}", "server", Some("true")),
            ("\u{feff}server = true", "server", Some("true")),
            (r#"{"server": true,}"#, "server", Some("true")),
        ] {
            assert_eq!(parse_settings(text).get(path).map(String::as_str), value, "{text}");
        }
    }

    #[test]
    fn a_later_file_replaces_scalars_and_extends_lists() {
        let mut all = parse_settings("server = false\nretry_join = [\"a\"]");
        merge_settings(&mut all, parse_settings(r#"{"server": true, "retry_join": ["b"]}"#));
        assert_eq!(all, parse_settings("server = true\nretry_join = [\"a\", \"b\"]"));
    }

    #[test]
    fn truncated_and_invalid_settings_are_harmless() {
        for text in ["", "}}}]]", "a = \"", "a = <<", "{ [ {", "a = = b", "/*", "= 1", "\"a\\"] {
            assert!(parse_settings(text).len() <= 1, "{text}");
        }
    }
}
