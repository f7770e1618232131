//! Removes secrets from the command lines of other programs.

use crate::address::redact_credentials;
use crate::quote::secrets::{REDACTED, is_secret};

/// A command line to be recorded: without tokens, passwords and keys that its flags hold, and without credentials in URLs.
pub fn redact_arguments(arguments: Vec<String>) -> Vec<String> {
    let mut flag_before: Option<String> = None;
    let hide =
        |argument: String| match (argument.starts_with('-'), argument.split_once('='), flag_before.take()) {
            (false, _, Some(name)) if is_secret(&name, &argument) => REDACTED.to_owned(),
            (false, _, _) => redact_url(&argument),
            (true, Some((name, value)), _) if is_secret(name, value) => format!("{name}={REDACTED}"),
            (true, Some((name, value)), _) => format!("{name}={}", redact_url(value)),
            (true, None, _) => flag_before.insert(argument).clone(),
        };
    arguments.into_iter().map(hide).collect()
}

/// Text that is not a URL may contain an `@`.
fn redact_url(value: &str) -> String {
    if value.contains("://") { redact_credentials(value).into_owned() } else { value.to_owned() }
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
        assert_eq!(hidden(&["--etcd-s3-secret-key", "k"]), ["--etcd-s3-secret-key", "REDACTED"]);
        assert_eq!(
            hidden(&["--proxy=http://u:p@a:1", "--discovery=https://d/t", "--encrypt="]),
            ["--proxy=http://…@a:1", "--discovery=REDACTED", "--encrypt="]
        );
    }
}
