//! Starts commands without passing quorate's secrets on to them.

use std::ffi::OsStr;
use std::process::Command;
use std::sync::OnceLock;

/// Variables in which quorate and the clients of etcd and Consul are given secrets.
pub const SECRET_VARIABLES: [&str; 4] =
    ["ETCDCTL_USER", "ETCDCTL_PASSWORD", "CONSUL_HTTP_TOKEN", "CONSUL_HTTP_AUTH"];

static TOKEN_VARIABLE: OnceLock<String> = OnceLock::new();

/// quorate has taken its own token from this variable. Until then `VAULT_TOKEN` is passed on: the job under a lock of another
/// system may need it.
pub fn withhold_token_variable(name: &str) {
    TOKEN_VARIABLE.get_or_init(|| name.to_owned());
}

/// A command with the environment of this process, but without the secrets in it.
#[expect(clippy::disallowed_methods, reason = "the one place where commands are made")]
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    for name in SECRET_VARIABLES.into_iter().chain(TOKEN_VARIABLE.get().map(String::as_str)) {
        command.env_remove(name);
    }
    command
}

/// The same, to be waited for without a thread.
pub fn async_command(program: impl AsRef<OsStr>) -> tokio::process::Command {
    command(program).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_inherits_no_secret() {
        let command = command("true");
        let removed: Vec<&OsStr> =
            command.get_envs().filter(|(_, value)| value.is_none()).map(|(name, _)| name).collect();
        assert!(SECRET_VARIABLES.iter().all(|name| removed.contains(&OsStr::new(name))));
    }

    #[test]
    fn the_secrets_of_every_system_are_listed() {
        withhold_token_variable("VAULT_TOKEN");
        let command = command("true");
        for names in crate::facts::BackendKind::ALL.map(|system| &system.profile().variables) {
            for name in [names.user, names.password, names.token, names.proxy_login].into_iter().flatten() {
                assert!(command.get_envs().any(|variable| variable == (OsStr::new(name), None)), "{name}");
            }
        }
    }
}
