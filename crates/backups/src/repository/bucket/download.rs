//! Reads an object, and resumes where a download has broken.

use super::client::{Attempt, Client, Request, RequestError};
use super::fault::{Action, Cause, Fault};
use futures_util::TryStreamExt;
use object_store::path::Path as Key;
use object_store::{GetOptions, GetRange, GetResult, ObjectMeta};
use std::io::{self, Write};
use std::ops::Range;

/// A request has failed, or the other end of the transfer on this machine.
pub(super) enum TransferError {
    Request(RequestError),
    Local(io::Error),
}

impl From<RequestError> for TransferError {
    fn from(error: RequestError) -> TransferError {
        TransferError::Request(error)
    }
}

/// `wanted` may end after the object. The answer can begin before it.
async fn open_range(attempt: Attempt, wanted: Range<u64>) -> Result<GetResult, Fault> {
    let get = |range: Option<GetRange>| {
        let options = GetOptions { range, ..GetOptions::default() };
        attempt.watch(attempt.client.stores().plain.get_opts(&attempt.key, options))
    };
    let range = match (wanted.start, wanted.end) {
        (0, u64::MAX) => return get(None).await,
        (start, u64::MAX) => GetRange::Offset(start),
        _ => GetRange::Bounded(wanted),
    };
    match get(Some(range)).await {
        // Some stores and proxies ignore a range, at least that of an empty object.
        Err(Fault::Unusable(_)) => get(None).await,
        opened => opened,
    }
}

struct Download<'a> {
    client: &'a Client,
    /// What is not written yet.
    wanted: Range<u64>,
    into: &'a mut dyn Write,
}

impl Download<'_> {
    /// Returns the fault that has broken it before the end.
    fn copy(&mut self, opened: GetResult, request: &mut Request) -> Result<Option<Fault>, TransferError> {
        let mut position = opened.range.start;
        let ends_as_wanted = opened.range.end <= self.wanted.end;
        let mut pieces = opened.into_stream();
        // A connection is used again only if its answer was read to the end.
        while ends_as_wanted || !self.wanted.is_empty() {
            let attempt = request.next_attempt();
            let next = async move { Ok((attempt.watch(pieces.try_next()).await, pieces)) };
            let (piece, rest) = self.client.spawn(next).wait()?;
            pieces = rest;
            let piece = match piece {
                Ok(Some(piece)) => piece,
                _ if self.wanted.is_empty() => break,
                Ok(None) => return Ok(Some(Fault::Unusable("the answer has ended too early".to_owned()))),
                Err(fault) => return Ok(Some(fault)),
            };
            let locate = |at: u64| at.saturating_sub(position).min(piece.len() as u64) as usize;
            let new = piece.get(locate(self.wanted.start)..locate(self.wanted.end)).unwrap_or_default();
            position += piece.len() as u64;
            if !new.is_empty() {
                self.into.write_all(new).map_err(TransferError::Local)?;
                self.wanted.start += new.len() as u64;
                request.note_progress();
            }
        }
        Ok(None)
    }
}

/// Writes the bytes of `wanted` that the object has.
pub(super) fn download(
    client: &Client,
    key: &Key,
    wanted: Range<u64>,
    into: &mut dyn Write,
) -> Result<(), TransferError> {
    let mut download = Download { client, wanted, into };
    let mut request = client.request(Action::Read, key);
    let mut first: Option<ObjectMeta> = None;
    loop {
        let wanted = download.wanted.clone();
        let open = async move {
            let opened = request.repeat(move |attempt| open_range(attempt, wanted.clone())).await;
            Ok((opened, request))
        };
        let (opened, returned) = client.spawn(open).wait()?;
        request = returned;
        let opened = match opened {
            // An empty object has no range.
            Err(error) if first.is_none() && error.fault.classify(Action::Read) == Cause::BeyondEnd => {
                return Ok(());
            }
            opened => opened?,
        };
        let first = first.get_or_insert_with(|| opened.meta.clone());
        if (&first.e_tag, first.size) != (&opened.meta.e_tag, opened.meta.size) {
            let fault = Fault::Unusable("it was replaced during the download".to_owned());
            return Err(RequestError::from(fault).into());
        }
        download.wanted.end = download.wanted.end.min(first.size);
        match download.copy(opened, &mut request)? {
            Some(fault) => std::thread::sleep(request.note_failure(fault)?),
            None => return Ok(()),
        }
    }
}
