//! Why a server does not start with its files, as its own code decides: QuorumPeerConfig.setupMyId, FileTxnSnapLog.checkLogDir
//! and checkSnapDir, QuorumPeer.loadDataBase.

use crate::facts::{StartRefusal, ZookeeperEpochFiles};
use crate::start::zookeeper::NumberFile;

/// The epochs of a member of an ensemble. A standalone server does not read them.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct EpochFiles {
    pub(super) accepted: NumberFile,
    pub(super) current: NumberFile,
    /// `currentEpoch.tmp`, which is read only when `currentEpoch` is too old.
    pub(super) current_tmp: NumberFile,
    /// Whether `updatingEpoch` exists.
    pub(super) updating: bool,
}

impl EpochFiles {
    /// `None` when there are no such files.
    pub(super) fn to_facts(&self) -> Option<ZookeeperEpochFiles> {
        let epoch = |file: &NumberFile| file.number().and_then(|number| u64::try_from(number).ok());
        let facts = ZookeeperEpochFiles {
            accepted: epoch(&self.accepted),
            current: epoch(&self.current),
            current_tmp: epoch(&self.current_tmp),
            updating: self.updating,
        };
        (*self != EpochFiles::default()).then_some(facts)
    }

    /// `last`: the epoch of the last transaction that the server has after loading its files.
    pub(super) fn check(&self, last: u64) -> Vec<StartRefusal> {
        let last = i64::try_from(last).unwrap_or(i64::MAX);
        let mut refusals = Vec::new();
        refusals.extend(self.current.check("currentEpoch"));
        let mut current = self.current.number().unwrap_or(last);
        if current < last {
            if self.current_tmp == NumberFile::Missing {
                let what = format!("epoch {current} is older than the epoch of the last transaction, {last}");
                refusals.push(StartRefusal::new("currentEpoch", what));
            }
            refusals.extend(self.current_tmp.check("currentEpoch.tmp"));
            current = self.current_tmp.number().unwrap_or(current);
        }
        refusals.extend(self.accepted.check("acceptedEpoch"));
        match &self.accepted {
            NumberFile::Number(accepted) if *accepted < current => {
                let what = format!("epoch {accepted} is older than the epoch in currentEpoch, {current}");
                refusals.push(StartRefusal::new("acceptedEpoch", what));
            }
            NumberFile::Missing if last < current => {
                let what =
                    format!("it is missing, and currentEpoch ({current}) is newer than the last transaction");
                refusals.push(StartRefusal::new("acceptedEpoch", what));
            }
            _ => {}
        }
        refusals
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each was tried with servers 3.8.3 and 3.9.5.
    #[test]
    fn numbers_are_read_like_the_server_reads_them() {
        for (text, number) in
            [("1", 1), ("1\n", 1), ("1\r\n", 1), ("01", 1), ("+1", 1), ("1\nx", 1), ("-1", -1)]
        {
            assert_eq!(NumberFile::parse(text), NumberFile::Number(number), "{text:?}");
        }
        for text in ["", "\n", " 1", "1 ", "x", "\0\0"] {
            let refusal = NumberFile::parse(text).check("myid").expect("refused");
            assert!(
                refusal.what.contains("is empty") || refusal.what.contains("is not a number"),
                "{text:?}"
            );
        }
    }

    fn refusals(current: &str, current_tmp: &str, accepted: &str, last: u64) -> Vec<String> {
        let file = |text: &str| if text == "-" { NumberFile::Missing } else { NumberFile::parse(text) };
        let epochs = EpochFiles {
            accepted: file(accepted),
            current: file(current),
            current_tmp: file(current_tmp),
            updating: false,
        };
        epochs.check(last).into_iter().map(|refusal| refusal.at).collect()
    }

    /// Each was tried with server 3.9.5.
    #[test]
    fn epoch_files_that_stop_a_server() {
        for (current, current_tmp, accepted, last, at) in [
            ("5", "-", "5", 5, &[][..]),
            ("-", "-", "-", 5, &[]),
            ("6", "-", "6", 5, &[]),
            ("5", "", "5", 5, &[]),
            ("4", "5", "5", 5, &[]),
            ("4", "4", "4", 5, &[]),
            ("", "-", "5", 5, &["currentEpoch"]),
            ("5", "-", "", 5, &["acceptedEpoch"]),
            ("", "-", "", 5, &["currentEpoch", "acceptedEpoch"]),
            ("4", "-", "5", 5, &["currentEpoch"]),
            ("4", "", "5", 5, &["currentEpoch.tmp"]),
            ("5", "-", "4", 5, &["acceptedEpoch"]),
            ("6", "-", "-", 5, &["acceptedEpoch"]),
        ] {
            assert_eq!(
                refusals(current, current_tmp, accepted, last),
                at,
                "{current:?} {current_tmp:?} {accepted:?}"
            );
        }
    }
}
