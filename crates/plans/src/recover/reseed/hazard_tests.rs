//! Dangers that a plan for ZooKeeper, Consul or Vault avoids, or names as a hazard.

use crate::facts::{ListedMember, MembershipSource, Observed, StartMounts};
use crate::hazard::{Hazard, HazardName};
use crate::host::launch::manifest::parse_manifest;
use crate::plan::{AnyOperation, Undo};
use crate::recover::planner::build_plan;
use crate::recover::situation::Situation;
use crate::recover::testing::{consul_situation, zookeeper_situation};
use crate::site::SaslAccounts;

fn list_hazards(situation: &Situation) -> Vec<HazardName> {
    build_plan(situation).expect("a plan").open_hazards.iter().map(Hazard::name).collect()
}

#[test]
fn a_rollback_takes_back_the_myid_of_an_empty_server() {
    let mut situation = zookeeper_situation();
    situation.sites.get_mut("n2").expect("a site").identity = Observed::Known(None);
    let plan = build_plan(&situation).expect("a plan");
    let step = plan.steps.iter().find(|step| step.id.ends_with("identify-n2")).expect("it gets a myid");
    let Undo::By { action, .. } = &step.undo else { unreachable!("{:?}", step.undo) };
    assert!(matches!(&**action, AnyOperation::Rename(rename) if rename.from.ends_with("n2/myid")));
}

#[test]
fn voters_that_only_a_disk_lists_are_a_hazard() {
    for (listed, expected) in [(3, None), (5, Some(HazardName::UnknownMembers))] {
        let mut situation = consul_situation(false);
        situation.consul.can_repeat_tokens = Some(false);
        situation.facts.common.membership = Observed::Known(MembershipSource::Declared);
        let members = (1..=listed).map(|number| {
            let peer_urls = vec![format!("n{number}:8300")];
            let member =
                ListedMember { name: String::new(), voter: true, peer_urls, client_urls: Vec::new() };
            (format!("id-{number}"), member)
        });
        situation.sites.get_mut("n1").expect("a site").raft.stored_members = members.collect();
        assert_eq!(list_hazards(&situation), Vec::from_iter(expected), "{listed}");
    }
}

#[test]
fn an_unread_liveness_probe_is_a_hazard_if_the_data_is_replaced() {
    for (command, expected) in [
        ("[/live.sh]", Some(HazardName::UnprovenStart)),
        ("[sh, -c, 'echo ruok | nc localhost 2181']", None),
        ("[/opt/bitnami/scripts/zookeeper/healthcheck.sh]", None),
    ] {
        let mut situation = zookeeper_situation();
        let mut plan = build_plan(&situation).expect("a plan");
        let text = format!("spec: {{containers: [{{livenessProbe: {{exec: {{command: {command}}}}}}}]}}");
        let probe = parse_manifest(&text).expect("a manifest").remove(0).liveness_probe.expect("a probe");
        situation.sites.get_mut("n2").expect("a site").liveness_probe = Some(("/zk.yaml".into(), probe));
        situation.replaces_data = true;
        super::liveness::judge_unread_probes(&situation, &mut plan);
        assert_eq!(plan.open_hazards.first().map(Hazard::name), expected, "{command}");
    }
}

#[test]
fn servers_with_kerberos_are_not_all_stopped_before_the_kdc_has_answered() {
    for (ticket, expected) in
        [(None, Some(HazardName::UnprovenStart)), (Some(Ok("zookeeper".to_owned())), None)]
    {
        let mut situation = zookeeper_situation();
        let mut plan = build_plan(&situation).expect("a plan");
        super::tests::configure_server(&mut situation, "n1", "").sasl = Some(SaslAccounts::Kerberos(None));
        (situation.zookeeper.ticket, situation.replaces_data) = (ticket, true);
        let serving = quorate_checks::checks::testing::zookeeper_ensemble(3).0.common;
        situation.describe_replacement(&mut plan, &serving, "zxid 0x1");
        let kdc = plan.open_hazards.iter().find(|hazard| hazard.record.evidence.contains("KDC"));
        assert_eq!(kdc.map(Hazard::name), expected);
    }
}

#[test]
fn a_dead_member_without_its_disk_does_not_block_the_recovery() {
    let mut situation = consul_situation(false);
    situation.sites.get_mut("n3").expect("a site").start.mounts =
        StartMounts::Missing { mount_point: "/data".into(), declared_in: "/etc/fstab".into() };
    assert!(build_plan(&situation).expect_err("refused").why.contains("is not mounted"));
    situation.assumed_dead = vec!["n3".into()];
    let plan = build_plan(&situation).expect("a plan");
    assert_eq!(plan.members[2].becomes, crate::plan::MemberOutcome::LeftOut);
}
