//! Random bytes for the ClientHello of a probe. A quorum port of ZooKeeper without TLS reads bytes 1 to 4 of `ClientHello.random`
//! as the length of a packet. If it allows that length, which is one case in 2000, it waits for the rest and the probe gets no
//! answer. It refuses a negative length at once.

use rustls::crypto::{CryptoProvider, GetRandomFailed, SecureRandom, aws_lc_rs::default_provider};
use std::sync::Arc;

/// Keys do not come from this source, and probes send no secrets.
pub(super) fn probe_provider() -> Arc<CryptoProvider> {
    Arc::new(CryptoProvider { secure_random: &ProbeRandom, ..default_provider() })
}

#[derive(Debug)]
struct ProbeRandom;

impl SecureRandom for ProbeRandom {
    fn fill(&self, bytes: &mut [u8]) -> Result<(), GetRandomFailed> {
        aws_lc_rs::rand::fill(bytes).map_err(|_| GetRandomFailed)?;
        if let Some(byte) = bytes.get_mut(1) {
            *byte |= 0x80;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::transport::tls::anonymous_config;
    use rustls::ClientConnection;

    #[test]
    fn zookeeper_reads_a_negative_length_in_every_probe() {
        for _ in 0..40 {
            let config = anonymous_config(&Default::default(), &Default::default(), &[], None);
            let mut client =
                ClientConnection::new(config, "n1".try_into().expect("a name")).expect("a client");
            let mut hello = Vec::new();
            client.write_tls(&mut hello).expect("written");
            // After the type and the zxid of a QuorumPacket.
            assert!(i32::from_be_bytes(hello[12..16].try_into().expect("four bytes")) < 0);
        }
    }
}
