//! A transaction log that begins an epoch. A standalone server has no election that would do it, and counts on from its last zxid.

use super::log::{END_MARK, LOG_HEADER};
use super::names::Zxid;

/// `OpCode.closeSession`. For session 0, which no client has, it changes nothing.
const CLOSE_SESSION: i32 = -11;

/// Returns the name of the file, and its bytes.
pub fn build_epoch_log(epoch: u64, time_ms: i64) -> (String, Vec<u8>) {
    let zxid = Zxid(epoch << 32 | 1);
    // The session and its request number, then the zxid, the time and the type.
    let txn =
        [&[0; 12][..], &zxid.0.to_be_bytes(), &time_ms.to_be_bytes(), &CLOSE_SESSION.to_be_bytes()].concat();
    let checksum = u64::from(simd_adler32::adler32(&txn.as_slice()));
    let bytes =
        [&LOG_HEADER[..], &checksum.to_be_bytes(), &(txn.len() as u32).to_be_bytes(), &txn, &[END_MARK]]
            .concat();
    (format!("log.{:x}", zxid.0), bytes)
}

#[cfg(test)]
mod tests {
    use super::super::{LogReader, TxnKind, can_follow};
    use super::*;

    #[test]
    fn its_one_transaction_continues_any_earlier_log() {
        let (name, bytes) = build_epoch_log(0x3e9, 0);
        assert_eq!(name, "log.3e900000001");
        let (mut reader, _) = LogReader::open(&bytes).expect("a log");
        let record = reader.next_record().expect("a record").expect("no damage");
        assert!(can_follow(Zxid(0x2f), record.header.zxid));
        assert_eq!(record.txn.expect("it is small").operation.kind, TxnKind::CloseSession);
        assert!(reader.next_record().is_none() && reader.ending().torn.is_none());
    }
}
