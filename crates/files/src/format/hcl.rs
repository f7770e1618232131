//! The words of settings in HCL. Consul and Vault read HCL 1: libraries for HCL 2 refuse files that they accept.

use std::iter::Peekable;
use std::str::Chars;

pub(super) enum SettingsToken {
    Word(String),
    /// `=` or `:`.
    Is,
    Open(char),
    Close(char),
}

/// `18500.0` is `18500`: the servers convert a float where they need an integer.
pub(super) fn format_number(number: f64) -> String {
    number.to_string()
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

    /// Escapes are those of Go (hcl/strconv/quote.go). `\x` and three octal digits stand for a byte.
    fn read_quoted(&mut self) -> String {
        let mut bytes = Vec::new();
        while let Some(character) = self.0.next().filter(|character| *character != '"') {
            let character = match (character, self.0.next_if(|_| character == '\\')) {
                (_, Some('n')) => '\n',
                (_, Some('r')) => '\r',
                (_, Some('t')) => '\t',
                (_, Some('u')) => char::from_u32(self.read_digits(0, 4, 16)).unwrap_or_default(),
                (_, Some('U')) => char::from_u32(self.read_digits(0, 8, 16)).unwrap_or_default(),
                (_, Some('x')) => {
                    bytes.extend(u8::try_from(self.read_digits(0, 2, 16)));
                    continue;
                }
                (_, Some(first @ '0'..='7')) => {
                    bytes.extend(u8::try_from(self.read_digits(u32::from(first) - u32::from('0'), 2, 8)));
                    continue;
                }
                (_, Some(other)) | (other, None) => other,
            };
            bytes.extend(character.encode_utf8(&mut [0; 4]).as_bytes());
        }
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// Appends up to `count` digits to `start`.
    fn read_digits(&mut self, start: u32, count: usize, radix: u32) -> u32 {
        let digits = std::iter::from_fn(|| self.0.next_if(|c| c.is_digit(radix))?.to_digit(radix));
        digits.take(count).fold(start, |number, digit| number * radix + digit)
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
        let is_fraction =
            text.starts_with(|c: char| c.is_ascii_digit() || c == '-') && text.contains(['.', 'e']);
        match text.strip_prefix("0x") {
            Some(digits) => i64::from_str_radix(digits, 16).map_or(text, |number| number.to_string()),
            None if is_fraction => text.parse().map_or(text, format_number),
            None => text,
        }
    }
}
