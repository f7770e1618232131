//! The settings of Consul and Vault as one sequence of words, from JSON or from HCL.
//!
//! A text is JSON if it begins with `{`: that is the rule of the HCL library (hcl/lex.go), through which Vault reads every file.
//! Consul goes by the extension, but its JSON files begin with `{` too.

use super::hcl::{SettingsToken, Tokens, format_number};
use serde::de::{self, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::Value;
use std::fmt;

/// Whose rules apply to JSON.
#[derive(Clone, Copy)]
pub(super) enum JsonDialect {
    /// The last of two equal keys replaces the first, with all that is in it. A list of one object is that object.
    Consul,
    /// Equal keys are repeated blocks, such as two of `listener`.
    Vault,
}

pub(super) fn read_tokens(text: &str, dialect: JsonDialect) -> Vec<SettingsToken> {
    let text = text.trim_start_matches('\u{feff}');
    let json = text.trim_start().starts_with('{').then(|| read_json(text, dialect).ok());
    // The HCL library also accepts what is nearly JSON, such as a comma before `}`.
    json.flatten().unwrap_or_else(|| Tokens(text.chars().peekable()).collect())
}

fn read_json(text: &str, dialect: JsonDialect) -> serde_json::Result<Vec<SettingsToken>> {
    let mut tokens = Vec::new();
    let sink = TokenSink(&mut tokens);
    match dialect {
        JsonDialect::Consul => sink.deserialize(unwrap_blocks(serde_json::from_str(text)?))?,
        JsonDialect::Vault => sink.deserialize(&mut serde_json::Deserializer::from_str(text))?,
    }
    Ok(tokens)
}

fn unwrap_blocks(value: Value) -> Value {
    match value {
        Value::Array(mut items) if matches!(items[..], [Value::Object(_)]) => unwrap_blocks(items.remove(0)),
        Value::Object(fields) => fields.into_iter().map(|(key, value)| (key, unwrap_blocks(value))).collect(),
        other => other,
    }
}

/// Keeps the order of keys and repeated keys, which a map would lose.
struct TokenSink<'a>(&'a mut Vec<SettingsToken>);

impl<'de> DeserializeSeed<'de> for TokenSink<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        json.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for TokenSink<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<(), E> {
        self.0.push(SettingsToken::Word(text.to_owned()));
        Ok(())
    }

    fn visit_unit<E: de::Error>(self) -> Result<(), E> {
        self.visit_str("null")
    }

    fn visit_bool<E: de::Error>(self, switch: bool) -> Result<(), E> {
        self.visit_str(&switch.to_string())
    }

    fn visit_i64<E: de::Error>(self, number: i64) -> Result<(), E> {
        self.visit_str(&number.to_string())
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Result<(), E> {
        self.visit_str(&number.to_string())
    }

    fn visit_f64<E: de::Error>(self, number: f64) -> Result<(), E> {
        self.visit_str(&format_number(number))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        self.0.push(SettingsToken::Open('['));
        while items.next_element_seed(TokenSink(self.0))?.is_some() {}
        self.0.push(SettingsToken::Close(']'));
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<(), A::Error> {
        self.0.push(SettingsToken::Open('{'));
        while let Some(key) = fields.next_key()? {
            self.0.extend([SettingsToken::Word(key), SettingsToken::Is]);
            fields.next_value_seed(TokenSink(self.0))?;
        }
        self.0.push(SettingsToken::Close('}'));
        Ok(())
    }
}
