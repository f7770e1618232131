//! The one place where an argument vector becomes a line for a shell, for ssh as well as for people who copy a command
//! that quorate suggests. Names come from members and files: none may become a second command or an option.
//!
//! `secrets` decides what may be quoted of the text of a server.

pub mod secrets;

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::{OsStrExt, OsStringExt};

/// The line that a POSIX shell splits into exactly these words. Every word is quoted, so none is an option of the shell,
/// a keyword or an assignment. NUL cannot be in an argument and is not looked for.
pub fn shell_join_quoted<W: AsRef<OsStr>>(words: impl IntoIterator<Item = W>) -> OsString {
    let mut line = Vec::new();
    for word in words {
        if !line.is_empty() {
            line.push(b' ');
        }
        push_quoted(word.as_ref().as_bytes(), &mut line);
    }
    OsString::from_vec(line)
}

/// Words as a person would type them into a POSIX shell: quoted only where a shell would otherwise take them for more.
pub fn shell_join(argv: &[String]) -> String {
    argv.iter().map(|word| quote_if_needed(word)).collect::<Vec<_>>().join(" ")
}

fn quote_if_needed(word: &str) -> String {
    if !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "/._-+:@%=,".contains(c)) {
        return word.to_owned();
    }
    let mut quoted = Vec::new();
    push_quoted(word.as_bytes(), &mut quoted);
    String::from_utf8_lossy(&quoted).into_owned()
}

/// A command to suggest: `start` is written by us, options included; `operands` are names, paths and URLs that may come
/// from anywhere. They are quoted, and `--` keeps one that begins with `-` from being taken for an option.
pub fn command_line(start: &str, operands: &[&str]) -> String {
    let mut line = start.to_owned();
    if operands.iter().any(|operand| operand.starts_with('-')) {
        line.push_str(" --");
    }
    for operand in operands {
        line.push(' ');
        line.push_str(&quote_if_needed(operand));
    }
    line
}

/// Between single quotes nothing has a meaning but the closing one: that is put outside, after a backslash.
fn push_quoted(word: &[u8], line: &mut Vec<u8>) {
    line.push(b'\'');
    for byte in word {
        match byte {
            b'\'' => line.extend_from_slice(b"'\\''"),
            other => line.push(*other),
        }
    }
    line.push(b'\'');
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::process::Command;

    /// What `sh` makes of the line, as words.
    fn through_sh(words: &[Vec<u8>]) -> Vec<Vec<u8>> {
        let mut script = OsString::from("printf '%s\\0' ");
        script.push(shell_join_quoted(words.iter().map(|word| OsStr::from_bytes(word))));
        let output = Command::new("sh").arg("-c").arg(script).output().expect("sh runs");
        let text = output.stdout.strip_suffix(b"\0").expect("words end with NUL").to_vec();
        text.split(|byte| *byte == 0).map(<[u8]>::to_vec).collect()
    }

    #[test]
    fn what_shells_treat_specially_comes_through() {
        let words: Vec<Vec<u8>> = [
            "", "-n", "--", "a b", "'", "''", "\n", "\\", "$HOME", "`id`", "$(id)", "*", "~", "a=b", "!", "#",
        ]
        .iter()
        .map(|word| word.as_bytes().to_vec())
        .chain([b"\xff\xfe'\x80".to_vec()])
        .collect();
        assert_eq!(through_sh(&words), words);
    }

    #[test]
    fn a_name_in_a_suggested_command_is_one_operand() {
        let remove = |name| command_line("quorate member remove", &["prod", name]);
        assert_eq!(remove("n1"), "quorate member remove prod n1");
        assert_eq!(remove("n1; reboot"), "quorate member remove prod 'n1; reboot'");
        assert_eq!(remove("$(id)'"), r"quorate member remove prod '$(id)'\'''");
        assert_eq!(remove("--yes"), "quorate member remove -- prod --yes");
        assert_eq!(remove(""), "quorate member remove prod ''");
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn any_bytes_come_through(
            words in proptest::collection::vec(proptest::collection::vec(1u8.., 0..40), 1..6)
        ) {
            prop_assert_eq!(through_sh(&words), words);
        }
    }
}
