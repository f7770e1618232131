//! HTTP servers for what real ones do not do on demand: an API server that keeps one Lease, and a gateway in front of a server.

use crate::common::Home;
use crate::common::mock_servers::server;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::sync::Mutex;

pub(super) struct Request {
    pub(super) method: String,
    pub(super) path: String,
    body: Vec<u8>,
}

/// `answer` returns a whole response; an empty one closes the connection. Returns `127.0.0.1:PORT`.
pub(super) fn serve_http(answer: impl Fn(&Request) -> Vec<u8> + Send + Sync + 'static) -> String {
    server(move |stream| {
        let mut reader = BufReader::new(&stream);
        while let Some(request) = read_request(&mut reader) {
            let response = answer(&request);
            if response.is_empty() || (&stream).write_all(&response).is_err() {
                return;
            }
        }
    })
}

fn read_request(reader: &mut impl BufRead) -> Option<Request> {
    let head: Vec<String> =
        reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    reader.read_exact(&mut body).ok()?;
    let mut words = head.first()?.split(' ').map(str::to_owned);
    Some(Request { method: words.next()?, path: words.next()?, body })
}

/// Each of `headers` ends with a line break.
pub(super) fn response(status: u16, headers: &str, body: &str) -> Vec<u8> {
    format!("HTTP/1.1 {status} X\r\n{headers}Content-Length: {}\r\n\r\n{body}", body.len()).into_bytes()
}

/// The response of the server at this URL.
pub(super) fn forward(request: &Request, url: &str) -> Vec<u8> {
    let Request { method, path, body } = request;
    let head = format!(
        "{method} {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: {}\r\n\r\n",
        body.len()
    );
    let mut answer = Vec::new();
    // Without a server, the client is disconnected.
    let _ = TcpStream::connect(url.trim_start_matches("http://")).and_then(|mut stream| {
        stream.write_all(&[head.as_bytes(), body].concat())?;
        stream.read_to_end(&mut answer)
    });
    answer
}

#[derive(Default)]
pub(super) struct LeaseStore(Mutex<Value>);

impl LeaseStore {
    /// Bytes that a real Lease has more, with its managed fields.
    const PADDING: usize = 1500;

    pub(super) fn answer(&self, request: &Request) -> Vec<u8> {
        let failure = |code| response(code, "", r#"{"kind": "Status", "details": {"kind": "leases"}}"#);
        let mut stored = self.0.lock().expect("no panic");
        if request.method != "GET" {
            let mut lease: Value = serde_json::from_slice(&request.body).expect("a Lease");
            let version = &mut lease["metadata"]["resourceVersion"];
            if *version != stored["metadata"]["resourceVersion"] {
                return failure(409);
            }
            let number: u64 = version.as_str().map_or(0, |text| text.parse().expect("a number"));
            *version = (number + 1).to_string().into();
            *stored = lease;
        }
        if stored.is_null() {
            return failure(404);
        }
        response(200, "", &(stored.to_string() + &" ".repeat(Self::PADDING)))
    }

    pub(super) fn is_released(&self) -> bool {
        self.0.lock().expect("no panic")["spec"]["holderIdentity"] == ""
    }
}

/// The arguments that name an API server at this address.
pub(super) fn lease_target(home: &Home, address: &str) -> Vec<String> {
    let kubeconfig = json!({
        "current-context": "c",
        "contexts": [{ "name": "c", "context": { "cluster": "k" } }],
        "clusters": [{ "name": "k", "cluster": { "server": format!("http://{address}") } }],
    });
    let path = home.file("kubeconfig", &kubeconfig.to_string());
    vec![format!("--kubeconfig={}", path.display()), "k8s://default".to_owned()]
}
