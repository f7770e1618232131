//! The ACL tokens of a state, and what each is granted. Their secrets are compared, and not kept.

use super::kinds::{ACL_POLICY, ACL_ROLE, ACL_TOKEN, LEGACY_ACL};
use crate::format::raft::msgpack::{MsgpackError, MsgpackReader, Token};
use crate::format::sha256::Sha256;
use std::collections::{BTreeMap, BTreeSet};
use std::io::BufRead;

const MAX_TEXT_BYTES: usize = 256;
const ANONYMOUS: &str = "anonymous";
/// The prefix of the ids of Consul's own policies, whose rules change with its version.
const BUILTIN_PREFIX: &str = "00000000-0000-0000-0000-";

#[derive(Debug, Default)]
pub struct StoredTokens {
    /// Accessor ids, without that of the anonymous token.
    pub accessors: BTreeSet<String>,
    /// Whether one has the secret that was looked for.
    pub has_secret: bool,
    /// By accessor id, or `anonymous`. Without the token that was looked for, and without those of an auth method, which
    /// come and go with their workloads.
    pub grants: BTreeMap<String, BTreeSet<Grant>>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Grant {
    /// The SHA-256 of the rules of a policy.
    Rules([u8; 32]),
    /// A policy of Consul's own, or the name of a service, a node or a template.
    Builtin(String),
}

/// A token, a role or a policy.
#[derive(Default)]
struct AclRecord {
    id: String,
    accessor: String,
    secret: String,
    auth_method: String,
    /// Ids of policies and roles.
    links: Vec<String>,
    grants: BTreeSet<Grant>,
}

impl AclRecord {
    fn read(reader: &mut MsgpackReader<'_>) -> Result<AclRecord, MsgpackError> {
        let mut record = AclRecord::default();
        reader.read_map(&mut |reader, name| {
            match name {
                b"ID" => record.id = reader.read_text(MAX_TEXT_BYTES)?,
                b"AccessorID" => record.accessor = reader.read_text(MAX_TEXT_BYTES)?,
                b"SecretID" => record.secret = reader.read_text(MAX_TEXT_BYTES)?,
                b"AuthMethod" => record.auth_method = reader.read_text(MAX_TEXT_BYTES)?,
                b"Rules" => record.grants.extend(read_rules(reader)?),
                b"Policies" | b"Roles" | b"ServiceIdentities" | b"NodeIdentities" | b"TemplatedPolicies" => {
                    reader.read_array(&mut |reader| record.read_link(reader))?;
                }
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(record)
    }

    fn read_link(&mut self, reader: &mut MsgpackReader<'_>) -> Result<(), MsgpackError> {
        let read = reader.read_map(&mut |reader, name| {
            match name {
                b"ID" => self.links.push(reader.read_text(MAX_TEXT_BYTES)?),
                b"ServiceName" | b"NodeName" | b"TemplateName" => {
                    let value = reader.read_text(MAX_TEXT_BYTES)?;
                    self.grants.insert(Grant::Builtin(format!("{}={value}", name.escape_ascii())));
                }
                _ => return Ok(false),
            }
            Ok(true)
        });
        read.map(drop)
    }
}

fn read_rules(reader: &mut MsgpackReader<'_>) -> Result<Option<Grant>, MsgpackError> {
    match reader.read_token()? {
        Token::Bytes(length @ 1..) => {
            let mut hasher = Sha256::new();
            reader.read_pieces(length, &mut |piece| hasher.update(piece))?;
            Ok(Some(Grant::Rules(hasher.finalize())))
        }
        other => reader.skip_token(other).map(|()| None),
    }
}

pub(super) fn read_tokens(
    input: &mut dyn BufRead,
    wanted: Option<&str>,
) -> Result<StoredTokens, MsgpackError> {
    let mut reader = MsgpackReader::new(input);
    let (mut tokens, mut linked) = (Vec::new(), BTreeMap::new());
    // Skip the header.
    reader.skip_value()?;
    while let Some(kind) = reader.read_byte()? {
        if ![ACL_TOKEN, LEGACY_ACL, ACL_POLICY, ACL_ROLE].contains(&kind) {
            reader.skip_value()?;
            continue;
        }
        let mut record = AclRecord::read(&mut reader)?;
        if record.id.starts_with(BUILTIN_PREFIX) {
            record.grants = [Grant::Builtin(record.id.clone())].into();
        }
        match kind {
            ACL_TOKEN => tokens.push(record),
            LEGACY_ACL => tokens.push(AclRecord { secret: record.id, ..AclRecord::default() }),
            _ => drop(linked.insert(record.id.clone(), record)),
        }
    }
    let follow = |record: &AclRecord| record.links.iter().filter_map(|id| linked.get(id)).collect::<Vec<_>>();
    let mut stored = StoredTokens::default();
    for token in &tokens {
        let is_wanted = wanted == Some(token.secret.as_str());
        stored.has_secret |= is_wanted;
        let name = if token.secret == ANONYMOUS { ANONYMOUS } else { &token.accessor };
        if name != ANONYMOUS {
            stored.accessors.insert(name.to_owned());
        }
        if !is_wanted && token.auth_method.is_empty() {
            // A token refers to roles and policies, and a role to policies.
            let direct = follow(token);
            let records = direct.iter().flat_map(|role| follow(role)).chain(direct.clone()).chain([token]);
            stored.grants.insert(name.to_owned(), records.flat_map(|record| record.grants.clone()).collect());
        }
    }
    Ok(stored)
}
