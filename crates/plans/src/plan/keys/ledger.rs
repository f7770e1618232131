//! What has become of each key of a run. A resumed run skips what is written, so it does not undo what a client has deleted since. A
//! rollback touches only what still has the position of its write.

use super::LEDGER_FILE;
use crate::error::{ErrorChain, ErrorContext};
use crate::{private, trust};
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeyFate {
    Pending,
    /// It may or may not be written.
    Sent,
    /// At this position; 0 if that could not be read.
    Written(i64),
    /// A client was faster.
    Skipped,
}

/// One line of the ledger.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    fate: KeyFate,
    /// Places in the file of keys.
    keys: Vec<usize>,
}

pub(super) struct Ledger {
    run_dir: PathBuf,
    file: File,
    pub(super) fates: Vec<KeyFate>,
}

impl Ledger {
    pub(super) fn open(run_dir: &Path, keys: usize) -> io::Result<Ledger> {
        let mut file = private::open_private_log(&run_dir.join(LEDGER_FILE))?;
        trust::open_directory(run_dir)?.sync_all()?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        // Nothing was sent after a line that is cut.
        let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
        file.set_len(whole as u64)?;
        let mut ledger = Ledger { run_dir: run_dir.to_owned(), file, fates: vec![KeyFate::Pending; keys] };
        for line in bytes[..whole].split_inclusive(|byte| *byte == b'\n') {
            ledger.apply(&serde_json::from_slice(line)?)?;
        }
        Ok(ledger)
    }

    fn apply(&mut self, entry: &Entry) -> io::Result<()> {
        for key in &entry.keys {
            *self
                .fates
                .get_mut(*key)
                .ok_or_else(|| io::Error::other("it names a key that the run does not have"))? = entry.fate;
        }
        Ok(())
    }

    /// Only `Sent` is synced: if a later line is lost, the keys are in doubt again.
    pub(super) fn record(&mut self, keys: &[usize], fate: KeyFate) -> Result<(), ErrorChain> {
        let entry = Entry { fate, keys: keys.to_vec() };
        let mut append = || {
            let mut line = serde_json::to_vec(&entry)?;
            line.push(b'\n');
            self.file.write_all(&line)?;
            if fate == KeyFate::Sent {
                self.file.sync_data()?;
            }
            self.apply(&entry)
        };
        append().with_context(|| format!("cannot write {LEDGER_FILE} of the run"))
    }

    /// Whether another run of this machine has written at this position. A second restore writes the same values.
    pub(super) fn is_of_other_run(&self, position: i64) -> Result<bool, ErrorChain> {
        let search = || {
            for run in std::fs::read_dir(self.run_dir.parent().unwrap_or(&self.run_dir))? {
                let ledger = run?.path().join(LEDGER_FILE);
                if ledger.starts_with(&self.run_dir) || !ledger.exists() {
                    continue;
                }
                for line in BufReader::new(trust::open_regular(&ledger)?).lines() {
                    if serde_json::from_str(&line?)
                        .is_ok_and(|entry: Entry| entry.fate == KeyFate::Written(position))
                    {
                        return Ok(true);
                    }
                }
            }
            Ok(false)
        };
        search().map_err(|error: io::Error| {
            ErrorChain::from(error).context("cannot read what other runs have written")
        })
    }

    pub(super) fn list(&self, fate: KeyFate) -> Vec<usize> {
        (0..self.fates.len()).filter(|at| self.fates[*at] == fate).collect()
    }

    /// The indexes of the written keys, each with the position of its write.
    pub(super) fn list_written(&self) -> Vec<(usize, i64)> {
        let fates = self.fates.iter().enumerate();
        fates
            .filter_map(
                |(at, fate)| if let KeyFate::Written(position) = fate { Some((at, *position)) } else { None },
            )
            .collect()
    }
}

/// For the process that holds the journal of the run.
pub fn read_fates(run_dir: &Path, keys: usize) -> io::Result<Vec<KeyFate>> {
    Ok(Ledger::open(run_dir, keys)?.fates)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_answer_leaves_its_keys_in_doubt() {
        let dir = tempfile::tempdir().expect("a directory");
        let mut ledger = Ledger::open(dir.path(), 3).expect("opens");
        ledger.record(&[0, 1], KeyFate::Sent).expect("is written");
        ledger.file.write_all(br#"{"fate":{"writ"#).expect("is written");
        Ledger::open(dir.path(), 3).expect("opens").record(&[1], KeyFate::Written(7)).expect("is written");
        assert_eq!(
            read_fates(dir.path(), 3).expect("is read"),
            [KeyFate::Sent, KeyFate::Written(7), KeyFate::Pending]
        );
        assert!(read_fates(dir.path(), 1).is_err());
    }
}
