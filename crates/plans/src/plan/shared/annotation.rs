//! The last entry and its plan as one annotation of the StatefulSet: a recovery may change that already, and volumes can be read
//! only through helper pods.

use super::entry::{Entry, PLAN_LIMIT, StoredRun};
use super::{RunStore, WriteError};
use crate::consent::Consent;
use crate::error::{ErrorChain, ErrorContext};
use crate::format::base64::{decode_base64, encode_base64};
use crate::host::HOST_TIMEOUT;
use crate::host::volumes::JournalNote;
use crate::transport::Deadline;
use async_trait::async_trait;
use flate2::Compression;
use flate2::read::{GzDecoder, GzEncoder};
use std::cell::RefCell;
use std::io::Read;
use std::sync::Arc;

const PLACE: &str = "the StatefulSet";

pub(super) struct AnnotationStore {
    note: Arc<dyn JournalNote>,
    /// The run, the number and the text of the last entry that this process wrote.
    written: RefCell<Option<(String, u64, String)>>,
}

/// Two lines of JSON, packed with gzip, in base64. All annotations of an object have 256 KiB together.
fn pack(entry: &Entry, plan: &[u8]) -> Result<String, ErrorChain> {
    let lines = [&entry.to_bytes(), b"\n".as_slice(), plan].concat();
    let mut packed = Vec::new();
    GzEncoder::new(lines.as_slice(), Compression::default()).read_to_end(&mut packed)?;
    Ok(encode_base64(&packed))
}

fn unpack(text: &str) -> Option<(Entry, Vec<u8>)> {
    let mut lines = Vec::new();
    GzDecoder::new(decode_base64(text)?.as_slice()).take(PLAN_LIMIT).read_to_end(&mut lines).ok()?;
    let plan = lines.split_off(lines.iter().position(|byte| *byte == b'\n')? + 1);
    Some((Entry::parse(&lines)?, plan))
}

impl AnnotationStore {
    pub(super) fn new(note: Arc<dyn JournalNote>) -> AnnotationStore {
        AnnotationStore { note, written: RefCell::default() }
    }

    async fn read(&self, deadline: Deadline) -> Option<(Entry, Vec<u8>)> {
        unpack(&self.note.read_note(deadline).await.ok()??)
    }

    /// Saves two of four requests at each step. False if the note is no longer the one that this process wrote.
    async fn replace_own_note(
        &self,
        consent: &Consent,
        entry: &Entry,
        text: &str,
    ) -> Result<bool, WriteError> {
        match self.written.take() {
            Some((run, number, own)) if run == entry.run && number < entry.number => {
                let swap =
                    self.note.swap_note(consent, Some(&own), Some(text), Deadline::after(HOST_TIMEOUT));
                swap.await.map_err(WriteError::Failed)
            }
            _ => Ok(false),
        }
    }

    /// `may_replace` gets the entry that is there.
    async fn swap(
        &self,
        consent: &Consent,
        new: Option<&str>,
        may_replace: impl Fn(&Entry) -> bool,
    ) -> Result<(), WriteError> {
        let deadline = Deadline::after(HOST_TIMEOUT);
        loop {
            let found = self.note.read_note(deadline).await.map_err(WriteError::Failed)?;
            if found.as_deref().and_then(unpack).is_some_and(|(entry, _)| !may_replace(&entry)) {
                return Err(WriteError::Taken);
            }
            if self
                .note
                .swap_note(consent, found.as_deref(), new, deadline)
                .await
                .map_err(WriteError::Failed)?
            {
                return Ok(());
            }
        }
    }
}

#[async_trait(?Send)]
impl RunStore for AnnotationStore {
    async fn read_runs(&self, deadline: Deadline) -> Vec<StoredRun> {
        let found = self.read(deadline).await.into_iter();
        found.map(|(entry, _)| StoredRun { entry, unread: Vec::new(), is_marked_over: false }).collect()
    }

    async fn read_plan(&self, _: &StoredRun) -> Result<Vec<u8>, ErrorChain> {
        let found = self.read(Deadline::after(HOST_TIMEOUT)).await;
        found.map(|(_, plan)| plan).with_context(|| format!("{PLACE} no longer has its plan"))
    }

    fn list_places(&self) -> Vec<String> {
        vec![PLACE.to_owned()]
    }

    /// The note of another run is replaced only if that run does not hold the StatefulSet: the note then is a leftover.
    async fn write(&self, consent: &Consent, entry: &Entry, plan: &[u8]) -> Result<(), WriteError> {
        let text = pack(entry, plan).map_err(WriteError::Failed)?;
        if !self.replace_own_note(consent, entry, &text).await? {
            let holding = self
                .note
                .find_holding_run(Deadline::after(HOST_TIMEOUT))
                .await
                .map_err(WriteError::Failed)?;
            let may_replace = |found: &Entry| match found.run == entry.run {
                true => found.number < entry.number,
                false => holding.as_ref() != Some(&found.run),
            };
            self.swap(consent, Some(&text), may_replace).await?;
        }
        self.written.replace(Some((entry.run.clone(), entry.number, text)));
        Ok(())
    }

    /// The StatefulSet is then as it was.
    async fn tidy_up(&self, consent: &Consent, entry: &Entry) {
        let _ = self.swap(consent, None, |found| found.run == entry.run).await;
    }
}
