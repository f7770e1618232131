//! A connection to a server that can be interrupted without being closed, as by a firewall that drops packets.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The proxy's threads end with their connections, and with this process.
pub struct Proxy {
    pub port: u16,
    is_cut: Arc<AtomicBool>,
}

impl Proxy {
    /// Listens on the loopback interface. `server`: `HOST:PORT`, or a URL with that.
    pub fn start(server: &str) -> io::Result<Proxy> {
        let server = server.split_once("://").map_or(server, |(_, address)| address).to_owned();
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let port = listener.local_addr()?.port();
        let is_cut = Arc::new(AtomicBool::new(false));
        let cut = Arc::clone(&is_cut);
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                // Without a server, the client is disconnected.
                let _ = TcpStream::connect(&server).and_then(|server| connect_both(client, server, &cut));
            }
        });
        Ok(Proxy { port, is_cut })
    }

    /// After this call, the proxy forwards nothing.
    pub fn cut(&self) {
        self.is_cut.store(true, Ordering::Relaxed);
    }

    /// What was held back passes now.
    pub fn restore(&self) {
        self.is_cut.store(false, Ordering::Relaxed);
    }
}

fn connect_both(client: TcpStream, server: TcpStream, is_cut: &Arc<AtomicBool>) -> io::Result<()> {
    for (from, to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
        let is_cut = Arc::clone(is_cut);
        thread::spawn(move || forward(from, to, &is_cut));
    }
    Ok(())
}

fn forward(mut from: TcpStream, mut to: TcpStream, is_cut: &AtomicBool) {
    let mut piece = [0; 8192];
    while let Ok(count @ 1..) = from.read(&mut piece) {
        while is_cut.load(Ordering::Relaxed) {
            thread::sleep(POLL_INTERVAL);
        }
        if to.write_all(&piece[..count]).is_err() {
            break;
        }
    }
    let _ = to.shutdown(Shutdown::Both);
}
