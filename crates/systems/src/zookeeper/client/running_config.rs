//! The settings of a server in a container.

use super::Zookeeper;
use super::parse::parse_settings;
use crate::error::{ErrorChain, bail};
use crate::facts::{Observed, is_among_hosts};
use crate::format::java::properties::decode_properties;
use crate::target::Platform;
use crate::transport::Deadline;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Prints the directory of the server, the argument after its class, and that file.
const PRINT_CONFIG: &str = r#"
for process in /proc/[0-9]*; do
    config=$(tr '\0' '\n' 2>/dev/null <"$process/cmdline" | sed -n '/^org\.apache\.zookeeper\.server\..*Main$/{n;p;}')
    [ -n "$config" ] || continue
    cd "$process/cwd" && pwd -P && printf '%s\n' "$config" && exec cat -- "$config"
done
echo "no process of ZooKeeper with a configuration file was found" >&2
exit 1
"#;

/// The `zoo.cfg` of the server that runs in a container. A script usually writes it at each start.
pub struct RunningConfig {
    /// The directory of the server.
    pub cwd: PathBuf,
    pub path: PathBuf,
    pub text: String,
}

impl RunningConfig {
    pub async fn read(
        platform: &dyn Platform,
        container: &str,
        deadline: Deadline,
    ) -> Result<RunningConfig, ErrorChain> {
        let output = platform.run_read_only(container, &["sh", "-c", PRINT_CONFIG], None, deadline).await?;
        if output.code != 0 {
            bail!("in {container}: {}", output.messages());
        }
        let mut parts = output.stdout.splitn(3, |byte| *byte == b'\n');
        let mut next_path = || PathBuf::from(&*String::from_utf8_lossy(parts.next().unwrap_or_default()));
        let cwd = next_path();
        let path = cwd.join(next_path());
        Ok(RunningConfig { cwd, path, text: decode_properties(parts.next().unwrap_or_default()) })
    }
}

/// `None` if the server is in no container. Also for an exporter, which would start a process in each container at each probe.
pub(super) async fn read_container_settings(
    zookeeper: &Zookeeper,
    host: &str,
    deadline: Deadline,
) -> Option<Observed<BTreeMap<String, String>>> {
    let connection = &zookeeper.connection;
    let platform =
        connection.target.containers.as_ref().filter(|_| connection.memory.is_none())?.platform.as_ref();
    let container =
        platform.describe().containers.into_iter().find(|one| is_among_hosts(&one.hosts, host))?;
    let config =
        RunningConfig::read(platform, &container.name, deadline.limited_to(deadline.remaining() / 3)).await;
    Some(Observed::from_result(config.map(|config| parse_settings(&config.text))))
}
