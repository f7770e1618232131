//! Calls of a recovery to single members, with and without a quorum. Ids are lower-case hex without leading zeros.

use super::connect::await_response;
use super::{Etcd, EtcdError, connect, parse, parse_address, snapshots};
use crate::backend::snapshots::SnapshotStream;
use crate::consent::Consent;
use crate::facts::{EtcdStatus, ReasonKind, Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::HttpClient;
use crate::transport::limits;
use etcd_client::{AlarmAction, AlarmOptions, AlarmType, Client, CompactionOptions, Error, GetOptions};
use std::time::Duration;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberEntry {
    pub id: String,
    /// Empty until it has started once.
    pub name: String,
    pub peer_urls: Vec<String>,
    /// Empty until it has started once.
    pub client_urls: Vec<String>,
    pub learner: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KvHash {
    pub hash: u32,
    /// Revision of the last compaction.
    pub compacted: i64,
}

impl Etcd {
    /// Logs in only if the server requires it, because a login needs a quorum.
    pub async fn fetch_status(&self, endpoint: &str, deadline: Deadline) -> Result<EtcdStatus, Trouble> {
        let question = async |client: Client| client.maintenance_client().status().await;
        self.call_without_quorum(endpoint, deadline, question)
            .await
            .map(|status| parse::parse_status(&status))
    }

    /// The cluster id and the member list of this server. Needs no quorum.
    pub async fn fetch_members(
        &self,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<(String, Vec<MemberEntry>), Trouble> {
        let question = async |client: Client| client.cluster_client().member_list().await;
        let list = self.call_without_quorum(endpoint, deadline, question).await?;
        let urls = list.members().iter().map(|member| member.peer_urls().len() + member.client_urls().len());
        limits::check_member_list(list.members().len(), urls.sum())?;
        let cluster = list.header().map_or_else(String::new, |header| parse::format_id(header.cluster_id()));
        let members = list.members().iter().map(|member| MemberEntry {
            id: parse::format_id(member.id()),
            name: member.name().to_owned(),
            peer_urls: member.peer_urls().to_vec(),
            client_urls: member.client_urls().to_vec(),
            learner: member.is_learner(),
        });
        Ok((cluster, members.collect()))
    }

    /// The cluster id from a client or peer port; `None` if no etcd answers. Does not log in, because this must work without a
    /// quorum.
    pub async fn fetch_cluster_id(&self, url: &str, deadline: Deadline) -> Result<Option<String>, Trouble> {
        let client = self.client_without_login(url, deadline).await?;
        let trouble = match await_response(deadline, client.maintenance_client().status()).await {
            Ok(status) => return Ok(Some(parse::parse_status(&status).cluster_id)),
            Err(trouble) if is_unreachable(&trouble) => return Err(trouble),
            Err(trouble) => trouble,
        };
        if is_login_refusal(&trouble) {
            return cluster_id_from_watch(&client, deadline).await.map(Some);
        }
        match self.cluster_id_from_peer_page(url, deadline).await {
            Ok(Some(id)) => Ok(Some(id)),
            Err(_) if !is_unanswered(&trouble) => Err(trouble),
            other => other,
        }
    }

    /// The id in the headers of `/members`, which a peer port serves without a login.
    async fn cluster_id_from_peer_page(
        &self,
        url: &str,
        deadline: Deadline,
    ) -> Result<Option<String>, Trouble> {
        let http = HttpClient::with_credentials(&self.connection.credentials)?;
        let address = Address::parse(url, false, 2380)
            .map_err(|reason| Trouble::new(TroubleKind::DnsFailure, reason))?;
        let page = http.get(&format!("{}/members", address.url()), deadline).await?;
        Ok(page.header("x-etcd-cluster-id").map(|id| id.trim_start_matches('0').to_owned()))
    }

    /// `connect` limits the time until the first message, and `idle` that of each later one.
    pub async fn open_snapshot(
        &self,
        endpoint: &str,
        connect: Deadline,
        idle: Duration,
    ) -> Result<Box<dyn SnapshotStream>, Trouble> {
        // A server that requires a login refuses only in the stream.
        let begin = async |client: Client| {
            let messages = await_response(connect, client.maintenance_client().snapshot()).await?;
            snapshots::start_stream(messages, connect, idle).await
        };
        self.log_in_if_refused(endpoint, connect, begin).await
    }

    /// Writes a key and reads it back with a quorum. Returns how often the key was written since its creation.
    pub async fn verify_write(
        &self,
        _: &Consent,
        endpoint: &str,
        key: &str,
        value: &str,
        deadline: Deadline,
    ) -> Result<i64, Trouble> {
        let client = self.client_for(endpoint, deadline).await?;
        await_response(deadline, client.kv_client().put(key, value, None)).await?;
        let read = await_response(deadline, client.kv_client().get(key, None)).await?;
        let written = read.kvs().first().filter(|pair| pair.value() == value.as_bytes());
        written.map(etcd_client::KeyValue::version).ok_or_else(|| {
            Trouble::new(TroubleKind::ServerError, "the value read back differs from the one written")
        })
    }

    /// How often the key was written since its creation; 0 if it does not exist. Needs no quorum.
    pub async fn fetch_key_version(
        &self,
        endpoint: &str,
        key: &str,
        deadline: Deadline,
    ) -> Result<i64, Trouble> {
        let question = async |client: Client| {
            client.kv_client().get(key, Some(GetOptions::new().with_serializable())).await
        };
        let read = self.call_without_quorum(endpoint, deadline, question).await?;
        Ok(read.kvs().first().map_or(0, etcd_client::KeyValue::version))
    }

    pub async fn delete_key(
        &self,
        _: &Consent,
        endpoint: &str,
        key: &str,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let client = self.client_for(endpoint, deadline).await?;
        await_response(deadline, client.kv_client().delete(key, None)).await.map(drop)
    }

    /// Removes all revisions below this one. It is not an error if they are already removed.
    pub async fn compact_history(
        &self,
        _: &Consent,
        endpoint: &str,
        revision: u64,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let client = self.client_for(endpoint, deadline).await?;
        let options = CompactionOptions::new().with_physical();
        let revision = i64::try_from(revision).unwrap_or(0);
        match await_response(deadline, client.kv_client().compact(revision, Some(options))).await {
            Err(trouble) if EtcdError::Compacted.is_cause_of(&trouble) => Ok(()),
            other => other.map(drop),
        }
    }

    /// Rewrites the database without its free pages. The server does not answer meanwhile.
    pub async fn defragment(&self, _: &Consent, endpoint: &str, deadline: Deadline) -> Result<(), Trouble> {
        let client = self.client_for(endpoint, deadline).await?;
        let mut maintenance = client.maintenance_client();
        await_response(deadline, maintenance.defragment()).await.map(drop)
    }

    pub async fn fetch_hash(
        &self,
        endpoint: &str,
        revision: u64,
        deadline: Deadline,
    ) -> Result<KvHash, Trouble> {
        let revision = i64::try_from(revision).unwrap_or(0);
        let question = async |client: Client| client.maintenance_client().hash_kv(revision).await;
        let hashed = self.call_without_quorum(endpoint, deadline, question).await?;
        Ok(KvHash { hash: hashed.hash(), compacted: hashed.compact_version() })
    }

    /// Ids of the members with an alarm. Needs a quorum.
    pub async fn fetch_alarmed_members(
        &self,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<Vec<String>, Trouble> {
        let client = self.client_for(endpoint, deadline).await?;
        let mut maintenance = client.maintenance_client();
        let asked = maintenance.alarm(AlarmAction::Get, AlarmType::None, None);
        let alarms = await_response(deadline, asked).await?;
        Ok(alarms.alarms().iter().map(|alarm| parse::format_id(alarm.member_id())).collect())
    }

    pub async fn disarm_alarms(
        &self,
        _: &Consent,
        endpoint: &str,
        member: &str,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let client = self.client_for(endpoint, deadline).await?;
        let id = u64::from_str_radix(member, 16)
            .map_err(|_| Trouble::new(TroubleKind::ServerError, format!("{member} is not a member id")))?;
        let mut maintenance = client.maintenance_client();
        for alarm in [AlarmType::Nospace, AlarmType::Corrupt] {
            let mut options = AlarmOptions::new();
            options.with_member(id);
            await_response(deadline, maintenance.alarm(AlarmAction::Deactivate, alarm, Some(options)))
                .await?;
        }
        Ok(())
    }

    /// With authentication on, only the role `root` may list the users.
    pub(super) async fn require_root_role(&self, endpoint: &str, deadline: Deadline) -> Result<(), Trouble> {
        let mut client = self.client_for(endpoint, deadline).await?;
        await_response(deadline, client.user_list()).await.map(drop)
    }

    /// For calls that need no quorum. A login needs one: it is used only if the server refuses the call without it.
    pub(super) async fn call_without_quorum<T>(
        &self,
        endpoint: &str,
        deadline: Deadline,
        question: impl AsyncFn(Client) -> Result<T, Error>,
    ) -> Result<T, Trouble> {
        let call = async |client: Client| await_response(deadline, question(client)).await;
        self.log_in_if_refused(endpoint, deadline, call).await
    }

    async fn log_in_if_refused<T>(
        &self,
        endpoint: &str,
        deadline: Deadline,
        call: impl AsyncFn(Client) -> Result<T, Trouble>,
    ) -> Result<T, Trouble> {
        match call(self.client_without_login(endpoint, deadline).await?).await {
            Err(trouble) if is_login_refusal(&trouble) && self.connection.credentials.has_login() => {
                call(self.client_for(endpoint, deadline).await?).await
            }
            other => other,
        }
    }

    pub(super) async fn client_without_login(
        &self,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<Client, Trouble> {
        let address =
            parse_address(endpoint).map_err(|reason| Trouble::new(TroubleKind::DnsFailure, reason))?;
        connect::connect_without_login(&address, &self.connection.credentials, deadline).await
    }
}

/// The header of a watch response names the cluster, also where the watch itself is refused because there is no login
/// (server/etcdserver/api/v3rpc/watch.go, `recvLoop`).
async fn cluster_id_from_watch(client: &Client, deadline: Deadline) -> Result<String, Trouble> {
    let mut watch = await_response(deadline, client.watch_client().watch("health", None)).await?;
    let response = await_response(deadline, watch.message()).await?;
    let header = response.as_ref().and_then(|response| response.header());
    header.map(|header| parse::format_id(header.cluster_id())).ok_or_else(|| {
        Trouble::new(TroubleKind::Unauthenticated, "it requires a login and does not report its cluster")
    })
}

fn is_login_refusal(trouble: &Trouble) -> bool {
    // Some refusals have other codes (rpctypes): a snapshot without a login is an invalid argument, and a certificate
    // whose name is no user's a failed precondition.
    matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied)
        || ["user name is empty", "user name not found", "user not found"]
            .iter()
            .any(|refusal| trouble.detail.as_str().contains(refusal))
}

/// Whether the member is running, but cannot check a login without a quorum.
pub fn is_login_without_quorum(trouble: &Trouble) -> bool {
    trouble.detail.is(ReasonKind::LoginUnanswered)
}

/// Whether there was no connection at all.
pub fn is_unreachable(trouble: &Trouble) -> bool {
    matches!(
        trouble.kind,
        TroubleKind::ConnectionRefused
            | TroubleKind::HostUnreachable
            | TroubleKind::ConnectTimeout
            | TroubleKind::DnsFailure
            | TroubleKind::NoAddress
    )
}

/// Whether a connection was accepted but ended without an answer from etcd, as by a proxy without a server. It may be closed or
/// reset, also during a handshake, or end after an error page.
pub fn is_unanswered(trouble: &Trouble) -> bool {
    matches!(
        trouble.kind,
        TroubleKind::EmptyReply
            | TroubleKind::ConnectionReset
            | TroubleKind::Garbage
            | TroubleKind::WrongService
            | TroubleKind::TlsFailure
            | TroubleKind::TlsOnPlaintext
    )
}
