//! TLS files and secrets of a target: flag over environment over file. Secrets come from files, stdin or the environment,
//! never from an argument.

use super::TargetArgs;
use crate::address::redact_user;
use crate::cli::Context;
use crate::config::ClusterConfig;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::input::{self, InputPurpose};
use crate::target::{Auth, Secret, Target, TlsFiles};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// What a backend's own client takes from the environment.
struct VariableNames {
    ca: &'static str,
    cert: &'static str,
    key: &'static str,
    server_name: Option<&'static str>,
}

fn variable_names(backend: BackendKind) -> Option<VariableNames> {
    match backend {
        BackendKind::Etcd => Some(VariableNames {
            ca: "ETCDCTL_CACERT",
            cert: "ETCDCTL_CERT",
            key: "ETCDCTL_KEY",
            server_name: None,
        }),
        BackendKind::Consul => Some(VariableNames {
            ca: "CONSUL_CACERT",
            cert: "CONSUL_CLIENT_CERT",
            key: "CONSUL_CLIENT_KEY",
            server_name: Some("CONSUL_TLS_SERVER_NAME"),
        }),
        BackendKind::Zookeeper => None,
    }
}

/// TLS files of a target that no config file declares.
pub(super) fn ad_hoc_tls(backend: BackendKind, args: &TargetArgs, context: &Context) -> TlsFiles {
    let variables = variable_names(backend);
    let file = |flag: &Option<PathBuf>, name: Option<&str>| {
        flag.clone().or_else(|| name.and_then(|name| context.var(name)).map(PathBuf::from))
    };
    let named =
        variables.as_ref().and_then(|v| v.server_name).and_then(|name| context.var(name)).map(str::to_owned);
    TlsFiles {
        ca: file(&args.cacert, variables.as_ref().map(|v| v.ca)),
        cert: file(&args.cert, variables.as_ref().map(|v| v.cert)),
        key: file(&args.key, variables.as_ref().map(|v| v.key)),
        server_name: args.server_name.clone().or(named),
        insecure_skip_verify: args.insecure_skip_tls_verify
            || (backend == BackendKind::Consul && is_env_flag(context, "CONSUL_HTTP_SSL_VERIFY", false)),
    }
}

/// Secrets of a target that no config file declares.
pub(super) fn ad_hoc_auth(
    backend: BackendKind,
    args: &TargetArgs,
    context: &Context,
) -> Result<Option<Auth>, Failure> {
    match backend {
        BackendKind::Consul => {
            refuse_password(args)?;
            let given = args.token_file.clone();
            match (given, context.var("CONSUL_HTTP_TOKEN"), context.var("CONSUL_HTTP_TOKEN_FILE")) {
                (Some(file), _, _) => token_auth(&file).map(Some),
                (None, Some(text), _) => Ok(Some(Auth::Token { token: Secret::new(text), file: None })),
                (None, None, Some(file)) => token_auth(Path::new(&file)).map(Some),
                (None, None, None) => Ok(None),
            }
        }
        BackendKind::Etcd | BackendKind::Zookeeper => {
            refuse_token(args, backend)?;
            let etcd = |name: &str| (backend == BackendKind::Etcd).then(|| context.var(name)).flatten();
            let (user, secret) = match etcd("ETCDCTL_USER") {
                None => (None, None),
                Some(text) => match text.split_once(':') {
                    Some((user, password)) => (Some(user.to_owned()), Some(Secret::new(password))),
                    None => (Some(text.to_owned()), None),
                },
            };
            let secret = etcd("ETCDCTL_PASSWORD").map(Secret::new).or(secret);
            password_auth(args.user.clone().or(user), args.password_file.as_deref(), secret)
        }
    }
}

/// Secrets of a cluster in the config file. Errors in a file that the config file names refer to its line there.
pub(super) fn declared_auth(cluster: &ClusterConfig, args: &TargetArgs) -> Result<Option<Auth>, Failure> {
    let blame = |place: Option<&str>, failure: Failure| match place.and_then(|key| cluster.places.get(key)) {
        Some(place) => Failure { message: format!("{place}: {}", failure.message), ..failure },
        None => failure,
    };
    let takes_token = match cluster.backend {
        BackendKind::Consul => true,
        BackendKind::Etcd | BackendKind::Zookeeper => false,
    };
    if takes_token {
        refuse_password(args)?;
        if let Some(place) = cluster.places.get("auth.user").or(cluster.places.get("auth.password_file")) {
            return Err(Failure::usage(format!("{place}: Consul takes a token, not a user and a password"))
                .hint("write auth = { token_file = \"…\" }"));
        }
        let (file, place) = match &args.token_file {
            Some(file) => (Some(file), None),
            None => (cluster.token_file.as_ref(), Some("auth.token_file")),
        };
        return file.map(|file| token_auth(file).map_err(|failure| blame(place, failure))).transpose();
    }
    refuse_token(args, cluster.backend)?;
    if let Some(place) = cluster.places.get("auth.token_file") {
        let name = cluster.backend.name();
        return Err(Failure::usage(format!("{place}: {name} takes a user and a password, not a token"))
            .hint("write auth = { user = \"…\", password_file = \"…\" }"));
    }
    let place = match (&args.password_file, &cluster.password_file, &args.user) {
        (Some(_), _, _) | (None, None, Some(_)) => None,
        (None, Some(_), _) => Some("auth.password_file"),
        (None, None, None) => Some("auth.user"),
    };
    let file = args.password_file.clone().or_else(|| cluster.password_file.clone());
    let user = args.user.clone().or_else(|| cluster.user.clone());
    password_auth(user, file.as_deref(), None).map_err(|failure| blame(place, failure))
}

/// Where Consul's own client would connect; `None` when the environment does not say.
pub(super) fn consul_endpoints(context: &Context) -> Result<Option<Vec<String>>, Failure> {
    let Some(text) = context.var("CONSUL_HTTP_ADDR").map(str::trim).filter(|text| !text.is_empty()) else {
        return Ok(None);
    };
    if text.starts_with("unix://") {
        return Err(Failure::usage(
            "CONSUL_HTTP_ADDR names a socket of this machine, which quorate does not support",
        )
        .hint("name the servers: `quorate check consul://HOST:8500,HOST:8500`"));
    }
    let address = text.strip_prefix("tcp://").unwrap_or(text);
    let scheme = if consul_uses_tls(context) { "https" } else { "http" };
    let url = if address.contains("://") { address.to_owned() } else { format!("{scheme}://{address}") };
    Ok(Some(vec![url]))
}

/// Whether the environment makes Consul's own client use TLS.
pub(super) fn consul_uses_tls(context: &Context) -> bool {
    is_env_flag(context, "CONSUL_HTTP_SSL", true)
}

/// Says on stderr that others can read a token's file.
pub(super) fn warn_if_exposed(target: &Target, context: &Context) {
    let Some(Auth::Token { file: Some(file), .. }) = &target.auth else { return };
    let Ok(mode) = std::fs::metadata(file).map(|meta| meta.permissions().mode()) else { return };
    if mode & 0o077 != 0 {
        context.notify(&format!(
            "warning: the token file {} can be read by others (mode {:03o}): chmod 600 it",
            file.display(),
            mode & 0o777
        ));
    }
}

/// Go's `strconv.ParseBool`.
fn is_env_flag(context: &Context, name: &str, wanted: bool) -> bool {
    let words: &[&str] = if wanted { &["1", "t", "true"] } else { &["0", "f", "false"] };
    context.var(name).is_some_and(|text| words.contains(&text.to_ascii_lowercase().as_str()))
}

fn refuse_password(args: &TargetArgs) -> Result<(), Failure> {
    if args.user.is_none() && args.password_file.is_none() {
        return Ok(());
    }
    Err(Failure::usage("Consul takes a token, not a user and a password")
        .hint("give --token-file FILE, or CONSUL_HTTP_TOKEN"))
}

fn refuse_token(args: &TargetArgs, backend: BackendKind) -> Result<(), Failure> {
    match args.token_file {
        None => Ok(()),
        Some(_) => {
            Err(Failure::usage(format!("--token-file: {} takes a user and a password", backend.name()))
                .hint("give --user NAME and --password-file FILE"))
        }
    }
}

fn password_auth(
    user: Option<String>,
    file: Option<&Path>,
    password: Option<Secret>,
) -> Result<Option<Auth>, Failure> {
    let Some(user) = user else { return Ok(None) };
    let password = match (file, password) {
        (Some(path), _) => read_secret(path, InputPurpose::Password)?,
        (None, Some(password)) if password.expose().is_empty() => {
            return Err(Failure::usage(format!("the password of user `{}` is empty", redact_user(&user)))
                .hint("set ETCDCTL_PASSWORD, or write ETCDCTL_USER as NAME:PASSWORD"));
        }
        (None, Some(password)) => password,
        (None, None) => {
            let why = if user.contains(':') {
                ": quorate does not take NAME:PASSWORD here, because others could read it"
            } else {
                ""
            };
            return Err(Failure::usage(format!("user `{}` has no password{why}", redact_user(&user)))
                .hint("give --password-file FILE (- for stdin), or auth.password_file in the config file, or ETCDCTL_PASSWORD"));
        }
    };
    Ok(Some(Auth::Password { user, password, file: file.map(Path::to_owned) }))
}

fn token_auth(file: &Path) -> Result<Auth, Failure> {
    let token = read_secret(file, InputPurpose::Token)?;
    let text = token.expose().trim();
    if text.contains(|c: char| c.is_whitespace() || c.is_control()) {
        return Err(Failure::usage(format!("the token file {} does not hold one token", file.display()))
            .hint("write the token's SecretID into it, and nothing else"));
    }
    Ok(Auth::Token { token: Secret::new(text), file: (!input::is_stdin(file)).then(|| file.to_owned()) })
}

/// A secret without its line end. An empty one is an error: a variable was not set, or a command failed.
fn read_secret(path: &Path, purpose: InputPurpose) -> Result<Secret, Failure> {
    let source = match input::is_stdin(path) {
        true => format!("the {purpose} on standard input"),
        false => format!("the {purpose} file {}", path.display()),
    };
    let bytes = input::read_input(path, purpose)
        .map_err(|error| Failure::usage(format!("cannot read {source}: {error}")))?;
    let text = String::from_utf8(bytes)
        .map_err(|_| Failure::usage(format!("cannot read {source}: it is not valid UTF-8")))?;
    if text.trim().is_empty() {
        return Err(Failure::usage(format!("{source} is empty")).hint(format!("write the {purpose} into it")));
    }
    Ok(Secret::new(text.trim_end_matches(['\n', '\r'])))
}
