use super::*;
use crate::facts::BackendKind;
use crate::target::Target;
use crate::transport::limits::MAX_BODY_BYTES;
use std::io::{Read, Write};
use std::time::Duration;

/// Returns the URL of a server whose answers are as long as one answer may be.
fn serve_longest_answers() -> String {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    std::thread::spawn(move || {
        let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {MAX_BODY_BYTES}\r\n\r\n");
        let answer = [head.into_bytes(), vec![b' '; MAX_BODY_BYTES]].concat();
        for mut client in listener.incoming().flatten() {
            while matches!(client.read(&mut [0; 4096]), Ok(1..)) && client.write_all(&answer).is_ok() {}
        }
    });
    url
}

#[tokio::test]
async fn only_the_client_of_an_observation_can_be_used_up() {
    crate::transport::tls::install_provider();
    let mut target = Target::new("test".into(), BackendKind::Consul, Vec::new());
    let credentials = Credentials::take_from(&mut target, |_| None).expect("no files");
    let clients = [
        (HttpClient::new(&TlsMaterial::anonymous()), true),
        (HttpClient::with_credentials(&credentials), true),
        (HttpClient::for_one_observation(&credentials), false),
    ];
    for (client, lasts) in clients {
        let client = client.expect("a client");
        let url = serve_longest_answers();
        let deadline = Deadline::after(Duration::from_secs(90));
        for _ in 0..MAX_TOTAL_BYTES / MAX_BODY_BYTES {
            client.get(&url, deadline).await.expect("within the limit");
        }
        assert_eq!(client.get(&url, deadline).await.is_ok(), lasts);
    }
}
