//! Whether a server would reach its seal. The active server reports that too, but tests it only every ten minutes, and with the files
//! that it read at its start.

use crate::discovery::launched::LaunchedServer;
use crate::discovery::needs::is_missing;
use crate::format::vault::{SealBlock, VaultSettings};
use crate::host::Host;
use crate::host::path_map::PathMap;
use crate::transport::Deadline;
use std::ffi::OsString;

/// The exit code of curl if no connection is accepted.
const REFUSED: i32 = 7;

/// The kind of a seal, a setting of it that names a file, and the variable that is used instead of that setting.
const SEAL_FILES: [(&str, &str, &str); 5] = [
    ("transit", "tls_ca_cert", "VAULT_CACERT"),
    ("transit", "tls_client_cert", "VAULT_CLIENT_CERT"),
    ("transit", "tls_client_key", "VAULT_CLIENT_KEY"),
    ("gcpckms", "credentials", "GOOGLE_CREDENTIALS"),
    ("pkcs11", "lib", "VAULT_HSM_LIB"),
];

/// With several seals, one that works unseals a server.
pub(super) async fn find_seal_lack(
    server: &LaunchedServer,
    settings: &VaultSettings,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<String> {
    let [seal] = &settings.seals[..] else { return None };
    for (kind, setting, variable) in SEAL_FILES {
        if seal.kind == kind
            && !server.command.env.contains_key(variable)
            && let Some(path) = seal.values.get(setting)
            && is_missing(server, path, host, deadline).await
        {
            return Some(format!("the file {path}, which is `{setting}` of its seal, does not exist"));
        }
    }
    find_silent_service(server, seal, host, deadline).await
}

/// A transit seal is asked from the server's host, without a token. Not for a container or with a proxy, whose way there is another one.
async fn find_silent_service(
    server: &LaunchedServer,
    seal: &SealBlock,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<String> {
    let address = seal.find_transit_address()?;
    let redirects = |(name, value): (&String, &String)| {
        name.to_lowercase().contains("proxy") || name == "VAULT_ADDR" && value != address
    };
    if server.paths != PathMap::default()
        || host.volumes().is_some()
        || server.command.env.iter().any(redirects)
        || address.contains('@')
    {
        return None;
    }
    let url = format!("{}/v1/sys/health", address.trim_end_matches('/'));
    let options = "curl -q -gks --proto =http,https --noproxy * -m2 -o/dev/null -w%{http_code} --url";
    let argv: Vec<OsString> = options.split(' ').chain([url.as_str()]).map(Into::into).collect();
    let output = host.run_read_only(&argv, deadline).await.ok()?;
    match (output.code, &output.stdout[..]) {
        (REFUSED, _) => Some(format!("its seal service {address} accepts no connection")),
        (0, b"503") => Some(format!("its seal service {address} is sealed or down")),
        _ => None,
    }
}
