//! The SQL of `quorate fence sql postgres` on a real PostgreSQL: it refuses every write with an older token.

mod recovery;

use crate::common::Home;
use quorate::drill::databases::postgres::{FENCED, OK, PostgresServer, Session, check_token as check};
use std::time::Duration;

async fn connect(postgres: &PostgresServer) -> Client {
    Client(postgres.connect().await.expect("psql starts"))
}

struct Client(Session);

impl Client {
    /// Returns the SQLSTATE.
    async fn run(&mut self, sql: &str) -> String {
        self.0.run(sql).await.expect("psql answers").code
    }

    async fn read(&mut self, sql: &str) -> Vec<String> {
        self.0.run(sql).await.expect("psql answers").rows
    }

    async fn commit(&mut self, check: &str) -> String {
        self.run("begin").await;
        let code = self.run(check).await;
        self.run("commit").await;
        code
    }
}

#[tokio::test]
async fn postgres_refuses_every_older_token() {
    let postgres = PostgresServer::start(None).await.expect("it starts");
    let sql = Home::new().run(&["fence", "sql", "postgres"]).exits(0).stdout;
    for _ in 0..2 {
        postgres.apply(&sql).await.expect("it can be applied again");
    }
    one_after_the_other(&postgres).await;
    at_the_same_time(&postgres).await;
    writes_without_a_token(&postgres).await;
}

/// The holder a has token 33, its successor b has 34.
async fn one_after_the_other(postgres: &PostgresServer) {
    let (mut a, mut b) = (connect(postgres).await, connect(postgres).await);
    let (first, second) = (|name: &str| check(name, 0, 33, "a"), |name: &str| check(name, 0, 34, "b"));
    assert_eq!([a.commit(&first("order")).await, b.commit(&second("order")).await], [OK, OK]);
    assert_eq!([b.commit(&second("late")).await, a.commit(&first("late")).await], [OK, FENCED]);
    // b never took effect.
    b.run("begin").await;
    assert_eq!(b.run(&second("undone")).await, OK);
    b.run("rollback").await;
    assert_eq!(a.commit(&first("undone")).await, OK);
    assert_eq!([a.commit(&first("again")).await, a.commit(&first("again")).await], [OK, OK]);
    assert_eq!(b.commit(&check("again", 0, 33, "b")).await, FENCED, "the same token, another holder");
    assert_eq!(
        [b.commit(&check("epoch", 1, 1, "b")).await, a.commit(&check("epoch", 0, 99, "a")).await],
        [OK, FENCED]
    );
    // The transaction of a began before that of b ended, its statement came after.
    a.run("begin").await;
    a.run("select count(*) from fence.tokens").await;
    assert_eq!(b.commit(&second("delayed")).await, OK);
    assert_eq!(a.run(&first("delayed")).await, FENCED);
    a.run("rollback").await;
}

async fn at_the_same_time(postgres: &PostgresServer) {
    for (name, end_of_a) in [("new", "commit"), ("paused", "commit"), ("killed", ""), ("idle", "")] {
        let (mut a, mut b) = (connect(postgres).await, connect(postgres).await);
        if name != "new" {
            assert_eq!(a.commit(&check(name, 0, 1, "z")).await, OK);
        }
        if name == "idle" {
            a.run("set idle_in_transaction_session_timeout = '500ms'").await;
        }
        a.run("begin").await;
        assert_eq!(a.run(&check(name, 0, 33, "a")).await, OK);
        b.0.send(&check(name, 0, 34, "b")).await.expect("psql reads");
        let waiting = "select count(*) from pg_stat_activity where wait_event_type = 'Lock'";
        let mut other = connect(postgres).await;
        // b waits for a.
        while other.read(waiting).await != ["1"] {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        match end_of_a {
            "" if name == "killed" => a.0.kill().await.expect("killed"),
            "" => {}
            end => assert_eq!(a.run(end).await, OK),
        }
        assert_eq!(b.0.receive().await.expect("psql answers").code, OK, "{name}");
        let newest = format!("select token from fence.tokens where resource = '{name}'");
        assert_eq!(other.read(&newest).await, ["34"], "{name}");
    }
}

async fn writes_without_a_token(postgres: &PostgresServer) {
    let mut a = connect(postgres).await;
    a.run("create table accounts (balance int, token numeric, at int)").await;
    a.run("insert into accounts values (0, 0, 0)").await;
    let trigger = "create trigger needs_lock before insert or update or delete or truncate on accounts \
                   for each statement execute function fence.require_token('accounts')";
    assert_eq!(a.run(trigger).await, OK);
    assert_eq!(a.run("update accounts set balance = 1").await, "FE002");
    assert_eq!(a.commit(&check("another", 0, 1, "a")).await, OK);
    assert_eq!(a.run("truncate accounts").await, "FE002");
    a.run("begin").await;
    a.run(&check("accounts", 0, 1, "a")).await;
    assert_eq!(a.run("update accounts set balance = 0").await, OK);
    assert_eq!(a.run("commit").await, OK);
    assert_eq!(a.run("update accounts set balance = 1").await, "FE002", "the token was for one transaction");
}
