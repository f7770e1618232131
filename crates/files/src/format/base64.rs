//! Base64 as Go's `encoding/base64.StdEncoding` writes it: Consul's values, keys and checksums.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

pub fn encode_base64(bytes: &[u8]) -> String {
    STANDARD.encode(bytes)
}

/// `None` if the text is anything else.
pub fn decode_base64(text: &str) -> Option<Vec<u8>> {
    STANDARD.decode(text).ok()
}

/// A module for `#[serde(with)]`. A binary format gets the bytes as they are.
pub mod as_text {
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(bytes: &[u8], output: S) -> Result<S::Ok, S::Error> {
        if output.is_human_readable() {
            output.serialize_str(&super::encode_base64(bytes))
        } else {
            output.serialize_bytes(bytes)
        }
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Vec<u8>, D::Error> {
        if !input.is_human_readable() {
            return <&[u8]>::deserialize(input).map(<[u8]>::to_vec);
        }
        super::decode_base64(&String::deserialize(input)?).ok_or_else(|| D::Error::custom("not base64"))
    }
}

/// Go's decoder skips line breaks.
pub fn decode_folded_base64(text: &str) -> Option<Vec<u8>> {
    decode_base64(&text.split_ascii_whitespace().collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_and_bytes() {
        for (bytes, text) in [("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foobar", "Zm9vYmFy")] {
            assert_eq!(encode_base64(bytes.as_bytes()), text);
            assert_eq!(decode_base64(text).as_deref(), Some(bytes.as_bytes()), "{text}");
        }
        assert_eq!(decode_base64("//////////8="), Some(vec![0xff; 8]));
        for wrong in ["LcZcW21G!kQ=", "Zg=", "Z===", "====", "Zg==Zg==", "Zg"] {
            assert_eq!(decode_base64(wrong), None, "{wrong}");
        }
    }
}
