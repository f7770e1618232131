//! The snapshot of a server before its first transaction (`DataTree`'s constructor, `FileSnap.serialize`).

use super::snapshot::{MAGIC, OPEN_ACL, SEAL_MARK, VERSION};
use simd_adler32::Adler32;

/// Everybody may read the configuration.
const READ_ACL: i64 = 1;

pub fn build_empty_snapshot() -> Vec<u8> {
    let text = |text: &str| [&(text.len() as i32).to_be_bytes()[..], text.as_bytes()].concat();
    let (one, no_database_id, no_sessions) = (1i32.to_be_bytes(), (-1i64).to_be_bytes(), 0i32.to_be_bytes());
    let mut bytes =
        [&MAGIC.to_be_bytes()[..], &VERSION.to_be_bytes(), &no_database_id, &no_sessions].concat();
    bytes.extend([&one[..], &READ_ACL.to_be_bytes(), &one, &one, &text("world"), &text("anyone")].concat());
    for path in ["", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"] {
        let (acl, acl_version) = if path.ends_with("config") { (READ_ACL, -1i32) } else { (OPEN_ACL, 0) };
        // Two zxids, two times and two versions stand before that of the ACL; the owner and one more zxid after it.
        bytes.extend(
            [&text(path)[..], &text(""), &acl.to_be_bytes(), &[0; 40], &acl_version.to_be_bytes(), &[0; 16]]
                .concat(),
        );
    }
    bytes.extend(SEAL_MARK);
    let mut sum = Adler32::new();
    sum.write(&bytes);
    [&bytes[..], &i64::from(sum.finish()).to_be_bytes(), &SEAL_MARK].concat()
}

#[cfg(test)]
mod tests {
    use super::super::summarize_snapshot;
    use super::*;
    use crate::facts::ZookeeperCompression;

    #[test]
    fn the_reader_finds_no_damage() {
        assert_eq!(summarize_snapshot(&build_empty_snapshot(), ZookeeperCompression::Plain).damage, None);
    }
}
