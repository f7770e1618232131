//! Targets in pods and containers.

use super::{TargetArgs, credentials, vault};
use crate::cli::{Context, block_on};
use crate::config::ClusterConfig;
use crate::containers::docker::DockerSearch;
use crate::containers::pods::PodSearch;
use crate::containers::{FoundCluster, FoundClusters, PlatformUrl, docker, pods};
use crate::error::ErrorChain;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::kubernetes::{ApiAccess, ApiServer, Surroundings};
use crate::suggest::connection_options;
use crate::target::{Auth, Target, TlsFiles};
use crate::transport::Deadline;
use std::collections::BTreeMap;
use std::time::Duration;

/// To find the members, unless the user has set a limit.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(10);

pub(in crate::cli) fn open_api_server(access: &ApiAccess, context: &Context) -> Result<ApiServer, Failure> {
    let around = Surroundings {
        env: &context.env,
        sudo_uid: context.sudo_uid(),
        has_terminal: context.stdin_terminal,
    };
    ApiServer::open_or_advise(access, around)
}

/// Finds clusters for one command. A login program runs once for all of them.
pub(super) struct ContainerSearch<'a> {
    args: &'a TargetArgs,
    pub(super) context: &'a Context,
    servers: BTreeMap<ApiAccess, Result<ApiServer, ErrorChain>>,
}

impl<'a> ContainerSearch<'a> {
    pub(super) fn new(args: &'a TargetArgs, context: &'a Context) -> ContainerSearch<'a> {
        ContainerSearch { args, context, servers: BTreeMap::new() }
    }

    /// The clusters of a URL on the command line: one or more.
    pub(super) fn find_targets(&mut self, text: &str, url: &PlatformUrl) -> Result<Vec<Target>, Failure> {
        let wanted = self.args.backend.as_deref().map(super::parse_backend).transpose()?;
        let mut found =
            self.search(url, &self.args.api_access(self.context), None, self.args.token_file.is_none())?;
        found.clusters.retain(|cluster| wanted.is_none_or(|wanted| cluster.target.backend == wanted));
        if found.clusters.is_empty() {
            let systems = wanted.map_or("etcd, ZooKeeper, Consul or Vault", BackendKind::name);
            let failure = Failure::usage(format!("no server of {systems} was found in {text}"));
            let failure = found.unused.into_iter().fold(failure, Failure::hint);
            return Err(match url {
                PlatformUrl::Pods { .. } => failure.hint("k8s:// searches all namespaces"),
                PlatformUrl::Docker { .. } => failure,
            });
        }
        for skipped in vault::drop_beside_others(&mut found.clusters, |cluster| cluster.target.backend) {
            found.unused.push(format!(
                "{}: name it, or give --backend {}",
                skipped.target.name,
                skipped.target.backend.name()
            ));
        }
        found.unused.iter().for_each(|why| self.context.notify(&format!("skipped {why}")));
        found.clusters.into_iter().map(|cluster| self.complete_ad_hoc(cluster)).collect()
    }

    /// The clusters in the containers of this machine. None if it has no engine, or one that this user may not ask.
    pub(super) fn find_local_targets(&mut self, asked: Option<BackendKind>) -> Result<Vec<Target>, Failure> {
        let found = ["docker", "podman"].into_iter().find_map(|program| {
            let found = self
                .search(&PlatformUrl::Docker { program, name: None }, &ApiAccess::default(), None, false)
                .ok()?;
            let own = format!("{program}://{}", self.context.host_name());
            let is_here = |cluster: &FoundCluster| {
                cluster.target.describe_workload().is_some_and(|workload| workload.place == own)
            };
            (!found.clusters.is_empty() && found.clusters.iter().all(is_here)).then_some(found.clusters)
        });
        let mut found = found.unwrap_or_default();
        found.retain(|cluster| asked.is_none_or(|asked| cluster.target.backend == asked));
        vault::drop_beside_others(&mut found, |cluster| cluster.target.backend);
        found.into_iter().map(|cluster| self.complete_ad_hoc(cluster)).collect()
    }

    /// `declared` has what the config file and the options say; that comes before what the containers have.
    pub(super) fn complete_declared(
        &mut self,
        declared: Target,
        cluster: &ClusterConfig,
    ) -> Result<Target, Failure> {
        let Some(place) = &cluster.containers else { return Ok(declared) };
        let given = self.args.api_access(self.context);
        let access = ApiAccess {
            kubeconfig: given.kubeconfig.or_else(|| place.access.kubeconfig.clone()),
            context: given.context.or_else(|| place.access.context.clone()),
        };
        let mut found = self.search(&place.url, &access, Some(place), declared.auth.is_none())?.clusters;
        found.retain(|cluster| cluster.target.backend == declared.backend);
        let [cluster] = <[FoundCluster; 1]>::try_from(found).map_err(|found| {
            let (url, system) = (&declared.endpoints[0], declared.backend.name());
            let failure = Failure::usage(format!(
                "{}: {url} has {} clusters of {system}, not one",
                declared.name,
                found.len()
            ));
            let doubts = found.iter().filter_map(|one| Some(format!("{}: {}", one.target.name, one.doubt?)));
            doubts.fold(failure.hint("correct `backend` or `endpoints` in the config file"), Failure::hint)
        })?;
        let mut target = self.add_login(
            cluster,
            declared.tls,
            declared.auth,
            list_access_options(&self.args.api_access(self.context)),
        );
        for (name, member) in &mut target.members {
            member.zone = declared.members.get(name).and_then(|own| own.zone.clone());
        }
        let Target { name, lock_scope, kubernetes_prefix, timeout, snapshots, .. } = declared;
        Ok(Target { name, lock_scope, kubernetes_prefix, timeout, snapshots, ..target })
    }

    /// Variables such as `CONSUL_HTTP_TOKEN` are for the cluster of `CONSUL_HTTP_ADDR`: they are not sent to whatever a search finds.
    fn complete_ad_hoc(&self, cluster: FoundCluster) -> Result<Target, Failure> {
        let without_variables = Context { env: BTreeMap::new(), ..self.context.clone() };
        let backend = cluster.target.backend;
        let has_user = self.args.user.is_some();
        let auth = credentials::ad_hoc_auth(
            backend,
            self.args,
            if has_user { self.context } else { &without_variables },
        )?;
        let given = Target { tls: self.args.list_tls_files(), auth, ..cluster.target.clone() };
        let options =
            [list_access_options(&self.args.api_access(self.context)), connection_options(&given)].concat();
        Ok(self.add_login(cluster, given.tls, given.auth, options))
    }

    fn add_login(
        &self,
        cluster: FoundCluster,
        tls: TlsFiles,
        auth: Option<Auth>,
        options: Vec<String>,
    ) -> Target {
        let FoundCluster { mut target, mut login, unread, doubt } = cluster;
        if let Some(doubt) = doubt {
            self.context.notify(&format!("warning: {}: {doubt}", target.name));
        }
        if !unread.is_empty() && auth.is_none() && tls.ca.is_none() {
            self.context.notify(&format!("warning: {}: {}", target.name, unread.join("; ")));
        }
        if tls.cert.is_some() || tls.key.is_some() {
            login.tls = TlsFiles { cert: None, key: None, keystore_password: None, ..login.tls };
        }
        target.containers.iter_mut().for_each(|containers| containers.options.clone_from(&options));
        Target { tls: tls.or(&login.tls), auth: auth.or(login.auth), ..target }
    }

    fn search(
        &mut self,
        url: &PlatformUrl,
        access: &ApiAccess,
        declared: Option<&crate::config::ContainerPlace>,
        needs_token: bool,
    ) -> Result<FoundClusters, Failure> {
        let limit = self.args.search_timeout.unwrap_or(SEARCH_TIMEOUT);
        match url {
            PlatformUrl::Pods { namespace, name } => {
                let api = self.open_server(access)?;
                let namespace =
                    namespace.as_deref().map(|given| if given.is_empty() { &api.namespace } else { given });
                let search = PodSearch {
                    api: &api,
                    namespace,
                    name: name.as_deref(),
                    options: &list_access_options(access),
                    needs_token,
                };
                let deadline = Deadline::after(limit);
                let found = block_on(pods::find_clusters(&search, deadline))?;
                // The other clusters of a fleet do not wait for it again.
                if let Err(failure) = &found
                    && deadline.remaining().is_zero()
                {
                    self.servers.insert(access.clone(), Err(ErrorChain::msg(failure.to_string().clone())));
                }
                found
            }
            PlatformUrl::Docker { program, name } => {
                let variable = if *program == "docker" { "DOCKER_HOST" } else { "CONTAINER_HOST" };
                let search = DockerSearch {
                    program,
                    engine_url: declared
                        .and_then(|place| place.docker_host.as_deref())
                        .or(self.context.var(variable)),
                    sudo: declared.is_some_and(|place| place.docker_sudo),
                    name: name.as_deref(),
                };
                block_on(docker::find_clusters(&search, Deadline::after(limit)))?
            }
        }
    }

    fn open_server(&mut self, access: &ApiAccess) -> Result<ApiServer, Failure> {
        if let Some(known) = self.servers.get(access) {
            return known.clone().map_err(Failure::failed);
        }
        let opened = open_api_server(access, self.context);
        self.servers.insert(
            access.clone(),
            opened.as_ref().cloned().map_err(|failure| ErrorChain::msg(failure.to_string())),
        );
        opened
    }
}

/// kubectl has the same two.
fn list_access_options(access: &ApiAccess) -> Vec<String> {
    let kubeconfig = access.kubeconfig.iter().map(|path| format!("--kubeconfig={}", path.display()));
    kubeconfig.chain(access.context.iter().map(|name| format!("--context={name}"))).collect()
}
