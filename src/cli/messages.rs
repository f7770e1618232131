//! Errors, hints and warnings on a terminal: wrapped like findings, with each command on one line.

use crate::render::{display_width, wrap};

const LABELS: [&str; 4] = ["error: ", "hint: ", "warning: ", "note: "];

/// After a colon, these begin a command that goes on to the end of the line.
const PROGRAMS: [&str; 14] = [
    "apt",
    "chmod",
    "chown",
    "docker",
    "etcdctl",
    "etcdutl",
    "kubectl",
    "mkdir",
    "mv",
    "podman",
    "rm",
    "ssh",
    "sudo",
    "systemctl",
];

pub(super) fn wrap_message(text: &str, width: Option<usize>) -> String {
    let Some(width) = width else { return text.to_owned() };
    text.split('\n').map(|line| wrap_line(line, width)).collect::<Vec<_>>().join("\n")
}

fn wrap_line(line: &str, width: usize) -> String {
    let Some(label) = LABELS.iter().find(|label| line.starts_with(**label) && display_width(line) > width)
    else {
        return line.to_owned();
    };
    let text = &line[label.len()..];
    let mut starts = std::iter::once(0).chain(text.match_indices(": ").map(|(at, _)| at + 2));
    let is_outside_backticks = |at: usize| text[..at].matches('`').count().is_multiple_of(2);
    let start = starts.find(|at| is_command(&text[*at..]) && is_outside_backticks(*at)).unwrap_or(text.len());
    let (prose, command) = text.split_at(start);
    let mut lines = wrap(prose.trim_end(), Some(width.saturating_sub(label.len()).max(20)));
    lines.push(command.to_owned());
    lines.retain(|line| !line.is_empty());
    format!("{label}{}", lines.join(&format!("\n{:1$}", "", label.len())))
}

fn is_command(text: &str) -> bool {
    match text.split(' ').take(2).collect::<Vec<_>>()[..] {
        ["quorate", verb] => super::help::JOBS.iter().any(|(_, verbs)| verbs.contains(&verb)),
        [program, _] => PROGRAMS.contains(&program),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prose_is_wrapped_and_a_command_is_not() {
        for (text, expected) in [
            ("hint: one two three four five six", "hint: one two three four\n      five six"),
            ("hint: or: mv one two three four five", "hint: or:\n      mv one two three four five"),
            ("hint: see `quorate check one two three`", "hint: see\n      `quorate check one two three`"),
            ("error: a: quorate does not go on there", "error: a: quorate does not\n       go on there"),
            ("[1/9] one two three four five six", "[1/9] one two three four five six"),
        ] {
            assert_eq!(wrap_message(text, Some(28)), expected);
            assert_eq!(wrap_message(text, None), text);
        }
    }
}
