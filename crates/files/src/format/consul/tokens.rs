//! The ACL tokens of a state. Their secrets are compared, and not kept.

use super::kinds::{ACL_TOKEN, LEGACY_ACL};
use crate::format::raft::msgpack::{MsgpackError, MsgpackReader};
use std::collections::BTreeSet;
use std::io::BufRead;

const MAX_TEXT_BYTES: usize = 256;

#[derive(Debug, Default)]
pub struct StoredTokens {
    /// Accessor ids, without that of the anonymous token.
    pub accessors: BTreeSet<String>,
    /// Whether one has the secret that was looked for.
    pub has_secret: bool,
}

pub(super) fn read_tokens(
    input: &mut dyn BufRead,
    wanted: Option<&str>,
) -> Result<StoredTokens, MsgpackError> {
    let mut reader = MsgpackReader::new(input);
    let mut tokens = StoredTokens::default();
    // The header.
    reader.skip_value()?;
    while let Some(kind) = reader.read_byte()? {
        if kind != ACL_TOKEN && kind != LEGACY_ACL {
            reader.skip_value()?;
            continue;
        }
        let (mut accessor, mut secret) = (String::new(), String::new());
        reader.read_map(&mut |reader, name| {
            match name {
                b"AccessorID" => accessor = reader.read_text(MAX_TEXT_BYTES)?,
                b"SecretID" | b"ID" => secret = reader.read_text(MAX_TEXT_BYTES)?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        tokens.has_secret |= wanted == Some(secret.as_str());
        if secret != "anonymous" {
            tokens.accessors.insert(accessor);
        }
    }
    Ok(tokens)
}
