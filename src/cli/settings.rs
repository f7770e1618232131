//! Chooses targets and their credentials: flag over environment over file over default.

mod ad_hoc;
mod config_file;
mod containers;
mod credentials;
mod local;
mod sasl;
mod tunnels;
mod vault;

pub(crate) use config_file::load_config;
pub(super) use config_file::{find_closed_file, find_config_file};
pub(super) use containers::open_api_server;
pub(super) use credentials::{read_secret, token_auth};

use super::Context;
use super::cluster_or_path::CLUSTER_PREFIX;
use crate::address::redact_credentials;
use crate::advice::{QuorateCommand, advice};
use crate::backend::{self, Backend, OpenError};
use crate::config::{self, ClusterConfig, Config, SaslSettings};
use crate::containers::PlatformUrl;
use crate::facts::BackendKind;
use crate::failure::{Failure, FailureKind};
use crate::kubernetes::ApiAccess;
use crate::lock::{self, LockService};
use crate::nearest::closest_match;
use crate::offline::ClusterOrigin;
use crate::target::{Target, TlsFiles};
use crate::transport::tls_files::{self, TlsFileError};
use clap::builder::Resettable;
use clap::{Arg, Args};
use containers::ContainerSearch;
use std::path::{Path, PathBuf};

/// Heading of the options that most people set in the config file.
pub(super) const CONNECTION: &str = "Connection options";

/// Which clusters, and how to connect to them.
#[derive(Debug, Clone, Default, Args)]
pub struct TargetArgs {
    /// Name in the config file, or URL such as etcd://HOST:2379
    ///
    /// Separate the endpoints of a cluster with commas: etcd://HOST:PORT,HOST:PORT. With TLS:
    /// etcd+https://HOST:PORT. In pods: k8s://NAMESPACE/STATEFULSET, k8s://NAMESPACE or k8s://. In containers: docker://PROJECT or
    /// docker://CONTAINER. Without TARGET: the only cluster in the config file, else the endpoints in
    /// $ETCDCTL_ENDPOINTS or $CONSUL_HTTP_ADDR, else the server that runs on this machine. Vault comes last,
    /// by $VAULT_ADDR or its server, unless you give --backend vault.
    #[arg(value_name = "TARGET")]
    pub targets: Vec<String>,
    /// All clusters in the config file
    #[arg(long, conflicts_with_all = ["targets", "endpoints"])]
    pub all: bool,
    /// System at --endpoints [default: that of the scheme or the port, else etcd]
    #[arg(long, value_name = "etcd|zookeeper|consul|vault", hide_short_help = true, help_heading = CONNECTION)]
    pub backend: Option<String>,
    /// Client URLs of one cluster, separated by commas; instead of TARGET
    #[arg(long, value_delimiter = ',', value_name = "URL,…", conflicts_with = "targets", hide_short_help = true, help_heading = CONNECTION)]
    pub endpoints: Vec<String>,
    /// CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS
    #[arg(long, value_name = "FILE", hide_short_help = true, help_heading = CONNECTION)]
    pub cacert: Option<PathBuf>,
    /// Client certificate (PEM or DER), or key store (PKCS#12 or JKS)
    #[arg(long, value_name = "FILE", hide_short_help = true, help_heading = CONNECTION)]
    pub cert: Option<PathBuf>,
    /// Client key, if it is not in the file of --cert
    #[arg(long, value_name = "FILE", hide_short_help = true, help_heading = CONNECTION)]
    pub key: Option<PathBuf>,
    /// File that contains the password of --cert or its key, or - for stdin
    #[arg(long, value_name = "FILE", hide_short_help = true, help_heading = CONNECTION)]
    pub keystore_password_file: Option<PathBuf>,
    /// File that contains the password of --cacert, if that is another
    #[arg(long, value_name = "FILE", hide_short_help = true, help_heading = CONNECTION)]
    pub truststore_password_file: Option<PathBuf>,
    /// Name to expect in the servers' certificates, instead of the host
    #[arg(long, value_name = "NAME", hide_short_help = true, help_heading = CONNECTION)]
    pub server_name: Option<String>,
    /// Connect even if a server's certificate is invalid; `check` still reports it
    #[arg(long, hide_short_help = true, help_heading = CONNECTION)]
    pub insecure_skip_tls_verify: bool,
    /// User name; the password comes from --password-file or $ETCDCTL_PASSWORD
    #[arg(long, value_name = "NAME", hide_short_help = true, help_heading = CONNECTION)]
    pub user: Option<String>,
    /// File that contains the password, or - for stdin
    #[arg(long, value_name = "FILE", hide_short_help = true, help_heading = CONNECTION)]
    pub password_file: Option<PathBuf>,
    /// JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos
    #[arg(long, value_name = "FILE", conflicts_with_all = ["user", "password_file", "token_file"], hide_short_help = true, help_heading = CONNECTION)]
    pub jaas_file: Option<PathBuf>,
    /// Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals
    #[arg(long, value_name = "FILE", conflicts_with_all = ["jaas_file", "password_file", "token_file"], hide_short_help = true, help_heading = CONNECTION)]
    pub keytab: Option<PathBuf>,
    /// Log in to ZooKeeper with the Kerberos ticket of `kinit`
    #[arg(long, conflicts_with_all = ["keytab", "jaas_file", "password_file", "token_file"], hide_short_help = true, help_heading = CONNECTION)]
    pub kerberos: bool,
    /// Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]
    #[arg(long, value_name = "NAME", hide_short_help = true, help_heading = CONNECTION)]
    pub server_principal: Option<String>,
    /// File that contains the token of Consul or Vault, or - for stdin
    #[arg(long, value_name = "FILE", conflicts_with = "user", hide_short_help = true, help_heading = CONNECTION)]
    pub token_file: Option<PathBuf>,
    /// Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod's own account]
    #[arg(long, value_name = "FILE", hide_short_help = true, help_heading = CONNECTION)]
    pub kubeconfig: Option<PathBuf>,
    /// Context of the kubeconfig [default: its current one]
    #[arg(long, value_name = "NAME", hide_short_help = true, help_heading = CONNECTION)]
    pub context: Option<String>,
    /// The command's own time limit, if the user has set one.
    #[arg(skip)]
    pub search_timeout: Option<std::time::Duration>,
    /// The name of a retired member, or the id of the run that has retired some, if the command needs them as members.
    #[arg(skip)]
    pub reinstated: Option<String>,
}

impl TargetArgs {
    pub(super) fn reinstate(&self, name_or_run: Option<&String>) -> TargetArgs {
        TargetArgs { reinstated: name_or_run.cloned(), ..self.clone() }
    }

    pub(super) fn api_access(&self, context: &Context) -> ApiAccess {
        match &context.kubectl {
            Some(kubectl) => kubectl.access.clone(),
            None => ApiAccess { kubeconfig: self.kubeconfig.clone(), context: self.context.clone() },
        }
    }

    fn list_sasl_settings(&self) -> SaslSettings {
        SaslSettings {
            jaas_file: self.jaas_file.clone(),
            keytab: self.keytab.clone(),
            uses_ticket_cache: self.kerberos,
            server_principal: self.server_principal.clone(),
        }
    }

    fn list_tls_files(&self) -> TlsFiles {
        TlsFiles {
            ca: self.cacert.clone(),
            cert: self.cert.clone(),
            key: self.key.clone(),
            keystore_password: self.keystore_password_file.clone(),
            truststore_password: self.truststore_password_file.clone(),
            server_name: self.server_name.clone(),
            insecure_skip_verify: self.insecure_skip_tls_verify,
            ..TlsFiles::default()
        }
    }
}

/// Hides an argument in commands that work on one cluster: they refuse `--all`.
pub(super) fn hide_argument(argument: Arg) -> Arg {
    argument.hide(true)
}

/// `--endpoints` excludes a target, but not the operand that is given with it.
pub(super) fn allow_endpoints_with_operand(endpoints: Arg) -> Arg {
    endpoints.conflicts_with(Resettable::Reset)
}

/// Splits `[TARGET] OPERAND`: the operand is the last word, as the config file may have one cluster only. `what` is its name.
pub(super) fn split_operand(args: &TargetArgs, what: &str) -> Result<(TargetArgs, String), Failure> {
    let mut rest = args.clone();
    if args.targets.len() > 1 && !args.endpoints.is_empty() {
        return Err(Failure::usage("both --endpoints and a target are given").hint("give one of them"));
    }
    match rest.targets.pop() {
        Some(operand) if !operand.contains("://") => Ok((rest, operand)),
        Some(target) => Err(Failure::usage(format!(
            "after the target {} a {what} is missing",
            redact_credentials(&target)
        ))),
        None => Err(Failure::usage(format!("a {what} is missing"))),
    }
}

/// Config file and targets of one run.
#[derive(Debug)]
pub(crate) struct Settings {
    /// The file, or an empty one.
    pub config: Config,
    pub targets: Vec<Target>,
}

impl Settings {
    /// Reads the files of every target.
    pub(super) fn open_backends(&self) -> Result<Vec<Box<dyn Backend>>, Failure> {
        self.targets.iter().map(|target| self.open_backend(target)).collect()
    }

    /// Reads the files of one target. Errors in a file that the config file names refer to its line there.
    pub(super) fn open_backend(&self, target: &Target) -> Result<Box<dyn Backend>, Failure> {
        backend::open_backend(target).map_err(|error| explain_open_error(&self.config, error, target))
    }

    /// Opens the lock service of the cluster.
    pub(super) fn open_locks(&self, target: &Target) -> Result<Box<dyn LockService>, Failure> {
        lock::open_locks(target).map_err(|error| explain_open_error(&self.config, error, target))
    }
}

fn explain_open_error(config: &Config, error: OpenError, target: &Target) -> Failure {
    let place = match &error {
        OpenError::Tls(error) => config_location(config, error, target),
        _ => None,
    };
    let failure = Failure::from(error);
    match place {
        Some(place) => failure.context(place.to_string()),
        None => failure,
    }
}

fn config_location<'c>(config: &'c Config, error: &TlsFileError, target: &Target) -> Option<&'c str> {
    let cluster = config.clusters.get(&target.name)?;
    let key = match error {
        TlsFileError::Unreadable { what, .. }
        | TlsFileError::WrongContent { what, .. }
        | TlsFileError::Password { what, .. } => match *what {
            tls_files::CA_FILE => "tls.ca",
            tls_files::CLIENT_CERTIFICATE => "tls.cert",
            tls_files::KEY_STORE_PASSWORD => "tls.keystore_password_file",
            tls_files::TRUST_STORE_PASSWORD => "tls.truststore_password_file",
            _ => "tls.key",
        },
        TlsFileError::Encrypted { .. } | TlsFileError::Mismatch { .. } => "tls.key",
        TlsFileError::HalfAPair { given, .. } if *given == "cert" => "tls.cert",
        TlsFileError::HalfAPair { .. } => "tls.key",
    };
    let find = |files: &TlsFiles| {
        files.list_files().find(|(name, ..)| key == format!("tls.{name}")).map(|file| file.2.clone())
    };
    let from_file = find(&cluster.tls) == find(&target.tls);
    cluster.places.get(key).filter(|_| from_file).map(String::as_str)
}

pub(crate) fn load_settings(args: &TargetArgs, context: &Context) -> Result<Settings, Failure> {
    let config = load_config(context)?;
    let targets = choose_targets(args, &config, context)?;
    for target in &targets {
        credentials::warn_if_exposed(target, context);
    }
    Ok(Settings { config, targets })
}

/// For `--all`: every cluster, with its connection or the reason why the files that the config file names give none. An error
/// in an option is that of the whole run.
pub(super) fn open_all_clusters(
    config: &Config,
    args: &TargetArgs,
    context: &Context,
) -> Result<Vec<OpenedCluster>, Failure> {
    let mut search = ContainerSearch::new(args, context);
    let mut open = |name: &str, args: &TargetArgs| open_declared(config, name, args, &mut search);
    let mut opened = Vec::new();
    for name in config.clusters.keys() {
        opened.push(match open(name, args) {
            Ok((target, backend)) => {
                credentials::warn_if_exposed(&target, context);
                Ok((target, backend))
            }
            Err(failure) if failure.kind == FailureKind::Failed => Err(failure),
            Err(failure) => match open(name, &TargetArgs::default()) {
                Err(own) if own.to_string() == failure.to_string() => Err(own),
                Ok(_) | Err(Failure { .. }) => return Err(failure),
            },
        });
    }
    Ok(opened)
}

/// One cluster of the config file, without options.
pub(super) fn open_cluster(config: &Config, name: &str, context: &Context) -> OpenedCluster {
    let args = &TargetArgs::default();
    open_declared(config, name, args, &mut ContainerSearch::new(args, context))
}

fn open_declared(
    config: &Config,
    name: &str,
    args: &TargetArgs,
    search: &mut ContainerSearch<'_>,
) -> OpenedCluster {
    let cluster =
        config.clusters.get(name).ok_or_else(|| Failure::usage(format!("there is no cluster `{name}`")))?;
    let target = search.complete_declared(declared_target(name, cluster, args, search.context)?, cluster)?;
    let backend =
        backend::open_backend(&target).map_err(|error| explain_open_error(config, error, &target))?;
    Ok((target, backend))
}

/// The config file for `--all`.
pub(super) fn load_fleet(context: &Context) -> Result<Config, Failure> {
    let config = load_config(context)?;
    check_has_clusters(&config)?;
    Ok(config)
}

pub(super) type OpenedCluster = Result<(Target, Box<dyn Backend>), Failure>;

fn check_has_clusters(config: &Config) -> Result<(), Failure> {
    if config.clusters.is_empty() {
        return Err(Failure::usage("--all: there is no cluster in the config file").hint(no_target_hint()));
    }
    Ok(())
}

/// The cluster with this name in the config file of a lab.
pub(super) fn read_target(path: &Path, name: &str, context: &Context) -> Result<Target, Failure> {
    let config = config::read_config(path, context.sudo_uid())?;
    let cluster = config
        .clusters
        .get(name)
        .ok_or_else(|| Failure::failed(format!("there is no cluster `{name}` in {}", path.display())))?;
    let args = &TargetArgs::default();
    let declared = declared_target(name, cluster, args, context)?;
    // A machine for drills may not reach the pods or containers.
    Ok(ContainerSearch::new(args, context).complete_declared(declared.clone(), cluster).unwrap_or(declared))
}

/// Finds the origin without contacting the cluster. A machine that keeps backups need not have the files of the cluster's login: then only
/// the name is known.
pub(super) fn find_declared_origin(name: &str, cluster: &ClusterConfig, context: &Context) -> ClusterOrigin {
    match declared_target(name, cluster, &TargetArgs::default(), context) {
        Ok(target) => ClusterOrigin::from_target(&target, &context.host_name()),
        Err(_) => ClusterOrigin {
            backend: cluster.backend,
            name: name.to_owned(),
            id: None,
            traits: Default::default(),
        },
    }
}

fn choose_targets(args: &TargetArgs, config: &Config, context: &Context) -> Result<Vec<Target>, Failure> {
    let search = &mut ContainerSearch::new(args, context);
    let mut declared = |(name, cluster): (&String, &ClusterConfig)| {
        search.complete_declared(declared_target(name, cluster, args, context)?, cluster)
    };
    if args.all {
        check_has_clusters(config)?;
        return config.clusters.iter().map(declared).collect();
    }
    if !args.endpoints.is_empty() {
        let backend = args.backend.as_deref().map(parse_backend).transpose()?;
        return Ok(vec![ad_hoc::parse_endpoints(backend, &args.endpoints.join(","), args, context)?]);
    }
    if !args.targets.is_empty() {
        let texts = ad_hoc::join_split_lists(&args.targets);
        let targets = texts.iter().map(|text| parse_target(text, args, config, context, search));
        return Ok(targets.collect::<Result<Vec<_>, _>>()?.concat());
    }
    if let Some(kubectl) = &context.kubectl {
        return parse_target(&kubectl.namespace.to_url(), args, config, context, search);
    }
    let asked = args
        .backend
        .as_deref()
        .and_then(BackendKind::from_name)
        .filter(|backend| vault::is_found_last(*backend));
    // What a user has exported says more about the cluster that is meant than a file that all users of the machine share.
    let is_exported = |backend| credentials::find_endpoints(backend, context).is_some();
    let is_overridden =
        BackendKind::ALL.into_iter().any(is_exported) && config_file::find_own_file(context).is_none();
    let config = if is_overridden { &Config::default() } else { config };
    let only = config.clusters.iter().next().filter(|_| config.clusters.len() == 1);
    if let Some(only) = only.filter(|(_, cluster)| asked.is_none_or(|asked| asked == cluster.backend)) {
        return Ok(vec![declared(only)?]);
    }
    for backend in
        BackendKind::ALL.into_iter().filter(|backend| asked.is_none() && !vault::is_found_last(*backend))
    {
        if let Some(endpoints) = credentials::find_endpoints(backend, context) {
            return Ok(vec![ad_hoc::parse_endpoints(Some(backend), &endpoints, args, context)?]);
        }
    }
    let names: Vec<&str> = config.clusters.keys().map(String::as_str).collect();
    let Some(first) = names.first().filter(|_| asked.is_none()) else {
        return Ok(vec![local::find_local_target(asked, args, context, search)?]);
    };
    Err(Failure::usage(format!("no target, and the config file has several clusters: {}", names.join(", ")))
        .hint(advice!(
            "name one, such as {check}, or all with --all",
            check = QuorateCommand::new("check").operand(*first)
        )))
}

fn no_target_hint() -> &'static str {
    "name a cluster in the config file, give a URL such as etcd://HOST:2379, zk://HOST:2181, consul://HOST:8500 (also of a \
     client agent), vault+https://HOST:8200 or k8s://NAMESPACE, or start a temporary cluster with \
     `quorate lab up etcd`. For a server that does not start: `quorate inspect LOGFILE`"
}

pub(super) fn parse_backend(text: &str) -> Result<BackendKind, Failure> {
    let word = text.to_ascii_lowercase();
    let is_named = |backend: &BackendKind| word == backend.name() || word == backend.profile().scheme;
    BackendKind::ALL.into_iter().find(is_named).ok_or_else(|| {
        Failure::usage(format!("`{}` is not a backend", redact_credentials(text)))
            .hint(format!("write {}", BackendKind::list_names("")))
    })
}

fn parse_target(
    text: &str,
    args: &TargetArgs,
    config: &Config,
    context: &Context,
    search: &mut ContainerSearch<'_>,
) -> Result<Vec<Target>, Failure> {
    let in_namespace =
        context.kubectl.as_ref().map(|kubectl| &kubectl.namespace).filter(|_| !text.contains(':'));
    let name = text.strip_prefix(CLUSTER_PREFIX).unwrap_or(text);
    if let Some(cluster) = config.clusters.get(name).filter(|_| in_namespace.is_none()) {
        return Ok(vec![search.complete_declared(declared_target(name, cluster, args, context)?, cluster)?]);
    }
    // `cluster:2379` is a host with its port.
    if name != text && !name.starts_with(|first: char| first.is_ascii_digit()) {
        return Err(explain_unknown_cluster(name, config, context));
    }
    let text =
        &in_namespace.map_or_else(|| Ok(text.to_owned()), |namespace| namespace.name_stateful_set(text))?;
    if let Some(url) = PlatformUrl::parse(text) {
        let url = url.map_err(|hint| {
            Failure::usage(format!("`{}` is not a target", redact_credentials(text))).hint(hint.to_string())
        })?;
        return search.find_targets(text, &url);
    }
    if text.contains(':') {
        return Ok(vec![ad_hoc::parse_target(text, args, context)?]);
    }
    Err(explain_unknown_cluster(text, config, context))
}

pub(super) fn explain_unknown_cluster(text: &str, config: &Config, context: &Context) -> Failure {
    if let Some(closed) = find_closed_file(context) {
        let name = redact_credentials(text);
        return Failure::usage(format!(
            "cannot look up the cluster `{name}`: this user may not read {}",
            closed.display()
        ))
        .hint("run the command with sudo");
    }
    let known: Vec<&str> = config.clusters.keys().map(String::as_str).collect();
    let file =
        config.path.as_ref().map_or_else(|| "no config file was found".into(), |p| p.display().to_string());
    let failure = Failure::usage(format!("there is no cluster `{}` ({file})", redact_credentials(text)));
    match closest_match(text, known.iter().copied()) {
        Some(nearest) => failure.hint(format!("did you mean `{nearest}`?")),
        None if known.is_empty() => failure.hint(no_target_hint()),
        None => failure.hint(format!("known: {}", known.join(", "))),
    }
}

fn declared_target(
    name: &str,
    cluster: &ClusterConfig,
    args: &TargetArgs,
    context: &Context,
) -> Result<Target, Failure> {
    let members = cluster.list_members_with(args.reinstated.as_ref());
    Ok(Target {
        name: name.to_owned(),
        backend: cluster.backend,
        endpoints: cluster.endpoints.clone(),
        tls: args.list_tls_files().or(&cluster.tls),
        auth: credentials::declared_auth(cluster, args, context)?,
        lock_scope: cluster.lock_scope.clone(),
        proxy_login: None,
        kubernetes_prefix: cluster.kubernetes_prefix.clone(),
        timeout: cluster.gate.timeout,
        snapshots: cluster.snapshots.clone(),
        retired_endpoints: cluster.list_retired_endpoints(),
        seeks_other_clusters: true,
        found_here: false,
        containers: None,
        dialer: tunnels::open_tunnels(&members)?,
        members,
    })
}
