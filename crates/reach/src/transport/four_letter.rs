//! ZooKeeper's four-letter words: four bytes on the client port, with or without TLS; the answer ends with the connection.

use super::Deadline;
use super::address::Address;
use super::exchange::{RawReply, connect_tcp, connect_tls, request_until_closed};
use super::tls::TlsMaterial;
use crate::diagnostic::Activity;
use crate::dialer::Dialer;
use crate::error::{ErrorChain, bail};
use crate::facts::{Reason, Trouble, TroubleKind};
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;

/// `mntr` has about 15 kB. `cons` grows with the number of clients, and is not used.
const MAX_ANSWER_BYTES: usize = 1 << 20;

const CLIENT_PORT: u16 = 2181;

const NUDGE_INTERVAL: Duration = Duration::from_millis(3);

/// Spellings of an address without TLS, and with it.
const PLAINTEXT_SCHEMES: [&str; 4] = ["zk", "zookeeper", "tcp", "http"];
const TLS_SCHEMES: [&str; 6] = ["zk+tls", "zk+https", "zookeeper+tls", "zookeeper+https", "tcp+tls", "https"];

/// Reads a server's address as users write it: `zk://HOST:2181`, `zk+tls://HOST:2281`, `HOST:2181` (TLS then as
/// `default_tls` says), `HOST`. The error says what to write instead.
pub fn parse_server_address(text: &str, default_tls: bool) -> Result<Address, ErrorChain> {
    let (tls, rest) = match text.split_once("://") {
        Some((scheme, rest)) if PLAINTEXT_SCHEMES.contains(&scheme) => (false, rest),
        Some((scheme, rest)) if TLS_SCHEMES.contains(&scheme) => (true, rest),
        Some((scheme, _)) => {
            bail!("scheme `{scheme}` is not ZooKeeper's: write zk://HOST:PORT or zk+tls://HOST:PORT");
        }
        None => (default_tls, text),
    };
    Address::parse_endpoint(rest, tls, CLIENT_PORT)
}

pub fn format_server_url(address: &Address) -> String {
    format!("{}://{}", if address.tls { "zk+tls" } else { "zk" }, address.authority())
}

/// Reads `zk://HOST:PORT/WORD`.
pub fn parse_word_url(url: &str) -> Option<(Address, String)> {
    let (server, word) = url.rsplit_once('/')?;
    let named = server.starts_with("zk://") || server.starts_with("zk+tls://");
    (named && word.len() == 4).then(|| Some((parse_server_address(server, false).ok()?, word.to_owned())))?
}

/// An incomplete answer is an error, because it could be misread.
pub async fn ask_word(
    dialer: &Dialer,
    address: &Address,
    word: &str,
    material: &TlsMaterial,
    deadline: Deadline,
) -> Result<String, Trouble> {
    let mut stream = connect_tcp(dialer, address, deadline).await?;
    let activity = Activity::begin(|| format!("request {word} {}", address.authority()));
    let reply = if address.tls {
        let host = material.server_name().unwrap_or(&address.host);
        let mut stream = connect_tls(material.client_config(&[]), host, stream, deadline).await?;
        request_until_closed(&mut stream, word.as_bytes(), MAX_ANSWER_BYTES, deadline).await
    } else if dialer.closes_late() {
        request_with_nudges(stream, word, deadline).await
    } else {
        request_until_closed(&mut stream, word.as_bytes(), MAX_ANSWER_BYTES, deadline).await
    };
    activity.end_with(require_complete(reply))
}

/// Once the answer has begun, the server reads no more. Writes to it then fail when it has closed the connection, and that ends a
/// port-forward at once.
async fn request_with_nudges(mut stream: TcpStream, word: &str, deadline: Deadline) -> RawReply {
    let (mut reader, mut writer) = stream.split();
    let begun = deadline.run(async {
        writer.write_all(word.as_bytes()).await?;
        reader.peek(&mut [0]).await
    });
    let has_begun = matches!(begun.await, Some(Ok(1..)));
    let nudge = async {
        let began = Deadline::after(Duration::ZERO);
        while has_begun && writer.write_all(b"\n").await.is_ok() {
            tokio::time::sleep(began.poll_interval(NUDGE_INTERVAL)).await;
        }
        std::future::pending().await
    };
    let mut rest = tokio::io::join(reader, tokio::io::sink());
    tokio::select! {
        biased;
        reply = request_until_closed(&mut rest, b"", MAX_ANSWER_BYTES, deadline) => reply,
        never = nudge => never,
    }
}

fn require_complete(reply: RawReply) -> Result<String, Trouble> {
    match reply {
        RawReply { cut: None, bytes } => Ok(String::from_utf8_lossy(&bytes).into_owned()),
        RawReply { cut: Some(trouble), bytes } if bytes.is_empty() => Err(trouble),
        RawReply { cut: Some(trouble), bytes } => Err(Trouble::new(
            // The server answers, so it does not hang.
            if trouble.kind == TroubleKind::NoAnswer { TroubleKind::Garbage } else { trouble.kind },
            Reason::about(format!("the answer was cut after {} bytes", bytes.len()), &trouble.detail),
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_what_users_write() {
        let read = |text| parse_server_address(text, false).map(|a| format_server_url(&a));
        assert_eq!(read("zk1"), Ok("zk://zk1:2181".into()));
        assert_eq!(read("zk://[::1]:1"), Ok("zk://[::1]:1".into()));
        assert_eq!(read("zk+tls://a:2281"), Ok("zk+tls://a:2281".into()));
        assert_eq!(read("tcp+tls://a"), Ok("zk+tls://a:2181".into()));
        assert!(parse_server_address("a:1", true).is_ok_and(|a| a.tls));
        for bad in ["ftp://a", "zk://a/chroot", "a:0", "zk://", "zk://u:p@a"] {
            assert!(read(bad).is_err(), "{bad}");
        }
        assert!(parse_word_url("zk://a:1/srvr").is_some_and(|(a, word)| a.port == 1 && word == "srvr"));
        assert!(parse_word_url("http://a:1/srvr").is_none() && parse_word_url("zk://a:1").is_none());
    }

    #[test]
    fn a_cut_answer_is_refused() {
        let read =
            |bytes: &str, cut: Option<Trouble>| require_complete(RawReply { bytes: bytes.into(), cut });
        assert_eq!(read("Mode: leader", None), Ok("Mode: leader".into()));
        let cut = read("Mode: le", Some(Trouble::new(TroubleKind::NoAnswer, "x"))).expect_err("cut");
        assert_eq!(cut.kind, TroubleKind::Garbage);
        let silent = read("", Some(Trouble::new(TroubleKind::NoAnswer, "x"))).expect_err("silent");
        assert_eq!(silent.kind, TroubleKind::NoAnswer);
    }
}
