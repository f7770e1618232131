//! The files that a server reads at its start: `zoo.cfg`, the dynamic file that it names, and `myid`.

use crate::facts::ZookeeperStartFiles;
use crate::format::zookeeper::settings::parse_start_settings;
use crate::offline::recognise::{Unrecognised, unexpected_content, unreadable_path};
use crate::trust;
use std::path::{Path, PathBuf};

/// Reads the other files. `config` is the path of the `zoo.cfg` with this text.
pub fn read_start_files(config: &Path, text: &str) -> ZookeeperStartFiles {
    let file = parse_start_settings(text);
    let dynamic = file.get("dynamicConfigFile").and_then(|path| trust::read_properties(path).ok());
    let myid = file.get("dataDir").and_then(|dir| trust::read_text(Path::new(dir).join("myid")).ok());
    let next = PathBuf::from(format!("{}.dynamic.next", config.display()));
    ZookeeperStartFiles {
        dynamic: dynamic.as_deref().map(parse_start_settings),
        myid: myid.map(|text| text.lines().next().unwrap_or_default().to_owned()),
        left_over: next.exists().then(|| next.display().to_string()),
        file,
    }
}

/// A `zoo.cfg` and the directories that it names.
pub(super) struct ServerConfig {
    pub(super) files: ZookeeperStartFiles,
    pub(super) data_dir: PathBuf,
    pub(super) log_dir: Option<PathBuf>,
}

impl ServerConfig {
    /// `None` if the file is something else.
    pub(super) fn read(path: &Path) -> Result<Option<ServerConfig>, Unrecognised> {
        let Some(text) = read_config_text(path) else { return Ok(None) };
        let files = read_start_files(path, &text);
        let dir = |key: &str| files.file.get(key).map(PathBuf::from);
        let Some(data_dir) = dir("dataDir") else { return Ok(None) };
        let log_dir = dir("dataLogDir");
        for dir in [Some(&data_dir), log_dir.as_ref()].into_iter().flatten() {
            std::fs::read_dir(dir).map_err(|error| match error.kind() {
                std::io::ErrorKind::PermissionDenied => unreadable_path(dir, error),
                _ => {
                    let what = format!("a zoo.cfg with the directory {}, which is not here", dir.display());
                    unexpected_content(path, what, Some("the data directory itself"))
                }
            })?;
        }
        Ok(Some(ServerConfig { files, data_dir, log_dir }))
    }
}

/// The text of a `zoo.cfg`; `None` for every other file.
pub fn read_config_text(path: &Path) -> Option<String> {
    const TELLING_KEYS: [&str; 4] = ["tickTime", "clientPort", "initLimit", "secureClientPort"];
    let text = trust::read_properties(path).ok().filter(|text| !text.contains('\0'))?;
    let settings = parse_start_settings(&text);
    // To Java, `dataDir: /x` in a YAML file is a property too.
    let is_zookeeper = TELLING_KEYS.iter().any(|key| settings.contains_key(*key))
        || text.lines().any(|line| line.split_once('=').is_some_and(|(key, _)| key.trim() == "dataDir"));
    let is_config = is_zookeeper && settings.get("dataDir").is_some_and(|dir| !dir.is_empty());
    is_config.then_some(text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::start::zookeeper::member_lines::find_line_fault;

    #[test]
    fn a_space_after_the_last_port_is_a_fault() {
        let files = read_start_files(
            Path::new("/nowhere/zoo.cfg"),
            "tickTime=2000 \nserver.1=a:2888:3888 \nserver.2=b:2888:3888\n",
        );
        assert_eq!(files.file["tickTime"], "2000");
        let fault = |key: &str| find_line_fault(key, &files.file[key]);
        assert!(fault("server.1").is_some_and(|why| why.contains("a space")));
        assert_eq!(fault("server.2"), None);
    }
}
