//! Ways in which a proxy with no server behind it ends a connection.

use super::helpers::{Running, stuck};
use crate::versions;
use quorate::backend::etcd::Etcd;
use quorate::backend::etcd::recovery::is_unanswered;
use quorate::facts::BackendKind;
use quorate::target::Target;
use quorate::transport::Deadline;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

/// How a connection ends.
#[derive(Debug, Clone, Copy)]
pub(super) enum Ending {
    /// Closed before anything is read.
    AtOnce,
    /// Reset, with the request unread.
    Reset,
    /// Closed after the request.
    Eof,
    /// Closed after these bytes.
    After(&'static [u8]),
}

const ENDINGS: [Ending; 9] = [
    Ending::AtOnce,
    Ending::Reset,
    Ending::Eof,
    Ending::After(b"HTTP/1.1 200 OK\r\ncontent-le"),
    Ending::After(b"HTTP/1.1 502 Bad Gateway\r\ncontent-length: 0\r\nconnection: close\r\n\r\n"),
    Ending::After(b"HTTP/1.1 503 Service Unavailable\r\ncontent-length: 2\r\nconnection: close\r\n\r\nno"),
    Ending::After(b"HTTP/1.0 504 Gateway Time-out\r\n\r\n"),
    // HTTP/2: empty SETTINGS, then GOAWAY with the last stream 0 and no error
    Ending::After(b"\0\0\0\x04\0\0\0\0\0\0\0\x08\x07\0\0\0\0\0\0\0\0\0\0\0\0\0"),
    // TLS: fatal alert, handshake failure
    Ending::After(b"\x15\x03\x03\0\x02\x02\x28"),
];

/// A port at which every connection ends so.
pub(super) struct EmptyProxy {
    stops: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl EmptyProxy {
    pub(super) fn at(endpoint: &str, ending: Ending) -> EmptyProxy {
        let address = endpoint.strip_prefix("http://").expect("a plain URL");
        let listener = TcpListener::bind(address).expect("no server is there");
        listener.set_nonblocking(true).expect("set");
        let stops = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&stops);
        let thread = std::thread::spawn(move || {
            while !flag.load(Ordering::SeqCst) {
                if let Ok((stream, _)) = listener.accept() {
                    end(stream, ending);
                }
                std::thread::sleep(Duration::from_millis(2));
            }
        });
        EmptyProxy { stops, thread: Some(thread) }
    }
}

impl Drop for EmptyProxy {
    fn drop(&mut self) {
        self.stops.store(true, Ordering::SeqCst);
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

fn end(mut stream: TcpStream, ending: Ending) {
    let _ = stream.set_nonblocking(false);
    let _ = stream.set_read_timeout(Some(Duration::from_millis(100)));
    let mut piece = [0; 4096];
    match ending {
        Ending::AtOnce => {}
        // What is closed with bytes unread is reset.
        Ending::Reset => drop(stream.peek(&mut piece)),
        Ending::Eof => drop(stream.read(&mut piece)),
        Ending::After(bytes) => {
            let _ = stream.read(&mut piece);
            let _ = stream.write_all(bytes);
        }
    }
}

#[test]
fn no_ending_of_a_connection_is_an_answer_of_etcd() {
    quorate::transport::tls::install_provider();
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    for scheme in ["http", "https"] {
        for ending in ENDINGS {
            let url = crate::common::url();
            let _proxy = EmptyProxy::at(&url, ending);
            let url = url.replacen("http", scheme, 1);
            let target = Target::new("etcd".into(), BackendKind::Etcd, vec![url.clone()]);
            let etcd = Etcd::open(target).expect("opens");
            let found =
                runtime.block_on(etcd.fetch_cluster_id(&url, Deadline::after(Duration::from_secs(5))));
            let unanswered = match &found {
                Ok(cluster) => cluster.is_none(),
                Err(trouble) => is_unanswered(trouble),
            };
            assert!(unanswered, "{scheme}, {ending:?}: {found:?}");
        }
    }
}

#[test]
fn proxies_before_stopped_servers_do_not_stop_a_recovery() {
    let cluster = stuck(versions::etcd(), &[]);
    let proxies = [(1, ENDINGS[2]), (2, ENDINGS[4])];
    let proxies = proxies.map(|(member, ending)| EmptyProxy::at(cluster.endpoints()[member], ending));
    let mut run = Running::start(&cluster, &["recover", "run", "--yes", "-v", "--config", cluster.config()]);
    run.says("start-n1: done");
    // The members are to listen there themselves now.
    drop(proxies);
    let (code, text) = run.ends();
    assert_eq!(code, 0, "{text}");
    cluster.wait_for_quorum_state("healthy");
}
