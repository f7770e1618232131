//! Work that can block, such as on a disk that hangs. A probe waits for it only until its deadline, and the next probe takes its
//! result instead of starting another thread.

use super::SURVEY_LIFETIME;
use crate::transport::Deadline;
use std::time::Duration;
use tokio::task::JoinHandle;

/// While new work takes long, the earlier result is used until it is this old.
const MAX_AGE: Duration = Duration::from_secs(300);

pub(super) struct Background<T>(Option<JoinHandle<T>>);

impl<T> Default for Background<T> {
    fn default() -> Self {
        Background(None)
    }
}

impl<T: Send + 'static> Background<T> {
    /// `prepare` is called only if no earlier work is left. `None` if there is no result yet.
    pub(super) async fn run<W>(&mut self, deadline: Deadline, prepare: impl FnOnce() -> W) -> Option<T>
    where
        W: FnOnce() -> T + Send + 'static,
    {
        let running = self.0.get_or_insert_with(|| tokio::task::spawn_blocking(prepare()));
        let result = deadline.run(running).await?;
        self.0 = None;
        result.ok()
    }
}

/// The result of such work, which is repeated after [`SURVEY_LIFETIME`] or when its key changes.
pub(super) struct Cached<K, T> {
    work: Background<Entry<K, T>>,
    last: Option<Entry<K, T>>,
}

struct Entry<K, T> {
    key: K,
    fresh_until: Deadline,
    value: T,
}

impl<K, T> Default for Cached<K, T> {
    fn default() -> Self {
        Cached { work: Background::default(), last: None }
    }
}

impl<K: PartialEq + Clone + Send + 'static, T: Send + 'static> Cached<K, T> {
    pub(super) async fn get<W>(
        &mut self,
        key: K,
        deadline: Deadline,
        prepare: impl FnOnce() -> W,
    ) -> Option<&T>
    where
        W: FnOnce() -> T + Send + 'static,
    {
        self.last.take_if(|last| last.key != key);
        if self.last.as_ref().is_none_or(|last| last.fresh_until.remaining().is_zero()) {
            let start = || {
                let (work, key, fresh_until) = (prepare(), key.clone(), Deadline::after(SURVEY_LIFETIME));
                move || Entry { key, fresh_until, value: work() }
            };
            if let Some(entry) = self.work.run(deadline, start).await {
                self.last = Some(entry);
            }
        }
        let is_usable = |last: &&Entry<K, T>| {
            last.key == key && last.fresh_until.elapsed_ms() < MAX_AGE.as_millis() as f64
        };
        self.last.as_ref().filter(is_usable).map(|last| &last.value)
    }

    /// Work that runs goes on.
    pub(super) fn forget_result(&mut self) {
        self.last = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc;

    #[test]
    fn work_that_hangs_is_started_once_and_its_result_is_kept() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let (release, released) = mpsc::channel();
        let [short, long] = [10, 60_000].map(|ms| move || Deadline::after(Duration::from_millis(ms)));
        runtime.block_on(async {
            let mut cached = Cached::default();
            assert_eq!(cached.get("a", short(), || move || released.recv().unwrap_or(0)).await, None);
            assert_eq!(cached.get("a", short(), || || 2).await, None);
            release.send(1).expect("it waits");
            assert_eq!(cached.get("a", long(), || || 3).await, Some(&1));
            assert_eq!(cached.get("a", long(), || || 4).await, Some(&1));
            assert_eq!(cached.get("b", long(), || || 5).await, Some(&5));
        });
    }
}
