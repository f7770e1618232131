//! A run that is killed after it has printed certain words, however late the test reads them.

use crate::cluster::Cluster;
use rustix::pipe::{PipeFlags, fcntl_setpipe_size, pipe_with};
use std::process::{Command, Stdio};

/// The size of a pipe that holds one write.
const PAGE: usize = 4096;

/// Runs a recovery and kills it with SIGKILL when it says this.
pub(crate) fn runs_until(cluster: &Cluster, words: &str, options: &[&str]) {
    let mut run = cluster.home.quorate();
    run.args(["recover", "run", "--yes", "--config", cluster.config()]).args(options);
    kill_when_it_says(run, words);
}

/// Its stderr is a pipe that holds one write, and a line takes two: its text and its end. So quorate blocks in the line after
/// these words, and with -v it begins and ends each step with a line.
pub(crate) fn kill_when_it_says(mut command: Command, words: &str) {
    let (messages, stderr) = pipe_with(PipeFlags::DIRECT | PipeFlags::CLOEXEC).expect("a pipe");
    fcntl_setpipe_size(&messages, PAGE).expect("a smaller pipe");
    let mut run = command.arg("-v").stdout(Stdio::null()).stderr(stderr).spawn().expect("quorate starts");
    // It keeps the pipe open.
    drop(command);

    let (mut said, mut message) = (String::new(), [0; PAGE]);
    while !(said.contains(words) && said.ends_with('\n')) {
        let length = rustix::io::read(&messages, &mut message).expect("a message");
        assert!(length > 0, "it ended without {words}: {said}");
        said.push_str(&String::from_utf8_lossy(&message[..length]));
    }
    run.kill().expect("killed");
    run.wait().expect("ended");
}
