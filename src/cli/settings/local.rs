//! The target without a target: the server of this machine.

use super::containers::ContainerSearch;
use super::{TargetArgs, credentials, no_target_hint, vault};
use crate::advice::advice;
use crate::cli::context::LocalNeed;
use crate::cli::{Context, block_on};
use crate::discovery::{self, InstalledServer, Inventory};
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::host::local::LocalHost;
use crate::host::path_map::PathMap;
use crate::host::ssh::SshHost;
use crate::host::{Host, HostError, HostSpec};
use crate::suggest::{ad_hoc_name, suggest_command};
use crate::target::{Target, TlsFiles};
use crate::transport::Deadline;
use std::time::Duration;

/// The time limit to read the processes and the files that they name.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(5);
/// sudo starts once for each file that is read.
const SUDO_SEARCH_TIMEOUT: Duration = Duration::from_secs(30);

/// Finds the server that runs, or is to run, on this machine. Of several clusters, none is chosen.
pub(super) fn find_local_target(
    asked: Option<BackendKind>,
    args: &TargetArgs,
    context: &Context,
    containers: &mut ContainerSearch<'_>,
) -> Result<Target, Failure> {
    let mut found = search_machine(&LocalHost, asked, context.local_need)?;
    if context.local_need == LocalNeed::AllSettingsWithSudo
        && (!found.denied.is_empty() || found.forbidden.is_some())
    {
        let root = SshHost::local_root().map_err(Failure::failed)?;
        found = search_machine(&root, asked, context.local_need)
            .map_err(|failure| failure.hint(suggest_sudo(context)))?;
    }
    if let Some(denial) = found.denied.first().filter(|_| found.servers.is_empty()) {
        // The process in a container is of another user too, and the engine has its settings.
        if containers.find_local_targets(asked)?.is_empty() {
            return Err(
                Failure::usage(format!("no target: this machine has {denial}")).hint(suggest_sudo(context))
            );
        }
    } else {
        found.denied.iter().for_each(|denial| context.notify(&format!("skipped {denial}")));
    }
    // A server in a container is found as a process too, if root runs it, but then without its peers and its log.
    let is_contained =
        |server: &InstalledServer| server.member.service.is_none() && server.paths != PathMap::default();
    let is_last = |server: &InstalledServer| vault::is_found_last(server.backend);
    vault::drop_beside_others(&mut found.servers, |server| server.backend);
    let has_only_last = found.servers.iter().all(is_last);
    let are_contained = found.servers.iter().all(is_contained);
    let mut contained =
        if are_contained || has_only_last { containers.find_local_targets(asked)? } else { Vec::new() };
    if contained.iter().all(|target| vault::is_found_last(target.backend)) {
        if has_only_last && let Some(target) = vault::find_target_of_variables(args, context) {
            return target;
        }
        contained.retain(|_| has_only_last && are_contained);
    }
    match contained.as_slice() {
        [] => {}
        [only] => {
            context.notify(&format!("this machine has {} in {}", only.backend.name(), only.name));
            return Ok(only.clone());
        }
        several => {
            let failure = Failure::usage(format!(
                "no target, and containers of {} clusters were found here",
                several.len()
            ));
            let hint = |target: &Target| {
                advice!(
                    "for {name}: {check}",
                    name = target.backend.name(),
                    check = suggest_command("check", target, &[])
                )
            };
            return Err(several.iter().map(hint).fold(failure, Failure::hint));
        }
    }
    let mut targets: Vec<(Target, Vec<InstalledServer>)> = Vec::new();
    for servers in group_by_cluster(found.servers) {
        targets.push((make_target(&servers, args, context)?, servers));
    }
    match targets.as_slice() {
        [] if let Some(path) = &found.forbidden => {
            let failure = Failure::usage(format!(
                "no target, and only root may read {}, where static pods such as etcd are declared",
                path.display()
            ));
            Err(found.unused.into_iter().fold(failure.hint(suggest_sudo(context)), Failure::hint))
        }
        [] => {
            let failure =
                Failure::usage("no target, and no server of etcd, ZooKeeper, Consul or Vault was found here");
            Err(found.unused.into_iter().fold(failure, Failure::hint).hint(no_target_hint()))
        }
        [(target, servers)] => {
            context.notify(&describe_choice(target, servers));
            Ok(Target { found_here: true, ..target.clone() })
        }
        several => {
            let failure = Failure::usage(format!(
                "no target, and servers of {} clusters were found here",
                several.len()
            ));
            let hint = |(target, servers): &(Target, Vec<InstalledServer>)| {
                advice!(
                    "for {servers}: {check}",
                    servers = list_servers(servers),
                    check = suggest_command("check", target, &[])
                )
            };
            Err(several.iter().map(hint).fold(failure, Failure::hint))
        }
    }
}

/// A server of which `need` could not be read counts as denied.
fn search_machine(
    host: &dyn Host,
    asked: Option<BackendKind>,
    need: LocalNeed,
) -> Result<Inventory, Failure> {
    if !crate::os::IS_LINUX {
        return Ok(Inventory {
            unused: vec![crate::os::NO_LOCAL_SERVERS.to_owned()],
            ..Inventory::default()
        });
    }
    let limit = if host.is_local() { SEARCH_TIMEOUT } else { SUDO_SEARCH_TIMEOUT };
    let search = discovery::find_servers(host, &HostSpec::Local, false, Deadline::after(limit));
    let mut found = block_on(search)?.map_err(|error| match error {
        HostError::Sudo(_) => Failure::refused(error.to_string()),
        _ => Failure::usage(format!("no target: {error}")),
    })?;
    if need != LocalNeed::Address {
        found.denied.extend(found.servers.iter().filter_map(InstalledServer::find_denial));
        found.servers.retain(|server| server.unread.is_none());
    }
    let is_asked = |backend| asked.is_none_or(|asked| backend == asked);
    found.servers.retain(|server| is_asked(server.backend));
    found.denied.retain(|denial| is_asked(denial.backend));
    Ok(found)
}

fn suggest_sudo(context: &Context) -> String {
    format!("run `sudo quorate {}`, or give a TARGET", crate::quote::shell_join(&context.arguments))
}

/// Servers that were configured with a common member are one cluster.
fn group_by_cluster(servers: Vec<InstalledServer>) -> Vec<Vec<InstalledServer>> {
    let mut groups: Vec<Vec<InstalledServer>> = Vec::new();
    for server in servers {
        let is_same = |group: &&mut Vec<InstalledServer>| {
            group[0].backend == server.backend && !group[0].peers.is_disjoint(&server.peers)
        };
        match groups.iter_mut().find(is_same) {
            Some(group) => group.push(server),
            None => groups.push(vec![server]),
        }
    }
    groups
}

fn make_target(servers: &[InstalledServer], args: &TargetArgs, context: &Context) -> Result<Target, Failure> {
    let backend = servers[0].backend;
    let found = &servers[0].tls;
    let endpoints: Vec<String> = servers.iter().map(|server| server.endpoint.clone()).collect();
    let context = &credentials::choose_client(backend, &endpoints, context);
    let given = credentials::ad_hoc_tls(backend, args, context);
    let has_pair = given.cert.is_some() || given.key.is_some();
    let found = if has_pair {
        TlsFiles { cert: None, key: None, keystore_password: None, ..found.clone() }
    } else {
        found.clone()
    };
    Ok(Target {
        tls: given.or(&found),
        proxy_login: credentials::ad_hoc_proxy_login(backend, context),
        lock_scope: credentials::ad_hoc_scope(backend, context),
        auth: credentials::ad_hoc_auth(backend, args, context)?,
        members: servers.iter().map(|server| (server.name.clone(), server.member.clone())).collect(),
        ..Target::new(ad_hoc_name(&endpoints), backend, endpoints)
    })
}

/// `this machine has etcd cp1 (the unit etcd); it is asked at https://10.0.0.1:2379`
fn describe_choice(target: &Target, servers: &[InstalledServer]) -> String {
    format!("this machine has {}; it is asked at {}", list_servers(servers), target.endpoints.join(", "))
}

fn list_servers(servers: &[InstalledServer]) -> String {
    let system = servers[0].backend.name();
    let each: Vec<String> =
        servers.iter().map(|server| format!("{} ({})", server.name, server.found_as)).collect();
    // A standalone ZooKeeper server has no other name.
    if servers[0].name == system { each.join(", ") } else { format!("{system} {}", each.join(", ")) }
}
