//! Whether a manifest starts the server of a data directory, and is the only one that does.

use super::{MANIFEST_LIMIT, parent_dir};
use crate::deadline::Deadline;
use crate::host::launch::LaunchCommand;
use crate::host::launch::manifest::{PodContainer, parse_manifest};
use crate::host::{Host, HostError};
use crate::quote::shell_join;
use crate::service::{Service, ServiceError};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// Refuses the manifest of another program, because the server would go on without it, and a manifest that has a copy,
/// because the kubelet would start the server again.
pub(super) async fn check_manifest(
    service: &Service<'_>,
    manifest: &Path,
    deadline: Deadline,
) -> Result<(), ServiceError> {
    let Some(matcher) = service.processes else { return Ok(()) };
    let refuse = |reason| ServiceError::OtherServer { service: service.to_string(), reason };
    let host = service.host;
    let data_dir = matcher.data.dir.as_path();
    let text = host.read_file(manifest, MANIFEST_LIMIT, deadline).await?;
    let containers = parse_manifest(&String::from_utf8_lossy(&text))
        .map_err(|why| refuse(format!("its manifest cannot be read: {why}")))?;
    let real_dir = resolve_links(host, data_dir, deadline).await?;
    let Some(program) = find_data_program(host, &containers, &real_dir, deadline).await? else {
        let dir = data_dir.display();
        return Err(refuse(format!("its manifest does not contain a server with its data in {dir}")));
    };
    for copy in list_other_manifests(host, manifest, deadline).await? {
        let text = match host.read_file(&copy, MANIFEST_LIMIT, deadline).await {
            Ok(text) => text,
            // A directory, or a link that leads nowhere.
            Err(HostError::NotFound(_) | HostError::Refused { .. }) => continue,
            Err(error) => return Err(error.into()),
        };
        // The kubelet starts nothing by a file that it cannot read.
        let containers = parse_manifest(&String::from_utf8_lossy(&text)).unwrap_or_default();
        if find_data_program(host, &containers, &real_dir, deadline).await?.as_ref() == Some(&program) {
            return Err(ServiceError::SecondManifest {
                service: service.to_string(),
                reason: describe_copy(&copy),
            });
        }
    }
    Ok(())
}

fn describe_copy(copy: &Path) -> String {
    let watched = parent_dir(copy);
    let outside = parent_dir(watched).join(copy.file_name().unwrap_or_default());
    let words =
        ["mv".to_owned(), "-nT".to_owned(), copy.display().to_string(), outside.display().to_string()];
    format!(
        "the kubelet reads every file in {}, and would start the server again by {}; if that one is out of date, move it \
         out of the directory: `{}`",
        watched.display(),
        copy.display(),
        shell_join(&words)
    )
}

/// What else the kubelet reads there: every file whose name does not begin with a dot (pkg/kubelet/config/file.go).
async fn list_other_manifests(
    host: &dyn Host,
    manifest: &Path,
    deadline: Deadline,
) -> Result<Vec<PathBuf>, HostError> {
    let watched = parent_dir(manifest);
    let names = host.list_dir(watched, deadline).await?;
    let is_read = |name: &&OsString| !name.as_encoded_bytes().starts_with(b".");
    let paths = names.iter().filter(is_read).map(|name| watched.join(name));
    Ok(paths.filter(|path| path != manifest).collect())
}

/// The program that has its data in this directory of the host, by its arguments; else one that can see the directory, and
/// may be told by its settings to use it.
async fn find_data_program(
    host: &dyn Host,
    containers: &[PodContainer],
    real_dir: &Path,
    deadline: Deadline,
) -> Result<Option<String>, HostError> {
    for container in containers {
        let commands = container.command.started_commands();
        let named = commands.iter().filter_map(|one| Some(one.resolve(one.etcd_setting("data-dir")?)));
        let named: Vec<PathBuf> = named.collect();
        let mut uses_data = false;
        for dir in named.iter().filter_map(|dir| container.paths.to_host(dir)) {
            uses_data |= resolve_links(host, &dir, deadline).await? == real_dir;
        }
        // The root is mounted by pods that look after the machine.
        let mounts = container.paths.host_paths().filter(|path| named.is_empty() && *path != Path::new("/"));
        for mount in mounts {
            uses_data |= real_dir.starts_with(resolve_links(host, mount, deadline).await?);
        }
        if uses_data {
            let program = commands.last().map_or("", LaunchCommand::program);
            return Ok(Some(
                if program.is_empty() { image_name(&container.image) } else { program }.to_owned(),
            ));
        }
    }
    Ok(None)
}

/// `registry.k8s.io/etcd:3.6.5-0` → `registry.k8s.io/etcd`.
fn image_name(image: &str) -> &str {
    let image = image.split('@').next().unwrap_or(image);
    image.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).map_or(image, |(name, _)| name)
}

/// The path without links, as far as it exists: a lost disk has no data directory.
async fn resolve_links(host: &dyn Host, path: &Path, deadline: Deadline) -> Result<PathBuf, HostError> {
    for above in path.ancestors() {
        match host.real_path(above, deadline).await {
            Ok(real) => return Ok(real.join(path.strip_prefix(above).unwrap_or(Path::new("")))),
            Err(HostError::NotFound(_)) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(path.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::ErrorChain;
    use crate::host::local::LocalHost;
    use crate::host::trusted::ServerData;
    use crate::service::{ProcessMatcher, ServiceManager};
    use std::fs;
    use std::time::Duration;

    /// A machine with `data/etcd`, a link to `data`, and a directory of manifests.
    struct Machine(tempfile::TempDir);

    impl Machine {
        fn new() -> Machine {
            let dir = tempfile::tempdir().expect("a directory");
            fs::create_dir_all(dir.path().join("data/etcd")).expect("made");
            fs::create_dir(dir.path().join("manifests")).expect("made");
            std::os::unix::fs::symlink(dir.path().join("data"), dir.path().join("link")).expect("a link");
            Machine(dir)
        }

        fn path(&self, name: &str) -> PathBuf {
            self.0.path().join(name)
        }

        /// A pod that sees a directory of the machine as `/data`.
        fn write(&self, name: &str, command: &str, mounted: &str) {
            let text = format!(
                "spec:\n  containers:\n  - command: [{command}]\n    volumeMounts: [{{mountPath: /data, name: data}}]\n  \
                 volumes:\n  - hostPath: {{path: {}}}\n    name: data\n",
                self.path(mounted).display()
            );
            fs::write(self.path("manifests").join(name), text).expect("written");
        }

        /// The manifest is that of the server with this directory.
        async fn check(&self, data_dir: &str) -> Result<(), ErrorChain> {
            let manifest = self.path("manifests/etcd.yaml");
            let declared = ServiceManager::static_pod(manifest.clone());
            let data = ServerData::for_etcd(&self.path(data_dir));
            let matcher = ProcessMatcher { prefixes: Vec::new(), belongs: Box::new(|_| false), data };
            let service = Service::new(&LocalHost, &declared, Some(&matcher));
            let deadline = Deadline::after(Duration::from_secs(10));
            check_manifest(&service, &manifest, deadline).await.map_err(ErrorChain::from)
        }
    }

    #[tokio::test]
    async fn the_data_directory_may_have_other_names_in_the_pod_and_on_the_host() {
        let machine = Machine::new();
        for mounted in ["data", "link"] {
            machine.write("etcd.yaml", "etcd, --data-dir, /data/etcd", mounted);
            for dir in ["data/etcd", "link/etcd"] {
                assert_eq!(machine.check(dir).await, Ok(()), "{mounted} {dir}");
            }
            let other = machine.check("data/other").await.expect_err("another server");
            assert!(other.to_string().contains("does not contain a server with its data in"), "{other}");
        }
        machine.write("etcd.yaml", "etcd, --config-file=/data/etcd.conf", "data");
        assert_eq!(machine.check("data/etcd").await, Ok(()), "its settings may name the directory");
        machine.write("etcd.yaml", "kube-scheduler", "manifests");
        assert!(machine.check("data/etcd").await.is_err());
    }

    #[tokio::test]
    async fn a_copy_with_which_the_kubelet_would_start_the_server_again_is_named() {
        let machine = Machine::new();
        machine.write("etcd.yaml", "etcd, --data-dir=/data/etcd", "data");
        machine.write(".etcd.yaml", "etcd, --data-dir=/data/etcd", "data");
        machine.write("backup.yaml", "backup, --data-dir=/data/etcd", "data");
        fs::create_dir(machine.path("manifests/old")).expect("made");
        fs::write(machine.path("manifests/notes.txt"), "- [ etcd").expect("written");
        assert_eq!(machine.check("data/etcd").await, Ok(()));
        machine.write("etcd.yaml.backup", "etcd, --data-dir=/data/etcd, --name=old", "link");
        let refusal = machine.check("data/etcd").await.expect_err("it would start again");
        let (copy, outside) = (machine.path("manifests/etcd.yaml.backup"), machine.path("etcd.yaml.backup"));
        let command = format!("`mv -nT {} {}`", copy.display(), outside.display());
        assert!(refusal.to_string().contains(&command), "{refusal}");
    }

    #[test]
    fn a_copy_may_have_an_older_image() {
        assert_eq!(image_name("registry:5000/etcd"), "registry:5000/etcd");
        assert_eq!(image_name("registry:5000/etcd:3.5"), "registry:5000/etcd");
        assert_eq!(image_name("etcd:3.5@sha256:ab"), "etcd");
    }
}
