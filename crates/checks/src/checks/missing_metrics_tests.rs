//! A server that hides a family of metrics must not pass the checks that read it.

use super::find_check;
use super::testing::{assert_problems, assert_unknown, consul_cluster, vault_cluster};
use crate::facts::{ConsulMetrics, NativeFacts, Observed};
use crate::finding::Severity;

#[test]
fn no_check_of_raft_passes_without_the_metrics_of_raft() {
    let of_consul =
        ["wal-fsync", "commit-latency", "log-store", "raft-saturation", "leader-churn", "peer-network"];
    for (mut sample, slugs) in
        [(consul_cluster(3).with_consul_disks(), &of_consul[..]), (vault_cluster(3), &of_consul[..2])]
    {
        let checks = || slugs.iter().map(|slug| find_check(slug).expect("a check"));
        checks().for_each(|check| assert_problems(check, &sample, &[]));
        let pages: Vec<&mut Observed<ConsulMetrics>> = match &mut sample.0.native {
            NativeFacts::Consul(consul) => {
                consul.members.iter_mut().map(|member| &mut member.metrics).collect()
            }
            NativeFacts::Vault(vault) => vault.servers.iter_mut().map(|server| &mut server.metrics).collect(),
            NativeFacts::Etcd(_) | NativeFacts::Zookeeper(_) => Vec::new(),
        };
        for page in pages {
            let gauges =
                ["runtime.sys_bytes", "raft.leader.oldestLogAge"].map(|name| (name.to_owned(), 1e3)).into();
            *page = Observed::Known(ConsulMetrics { gauges, ..ConsulMetrics::default() });
        }
        checks().for_each(|check| assert_unknown(check, &sample, Severity::Warning));
    }
}
