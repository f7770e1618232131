//! Scalars from settings in HCL or JSON. JSON is read as HCL with quoted names. Consul reads HCL 1: libraries for HCL 2 refuse
//! files that it accepts.

use std::collections::BTreeMap;
use std::iter::Peekable;
use std::str::Chars;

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

enum SettingsToken {
    Word(String),
    /// `=` or `:`.
    Is,
    Open(char),
    Close(char),
}

struct Tokens<'a>(Peekable<Chars<'a>>);

impl Iterator for Tokens<'_> {
    type Item = SettingsToken;

    fn next(&mut self) -> Option<SettingsToken> {
        loop {
            let character = self.0.next()?;
            match character {
                ',' => {}
                _ if character.is_whitespace() => {}
                '#' => drop(self.take_line()),
                '/' if self.0.peek() == Some(&'/') => drop(self.take_line()),
                '/' if self.0.peek() == Some(&'*') => self.skip_comment(),
                '=' | ':' => return Some(SettingsToken::Is),
                '{' | '[' => return Some(SettingsToken::Open(character)),
                '}' | ']' => return Some(SettingsToken::Close(character)),
                '"' => return Some(SettingsToken::Word(self.read_quoted())),
                '<' if self.0.peek() == Some(&'<') => return Some(SettingsToken::Word(self.read_heredoc())),
                _ => return Some(SettingsToken::Word(self.read_bare_word(character))),
            }
        }
    }
}

impl Tokens<'_> {
    /// The rest of the line.
    fn take_line(&mut self) -> String {
        self.0.by_ref().take_while(|c| *c != '\n').collect()
    }

    fn skip_comment(&mut self) {
        let mut before = ' ';
        for character in self.0.by_ref().skip(1) {
            if (before, character) == ('*', '/') {
                return;
            }
            before = character;
        }
    }

    fn read_quoted(&mut self) -> String {
        let mut text = String::new();
        while let Some(character) = self.0.next() {
            match character {
                '"' => break,
                '\\' => match self.0.next() {
                    Some('n') => text.push('\n'),
                    Some('t') => text.push('\t'),
                    Some(other) => text.push(other),
                    None => break,
                },
                other => text.push(other),
            }
        }
        text
    }

    fn read_heredoc(&mut self) -> String {
        let mark = self.take_line();
        let mark = mark.trim_start_matches(['<', '-']).trim().to_owned();
        let mut text = String::new();
        while self.0.peek().is_some() {
            let line = self.take_line();
            if line.trim() == mark {
                break;
            }
            text.push_str(&line);
            text.push('\n');
        }
        text
    }

    fn read_bare_word(&mut self, first: char) -> String {
        let mut text = String::from(first);
        let ends = |c: &char| c.is_whitespace() || ",={}[]\"#".contains(*c);
        while let Some(character) = self.0.next_if(|c| !ends(c)) {
            text.push(character);
        }
        text
    }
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
