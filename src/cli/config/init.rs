//! `quorate config init`.

use super::backup_keys::draw_backup_keys;
use super::observe_cluster;
use crate::address::redact_user;
use crate::cli::context::LocalNeed;
use crate::cli::files::check_destination;
use crate::cli::settings::{hide_argument, load_settings};
use crate::cli::{Context, TargetArgs, block_on};
use crate::config::parse_config;
use crate::config::values::parse_endpoint;
use crate::facts::{Facts, Member};
use crate::failure::Failure;
use crate::host::{HOST_TIMEOUT, HostSpec, Hosts};
use crate::render::escape;
use crate::render::toml_text::{draw_service, quote_key, quote_path, quote_string};
use crate::site::gather::check_sudo;
use crate::site::member_servers::{
    MachineAnswer, find_machine_name, inspect_machines, replace_loopback_endpoints,
};
use crate::target::{Auth, Containers, DeclaredMember, Target};
use crate::value::format_count;
use clap::Args;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// Write a config file for a cluster
///
/// It contains every member with its address, machine, data directory and service, as they are found on this machine
/// and, with --ssh, on the others. What could not be found is a comment that says what is missing. Do this while the
/// cluster is healthy: a recovery needs it when the members no longer answer.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(after_long_help = "Examples:\n  \
    quorate config init              # the cluster of the server on this machine\n  \
    quorate config init --ssh root   # also look at the other members' machines\n  \
    quorate config init --ssh ops --sudo   # the same without a root login\n  \
    quorate config init etcd://10.0.0.1:2379 --name prod-etcd --to -\n\n\
    Exit codes: 0 written · 2 failed · 4 the file exists, or sudo refuses · 64 usage or configuration")]
pub(in crate::cli) struct InitArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// User for SSH to the machines of the other members
    #[arg(long, value_name = "USER")]
    ssh: Option<String>,
    /// Become root with sudo after the SSH login
    ///
    /// sudo must not ask for a password. If quorate does not run as root, it also uses sudo to find the server on this
    /// machine, and SSH for that member.
    #[arg(long, requires = "ssh")]
    sudo: bool,
    /// Name of the cluster in the file [default: name of its system]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Where `backup` is to save: a directory, or s3://BUCKET/PREFIX
    #[arg(long, value_name = "PLACE")]
    snapshots: Option<PathBuf>,
    /// File to write, or - for stdout
    #[arg(long, value_name = "FILE", default_value = "quorate.toml")]
    to: PathBuf,
}

pub(super) fn write_config(args: &InitArgs, context: &Context) -> Result<u8, Failure> {
    let to_stdout = args.to == Path::new("-");
    if !to_stdout && args.to.symlink_metadata().is_ok() {
        return Err(Failure::refused(format!("{} exists", args.to.display()))
            .hint("write it elsewhere with --to FILE, or to stdout with --to -"));
    }
    if !to_stdout {
        check_destination(&args.to, context)?;
    }
    let local_need = if args.sudo { LocalNeed::AllSettingsWithSudo } else { LocalNeed::AllSettings };
    let settings = load_settings(&args.target, &Context { local_need, ..context.clone() })?;
    let [target] = settings.targets.as_slice() else {
        return Err(Failure::usage("config init writes one cluster at a time").hint("give one target"));
    };
    let mut facts = observe_cluster(settings.open_backend(target)?.as_ref(), context)?;
    if target.containers.is_some() {
        // They are found again each time.
        facts.common.members.clear();
    } else if facts.common.members.is_empty() {
        let trouble = facts.common.endpoints.iter().find_map(|endpoint| endpoint.reach.trouble());
        let why = trouble.map_or("no server lists them".to_owned(), |trouble| escape(&trouble.to_string()));
        context
            .notify(&format!("warning: the file gets no members, so it is not enough for a recovery: {why}"));
    }
    replace_loopback_endpoints(target, &mut facts.common.members)?;
    let hosts = choose_hosts(target, &facts, args);
    block_on(async { check_sudo(&Hosts::new(HOST_TIMEOUT), hosts.values()).await })??;
    let machines = inspect_machines(target, &hosts)?;
    let name = args.name.clone().unwrap_or_else(|| target.backend.name().to_owned());
    let text = draw_config(
        &name,
        &Target { snapshots: args.snapshots.as_deref().map(anchor_place).transpose()?, ..target.clone() },
        &facts,
        &hosts,
        &machines,
        &context.now().strftime("%Y-%m-%d").to_string(),
    );
    if target.containers.is_none()
        && matches!(target.auth, Some(Auth::Password { .. } | Auth::Token { file: None, .. }))
    {
        context.notify("warning: the file has no password or token. Save yours in a file, and complete the line `# auth`");
    }
    // A file that does not load would stop every later command in this directory.
    parse_config(&text, &args.to).map_err(|invalid| {
        Failure::failed(format!("nothing was written, because the file would be invalid: {invalid}"))
    })?;
    if let Some(user) = args.ssh.as_deref().filter(|user| *user != "root" && !args.sudo) {
        context.notify(&format!(
            "hint: restarts and recoveries usually need root on the hosts: add --sudo if {} may use sudo there",
            escape(user)
        ));
    }
    if to_stdout {
        context.print(text.as_bytes())?;
        return Ok(0);
    }
    // Everybody may read it: there is no secret in it.
    let file = OpenOptions::new().write(true).create_new(true).mode(0o644).open(&args.to);
    let written = file.and_then(|mut file| file.write_all(text.as_bytes()).and_then(|()| file.sync_all()));
    written.map_err(|error| Failure::failed(error).context(format!("cannot write {}", args.to.display())))?;
    context.print(describe_result(&args.to, &facts, &machines).as_bytes())?;
    Ok(0)
}

fn describe_result(path: &Path, facts: &Facts, machines: &BTreeMap<String, MachineAnswer>) -> String {
    let members = facts.common.members.len();
    if let Some(workload) = &facts.common.workload {
        return format!(
            "{}: {}, found again by each command\n",
            path.display(),
            format_count(workload.containers.len(), "member")
        );
    }
    let mut text = format!("{}: {}\n", path.display(), format_count(members, "member"));
    if machines.len() < members {
        let _ = writeln!(
            text,
            "The machines of {} members were not searched. Complete the lines that begin with `#`, or \
             delete the file and run the command again with --ssh USER.",
            members - machines.len()
        );
    }
    for (name, why) in machines.iter().filter_map(|(name, found)| Some((name, found.as_ref().err()?))) {
        let _ = writeln!(
            text,
            "The machine of {} is missing: {}",
            escape(name),
            escape(why.to_string().lines().next().unwrap_or_default())
        );
    }
    if machines.values().any(Result::is_err) {
        text.push_str("A recovery needs it. Repair that, delete the file and run the command again, or complete the lines that begin with `#`.\n");
    }
    let lacks_service =
        |found: &MachineAnswer| found.as_ref().is_ok_and(|server| server.member.service.is_none());
    let unmanaged: Vec<String> =
        machines.iter().filter(|(_, found)| lacks_service(found)).map(|(name, _)| escape(name)).collect();
    if !unmanaged.is_empty() {
        let _ = writeln!(
            text,
            "No service was found for {}. Complete `service`: a recovery needs it.",
            unmanaged.join(", ")
        );
    }
    text
}

/// Where each member runs: on this machine if its server was found here, else behind SSH.
fn choose_hosts(target: &Target, facts: &Facts, args: &InitArgs) -> BTreeMap<String, HostSpec> {
    let choose = |member: &Member| {
        let known = target.members.get(&member.name).and_then(|declared| declared.host.clone());
        let login = args.ssh.as_ref().zip(find_machine_name(member));
        let remote = login.map(|(user, machine)| HostSpec::over_ssh(format!("{user}@{machine}"), args.sudo));
        let is_root_there = known == Some(HostSpec::Local) && rustix::process::geteuid().is_root();
        if args.sudo && !is_root_there { remote.or(known) } else { known.or(remote) }
    };
    facts.common.members.iter().filter_map(|member| Some((member.label(), choose(member)?))).collect()
}

/// In the file, a relative path would begin at the file's directory.
fn anchor_place(place: &Path) -> std::io::Result<PathBuf> {
    if place.to_string_lossy().contains("://") { Ok(place.to_owned()) } else { std::path::absolute(place) }
}

fn draw_config(
    name: &str,
    target: &Target,
    facts: &Facts,
    hosts: &BTreeMap<String, HostSpec>,
    machines: &BTreeMap<String, MachineAnswer>,
    today: &str,
) -> String {
    let mut members: Vec<&Member> = facts.common.members.iter().collect();
    members.sort_by_key(|member| member.label());
    // Several members can advertise the address of one load balancer.
    let mut listed = BTreeSet::new();
    let mut own: Vec<String> = members.iter().filter_map(|member| client_url(member, target)).collect();
    own.retain(|url| listed.insert(url.clone()));
    own.extend(target.containers.iter().map(|containers| containers.url.clone()));
    let endpoints = if own.is_empty() { &target.endpoints } else { &own };
    let mut text = format!(
        "# Written by `quorate config init` on {today}. `quorate config check` finds what is no longer true.\n\
         # Keep a copy on each machine from which you may have to recover this cluster.\n\n\
         [clusters.{}]\nbackend = {}\nendpoints = [{}]\n",
        quote_key(name),
        quote_string(target.backend.name()),
        endpoints.iter().map(|url| quote_string(url)).collect::<Vec<_>>().join(", ")
    );
    match &target.containers {
        Some(containers) => {
            text.push_str(&draw_access(containers));
            // Other credentials are found again in the containers.
            if let Some(Auth::Token { file: Some(file), .. }) = &target.auth {
                let _ = writeln!(text, "auth = {{ token_file = {} }}", quote_path(file));
            }
        }
        None => text.push_str(&draw_credentials(target, facts)),
    }
    text.push_str(&draw_backup_keys(target.snapshots.as_deref()));
    let sudo_login = hosts
        .values()
        .filter(|host| host.uses_sudo())
        .find_map(|host| host.ssh_destination()?.rsplit_once('@'));
    let sudo_user = sudo_login.map(|(user, _)| user);
    for member in &members {
        // etcd allows several members with one name. What was found under that name may belong to any of them.
        let is_unique = members.iter().filter(|other| other.label() == member.label()).count() == 1;
        let label = if is_unique { member.label() } else { format!("{}-{}", member.label(), member.id) };
        let _ = writeln!(text, "\n[clusters.{}.members.{}]", quote_key(name), quote_key(&label));
        if let Some(url) = client_url(member, target) {
            let _ = writeln!(text, "endpoint = {}", quote_string(&url));
        }
        text.push_str("# zone = \"…\"   # its failure domain, such as the data centre or the rack\n");
        text.push_str(&draw_machine(member, hosts.get(&label), machines.get(&label), sudo_user));
    }
    text
}

/// The address that was asked, else the one that the member reports.
fn client_url(member: &Member, target: &Target) -> Option<String> {
    member
        .endpoint
        .iter()
        .chain(&member.client_urls)
        .find(|url| parse_endpoint(target.backend, url).is_ok())
        .cloned()
}

fn draw_access(containers: &Containers) -> String {
    let find = |name: &str| containers.options.iter().find_map(|option| option.strip_prefix(name));
    let kubeconfig = find("--kubeconfig=")
        .map(|path| format!("kubeconfig = {}\n", quote_path(std::path::Path::new(path))));
    let context = match find("--context=") {
        Some(name) => format!("context = {}\n", quote_string(name)),
        None if containers.url.starts_with("k8s://") => {
            "# context = \"…\"   # without it, the current context of kubectl counts\n".to_owned()
        }
        None => {
            "# docker_host = \"ssh://USER@HOST\"   # if the containers are on another machine\n".to_owned()
        }
    };
    kubeconfig.unwrap_or_default() + &context
}

fn draw_credentials(target: &Target, facts: &Facts) -> String {
    let files = target.tls.list_files().map(|(key, _, file)| format!("{key} = {}", quote_path(file)));
    // The file names the servers themselves, whose certificate may have only the name of their load balancer.
    let verified = facts
        .native
        .vault()
        .into_iter()
        .flat_map(|vault| &vault.servers)
        .find_map(|server| server.tls_name.as_ref());
    let name = target
        .tls
        .server_name
        .as_ref()
        .or(verified)
        .map(|name| format!("server_name = {}", quote_string(name)));
    let unverified = target.tls.insecure_skip_verify.then(|| "insecure_skip_verify = true".to_owned());
    let files: Vec<String> = files.chain(name).chain(unverified).collect();
    let mut text = String::new();
    if !files.is_empty() {
        let _ = writeln!(text, "tls = {{ {} }}", files.join(", "));
    }
    for (key, value) in
        [("namespace", &target.lock_scope.namespace), ("partition", &target.lock_scope.partition)]
    {
        text.extend(value.iter().map(|value| format!("{key} = {}\n", quote_string(value))));
    }
    let _ = match &target.auth {
        None => Ok(()),
        Some(Auth::Password { user, .. }) => {
            writeln!(
                text,
                "# auth = {{ user = {}, password_file = \"…\" }}",
                quote_string(&redact_user(user))
            )
        }
        Some(Auth::Sasl { file, .. }) => writeln!(text, "auth = {{ jaas_file = {} }}", quote_path(file)),
        Some(Auth::Kerberos(login)) => {
            let (source, user) = match (&login.jaas_file, &login.keytab) {
                (Some(file), _) => (format!("jaas_file = {}", quote_path(file)), None),
                (None, Some(file)) => (format!("keytab = {}", quote_path(file)), login.principal.as_ref()),
                (None, None) => ("kerberos = true".to_owned(), login.principal.as_ref()),
            };
            let names = [("user", user), ("server_principal", login.server_principal.as_ref())];
            let names = names
                .into_iter()
                .filter_map(|(key, name)| Some(format!(", {key} = {}", quote_string(name?))));
            writeln!(text, "auth = {{ {source}{} }}", names.collect::<String>())
        }
        Some(Auth::Token { file: Some(file), .. }) => {
            writeln!(text, "auth = {{ token_file = {} }}", quote_path(file))
        }
        Some(Auth::Token { file: None, .. }) => writeln!(text, "# auth = {{ token_file = \"…\" }}"),
    };
    text
}

/// What a recovery needs: found, or as an example to be completed.
fn draw_machine(
    member: &Member,
    host: Option<&HostSpec>,
    found: Option<&MachineAnswer>,
    sudo_user: Option<&str>,
) -> String {
    let machine = find_machine_name(member);
    let destination = format!("{}@{}", sudo_user.unwrap_or("root"), machine.as_deref().unwrap_or("HOST"));
    let example = draw_host(&HostSpec::over_ssh(destination, sudo_user.is_some()));
    let why = match (host, found) {
        (Some(host), Some(Ok(server))) => {
            return draw_server(host, &server.member, machine.map(|_| example.as_str()));
        }
        (_, Some(Err(why))) => why.to_string(),
        _ => "its machine was not searched: use --ssh USER".to_owned(),
    };
    let why = why.lines().next().unwrap_or_default();
    format!("# {}\n# host = {example}\n# data_dir = \"…\"\n# service = {{ systemd = \"…\" }}\n", escape(why))
}

fn draw_server(host: &HostSpec, server: &DeclaredMember, remote: Option<&str>) -> String {
    let elsewhere = match (host, remote) {
        (HostSpec::Local, Some(remote)) => format!("   # in a copy for another machine: {remote}"),
        _ => String::new(),
    };
    let mut text = format!("host = {}{elsewhere}\n", draw_host(host));
    for (key, path) in [("data_dir", &server.data_dir), ("wal_dir", &server.wal_dir)] {
        if let Some(path) = path {
            let _ = writeln!(text, "{key} = {}", quote_path(path));
        }
    }
    // The loopback address of another machine cannot be reached from here.
    let is_near =
        |url: &&String| *host == HostSpec::Local || !url.contains("://127.") && !url.contains("://[::1]");
    if let Some(url) = server.metrics.as_ref().filter(is_near) {
        let _ = writeln!(text, "metrics = {}", quote_string(url));
    }
    let _ = match &server.service {
        Some(service) => writeln!(text, "service = {}", draw_service(service)),
        None => writeln!(
            text,
            "# no service was found that starts its server\n# service = {{ start = \"…\", stop = \"…\", status = \"…\" }}"
        ),
    };
    text
}

fn draw_host(host: &HostSpec) -> String {
    match host {
        HostSpec::Local => "{ local = true }".to_owned(),
        HostSpec::SshSudo(destination) => format!("{{ ssh = {}, sudo = true }}", quote_string(destination)),
        HostSpec::Ssh(destination) | HostSpec::Container(destination) => {
            format!("{{ ssh = {} }}", quote_string(destination))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::etcd_cluster;

    #[test]
    fn members_with_one_name_and_one_address_give_a_file_that_loads() {
        let mut facts = etcd_cluster(3).0;
        for member in &mut facts.common.members {
            member.name = "same".into();
            member.endpoint = None;
            member.client_urls = vec!["unix://etcd".into(), "http://balancer:2379".into()];
        }
        let target = Target::new("test".into(), facts.common.backend, Vec::new());
        let text = draw_config("c", &target, &facts, &BTreeMap::new(), &BTreeMap::new(), "2026-01-01");
        let config = parse_config(&text, Path::new("quorate.toml")).expect(&text);
        assert_eq!((config.clusters["c"].members.len(), config.clusters["c"].endpoints.len()), (3, 1));
    }
}
