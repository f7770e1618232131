//! Commands about a cluster, as its user has to type them.

use crate::address::redact_user;
use crate::advice::{Advice, QuorateCommand};
use crate::facts::BackendKind;
use crate::target::{Auth, KerberosLogin, Target};

/// A command to suggest about a cluster, as the user can type it: with its name in the config file, else with its URL and
/// the connection options that were given.
pub fn suggest_command(
    command: impl Into<QuorateCommand>,
    target: &Target,
    operands: &[&str],
) -> QuorateCommand {
    let (options, name) = name_target(target);
    operands.iter().copied().fold(command.into(), QuorateCommand::operand).on_cluster(options, name)
}

/// The options and the TARGET by which the user can name a cluster; none for that of this machine.
pub fn name_target(target: &Target) -> (Vec<String>, Option<String>) {
    if target.found_here {
        return (Vec::new(), None);
    }
    if let Some(containers) = &target.containers {
        return (containers.options.clone(), Some(target.name.clone()));
    }
    if target.name != ad_hoc_name(&target.endpoints) {
        return (Vec::new(), Some(target.name.clone()));
    }
    let options = connection_options(target);
    let chroot = target.lock_scope.chroot.as_deref().unwrap_or_default();
    (options, Some(target_url(target.backend, &target.endpoints) + chroot))
}

/// The options never contain a secret: they only name the file that has it.
pub fn connection_options(target: &Target) -> Vec<String> {
    let tls = &target.tls;
    let (user, secret) = match &target.auth {
        Some(Auth::Password { user, file, .. }) => {
            (Some(redact_user(user).into_owned()), file.as_ref().map(|file| ("--password-file", file)))
        }
        Some(Auth::Sasl { file, .. }) => (None, Some(("--jaas-file", file))),
        Some(Auth::Token { file, .. }) => (None, file.as_ref().map(|file| ("--token-file", file))),
        Some(Auth::Kerberos(KerberosLogin { jaas_file: Some(file), .. })) => {
            (None, Some(("--jaas-file", file)))
        }
        Some(Auth::Kerberos(login)) => {
            (login.principal.clone(), login.keytab.as_ref().map(|file| ("--keytab", file)))
        }
        None => (None, None),
    };
    let kerberos = target.auth.as_ref().and_then(Auth::as_kerberos);
    let uses_cache = (kerberos.is_some() && secret.is_none()).then(|| "--kerberos".to_owned());
    let server = kerberos.and_then(|login| login.server_principal.as_ref());
    let files = tls.list_files().map(|(_, flag, file)| (flag, file)).chain(secret);
    let files = files.map(|(flag, file)| format!("{flag}={}", file.display()));
    let names = [
        ("--server-name", tls.server_name.as_ref()),
        ("--user", user.as_ref()),
        ("--server-principal", server),
    ];
    let names = names.into_iter().filter_map(|(flag, name)| Some(format!("{flag}={}", name?)));
    let unverified = tls.insecure_skip_verify.then(|| "--insecure-skip-tls-verify".to_owned());
    files.chain(names).chain(uses_cache).chain(unverified).collect()
}

/// The endpoints as one TARGET.
pub fn target_url(backend: BackendKind, endpoints: &[String]) -> String {
    let scheme = backend.profile().scheme;
    for (prefix, transport) in [
        ("https://", "+https"),
        ("http://", ""),
        ("zk+tls://", "+tls"),
        ("zk://", ""),
        ("unix://", "+unix"),
        ("unixs://", "+unixs"),
    ] {
        let bare: Option<Vec<&str>> = endpoints.iter().map(|url| url.strip_prefix(prefix)).collect();
        if let Some(bare) = bare {
            return format!("{scheme}{transport}://{}", bare.join(","));
        }
    }
    format!("{scheme}://{}", endpoints.join(","))
}

/// What an ad-hoc target is called: its first endpoint without the scheme.
pub fn ad_hoc_name(endpoints: &[String]) -> String {
    let first = endpoints.first().map(String::as_str).unwrap_or_default();
    let bare = first.split_once("://").map_or(first, |(_, rest)| rest).trim_end_matches('/');
    match endpoints.len() {
        0 | 1 => bare.to_owned(),
        n => format!("{bare}+{}", n - 1),
    }
}

/// What to type to see the state of a cluster.
pub fn check_hint(target: &Target) -> Advice {
    Advice::offer("find the problem: ", suggest_command("check", target, &[]))
}
