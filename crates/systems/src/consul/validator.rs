//! `consul validate` on the files of a server.

use super::discovery::config_files;
use crate::discovery::launched::LaunchedServer;
use crate::discovery::validator::Validator;
use crate::host::Host;
use crate::transport::Deadline;

pub(super) async fn find_validator(
    server: &LaunchedServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<Validator> {
    let files = config_files(server, host, deadline).await.ok().filter(|files| !files.is_empty())?;
    let format = server.command.flag("config-format").map(|format| format!("-config-format={format}").into());
    let arguments = ["validate".into()].into_iter().chain(format).chain(files.into_iter().map(Into::into));
    let is_setting =
        |word: &String| word.starts_with('-') && !word.trim_start_matches('-').starts_with("config-");
    let find_rejection =
        if server.command.argv.iter().any(is_setting) { find_rejected_value } else { find_rejection };
    Some(Validator { variables: Vec::new(), arguments: arguments.collect(), find_rejection })
}

/// The server may be allowed to read what this user may not, and has another working directory.
fn find_rejection(output: &str) -> Option<String> {
    let (_, error) = output.split_once("Config validation failed: ")?;
    let is_about_place = ["permission denied", "no such file"].iter().any(|words| error.contains(words));
    (!is_about_place).then(|| error.replace("1 error occurred:", ""))
}

/// It takes no flags, so it misses what those give, such as `data_dir`. Only an error in one file or value counts then.
fn find_rejected_value(output: &str) -> Option<String> {
    let is_of_value = |error: &String| {
        ["failed to parse", "invalid duration", "has invalid key"].iter().any(|words| error.contains(words))
    };
    find_rejection(output).filter(is_of_value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_flag_could_give_is_no_rejection() {
        let misspelt = "Config validation failed: failed to parse c.json: 1 error occurred:\n\t* invalid config key log_levle\n";
        assert!(
            find_rejected_value(misspelt).is_some_and(|why| why.contains("invalid config key log_levle"))
        );
        let lacking = "Config validation failed: data_dir cannot be empty\n";
        assert_eq!((find_rejected_value(lacking), find_rejection(lacking).is_some()), (None, true));
    }
}
