//! One container, as `inspect` prints it.

use crate::discovery::contained::ContainerSpec;
use crate::facts::{DataStorage, Observed, RunEnding, ServerActivity};
use crate::host::launch::LaunchCommand;
use serde_json::Value;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

pub(super) struct Container(pub(super) Value);

fn read_text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn read_words(value: &Value) -> impl Iterator<Item = &str> {
    value.as_array().into_iter().flatten().filter_map(Value::as_str)
}

impl Container {
    pub(super) fn name(&self) -> &str {
        read_text(&self.0["Name"]).trim_start_matches('/')
    }

    pub(super) fn is_named(&self, name: &str) -> bool {
        self.name() == name || name.len() >= 12 && read_text(&self.0["Id"]).starts_with(name)
    }

    pub(super) fn is_of_podman(&self) -> bool {
        self.0["OCIRuntime"].is_string()
    }

    pub(super) fn find_project_dir(&self) -> Option<&str> {
        self.find_label("project.working_dir")
    }

    fn find_label(&self, key: &str) -> Option<&str> {
        self.0["Config"]["Labels"][format!("com.docker.compose.{key}")].as_str()
    }

    pub(super) fn find_project(&self) -> Option<&str> {
        self.find_label("project")
    }

    /// Made by `compose run`.
    pub(super) fn is_one_off(&self) -> bool {
        self.find_label("oneoff") == Some("True")
    }

    pub(super) fn find_compose_file(&self) -> Option<&str> {
        self.find_label("project.config_files")
    }

    pub(super) fn list_networks(&self) -> impl Iterator<Item = (&String, &Value)> {
        self.0["NetworkSettings"]["Networks"].as_object().into_iter().flatten()
    }

    pub(super) fn has_network_of_host(&self) -> bool {
        self.0["HostConfig"]["NetworkMode"] == "host"
    }

    fn list_ips(&self) -> impl Iterator<Item = IpAddr> {
        let texts = self.list_networks().flat_map(|(_, network)| {
            [&network["IPAddress"], &network["GlobalIPv6Address"], &network["IPAMConfig"]["IPv4Address"]]
        });
        texts.filter_map(|ip| ip.as_str()?.parse().ok())
    }

    pub(super) fn find_ip(&self) -> Option<IpAddr> {
        self.list_ips().next()
    }

    /// The address and port on its host.
    pub(super) fn find_published(&self, port: u16) -> Option<(&str, u16)> {
        let binding = &self.0["NetworkSettings"]["Ports"][format!("{port}/tcp")][0];
        Some((read_text(&binding["HostIp"]), read_text(&binding["HostPort"]).parse().ok()?))
    }

    pub(super) fn state(&self) -> &str {
        read_text(&self.0["State"]["Status"])
    }

    pub(super) fn read_activity(&self) -> ServerActivity {
        match self.state() {
            "running" | "paused" | "stopping" => ServerActivity::Running,
            // podman has no state for the moment between a crash and the next start.
            "stopped" | "initialized"
                if self.read_restart_policy() != "no" && self.0["State"]["StoppedByUser"] != true =>
            {
                ServerActivity::Restarting
            }
            "restarting" => ServerActivity::Restarting,
            _ => ServerActivity::Stopped,
        }
    }

    /// `docker stop` ends a server with TERM.
    pub(super) fn read_ending(&self) -> Option<RunEnding> {
        let state = &self.0["State"];
        match u8::try_from(state["ExitCode"].as_u64()?).ok()? {
            0 | 143 => None,
            _ if state["OOMKilled"] == true => Some(RunEnding::OutOfMemory),
            code @ 129..=159 => Some(RunEnding::Signal(code - 128)),
            code => Some(RunEnding::ExitCode(code)),
        }
    }

    /// Why the engine could not start it.
    pub(super) fn find_start_error(&self) -> Option<&str> {
        self.0["State"]["Error"]
            .as_str()
            .filter(|why| !why.is_empty() && self.read_activity() != ServerActivity::Running)
    }

    pub(super) fn read_start(&self) -> &str {
        read_text(&self.0["State"]["StartedAt"])
    }

    pub(super) fn count_restarts(&self) -> Option<u64> {
        self.0["RestartCount"].as_u64()
    }

    /// The restart policy, as a value of the option `--restart`.
    pub(super) fn read_restart_policy(&self) -> String {
        let policy = &self.0["HostConfig"]["RestartPolicy"];
        match (read_text(&policy["Name"]), policy["MaximumRetryCount"].as_u64()) {
            ("" | "never", _) => "no".to_owned(),
            ("on-failure", Some(count @ 1..)) => format!("on-failure:{count}"),
            (name, _) => name.to_owned(),
        }
    }

    /// Options of `create` for its user, and for the volumes that it can write.
    pub(super) fn list_helper_options(&self) -> Vec<String> {
        let mounts = self.0["Mounts"].as_array().into_iter().flatten().filter(|mount| mount["RW"] == true);
        let volumes = mounts.filter_map(|mount| {
            let inside = read_text(&mount["Destination"]);
            match read_text(&mount["Type"]) {
                "volume" => Some(format!("--volume={}:{inside}:nocopy", read_text(&mount["Name"]))),
                "bind" => Some(format!("--volume={}:{inside}", read_text(&mount["Source"]))),
                _ => None,
            }
        });
        let host = &self.0["HostConfig"];
        let user = ("user", read_text(&self.0["Config"]["User"]));
        let groups = read_words(&host["GroupAdd"]).map(|group| ("group-add", group));
        let given =
            groups.chain([user]).chain(self.list_namespace_options()).filter(|(_, value)| !value.is_empty());
        given.map(|(option, value)| format!("--{option}={value}")).chain(volumes).collect()
    }

    /// podman reports `keep-id` and `auto` as `private`, with the ids that it has chosen.
    fn list_namespace_options(&self) -> Vec<(&str, &str)> {
        let host = &self.0["HostConfig"];
        let users = read_words(&host["IDMappings"]["UidMap"]).map(|ids| ("uidmap", ids));
        let groups = read_words(&host["IDMappings"]["GidMap"]).map(|ids| ("gidmap", ids));
        let maps: Vec<_> = users.chain(groups).collect();
        if maps.is_empty() { vec![("userns", read_text(&host["UsernsMode"]))] } else { maps }
    }

    fn list_mounts(&self) -> impl Iterator<Item = (&Path, DataStorage)> {
        let mounts = self.0["Mounts"].as_array().into_iter().flatten().map(|mount| {
            let name = read_text(&mount["Name"]);
            let storage = match read_text(&mount["Type"]) {
                "tmpfs" => DataStorage::Memory,
                "volume" if name.len() == 64 && name.chars().all(|c| c.is_ascii_hexdigit()) => {
                    DataStorage::AnonymousVolume
                }
                _ => DataStorage::Durable,
            };
            (Path::new(read_text(&mount["Destination"])), storage)
        });
        let in_memory = self.0["HostConfig"]["Tmpfs"].as_object().into_iter().flatten();
        mounts.chain(in_memory.map(|(dir, _)| (Path::new(dir), DataStorage::Memory)))
    }

    /// The least durable place of these directories.
    pub(super) fn find_storage(&self, dirs: &[PathBuf]) -> Observed<DataStorage> {
        let find = |dir: &PathBuf| {
            let above = self.list_mounts().filter(|(point, _)| dir.starts_with(point));
            above
                .max_by_key(|(point, _)| point.as_os_str().len())
                .map_or(DataStorage::Container, |(_, storage)| storage)
        };
        let without_mounts = self.list_mounts().next().is_none().then_some(DataStorage::Container);
        Observed::from_option(
            dirs.iter().map(find).min().or(without_mounts),
            "its container does not show its data directory",
        )
    }

    /// A service of compose can have several containers, so its own name comes first.
    pub(super) fn list_hosts(&self) -> Vec<String> {
        if self.has_network_of_host() {
            return vec!["127.0.0.1".to_owned()];
        }
        let aliases = self.list_networks().flat_map(|(_, network)| read_words(&network["Aliases"]));
        let names = [self.name(), read_text(&self.0["Config"]["Hostname"])]
            .into_iter()
            .chain(aliases)
            .chain(self.find_label("service"));
        let mut hosts = Vec::new();
        for host in names.map(str::to_ascii_lowercase).chain(self.list_ips().map(|ip| ip.to_string())) {
            hosts.extend((!host.is_empty() && !hosts.contains(&host)).then_some(host));
        }
        hosts
    }

    /// The returned spec has no files.
    pub(super) fn to_spec(&self) -> ContainerSpec {
        let config = &self.0["Config"];
        let argv = self.0["Path"]
            .as_str()
            .into_iter()
            .chain(read_words(&self.0["Args"]))
            .map(str::to_owned)
            .collect();
        let variables = read_words(&config["Env"]).filter_map(|pair| pair.split_once('='));
        let hostname = read_text(&config["Hostname"]);
        let env = [("HOSTNAME", hostname)]
            .into_iter()
            .chain(variables)
            .map(|(name, value)| (name.to_owned(), value.to_owned()));
        let exposed = config["ExposedPorts"].as_object().into_iter().flatten();
        ContainerSpec {
            image: read_text(&config["Image"]).to_owned(),
            command: LaunchCommand {
                argv,
                env: env.collect(),
                cwd: Path::new("/").join(read_text(&config["WorkingDir"])),
                ..LaunchCommand::default()
            },
            ports: exposed
                .filter_map(|(port, _)| Some((String::new(), port.strip_suffix("/tcp")?.parse().ok()?)))
                .collect(),
            hostname: hostname.to_owned(),
            hosts: self.list_hosts(),
            mount_points: self.list_mounts().map(|(point, _)| point.to_owned()).collect(),
            files: Default::default(),
        }
    }
}
