//! Names that mean the same lock in every system and need no quoting anywhere.

use std::fmt;
use std::str::FromStr;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LockName(String);

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{name}` cannot be the name of a lock: {why}")]
pub struct LockNameError {
    name: String,
    why: &'static str,
}

impl LockName {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// For systems in which a path begins, or does not begin, with a slash.
    pub(crate) fn without_slash(&self) -> &str {
        self.0.trim_start_matches('/')
    }
}

impl fmt::Display for LockName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl FromStr for LockName {
    type Err = LockNameError;

    fn from_str(name: &str) -> Result<LockName, LockNameError> {
        let refuse = |why| Err(LockNameError { name: name.to_owned(), why });
        let allowed = |c: char| c.is_ascii_alphanumeric() || "-_./:@+=,~".contains(c);
        if name.chars().any(|c| !allowed(c)) {
            return refuse("use letters, digits and - _ . / : @ + = , ~");
        }
        let path = name.strip_prefix('/').unwrap_or(name);
        if path.split('/').any(|part| matches!(part, "" | "." | "..")) {
            return refuse("between slashes there must be a name");
        }
        Ok(LockName(name.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_a_path_without_surprises() {
        for good in ["deploy", "/locks/deploy", "a/b.c", "x:1@h"] {
            assert!(good.parse::<LockName>().is_ok(), "{good}");
        }
        for bad in ["", "/", "a/", "a//b", "../a", "a/./b", "a b", "a?x", "a%2f", "ä", "a\0"] {
            assert!(bad.parse::<LockName>().is_err(), "{bad}");
        }
    }
}
