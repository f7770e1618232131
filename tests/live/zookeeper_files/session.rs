//! A client of a ZooKeeper server, and the transactions that it makes there.

use std::time::Duration;
use zookeeper_client::{Acls, Client, CreateMode, CreateOptions};

/// A client that stays while servers are killed, and what it works with.
pub(super) struct Session {
    runtime: tokio::runtime::Runtime,
    client: Client,
}

pub(super) fn open(mode: CreateMode) -> CreateOptions<'static> {
    mode.with_acls(Acls::anyone_all())
}

impl Session {
    pub(super) fn open(endpoint: &str) -> Session {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .expect("a runtime");
        let authority = endpoint.rsplit('/').next().expect("an authority");
        let connector = Client::connector()
            .with_session_timeout(Duration::from_secs(40))
            .with_auth("digest", b"bob:secret");
        let client = runtime.block_on(connector.connect(authority)).expect("connects");
        Session { runtime, client }
    }

    pub(super) fn create(&self, path: &str, value: &[u8], options: &CreateOptions<'_>) {
        self.runtime.block_on(self.client.create(path, value, options)).expect(path);
    }

    /// Nodes of every kind, with every kind of transaction; `many` plain ones among them.
    pub(super) fn fill(&self, many: usize) {
        let persistent = open(CreateMode::Persistent);
        self.create("/app", b"root", &persistent);
        for _ in 0..many {
            self.create("/app/q-", &[b'v'; 60], &open(CreateMode::PersistentSequential));
        }
        self.create("/live", b"", &persistent);
        for _ in 0..12 {
            self.create("/live/e-", b"here", &open(CreateMode::EphemeralSequential));
        }
        self.create("/big", &[7; 300_000], &persistent);
        let closed = CreateMode::Persistent.with_acls(Acls::creator_all());
        self.create("/closed", b"", &closed);
        self.create("/closed/inner", b"x", &closed);
        self.create("/reads", b"", &CreateMode::Persistent.with_acls(Acls::anyone_read()));
        self.create("/box", b"", &open(CreateMode::Container));
        self.create("/box/child", b"", &persistent);
        self.create("/brief", b"", &persistent.clone().with_ttl(Duration::from_secs(3600)));
        self.runtime.block_on(async {
            let mut multi = self.client.new_multi_writer();
            multi.add_create("/m", b"1", &persistent).expect("a part");
            multi.add_set_data("/app", b"changed", None).expect("a part");
            multi.add_create("/m/x", b"", &persistent).expect("a part");
            multi.add_delete("/m/x", None).expect("a part");
            multi.commit().await.expect("all of it");
            let mut failing = self.client.new_multi_writer();
            failing.add_create("/none", b"", &persistent).expect("a part");
            failing.add_delete("/nowhere", None).expect("a part");
            failing.commit().await.expect_err("none of it");
            self.client.delete("/nowhere", None).await.expect_err("not there");
            self.client.set_data("/m", b"two", None).await.expect("written");
            let acl = [zookeeper_client::Acl::new(
                zookeeper_client::Permission::READ,
                zookeeper_client::AuthId::anyone(),
            )];
            self.client.set_acl("/m", &acl, None).await.expect("changed");
        });
    }
}
