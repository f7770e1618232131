//! Takes `metadata.ownerReferences` out of a stored object of Kubernetes, and puts them back. All other fields keep their bytes, also
//! those that quorate does not know.

use super::kubernetes_objects::Reference;
use prost::Message;
use prost::encoding::{WireType, decode_key, decode_varint, encode_key, encode_varint};
use serde_json::value::RawValue;
use std::collections::BTreeMap;

const MAGIC: &[u8] = b"k8s\0";
/// The tags of `raw` in the envelope, and of `metadata` in the object.
const PATH: [u32; 2] = [2, 1];
const OWNERS_TAG: u32 = 13;
const OWNERS_KEY: &str = "ownerReferences";

/// The object with these references in place of its own, and its own. References are in the encoding of their object; empty for
/// none. `None` if the object cannot be read.
pub fn replace_owners(object: &[u8], owners: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    match object.strip_prefix(MAGIC) {
        Some(envelope) => {
            let (envelope, before) = replace_in_message(envelope, &PATH, owners)?;
            Some(([MAGIC, &envelope].concat(), before))
        }
        None => replace_in_json(object, owners),
    }
}

/// The object without its references to these UIDs. `None` if it cannot be read, or has no owner.
pub fn remove_owners(object: &[u8], uids: &[&str]) -> Option<Vec<u8>> {
    let (bare, owners) = replace_owners(object, &[])?;
    let stays = |owner: Option<Reference>| owner.is_none_or(|owner| !uids.contains(&owner.uid.as_str()));
    let kept: Vec<u8> = if object.starts_with(MAGIC) {
        let fields = split_fields(&owners)?.into_iter();
        fields
            .filter(|field| stays(Reference::decode(field.content).ok()))
            .flat_map(|field| field.whole)
            .copied()
            .collect()
    } else {
        let mut all: Vec<&RawValue> = serde_json::from_slice(&owners).ok()?;
        all.retain(|owner| stays(serde_json::from_str(owner.get()).ok()));
        serde_json::to_vec(&all).ok()?
    };
    Some(replace_owners(&bare, &kept)?.0)
}

fn replace_in_message(message: &[u8], path: &[u32], owners: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    let fields = split_fields(message)?;
    let Some((next, below)) = path.split_first() else {
        let join = |is_wanted: fn(u32) -> bool| -> Vec<u8> {
            fields
                .iter()
                .filter(|field| is_wanted(field.tag))
                .flat_map(|field| field.whole)
                .copied()
                .collect()
        };
        let changed = [&join(|tag| tag < OWNERS_TAG), owners, &join(|tag| tag > OWNERS_TAG)].concat();
        return Some((changed, join(|tag| tag == OWNERS_TAG)));
    };
    let (mut changed, mut before) = (Vec::new(), None);
    for field in fields {
        if field.tag != *next {
            changed.extend(field.whole);
            continue;
        }
        let (inner, found) = replace_in_message(field.content, below, owners)?;
        encode_key(field.tag, WireType::LengthDelimited, &mut changed);
        encode_varint(inner.len() as u64, &mut changed);
        changed.extend(inner);
        before = Some(found);
    }
    Some((changed, before?))
}

struct Field<'a> {
    tag: u32,
    /// The field's bytes, including its tag and length.
    whole: &'a [u8],
    content: &'a [u8],
}

fn split_fields(mut rest: &[u8]) -> Option<Vec<Field<'_>>> {
    let mut fields = Vec::new();
    while !rest.is_empty() {
        let start = rest;
        let (tag, kind) = decode_key(&mut rest).ok()?;
        let length = match kind {
            WireType::Varint => decode_varint(&mut rest).ok().map(|_| 0)?,
            WireType::LengthDelimited => usize::try_from(decode_varint(&mut rest).ok()?).ok()?,
            WireType::SixtyFourBit => 8,
            WireType::ThirtyTwoBit => 4,
            WireType::StartGroup | WireType::EndGroup => return None,
        };
        let content;
        (content, rest) = rest.split_at_checked(length)?;
        fields.push(Field { tag, whole: &start[..start.len() - rest.len()], content });
    }
    Some(fields)
}

/// Numbers are not parsed, so none loses digits.
fn replace_in_json(object: &[u8], owners: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    type Members = BTreeMap<String, Box<RawValue>>;
    let mut object: Members = serde_json::from_slice(object).ok()?;
    let mut metadata: Members = serde_json::from_str(object.get("metadata")?.get()).ok()?;
    let before = match owners {
        [] => metadata.remove(OWNERS_KEY),
        _ => metadata.insert(OWNERS_KEY.to_owned(), serde_json::from_slice(owners).ok()?),
    };
    object.insert("metadata".to_owned(), serde_json::value::to_raw_value(&metadata).ok()?);
    Some((
        serde_json::to_vec(&object).ok()?,
        before.map(|raw| raw.get().as_bytes().to_vec()).unwrap_or_default(),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::kubernetes_objects::{AnyObject, decode_object, read_api_version};

    fn field(tag: u8, content: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::new();
        prost::encoding::bytes::encode(tag.into(), &content.to_vec(), &mut bytes);
        bytes
    }

    #[test]
    fn owners_are_taken_out_and_put_back() {
        let owners = [field(13, &field(4, b"one")), field(13, &field(4, &[b'x'; 200]))].concat();
        let metadata = [field(5, b"own"), vec![7 << 3, 0x81, 0x01], owners, field(14, b"finalizer")].concat();
        let raw = [field(1, &metadata), field(2, b"spec")].concat();
        let protobuf = [MAGIC, &field(1, &field(1, b"apps/v1")), &field(2, &raw), &field(3, b"")].concat();
        let json = br#"{"metadata":{"ownerReferences":[{"uid":"one"},{"uid":"two"}],"uid":"own"},"spec":{"n":1.50000000000000000001}}"#;
        for object in [&protobuf[..], json] {
            let (bare, owners) = replace_owners(object, &[]).expect("an object");
            let metadata = decode_object::<AnyObject>(&bare).expect("an object").metadata;
            assert_eq!((metadata.uid.as_str(), metadata.owner_references.len()), ("own", 0));
            assert_eq!(replace_owners(&bare, &owners), Some((object.to_vec(), Vec::new())));
            let reduced = remove_owners(object, &["one"]).expect("an object");
            let left = decode_object::<AnyObject>(&reduced).expect("an object").metadata.owner_references;
            assert!(matches!(&left[..], [other] if other.uid != "one"), "{left:?}");
            assert_eq!(replace_owners(&reduced, &[]).map(|(rest, _)| rest).as_ref(), Some(&bare));
            assert_eq!(replace_owners(&object[..object.len() - 3], &[]), None);
        }
        assert_eq!(read_api_version(&protobuf).as_deref(), Some("apps/v1"));
        assert_eq!(replace_owners(b"k8s:enc:aescbc:v1:key:data", &[]), None);
    }
}
