//! Programs of servers that run in containers. They are read from the layers of the image: no process in the container can
//! change those, and they are still there when the container is stopped.

use super::{FileKind, Host, HostError, Process, mounts};
use crate::deadline::Deadline;
use crate::error::{ErrorChain, bail};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// Bytes of `/proc/PID/mountinfo`: an image has at most 127 layers.
const MOUNTS_LIMIT: u64 = 1 << 20;

/// Where programs of a server are on its host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProgramFiles {
    /// The server runs on the host itself: at the same path.
    Host,
    /// The files are in these layers of an image, the upper one first.
    Image(Vec<PathBuf>),
}

impl ProgramFiles {
    /// `Err` if the server runs in a container whose files cannot be trusted or found.
    pub async fn find(
        host: &dyn Host,
        process: &Process,
        deadline: Deadline,
    ) -> Result<ProgramFiles, ErrorChain> {
        let dir = PathBuf::from(format!("/proc/{}", process.id.pid));
        // With the dot, the directory is looked at and not the link to it.
        let own = Path::new("/.");
        let its = dir.join("root/.");
        let own = host.stat(own, deadline).await?.map(|root| (root.dev, root.ino));
        match host.stat(&its, deadline).await {
            Ok(its) if its.map(|root| (root.dev, root.ino)) == own => return Ok(ProgramFiles::Host),
            // Only root may look. Without root, a server of another user is taken to run on the host.
            Ok(None) | Err(HostError::Permission(_)) => return Ok(ProgramFiles::Host),
            other => drop(other?),
        }
        // What has only another root directory sees the mounts of the host, and its paths are those of the host.
        if is_in_own_namespace(host, &dir, "mnt", deadline).await? {
            return Ok(ProgramFiles::Host);
        }
        // With rights in a user namespace of its own, a process can choose what it has as its root.
        if !is_in_own_namespace(host, &dir, "user", deadline).await? {
            bail!("it runs in a container that another user could have made");
        }
        let mounts = host.read_file(&dir.join("mountinfo"), MOUNTS_LIMIT, deadline).await?;
        let mut layers = Vec::new();
        for layer in mounts::find_root_layers(&mounts) {
            // Some runtimes name layers by links.
            layers.push(host.real_path(&layer, deadline).await?);
        }
        if layers.is_empty() {
            bail!("it runs in a container, and the layers of its image are unknown");
        }
        Ok(ProgramFiles::Image(layers))
    }

    /// Whether a program of the host is in the image.
    pub fn contains(&self, program: &Path) -> bool {
        matches!(self, ProgramFiles::Image(layers) if layers.iter().any(|layer| program.starts_with(layer)))
    }

    /// The program on the host that the server has beside the located `program`; `None` if there is none.
    pub async fn locate_beside(
        &self,
        host: &dyn Host,
        program: &Path,
        name: &str,
        deadline: Deadline,
    ) -> Option<PathBuf> {
        let layers = if let ProgramFiles::Image(layers) = self { layers.as_slice() } else { &[] };
        let inside = layers.iter().find_map(|layer| program.strip_prefix(layer).ok());
        let program = inside.map_or_else(|| program.to_owned(), |inside| Path::new("/").join(inside));
        self.locate(host, &program.with_file_name(name), deadline).await
    }

    /// For a container that is not running: in the usual directories of its PATH.
    pub async fn locate_in_image(&self, host: &dyn Host, name: &str, deadline: Deadline) -> Option<PathBuf> {
        let dirs = ["/usr/local/bin", "/usr/bin", "/bin"].into_iter().filter(|_| *self != ProgramFiles::Host);
        for dir in dirs {
            if let Some(found) = self.locate(host, &Path::new(dir).join(name), deadline).await {
                return Some(found);
            }
        }
        None
    }

    /// The program on the host that the server has at `path`; `None` if there is none.
    pub async fn locate(&self, host: &dyn Host, path: &Path, deadline: Deadline) -> Option<PathBuf> {
        let places = match self {
            ProgramFiles::Host => vec![path.to_owned()],
            ProgramFiles::Image(layers) => {
                let inside = path.strip_prefix("/").ok()?;
                layers.iter().map(|layer| layer.join(inside)).collect()
            }
        };
        for place in places {
            match (host.stat(&place, deadline).await.ok().flatten().map(|found| found.kind), self) {
                (Some(FileKind::File), _) | (Some(FileKind::Link), ProgramFiles::Host) => return Some(place),
                (None, _) => {}
                // On the host, a link of an image leads to another file. Anything else marks a removed file.
                (Some(_), _) => return None,
            }
        }
        None
    }
}

/// Whether the process of this directory in `/proc` is in the same namespace of a kind as the commands of quorate.
async fn is_in_own_namespace(
    host: &dyn Host,
    process: &Path,
    kind: &str,
    deadline: Deadline,
) -> Result<bool, ErrorChain> {
    let [its, own] = [process, Path::new("/proc/self")].map(|dir| dir.join("ns").join(kind).into_os_string());
    let argv: [OsString; 3] = ["readlink".into(), its, own];
    let output =
        host.run_read_only(&argv, deadline).await.and_then(|output| output.require_success(host, &argv));
    let output = output?;
    let mut lines = output.stdout.split(|byte| *byte == b'\n');
    Ok(lines.next() == lines.next())
}
