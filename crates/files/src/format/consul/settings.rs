//! Scalars from settings in HCL or JSON.

use crate::format::hcl::{SettingsToken, Tokens};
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
    for token in Tokens(text.chars().peekable()) {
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

fn join_path(blocks: &[String], names: &[String]) -> String {
    blocks.iter().chain(names).filter(|part| !part.is_empty()).cloned().collect::<Vec<_>>().join(".")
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
    fn truncated_and_invalid_settings_are_harmless() {
        for text in ["", "}}}]]", "a = \"", "a = <<", "{ [ {", "a = = b", "/*", "= 1", "\"a\\"] {
            assert!(parse_settings(text).len() <= 1, "{text}");
        }
    }
}
