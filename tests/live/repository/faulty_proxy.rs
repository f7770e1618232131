//! A proxy on loopback before a real store. It does to chosen requests what a real store will not do on demand.

use super::{Vault, finish};
use crate::common::CommandResult;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::Duration;

#[derive(Debug, Clone)]
pub(super) struct Request {
    pub(super) method: String,
    /// With its query.
    pub(super) path: String,
    /// The names are in lower case.
    headers: Vec<(String, String)>,
    /// A rule does not see it.
    pub(super) start_of_body: String,
}

impl Request {
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(found, _)| found == name).map(|(_, value)| value.as_str())
    }

    pub(super) fn is(&self, method: &str, ending: &str) -> bool {
        self.method == method && self.path.ends_with(ending)
    }
}

#[derive(Clone)]
pub(super) enum Treatment {
    Pass,
    /// The store does not see the request.
    Answer(u16, String),
    /// The store carries it out, and the client gets this answer, or none.
    PassAndReplace(Option<(u16, String)>),
    /// Only for requests without a signature.
    PassWithout(&'static str),
    /// The connection ends after this many bytes of the body of the answer.
    Cut(usize),
    /// The same, but the connection stays open.
    Freeze(usize),
    Hang,
    /// The body of the request is read with this pause after every 64 KiB.
    Throttle(Duration),
}

pub(super) fn error_body(code: &str, message: &str) -> String {
    format!("<Error><Code>{code}</Code><Message>{message}</Message></Error>")
}

pub(super) fn refuse(status: u16, code: &str) -> Treatment {
    Treatment::Answer(status, error_body(code, "as the test wants it"))
}

type Rule = Box<dyn FnMut(&Request) -> Treatment + Send>;

struct State {
    rule: Rule,
    requests: Vec<Request>,
}

pub(super) struct FaultyProxy {
    pub(super) url: String,
    state: Arc<Mutex<State>>,
}

impl FaultyProxy {
    pub(super) fn start(vault: &Vault) -> FaultyProxy {
        FaultyProxy::start_with(vault, None)
    }

    pub(super) fn start_with(vault: &Vault, tls: Option<Arc<rustls::ServerConfig>>) -> FaultyProxy {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let scheme = if tls.is_some() { "https" } else { "http" };
        let url = format!("{scheme}://{}", listener.local_addr().expect("its address"));
        let state = Arc::new(Mutex::new(State { rule: Box::new(|_| Treatment::Pass), requests: Vec::new() }));
        let (store, shared) = (vault.address, state.clone());
        std::thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let (state, tls) = (shared.clone(), tls.clone());
                std::thread::spawn(move || match tls {
                    Some(tls) => {
                        let session = rustls::ServerConnection::new(tls).expect("a session");
                        serve(rustls::StreamOwned::new(session, client), store, &state)
                    }
                    None => serve(client, store, &state),
                });
            }
        });
        FaultyProxy { url, state }
    }

    /// It also forgets the requests so far.
    pub(super) fn set_rule(&self, rule: impl FnMut(&Request) -> Treatment + Send + 'static) {
        *self.state.lock().expect("the state") = State { rule: Box::new(rule), requests: Vec::new() };
    }

    /// The first requests that match get one treatment each.
    pub(super) fn treat_in_turn(&self, matches: fn(&Request) -> bool, treatments: Vec<Treatment>) {
        let mut treatments = treatments.into_iter();
        self.set_rule(move |request| {
            matches(request).then(|| treatments.next()).flatten().unwrap_or(Treatment::Pass)
        });
    }

    pub(super) fn find_requests(&self, matches: impl Fn(&Request) -> bool) -> Vec<Request> {
        let state = self.state.lock().expect("the state");
        state.requests.iter().filter(|request| matches(request)).cloned().collect()
    }

    pub(super) fn run(&self, command: &mut Command) -> CommandResult {
        finish(command.env("AWS_ENDPOINT_URL", &self.url))
    }
}

fn read_head(client: &mut impl BufRead) -> io::Result<Request> {
    let mut lines = client.lines();
    let first = lines.next().ok_or(io::ErrorKind::UnexpectedEof)??;
    let mut words = first.split(' ').map(str::to_owned);
    let headers = lines.map_while(|line| {
        line.ok()?.split_once(':').map(|(name, value)| (name.to_lowercase(), value.trim().to_owned()))
    });
    Ok(Request {
        method: words.next().unwrap_or_default(),
        path: words.next().unwrap_or_default(),
        headers: headers.collect(),
        start_of_body: String::new(),
    })
}

fn ask_store(store: SocketAddr, request: &Request, body: &[u8]) -> io::Result<Vec<u8>> {
    let headers: Vec<String> =
        request.headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
    let head = format!(
        "{} {} HTTP/1.1\r\n{}connection: close\r\n\r\n",
        request.method,
        request.path,
        headers.concat()
    );
    let mut stream = TcpStream::connect(store)?;
    // A store may answer and close before it has read the body.
    let _ = stream.write_all(&[head.as_bytes(), body].concat());
    let mut answer = Vec::new();
    match stream.read_to_end(&mut answer) {
        Err(error) if answer.is_empty() => Err(error),
        _ => Ok(answer),
    }
}

fn format_answer(status: u16, body: &str) -> Vec<u8> {
    format!("HTTP/1.1 {status} Test\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len())
        .into_bytes()
}

/// One request on each connection.
fn serve(client: impl Read + Write, store: SocketAddr, state: &Mutex<State>) -> io::Result<()> {
    let mut client = BufReader::new(client);
    let mut request = read_head(&mut client)?;
    let treatment = (state.lock().expect("the state").rule)(&request);
    let mut body =
        vec![0; request.header("content-length").map_or(0, |text| text.parse().expect("a length"))];
    for piece in body.chunks_mut(64 << 10) {
        client.read_exact(piece)?;
        if let Treatment::Throttle(pause) = treatment {
            std::thread::sleep(pause);
        }
    }
    request.start_of_body = String::from_utf8_lossy(&body[..body.len().min(1000)]).into_owned();
    state.lock().expect("the state").requests.push(request.clone());
    if let Treatment::PassWithout(header) = treatment {
        request.headers.retain(|(name, _)| name != header);
    }
    let answer = match &treatment {
        Treatment::Hang => Vec::new(),
        Treatment::Answer(status, body) => format_answer(*status, body),
        Treatment::PassAndReplace(other) => {
            ask_store(store, &request, &body)?;
            other.as_ref().map(|(status, body)| format_answer(*status, body)).unwrap_or_default()
        }
        Treatment::Cut(bytes) | Treatment::Freeze(bytes) => {
            let mut answer = ask_store(store, &request, &body)?;
            answer
                .truncate(answer.windows(4).position(|end| end == b"\r\n\r\n").expect("a head") + 4 + bytes);
            answer
        }
        _ => ask_store(store, &request, &body)?,
    };
    client.get_mut().write_all(&answer)?;
    client.get_mut().flush()?;
    if matches!(treatment, Treatment::Hang | Treatment::Freeze(_)) {
        io::copy(&mut client, &mut io::sink())?;
    }
    Ok(())
}
