//! Removes secrets from the command lines of other programs.

use crate::address::redact_credentials;

/// Replaces a secret.
const REDACTED: &str = "REDACTED";

/// A command line to be recorded: without tokens, passwords and keys that its flags hold, and without credentials in URLs.
pub fn redact_arguments(arguments: Vec<String>) -> Vec<String> {
    let mut follows = false;
    let hide = |argument: String| {
        let hidden = std::mem::take(&mut follows);
        if hidden && !argument.starts_with('-') {
            return REDACTED.to_owned();
        }
        let Some(flag) = argument.strip_prefix('-') else { return redact_url(&argument) };
        match flag.split_once('=') {
            Some((name, value)) if is_secret_flag(name) && !value.is_empty() => format!("-{name}={REDACTED}"),
            Some((name, value)) => format!("-{name}={}", redact_url(value)),
            None => {
                follows = is_secret_flag(flag);
                argument
            }
        }
    };
    arguments.into_iter().map(hide).collect()
}

/// Text that is not a URL may contain an `@`.
fn redact_url(value: &str) -> String {
    if value.contains("://") { redact_credentials(value).into_owned() } else { value.to_owned() }
}

/// `--auth-token` says which kind of token is used, and where its key is; `--discovery` is a URL that ends in a token.
fn is_secret_flag(flag: &str) -> bool {
    let name = flag.trim_start_matches('-').to_ascii_lowercase();
    let ends = ["token", "password", "secret", "encrypt", "discovery"];
    name != "auth-token" && ends.iter().any(|end| name.ends_with(end))
}

/// The `ETCD_` variables by the flag that each one sets, without secrets. etcd ignores empty ones (pkg/flags/flag.go
/// `setFlagFromEnv`).
pub fn redact_variables(
    variables: impl IntoIterator<Item = (String, String)>,
) -> std::collections::BTreeMap<String, String> {
    let to_flag = |(name, value): (String, String)| {
        let flag = name.strip_prefix("ETCD_")?.to_ascii_lowercase().replace('_', "-");
        let argument = redact_arguments(vec![format!("--{flag}={value}")]).pop()?;
        let (_, value) = argument.split_once('=').filter(|(_, value)| !value.is_empty())?;
        Some((flag, value.to_owned()))
    };
    variables.into_iter().filter_map(to_flag).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_of_a_command_line_are_hidden_and_nothing_else() {
        let hidden = |words: &[&str]| redact_arguments(words.iter().map(|word| (*word).to_owned()).collect());
        let before = ["etcd", "--initial-cluster-token=t", "--initial-cluster-token", "t", "--name", "n1"];
        let after = [
            "etcd",
            "--initial-cluster-token=REDACTED",
            "--initial-cluster-token",
            "REDACTED",
            "--name",
            "n1",
        ];
        assert_eq!(hidden(&before), after);
        let kept = ["--auth-token=simple", "--data-dir=/token", "--initial-cluster=n1=http://a:1", "-x"];
        assert_eq!(hidden(&kept), kept);
        assert_eq!(
            hidden(&["--proxy=http://u:p@a:1", "--discovery=https://d/t", "--encrypt="]),
            ["--proxy=http://…@a:1", "--discovery=REDACTED", "--encrypt="]
        );
    }
}
