//! Releases have ignored Vault, and `VAULT_ADDR` is set in many shells that check another system. So a search chooses Vault only
//! where it finds nothing else.
use super::{TargetArgs, ad_hoc, credentials};
use crate::address::Address;
use crate::cli::Context;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::target::Target;

pub(super) fn is_found_last(backend: BackendKind) -> bool {
    match backend {
        // Vault's variables and servers are common beside those of the other systems.
        BackendKind::Vault => true,
        BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul => false,
    }
}

/// Returns those that were dropped.
pub(super) fn drop_beside_others<T>(found: &mut Vec<T>, backend: impl Fn(&T) -> BackendKind) -> Vec<T> {
    let has_other = found.iter().any(|one| !is_found_last(backend(one)));
    found.extract_if(.., |one| has_other && is_found_last(backend(one))).collect()
}

/// The address is a URL like any other: without a port, it means that of its scheme.
pub(super) fn find_target_of_variables(
    args: &TargetArgs,
    context: &Context,
) -> Option<Result<Target, Failure>> {
    let text = credentials::find_endpoints(BackendKind::Vault, context)?;
    let port = [("https://", 443), ("http://", 80)].into_iter().find(|(scheme, _)| text.starts_with(scheme));
    let address = port
        .filter(|_| !text.contains(['@', '?', ',']))
        .and_then(|(_, port)| Address::parse(&text, false, port).ok());
    Some(ad_hoc::parse_endpoints(
        Some(BackendKind::Vault),
        &address.map_or(text, |address| address.url()),
        args,
        context,
    ))
}
