use super::*;
use crate::facts::BackendKind;
use crate::hazard::HazardName;
use crate::target::Target;
use quorate_checks::checks::testing::etcd_cluster;

#[test]
fn only_a_long_pause_of_an_only_voter_is_a_hazard() {
    // Voters, MiB in use, MiB of the file, and the alarm.
    for (voters, in_use, size, alarm, is_hazard) in [
        (1, 500, 1000, None, true),
        (1, 10, 1000, None, false),
        (1, 500, 501, None, false),
        (1, 500, 1000, Some("memberID:1 alarm:NOSPACE "), false),
        (3, 500, 1000, None, false),
    ] {
        let mut sample = etcd_cluster(voters);
        for number in 1..=voters {
            let status = sample.status_mut(&format!("n{number}"));
            (status.db_in_use, status.db_size) = (in_use << 20, size << 20);
            status.errors.extend(alarm.map(str::to_owned));
        }
        let target = Target::new("sample".into(), BackendKind::Etcd, Vec::new());
        let upkeep =
            Upkeep { target: &target, facts: &sample.0, run_id: "r".into(), run_dir: "/state".into() };
        let options = DefragOptions { compact: false, min_free_percent: 20, skipped: Vec::new() };
        let plan = Defrag::choose(&upkeep, &options).and_then(|defrag| defrag.plan(None)).expect("a plan");
        let names: Vec<_> = plan.open_hazards.iter().map(|hazard| hazard.name()).collect();
        assert_eq!(
            names,
            Vec::from_iter(is_hazard.then_some(HazardName::ClientOutage)),
            "{voters} {in_use} {size}"
        );
    }
}
