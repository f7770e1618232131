//! Transaction ids, and the names of files that carry one.

use crate::facts::ZookeeperCompression;
use std::fmt;

/// A transaction id: the epoch of the leader in the upper 32 bits, its counter in the lower.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Zxid(pub u64);

impl Zxid {
    /// Number of the leader's epoch.
    pub fn epoch(self) -> u64 {
        self.0 >> 32
    }

    /// Counter in the epoch; the first transaction has 1.
    pub fn counter(self) -> u64 {
        self.0 & 0xffff_ffff
    }
}

impl fmt::Display for Zxid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "0x{:x}", self.0)
    }
}

/// Whether a transaction can directly follow another: the next of its epoch, or the first of a later one. Servers
/// before 3.9.4 do not check this when they replay a log.
pub fn can_follow(before: Zxid, next: Zxid) -> bool {
    let of_same = before.0.checked_add(1) == Some(next.0) && before.epoch() == next.epoch();
    of_same || next.epoch() > before.epoch() && next.counter() == 1
}

/// Type of a file according to its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileName {
    /// `snapshot.ZXID`, also with a suffix such as `.gz`: the last transaction before the snapshot was started.
    Snapshot(Zxid, ZookeeperCompression),
    /// `log.ZXID`, also with a suffix: the first transaction in it.
    Log(Zxid),
}

impl FileName {
    /// Parses a name as servers do (`Util.getZxidFromName`, `SnapStream.getStreamMode`): the part after the first dot is the
    /// zxid in hex, and what follows is ignored, except that the last part of a snapshot's name says how it is compressed.
    /// So a server also reads `log.1.bak`.
    pub fn parse(name: &str) -> Option<FileName> {
        let (prefix, rest) = name.split_once('.')?;
        let number = rest.split('.').next().unwrap_or_default();
        let all_hex = !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_hexdigit());
        let zxid = Zxid(u64::from_str_radix(number, 16).ok().filter(|_| all_hex)?);
        let compression = match rest.rsplit('.').next() {
            Some("gz") => ZookeeperCompression::Gz,
            Some("snappy") => ZookeeperCompression::Snappy,
            _ => ZookeeperCompression::Plain,
        };
        match prefix {
            "snapshot" => Some(FileName::Snapshot(zxid, compression)),
            "log" => Some(FileName::Log(zxid)),
            _ => None,
        }
    }

    /// Whether a server is writing a snapshot to this file, or was when it stopped (`AtomicFileOutputStream`).
    pub fn is_temporary(name: &str) -> bool {
        name.ends_with(".tmp")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_names_are_parsed() {
        let plain = |zxid| Some(FileName::Snapshot(Zxid(zxid), ZookeeperCompression::Plain));
        assert_eq!(FileName::parse("snapshot.100000a1f"), plain(0x1_0000_0a1f));
        assert_eq!(
            FileName::parse("snapshot.0.gz"),
            Some(FileName::Snapshot(Zxid(0), ZookeeperCompression::Gz))
        );
        assert_eq!(FileName::parse("log.1"), Some(FileName::Log(Zxid(1))));
        for other in ["snapshot.", "snapshot.x", "snapshot.+1", "currentEpoch", "log.bak", "log1.1"] {
            assert_eq!(FileName::parse(other), None, "{other}");
        }
    }

    #[test]
    fn copies_beside_the_originals_count_as_files() {
        assert_eq!(FileName::parse("log.1.bak"), Some(FileName::Log(Zxid(1))));
        for (name, compression) in [
            ("snapshot.1.old", ZookeeperCompression::Plain),
            ("snapshot.1.gz.part", ZookeeperCompression::Plain),
            ("snapshot.1.old.gz", ZookeeperCompression::Gz),
        ] {
            assert_eq!(FileName::parse(name), Some(FileName::Snapshot(Zxid(1), compression)), "{name}");
        }
    }

    #[test]
    fn only_the_next_zxid_can_follow() {
        let epoch = |epoch: u64, counter: u64| Zxid(epoch << 32 | counter);
        assert!(can_follow(epoch(1, 5), epoch(1, 6)) && can_follow(epoch(1, 5), epoch(4, 1)));
        assert!(!can_follow(epoch(1, 5), epoch(1, 7)) && !can_follow(epoch(1, 5), epoch(2, 2)));
        assert!(!can_follow(epoch(1, 5), epoch(1, 5)) && !can_follow(epoch(2, 5), epoch(1, 1)));
        assert!(!can_follow(epoch(1, 0xffff_ffff), epoch(2, 0)));
    }
}
