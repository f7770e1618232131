//! One server in a sandbox, which gets a user's data. Only a client with the certificate in its private directory can connect. It
//! ends with this process, unless it is the member of a drill's lab.

use super::member::{ClusterSetup, MemberLocation, MemberSpec};
use super::sandbox::{OWNER_VARIABLE, Sandbox};
use super::servers::ServerSearch;
use super::state::TlsPaths;
use super::up::start_members;
use super::{KILL, LabControl, LabError, certificates, find_server, io_error, ports, process, random_bytes};
use crate::diagnostic;
use crate::facts::{BackendKind, Trouble};
use crate::target::{Auth, Secret, Target, TlsFiles};
use crate::transport::Deadline;
use crate::{private, trust};
use jiff::Timestamp;
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, waitid};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::Duration;

/// A restored catalog of Consul reserves the names of its own nodes.
pub const MEMBER_NAME: &str = "quorate-trial";

/// A lab can be kept.
const CERTIFICATE_DAYS: u32 = 30;

const POLL_INTERVAL: Duration = Duration::from_millis(25);

/// A server that logs one of these has ended because of this machine.
const LACK_OF_RESOURCES: [&str; 4] =
    ["outofmemory", "out of memory", "cannot allocate memory", "no space left"];

/// The first line with one of these says why a server has ended.
const FATAL_WORDS: [&str; 4] = ["panic", "fatal", "exception", "error"];
const MAX_REASON_CHARS: usize = 300;

pub struct TrialRequest<'a> {
    pub backend: BackendKind,
    pub program: &'a Path,
    pub version: &'a str,
    pub arguments: &'a [String],
    /// The common name of the client's certificate.
    pub client_name: &'a str,
    /// Further DNS names of the server's certificate.
    pub server_names: &'a [&'a str],
    /// A private, empty directory.
    pub dir: &'a Path,
    pub search: &'a ServerSearch<'a>,
    /// The path of the running program.
    pub quorate: &'a Path,
    pub now: Timestamp,
}

pub struct TrialServer<'a> {
    location: MemberLocation,
    spec: MemberSpec,
    /// The target includes the server's token, if it has one.
    pub target: Target,
    child: Option<Child>,
    lab: Option<LabControl<'a>>,
}

/// Why a request to the server has not succeeded.
#[derive(Debug)]
pub enum TrialEnd {
    /// The server has answered, and would answer the same again.
    Refused(Trouble),
    /// It has ended by itself, with this line in its log.
    Exited(String),
    /// It was given the data and has not served, which can also be the fault of this machine.
    Failed(String),
    /// Nothing follows about the data.
    Undecided(String),
}

impl From<LabError> for TrialEnd {
    fn from(error: LabError) -> TrialEnd {
        TrialEnd::Undecided(error.to_string())
    }
}

impl From<std::io::Error> for TrialEnd {
    fn from(error: std::io::Error) -> TrialEnd {
        TrialEnd::Undecided(error.to_string())
    }
}

impl TrialRequest<'_> {
    fn write_certificates(&self, tls: &TlsPaths, location: &MemberLocation) -> Result<(), LabError> {
        let members = [(location.name.clone(), location.address.clone())];
        let names = [find_server(self.backend).certificate_names(), self.server_names].concat();
        certificates::write_all(
            tls,
            certificates::CertificateOwners { lab: MEMBER_NAME, client: self.client_name },
            &members,
            &names,
            self.now,
            CERTIFICATE_DAYS,
        )
    }
}

/// The heap of a lab is too small for a user's data. Java takes its options before the class path.
fn configure_server(spec: &mut MemberSpec, arguments: &[String]) {
    spec.arguments.retain(|argument| !argument.starts_with("-Xm"));
    let end = spec.arguments.iter().position(|argument| argument == "-cp").unwrap_or(spec.arguments.len());
    spec.arguments.splice(end..end, arguments.iter().cloned());
}

impl<'a> TrialServer<'a> {
    /// Writes its settings and certificates. It is not started.
    pub fn prepare(request: &TrialRequest<'_>) -> Result<TrialServer<'a>, TrialEnd> {
        let sandbox = Sandbox::find_working(request.quorate)
            .map_err(|why| TrialEnd::Undecided(format!("no sandbox can be created: {why}")))?;
        let server = find_server(request.backend);
        let roles = server.port_roles();
        let reserved =
            ports::reserve_ports(roles.len(), &ports::port_range(request.search.env)?, &BTreeSet::new())?;
        let location = MemberLocation {
            name: MEMBER_NAME.to_owned(),
            address: "127.0.0.1".to_owned(),
            ports: roles
                .iter()
                .map(|role| role.name.to_owned())
                .zip(reserved.ports.iter().copied())
                .collect(),
            data_dir: request.dir.join("data"),
        };
        let tls = TlsPaths::in_dir(request.dir.join("tls"));
        private::create_private_dir(&tls.dir)?;
        private::create_private_dir(&location.data_dir)?;
        request.write_certificates(&tls, &location)?;
        let secret = random_bytes::<32>()?;
        let setup = ClusterSetup {
            program: request.program.to_owned(),
            version: request.version.to_owned(),
            token: MEMBER_NAME.to_owned(),
            secret: &secret,
            locations: std::slice::from_ref(&location),
            tls: Some(&tls),
            client_cert_auth: true,
            extra_arguments: &[],
        };
        let endpoint = server.endpoint(&location, true);
        let mut spec =
            sandbox.wrap_server(server.member_spec(&location, &setup), &location, &endpoint, request.quorate);
        configure_server(&mut spec, request.arguments);
        spec.environment.extend(request.search.env.get("PATH").map(|path| ("PATH".to_owned(), path.clone())));
        spec.environment.insert(OWNER_VARIABLE.to_owned(), std::process::id().to_string());
        for (name, text) in &spec.files {
            private::write_private_file(&request.dir.join(name), text.as_bytes())?;
        }
        let auth =
            server.client_token(&setup).map(|token| Auth::Token { token: Secret::new(token), file: None });
        let target = build_target(request.backend, endpoint, tls, auth);
        Ok(TrialServer { location, spec, target, child: None, lab: None })
    }

    /// Stops the only member of a lab with TLS, empties it, and gives it the settings of the request. The lab keeps its program and
    /// its directory, and ends the server.
    pub fn take_from_lab(
        mut control: LabControl<'a>,
        target: Target,
        request: &TrialRequest<'_>,
    ) -> Result<TrialServer<'a>, TrialEnd> {
        let names: Vec<String> = control.lab.members.iter().map(|member| member.name.clone()).collect();
        control.kill(&names, KILL)?;
        let lab = &mut control.lab;
        let ([member], Some(tls)) = (lab.members.as_mut_slice(), &lab.tls) else {
            return Err(TrialEnd::Undecided("the lab must have one member, and TLS".to_owned()));
        };
        let location = MemberLocation {
            name: member.name.clone(),
            address: member.address.clone(),
            ports: member.ports.clone(),
            data_dir: member.data_dir.clone(),
        };
        std::fs::remove_dir_all(&location.data_dir)?;
        private::create_private_dir(&location.data_dir)?;
        // The reason for an exit is the first error in the log.
        std::fs::remove_file(&member.log)?;
        request.write_certificates(tls, &location)?;
        configure_server(&mut member.spec, request.arguments);
        let spec = member.spec.clone();
        Ok(TrialServer { location, spec, target, child: None, lab: Some(control) })
    }

    pub fn location(&self) -> &MemberLocation {
        &self.location
    }

    pub fn data_dir(&self) -> &Path {
        &self.location.data_dir
    }

    pub fn endpoint(&self) -> String {
        self.target.endpoints.concat()
    }

    /// The value of one of the server's flags, such as `--name=`.
    pub fn find_argument(&self, flag: &str) -> Option<&str> {
        self.spec.arguments.iter().find_map(|argument| argument.strip_prefix(flag))
    }

    fn log_path(&self) -> PathBuf {
        self.location.member_dir().join("server.log")
    }

    pub fn start(&mut self) -> Result<(), TrialEnd> {
        self.stop();
        if let Some(control) = &mut self.lab {
            let name = std::slice::from_ref(&self.location.name);
            self.child = start_members(&mut control.lab, name, control.home)?.pop();
            return Ok(());
        }
        let log = std::fs::File::create(self.log_path())?;
        let mut command = trust::command(&self.spec.program);
        command.args(&self.spec.arguments).env_clear().envs(&self.spec.environment);
        command
            .current_dir(self.location.member_dir())
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log);
        self.child = Some(command.spawn().map_err(io_error("cannot start", &self.spec.program))?);
        Ok(())
    }

    fn stop(&mut self) {
        if let Some(mut child) = self.child.take() {
            // It has ended if that fails.
            let _ = child.kill().and_then(|()| child.wait());
        }
    }

    /// Pauses the server, so that its files do not change during `read`.
    pub fn while_paused<T>(&self, read: impl FnOnce() -> T) -> Result<T, TrialEnd> {
        let Some(child) = &self.child else { return Ok(read()) };
        process::send_signal(child.id(), Signal::STOP)?;
        let options = WaitIdOptions::STOPPED | WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        let read = waitid(WaitId::Pid(Pid::from_child(child)), options).map(|_| read());
        process::send_signal(child.id(), Signal::CONT)?;
        Ok(read.map_err(std::io::Error::from)?)
    }

    /// Repeats the request until it succeeds, or fails with a trouble that `is_final`.
    pub async fn repeat<T>(
        &mut self,
        deadline: Deadline,
        is_final: fn(&Trouble) -> bool,
        request: &impl AsyncFn() -> Result<T, Trouble>,
    ) -> Result<T, TrialEnd> {
        let attempts = async {
            loop {
                match request().await {
                    Ok(answer) => return Ok(answer),
                    Err(trouble) if is_final(&trouble) => return Err(TrialEnd::Refused(trouble)),
                    Err(trouble) if deadline.remaining().is_zero() => {
                        return Err(TrialEnd::Failed(format!("the server did not serve in time: {trouble}")));
                    }
                    Err(_) => diagnostic::pause(deadline.poll_interval(POLL_INTERVAL)).await,
                }
            }
        };
        tokio::select! {
            answer = attempts => answer,
            end = self.wait_for_exit() => Err(end),
        }
    }

    async fn wait_for_exit(&mut self) -> TrialEnd {
        let status = loop {
            match self.child.as_mut().map(Child::try_wait) {
                Some(Ok(None)) => diagnostic::pause(POLL_INTERVAL).await,
                Some(Ok(Some(status))) => break status,
                Some(Err(error)) => return error.into(),
                None => return TrialEnd::Undecided("the server was not started".to_owned()),
            }
        };
        let log = process::log_excerpt(&self.log_path(), usize::MAX / 2, 0);
        let find = |word: &&str| log.iter().find(|line| line.to_lowercase().contains(*word));
        let lack = LACK_OF_RESOURCES.iter().find_map(find);
        let line = lack.or_else(|| FATAL_WORDS.iter().find_map(find)).or(log.last());
        let why = line
            .map_or_else(|| status.to_string(), |line| line.trim().chars().take(MAX_REASON_CHARS).collect());
        match (status.code(), lack) {
            (Some(_), None) => TrialEnd::Exited(why),
            (Some(_), Some(_)) => TrialEnd::Undecided(format!("this machine is too small for it: {why}")),
            (None, _) => TrialEnd::Undecided(format!("the server was killed ({status})")),
        }
    }
}

impl Drop for TrialServer<'_> {
    fn drop(&mut self) {
        if self.lab.is_none() {
            self.stop();
        }
    }
}

fn build_target(backend: BackendKind, endpoint: String, tls: TlsPaths, auth: Option<Auth>) -> Target {
    Target {
        tls: TlsFiles { ca: Some(tls.ca), cert: Some(tls.cert), key: Some(tls.key), ..TlsFiles::default() },
        auth,
        ..Target::new(MEMBER_NAME.to_owned(), backend, vec![endpoint])
    }
}
