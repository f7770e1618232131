//! Directories in which the kubelet of a machine looks for manifests of static pods.

use super::rancher::find_data_dir;
use super::units::read_units;
use crate::host::Host;
use crate::host::launch::LaunchCommand;
use crate::transport::Deadline;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// The manifest directories of kubeadm and RKE2.
const USUAL_DIRS: [&str; 2] = ["/etc/kubernetes/manifests", "/var/lib/rancher/rke2/agent/pod-manifests"];

/// A machine without this directory has no kubelet.
const STATE_DIR: &str = "/var/lib/kubelet";

const FILE_LIMIT: u64 = 1 << 20;

/// `running`: the commands of kubelets that run. If there is none, units tell how it starts.
pub(super) async fn find_manifest_dirs(
    host: &dyn Host,
    running: &[LaunchCommand],
    deadline: Deadline,
) -> Vec<PathBuf> {
    let mut dirs = USUAL_DIRS.map(PathBuf::from).to_vec();
    let mut kubelets = running.to_vec();
    if kubelets.is_empty() && matches!(host.stat(Path::new(STATE_DIR), deadline).await, Ok(Some(_))) {
        let units = ["kubelet.service", "rke2-server.service"].map(str::to_owned);
        kubelets.extend(read_units(host, &units, deadline).await.into_iter().flatten().map(|(_, unit)| unit));
    }
    for command in kubelets.iter().flat_map(LaunchCommand::started_commands) {
        let dir = match command.program() {
            "kubelet" => find_watched_dir(host, &command, deadline).await,
            "rke2" => Some(find_data_dir(host, "rke2", &command, deadline).await.join("agent/pod-manifests")),
            _ => None,
        };
        dirs.extend(dir.filter(|dir| !dirs.contains(dir)));
    }
    dirs
}

/// A flag comes before the files, and of the files the last one counts (`--config-dir` has those that end in `.conf`).
async fn find_watched_dir(host: &dyn Host, kubelet: &LaunchCommand, deadline: Deadline) -> Option<PathBuf> {
    if let Some(dir) = kubelet.flag("pod-manifest-path").filter(|dir| !dir.is_empty()) {
        return Some(kubelet.resolve(dir));
    }
    let mut files: Vec<PathBuf> =
        kubelet.flag("config").map(|file| kubelet.resolve(file)).into_iter().collect();
    if let Some(dir) = kubelet.flag("config-dir").map(|dir| kubelet.resolve(dir)) {
        let names = host.list_dir(&dir, deadline).await.unwrap_or_default();
        let paths = names.iter().map(|name| dir.join(name));
        files.extend(paths.filter(|path| path.extension().is_some_and(|end| end == "conf")));
    }
    let mut found = None;
    for file in files {
        let text = host.read_file(&file, FILE_LIMIT, deadline).await.unwrap_or_default();
        let settings: Value = serde_saphyr::from_str(&String::from_utf8_lossy(&text)).unwrap_or_default();
        let dir = settings["staticPodPath"].as_str().filter(|dir| !dir.is_empty());
        found = dir.map(|dir| kubelet.resolve(dir)).or(found);
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::local::LocalHost;
    use std::fs;
    use std::time::Duration;

    #[tokio::test]
    async fn a_kubelet_watches_the_directory_of_its_flags_or_files() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = |name: &str| dir.path().join(name).display().to_string();
        fs::write(path("config.yaml"), "kind: KubeletConfiguration\nstaticPodPath: /a\n").expect("written");
        fs::create_dir(path("conf.d")).expect("made");
        fs::write(path("conf.d/00-rke2-defaults.conf"), "staticPodPath: /b\n").expect("written");
        fs::write(path("conf.d/10-own.conf"), "maxPods: 7\n").expect("written");
        fs::write(path("conf.d/20-old.yaml"), "staticPodPath: /old\n").expect("written");
        let config = format!("kubelet --config={}", path("config.yaml"));
        for (line, wanted) in [
            (config.clone(), Some("/a")),
            (format!("{config} --config-dir {}", path("conf.d")), Some("/b")),
            (format!("{config} --pod-manifest-path=/c"), Some("/c")),
            ("kubelet --config=/nowhere".to_owned(), None),
        ] {
            let argv = line.split(' ').map(str::to_owned).collect();
            let kubelet = LaunchCommand { argv, ..LaunchCommand::default() };
            let found =
                find_watched_dir(&LocalHost, &kubelet, Deadline::after(Duration::from_secs(10))).await;
            assert_eq!(found, wanted.map(PathBuf::from), "{kubelet:?}");
        }
    }
}
