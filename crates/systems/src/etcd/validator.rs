//! etcd has no command that checks its settings. But it checks them first, and then fails at a data directory that cannot exist.

use crate::discovery::validator::Validator;
use crate::host::launch::LaunchCommand;

const OWN_FLAGS: [&str; 2] = ["--data-dir=/dev/null/quorate", "--log-outputs=stderr"];

/// With them it would write files, or start for real.
const REPLACED: [&str; 6] =
    ["data-dir", "wal-dir", "log-output", "log-outputs", "enable-log-rotation", "log-rotation-config-json"];

/// `None` with a config file, since etcd then ignores all flags, and would use its real data.
pub(super) fn find_validator(command: &LaunchCommand) -> Option<Validator> {
    let is_file =
        |word: &String| word.starts_with('-') && word.trim_start_matches('-').starts_with("config-file");
    if command.argv.iter().any(is_file) || command.env.contains_key("ETCD_CONFIG_FILE") {
        return None;
    }
    let to_flag = |name: &str| Some(name.strip_prefix("ETCD_")?.to_lowercase().replace('_', "-"));
    let variables =
        command.env.iter().filter(|(name, _)| to_flag(name).is_some_and(|flag| !is_left_out(&flag)));
    let mut arguments = OWN_FLAGS.map(Into::into).to_vec();
    let mut words = command.argv.iter().skip(1).peekable();
    // A subcommand, such as `gateway`, is no server.
    words.peek().is_none_or(|word| word.starts_with('-')).then_some(())?;
    while let Some(word) = words.next() {
        let flag = word.trim_start_matches('-').split('=').next().unwrap_or_default();
        if !word.starts_with('-') || !is_left_out(flag) {
            arguments.push(word.into());
        } else if !word.contains('=') {
            words.next_if(|value| !value.starts_with('-'));
        }
    }
    Some(Validator {
        variables: variables.map(|(name, value)| format!("{name}={value}")).collect(),
        arguments,
        find_rejection,
    })
}

/// Other users could see a secret among the arguments of `env`.
fn is_left_out(flag: &str) -> bool {
    REPLACED.contains(&flag)
        || flag == "discovery"
        || ["token", "password", "secret"].iter().any(|word| flag.contains(word))
}

/// By etcdmain/etcd.go, pkg/flags and Go's package flag.
fn find_rejection(output: &str) -> Option<String> {
    output.lines().find_map(|line| {
        let Ok(logged) = serde_json::from_str::<serde_json::Value>(line) else {
            let is_of_flag =
                line.starts_with("flag provided but not defined") || line.starts_with("invalid ");
            let verified = line
                .split_once("error verifying flags, ")
                .map(|(_, why)| why.trim_end_matches(". See 'etcd --help'."));
            return verified.or(is_of_flag.then_some(line)).map(str::to_owned);
        };
        match logged["msg"].as_str()? {
            "failed to verify flags" => logged["error"].as_str().map(str::to_owned),
            message if message.starts_with("conflicting environment variable") => {
                Some(format!("{} is also given as a flag", logged["variable-name"].as_str()?))
            }
            _ => None,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn build(line: &str, variables: &[(&str, &str)]) -> Option<String> {
        let env = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let command = LaunchCommand {
            argv: line.split(' ').map(str::to_owned).collect(),
            env,
            ..LaunchCommand::default()
        };
        let Validator { variables, arguments, .. } = find_validator(&command)?;
        let arguments = arguments.iter().map(|word| word.display().to_string());
        Some(variables.into_iter().chain(arguments).collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn the_real_data_and_secrets_never_reach_the_program() {
        let variables = [
            ("ETCD_DATA_DIR", "/d"),
            ("ETCD_NAME", "a"),
            ("ETCD_DISCOVERY_PASSWORD", "p"),
            ("LD_PRELOAD", "/x"),
        ];
        let line = "etcd --data-dir /d -wal-dir=/w --initial-cluster-token t --enable-log-rotation --snapshot-count 5";
        let expected = "ETCD_NAME=a --data-dir=/dev/null/quorate --log-outputs=stderr --snapshot-count 5";
        assert_eq!(build(line, &variables).as_deref(), Some(expected));
        for line in ["etcd --config-file /f", "etcd -config-file=/f", "etcd gateway start"] {
            assert_eq!(build(line, &[]), None, "{line}");
        }
        assert_eq!(build("etcd", &[("ETCD_CONFIG_FILE", "/f")]), None);
    }

    /// As 3.4.23 and 3.6.16 print them.
    #[test]
    fn only_errors_of_the_settings_are_rejections() {
        let why = r#"invalid value "8GB" for ETCD_QUOTA_BACKEND_BYTES: parse error"#;
        let json =
            serde_json::json!({ "level": "warn", "msg": "failed to verify flags", "error": why }).to_string();
        for output in
            [json, format!("13:44:16 E | etcdmain: error verifying flags, {why}. See 'etcd --help'.")]
        {
            assert_eq!(find_rejection(&output).as_deref(), Some(why));
        }
        assert!(find_rejection("flag provided but not defined: -log-levle\nUsage:").is_some());
        assert_eq!(
            find_rejection(
                r#"{"level":"fatal","msg":"failed to list data directory","error":"not a directory"}"#
            ),
            None
        );
    }
}
