//! The steps of scenarios: start writers, lose the quorum, recover, check the results.

use super::context::{DrillContext, EVENT_TIMEOUT};
use super::oracle::{self, ClientWrite};
use super::report::{ExpectationResult, RecoverySummary};
use super::writer::{PREFIX, WriteLoad};
use crate::checks::{self, Selection};
use crate::error::{ErrorChain, format_err};
use crate::facts::{Facts, Member};
use crate::finding::{Finding, Severity, Status};
use crate::policy::Policy;
use crate::quorum::{self, Quorum, QuorumState};
use crate::transport::Deadline;
use crate::trust;
use crate::value::format_count;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Number of clients.
const WRITERS: usize = 4;

/// With fewer acknowledged writes before the fault, the result means little.
const MIN_WRITES_BEFORE_FAULT: usize = 200;

/// Members that have just joined may not answer at once.
const READ_BACK_TIMEOUT: Duration = Duration::from_secs(20);

/// After a partition, Consul's gossip tries a failed member again only every 30 s (serf's `ReconnectInterval`).
const SETTLE_TIMEOUT: Duration = Duration::from_secs(100);

const RECOVERY_COMPLETES: &str = "the recovery completes";
const NO_WRITE_LOST: &str = "no acknowledged write is lost, and no deleted key reappears";

const VERIFY_WITH_TIMEOUT: Duration = Duration::from_secs(600);

impl DrillContext<'_> {
    /// Splits off the first members, as few as needed to lose the quorum.
    pub(super) fn split_majority<'m>(&self, members: &'m [String]) -> (&'m [String], &'m [String]) {
        members.split_at(members.len() - quorum::majority_size(members.len()) + 1)
    }

    /// Starts writers that use these members, and waits until they have written enough.
    pub(super) async fn start_writers(&self, through: &[String]) -> Result<WriteLoad, ErrorChain> {
        let mut clients = Vec::new();
        for writer in 0..WRITERS {
            clients.push(self.open_client(&through[writer % through.len()]).await?);
        }
        let load = WriteLoad::start(clients, self.timeline.clock());
        self.log(&format!("{WRITERS} writers use {}", through.join(", ")));
        let written = self
            .timeline
            .time_phase("load", load.wait_for_count(MIN_WRITES_BEFORE_FAULT, Deadline::after(EVENT_TIMEOUT)))
            .await;
        let acknowledged = load.acknowledged_count();
        if !written {
            return Err(format_err!("only {acknowledged} writes were acknowledged before the fault"));
        }
        Ok(load)
    }

    /// Loses the quorum and recovers. The writers use only the survivor: it has applied everything that it
    /// acknowledged, so no write may be lost. A recovery cannot restore writes that only the lost members
    /// acknowledged; the plan says so.
    pub(super) async fn lose_quorum_and_recover(
        &self,
        members: &[String],
    ) -> Result<(WriteLoad, Option<RecoverySummary>), ErrorChain> {
        let (dead, left) = self.split_majority(members);
        let load = self.start_writers(&left[..1]).await?;
        let fault = self.lose_quorum(dead).await?;
        let recovery = self.recover_and_wait(dead, fault, &load).await?;
        Ok((load, recovery))
    }

    /// Loses members permanently and waits until this is detected. Returns the time of the fault.
    pub(super) async fn lose_quorum(&self, dead: &[String]) -> Result<u64, ErrorChain> {
        let what = format!("{} permanently lost", dead.join(" and "));
        self.destroy_members(dead)?;
        let fault = self.timeline.add_event(&what);
        self.log(&format!("{what}: processes killed, data directories removed"));
        self.timeline.time_phase("detect", self.wait_for_quorum_loss()).await?;
        let detected = self.timeline.clock().elapsed_ms() - fault;
        self.results.borrow_mut().times.detected_ms = Some(detected);
        self.expect("the loss of quorum is detected", true, format!("{detected} ms after the fault"));
        Ok(fault)
    }

    /// Waits until the loss of quorum is detected.
    pub(super) async fn wait_for_quorum_loss(&self) -> Result<(), ErrorChain> {
        // For one election timeout the survivors still report the old leader, and `recover` refuses to act.
        let has_leader = |member: &Member| matches!(member.leader.known(), Some(Some(_)));
        let stuck = |facts: &Facts, quorum: &Quorum| {
            quorum.state == QuorumState::Lost && !facts.common.reachable_members().any(has_leader)
        };
        match self.wait_until(Deadline::after(EVENT_TIMEOUT), stuck).await {
            (.., true) => Ok(()),
            (_, quorum, false) => Err(format_err!("quorum is not lost: {}", quorum.why)),
        }
    }

    /// Recovers, waits until all members are serving, and checks the expectations. `None` if the recovery did not
    /// complete.
    pub(super) async fn recover_and_wait(
        &self,
        dead: &[String],
        fault: u64,
        load: &WriteLoad,
    ) -> Result<Option<RecoverySummary>, ErrorChain> {
        match self.recover(dead).await? {
            Ok(recovery) => {
                self.check_recovery(&recovery, fault, load).await;
                Ok(Some(recovery))
            }
            Err(why) => {
                self.expect(RECOVERY_COMPLETES, false, why.to_string());
                Ok(None)
            }
        }
    }

    /// Waits until all members are serving after a recovery, and checks the expectations.
    pub(super) async fn check_recovery(&self, recovery: &RecoverySummary, fault: u64, load: &WriteLoad) {
        self.expect(RECOVERY_COMPLETES, true, format!("{} of {} steps", recovery.steps_done, recovery.steps));
        let facts = self.wait_for_full_size(fault).await;
        self.check_write_outage(fault, load).await;
        if recovery.keeps_cluster() {
            self.check_same_cluster(recovery, fault, load, &facts);
        } else {
            self.check_new_cluster_id(recovery, &facts);
        }
    }

    /// Lost members could join again, so nothing that clients know may become invalid.
    fn check_same_cluster(&self, recovery: &RecoverySummary, fault: u64, load: &WriteLoad, facts: &Facts) {
        // ZooKeeper has no ids.
        let ids = &facts.common.cluster_ids;
        if !ids.is_empty() {
            let same = *ids == [recovery.old_cluster.clone()];
            self.expect("the cluster keeps its id", same, ids.join(" and "));
        }
        let (before, after) = load.positions_around(fault);
        self.expect(
            "new writes have higher positions than all earlier ones, so fencing tokens stay valid",
            before.is_some() && after > before,
            format!("{} before, {} after", before.unwrap_or_default(), after.unwrap_or_default()),
        );
    }

    pub(super) async fn wait_for_full_size(&self, fault: u64) -> Facts {
        let (facts, quorum, whole) =
            self.timeline.time_phase("whole", self.wait_until_healthy(self.request.nodes)).await;
        let what = format!("all {} members are voting and serving again", self.request.nodes);
        self.expect(&what, whole, quorum.why);
        if whole {
            let at = self.timeline.add_event("the cluster is complete");
            self.results.borrow_mut().times.whole_ms = Some(at - fault);
        }
        facts
    }

    /// Records when clients could write again without a restart.
    pub(super) async fn check_write_outage(&self, fault: u64, load: &WriteLoad) {
        let now = load.wait_for_acknowledged(Deadline::after(EVENT_TIMEOUT)).await;
        let first = load.first_acknowledged_after(fault).filter(|_| now.is_some());
        let limit = self.request.max_outage.as_millis() as u64;
        let what = format!("clients can write again at most {} s after the fault", limit / 1000);
        match first {
            None => self.expect(&what, false, "no further write was acknowledged"),
            Some(at) => {
                let outage = at.saturating_sub(fault);
                self.results.borrow_mut().times.service_ms = Some(outage);
                self.expect(
                    &what,
                    outage <= limit,
                    format!("after {outage} ms, without a restart of the clients"),
                );
            }
        }
    }

    pub(super) async fn expect_further_writes(&self, what: &str, load: &WriteLoad) {
        let acknowledged = load.wait_for_acknowledged(Deadline::after(EVENT_TIMEOUT)).await.is_some();
        let found =
            if acknowledged { "writes are acknowledged" } else { "no further write was acknowledged" };
        self.expect(what, acknowledged, found);
    }

    fn check_new_cluster_id(&self, recovery: &RecoverySummary, facts: &Facts) {
        let ids = &facts.common.cluster_ids;
        let new = recovery.new_cluster.as_ref();
        self.expect(
            "the new cluster has a new id, so the old members cannot join it",
            ids.len() == 1 && ids.first() == new && new != Some(&recovery.old_cluster),
            format!("{} before, {} now", recovery.old_cluster, ids.join(" and ")),
        );
    }

    /// Runs the user's own command, stops the writers, reads every key back through one of these members, and compares
    /// the keys with the writes.
    pub(super) async fn check_writes(
        &self,
        load: WriteLoad,
        through: &[String],
        writes: &mut Vec<ClientWrite>,
    ) -> Result<(), ErrorChain> {
        load.pause().await;
        self.run_verify_command().await?;
        let began = self.timeline.clock().elapsed_ms();
        writes.extend(load.stop().await);
        // A stable sort: the writes of each writer stay in order.
        writes.sort_by_key(|write| write.ended_ms);
        let found = self.read_back_keys(through).await;
        self.timeline.end_phase("judge", began);
        match found {
            Ok(found) => self.record_comparison(&found, writes),
            Err(why) => {
                let found = format!("the keys cannot be read back: {why}");
                self.record_expectation(NO_WRITE_LOST, ExpectationResult::Unseen, found);
            }
        }
        Ok(())
    }

    fn record_comparison(&self, found: &BTreeMap<String, String>, writes: &[ClientWrite]) {
        let judged = oracle::compare_writes(writes, found);
        let counted = format!(
            "{} acknowledged, {} lost, {} reappeared, {} unexpected, {} without a clear answer ({} of them took \
             effect)",
            judged.acknowledged,
            judged.lost,
            judged.resurrected,
            judged.invented,
            judged.in_doubt,
            judged.in_doubt_done
        );
        self.expect(NO_WRITE_LOST, judged.is_consistent(), counted);
        let backwards = format_count(judged.backwards, "time");
        self.expect("the cluster's history never goes back for a client", judged.backwards == 0, backwards);
        self.results.borrow_mut().writes = Some(judged);
    }

    async fn read_back_keys(&self, through: &[String]) -> Result<BTreeMap<String, String>, ErrorChain> {
        let deadline = Deadline::after(READ_BACK_TIMEOUT);
        let mut why = "no member was asked".to_owned();
        while !deadline.remaining().is_zero() {
            for member in through {
                let mut client = self.open_client(member).await?;
                match client.read_prefix(PREFIX, deadline.limited_to(Duration::from_secs(5))).await {
                    Ok(found) => return Ok(found),
                    Err(trouble) => why = trouble.to_string(),
                }
            }
        }
        Err(ErrorChain::msg(why))
    }

    /// Runs the user's own command against the recovered cluster.
    pub(super) async fn run_verify_command(&self) -> Result<(), ErrorChain> {
        let Some(command) = &self.request.verify_with else { return Ok(()) };
        let lab = self.read_lab()?;
        let mut child = trust::ChildRole::UsersProgram.async_command("sh");
        child.arg("-c").arg(command).kill_on_drop(true).stdin(std::process::Stdio::null());
        child.env("QUORATE_CONFIG", &lab.config).env("QUORATE_DRILL_ENDPOINTS", lab.endpoints().join(","));
        child.envs(self.system.list_client_variables(&self.target));
        let limit = Deadline::after(VERIFY_WITH_TIMEOUT);
        let ran = self.timeline.time_phase("verify-with", limit.run(child.output())).await;
        const WHAT: &str = "the --verify-with command succeeds";
        match ran {
            None => {
                self.expect(WHAT, false, format!("not finished after {} s", VERIFY_WITH_TIMEOUT.as_secs()))
            }
            Some(Err(error)) => self.expect(WHAT, false, format!("cannot run sh: {error}")),
            Some(Ok(output)) => {
                self.expect(WHAT, output.status.success(), output.status.to_string());
                self.evidence.write_file("verify-with.log", &[output.stdout, output.stderr].concat())?;
            }
        }
        Ok(())
    }

    pub(super) fn run_checks(&self, facts: &Facts) -> Vec<Finding> {
        checks::evaluate_checks(facts, &Policy::default(), &[], &Selection::default())
    }

    /// Critical findings of `check`, by check and member.
    fn critical_findings(&self, facts: &Facts) -> BTreeSet<String> {
        let findings = self.run_checks(facts);
        let critical =
            findings.iter().filter(|f| f.status == Status::Fail && f.severity == Some(Severity::Critical));
        let name = |finding: &Finding| match &finding.member {
            Some(member) => format!("{} on {member}", finding.check.slug),
            None => finding.check.slug.to_owned(),
        };
        critical.map(name).collect()
    }

    /// Records what is critical from the start: a lab has no security hardening.
    pub(super) fn record_critical_before(&self, facts: &Facts) {
        self.results.borrow_mut().critical_before = self.critical_findings(facts);
    }

    /// At the end `check` must find no new critical problem. Members that just returned may need a moment.
    pub(super) async fn check_no_new_critical(&self) {
        let deadline = Deadline::after(SETTLE_TIMEOUT);
        let new = loop {
            let now = self.critical_findings(&self.observe(None).await);
            let new: Vec<String> = now.difference(&self.results.borrow().critical_before).cloned().collect();
            if new.is_empty() || deadline.remaining().is_zero() {
                break new;
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        };
        let found = if new.is_empty() { "nothing".to_owned() } else { new.join(", ") };
        self.expect("`check` finds no new critical problem at the end", new.is_empty(), found);
    }
}
