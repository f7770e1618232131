//! Where k3s and RKE2 keep their data. They read their settings in the same way.

use crate::host::Host;
use crate::host::launch::LaunchCommand;
use crate::transport::Deadline;
use serde_json::Value;
use std::path::{Path, PathBuf};

const FILE_LIMIT: u64 = 1 << 20;

/// `product`: `k3s` or `rke2`. Its files of settings count as arguments before its own, and those before a variable
/// (pkg/configfilearg of k3s).
pub(crate) async fn find_data_dir(
    host: &dyn Host,
    product: &str,
    command: &LaunchCommand,
    deadline: Deadline,
) -> PathBuf {
    let variable = |name: &str| command.env.get(&format!("{}_{name}", product.to_uppercase())).cloned();
    let flag =
        |name: &str, short: &str| command.flag(name).or_else(|| command.flag(short)).map(str::to_owned);
    let usual = || format!("/etc/rancher/{product}/config.yaml");
    let config = variable("CONFIG_FILE").or_else(|| flag("config", "c")).unwrap_or_else(usual);
    let given = match flag("data-dir", "d") {
        Some(dir) => Some(dir),
        None => read_data_dir(host, &command.resolve(&config), deadline).await,
    };
    let dir = given.or_else(|| variable("DATA_DIR")).unwrap_or_else(|| format!("/var/lib/rancher/{product}"));
    command.resolve(&dir)
}

/// The last value in `config.yaml` and the files of `config.yaml.d`.
async fn read_data_dir(host: &dyn Host, config: &Path, deadline: Deadline) -> Option<String> {
    let more = PathBuf::from(format!("{}.d", config.display()));
    let names = host.list_dir(&more, deadline).await.unwrap_or_default();
    let more = names.iter().map(|name| more.join(name));
    let more = more.filter(|path| path.extension().is_some_and(|end| end == "yaml" || end == "yml"));
    let mut found = None;
    for file in std::iter::once(config.to_owned()).chain(more) {
        let text = host.read_file(&file, FILE_LIMIT, deadline).await.unwrap_or_default();
        let settings: Value = serde_saphyr::from_str(&String::from_utf8_lossy(&text)).unwrap_or_default();
        found = settings["data-dir"].as_str().map(str::to_owned).or(found);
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
    async fn the_data_directory_is_in_flags_files_or_a_variable() {
        let dir = tempfile::tempdir().expect("a directory");
        let config = dir.path().join("config.yaml");
        let find = async |argv: &str| {
            let variables =
                [("K3S_CONFIG_FILE", config.display().to_string()), ("K3S_DATA_DIR", "/v".to_owned())];
            let command = LaunchCommand {
                argv: argv.split(' ').map(str::to_owned).collect(),
                env: variables.map(|(name, value)| (name.to_owned(), value)).into(),
                cwd: "/".into(),
                ..LaunchCommand::default()
            };
            find_data_dir(&LocalHost, "k3s", &command, Deadline::after(Duration::from_secs(10))).await
        };
        assert_eq!(find("/usr/local/bin/k3s server").await, Path::new("/v"));
        fs::write(&config, "write-kubeconfig-mode: \"0644\"\ndata-dir: /c # the fast disk\n")
            .expect("written");
        assert_eq!(find("/usr/local/bin/k3s server").await, Path::new("/c"));
        fs::create_dir(dir.path().join("config.yaml.d")).expect("made");
        fs::write(dir.path().join("config.yaml.d/disk.yaml"), "data-dir: /d\n").expect("written");
        assert_eq!(find("/usr/local/bin/k3s server --cluster-init").await, Path::new("/d"));
        for flags in ["--data-dir /f", "--data-dir=/f", "-d /f"] {
            assert_eq!(find(&format!("/usr/local/bin/k3s server {flags}")).await, Path::new("/f"), "{flags}");
        }
        let unset = LaunchCommand::default();
        let deadline = Deadline::after(Duration::from_secs(10));
        let usual = find_data_dir(&LocalHost, "no-such-product", &unset, deadline).await;
        assert_eq!(usual, Path::new("/var/lib/rancher/no-such-product"));
    }
}
