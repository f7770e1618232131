//! Members that are hostile: what they report receives no credentials, takes no more than a limit, and drives no terminal.

mod credentials;
mod limits;
mod text;

use crate::common::{CommandResult, Home};
use std::fs::File;
use std::process::Output;
use std::time::Duration;

/// Runs quorate to its end; also the most memory that it had, in bytes.
fn run_measured(home: &Home, args: &[&str]) -> (CommandResult, u64) {
    let [stdout, stderr] = ["stdout", "stderr"].map(|name| home.path(name));
    let file = |path| File::create(path).expect("a file");
    let mut command = home.quorate();
    let mut child = command.args(args).stdout(file(&stdout)).stderr(file(&stderr)).spawn().expect("starts");
    let about = format!("/proc/{}/status", child.id());
    let mut most = 0;
    let status = loop {
        let text = std::fs::read_to_string(&about).unwrap_or_default();
        let peak = text.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB"));
        most =
            peak.and_then(|kilobytes| kilobytes.parse().ok()).map_or(most, |kilobytes: u64| kilobytes << 10);
        if let Some(status) = child.try_wait().expect("is ours") {
            break status;
        }
        std::thread::sleep(Duration::from_millis(5));
    };
    let [stdout, stderr] = [stdout, stderr].map(|path| std::fs::read(path).expect("is there"));
    (CommandResult::new(args.join(" "), &Output { status, stdout, stderr }), most)
}
