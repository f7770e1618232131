//! Units of systemd that start a server, whether it runs or not.

use super::find_server_command;
use super::launched::{LaunchedServer, unit_name};
use crate::facts::BackendKind;
use crate::host::launch::{Denied, LaunchCommand, UNIT_PROPERTIES, UnitLaunch};
use crate::host::{Host, HostError};
use crate::service::ServiceManager;
use crate::transport::Deadline;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;

const FILE_LIMIT: u64 = 1 << 20;
/// Exit code of a shell for a command that does not exist.
const NO_SUCH_COMMAND: i32 = 127;

/// Directories with files of units (systemd.unit(5)), with those that systemd makes itself.
const UNIT_DIRS: [&str; 7] = [
    "/etc/systemd/system",
    "/run/systemd/system",
    "/run/systemd/transient",
    "/run/systemd/generator",
    "/run/systemd/generator.late",
    "/usr/local/lib/systemd/system",
    "/lib/systemd/system",
];

/// Every unit whose command is a server of these systems, also those that are disabled. None without systemd.
pub(super) async fn find_unit_servers(
    host: &dyn Host,
    systems: &[BackendKind],
    deadline: Deadline,
) -> Result<Vec<LaunchedServer>, HostError> {
    let names = list_units(host, systems, deadline).await?;
    let units = match read_units(host, &names, deadline).await {
        Err(HostError::Failed { code: NO_SUCH_COMMAND, .. }) => return Ok(Vec::new()),
        units => units?,
    };
    let mut found = Vec::new();
    for (unit, command) in units {
        let Some((backend, command)) = find_server_command(&command) else { continue };
        if systems.contains(&backend) {
            let service = Some(ServiceManager::systemd(unit_name(&unit)));
            found.push(LaunchedServer { service, ..LaunchedServer::from_command(backend, command) });
        }
    }
    Ok(found)
}

pub(crate) async fn read_unit_command(
    host: &dyn Host,
    unit: &str,
    deadline: Deadline,
) -> Result<LaunchCommand, HostError> {
    let units = read_units(host, &[format!("{unit}.service")], deadline).await?;
    Ok(units.into_iter().next().map(|(_, command)| command).unwrap_or_default())
}

/// Names of units that may start such a server, by the words in their files. systemd would take a second to load all units.
async fn list_units(
    host: &dyn Host,
    systems: &[BackendKind],
    deadline: Deadline,
) -> Result<Vec<String>, HostError> {
    let words = systems.iter().map(|system| system.profile().unit_words);
    let words = words.collect::<Vec<_>>().join("|");
    if words.is_empty() {
        return Ok(Vec::new());
    }
    let grep = ["grep", "-RlsiE", "--include=*.service", "--include=*.conf", "-e", words.as_str(), "--"];
    let argv: Vec<OsString> = grep.into_iter().chain(UNIT_DIRS).map(Into::into).collect();
    // Some of the directories do not exist, which is an error in the exit code.
    let output = host.run_read_only(&argv, deadline).await?;
    let files = String::from_utf8_lossy(&output.stdout);
    let names: BTreeSet<String> = files.lines().filter_map(find_unit_of_file).collect();
    Ok(names.into_iter().collect())
}

/// `etcd.service` of the file with this name, and of one in the directory `etcd.service.d`.
fn find_unit_of_file(file: &str) -> Option<String> {
    let name = |path: Option<&Path>| Some(path?.file_name()?.to_str()?.to_owned());
    let file = Path::new(file);
    let directory = name(file.parent()).and_then(|name| Some(name.strip_suffix(".d")?.to_owned()));
    let unit = [directory, name(Some(file))].into_iter().flatten().find(|name| name.ends_with(".service"))?;
    // A template cannot be shown. The pattern stands for its instances that systemd has loaded.
    Some(unit.replace("@.", "@*."))
}

/// Names and commands of units. One that does not exist has an empty command.
pub(super) async fn read_units(
    host: &dyn Host,
    names: &[String],
    deadline: Deadline,
) -> Result<Vec<(String, LaunchCommand)>, HostError> {
    if names.is_empty() {
        return Ok(Vec::new());
    }
    let options = ["systemctl", "show", "--all", "--property=Id", UNIT_PROPERTIES, "--"];
    let argv: Vec<OsString> =
        options.into_iter().chain(names.iter().map(String::as_str)).map(Into::into).collect();
    let output = host.run_read_only(&argv, deadline).await?.require_success(host, &argv)?;
    let mut units = Vec::new();
    for block in String::from_utf8_lossy(&output.stdout).split("\n\n") {
        if let Some(unit) = block.lines().find_map(|line| line.strip_prefix("Id=")) {
            units.push((unit.to_owned(), complete_command(host, UnitLaunch::parse(block), deadline).await));
        }
    }
    Ok(units)
}

async fn complete_command(host: &dyn Host, unit: UnitLaunch, deadline: Deadline) -> LaunchCommand {
    let (mut texts, mut unread) = (Vec::new(), None);
    for path in &unit.variable_files {
        match host.read_file(path, FILE_LIMIT, deadline).await {
            Ok(bytes) => texts.push(String::from_utf8_lossy(&bytes).into_owned()),
            // A missing file sets no variables.
            Err(HostError::NotFound(_)) => {}
            Err(_) => unread = Some(Denied::File(path.clone())),
        }
    }
    let mut command = unit.with_variables(texts.iter().map(String::as_str));
    command.unread.variables = unread;
    command
}

/// A user who may not read the variables and the directory of a process can often read them in the unit that has started it.
pub(super) async fn complete_from_unit(
    mut process: LaunchCommand,
    unit: &str,
    host: &dyn Host,
    deadline: Deadline,
) -> LaunchCommand {
    if process.unread.variables.is_some()
        && let Ok(unit) = read_unit_command(host, unit_name(unit), deadline).await
        && let Some((_, started)) = find_server_command(&unit)
        // A script between the two can change both.
        && started.program() == process.program()
    {
        process = LaunchCommand { argv: process.argv, ..started };
    }
    process
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_has_files_in_several_places() {
        for (file, unit) in [
            ("/lib/systemd/system/etcd.service", Some("etcd.service")),
            ("/etc/systemd/system/multi-user.target.wants/etcd@n1.service", Some("etcd@n1.service")),
            ("/etc/systemd/system/etcd@.service", Some("etcd@*.service")),
            ("/etc/systemd/system/zookeeper.service.d/10-settings.conf", Some("zookeeper.service")),
            ("/lib/systemd/system/system.slice.d/10-consul.conf", None),
        ] {
            assert_eq!(find_unit_of_file(file).as_deref(), unit, "{file}");
        }
    }
}
