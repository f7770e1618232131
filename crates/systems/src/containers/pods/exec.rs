//! Commands in the container of a server.

use super::{StatefulSetPods, read_list, read_text};
use crate::deadline::Deadline;
use crate::host::{CommandOutput, OUTPUT_LIMIT, STDERR_LIMIT};
use crate::kubernetes::{Frame, encode};
use serde_json::Value;
use std::fs::File;
use std::io::Write;

const STDOUT: u8 = 1;
const STDERR: u8 = 2;

impl StatefulSetPods {
    /// Only the status at its end shows that the output is whole.
    pub(super) async fn run_in_pod(
        &self,
        pod: &str,
        argv: &[&str],
        mut into: Option<&File>,
        deadline: Deadline,
    ) -> Result<CommandOutput, String> {
        let words: String = argv.iter().map(|word| format!("&command={}", encode(word))).collect();
        let request = format!("exec?container={}&stdout=true&stderr=true{words}", encode(&self.container));
        let opened = self.api.open_channels(&self.pod_path(pod, &request), deadline).await;
        let mut channels =
            opened.map_err(|trouble| format!("no exec in the pod {pod}: {}", trouble.detail))?;
        let mut output = CommandOutput { code: 0, stdout: Vec::new(), stderr: Vec::new(), truncated: false };
        loop {
            match (channels.receiver.receive().await, &mut into) {
                (Frame::Data(STDOUT, bytes), Some(file)) => {
                    file.write_all(&bytes).map_err(|error| error.to_string())?
                }
                (Frame::Data(STDOUT, bytes), None) => {
                    output.truncated |= output.stdout.len() + bytes.len() > OUTPUT_LIMIT;
                    output.stdout.extend(bytes.iter().take(OUTPUT_LIMIT - output.stdout.len()));
                }
                (Frame::Data(STDERR, bytes), _) => {
                    output.stderr.extend(bytes.iter().take(STDERR_LIMIT - output.stderr.len()))
                }
                (Frame::Data(_, status), _) => {
                    return Ok(CommandOutput { code: read_exit_code(&status)?, ..output });
                }
                (Frame::Closed | Frame::Broken, _) => {
                    return Err(format!("the connection to the pod {pod} broke"));
                }
            }
        }
    }
}

/// The error says why the command did not run.
fn read_exit_code(status: &[u8]) -> Result<i32, String> {
    let status: Value = serde_json::from_slice(status).unwrap_or_default();
    let cause = read_list(&status["details"]["causes"]).iter().find(|cause| cause["reason"] == "ExitCode");
    match cause.and_then(|cause| read_text(&cause["message"]).parse().ok()) {
        Some(code) => Ok(code),
        None if status["status"] == "Success" => Ok(0),
        None => Err(format!("the command did not run: {}", read_text(&status["message"]))),
    }
}
