//! JAAS login configurations: `Client { some.LoginModule required name="value"; };`

use std::collections::BTreeMap;

/// The options of a module hold passwords, so it cannot be printed.
pub struct LoginModule {
    pub section: String,
    pub class: String,
    pub options: BTreeMap<String, String>,
}

impl LoginModule {
    pub fn is_kerberos(&self) -> bool {
        self.class.ends_with("Krb5LoginModule")
    }
}

#[derive(PartialEq)]
enum Token {
    Word(String),
    Mark(char),
}

/// `None` if the text is something else.
pub fn parse_jaas(text: &str) -> Option<Vec<LoginModule>> {
    use Token::{Mark, Word};
    let tokens = split_tokens(text)?;
    let mut rest = tokens.as_slice();
    let mut modules = Vec::new();
    while let [Word(section), Mark('{'), after @ ..] = rest {
        rest = after;
        while let [Word(class), Word(_control_flag), after @ ..] = rest {
            rest = after;
            let mut options = BTreeMap::new();
            while let [Word(name), Mark('='), Word(value), after @ ..] = rest {
                options.insert(name.clone(), value.clone());
                rest = after;
            }
            rest = rest.strip_prefix(&[Mark(';')])?;
            modules.push(LoginModule { section: section.clone(), class: class.clone(), options });
        }
        rest = rest.strip_prefix(&[Mark('}'), Mark(';')])?;
    }
    rest.is_empty().then_some(modules)
}

fn split_tokens(mut rest: &str) -> Option<Vec<Token>> {
    const MARKS: [char; 4] = ['{', '}', ';', '='];
    let mut tokens = Vec::new();
    while let Some(first) = rest.chars().next() {
        let after = &rest[first.len_utf8()..];
        rest = match first {
            '/' if after.starts_with('*') => after[1..].split_once("*/")?.1,
            '/' => after.split_once('\n').unwrap_or_default().1,
            '"' | '\'' => {
                let (word, after) = read_quoted(after, first)?;
                tokens.push(Token::Word(word));
                after
            }
            _ if first.is_whitespace() => after,
            _ if MARKS.contains(&first) => {
                tokens.push(Token::Mark(first));
                after
            }
            _ => {
                let end = rest.find(|c: char| c.is_whitespace() || MARKS.contains(&c) || "/\"'".contains(c));
                let (word, after) = rest.split_at(end.unwrap_or(rest.len()));
                tokens.push(Token::Word(word.to_owned()));
                after
            }
        };
    }
    Some(tokens)
}

fn read_quoted(text: &str, quote: char) -> Option<(String, &str)> {
    let mut word = String::new();
    let mut chars = text.chars();
    loop {
        word.push(match chars.next()? {
            c if c == quote => return Some((word, chars.as_str())),
            '\\' => match chars.next()? {
                'n' => '\n',
                't' => '\t',
                'r' => '\r',
                other => other,
            },
            other => other,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_and_quotes_are_read_as_java_reads_them() {
        let text = "// ours\nClient {\n a.DigestLoginModule required /* ; */ username=ops\n password=\"a;\\\"//}\";\n};\n\
                    Server { a.Krb5LoginModule required useKeyTab=true; };";
        let modules = parse_jaas(text).expect("valid");
        assert_eq!(modules[0].section, "Client");
        assert_eq!(modules[0].options["username"], "ops");
        assert_eq!(modules[0].options["password"], "a;\"//}");
        assert!(!modules[0].is_kerberos() && modules[1].is_kerberos());
        for cut in
            ["Client { a required", "Client { a required b=\"c; };", "password", "Client { a required; }"]
        {
            assert!(parse_jaas(cut).is_none(), "{cut}");
        }
    }
}
