//! A ZooKeeper server with Kerberos does not start without its KDC. quorate's own login shows whether that answers.

use crate::backend::OpenError;
use crate::backend::zookeeper::Zookeeper;
use crate::error::ErrorChain;
use crate::target::Target;
use crate::transport::Deadline;
use std::time::Duration;

const KDC_TIMEOUT: Duration = Duration::from_secs(10);

pub const REPAIR_KERBEROS: &str =
    "Repair that, and run this command again. A server with Kerberos needs the KDC for its start too.";

/// `None` if the login is not with Kerberos. Else the service that the ticket is for, or why there is none.
pub async fn request_ticket(target: &Target) -> Result<Option<Result<String, ErrorChain>>, OpenError> {
    let Some(login) = target.auth.as_ref().and_then(|auth| auth.as_kerberos()) else { return Ok(None) };
    let service = name_service(login.server_principal.as_deref().unwrap_or("zookeeper"));
    let tickets = Zookeeper::open(target.clone())?.check_tickets(Deadline::after(KDC_TIMEOUT)).await;
    Ok(Some(tickets.map(|()| service).map_err(crate::facts::Trouble::without_kind)))
}

/// The first part of a principal.
pub(crate) fn name_service(principal: &str) -> String {
    principal.split(['/', '@']).next().unwrap_or_default().to_owned()
}
