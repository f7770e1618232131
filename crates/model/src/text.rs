//! Text as editors save it.

/// Decodes UTF-8 or, by its byte order mark, UTF-16, which Windows PowerShell writes. The mark is no part of the text.
pub fn decode_text(bytes: &[u8]) -> Option<String> {
    let decode_wide = |rest: &[u8], read: fn([u8; 2]) -> u16| {
        let (units, odd) = rest.as_chunks::<2>();
        let text = char::decode_utf16(units.iter().copied().map(read)).collect::<Result<String, _>>();
        text.ok().filter(|_| odd.is_empty())
    };
    match bytes {
        [0xff, 0xfe, rest @ ..] => decode_wide(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => decode_wide(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => str::from_utf8(rest).ok().map(str::to_owned),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_byte_order_mark_names_the_encoding() {
        for bytes in [&b"a\xc3\xa9"[..], b"\xef\xbb\xbfa\xc3\xa9", b"\xff\xfea\0\xe9\0", b"\xfe\xff\0a\0\xe9"]
        {
            assert_eq!(decode_text(bytes).as_deref(), Some("aé"), "{bytes:?}");
        }
        for bytes in [&b"a\xe9"[..], b"\xff\xfea", b"\xff\xfe\0\xd8"] {
            assert_eq!(decode_text(bytes), None, "{bytes:?}");
        }
    }
}
