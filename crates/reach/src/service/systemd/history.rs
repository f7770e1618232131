//! The past runs of a unit, and their lines in the journal.

use super::HOLD_FILE;
use crate::deadline::Deadline;
use crate::error::{ErrorChain, format_err};
use crate::facts::{RunEnding, ServiceRuns, StartObstacle};
use crate::host::Host;
use crate::quote::command_line;
use crate::service::history::{LogSource, LogTail, ServiceHistory, TAIL_BYTES, read_log_file, run_script};
use std::path::Path;

/// `systemctl show` does not report the file to which a unit writes.
const SHOW: &str = r#"
systemctl show --property=LoadState,ActiveState,Result,ExecMainCode,ExecMainStatus,NRestarts,User,DynamicUser,FragmentPath,DropInPaths -- "$1" || exit 1
systemctl cat -- "$1" 2>/dev/null | sed -En 's/^Standard(Output|Error)=(append|file|truncate):/LogFile=/p'
"#;

const JOURNAL: &str =
    r#"journalctl --quiet --no-pager --all --output=short-iso --lines=1500 --unit="$1" | tail -c "$2""#;

pub(super) async fn read_history(
    unit: &str,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<ServiceHistory, ErrorChain> {
    let arguments = [unit, TAIL_BYTES];
    let (shown, journal) = tokio::join!(
        run_script(host, SHOW, &arguments, deadline),
        run_script(host, JOURNAL, &arguments, deadline)
    );
    let shown = String::from_utf8_lossy(&shown?).into_owned();
    let is_hidden = !host.is_local()
        && journal.as_ref().is_ok_and(Vec::is_empty)
        && host.user_id(deadline).await.is_ok_and(|user| user != 0);
    let hint = if is_hidden { crate::host::LACKS_ROOT } else { "" };
    let journal = journal.and_then(|text| match text.is_empty() {
        true => Err(format_err!("the journal has no line of it that this user may read{hint}")),
        false => Ok(LogTail {
            command: command_line("journalctl -n 50 -u", &[unit]),
            text,
            source: LogSource::Journal(unit.to_owned()),
        }),
    });
    let mut logs = Vec::new();
    if let Some(file) = find_value(&shown, "LogFile") {
        logs.push(read_log_file(host, Path::new(file), deadline).await);
    }
    logs.push(journal);
    Ok(ServiceHistory { runs: parse_runs(unit, &shown), logs })
}

fn find_value<'a>(shown: &'a str, name: &str) -> Option<&'a str> {
    let mut values = shown.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix('='));
    values.next_back().filter(|value| !value.is_empty())
}

fn parse_runs(unit: &str, shown: &str) -> ServiceRuns {
    let value = |name: &str| find_value(shown, name);
    let systemctl = |verb: &str| command_line(&format!("systemctl {verb}"), &[unit]);
    let status: u8 = value("ExecMainStatus").and_then(|number| number.parse().ok()).unwrap_or_default();
    let ending = match (value("Result"), value("ExecMainCode")) {
        (Some("success") | None, _) => None,
        (Some("oom-kill"), _) => Some(RunEnding::OutOfMemory),
        (Some("timeout"), _) => Some(RunEnding::StartTimeout),
        (Some("resources"), _) => Some(RunEnding::NotExecuted),
        // The codes are those of waitid(2), and 200 to 245 are systemd's own: systemd.exec(5).
        (_, Some("1")) if (200..=245).contains(&status) => Some(RunEnding::NotExecuted),
        (_, Some("1")) => Some(RunEnding::ExitCode(status)),
        (_, Some("2" | "3")) => Some(RunEnding::Signal(status)),
        _ => None,
    };
    let obstacle = |what: &str, cure| Some(StartObstacle::Other { what: what.to_owned(), cure });
    let obstacle = match value("LoadState") {
        Some("loaded") => {
            value("DropInPaths").filter(|paths| paths.contains(HOLD_FILE)).map(|_| StartObstacle::Held)
        }
        Some("masked") => obstacle("is masked", Some(systemctl("unmask"))),
        Some("not-found") => obstacle("does not exist", None),
        _ => obstacle("has an error in its definition", None),
    };
    // With `Type=notify`, systemctl would wait until there is a quorum.
    let restart = systemctl("restart --no-block");
    // A unit that has failed too often is not started until that is forgotten. One in a restart loop gets there before the
    // command is typed.
    let has_failed = matches!(value("ActiveState"), Some("failed" | "activating"))
        || value("NRestarts").is_some_and(|count| count != "0");
    ServiceRuns {
        name: format!("the unit {unit}"),
        restarts: value("NRestarts").and_then(|count| count.parse().ok()),
        ending,
        obstacle,
        start_line: Some(match has_failed {
            true => format!("{} && {restart}", systemctl("reset-failed")),
            false => restart,
        }),
        stop_line: None,
        // systemd gives the files to a dynamic user at each start.
        user: value("User")
            .filter(|user| !matches!(*user, "root" | "0") && value("DynamicUser") != Some("yes"))
            .map(str::to_owned),
        definition: value("FragmentPath").map(str::to_owned),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_in_a_restart_loop_is_reset_before_its_start() {
        for (shown, is_reset) in [
            ("ActiveState=failed", true),
            ("ActiveState=activating\nNRestarts=0", true),
            ("ActiveState=active\nNRestarts=3", true),
            ("ActiveState=inactive\nNRestarts=0", false),
        ] {
            let line = parse_runs("etcd", shown).start_line.expect("a command");
            assert_eq!(line.starts_with("systemctl reset-failed etcd && "), is_reset, "{shown}");
        }
    }
}
