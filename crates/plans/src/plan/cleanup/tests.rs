use super::*;
use crate::facts::{CommonFacts, Observed};
use crate::plan::{MemberOutcome, MemberPlan, Rename, Undo, model};

fn leftover(path: &str) -> Leftover {
    Leftover { host: "localhost".to_owned(), path: path.into() }
}

fn record_left(journal: &mut Journal, paths: &[&str]) {
    let left = paths.iter().copied().map(leftover).collect();
    journal
        .append(JournalRecord::LeftBehind { left, unseen: Vec::new() }, Timestamp::UNIX_EPOCH)
        .expect("written");
}

#[test]
fn only_the_record_of_a_clean_up_shortens_the_old_data() {
    let (mut plan, now) = (model::sample_plan(), Timestamp::UNIX_EPOCH);
    let Leftover { host, path } = leftover("/data/n1.quorate-r1");
    let back = Rename { host: host.clone(), from: path.clone(), to: "/data/n1".into() };
    plan.steps[0].undo = Undo::by(back, Vec::new(), PathAbsent { host, path });
    let mut journal = Journal::open_for_plan(&plan, Box::<MemoryStorage>::default(), now).expect("begins");
    for step in &plan.steps {
        journal
            .append(JournalRecord::Done { step: step.id.clone(), already: false, took_ms: 0 }, now)
            .expect("written");
    }
    let by_steps = list_old_data(journal.lines());
    assert!(by_steps.iter().any(|left| left.path == Path::new("/data/n1.quorate-r1")), "{by_steps:?}");

    record_left(&mut journal, &["/data/n1.quorate-r1.replay", "/data/n1.quorate-r1.begun", "/data/n1"]);
    let all = list_old_data(journal.lines());
    assert_eq!(all.len(), by_steps.len() + 1, "{all:?}");

    journal
        .append(JournalRecord::Begun { verb: journal::CLEAN.into(), consent: "--yes".into() }, now)
        .expect("written");
    assert_eq!(list_old_data(journal.lines()), all, "a clean-up that was killed");
    record_left(&mut journal, &["/data/n1.quorate-r1.replay", "/data/n1.quorate-r1.begun"]);
    assert_eq!(list_old_data(journal.lines()), [leftover("/data/n1.quorate-r1.replay")]);
}

#[test]
fn a_marker_takes_the_place_of_data_that_was_given_up() {
    let member = MemberPlan {
        name: "n2".to_owned(),
        id: String::new(),
        becomes: MemberOutcome::Rejoins,
        host: Some("localhost".to_owned()),
        data_dir: Some("/data/n2".into()),
        urls: Vec::new(),
        add: None,
    };
    let run = Plan { members: vec![member], ..model::sample_plan() };
    let present = |path| OldData { left: leftover(path), state: OldDataState::Present { bytes: 1 } };
    let found = [
        present("/data/n2.quorate-r1.given-up"),
        present("/wal/n2.quorate-r1.given-up"),
        OldData { left: leftover("/data/n3.quorate-r1"), state: OldDataState::Unseen { why: String::new() } },
    ];
    let plan = plan_deletion(&run, &found, &QuorumServes { voters: 3, except: Vec::new() }.into());
    assert_eq!(
        plan.steps.iter().map(|step| step.what.as_str()).collect::<Vec<_>>(),
        [
            "Write /data/n2.quorate-r1.rolled-back on localhost",
            "Delete /data/n2.quorate-r1.given-up on localhost",
            "Delete /wal/n2.quorate-r1.given-up on localhost",
        ]
    );
}

#[test]
fn a_cluster_with_another_id_or_a_lower_term_is_not_the_recovered_one() {
    let saved: serde_json::Value =
        serde_json::from_str(include_str!("../../../../../tests/facts/healthy.json")).expect("JSON");
    let mut facts: CommonFacts = serde_json::from_value(saved[0]["common"].clone()).expect("facts");
    facts.cluster_ids = vec![model::OLD_CLUSTER.to_owned()];
    let plan = Plan { new_cluster_id: Some("cccc".to_owned()), ..model::sample_plan() };
    assert!(ExpectedCluster::after_run(&plan, false).compare(&facts).is_ok(), "after a rollback");
    let expected = ExpectedCluster::after_run(&plan, true);
    assert_eq!(expected.compare(&facts).map_err(|refusal| refusal.rule), Err(RefusalRule::OtherCluster));
    facts.cluster_ids = Vec::from_iter(plan.new_cluster_id);
    assert!(expected.compare(&facts).is_ok());

    let expected = ExpectedCluster { least_term: 1002, ..ExpectedCluster::default() };
    for (term, is_same) in [(1001, false), (1002, true)] {
        facts.members.iter_mut().for_each(|member| member.term = Observed::Known(term));
        assert_eq!(expected.compare(&facts).is_ok(), is_same, "{term}");
    }
}
