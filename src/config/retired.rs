//! Members and addresses that have left a cluster. They are only asked whether they serve a second one.

use super::{ClusterConfig, ConfigSource, values};
use crate::address::redact_credentials;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::target::DeclaredMember;
use std::collections::BTreeMap;
use toml::Spanned;

#[derive(Debug, Clone)]
pub struct RetiredMember {
    /// Id of the run that has retired it, or the words of the user.
    pub run: String,
    pub member: DeclaredMember,
}

impl ClusterConfig {
    /// Each once. A tunnel is left out: its address means another machine from here, and a login to a lost host takes long.
    pub fn list_retired_endpoints(&self) -> Vec<String> {
        let entries = || self.retired.values().map(|retired| &retired.member);
        let is_tunnel =
            |url: &String| entries().any(|old| old.has_tunnel && old.endpoint.as_ref() == Some(url));
        let all = entries().flat_map(|old| &old.endpoint).chain(self.retired_endpoints.values().flatten());
        let mut urls: Vec<String> =
            all.filter(|url| !is_tunnel(url) && !self.endpoints.contains(url)).cloned().collect();
        urls.sort();
        urls.dedup();
        urls
    }

    /// Returns the cluster's members, and the retired ones that have this name or were retired by this run.
    pub fn list_members_with(&self, reinstated: Option<&String>) -> BTreeMap<String, DeclaredMember> {
        let is_meant =
            |name: &String, old: &RetiredMember| reinstated.is_some_and(|it| it == name || *it == old.run);
        let back = self.retired.iter().filter(|(name, old)| is_meant(name, old));
        back.map(|(name, old)| (name.clone(), old.member.clone())).chain(self.members.clone()).collect()
    }
}

impl ConfigSource<'_> {
    pub(super) fn parse_retired_endpoints(
        &self,
        cluster: &str,
        backend: BackendKind,
        raw: BTreeMap<String, Vec<Spanned<String>>>,
    ) -> Result<BTreeMap<String, Vec<String>>, Failure> {
        let check = |url: Spanned<String>| match values::parse_endpoint(backend, url.get_ref()) {
            Ok(_) => Ok(url.into_inner()),
            Err(reason) => {
                let shown = redact_credentials(url.get_ref());
                Err(self.failure_at(
                    url.span(),
                    format!("clusters.{cluster}.retired_endpoints: `{shown}`: {reason}"),
                ))
            }
        };
        raw.into_iter()
            .map(|(run, urls)| Ok((run, urls.into_iter().map(check).collect::<Result<_, Failure>>()?)))
            .collect()
    }
}
