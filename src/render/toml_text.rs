//! Names and paths as TOML. Each stays on one line, because it may be a key or part of a comment. The `toml` crate chooses a
//! multi-line string for some.

use super::escape;
use crate::service::ServiceManager;
use std::fmt::Write as _;
use std::path::Path;

pub fn quote_string(text: &str) -> String {
    let mut quoted = String::from('"');
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            _ if c.is_control() || escape(&c.to_string()) != c.to_string() => {
                let _ = write!(quoted, "\\U{:08X}", u32::from(c));
            }
            _ => quoted.push(c),
        }
    }
    quoted + "\""
}

pub fn quote_path(path: &Path) -> String {
    quote_string(&path.display().to_string())
}

/// A key without quotes has only these characters.
pub fn quote_key(text: &str) -> String {
    if !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_')) {
        text.to_owned()
    } else {
        quote_string(text)
    }
}

pub fn draw_service(service: &ServiceManager) -> String {
    let keys: Vec<String> =
        service.to_keys().iter().map(|(key, value)| format!("{key} = {}", quote_string(value))).collect();
    format!("{{ {} }}", keys.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_is_read_back_from_a_key_a_value_and_a_comment() {
        let single =
            (0..0x100).chain([0x2028, 0x202e, 0xfeff, 0x1f600]).filter_map(char::from_u32).map(String::from);
        for name in single.chain(["", "it's \"n1\"", "a\nb = 1", "a.b", "'''\"\"\"", "a\\"].map(String::from))
        {
            let value = quote_string(&name);
            let text = format!("# {value}\n[t.{}]\nv = {{ s = {value} }}\n", quote_key(&name));
            let table: toml::Table = text.parse().expect(&text);
            assert_eq!(
                (table.len(), table["t"][&name]["v"]["s"].as_str()),
                (1, Some(name.as_str())),
                "{text}"
            );
        }
    }
}
