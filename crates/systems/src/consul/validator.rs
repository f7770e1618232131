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
    Some(Validator { variables: Vec::new(), arguments: arguments.collect(), find_rejection })
}

/// It takes no flags, so it also misses what those give, such as `data_dir`. Only an error in one file or value counts.
fn find_rejection(output: &str) -> Option<String> {
    let (_, error) = output.split_once("Config validation failed: ")?;
    ["failed to parse", "invalid duration"]
        .iter()
        .any(|words| error.contains(words))
        .then(|| error.replace("1 error occurred:", ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_flag_could_give_is_no_rejection() {
        let misspelt = "Config validation failed: failed to parse c.json: 1 error occurred:\n\t* invalid config key log_levle\n";
        assert!(find_rejection(misspelt).is_some_and(|why| why.contains("invalid config key log_levle")));
        assert_eq!(find_rejection("Config validation failed: data_dir cannot be empty\n"), None);
    }
}
