//! Names that members give themselves reach the terminal as text, and suggested commands as one word.

use crate::common::{Home, url};
use crate::readers::server::Server;
use crate::versions;
use std::process::Command;

/// Sets the terminal's title, and ends the command before it.
const NAME: &str = "n1\u{1b}]0;owned\u{7}\u{202e}; reboot";

#[test]
fn a_members_name_drives_no_terminal_and_is_one_word_of_a_command() {
    let peer = url();
    let cluster = format!("--initial-cluster={NAME}={peer}");
    let flags = [
        format!("--name={NAME}"),
        format!("--listen-peer-urls={peer}"),
        format!("--initial-advertise-peer-urls={peer}"),
        cluster,
    ];
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    let server = Server::start(versions::etcd(), &flags);
    let target = server.endpoint().replace("http://", "etcd://");
    let home = Home::new();
    let escaped = "n1\\x1b]0;owned\\x07\\u{202e}; reboot";

    let unknown = home.run(&["check", &target, "--before-restart", "n9"]).exits(64);
    let alive = home.run(&["member", "replace", &target, NAME, "--yes"]).exits(4);
    let saved = home.run(&["snapshot", "save", &target, "."]).exits(0);
    for ran in [&unknown, &alive, &saved] {
        let all = format!("{}{}", ran.stdout, ran.stderr);
        assert!(!all.contains(['\u{1b}', '\u{7}', '\u{202e}']), "{all:?}");
        assert!(all.contains(escaped), "{all}");
    }
    let one_word = format!("quorate member remove {target} '{escaped}'");
    assert!(alive.stderr.contains(&one_word), "{}", alive.stderr);
}

/// A peer URL that begins with `-` is data of curl's, not an option: `-K` would have it read other options from a file.
#[test]
fn a_peer_url_is_no_option_of_curl_in_a_script() {
    let home = Home::new();
    let proof = home.path("proof");
    home.file("members", &format!("trace-ascii = \"{}\"\nurl = \"file:///etc/hostname\"\n", proof.display()));
    let script = concat!(
        include_str!("../../../src/render/script/lib.sh"),
        include_str!("../../../src/render/script/etcd.sh"),
        "\nETCDCTL=false\nsilent none 0 -K. || :\n"
    );
    let output =
        Command::new("sh").args(["-c", script]).current_dir(home.path(".")).output().expect("sh runs");
    assert!(!proof.exists(), "curl took the URL for an option: {}", String::from_utf8_lossy(&output.stderr));
}
