//! Vault has no command that only checks its settings. But it reads its files in order, and stops at one that cannot exist.

use crate::discovery::launched::LaunchedServer;
use crate::discovery::validator::Validator;

const IMPOSSIBLE: &str = "/dev/null/quorate";

pub(super) fn find_validator(server: &LaunchedServer) -> Option<Validator> {
    let files = server
        .command
        .flags("config")
        .into_iter()
        .map(|path| server.on_host(path).ok())
        .collect::<Option<Vec<_>>>()?;
    let files = files.iter().map(|path| path.display().to_string()).chain([IMPOSSIBLE.to_owned()]);
    let arguments = ["server".into()].into_iter().chain(files.map(|path| format!("-config={path}").into()));
    // These change what its parser accepts. Others can be secret.
    let switches = server.command.env.iter().filter(|(name, _)| name.starts_with("VAULT_ALLOW_"));
    let variables = switches.map(|(name, value)| format!("{name}={value}")).collect();
    Some(Validator { variables, arguments: arguments.collect(), find_rejection })
}

/// The server may be allowed to read what this user may not.
fn find_rejection(output: &str) -> Option<String> {
    let (_, error) = output.split_once("error loading configuration from ")?;
    (!error.starts_with(IMPOSSIBLE) && !error.contains("permission denied")).then(|| error.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_error_in_its_own_files_is_a_rejection() {
        let find = |error: &str| find_rejection(&format!("error loading configuration from {error}"));
        assert!(find("/etc/vault.hcl: time: invalid duration \"abc\"").is_some());
        assert_eq!(find("/dev/null/quorate: stat /dev/null/quorate: not a directory"), None);
        assert_eq!(find("/etc/vault.hcl: open /etc/vault.hcl: permission denied"), None);
    }
}
