//! Reads and conditional writes of many znodes in one session.

use super::Zookeeper;
use super::connect::Session;
use crate::backend::key_store::{AclChange, Counter, KeyStore, KeyWrite, LiveKey, WriteOutcome};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::format::keys::{AclEntry, KeyContent, KeyState, Lifetime, is_same_acl, name_key};
use crate::format::zookeeper::decode_lifetime;
use crate::transport::Deadline;
use async_trait::async_trait;
use futures_util::future::try_join_all;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use zookeeper_client::{
    Acl, Acls, AuthId, CreateMode, CreateOptions, Error, MultiWriteError, MultiWriteResult, Permission, Stat,
};

const MAX_OPERATIONS: usize = 128;
const SESSION_TIMEOUT: Duration = Duration::from_secs(30);
/// The default of `jute.maxbuffer`. A server closes the connection on a longer request.
const MAX_REQUEST_BYTES: usize = 0xf_ffff;
/// The names of so many children fit into one answer.
const MOST_LISTED_CHILDREN: i32 = 2048;
/// The permissions, in the order of their bits.
const RIGHTS: [Permission; 5] =
    [Permission::READ, Permission::WRITE, Permission::CREATE, Permission::DELETE, Permission::ADMIN];

pub(super) struct ZookeeperKeyStore(Session);

fn parse_path(key: &[u8]) -> Result<&str, Error> {
    std::str::from_utf8(key).map_err(|_| Error::BadArguments(&"a path is not UTF-8"))
}

fn encode_acl(entries: &[AclEntry]) -> Vec<Acl> {
    let encode = |entry: &AclEntry| {
        let given = (0..).zip(RIGHTS).filter(|(bit, _)| entry.rights >> bit & 1 == 1);
        Acl::new(
            given.fold(Permission::NONE, |all, (_, right)| all | right),
            AuthId::new(&entry.scheme, &entry.id),
        )
    };
    entries.iter().map(encode).collect()
}

fn decode_acl(acl: &[Acl]) -> Vec<AclEntry> {
    let decode = |entry: &Acl| AclEntry {
        scheme: entry.scheme().to_owned(),
        id: entry.id().to_owned(),
        rights: (0..).zip(RIGHTS).map(|(bit, right)| u8::from(entry.permission().has(right)) << bit).sum(),
    };
    acl.iter().map(decode).collect()
}

fn list_new_acl(write: &KeyWrite<'_>, content: &KeyContent) -> Vec<Acl> {
    let own = write.grants_access.then(|| Acl::new(Permission::ALL, AuthId::authed()));
    encode_acl(&content.acl).into_iter().chain(own).collect()
}

fn choose_options(lifetime: Lifetime, acl: &[Acl]) -> CreateOptions<'_> {
    let mode = if lifetime == Lifetime::Container { CreateMode::Container } else { CreateMode::Persistent };
    match lifetime {
        Lifetime::Ttl(ms) => mode.with_acls(Acls::new(acl)).with_ttl(Duration::from_millis(ms)),
        _ => mode.with_acls(Acls::new(acl)),
    }
}

/// For clients, `cversion` counts creations and deletions.
fn count_children_made(stat: &Stat) -> i64 {
    (i64::from(stat.cversion) + i64::from(stat.num_children)) / 2
}

/// `None` after an overflow of `cversion`. The built-in nodes were never created.
fn count_children_deleted(path: &str, stat: &Stat) -> Option<usize> {
    let built_in = match path {
        "/" => 1,
        "/zookeeper" => 2,
        _ => 0,
    };
    usize::try_from(count_children_made(stat) + built_in - i64::from(stat.num_children)).ok()
}

/// The paths from the root down to the node itself.
fn list_ancestors(path: &str) -> Vec<&str> {
    let parents = path.match_indices('/').map(|(at, _)| &path[..at.max(1)]);
    parents.chain([path]).collect()
}

/// For each node, whether the tree proves that it did not have it at that zxid. A node that has gone since was deleted from a
/// parent, which dates its last deletion (`pzxid`) and counts them all. `stats` has the ancestors; `None` for one that is absent.
fn find_never_created(nodes: &[(&str, i64)], stats: &BTreeMap<&str, Option<Stat>>) -> Vec<bool> {
    let find_gap = |&(path, zxid): &(&'_ str, i64)| {
        let ancestors = list_ancestors(path);
        for pair in ancestors.windows(2) {
            if stats.get(pair[1])?.is_none_or(|child| child.czxid > zxid) {
                return Some((pair[0].to_owned(), pair[1].to_owned()));
            }
        }
        None
    };
    let gaps: Vec<Option<(String, String)>> = nodes.iter().map(find_gap).collect();
    let distinct: BTreeSet<&(String, String)> = gaps.iter().flatten().collect();
    let judge = |(gap, (_, zxid)): (&Option<(String, String)>, &(&str, i64))| {
        let Some((parent, _)) = gap else { return false };
        let Some(Some(stat)) = stats.get(parent.as_str()) else { return false };
        let missing = distinct.iter().filter(|(other, _)| other == parent).count();
        stat.pzxid < *zxid || count_children_deleted(parent, stat).is_some_and(|deleted| deleted < missing)
    };
    gaps.iter().zip(nodes).map(judge).collect()
}

fn describe_node(content: KeyContent, stat: &Stat) -> KeyState {
    let content = KeyContent { lifetime: decode_lifetime(stat.ephemeral_owner), ..content };
    KeyState {
        version: Some(stat.version.into()),
        children_made: count_children_made(stat),
        created_ms: Some(stat.ctime),
        modified_ms: Some(stat.mtime),
        ..KeyState::new(content, stat.czxid, stat.mzxid)
    }
}

/// Some versions give no stat for a node that a multi has created.
fn find_zxid(stat: &Stat) -> Option<i64> {
    Some(stat.mzxid).filter(|zxid| *zxid > 0)
}

impl ZookeeperKeyStore {
    pub(super) async fn open(
        zookeeper: &Zookeeper,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<ZookeeperKeyStore, Trouble> {
        let address =
            zookeeper.member_address(endpoint).map_err(|why| Trouble::new(TroubleKind::NoAddress, why))?;
        Session::open_logged_in(zookeeper, &address, SESSION_TIMEOUT, deadline).await.map(ZookeeperKeyStore)
    }

    async fn read_node(&self, key: &[u8]) -> Result<LiveKey, Error> {
        let path = parse_path(key)?;
        let read = async { Ok((self.0.client.get_data(path).await?, self.0.client.get_acl(path).await?.0)) };
        let ((value, stat), acl) = match read.await {
            Err(Error::NoNode) => return Ok(LiveKey::Absent),
            Err(Error::NoAuth) => return Ok(LiveKey::Hidden),
            read => read?,
        };
        let content = KeyContent { value, acl: decode_acl(&acl), ..KeyContent::default() };
        Ok(LiveKey::Present(describe_node(content, &stat)))
    }

    /// Omits the nodes that this login may not see.
    async fn read_stats<'p>(
        &self,
        paths: impl Iterator<Item = &'p str>,
    ) -> Result<BTreeMap<&'p str, Option<Stat>>, Error> {
        let read = async |path: &'p str| match self.0.client.check_stat(path).await {
            Err(Error::NoAuth) => Ok(None),
            stat => stat.map(|stat| Some((path, stat))),
        };
        Ok(try_join_all(paths.map(&read)).await?.into_iter().flatten().collect())
    }

    /// A condition can only name the version, which begins at 0 again when a node is created again. So the zxid is compared first.
    async fn find_version(
        &self,
        (index, write): (usize, &KeyWrite<'_>),
    ) -> Result<Option<i32>, MultiWriteError> {
        let Some(zxid) = write.expected else { return Ok(None) };
        match self.0.client.check_stat(parse_path(write.key)?).await? {
            Some(stat) if stat.mzxid == zxid => Ok(Some(stat.version)),
            _ => Err(MultiWriteError::OperationFailed { index, source: Error::BadVersion }),
        }
    }

    async fn commit(&self, writes: &[KeyWrite<'_>]) -> Result<Option<i64>, MultiWriteError> {
        let client = &self.0.client;
        let versions = try_join_all(writes.iter().enumerate().map(|write| self.find_version(write))).await?;
        // A value at the limit of a request does not fit into a multi.
        if let [write @ KeyWrite { content: Some(content), .. }] = writes {
            let (path, acl) = (parse_path(write.key)?, list_new_acl(write, content));
            return Ok(find_zxid(&match versions[0] {
                None => client.create(path, &content.value, &choose_options(content.lifetime, &acl)).await?.0,
                version => client.set_data(path, &content.value, version).await?,
            }));
        }
        let mut multi = client.new_multi_writer();
        for (write, version) in writes.iter().zip(versions) {
            let path = parse_path(write.key)?;
            match (write.content, version) {
                (Some(content), None) => {
                    multi.add_create(
                        path,
                        &content.value,
                        &choose_options(content.lifetime, &list_new_acl(write, content)),
                    )?;
                }
                (Some(content), Some(_)) => multi.add_set_data(path, &content.value, version)?,
                (None, Some(_)) => multi.add_delete(path, version)?,
                (None, None) => {}
            }
        }
        Ok(multi.commit().await?.iter().find_map(|result| match result {
            MultiWriteResult::Create { stat, .. } | MultiWriteResult::SetData { stat } => find_zxid(stat),
            _ => None,
        }))
    }
}

fn judge_error(error: MultiWriteError, writes: &[KeyWrite<'_>]) -> Result<WriteOutcome, Error> {
    let (index, error) = match error {
        MultiWriteError::OperationFailed { index, source } => {
            (Some(index).filter(|index| *index < writes.len()), source)
        }
        MultiWriteError::RequestFailed { source } => ((writes.len() == 1).then_some(0), source),
    };
    let name = index.map_or_else(|| "a znode".to_owned(), |index| name_key(writes[index].key));
    Ok(match error {
        Error::NodeExists
        | Error::NoNode
        | Error::BadVersion
        | Error::NotEmpty
        | Error::NoChildrenForEphemerals => WriteOutcome::Conflict(index),
        Error::NoAuth => WriteOutcome::Refused(format!("an ACL forbids this login to write {name}")),
        Error::InvalidAcl | Error::QuotaExceeded | Error::Unimplemented | Error::BadArguments(_) => {
            WriteOutcome::Refused(format!("{name}: {error}"))
        }
        Error::ConnectionLoss
            if writes.iter().map(KeyWrite::count_bytes).sum::<usize>() > MAX_REQUEST_BYTES =>
        {
            WriteOutcome::TooLarge
        }
        other => return Err(other),
    })
}

#[async_trait(?Send)]
impl KeyStore for ZookeeperKeyStore {
    fn max_keys(&self) -> usize {
        MAX_OPERATIONS
    }

    async fn read(&self, keys: &[&[u8]], deadline: Deadline) -> Result<Vec<LiveKey>, Trouble> {
        let read = async {
            self.0.client.sync("/").await?;
            try_join_all(keys.iter().map(|key| self.read_node(key))).await
        };
        self.0.await_response(deadline, read).await
    }

    async fn read_past(
        &self,
        keys: &[(&[u8], i64)],
        _: i64,
        deadline: Deadline,
    ) -> Result<Vec<Option<LiveKey>>, Trouble> {
        let read = async {
            let nodes = keys.iter().map(|(key, zxid)| Ok((parse_path(key)?, *zxid)));
            let nodes = nodes.collect::<Result<Vec<_>, Error>>()?;
            let paths: BTreeSet<&str> = nodes.iter().flat_map(|(path, _)| list_ancestors(path)).collect();
            // Children first: a parent that is read later has counted the deletions that they show.
            let stats = self.read_stats(paths.into_iter().rev()).await?;
            let lacking = find_never_created(&nodes, &stats).into_iter();
            Ok::<_, Error>(lacking.map(|lacks| lacks.then_some(LiveKey::Absent)).collect())
        };
        self.0.await_response(deadline, read).await
    }

    async fn list_some(&self, deadline: Deadline) -> Result<Vec<(Vec<u8>, KeyState)>, Trouble> {
        let client = &self.0.client;
        let list = async {
            if client.check_stat("/").await?.is_none_or(|root| root.num_children > MOST_LISTED_CHILDREN) {
                return Err(Error::BadArguments(&"the root has too many children to list"));
            }
            let children = client.list_children("/").await?;
            let paths: Vec<String> =
                children.iter().take(MAX_OPERATIONS).map(|name| format!("/{name}")).collect();
            let stats = self.read_stats(paths.iter().map(String::as_str)).await?;
            let created = stats
                .into_iter()
                .filter_map(|(path, stat)| Some((path, stat.filter(|stat| stat.czxid > 0)?)));
            Ok(created
                .map(|(path, stat)| (path.as_bytes().to_vec(), describe_node(KeyContent::default(), &stat)))
                .collect())
        };
        self.0.await_response(deadline, list).await
    }

    async fn write(
        &self,
        _: &Consent,
        writes: &[KeyWrite<'_>],
        deadline: Deadline,
    ) -> Result<WriteOutcome, Trouble> {
        let write = async {
            self.commit(writes).await.map(WriteOutcome::Written).or_else(|error| judge_error(error, writes))
        };
        self.0.await_response(deadline, write).await
    }

    async fn change_acl(
        &self,
        _: &Consent,
        change: AclChange<'_>,
        deadline: Deadline,
    ) -> Result<bool, Trouble> {
        let client = &self.0.client;
        let replace = async {
            let path = parse_path(change.key)?;
            let (acl, stat) = match client.get_acl(path).await {
                Err(Error::NoNode | Error::NoAuth) => return Ok(false),
                read => read?,
            };
            let acl = decode_acl(&acl);
            let is_expected = change.from.map_or(stat.aversion == 0, |from| is_same_acl(from, &acl));
            if !is_expected || stat.czxid > change.written_at {
                return Ok(is_same_acl(&acl, change.to));
            }
            match client.set_acl(path, &encode_acl(change.to), Some(stat.aversion)).await {
                Err(Error::NoNode | Error::BadVersion) => Ok(false),
                written => written.map(|_| true),
            }
        };
        self.0.await_response(deadline, replace).await
    }

    /// Only a creation raises it. No read sees a child that the same multi deletes, but a recursive watch gets both events.
    async fn raise_counter(
        &self,
        _: &Consent,
        parent: &[u8],
        next: i64,
        deadline: Deadline,
    ) -> Result<Counter, Trouble> {
        // With a path of 100 bytes, their request has 56 KiB.
        const CHILDREN_AT_A_TIME: i64 = 200;
        let client = &self.0.client;
        let raise = async {
            let path = parse_path(parent)?;
            let stat = client.check_stat(path).await?.ok_or(Error::NoNode)?;
            let missing = next - count_children_made(&stat);
            if !(1..=Counter::MOST_BEHIND).contains(&missing) {
                return Ok(if missing > 0 { Counter::OutOfReach } else { Counter::Reached });
            }
            let mut multi = client.new_multi_writer();
            for child in
                (0..missing.min(CHILDREN_AT_A_TIME)).map(|number| format!("{path}/quorate-count-{number}"))
            {
                multi.add_create(&child, b"", &CreateMode::Persistent.with_acls(Acls::anyone_all()))?;
                multi.add_delete(&child, None)?;
            }
            Ok(multi.commit().await.map(|_| Counter::Raised)?)
        };
        let judge = async {
            match raise.await {
                Err(Error::NoNode | Error::NoAuth | Error::NodeExists | Error::QuotaExceeded) => {
                    Ok(Counter::OutOfReach)
                }
                other => other,
            }
        };
        self.0.await_response(deadline, judge).await
    }

    async fn add_identity(&self, password: &str, deadline: Deadline) -> Result<(), Trouble> {
        let login = format!("quorate-restore:{password}");
        self.0.await_response(deadline, self.0.client.auth("digest", login.as_bytes())).await
    }

    async fn close(self: Box<Self>, deadline: Deadline) {
        self.0.close(deadline).await;
    }
}
