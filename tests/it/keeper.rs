//! ClickHouse Keeper. No server of it can be installed here, so these answer as its manual shows.

use crate::common::mock_servers::server;
use crate::common::{CommandResult, Home};
use std::io::{Read, Write};

fn run(home: &Home, line: &str) -> CommandResult {
    home.run(&line.split(' ').collect::<Vec<_>>())
}

fn start_keepers(answers: [String; 3]) -> String {
    let addresses = answers.map(|answer| {
        server(move |mut stream| {
            let mut word = [0; 4];
            if stream.read_exact(&mut word).is_ok() && &word == b"srvr" {
                let _ = stream.write_all(answer.as_bytes());
            }
        })
    });
    format!("zk://{}", addresses.join(","))
}

#[test]
fn the_quorum_of_keeper_is_reported_and_nothing_is_changed() {
    let home = Home::new();
    let srvr = |(mode, zxid)| {
        format!("ClickHouse Keeper version: v25.3.2.39-lts-0\nZxid: {zxid}\nMode: {mode}\nNode count: 4\n")
    };
    // Its zxid has no epoch in the upper half.
    let target =
        start_keepers([("leader", "0xffffffff"), ("follower", "0x100000000"), ("follower", "34")].map(srvr));
    let report = run(&home, &format!("check {target} --timeout=20s -o json"))
        .shows(&["this is ClickHouse Keeper"])
        .json();
    assert_eq!(report["clusters"][0]["quorum"]["serving"], 3, "{report:#}");
    run(&home, &format!("check {target} --timeout=20s --only=jvm")).shows(&["Keeper"]);
    let lost = start_keepers([(); 3].map(|()| "This instance is not currently serving requests".to_owned()));
    let ran = run(&home, &format!("check {lost} --timeout=20s")).exits(2).shows(&["QUORUM LOST", "Keeper"]);
    assert!(!ran.stdout.contains("quorate recover"), "{}", ran.stdout);
    run(&home, &format!("recover plan {lost}")).exits(4).shows(&["Keeper"]);
}
