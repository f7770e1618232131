//! The network between the leader and the other members fails.

use super::{Requirement, Scenario};
use crate::drill::context::DrillContext;
use crate::drill::oracle::{ClientWrite, WriteOperation, WriteOutcome};
use crate::drill::system::KeyValueClient;
use crate::drill::writer::{PREFIX, write_key};
use crate::error::ErrorChain;
use crate::quorum::QuorumState;
use crate::transport::Deadline;
use std::time::Duration;

/// Longer than the servers' own limits, so that the refusal comes from them. etcd refuses a write after five seconds and
/// two election timeouts.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(20);

/// Number of writes to the minority.
const TRIES: u64 = 5;

/// Number of the writer to the minority; those of the load count from 0.
const MINORITY_WRITER: usize = 100;

pub(super) const SCENARIO: Scenario = Scenario {
    slug: "minority-partition",
    about: "The network between the leader and the other members fails. Expected: the leader refuses writes, the \
            others continue, and no write is lost.",
    nodes: 3,
    needs: &[Requirement::Namespaces],
    run: Some(|drill, writes| Box::pin(run(drill, writes))),
};

async fn run(drill: &DrillContext<'_>, writes: &mut Vec<ClientWrite>) -> Result<(), ErrorChain> {
    let members = drill.members_leader_first().await?;
    let (minority, majority) = members.split_at(1);
    let load = drill.start_writers(majority).await?;
    let mut client = drill.open_client(&minority[0]).await?;
    // The client's connection, and its session if it needs one, must be there when the network fails.
    writes.push(write_to_minority(drill, &mut *client, "before").await);
    let groups = format!("{}|{}", minority.join(","), majority.join(","));
    drill.lock_lab()?.partition(&groups)?;
    let cut = drill.timeline.add_event(&format!("{} is disconnected", minority[0]));
    drill.log(&format!("{} is disconnected from {}", minority[0], majority.join(" and ")));
    let (refused, ()) = futures_util::future::join(write_while_disconnected(drill, &mut *client), async {
        let expected = drill.expect_further_writes("the majority continues to accept writes", &load);
        drill.timeline.time_phase("failover", expected).await;
    })
    .await;
    drill.timeline.end_phase("refuse", cut);
    drill.results.borrow_mut().times.service_ms = load.first_acknowledged_after(cut).map(|at| at - cut);
    check_refusals(drill, &refused);
    writes.extend(refused);
    let facts = drill.observe(None).await;
    let quorum = crate::quorum::assess_quorum(&facts.common);
    drill.expect(
        "`check` does not report the cluster as healthy",
        quorum.state != QuorumState::Healthy,
        quorum.why,
    );
    drill.lock_lab()?.heal()?;
    let healed = drill.timeline.add_event("the network is restored");
    let (_, quorum, whole) = drill.timeline.time_phase("heal", drill.wait_until_healthy(members.len())).await;
    drill.expect("all members are serving again without manual action", whole, quorum.why);
    drill.record_measurement(
        "all members serving after the network was restored",
        (drill.timeline.clock().elapsed_ms() - healed) as f64,
        "ms",
    );
    drill.check_no_new_critical().await;
    drill.check_writes(load, &members, writes).await
}

/// Writes to the disconnected member, each time to another key.
async fn write_while_disconnected(
    drill: &DrillContext<'_>,
    client: &mut dyn KeyValueClient,
) -> Vec<ClientWrite> {
    let mut tried = Vec::new();
    for at in 0..TRIES {
        let write = write_to_minority(drill, client, &at.to_string()).await;
        drill.log(&format!(
            "write {} of {TRIES} to the disconnected leader: {}",
            at + 1,
            describe_write(&write)
        ));
        tried.push(write);
    }
    tried
}

async fn write_to_minority(
    drill: &DrillContext<'_>,
    client: &mut dyn KeyValueClient,
    name: &str,
) -> ClientWrite {
    let key = format!("{PREFIX}minority/{name}");
    let put = WriteOperation::Put(format!("minority-{name}"));
    let deadline = Deadline::after(REFUSAL_TIMEOUT);
    write_key(client, MINORITY_WRITER, key, put, deadline, drill.timeline.clock()).await
}

fn describe_write(write: &ClientWrite) -> String {
    let took = write.ended_ms - write.began_ms;
    match &write.outcome {
        WriteOutcome::Acknowledged { .. } => format!("acknowledged after {took} ms"),
        WriteOutcome::NeverSent => format!("not sent after {took} ms"),
        WriteOutcome::InDoubt { why } => format!("after {took} ms: {why}"),
    }
}

fn check_refusals(drill: &DrillContext<'_>, tried: &[ClientWrite]) {
    let served = tried.iter().filter(|write| write.is_acknowledged()).count();
    drill.expect(
        "the disconnected leader acknowledges no write",
        served == 0,
        format!("{served} of {}", tried.len()),
    );
    let took = |write: &ClientWrite| write.ended_ms - write.began_ms;
    let limit = REFUSAL_TIMEOUT.as_millis() as u64;
    let silent = tried.iter().filter(|write| took(write) >= limit).count();
    let what =
        format!("the disconnected leader refuses each write in less than {} s", REFUSAL_TIMEOUT.as_secs());
    drill.expect(&what, silent == 0, tried.iter().map(describe_write).collect::<Vec<_>>().join("; "));
    let slowest = tried.iter().map(took).max().unwrap_or(0);
    let fastest = tried.iter().map(took).min().unwrap_or(0);
    drill.record_measurement("slowest refusal", slowest as f64, "ms");
    drill.record_measurement("fastest refusal", fastest as f64, "ms");
}
