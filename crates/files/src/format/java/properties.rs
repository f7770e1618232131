//! Properties files, as `java.util.Properties.load(InputStream)` reads them. The crate `java-properties` differs from it in
//! surrogate pairs, in white space, and in a backslash at the end of the file.

const BLANKS: [char; 3] = [' ', '\t', '\x0c'];

/// Java reads each byte as one character (ISO 8859-1), whatever the editor meant.
pub fn decode_properties(bytes: &[u8]) -> String {
    bytes.iter().copied().map(char::from).collect()
}

/// A line with the lines that continue it.
#[derive(Debug, PartialEq, Eq)]
pub struct PropertyLine<'a> {
    /// As it is written, without its last line end.
    pub text: &'a str,
    /// Key and value; `None` for a comment or an empty line.
    pub property: Option<(String, String)>,
}

impl PropertyLine<'_> {
    /// Text that means the same in a file that is written as UTF-8, whatever follows it.
    pub fn to_portable_text(&self) -> String {
        let is_open = self.text.ends_with(['\\', '\r', '\n']);
        match &self.property {
            Some((key, value)) if is_open || !self.text.is_ascii() => {
                format!("{}={}", escape(key), escape(value))
            }
            None if is_open && !self.text.trim_start_matches(BLANKS).starts_with(['#', '!']) => String::new(),
            _ => {
                let bytes: Vec<u8> = self.text.chars().map(|c| u8::try_from(c).unwrap_or(b'?')).collect();
                String::from_utf8(bytes).unwrap_or_else(|_| self.text.to_owned())
            }
        }
    }
}

/// Keys and values in the order of the file.
pub fn parse_properties(text: &str) -> impl Iterator<Item = (String, String)> {
    split_lines(text).filter_map(|line| line.property)
}

pub fn split_lines(mut rest: &str) -> impl Iterator<Item = PropertyLine<'_>> {
    std::iter::from_fn(move || {
        let start = Some(rest).filter(|rest| !rest.is_empty())?;
        let mut joined = String::new();
        loop {
            let (line, end) = rest.split_at(rest.find(['\r', '\n']).unwrap_or(rest.len()));
            let text = &start[..start.len() - end.len()];
            rest = end.strip_prefix("\r\n").or(end.get(1..)).unwrap_or_default();
            let line = line.trim_start_matches(BLANKS);
            if joined.is_empty() && (line.is_empty() || line.starts_with(['#', '!'])) {
                return Some(PropertyLine { text, property: None });
            }
            let goes_on = (line.len() - line.trim_end_matches('\\').len()) % 2 == 1;
            joined.push_str(&line[..line.len() - usize::from(goes_on)]);
            // Java takes the LF of a CRLF for the start of the next line.
            if !goes_on || end.len() <= 1 {
                return Some(PropertyLine { text, property: Some(split_property(&joined)) });
            }
        }
    })
}

fn split_property(line: &str) -> (String, String) {
    let mut is_escaped = false;
    let ends_key = |c: char| {
        let ends = !is_escaped && (c == '=' || c == ':' || BLANKS.contains(&c));
        is_escaped = !is_escaped && c == '\\';
        ends
    };
    let (key, value) = line.split_at(line.find(ends_key).unwrap_or(line.len()));
    let value = value.trim_start_matches(BLANKS);
    (unescape(key), unescape(value.strip_prefix(['=', ':']).unwrap_or(value).trim_start_matches(BLANKS)))
}

/// Java refuses the whole file for a `\u` without four digits. Here it stays as it is written.
fn unescape(text: &str) -> String {
    let mut units: Vec<u16> = Vec::with_capacity(text.len());
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        let c = match c {
            '\\' => match chars.next() {
                Some('u') => {
                    let digits = chars.as_str().get(..4).filter(|hex| !hex.starts_with('+'));
                    match digits.and_then(|hex| u16::from_str_radix(hex, 16).ok()) {
                        Some(unit) => {
                            units.push(unit);
                            chars.nth(3);
                        }
                        None => units.extend("\\u".encode_utf16()),
                    }
                    continue;
                }
                Some('t') => '\t',
                Some('r') => '\r',
                Some('n') => '\n',
                Some('f') => '\x0c',
                other => other.unwrap_or('\\'),
            },
            other => other,
        };
        units.extend(c.encode_utf16(&mut [0; 2]).iter());
    }
    String::from_utf16_lossy(&units)
}

fn escape(text: &str) -> String {
    let escape_unit = |unit: u16| match u8::try_from(unit).map(char::from) {
        Ok(c @ ('\\' | '=' | ':' | '#' | '!' | ' ')) => format!("\\{c}"),
        Ok(c) if c.is_ascii_graphic() => c.to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    text.encode_utf16().map(escape_unit).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn portable_text_keeps_its_meaning(text in "[ab=: \t\\\\#\r\né]{0,40}") {
            let copy: String = split_lines(&text).map(|line| line.to_portable_text() + "\n").collect();
            let read: Vec<_> = parse_properties(&decode_properties(format!("{copy}z=1").as_bytes())).collect();
            let expected: Vec<_> = parse_properties(&text).chain([("z".into(), "1".into())]).collect();
            prop_assert_eq!(read, expected);
        }
    }
}
