//! A cluster of the config file that is in pods or containers.

use super::ConfigSource;
use super::raw::RawCluster;
use crate::containers::PlatformUrl;
use crate::failure::Failure;
use crate::kubernetes::ApiAccess;
use toml::Spanned;

#[derive(Debug)]
pub struct ContainerPlace {
    pub url: PlatformUrl,
    pub access: ApiAccess,
    pub docker_host: Option<String>,
    pub docker_sudo: bool,
}

impl ConfigSource<'_> {
    /// `None` if its endpoints are addresses.
    pub(super) fn parse_containers(
        &self,
        name: &str,
        raw: &RawCluster,
    ) -> Result<Option<ContainerPlace>, Failure> {
        let found =
            raw.endpoints.iter().find_map(|text| Some((text.span(), PlatformUrl::parse(text.get_ref())?)));
        let url = match found {
            None => None,
            Some((_, Ok(url))) if url.has_name() && raw.endpoints.len() == 1 => Some(url),
            Some((span, _)) => {
                return Err(self
                    .failure_at(span, format!("clusters.{name}.endpoints: it does not name one cluster"))
                    .hint("write only one of k8s://NAMESPACE/STATEFULSET, docker://PROJECT and docker://CONTAINER"));
            }
        };
        let is_pods = matches!(url, Some(PlatformUrl::Pods { .. }));
        let is_docker = matches!(url, Some(PlatformUrl::Docker { .. }));
        for (key, span, is_used, scheme) in [
            ("kubeconfig", raw.kubeconfig.as_ref().map(Spanned::span), is_pods, "k8s"),
            ("context", raw.context.as_ref().map(Spanned::span), is_pods, "k8s"),
            ("docker_host", raw.docker_host.as_ref().map(Spanned::span), is_docker, "docker"),
        ] {
            if let Some(span) = span.filter(|_| !is_used) {
                return Err(self.failure_at(
                    span,
                    format!("clusters.{name}.{key}: it is only for an endpoint {scheme}://…"),
                ));
            }
        }
        if let Some(sudo) = raw.docker_sudo.as_ref().filter(|_| raw.docker_host.is_none()) {
            return Err(self
                .failure_at(sudo.span(), format!("clusters.{name}.docker_sudo: it needs `docker_host`"))
                .hint("for containers on this machine, run quorate itself with sudo"));
        }
        if let Some(host) = raw.docker_host.as_ref().filter(|host| !host.get_ref().starts_with("ssh://")) {
            return Err(self
                .failure_at(
                    host.span(),
                    format!("clusters.{name}.docker_host: it is not a machine that ssh reaches"),
                )
                .hint("write \"ssh://USER@HOST\""));
        }
        let mut machines = raw.members.values().flat_map(|member| {
            [member.host.as_ref().map(Spanned::span), member.service.as_ref().map(Spanned::span)]
        });
        if let Some(span) = machines.find_map(|span| span).filter(|_| url.is_some()) {
            return Err(self.failure_at(
                span,
                format!("clusters.{name}.members: a member in a container has only a `zone`"),
            ));
        }
        let access = ApiAccess {
            kubeconfig: raw.kubeconfig.as_ref().map(|path| self.resolve_path(path.get_ref())),
            context: raw.context.clone().map(Spanned::into_inner),
        };
        Ok(url.map(|url| ContainerPlace {
            url,
            access,
            docker_sudo: raw.docker_sudo.as_ref().is_some_and(|sudo| *sudo.get_ref()),
            docker_host: raw.docker_host.clone().map(Spanned::into_inner),
        }))
    }
}
