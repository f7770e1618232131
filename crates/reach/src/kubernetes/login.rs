//! Which API server, and as whom: from a kubeconfig, or as a pod.

use super::ApiServer;
use super::connect::Connector;
use super::kubeconfig::{ChosenContext, ClusterEntry, Setting, UserEntry, join_paths, read_context};
use crate::address::{Address, redact_credentials};
use crate::dialer::start_runtime;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::facts::{Trouble, TroubleKind};
use crate::failure::Failure;
use crate::format::base64::{decode_folded_base64, encode_base64};
use crate::input::{InputPurpose, read_input};
use crate::quote::secrets::hide_secrets;
use crate::target::{MemoryFiles, TlsFiles};
use crate::transport::tls::{TlsMaterial, install_provider};
use crate::trust;
use http::header::{AUTHORIZATION, HeaderValue, USER_AGENT};
use http::{Request, Uri};
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use hyper_util::rt::{TokioExecutor, TokioTimer};
use kube::client::{AuthError, Body, ConfigExt};
use kube::config::{AuthInfo, ExecAuthCluster, ExecConfig, ExecInteractiveMode};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tower::{BoxError, ServiceBuilder};

/// Where the kubelet puts the credentials of a pod.
const SERVICE_ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// What the user has chosen; kubectl's defaults stand for the rest.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ApiAccess {
    pub kubeconfig: Option<PathBuf>,
    pub context: Option<String>,
}

#[derive(Debug, Clone, Copy)]
pub struct Surroundings<'a> {
    pub env: &'a BTreeMap<String, String>,
    /// The user who called `sudo`, whose files are trusted too.
    pub sudo_uid: Option<u32>,
    /// Whether a login program may read standard input.
    pub has_terminal: bool,
}

impl Surroundings<'_> {
    fn var(&self, name: &str) -> Option<&str> {
        self.env.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// As kubectl, it skips files that do not exist. If no file of $KUBECONFIG exists, they are returned for the error.
    fn find_kubeconfigs(&self) -> Vec<PathBuf> {
        let named = self.var("KUBECONFIG").unwrap_or_default().split(':').filter(|path| !path.is_empty());
        let (found, missing): (Vec<_>, Vec<_>) = named.map(PathBuf::from).partition(|path| path.exists());
        if !found.is_empty() {
            return found;
        }
        if !missing.is_empty() {
            return missing;
        }
        let own = self.var("HOME").map(|home| Path::new(home).join(".kube/config"));
        own.into_iter().filter(|path| path.exists()).collect()
    }
}

impl ApiServer {
    /// Runs the login program, if there is one, but does not connect. The error says what is wrong.
    pub fn open(access: &ApiAccess, around: Surroundings<'_>) -> Result<ApiServer, ErrorChain> {
        ApiServer::open_or_advise(access, around).map_err(ErrorChain::from)
    }

    /// Like `open`, but an error also says what to do about it.
    pub fn open_or_advise(access: &ApiAccess, around: Surroundings<'_>) -> Result<ApiServer, Failure> {
        let files = access.kubeconfig.clone().map_or_else(|| around.find_kubeconfigs(), |file| vec![file]);
        if !files.is_empty() {
            let context =
                read_context(&files, access.context.as_deref(), around.sudo_uid).map_err(Failure::usage)?;
            return log_in(&context, around)
                .map_err(|why| Failure::usage(why).context(join_paths(&files).to_string()));
        }
        let own = around.var("KUBERNETES_SERVICE_HOST").zip(around.var("KUBERNETES_SERVICE_PORT"));
        let missing = |why: &str| Failure::usage(why).hint("name a kubeconfig with --kubeconfig FILE");
        match (own, &access.context) {
            (_, Some(context)) => {
                Err(missing(&format!("there is no kubeconfig with the context `{context}`")))
            }
            (None, None) => Err(missing("there is no kubeconfig, and this is not a pod")),
            (Some((host, port)), None) => {
                // A proxy in the variables of a pod is for its way out of the cluster.
                let around = Surroundings { env: &BTreeMap::new(), ..around };
                let server = describe_own_pod(host, port).and_then(|pod| log_in(&pod, around));
                Ok(ApiServer { is_own_cluster: true, ..server.map_err(Failure::usage)? })
            }
        }
    }

    /// The tests of other crates use this constructor.
    #[doc(hidden)]
    pub fn without_login(url: &str) -> Result<ApiServer, ErrorChain> {
        let cluster = ClusterEntry { server: Setting(Some(url.to_owned())), ..ClusterEntry::default() };
        let context = ChosenContext { cluster, user: UserEntry::default(), namespace: "jobs".to_owned() };
        log_in(&context, Surroundings { env: &BTreeMap::new(), sudo_uid: None, has_terminal: false })
    }
}

fn describe_own_pod(host: &str, port: &str) -> Result<ChosenContext, ErrorChain> {
    let file = |name: &str| Setting(Some(format!("{SERVICE_ACCOUNT}/{name}")));
    let host = if host.contains(':') { format!("[{host}]") } else { host.to_owned() };
    let namespace = trust::read_text(Path::new(SERVICE_ACCOUNT).join("namespace"));
    let namespace = match namespace {
        Ok(namespace) => namespace.trim().to_owned(),
        Err(_) if Path::new(SERVICE_ACCOUNT).is_dir() => "default".to_owned(),
        Err(error) => return Err(ErrorChain::from(error).context(SERVICE_ACCOUNT)),
    };
    Ok(ChosenContext {
        cluster: ClusterEntry {
            server: Setting(Some(format!("https://{host}:{port}"))),
            certificate_authority: file("ca.crt"),
            ..ClusterEntry::default()
        },
        user: UserEntry { token_file: file("token"), ..UserEntry::default() },
        namespace,
    })
}

fn log_in(context: &ChosenContext, around: Surroundings<'_>) -> Result<ApiServer, ErrorChain> {
    install_provider();
    let ChosenContext { cluster, user, namespace } = context;
    let files = list_tls_files(cluster, user)?;
    let url = complete_url(cluster.server.0.as_deref().context("its cluster has no `server`")?, &files);
    let uri: Uri = url.parse().map_err(|_| format_err!("`{}` is not a URL", redact_credentials(&url)))?;
    let token = ApiToken::choose(user);
    let mut config = kube::Config::new(uri.clone());
    config.auth_info = describe_user(context, &files, token.is_some(), around)?;
    let AuthInfo { exec, auth_provider, password, .. } = &config.auth_info;
    if uri.scheme_str() != Some("https")
        && (token.is_some() || exec.is_some() || auth_provider.is_some() || password.is_some())
    {
        bail!("no token is sent to {url}: it is not encrypted");
    }
    config
        .headers
        .push((USER_AGENT, HeaderValue::from_static(concat!("quorate/", env!("CARGO_PKG_VERSION")))));
    let explain = |error| ErrorChain::msg(explain_failed_login(error, exec.as_ref()));
    let login = config.auth_layer().map_err(explain)?;
    let material = TlsMaterial::load(&files)?;
    let mut tls = material.client_config(&["http/1.1"]);
    if exec.is_some() && login.is_none() {
        // The program has given a certificate instead of a token.
        let own = config.rustls_client_config().map_err(explain)?;
        Arc::make_mut(&mut tls).client_auth_cert_resolver = own.client_auth_cert_resolver;
    }
    let proxy = match choose_proxy(cluster, &uri, around)? {
        Some(proxy) => Some((proxy, load_proxy_tls(&files)?)),
        None => None,
    };
    let connector = Connector { tls, server_name: files.server_name, proxy };
    let mut http = hyper_util::client::legacy::Client::builder(TokioExecutor::new());
    let http = http.pool_timer(TokioTimer::new()).build::<_, Body>(connector.into_service());
    let with_token = tower::service_fn(move |mut request: Request<Body>| {
        let sent = ApiToken::add_header(token.as_ref(), &mut request).map(|()| http.request(request));
        async move { Ok::<_, BoxError>(sent?.await?) }
    });
    let service = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .option_layer(login)
        .layer(
            config
                .extra_headers_layer()
                .map_err(|_| format_err!("the user or group in `as` is not valid"))?,
        )
        .service(with_token);
    let runtime = start_runtime()?;
    let client = {
        let _entered = runtime.enter();
        kube::Client::new(service, namespace)
    };
    Ok(ApiServer { client, url, namespace: namespace.clone(), is_own_cluster: false })
}

/// kubectl takes an address without a scheme.
fn complete_url(server: &str, files: &TlsFiles) -> String {
    let scheme = match server.contains("://") {
        true => "",
        false if files.ca.is_some() || files.cert.is_some() || files.insecure_skip_verify => "https://",
        false => "http://",
    };
    format!("{scheme}{}", server.trim_end_matches('/'))
}

#[derive(Clone)]
enum ApiToken {
    Fixed(String),
    /// The kubelet replaces it before it expires.
    File(PathBuf),
}

impl ApiToken {
    fn choose(user: &UserEntry) -> Option<ApiToken> {
        let file = user.token_file.0.clone().map(|path| ApiToken::File(path.into()));
        file.or_else(|| user.token.0.clone().map(ApiToken::Fixed))
    }

    fn add_header(token: Option<&ApiToken>, request: &mut Request<Body>) -> Result<(), Trouble> {
        let unusable = |why: String| Trouble::new(TroubleKind::Unauthenticated, why);
        let token = match token {
            None => return Ok(()),
            Some(ApiToken::Fixed(token)) => token.clone().into_bytes(),
            Some(ApiToken::File(path)) => read_input(path, InputPurpose::Token)
                .map_err(|error| unusable(format!("{}: {error}", path.display())))?,
        };
        let mut value = HeaderValue::from_bytes(&[b"Bearer ", token.trim_ascii()].concat())
            .map_err(|_| unusable("the token is not valid in an HTTP header".into()))?;
        value.set_sensitive(true);
        request.headers_mut().insert(AUTHORIZATION, value);
        Ok(())
    }
}

/// What kube does for the user. As with kubectl, a login program runs only if the user has no other credentials.
fn describe_user(
    context: &ChosenContext,
    files: &TlsFiles,
    has_token: bool,
    around: Surroundings<'_>,
) -> Result<AuthInfo, ErrorChain> {
    let user = &context.user;
    let has_own = has_token || files.cert.is_some() || user.username.0.is_some();
    let unless = |is_unused: bool, value: &Value| if is_unused { Value::Null } else { value.clone() };
    let described = json!({
        "username": user.username.0.as_ref().filter(|_| !has_token),
        "password": user.password.0.as_ref().filter(|_| !has_token),
        "exec": unless(has_own, &user.exec),
        "auth-provider": unless(has_token, &user.auth_provider),
        "as": user.as_user.0,
        "as-uid": user.as_uid.0,
        "as-groups": user.as_groups,
        "as-user-extra": user.as_user_extra,
    });
    // The message of the parser would quote a value.
    let mut info: AuthInfo = serde_json::from_value(described)
        .map_err(|_| format_err!("`exec`, `auth-provider` or `as-…` of its user has an unexpected value"))?;
    withhold_variables(&mut info);
    if let Some(exec) = &mut info.exec {
        exec.cluster =
            exec.provide_cluster_info.then(|| describe_cluster(&context.cluster, files)).transpose()?;
        if !around.has_terminal {
            if exec.interactive_mode == Some(ExecInteractiveMode::Always) {
                bail!("its login program needs a terminal (`interactiveMode: Always`)");
            }
            exec.interactive_mode = Some(ExecInteractiveMode::Never);
        }
    }
    Ok(info)
}

/// kube starts the login program, and can only be told which variables to remove.
fn withhold_variables(info: &mut AuthInfo) {
    let list_withheld = |program: Option<&String>| {
        let role = trust::ChildRole::for_login_program(program.map_or("", String::as_str));
        role.list_withheld().filter_map(|name| name.into_string().ok()).collect::<Vec<_>>()
    };
    if let Some(exec) = &mut info.exec {
        // kube removes them last, so it would also remove the values that it has set.
        let set: Vec<&String> = exec.env.iter().flatten().filter_map(|pair| pair.get("name")).collect();
        let mut withheld = list_withheld(exec.command.as_ref());
        withheld.retain(|name| !set.contains(&name) && name != "KUBERNETES_EXEC_INFO");
        exec.drop_env = Some(withheld);
    }
    if let Some(provider) = &mut info.auth_provider {
        let withheld = list_withheld(provider.config.get("cmd-path")).join(" ");
        provider.config.entry("cmd-drop-env".to_owned()).or_default().push_str(&format!(" {withheld}"));
    }
}

/// Describes the cluster for a login program with `provideClusterInfo`.
fn describe_cluster(cluster: &ClusterEntry, files: &TlsFiles) -> Result<ExecAuthCluster, ErrorChain> {
    let inline = files.ca.as_ref().and_then(|ca| files.in_memory.get(ca));
    let described = json!({
        "server": cluster.server.0,
        "insecure-skip-tls-verify": cluster.insecure_skip_tls_verify,
        "certificate-authority": cluster.certificate_authority.0,
        "certificate-authority-data": inline.map(encode_base64),
        "proxy-url": cluster.proxy_url.0,
        "tls-server-name": cluster.tls_server_name.0,
        "extensions": cluster.extensions,
    });
    let cluster: kube::config::Cluster = serde_json::from_value(described)
        .map_err(|_| format_err!("`extensions` of its cluster has an unexpected value"))?;
    ExecAuthCluster::try_from(&cluster).map_err(ErrorChain::from)
}

fn explain_failed_login(error: kube::Error, program: Option<&ExecConfig>) -> String {
    let kube::Error::Auth(error) = error else { return "the login gave no usable certificate".to_owned() };
    let why = describe_login_error(&error);
    match (&error, program) {
        (AuthError::AuthExecStart(_), Some(ExecConfig { command, install_hint, .. })) => {
            let hint =
                install_hint.as_deref().unwrap_or_default().split_whitespace().collect::<Vec<_>>().join(" ");
            format!("{why} ({}). {hint}", command.as_deref().unwrap_or_default())
                .trim_end_matches([' ', '.'])
                .to_owned()
        }
        _ => why,
    }
}

/// Omits the login program's output, which may contain a token.
pub(super) fn describe_login_error(error: &AuthError) -> String {
    match error {
        AuthError::AuthExecStart(error) => format!("its login program cannot be started: {error}"),
        AuthError::AuthExecRun { cmd, out } => {
            let errors = hide_secrets(&String::from_utf8_lossy(&out.stderr));
            let last =
                errors.lines().rfind(|line| !line.trim().is_empty()).map(|line| format!(": {}", line.trim()));
            format!("its login program {cmd} failed ({}){}", out.status, last.unwrap_or_default())
        }
        AuthError::AuthExecParse(_) | AuthError::ParseTokenKey(_) | AuthError::ExecPluginFailed => {
            "its login program did not print an ExecCredential".to_owned()
        }
        other => format!("its login failed: {}", hide_secrets(&other.to_string())),
    }
}

/// Certificates and keys in the kubeconfig itself stay in memory. Errors call them by their key.
fn list_tls_files(cluster: &ClusterEntry, user: &UserEntry) -> Result<TlsFiles, ErrorChain> {
    let mut in_memory = MemoryFiles::default();
    let mut file = |name: &str, data: &Setting, path: &Setting| {
        let Some(data) = &data.0 else { return Ok::<_, ErrorChain>(path.0.clone().map(PathBuf::from)) };
        let pem = decode_folded_base64(data).with_context(|| format!("{name} is not base64"))?;
        Ok(Some(in_memory.insert(format!("in {name}"), &pem)))
    };
    Ok(TlsFiles {
        ca: file(
            "certificate-authority-data",
            &cluster.certificate_authority_data,
            &cluster.certificate_authority,
        )?,
        cert: file("client-certificate-data", &user.client_certificate_data, &user.client_certificate)?,
        key: file("client-key-data", &user.client_key_data, &user.client_key)?,
        server_name: cluster.tls_server_name.0.clone(),
        insecure_skip_verify: cluster.insecure_skip_tls_verify.unwrap_or_default(),
        in_memory,
        ..TlsFiles::default()
    })
}

/// client-go verifies a proxy as it verifies the server. The proxy gets no client certificate.
fn load_proxy_tls(files: &TlsFiles) -> Result<Arc<rustls::ClientConfig>, ErrorChain> {
    let material = TlsMaterial::load(&TlsFiles { cert: None, key: None, ..files.clone() });
    Ok(material?.client_config(&["http/1.1"]))
}

/// `proxy-url` counts for every server. The variables do not count for loopback, as in Go.
fn choose_proxy(
    cluster: &ClusterEntry,
    server: &Uri,
    around: Surroundings<'_>,
) -> Result<Option<Intercept>, ErrorChain> {
    let either = |name: &str| around.var(name).or_else(|| around.var(&name.to_ascii_lowercase()));
    let (proxy, exceptions) = match &cluster.proxy_url.0 {
        Some(proxy) => (proxy.as_str(), ""),
        None if Address::parse(&server.to_string(), false, 443).is_ok_and(|at| at.is_loopback()) => {
            return Ok(None);
        }
        None => match either(if server.scheme_str() == Some("https") { "HTTPS_PROXY" } else { "HTTP_PROXY" })
        {
            Some(proxy) => (proxy, either("NO_PROXY").unwrap_or_default()),
            None => return Ok(None),
        },
    };
    let is_supported =
        |found: &Intercept| found.uri().scheme_str().is_some_and(|scheme| !scheme.starts_with("socks4"));
    let unsupported =
        || format_err!("the proxy `{}` is not a URL with http, https or socks5", redact_credentials(proxy));
    let intercept = |exceptions: &str| {
        let matcher = Matcher::builder().all(proxy).no(exceptions).build_strict();
        matcher.map(|matcher| matcher.intercept(server)).map_err(|_| unsupported())
    };
    intercept("")?.filter(is_supported).ok_or_else(unsupported)?;
    intercept(exceptions)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Cargo gives each test the variables `CARGO_…`, which no login needs.
    #[test]
    fn a_login_program_gets_few_variables_and_its_messages_lose_their_secrets() {
        let script =
            r#"echo "name ${CARGO_PKG_NAME:-unset}, version $CARGO_PKG_VERSION, token=hunter2" >&2; exit 1"#;
        let env = json!([{ "name": "CARGO_PKG_VERSION", "value": "own" }]);
        let exec = json!({ "command": "sh", "args": ["-c", script], "env": env });
        let server = Setting(Some("https://127.0.0.1:1".to_owned()));
        let context = ChosenContext {
            cluster: ClusterEntry { server, ..ClusterEntry::default() },
            user: UserEntry { exec, ..UserEntry::default() },
            namespace: "jobs".to_owned(),
        };
        let around = Surroundings { env: &BTreeMap::new(), sudo_uid: None, has_terminal: false };
        let Err(why) = log_in(&context, around) else { unreachable!("the program has failed") };
        assert!(why.to_string().ends_with("name unset, version own, token=REDACTED"), "{why}");
    }
}
