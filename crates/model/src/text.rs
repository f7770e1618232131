//! Text as editors save it.

use encoding_rs::{Encoding, UTF_8};

/// Decodes UTF-8 or, by its byte order mark, UTF-16, which Windows PowerShell writes. The mark is no part of the text.
pub fn decode_text(bytes: &[u8]) -> Option<String> {
    let (encoding, mark_bytes) = Encoding::for_bom(bytes).unwrap_or((UTF_8, 0));
    encoding.decode_without_bom_handling_and_without_replacement(&bytes[mark_bytes..]).map(String::from)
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
