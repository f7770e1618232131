//! The questions that each system answers. A field is a behaviour that several places ask about by that meaning. What only one place
//! needs is a `match` on the system there, and no field stands in for the name of a system.

/// All that common code knows about a system. It has no default: a new system answers every question.
#[derive(Debug)]
pub struct Profile {
    /// The name in config files and JSON.
    pub name: &'static str,
    /// The name in sentences.
    pub title: &'static str,
    /// The URL scheme of the system's targets, as in `zk://HOST`.
    pub scheme: &'static str,
    /// What its server process runs. Plans store it.
    pub program: &'static str,
    /// The program of a fork with the same files and API.
    pub fork_program: Option<&'static str>,
    /// By which a source of a check is known to be about it, in lower case.
    pub source_words: &'static [&'static str],
    pub consensus: Consensus,
    /// One of them is in the file of a unit that starts it: a pattern for `grep -E`.
    pub unit_words: &'static str,
    pub client: ClientProfile,
    pub variables: ClientVariables,
    pub members: MemberProfile,
    pub files: FileProfile,
    pub backups: BackupProfile,
    pub recovery: RecoveryProfile,
    pub words: SystemWords,
}

/// What its clients see.
#[derive(Debug)]
pub struct ClientProfile {
    /// The usual ones, the default first.
    pub ports: &'static [u16],
    pub protocol: ClientProtocol,
    pub login: Login,
    /// Keys are paths from `/`, and a connect string can end with a chroot.
    pub has_key_tree: bool,
    /// Its database file has a limit, above which it grants no write and no lease, and is defragmented.
    pub has_quota: bool,
    pub can_store_kubernetes: bool,
    /// If it publishes the last whole interval instead of totals.
    pub metrics_interval_s: Option<u64>,
}

/// The environment variables of the system's own client.
#[derive(Debug)]
pub struct ClientVariables {
    pub endpoints: Option<&'static str>,
    pub uses_tls: Option<&'static str>,
    pub verifies_tls: Option<&'static str>,
    pub skips_verification: Option<&'static str>,
    pub ca_file: Option<&'static str>,
    pub ca_dir: Option<&'static str>,
    pub cert: Option<&'static str>,
    pub key: Option<&'static str>,
    pub server_name: Option<&'static str>,
    pub user: Option<&'static str>,
    pub password: Option<&'static str>,
    pub token: Option<&'static str>,
    pub token_file: Option<&'static str>,
    pub proxy_login: Option<&'static str>,
    pub namespace: Option<&'static str>,
    pub partition: Option<&'static str>,
    /// How all these names begin, and how they do in the client of a fork.
    pub fork_prefix: Option<(&'static str, &'static str)>,
    /// The file in the home directory to which its client saves the token of a login.
    pub saved_token: Option<&'static str>,
}

/// How its servers behave towards each other.
#[derive(Debug)]
pub struct MemberProfile {
    pub joining: JoinMethod,
    /// A new cluster, and a restored one, has a new id that the servers check.
    pub has_cluster_id: bool,
    /// Each server has a member list in its settings, and listens at the addresses of its own line.
    pub has_own_lists: bool,
    /// The member list has the client URLs. Otherwise they depend on where quorate runs.
    pub lists_client_urls: bool,
    /// Autopilot does, and they join again by themselves.
    pub removes_dead_servers: bool,
    /// Every version has a request to move the leadership, and a leader also does that when it stops.
    pub hands_over_at_stop: bool,
    /// A listed member that has lost its data gets it from the leader.
    pub can_rejoin_empty: bool,
    /// Empty servers can elect each other, and a server with data can join them and drop it.
    pub can_adopt_empty_history: bool,
    /// After a start it answers no client until it has a quorum.
    pub starts_silent: bool,
    /// After a start it takes no part until it is unsealed, by its key holders or by another service.
    pub starts_sealed: bool,
}

/// The properties of a system's data directory.
#[derive(Debug)]
pub struct FileProfile {
    /// The part of a data directory that makes a server the member that it was.
    pub state_dir: &'static str,
    /// Exists in a data directory that a server has used.
    pub data_sign: &'static str,
    /// The file beside `state_dir` with the server's id; `None` if its log has it.
    pub identity: Option<&'static str>,
    /// The file beside `state_dir` with the data that it has applied; `None` if `state_dir` has all.
    pub database: Option<&'static str>,
    pub log: LogFormat,
    /// The log can be outside the data directory.
    pub has_log_dir: bool,
}

#[derive(Debug)]
pub struct BackupProfile {
    pub format: SnapshotFormat,
    pub feed: ChangeFeed,
    /// The leader is preferred as the source of a snapshot.
    pub prefers_leader: bool,
    /// A follower cannot save its own state.
    pub needs_leader: bool,
    /// Between the full snapshots of a shipper, by default.
    pub interval_s: u64,
}

#[derive(Debug)]
pub struct RecoveryProfile {
    /// New containers have other addresses, so a survivor starts alone, and they join it empty.
    pub lists_members_by_ip: bool,
    /// For seconds. A recovery in containers then does not ask for the quorum before it stops empty members, and relies on the
    /// log of the survivor.
    pub holds_requests_without_leader: bool,
    /// Without a leader, a restarted server has the names of the others only in its files.
    pub forgets_members_at_restart: bool,
    /// Whether the servers get new keys for their connections, so that one with old data cannot reach them.
    pub renews_peer_keys: bool,
    /// Usual time until a server runs.
    pub start_s: u64,
    /// Usual time until there is a leader.
    pub election_s: u64,
}

/// A system's own parts of the messages that all systems share.
#[derive(Debug)]
pub struct SystemWords {
    /// What the server of a removed member does, unless it stops for good.
    pub after_removal: Option<&'static str>,
    /// The settings with which a server ignores the others, and the cure up to the name of their place.
    pub serves_alone: (&'static str, &'static str),
    /// Keeps an empty server from making a cluster of its own.
    pub stop_bootstrap: Option<&'static str>,
    /// What the position of a backup is called.
    pub position: &'static str,
    /// How to restart the leader by hand.
    pub restart_leader: &'static str,
    /// The login that a change of members needs.
    pub membership_login: &'static str,
    /// What happens when a rolling restart comes to the leader.
    pub leader_stops: &'static str,
    /// The credentials that a recovery needs, as sentences.
    pub recovery_login: &'static str,
    /// What to do if a backup is given although a server is left.
    pub use_survivor: &'static str,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Consensus {
    /// A position is a term and an index.
    Raft,
    /// A position is a zxid: an epoch in the upper 32 bits, and a counter that begins again with each epoch.
    Zab,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientProtocol {
    /// HTTP, which includes gRPC.
    Http,
    /// Sessions and four-letter commands over TCP.
    Session,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Login {
    Password,
    Token,
}

/// How a new server becomes a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JoinMethod {
    /// It is added with its peer URLs before it starts, and is promoted later.
    AsLearner,
    /// Its number is its identity: in a file of its own, and in a line of the member list.
    ByNumber,
    /// It finds the others by itself, and the leader adds it.
    ByGossip,
    /// It is told whom to ask, and the leader adds it once it is unsealed.
    ByRequest,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogFormat {
    /// Segments in `member/wal`, beside a database.
    Wal,
    /// `log.ZXID` and `snapshot.ZXID` in `version-2`.
    TransactionLog,
    /// HashiCorp's Raft: `raft/raft.db` or `raft/wal`.
    RaftStore,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SnapshotFormat {
    /// A bbolt file with a digest.
    Database,
    /// A directory with a server's snapshot and logs.
    ServerFiles,
    /// A gzipped tar of HashiCorp's Raft.
    RaftArchive,
}

/// Where a shipper gets the changes between snapshots.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChangeFeed {
    Watch,
    /// The files on a member's host.
    TransactionLog,
    None,
}
