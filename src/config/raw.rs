//! The config file as it is written. Values that are checked later keep their place in the text.

use super::backups::RawKeep;
use crate::service::ServiceManager;
use schemars::JsonSchema;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::PathBuf;
use toml::Spanned;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RawConfig {
    /// Clusters by the name that commands take as TARGET
    #[serde(default)]
    #[schemars(with = "BTreeMap<String, RawCluster>")]
    pub(super) clusters: BTreeMap<Spanned<String>, RawCluster>,
    /// Thresholds for all clusters
    #[serde(default)]
    #[schemars(with = "BTreeMap<String, serde_json::Value>")]
    pub(super) policy: BTreeMap<Spanned<String>, Spanned<toml::Value>>,
    /// Known findings that do not fail a check until a date
    #[serde(default)]
    #[schemars(with = "Vec<RawWaiver>")]
    pub(super) waivers: Vec<Spanned<RawWaiver>>,
    /// Optional, and without effect. A number above 11 is refused.
    #[serde(default, rename = "format")]
    _format: Option<std::num::NonZeroU32>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RawCluster {
    /// `etcd`, `zookeeper`, `consul` or `vault`
    #[schemars(with = "String")]
    pub(super) backend: Spanned<String>,
    /// Client addresses, such as `https://10.0.0.1:2379`; for ZooKeeper `HOST:2181`, with TLS `zk+tls://HOST:2281`. Or one
    /// `k8s://NAMESPACE/STATEFULSET`, `docker://PROJECT` or `docker://CONTAINER`
    #[schemars(with = "Vec<String>")]
    pub(super) endpoints: Vec<Spanned<String>>,
    /// Former `endpoints`, by the run that has taken them out. `check` only asks whether they serve a second cluster
    #[serde(default)]
    #[schemars(with = "BTreeMap<String, Vec<String>>")]
    pub(super) retired_endpoints: BTreeMap<String, Vec<Spanned<String>>>,
    /// Kubeconfig for `k8s://`; default: that of kubectl
    #[schemars(with = "Option<PathBuf>")]
    pub(super) kubeconfig: Option<Spanned<PathBuf>>,
    /// Context in the kubeconfig; default: its current one
    #[schemars(with = "Option<String>")]
    pub(super) context: Option<Spanned<String>>,
    /// Machine of `docker://`, such as `ssh://root@10.0.0.1`; default: `$DOCKER_HOST`, else this one
    #[schemars(with = "Option<String>")]
    pub(super) docker_host: Option<Spanned<String>>,
    /// `true` to run `docker` or `podman` with `sudo` on `docker_host`
    #[schemars(with = "Option<bool>")]
    pub(super) docker_sudo: Option<Spanned<bool>>,
    /// Certificates for the connections
    #[serde(default)]
    pub(super) tls: RawTls,
    /// Login
    #[serde(default)]
    pub(super) auth: RawAuth,
    /// Namespace of Consul Enterprise in which locks are taken
    #[schemars(with = "Option<String>")]
    pub(super) namespace: Option<Spanned<String>>,
    /// Admin partition of Consul Enterprise in which locks are taken
    #[schemars(with = "Option<String>")]
    pub(super) partition: Option<Spanned<String>>,
    /// kube-apiserver's `--etcd-prefix`, where it is not `/registry`
    #[schemars(with = "Option<String>")]
    pub(super) kubernetes_prefix: Option<Spanned<String>>,
    /// Directory of its snapshots, or `s3://BUCKET/PREFIX`: `backup` saves there, and `check` reports the age of the newest one
    pub(super) snapshots: Option<PathBuf>,
    /// Public keys of age, or files with some, to which its snapshots are encrypted, as with `--encrypt-to`
    #[serde(default)]
    pub(super) encrypt_to: Vec<String>,
    /// Which backups `snapshot prune` keeps; a backup stays if one rule keeps it. Default: every backup
    #[schemars(with = "Option<RawKeep>")]
    pub(super) keep: Option<Spanned<RawKeep>>,
    /// `["plain-secrets"]` lets a bucket get its backups without `encrypt_to`, as with `--accept`. No other name is allowed
    #[serde(default)]
    #[schemars(with = "Vec<String>")]
    pub(super) accept: Vec<Spanned<String>>,
    /// File of `quorate baseline save`: `check` reports members, issuers and security settings that differ from it
    pub(super) baseline: Option<PathBuf>,
    /// `check` runs only these checks, families or groups, as with `--only`
    #[serde(default)]
    #[schemars(with = "Vec<String>")]
    pub(super) only: Vec<Spanned<String>>,
    /// `check` does not run these checks, families or groups, as with `--skip`
    #[serde(default)]
    #[schemars(with = "Vec<String>")]
    pub(super) skip: Vec<Spanned<String>>,
    /// Severity that makes `check` fail, as with `--fail-on`: `warning`, `critical` (default) or `never`
    #[schemars(with = "Option<String>")]
    pub(super) fail_on: Option<Spanned<String>>,
    /// Time limit of `check`, as with `--timeout`; default: `"2s"`, or `"5s"` with containers or a tunnel. Other commands wait at
    /// least as long for the members
    #[schemars(with = "Option<String>")]
    pub(super) timeout: Option<Spanned<String>>,
    /// Thresholds for this cluster, over those of `[policy]`
    #[serde(default)]
    #[schemars(with = "BTreeMap<String, serde_json::Value>")]
    pub(super) policy: BTreeMap<Spanned<String>, Spanned<toml::Value>>,
    /// What quorate cannot ask the members themselves, by the name of the member
    #[serde(default)]
    pub(super) members: BTreeMap<String, RawMember>,
}

#[derive(Deserialize, Default, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RawTls {
    /// CA certificates that verify the servers (PEM, DER, PKCS#12, JKS, or a directory); default: those of the system
    #[schemars(with = "Option<PathBuf>")]
    pub(super) ca: Option<Spanned<PathBuf>>,
    /// Client certificate (PEM or DER), or a key store (PKCS#12 or JKS)
    #[schemars(with = "Option<PathBuf>")]
    pub(super) cert: Option<Spanned<PathBuf>>,
    /// Key of the client certificate (PEM or DER), if it is not in `cert`
    #[schemars(with = "Option<PathBuf>")]
    pub(super) key: Option<Spanned<PathBuf>>,
    /// File that contains the password of the key store or the key
    #[schemars(with = "Option<PathBuf>")]
    pub(super) keystore_password_file: Option<Spanned<PathBuf>>,
    /// File that contains the password of `ca`, if that is another
    #[schemars(with = "Option<PathBuf>")]
    pub(super) truststore_password_file: Option<Spanned<PathBuf>>,
    /// Name to expect in the certificates of the servers, instead of the host
    pub(super) server_name: Option<String>,
    /// Connect even if the certificate of a server is invalid; `check` still reports it
    #[serde(default)]
    pub(super) insecure_skip_verify: bool,
}

#[derive(Deserialize, Default, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RawAuth {
    /// User of etcd or ZooKeeper; with Kerberos, the principal
    #[schemars(with = "Option<String>")]
    pub(super) user: Option<Spanned<String>>,
    /// File that contains the password of the user
    #[schemars(with = "Option<PathBuf>")]
    pub(super) password_file: Option<Spanned<PathBuf>>,
    /// JAAS file whose section `Client` has the SASL login of ZooKeeper; instead of `user`
    #[schemars(with = "Option<PathBuf>")]
    pub(super) jaas_file: Option<Spanned<PathBuf>>,
    /// Keytab for a Kerberos login to ZooKeeper
    #[schemars(with = "Option<PathBuf>")]
    pub(super) keytab: Option<Spanned<PathBuf>>,
    /// Log in to ZooKeeper with the Kerberos ticket of `kinit`
    #[serde(default)]
    pub(super) kerberos: bool,
    /// Kerberos principal of the ZooKeeper servers, if it is not `zookeeper/_HOST`. `_HOST` is the host of each server
    pub(super) server_principal: Option<String>,
    /// File that contains the token of Consul or Vault
    #[schemars(with = "Option<PathBuf>")]
    pub(super) token_file: Option<Spanned<PathBuf>>,
}

/// A member. `quorate config init` finds and writes these settings. A recovery needs `host`, `data_dir` and `service`:
///
/// host = { ssh = "root@10.0.0.1" }
/// data_dir = "/var/lib/etcd"
/// service = { systemd = "etcd" }
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RawMember {
    /// The run in which it has left the cluster, or any other text. `check` then only asks whether it serves a second cluster
    pub(super) retired: Option<String>,
    /// Failure domain, such as the data centre or the rack
    pub(super) zone: Option<String>,
    /// Client URL
    #[schemars(with = "Option<String>")]
    pub(super) endpoint: Option<Spanned<String>>,
    /// Where other members reach it, for a recovery onto a host whose settings quorate cannot read. etcd: a URL; ZooKeeper:
    /// `HOST:2888:3888`; Consul, Vault: `HOST:PORT`
    pub(super) peer_url: Option<String>,
    /// URL of its metrics, where they are not at the client URL; needs `endpoint`
    #[schemars(with = "Option<String>")]
    pub(super) metrics: Option<Spanned<String>>,
    /// URL of ZooKeeper's AdminServer, where it is not on port 8080.
    #[schemars(with = "Option<String>")]
    pub(super) admin: Option<Spanned<String>>,
    /// Data directory on its host, such as `/var/lib/etcd`
    pub(super) data_dir: Option<PathBuf>,
    /// Directory of its log, if it is not in the data directory
    pub(super) wal_dir: Option<PathBuf>,
    /// File with the server's messages, if they are not in the journal or the files of the kubelet
    pub(super) log: Option<PathBuf>,
    /// Program of the server, if its process and its unit do not show it
    pub(super) program: Option<PathBuf>,
    /// Its machine: `{ local = true }` or `{ ssh = "root@10.0.0.1" }`
    #[schemars(with = "Option<RawHost>")]
    pub(super) host: Option<Spanned<RawHost>>,
    /// What starts it: `{ systemd = "etcd" }`, `{ static_pod = "/etc/kubernetes/manifests/etcd.yaml" }`, or the commands
    /// `{ start = "…", stop = "…", status = "…" }`
    #[schemars(with = "Option<RawService>")]
    pub(super) service: Option<Spanned<RawService>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RawHost {
    /// `true` for the machine on which quorate runs
    #[serde(default)]
    pub(super) local: bool,
    /// Destination for `ssh`, such as `root@10.0.0.1`
    pub(super) ssh: Option<String>,
    /// `true` to become root with `sudo` after the SSH login; sudo must not ask for a password
    #[serde(default)]
    pub(super) sudo: bool,
    /// `true` to reach the member's URLs through that machine, also if the server listens only on its loopback
    #[serde(default)]
    pub(super) tunnel: bool,
}

/// Each kind of service has its own keys.
#[derive(Deserialize)]
#[serde(transparent)]
pub(super) struct RawService(pub(super) BTreeMap<Spanned<String>, String>);

impl JsonSchema for RawService {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "RawService".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        let keys = ServiceManager::all_keys().into_iter().map(|(key, meaning)| {
            (key.to_owned(), serde_json::json!({ "description": meaning, "type": ["string", "null"] }))
        });
        let properties: serde_json::Map<_, _> = keys.collect();
        schemars::json_schema!({ "type": "object", "properties": properties, "additionalProperties": false })
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RawWaiver {
    /// Name of the check
    pub(super) check: String,
    /// Only for this cluster; default: all
    pub(super) cluster: Option<String>,
    /// Only for this member; default: all
    pub(super) member: Option<String>,
    /// Last day, such as `2027-01-31` (UTC). After it, the finding is back with a note
    #[schemars(with = "String")]
    pub(super) until: toml::Value,
    /// Why, such as the number of a ticket
    pub(super) reason: String,
}
