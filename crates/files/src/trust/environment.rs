//! The environment of the programs that quorate starts. A program gets only the variables that its [`ChildRole`] allows.

use std::ffi::OsStr;
use std::process::Command;
use std::sync::OnceLock;

/// Variables in which quorate and the clients of etcd and Consul are given secrets.
const SECRET_VARIABLES: [&str; 4] =
    ["ETCDCTL_USER", "ETCDCTL_PASSWORD", "CONSUL_HTTP_TOKEN", "CONSUL_HTTP_AUTH"];

/// The account, its locale and its directories, as after a login. A `*` stands for the rest of a name.
const ACCOUNT: &str =
    "PATH HOME USER LOGNAME SHELL TERM TZ LANG LANGUAGE LC_* TMPDIR XDG_* SUDO_UID SUDO_GID SUDO_USER";

/// Where programs find their libraries, their Java, the system's CA certificates and quorate's config file.
const INSTALLATION: &str = "LD_LIBRARY_PATH JAVA_HOME SSL_CERT_FILE SSL_CERT_DIR QUORATE_CONFIG";

/// Where systemctl, kubectl, crictl, ctr, docker and podman find the service that they talk to.
const SERVICE_MANAGERS: &str = "DBUS_SESSION_BUS_ADDRESS DBUS_SYSTEM_BUS_ADDRESS KUBECONFIG CRI_CONFIG_FILE \
    CONTAINER_RUNTIME_ENDPOINT CONTAINERD_ADDRESS CONTAINERD_NAMESPACE DOCKER_HOST DOCKER_CONTEXT DOCKER_CONFIG \
    DOCKER_CERT_PATH DOCKER_TLS DOCKER_TLS_VERIFY DOCKER_API_VERSION CONTAINER_HOST CONTAINER_CONNECTION CONTAINER_SSHKEY \
    CONTAINERS_CONF CONTAINERS_CONF_OVERRIDE CONTAINERS_STORAGE_CONF CONTAINERS_REGISTRIES_CONF";

/// How a client reaches an engine on another machine. The URL of a proxy can have a password.
const REMOTE_ENGINE: &str =
    "SSH_AUTH_SOCK HTTP_PROXY HTTPS_PROXY ALL_PROXY NO_PROXY http_proxy https_proxy all_proxy no_proxy";

/// Agents, Kerberos, smart cards, and the desktop on which a login asks for a PIN or opens a browser.
const LOGIN: &str = "SSH_* KRB5* GSS* GNUPGHOME GPG_TTY OPENSC_CONF DISPLAY WAYLAND_DISPLAY XAUTHORITY BROWSER \
    REQUESTS_CA_BUNDLE CURL_CA_BUNDLE KUBECACHEDIR KUBERNETES_SERVICE_* VAULT_ADDR VAULT_CACERT VAULT_NAMESPACE BAO_ADDR";

/// Further clouds, and the gateways that a `ProxyCommand` or a login program can use. quorate keeps no backups there.
const GATEWAYS: &str = "OCI_* OS_* ALIBABA_CLOUD_* DIGITALOCEAN_* TELEPORT_* BOUNDARY_* TUNNEL_* PINNIPED_*";

/// Among the variables of the clouds, those that open only a bucket.
const BUCKET_KEYS: &str = "AZURE_STORAGE_* GOOGLE_BEARER_TOKEN GOOGLE_SERVICE_ACCOUNT*";

/// Names further variables for logins, in the form of these lists.
const MORE_FOR_LOGINS: &str = "QUORATE_LOGIN_VARIABLES";

static TOKEN_VARIABLE: OnceLock<String> = OnceLock::new();

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cloud {
    Amazon,
    Google,
    Azure,
}

impl Cloud {
    const ALL: [Cloud; 3] = [Cloud::Amazon, Cloud::Google, Cloud::Azure];

    fn list_variables(self) -> &'static str {
        match self {
            Cloud::Amazon => "AWS_*",
            Cloud::Google => "GOOGLE_* CLOUDSDK_* GCE_METADATA_* USE_GKE_GCLOUD_AUTH_PLUGIN",
            Cloud::Azure => {
                "AZURE_* AAD_* ARM_* IDENTITY_* MSI_* AZURESUBSCRIPTION_* ACTIONS_ID_TOKEN_* SYSTEM_ACCESSTOKEN SYSTEM_OIDCREQUESTURI"
            }
        }
    }
}

/// What a program is to quorate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChildRole {
    /// A server, a tool, or a command on a member's host. Any of them can start a server that keeps its variables.
    Tool,
    /// docker or podman, which passes no variable of its own to a container that exists.
    ContainerEngine,
    /// ssh, or the login program of a kubeconfig. `None` if it may use any cloud, as ssh does through a `ProxyCommand`.
    Login(Option<Cloud>),
    /// The user's own job under a lock, or a command with which the user tests or unseals the cluster of a drill.
    UsersProgram,
    /// The next stage of a sandbox. This process already has the environment that was chosen for the server.
    SandboxStage,
}

impl ChildRole {
    /// The program of one cloud does not get the keys of another, which may be those of the bucket with the backups.
    pub fn for_login_program(program: &str) -> ChildRole {
        ChildRole::Login(match program.rsplit('/').next() {
            Some("aws" | "aws-iam-authenticator") => Some(Cloud::Amazon),
            Some("gke-gcloud-auth-plugin" | "gcloud") => Some(Cloud::Google),
            Some("kubelogin" | "az") => Some(Cloud::Azure),
            _ => None,
        })
    }

    /// Whether the program gets this variable of quorate's own environment. `more` is the value of [`MORE_FOR_LOGINS`].
    fn inherits(self, name: &str, more: &str) -> bool {
        let is_in = |lists: &[&str]| {
            lists.iter().flat_map(|list| list.split_whitespace()).any(|allowed| {
                match allowed.strip_suffix('*') {
                    Some(start) => name.starts_with(start),
                    None => name == allowed,
                }
            })
        };
        let is_cluster_login =
            SECRET_VARIABLES.contains(&name) || TOKEN_VARIABLE.get().is_some_and(|token| token == name);
        match self {
            ChildRole::Tool => is_in(&[ACCOUNT, INSTALLATION, SERVICE_MANAGERS]),
            ChildRole::ContainerEngine => is_in(&[ACCOUNT, INSTALLATION, SERVICE_MANAGERS, REMOTE_ENGINE]),
            ChildRole::Login(_) | ChildRole::UsersProgram if is_cluster_login => false,
            ChildRole::Login(cloud) => {
                let is_of_cloud = match cloud {
                    Some(cloud) => is_in(&[cloud.list_variables()]),
                    None => is_in(&Cloud::ALL.map(Cloud::list_variables)) || is_in(&[GATEWAYS]),
                };
                is_in(&[ACCOUNT, INSTALLATION, SERVICE_MANAGERS, REMOTE_ENGINE, LOGIN, more])
                    || is_of_cloud && !is_in(&[BUCKET_KEYS])
            }
            ChildRole::UsersProgram | ChildRole::SandboxStage => true,
        }
    }

    /// The variables of this process that the program does not get.
    #[expect(clippy::disallowed_methods, reason = "a child inherits the real environment")]
    pub fn list_withheld(self) -> impl Iterator<Item = std::ffi::OsString> {
        let more = std::env::var(MORE_FOR_LOGINS).unwrap_or_default();
        let names = std::env::vars_os().map(|(name, _)| name);
        names.filter(move |name| !self.inherits(&name.to_string_lossy(), &more))
    }

    #[expect(clippy::disallowed_methods, reason = "the one place where commands are made")]
    pub fn command(self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        for name in self.list_withheld() {
            command.env_remove(name);
        }
        command
    }

    /// Like `command`, but the child can be awaited without a thread.
    pub fn async_command(self, program: impl AsRef<OsStr>) -> tokio::process::Command {
        self.command(program).into()
    }
}

/// quorate has taken its own token from this variable. Until then the user's programs get `VAULT_TOKEN`: the job under a lock
/// of another system may need it.
pub fn withhold_token_variable(name: &str) {
    TOKEN_VARIABLE.get_or_init(|| name.to_owned());
}

/// A command with the minimal environment of [`ChildRole::Tool`].
pub fn command(program: impl AsRef<OsStr>) -> Command {
    ChildRole::Tool.command(program)
}

/// Like `command`, but the child can be awaited without a thread.
pub fn async_command(program: impl AsRef<OsStr>) -> tokio::process::Command {
    ChildRole::Tool.async_command(program)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_role_gets_what_it_needs() {
        let roles =
            [ChildRole::Tool, ChildRole::ContainerEngine, ChildRole::Login(None), ChildRole::UsersProgram];
        for (name, expected) in [
            ("PATH", [true; 4]),
            ("LC_ALL", [true; 4]),
            ("DOCKER_HOST", [true; 4]),
            ("SSH_AUTH_SOCK", [false, true, true, true]),
            ("https_proxy", [false, true, true, true]),
            ("AWS_SECRET_ACCESS_KEY", [false, false, true, true]),
            ("AZURE_STORAGE_KEY", [false, false, false, true]),
            ("PATH_OF_MY_PASSWORD", [false, false, false, true]),
            ("ETCD_FORCE_NEW_CLUSTER", [false, false, false, true]),
            ("KRB5CCNAME", [false, false, true, true]),
            ("QUORATE_IDENTITY", [false, false, false, true]),
            ("VAULT_UNSEAL_KEY", [false, false, false, true]),
            ("ETCDCTL_PASSWORD", [false; 4]),
        ] {
            assert_eq!(roles.map(|role| role.inherits(name, "")), expected, "{name}");
        }
    }

    #[test]
    fn a_tool_has_only_allowed_variables() {
        let output = command("env").arg("-0").output().expect("env runs");
        let text = String::from_utf8_lossy(&output.stdout);
        let names: Vec<&str> = text.split('\0').filter_map(|pair| Some(pair.split_once('=')?.0)).collect();
        assert!(
            names.contains(&"PATH") && names.iter().all(|name| ChildRole::Tool.inherits(name, "")),
            "{names:?}"
        );
    }

    #[test]
    fn the_secrets_of_every_system_are_listed() {
        withhold_token_variable("VAULT_TOKEN");
        for names in crate::facts::BackendKind::ALL.map(|system| &system.profile().variables) {
            for name in [names.user, names.password, names.token, names.proxy_login].into_iter().flatten() {
                assert!(!ChildRole::UsersProgram.inherits(name, ""), "{name}");
            }
        }
    }

    #[test]
    fn the_login_program_of_a_cloud_gets_only_that_cloud_and_what_the_user_adds() {
        let role = ChildRole::for_login_program("/usr/bin/gke-gcloud-auth-plugin");
        let names = [
            "CLOUDSDK_CONFIG",
            "AWS_SECRET_ACCESS_KEY",
            "GOOGLE_BEARER_TOKEN",
            "CORP_SSO",
            "ETCDCTL_PASSWORD",
        ];
        assert_eq!(names.map(|name| role.inherits(name, "")), [true, false, false, false, false]);
        assert_eq!(
            names.map(|name| role.inherits(name, "CORP_* ETCDCTL_*")),
            [true, false, false, true, false]
        );
    }
}
