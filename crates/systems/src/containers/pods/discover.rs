//! Finds the StatefulSets and the other pods that run a server, and reads what belongs to them.

use super::pod::name_server_container;
use super::template::{self, Referenced};
use super::{FRESH_FOR, PodSet, SpecAndStatus, StatefulSetPods, group, list_owned_pods, path_beside};
use crate::containers::{FoundCluster, FoundClusters, make_target};
use crate::deadline::Deadline;
use crate::discovery::contained::ServerReader;
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::{BackendKind, Trouble, TroubleKind};
use crate::failure::{Failure, FailureKind};
use crate::kubernetes::{ApiServer, ObjectFields, WithJson, encode};
use crate::quote::shell_join;
use crate::target::{Auth, Secret};
use futures_util::future::join_all;
use futures_util::stream::{self, StreamExt};
use k8s_openapi::api::core::v1::{Node, PersistentVolumeClaim, Pod};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

/// StatefulSets that are read at the same time, each with about six requests at once.
const AT_A_TIME: usize = 8;

#[derive(Debug)]
pub struct PodSearch<'a> {
    pub api: &'a ApiServer,
    /// `None` searches all namespaces.
    pub namespace: Option<&'a str>,
    pub name: Option<&'a str>,
    /// What kubectl needs to reach the same API server.
    pub options: &'a [String],
    /// Whether credentials are wanted that the pod itself does not have.
    pub needs_token: bool,
}

/// Without a name, a StatefulSet that cannot be read fails the whole search: it must not be taken for healthy.
pub async fn find_clusters(search: &PodSearch<'_>, deadline: Deadline) -> Result<FoundClusters, Failure> {
    let mut found = FoundClusters::default();
    let sets = match search.name {
        Some(name) => vec![search.find_set(name, deadline).await?],
        None => search.list_all(&mut found.unused, deadline).await?,
    };
    let read = stream::iter(sets).map(|set| search.read_cluster(set, deadline)).buffered(AT_A_TIME);
    for result in read.collect::<Vec<_>>().await {
        match result {
            Ok(cluster) => found.clusters.push(cluster),
            Err(failure) if failure.kind == FailureKind::Usage && search.name.is_none() => {
                found.unused.push(failure.to_string())
            }
            Err(failure) => return Err(failure),
        }
    }
    Ok(found)
}

fn format_url(set: &PodSet) -> String {
    format!("k8s://{}/{}", set.namespace(), set.name())
}

/// The system that the pods run, and the name of its container.
pub(super) fn recognise_set(set: &PodSet) -> Option<(BackendKind, String)> {
    recognise_pod(&set.sample_pod)
}

pub(super) fn recognise_pod(pod: &Pod) -> Option<(BackendKind, String)> {
    pod.spec().containers.iter().find_map(|container| {
        let name = &container.name;
        let spec = template::describe_container(pod, name, &Referenced::default());
        Some((ServerReader::recognise(&spec)?.backend(), name.to_owned()))
    })
}

/// Many pods have a client agent of Consul. A server whose spec does not show it is found only by its name.
fn shows_server(group: &PodSet) -> bool {
    let Some(pod) = &group.group_member else { return false };
    recognise_pod(pod).is_some_and(|(_, container)| {
        let spec = template::describe_container(pod, &container, &Referenced::default());
        ServerReader::recognise(&spec).is_some_and(|reader| {
            reader.describe().is_ok() || reader.find_port(&["server", "rpc-server"]).is_some()
        })
    })
}

impl PodSearch<'_> {
    fn sets_path(&self) -> String {
        let scope = self.namespace.map(|namespace| format!("/namespaces/{}", encode(namespace)));
        format!("/apis/apps/v1{}/statefulsets", scope.unwrap_or_default())
    }

    async fn list_sets(&self, deadline: Deadline) -> Result<Vec<PodSet>, Trouble> {
        self.api.list(&self.sets_path(), "", |set| recognise_set(set).is_some(), deadline).await
    }

    async fn list_groups(&self, deadline: Deadline) -> Result<Vec<PodSet>, Trouble> {
        let scope = self.namespace.map(|namespace| format!("/namespaces/{}", encode(namespace)));
        let path = format!("/api/v1{}/pods", scope.unwrap_or_default());
        self.api
            .list(&path, "", |pod: &WithJson<Pod>| group::name_group(pod).is_some(), deadline)
            .await
            .and_then(group::make_groups)
    }

    /// The target means the StatefulSets, else the other pods, else the static pods. The rest is only mentioned: a script relies on its set of clusters.
    async fn list_all(&self, unused: &mut Vec<String>, deadline: Deadline) -> Result<Vec<PodSet>, Failure> {
        let sets =
            self.list_sets(deadline).await.map_err(|trouble| self.explain("list StatefulSets", &trouble))?;
        let limit = if sets.is_empty() { deadline } else { deadline.limited_to(deadline.remaining() / 5) };
        let groups = match self.list_groups(limit).await {
            Ok(groups) => groups,
            Err(trouble) if sets.is_empty() && trouble.kind != TroubleKind::PermissionDenied => {
                return Err(self.explain("list pods", &trouble));
            }
            Err(trouble) => {
                unused.push(format!("pods without a StatefulSet: they were not listed ({})", trouble.name()));
                Vec::new()
            }
        };
        let (of_nodes, others) = groups.into_iter().filter(shows_server).partition(group::has_static_pods);
        let mut kinds = [sets, others, of_nodes].into_iter().filter(|found: &Vec<PodSet>| !found.is_empty());
        let meant = kinds.next().unwrap_or_default();
        unused.extend(kinds.flatten().map(|group| {
            format!("{}: its pods have no StatefulSet; give it as the target", format_url(&group))
        }));
        Ok(meant)
    }

    async fn find_set(&self, name: &str, deadline: Deadline) -> Result<PodSet, Failure> {
        let found = self.api.get(&format!("{}/{}", self.sets_path(), encode(name)), deadline).await;
        if let Some(set) =
            found.map_err(|trouble| self.explain(&format!("read the StatefulSet {name}"), &trouble))?
        {
            return Ok(set);
        }
        let mut groups =
            self.list_groups(deadline).await.map_err(|trouble| self.explain("list pods", &trouble))?;
        if let Some(at) = groups.iter().position(|group| group.name() == name) {
            return Ok(groups.swap_remove(at));
        }
        groups.retain(shows_server);
        let namespace = self.namespace.unwrap_or_default();
        let failure = Failure::usage(format!(
            "there is no StatefulSet `{name}` in the namespace `{namespace}` of {}, and no other pods form a cluster of that name",
            self.api.url
        ));
        let others: Vec<String> = self
            .list_sets(deadline)
            .await
            .unwrap_or_default()
            .iter()
            .chain(&groups)
            .map(format_url)
            .collect();
        Err(match others.is_empty() {
            true => failure.hint("give k8s:// to search all namespaces"),
            false => failure.hint(format!("it has: {}", others.join(", "))),
        })
    }

    fn explain(&self, doing: &str, trouble: &Trouble) -> Failure {
        let message = format!("cannot {doing} at {}: {trouble}", self.api.url);
        let hint = match trouble.kind {
            TroubleKind::PermissionDenied => {
                "ask for the role quorate-read: `quorate runbook show pods`".into()
            }
            TroubleKind::Unauthenticated => {
                "log in again, or choose another context with --context".to_owned()
            }
            _ => format!("check the API server: `{} get --raw /readyz`", shell_join(&self.name_kubectl(&[]))),
        };
        let failure = Failure::failed(message).hint(hint);
        match self.namespace == Some("kube-system") && trouble.kind != TroubleKind::PermissionDenied {
            true => failure.hint("the etcd of a control plane is checked without it: run `sudo quorate check` on one of its nodes"),
            false => failure,
        }
    }

    fn name_kubectl(&self, more: &[&str]) -> Vec<String> {
        let options = self.options.iter().cloned().chain(more.iter().map(|word| (*word).to_owned()));
        std::iter::once("kubectl".to_owned()).chain(options).collect()
    }

    async fn read_cluster(&self, set: PodSet, deadline: Deadline) -> Result<FoundCluster, Failure> {
        let url = format_url(&set);
        let unusable = |why: &str| Failure::usage(format!("{url}: {why}"));
        let (backend, container) = recognise_set(&set)
            .ok_or_else(|| unusable("it runs no server of etcd, ZooKeeper, Consul or Vault"))?;
        let namespace = set.namespace();
        let budgets = format!("/apis/policy/v1/namespaces/{}/poddisruptionbudgets", encode(namespace));
        let claims = path_beside(&set, "persistentvolumeclaims");
        let own_claim = format!("-{}-", set.name());
        let (pods, claims, budgets, token) = tokio::join!(
            list_owned_pods(self.api, &set, deadline),
            self.api.list(
                &claims,
                "",
                |claim: &PersistentVolumeClaim| group::is_group(&set) || claim.name().contains(&own_claim),
                deadline
            ),
            self.api.list(&budgets, "", |_| true, deadline),
            self.read_bootstrap_token(&set, backend, deadline),
        );
        let pods = pods.map_err(|trouble| self.explain(&format!("list the pods of {url}"), &trouble))?;
        let references = pods
            .iter()
            .chain([&set.sample_pod])
            .flat_map(|pod| template::list_references(pod, &name_server_container(pod, &container)));
        let (referenced, nodes) = tokio::join!(
            self.read_referenced(&set, references.collect(), deadline),
            self.read_nodes(&pods, deadline)
        );
        let mut platform = StatefulSetPods {
            api: self.api.clone(),
            backend,
            kubectl: self.name_kubectl(&["-n", namespace]),
            set,
            container,
            referenced,
            scripts: BTreeMap::new(),
            nodes,
            claims: claims.map_err(Trouble::without_kind),
            budgets: budgets.map_err(Trouble::without_kind),
            pods: Mutex::default(),
            helpers: Mutex::default(),
            helper_fit: Default::default(),
            labelling_nodes: Default::default(),
            fresh_until: Deadline::after(FRESH_FOR).into(),
        };
        let pods = Arc::new(platform.describe_pods(pods).map_err(|why| unusable(&why.to_string()))?);
        let first = pods.iter().min_by_key(|pod| !pod.exists).ok_or_else(|| {
            Failure::failed(format!("{url} has no members: it is scaled to 0")).hint(
                "its claims may still have the data: read `quorate runbook show pods` before you scale it up",
            )
        });
        let first = first
            .map_err(|failure| if self.name.is_none() { Failure::usage(failure.error) } else { failure })?;
        let spec = template::describe_container(&first.object, &first.container, &platform.referenced);
        let mut login =
            ServerReader::recognise(&spec).map(|reader| reader.find_login(&first.server)).unwrap_or_default();
        // The token in a pod is often that of its agent, with few rights.
        login.auth = token.or(login.auth);
        let mut unread = platform.referenced.unread.clone();
        unread.extend(group::is_static(&first.object).then(|| group::ON_NODES.to_owned()));
        platform.pods = Mutex::new(pods.clone());
        platform.scripts = platform.read_scripts(deadline.limited_to(deadline.remaining() / 2)).await;
        let servers = pods.iter().map(|pod| (pod.name.as_str(), &pod.server));
        Ok(FoundCluster {
            target: make_target(url, backend, servers, Arc::new(platform)),
            login,
            unread,
            doubt: None,
        })
    }

    /// HashiCorp's chart keeps the token beside the StatefulSet `NAME-server`.
    async fn read_bootstrap_token(
        &self,
        set: &PodSet,
        backend: BackendKind,
        deadline: Deadline,
    ) -> Option<Auth> {
        let release = match backend {
            // Consul's Helm chart keeps a management token in a Secret.
            BackendKind::Consul => set.name().strip_suffix("-server").filter(|_| self.needs_token)?,
            BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault => return None,
        };
        let path = format!("{}/{}-bootstrap-acl-token", path_beside(set, "secrets"), encode(release));
        let secret = self.api.get(&path, deadline).await.ok()??;
        let token = template::read_secret(secret).remove("token")?;
        Some(Auth::Token { token: Secret::new(String::from_utf8_lossy(&token).trim()), file: None })
    }

    /// A Secret or a ConfigMap that does not exist is no error here: the state of the pod shows that.
    async fn read_referenced(
        &self,
        set: &PodSet,
        wanted: BTreeSet<template::Reference>,
        deadline: Deadline,
    ) -> Referenced {
        let read = wanted.into_iter().map(async |(collection, name)| {
            let path = format!("{}/{}", path_beside(set, collection), encode(&name));
            let answer = match collection {
                template::SECRETS => {
                    self.api.get(&path, deadline).await.map(|found| found.map(template::read_secret))
                }
                _ => self.api.get(&path, deadline).await.map(|found| found.map(template::read_config_map)),
            };
            ((collection, name), answer)
        });
        let mut referenced = Referenced::default();
        for (reference, answer) in join_all(read).await {
            match answer {
                Ok(entries) => referenced.entries.extend(entries.map(|entries| (reference, entries))),
                Err(trouble) => referenced.unread.push(format!(
                    "{}/{} was not read ({})",
                    reference.0,
                    reference.1,
                    trouble.name()
                )),
            }
        }
        referenced
    }

    async fn read_nodes(
        &self,
        pods: &[WithJson<Pod>],
        deadline: Deadline,
    ) -> BTreeMap<String, Result<Node, ErrorChain>> {
        let names: BTreeSet<&str> = pods.iter().filter_map(|pod| pod.spec().node_name.as_deref()).collect();
        let read = names.into_iter().map(async |name| {
            let node = self.api.get(&format!("/api/v1/nodes/{}", encode(name)), deadline).await;
            let node = node
                .map_err(Trouble::without_kind)
                .and_then(|node| node.with_context(|| format!("the node {name} does not exist")));
            (name.to_owned(), node)
        });
        join_all(read).await.into_iter().collect()
    }
}
