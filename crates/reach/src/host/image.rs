//! The layers of an image that containerd has unpacked for Kubernetes, without a container of it. Nothing is changed: `ctr` tells
//! their digests, and only the database of the snapshotter knows their directories.

use super::{Host, HostError};
use crate::deadline::Deadline;
use crate::format::bbolt::{BucketVisitor, Database, TreeItem};
use crate::format::sha256::Sha256;
use crate::value::format_hex;
use serde_json::Value;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;

/// It has about 300 bytes for each layer and each container.
const DATABASE_LIMIT: u64 = 64 << 20;
/// An index names a manifest for each platform, and each manifest a config.
const MAX_DOCUMENTS: usize = 32;

#[derive(Debug, thiserror::Error)]
pub enum ImageError {
    #[error("containerd does not have the image {0}")]
    Absent(String),
    #[error("containerd has not unpacked the image {0} with overlayfs")]
    NotUnpacked(String),
    #[error("{0}")]
    Host(#[from] HostError),
}

/// The upper layer is the first.
pub async fn find_image_layers(
    host: &dyn Host,
    image: &str,
    deadline: Deadline,
) -> Result<Vec<PathBuf>, ImageError> {
    let name = complete_name(image);
    let listed = run_ctr(host, &["images", "ls", &format!("name=={name:?}")], deadline).await?;
    let digest = find_column(&listed, &name, 2).ok_or_else(|| ImageError::Absent(image.to_owned()))?;
    let not_unpacked = || ImageError::NotUnpacked(image.to_owned());
    let plugin = run_ctr(host, &["plugins", "ls", "--detailed", "id==overlayfs"], deadline).await?;
    let root = PathBuf::from(find_column(&plugin, "root", 1).ok_or_else(not_unpacked)?);
    let numbers =
        read_layer_numbers(&host.read_file(&root.join("metadata.db"), DATABASE_LIMIT, deadline).await?);
    let mut waiting = vec![digest.to_owned()];
    for _ in 0..MAX_DOCUMENTS {
        let Some(digest) = waiting.pop() else { break };
        let document: Value = match run_ctr(host, &["content", "get", &digest], deadline).await {
            Ok(text) => serde_json::from_str(&text).unwrap_or_default(),
            // Only the manifest of this platform was pulled.
            Err(HostError::Failed { .. }) => continue,
            Err(error) => return Err(error.into()),
        };
        let layers = list_chain_ids(&document)
            .into_iter()
            .rev()
            .map(|id| Some(root.join(format!("snapshots/{}/fs", numbers.get(&id)?))));
        if let Some(layers) = layers.collect::<Option<Vec<PathBuf>>>().filter(|layers| !layers.is_empty()) {
            return Ok(layers);
        }
        let parts = document["manifests"].as_array().into_iter().flatten().rev().chain([&document["config"]]);
        waiting.extend(
            parts
                .filter_map(|part| part["digest"].as_str())
                .filter(|digest| digest.starts_with("sha256:"))
                .map(str::to_owned),
        );
    }
    Err(not_unpacked())
}

async fn run_ctr(host: &dyn Host, words: &[&str], deadline: Deadline) -> Result<String, HostError> {
    let argv: Vec<OsString> = ["ctr", "--namespace=k8s.io"].iter().chain(words).map(OsString::from).collect();
    let output = host.run_read_only(&argv, deadline).await?.require_success(host, &argv)?;
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Returns a column of the line that begins with the word `first`.
fn find_column<'t>(table: &'t str, first: &str, column: usize) -> Option<&'t str> {
    table.lines().find(|line| line.split_whitespace().next() == Some(first))?.split_whitespace().nth(column)
}

/// As containerd stores it: with a registry, and with either a digest or a tag.
fn complete_name(image: &str) -> String {
    let (name, digest) = image.split_once('@').map_or((image, None), |(name, digest)| (name, Some(digest)));
    let (path, tag) = name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).unwrap_or((name, "latest"));
    let registry = match path.split_once('/') {
        Some((first, _)) if first.contains(['.', ':']) || first == "localhost" => "",
        Some(_) => "docker.io/",
        None => "docker.io/library/",
    };
    match digest {
        Some(digest) => format!("{registry}{path}@{digest}"),
        None => format!("{registry}{path}:{tag}"),
    }
}

/// The name of each layer together with those below it, the lowest first (OCI image specification, "Layer ChainID").
fn list_chain_ids(config: &Value) -> Vec<String> {
    let mut ids: Vec<String> = Vec::new();
    for own in config["rootfs"]["diff_ids"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        ids.push(match ids.last() {
            Some(below) => format!("sha256:{}", format_hex(&Sha256::digest(format!("{below} {own}")))),
            None => own.to_owned(),
        });
    }
    ids
}

/// By chain id. containerd may write meanwhile, but it never gives a number to another layer.
fn read_layer_numbers(database: &[u8]) -> BTreeMap<String, u64> {
    let mut numbers = LayerNumbers::default();
    if let Ok(database) = Database::open(&database) {
        database.walk_buckets(&mut numbers);
    }
    numbers.0
}

#[derive(Default)]
struct LayerNumbers(BTreeMap<String, u64>);

impl BucketVisitor for LayerNumbers {
    fn visit_bucket(&mut self, _: &[Vec<u8>]) {}

    /// Each layer is a bucket `v1/snapshots/NAMESPACE/SEQUENCE/CHAIN_ID`, whose `id` is a varint.
    fn visit_record(&mut self, path: &[Vec<u8>], item: &TreeItem<'_>) {
        let [_, kind, name] = path else { return };
        let name = String::from_utf8_lossy(name);
        if let Some((_, chain_id)) = name.strip_prefix("k8s.io/").and_then(|rest| rest.split_once('/'))
            && (&kind[..], item.key) == (b"snapshots", b"id")
            && (1..=9).contains(&item.value.len())
        {
            let number = item.value.iter().rev().fold(0, |number, byte| number << 7 | u64::from(byte & 0x7f));
            self.0.insert(chain_id.to_owned(), number);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_image_is_named_as_containerd_stores_it() {
        for (given, stored) in [
            ("registry.k8s.io/etcd:3.6.5-0", "registry.k8s.io/etcd:3.6.5-0"),
            ("mirror:5000/etcd", "mirror:5000/etcd:latest"),
            ("registry.k8s.io/etcd:3.6.5-0@sha256:ab", "registry.k8s.io/etcd@sha256:ab"),
            ("bitnami/etcd:3.5", "docker.io/bitnami/etcd:3.5"),
            ("etcd", "docker.io/library/etcd:latest"),
        ] {
            assert_eq!(complete_name(given), stored);
        }
    }
}
