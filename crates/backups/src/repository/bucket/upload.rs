//! Writes a new object, by one request or in parts, in the way that this store takes.

use super::client::{Attempt, Client, Pending, RequestError};
use super::download::{TransferError, download};
use super::fault::{Action, Cause, Fault};
use super::stores::Store;
use crate::repository::ObjectWriter;
use object_store::multipart::PartId;
use object_store::path::Path as Key;
use object_store::{GetOptions, PutMode, PutPayload};
use std::collections::VecDeque;
use std::io::{self, Write};
use std::sync::Arc;

/// With 10,000 parts, an object can have 78 GiB.
const PART_BYTES: usize = 8 << 20;
const PARTS_AT_A_TIME: usize = 3;

/// A slow link needs more than the usual time of a stall for a larger body.
const HEAVY_BYTES: usize = 256 << 10;

/// How a store must be written to.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Quirks {
    pub(super) needs_checksums: bool,
    /// It ignores or rejects `If-None-Match`.
    pub(super) lacks_conditions: bool,
}

impl Quirks {
    /// The quirks with which a write may succeed after it has failed with `fault`.
    pub(super) fn adapt(self, fault: &Fault) -> Option<Quirks> {
        let adapted = match fault.classify(Action::Write) {
            Cause::NeedsChecksum => Quirks { needs_checksums: true, ..self },
            Cause::NotImplemented => Quirks { lacks_conditions: true, ..self },
            _ => self,
        };
        (adapted != self).then_some(adapted)
    }

    fn choose_store(self, client: &Client) -> Arc<dyn Store> {
        let stores = client.stores();
        stores.checksummed.as_ref().filter(|_| self.needs_checksums).unwrap_or(&stores.plain).clone()
    }
}

/// Each attempt looks again: another shipper may have taken the name while this one has waited.
async fn require_free_name(attempt: &Attempt) -> Result<(), Fault> {
    let options = GetOptions { range: Some((0..1).into()), ..GetOptions::default() };
    let Err(fault) = attempt.watch(attempt.client.stores().plain.get_opts(&attempt.key, options)).await
    else {
        return Err(Fault::Taken);
    };
    match fault.classify(Action::Read) {
        // A key that may not read is enough only for `save`, whose names are random.
        Cause::Absent | Cause::Denied => Ok(()),
        Cause::Archived | Cause::BeyondEnd => Err(Fault::Taken),
        _ => Err(fault),
    }
}

/// One request that replaces nothing. In a store without conditions, that holds only with `checks_name`.
pub(super) fn put_new(
    client: &Client,
    key: &Key,
    body: PutPayload,
    quirks: Quirks,
    checks_name: bool,
) -> Result<(), RequestError> {
    let store = quirks.choose_store(client);
    let request = client.request(Action::Write, key).heavy(body.content_length() > HEAVY_BYTES);
    let put = request.begin(move |attempt| {
        let (store, body) = (store.clone(), body.clone());
        async move {
            if quirks.lacks_conditions && checks_name {
                require_free_name(&attempt).await?;
            }
            let mode = if quirks.lacks_conditions { PutMode::Overwrite } else { PutMode::Create };
            attempt.watch(store.put_opts(&attempt.key, body, mode.into())).await.map(drop)
        }
    });
    put.wait()
}

pub(super) fn abort_upload(client: &Client, key: &Key, id: &str) -> Result<(), RequestError> {
    let id = id.to_owned();
    let abort = client.request(Action::Abort, key).begin(move |attempt| {
        let id = id.clone();
        async move { attempt.watch(attempt.client.stores().plain.abort_multipart(&attempt.key, &id)).await }
    });
    abort.wait()
}

/// Holds a few parts in memory. An object of less than one part is sent by one request.
struct PartWriter<'a> {
    client: &'a Client,
    key: &'a Key,
    quirks: Quirks,
    note_upload: &'a mut dyn FnMut(&str),
    id: Option<String>,
    part: Vec<u8>,
    sending: VecDeque<Pending<PartId>>,
    sent: Vec<PartId>,
    error: Option<RequestError>,
}

impl PartWriter<'_> {
    fn begin_upload(&mut self) -> Result<String, RequestError> {
        let store = self.quirks.choose_store(self.client);
        let create = self.client.request(Action::Write, self.key).begin(move |attempt| {
            let store = store.clone();
            async move { attempt.watch(store.create_multipart(&attempt.key)).await }
        });
        let id = create.wait()?;
        (self.note_upload)(&id);
        Ok(self.id.insert(id).clone())
    }

    fn send_part(&mut self, part: PutPayload) -> Result<(), RequestError> {
        let id = match self.id.clone() {
            Some(id) => id,
            None => self.begin_upload()?,
        };
        self.wait_for_parts(PARTS_AT_A_TIME - 1)?;
        let (store, number) = (self.quirks.choose_store(self.client), self.sent.len() + self.sending.len());
        self.sending.push_back(self.client.request(Action::Write, self.key).heavy(true).begin(
            move |attempt| {
                let (store, id, part) = (store.clone(), id.clone(), part.clone());
                async move { attempt.watch(store.put_part(&attempt.key, &id, number, part)).await }
            },
        ));
        Ok(())
    }

    fn wait_for_parts(&mut self, most: usize) -> Result<(), RequestError> {
        while self.sending.len() > most {
            self.sent.extend(self.sending.pop_front().map(Pending::wait).transpose()?);
        }
        Ok(())
    }

    fn complete_with(&self, store: &Arc<dyn Store>, id: &str) -> Result<(), RequestError> {
        let (store, id, parts) = (store.clone(), id.to_owned(), self.sent.clone());
        let complete = self.client.request(Action::Write, self.key).heavy(true).begin(move |attempt| {
            let (store, id, parts) = (store.clone(), id.clone(), parts.clone());
            async move { attempt.watch(store.complete_multipart(&attempt.key, &id, parts)).await.map(drop) }
        });
        complete.wait()
    }

    fn complete(&self, id: &str) -> Result<(), RequestError> {
        let stores = self.client.stores();
        if let Some(completer) = stores.completer.as_ref().filter(|_| !self.quirks.lacks_conditions) {
            match self.complete_with(completer, id) {
                // Some stores take the condition only for a single request. The name is random.
                Err(error) if error.fault.classify(Action::Write) == Cause::NotImplemented => {}
                completed => return completed,
            }
        }
        self.complete_with(&stores.plain, id)
    }

    fn finish(&mut self) -> Result<(), TransferError> {
        let last = PutPayload::from(std::mem::take(&mut self.part));
        let offset = ((self.sent.len() + self.sending.len()) * PART_BYTES) as u64;
        let stored = match self.id.clone() {
            None => put_new(self.client, self.key, last.clone(), self.quirks, true),
            Some(id) => {
                self.send_part(last.clone())?;
                self.wait_for_parts(0)?;
                self.complete(&id)
            }
        };
        let Err(error) = stored else { return Ok(()) };
        let may_be_own = error.was_repeated
            && matches!(error.fault.classify(Action::Write), Cause::Exists | Cause::UploadGone);
        if may_be_own && self.ends_with(offset, &last)? { Ok(()) } else { Err(error.into()) }
    }

    /// Whether an attempt whose answer was lost has stored the object. Its length and its last part tell that: the last part
    /// has the checksum of zstd, or the tag of age.
    fn ends_with(&self, offset: u64, last: &PutPayload) -> Result<bool, TransferError> {
        let mut found = Vec::new();
        let wanted = offset..offset + last.content_length() as u64 + 1;
        match download(self.client, self.key, wanted, &mut found) {
            Err(TransferError::Request(error)) if error.fault.classify(Action::Read) == Cause::Absent => {
                Ok(false)
            }
            read => read.map(|()| found.iter().eq(last.iter().flat_map(|bytes| bytes.iter()))),
        }
    }
}

impl Write for PartWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.error.is_none() && self.part.len() == PART_BYTES && !bytes.is_empty() {
            let part = std::mem::take(&mut self.part);
            self.error = self.send_part(part.into()).err();
            self.part.reserve_exact(PART_BYTES);
        }
        if self.error.is_some() {
            return Err(io::Error::other("the upload has failed"));
        }
        let taken = bytes.len().min(PART_BYTES - self.part.len());
        self.part.extend_from_slice(&bytes[..taken]);
        Ok(taken)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

pub(super) fn upload(
    client: &Client,
    key: &Key,
    quirks: Quirks,
    write: ObjectWriter<'_>,
    note_upload: &mut dyn FnMut(&str),
) -> Result<(), TransferError> {
    let mut parts = PartWriter {
        client,
        key,
        quirks,
        note_upload,
        id: None,
        part: Vec::new(),
        sending: VecDeque::new(),
        sent: Vec::new(),
        error: None,
    };
    match (write(&mut parts), parts.error.take()) {
        (_, Some(error)) => Err(error.into()),
        (Err(error), None) => Err(TransferError::Local(error)),
        (Ok(()), None) => parts.finish(),
    }
}
