//! A member of the config file: its host, its service and its addresses.

use super::raw::{RawMember, RawService};
use super::{ConfigSource, validate, values};
use crate::address::redact_credentials;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::host::HostSpec;
use crate::nearest::closest_match;
use crate::profile::ClientProtocol;
use crate::service::ServiceManager;
use crate::target::DeclaredMember;
use toml::Spanned;

/// The setting `clusters.{cluster}.members.{name}.{key}`.
#[derive(Clone, Copy)]
struct MemberKey<'a> {
    cluster: &'a str,
    name: &'a str,
    key: &'a str,
}

impl ConfigSource<'_> {
    pub(super) fn parse_member(
        &self,
        cluster: &str,
        name: &str,
        backend: BackendKind,
        raw: RawMember,
    ) -> Result<DeclaredMember, Failure> {
        let tunnel = raw.host.as_ref().filter(|host| host.get_ref().tunnel);
        if let Some(host) = tunnel.filter(|host| host.get_ref().ssh.is_none() || raw.endpoint.is_none()) {
            let message = format!(
                "clusters.{cluster}.members.{name}.host: a tunnel needs `ssh` and the member's `endpoint`"
            );
            return Err(self.failure_at(host.span(), message));
        }
        let has_tunnel = tunnel.is_some();
        let host = match raw.host {
            None => None,
            Some(host) => Some(match (host.get_ref().local, host.get_ref().ssh.clone()) {
                (true, None) if host.get_ref().sudo => {
                    let message = format!("clusters.{cluster}.members.{name}.host: `sudo` needs `ssh`");
                    return Err(self
                        .failure_at(host.span(), message)
                        .hint("for this machine, remove `sudo`, and run quorate itself with sudo"));
                }
                (true, None) => HostSpec::Local,
                (false, Some(ssh)) => HostSpec::over_ssh(ssh, host.get_ref().sudo),
                _ => {
                    let message =
                        format!("clusters.{cluster}.members.{name}.host: one of `local` and `ssh` is needed");
                    return Err(self
                        .failure_at(host.span(), message)
                        .hint("write { local = true } or { ssh = \"user@host\" }"));
                }
            }),
        };
        let service = raw.service.map(|service| self.parse_service(cluster, name, &service)).transpose()?;
        // Metrics pages are HTTP on every backend.
        let endpoint = self.parse_member_url(
            MemberKey { cluster, name, key: "endpoint" },
            backend.profile().client.protocol,
            raw.endpoint,
        )?;
        let metrics = self.parse_member_url(
            MemberKey { cluster, name, key: "metrics" },
            ClientProtocol::Http,
            raw.metrics,
        )?;
        if metrics.is_some() && endpoint.is_none() {
            let message =
                format!("clusters.{cluster}.members.{name}.metrics: the member of this address is unknown");
            return Err(Failure::usage(format!("{}: {message}", self.path.display()))
                .hint("give the member's `endpoint` too"));
        }
        let admin = self.parse_member_url(
            MemberKey { cluster, name, key: "admin" },
            ClientProtocol::Http,
            raw.admin,
        )?;
        let peer_url = raw.peer_url;
        if let Some(Err(why)) = peer_url.as_ref().map(|text| crate::site::parse_peer_urls(backend, text)) {
            let key = format!("clusters.{cluster}.members.{name}.peer_url");
            return Err(Failure::usage(format!("{}: {key}: {why}", self.path.display())));
        }
        Ok(DeclaredMember {
            peer_url,
            zone: raw.zone,
            endpoint,
            metrics,
            admin,
            data_dir: raw.data_dir,
            wal_dir: raw.wal_dir,
            log: raw.log,
            program: raw.program,
            host,
            has_tunnel,
            service,
            peers: Default::default(),
            bootstraps_alone: None,
        })
    }

    fn parse_service(
        &self,
        cluster: &str,
        name: &str,
        raw: &Spanned<RawService>,
    ) -> Result<ServiceManager, Failure> {
        let shapes = format!("write {}", validate::SERVICE_SHAPES);
        let known = || ServiceManager::all_keys().into_iter().map(|(key, _)| key);
        let given = &raw.get_ref().0;
        if let Some(key) = given.keys().find(|key| known().all(|known| known != key.get_ref())) {
            let failure = self.failure_at(
                key.span(),
                format!("clusters.{cluster}.members.{name}.service: unknown key `{}`", key.get_ref()),
            );
            return Err(failure.hint(
                closest_match(key.get_ref(), known())
                    .map_or_else(|| shapes.clone(), |key| format!("write `{key}` instead")),
            ));
        }
        let given: Vec<(&str, &str)> =
            given.iter().map(|(key, value)| (key.get_ref().as_str(), value.as_str())).collect();
        ServiceManager::from_keys(&given).ok_or_else(|| {
            let message = format!("clusters.{cluster}.members.{name}.service: incomplete or ambiguous");
            self.failure_at(raw.span(), message).hint(shapes)
        })
    }

    fn parse_member_url(
        &self,
        MemberKey { cluster, name, key }: MemberKey<'_>,
        protocol: ClientProtocol,
        url: Option<Spanned<String>>,
    ) -> Result<Option<String>, Failure> {
        let Some(url) = url else { return Ok(None) };
        let span = url.span();
        let url = url.into_inner();
        // Prometheus shows the address with this path.
        let url = url
            .strip_suffix("/metrics")
            .filter(|_| key == "metrics")
            .map_or_else(|| url.clone(), str::to_owned);
        match values::parse_address(protocol, &url) {
            Ok(_) => Ok(Some(url)),
            Err(reason) => {
                let message = format!(
                    "clusters.{cluster}.members.{name}.{key}: `{}`: {reason}",
                    redact_credentials(&url)
                );
                let failure = self.failure_at(span, message);
                // ZooKeeper's reason says itself what to write.
                Err(if protocol == ClientProtocol::Session {
                    failure
                } else {
                    failure.hint("write https://HOST:PORT")
                })
            }
        }
    }
}
