//! A job that must run once has three replicas. Its leader fails in three ways, one after the other, while a database refuses writes
//! of older leaders.

use super::{Requirement, Scenario};
use crate::drill::context::{DrillContext, EVENT_TIMEOUT};
use crate::drill::databases::postgres::{FENCED, PostgresServer, Session};
use crate::drill::oracle::{ClientWrite, WriteOperation, WriteOutcome};
use crate::drill::replicas::{Replica, list_pids_below, signal_all};
use crate::error::{ErrorChain, format_err};
use crate::lock::POSTGRES_FENCE;
use crate::private;
use crate::transport::Deadline;
use rustix::process::Signal;
use std::path::Path;
use std::time::Duration;

const REPLICAS: usize = 3;

/// For starting the job, on a busy machine.
const START_ALLOWANCE: Duration = Duration::from_secs(2);

/// Accepted writes of each leader before it fails.
const MIN_WRITES: usize = 10;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Accepted writes, in the order in which they were made.
const TABLE: &str = "create table writes (number bigserial, at timestamptz default clock_timestamp(), \
                     token numeric(20), replica int)";

/// The job writes all the time. Each write is one message to the server, so a paused job leaves no transaction open.
const JOB_SCRIPT: &str = r"\set epoch `echo $FENCE_EPOCH`
\set token `echo $FENCE_TOKEN`
\set holder `echo $LOCK_HOLDER`
select fence.check_token('job', :epoch, :token, :'holder') \; insert into writes (token, replica) values (:token, :replica) \watch 0.05
";

pub(super) const SCENARIO: Scenario = Scenario {
    slug: "singleton-job",
    about: "Three replicas of a job use `quorate elect run`. The leader is killed, paused and disconnected. Expected: \
            another one takes over in time, and the writes of two leaders never overlap.",
    nodes: 3,
    needs: &[Requirement::Postgres],
    run: Some(|drill, writes| Box::pin(run(drill, writes))),
};

async fn run(drill: &DrillContext<'_>, writes: &mut Vec<ClientWrite>) -> Result<(), ErrorChain> {
    let members = drill.members_leader_first().await?;
    let starting = drill.timeline.time_phase("database", PostgresServer::start(drill.environment.path()));
    let postgres = starting.await?;
    postgres.apply(POSTGRES_FENCE).await?;
    postgres.apply(TABLE).await?;
    let dir = tempfile::Builder::new().prefix("quorate-drill-").tempdir()?;
    let replicas = start_replicas(drill, &members, &postgres, dir.path())?;
    let database = postgres.connect().await?;
    let mut election = Election { drill, replicas, database, term: Term { token: 0, leader: 0 } };
    let started = drill.timeline.time_phase("start", election.wait_for_next_term()).await?;
    election.term = started.ok_or_else(|| format_err!("no replica was elected"))?;
    drill.log(&format!("{} is elected with token {}", election.leader().name, election.term.token));
    for fault in [Fault::Killed, Fault::Paused, Fault::Disconnected] {
        election.lose_leader(fault).await?;
    }
    let accepted = election.read_writes().await?;
    drop(election);
    drill.evidence.write_file("postgres.log", &postgres.read_log()?)?;
    check_writes(drill, &accepted);
    writes.extend(accepted.into_iter().map(AcceptedWrite::into_client_write));
    drill.run_verify_command().await
}

/// `dir`: for their files.
fn start_replicas(
    drill: &DrillContext<'_>,
    members: &[String],
    postgres: &PostgresServer,
    dir: &Path,
) -> Result<Vec<Replica>, ErrorChain> {
    let script = dir.join("job.sql");
    private::write_private_file(&script, JOB_SCRIPT.as_bytes())?;
    let lab = drill.read_lab()?;
    let start = |(at, member): (usize, &String)| {
        let replica = format!("replica={at}");
        let script = script.display().to_string();
        let mut job = postgres.psql_command();
        job.extend(["-v", "VERBOSITY=default", "-v", &replica, "-f", &script].map(str::to_owned));
        Replica::start(drill, at + 1, lab.find_member(member)?, dir, &job)
    };
    members.iter().take(REPLICAS).enumerate().map(start).collect()
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    Killed,
    Paused,
    Disconnected,
}

impl Fault {
    fn describe(self) -> &'static str {
        match self {
            Fault::Killed => "is killed with kill -9",
            Fault::Paused => "is paused with its job, like a suspended machine",
            Fault::Disconnected => "is disconnected from the cluster only",
        }
    }
}

/// The time in which one replica leads.
#[derive(Debug, Clone, Copy)]
struct Term {
    token: u64,
    /// Position of the replica.
    leader: usize,
}

struct Election<'a> {
    drill: &'a DrillContext<'a>,
    replicas: Vec<Replica>,
    database: Session,
    term: Term,
}

impl Election<'_> {
    fn leader(&self) -> &Replica {
        &self.replicas[self.term.leader]
    }

    /// The term after the current one, once its first write is accepted.
    async fn wait_for_next_term(&mut self) -> Result<Option<Term>, ErrorChain> {
        let newest = "select token, replica from writes order by number desc limit 1";
        let deadline = Deadline::after(EVENT_TIMEOUT);
        while !deadline.remaining().is_zero() {
            let answer = self.database.run(newest).await?;
            if let Some((token, leader)) = answer.rows.first().and_then(|row| row.split_once('|')) {
                let term = Term { token: token.parse()?, leader: leader.parse()? };
                if term.token != self.term.token {
                    return Ok(Some(term));
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(None)
    }

    /// A leader that has written nothing proves nothing.
    async fn wait_for_load(&mut self) -> Result<(), ErrorChain> {
        let deadline = Deadline::after(EVENT_TIMEOUT);
        let is_enough =
            format!("select count(*) >= {MIN_WRITES} from writes where token = {}", self.term.token);
        while self.database.run(&is_enough).await?.rows != ["t"] {
            if deadline.remaining().is_zero() {
                return Err(format_err!("{} does not write", self.leader().name));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Lets the leader fail, waits for the next one, and repairs the old one.
    async fn lose_leader(&mut self, fault: Fault) -> Result<(), ErrorChain> {
        let drill = self.drill;
        drill.timeline.time_phase("load", self.wait_for_load()).await?;
        let old = self.term;
        let name = self.leader().name.clone();
        // Where it is paused, in the order in which that happens.
        let mut processes = vec![self.leader().pid()];
        let fault_at = drill.log_event(&format!("{name}, the leader, {}", fault.describe()));
        match fault {
            Fault::Killed => self.replicas[old.leader].kill()?,
            Fault::Paused => {
                processes.extend(list_pids_below(processes[0]));
                signal_all(&processes, Signal::STOP);
            }
            Fault::Disconnected => self.leader().proxy.cut(),
        }
        let next = drill.timeline.time_phase("takeover", self.wait_for_next_term()).await?;
        let took = drill.timeline.clock().elapsed_ms() - fault_at;
        self.check_takeover(&name, next, took);
        self.term = next.ok_or_else(|| format_err!("no other replica was elected"))?;
        match fault {
            Fault::Killed => {}
            Fault::Paused => self.continue_old_leader(old, &processes).await?,
            Fault::Disconnected => self.replicas[old.leader].proxy.restore(),
        }
        self.replicas.iter_mut().try_for_each(Replica::restart_if_ended)
    }

    fn check_takeover(&self, old_leader: &str, next: Option<Term>, took: u64) {
        let limit = (self.drill.system.lock_timing().takeover + START_ALLOWANCE).as_millis() as u64;
        let what =
            format!("another replica takes over from {old_leader} within {:.1} s", limit as f64 / 1000.0);
        let found = next.map_or("no replica did".to_owned(), |next| {
            let leader = &self.replicas[next.leader].name;
            format!("{leader} after {:.1} s, with token {}", took as f64 / 1000.0, next.token)
        });
        self.drill.expect(&what, next.is_some() && took <= limit, found);
        let mut results = self.drill.results.borrow_mut();
        results.times.service_ms = results.times.service_ms.max(Some(took));
    }

    /// Continues the job first, and then the processes that would end it: it must get to its late write.
    async fn continue_old_leader(&mut self, old: Term, processes: &[u32]) -> Result<(), ErrorChain> {
        let replica = &self.replicas[old.leader];
        let (guards, job) = processes.split_at(2.min(processes.len()));
        let is_refused = || Ok::<_, ErrorChain>(replica.read_log()?.contains("fenced: "));
        self.drill.log_event(&format!("the job of {} continues with token {}", replica.name, old.token));
        signal_all(job, Signal::CONT);
        let deadline = Deadline::after(EVENT_TIMEOUT);
        while !is_refused()? && !deadline.remaining().is_zero() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        signal_all(guards, Signal::CONT);
        let found = if is_refused()? { format!("SQLSTATE {FENCED}") } else { "it was not refused".into() };
        let what = format!("the database refuses the late write of {}", replica.name);
        self.drill.expect(&what, is_refused()?, found);
        Ok(())
    }

    async fn read_writes(&mut self) -> Result<Vec<AcceptedWrite>, ErrorChain> {
        let rows = "select number, token, replica, \
                    round(extract(epoch from clock_timestamp() - at) * 1000) from writes order by number";
        let answer = self.database.run(rows).await?;
        let now = self.drill.timeline.clock().elapsed_ms();
        let parse = |row: &String| {
            let mut numbers = row.split('|').map(|number| number.parse::<u64>());
            let mut next = || numbers.next().and_then(Result::ok);
            let number = next()?;
            let token = next()?;
            let replica = next()?;
            let age = next()?;
            Some(AcceptedWrite { number, token, replica, at_ms: now.saturating_sub(age) })
        };
        let parsed: Option<Vec<_>> = answer.rows.iter().map(parse).collect();
        parsed.ok_or_else(|| format_err!("the writes cannot be read"))
    }
}

/// A write that the database has accepted.
#[derive(Debug, Clone, Copy)]
struct AcceptedWrite {
    number: u64,
    token: u64,
    replica: u64,
    at_ms: u64,
}

impl AcceptedWrite {
    fn into_client_write(self) -> ClientWrite {
        ClientWrite {
            writer: self.replica as usize,
            key: "writes".into(),
            change: WriteOperation::Put(format!("{} with token {}", self.number, self.token)),
            began_ms: self.at_ms,
            ended_ms: self.at_ms,
            outcome: WriteOutcome::Acknowledged { position: self.number },
        }
    }
}

fn check_writes(drill: &DrillContext<'_>, writes: &[AcceptedWrite]) {
    let terms = find_terms(writes);
    let tokens: Vec<String> = terms.iter().map(|term| term.token.to_string()).collect();
    let grows = terms.is_sorted_by(|a, b| a.token < b.token);
    drill.expect("each leader has a larger token than those before", grows, tokens.join(", "));
    let pauses = terms.windows(2).map(|pair| pair[1].first_ms as i64 - pair[0].last_ms as i64);
    let shortest = pauses.min().unwrap_or(-1);
    drill.expect(
        "accepted writes of two leaders never overlap",
        grows && shortest >= 0,
        format!("{} writes, at least {shortest} ms between two leaders", writes.len()),
    );
}

/// Writes with the same token, one after the other.
#[derive(Debug, PartialEq, Eq)]
struct WrittenTerm {
    token: u64,
    first_ms: u64,
    last_ms: u64,
}

/// A token that comes back after another one begins a term again.
fn find_terms(writes: &[AcceptedWrite]) -> Vec<WrittenTerm> {
    let mut terms: Vec<WrittenTerm> = Vec::new();
    for write in writes {
        match terms.last_mut() {
            Some(term) if term.token == write.token => term.last_ms = write.at_ms,
            _ => terms.push(WrittenTerm { token: write.token, first_ms: write.at_ms, last_ms: write.at_ms }),
        }
    }
    terms
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_write_of_an_old_leader_is_a_term_that_goes_back() {
        let write = |token, at_ms| AcceptedWrite { number: at_ms, token, replica: 1, at_ms };
        let terms = find_terms(&[write(7, 1), write(7, 2), write(9, 5), write(7, 6)]);
        let tokens: Vec<u64> = terms.iter().map(|term| term.token).collect();
        assert_eq!(tokens, [7, 9, 7]);
        assert_eq!(terms[0], WrittenTerm { token: 7, first_ms: 1, last_ms: 2 });
    }
}
