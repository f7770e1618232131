//! A prefix in a bucket of S3, Google Cloud Storage or Azure.

mod amazon;
mod azure;
mod client;
mod download;
mod explain;
mod fault;
mod federation;
mod google;
mod profile;
mod retry;
mod settings;
mod stores;
mod transport;
mod trial;
mod upload;

#[cfg(test)]
mod tests;

use super::{
    Access, FileVisitor, ObjectEntry, ObjectList, ObjectWriter, Objects, StoreError, StoreErrorKind,
};
use crate::failure::Failure;
use crate::snapshot::CHANGES_DIR;
use client::Client;
use download::{TransferError, download};
use fault::Action;
use futures_util::stream::{self, StreamExt};
use object_store::Error;
use object_store::list::PaginatedListOptions;
use object_store::path::Path as Key;
use settings::{Provider, Settings};
use std::io::Write;
use std::ops::ControlFlow;
use std::sync::Mutex;
use std::time::Duration;
use transport::lock;
use upload::Quirks;

/// For each request at the start of a shipper, which must not wait for a store that is away.
const START_TIME: Duration = Duration::from_secs(5);

/// A deletion that fails is repeated for this many objects.
const DELETIONS_AT_A_TIME: usize = 10_000;

pub(super) struct Bucket {
    prefix: String,
    client: Client,
    /// `None` before the trial write.
    quirks: Mutex<Option<Quirks>>,
}

pub(super) fn is_scheme(scheme: &str) -> bool {
    Provider::from_scheme(scheme).is_some()
}

fn describe_bad_client(place: &str, error: &Error, settings: &Settings) -> Failure {
    let why = settings.redact(&crate::transport::trouble::format_error_chain(error));
    let failure = Failure::usage(format!("{place}: {why}"));
    match why.contains("No CA certificates") {
        true => failure
            .hint("install the package ca-certificates, or name a file of CA certificates in SSL_CERT_FILE"),
        false => failure,
    }
}

impl Bucket {
    pub(super) fn open(place: &str, access: &Access) -> Result<Bucket, Failure> {
        let (scheme, rest) = place.split_once("://").unwrap_or_default();
        let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
        let is_name = !bucket.is_empty()
            && bucket.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
        let (Some(provider), Ok(prefix), true) = (Provider::from_scheme(scheme), Key::parse(prefix), is_name)
        else {
            return Err(Failure::usage(format!("{place} is not {scheme}://BUCKET/PREFIX"))
                .hint("keys and endpoint come from variables, such as AWS_ENDPOINT_URL"));
        };
        crate::transport::tls::install_provider();
        let settings = Settings::resolve(provider, place, &access.env, &settings::read_file)?;
        settings.warnings.iter().for_each(|text| access.notify.send(&format!("warning: {text}")));
        let stores = stores::build_stores(bucket, &settings)
            .map_err(|error| describe_bad_client(place, &error, &settings))?;
        let client = Client::new(bucket, settings, stores, access.notify.clone(), access.time_limit)?;
        Ok(Bucket { prefix: prefix.to_string(), client, quirks: Mutex::new(None) })
    }

    fn to_key(&self, name: &str) -> Key {
        let path = format!("{}/{name}", self.prefix);
        Key::parse(&path).unwrap_or_else(|_| Key::from(path))
    }

    fn explain_transfer(&self, action: Action, name: &str, error: &TransferError) -> StoreError {
        match error {
            TransferError::Request(error) => self.client.explain(action, &self.to_key(name), error),
            TransferError::Local(error) => {
                let verb = if action == Action::Read { "keep" } else { "pack" };
                let failure = Failure::failed(format!("cannot {verb} {name}: {error}"));
                StoreError { kind: StoreErrorKind::Other, failure }
            }
        }
    }

    /// One request for each page. A store may ignore `after`.
    fn visit_pages(
        &self,
        client: &Client,
        dir: &str,
        after: &str,
        visit: &mut dyn FnMut(ObjectList) -> ControlFlow<()>,
    ) -> Result<(), StoreError> {
        let key = self.to_key(dir);
        let prefix = if key.as_ref().is_empty() { String::new() } else { format!("{key}/") };
        let mut options = PaginatedListOptions {
            offset: (!after.is_empty()).then(|| format!("{prefix}{after}")),
            delimiter: Some("/".into()),
            ..PaginatedListOptions::default()
        };
        loop {
            let asked = (prefix.clone(), options.clone());
            let list = client.request(Action::List, &key).begin(move |attempt| {
                let (prefix, options) = asked.clone();
                async move {
                    let prefix = Some(prefix.as_str()).filter(|prefix| !prefix.is_empty());
                    attempt.watch(attempt.client.stores().plain.list_paginated(prefix, options)).await
                }
            });
            let page = list.wait().map_err(|error| client.explain(Action::List, &key, &error))?;
            // A console makes an empty object for a folder.
            let objects = page.result.objects.into_iter().filter(|object| object.location != key);
            let files = objects.filter_map(|object| {
                let written_at = jiff::Timestamp::from_second(object.last_modified.timestamp()).ok();
                Some(ObjectEntry {
                    name: object.location.filename()?.to_owned(),
                    bytes: object.size,
                    written_at,
                    etag: object.e_tag,
                })
            });
            let dirs = page.result.common_prefixes.iter().filter_map(|dir| Some(dir.filename()?.to_owned()));
            let flow = visit(ObjectList { files: files.collect(), dirs: dirs.collect() });
            let token = page.page_token.filter(|token| !token.is_empty());
            if flow.is_break() || token.is_none() {
                return Ok(());
            }
            if token == options.page_token {
                let fault = fault::Fault::Unusable("the store sends the same page again".to_owned());
                return Err(client.explain(Action::List, &key, &fault.into()));
            }
            options.page_token = token;
        }
    }

    /// By a trial write, unless one has succeeded before.
    fn learn_quirks(&self, client: &Client) -> Result<Quirks, StoreError> {
        if let Some(known) = *lock(&self.quirks) {
            return Ok(known);
        }
        let key = self.to_key(&format!("{CHANGES_DIR}/{}", trial::TRIAL_NAME));
        let found =
            trial::find_quirks(client, &key).map_err(|error| client.explain(Action::Write, &key, &error))?;
        self.keep_quirks(found);
        Ok(found)
    }

    fn keep_quirks(&self, quirks: Quirks) {
        let before = lock(&self.quirks).replace(quirks).unwrap_or_default();
        if quirks.lacks_conditions && !before.lacks_conditions {
            self.client.warn(&format!(
                "{} does not honour If-None-Match. Each start of a shipper therefore saves a full snapshot, and does not \
                 ship the changes from before that start",
                self.client.name_bucket()
            ));
        }
    }
}

impl Objects for Bucket {
    fn list(&self, dir: &str) -> Result<ObjectList, StoreError> {
        let mut list = ObjectList::default();
        self.visit_pages(&self.client, dir, "", &mut |page| {
            list.files.extend(page.files);
            list.dirs.extend(page.dirs);
            ControlFlow::Continue(())
        })?;
        list.dirs.sort_unstable();
        list.dirs.dedup();
        Ok(list)
    }

    fn visit_files(&self, dir: &str, after: &str, visit: FileVisitor<'_>) -> Result<(), StoreError> {
        let mut visit_page = |page: ObjectList| {
            page.files.into_iter().filter(|file| file.name.as_str() > after).try_for_each(&mut *visit)
        };
        // A directory bucket of Amazon lists in no order, and only from the beginning.
        if self.client.settings().is_on("S3_EXPRESS") {
            let mut all = self.list(dir)?;
            all.files.sort_unstable_by(|a, b| a.name.cmp(&b.name));
            let _ = visit_page(all);
            return Ok(());
        }
        self.visit_pages(&self.client, dir, after, &mut visit_page)
    }

    fn fetch(&self, name: &str, limit: Option<u64>, into: &mut dyn Write) -> Result<(), StoreError> {
        download(&self.client, &self.to_key(name), 0..limit.unwrap_or(u64::MAX), into)
            .map_err(|error| self.explain_transfer(Action::Read, name, &error))
    }

    fn create(
        &self,
        name: &str,
        write: ObjectWriter<'_>,
        note_upload: &mut dyn FnMut(&str),
    ) -> Result<(), StoreError> {
        let key = self.to_key(name);
        let known = self.learn_quirks(&self.client)?;
        let mut quirks = known;
        loop {
            let mut id = None;
            let mut note = |begun: &str| note_upload(id.insert(begun.to_owned()));
            let Err(error) = upload::upload(&self.client, &key, quirks, &mut *write, &mut note) else {
                break;
            };
            // The rules of a bucket can change, and a trial that finds its object may not meet all of them.
            let adapted = match &error {
                TransferError::Request(error) => quirks.adapt(&error.fault),
                TransferError::Local(_) => None,
            };
            quirks = adapted.ok_or_else(|| self.explain_transfer(Action::Write, name, &error))?;
            // What cannot be aborted is left to the lifecycle rules of the bucket.
            let _ = id.map(|id| upload::abort_upload(&self.client, &key, &id));
        }
        if quirks != known {
            self.keep_quirks(quirks);
        }
        Ok(())
    }

    fn excludes_writers(&self) -> Result<bool, StoreError> {
        Ok(!self.learn_quirks(&self.client)?.lacks_conditions)
    }

    fn abort_upload(&self, name: &str, id: &str) -> Result<(), StoreError> {
        let key = self.to_key(name);
        upload::abort_upload(&self.client, &key, id)
            .map_err(|error| self.client.explain(Action::Abort, &key, &error))
    }

    fn delete(&self, names: &[String]) -> Result<(), StoreError> {
        for names in names.chunks(DELETIONS_AT_A_TIME) {
            let keys: Vec<Key> = names.iter().map(|name| self.to_key(name)).collect();
            let first = self.to_key(&names[0]);
            let delete = self.client.request(Action::Delete, &first).begin(move |attempt| {
                let keys = stream::iter(keys.clone()).map(Ok).boxed();
                let mut deleted = attempt.client.stores().plain.delete_stream(keys);
                let all = async move {
                    while let Some(one) = deleted.next().await {
                        match one {
                            Ok(_) | Err(Error::NotFound { .. }) => {}
                            Err(error) => return Err(error),
                        }
                    }
                    Ok(())
                };
                async move { attempt.watch(all).await }
            });
            delete.wait().map_err(|error| self.client.explain(Action::Delete, &first, &error))?;
        }
        Ok(())
    }

    fn try_write(&self) -> Result<(), StoreError> {
        self.learn_quirks(&self.client).map(drop)
    }

    fn try_briefly(&self) -> Result<(), StoreError> {
        let client = self.client.limited_to(START_TIME);
        self.visit_pages(&client, "", "", &mut |_| ControlFlow::Break(()))?;
        self.learn_quirks(&client).map(drop)
    }
}
