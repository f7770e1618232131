//! A recovery is refused where the config file names other directories or services than the servers have.

use crate::facts::Observed;
use crate::host::cgroup::ProcessOrigin;
use crate::plan::refusal::Refusal;
use crate::recover::planner::build_plan;
use crate::recover::testing::sample_situation;
use crate::service::ServiceManager;
use crate::site::{ServiceMismatch, Site};

fn refused(name: &str, change: impl Fn(&mut Site)) -> Refusal {
    let mut situation = sample_situation();
    change(situation.sites.get_mut(name).expect("a site"));
    build_plan(&situation).expect_err("the config file is wrong")
}

#[test]
fn a_service_that_did_not_start_the_server_is_refused_with_the_right_one() {
    let mismatch = |origin, manager| Some(ServiceMismatch::StartedBy { pid: 42, origin, manager });
    let unit = refused("n1", |site| {
        let manager = ServiceManager::systemd("etcd");
        site.service_mismatch = mismatch(ProcessOrigin::Unit("etcd.service".into()), Some(manager));
    });
    assert!(unit.instead.to_string().contains("service = { systemd = \"etcd\" }"), "{}", unit.instead);
    let pod = refused("n1", |site| {
        let manager = ServiceManager::static_pod("/etc/kubernetes/manifests/etcd.yaml");
        site.service_mismatch = mismatch(ProcessOrigin::Pod, Some(manager));
    });
    assert!(
        pod.instead.to_string().contains("{ static_pod = \"/etc/kubernetes/manifests/etcd.yaml\" }"),
        "{}",
        pod.instead
    );
    let missing = refused("n1", |site| site.running = Observed::unknown("systemd has no such unit"));
    assert!(missing.why.contains("no such unit"), "{missing}");
    let program = "/usr/bin/containerd";
    let other = refused("n2", |site| {
        site.service_mismatch = Some(ServiceMismatch::StartsOther(program.into()));
    });
    assert!(other.why.contains(program), "{other}");
    let hand = refused("n1", |site| site.service_mismatch = mismatch(ProcessOrigin::Other, None));
    assert!(hand.instead.to_string().contains("start = "), "{}", hand.instead);
}

#[test]
fn a_directory_that_the_server_does_not_use_is_refused() {
    let other = refused("n2", |site| site.other_data_dir = Some("/var/lib/etcd".into()));
    assert!(other.instead.to_string().contains("data_dir = \"/var/lib/etcd\""), "{}", other.instead);
    let foreign = refused("n3", |site| site.foreign_entry = Some("/data/n3/dpkg".into()));
    assert!(foreign.why.contains("but /data/n3/dpkg"), "{foreign}");
    let log = refused("n3", |site| site.other_wal_dir = Some("/data/n3/member/wal".into()));
    assert!(log.instead.to_string().contains("wal_dir = \"/data/n3/member/wal\""), "{}", log.instead);
    let unused = refused("n1", |site| site.is_in_use = Observed::Known(false));
    assert!(
        unused.why.contains("no server uses") && unused.instead.to_string().contains("plan again"),
        "{unused}"
    );
    let same = refused("n2", |site| site.data_dir = "/data/n1".into());
    assert!(same.why.contains("n1 and n2"), "{same}");
}
