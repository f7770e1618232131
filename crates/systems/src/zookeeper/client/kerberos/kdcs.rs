//! The KDCs of a realm. The library waits for each in turn, so a silent first one would take the whole time of a check.

use super::error::KerberosError;
use super::tickets::Ticket;
use futures_util::FutureExt;
use futures_util::stream::{FuturesUnordered, StreamExt};
use krb5::{AsyncKdcClient, ClientError, KdcClient, Krb5Conf, Principal};
use std::time::Duration;

const KDC_TIMEOUT: Duration = Duration::from_secs(3);
/// After so long, the next KDC is asked too.
const PATIENCE: Duration = Duration::from_millis(250);
/// Enough for two realms with four KDCs each.
const MAX_ORDERS: usize = 16;
/// KDC_ERR_SVC_UNAVAILABLE: the KDC cannot reach its directory. `kinit` then asks the next one.
pub(super) const SERVICE_UNAVAILABLE: i32 = 29;

/// The one that has answered last is the first.
pub(super) struct Kdcs(Vec<KdcClient>);

impl Kdcs {
    pub(super) async fn find(settings: &Krb5Conf, realm: &str) -> Result<Kdcs, KerberosError> {
        let all = AsyncKdcClient::from_config(settings, realm).await?.into_client();
        let each: Vec<KdcClient> = all
            .kdcs()
            .iter()
            .map(|address| keep_only(&all, address))
            .collect::<Result<_, _>>()
            .map_err(|error| KerberosError::Other(error.to_string()))?;
        // With TCP, a closed port is known at once, and no answer is too long.
        Ok(Kdcs(
            each.into_iter().map(|kdc| kdc.with_udp_preference_limit(1).with_timeout(KDC_TIMEOUT)).collect(),
        ))
    }

    /// The first answer counts, also a refusal, unless that KDC only says that it cannot work now.
    pub(super) async fn ask<T, F: Future<Output = Result<T, ClientError>>>(
        &mut self,
        request: impl Fn(AsyncKdcClient) -> F,
    ) -> Result<T, ClientError> {
        let mut running = FuturesUnordered::new();
        let mut next = 0;
        loop {
            if let Some(kdc) = self.0.get(next) {
                running.push(request(AsyncKdcClient::new(kdc.clone())).map(move |answer| (next, answer)));
                next += 1;
            }
            let has_more = next < self.0.len();
            tokio::select! {
                Some((at, answer)) = running.next() => {
                    if !answer.as_ref().is_err_and(is_out_of_service) || !has_more && running.is_empty() {
                        self.0[..=at].rotate_right(1);
                        return answer;
                    }
                }
                () = tokio::time::sleep(PATIENCE), if has_more => {}
            }
        }
    }
}

/// The library takes "service unavailable" from a KDC of another realm as the answer, and does not say which one has sent it. So
/// this asks again with each other order of the KDCs on the way to `server`.
pub(super) async fn request_ticket(
    kdc: AsyncKdcClient,
    settings: &Krb5Conf,
    granting: &Ticket,
    server: &Principal,
) -> Result<Ticket, ClientError> {
    let mut answer = kdc.service_ticket(granting, server).await;
    let is_unavailable =
        |answer: &Result<_, _>| matches!(answer, Err(ClientError::Kdc { code: SERVICE_UNAVAILABLE, .. }));
    if !is_unavailable(&answer) || server.realm == granting.client.realm {
        return answer;
    }
    let mut orders = vec![kdc.into_client()];
    let between = settings.get_all(&["capaths", &granting.client.realm, &server.realm]);
    for realm in between.iter().flat_map(|realms| realms.split_whitespace()).chain([server.realm.as_str()]) {
        let Ok(found) = AsyncKdcClient::from_config(settings, realm).await else { continue };
        let kdcs = found.into_client().kdcs().to_vec();
        let rotate = |order: &KdcClient, first| {
            order.clone().with_realm_kdcs(realm, kdcs[first..].iter().chain(&kdcs[..first]))
        };
        orders = orders
            .iter()
            .flat_map(|order| (0..kdcs.len()).map(|first| rotate(order, first)))
            .take(MAX_ORDERS)
            .collect();
    }
    for order in orders.into_iter().skip(1) {
        answer = AsyncKdcClient::new(order).service_ticket(granting, server).await;
        if !is_unavailable(&answer) {
            break;
        }
    }
    answer
}

fn is_out_of_service(error: &ClientError) -> bool {
    matches!(error, ClientError::Unreachable { .. } | ClientError::Kdc { code: SERVICE_UNAVAILABLE, .. })
}

/// A client of one KDC that keeps `krb5.conf`, which has the paths to other realms and their KDCs. The library replaces the
/// KDCs only when a client changes its realm, so it goes through a realm without a name. Nothing is sent.
fn keep_only(all: &KdcClient, address: &str) -> Result<KdcClient, ClientError> {
    let client = all.clone().with_realm_kdcs("", [address]).with_realm_kdcs(all.realm(), [address]);
    client.for_realm("")?.for_realm(all.realm())
}
