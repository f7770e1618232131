//! A connection to a server that stalls in the middle of a snapshot.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// A line to a server that passes everything on until it is told to stall: then no more than so many bytes of each
/// connection come back.
pub(crate) struct Line {
    pub(crate) url: String,
    stalls: Arc<AtomicBool>,
    stalled: Arc<AtomicBool>,
}

/// Answers of a server are shorter than this, a snapshot is longer.
const PASSES: usize = 4 << 20;

impl Line {
    /// To `http://host:port`.
    pub(crate) fn to(endpoint: &str) -> Line {
        let target = endpoint.strip_prefix("http://").expect("a plain URL").to_owned();
        let listener = TcpListener::bind(crate::common::free_address()).expect("a free port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let (stalls, stalled) = (Arc::new(AtomicBool::new(true)), Arc::new(AtomicBool::new(false)));
        let flags = (Arc::clone(&stalls), Arc::clone(&stalled));
        let address = listener.local_addr().expect("an address");
        std::thread::spawn(move || {
            let mut listener = Some(listener);
            loop {
                std::thread::sleep(Duration::from_millis(5));
                // Where no process listens behind it, no process listens here.
                let Ok(server) = TcpStream::connect(&target) else {
                    listener = None;
                    continue;
                };
                let open = listener.get_or_insert_with(|| TcpListener::bind(address).expect("the same port"));
                open.set_nonblocking(true).expect("set");
                let Ok((client, _)) = open.accept() else { continue };
                client.set_nonblocking(false).expect("set");
                let (up, down) = (client.try_clone(), server.try_clone());
                let (Ok(client_2), Ok(server_2)) = (up, down) else { continue };
                let flags = flags.clone();
                std::thread::spawn(move || pass(client, server, |_| {}));
                std::thread::spawn(move || {
                    pass(server_2, client_2, |passed| {
                        while passed > PASSES && flags.0.load(Ordering::SeqCst) {
                            flags.1.store(true, Ordering::SeqCst);
                            std::thread::sleep(Duration::from_millis(10));
                        }
                    });
                });
            }
        });
        Line { url, stalls, stalled }
    }

    /// Whether something is held back.
    pub(crate) fn is_stalled(&self) -> bool {
        self.stalled.load(Ordering::SeqCst)
    }

    /// Lets everything pass from here on.
    pub(crate) fn goes_on(&self) {
        self.stalls.store(false, Ordering::SeqCst);
    }
}

fn pass(mut from: TcpStream, mut to: TcpStream, before: impl Fn(usize)) {
    let (mut piece, mut passed) = (vec![0; 16 << 10], 0);
    while let Ok(count @ 1..) = from.read(&mut piece) {
        passed += count;
        before(passed);
        if to.write_all(&piece[..count]).is_err() {
            break;
        }
    }
    let _ = to.shutdown(std::net::Shutdown::Both);
}
