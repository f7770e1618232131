//! A message without its variable parts, by which repetitions are grouped.

/// Enough to tell messages apart. What comes later is mostly a value.
const TEMPLATE_BYTES: usize = 240;

/// Between the message and its error.
pub(super) const ERROR_MARK: u8 = b'|';

/// Keeps the words before the first `key=value`, and those of the field `error`.
pub(super) fn write_template(message: &str, template: &mut Vec<u8>) {
    let bytes = message.as_bytes();
    let end = find_field(bytes).unwrap_or(bytes.len());
    mask(&bytes[..end], template);
    let Some(at) = message[end..].find(" error=") else { return };
    let error = &bytes[end + at + " error=".len()..];
    template.push(ERROR_MARK);
    match error.strip_prefix(b"\"") {
        Some(quoted) => mask(&quoted[..find_closing_quote(quoted).unwrap_or(quoted.len())], template),
        None => mask(&error[..find_field(error).unwrap_or(error.len())], template),
    }
}

/// The space before the first `key=`.
fn find_field(text: &[u8]) -> Option<usize> {
    memchr::memchr_iter(b'=', text).find_map(|equals| {
        let is_of_key = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.' | b'@');
        let before = text[..equals].iter().rposition(|byte| !is_of_key(byte))?;
        (text[before] == b' ' && before + 1 < equals).then_some(before)
    })
}

fn find_closing_quote(text: &[u8]) -> Option<usize> {
    let mut is_escaped = false;
    text.iter().position(|byte| {
        let closes = *byte == b'"' && !is_escaped;
        is_escaped = *byte == b'\\' && !is_escaped;
        closes
    })
}

const ENDS_WORD: u8 = 1;
const IS_VARIABLE: u8 = 2;

/// The class of each byte. Without a table, masking takes a quarter of the time that a log needs.
const CLASSES: [u8; 256] = {
    let mut classes = [0; 256];
    let mut byte = 0;
    while byte < classes.len() {
        classes[byte] = match byte as u8 {
            b' ' | b'\t' | b'"' | b'\\' | b'(' | b')' | b'[' | b']' | b'{' | b'}' | b',' | b';' => ENDS_WORD,
            b'0'..=b'9' | b'/' => IS_VARIABLE,
            _ => 0,
        };
        byte += 1;
    }
    classes
};

/// The length of the word at the start, and whether it is variable.
fn measure_word(text: &[u8]) -> (usize, bool) {
    let mut found = 0;
    for (at, byte) in text.iter().enumerate() {
        match CLASSES[usize::from(*byte)] {
            ENDS_WORD => return (at, found == IS_VARIABLE),
            class => found |= class,
        }
    }
    (text.len(), found == IS_VARIABLE)
}

/// Writes `#` for quoted text, and for a word with a digit or a slash: a number, an id, an address or a path.
fn mask(mut text: &[u8], template: &mut Vec<u8>) {
    let end = template.len() + TEMPLATE_BYTES;
    while let Some((first, rest)) = text.split_first()
        && template.len() < end
    {
        let (length, is_variable) = match (first, measure_word(text)) {
            (b'"', _) => find_closing_quote(rest).map_or((1, false), |end| (end + 2, true)),
            (b'\\', _) if rest.starts_with(b"\"") => {
                rest.windows(2).position(|pair| pair == b"\\\"").map_or((2, false), |end| (end + 3, true))
            }
            (_, (0, _)) => (1, false),
            (_, word) => word,
        };
        template.extend_from_slice(if is_variable { b"#" } else { &text[..length] });
        text = &text[length..];
    }
    template.truncate(end);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_go_and_the_error_stays() {
        for (message, expected) in [
            ("slow fdatasync: caller=wal/wal.go:8 took=5.1s", "slow fdatasync:"),
            (
                "lost: error=dial tcp 10.0.0.1:2380: i/o timeout remote-peer-id=ab",
                "lost:|dial tcp # # timeout",
            ),
            (
                r#"Request error: url=/v1/a error="ACL \"x\" not found" from=a"#,
                r"Request error:|ACL # not found",
            ),
            (r#"request "key:\"/a\" " took too long (1.2s)"#, "request # took too long (#)"),
            ("Connection broken for id 3, my id = 2", "Connection broken for id #, my id = #"),
        ] {
            let mut template = Vec::new();
            write_template(message, &mut template);
            assert_eq!(String::from_utf8_lossy(&template), expected);
        }
    }
}
