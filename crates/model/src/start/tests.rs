use super::*;
use StartFault::*;

fn sound() -> StartFacts {
    StartFacts {
        data_dir: "/data".into(),
        has_data: Observed::Known(true),
        settings: Observed::Known(StartSettings::default()),
        ..StartFacts::default()
    }
}

fn with_settings(settings: StartSettings, has_data: bool) -> StartFacts {
    StartFacts { settings: Observed::Known(settings), has_data: Observed::Known(has_data), ..sound() }
}

/// Beside a quorum, without one, and as the only voter.
fn judge(facts: &StartFacts, data: ExpectedData, backend: BackendKind) -> [Option<StartFault>; 3] {
    [(true, true), (true, false), (false, false)].map(|(has_other_voters, is_serving)| {
        let scene = StartScene { has_other_voters, is_serving, ..StartScene::worst(backend) };
        judge_start(&Starter::new("n1", facts, data), &scene).map(|problem| problem.fault)
    })
}

#[test]
fn a_start_is_judged_by_data_and_settings_on_every_system() {
    let alone = with_settings(StartSettings { serves_alone: true, ..Default::default() }, true);
    let first =
        |has_data| with_settings(StartSettings { bootstraps_alone: true, ..Default::default() }, has_data);
    let empty = with_settings(StartSettings::default(), false);
    let forced = StartFacts { has_peers_file: true, ..sound() };
    let unread = StartFacts { has_data: Observed::unknown("no right"), ..sound() };
    let by_script = StartFacts { settings: Observed::unknown("a script"), ..empty.clone() };
    let rejected =
        with_settings(StartSettings { refusal: Some("no myid".into()), ..Default::default() }, true);
    let fenced = StartFacts { recovery: Some("r1".into()), ..sound() };
    let earlier = StartFacts { later_histories: vec!["n2".into()], ..sound() };
    for backend in BackendKind::ALL {
        let beside_quorum = Some(if backend == BackendKind::Etcd { CannotRejoin } else { NoData });
        for (facts, data, expected) in [
            (&sound(), ExpectedData::Own, [None; 3]),
            (&alone, ExpectedData::Own, [Some(ServesAlone), Some(ServesAlone), None]),
            (&alone, ExpectedData::Replaced, [Some(ServesAlone), Some(ServesAlone), None]),
            (&first(true), ExpectedData::Own, [None; 3]),
            (&first(false), ExpectedData::Own, [Some(BootstrapsAlone), Some(Outvotes), Some(Outvotes)]),
            (&empty, ExpectedData::Own, [beside_quorum, Some(Outvotes), Some(Outvotes)]),
            (&by_script, ExpectedData::Own, [beside_quorum, Some(Outvotes), Some(Outvotes)]),
            (&fenced, ExpectedData::Own, [Some(Fenced); 3]),
            (&earlier, ExpectedData::Own, [Some(LosesData); 3]),
            (&earlier, ExpectedData::Replaced, [None; 3]),
            (&empty, ExpectedData::Any, [None; 3]),
            (&forced, ExpectedData::Own, [Some(ForcedMembers), Some(ForcedMembers), None]),
            (&forced, ExpectedData::Replaced, [None; 3]),
            (&unread, ExpectedData::Own, [Some(DataUnknown); 3]),
            (&unread, ExpectedData::MaybeNewVolume, [Some(Outvotes); 3]),
            (&rejected, ExpectedData::Own, [Some(SettingsRejected); 3]),
            (&rejected, ExpectedData::Replaced, [None; 3]),
        ] {
            assert_eq!(judge(facts, data, backend), expected, "{backend:?} {data:?} {facts:?}");
        }
    }
}

#[test]
fn harm_comes_before_what_only_keeps_it_down() {
    let masked =
        StartObstacle::Other { what: "is masked".into(), cure: Some("systemctl unmask etcd".into()) };
    let judge = |facts: &StartFacts| {
        let starter = Starter {
            obstacle: Some(("the unit etcd", &masked)),
            ..Starter::new("n1", facts, ExpectedData::Own)
        };
        judge_start(&starter, &StartScene::worst(BackendKind::Etcd)).map(|problem| problem.fault)
    };
    assert_eq!(judge(&sound()), Some(ServiceBlocked));
    assert_eq!(judge(&with_settings(StartSettings::default(), false)), Some(Outvotes));
}

#[test]
fn beside_an_empty_cluster_zookeeper_and_entry_scripts_drop_the_data() {
    let facts = sound();
    let judge = |backend, has_entry_script| {
        let starter = Starter { has_entry_script, ..Starter::new("n1", &facts, ExpectedData::Own) };
        let scene = StartScene { is_other_cluster_serving: true, ..StartScene::worst(backend) };
        judge_start(&starter, &scene).map(|problem| problem.fault)
    };
    assert_eq!(judge(BackendKind::Zookeeper, false), Some(LosesData));
    assert_eq!(judge(BackendKind::Etcd, true), Some(LosesData));
    assert_eq!(judge(BackendKind::Etcd, false), None);
}

#[test]
fn a_defect_of_a_tls_file_counts_also_if_a_script_hides_the_settings() {
    let defect = TlsDefect::Mismatch { key: "/k".into(), certificate: "/c".into() };
    let facts =
        StartFacts { tls: StartTls::Unusable(defect), settings: Observed::unknown("a script"), ..sound() };
    for backend in BackendKind::ALL {
        for data in [ExpectedData::Own, ExpectedData::Replaced] {
            assert_eq!(judge(&facts, data, backend), [Some(SettingsRejected); 3], "{backend:?}");
        }
    }
}

#[test]
fn a_start_is_unproven_only_if_tls_files_are_in_doubt() {
    let unread = StartTls::Unread { path: "/k".into(), why: "permission denied".into() };
    for (tls, endpoint, is_unproven) in [
        (unread, "http://n1:2379", true),
        (StartTls::Hidden, "https://n1:2379", true),
        (StartTls::Hidden, "zk+tls://n1:2281", true),
        (StartTls::Hidden, "http://n1:2379", false),
        (StartTls::Usable, "https://n1:2379", false),
    ] {
        let facts = StartFacts { tls, ..sound() };
        let member = Member { endpoint: Some(endpoint.into()), ..Member::default() };
        assert_eq!(explain_unproven_start(&facts, &member).is_some(), is_unproven, "{facts:?} {endpoint}");
        assert_eq!(judge(&facts, ExpectedData::Replaced, BackendKind::Etcd), [None; 3]);
    }
}

#[test]
fn no_new_data_is_written_below_a_disk_that_is_not_mounted() {
    let unmounted = |declared_in: &str, has_data| StartFacts {
        mounts: StartMounts::Missing { mount_point: "/data".into(), declared_in: declared_in.into() },
        has_data: Observed::Known(has_data),
        ..sound()
    };
    for backend in BackendKind::ALL {
        for (has_data, data, expected) in [
            (false, ExpectedData::Replaced, Some(Unmounted)),
            (false, ExpectedData::Any, Some(Unmounted)),
            (false, ExpectedData::Own, Some(Unmounted)),
            (true, ExpectedData::Replaced, Some(Unmounted)),
            (true, ExpectedData::Own, None),
        ] {
            assert_eq!(judge(&unmounted("/etc/fstab", has_data), data, backend), [expected; 3], "{data:?}");
        }
    }
    for (file, command) in
        [("/etc/fstab", "`mount /data`"), ("/etc/systemd/system/data.mount", "`systemctl start data.mount`")]
    {
        let facts = unmounted(file, false);
        let found = judge_start(
            &Starter::new("n1", &facts, ExpectedData::Any),
            &StartScene::worst(BackendKind::Etcd),
        );
        assert!(found.is_some_and(|problem| problem.instead.to_string().contains(command)), "{file}");
    }
}

#[test]
fn a_stopped_member_may_have_what_the_others_have_lost() {
    let facts = sound();
    let judge = |data, is_behind_backup| {
        let scene =
            StartScene { is_serving: true, is_behind_backup, ..StartScene::worst(BackendKind::Consul) };
        judge_start(&Starter::new("n3", &facts, data), &scene).map(|problem| problem.fault)
    };
    assert_eq!(judge(ExpectedData::Own, true), Some(StartFault::LosesData));
    assert_eq!([judge(ExpectedData::Own, false), judge(ExpectedData::Replaced, true)], [None; 2]);
}
