//! After the recovery, the lost members return with their old data. Where the recovery made a new cluster: first all of
//! them at new addresses, then one at its old address, in place of the new member. They must stay outside.
//!
//! Where the cluster goes on as the same one, they are members of it: one after the other returns to its old address, and
//! must take the data of the others. Two at once, without the others, could still form the old quorum: no recovery of
//! these systems can prevent that, so its plan says to keep them off.
//!
//! Vault goes on as the same cluster, but with new keys for Raft. So its old members must stay outside too.

use super::Scenario;
use crate::drill::context::{DrillContext, EVENT_TIMEOUT, lost_data_dir};
use crate::drill::etcd::configure_copy;
use crate::drill::oracle::{ClientWrite, WriteOperation};
use crate::drill::report::RecoverySummary;
use crate::drill::writer::{PREFIX, WriteLoad};
use crate::error::{ErrorChain, format_err};
use crate::facts::Facts;
use crate::finding::Status;
use crate::lab;
use crate::transport::Deadline;
use std::path::Path;
use std::time::Duration;

/// How long returned members are watched: several election timeouts of every system.
const WATCH_TIME: Duration = Duration::from_secs(6);

const WRITE_TIMEOUT: Duration = Duration::from_secs(1);

const READ_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) const SCENARIO: Scenario = Scenario {
    slug: "dead-return",
    about: "After the recovery, the lost members return with their old data. Expected for etcd and Vault: \
            `check` reports them, and they cannot join, vote or serve. For the other systems: they join, and \
            take the data of the others.",
    nodes: 3,
    needs: &[],
    run: Some(|drill, writes| Box::pin(run(drill, writes))),
};

async fn run(drill: &DrillContext<'_>, writes: &mut Vec<ClientWrite>) -> Result<(), ErrorChain> {
    let members = drill.members_leader_first().await?;
    let (dead, left) = drill.split_majority(&members);
    let (load, recovery) = drill.lose_quorum_and_recover(&members).await?;
    let is_locked_out = drill.target.backend.profile().recovery.renews_peer_keys;
    if !is_locked_out && recovery.as_ref().is_some_and(RecoverySummary::keeps_cluster) {
        for name in dead {
            return_as_member(drill, name, &left[0], &load).await?;
        }
    } else if let Some(recovery) = recovery {
        if !recovery.keeps_cluster() {
            return_at_new_addresses(drill, dead, &recovery).await?;
        }
        return_at_old_address(drill, &dead[0], &recovery, &load).await?;
        let (_, quorum, whole) = drill.wait_until_healthy(drill.request.nodes).await;
        drill.expect("all members are serving after the old members are stopped", whole, quorum.why);
    }
    drill.check_no_new_critical().await;
    drill.check_writes(load, left, writes).await
}

/// All old members run at the same time: if they could outvote the new members, they would.
async fn return_at_new_addresses(
    drill: &DrillContext<'_>,
    dead: &[String],
    recovery: &RecoverySummary,
) -> Result<(), ErrorChain> {
    let mut returned = Vec::new();
    for name in dead {
        let old = format!("{name}-old");
        let data_dir = lost_data_dir(&drill.read_lab()?.find_member(name)?.data_dir);
        drill.lock_lab()?.add_copy(name, &old, &data_dir, configure_copy)?;
        returned.push(old);
    }
    let before = drill.highest_term().await?;
    drill.start_members(&returned).await?;
    drill.timeline.add_event("old members run at other addresses");
    drill
        .log(&format!("{} are running next to the new cluster, with their old data", returned.join(" and ")));
    let attempts = drill.timeline.time_phase("return", try_writes(drill, &returned)).await?;
    drill.expect(
        "old members at other addresses accept no writes",
        attempts.accepted == 0,
        attempts.describe(),
    );
    let lab = drill.read_lab()?;
    let running = lab.members.iter().filter(|member| returned.contains(&member.name) && member.pid.is_some());
    drill.log(&format!("{} of {} are still running", running.count(), returned.len()));
    check_undisturbed(drill, recovery, before).await?;
    drill.lock_lab()?.kill(&returned, lab::KILL)?;
    Ok(())
}

/// The old member replaces the new one, as when an old image of a machine is restored.
async fn return_at_old_address(
    drill: &DrillContext<'_>,
    name: &String,
    recovery: &RecoverySummary,
    load: &WriteLoad,
) -> Result<(), ErrorChain> {
    let one = std::slice::from_ref(name);
    let dir = drill.read_lab()?.find_member(name)?.data_dir.clone();
    let new = dir.with_extension("new");
    drill.lock_lab()?.kill(one, lab::KILL)?;
    swap_dirs(&dir, &new, &lost_data_dir(&dir))?;
    drill.start_members(one).await?;
    drill.timeline.add_event(&format!("old {name} replaces the new one"));
    drill.log(&format!("{name} is running with its old data at its own address"));
    let began = drill.timeline.clock().elapsed_ms();
    let (check, subject) = if recovery.keeps_cluster() {
        ("quorum-margin", name)
    } else {
        ("split-brain", &recovery.old_cluster)
    };
    let find_report = |facts: &Facts| {
        let findings = drill.run_checks(facts).into_iter();
        findings.filter(|finding| finding.status == Status::Fail).find(|f| f.check.slug == check)
    };
    let deadline = Deadline::after(EVENT_TIMEOUT);
    let (facts, ..) = drill.wait_until(deadline, |facts, _| find_report(facts).is_some()).await;
    let summary = find_report(&facts).map_or_else(String::new, |finding| finding.summary);
    drill.expect(
        "`check` reports the member of the old cluster",
        summary.contains(subject),
        format!("{check}: {summary}"),
    );
    let attempts = try_writes(drill, one).await?;
    drill.timeline.end_phase("return", began);
    drill.expect(
        "an old member at its old address accepts no writes",
        attempts.accepted == 0,
        attempts.describe(),
    );
    drill.expect_further_writes("the new cluster continues to work", load).await;
    check_members_unchanged(drill, recovery).await;
    drill.lock_lab()?.kill(one, lab::KILL)?;
    swap_dirs(&dir, &lost_data_dir(&dir), &new)?;
    drill.start_members(one).await
}

/// The old member replaces the one with new data, and has to take over what was written since.
async fn return_as_member(
    drill: &DrillContext<'_>,
    name: &String,
    survivor: &String,
    load: &WriteLoad,
) -> Result<(), ErrorChain> {
    let one = std::slice::from_ref(name);
    let dir = drill.read_lab()?.find_member(name)?.data_dir.clone();
    drill.lock_lab()?.kill(one, lab::KILL)?;
    swap_dirs(&dir, &dir.with_extension("new"), &lost_data_dir(&dir))?;
    drill.start_members(one).await?;
    let began = drill.timeline.add_event(&format!("old {name} replaces the new one"));
    drill.log(&format!("{name} is running with its old data at its own address"));
    let (_, quorum, whole) = drill.wait_until_healthy(drill.request.nodes).await;
    drill.expect(&format!("old {name} joins the cluster"), whole, quorum.why);
    drill.expect_further_writes("the cluster continues to work", load).await;
    load.pause().await;
    let (same, found) = compare_copies(drill, name, survivor).await?;
    load.resume();
    drill.expect(&format!("old {name} has taken the data of {survivor}"), same, found);
    drill.timeline.end_phase("return", began);
    Ok(())
}

/// Compares what two members have themselves, until they have the same. No client may write meanwhile.
async fn compare_copies(
    drill: &DrillContext<'_>,
    one: &str,
    other: &str,
) -> Result<(bool, String), ErrorChain> {
    let mut first = drill.open_client(one).await?;
    let mut second = drill.open_client(other).await?;
    let end = Deadline::after(EVENT_TIMEOUT);
    loop {
        let limit = Deadline::after(READ_TIMEOUT);
        let copies = futures_util::future::join(
            first.read_own_copy(PREFIX, limit),
            second.read_own_copy(PREFIX, limit),
        );
        let (same, found) = match copies.await {
            (Ok(a), Ok(b)) => (a == b && !a.is_empty(), format!("{} and {} keys", a.len(), b.len())),
            (Err(trouble), _) | (_, Err(trouble)) => (false, trouble.to_string()),
        };
        if same || end.remaining().is_zero() {
            return Ok((same, found));
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// Moves `dir` to `aside` and `from` to `dir`.
fn swap_dirs(dir: &Path, aside: &Path, from: &Path) -> Result<(), ErrorChain> {
    std::fs::rename(dir, aside)?;
    std::fs::rename(from, dir)?;
    Ok(())
}

/// Writes to returned members.
#[derive(Default)]
struct WriteAttempts {
    tried: u32,
    accepted: u32,
    last_error: String,
}

impl WriteAttempts {
    fn describe(&self) -> String {
        format!("{} of {} writes accepted; {}", self.accepted, self.tried, self.last_error)
    }
}

/// Writes to these members repeatedly, to a key that is not compared at the end.
async fn try_writes(drill: &DrillContext<'_>, names: &[String]) -> Result<WriteAttempts, ErrorChain> {
    let mut clients = Vec::new();
    for name in names {
        clients.push(drill.open_client(name).await?);
    }
    let key = PREFIX.replace('/', "-returned/");
    let put = WriteOperation::Put("must not be accepted".into());
    let mut attempts = WriteAttempts::default();
    let end = Deadline::after(WATCH_TIME);
    while !end.remaining().is_zero() {
        for client in &mut clients {
            attempts.tried += 1;
            match client.write(&key, &put, Deadline::after(WRITE_TIMEOUT)).await {
                Ok(_) => attempts.accepted += 1,
                Err(trouble) => attempts.last_error = format!("last error: {trouble}"),
            }
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(attempts)
}

/// The new cluster has had no election and has the same members.
async fn check_undisturbed(
    drill: &DrillContext<'_>,
    recovery: &RecoverySummary,
    before: u64,
) -> Result<(), ErrorChain> {
    let after = drill.highest_term().await?;
    drill.expect(
        "the old members cannot vote: there was no new election in the new cluster",
        after == before,
        format!("term {before}, then {after}"),
    );
    check_members_unchanged(drill, recovery).await;
    Ok(())
}

async fn check_members_unchanged(drill: &DrillContext<'_>, recovery: &RecoverySummary) {
    let facts = drill.observe(None).await;
    let ids = &facts.common.cluster_ids;
    let members = facts.common.members.len();
    drill.expect(
        "the old members do not join: the new cluster has only its own members",
        ids.first() == recovery.new_cluster.as_ref() && members == drill.request.nodes,
        format!("{members} members of cluster {}", ids.first().map_or("?", String::as_str)),
    );
}

impl DrillContext<'_> {
    /// Starts members of the lab without waiting for them.
    pub(in crate::drill) async fn start_members(&self, names: &[String]) -> Result<(), ErrorChain> {
        self.lock_lab()?.start(names, None, &mut |_| {}).await?;
        Ok(())
    }

    /// The highest term of all members.
    async fn highest_term(&self) -> Result<u64, ErrorChain> {
        let facts = self.observe(None).await;
        let terms = facts.common.members.iter().filter_map(|member| member.term.known().copied());
        terms.max().ok_or_else(|| format_err!("no member reports its term"))
    }
}
