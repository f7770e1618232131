//! The AdminServer's command `snapshot`, 3.9 and later: the server writes a snapshot to its own disk and sends it.

use super::Zookeeper;
use super::admin_server::DEFAULT_ADMIN_PORT;
use super::parse;
use crate::backend::snapshots::{SnapshotSource, SnapshotStream, Snapshots};
use crate::error::{ErrorChain, format_err};
use crate::facts::{Trouble, TroubleKind};
use crate::target::{Auth, Secret};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::{HttpClient, HttpStream};
use async_trait::async_trait;
use std::time::Duration;

#[async_trait(?Send)]
impl Snapshots for Zookeeper {
    async fn open_stream(
        &self,
        endpoint: &str,
        _: SnapshotSource,
        connect: Deadline,
        idle: Duration,
    ) -> Result<Box<dyn SnapshotStream>, Trouble> {
        let admin = self.admin_address(endpoint)?;
        let http = HttpClient::with_credentials(&self.connection.credentials)?;
        let url = format!("{}/commands/snapshot?streaming=true", admin.url());
        // Without a user, the server knows us by our address.
        let login = match self.connection.credentials.login_for(&admin) {
            Some(Auth::Password { user, password, .. } | Auth::Sasl { user, password, .. }) => {
                Secret::new(format!("digest {user}:{}", password.expose()))
            }
            Some(Auth::Token { .. } | Auth::Kerberos(_)) | None => Secret::new("ip address"),
        };
        http.get(&format!("{}/commands/ruok", admin.url()), connect).await.map_err(|trouble| {
            let detail =
                format!("its AdminServer does not answer at {} ({})", admin.url(), trouble.kind.name());
            Trouble::new(TroubleKind::AddressUnknown, detail)
        })?;
        let request = http.open_stream(&url, Some(("Authorization", login.expose())));
        let answer = Deadline::after(idle).run(request).await.unwrap_or_else(|| {
            Err(Trouble::new(TroubleKind::NoAnswer, "the AdminServer sent no snapshot in time"))
        })?;
        let position = answer.header("last_zxid").and_then(parse_zxid);
        match (answer.status(), position) {
            (200, Some(zxid)) => Ok(Box::new(AdminStream { answer, zxid, idle }) as Box<dyn SnapshotStream>),
            (status, _) => Err(explain_refusal(status, answer, idle).await),
        }
    }
}

impl Zookeeper {
    fn admin_address(&self, endpoint: &str) -> Result<Address, Trouble> {
        let unusable = |why: ErrorChain| Trouble::new(TroubleKind::NoAddress, why);
        let client = self.member_address(endpoint).map_err(unusable)?;
        let members = self.connection.target.members.values();
        let is_member = |url: &String| self.member_address(url).is_ok_and(|address| address == client);
        let declared = members.filter(|member| member.endpoint.as_ref().is_some_and(is_member));
        match declared.filter_map(|member| member.admin.as_deref()).next() {
            Some(url) => Address::parse(url, false, DEFAULT_ADMIN_PORT).map_err(unusable),
            None => Ok(Address { tls: false, port: DEFAULT_ADMIN_PORT, ..client }),
        }
    }
}

fn parse_zxid(text: &str) -> Option<u64> {
    u64::from_str_radix(text.strip_prefix("0x")?, 16).ok()
}

async fn explain_refusal(status: u16, answer: HttpStream, idle: Duration) -> Trouble {
    let body = match answer.read_all(Deadline::after(idle)).await {
        Ok(answer) => answer.body,
        Err(trouble) => return trouble,
    };
    let why = parse::parse_admin_answer(&body).err().unwrap_or_else(|| format_err!("HTTP status {status}"));
    match status {
        401 | 403 => Trouble::new(TroubleKind::PermissionDenied, why),
        _ => Trouble::new(TroubleKind::ServerError, why),
    }
}

struct AdminStream {
    answer: HttpStream,
    zxid: u64,
    idle: Duration,
}

#[async_trait(?Send)]
impl SnapshotStream for AdminStream {
    fn announced_bytes(&self) -> Option<u64> {
        self.answer.header("snapshot_size").and_then(|size| size.parse().ok())
    }

    fn position(&self) -> Option<u64> {
        Some(self.zxid)
    }

    async fn next(&mut self, into: &mut Vec<u8>) -> Result<bool, Trouble> {
        self.answer.read_piece(into, Deadline::after(self.idle)).await
    }
}
