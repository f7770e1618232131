//! Whether the members that answer could start again with the TLS files that are on their hosts now.

use super::find_declaration;
use crate::discovery::ServiceStart;
use crate::discovery::start::{StartPlace, Validation, read_start_tls};
use crate::facts::{BackendKind, CommonFacts, Member, StartTls};
use crate::host::Hosts;
use crate::site::observe::{MemberHost, find_named_process};
use crate::start::uses_tls;
use crate::target::Target;
use crate::transport::Deadline;
use futures_util::future::join_all;

/// One entry for each member, in their order. `None` if it uses no TLS, or its service is not known.
pub async fn read_tls_files(
    target: &Target,
    facts: &CommonFacts,
    deadline: Deadline,
) -> Vec<Option<StartTls>> {
    let hosts = &Hosts::for_one_look(deadline.remaining());
    let read = async |member: &Member| {
        let is_wanted =
            member.reachable && target.containers.is_none() && has_tls_files(facts.backend, member);
        let declared = find_declaration(target, member).filter(|_| is_wanted)?;
        let (at, service) = declared.host.as_ref().zip(declared.service.as_ref())?;
        let data_dir = declared.data_dir.as_ref()?;
        let read = async {
            let host = hosts.open(at).ok()?;
            let (backend, host) = (facts.backend, host.as_ref());
            let place = StartPlace {
                service: &ServiceStart::read(backend, Some(service), host, deadline).await,
                data_dir,
                wal_dir: None,
                seen_settings: None,
                process: None,
                validation: Validation::Skipped,
            };
            let process = find_named_process(MemberHost { backend, member: declared, at, host }, deadline);
            Some(read_start_tls(place, process, host, deadline).await)
        };
        Some(deadline.run(read).await.flatten().unwrap_or(StartTls::Hidden))
    };
    join_all(facts.members.iter().map(read)).await
}

fn has_tls_files(backend: BackendKind, member: &Member) -> bool {
    match backend {
        // etcd reads its key for each connection, so with a wrong one its peer port shows no certificate.
        BackendKind::Etcd => {
            uses_tls(member) || member.peer_urls.iter().any(|url| url.starts_with("https://"))
        }
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => uses_tls(member),
    }
}
