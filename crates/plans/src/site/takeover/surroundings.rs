//! What this machine knows of a cluster by itself.

use crate::address::Address;
use crate::backend::{ObserveOptions, open_backend};
use crate::discovery::find_servers_of;
use crate::error::{ErrorChain, bail};
use crate::facts::{BackendKind, is_among_hosts};
use crate::failure::Failure;
use crate::host::{HOST_TIMEOUT, HostSpec, Hosts};
use crate::plan::{LOCAL_HOST, Plan};
use crate::service::ServiceManager;
use crate::site::Site;
use crate::site::gather::{FileReading, find_local_program, inspect_sites};
use crate::target::{DeclaredMember, Target};
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::path::PathBuf;

#[derive(Debug, Clone)]
pub struct OwnCluster {
    pub(super) name: String,
    pub(super) backend: BackendKind,
    pub(super) members: Vec<OwnMember>,
    /// Names and addresses of its machines, in lower case.
    pub(super) addresses: Vec<String>,
    /// The server's program on this machine.
    pub(super) local_program: Option<PathBuf>,
}

#[derive(Debug, Clone)]
pub(super) struct OwnMember {
    pub(super) name: String,
    pub(super) host: HostSpec,
    pub(super) service: ServiceManager,
    /// As declared, and without links. The first one is given to a command of the user.
    pub(super) data_dirs: Vec<PathBuf>,
    /// The paths of the member's log and of its zoo.cfg.
    pub(super) other_paths: Vec<PathBuf>,
    pub(super) program: Option<PathBuf>,
    pub(super) tool: Option<PathBuf>,
}

/// The host of a URL, of `HOST:PORT`, or of a server line of ZooKeeper.
pub(super) fn parse_host(address: &str) -> Option<String> {
    let authority = address.rsplit("://").next()?.split(['/', ';']).next()?;
    let parsed = Address::parse(authority, false, 1).map(|address| address.host);
    Some(
        parsed
            .unwrap_or_else(|_| authority.split(':').next().unwrap_or_default().to_owned())
            .to_ascii_lowercase(),
    )
}

impl OwnCluster {
    /// The members of pods and containers must be declared in the target already.
    pub async fn observe(
        target: &Target,
        hosts: &Hosts,
        options: &ObserveOptions,
    ) -> Result<OwnCluster, Failure> {
        let backend = open_backend(target)?;
        let installed = target.members.values().filter(|_| target.containers.is_none()).filter_map(|member| {
            let spec = member.host.as_ref()?;
            let host = hosts.open(spec).ok()?;
            let deadline = Deadline::after(HOST_TIMEOUT);
            Some(async move { find_servers_of(&[target.backend], host.as_ref(), spec, true, deadline).await })
        });
        let (facts, sites, installed) = tokio::join!(
            backend.observe(options),
            inspect_sites(hosts, target.backend, &target.members, FileReading::None),
            join_all(installed)
        );
        let mut urls = target.endpoints.clone();
        for member in facts.common.members.iter().chain(&facts.common.unlisted) {
            urls.extend(member.endpoint.iter().chain(&member.client_urls).chain(&member.peer_urls).cloned());
        }
        let servers = installed.into_iter().flatten().flat_map(|found| found.servers);
        let is_own =
            |found: &DeclaredMember| target.members.values().any(|own| own.data_dir == found.data_dir);
        let found: Vec<DeclaredMember> = servers.map(|server| server.member).filter(is_own).collect();
        for member in target.members.values().chain(&found) {
            urls.extend(member.endpoint.iter().chain(&member.peers.guessed_urls).cloned());
            urls.extend(member.peers.members.values().flat_map(|listed| listed.peer_urls.clone()));
            if let Some(destination) = member.host.as_ref().and_then(HostSpec::ssh_destination) {
                urls.extend(destination.rsplit('@').next().map(str::to_owned));
            }
        }
        let mut addresses: Vec<String> = urls.iter().filter_map(|url| parse_host(url)).collect();
        addresses.extend(
            target.describe_workload().into_iter().flat_map(|all| all.containers).flat_map(|one| one.hosts),
        );
        let local_program = match target.backend {
            BackendKind::Etcd => find_local_program(&sites).await.known().map(|(path, _)| path.clone()),
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => None,
        };
        let members =
            sites.iter().map(|(name, site)| OwnMember::new(name, site, &target.members[name])).collect();
        Ok(OwnCluster {
            name: target.name.clone(),
            backend: target.backend,
            members,
            addresses,
            local_program,
        })
    }

    pub(super) fn knows_address(&self, address: &str) -> bool {
        address.is_empty() || parse_host(address).is_some_and(|host| is_among_hosts(&self.addresses, &host))
    }

    pub(super) fn list_hosts(&self) -> BTreeMap<String, HostSpec> {
        self.members.iter().map(|member| (member.host.name(), member.host.clone())).collect()
    }

    /// This machine's names for the hosts of a plan. Two operators log in as different users.
    pub(super) fn match_hosts(&self, plan: &Plan) -> Result<BTreeMap<String, String>, ErrorChain> {
        let mut hosts: BTreeMap<String, String> =
            self.list_hosts().into_keys().map(|name| (name.clone(), name)).collect();
        for planned in &plan.members {
            let own = self.members.iter().find(|member| member.name == planned.name);
            let Some((theirs, own)) = planned.host.as_ref().zip(own) else { continue };
            // Its steps name the files of that member and those of the run by one host.
            if theirs == LOCAL_HOST && own.host != HostSpec::Local {
                bail!("it was begun on the machine of {}, and can only be continued there", own.name);
            }
            hosts.insert(theirs.clone(), own.host.name());
        }
        hosts.insert(LOCAL_HOST.to_owned(), LOCAL_HOST.to_owned());
        Ok(hosts)
    }
}

impl OwnMember {
    fn new(name: &str, site: &Site, declared: &DeclaredMember) -> OwnMember {
        let config = site.zookeeper.config.known().map(|config| config.path.clone());
        let logs = site.wal_dir.iter().chain(&declared.wal_dir).cloned();
        OwnMember {
            name: name.to_owned(),
            host: site.spec.clone(),
            service: site.service.manager.clone(),
            data_dirs: std::iter::once(site.data_dir.clone()).chain(declared.data_dir.clone()).collect(),
            other_paths: logs.chain(config).collect(),
            program: site.program.known().map(|(path, _)| path.clone()),
            tool: site.etcd.tool.known().map(|(path, _)| path.clone()),
        }
    }
}

#[cfg(test)]
impl OwnCluster {
    /// The members of the model, with other services and programs than its plans have.
    pub(crate) fn sample(backend: BackendKind) -> OwnCluster {
        let names: Vec<String> = (1..=5).map(|number| format!("n{number}")).collect();
        let member = |name: &String| OwnMember {
            name: name.clone(),
            host: HostSpec::Local,
            service: ServiceManager::systemd(format!("own-{name}")),
            data_dirs: vec![format!("/data/{name}").into()],
            other_paths: vec![crate::plan::model::replication::ZOO_CFG.into()],
            program: Some("/own/etcd".into()),
            tool: Some("/own/etcdutl".into()),
        };
        let members = names.iter().map(member).collect();
        OwnCluster { name: "own".into(), backend, members, addresses: names, local_program: None }
    }
}
