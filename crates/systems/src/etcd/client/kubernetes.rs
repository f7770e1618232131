//! Whether the cluster keeps Kubernetes objects, and in which form their values are stored.
//!
//! Only the first bytes of a value are examined, to distinguish plaintext from the known envelopes. Neither values nor names
//! of objects are kept. Every read is serializable: it costs one member and no quorum.

use super::connect;
use super::response::MemberStatus;
use crate::backend::ObserveOptions;
use crate::facts::{KubernetesStore, Observed, Reason, Trouble, TroubleKind};
use crate::format::kubernetes::{OTHER_KEYS, REGISTRY_PREFIXES, count_value, detect_encoding, resource_path};
use crate::transport::Deadline;
use etcd_client::{Error, GetOptions, GetResponse, KvClient};
use futures_util::future::try_join_all;
use tokio::sync::Mutex;
use tonic::Code;

/// Secrets read without `--deep`: about fifty milliseconds.
const DEFAULT_LIMIT: ReadLimit = ReadLimit { objects: 1000, bytes: 8 << 20 };
const UNLIMITED: ReadLimit = ReadLimit { objects: u64::MAX, bytes: u64::MAX };

/// Target size of a page: the number of objects per page is adapted to it.
const PAGE_BYTES: u64 = 1 << 20;
const FIRST_PAGE_OBJECTS: i64 = 50;
const MAX_PAGE_OBJECTS: i64 = 500;

/// A page that exceeds this is requested again with fewer objects.
const MAX_MESSAGE_BYTES: usize = 16 << 20;

/// A real cluster has one or two hundred. The rest is not read, and reported as such.
const MAX_RESOURCES: usize = 1000;

/// The result so far, shared by all members: one that answers is enough.
pub(super) struct SharedStore {
    state: Mutex<StoreState>,
    prefixes: Vec<String>,
}

#[derive(Default)]
enum StoreState {
    #[default]
    Nothing,
    /// Another member may still answer.
    Trouble(Trouble),
    Store(KubernetesStore),
}

impl SharedStore {
    /// `prefix`: one to search besides the usual ones.
    pub(super) fn new(prefix: Option<&str>) -> SharedStore {
        let own = prefix.filter(|own| !REGISTRY_PREFIXES.contains(own));
        let prefixes = REGISTRY_PREFIXES.into_iter().chain(own).map(str::to_owned).collect();
        SharedStore { state: Mutex::default(), prefixes }
    }

    /// If there is an earlier result, no member is asked.
    pub(super) fn with_earlier_result(self, earlier: Option<KubernetesStore>) -> SharedStore {
        SharedStore { state: Mutex::new(earlier.map_or(StoreState::Nothing, StoreState::Store)), ..self }
    }

    pub(super) fn into_facts(self) -> Observed<KubernetesStore> {
        match self.state.into_inner() {
            StoreState::Nothing => Observed::unknown(Reason::nobody_to_ask("no member answered")),
            StoreState::Trouble(trouble) => Observed::unknown(trouble),
            StoreState::Store(store) => Observed::Known(store),
        }
    }
}

/// Reads the store through this member, unless another one has already answered.
pub(super) async fn read_through_member(
    status: &MemberStatus,
    shared: &SharedStore,
    options: &ObserveOptions,
    deadline: Deadline,
) {
    // A member that receives credentials can answer instead.
    if status.answer.is_err() || status.withheld.is_some() {
        return;
    }
    let mut state = shared.state.lock().await;
    match &*state {
        StoreState::Store(_) => return,
        StoreState::Trouble(trouble) if is_refusal(trouble) => return,
        StoreState::Trouble(_) | StoreState::Nothing => {}
    }
    let client = match status.require_client() {
        Ok(client) => client,
        Err(why) => return *state = StoreState::Trouble(Trouble::new(TroubleKind::ClientCertificate, why)),
    };
    let kv = client.kv_client().max_decoding_message_size(MAX_MESSAGE_BYTES);
    let reader = StoreReader { kv, deadline };
    let read = reader.read_prefixes(&shared.prefixes, options.deep).await;
    *state = read.map_or_else(StoreState::Trouble, StoreState::Store);
}

/// A refusal is the same from every member; any other trouble may be one member's own.
fn is_refusal(trouble: &Trouble) -> bool {
    matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied)
}

#[derive(Clone, Copy)]
struct ReadLimit {
    objects: u64,
    bytes: u64,
}

struct StoreReader {
    kv: KvClient,
    deadline: Deadline,
}

enum PageError {
    TooLarge,
    Trouble(Trouble),
}

impl StoreReader {
    async fn read_prefixes(&self, prefixes: &[String], deep: bool) -> Result<KubernetesStore, Trouble> {
        let mut store = KubernetesStore::default();
        let found = try_join_all(prefixes.iter().map(|prefix| self.has_keys(prefix))).await?;
        for (prefix, found) in prefixes.iter().zip(found) {
            if !found {
                continue;
            }
            let all = store.prefix.take().map_or_else(|| prefix.to_owned(), |p| format!("{p}, {prefix}"));
            store.prefix = Some(all);
            let read = if deep {
                self.read_all_resources(prefix, &mut store).await
            } else {
                let secrets = KeyRange::with_prefix(format!("{prefix}secrets/").into_bytes());
                self.read_resource("secrets", secrets, DEFAULT_LIMIT, &mut store).await
            };
            if let Err(trouble) = read {
                let advice = if trouble.kind == TroubleKind::NoAnswer {
                    " (a longer --timeout reads more)"
                } else {
                    ""
                };
                store.unfinished = Some(format!("{trouble}{advice}"));
            }
        }
        Ok(store)
    }

    /// On a cluster without Kubernetes, this is the only query.
    async fn has_keys(&self, prefix: &str) -> Result<bool, Trouble> {
        Ok(self.find_first_key(&KeyRange::with_prefix(prefix.as_bytes().to_vec())).await?.is_some())
    }

    async fn find_first_key(&self, span: &KeyRange) -> Result<Option<Vec<u8>>, Trouble> {
        let options = GetOptions::new().with_range(span.end.clone()).with_limit(1).with_keys_only();
        match self.fetch_page(&span.start, options).await {
            Ok(answer) => Ok(answer.kvs().first().map(|kv| kv.key().to_vec())),
            Err(PageError::Trouble(trouble)) => Err(trouble),
            Err(PageError::TooLarge) => {
                Err(Trouble::new(TroubleKind::Garbage, "one key is too large an answer"))
            }
        }
    }

    /// Finds the resources by asking for the first key after each: as many requests as there are resources.
    async fn read_all_resources(&self, prefix: &str, store: &mut KubernetesStore) -> Result<(), Trouble> {
        let mut rest = KeyRange::with_prefix(prefix.as_bytes().to_vec());
        while let Some(key) = self.find_first_key(&rest).await? {
            if store.resources.len() >= MAX_RESOURCES {
                store.unfinished = Some(format!("only the first {MAX_RESOURCES} resources were read"));
                return Ok(());
            }
            let (name, span) = resource_range(prefix, &key);
            rest.start = span.end.clone();
            self.read_resource(&name, span, UNLIMITED, store).await?;
        }
        Ok(())
    }

    /// Reads the values of one resource page by page, all at one revision. What was counted before a trouble stays.
    async fn read_resource(
        &self,
        name: &str,
        mut span: KeyRange,
        bound: ReadLimit,
        store: &mut KubernetesStore,
    ) -> Result<(), Trouble> {
        let counted = store.resources.entry(name.to_owned()).or_default();
        let mut objects = 0;
        let mut bytes = 0;
        let mut revision = 0;
        let mut limit = FIRST_PAGE_OBJECTS;
        loop {
            let options =
                GetOptions::new().with_range(span.end.clone()).with_limit(limit).with_revision(revision);
            let page = match self.fetch_page(&span.start, options).await {
                Ok(page) => page,
                Err(PageError::Trouble(trouble)) => return Err(trouble),
                Err(PageError::TooLarge) if limit > 1 => {
                    limit = (limit / 4).max(1);
                    continue;
                }
                // Not even one object fits: it stays among those that were not looked at.
                Err(PageError::TooLarge) => match self.find_first_key(&span).await? {
                    Some(key) => {
                        span.start = next_key(&key);
                        continue;
                    }
                    None => return Ok(()),
                },
            };
            if revision == 0 {
                revision = page.header().map_or(0, |h| h.revision());
                counted.total += u64::try_from(page.count()).unwrap_or(0);
            }
            for kv in page.kvs() {
                count_value(counted, detect_encoding(kv.value()));
                objects += 1;
            }
            let page_bytes: u64 =
                page.kvs().iter().map(|kv| (kv.key().len() + kv.value().len()) as u64).sum();
            bytes += page_bytes;
            match page.kvs().last() {
                Some(last) if page.more() && objects < bound.objects && bytes < bound.bytes => {
                    span.start = next_key(last.key());
                }
                _ => return Ok(()),
            }
            limit = next_page_limit(limit, page_bytes);
        }
    }

    async fn fetch_page(&self, key: &[u8], options: GetOptions) -> Result<GetResponse, PageError> {
        let mut kv = self.kv.clone();
        let answer = self.deadline.run(kv.get(key, Some(options.with_serializable()))).await;
        match answer {
            None => {
                Err(PageError::Trouble(Trouble::new(TroubleKind::NoAnswer, "no answer within the deadline")))
            }
            Some(Ok(answer)) => Ok(answer),
            Some(Err(Error::GRpcStatus(status)))
                if status.code() == Code::OutOfRange
                    && status.message().contains("message length too large") =>
            {
                Err(PageError::TooLarge)
            }
            Some(Err(error)) => Err(PageError::Trouble(connect::classify_client_error(&error))),
        }
    }
}

/// The number of objects that fill about [`PAGE_BYTES`], judged by the last page.
fn next_page_limit(limit: i64, page_bytes: u64) -> i64 {
    let fitting = limit as u64 * PAGE_BYTES / page_bytes.max(1);
    i64::try_from(fitting).unwrap_or(MAX_PAGE_OBJECTS).clamp(1, MAX_PAGE_OBJECTS)
}

/// Keys from `start` up to, but without, `end`.
#[derive(Debug, PartialEq)]
struct KeyRange {
    start: Vec<u8>,
    end: Vec<u8>,
}

impl KeyRange {
    /// Every key that begins with `prefix`, which ends with `/`: the next byte after it is `0`.
    fn with_prefix(prefix: Vec<u8>) -> KeyRange {
        let mut end = prefix.clone();
        end.pop();
        end.push(b'/' + 1);
        KeyRange { start: prefix, end }
    }
}

/// The smallest key that is greater.
fn next_key(key: &[u8]) -> Vec<u8> {
    let mut next = key.to_vec();
    next.push(0);
    next
}

/// The resource a key belongs to, and the span of its keys.
fn resource_range(prefix: &str, key: &[u8]) -> (String, KeyRange) {
    match resource_path(&key[prefix.len().min(key.len())..]) {
        Some(name) => {
            let end = prefix.len() + name.len() + 1;
            (String::from_utf8_lossy(name).into_owned(), KeyRange::with_prefix(key[..end].to_vec()))
        }
        None => (OTHER_KEYS.to_owned(), KeyRange { start: key.to_vec(), end: next_key(key) }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resources_by_path() {
        let name = |key: &str| resource_range("/registry/", key.as_bytes()).0;
        assert_eq!(name("/registry/secrets/default/a"), "secrets");
        assert_eq!(name("/registry/services/specs/default/a"), "services/specs");
        assert_eq!(name("/registry/apps.example.com/widgets/ns/a"), "apps.example.com/widgets");
        assert_eq!(name("/registry/minions/node.example.com"), "minions");
        assert_eq!(name("/registry/health"), OTHER_KEYS);
        assert_eq!(name("/registry/"), OTHER_KEYS);
    }

    #[test]
    fn spans_move_forward() {
        for key in [
            "/registry/secrets/default/a",
            "/registry/health",
            "/registry/",
            "/registry/a.b/c",
            "/registry//",
        ] {
            let (_, span) = resource_range("/registry/", key.as_bytes());
            assert!(span.start.as_slice() <= key.as_bytes(), "{key}");
            assert!(span.end.as_slice() > key.as_bytes(), "{key}");
        }
        assert_eq!(KeyRange::with_prefix(b"/registry/".to_vec()).end, b"/registry0");
    }

    #[test]
    fn pages_follow_the_size_of_objects() {
        assert_eq!(next_page_limit(50, 50 * 2048), 500);
        assert_eq!(next_page_limit(50, 50 << 20), 1);
        assert_eq!(next_page_limit(500, 2 << 20), 250);
        assert_eq!(next_page_limit(50, 0), MAX_PAGE_OBJECTS);
    }
}
