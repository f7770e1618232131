//! The rule of `snapshot-restorable` for a cluster: could its newest backup be opened? The host that saves the backups may lack the
//! private key on purpose, so what it cannot know fails no gate. Data safety is still not ok without it.

use crate::facts::{CommonFacts, Observed};
use crate::finding::{Outcome, Severity, Tally};
use crate::policy::Policy;
use crate::quote::command_line;
use jiff::Timestamp;

pub(super) fn judge_newest_backup(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    let backups = facts.backups.as_ref().and_then(Observed::known);
    let Some(backups) = backups.filter(|backups| backups.newest.is_some() || backups.remote.is_some()) else {
        return Outcome::NotApplicable(
            "no snapshot of this cluster is known; to judge a file, run `quorate check --snapshot FILE`"
                .into(),
        );
    };
    let mut tally = Tally::new();
    if let Some(path) = &backups.never_decrypted {
        let verify = command_line("quorate snapshot verify", &[path, "--identity", "FILE"]);
        let missing = format!(
            "whether a private key opens the newest snapshot: none has been used on this machine; run `{verify}` once for each key"
        );
        tally.add_gap_out_of_sight(missing, Severity::Critical);
    }
    let local = backups.newest.as_ref().map(|newest| newest.taken_at);
    if let Some(remote) = backups.remote.as_ref().filter(|remote| Some(remote.taken_at) > local) {
        let missing = format!(
            "whether {} is sound: it is on the host of {}; run `quorate check` there",
            remote.file, remote.member
        );
        tally.add_gap_out_of_sight(missing, Severity::Critical);
    }
    match tally.into_outcome() {
        Outcome::Clear(_) if backups.unread.is_some() || backups.damage.is_some() => {
            Outcome::NotApplicable("the newest snapshot is damaged or was not read: see snapshot-age".into())
        }
        outcome => outcome,
    }
}

#[cfg(test)]
mod tests {
    use super::super::snapshot_restorable::CHECK;
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::{Backup, Backups};

    #[test]
    fn an_encrypted_backup_is_unknown_until_its_key_was_used() {
        let with_backup = |never_decrypted: Option<&str>| {
            let mut sample = etcd_cluster(3);
            let taken_at = sample.0.taken_at;
            let newest =
                Some(Backup { file: "a.age".into(), taken_at, bytes: 9, bytes_before: None, fall: None });
            let never_decrypted = never_decrypted.map(str::to_owned);
            sample.0.common.backups =
                Some(Observed::Known(Backups { newest, never_decrypted, ..Backups::default() }));
            sample
        };
        assert_unknown(&CHECK, &with_backup(Some("s3://b/a.age")), Severity::Critical);
        assert_problems(&CHECK, &with_backup(None), &[]);
    }
}
