//! `krb5.conf`, the keytab, and the ticket cache of `kinit`. They are only read.

use super::error::KerberosError;
use crate::error::{ErrorChain, bail, format_err};
use crate::input::{self, InputPurpose};
use crate::target::{KerberosLogin, TicketCache};
use crate::trust;
use krb5::client::NT_PRINCIPAL;
use krb5::{CCache, CacheName, Credentials, Keytab, Krb5Conf, Principal, ServiceKey};
use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

const MAX_CACHE_BYTES: u64 = 16 << 20;

/// What proves who we are.
pub(super) enum Identity {
    Keytab(Principal, Keytab),
    /// The newest ticket-granting ticket of a cache. It may have expired.
    Ticket(Credentials),
}

/// If there are several files, only one of them must exist.
pub(super) fn read_settings(files: &[PathBuf]) -> Result<Krb5Conf, KerberosError> {
    match files.first().filter(|_| !files.iter().any(|file| file.exists())) {
        Some(file) => Err(KerberosError::Settings(format!("{} does not exist", file.display()))),
        None => Ok(Krb5Conf::load(files)?),
    }
}

/// As in Java, the cache stands in if a JAAS file allows both and its keytab cannot be used.
pub(super) fn read_identity(login: &KerberosLogin, settings: &Krb5Conf) -> Result<Identity, KerberosError> {
    let realm = settings.default_realm().unwrap_or_default();
    let principal = login.principal.as_ref().map(|name| parse_principal(name, realm));
    match (login.keytab.as_ref().map(|path| read_keytab(path, principal.as_ref())), &login.cache) {
        (Some(Ok(identity)), _) => Ok(identity),
        (Some(Err(error)), None) => Err(error),
        (_, cache) => {
            read_cache(cache.as_ref().unwrap_or(&TicketCache::Default), settings, principal.as_ref())
        }
    }
}

pub(super) fn parse_principal(text: &str, default_realm: &str) -> Principal {
    let (name, realm) = text.rsplit_once('@').unwrap_or((text, default_realm));
    Principal::new(NT_PRINCIPAL, name.split('/'), realm)
}

fn read_keytab(path: &Path, wanted: Option<&Principal>) -> Result<Identity, KerberosError> {
    let unusable = |why: String| KerberosError::Keytab { path: path.to_owned(), why };
    // The library takes only a path. This checks its owner and its size.
    input::read_input(path, InputPurpose::Keytab).map_err(|error| unusable(error.to_string()))?;
    let keytab =
        Keytab::load(path).map_err(|_| unusable("it is not a keytab, or it is damaged".to_owned()))?;
    let name_owner = |key: &ServiceKey| format!("{}@{}", key.principal, key.realm);
    let names: BTreeSet<String> = keytab.keys().iter().map(name_owner).collect();
    let listed = names.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
    let name = match (wanted.map(Principal::to_string), names.first()) {
        (_, None) => {
            return Err(unusable("it has no AES key; quorate uses no other encryption type".to_owned()));
        }
        (Some(name), _) if names.contains(&name) => name,
        (Some(name), _) => return Err(unusable(format!("it has no AES key of {name}, only of {listed}"))),
        (None, Some(only)) if names.len() == 1 => only.clone(),
        (None, _) => {
            return Err(unusable(format!("it has several principals. Choose one with --user: {listed}")));
        }
    };
    // An older version can have an encryption type that the KDC prefers.
    let own = || keytab.keys().iter().filter(|key| name_owner(key) == name);
    let newest = own().map(|key| key.kvno).max();
    let keys = own().filter(|key| Some(key.kvno) == newest).cloned().collect();
    Ok(Identity::Keytab(parse_principal(&name, ""), Keytab::from_keys(keys)))
}

fn read_cache(
    cache: &TicketCache,
    settings: &Krb5Conf,
    wanted: Option<&Principal>,
) -> Result<Identity, KerberosError> {
    let uid = rustix::process::getuid().as_raw();
    let name = match cache {
        TicketCache::Named(name) => name,
        TicketCache::Default => {
            settings.get(&["libdefaults", "default_ccache_name"]).unwrap_or("/tmp/krb5cc_%{uid}")
        }
    };
    let name = name.replace("%{uid}", &uid.to_string()).replace("%{euid}", &uid.to_string());
    let unusable = |why: String| KerberosError::Cache { name: name.clone(), why };
    // Any user can create a file in /tmp.
    let owner = (*cache == TicketCache::Default).then_some(uid);
    let tickets = match CacheName::parse_with(&name, settings) {
        Ok(CacheName::File(path) | CacheName::DirMember(path)) => read_cache_file(&path, owner),
        Ok(CacheName::Dir(dir)) => {
            let primary = trust::read_text(dir.join("primary"));
            read_cache_file(&dir.join(primary.as_deref().map_or("tkt", str::trim)), owner)
        }
        Ok(daemon) => daemon.read().map_err(ErrorChain::from),
        Err(_) => return Err(KerberosError::CacheKind(name)),
    };
    let tickets = tickets.map_err(|error| unusable(error.to_string()))?;
    let owner = &tickets.principal;
    if let Some(wanted) = wanted.filter(|wanted| wanted.to_string() != owner.to_string()) {
        return Err(unusable(format!("it has the tickets of {owner}, not of {wanted}")));
    }
    let granter = Principal::krbtgt(&owner.realm).to_string();
    let newest = tickets
        .credentials()
        .filter(|ticket| ticket.server.to_string() == granter)
        .max_by_key(|ticket| ticket.endtime);
    newest
        .map(Identity::Ticket)
        .ok_or_else(|| unusable("it has no ticket-granting ticket with an AES key".to_owned()))
}

fn read_cache_file(path: &Path, owner: Option<u32>) -> Result<CCache, ErrorChain> {
    let file = trust::open_regular(path)?;
    if owner.is_some() && file.metadata().ok().map(|about| about.uid()) != owner {
        bail!("it belongs to another user");
    }
    let bytes = trust::read_to_limit(file, MAX_CACHE_BYTES)?;
    CCache::decode(&bytes).map_err(|_| format_err!("it is not a ticket cache, or it is damaged"))
}
