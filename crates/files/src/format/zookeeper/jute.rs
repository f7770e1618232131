//! Jute's binary form on a slice: big endian, a length before what has one, -1 for null.

/// The rest of a record. Every method returns `None` if it is too short or invalid.
#[derive(Debug, Clone, Copy)]
pub(super) struct JuteReader<'a> {
    rest: &'a [u8],
}

impl<'a> JuteReader<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> JuteReader<'a> {
        JuteReader { rest: bytes }
    }

    pub(super) fn remaining_bytes(&self) -> usize {
        self.rest.len()
    }

    pub(super) fn take_bytes(&mut self, length: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.rest.split_at_checked(length)?;
        self.rest = rest;
        Some(taken)
    }

    pub(super) fn read_bool(&mut self) -> Option<bool> {
        self.take_bytes(1).map(|byte| byte[0] != 0)
    }

    pub(super) fn read_int(&mut self) -> Option<i32> {
        Some(i32::from_be_bytes(self.take_bytes(4)?.try_into().ok()?))
    }

    pub(super) fn read_long(&mut self) -> Option<i64> {
        Some(i64::from_be_bytes(self.take_bytes(8)?.try_into().ok()?))
    }

    /// A string or a buffer; null is empty.
    pub(super) fn read_bytes(&mut self) -> Option<&'a [u8]> {
        match self.read_int()? {
            -1 => Some(&[]),
            length => self.take_bytes(usize::try_from(length).ok()?),
        }
    }

    /// Number of items in a vector; 0 for null. `None` if the rest has no room for items of `least` bytes.
    pub(super) fn read_item_count(&mut self, least: usize) -> Option<usize> {
        match self.read_int()? {
            -1 => Some(0),
            count => usize::try_from(count)
                .ok()
                .filter(|count| count.saturating_mul(least) <= self.remaining_bytes()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jute_values_are_read() {
        let mut jute = JuteReader::new(b"\0\0\0\x02ab\xff\xff\xff\xff\x01\0\0\0\0\0\0\0\x07");
        assert_eq!(
            (jute.read_bytes(), jute.read_bytes(), jute.read_bool()),
            (Some(&b"ab"[..]), Some(&b""[..]), Some(true))
        );
        assert_eq!((jute.read_long(), jute.remaining_bytes(), jute.read_int()), (Some(7), 0, None));
        assert_eq!(JuteReader::new(b"\0\0\x10\0x").read_bytes(), None);
        assert_eq!(JuteReader::new(b"\x7f\0\0\0x").read_item_count(4), None);
        assert_eq!(JuteReader::new(b"\xff\xff\xff\xfe").read_item_count(4), None);
    }
}
