//! Makes requests on a thread of its own, and repeats them as `retry.rs` decides.

use super::explain::Subject;
use super::fault::{Action, Fault};
use super::retry::{Decision, Failures, RETRY_TIME, Standing, choose_stall_time, decide};
use super::settings::Settings;
use super::stores::Stores;
use super::transport::{lock, watch};
use crate::diagnostic;
use crate::error::{ErrorChain, format_err};
use crate::repository::{Notify, StoreError};
use crate::transport::Deadline;
use object_store::Error;
use object_store::path::Path as Key;
use std::io;
use std::sync::mpsc::{Receiver, sync_channel};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;
use tokio::runtime::Runtime;

/// Between two notices, however many requests are repeated.
const NOTICE_INTERVAL: Duration = Duration::from_secs(15);

/// Requests that begin this soon after one was given up share its fate. Else each of a thousand manifests would wait in turn.
const SHARED_FATE: Duration = Duration::from_millis(500);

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

struct Health {
    standing: Standing,
    next_notice: Deadline,
    /// The last fault of a store that hangs.
    last_fault: Option<(Fault, Deadline)>,
}

struct Shared {
    bucket: String,
    settings: Settings,
    stores: Stores,
    notify: Notify,
    health: Mutex<Health>,
    runtime: &'static Runtime,
}

#[derive(Clone)]
pub(super) struct Client {
    shared: Arc<Shared>,
    /// The time limit for one request with all its attempts.
    time_limit: Option<Duration>,
}

/// One request, over all its attempts.
pub(super) struct Request {
    client: Client,
    action: Action,
    key: Key,
    is_heavy: bool,
    began: Deadline,
    first_failure: Option<Deadline>,
    failures: u32,
    stalls: u32,
}

/// How a request has ended.
#[derive(Debug)]
pub(super) struct RequestError {
    pub(super) fault: Fault,
    /// An earlier attempt may then have had its effect.
    pub(super) was_repeated: bool,
    pub(super) is_given_up: bool,
}

impl From<Fault> for RequestError {
    fn from(fault: Fault) -> RequestError {
        RequestError { fault, was_repeated: false, is_given_up: false }
    }
}

/// What one attempt works with.
pub(super) struct Attempt {
    pub(super) client: Client,
    pub(super) key: Key,
    stall_time: Duration,
}

impl Attempt {
    pub(super) async fn watch<T>(&self, call: impl Future<Output = Result<T, Error>>) -> Result<T, Fault> {
        watch(self.stall_time, call).await
    }
}

/// The result of work on the thread of the client.
pub(super) struct Pending<T>(Receiver<Result<T, RequestError>>);

impl<T> Pending<T> {
    pub(super) fn wait(self) -> Result<T, RequestError> {
        self.0.recv().unwrap_or_else(|error| Err(Fault::Unusable(error.to_string()).into()))
    }
}

impl Client {
    pub(super) fn new(
        bucket: &str,
        settings: Settings,
        stores: Stores,
        notify: Notify,
        time_limit: Option<Duration>,
    ) -> io::Result<Client> {
        let next_notice = Deadline::after(Duration::ZERO);
        let health = Mutex::new(Health { standing: Standing::Unknown, next_notice, last_fault: None });
        let runtime = start_runtime()?;
        let shared = Shared { bucket: bucket.to_owned(), settings, stores, notify, health, runtime };
        Ok(Client { shared: Arc::new(shared), time_limit })
    }

    pub(super) fn limited_to(&self, limit: Duration) -> Client {
        Client { shared: self.shared.clone(), time_limit: Some(limit) }
    }

    pub(super) fn stores(&self) -> &Stores {
        &self.shared.stores
    }

    pub(super) fn settings(&self) -> &Settings {
        &self.shared.settings
    }

    /// `SCHEME://BUCKET`.
    pub(super) fn name_bucket(&self) -> String {
        format!("{}://{}", self.settings().provider.scheme(), self.shared.bucket)
    }

    pub(super) fn warn(&self, text: &str) {
        self.shared.notify.send(&format!("warning: {}", self.settings().redact(text)));
    }

    pub(super) fn request(&self, action: Action, key: &Key) -> Request {
        Request {
            client: self.clone(),
            action,
            key: key.clone(),
            is_heavy: matches!(action, Action::List | Action::Delete),
            began: Deadline::after(self.time_limit.unwrap_or(Duration::MAX)),
            first_failure: None,
            failures: 0,
            stalls: 0,
        }
    }

    pub(super) fn spawn<T: Send + 'static>(
        &self,
        work: impl Future<Output = Result<T, RequestError>> + Send + 'static,
    ) -> Pending<T> {
        let (sender, answer) = sync_channel(1);
        self.shared.runtime.spawn(async move { sender.send(work.await).is_ok() });
        Pending(answer)
    }

    fn name_subject<'a>(&'a self, action: Action, key: &'a Key) -> Subject<'a> {
        Subject {
            provider: self.settings().provider,
            account: self.settings().get("AZURE_STORAGE_ACCOUNT_NAME"),
            bucket: &self.shared.bucket,
            key: key.as_ref(),
            action,
            keys_hint: &self.settings().keys_hint,
            has_answered: lock(&self.shared.health).standing != Standing::Unknown,
        }
    }

    pub(super) fn explain(&self, action: Action, key: &Key, error: &RequestError) -> StoreError {
        let mut explained = self.name_subject(action, key).explain(&error.fault);
        // The source could have a secret too, so only the words are kept.
        explained.failure.error = ErrorChain::msg(self.settings().redact(&explained.failure.to_string()));
        if error.is_given_up {
            explained.failure.error =
                format_err!("{}; gave up after {} minutes", explained.failure, RETRY_TIME.as_secs() / 60);
        }
        explained
    }
}

impl Request {
    /// One that has a large body, or much work for the store.
    pub(super) fn heavy(self, is_heavy: bool) -> Request {
        Request { is_heavy, ..self }
    }

    pub(super) fn next_attempt(&self) -> Attempt {
        let usual = self.client.settings().stall_time;
        let stall_time =
            self.client.time_limit.unwrap_or_else(|| choose_stall_time(usual, self.is_heavy, self.stalls));
        Attempt { client: self.client.clone(), key: self.key.clone(), stall_time }
    }

    /// The failures so far no longer count.
    pub(super) fn note_progress(&mut self) {
        self.began = Deadline::after(self.client.time_limit.unwrap_or(Duration::MAX));
        (self.first_failure, self.failures) = (None, 0);
    }

    /// Returns the pause before the next attempt.
    pub(super) fn note_failure(&mut self, fault: Fault) -> Result<Duration, RequestError> {
        let elapsed = |since: &Deadline| Duration::from_secs_f64(since.elapsed_ms() / 1000.0);
        self.failures += 1;
        self.stalls += u32::from(matches!(fault, Fault::Stalled(_)));
        let failures = Failures {
            count: self.failures,
            since_start: elapsed(&self.began),
            since_first: elapsed(self.first_failure.get_or_insert_with(|| Deadline::after(Duration::ZERO))),
        };
        let client = &self.client;
        let mut health = lock(&client.shared.health);
        let decision = match crate::interrupt::is_requested() {
            true => Decision::Fail,
            false => decide(fault.classify(self.action), failures, health.standing, client.time_limit),
        };
        let pause = match decision {
            Decision::RetryQuickly(pause) => pause,
            Decision::Retry(pause) if !health.next_notice.remaining().is_zero() => pause,
            Decision::Retry(pause) => {
                health.next_notice = Deadline::after(NOTICE_INTERVAL);
                drop(health);
                let left = RETRY_TIME.saturating_sub(failures.since_first).as_secs_f64().ceil();
                let what = client.name_subject(self.action, &self.key).describe(&fault);
                client.warn(&format!("{what}; retrying for up to {left} s"));
                pause
            }
            Decision::Fail | Decision::GiveUp => {
                let is_given_up = decision == Decision::GiveUp;
                if is_given_up {
                    health.standing = Standing::GivenUp;
                }
                if health.standing == Standing::GivenUp && matches!(fault, Fault::Stalled(_)) {
                    health.last_fault = Some((fault.clone(), Deadline::after(SHARED_FATE)));
                }
                return Err(RequestError { fault, was_repeated: self.failures > 1, is_given_up });
            }
        };
        // Clients that were throttled together must not return together.
        let mut random = [0];
        let _ = aws_lc_rs::rand::fill(&mut random);
        Ok(pause.mul_f64(1.0 - f64::from(random[0]) / 512.0))
    }

    async fn attempt_once<T, F: Future<Output = Result<T, Fault>>>(
        &self,
        make: &impl Fn(Attempt) -> F,
    ) -> Result<T, Fault> {
        let attempt = self.next_attempt();
        let stall_time = attempt.stall_time;
        let work = async {
            if let Some(login) = &self.client.stores().login {
                watch(stall_time, login()).await.map_err(|fault| Fault::Login(Box::new(fault)))?;
            }
            make(attempt).await
        };
        let result = self.began.run(work).await.unwrap_or(Err(Fault::Stalled(stall_time)));
        let has_answered = match &result {
            Ok(_) => true,
            Err(fault) => fault.classify(self.action).is_about_object(),
        };
        if has_answered {
            lock(&self.client.shared.health).standing = Standing::Answering;
        }
        result
    }

    /// Attempts until one succeeds. It can be called again, for the rest of a download.
    pub(super) async fn repeat<T, F: Future<Output = Result<T, Fault>>>(
        &mut self,
        make: impl Fn(Attempt) -> F,
    ) -> Result<T, RequestError> {
        let last_fault = lock(&self.client.shared.health).last_fault.clone();
        if let Some((fault, _)) = last_fault.filter(|(_, until)| !until.remaining().is_zero()) {
            return Err(fault.into());
        }
        loop {
            let fault = match self.attempt_once(&make).await {
                Ok(value) => return Ok(value),
                Err(fault) => fault,
            };
            diagnostic::pause(self.note_failure(fault)?).await;
        }
    }

    pub(super) fn begin<T, F>(mut self, make: impl Fn(Attempt) -> F + Send + Sync + 'static) -> Pending<T>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Fault>> + Send + 'static,
    {
        self.client.clone().spawn(async move { self.repeat(make).await })
    }
}
