//! What a file is, by its first bytes. All magic numbers of backups and of their wrappings are here.

use super::consul::{RaftProduct, identify_archive, is_snapshot_file};
use super::zookeeper::SNAPPY_MAGIC;
use crate::facts::ZookeeperCompression;
use crate::format::gzip::decode_gzip;
use std::fmt;
use std::io::Read;

const TAR_BLOCK_BYTES: u64 = 512;
/// Enough for the `meta.json` of a hundred servers, and the beginning of the state after it.
const RAFT_HEAD_BYTES: u64 = 16 << 10;
const TAR_NAME_BYTES: usize = 100;

/// A wrapping that quorate removes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Packing {
    Gzip,
    Zstd,
    Zip,
    Tar,
}

impl Packing {
    pub fn name(self) -> &'static str {
        match self {
            Packing::Gzip => "gzip",
            Packing::Zstd => "zstd",
            Packing::Zip => "zip",
            Packing::Tar => "tar",
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Signature {
    /// A snapshot or database of etcd, or a database of another program.
    Bbolt,
    /// A tar archive with gzip, as Consul, Vault and Nomad write and read it.
    RaftSnapshot(RaftProduct),
    /// A Raft snapshot archive without gzip, which a server refuses.
    RaftTar(RaftProduct),
    ZookeeperSnapshot(ZookeeperCompression),
    ZookeeperLog,
    Packed(Packing),
    /// Too little of it can be inflated to tell its content.
    DamagedGzip,
    /// The file is encrypted with age.
    Encrypted,
    /// A wrapping that quorate does not remove, as a noun with its article.
    Unsupported(&'static str),
    Empty,
    Unknown,
}

impl Signature {
    /// Enough for a gzip header with a long name, and the first tar block after it.
    pub const HEAD_BYTES: usize = 8192;

    /// `head` is the first [`Signature::HEAD_BYTES`] of a file, or all of a shorter one.
    pub fn detect(head: &[u8]) -> Signature {
        match head {
            [0x1f, 0x8b, ..] => detect_gzip_content(head),
            _ => detect_uncompressed(head),
        }
    }

    /// Whether it is a snapshot of Nomad.
    pub fn is_other_product(self) -> bool {
        matches!(self, Signature::RaftSnapshot(RaftProduct::Nomad) | Signature::RaftTar(RaftProduct::Nomad))
    }
}

/// Consul and ZooKeeper use gzip themselves: their files are not wrapped.
fn detect_gzip_content(head: &[u8]) -> Signature {
    let mut content = Vec::new();
    let mut decoder = decode_gzip(head);
    let read = (&mut decoder).take(TAR_BLOCK_BYTES).read_to_end(&mut content);
    match detect_uncompressed(&content) {
        Signature::RaftTar(_) => {
            // The head ends anywhere, which is an error to the decoder. What came before it is kept.
            let _ = decoder.take(RAFT_HEAD_BYTES).read_to_end(&mut content);
            Signature::RaftSnapshot(identify_archive(&content))
        }
        Signature::ZookeeperSnapshot(ZookeeperCompression::Plain) => {
            Signature::ZookeeperSnapshot(ZookeeperCompression::Gz)
        }
        Signature::Empty | Signature::Unknown if read.is_err() => Signature::DamagedGzip,
        _ => Signature::Packed(Packing::Gzip),
    }
}

fn detect_uncompressed(head: &[u8]) -> Signature {
    match head {
        [] => Signature::Empty,
        [b'Z', b'K', b'S', b'N', ..] => Signature::ZookeeperSnapshot(ZookeeperCompression::Plain),
        [b'Z', b'K', b'L', b'G', ..] => Signature::ZookeeperLog,
        _ if head.starts_with(&SNAPPY_MAGIC) => Signature::ZookeeperSnapshot(ZookeeperCompression::Snappy),
        // pzstd begins with a skippable frame.
        [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => {
            Signature::Packed(Packing::Zstd)
        }
        [b'P', b'K', 3, 4, ..] | [b'P', b'K', 5, 6, ..] => Signature::Packed(Packing::Zip),
        [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => Signature::Unsupported("an xz file"),
        [b'B', b'Z', b'h', b'1'..=b'9', 0x31, 0x41, ..] => Signature::Unsupported("a bzip2 file"),
        [0x04, 0x22, 0x4d, 0x18, ..] => Signature::Unsupported("an lz4 file"),
        _ if head.starts_with(b"age-encryption.org/") => Signature::Encrypted,
        // After the header of the first meta page. zstd can leave those bytes at the same offset, so it comes first.
        _ if head.get(16..20) == Some(&0xED0C_DAED_u32.to_le_bytes()) => Signature::Bbolt,
        _ if head.get(257..262) == Some(b"ustar") => {
            let name = head[..TAR_NAME_BYTES].split(|byte| *byte == 0).next().unwrap_or_default();
            match is_snapshot_file(&String::from_utf8_lossy(name)) {
                true => Signature::RaftTar(identify_archive(head)),
                false => Signature::Packed(Packing::Tar),
            }
        }
        _ => Signature::Unknown,
    }
}

/// A noun with its article.
impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Signature::Bbolt => "a bbolt database",
            Signature::RaftSnapshot(RaftProduct::Vault) => "a snapshot of Vault",
            Signature::RaftTar(RaftProduct::Vault) => "an unpacked snapshot of Vault",
            Signature::RaftSnapshot(RaftProduct::Nomad) | Signature::RaftTar(RaftProduct::Nomad) => {
                "a snapshot of Nomad, not of Consul"
            }
            Signature::RaftSnapshot(RaftProduct::Consul) => "a Consul snapshot",
            Signature::RaftSnapshot(RaftProduct::Unknown) => {
                "a Raft snapshot that is damaged, or of an unknown program"
            }
            Signature::RaftTar(_) => "an unpacked Consul snapshot (a tar archive with meta.json)",
            Signature::ZookeeperSnapshot(_) => "a ZooKeeper snapshot",
            Signature::ZookeeperLog => "a ZooKeeper transaction log",
            Signature::Packed(packing) => return write!(f, "a {} file", packing.name()),
            Signature::DamagedGzip => "a damaged gzip file",
            Signature::Encrypted => "a file encrypted with age",
            Signature::Unsupported(what) => what,
            Signature::Empty => "an empty file",
            Signature::Unknown => "a file in an unknown format",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::{Compression, read::GzEncoder};

    const ETCD: &[u8] = include_bytes!("../../../../tests/data/etcd/saved.db");
    const CONSUL: &[u8] = include_bytes!("../../../../tests/data/consul/saved.snap");
    const ZOOKEEPER: &[u8] = include_bytes!("../../../../tests/data/zookeeper/snapshot.8e");

    fn detect_gzipped(bytes: &[u8]) -> Signature {
        let mut head = Vec::new();
        let packed = GzEncoder::new(bytes, Compression::default());
        packed.take(Signature::HEAD_BYTES as u64).read_to_end(&mut head).expect("compressed");
        Signature::detect(&head)
    }

    #[test]
    fn gzip_is_a_wrapping_unless_a_server_wrote_it() {
        assert_eq!(
            Signature::detect(&CONSUL[..Signature::HEAD_BYTES]),
            Signature::RaftSnapshot(RaftProduct::Consul)
        );
        assert_eq!(detect_gzipped(ZOOKEEPER), Signature::ZookeeperSnapshot(ZookeeperCompression::Gz));
        for content in [ETCD, CONSUL, b""] {
            assert_eq!(detect_gzipped(content), Signature::Packed(Packing::Gzip));
        }
    }

    #[test]
    fn the_head_and_the_whole_archive_name_the_same_product() {
        let vault: &[u8] = include_bytes!("../../../../tests/data/consul/vault.snap");
        let nomad: &[u8] = include_bytes!("../../../../tests/data/consul/nomad.snap");
        for (file, product) in
            [(CONSUL, RaftProduct::Consul), (vault, RaftProduct::Vault), (nomad, RaftProduct::Nomad)]
        {
            let head = |bytes: &[u8]| Signature::detect(&bytes[..bytes.len().min(Signature::HEAD_BYTES)]);
            assert_eq!(head(file), Signature::RaftSnapshot(product));
            let mut tar = Vec::new();
            decode_gzip(file).read_to_end(&mut tar).expect("gzip");
            assert_eq!(head(&tar), Signature::RaftTar(product));
            let whole = crate::format::consul::read_archive(&file).expect("an archive");
            assert_eq!(whole.other_product, product.other_name());
        }
    }

    #[test]
    fn zstd_that_has_the_magic_of_bbolt_in_its_place_is_zstd() {
        let head = b"\x28\xb5\x2f\xfd\x04\x48\xb4\x92\x0d\x4c\x17\x1b\0\0\x04\0\xed\xda\x0c\xed\x02\0\0\0";
        assert_eq!(Signature::detect(head), Signature::Packed(Packing::Zstd));
    }

    #[test]
    fn a_short_head_is_never_taken_for_another_system() {
        for length in 2..1024 {
            let found = Signature::detect(&CONSUL[..length]);
            assert!(
                matches!(
                    found,
                    Signature::DamagedGzip
                        | Signature::RaftSnapshot(RaftProduct::Consul | RaftProduct::Unknown)
                ),
                "{length}"
            );
            assert!(matches!(Signature::detect(&ETCD[..length]), Signature::Unknown | Signature::Bbolt));
        }
    }
}
