//! One part of the clusters of a config file.

use crate::error::{ErrorChain, ErrorContext, format_err};
use md5::{Digest, Md5};

/// An Indexed Job allows no more.
const MAX_SHARDS: u32 = 100_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shard {
    /// The index counts from 0.
    pub index: u32,
    pub count: u32,
}

impl Shard {
    /// The error says what to write.
    pub fn parse(text: &str) -> Result<Shard, ErrorChain> {
        let numbers =
            text.split_once('/').and_then(|(index, count)| Some((index.parse().ok()?, count.parse().ok()?)));
        let (index, count) = numbers.context("write I/N, such as 0/4 for the first of four parts")?;
        Shard::new(index, count)
    }

    pub fn new(index: u32, count: u32) -> Result<Shard, ErrorChain> {
        match count {
            1..=MAX_SHARDS if index < count => Ok(Shard { index, count }),
            1..=MAX_SHARDS => {
                Err(format_err!("parts are counted from 0: the last one is {}/{count}", count - 1))
            }
            _ => Err(format_err!("the number of parts must be between 1 and {MAX_SHARDS}")),
        }
    }

    pub fn contains(self, cluster: &str) -> bool {
        hash_name(cluster) % u64::from(self.count) == u64::from(self.index)
    }
}

/// As Prometheus's `hashmod` computes it: the last eight bytes of the MD5 sum.
pub fn hash_name(name: &str) -> u64 {
    u128::from_be_bytes(Md5::digest(name).into()) as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_never_changes() {
        // RFC 1321: MD5("abc") = 900150983cd24fb0d6963f7d28e17f72.
        assert_eq!(hash_name("abc"), 0xd696_3f7d_28e1_7f72);
    }

    #[test]
    fn only_a_part_of_the_whole_is_a_shard() {
        assert_eq!(Shard::parse("3/4"), Ok(Shard { index: 3, count: 4 }));
        for wrong in ["4/4", "0/0", "-1/4", "1", "/4", "1/4/2", "0/100001", "$(I)/4"] {
            assert!(Shard::parse(wrong).is_err(), "{wrong}");
        }
    }
}
