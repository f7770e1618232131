//! Finds the containers that run a server, and which of them belong together.

use super::container::Container;
use super::engine::{Engine, Listing};
use super::{DockerCluster, FRESH_FOR, MemberContainer, PortAccess};
use crate::address::Address;
use crate::containers::{FoundCluster, FoundClusters, make_target};
use crate::deadline::Deadline;
use crate::discovery::contained::{ContainedServer, ContainerSpec, ServerLogin, ServerReader};
use crate::error::ErrorChain;
use crate::facts::{BackendKind, is_among_hosts};
use crate::failure::Failure;
use crate::profile::JoinMethod;
use futures_util::future::join_all;
use futures_util::stream::{self, StreamExt};
use std::collections::BTreeSet;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// Settings name a directory of settings, which name certificates.
const FILE_ROUNDS: usize = 3;

/// Each container takes some commands at once.
const AT_A_TIME: usize = 4;

const SYSTEM_SOCKETS: [&str; 2] = ["unix:///var/run/docker.sock", "unix:///run/docker.sock"];

const MAY_BE_JOINED_BY_HAND: &str = "its settings name no other server, so it counts as a cluster of its own. If it has joined other \
                                     containers of its project, list their addresses in its `retry_join`";

#[derive(Debug)]
pub struct DockerSearch<'a> {
    pub program: &'static str,
    /// The URL of the engine, if the user names one.
    pub engine_url: Option<&'a str>,
    /// Whether to use sudo. It applies to an `ssh://…` URL.
    pub sudo: bool,
    /// A compose project or a container; `None` for all.
    pub name: Option<&'a str>,
}

struct FoundServer {
    backend: BackendKind,
    container: Container,
    server: ContainedServer,
    login: ServerLogin,
}

pub async fn find_clusters(search: &DockerSearch<'_>, deadline: Deadline) -> Result<FoundClusters, Failure> {
    let (engine, mut listing) = search.open_engine(deadline).await.map_err(Failure::failed)?;
    let engine = Arc::new(engine);
    let mut all: Vec<Container> =
        std::mem::take(&mut listing.containers).into_iter().map(Container).collect();
    all.retain(|container| !container.is_one_off());
    all.sort_by(|one, other| one.name().cmp(other.name()));
    let is_meant = |container: &Container| {
        search.name.is_none_or(|name| container.find_project() == Some(name) || container.is_named(name))
    };
    if let Some(name) = search.name.filter(|_| !all.iter().any(is_meant)) {
        let failure = Failure::usage(format!(
            "there is no compose project and no container `{name}` on {}",
            listing.machine
        ));
        return Err(failure
            .hint(format!("give {}:// to search all containers", search.program))
            .hint("to recover lost containers, create all of them again, and start none"));
    }
    let networks: BTreeSet<String> = all
        .iter()
        .filter(|one| is_meant(one))
        .flat_map(|one| one.list_networks().map(|(name, _)| name.clone()))
        .collect();
    all.retain(|one| is_meant(one) || one.list_networks().any(|(name, _)| networks.contains(name)));
    let read =
        stream::iter(all).map(|container| read_server(&engine, container, deadline)).buffered(AT_A_TIME);
    let mut found = FoundClusters::default();
    let mut servers = Vec::new();
    for server in read.collect::<Vec<_>>().await.into_iter().flatten() {
        match server {
            Ok(server) => servers.push(server),
            Err((container, why)) => {
                found.unused.extend(is_meant(&container).then(|| format!("{}: {why}", container.name())))
            }
        }
    }
    let groups = group_servers(servers);
    let projects: Vec<Option<String>> =
        groups.iter().map(|group| group[0].container.find_project().map(str::to_owned)).collect();
    let doubts: Vec<bool> = groups.iter().map(|group| may_be_joined_by_hand(group, &groups)).collect();
    for ((group, project), is_in_doubt) in groups.into_iter().zip(&projects).zip(doubts) {
        if group.iter().any(|one| is_meant(&one.container)) {
            let only =
                project.as_deref().filter(|_| projects.iter().filter(|other| *other == project).count() == 1);
            let name = format!("{}://{}", search.program, only.unwrap_or(group[0].container.name()));
            let doubt = is_in_doubt.then_some(MAY_BE_JOINED_BY_HAND);
            found.clusters.push(FoundCluster { doubt, ..make_cluster(name, group, &engine, &listing) });
        }
    }
    Ok(found)
}

impl DockerSearch<'_> {
    /// The context of the command can be one over ssh too.
    async fn open_engine(&self, deadline: Deadline) -> Result<(Engine, Listing), ErrorChain> {
        let engine = Engine::open(self.program, self.engine_url, self.sudo)?;
        let listing = engine.list_containers(deadline).await?;
        if !listing.engine_url.starts_with("ssh://") || engine.find_ssh().is_some() {
            return Ok((engine, listing));
        }
        let engine = Engine::open(self.program, Some(&listing.engine_url), false)?;
        let listing = engine.list_containers(deadline).await?;
        Ok((engine, listing))
    }
}

/// `None` if it runs something else.
async fn read_server(
    engine: &Engine,
    container: Container,
    deadline: Deadline,
) -> Option<Result<FoundServer, (Container, String)>> {
    let mut spec = container.to_spec();
    let mut tried = BTreeSet::new();
    for round in 0..=FILE_ROUNDS {
        let reader = ServerReader::recognise(&spec)?;
        let backend = reader.backend();
        let described = reader.describe().map(|server| (reader.find_login(&server), server));
        let missed: Vec<PathBuf> =
            reader.into_missed().into_iter().filter(|path| tried.insert(path.clone())).collect();
        if missed.is_empty() || round == FILE_ROUNDS {
            return Some(match described {
                Ok((login, server)) => Ok(FoundServer { backend, container, server, login }),
                Err(why) => Err((container, why.to_string())),
            });
        }
        let archives = join_all(missed.iter().map(|path| copy_out(engine, &container, path, deadline))).await;
        missed.iter().zip(archives).for_each(|(path, archive)| add_files(&mut spec, path, &archive));
    }
    None
}

/// `cp` needs no program in the image, and reads a stopped container too. Empty if there is no such file.
async fn copy_out(engine: &Engine, container: &Container, path: &Path, deadline: Deadline) -> Vec<u8> {
    let source = format!("{}:{}", container.name(), path.display());
    // `docker` can be a script that calls podman, which has no such option.
    let follow = (engine.program == "docker" && !container.is_of_podman()).then_some("-L");
    let argv: Vec<&str> =
        [engine.program, "cp"].into_iter().chain(follow).chain([source.as_str(), "-"]).collect();
    engine.run(&argv, None, deadline).await.map(|output| output.stdout).unwrap_or_default()
}

/// The archive of a file has that file; that of a directory begins with the directory.
fn add_files(spec: &mut ContainerSpec, path: &Path, archive: &[u8]) {
    let mut archive = tar::Archive::new(archive);
    for mut entry in archive.entries().into_iter().flatten().map_while(Result::ok) {
        let Ok(name) = entry.path().map(|name| name.components().skip(1).collect::<PathBuf>()) else {
            continue;
        };
        let mut content = Vec::new();
        if entry.header().entry_type().is_file() && entry.read_to_end(&mut content).is_ok() {
            spec.files.insert(path.components().chain(name.components()).collect::<PathBuf>(), &content);
        }
    }
}

impl FoundServer {
    /// Every project has its own `etcd1`, so names count only within a network.
    fn is_peer_of(&self, other: &FoundServer) -> bool {
        let shares_network = self
            .container
            .list_networks()
            .any(|(own, _)| other.container.list_networks().any(|(name, _)| name == own));
        let names = |one: &FoundServer, other: &FoundServer| {
            one.server.peers.iter().any(|peer| is_among_hosts(&other.container.list_hosts(), peer))
        };
        self.backend == other.backend
            && (shares_network
                || self
                    .container
                    .find_project()
                    .is_some_and(|own| other.container.find_project() == Some(own)))
            && (names(self, other)
                || names(other, self)
                || !self.server.peers.is_disjoint(&other.server.peers))
    }
}

/// No group is empty.
fn group_servers(servers: Vec<FoundServer>) -> Vec<Vec<FoundServer>> {
    let mut groups: Vec<Vec<FoundServer>> = Vec::new();
    for server in servers {
        let (own, others): (Vec<_>, Vec<_>) =
            groups.into_iter().partition(|group| group.iter().any(|other| other.is_peer_of(&server)));
        let mut joined: Vec<FoundServer> = own.into_iter().flatten().chain([server]).collect();
        joined.sort_by(|one, other| one.container.name().cmp(other.container.name()));
        groups = others;
        groups.push(joined);
    }
    groups
}

/// Such a server is not grouped by a guess: it can be another cluster, as the Vault that unseals its neighbours is.
fn may_be_joined_by_hand(group: &[FoundServer], groups: &[Vec<FoundServer>]) -> bool {
    let [only] = group else { return false };
    let Some(project) = only.container.find_project() else { return false };
    let is_alike =
        |one: &&FoundServer| one.backend == only.backend && one.container.find_project() == Some(project);
    matches!(only.backend.profile().members.joining, JoinMethod::ByGossip | JoinMethod::ByRequest)
        && only.server.peers.is_empty()
        && groups.iter().flatten().filter(is_alike).count() > 1
}

/// The addresses of containers are in a virtual machine or a namespace of their own, unless the engine is that of the system.
fn choose_access(program: &str, listing: &Listing) -> PortAccess {
    match listing.engine_url.strip_prefix("tcp://").and_then(|rest| Address::parse(rest, false, 2375).ok()) {
        Some(remote) => PortAccess::Published(remote.host),
        None if SYSTEM_SOCKETS.contains(&listing.engine_url.as_str()) => PortAccess::OwnAddress,
        None if listing.engine_url.is_empty() && (listing.is_root || program == "docker") => {
            PortAccess::OwnAddress
        }
        None => PortAccess::Published("127.0.0.1".to_owned()),
    }
}

fn make_cluster(
    name: String,
    group: Vec<FoundServer>,
    engine: &Arc<Engine>,
    listing: &Listing,
) -> FoundCluster {
    let (backend, login) = (group[0].backend, group[0].login.clone());
    let servers: Vec<(String, ContainedServer)> =
        group.iter().map(|one| (one.container.name().to_owned(), one.server.clone())).collect();
    let members =
        group.into_iter().map(|one| MemberContainer { container: one.container, server: one.server });
    let access = choose_access(engine.program, listing);
    let machine = match &access {
        PortAccess::Published(remote) if listing.engine_url.starts_with("tcp://") => remote,
        _ => &listing.machine,
    };
    let cluster = DockerCluster {
        engine: engine.clone(),
        place: format!("{}://{machine}", engine.program),
        access,
        members: Mutex::new(Arc::new(members.collect())),
        fresh_until: Deadline::after(FRESH_FOR).into(),
        units: tokio::sync::OnceCell::new(),
    };
    let servers = servers.iter().map(|(container, server)| (container.as_str(), server));
    FoundCluster {
        target: make_target(name, backend, servers, Arc::new(cluster)),
        login,
        unread: Vec::new(),
        doubt: None,
    }
}
