//! Words of etcdctl, consul, ZooKeeper and restic, and the commands of quorate that do their job.

use crate::failure::Failure;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use std::ffi::OsString;

const RESTORE: &str = "`quorate recover run --snapshot FILE` restores a cluster from a backup, and `quorate drill run restore` tries a \
    backup on a temporary server";
const LIST_BACKUPS: &str = "`quorate snapshot list` lists the backups";
const PRUNE: &str = "`quorate snapshot prune DIR --keep-last 7` deletes old backups";

/// The command before the word, or nothing; the words; and the hint.
const SIGNPOSTS: [(&str, &[&str], &str); 13] = [
    ("", &["health", "healthy", "ruok", "validate"], "`quorate check` judges the health of a cluster"),
    (
        "",
        &["endpoint", "info", "srvr", "stat", "mntr"],
        "`quorate status` shows the members, and `quorate check` judges their health",
    ),
    ("", &["members", "operator", "peers"], "`quorate member list` lists the members"),
    ("", &["move-leader", "transfer-leader"], "`quorate member lead` moves the leadership"),
    (
        "",
        &["compact", "compaction"],
        "`quorate defrag --help` shows how to compact etcd and give the space back",
    ),
    ("", &["alarm"], "`quorate check --only alarms` lists the alarms, and `quorate defrag` ends NOSPACE"),
    ("", &["debug", "logs", "top"], "`quorate diagnose` reads the logs and measures the load"),
    ("", &["init"], "`quorate config init` writes a config file"),
    ("", &["restore"], RESTORE),
    ("", &["snapshots", "backups"], LIST_BACKUPS),
    ("", &["forget", "prune"], PRUNE),
    (
        "snapshot",
        &["status", "check"],
        "`quorate snapshot verify FILE` reads a backup completely, and shows what it has",
    ),
    ("snapshot", &["forget", "delete"], PRUNE),
];

/// `snapshot restore` of etcdutl and consul replaces all data. Ours writes chosen keys.
fn explain_restore(error: &clap::Error, args: &[OsString]) -> Option<Failure> {
    args.windows(2).find(|pair| *pair == ["snapshot", "restore"])?;
    let message = match (error.kind(), error.get(ContextKind::InvalidArg)?) {
        (ErrorKind::MissingRequiredArgument, ContextValue::Strings(names)) if *names == ["<BACKUP>"] => {
            "no backup is given"
        }
        (ErrorKind::UnknownArgument, _)
            if args.iter().any(|word| word.to_string_lossy().starts_with("--data-dir")) =>
        {
            "`snapshot restore` makes no data directory"
        }
        _ => return None,
    };
    Some(
        Failure::usage(message)
            .hint("`quorate snapshot restore BACKUP --prefix PREFIX` writes chosen keys back")
            .hint(RESTORE),
    )
}

pub(super) fn find_signpost(error: &clap::Error, args: &[OsString]) -> Option<Failure> {
    let Some(ContextValue::String(word)) =
        error.get(ContextKind::InvalidSubcommand).filter(|_| error.kind() == ErrorKind::InvalidSubcommand)
    else {
        return explain_restore(error, args);
    };
    let tree = super::command_tree();
    let mut before = args.iter().skip(1).filter_map(|word| word.to_str()).take_while(|other| other != word);
    let parent = before.find(|other| tree.find_subcommand(other).is_some()).unwrap_or_default();
    let (.., hint) =
        SIGNPOSTS.iter().find(|(own, words, _)| *own == parent && words.contains(&word.as_str()))?;
    Some(
        Failure::usage(format!("there is no command `{}`", format!("{parent} {word}").trim_start()))
            .hint(*hint),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restore_in_the_manner_of_etcdutl_leads_to_recover() {
        let leads_on = |line: &str| {
            let args: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            let error = crate::cli::command_tree().try_get_matches_from(&args).expect_err("a refusal");
            find_signpost(&error, &args).is_some_and(|failure| failure.hints.contains(&RESTORE.into()))
        };
        assert!(leads_on("quorate snapshot restore"));
        assert!(leads_on("quorate snapshot restore a.db --data-dir=d"));
        assert!(!leads_on("quorate snapshot restore a.db --prefx a"));
    }
}
