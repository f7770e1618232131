//! Targets that are given by their addresses, and not by a name in the config file.

use super::vault::is_found_last;
use super::{TargetArgs, credentials, parse_backend};
use crate::address::{redact_argument, redact_credentials};
use crate::cli::Context;
use crate::config::endpoints::{guess_backend, split_list, take_chroot};
use crate::config::values::parse_endpoint;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::profile::ClientProtocol;
use crate::suggest::ad_hoc_name;
use crate::target::{LockScope, Target};

/// A shell splits `a:1, b:2` into two words.
pub(super) fn join_split_lists(words: &[String]) -> Vec<String> {
    let mut lists: Vec<String> = Vec::new();
    for word in words {
        match lists
            .last_mut()
            .filter(|list| list.contains(':') && (list.ends_with(',') || word.starts_with(',')))
        {
            Some(list) => list.push_str(word),
            None => lists.push(word.clone()),
        }
    }
    lists
}

/// An entry of a list, without what its scheme says.
#[derive(Default)]
struct Entry {
    backend: Option<BackendKind>,
    tls: Option<bool>,
    /// With its scheme, if that is not quorate's own.
    address: String,
}

fn parse_entry(text: String) -> Result<Entry, Failure> {
    let own_scheme =
        |scheme: &str| !matches!(scheme, "http" | "https" | "unix" | "unixs" | "tcp" | "tcp+tls");
    let Some((scheme, rest)) = text.split_once("://").filter(|(scheme, _)| own_scheme(scheme)) else {
        return Ok(Entry { address: text, ..Entry::default() });
    };
    let (name, transport) = scheme.split_once('+').map_or((scheme, None), |(name, over)| (name, Some(over)));
    let (tls, address) = match transport {
        None => (None, rest.to_owned()),
        Some("https" | "tls") => (Some(true), rest.to_owned()),
        Some("http") => (Some(false), rest.to_owned()),
        Some(socket @ ("unix" | "unixs")) => (None, format!("{socket}://{rest}")),
        Some(other) => {
            return Err(Failure::usage(format!(
                "`{other}` is not a transport: write +http, +https or +unix"
            )));
        }
    };
    Ok(Entry { backend: Some(parse_backend(name)?), tls, address })
}

fn parse_entries(list: &str) -> Result<Vec<Entry>, Failure> {
    // The whole text first: a password may contain a comma.
    if list.contains(['@', '?']) {
        let message = format!("a URL must not contain credentials, or a query: {}", redact_credentials(list));
        return Err(Failure::usage(message).hint("write only HOST:PORT").hint(
            "give --user NAME and --password-file FILE, or ETCDCTL_USER and ETCDCTL_PASSWORD; \
             for Consul and Vault, --token-file FILE",
        ));
    }
    let entries: Vec<Entry> = split_list(list).map(parse_entry).collect::<Result<_, _>>()?;
    if entries.iter().all(|entry| entry.address.trim_matches('/').is_empty()) {
        let scheme =
            list.split_once("://").map_or(String::new(), |(scheme, _)| format!("{}://", scheme.trim()));
        let port = entries
            .first()
            .and_then(|entry| entry.backend)
            .unwrap_or(BackendKind::DEFAULT)
            .profile()
            .client
            .ports[0];
        return Err(Failure::usage(format!("`{list}` names no endpoint"))
            .hint(format!("write {scheme}HOST:{port} or {scheme}HOST:{port},HOST:{port}")));
    }
    Ok(entries)
}

/// The system that the schemes and `given` agree on, else that of the port.
fn choose_backend(given: Option<BackendKind>, entries: &[Entry]) -> Result<Option<BackendKind>, Failure> {
    let mut named = given.into_iter().chain(entries.iter().filter_map(|entry| entry.backend));
    let Some(first) = named.next() else {
        return Ok(entries.first().and_then(|entry| guess_backend(&entry.address)));
    };
    match named.find(|other| *other != first) {
        None => Ok(Some(first)),
        Some(other) => Err(Failure::usage(format!(
            "the endpoints are named as {} and as {}",
            first.name(),
            other.name()
        ))
        .hint("separate clusters with spaces, and the endpoints of one cluster with commas")),
    }
}

/// A TARGET. `--backend` counts if no scheme names the system.
pub(super) fn parse_target(text: &str, args: &TargetArgs, context: &Context) -> Result<Target, Failure> {
    let mut entries = parse_entries(text)?;
    let given = args.backend.as_deref().filter(|_| entries.iter().all(|entry| entry.backend.is_none()));
    let Some(backend) = choose_backend(given.map(parse_backend).transpose()?, &entries)? else {
        let shown = redact_argument(text);
        let rest = match shown.split_once("://") {
            Some(("http", rest)) => format!("://{rest}"),
            Some(_) => format!("+{shown}"),
            None => format!("://{shown}"),
        };
        return Err(Failure::usage(format!("`{shown}` does not say which backend runs there"))
            .hint(format!("write etcd{rest}, or the same with zk, consul or vault")));
    };
    // A CA or a client certificate means TLS, as it does for etcdctl. For ZooKeeper, its own settings decide.
    let wants_tls =
        args.cacert.is_some() || args.cert.is_some() || credentials::is_tls_asked_for(backend, context);
    let first =
        entries[0].tls.or((backend.profile().client.protocol == ClientProtocol::Http).then_some(wants_tls));
    for entry in &mut entries {
        entry.tls = entry.tls.or(first);
    }
    make_target(backend, entries, args, context)
}

/// The list of `--endpoints` or of a variable. Without a sign of another system it is etcd's, as for etcdctl.
pub(super) fn parse_endpoints(
    given: Option<BackendKind>,
    list: &str,
    args: &TargetArgs,
    context: &Context,
) -> Result<Target, Failure> {
    let mut entries = parse_entries(list)?;
    let is_named = given.is_some() || entries.iter().any(|entry| entry.backend.is_some());
    let backend = choose_backend(given, &entries)?
        .filter(|backend| is_named || !is_found_last(*backend))
        .unwrap_or(BackendKind::DEFAULT);
    let files = credentials::ad_hoc_tls(backend, args, context);
    if backend.profile().client.protocol == ClientProtocol::Http
        && (files.ca.is_some() || files.cert.is_some())
    {
        entries.iter_mut().for_each(|entry| entry.tls = entry.tls.or(Some(true)));
    }
    make_target(backend, entries, args, context)
}

fn make_target(
    backend: BackendKind,
    entries: Vec<Entry>,
    args: &TargetArgs,
    context: &Context,
) -> Result<Target, Failure> {
    let mut endpoints: Vec<String> = Vec::new();
    let mut chroot = None;
    for Entry { tls, address, .. } in entries {
        let scheme = match (tls, backend.profile().client.protocol) {
            _ if address.contains("://") => "",
            (None, _) => "",
            (Some(true), ClientProtocol::Session) => "zk+tls://",
            (Some(false), ClientProtocol::Session) => "zk://",
            (Some(true), ClientProtocol::Http) => "https://",
            (Some(false), ClientProtocol::Http) => "http://",
        };
        let mut endpoint = format!(
            "{scheme}{}",
            address.strip_suffix('/').filter(|_| !scheme.is_empty()).unwrap_or(&address)
        );
        if backend.profile().client.has_key_tree {
            take_chroot(&mut endpoint, &mut chroot).map_err(Failure::usage)?;
        }
        if endpoints.contains(&endpoint) {
            return Err(Failure::usage(format!("endpoint `{endpoint}` is given twice"))
                .hint("give each endpoint once"));
        }
        parse_endpoint(backend, &endpoint)
            .map_err(|reason| Failure::usage(format!("endpoint `{endpoint}`: {reason}")))?;
        endpoints.push(endpoint);
    }
    let context = &credentials::choose_client(backend, &endpoints, context);
    Ok(Target {
        tls: credentials::ad_hoc_tls(backend, args, context),
        auth: credentials::ad_hoc_auth(backend, args, context)?,
        proxy_login: credentials::ad_hoc_proxy_login(backend, context),
        lock_scope: LockScope { chroot, ..credentials::ad_hoc_scope(backend, context) },
        ..Target::new(ad_hoc_name(&endpoints), backend, endpoints)
    })
}
