//! Commands in the containers of a pod.

use super::{StatefulSetPods, read_list, read_text};
use crate::deadline::Deadline;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::host::{CommandOutput, OUTPUT_LIMIT, STDERR_LIMIT};
use crate::kubernetes::{Frame, encode};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Status;
use std::fs::File;
use std::io::Write;

const STDIN: u8 = 0;
const STDOUT: u8 = 1;
const STDERR: u8 = 2;

#[derive(Clone, Copy)]
pub(super) struct PodCommand<'a> {
    pub(super) pod: &'a str,
    pub(super) container: &'a str,
    pub(super) argv: &'a [&'a str],
    /// The command must know its length: before Kubernetes 1.30, its end cannot be signalled.
    pub(super) input: &'a [u8],
}

impl StatefulSetPods {
    /// An exit code other than 0 is an error.
    pub(super) async fn read_output(
        &self,
        command: PodCommand<'_>,
        deadline: Deadline,
    ) -> Result<String, ErrorChain> {
        let output = self.run_in_pod(command, None, deadline).await?;
        match output.code {
            0 => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
            code => Err(format_err!(
                "a command in the pod {} failed with exit code {code}: {}",
                command.pod,
                output.messages()
            )),
        }
    }

    pub(super) async fn run_in_pod(
        &self,
        command: PodCommand<'_>,
        into: Option<&File>,
        deadline: Deadline,
    ) -> Result<CommandOutput, ErrorChain> {
        let ran = deadline.run(self.exchange(command, into, deadline)).await;
        ran.unwrap_or_else(|| Err(format_err!("the command did not end in time")))
    }

    /// Only the status at its end shows that the output is whole.
    async fn exchange(
        &self,
        command: PodCommand<'_>,
        mut into: Option<&File>,
        deadline: Deadline,
    ) -> Result<CommandOutput, ErrorChain> {
        let PodCommand { pod, container, argv, input } = command;
        let words: String = argv.iter().map(|word| format!("&command={}", encode(word))).collect();
        let request = format!(
            "exec?container={}&stdin={}&stdout=true&stderr=true{words}",
            encode(container),
            !input.is_empty()
        );
        let opened = self.api.open_channels(&self.pod_path(pod, &request), deadline).await;
        let mut channels =
            opened.map_err(|trouble| format_err!("no exec in the pod {pod}: {}", trouble.detail))?;
        if !input.is_empty() {
            // If that fails, the status or the end of the connection says why.
            channels.sender.send(STDIN, input).await;
        }
        let mut output = CommandOutput { code: 0, stdout: Vec::new(), stderr: Vec::new(), truncated: false };
        loop {
            match (channels.receiver.receive().await, &mut into) {
                (Frame::Data(STDOUT, bytes), Some(file)) => file.write_all(&bytes)?,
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
                    bail!("the connection to the pod {pod} broke");
                }
            }
        }
    }
}

/// The error says why the command did not run.
fn read_exit_code(status: &[u8]) -> Result<i32, ErrorChain> {
    let status: Status = serde_json::from_slice(status).context("the command did not run")?;
    let mut causes = status.details.iter().flat_map(|details| read_list(&details.causes));
    let cause = causes.find(|cause| read_text(&cause.reason) == "ExitCode");
    match cause.and_then(|cause| read_text(&cause.message).parse().ok()) {
        Some(code) => Ok(code),
        None if read_text(&status.status) == "Success" => Ok(0),
        None => Err(format_err!("the command did not run: {}", read_text(&status.message))),
    }
}
