//! The fields of a line in JSON. They borrow from the line, because a log can have millions of them.

use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::Value;
use std::borrow::Cow;
use std::fmt::{self, Write as _};

/// A longer line is not parsed as JSON. etcd's longest, with all its settings or a stack trace, have a few KiB.
pub(super) const JSON_BYTES: usize = 256 << 10;

pub(super) enum Field<'a> {
    Text(Cow<'a, str>),
    Other(Value),
}

pub(super) struct Fields<'a>(Vec<(Cow<'a, str>, Field<'a>)>);

impl<'a> Fields<'a> {
    pub(super) fn parse(bytes: &'a [u8]) -> Option<Fields<'a>> {
        let is_object = bytes.starts_with(b"{") && bytes.ends_with(b"}") && bytes.len() <= JSON_BYTES;
        is_object.then(|| serde_json::from_str(str::from_utf8(bytes).ok()?).ok()).flatten()
    }

    /// Removes the first of these keys that it has.
    pub(super) fn take(&mut self, keys: &[&str]) -> Option<Field<'a>> {
        let at = keys.iter().find_map(|key| self.0.iter().position(|(name, _)| name == key))?;
        Some(self.0.swap_remove(at).1)
    }

    pub(super) fn take_text(&mut self, keys: &[&str]) -> Option<Cow<'a, str>> {
        match self.take(keys)? {
            Field::Text(text) => Some(text),
            Field::Other(_) => None,
        }
    }

    /// Appends `: key=value key=value`, in alphabetical order and without the keys of `unseen`.
    pub(super) fn flatten_into(mut self, text: &mut String, unseen: &[&str]) {
        self.0.retain(|(key, _)| !unseen.contains(&key.as_ref()));
        self.0.sort_by(|(a, _), (b, _)| a.cmp(b));
        if !self.0.is_empty() {
            text.push(':');
        }
        for (key, value) in self.0 {
            text.push(' ');
            text.push_str(&key);
            text.push('=');
            match value {
                Field::Text(value) => text.push_str(&value),
                Field::Other(value) => _ = write!(text, "{value}"),
            }
        }
    }
}

impl<'de> Deserialize<'de> for Fields<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(FieldsVisitor)
    }
}

struct FieldsVisitor;

impl<'de> Visitor<'de> for FieldsVisitor {
    type Value = Fields<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Fields<'de>, A::Error> {
        let mut fields = Vec::with_capacity(12);
        while let Some((Field::Text(key), value)) = map.next_entry()? {
            fields.push((key, value));
        }
        Ok(Fields(fields))
    }
}

impl<'de> Deserialize<'de> for Field<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(FieldVisitor)
    }
}

struct FieldVisitor;

impl<'de> Visitor<'de> for FieldVisitor {
    type Value = Field<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_borrowed_str<E: Error>(self, text: &'de str) -> Result<Field<'de>, E> {
        Ok(Field::Text(Cow::Borrowed(text)))
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Field<'de>, E> {
        Ok(Field::Text(Cow::Owned(text.to_owned())))
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Field<'de>, E> {
        Ok(Field::Other(value.into()))
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<Field<'de>, E> {
        Ok(Field::Other(value.into()))
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<Field<'de>, E> {
        Ok(Field::Other(value.into()))
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<Field<'de>, E> {
        Ok(Field::Other(value.into()))
    }

    fn visit_unit<E: Error>(self) -> Result<Field<'de>, E> {
        Ok(Field::Other(Value::Null))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, items: A) -> Result<Field<'de>, A::Error> {
        Value::deserialize(SeqAccessDeserializer::new(items)).map(Field::Other)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Field<'de>, A::Error> {
        Value::deserialize(MapAccessDeserializer::new(map)).map(Field::Other)
    }
}
