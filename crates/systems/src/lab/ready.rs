//! Waits until members that were started serve.

use super::member::LabServer;
use super::state::{Lab, LabMember};
use super::{LabError, find_server, process};
use crate::diagnostic;
use crate::facts::BackendKind;
use crate::interrupt;
use crate::target::TlsFiles;
use crate::transport::Deadline;
use crate::transport::four_letter;
use crate::transport::http::HttpClient;
use crate::transport::tls::TlsMaterial;
use futures_util::future::join_all;
use std::path::Path;
use std::time::Duration;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartProgress {
    /// Number of members that are starting.
    pub members: usize,
    /// Members that are not ready.
    pub waiting_for: Vec<String>,
}

const POLL_INTERVAL: Duration = Duration::from_millis(25);
const POLL_TIMEOUT: Duration = Duration::from_secs(2);
const UNSEAL_TIMEOUT: Duration = Duration::from_secs(30);
const FIRST_LINES: usize = 2;
const LAST_LINES: usize = 8;

/// Waits until these members are ready. If one exits or takes too long, the error contains its log.
pub(super) async fn wait_until_ready(
    lab: &Lab,
    names: &[String],
    deadline: Deadline,
    on_progress: &mut dyn FnMut(StartProgress),
) -> Result<(), LabError> {
    tokio::select! {
        outcome = poll_until_ready(lab, names, deadline, on_progress) => outcome,
        () = interrupt::wait_for_ctrl_c_or_term() => Err(LabError::Interrupted),
    }
}

async fn poll_until_ready(
    lab: &Lab,
    names: &[String],
    deadline: Deadline,
    on_progress: &mut dyn FnMut(StartProgress),
) -> Result<(), LabError> {
    let material = client_tls(lab)?;
    let http = HttpClient::new(&material).map_err(|trouble| tls_error(trouble.to_string()))?;
    let mut waiting: Vec<&LabMember> = lab.members.iter().filter(|m| names.contains(&m.name)).collect();
    let members = waiting.len();
    let server = find_lab_server(lab)?;
    loop {
        let answers = join_all(waiting.iter().map(async |m| {
            server.activate(lab, m, &http, deadline).await.is_ok()
                && is_ready(&http, &material, m, deadline.limited_to(POLL_TIMEOUT)).await
        }))
        .await;
        waiting = waiting.into_iter().zip(answers).filter(|(_, serves)| !serves).map(|(m, _)| m).collect();
        on_progress(StartProgress { members, waiting_for: waiting.iter().map(|m| m.name.clone()).collect() });
        let Some(first) = waiting.first() else { return Ok(()) };
        if let Some(ended) = waiting.iter().find(|m| process::running_pid(lab, m).is_none()) {
            return Err(not_ready_error(ended, "exited during startup".into()));
        }
        if deadline.remaining().is_zero() {
            let seconds = deadline.elapsed_ms() / 1000.0;
            return Err(not_ready_error(first, format!("is not ready after {seconds:.0} s")));
        }
        diagnostic::pause(deadline.poll_interval(POLL_INTERVAL)).await;
    }
}

/// Acts as the key holders of a lab, for as long as it is polled.
pub async fn keep_unsealed(lab: &Lab) -> Result<std::convert::Infallible, LabError> {
    let server = find_lab_server(lab)?;
    if !server.backend().profile().members.starts_sealed {
        return std::future::pending().await;
    }
    let http = HttpClient::new(&client_tls(lab)?).map_err(|trouble| tls_error(trouble.to_string()))?;
    loop {
        // It fails for members that are stopped or paused.
        join_all(
            lab.members
                .iter()
                .map(|member| server.unseal(lab, member, &http, Deadline::after(UNSEAL_TIMEOUT))),
        )
        .await;
        tokio::time::sleep(4 * POLL_INTERVAL).await;
    }
}

fn find_lab_server(lab: &Lab) -> Result<&'static dyn LabServer, LabError> {
    BackendKind::from_name(&lab.backend).map(find_server).ok_or_else(|| LabError::NotALab(lab.dir.clone()))
}

fn not_ready_error(member: &LabMember, what: String) -> LabError {
    let log = process::log_excerpt(&member.log, FIRST_LINES, LAST_LINES);
    LabError::NotReady { member: member.name.clone(), what, log }
}

async fn is_ready(http: &HttpClient, material: &TlsMaterial, member: &LabMember, deadline: Deadline) -> bool {
    let readiness = &member.spec.readiness;
    if let Some((address, word)) = four_letter::parse_word_url(&readiness.url) {
        let answer = four_letter::ask_word(&Default::default(), &address, &word, material, deadline).await;
        return answer.is_ok_and(|answer| answer.contains(&readiness.contains));
    }
    // A server that makes its certificate itself has one soon after its start.
    let own = readiness.ca.as_ref().map(|ca| {
        let files = TlsFiles { ca: Some(ca.clone()), ..TlsFiles::default() };
        HttpClient::new(&TlsMaterial::load(&files).ok()?).ok()
    });
    let answer = match &own {
        None => http.get(&readiness.url, deadline).await,
        Some(Some(http)) => http.get(&readiness.url, deadline).await,
        Some(None) => return false,
    };
    answer.is_ok_and(|a| a.status == 200 && String::from_utf8_lossy(&a.body).contains(&readiness.contains))
}

fn tls_error(reason: String) -> LabError {
    LabError::Io { what: "cannot use TLS with the members".into(), source: std::io::Error::other(reason) }
}

/// TLS files for connections to the members.
fn client_tls(lab: &Lab) -> Result<TlsMaterial, LabError> {
    let some = |path: &Path| Some(path.to_owned());
    let files = lab.tls.as_ref().map_or_else(TlsFiles::default, |tls| TlsFiles {
        ca: some(&tls.ca),
        cert: some(&tls.cert),
        key: some(&tls.key),
        ..TlsFiles::default()
    });
    TlsMaterial::load(&files).map_err(|error| tls_error(error.to_string()))
}
