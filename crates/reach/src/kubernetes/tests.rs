use super::kubeconfig::read_context;
use super::*;
use crate::error::ErrorChain;
use std::collections::BTreeMap;

fn open(user: &str, server: &str) -> Result<ApiServer, ErrorChain> {
    let dir = tempfile::tempdir().expect("a directory");
    let path = dir.path().join("config");
    let text = format!(
        "apiVersion: v1\nkind: Config\ncurrent-context: c\npreferences: {{}}\n\
         contexts: [{{name: c, context: {{cluster: k, user: u, namespace: jobs}}}}]\n\
         clusters: [{{name: k, cluster: {{server: '{server}', insecure-skip-tls-verify: true}}}}]\n\
         users: [{{name: u, user: {user}}}]\n"
    );
    std::fs::write(&path, text).expect("written");
    let around = Surroundings { env: &BTreeMap::new(), sudo_uid: None, has_terminal: false };
    ApiServer::open(&ApiAccess { kubeconfig: Some(path), context: None }, around)
}

#[test]
fn the_current_context_decides() {
    for server in ["https://k:6443/", "k:6443"] {
        let api = open("{token: t}", server).expect("a server");
        assert_eq!((api.url.as_str(), api.namespace.as_str()), ("https://k:6443", "jobs"));
    }
}

#[test]
fn a_plain_connection_gets_no_login() {
    for user in ["{token: t}", "{username: u, password: p}", "{exec: {command: 'false'}}"] {
        assert!(open(user, "http://k").expect_err("refused").to_string().contains("not encrypted"), "{user}");
    }
}

#[test]
fn an_error_quotes_nothing_from_the_file() {
    for user in ["canary", "{token: canary, token: canary}", "{token: [canary]}", "{token: canary"] {
        let why = open(user, "https://k").expect_err("refused");
        assert!(why.to_string().contains("at line") && !why.to_string().contains("canary"), "{why}");
    }
}

#[test]
fn a_login_program_that_fails_is_named_without_its_output() {
    for (exec, wanted) in [
        (
            "{command: sh, args: [-c, 'echo canary; echo expired >&2; exit 1']}",
            "sh failed (exit status: 1): expired",
        ),
        ("{command: sh, args: [-c, 'echo canary']}", "did not print an ExecCredential"),
        ("{command: no-such-login, installHint: Install it}", "(no-such-login). Install it"),
        ("{command: sh, interactiveMode: Always}", "needs a terminal"),
        ("{command: sh, args: canary}", "unexpected value"),
    ] {
        let why = open(&format!("{{exec: {exec}}}"), "https://k").expect_err("refused");
        assert!(why.to_string().contains(wanted) && !why.to_string().contains("canary"), "{why}");
    }
    assert!(open("{token: t, exec: {command: 'false'}}", "https://k").is_ok(), "the token comes first");
}

#[test]
fn several_files_are_merged() {
    let dir = tempfile::tempdir().expect("a directory");
    let texts = [
        "",
        "current-context: c\nclusters: null\n\
         users: [{name: other}, {name: u, user: {tokenFile: token, client-key: '', exec: {command: bin/login}}}]",
        "current-context: d\ncontexts: [{name: c, context: {cluster: k, user: u}}, {name: e, context: {cluster: k, namespace: e}}]\n\
         clusters: [{name: k, cluster: {server: 'https://k'}}]\nusers: [{name: u, user: null}]",
    ];
    let paths = ["a", "b", "c"].map(|name| dir.path().join(name));
    paths.iter().zip(texts).for_each(|(path, text)| std::fs::write(path, text).expect("written"));
    let context = read_context(&paths, None, None).expect("a context");
    let beside = |name: &str| dir.path().join(name).display().to_string();
    assert_eq!(context.cluster.server.0.as_deref(), Some("https://k"));
    assert_eq!((context.user.token_file.0, context.user.client_key.0), (Some(beside("token")), None));
    assert_eq!(context.user.exec["command"], beside("bin/login"));
    assert_eq!(read_context(&paths, Some("e"), None).expect("a context").namespace, "e");
    assert!(
        read_context(&paths, Some("x"), None).is_err_and(|why| why.to_string().ends_with("(it has: c, e)"))
    );
}

/// Gives each request the next answer: its status with further headers, and its body.
fn serve_answers(answers: Vec<(&'static str, &'static str)>) -> ApiServer {
    use std::io::{BufRead, BufReader, Write};
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    std::thread::spawn(move || {
        for (head, body) in answers {
            let (mut client, _) = listener.accept().expect("a client");
            BufReader::new(&client).lines().map_while(Result::ok).find(String::is_empty);
            write!(
                client,
                "HTTP/1.1 {head}\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}",
                body.len()
            )
            .expect("sent");
        }
    });
    ApiServer::without_login(&url).expect("a client")
}

#[tokio::test]
async fn only_a_request_that_was_not_acted_on_is_repeated() {
    let deadline = Deadline::after(std::time::Duration::from_secs(120));
    let budget = r#"{"details":{"causes":[{"reason":"DisruptionBudget"}]}}"#;
    for (method, first, status) in [
        (Method::GET, ("429 Busy", "later"), 200),
        (Method::POST, ("429 Busy\r\nRetry-After: 0", ""), 200),
        (Method::GET, ("503 Busy\r\nRetry-After: 0", ""), 200),
        (Method::POST, ("503 Busy\r\nRetry-After: 0", ""), 503),
        (Method::POST, ("429 Busy", budget), 429),
        (Method::GET, ("429 Busy\r\nRetry-After: 18446744073709551615", ""), 429),
    ] {
        let answer = serve_answers(vec![first, ("200 OK", "")]).send(method, "/", None, deadline).await;
        assert_eq!(answer.expect("an answer").status, status, "{first:?}");
    }
    let api = serve_answers(vec![("429 Busy", "later"), ("403 Forbidden", "")]);
    let refusal = api.open_channels("/", deadline).await.err().expect("refused");
    assert_eq!(refusal.kind, TroubleKind::PermissionDenied);
}
