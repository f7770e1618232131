//! Servers, files and addresses that do not look like those of the lab.

mod certificates;
mod consul_agents;
mod consul_new_leader;
mod endpoints;
mod key_stores;
mod zookeeper_kerberos;
mod properties;
mod units;
mod zookeeper_login;

use crate::common::{CommandResult, Home};
use std::process::{Child, Command, Stdio};

/// Runs a shell script in the home.
#[track_caller]
fn shell(home: &Home, script: &str) -> String {
    let output =
        Command::new("sh").args(["-ec", script]).current_dir(home.path("")).output().expect("sh runs");
    assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// quorate with the words of a line, and variables.
fn run(home: &Home, line: &str, variables: &[(&str, &str)]) -> CommandResult {
    let output = home.quorate().args(line.split(' ')).envs(variables.iter().copied()).output();
    CommandResult::new(format!("{variables:?} {line}"), &output.expect("quorate starts"))
}

/// A server that no lab starts. It ends with this.
struct Server(Child);

impl Server {
    fn start(home: &Home, program: impl AsRef<std::ffi::OsStr>, line: &str) -> Server {
        let mut command = Command::new(program);
        command.args(line.split_whitespace()).current_dir(home.path(""));
        Server(command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("it starts"))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
