//! The program of a server and its restore tool on a host, and their versions.

use super::HOST_TIMEOUT;
use crate::discovery::ServiceStart;
use crate::error::ErrorContext;
use crate::facts::{BackendKind, Observed};
use crate::host::container::ProgramFiles;
use crate::host::image::find_image_layers;
use crate::host::local::LocalHost;
use crate::host::{Host, HostSpec, Process, trusted};
use crate::site::Site;
use crate::target::DeclaredMember;
use crate::transport::Deadline;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

/// The server's program on this machine: what replays a copy whose own host is another one.
pub async fn find_local_program(sites: &BTreeMap<String, Site>) -> Observed<(PathBuf, String)> {
    let deadline = Deadline::after(HOST_TIMEOUT);
    if let Some(program) = find_on_path(&LocalHost, "etcd", deadline).await {
        return read_trusted_version(&LocalHost, &program, "--version", deadline).await;
    }
    let local = sites.values().filter(|site| site.spec == HostSpec::Local);
    let found = local.map(|site| &site.program).find(|program| program.known().is_some());
    found.cloned().unwrap_or_else(|| Observed::unknown("etcd is not on the PATH of this machine"))
}

/// `etcd` and its restore tool in the image of a member on this machine. Each can be in a layer of its own.
pub async fn find_image_programs(members: &BTreeMap<String, DeclaredMember>) -> Option<[PathBuf; 2]> {
    let deadline = Deadline::after(HOST_TIMEOUT);
    let local = members.values().find(|member| member.host == Some(HostSpec::Local))?;
    let service = ServiceStart::read(BackendKind::Etcd, local.service.as_ref(), &LocalHost, deadline).await;
    let image = find_image(&service, local)?;
    let files = ProgramFiles::Image(find_image_layers(&LocalHost, &image, deadline).await.ok()?);
    let server = files.locate_in_image(&LocalHost, "etcd", deadline).await?;
    let (server, version) =
        read_trusted_version(&LocalHost, &server, "--version", deadline).await.known()?.clone();
    let tool = find_restore_tool(&LocalHost, false, &server, &version, &files, deadline).await;
    Some([server, tool.known()?.0.clone()])
}

/// Where a program is that a shell of the host finds by its name.
pub(super) async fn find_on_path(host: &dyn Host, name: &str, deadline: Deadline) -> Option<PathBuf> {
    let argv: Vec<OsString> = ["sh", "-c", "command -v \"$1\"", "sh", name].map(Into::into).into();
    let output = host.run_read_only(&argv, deadline).await.ok().filter(|output| output.code == 0)?;
    let text = output.stdout.strip_suffix(b"\n").unwrap_or(&output.stdout).to_vec();
    Some(PathBuf::from(OsString::from_vec(text))).filter(|program| program.is_absolute())
}

/// The version of a program that the config file does not declare: it is run only if no other user could have changed it.
pub(super) async fn read_trusted_version(
    host: &dyn Host,
    program: &Path,
    ask: &str,
    deadline: Deadline,
) -> Observed<(PathBuf, String)> {
    match trusted::resolve_program(host, program, deadline).await {
        Ok(program) => read_version(host, program, ask, deadline).await,
        Err(why) => Observed::unknown(why),
    }
}

pub(super) async fn read_version(
    host: &dyn Host,
    program: PathBuf,
    ask: &str,
    deadline: Deadline,
) -> Observed<(PathBuf, String)> {
    match ask_version(host, &program, ask, deadline).await {
        Some(version) => Observed::Known((program, version)),
        None => Observed::unknown(format!("{} does not report its version", program.display())),
    }
}

/// The image of a static pod.
fn find_image(service: &ServiceStart, member: &DeclaredMember) -> Option<String> {
    let (_, container) = service.find_container(member.data_dir.as_deref())?;
    Some(container.image.clone()).filter(|image| !image.is_empty())
}

/// What can show the programs of a member of etcd.
pub(super) struct ProgramSearch<'a> {
    pub(super) member: &'a DeclaredMember,
    pub(super) service: &'a ServiceStart,
    pub(super) process: Option<&'a Process>,
}

/// The server's program and the tool that restores a snapshot for it.
pub(super) struct FoundPrograms {
    server: Observed<(PathBuf, String)>,
    tool: Observed<(PathBuf, String)>,
    files: ProgramFiles,
    image: Option<String>,
}

impl ProgramSearch<'_> {
    pub(super) async fn find(&self, host: &dyn Host, deadline: Deadline) -> FoundPrograms {
        let is_declared = self.member.program.is_some();
        let image = find_image(self.service, self.member);
        let found = match (self.process, &image) {
            (Some(process), _) => ProgramFiles::find(host, process, deadline).await,
            (None, Some(image)) if !is_declared => {
                let layers = find_image_layers(host, image, deadline).await;
                layers
                    .map(ProgramFiles::Image)
                    .context("etcd is not on the PATH of that host, and its image was not found")
            }
            (None, _) => Ok(ProgramFiles::Host),
        };
        let (files, why_not) = match found {
            Ok(files) => (files, None),
            Err(why) if self.process.is_none() => (ProgramFiles::Host, Some(why)),
            Err(why) => (ProgramFiles::Image(Vec::new()), Some(why)),
        };
        let mut server = self.find_server(&files, host, deadline).await;
        if let (None, Some(why)) = (server.known(), why_not) {
            server = Observed::unknown(why);
        }
        let tool = match &server {
            Observed::Known((program, version)) => {
                find_restore_tool(host, is_declared, program, version, &files, deadline).await
            }
            Observed::Unknown(why) => Observed::unknown(why),
        };
        FoundPrograms { server, tool, files, image }
    }

    /// As it is declared, else of its process or its image, else of its service, else on the path.
    async fn find_server(
        &self,
        files: &ProgramFiles,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Observed<(PathBuf, String)> {
        // The config file is trusted with commands, so with this one too.
        if let Some(declared) = &self.member.program {
            return read_version(host, declared.clone(), "--version", deadline).await;
        }
        let mut candidate = match self.process.and_then(Process::program_path) {
            Some(program) => files.locate(host, &program, deadline).await,
            None => files.locate_in_image(host, "etcd", deadline).await,
        };
        candidate = candidate.or_else(|| self.service.find_program().map(Path::to_owned));
        if let (None, Some(service)) = (&candidate, &self.member.service) {
            candidate = service.kind().find_program(host, deadline).await;
        }
        if candidate.is_none() {
            candidate = find_on_path(host, "etcd", deadline).await;
        }
        match candidate {
            Some(program) => read_trusted_version(host, &program, "--version", deadline).await,
            None => Observed::unknown("etcd is not on the PATH of that host"),
        }
    }
}

impl FoundPrograms {
    pub(super) async fn note(self, site: &mut Site, host: &dyn Host, deadline: Deadline) {
        let found = [&self.server, &self.tool].into_iter().filter_map(|found| Some(&found.known()?.0));
        site.image_programs = found.filter(|program| self.files.contains(program)).cloned().collect();
        // Copies would be beside the data directory, where no other user may be able to replace them.
        let above = site.data_dir.parent().unwrap_or(&site.data_dir);
        if !site.image_programs.is_empty() && trusted::resolve_program(host, above, deadline).await.is_err() {
            site.image_programs.clear();
        }
        site.etcd.image = self.image.filter(|_| self.tool.known().is_none());
        site.program = self.server;
        site.etcd.tool = self.tool;
    }
}

/// What a program of etcd says of its version.
async fn ask_version(host: &dyn Host, program: &Path, ask: &str, deadline: Deadline) -> Option<String> {
    let argv: Vec<OsString> = vec![program.to_owned().into_os_string(), ask.into()];
    let output = host.run_read_only(&argv, deadline).await.ok().filter(|output| output.code == 0)?;
    let text = String::from_utf8_lossy(&output.stdout).to_ascii_lowercase();
    let told = text.lines().find_map(|line| {
        line.split_once("version:")
            .or_else(|| line.split_once("consul v"))
            .filter(|(before, _)| !before.contains("api"))
            .map(|(_, v)| v.trim().to_owned())
    });
    told.filter(|version| version.starts_with(|c: char| c.is_ascii_digit()))
}

/// The restore tool beside the server's program, else on the path. What is beside a program that the config file declares
/// is trusted as that is.
async fn find_restore_tool(
    host: &dyn Host,
    declared: bool,
    server: &Path,
    server_version: &str,
    files: &ProgramFiles,
    deadline: Deadline,
) -> Observed<(PathBuf, String)> {
    let names = restore_tool_names(server_version);
    let mut refused = None;
    for name in names {
        let Some(beside) = files.locate_beside(host, server, name, deadline).await else { continue };
        let found = match declared {
            true => read_version(host, beside, "version", deadline).await,
            false => read_trusted_version(host, &beside, "version", deadline).await,
        };
        if found.known().is_some() {
            return found;
        }
        refused = refused.or(Some(found));
    }
    for name in names {
        if let Some(program) = find_on_path(host, name, deadline).await {
            return read_trusted_version(host, &program, "version", deadline).await;
        }
    }
    refused.unwrap_or_else(|| {
        Observed::unknown(format!("{} is neither next to the server program nor on the PATH", names[0]))
    })
}

/// The best one first. Images of etcd 3.5 for Kubernetes have no etcdutl.
pub fn restore_tool_names(server_version: &str) -> &'static [&'static str] {
    match server_version.split('.').collect::<Vec<_>>().as_slice() {
        ["3", "4", ..] => &["etcdctl"],
        ["3", "5", ..] => &["etcdutl", "etcdctl"],
        _ => &["etcdutl"],
    }
}
