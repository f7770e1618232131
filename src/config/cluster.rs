//! A cluster of the config file: its endpoints, credentials and backups.

use super::raw::RawCluster;
use super::{ClusterConfig, ClusterGate, ConfigSource, RetiredMember, SaslSettings, endpoints, values};
use crate::address::redact_credentials;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::format::kubernetes;
use crate::repository::{Recipients, is_bucket};
use crate::target::{LockScope, TlsFiles};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use toml::Spanned;

impl ConfigSource<'_> {
    pub(super) fn parse_cluster(
        &self,
        name: &str,
        line: usize,
        raw: RawCluster,
        gate: ClusterGate,
    ) -> Result<ClusterConfig, Failure> {
        let given = raw.backend.get_ref();
        let backend = BackendKind::from_name(given).ok_or_else(|| {
            self.failure_at(
                raw.backend.span(),
                format!("clusters.{name}.backend: `{given}` is not a backend"),
            )
            .hint(format!("write {}", BackendKind::list_names("\"")))
        })?;
        let containers = self.parse_containers(name, &raw)?;
        let (addresses, urls) =
            raw.endpoints.split_at(if containers.is_some() { 0 } else { raw.endpoints.len() });
        let mut endpoints: Vec<String> = urls.iter().map(|url| url.get_ref().clone()).collect();
        let mut listed = BTreeSet::new();
        let mut chroot = None;
        // A password may contain a comma, and must not be shown in parts.
        let split = |list: &str| match list.contains('@') || list.trim().is_empty() {
            true => vec![list.to_owned()],
            false => endpoints::split_list(list).collect(),
        };
        for (span, mut endpoint) in
            addresses.iter().flat_map(|list| std::iter::repeat(list.span()).zip(split(list.get_ref())))
        {
            if backend.profile().client.has_key_tree {
                endpoints::take_chroot(&mut endpoint, &mut chroot).map_err(|why| {
                    self.failure_at(span.clone(), format!("clusters.{name}.endpoints: {why}"))
                })?;
            }
            if !listed.insert(endpoint.clone()) {
                let message =
                    format!("clusters.{name}.endpoints: `{}` is listed twice", redact_credentials(&endpoint));
                return Err(self.failure_at(span, message).hint("list each endpoint once"));
            }
            values::parse_endpoint(backend, &endpoint).map_err(|reason| {
                let endpoint = redact_credentials(&endpoint);
                self.failure_at(span, format!("clusters.{name}.endpoints: `{endpoint}`: {reason}"))
            })?;
            endpoints.push(endpoint);
        }
        if endpoints.is_empty() {
            let message = format!("clusters.{name}.endpoints: the list is empty");
            return Err(self
                .failure_at(raw.backend.span(), message)
                .hint("write at least one, such as \"https://10.0.0.1:2379\""));
        }
        let mut members = BTreeMap::new();
        let mut retired = BTreeMap::new();
        for (key, mut entry) in raw.members {
            let run = entry.retired.take();
            let member = self.parse_member(name, &key, backend, entry)?;
            match run {
                Some(run) => _ = retired.insert(key, RetiredMember { run, member }),
                None => _ = members.insert(key, member),
            }
        }
        let misplaced = match backend {
            BackendKind::Consul => None,
            BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault => {
                raw.namespace.as_ref().or(raw.partition.as_ref())
            }
        };
        if let Some(key) = misplaced {
            return Err(self.failure_at(
                key.span(),
                format!("clusters.{name}: only Consul has a namespace and a partition"),
            ));
        }
        let mut places = BTreeMap::new();
        let mut place = |key, span: Option<Range<usize>>| {
            if let Some(span) = span {
                places.insert(key, format!("{}: clusters.{name}.{key}", self.format_location(span)));
            }
        };
        place("tls.ca", raw.tls.ca.as_ref().map(Spanned::span));
        place("tls.cert", raw.tls.cert.as_ref().map(Spanned::span));
        place("tls.key", raw.tls.key.as_ref().map(Spanned::span));
        place("tls.keystore_password_file", raw.tls.keystore_password_file.as_ref().map(Spanned::span));
        place("tls.truststore_password_file", raw.tls.truststore_password_file.as_ref().map(Spanned::span));
        place("auth.jaas_file", raw.auth.jaas_file.as_ref().map(Spanned::span));
        place("auth.keytab", raw.auth.keytab.as_ref().map(Spanned::span));
        place("auth.user", raw.auth.user.as_ref().map(Spanned::span));
        place("auth.password_file", raw.auth.password_file.as_ref().map(Spanned::span));
        place("auth.token_file", raw.auth.token_file.as_ref().map(Spanned::span));
        Ok(ClusterConfig {
            line,
            places,
            backend,
            endpoints,
            containers,
            tls: TlsFiles {
                ca: raw.tls.ca.map(|p| self.resolve_path(p.get_ref())),
                cert: raw.tls.cert.map(|p| self.resolve_path(p.get_ref())),
                key: raw.tls.key.map(|p| self.resolve_path(p.get_ref())),
                keystore_password: raw.tls.keystore_password_file.map(|p| self.resolve_path(p.get_ref())),
                truststore_password: raw.tls.truststore_password_file.map(|p| self.resolve_path(p.get_ref())),
                server_name: raw.tls.server_name,
                insecure_skip_verify: raw.tls.insecure_skip_verify,
                ..TlsFiles::default()
            },
            user: raw.auth.user.map(Spanned::into_inner),
            password_file: raw.auth.password_file.map(|p| self.resolve_path(p.get_ref())),
            token_file: raw.auth.token_file.map(|p| self.resolve_path(p.get_ref())),
            sasl: SaslSettings {
                jaas_file: raw.auth.jaas_file.map(|p| self.resolve_path(p.get_ref())),
                keytab: raw.auth.keytab.map(|p| self.resolve_path(p.get_ref())),
                uses_ticket_cache: raw.auth.kerberos,
                server_principal: raw.auth.server_principal,
            },
            lock_scope: LockScope {
                chroot,
                namespace: raw.namespace.map(Spanned::into_inner),
                partition: raw.partition.map(Spanned::into_inner),
            },
            kubernetes_prefix: raw
                .kubernetes_prefix
                .map(|prefix| kubernetes::normalize_prefix(prefix.get_ref())),
            snapshots: raw
                .snapshots
                .map(|place| if is_bucket(&place) { place } else { self.resolve_path(&place) }),
            encrypt_to: raw.encrypt_to.into_iter().map(|text| self.resolve_recipient(text)).collect(),
            keep: raw.keep.map(|keep| self.parse_keep(name, &keep)).transpose()?,
            accept: self.parse_accepted(name, &raw.accept)?,
            baseline: raw.baseline.map(|path| self.resolve_path(&path)),
            members,
            retired,
            retired_endpoints: self.parse_retired_endpoints(name, backend, raw.retired_endpoints)?,
            gate,
        })
    }

    fn resolve_recipient(&self, text: String) -> String {
        if Recipients::is_key(&text) { text } else { self.resolve_path(text.as_ref()).display().to_string() }
    }
}
