//! TLS files and secrets of a target: flag over environment over file. Secrets come from files, stdin or the environment,
//! never from an argument.

use super::{TargetArgs, sasl};
use crate::address::{Address, redact_user};
use crate::cli::Context;
use crate::config::{ClusterConfig, SaslSettings};
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::input::{self, InputPurpose};
use crate::profile::{ClientVariables, Login};
use crate::target::{Auth, LockScope, Secret, Target, TlsFiles};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// Chooses the system's own variable or that of its fork, whichever is set. The fork's never goes to the system's own address.
fn choose_variable(names: &ClientVariables, name: Option<&str>, context: &Context) -> Option<String> {
    let list_set = |name: Option<&str>| {
        let of_fork = name.zip(names.fork_prefix).map(|(name, (own, fork))| name.replacen(own, fork, 1));
        [name.map(str::to_owned), of_fork].map(|name| name.filter(|name| context.var(name).is_some()))
    };
    let [own, of_fork] = list_set(name);
    match list_set(names.endpoints) {
        [Some(_), _] => own,
        [None, Some(_)] => of_fork.or(own),
        [None, None] => own.or(of_fork),
    }
}

/// A shell can be set up for a system and for its fork. The fork's address then gets none of the other variables.
pub(super) fn choose_client(backend: BackendKind, endpoints: &[String], context: &Context) -> Context {
    let names = &backend.profile().variables;
    let points_here = |name: &str| {
        let url = context.var(name)?;
        let address = Address::parse(url, false, if url.starts_with("https:") { 443 } else { 80 }).ok()?;
        let parse =
            |endpoint: &String| Address::parse(endpoint, false, backend.profile().client.ports[0]).ok();
        Some(endpoints.iter().filter_map(parse).any(|given| given.authority() == address.authority()))
    };
    let mut chosen = context.clone();
    if let Some((name, (own, fork))) = names.endpoints.zip(names.fork_prefix)
        && points_here(name) == Some(false)
        && points_here(&name.replacen(own, fork, 1)) == Some(true)
    {
        chosen.env.retain(|name, _| !name.starts_with(own));
    }
    chosen
}

/// TLS files of a target that no config file declares. The variables are those of the system's own client.
pub(super) fn ad_hoc_tls(backend: BackendKind, args: &TargetArgs, context: &Context) -> TlsFiles {
    let names = &backend.profile().variables;
    let read = |name| context.var(&choose_variable(names, name, context)?);
    let file = |name| read(name).map(PathBuf::from);
    let skips = choose_variable(names, names.skips_verification, context)
        .is_some_and(|name| is_env_flag(context, &name, true));
    let from_environment = TlsFiles {
        ca: file(names.ca_file).or_else(|| file(names.ca_dir)),
        cert: file(names.cert),
        key: file(names.key),
        server_name: read(names.server_name).map(str::to_owned),
        insecure_skip_verify: skips
            || names.verifies_tls.is_some_and(|name| is_env_flag(context, name, false)),
        ..TlsFiles::default()
    };
    args.list_tls_files().or(&from_environment)
}

pub(super) fn ad_hoc_proxy_login(backend: BackendKind, context: &Context) -> Option<Secret> {
    let login = context.var(backend.profile().variables.proxy_login?)?;
    Some(Secret::new(if login.contains(':') { login.to_owned() } else { format!("{login}:") }))
}

pub(super) fn ad_hoc_scope(backend: BackendKind, context: &Context) -> LockScope {
    let names = &backend.profile().variables;
    let read = |name: Option<&str>| context.var(name?).map(str::to_owned);
    LockScope { chroot: None, namespace: read(names.namespace), partition: read(names.partition) }
}

/// In the order of Consul's client: the file, unless it is empty, then the token. Releases have ignored a missing file beside a token.
fn token_from_environment(names: &ClientVariables, context: &Context) -> Result<Option<Auth>, Failure> {
    let read = |name: Option<&str>| context.var(name?);
    let variable = choose_variable(names, names.token, context);
    variable
        .iter()
        .filter(|_| names.saved_token.is_some())
        .for_each(|name| crate::trust::withhold_token_variable(name));
    let token = read(variable.as_deref()).map(|text| Auth::Token { token: Secret::new(text), file: None });
    let saved = names.saved_token.zip(context.var("HOME")).map(|(name, home)| Path::new(home).join(name));
    if let Some(saved) =
        saved.filter(|path| token.is_none() && path.metadata().is_ok_and(|found| found.len() > 0))
    {
        return token_auth(&saved).map(Some);
    }
    let Some(file) = read(names.token_file).map(Path::new) else { return Ok(token) };
    let is_empty =
        input::read_input(file, InputPurpose::Token).map_or(true, |bytes| bytes.trim_ascii().is_empty());
    if is_empty && token.is_some() { Ok(token) } else { token_auth(file).map(Some) }
}

/// Secrets of a target that no config file declares.
pub(super) fn ad_hoc_auth(
    backend: BackendKind,
    args: &TargetArgs,
    context: &Context,
) -> Result<Option<Auth>, Failure> {
    if let Some(auth) = sasl::read_login(backend, &args.list_sasl_settings(), args.user.as_ref(), context)? {
        return Ok(Some(auth));
    }
    let names = &backend.profile().variables;
    match backend.profile().client.login {
        Login::Token => {
            refuse_password(args, backend)?;
            match &args.token_file {
                Some(file) => token_auth(file).map(Some),
                None => token_from_environment(names, context),
            }
        }
        Login::Password => {
            refuse_token(args, backend)?;
            let read = |name: Option<&str>| context.var(name?);
            let (user, secret) = match read(names.user) {
                None => (None, None),
                Some(text) => match text.split_once(':') {
                    Some((user, password)) => (Some(user.to_owned()), Some(Secret::new(password))),
                    None => (Some(text.to_owned()), None),
                },
            };
            let secret = read(names.password).map(Secret::new).or(secret);
            password_auth(args.user.clone().or(user), args.password_file.as_deref(), secret)
        }
    }
}

/// Secrets of a cluster in the config file. Errors in a file that the config file names refer to its line there.
pub(super) fn declared_auth(
    cluster: &ClusterConfig,
    args: &TargetArgs,
    context: &Context,
) -> Result<Option<Auth>, Failure> {
    let blame = |place: Option<&str>, failure: Failure| match place.and_then(|key| cluster.places.get(key)) {
        Some(place) => failure.context(place.to_string()),
        None => failure,
    };
    let (given, declared) = (args.list_sasl_settings(), &cluster.sasl);
    let has_other_login = args.password_file.is_some() && declared.jaas_file.is_none()
        || args.user.is_some() && declared.jaas_file.is_some();
    let sasl = if given.has_login() || has_other_login {
        let declared_server =
            declared.server_principal.clone().filter(|_| given.keytab.is_some() || given.uses_ticket_cache);
        let settings = SaslSettings { server_principal: given.server_principal.or(declared_server), ..given };
        sasl::read_login(cluster.backend, &settings, args.user.as_ref(), context)?
    } else {
        let server_principal = given.server_principal.or_else(|| declared.server_principal.clone());
        let settings = SaslSettings { server_principal, ..declared.clone() };
        let place =
            ["auth.jaas_file", "auth.keytab"].into_iter().find(|key| cluster.places.contains_key(key));
        sasl::read_login(cluster.backend, &settings, args.user.as_ref().or(cluster.user.as_ref()), context)
            .map_err(|failure| blame(place, failure))?
    };
    if sasl.is_some() {
        return Ok(sasl);
    }
    if cluster.backend.profile().client.login == Login::Token {
        refuse_password(args, cluster.backend)?;
        if let Some(place) = cluster.places.get("auth.user").or(cluster.places.get("auth.password_file")) {
            return Err(Failure::usage(format!(
                "{place}: {} takes a token, not a user and a password",
                cluster.backend.profile().title
            ))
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

/// Where the system's own client would connect; `None` when the environment does not say.
pub(super) fn find_endpoints(backend: BackendKind, context: &Context) -> Option<String> {
    let names = &backend.profile().variables;
    let text = context.var(&choose_variable(names, names.endpoints, context)?)?;
    // Without a variable for the scheme, the TLS files decide it later.
    if names.uses_tls.is_none() {
        return Some(text.to_owned());
    }
    let text = Some(text.trim()).filter(|text| !text.is_empty())?;
    let address = text.strip_prefix("tcp://").unwrap_or(text);
    let scheme = if is_tls_asked_for(backend, context) { "https" } else { "http" };
    Some(if address.contains("://") { address.to_owned() } else { format!("{scheme}://{address}") })
}

/// Whether the environment makes the system's own client use TLS.
pub(super) fn is_tls_asked_for(backend: BackendKind, context: &Context) -> bool {
    backend.profile().variables.uses_tls.is_some_and(|name| is_env_flag(context, name, true))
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

/// Follows Go's `strconv.ParseBool`.
fn is_env_flag(context: &Context, name: &str, wanted: bool) -> bool {
    let words: &[&str] = if wanted { &["1", "t", "true"] } else { &["0", "f", "false"] };
    context.var(name).is_some_and(|text| words.contains(&text.to_ascii_lowercase().as_str()))
}

fn refuse_password(args: &TargetArgs, backend: BackendKind) -> Result<(), Failure> {
    if args.user.is_none() && args.password_file.is_none() {
        return Ok(());
    }
    Err(Failure::usage(format!("{} takes a token, not a user and a password", backend.profile().title))
        .hint("give --token-file FILE"))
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

pub(in crate::cli) fn token_auth(file: &Path) -> Result<Auth, Failure> {
    let token = read_secret(file, InputPurpose::Token)?;
    let text = token.expose().trim();
    if text.contains(|c: char| c.is_whitespace() || c.is_control()) {
        return Err(Failure::usage(format!("the token file {} does not hold one token", file.display()))
            .hint("write the token into it, and nothing else; for Consul, that is its SecretID"));
    }
    Ok(Auth::Token { token: Secret::new(text), file: (!input::is_stdin(file)).then(|| file.to_owned()) })
}

/// A secret without its line end. An empty one is an error: a variable was not set, or a command failed.
pub(in crate::cli) fn read_secret(path: &Path, purpose: InputPurpose) -> Result<Secret, Failure> {
    let source = match input::is_stdin(path) {
        true => format!("the {purpose} on standard input"),
        false => format!("the {purpose} file {}", path.display()),
    };
    let bytes = input::read_input(path, purpose)
        .map_err(|error| Failure::usage(error).context(format!("cannot read {source}")))?;
    let text = crate::text::decode_text(&bytes)
        .ok_or_else(|| Failure::usage(format!("cannot read {source}: it is not valid UTF-8")))?;
    if text.trim().is_empty() {
        return Err(Failure::usage(format!("{source} is empty")).hint(format!("write the {purpose} into it")));
    }
    Ok(Secret::new(text.trim_end_matches(['\n', '\r'])))
}
