//! `--replace OLD=NAME,URL`: a new machine takes the place of a lost one.

use super::situation::Replacement;
use crate::address::Address;
use crate::discovery;
use crate::discovery::InstalledServer;
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::BackendKind;
use crate::facts::Member;
use crate::failure::Failure;
use crate::host::{HostSpec, open_host};
use crate::plan::{Plan, Statement, StatementKind};
use crate::site::parse_peer_urls;
use crate::target::{DeclaredMember, Target};
use crate::transport::Deadline;
use std::fmt;
use std::time::Duration;

/// The time limit for the machine of the new member.
const MACHINE_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GivenReplacement {
    /// The lost member.
    pub old: String,
    pub name: String,
    pub peer_url: String,
    /// SSH destination, if it is not the host of the URL.
    ssh: Option<String>,
    sudo: bool,
}

/// Reads `n2=n4,https://10.0.0.7:2380,ssh=root@10.0.0.7`. The form of the address is checked once the system is known.
pub fn parse_replacement(text: &str) -> Result<GivenReplacement, ErrorChain> {
    let expected =
        || "write OLD=NAME,PEER_URL[,ssh=USER@HOST][,sudo], such as n2=n4,https://10.0.0.7:2380".to_owned();
    let (old, rest) = text.split_once('=').with_context(expected)?;
    let mut parts = rest.split(',').peekable();
    let (Some(name), Some(url)) = (parts.next(), parts.next()) else {
        return Err(ErrorChain::msg(expected()));
    };
    if old.is_empty() || name.is_empty() || url.is_empty() {
        return Err(ErrorChain::msg(expected()));
    }
    let ssh =
        parts.next_if(|option| option.starts_with("ssh=")).map(|option| option["ssh=".len()..].to_owned());
    let sudo = parts.next_if_eq(&"sudo").is_some();
    match parts.next() {
        None => Ok(GivenReplacement { old: old.into(), name: name.into(), peer_url: url.into(), ssh, sudo }),
        Some(_) => Err(ErrorChain::msg(expected())),
    }
}

/// Formats the replacement as the operator types it.
impl fmt::Display for GivenReplacement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={},{}", self.old, self.name, self.peer_url)?;
        self.ssh.iter().try_for_each(|login| write!(f, ",ssh={login}"))?;
        f.write_str(if self.sudo { ",sudo" } else { "" })
    }
}

impl Replacement {
    pub(super) fn to_statement(&self) -> Statement {
        let says = format!("{} takes the place of {} (--replace={})", self.new.name, self.old, self.given);
        Statement::about_cluster(StatementKind::Replacement(self.given.to_string()), says)
    }
}

/// The values of `--replace` that a plan was made with, for members that are not lost. A copy of a journal is not trusted, so
/// only hosts count that the plan has.
pub(super) fn list_stated_replacements(plan: &Plan, lost: &[String]) -> Vec<String> {
    let is_usable = |given: &GivenReplacement| {
        !lost.contains(&given.name) && plan.hosts.values().any(|host| *host == given.host(&given.peer_url))
    };
    list_given_replacements(plan).into_iter().filter(is_usable).map(|given| given.to_string()).collect()
}

pub fn list_given_replacements(plan: &Plan) -> Vec<GivenReplacement> {
    let parse = |kind| match kind {
        StatementKind::Replacement(value) => parse_replacement(&value).ok(),
        _ => None,
    };
    plan.statements.iter().filter_map(Statement::kind).filter_map(parse).collect()
}

impl GivenReplacement {
    /// Adds the new member to the target, as the config file declares it, else as its machine has it.
    pub async fn declare(&self, target: &mut Target) -> Result<Replacement, Failure> {
        let peer_urls = parse_peer_urls(target.backend, &self.peer_url)
            .map_err(|error| Failure::usage(error).context("--replace"))?;
        let declared = target.members.get(&self.name).cloned().unwrap_or_default();
        // The config file may still have the lost member of that name.
        let is_lost =
            self.ssh.is_some() && self.old == self.name && declared.host != Some(self.host(&peer_urls[0]));
        let declared = if is_lost { DeclaredMember::default() } else { declared };
        let at = declared.host.clone().unwrap_or_else(|| self.host(&peer_urls[0]));
        let found = match (&declared.data_dir, &declared.service) {
            (Some(_), Some(_)) => DeclaredMember::default(),
            _ => self.find_server(target.backend, &at).await?,
        };
        let endpoint = declared.endpoint.clone().or(found.endpoint);
        let member = DeclaredMember {
            host: Some(at),
            endpoint: endpoint.clone(),
            peer_url: Some(self.peer_url.clone()),
            data_dir: declared.data_dir.clone().or(found.data_dir),
            wal_dir: declared.wal_dir.clone().or(found.wal_dir),
            service: declared.service.clone().or(found.service),
            ..declared
        };
        target.members.insert(self.name.clone(), member);
        let client_urls = endpoint.iter().cloned().collect();
        let new = Member {
            name: self.name.clone(),
            voter: true,
            client_urls,
            endpoint,
            peer_urls,
            ..Member::default()
        };
        Ok(Replacement { old: self.old.clone(), new, given: self.to_string() })
    }

    fn host(&self, peer_url: &str) -> HostSpec {
        let host = Address::parse(peer_url, false, 1).map(|address| address.host).unwrap_or_default();
        match &self.ssh {
            Some(destination) => HostSpec::over_ssh(destination.clone(), self.sudo),
            None if !self.sudo && matches!(host.as_str(), "127.0.0.1" | "::1" | "localhost") => {
                HostSpec::Local
            }
            None => HostSpec::over_ssh(host, self.sudo),
        }
    }

    async fn find_server(&self, backend: BackendKind, at: &HostSpec) -> Result<DeclaredMember, Failure> {
        let title = backend.profile().title;
        let refused = |why: String| {
            Failure::refused(format!("the machine of the new member {} is not ready: {why}", self.name)).hint(
format!("install {title} there with a unit that starts it as this member, or declare host, data_dir and service \
                 of it in the config file; if only root can read its settings, add `,sudo`"),
            )
        };
        let host = open_host(at).map_err(|error| refused(error.to_string()))?;
        let search = discovery::find_servers(host.as_ref(), at, true, Deadline::after(MACHINE_TIMEOUT));
        let found = search.await.map_err(|error| refused(error.to_string()))?;
        let servers: Vec<_> = found.servers.into_iter().filter(|server| server.backend == backend).collect();
        let is_named = |server: &&InstalledServer| match backend {
            BackendKind::Etcd => server.name == self.name,
            // Their clusters know them by an id.
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
                server.name == self.name || servers.len() == 1
            }
        };
        let own = servers.iter().find(is_named);
        let names = || servers.iter().map(|server| server.name.as_str()).collect::<Vec<_>>().join(", ");
        match own {
            Some(server) => Ok(server.member.clone()),
            None if servers.is_empty() => Err(refused(format!("no unit there starts {title}"))),
            None => Err(refused(format!("{title} is called {} there", names()))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_machine_is_given_by_name_and_address() {
        let parsed = parse_replacement("n2=n4,https://10.0.0.7:2380,ssh=root@n4").expect("right");
        assert_eq!((parsed.old.as_str(), parsed.name.as_str()), ("n2", "n4"));
        assert_eq!(parsed.host(&parsed.peer_url), HostSpec::Ssh("root@n4".into()));
        let parsed = parse_replacement("n2=n4,https://10.0.0.7:2380").expect("right");
        assert_eq!(parsed.host(&parsed.peer_url), HostSpec::Ssh("10.0.0.7".into()));
        let parsed = parse_replacement("n2=n4,https://10.0.0.7:2380,ssh=ops@n4,sudo").expect("right");
        assert_eq!(parsed.host(&parsed.peer_url), HostSpec::SshSudo("ops@n4".into()));
        for wrong in ["n2", "n2=n4", "=n4,http://a:1", "n2=n4,http://a:1,b", "n2=n4,http://a:1,ssh=b,c"] {
            assert!(parse_replacement(wrong).is_err(), "{wrong}");
        }
    }
}
