//! MessagePack, read from front to back and never held: what is not asked for is passed over. HashiCorp's go-msgpack writes
//! the old dialect, in which text and bytes are one family; whatever a newer one may write is understood too.

use crate::format::source::{Damage, Location};
use rmp::Marker;
use rmp::encode::{ByteBuf, write_map_len, write_u64};
use std::io::{self, BufRead};

/// Longer names of fields are cut; the longest that Consul has is of 31 bytes.
const MAX_NAME_BYTES: usize = 64;

#[derive(Debug)]
pub(in crate::format) enum MsgpackError {
    /// The input has failed, and knows its own offset.
    Input(io::Error),
    /// It is not MessagePack, or not the expected value. The location is an offset in the input.
    Form(Damage),
}

/// The beginning of a value. What follows it is still to be read: `Bytes(n)` bytes, two values for each entry of a map, one
/// for each of an array.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(in crate::format) enum Token {
    Nil,
    Bool(bool),
    Unsigned(u64),
    Negative(i64),
    Float(f64),
    /// Text, bytes, or an extension's.
    Bytes(u64),
    /// A map of so many entries.
    Map(u64),
    /// An array of so many values.
    Array(u64),
}

/// Receives each name in a map; returns whether it read the value.
pub(in crate::format) type FieldHandler<'f, 'i> =
    dyn FnMut(&mut MsgpackReader<'i>, &[u8]) -> Result<bool, MsgpackError> + 'f;

pub(in crate::format) struct MsgpackReader<'i> {
    input: &'i mut dyn BufRead,
    at: u64,
}

impl<'i> MsgpackReader<'i> {
    /// Reads from the input's present position, which becomes offset 0.
    pub(in crate::format) fn new(input: &'i mut dyn BufRead) -> MsgpackReader<'i> {
        MsgpackReader { input, at: 0 }
    }

    /// Bytes read so far.
    pub(in crate::format) fn offset(&self) -> u64 {
        self.at
    }

    pub(in crate::format) fn damage_here(&self, what: impl Into<String>) -> MsgpackError {
        MsgpackError::Form(Damage::new(Location::Offset(self.at), what))
    }

    /// The next byte; `None` at the end.
    pub(in crate::format) fn read_byte(&mut self) -> Result<Option<u8>, MsgpackError> {
        let first = self.fill_buffer()?.first().copied();
        if first.is_some() {
            self.consume(1);
        }
        Ok(first)
    }

    /// The beginning of the next value.
    pub(in crate::format) fn read_token(&mut self) -> Result<Token, MsgpackError> {
        let Some(first) = self.read_byte()? else {
            return Err(self.damage_here("it ends where a value should begin"));
        };
        Ok(match Marker::from_u8(first) {
            Marker::Reserved => {
                self.at -= 1;
                return Err(self.damage_here("invalid byte c1 where a value should begin"));
            }
            Marker::Null => Token::Nil,
            Marker::False => Token::Bool(false),
            Marker::True => Token::Bool(true),
            Marker::FixPos(number) => Token::Unsigned(number.into()),
            Marker::U8 => Token::Unsigned(self.read_big_endian(1)?),
            Marker::U16 => Token::Unsigned(self.read_big_endian(2)?),
            Marker::U32 => Token::Unsigned(self.read_big_endian(4)?),
            Marker::U64 => Token::Unsigned(self.read_big_endian(8)?),
            Marker::FixNeg(number) => Token::Negative(number.into()),
            Marker::I8 => signed_token(i64::from(self.read_big_endian(1)? as i8)),
            Marker::I16 => signed_token(i64::from(self.read_big_endian(2)? as i16)),
            Marker::I32 => signed_token(i64::from(self.read_big_endian(4)? as i32)),
            Marker::I64 => signed_token(self.read_big_endian(8)? as i64),
            Marker::F32 => Token::Float(f32::from_bits(self.read_big_endian(4)? as u32).into()),
            Marker::F64 => Token::Float(f64::from_bits(self.read_big_endian(8)?)),
            Marker::FixStr(length) => Token::Bytes(length.into()),
            Marker::Bin8 | Marker::Str8 => Token::Bytes(self.read_big_endian(1)?),
            Marker::Bin16 | Marker::Str16 => Token::Bytes(self.read_big_endian(2)?),
            Marker::Bin32 | Marker::Str32 => Token::Bytes(self.read_big_endian(4)?),
            // The length of an extension does not count the byte with its type.
            Marker::FixExt1 => Token::Bytes(1 + 1),
            Marker::FixExt2 => Token::Bytes(2 + 1),
            Marker::FixExt4 => Token::Bytes(4 + 1),
            Marker::FixExt8 => Token::Bytes(8 + 1),
            Marker::FixExt16 => Token::Bytes(16 + 1),
            Marker::Ext8 => Token::Bytes(self.read_big_endian(1)? + 1),
            Marker::Ext16 => Token::Bytes(self.read_big_endian(2)? + 1),
            Marker::Ext32 => Token::Bytes(self.read_big_endian(4)? + 1),
            Marker::FixArray(values) => Token::Array(values.into()),
            Marker::Array16 => Token::Array(self.read_big_endian(2)?),
            Marker::Array32 => Token::Array(self.read_big_endian(4)?),
            Marker::FixMap(entries) => Token::Map(entries.into()),
            Marker::Map16 => Token::Map(self.read_big_endian(2)?),
            Marker::Map32 => Token::Map(self.read_big_endian(4)?),
        })
    }

    /// Skips one value with its content.
    pub(in crate::format) fn skip_value(&mut self) -> Result<(), MsgpackError> {
        let token = self.read_token()?;
        self.skip_token(token)
    }

    /// Passes over what follows a token that was read already. How deep it goes does not matter: only how many values are
    /// still to come is counted.
    pub(in crate::format) fn skip_token(&mut self, token: Token) -> Result<(), MsgpackError> {
        let mut pending: u64 = 0;
        let mut next = Some(token);
        loop {
            let token = match next.take() {
                Some(token) => token,
                None if pending == 0 => return Ok(()),
                None => {
                    pending -= 1;
                    self.read_token()?
                }
            };
            let more = match token {
                Token::Bytes(length) => {
                    self.read_pieces(length, &mut |_| {})?;
                    0
                }
                Token::Map(entries) => 2 * entries,
                Token::Array(values) => values,
                _ => 0,
            };
            pending =
                pending.checked_add(more).ok_or_else(|| self.damage_here("more values than possible"))?;
        }
    }

    /// Shows the next `length` bytes, piece by piece.
    pub(in crate::format) fn read_pieces(
        &mut self,
        length: u64,
        show: &mut dyn FnMut(&[u8]),
    ) -> Result<(), MsgpackError> {
        let mut left = length;
        while left > 0 {
            let there = self.fill_buffer()?;
            let taken = there.len().min(usize::try_from(left).unwrap_or(usize::MAX));
            if taken == 0 {
                return Err(
                    self.damage_here(format!("it ends inside a value: {left} of {length} bytes are missing"))
                );
            }
            show(&there[..taken]);
            self.consume(taken);
            left -= taken as u64;
        }
        Ok(())
    }

    /// The first `most` bytes of the next value; `None` if it is neither text nor bytes.
    pub(in crate::format) fn read_bytes(&mut self, most: usize) -> Result<Option<Vec<u8>>, MsgpackError> {
        match self.read_token()? {
            Token::Bytes(length) => {
                let mut bytes = Vec::new();
                self.read_pieces(length, &mut |piece| {
                    let room = most.saturating_sub(bytes.len());
                    bytes.extend_from_slice(&piece[..piece.len().min(room)]);
                })?;
                Ok(Some(bytes))
            }
            other => self.skip_token(other).map(|()| None),
        }
    }

    /// Like `read_bytes`, but returns text; empty for any other value.
    pub(in crate::format) fn read_text(&mut self, most: usize) -> Result<String, MsgpackError> {
        let bytes = self.read_bytes(most)?.unwrap_or_default();
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Skips the next value and returns its length; 0 if it is neither text nor bytes.
    pub(in crate::format) fn read_length(&mut self) -> Result<u64, MsgpackError> {
        let token = self.read_token()?;
        self.skip_token(token)?;
        Ok(if let Token::Bytes(length) = token { length } else { 0 })
    }

    /// The next value; `None` if it is not a number.
    pub(in crate::format) fn read_number(&mut self) -> Result<Option<u64>, MsgpackError> {
        match self.read_token()? {
            Token::Unsigned(number) => Ok(Some(number)),
            other => self.skip_token(other).map(|()| None),
        }
    }

    /// The next value when it is a map: `entry` is told each name, and either reads the value and says so, or leaves it. Says
    /// how many entries there were; `None` for any other value, which is passed over.
    pub(in crate::format) fn read_map(
        &mut self,
        entry: &mut FieldHandler<'_, 'i>,
    ) -> Result<Option<u64>, MsgpackError> {
        let entries = match self.read_token()? {
            Token::Map(entries) => entries,
            other => return self.skip_token(other).map(|()| None),
        };
        for _ in 0..entries {
            let name = self.read_bytes(MAX_NAME_BYTES)?.unwrap_or_default();
            if !entry(self, &name)? {
                self.skip_value()?;
            }
        }
        Ok(Some(entries))
    }

    /// Reads an array; `each` reads one element. Any other value is skipped.
    pub(in crate::format) fn read_array(
        &mut self,
        each: &mut dyn FnMut(&mut Self) -> Result<(), MsgpackError>,
    ) -> Result<(), MsgpackError> {
        match self.read_token()? {
            Token::Array(values) => (0..values).try_for_each(|_| each(self)),
            other => self.skip_token(other),
        }
    }

    fn fill_buffer(&mut self) -> Result<&[u8], MsgpackError> {
        // asked twice: the first answer's borrow would reach to the end, whatever is returned
        while let Err(error) = self.input.fill_buf() {
            if error.kind() != io::ErrorKind::Interrupted {
                return Err(MsgpackError::Input(error));
            }
        }
        self.input.fill_buf().map_err(MsgpackError::Input)
    }

    fn consume(&mut self, bytes: usize) {
        self.input.consume(bytes);
        self.at += bytes as u64;
    }

    fn read_big_endian(&mut self, bytes: u64) -> Result<u64, MsgpackError> {
        let mut number = 0;
        self.read_pieces(bytes, &mut |piece| {
            number = piece.iter().fold(number, |number, byte| (number << 8) | u64::from(*byte));
        })?;
        Ok(number)
    }
}

fn signed_token(number: i64) -> Token {
    u64::try_from(number).map_or(Token::Negative(number), Token::Unsigned)
}

pub(in crate::format) fn encode_number(number: u64) -> Vec<u8> {
    let mut bytes = ByteBuf::new();
    let Ok(()) = write_u64(&mut bytes, number);
    bytes.into_vec()
}

/// In the old dialect, which has no `Str8`. rmp's `write_str_len` would choose that for 32 to 255 bytes.
pub(in crate::format) fn encode_bytes(bytes: &[u8]) -> Vec<u8> {
    match bytes.len() {
        short @ 0..=31 => [&[Marker::FixStr(short as u8).to_u8()], bytes].concat(),
        long @ ..=0xffff => [&[Marker::Str16.to_u8()], &(long as u16).to_be_bytes()[..], bytes].concat(),
        long => [&[Marker::Str32.to_u8()], &(long as u32).to_be_bytes()[..], bytes].concat(),
    }
}

/// The values are encoded already.
pub(in crate::format) fn encode_map(entries: &[(&str, Vec<u8>)]) -> Vec<u8> {
    let mut head = ByteBuf::new();
    let Ok(_) = write_map_len(&mut head, entries.len() as u32);
    let mut bytes = head.into_vec();
    for (name, value) in entries {
        bytes.extend(encode_bytes(name.as_bytes()));
        bytes.extend(value);
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_tokens(mut bytes: &[u8]) -> Vec<Token> {
        let mut reader = MsgpackReader::new(&mut bytes);
        let mut found = Vec::new();
        while let Ok(token) = reader.read_token() {
            found.push(token);
        }
        found
    }

    #[test]
    fn every_value_type_is_read() {
        use Token::*;
        let cases: [(&[u8], Token); 17] = [
            (b"\x07", Unsigned(7)),
            (b"\xff", Negative(-1)),
            (b"\xcc\xff", Unsigned(255)),
            (b"\xcd\x01\x2b", Unsigned(299)),
            (b"\xcf\0\0\0\0\0\0\x01\0", Unsigned(256)),
            (b"\xd0\x05", Unsigned(5)),
            (b"\xd1\xff\xfe", Negative(-2)),
            (b"\xd3\xff\xff\xff\xff\xff\xff\xff\xff", Negative(-1)),
            (b"\xca\x3f\x80\0\0", Float(1.0)),
            (b"\xcb\x3f\xf8\0\0\0\0\0\0", Float(1.5)),
            (b"\xda\0\x24", Bytes(36)),
            (b"\xd9\x24", Bytes(36)),
            (b"\xc7\x0c", Bytes(13)),
            (b"\xd8", Bytes(17)),
            (b"\xde\0\x10", Map(16)),
            (b"\xdd\0\0\0\x02", Array(2)),
            (b"\xc3", Bool(true)),
        ];
        for (bytes, token) in cases {
            assert_eq!(read_tokens(bytes), [token], "{bytes:?}");
        }
    }

    #[test]
    fn skipped_values_may_be_deep_and_must_be_complete() {
        let deep = [vec![0x91; 1_000_000], vec![0xc0, 0x2a]].concat();
        let mut input = deep.as_slice();
        let mut reader = MsgpackReader::new(&mut input);
        reader.skip_value().expect("whole");
        assert_eq!((reader.offset(), reader.read_number().expect("a number")), (1_000_001, Some(42)));

        let place = |mut bytes: &[u8]| match MsgpackReader::new(&mut bytes).skip_value() {
            Err(MsgpackError::Form(damage)) => damage.to_string(),
            other => format!("{other:?}"),
        };
        assert_eq!(place(b"\x82\xa1a\x01\xa1b"), "offset 6: it ends where a value should begin");
        assert_eq!(
            place(b"\xdb\xff\xff\xff\xffabc"),
            "offset 8: it ends inside a value: 4294967292 of 4294967295 bytes are missing"
        );
        assert_eq!(place(b"\x91\xc1"), "offset 1: invalid byte c1 where a value should begin");
    }

    #[test]
    fn a_map_is_read_by_its_names() {
        let mut bytes: &[u8] = b"\x83\xa1a\x92\x01\x02\xa1b\xa5hello\xa1c\xc0\x01";
        let mut reader = MsgpackReader::new(&mut bytes);
        let mut text = String::new();
        let entries = reader.read_map(&mut |reader, name| {
            if name != b"b" {
                return Ok(false);
            }
            text = reader.read_text(4)?;
            Ok(true)
        });
        assert_eq!((entries.expect("whole"), text.as_str()), (Some(3), "hell"));
        assert_eq!(reader.read_map(&mut |_, _| Ok(false)).expect("whole"), None, "a number is no map");
    }

    #[test]
    fn the_library_does_not_write_the_old_dialect() {
        assert_eq!(rmp::encode::write_str_len(&mut Vec::new(), 36).expect("memory"), Marker::Str8);
        assert_eq!(encode_bytes(&[0; 36])[..3], *b"\xda\0\x24");
        assert_eq!(encode_map(&[("a", encode_number(1))]), b"\x81\xa1a\xcf\0\0\0\0\0\0\0\x01");
    }
}
