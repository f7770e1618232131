//! The words of settings in HCL or JSON. JSON is read as HCL with quoted names. Consul and Vault read HCL 1: libraries for HCL 2
//! refuse files that they accept.

use std::iter::Peekable;
use std::str::Chars;

pub(super) enum SettingsToken {
    Word(String),
    /// `=` or `:`.
    Is,
    Open(char),
    Close(char),
}

pub(super) struct Tokens<'a>(pub(super) Peekable<Chars<'a>>);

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
