//! Whether a run belongs to a cluster. A name alone does not show it: two config files can each have a cluster `prod`.

use super::{MemberPlan, Plan};
use crate::address::Address;
use crate::host::HostSpec;
use crate::target::{DeclaredMember, Target};

impl Plan {
    /// By its name; by an address, if one of them was given without a name.
    pub fn is_of(&self, target: &Target) -> bool {
        let has_no_name = |cluster: &str| cluster.contains(':');
        self.has_name_of(target)
            || (has_no_name(&self.cluster) || has_no_name(&target.name))
                && target.endpoints.iter().any(|url| self.has_url(url))
    }

    /// False for a namesake: a cluster of another system, or one on other servers.
    pub fn has_name_of(&self, target: &Target) -> bool {
        self.cluster == target.name
            && self.backend == target.backend.name()
            && !self.has_other_servers(target)
    }

    /// The config file can change during a run, as when a lost host is replaced, so one common server is enough.
    fn has_other_servers(&self, target: &Target) -> bool {
        let declared = || target.members.values();
        // The endpoints may be those of a load balancer. A server that is found here, or by its container, may be hidden by the run.
        let is_comparable = !target.found_here
            && target.containers.is_none()
            && (self.members.iter().any(|member| member.host.is_some() && member.data_dir.is_some())
                || declared().any(|member| member.endpoint.is_some()));
        // Through a tunnel, every cluster can have the same loopback address.
        let has_tunnel = declared().any(|member| member.has_tunnel);
        let is_own =
            |url: &&String| !has_tunnel || !Address::parse(url, false, 1).is_ok_and(|at| at.is_loopback());
        let urls = target.endpoints.iter().chain(declared().filter_map(|member| member.endpoint.as_ref()));
        is_comparable
            && !urls.filter(is_own).any(|url| self.has_url(url))
            && !declared().any(|declared| self.members.iter().any(|member| self.is_at(member, declared)))
    }

    fn has_url(&self, url: &str) -> bool {
        self.members.iter().flat_map(|member| &member.urls).any(|own| strip_scheme(own) == strip_scheme(url))
    }

    fn is_at(&self, member: &MemberPlan, declared: &DeclaredMember) -> bool {
        let host = member.host.as_ref().and_then(|name| self.hosts.get(name));
        member.data_dir.is_some()
            && member.data_dir == declared.data_dir
            && host
                .zip(declared.host.as_ref())
                .is_some_and(|(own, other)| name_machine(own) == name_machine(other))
    }
}

/// The facts have the addresses of ZooKeeper without one.
fn strip_scheme(url: &str) -> &str {
    url.split_once("://").map_or(url, |(_, address)| address)
}

/// The name of the host, without the user that logs in.
fn name_machine(host: &HostSpec) -> String {
    host.name().rsplit('@').next().unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::BackendKind;
    use crate::plan::{MemberOutcome, model};

    /// A run of `prod`, whose members a1 and a2 have these client URLs.
    fn plan_on(urls: [&str; 2]) -> Plan {
        let members = ["a1", "a2"].into_iter().zip(urls).map(|(name, url)| MemberPlan {
            name: name.into(),
            id: name.into(),
            becomes: MemberOutcome::Unchanged,
            host: Some(format!("root@{name}")),
            data_dir: Some("/var/lib/etcd".into()),
            urls: vec![url.into()],
            add: None,
        });
        let hosts = ["root@a1", "root@a2"].map(|login| (login.to_owned(), HostSpec::Ssh(login.into())));
        let (cluster, backend) = ("prod".into(), "etcd".into());
        Plan { cluster, backend, members: members.collect(), hosts: hosts.into(), ..model::sample_plan() }
    }

    /// `prod` of a config file, with the login and the endpoint of each member.
    fn declare(members: &[(&str, &str)], has_tunnel: bool) -> Target {
        let endpoints = members.iter().map(|(_, url)| (*url).to_owned()).collect();
        let declare = |(login, url): &(&str, &str)| DeclaredMember {
            endpoint: Some((*url).into()),
            host: Some(HostSpec::SshSudo((*login).into())),
            data_dir: Some("/var/lib/etcd".into()),
            has_tunnel,
            ..DeclaredMember::default()
        };
        let members = members.iter().map(|member| (member.0.to_owned(), declare(member))).collect();
        Target { members, ..Target::new("prod".into(), BackendKind::Etcd, endpoints) }
    }

    #[test]
    fn a_run_belongs_to_the_cluster_that_has_one_of_its_servers() {
        let plan = plan_on(["http://a1:2379", "http://a2:2379"]);
        for (members, is_own) in [
            ([("root@a1", "http://a1:2379"), ("root@a2", "http://a2:2379")], true),
            ([("root@b1", "http://b1:2379"), ("root@b2", "http://b2:2379")], false),
            ([("alias", "https://a1:2379"), ("root@b2", "http://b2:2379")], true),
            ([("admin@a1", "http://10.0.0.1:2379"), ("root@b2", "http://b2:2379")], true),
        ] {
            assert_eq!(plan.is_of(&declare(&members, false)), is_own, "{members:?}");
        }
        let without_hosts = |url: &str| Target::new("prod".into(), BackendKind::Etcd, vec![url.into()]);
        assert!(
            plan.is_of(&without_hosts("http://a2:2379")) && !plan.is_of(&without_hosts("http://b2:2379"))
        );
        assert!(!plan.is_of(&Target { backend: BackendKind::Consul, ..without_hosts("http://a2:2379") }));
    }

    #[test]
    fn the_loopback_address_of_a_tunnel_is_no_common_server() {
        let url = "http://127.0.0.1:2379";
        assert!(plan_on([url; 2]).is_of(&declare(&[("root@a1", url)], true)));
        assert!(!plan_on([url; 2]).is_of(&declare(&[("root@b1", url)], true)));
    }

    #[test]
    fn upkeep_through_a_load_balancer_is_known_by_its_name() {
        let mut plan = plan_on(["http://a1:2379", "http://a2:2379"]);
        plan.members.iter_mut().for_each(|member| (member.host, member.data_dir) = (None, None));
        assert!(plan.is_of(&Target::new(
            "prod".into(),
            BackendKind::Etcd,
            vec!["http://balancer:2379".into()]
        )));
        assert!(!plan.is_of(&declare(&[("root@b1", "http://b1:2379")], false)));
    }
}
