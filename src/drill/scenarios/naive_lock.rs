//! Two clients pay into an account under a lock. One is paused longer than its lock lasts, and continues. What happens to the payment
//! of the other depends on the account, not on the lock.

use super::{Requirement, Scenario};
use crate::drill::context::{DrillContext, EVENT_TIMEOUT};
use crate::drill::databases::postgres::{self, FENCED, PostgresServer, Session, check_token};
use crate::drill::databases::redis::{RedisClient, RedisServer};
use crate::drill::oracle::WriteOperation;
use crate::drill::paused_client::{PausedClient, WAIT};
use crate::drill::system::KeyValueClient;
use crate::error::{ErrorChain, format_err};
use crate::lock::acquire::acquire;
use crate::lock::held::HeldLock;
use crate::lock::{LockRequest, LockService, POSTGRES_FENCE, open_locks};
use crate::transport::Deadline;
use std::future::pending;
use std::time::Duration;

/// What is in each account at the start, and what the clients pay in.
const START: u64 = 100;
const FROM_A: u64 = 20;
const FROM_B: u64 = 10;

/// How long the lock of A lasts in Redis, and those of the others: only that of A expires.
const SHORT_TTL_MS: &str = "500";
const LONG_TTL_MS: &str = "60000";

const RETRY_PAUSE: Duration = Duration::from_millis(10);

/// Prefix and key of the account in the lab's cluster.
const ACCOUNTS: &str = "accounts/";
const ACCOUNT: &str = "accounts/1";

/// Name of the lock.
const LOCK: &str = "account";

pub(super) const SCENARIO: Scenario = Scenario {
    slug: "naive-lock",
    about: "A client is paused for longer than its lock lasts, and then writes. Expected: an update is lost with a lock in \
            Redis, and with a lock of the cluster, but not if PostgreSQL checks the token.",
    nodes: 1,
    needs: &[Requirement::Redis, Requirement::Postgres],
    run: Some(|drill, _| Box::pin(run(drill))),
};

async fn run(drill: &DrillContext<'_>) -> Result<(), ErrorChain> {
    drill.members_leader_first().await?;
    let right = START + FROM_A + FROM_B;
    drill.log(&format!("an account has {START}; A pays in {FROM_A}, B {FROM_B}: {right} would be right"));
    drill.timeline.time_phase("redis", lose_update_in_redis(drill)).await?;
    let starting = drill.timeline.time_phase("database", PostgresServer::start(drill.environment.path()));
    let postgres = starting.await?;
    postgres.apply(POSTGRES_FENCE).await?;
    postgres.apply(&format!("create table account as select {START} as balance")).await?;
    let system = drill.request.backend.name();
    drill.timeline.time_phase(system, compare_accounts(drill, &postgres)).await?;
    drill.run_verify_command().await
}

/// Both payments were acknowledged.
fn expect_lost_update(drill: &DrillContext<'_>, place: &str, balance: u64) {
    drill.expect(
        &format!("{place}: the acknowledged payment of B is lost"),
        balance == START + FROM_A,
        format!("balance {balance} instead of {}", START + FROM_A + FROM_B),
    );
}

/// The lock of many tutorials: `SET lock NAME NX PX TTL`, and `DEL lock` at the end.
async fn lose_update_in_redis(drill: &DrillContext<'_>) -> Result<(), ErrorChain> {
    let redis = RedisServer::start(drill.environment.path()).await?;
    let mut a = redis.connect().await?;
    let mut b = redis.connect().await?;
    let mut c = redis.connect().await?;
    a.call(&["SET", ACCOUNT, &START.to_string()]).await?;
    wait_for_redis_lock(&mut a, "A", SHORT_TTL_MS).await?;
    let read_by_a = read_redis_balance(&mut a).await?;
    drill.log_event(&format!("Redis: A takes the lock, reads {read_by_a} and is paused"));
    wait_for_redis_lock(&mut b, "B", LONG_TTL_MS).await?;
    let balance = read_redis_balance(&mut b).await? + FROM_B;
    b.call(&["SET", ACCOUNT, &balance.to_string()]).await?;
    drill.log_event(&format!("Redis: the lock expires; B takes it, adds {FROM_B} and writes {balance}"));
    let balance = read_by_a + FROM_A;
    a.call(&["SET", ACCOUNT, &balance.to_string()]).await?;
    drill.log_event(&format!("Redis: A continues, adds {FROM_A} to what it has read and writes {balance}"));
    expect_lost_update(drill, "Redis", read_redis_balance(&mut c).await?);
    a.call(&["DEL", LOCK]).await?;
    drill.log_event("Redis: A deletes the lock, but it belongs to B");
    let is_taken = take_redis_lock(&mut c, "C", LONG_TTL_MS).await?;
    let found = if is_taken { "C takes it while B works" } else { "C does not get it" };
    drill.expect("Redis: two clients have the lock at the same time", is_taken, found);
    Ok(())
}

async fn take_redis_lock(client: &mut RedisClient, name: &str, ttl_ms: &str) -> Result<bool, ErrorChain> {
    Ok(client.call(&["SET", LOCK, name, "NX", "PX", ttl_ms]).await?.is_some())
}

async fn wait_for_redis_lock(client: &mut RedisClient, name: &str, ttl_ms: &str) -> Result<(), ErrorChain> {
    while !take_redis_lock(client, name, ttl_ms).await? {
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    Ok(())
}

async fn read_redis_balance(client: &mut RedisClient) -> Result<u64, ErrorChain> {
    Ok(client.call(&["GET", ACCOUNT]).await?.unwrap_or_default().parse()?)
}

/// Runs the comparison with a lock of the lab's cluster, which protects two accounts.
async fn compare_accounts(drill: &DrillContext<'_>, postgres: &PostgresServer) -> Result<(), ErrorChain> {
    let mut accounts = Accounts::open(drill, postgres).await?;
    let (a, balance) = accounts.pause_holder().await?;
    let locks = open_locks(&drill.target)?;
    let request = make_request(drill, "B")?;
    let b = wait_for_lock(&*locks, &request).await?;
    accounts.pay_in_both(&b).await?;
    accounts.write_late(&a, balance, b.token).await?;
    // Whether the lock of B has expired too does not matter: it has written with its token.
    let _ = b.release().await;
    if let Err(error) = a.release().await? {
        drill.log_event(&format!("{}: A cannot give its lock back: {error}", accounts.system));
    }
    let request = make_request(drill, "A")?;
    let again = wait_for_lock(&*locks, &request).await?;
    accounts.repeat_payment(&again).await?;
    let _ = again.release().await;
    Ok(())
}

fn make_request(drill: &DrillContext<'_>, holder: &str) -> Result<LockRequest, ErrorChain> {
    Ok(LockRequest { name: LOCK.parse()?, holder: holder.into(), ttl: drill.system.lock_timing().ttl })
}

async fn wait_for_lock<'s>(
    locks: &'s dyn LockService,
    request: &'s LockRequest,
) -> Result<HeldLock<'s>, ErrorChain> {
    let waiting = acquire(locks, request, WAIT, pending::<()>(), &|_| {});
    match Deadline::after(EVENT_TIMEOUT).run(waiting).await {
        Some(Ok(held)) => Ok(held),
        Some(Err(missed)) => Err(format_err!("{} gets no lock: {missed:?}", request.holder)),
        None => Err(format_err!("{} gets no lock: that of the other did not expire", request.holder)),
    }
}

struct Accounts<'a> {
    drill: &'a DrillContext<'a>,
    system: &'static str,
    /// This account accepts every write.
    cluster: ClusterAccount,
    /// Connections of the clients to the account in PostgreSQL, which checks the token.
    a_database: Session,
    b_database: Session,
}

impl Accounts<'_> {
    async fn open<'a>(
        drill: &'a DrillContext<'a>,
        postgres: &PostgresServer,
    ) -> Result<Accounts<'a>, ErrorChain> {
        let mut cluster = ClusterAccount::open(drill).await?;
        cluster.write(START).await?;
        let a_database = postgres.connect().await?;
        let b_database = postgres.connect().await?;
        Ok(Accounts { drill, system: drill.request.backend.name(), cluster, a_database, b_database })
    }

    /// Returns the balance that A has read.
    async fn pause_holder(&mut self) -> Result<(PausedClient, u64), ErrorChain> {
        let system = self.system;
        let a = PausedClient::acquire(&self.drill.target, &make_request(self.drill, "A")?).await?;
        let balance = self.cluster.read().await?;
        Holder::of_paused(&a).read_balance(&mut self.a_database).await?;
        self.drill.log_event(&format!("{system}: A takes the lock with token {}", a.token));
        self.drill.log_event(&format!("{system}: A reads {balance} in both accounts and is paused"));
        Ok((a, balance))
    }

    async fn pay_in_both(&mut self, lock: &HeldLock<'_>) -> Result<(), ErrorChain> {
        let balance = self.cluster.read().await? + FROM_B;
        self.cluster.write(balance).await?;
        let code = Holder::of_lock("B", lock).pay_in(&mut self.b_database, FROM_B).await?;
        let system = self.system;
        let token = lock.token;
        self.drill.log_event(&format!("{system}: the lock expires; B takes it with token {token}"));
        self.drill.log_event(&format!("{system}: B adds {FROM_B} and writes {balance} to both accounts"));
        self.drill.expect(
            "PostgreSQL accepts the write of B",
            code == postgres::OK,
            format!("token {token}"),
        );
        Ok(())
    }

    /// `balance`: what A has read before it was paused.
    async fn write_late(&mut self, a: &PausedClient, balance: u64, newer: u64) -> Result<(), ErrorChain> {
        let balance = balance + FROM_A;
        self.cluster.write(balance).await?;
        let code = Holder::of_paused(a).write_balance(&mut self.a_database, balance).await?;
        self.drill.log_event(&format!("{}: A continues and sends {balance} to both accounts", self.system));
        let place = format!("lock of {} without a token", self.system);
        expect_lost_update(self.drill, &place, self.cluster.read().await?);
        let found = format!("SQLSTATE {code}: token {} is older than {newer}", a.token);
        self.drill.expect("PostgreSQL refuses the late write of A", code == FENCED, found);
        Ok(())
    }

    /// What a client does that was refused.
    async fn repeat_payment(&mut self, lock: &HeldLock<'_>) -> Result<(), ErrorChain> {
        let a = Holder::of_lock("A", lock);
        a.pay_in(&mut self.a_database, FROM_A).await?;
        let system = self.system;
        self.drill
            .log_event(&format!("{system}: A takes the lock again, with token {}, and pays in", a.token));
        let balance = a.read_balance(&mut self.a_database).await?;
        self.drill.expect(
            &format!("lock of {system} with a token: no payment is lost"),
            balance == START + FROM_A + FROM_B,
            format!("balance {balance}"),
        );
        Ok(())
    }
}

/// An account in the lab's cluster.
struct ClusterAccount(Box<dyn KeyValueClient>);

impl ClusterAccount {
    async fn open(drill: &DrillContext<'_>) -> Result<ClusterAccount, ErrorChain> {
        let lab = drill.read_lab()?;
        let member = lab.members.first().ok_or_else(|| format_err!("the lab has no member"))?;
        Ok(ClusterAccount(drill.open_client(&member.name).await?))
    }

    async fn read(&mut self) -> Result<u64, ErrorChain> {
        let found = self.0.read_prefix(ACCOUNTS, Deadline::after(EVENT_TIMEOUT)).await;
        let found = found.map_err(ErrorChain::from)?;
        Ok(found.get(ACCOUNT).map_or("", String::as_str).parse()?)
    }

    async fn write(&mut self, balance: u64) -> Result<(), ErrorChain> {
        let put = WriteOperation::Put(balance.to_string());
        let written = self.0.write(ACCOUNT, &put, Deadline::after(EVENT_TIMEOUT)).await;
        written.map(drop).map_err(ErrorChain::from)
    }
}

/// A client and the token that it presents to PostgreSQL in each transaction.
struct Holder {
    name: &'static str,
    epoch: u64,
    token: u64,
}

impl Holder {
    fn of_lock(name: &'static str, lock: &HeldLock<'_>) -> Holder {
        Holder { name, epoch: lock.epoch, token: lock.token }
    }

    fn of_paused(client: &PausedClient) -> Holder {
        Holder { name: "A", epoch: client.epoch, token: client.token }
    }

    /// Returns the SQLSTATE of the check. If it fails, the transaction does nothing.
    async fn transact(
        &self,
        database: &mut Session,
        statement: &str,
    ) -> Result<(String, Vec<String>), ErrorChain> {
        database.run("begin").await?;
        let checked = database.run(&check_token(LOCK, self.epoch, self.token, self.name)).await?;
        let rows = database.run(statement).await?.rows;
        database.run("commit").await?;
        Ok((checked.code, rows))
    }

    async fn read_balance(&self, database: &mut Session) -> Result<u64, ErrorChain> {
        let (_, rows) = self.transact(database, "select balance from account").await?;
        Ok(rows.first().map_or("", String::as_str).parse()?)
    }

    async fn write_balance(&self, database: &mut Session, balance: u64) -> Result<String, ErrorChain> {
        Ok(self.transact(database, &format!("update account set balance = {balance}")).await?.0)
    }

    async fn pay_in(&self, database: &mut Session, amount: u64) -> Result<String, ErrorChain> {
        let balance = self.read_balance(database).await?;
        self.write_balance(database, balance + amount).await
    }
}
