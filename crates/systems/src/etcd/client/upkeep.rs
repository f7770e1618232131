//! Calls of upkeep to single members, and what a member is busy with.

use super::connect::await_response;
use super::{Etcd, http_pages, parse, parse_address};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::format::prometheus::PrometheusPage;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::HttpClient;
use etcd_client::{AlarmAction, AlarmOptions, AlarmType};

const DEFRAGMENTING: &str = "etcd_disk_defrag_inflight";
const CALLS_BEGUN: &str = "grpc_server_started_total";
const CALLS_ENDED: &str = "grpc_server_handled_total";
/// Snapshots that raft sends to a member that is too far behind.
const TRANSFERS: [&str; 2] =
    ["etcd_network_snapshot_send_inflights_total", "etcd_network_snapshot_receive_inflights_total"];

/// A member's activity according to its metrics, which it also serves while its database is locked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Activity {
    pub is_defragmenting: bool,
    /// Whether it sends a snapshot to a client, or to or from a member; `None` if its metrics do not count calls.
    pub has_open_snapshot: Option<bool>,
}

impl Etcd {
    pub async fn fetch_activity(&self, endpoint: &str, deadline: Deadline) -> Result<Activity, Trouble> {
        let address =
            parse_address(endpoint).map_err(|reason| Trouble::new(TroubleKind::DnsFailure, reason))?;
        self.read_activity(&address, &HttpClient::with_credentials(&self.connection.credentials)?, deadline)
            .await
    }

    pub(super) async fn read_activity(
        &self,
        address: &Address,
        http: &HttpClient,
        deadline: Deadline,
    ) -> Result<Activity, Trouble> {
        let url = self.declared_metrics_url(address).unwrap_or_else(|| address.url());
        let page = http.get_matching_lines(&format!("{url}/metrics"), is_activity_line, deadline).await;
        Ok(parse_activity(&String::from_utf8_lossy(&http_pages::require_page(page)?.body)))
    }

    /// Defragments this very member: behind a shared address, both calls take one connection.
    pub async fn defragment_member(
        &self,
        _: &Consent,
        endpoint: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let client = self.client_for(endpoint, deadline).await?;
        let mut maintenance = client.maintenance_client();
        let status = parse::parse_status(&await_response(deadline, maintenance.status()).await?);
        if status.member_id != id {
            let detail = format!("member {} answers at {endpoint}, not {id}", status.member_id);
            return Err(Trouble::new(TroubleKind::WrongService, detail));
        }
        await_response(deadline, maintenance.defragment()).await.map(drop)
    }

    /// Clears NOSPACE, whichever member raised it, and no other alarm.
    pub async fn disarm_nospace(
        &self,
        _: &Consent,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let client = self.client_for(endpoint, deadline).await?;
        let mut maintenance = client.maintenance_client();
        let raised =
            await_response(deadline, maintenance.alarm(AlarmAction::Get, AlarmType::None, None)).await?;
        for alarm in raised.alarms().iter().filter(|alarm| alarm.alarm() == AlarmType::Nospace) {
            let mut options = AlarmOptions::new();
            options.with_member(alarm.member_id());
            let disarm = maintenance.alarm(AlarmAction::Deactivate, AlarmType::Nospace, Some(options));
            await_response(deadline, disarm).await?;
        }
        Ok(())
    }
}

fn is_activity_line(line: &[u8]) -> bool {
    let begins = |name: &&str| line.starts_with(name.as_bytes());
    let is_snapshot_call = || String::from_utf8_lossy(line).contains("grpc_method=\"Snapshot\"");
    TRANSFERS.iter().chain(&[DEFRAGMENTING]).any(begins)
        || [CALLS_BEGUN, CALLS_ENDED].iter().any(begins) && is_snapshot_call()
}

fn parse_activity(text: &str) -> Activity {
    let page = PrometheusPage::parse(text, |_| true);
    let sum = |name: &str| page.sum_values(name).unwrap_or_default();
    let is_transferring = TRANSFERS.iter().any(|name| sum(name) > 0.0);
    Activity {
        is_defragmenting: sum(DEFRAGMENTING) > 0.0,
        has_open_snapshot: page
            .sum_values(CALLS_BEGUN)
            .map(|begun| is_transferring || begun > sum(CALLS_ENDED)),
    }
}
