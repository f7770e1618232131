//! Which programs a shell script runs, as far as its text shows. Syntax that is not understood appears as one more program, so a
//! caller that knows all the programs has missed none.

/// Substitutions and shells inside each other.
const MAX_DEPTH: usize = 8;

/// A command follows these words.
const PREFIXES: [&str; 16] = [
    "if", "then", "elif", "else", "fi", "while", "until", "do", "done", "!", "{", "}", "exec", "env", "time",
    "timeout",
];

const SHELLS: [&str; 4] = ["sh", "bash", "dash", "ash"];

/// Lists the programs of a command with these arguments. A script that is given to a shell counts as a program.
pub fn list_programs(argv: &[String]) -> Vec<String> {
    let mut programs = Vec::new();
    add_command(argv, 0, &mut programs);
    programs
}

pub fn list_script_programs(script: &str) -> Vec<String> {
    let mut programs = Vec::new();
    add_script(&mut script.chars(), None, 0, &mut programs);
    programs
}

fn add_command(words: &[String], depth: usize, programs: &mut Vec<String>) {
    let name = |word: &String| word.rsplit('/').next().unwrap_or_default().to_owned();
    let is_prefix = |word: &&String| {
        let is_assignment = word.split_once('=').is_some_and(|(key, _)| !key.contains(['/', '$', ' ']));
        is_assignment
            || PREFIXES.contains(&name(word).as_str())
            || word.trim_end_matches('s').parse::<f64>().is_ok()
    };
    let mut words = words.iter().skip_while(is_prefix).peekable();
    let Some(program) = words.next().filter(|word| *word != "for") else { return };
    if !SHELLS.contains(&name(program).as_str()) {
        return programs.push(program.clone());
    }
    let mut is_inline = false;
    while let Some(option) = words.next_if(|word| word.starts_with('-')) {
        is_inline |= !option.starts_with("--") && option.contains('c');
    }
    match words.next() {
        Some(script) if is_inline => add_script(&mut script.chars(), None, depth + 1, programs),
        file => programs.push(file.unwrap_or(program).clone()),
    }
}

/// Reads up to the character `end`.
fn add_script(text: &mut std::str::Chars<'_>, end: Option<char>, depth: usize, programs: &mut Vec<String>) {
    if depth > MAX_DEPTH {
        return programs.push("$".into());
    }
    let mut words = Vec::new();
    let mut word = String::new();
    let mut quote = None;
    loop {
        let next = text.next().filter(|next| quote.is_some() || Some(*next) != end);
        match (next.unwrap_or('\n'), quote) {
            (_, Some(open)) if next.is_none() => return programs.push(String::from(open)),
            (close, Some(open)) if close == open => quote = None,
            (other, Some('\'')) => word.push(other),
            ('\\', _) => word.extend(text.next().filter(|escaped| *escaped != '\n')),
            ('`', _) => {
                word.push('$');
                add_script(text, Some('`'), depth + 1, programs);
            }
            ('(', _) if quote.is_none() || word.ends_with('$') => {
                add_script(text, Some(')'), depth + 1, programs)
            }
            (other, Some(_)) => word.push(other),
            (open @ ('\'' | '"'), None) => quote = Some(open),
            ('#', None) if word.is_empty() => *text = text.as_str().trim_start_matches(|c| c != '\n').chars(),
            ('&', None) if word.ends_with(['>', '<']) || text.as_str().starts_with('>') => word.push('&'),
            (gap @ (' ' | '\t' | '\r' | '\n' | ';' | '|' | '&' | ')'), None) => {
                words.extend(Some(std::mem::take(&mut word)).filter(|word| !word.is_empty()));
                if !matches!(gap, ' ' | '\t' | '\r') {
                    add_command(&std::mem::take(&mut words), depth, programs);
                }
            }
            (other, None) => word.push(other),
        }
        if next.is_none() {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_program_is_missed() {
        for (script, programs) in [
            ("#!/bin/bash\n\n# it's empty\n", ""),
            ("sleep 5; /bin/own --now", "sleep /bin/own"),
            ("A=1 timeout 3s nc x 2>&1 | grep 'a|b' # leave", "nc grep"),
            ("echo \"id: $(own \"a b\") `other`\"", "own other echo"),
            ("if [ -e x ]; then \\\n exec own; fi", "[ own"),
            ("for a in $(own); do (sleep 1); done", "own sleep"),
            ("bash -ec 'sh /own.sh'; cat x | sh", "/own.sh cat sh"),
            (". /lib.sh; $PROGRAM", ". $PROGRAM"),
            ("echo 'open\nown", "'"),
        ] {
            assert_eq!(list_script_programs(script).join(" "), programs, "{script}");
        }
        assert!(!list_script_programs(&"$(".repeat(100_000)).is_empty());
    }
}
