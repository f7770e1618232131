//! `--replace OLD=NAME,URL`: a new machine takes the place of a lost one.

use crate::discovery;
use crate::facts::Member;
use crate::failure::Failure;
use crate::host::{HostSpec, open_host};
use crate::profile::RecoveryMethod;
use crate::recover::situation;
use crate::target::{DeclaredMember, Target};
use crate::transport::Deadline;
use crate::transport::address::Address;
use std::time::Duration;

/// For the machine of the new member.
const MACHINE_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Replacement {
    /// The lost member.
    pub(super) old: String,
    pub(super) name: String,
    pub(super) peer_url: String,
    /// SSH destination, if it is not the host of the URL.
    pub(super) ssh: Option<String>,
    pub(super) sudo: bool,
}

/// Reads `n2=n4,https://10.0.0.7:2380,ssh=root@10.0.0.7`.
pub(super) fn parse_replacement(text: &str) -> Result<Replacement, String> {
    let expected =
        || "write OLD=NAME,PEER_URL[,ssh=USER@HOST][,sudo], such as n2=n4,https://10.0.0.7:2380".to_owned();
    let (old, rest) = text.split_once('=').ok_or_else(expected)?;
    let mut parts = rest.split(',').peekable();
    let (Some(name), Some(url)) = (parts.next(), parts.next()) else { return Err(expected()) };
    if old.is_empty() || name.is_empty() || !url.contains("://") {
        return Err(expected());
    }
    Address::parse_endpoint(url, false, 1)?;
    let ssh =
        parts.next_if(|option| option.starts_with("ssh=")).map(|option| option["ssh=".len()..].to_owned());
    let sudo = parts.next_if_eq(&"sudo").is_some();
    match parts.next() {
        None => Ok(Replacement { old: old.into(), name: name.into(), peer_url: url.into(), ssh, sudo }),
        Some(_) => Err(expected()),
    }
}

impl Replacement {
    /// Adds the new member to the target, as the config file declares it, else as its machine has it.
    pub(super) async fn declare(&self, target: &mut Target) -> Result<(), Failure> {
        let declared = target.members.get(&self.name).cloned().unwrap_or_default();
        let at = declared.host.clone().unwrap_or_else(|| self.host());
        let found = match (&declared.data_dir, &declared.service) {
            (Some(_), Some(_)) => DeclaredMember::default(),
            _ => self.find_server(&at).await?,
        };
        let endpoint = declared.endpoint.clone().or(found.endpoint);
        let member = DeclaredMember {
            host: Some(at),
            endpoint,
            data_dir: declared.data_dir.clone().or(found.data_dir),
            wal_dir: declared.wal_dir.clone().or(found.wal_dir),
            service: declared.service.clone().or(found.service),
            ..declared
        };
        target.members.insert(self.name.clone(), member);
        Ok(())
    }

    fn host(&self) -> HostSpec {
        let host = Address::parse(&self.peer_url, false, 1).map(|address| address.host).unwrap_or_default();
        match &self.ssh {
            Some(destination) => HostSpec::over_ssh(destination.clone(), self.sudo),
            None if !self.sudo && matches!(host.as_str(), "127.0.0.1" | "::1" | "localhost") => {
                HostSpec::Local
            }
            None => HostSpec::over_ssh(host, self.sudo),
        }
    }

    async fn find_server(&self, at: &HostSpec) -> Result<DeclaredMember, Failure> {
        let refused = |why: String| {
            Failure::refused(format!("the machine of the new member {} is not ready: {why}", self.name)).hint(
                "install etcd there with a unit that starts it as this member, or declare host, data_dir and service \
                 of it in the config file; if only root can read its settings, add `,sudo`",
            )
        };
        let host = open_host(at).map_err(|error| refused(error.to_string()))?;
        let search = discovery::find_servers(host.as_ref(), at, true, Deadline::after(MACHINE_TIMEOUT));
        let found = search.await.map_err(|error| refused(error.to_string()))?;
        let servers = found
            .servers
            .into_iter()
            .filter(|server| server.backend.profile().recovery.method == RecoveryMethod::NewCluster);
        let servers: Vec<_> = servers.collect();
        let own = servers.iter().find(|server| server.name == self.name);
        let names = || servers.iter().map(|server| server.name.as_str()).collect::<Vec<_>>().join(", ");
        match own {
            Some(server) => Ok(server.member.clone()),
            None if servers.is_empty() => Err(refused("no unit there starts etcd".to_owned())),
            None => Err(refused(format!("etcd is called {} there", names()))),
        }
    }

    /// The member as the plan has it.
    pub(super) fn to_plan(&self, target: &Target) -> situation::Replacement {
        let endpoint = target.members.get(&self.name).and_then(|member| member.endpoint.clone());
        let new = Member {
            name: self.name.clone(),
            voter: true,
            client_urls: endpoint.iter().cloned().collect(),
            endpoint,
            peer_urls: vec![self.peer_url.clone()],
            ..Member::default()
        };
        situation::Replacement { old: self.old.clone(), new }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_machine_is_given_by_name_and_address() {
        let parsed = parse_replacement("n2=n4,https://10.0.0.7:2380,ssh=root@n4").expect("right");
        assert_eq!((parsed.old.as_str(), parsed.name.as_str()), ("n2", "n4"));
        assert_eq!(parsed.host(), HostSpec::Ssh("root@n4".into()));
        let parsed = parse_replacement("n2=n4,https://10.0.0.7:2380").expect("right");
        assert_eq!(parsed.host(), HostSpec::Ssh("10.0.0.7".into()));
        let parsed = parse_replacement("n2=n4,https://10.0.0.7:2380,ssh=ops@n4,sudo").expect("right");
        assert_eq!(parsed.host(), HostSpec::SshSudo("ops@n4".into()));
        for wrong in [
            "n2",
            "n2=n4",
            "=n4,http://a:1",
            "n2=n4,10.0.0.7:2380",
            "n2=n4,http://a:1,b",
            "n2=n4,http://a:1,ssh=b,c",
        ] {
            assert!(parse_replacement(wrong).is_err(), "{wrong}");
        }
    }
}
