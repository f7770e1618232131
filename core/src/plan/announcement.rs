//! Keeps the mark of a restart in the cluster while its steps run. It only concerns monitoring: the run goes on without it.

use super::driver::{LiveDriver, QUERY_TIMEOUT};
use crate::backend::choose_voter;
use crate::backend::upkeep_mark::{MARK_KEY, MARK_LIFETIME, UpkeepMark};
use crate::consent::Consent;
use crate::facts::{Facts, Quota};
use crate::transport::Deadline;
use jiff::Timestamp;
use std::convert::Infallible;

/// So many renewals fit into the life of a mark: one may fail during an election.
const RENEWALS: i32 = 4;

pub struct Announcement<'a> {
    pub driver: &'a LiveDriver,
    pub consent: &'a Consent,
    pub run: &'a str,
    pub clock: &'a dyn Fn() -> Timestamp,
}

impl Announcement<'_> {
    pub async fn keep_during<T>(&self, warn: impl FnOnce(&str), steps: impl Future<Output = T>) -> T {
        if let Err(why) = self.write_mark().await {
            warn(&format!("alerts may fire during this run, because {MARK_KEY} was not written: {why}"));
            return steps.await;
        }
        let result = tokio::select! {
            result = steps => result,
            never = self.renew_mark() => match never {},
        };
        // A mark that stays ends by its time.
        let _ = self.write(&self.driver.observe_members().await, None).await;
        result
    }

    async fn renew_mark(&self) -> Infallible {
        loop {
            tokio::time::sleep((MARK_LIFETIME / RENEWALS).unsigned_abs()).await;
            let _ = self.write_mark().await;
        }
    }

    async fn write_mark(&self) -> Result<(), String> {
        let facts = self.driver.observe_members().await;
        if is_near_quota(&facts) {
            return Err("a write could raise the alarm NOSPACE".to_owned());
        }
        let mark = UpkeepMark { run: self.run.to_owned(), written_at: (self.clock)() };
        self.write(&facts, Some(&mark.to_bytes())).await
    }

    async fn write(&self, facts: &Facts, value: Option<&[u8]>) -> Result<(), String> {
        let backend = self.driver.backend();
        let voter = choose_voter(backend, facts, false);
        let endpoint = voter.and_then(|voter| voter.endpoint.as_ref()).ok_or("no voter answers")?;
        let written =
            backend.marks().write_mark(self.consent, endpoint, value, Deadline::after(QUERY_TIMEOUT));
        written.await.map_err(|trouble| trouble.to_string())
    }
}

fn is_near_quota(facts: &Facts) -> bool {
    let mut members = facts.native.etcd().into_iter().flat_map(|etcd| &etcd.members);
    members.any(|member| {
        member.status.known().is_some_and(|status| {
            matches!(member.quota(status).known(), Some(Quota::Bytes(quota)) if status.db_size > quota / 20 * 19)
        })
    })
}
