//! Listings page by page, against scripted answers: a real store needs a thousand objects for each page.

use super::*;
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::sync::mpsc::{Receiver, channel};

/// Gives the answers in turn, and passes on the first line of each request.
fn open_scripted(answers: Vec<(u16, String)>) -> (Bucket, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let endpoint = format!("http://{}", listener.local_addr().expect("its address"));
    let (sender, requests) = channel();
    std::thread::spawn(move || {
        for ((status, body), stream) in answers.into_iter().zip(listener.incoming().flatten()) {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            sender.send(head[0].clone()).expect("sent");
            let length = body.len();
            write!(
                &stream,
                "HTTP/1.1 {status} X\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n{body}"
            )
            .expect("written");
        }
    });
    let env = [
        ("AWS_ENDPOINT_URL", endpoint.as_str()),
        ("AWS_SKIP_SIGNATURE", "true"),
        ("AWS_EC2_METADATA_DISABLED", "true"),
    ];
    let env = env.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    (Bucket::open("s3://b/p", &Access { env, ..Access::default() }).expect("a bucket"), requests)
}

fn page(names: &[&str], token: &str) -> (u16, String) {
    let row = |name| {
        format!(
            "<Contents><Key>p/d/{name}</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
        )
    };
    let rows: String = names.iter().map(row).collect();
    (
        200,
        format!(
            "<ListBucketResult>{rows}<NextContinuationToken>{token}</NextContinuationToken></ListBucketResult>"
        ),
    )
}

#[test]
fn a_page_is_asked_for_only_when_it_is_needed_and_again_after_a_fault() {
    // The store ignores the start of the listing, and has an object for the folder.
    let first = page(&["", "1", "2", "3"], "second");
    let (bucket, requests) =
        open_scripted(vec![first, (503, String::new()), page(&["4", "5"], "third"), page(&["6"], "")]);
    let mut names = Vec::new();
    let mut visit = |file: ObjectEntry| {
        names.push(file.name);
        if names.len() == 4 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };
    bucket.visit_files("d", "1", &mut visit).expect("a listing");
    assert_eq!(names, ["2", "3", "4", "5"]);
    let requests: Vec<String> = requests.try_iter().collect();
    assert_eq!(requests.len(), 3, "{requests:?}");
    assert!(requests[0].contains("start-after=p%2Fd%2F1"), "{requests:?}");
    assert!(requests[1..].iter().all(|line| line.contains("continuation-token=second")), "{requests:?}");
}

#[test]
fn a_listing_has_all_pages_and_ends() {
    let (bucket, _requests) = open_scripted(vec![page(&["1"], "second"), page(&["2"], "")]);
    assert_eq!(bucket.list("d").expect("a listing").files.len(), 2);
    let (bucket, _requests) = open_scripted(vec![page(&["1"], "same"), page(&["1"], "same")]);
    assert!(bucket.list("d").expect_err("an error").failure.to_string().contains("the same page"));
}
