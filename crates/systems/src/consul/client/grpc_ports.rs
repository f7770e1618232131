//! The gRPC ports, for proxies and peers. An HTTP/2 server sends its SETTINGS first, to any client that connects in the right way,
//! in plaintext or with TLS.

use crate::dialer::Dialer;
use crate::facts::{ConsulSettings, Listener, ListenerKind, Observed, Reason, TroubleKind};
use crate::port_probe::certificate;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::exchange::{connect_probe, connect_tls, request_exactly};
use crate::transport::tls::{CertificateRequest, ChainCapture, anonymous_config};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};

/// The client's preface (RFC 9113, 3.4), followed by an empty SETTINGS frame.
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

/// The fourth byte of a frame header is the type.
const FRAME_HEADER_BYTES: usize = 9;
const SETTINGS_FRAME: u8 = 4;

/// Longest wait for a connection or an answer.
const PROBE_TIMEOUT: Duration = Duration::from_millis(500);

pub(super) struct GrpcAddress {
    address: Address,
    /// Whether the server listens on every interface at this port.
    everywhere: bool,
}

/// The gRPC addresses of a server that can be dialled from here.
pub(super) fn grpc_addresses(settings: &ConsulSettings, answered: &Address) -> Vec<GrpcAddress> {
    let texts = settings.grpc.iter().chain(&settings.grpc_tls);
    let addresses = texts.filter_map(|text| {
        let listens = Address::parse(text, false, 8502).ok()?;
        Some(GrpcAddress { address: listens.to_dialled(answered)?, everywhere: listens.is_unspecified() })
    });
    addresses.collect()
}

/// Connects without credentials; `None` if the address cannot be reached, because it is only a guess.
pub(super) async fn probe_grpc(
    dialer: &Dialer,
    GrpcAddress { address, everywhere }: GrpcAddress,
    deadline: Deadline,
) -> Option<Listener> {
    let deadline = dialer.limit_probe(deadline, PROBE_TIMEOUT);
    let mut stream = connect_probe(dialer, &address, deadline).await.ok()?;
    let plaintext = sends_settings(&mut stream, dialer.closes_late(), deadline).await;
    let capture = ChainCapture::default();
    let request = CertificateRequest::default();
    let config = anonymous_config(&capture, &request, &["h2"], None);
    let stream = connect_probe(dialer, &address, deadline).await.ok()?;
    let tls = match connect_tls(config, &address.host, stream, deadline).await {
        Ok(mut stream) => Ok(sends_settings(&mut stream, false, deadline).await),
        Err(trouble) => Err(trouble),
    };
    let chain = certificate::parse_chain(&capture.chain());
    let has_chain = chain.as_ref().is_ok_and(|chain| !chain.is_empty());
    Some(Listener {
        kind: ListenerKind::Grpc,
        address: address.authority(),
        loopback: address.is_loopback() && !everywhere,
        plaintext: match plaintext {
            Some(true) => Observed::Known(true),
            _ if has_chain => Observed::Known(false),
            _ => Observed::unknown("neither plaintext nor TLS was answered"),
        },
        anonymous: match &tls {
            _ if plaintext == Some(true) => Observed::Known(true),
            Ok(Some(true)) => Observed::Known(true),
            _ if request.was_received() => Observed::Known(false),
            Err(trouble) if trouble.kind == TroubleKind::ClientCertificate => Observed::Known(false),
            Err(trouble) => Observed::unknown(trouble),
            Ok(_) => Observed::unknown("the request in TLS got no answer"),
        },
        chain: match chain {
            Ok(chain) if chain.is_empty() && plaintext != Some(true) => {
                Observed::unknown("the port does not speak TLS")
            }
            Ok(chain) => Observed::Known(chain),
            Err(why) => Observed::unknown(why),
        },
        legacy_tls: Observed::unknown(Reason::needs_deep()),
        // Proxies verify the name `server.DATACENTER.DOMAIN`, not the host that they dialled.
        name_mismatch: Observed::Known(None),
    })
}

/// `None` if nothing came back.
async fn sends_settings(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    closes_late: bool,
    deadline: Deadline,
) -> Option<bool> {
    let empty_settings = &PREFACE[PREFACE.len() - FRAME_HEADER_BYTES..];
    let exchange =
        request_exactly::<FRAME_HEADER_BYTES>(stream, PREFACE, closes_late.then_some(empty_settings));
    match deadline.run(exchange).await {
        Some(Ok(head)) => Some(head[3] == SETTINGS_FRAME && head[5..] == [0; 4]),
        Some(Err(_)) => Some(false),
        None => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn skips_loopback_of_other_machines() {
        let settings = ConsulSettings {
            grpc: vec!["127.0.0.1:8502".into()],
            grpc_tls: vec!["[::]:8503".into()],
            ..ConsulSettings::default()
        };
        let from = |host: &str| {
            let at = Address::parse(host, false, 8500).expect("an address");
            let dialled = grpc_addresses(&settings, &at).into_iter();
            dialled.map(|grpc| (grpc.address.authority(), grpc.everywhere)).collect::<Vec<_>>()
        };
        assert_eq!(from("10.0.0.1"), [("10.0.0.1:8503".to_owned(), true)]);
        assert_eq!(
            from("127.0.0.1"),
            [("127.0.0.1:8502".to_owned(), false), ("127.0.0.1:8503".to_owned(), true)]
        );
    }
}
