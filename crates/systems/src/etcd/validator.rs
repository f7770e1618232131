//! etcd has no command that checks its settings. But it checks them first, and then fails at a data directory that cannot exist.

use crate::discovery::validator::Validator;
use crate::host::launch::LaunchCommand;

const IMPOSSIBLE: &str = "/dev/null/quorate";

/// With other values for these flags, etcd would write files or really start.
const OWN_VALUES: [(&str, &str); 2] = [("data-dir", IMPOSSIBLE), ("log-outputs", "stderr")];

const LEFT_OUT: [&str; 4] = ["wal-dir", "log-output", "enable-log-rotation", "log-rotation-config-json"];

/// `None` with a config file, since etcd then ignores all flags, and would use its real data.
pub(super) fn find_validator(command: &LaunchCommand) -> Option<Validator> {
    let is_file =
        |word: &String| word.starts_with('-') && word.trim_start_matches('-').starts_with("config-file");
    if command.argv.iter().any(is_file) || command.env.contains_key("ETCD_CONFIG_FILE") {
        return None;
    }
    let to_flag = |name: &str| Some(name.strip_prefix("ETCD_")?.to_lowercase().replace('_', "-"));
    let mut variables = Vec::new();
    let mut arguments: Vec<String> =
        OWN_VALUES.iter().map(|(flag, value)| format!("--{flag}={value}")).collect();
    for (name, value) in command.env.iter().filter(|(_, value)| !value.is_empty()) {
        let Some(flag) = to_flag(name).filter(|flag| !LEFT_OUT.contains(&flag.as_str())) else { continue };
        variables.push(format!("{name}={}", find_stand_in(&flag).unwrap_or(value)));
        // etcd rejects a setting that is both a variable and a flag.
        arguments.retain(|own| !own.starts_with(&format!("--{flag}=")));
    }
    let mut words = command.argv.iter().skip(1).peekable();
    // A subcommand, such as `gateway`, is no server.
    words.peek().is_none_or(|word| word.starts_with('-')).then_some(())?;
    while let Some(word) = words.next() {
        let flag = word.trim_start_matches('-').split('=').next().unwrap_or_default();
        if !word.starts_with('-') || !LEFT_OUT.contains(&flag) && find_stand_in(flag).is_none() {
            arguments.push(word.clone());
            continue;
        }
        let has_value = match word.split_once('=') {
            Some((_, value)) => !value.is_empty(),
            None => words.next_if(|value| !value.starts_with('-')).is_some(),
        };
        arguments.extend(find_stand_in(flag).filter(|_| has_value).map(|value| format!("--{flag}={value}")));
    }
    Some(Validator { variables, arguments: arguments.into_iter().map(Into::into).collect(), find_rejection })
}

/// Other users could see a secret among the arguments of `env`.
fn find_stand_in(flag: &str) -> Option<&'static str> {
    let is_secret =
        flag == "discovery" || ["token", "password", "secret"].iter().any(|word| flag.ends_with(word));
    let own = OWN_VALUES.iter().find(|(own, _)| *own == flag).map(|(_, value)| *value);
    own.or(is_secret.then_some("hidden"))
}

/// The patterns come from etcdmain/etcd.go, pkg/flags and Go's package flag.
fn find_rejection(output: &str) -> Option<String> {
    // systemd shows an argument with a blank as two.
    if output.contains("is not a valid flag") {
        return None;
    }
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
                Some(format!("{} is also given as a flag", logged["environment-variable"].as_str()?))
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
        let expected = "ETCD_DATA_DIR=/dev/null/quorate ETCD_DISCOVERY_PASSWORD=hidden ETCD_NAME=a --log-outputs=stderr \
                        --data-dir=/dev/null/quorate --initial-cluster-token=hidden --snapshot-count 5";
        assert_eq!(build(line, &variables).as_deref(), Some(expected));
        let own = "--data-dir=/dev/null/quorate --log-outputs=stderr";
        assert_eq!(build("etcd --data-dir=", &[("ETCD_DATA_DIR", "")]).as_deref(), Some(own));
        for line in ["etcd --config-file /f", "etcd -config-file=/f", "etcd gateway start"] {
            assert_eq!(build(line, &[]), None, "{line}");
        }
        assert_eq!(build("etcd", &[("ETCD_CONFIG_FILE", "/f")]), None);
    }

    /// The messages are as etcd 3.4.23 and 3.6.16 print them.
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
        let conflict = r#"{"msg":"conflicting environment variable is shadowed by corresponding command-line flag","environment-variable":"ETCD_NAME"}"#;
        assert_eq!(find_rejection(conflict).as_deref(), Some("ETCD_NAME is also given as a flag"));
        assert_eq!(
            find_rejection(r#"{"msg":"failed to verify flags","error":"'peer' is not a valid flag"}"#),
            None
        );
        assert!(find_rejection("flag provided but not defined: -log-levle\nUsage:").is_some());
        assert_eq!(
            find_rejection(
                r#"{"level":"fatal","msg":"failed to list data directory","error":"not a directory"}"#
            ),
            None
        );
    }
}
