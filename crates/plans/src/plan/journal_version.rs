//! Tells a journal of a newer quorate from a damaged one.

use super::PLAN_FORMAT;
use super::journal::JournalLine;
use crate::format::sha256::Sha256;
use crate::stored::{NewerFormat, ParseError, StoredFormat, VersionHeader};
use crate::value::format_hex;
use serde::Deserialize;

/// Each line has its own version, because a newer quorate can continue a run. The records and files that steps write in the
/// directory of a run have the version of its plan.
pub const JOURNAL_FORMAT: StoredFormat = StoredFormat::with_number("the journal", 2);

/// What is read of a line before its version is known.
#[derive(Default, Deserialize)]
#[serde(default)]
struct LineHeader {
    prev: String,
    record: RecordHeader,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RecordHeader {
    plan: VersionHeader,
}

/// Reads one line, without its end. `next` is the line after it.
pub(super) fn parse_line(text: &[u8], next: Option<&[u8]>) -> Result<JournalLine, ParseError> {
    PLAN_FORMAT.check_header(&read_header(text).record.plan)?;
    match JOURNAL_FORMAT.parse(text) {
        Err(ParseError::Invalid(error)) => match find_unknown_name(&error, text, next) {
            Some(newer) => Err(newer.into()),
            None => Err(error.into()),
        },
        parsed => parsed,
    }
}

/// The plan of a first line, byte for byte.
pub(super) fn find_stored_plan(text: &[u8]) -> Option<&str> {
    #[derive(Deserialize)]
    struct Line<'a> {
        #[serde(borrow)]
        record: Record<'a>,
    }
    #[derive(Deserialize)]
    struct Record<'a> {
        #[serde(borrow)]
        plan: &'a serde_json::value::RawValue,
    }
    Some(serde_json::from_slice::<Line<'_>>(text).ok()?.record.plan.get())
}

fn read_header(text: &[u8]) -> LineHeader {
    serde_json::from_slice(text).unwrap_or_default()
}

/// An operation, a condition, a record or a field that was added without a new version. serde reports them only as text.
fn find_unknown_name(error: &serde_json::Error, text: &[u8], next: Option<&[u8]>) -> Option<NewerFormat> {
    let message = error.to_string();
    let mut parts = message.split('`');
    let is_added = match parts.next()? {
        "unknown variant " => true,
        // Much of a line is names of fields, so damage often hits one. The next line shows that by its hash.
        "unknown field " => {
            next.is_none_or(|next| read_header(next).prev == format_hex(&Sha256::digest(text)))
        }
        _ => false,
    };
    let name = parts.next()?;
    let is_name = name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_'));
    (is_added && is_name).then(|| JOURNAL_FORMAT.unknown_name(name))
}

#[cfg(test)]
mod tests {
    use crate::plan::journal::{Journal, JournalError, JournalRecord};
    use crate::plan::model::{self, MemoryStorage};
    use jiff::Timestamp;

    /// A plan and these records, with the first `from` replaced.
    fn open_changed(records: &[JournalRecord], from: &str, to: &str) -> Result<Journal, JournalError> {
        let storage = MemoryStorage::default();
        let now = Timestamp::UNIX_EPOCH;
        let mut journal =
            Journal::open_for_plan(&model::sample_plan(), Box::new(storage.clone()), now).expect("begins");
        records.iter().for_each(|record| journal.append(record.clone(), now).expect("written"));
        let text = String::from_utf8(storage.bytes()).expect("text");
        assert!(text.contains(from), "{from} is not in {text}");
        let changed = text.replacen(from, to, 1) + "{\"torn";
        let storage = MemoryStorage::with_bytes(changed.as_bytes());
        let opened = Journal::open(Box::new(storage.clone()));
        assert!(opened.is_ok() || storage.bytes() == changed.as_bytes(), "a refused journal is not changed");
        opened
    }

    #[test]
    fn a_later_version_or_an_unknown_name_is_newer() {
        for (from, to) in [
            (crate::plan::PLAN_SCHEMA, "quorate.plan/v99"),
            ("{\"format\":2,\"seq\":2", "{\"format\":3,\"seq\":2"),
            ("\"action\":{\"", "\"action\":{\"later-"),
            ("\"effect\":[{\"", "\"effect\":[{\"later-"),
            ("\"kind\":\"finished\"", "\"kind\":\"paused\""),
        ] {
            let error = open_changed(&[JournalRecord::Finished], from, to).err();
            assert!(matches!(error, Some(JournalError::Newer(_))), "{to}: {error:?}");
        }
        for earlier in ["{\"format\":1,\"seq\":2", "{\"seq\":2"] {
            assert!(open_changed(&[JournalRecord::Finished], "{\"format\":2,\"seq\":2", earlier).is_ok());
        }
    }

    #[test]
    fn an_unknown_field_is_damage_if_the_next_line_shows_a_change() {
        let error = open_changed(&[], "\"settle_s\"", "\"later\":1,\"settle_s\"").err();
        assert!(matches!(error, Some(JournalError::Newer(_))), "{error:?}");
        let error = open_changed(&[JournalRecord::Finished], "\"settle_s\"", "\"settle_r\"").err();
        assert!(matches!(error, Some(JournalError::Damaged { line: 1, .. })), "{error:?}");
    }
}
