//! How to reach an API server: from a kubeconfig, or as a pod.

use super::kubeconfig::{ClusterEntry, CurrentContext, UserEntry, join_paths, read_current_context};
use crate::format::base64::decode_base64;
use crate::input::{InputPurpose, read_input};
use crate::target::{Secret, TlsFiles};
use crate::transport::http::HttpClient;
use crate::transport::tls::TlsMaterial;
use crate::transport::tls_files::read_tls_file;
use crate::trust;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Where the kubelet puts the credentials of a pod.
const SERVICE_ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// An API server, with credentials for it.
pub struct KubernetesAccess {
    pub(super) http: HttpClient,
    /// URL without a slash at the end.
    pub(super) server: String,
    pub(super) token: Option<ApiToken>,
    pub namespace: String,
}

pub(super) enum ApiToken {
    Fixed(Secret),
    /// The kubelet replaces it before it expires.
    File(PathBuf),
}

impl ApiToken {
    /// The value of the Authorization header.
    pub(super) fn header(&self) -> std::io::Result<Secret> {
        let token = match self {
            ApiToken::Fixed(token) => token.expose().to_owned(),
            ApiToken::File(path) => {
                String::from_utf8_lossy(&read_input(path, InputPurpose::Token)?).into_owned()
            }
        };
        Ok(Secret::new(format!("Bearer {}", token.trim())))
    }
}

impl KubernetesAccess {
    /// The current context of kubeconfig files. An empty namespace means that of the context. The error says what is wrong.
    /// `sudo_uid`: the user who called `sudo`, whose files are trusted too.
    pub fn from_kubeconfig(
        paths: &[PathBuf],
        namespace: &str,
        sudo_uid: Option<u32>,
    ) -> Result<KubernetesAccess, String> {
        let wrong = |why: &str| format!("{}: {why}", join_paths(paths));
        let CurrentContext { cluster, user, namespace: default } = read_current_context(paths, sudo_uid)?;
        if user.exec.is_some() || user.auth_provider.is_some() {
            return Err(wrong(
                "its user logs in with another program, which quorate does not run: use a kubeconfig with a client \
                 certificate or a token that lasts as long as the job (`kubectl create token --duration`)",
            ));
        }
        if user.impersonated.as_ref().is_some_and(|name| !name.is_empty()) {
            return Err(wrong("its user impersonates another one (`as`), which quorate does not do"));
        }
        let tls = load_tls(&cluster, &user).map_err(|why| wrong(&why))?;
        let token = match (user.token, user.token_file) {
            (_, Some(file)) => Some(ApiToken::File(file)),
            (Some(token), None) => Some(ApiToken::Fixed(Secret::new(token))),
            (None, None) => None,
        };
        let namespace = if namespace.is_empty() { default } else { namespace.to_owned() };
        KubernetesAccess::open(&cluster.server, &tls, token, namespace).map_err(|why| wrong(&why))
    }

    /// As a pod: `host` and `port` are in its environment.
    pub fn from_pod(host: &str, port: &str, namespace: &str) -> Result<KubernetesAccess, String> {
        let dir = Path::new(SERVICE_ACCOUNT);
        let host = if host.contains(':') { format!("[{host}]") } else { host.to_owned() };
        let namespace = match namespace {
            "" => trust::read_text(dir.join("namespace"))
                .map_err(|error| format!("{SERVICE_ACCOUNT}: {error}"))?,
            given => given.to_owned(),
        };
        let tls = TlsFiles { ca: Some(dir.join("ca.crt")), ..TlsFiles::default() };
        let tls = TlsMaterial::load(&tls).map_err(|error| error.to_string())?;
        let token = Some(ApiToken::File(dir.join("token")));
        KubernetesAccess::open(&format!("https://{host}:{port}"), &tls, token, namespace.trim().to_owned())
    }

    fn open(
        server: &str,
        tls: &TlsMaterial,
        token: Option<ApiToken>,
        namespace: String,
    ) -> Result<KubernetesAccess, String> {
        if token.is_some() && !server.starts_with("https://") {
            return Err(format!("no token is sent to {server}: it is not encrypted"));
        }
        let http = HttpClient::new(tls).map_err(|trouble| trouble.to_string())?;
        Ok(KubernetesAccess { http, server: server.trim_end_matches('/').to_owned(), token, namespace })
    }
}

/// Certificates and keys in the kubeconfig itself stay in memory. Errors call them by their key.
fn load_tls(cluster: &ClusterEntry, user: &UserEntry) -> Result<TlsMaterial, String> {
    let mut inline = BTreeMap::new();
    let mut file = |name: &str, data: &Option<String>, path: &Option<PathBuf>| {
        let Some(data) = data else { return Ok::<_, String>(path.clone()) };
        let pem = decode_base64(data).ok_or_else(|| format!("{name} is not base64"))?;
        let label = PathBuf::from(format!("in {name}"));
        inline.insert(label.clone(), pem);
        Ok(Some(label))
    };
    let files = TlsFiles {
        ca: file(
            "certificate-authority-data",
            &cluster.certificate_authority_data,
            &cluster.certificate_authority,
        )?,
        cert: file("client-certificate-data", &user.client_certificate_data, &user.client_certificate)?,
        key: file("client-key-data", &user.client_key_data, &user.client_key)?,
        server_name: cluster.tls_server_name.clone(),
        insecure_skip_verify: cluster.insecure_skip_tls_verify,
        ..TlsFiles::default()
    };
    let read = |what, path: &Path| inline.get(path).cloned().map_or_else(|| read_tls_file(what, path), Ok);
    TlsMaterial::load_through(&files, read).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(user: &str, server: &str) -> Result<KubernetesAccess, String> {
        crate::transport::tls::install_provider();
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("config");
        let text = format!(
            "apiVersion: v1\nkind: Config\ncurrent-context: c\npreferences: {{}}\n\
             contexts: [{{name: c, context: {{cluster: k, user: u, namespace: jobs}}}}]\n\
             clusters: [{{name: k, cluster: {{server: '{server}', insecure-skip-tls-verify: true}}}}]\n\
             users: [{{name: u, user: {user}}}]\n"
        );
        std::fs::write(&path, text).expect("written");
        KubernetesAccess::from_kubeconfig(&[path], "", None)
    }

    #[test]
    fn the_current_context_decides() {
        let access = open("{token: t}", "https://k:6443/").expect("a server");
        assert_eq!((access.server.as_str(), access.namespace.as_str()), ("https://k:6443", "jobs"));
        assert_eq!(access.token.expect("a token").header().expect("readable").expose(), "Bearer t");
    }

    #[test]
    fn other_programs_and_plain_connections_get_no_login() {
        let refused = |user, server| open(user, server).err().expect("refused");
        assert!(refused("{exec: {command: aws}}", "https://k").contains("kubectl create token"));
        assert!(refused("{token: t}", "http://k").contains("not encrypted"));
        assert!(refused("{token: t, as: viewer}", "https://k").contains("impersonates"));
    }

    #[test]
    fn an_error_quotes_nothing_from_the_file() {
        for user in ["canary", "{token: canary, token: canary}", "{token: [canary]}", "{token: canary"] {
            let why = open(user, "https://k").err().expect("refused");
            assert!(why.contains("at line") && !why.contains("canary"), "{why}");
        }
    }

    #[test]
    fn several_files_are_merged() {
        let dir = tempfile::tempdir().expect("a directory");
        let texts = [
            "",
            "current-context: c\nclusters: null\nusers: [{name: other}, {name: u, user: {tokenFile: token}}]",
            "current-context: d\ncontexts: [{name: c, context: {cluster: k, user: u}}]\n\
             clusters: [{name: k, cluster: {server: 'https://k'}}]\nusers: [{name: u, user: null}]",
        ];
        let paths = ["a", "b", "c"].map(|name| dir.path().join(name));
        paths.iter().zip(texts).for_each(|(path, text)| std::fs::write(path, text).expect("written"));
        let context = read_current_context(&paths, None).expect("a context");
        assert_eq!(context.cluster.server, "https://k");
        assert_eq!(context.user.token_file, Some(dir.path().join("token")));
    }
}
