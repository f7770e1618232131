//! Format versions of what quorate stores. The version is read before the rest of a document, so that a file of a newer
//! quorate is not taken for a damaged or a missing one. `docs/development/formats.md` lists the files.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::io;

/// One kind of stored document. Each is declared beside its type.
#[derive(Debug, Clone, Copy)]
pub struct StoredFormat {
    /// Subject of a sentence, such as "the journal".
    subject: &'static str,
    field: VersionField,
}

/// Where a document has its version, and what this program writes there.
#[derive(Debug, Clone, Copy)]
enum VersionField {
    /// `"schema": "quorate.NAME/vN"`, a field of the document's type.
    Schema(&'static str),
    /// `"format": N`.
    Format(u32),
}

/// What is read of a document before its version is known. Any other field may have any shape.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct VersionHeader {
    schema: Value,
    format: Value,
    /// Version of the program that wrote it.
    quorate: Value,
}

/// A document that only a newer quorate can read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{subject} was written by a newer quorate ({detail}): upgrade quorate to read it")]
pub struct NewerFormat {
    subject: &'static str,
    detail: String,
}

/// Why a document cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ParseError {
    #[error(transparent)]
    Newer(#[from] NewerFormat),
    #[error(transparent)]
    Invalid(#[from] serde_json::Error),
}

/// A document with `format` before its own fields.
#[derive(Debug, Serialize)]
pub struct Versioned<'a, T> {
    format: u32,
    #[serde(flatten)]
    document: &'a T,
}

impl StoredFormat {
    /// A format whose documents have a `schema`, such as `quorate.plan/v1`.
    pub const fn with_schema(subject: &'static str, schema: &'static str) -> StoredFormat {
        StoredFormat { subject, field: VersionField::Schema(schema) }
    }

    /// A format whose documents have a number in `format`.
    pub const fn with_number(subject: &'static str, version: u32) -> StoredFormat {
        StoredFormat { subject, field: VersionField::Format(version) }
    }

    /// The version that this program writes, and the highest that it reads.
    pub fn version(self) -> u32 {
        match self.field {
            VersionField::Schema(schema) => split_schema(schema).map_or(1, |(_, version)| version),
            VersionField::Format(version) => version,
        }
    }

    /// Whether `schema` names this format, in the current version or an earlier one.
    pub fn knows_schema(self, schema: &str) -> bool {
        let header = VersionHeader { schema: schema.into(), ..VersionHeader::default() };
        self.find_version(&header).is_some_and(|found| (1..=u64::from(self.version())).contains(&found))
    }

    /// Fails if the header names a later version. A document without a version is version 1.
    pub fn check_header(self, header: &VersionHeader) -> Result<(), NewerFormat> {
        let known = self.version();
        let Some(found) = self.find_version(header).filter(|found| *found > u64::from(known)) else {
            return Ok(());
        };
        let writer = header.quorate.as_str().filter(|text| text.len() <= MAX_WRITER_BYTES);
        let writer = writer.map_or_else(String::new, |version| format!("quorate {version}, "));
        let detail = format!("{writer}format version {found}; this one reads up to version {known}");
        Err(NewerFormat { subject: self.subject, detail })
    }

    /// Checks the version of JSON text: one document, or a list of them. Text that is not JSON has no version.
    pub fn check_version(self, json: &[u8]) -> Result<(), NewerFormat> {
        let headers = if json.trim_ascii_start().starts_with(b"[") {
            serde_json::from_slice(json).unwrap_or_default()
        } else {
            vec![read_header(json)]
        };
        headers.iter().try_for_each(|header| self.check_header(header))
    }

    /// Reads the version of one JSON document, then the rest.
    pub fn parse<T: DeserializeOwned>(self, json: &[u8]) -> Result<T, ParseError> {
        let header = read_header(json);
        self.check_header(&header)?;
        let error = match serde_json::from_slice(json) {
            Ok(document) => return Ok(document),
            Err(error) => error,
        };
        let read_fields = || serde_json::from_slice::<serde_json::Map<String, Value>>(json);
        let fields = match self.field {
            VersionField::Schema(schema) if header.schema.is_null() => {
                let mut fields = read_fields()?;
                fields.insert("schema".into(), schema.into());
                fields
            }
            // The type has no such field, and may have rejected it.
            VersionField::Format(_) if header.format.is_u64() => {
                let mut fields = read_fields()?;
                fields.remove("format");
                fields
            }
            _ => return Err(error.into()),
        };
        Ok(serde_json::from_value(Value::Object(fields))?)
    }

    /// Adds `format` for writing.
    pub fn add_version<T>(self, document: &T) -> Versioned<'_, T> {
        Versioned { format: self.version(), document }
    }

    /// For a document that has a known version, but contains a name that this program does not know.
    pub fn unknown_name(self, name: &str) -> NewerFormat {
        NewerFormat { subject: self.subject, detail: format!("this one does not know `{name}`") }
    }

    fn find_version(self, header: &VersionHeader) -> Option<u64> {
        let VersionField::Schema(own) = self.field else { return header.format.as_u64() };
        let (name, version) = split_schema(header.schema.as_str()?)?;
        (split_schema(own)?.0 == name).then_some(version.into())
    }
}

/// A longer text is not a version, and is left out of the message.
const MAX_WRITER_BYTES: usize = 64;

fn read_header(json: &[u8]) -> VersionHeader {
    // As `add_version` writes it. No reader finds version 1 too new, so the rest need not be searched.
    if json.starts_with(b"{\"format\":1,") && memchr::memmem::find(json, b"\"schema\"").is_none() {
        return VersionHeader { format: 1.into(), ..VersionHeader::default() };
    }
    serde_json::from_slice(json).unwrap_or_default()
}

/// `quorate.plan/v1` → `quorate.plan`, 1.
fn split_schema(schema: &str) -> Option<(&str, u32)> {
    let (name, version) = schema.rsplit_once("/v")?;
    Some((name, version.parse().ok()?))
}

impl NewerFormat {
    /// The cause of an error that was made from a [`ParseError`].
    pub fn find_in(error: &io::Error) -> Option<&NewerFormat> {
        error.get_ref()?.downcast_ref()
    }
}

impl From<ParseError> for io::Error {
    fn from(error: ParseError) -> io::Error {
        match error {
            ParseError::Newer(newer) => io::Error::new(io::ErrorKind::Unsupported, newer),
            ParseError::Invalid(error) => io::Error::new(io::ErrorKind::InvalidData, error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NUMBERED: StoredFormat = StoredFormat::with_number("the note", 1);
    const NAMED: StoredFormat = StoredFormat::with_schema("the note", "quorate.note/v1");

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Note {
        text: String,
    }

    #[derive(Debug, Deserialize)]
    struct NamedNote {
        schema: String,
    }

    #[test]
    fn a_document_without_a_version_is_version_1() {
        let note = Note { text: "a".into() };
        let written = serde_json::to_string(&NUMBERED.add_version(&note)).expect("JSON");
        assert_eq!(written, r#"{"format":1,"text":"a"}"#);
        for json in [written.as_str(), r#"{"text":"a"}"#] {
            assert_eq!(NUMBERED.parse::<Note>(json.as_bytes()).expect("read"), note);
        }
        assert_eq!(NAMED.parse::<NamedNote>(b"{}").expect("read").schema, "quorate.note/v1");
    }

    #[test]
    fn the_version_is_read_before_the_rest() {
        let error =
            NUMBERED.parse::<Note>(br#"{"text":[7],"quorate":"0.9.0","format":2}"#).expect_err("newer");
        assert_eq!(
            error.to_string(),
            "the note was written by a newer quorate (quorate 0.9.0, format version 2; this one reads up to \
             version 1): upgrade quorate to read it"
        );
        assert!(NewerFormat::find_in(&error.into()).is_some());
        assert!(NAMED.check_version(br#"{"schema":"quorate.note/v10"}"#).is_err());
        assert!(NUMBERED.check_version(br#" [{"format":1},{"format":2}]"#).is_err());
    }

    #[test]
    fn only_its_own_schema_is_known_up_to_the_current_version() {
        let format = StoredFormat::with_schema("the note", "quorate.note/v2");
        let schemas =
            ["quorate.note/v0", "quorate.note/v1", "quorate.note/v2", "quorate.note/v3", "other/v1", ""];
        assert_eq!(
            schemas.map(|schema| format.knows_schema(schema)),
            [false, true, true, false, false, false]
        );
    }

    #[test]
    fn damaged_and_foreign_documents_are_not_newer() {
        for json in ["", "[]", "7", r#"{"format":2"#, r#"{"format":"yaml"}"#, r#"{"schema":"other/v2"}"#] {
            for format in [NUMBERED, NAMED] {
                assert_eq!(format.check_version(json.as_bytes()), Ok(()), "{json}");
                assert!(
                    matches!(format.parse::<Note>(json.as_bytes()), Err(ParseError::Invalid(_))),
                    "{json}"
                );
            }
        }
    }
}
