//! Plans for a ZooKeeper ensemble of which n1 is left.

use crate::discovery::ConsulSetup;
use crate::facts::{
    ConsulFacts, ConsulFiles, ConsulMember, ConsulSnapshot, FileFacts, Member, NativeFacts, Observed,
    RaftStats, ZookeeperEpochFiles, ZookeeperFiles, ZookeeperLogFile, ZookeeperReplay, ZookeeperSnapshotFile,
};
use crate::hazard::HazardName;
use crate::host::launch::manifest::parse_manifest;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{AnyOperation, MemberOutcome, Ownership, Plan};
use crate::recover::planner::build_plan;
use crate::recover::situation::{GivenBackup, Situation};
use crate::recover::testing::{consul_situation, give_zookeeper_files, zookeeper_situation};
use crate::site::{ConsulSite, ServerConfig, Site};
use crate::target::Secret;

fn plan(change: impl Fn(&mut Situation)) -> Result<Plan, Refusal> {
    let mut situation = zookeeper_situation();
    change(&mut situation);
    build_plan(&situation)
}

#[test]
fn the_survivor_is_neither_stopped_nor_changed() {
    let plan = plan(|_| {}).expect("a plan");
    assert!(plan.keeps_cluster());
    let becomes: Vec<MemberOutcome> = plan.members.iter().map(|member| member.becomes).collect();
    assert_eq!(becomes, [MemberOutcome::Unchanged, MemberOutcome::Reseeded, MemberOutcome::Reseeded]);
    let own = zookeeper_situation().sites["n1"].data_part();
    for step in &plan.steps {
        let touches = match &step.action {
            AnyOperation::StopService(stop) => stop.service.trace.path == own,
            AnyOperation::Rename(rename) => rename.from == own,
            AnyOperation::SeedServer(seed) => {
                assert_eq!(seed.accepted_epoch, 1007, "above all epochs that were agreed to");
                seed.to == own
            }
            _ => false,
        };
        assert!(!touches, "{}", step.id);
    }
}

#[test]
fn a_survivor_of_an_ensemble_without_writes_has_not_restarted_empty() {
    let plan_in = |epoch| {
        plan(|situation| {
            let (at, position) = (situation.sites["n1"].copy_dirs(), Some(Default::default()));
            situation.copies.insert(
                "n1".into(),
                crate::plan::SeenCopy { member: "n1".into(), at, position, stamp: "any".into() },
            );
            let files = ZookeeperFiles {
                epochs: Some(ZookeeperEpochFiles {
                    accepted: Some(epoch),
                    current: Some(epoch),
                    ..Default::default()
                }),
                start: Some(ZookeeperReplay { last_zxid: "0x0".into(), ..Default::default() }),
                ..ZookeeperFiles::default()
            };
            situation.zookeeper.server_files.insert("n1".into(), Observed::Known(Box::new(files)));
        })
    };
    plan_in(1).expect("a plan");
    assert_eq!(plan_in(0).expect_err("it has never had a leader").rule, RefusalRule::NoSurvivor);
}

#[test]
fn members_that_may_still_have_data_are_not_overwritten() {
    let refused = |change: &dyn Fn(&mut Situation)| plan(change).expect_err("refused");
    let site = |situation: &mut Situation, name: &str| situation.sites.remove(name).expect("a site");
    let unseen = refused(&|situation| drop(site(situation, "n3")));
    assert_eq!((unseen.rule, unseen.unproven), (RefusalRule::NotProvenDead, vec!["n3".to_owned()]));
    let with_data = refused(&|situation| {
        let disk = situation.sites["n1"].disk.clone();
        situation.sites.get_mut("n2").expect("a site").disk = disk;
    });
    assert_eq!(with_data.rule, RefusalRule::CanBeStarted);
    let runs = refused(&|situation| {
        let site = situation.sites.get_mut("n2").expect("a site");
        (site.running, site.has_process) = (Observed::Known(true), Some(true));
    });
    assert_eq!(runs.rule, RefusalRule::RunsSilent);
    let other = refused(&|situation| {
        situation.sites.get_mut("n2").expect("a site").identity = Observed::Known(Some("9".into()));
    });
    assert!(other.why.contains("belongs to member 9"), "{other}");
    let unreadable = refused(&|situation| {
        for (name, digest) in [("n1", "true"), ("n2", "false")] {
            configure_server(situation, name, &format!("digest.enabled={digest}\n"));
        }
    });
    assert!(unreadable.why.contains("digest.enabled=false"), "{unreadable}");
    let unread = refused(&|situation| drop(situation.zookeeper.server_files.remove("n1")));
    assert!(unread.why.contains("the files of n1 were not read"), "{unread}");
    let nowhere = refused(&|situation| {
        situation.assumed_dead = vec!["n2".into(), "n3".into()];
        situation.sites.retain(|name, _| name == "n1");
    });
    assert!(nowhere.why.contains("the zoo.cfg of n1 is not known"), "{nowhere}");
}

#[test]
fn a_consul_server_that_bootstraps_alone_is_not_started_without_data() {
    build_plan(&consul_situation(false)).expect("a plan");
    let refusal = build_plan(&consul_situation(true)).expect_err("refused");
    assert!(refusal.instead.to_string().contains("bootstrap_expect = 3"), "{refusal}");
    // Its configuration was corrected; the survivor still has what the server said before.
    let mut corrected = consul_situation(true);
    corrected.sites.get_mut("n2").expect("a site").consul.setup = Some(ConsulSetup::default());
    build_plan(&corrected).expect("a plan");
}

#[test]
fn what_only_an_observer_has_is_kept() {
    let with_observer = |change: &dyn Fn(&mut Situation)| {
        plan(|situation: &mut Situation| {
            let observer = situation.facts.common.members[0].clone();
            let observer = Member { id: "4".into(), name: "n4".into(), voter: false, ..observer };
            situation.facts.common.members.push(observer);
            let site = situation.sites["n1"].clone();
            situation.sites.insert("n4".into(), Site { data_dir: "/data/n4".into(), ..site });
            give_zookeeper_files(situation, "n4", 10);
            change(situation);
        })
    };
    let copied = |plan: &Plan| plan.steps.iter().any(|step| step.id.contains("copy-n4"));
    assert!(copied(&with_observer(&|_| {}).expect("a plan")));
    let lose_voter = |situation: &mut Situation| {
        situation.facts.common.members[0].reachable = false;
        let site = situation.sites.get_mut("n1").expect("a site");
        (site.running, site.disk, site.process) = (Observed::Known(false), Observed::Known(None), None);
    };
    assert!(copied(&with_observer(&lose_voter).expect("a plan")), "no voter is left");
    let unread =
        with_observer(&|situation| drop(situation.zookeeper.server_files.remove("n4"))).expect_err("refused");
    assert!(unread.why.contains("the files of n4 were not read"), "{unread}");
}

#[test]
fn the_newest_data_is_copied_also_if_its_server_is_stopped() {
    let find_source = |count_of_stopped: u32| {
        let plan = plan(|situation| {
            for (id, name) in [("4", "n4"), ("5", "n5")] {
                let lost = situation.facts.common.members[2].clone();
                situation.facts.common.members.push(Member { id: id.into(), name: name.into(), ..lost });
                let site = Site { data_dir: format!("/data/{name}").into(), ..situation.sites["n3"].clone() };
                situation.sites.insert(name.into(), site);
            }
            let disk = situation.sites["n1"].disk.clone();
            situation.sites.get_mut("n2").expect("a site").disk = disk;
            // It cannot start, as with a full disk.
            situation.assumed_dead = vec!["n2".into()];
            give_zookeeper_files(situation, "n2", count_of_stopped);
        });
        let steps = plan.expect("a plan").steps;
        steps.iter().find_map(|step| Some(step.id.split_once("-copy-")?.1.to_owned())).expect("a copy")
    };
    assert_eq!([8, 9, 10].map(find_source), ["n1", "n1", "n2"]);
}

#[test]
fn a_silent_server_with_data_is_not_stopped() {
    let refused = |change: &dyn Fn(&mut Site)| {
        plan(|situation: &mut Situation| {
            let disk = situation.sites["n1"].disk.clone();
            let site = situation.sites.get_mut("n2").expect("a site");
            (site.running, site.has_process, site.disk) = (Observed::Known(true), Some(true), disk);
            change(site);
        })
        .expect_err("refused")
    };
    let silent = refused(&|_| {});
    assert!(silent.instead.to_string().contains("Check its network"), "{silent}");
    let starting =
        refused(&|site| (site.running, site.about_to_start_s) = (Observed::Known(false), Some(20)));
    let advice = starting.instead.to_string();
    assert!(advice.contains("Wait until its server runs, for 280 s at most"), "{starting}");
    assert!(!advice.contains("--assume-dead"), "{starting}");
    let too_deep = refused(&|site| site.other_data_dir = Some("/data/n2".into()));
    assert!(too_deep.instead.to_string().contains("data_dir = \"/data/n2\""), "{too_deep}");
}

/// Gives it a `zoo.cfg` with these settings and the member list.
pub(super) fn configure_server<'a>(
    situation: &'a mut Situation,
    name: &str,
    settings: &str,
) -> &'a mut ServerConfig {
    let members = situation.facts.common.members.iter();
    let list: String = members.map(|member| format!("server.{}={}:1:2\n", member.id, member.name)).collect();
    let owner = Ownership { uid: 0, gid: 0, mode: 0o755 };
    let site = situation.sites.get_mut(name).expect("a site");
    site.zookeeper.config = Observed::Known(ServerConfig {
        is_replaceable: true,
        path: "/etc/zoo.cfg".into(),
        text: format!("{settings}{list}"),
        dynamic: None,
        properties: Default::default(),
        dir_owner: owner,
        has_next: false,
        sasl: None,
        owner,
    });
    let Observed::Known(config) = &mut site.zookeeper.config else { unreachable!("it was set") };
    config
}

#[test]
fn a_zookeeper_server_starts_only_with_the_list_of_the_ensemble() {
    for text in ["clientPort=2181\n", "server.2=n2:1:2\nserver.3=n3:1:2\n"] {
        let refusal =
            plan(|situation| configure_server(situation, "n2", "").text = text.into()).expect_err(text);
        assert!(refusal.why.contains("other voters"), "{refusal}");
    }
    let plan = plan(|situation| configure_server(situation, "n2", "").has_next = true).expect("a plan");
    assert!(plan.steps.iter().any(|step| step.what.starts_with("Rename /etc/zoo.cfg.dynamic.next")));
}

pub(super) fn keep_only_backup(situation: &mut Situation, files: FileFacts) {
    let members = &mut situation.facts.common.members;
    (members[0].reachable, members[0].trouble) = (false, members[1].trouble.clone());
    let site = situation.sites.get_mut("n1").expect("a site");
    (site.running, site.disk, site.process) = (Observed::Known(false), Observed::Known(None), None);
    situation.now = "2026-12-01T00:00:00Z".parse().expect("a time");
    situation.files_backup = Some(GivenBackup { path: "/backup".into(), files, packed: None });
}

#[test]
fn a_backup_of_zookeeper_needs_the_options_that_it_was_written_with() {
    let plan_with = |settings: &str, longest_bytes| {
        plan(|situation| {
            // It cannot start, as with a full disk.
            situation.assumed_dead = vec!["n2".into()];
            let mut files = situation.zookeeper.server_files["n1"].known().expect("it was read").clone();
            let (has_digest, has_last_zxid) = (Some(false), Some(true));
            files.snapshots = vec![ZookeeperSnapshotFile { has_digest, has_last_zxid, ..Default::default() }];
            files.logs = vec![ZookeeperLogFile { longest_bytes, ..Default::default() }];
            keep_only_backup(situation, FileFacts::Zookeeper(files));
            configure_server(situation, "n2", settings);
        })
    };
    plan_with("digest.enabled=false\n", 1 << 20).expect("a plan");
    assert!(plan_with("", 1).expect_err("refused").why.ends_with("-Dzookeeper.digest.enabled=false"));
    assert!(
        plan_with("digest.enabled=false\n", 4 << 20).expect_err("refused").why.contains("-Djute.maxbuffer=")
    );
}

#[test]
fn a_snapshot_of_consul_is_not_given_to_a_server_that_crashes_on_it() {
    let is_planned = |snapshot: &ConsulSnapshot, version: &str| {
        let mut situation = consul_situation(false);
        let files = ConsulFiles { snapshot: Some(snapshot.clone()), ..Default::default() };
        keep_only_backup(&mut situation, FileFacts::Consul(Box::new(files)));
        for site in situation.sites.values_mut() {
            let program = (!version.is_empty()).then(|| ("/bin/consul".into(), version.into()));
            site.program = Observed::from_option(program, "it is not on the PATH");
        }
        build_plan(&situation).is_ok()
    };
    let enterprise = ConsulSnapshot { enterprise: [(64, 1)].into(), ..Default::default() };
    assert!(is_planned(&enterprise, "1.14.11+ent") && !is_planned(&enterprise, "1.20.0"));
    assert!(!is_planned(&enterprise, "") && is_planned(&ConsulSnapshot::default(), ""));
    let newer = ConsulSnapshot { unknown: [(42, 1)].into(), ..Default::default() };
    assert!(is_planned(&newer, "1.20.0") && !is_planned(&newer, "1.14.11"));
}

#[test]
fn a_consul_server_that_could_not_join_is_not_started() {
    let find_refusal = |change: fn(&mut ConsulSetup), authority: u8| {
        let mut situation = consul_situation(false);
        let mut setup = ConsulSetup { gossip_key: Some(Secret::new("old")), ..ConsulSetup::default() };
        let site = |setup, keyring, authority| ConsulSite {
            setup: Some(setup),
            keyring,
            authorities: [vec![authority]].into(),
            ..ConsulSite::default()
        };
        // The key was rotated since the configuration was written.
        situation.sites.get_mut("n1").expect("a site").consul =
            site(setup.clone(), Some(vec![Secret::new("new")]), 1);
        setup.gossip_key = Some(Secret::new("new"));
        change(&mut setup);
        situation.sites.get_mut("n2").expect("a site").consul = site(setup, None, authority);
        build_plan(&situation).err().map(|refusal| refusal.why).unwrap_or_default()
    };
    assert_eq!(find_refusal(|_| {}, 1), "");
    assert!(find_refusal(|_| {}, 2).contains("another CA"));
    assert!(find_refusal(|setup| setup.gossip_key = Some(Secret::new("old")), 1).contains("gossip key"));
    assert!(find_refusal(|setup| setup.gossip_key = None, 1).contains("gossip key"));
    assert!(find_refusal(|setup| setup.datacenter = "dc2".into(), 1).contains("datacenter"));
    assert!(find_refusal(|setup| setup.node_id = Some("7".into()), 1).contains("node id 7"));
}

#[test]
fn a_survivor_that_started_empty_does_not_prove_that_nothing_is_lost() {
    for (last_log_term, is_lossless) in [(2, true), (1, false), (0, false)] {
        let mut situation = consul_situation(false);
        let members = &mut situation.facts.common.members;
        members.push(Member { id: "4".into(), name: "n4".into(), ..members[0].clone() });
        let server = |id: &str, last_log_term| {
            let raft = RaftStats { last_log_term, last_log_index: last_log_term, ..RaftStats::default() };
            ConsulMember { id: id.into(), raft: Observed::Known(raft), ..ConsulMember::default() }
        };
        let members = vec![server(&members[0].id, 2), server("4", last_log_term)];
        situation.facts.native = NativeFacts::Consul(ConsulFacts { members, ..ConsulFacts::default() });
        let loss = build_plan(&situation).expect("a plan").loss.expect("a loss");
        assert_eq!(loss.describe().starts_with("none"), is_lossless, "{loss:?}");
    }
}

#[test]
fn failed_elections_do_not_make_a_consul_log_better() {
    let mut situation = consul_situation(false);
    let members = &mut situation.facts.common.members;
    members.push(Member { id: "4".into(), name: "n4".into(), ..members[0].clone() });
    members.push(Member { id: "5".into(), name: "n5".into(), ..members[1].clone() });
    situation.assumed_dead = vec!["n5".into()];
    let server = |id: &str, term, last_log_index| {
        let raft = RaftStats { term, last_log_term: 2, last_log_index, ..RaftStats::default() };
        ConsulMember { id: id.into(), raft: Observed::Known(raft), ..ConsulMember::default() }
    };
    let members = vec![server(&members[0].id, 90, 10), server("4", 3, 20)];
    situation.facts.native = NativeFacts::Consul(ConsulFacts { members, ..ConsulFacts::default() });
    let loss = format!("{:?}", build_plan(&situation).expect("a plan").loss.expect("a loss"));
    assert!(loss.contains("n4 has the most data. Writes after index 20"), "{loss}");
}

#[test]
fn a_consul_survivor_restarts_unless_no_locks_are_used() {
    let plan_with = |can_repeat_tokens, restart_survivor, log: &str| {
        let mut situation = consul_situation(false);
        situation.consul.can_repeat_tokens = can_repeat_tokens;
        situation.consul.restart_survivor = restart_survivor;
        situation.sites.get_mut("n1").expect("a site").raft.files = vec![log.into()];
        build_plan(&situation)
    };
    for (can_repeat_tokens, asked, log, restarts) in [
        (Some(true), None, "raft.db", true),
        (None, None, "raft.db", true),
        (Some(false), None, "raft.db", false),
        (Some(false), Some(true), "raft.db", true),
        (Some(true), Some(false), "raft.db", false),
        (Some(true), None, "wal", true),
        (Some(true), Some(false), "wal", false),
        (Some(false), None, "wal", false),
    ] {
        let plan = plan_with(can_repeat_tokens, asked, log).expect("a plan");
        let appends = plan.steps.iter().any(|step| matches!(step.action, AnyOperation::CopyRaftDir(_)));
        let warns = plan.open_hazards.iter().any(|hazard| hazard.name() == HazardName::RepeatedTokens);
        assert_eq!(
            (appends, warns),
            (restarts, !restarts && can_repeat_tokens != Some(false)),
            "{can_repeat_tokens:?} {asked:?} {log}"
        );
    }
    let refusal = plan_with(Some(false), Some(true), "peers.info").expect_err("refused");
    assert!(refusal.why.contains("has no log"), "{refusal:?}");
}

fn assert_needs_stopped_jobs(situation: Situation, why: &str) {
    let plan = build_plan(&situation).expect("a plan");
    let [hazard] = &plan.open_hazards[..] else { unreachable!("{:?}", plan.open_hazards) };
    assert!(
        hazard.name() == HazardName::RepeatedTokens && hazard.record.evidence.contains(why),
        "{hazard:?}"
    );
}

#[test]
fn a_consul_survivor_without_a_new_epoch_needs_stopped_jobs() {
    for (can_repeat_tokens, alone) in [(Some(true), false), (None, false), (Some(true), true), (None, true)] {
        let mut situation = Situation { alone, ..consul_situation(false) };
        situation.consul.can_repeat_tokens = can_repeat_tokens;
        let site = situation.sites.get_mut("n1").expect("a site");
        site.raft.files = vec!["peers.info".into()];
        assert_needs_stopped_jobs(situation, "has no log");
    }
}

#[test]
fn a_restore_of_consul_with_a_wrong_clock_needs_stopped_jobs() {
    let taken_at = Some("2026-11-01T00:00:00Z".to_owned());
    for (now, index) in
        [("2099-01-01T00:00:00Z", 7), ("2026-10-01T00:00:00Z", 7), ("2026-12-01T00:00:00Z", 1 << 50)]
    {
        let mut situation = consul_situation(false);
        let snapshot =
            Some(ConsulSnapshot { index: Some(index), taken_at: taken_at.clone(), ..Default::default() });
        let files = ConsulFiles { snapshot, ..Default::default() };
        keep_only_backup(&mut situation, FileFacts::Consul(Box::new(files)));
        situation.now = now.parse().expect("a time");
        assert_needs_stopped_jobs(situation, &now[..10]);
    }
}

#[test]
fn a_liveness_probe_is_refused_if_it_needs_a_quorum_and_named_if_it_may() {
    let plan_with = |probe: &str| {
        let text = format!("spec: {{containers: [{{livenessProbe: {probe}}}]}}");
        let probe = parse_manifest(&text).expect("a manifest").remove(0).liveness_probe.expect("a probe");
        plan(|situation| {
            let site = situation.sites.get_mut("n2").expect("a site");
            site.liveness_probe = Some(("/moved/zk.yaml".into(), probe.clone()));
        })
    };
    let refusal = plan_with("{exec: {command: [zkServer.sh, status]}}").expect_err("refused");
    assert!(
        refusal.instead.to_string().starts_with("Remove `livenessProbe` from /moved/zk.yaml on "),
        "{refusal:?}"
    );
    for (probe, is_named) in [
        ("{exec: {command: [/live.sh]}}", true),
        ("{httpGet: {path: /commands/ruok, port: 8080}}", false),
        ("{tcpSocket: {port: 2181}}", false),
    ] {
        let notes = plan_with(probe).expect("a plan").notes;
        assert_eq!(notes.iter().any(|note| note.contains("liveness probe of n2")), is_named, "{probe}");
    }
}

#[test]
fn a_slow_host_gets_more_time_also_if_the_quorum_is_unknown() {
    let refused = plan(|situation| {
        situation.assumed_dead.clear();
        situation.facts.common.members.clear();
        situation.facts.common.endpoints.clear();
        assert_eq!(
            crate::quorum::assess_quorum(&situation.facts.common).state,
            crate::quorum::QuorumState::Unknown
        );
        situation.sites.get_mut("n2").expect("a site").timed_out = Some("no login within 20 s".into());
    });
    let refusal = refused.expect_err("a refusal");
    assert!(format!("{refusal:?}").contains("--host-timeout"), "{refusal:?}");
}
