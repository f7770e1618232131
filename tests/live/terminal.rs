//! What commands draw on a terminal, which `script` provides.

use crate::common::{Finish, Home};
use std::process::{Command, Stdio};

const LOST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/facts/lost.json");

/// What a command draws on a terminal with these variables.
fn on_a_terminal(variables: &[(&str, &str)], words: &str) -> Vec<u8> {
    let home = Home::new();
    let mut script = Command::new("script");
    script.args(["-qec", &format!("{} {words}", env!("CARGO_BIN_EXE_quorate")), "/dev/null"]);
    script.current_dir(home.path("")).env_clear().env("PATH", "/usr/bin:/bin").env("HOME", home.path(""));
    script.stdin(Stdio::null()).envs(variables.iter().copied());
    script.output().expect("script, of util-linux, runs").stdout
}

#[test]
fn terminals_that_want_no_escapes_get_none() {
    let check = format!("check --facts {LOST}");
    let lab = "lab kill";
    let watch = "status etcd://127.0.0.1:1 --watch=100ms --count 2";
    for words in [check.as_str(), watch, "--help", "explain quorum-lost", lab, "size 3"] {
        let drawn = on_a_terminal(&[("TERM", "dumb")], words);
        assert!(!drawn.is_empty() && !drawn.contains(&0x1b), "{words}: {}", String::from_utf8_lossy(&drawn));
    }
    for variable in [("NO_COLOR", "1"), ("CLICOLOR", "0")] {
        let drawn = on_a_terminal(&[("TERM", "xterm"), variable], &check);
        assert!(!drawn.is_empty() && !drawn.contains(&0x1b), "{variable:?}");
    }
    assert!(on_a_terminal(&[("TERM", "xterm")], &check).contains(&0x1b), "a terminal is coloured");
    let forced = Home::new().quorate().args(["check", "--facts", LOST]).env("CLICOLOR_FORCE", "1").finish();
    assert!(forced.stdout.contains('\x1b'), "CLICOLOR_FORCE");
}
