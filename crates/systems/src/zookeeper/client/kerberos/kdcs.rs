//! The KDCs of a realm. The library waits for each in turn, so a silent first one would take the whole time of a check.

use super::error::KerberosError;
use futures_util::FutureExt;
use futures_util::stream::{FuturesUnordered, StreamExt};
use krb5::{AsyncKdcClient, ClientError, KdcClient, Krb5Conf};
use std::time::Duration;

const KDC_TIMEOUT: Duration = Duration::from_secs(3);
/// After so long, the next KDC is asked too.
const PATIENCE: Duration = Duration::from_millis(250);

/// The one that has answered last is the first.
pub(super) struct Kdcs(Vec<KdcClient>);

impl Kdcs {
    pub(super) async fn find(settings: &Krb5Conf, realm: &str) -> Result<Kdcs, KerberosError> {
        let all = AsyncKdcClient::from_config(settings, realm).await?.into_client();
        let defaults = settings.client_defaults(realm)?;
        let each = match all.kdcs() {
            // Only this client knows the paths to other realms.
            [] | [_] => vec![all],
            addresses => addresses
                .iter()
                .map(|address| KdcClient::new(realm, [address]).with_defaults(&defaults))
                .collect(),
        };
        // With TCP, a closed port is known at once, and no answer is too long.
        Ok(Kdcs(
            each.into_iter().map(|kdc| kdc.with_udp_preference_limit(1).with_timeout(KDC_TIMEOUT)).collect(),
        ))
    }

    /// Adds the KDCs that are needed for a server in another realm.
    pub(super) fn add_realm(&mut self, settings: &Krb5Conf, realm: &str) {
        let Ok(addresses) = settings.kdcs(realm) else { return };
        for kdc in self.0.iter_mut().filter(|kdc| kdc.realm() != realm) {
            *kdc = kdc.clone().with_realm_kdcs(realm, &addresses);
        }
    }

    /// The first answer counts, also a refusal.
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
                    if !matches!(answer, Err(ClientError::Unreachable { .. })) || !has_more && running.is_empty() {
                        self.0[..=at].rotate_right(1);
                        return answer;
                    }
                }
                () = tokio::time::sleep(PATIENCE), if has_more => {}
            }
        }
    }
}
