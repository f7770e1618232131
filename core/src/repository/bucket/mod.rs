//! A prefix in a bucket of S3, Google Cloud Storage or Azure. Requests run on a thread of their own.

use super::{
    Access, FileVisitor, ObjectEntry, ObjectList, ObjectWriter, Objects, StoreError, StoreErrorKind,
};
use crate::failure::Failure;
use futures_util::stream::{self, StreamExt, TryStreamExt};
use object_store::aws::AmazonS3Builder;
use object_store::azure::MicrosoftAzureBuilder;
use object_store::gcp::GoogleCloudStorageBuilder;
use object_store::multipart::{MultipartStore, PartId};
use object_store::path::Path as Key;
use object_store::{
    BackoffConfig, ClientOptions, Error, GetOptions, HeaderMap, HeaderValue, ObjectStore, PutMode,
    RetryConfig,
};
use std::collections::VecDeque;
use std::io::{self, Write};
use std::sync::mpsc::{Receiver, sync_channel};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::runtime::Runtime;

pub(super) const SCHEMES: [&str; 3] = ["s3", "gs", "az"];

/// With 10,000 parts, an object can have 78 GiB.
const PART_BYTES: usize = 8 << 20;
const PARTS_AT_A_TIME: usize = 3;

/// Of one answer to a listing.
const PAGE_NAMES: usize = 1000;

/// One part at 15 kB/s, or a pause of a download.
const READ_TIMEOUT: Duration = Duration::from_secs(600);
const RETRY_TIMEOUT: Duration = Duration::from_secs(20);

trait Store: ObjectStore + MultipartStore {}
impl<T: ObjectStore + MultipartStore> Store for T {}

pub(super) struct Bucket {
    /// `SCHEME://BUCKET`.
    url: String,
    prefix: String,
    store: Arc<dyn Store>,
    /// Completes an upload in parts only if its name is free. The library has no such option, so this client always asks for it.
    completer: Option<Arc<dyn Store>>,
    runtime: &'static Runtime,
}

fn start_runtime() -> io::Result<&'static Runtime> {
    static RUNTIME: OnceLock<&Runtime> = OnceLock::new();
    if let Some(runtime) = RUNTIME.get() {
        return Ok(runtime);
    }
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    // It is never dropped: that would block.
    let runtime: &Runtime = Box::leak(Box::new(runtime));
    Ok(RUNTIME.get_or_init(|| runtime))
}

fn build_store(
    scheme: &str,
    bucket: &str,
    access: &Access,
    headers: HeaderMap,
) -> Result<Arc<dyn Store>, Error> {
    let variables = |prefix: &'static str| {
        let own =
            access.env.iter().filter(move |(name, value)| name.starts_with(prefix) && !value.is_empty());
        own.map(|(name, value)| (name.to_ascii_lowercase(), value))
    };
    let prefix = match scheme {
        "s3" => "AWS_",
        "gs" => "GOOGLE_",
        _ => "AZURE_",
    };
    let is_plain =
        variables(prefix).any(|(name, value)| name.contains("endpoint") && value.starts_with("http://"));
    let client = ClientOptions::new().with_allow_http(is_plain).with_default_headers(headers);
    let (client, max_retries) = match access.time_limit {
        Some(limit) => (client.with_timeout(limit), 0),
        None => (client.with_timeout_disabled().with_read_timeout(READ_TIMEOUT), 4),
    };
    let retry = RetryConfig { backoff: BackoffConfig::default(), max_retries, retry_timeout: RETRY_TIMEOUT };
    macro_rules! configure {
        ($builder:ty) => {
            variables(prefix).fold(
                <$builder>::new().with_client_options(client).with_retry(retry),
                |builder, (name, value)| match name.parse() {
                    Ok(key) => builder.with_config(key, value),
                    Err(_) => builder,
                },
            )
        };
    }
    Ok(match scheme {
        "s3" => Arc::new(configure!(AmazonS3Builder).with_bucket_name(bucket).build()?),
        "gs" => Arc::new(configure!(GoogleCloudStorageBuilder).with_bucket_name(bucket).build()?),
        _ => Arc::new(configure!(MicrosoftAzureBuilder).with_container_name(bucket).build()?),
    })
}

fn describe_bad_client(place: &str, error: &Error) -> Failure {
    let why = crate::transport::trouble::format_error_chain(error);
    let failure = Failure::usage(format!("{place}: {why}"));
    match why.contains("No CA certificates") {
        true => failure
            .hint("install the package ca-certificates, or name a file of CA certificates in SSL_CERT_FILE"),
        false => failure,
    }
}

/// Without any of these, the library asks the metadata service of the machine.
fn lacks_keys_of_s3(access: &Access) -> bool {
    let has = |name: &str| access.env.get(name).is_some_and(|value| !value.is_empty());
    let sources = [
        "AWS_ACCESS_KEY_ID",
        "AWS_WEB_IDENTITY_TOKEN_FILE",
        "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
        "AWS_CONTAINER_CREDENTIALS_FULL_URI",
        "AWS_SKIP_SIGNATURE",
    ];
    !sources.into_iter().any(has)
}

const KEYS_HINT: &str = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; `aws configure export-credentials --format env` prints those of a profile";

impl Bucket {
    pub(super) fn open(place: &str, access: &Access) -> Result<Bucket, Failure> {
        let (scheme, rest) = place.split_once("://").unwrap_or_default();
        let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
        let is_name = !bucket.is_empty()
            && bucket.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
        let Some(prefix) = Key::parse(prefix).ok().filter(|_| is_name) else {
            return Err(Failure::usage(format!("{place} is not {scheme}://BUCKET/PREFIX"))
                .hint("keys and endpoint come from variables, such as AWS_ENDPOINT_URL"));
        };
        let has =
            |name: &str| access.env.get(name).is_some_and(|value| !value.is_empty() && value != "false");
        // Another store than Amazon's does not take the keys of an instance.
        if scheme == "s3"
            && lacks_keys_of_s3(access)
            && (has("AWS_EC2_METADATA_DISABLED") || has("AWS_ENDPOINT_URL"))
            && !has("AWS_METADATA_ENDPOINT")
        {
            return Err(Failure::usage(format!("there are no keys for {place}")).hint(KEYS_HINT));
        }
        crate::transport::tls::install_provider();
        let runtime = start_runtime()?;
        let build = |headers| {
            build_store(scheme, bucket, access, headers).map_err(|error| describe_bad_client(place, &error))
        };
        let only_new = HeaderMap::from_iter([(http::header::IF_NONE_MATCH, HeaderValue::from_static("*"))]);
        let completer =
            (scheme == "s3" && access.time_limit.is_none()).then(|| build(only_new)).transpose()?;
        Ok(Bucket {
            url: format!("{scheme}://{bucket}"),
            prefix: prefix.to_string(),
            store: build(HeaderMap::new())?,
            completer,
            runtime,
        })
    }

    fn to_key(&self, name: &str) -> Key {
        let path = format!("{}/{name}", self.prefix);
        Key::parse(&path).unwrap_or_else(|_| Key::from(path))
    }

    fn begin<T: Send + 'static>(
        &self,
        request: impl Future<Output = Result<T, Error>> + Send + 'static,
    ) -> Receiver<Result<T, Error>> {
        let (sender, answer) = sync_channel(1);
        self.runtime.spawn(async move { sender.send(request.await).is_ok() });
        answer
    }

    fn ask<T: Send + 'static>(
        &self,
        request: impl Future<Output = Result<T, Error>> + Send + 'static,
    ) -> Result<T, Error> {
        await_answer(&self.begin(request))
    }

    /// The library has most causes only in its text.
    fn explain(&self, verb: &str, key: &Key, error: &Error) -> StoreError {
        let text = crate::transport::trouble::format_error_chain(error);
        let has = |words: &[&str]| words.iter().any(|word| text.contains(word));
        let url = format!("{}/{key}", self.url);
        let (kind, failure) = match error {
            _ if has(&["NoSuchBucket", "ContainerNotFound"]) => (
                StoreErrorKind::Final,
                Failure::failed(format!("there is no bucket {}", self.url))
                    .hint("create it first, or check the endpoint and the region"),
            ),
            _ if has(&[
                "InvalidAccessKeyId",
                "SignatureDoesNotMatch",
                "ExpiredToken",
                "AuthenticationFailed",
                "401 Unauthorized",
            ]) =>
            {
                let failure = Failure::failed(format!(
                    "{} does not accept the access key: {}",
                    self.url,
                    find_message(&text)
                ));
                (
                    StoreErrorKind::Final,
                    if self.url.starts_with("s3") { failure.hint(KEYS_HINT) } else { failure },
                )
            }
            _ if has(&["403 Forbidden", "AccessDenied"]) => {
                let failure =
                    Failure::failed(format!("the access key may not {verb} {url}: {}", find_message(&text)));
                (StoreErrorKind::Denied, failure.hint("`save` and `follow` need the rights to list, read and write; only `prune` needs that to delete"))
            }
            Error::NotFound { .. } => (StoreErrorKind::Absent, Failure::failed(format!("there is no {url}"))),
            Error::AlreadyExists { .. } | Error::Precondition { .. } => {
                (StoreErrorKind::Exists, Failure::refused(format!("{url} exists already")))
            }
            _ => (
                StoreErrorKind::Other,
                Failure::failed(format!("cannot {verb} {url}: {}", find_message(&text))),
            ),
        };
        StoreError { kind, failure }
    }
}

/// That of the server, else the innermost cause.
fn find_message(text: &str) -> String {
    let of_server = text
        .split_once("<Message>")
        .and_then(|(_, rest)| rest.split_once("</Message>"))
        .map(|(message, _)| message);
    of_server.unwrap_or_else(|| text.rsplit(": ").next().unwrap_or(text)).chars().take(300).collect()
}

fn await_answer<T>(answer: &Receiver<Result<T, Error>>) -> Result<T, Error> {
    answer.recv().unwrap_or_else(|error| Err(Error::Generic { store: "bucket", source: error.into() }))
}

/// Holds a few parts in memory. An object of less than one part is sent by one request.
struct PartWriter<'a> {
    bucket: &'a Bucket,
    key: &'a Key,
    note_upload: &'a mut dyn FnMut(&str),
    id: Option<String>,
    part: Vec<u8>,
    sending: VecDeque<Receiver<Result<PartId, Error>>>,
    sent: Vec<PartId>,
    error: Option<Error>,
}

impl PartWriter<'_> {
    fn send_part(&mut self) -> Result<(), Error> {
        let (store, key) = (self.bucket.store.clone(), self.key.clone());
        let id = match &self.id {
            Some(id) => id.clone(),
            None => {
                let (store, key) = (store.clone(), key.clone());
                let id = self.bucket.ask(async move { store.create_multipart(&key).await })?;
                (self.note_upload)(&id);
                self.id.insert(id).clone()
            }
        };
        self.wait_for_parts(PARTS_AT_A_TIME - 1)?;
        let (number, part) = (self.sent.len() + self.sending.len(), std::mem::take(&mut self.part));
        self.sending.push_back(
            self.bucket.begin(async move { store.put_part(&key, &id, number, part.into()).await }),
        );
        Ok(())
    }

    fn wait_for_parts(&mut self, most: usize) -> Result<(), Error> {
        while self.sending.len() > most {
            self.sent.extend(self.sending.pop_front().map(|answer| await_answer(&answer)).transpose()?);
        }
        Ok(())
    }

    fn finish(&mut self) -> Result<(), Error> {
        let key = self.key.clone();
        let Some(id) = self.id.clone() else {
            let (store, bytes) = (self.bucket.store.clone(), std::mem::take(&mut self.part));
            return self.bucket.ask(async move {
                store.put_opts(&key, bytes.into(), PutMode::Create.into()).await.map(drop)
            });
        };
        self.send_part()?;
        self.wait_for_parts(0)?;
        let (store, parts) = (
            self.bucket.completer.as_ref().unwrap_or(&self.bucket.store).clone(),
            std::mem::take(&mut self.sent),
        );
        self.bucket.ask(async move { store.complete_multipart(&key, &id, parts).await.map(drop) })
    }
}

impl Write for PartWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.part.len() == PART_BYTES {
            if let Err(error) = self.send_part() {
                self.error = Some(error);
                return Err(io::Error::other("the upload has failed"));
            }
            self.part.reserve_exact(PART_BYTES);
        }
        let taken = bytes.len().min(PART_BYTES - self.part.len());
        self.part.extend_from_slice(&bytes[..taken]);
        Ok(taken)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn describe_local_error(verb: &str, name: &str, error: &io::Error) -> StoreError {
    StoreError {
        kind: StoreErrorKind::Other,
        failure: Failure::failed(format!("cannot {verb} {name}: {error}")),
    }
}

impl Objects for Bucket {
    fn list(&self, dir: &str) -> Result<ObjectList, StoreError> {
        let (store, key) = (self.store.clone(), self.to_key(dir));
        let asked = key.clone();
        let list = self
            .ask(async move { store.list_with_delimiter(Some(&asked)).await })
            .map_err(|error| self.explain("list", &key, &error))?;
        // A console makes an empty object for a folder.
        let files = list.objects.into_iter().filter(|object| object.location != key).filter_map(|object| {
            let written_at = jiff::Timestamp::from_second(object.last_modified.timestamp()).ok();
            Some(ObjectEntry { name: object.location.filename()?.to_owned(), bytes: object.size, written_at })
        });
        let dirs = list.common_prefixes.iter().filter_map(|dir| Some(dir.filename()?.to_owned()));
        Ok(ObjectList { files: files.collect(), dirs: dirs.collect() })
    }

    fn visit_files(&self, dir: &str, after: &str, visit: FileVisitor<'_>) -> Result<(), StoreError> {
        let key = self.to_key(dir);
        let objects = match after {
            "" => self.store.list(Some(&key)),
            _ => self.store.list_with_offset(Some(&key), &self.to_key(&format!("{dir}/{after}"))),
        };
        let mut pages = objects.ready_chunks(PAGE_NAMES);
        loop {
            let (page, rest) = self
                .ask(async move { Ok((pages.next().await, pages)) })
                .map_err(|error| self.explain("list", &key, &error))?;
            let Some(page) = page else { return Ok(()) };
            for object in page {
                let object = object.map_err(|error| self.explain("list", &key, &error))?;
                let name = object.location.as_ref().strip_prefix(key.as_ref());
                let Some(name) = name.and_then(|name| name.strip_prefix('/')) else { continue };
                let written_at = jiff::Timestamp::from_second(object.last_modified.timestamp()).ok();
                let entry = ObjectEntry { name: name.to_owned(), bytes: object.size, written_at };
                if !name.contains('/') && visit(entry).is_break() {
                    return Ok(());
                }
            }
            pages = rest;
        }
    }

    fn fetch(&self, name: &str, limit: Option<u64>, into: &mut dyn Write) -> Result<(), StoreError> {
        let (store, key) = (self.store.clone(), self.to_key(name));
        let asked = key.clone();
        let options = GetOptions { range: limit.map(|limit| (0..limit).into()), ..GetOptions::default() };
        let failed = |error| self.explain("read", &key, &error);
        let mut stream =
            match self.ask(async move { Ok(store.get_opts(&asked, options).await?.into_stream()) }) {
                // An empty object has no range.
                Err(error) if error.to_string().contains("InvalidRange") => return Ok(()),
                opened => opened.map_err(failed)?,
            };
        loop {
            let (piece, rest) =
                self.ask(async move { Ok((stream.try_next().await?, stream)) }).map_err(failed)?;
            let Some(piece) = piece else { return Ok(()) };
            into.write_all(&piece).map_err(|error| describe_local_error("keep", name, &error))?;
            stream = rest;
        }
    }

    fn create(
        &self,
        name: &str,
        write: ObjectWriter<'_>,
        note_upload: &mut dyn FnMut(&str),
    ) -> Result<(), StoreError> {
        let key = &self.to_key(name);
        let mut parts = PartWriter {
            bucket: self,
            key,
            note_upload,
            id: None,
            part: Vec::new(),
            sending: VecDeque::new(),
            sent: Vec::new(),
            error: None,
        };
        let ended = match (write(&mut parts), parts.error.take()) {
            (_, Some(error)) => Err(error),
            (Err(error), None) => return Err(describe_local_error("pack", name, &error)),
            (Ok(()), None) => parts.finish(),
        };
        ended.map_err(|error| self.explain("write", key, &error))
    }

    fn abort_upload(&self, name: &str, id: &str) -> Result<(), StoreError> {
        let (store, key, id) = (self.store.clone(), self.to_key(name), id.to_owned());
        self.ask(async move { store.abort_multipart(&key, &id).await })
            .map_err(|error| self.explain("abort", &self.to_key(name), &error))
    }

    fn delete(&self, names: &[String]) -> Result<(), StoreError> {
        let keys: Vec<Key> = names.iter().map(|name| self.to_key(name)).collect();
        let Some(first) = keys.first().cloned() else { return Ok(()) };
        let mut deleted = self.store.delete_stream(stream::iter(keys).map(Ok).boxed());
        let all = async move {
            while let Some(one) = deleted.next().await {
                match one {
                    Ok(_) | Err(Error::NotFound { .. }) => {}
                    Err(error) => return Err(error),
                }
            }
            Ok(())
        };
        self.ask(all).map_err(|error| self.explain("delete", &first, &error))
    }
}
