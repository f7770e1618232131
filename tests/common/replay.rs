//! Servers that repeat what three real ones have answered: pages, calls of gRPC, and the words and reads of ZooKeeper.
//! `tests/clusters/recording.py` writes the recordings.

use hyper::body::Bytes;
use hyper::http::{HeaderMap, HeaderValue, Response};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};

/// Stands for the first three numbers of each address. A replay's network is as long, so lengths in binary answers stay right.
const RECORDED_NETWORK: &str = "198.51.100";
/// ZooKeeper's error for a missing znode.
const NO_NODE: i32 = -101;

#[derive(Clone)]
pub struct Page {
    pub status: u16,
    pub headers: BTreeMap<String, String>,
    pub body: Vec<u8>,
}

/// By `HOST:PORT` and request.
pub type Pages = BTreeMap<(String, String), Page>;

#[derive(Default)]
pub struct Shared {
    pub pages: Pages,
    /// Which address has got which token of Vault.
    pub tokens: BTreeSet<(String, String)>,
}

/// Each server has an address of its own, and its recorded ports. They end with the test process.
pub struct Replay {
    pub hosts: [String; 3],
    /// When the recording was made, if an answer tells it.
    pub recorded_at: Option<jiff::Timestamp>,
    shared: Arc<Mutex<Shared>>,
}

impl Replay {
    pub fn start(recording: &Path) -> Replay {
        let file = std::fs::File::open(recording).expect("a recording");
        let recorded = std::io::read_to_string(flate2::read::GzDecoder::new(file)).expect("text");
        let mut tries = (0..10).map(|_| format!("127.{}.{}", fastrand::u8(100..250), fastrand::u8(10..100)));
        tries
            .find_map(|network| Replay::start_in(&network, &recorded))
            .expect("its ports are free on loopback")
    }

    fn start_in(network: &str, recorded: &str) -> Option<Replay> {
        let (mut pages, mut recorded_at) = (Pages::new(), None);
        for line in recorded.replace(RECORDED_NETWORK, network).lines() {
            let (address, request, status, mut headers, body): (_, _, _, BTreeMap<String, String>, String) =
                serde_json::from_str(line).expect("a recorded answer");
            let date = headers.remove("Date").and_then(|date| jiff::fmt::rfc2822::parse(&date).ok());
            recorded_at = recorded_at.max(date.map(|date| date.timestamp()));
            let body = body.chars().map(|byte| u8::try_from(byte).expect("a byte")).collect();
            pages.insert((address, request), Page { status, headers, body });
        }
        let addresses: BTreeSet<String> = pages.keys().map(|(address, _)| address.clone()).collect();
        let listeners: Option<Vec<TcpListener>> =
            addresses.iter().map(|at| TcpListener::bind(at).ok()).collect();
        let shared = Arc::new(Mutex::new(Shared { pages, ..Shared::default() }));
        for (listener, address) in listeners?.into_iter().zip(addresses) {
            let server = Server { address, shared: shared.clone() };
            std::thread::spawn(move || server.serve(&listener));
        }
        Some(Replay { hosts: [1, 2, 3].map(|number| format!("{network}.{number}")), recorded_at, shared })
    }

    pub fn lock(&self) -> MutexGuard<'_, Shared> {
        self.shared.lock().expect("no server panics")
    }
}

struct Server {
    address: String,
    shared: Arc<Mutex<Shared>>,
}

impl Server {
    fn serve(&self, listener: &TcpListener) {
        std::thread::scope(|scope| {
            for stream in listener.incoming().flatten() {
                scope.spawn(move || self.answer(stream));
            }
        });
    }

    /// A page that was recorded without a query answers each query.
    fn find(&self, request: &str) -> Option<Page> {
        let shared = self.shared.lock().ok()?;
        let mut requests = [request, request.split('?').next()?].into_iter();
        requests.find_map(|request| shared.pages.get(&(self.address.clone(), request.to_owned()))).cloned()
    }

    fn answer(&self, mut stream: TcpStream) -> Option<()> {
        let mut first = [0; 4];
        stream.set_nodelay(true).ok()?;
        stream.peek(&mut first).ok()?;
        match first {
            [b'P', b'R', b'I', b' '] => self.answer_grpc(stream),
            [b'A'..=b'Z', ..] => self.answer_http(stream),
            [b'a'..=b'z', ..] => {
                stream.read_exact(&mut first).ok()?;
                stream.write_all(&self.find(str::from_utf8(&first).ok()?)?.body).ok()?;
                // Unread bytes would reset the connection.
                stream.shutdown(Shutdown::Write).ok()?;
                stream.read_to_end(&mut Vec::new()).ok().map(drop)
            }
            [0, 0, 0, 1..=255] => self.answer_session(stream),
            // Such as an attempt at TLS.
            _ => None,
        }
    }

    fn answer_http(&self, mut stream: TcpStream) -> Option<()> {
        let lines = BufReader::new(&stream).lines().map_while(Result::ok);
        let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
        let mut headers = head.iter().filter_map(|line| line.split_once(": "));
        let token = headers.find(|(name, _)| name.eq_ignore_ascii_case("x-vault-token"));
        self.shared
            .lock()
            .ok()?
            .tokens
            .extend(token.map(|(_, token)| (self.address.clone(), token.to_owned())));
        let missing = Page { status: 404, headers: BTreeMap::new(), body: Vec::new() };
        let Page { status, headers, body } = self.find(head.first()?.split(' ').nth(1)?).unwrap_or(missing);
        let headers: String = headers.iter().flat_map(|(name, value)| [name, ": ", value, "\r\n"]).collect();
        let printer = jiff::fmt::rfc2822::DateTimePrinter::new();
        let date = printer.timestamp_to_rfc9110_string(&jiff::Timestamp::now()).ok()?;
        let head = format!(
            "HTTP/1.0 {status} Recorded\r\n{headers}Date: {date}\r\nContent-Length: {}\r\n\r\n",
            body.len()
        );
        stream.write_all(&[head.as_bytes(), &body].concat()).ok()
    }

    fn answer_grpc(&self, stream: TcpStream) -> Option<()> {
        stream.set_nonblocking(true).ok()?;
        tokio::runtime::Builder::new_current_thread().enable_io().build().ok()?.block_on(async {
            let mut connection =
                h2::server::handshake(tokio::net::TcpStream::from_std(stream).ok()?).await.ok()?;
            // A request that is dropped before its body has arrived is reset.
            let mut requests = Vec::new();
            loop {
                let (request, mut reply) = connection.accept().await?.ok()?;
                let page = self.find(request.uri().path());
                let head = Response::builder().header("content-type", "application/grpc").body(()).ok()?;
                let mut body = reply.send_response(head, false).ok()?;
                // 12 is "unimplemented".
                let status = HeaderValue::from(if page.is_some() { 0 } else { 12 });
                body.send_data(Bytes::from(page.map(|page| page.body).unwrap_or_default()), false).ok()?;
                body.send_trailers(HeaderMap::from_iter([("grpc-status".parse().ok()?, status)])).ok()?;
                requests.push(request);
            }
        })
    }

    /// A read of ZooKeeper is recorded by its opcode and path, without its xid.
    fn answer_session(&self, stream: TcpStream) -> Option<()> {
        let read = || {
            let mut length = [0; 4];
            (&stream).read_exact(&mut length).ok()?;
            let mut frame = vec![0; usize::try_from(u32::from_be_bytes(length)).ok()?];
            (&stream).read_exact(&mut frame).ok().map(|()| frame)
        };
        let write = |frame: Vec<u8>| {
            (&stream).write_all(&[&u32::try_from(frame.len()).ok()?.to_be_bytes(), &frame[..]].concat()).ok()
        };
        // A session's id begins with that of its server, and then has the time of that server's start.
        let server: i64 = self.address.rsplit(['.', ':']).nth(1)?.parse().ok()?;
        let timeout = read()?.get(12..16)?.to_vec();
        write(
            [
                &[0; 4],
                &timeout[..],
                &(server << 56 | server << 32).to_be_bytes(),
                &16_i32.to_be_bytes(),
                &[0; 17],
            ]
            .concat(),
        )?;
        loop {
            let request = read()?;
            let number = |at: usize| Some(i32::from_be_bytes(*request.get(at..)?.first_chunk()?));
            let path = number(8).and_then(|length| request.get(12..12 + usize::try_from(length).ok()?));
            let recorded =
                self.find(&format!("{} {}", number(4)?, String::from_utf8_lossy(path.unwrap_or_default())));
            let error = if path.is_some() { NO_NODE } else { 0 };
            let reply =
                recorded.map_or_else(|| [&[0; 8][..], &error.to_be_bytes()].concat(), |page| page.body);
            write([&request[..4], &reply].concat())?;
        }
    }
}
