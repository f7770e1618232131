use crate::baseline::*;
use crate::checks::testing::{TestFacts, consul_cluster, etcd_cluster, zookeeper_ensemble};
use crate::facts::{Baseline, Certificate, Facts, Member, Observed, TroubleKind};
use crate::finding::{Problem, Severity, Value};
use jiff::Timestamp;

/// `MEMBER CHANGE SEVERITY` of all differences, then `MEMBER unknown` of all gaps.
fn list_changes(baseline: &Baseline, sample: &TestFacts) -> Vec<String> {
    let describe = |problem: &Problem| {
        let change =
            problem.values.iter().find(|(name, _)| *name == "change").map(|(_, value)| Value::to_text(value));
        format!(
            "{} {} {}",
            problem.member.as_deref().unwrap_or("-"),
            change.expect("a change"),
            problem.severity.name()
        )
    };
    let mut lines = Vec::new();
    for found in [compare_members(baseline, &sample.0.common), compare_security(baseline, &sample.0)] {
        lines.extend(found.problems.iter().chain(&found.harmless).map(describe));
        lines
            .extend(found.gaps.iter().map(|gap| format!("{} unknown", gap.member.as_deref().unwrap_or("-"))));
    }
    lines
}

fn change_leaf(sample: &mut TestFacts, change: impl Fn(&mut Certificate)) {
    let Observed::Known(chain) = &mut sample.member_mut("n1").listeners[0].chain else {
        unreachable!("it has TLS")
    };
    change(&mut chain[0]);
}

#[test]
fn a_baseline_is_read_as_it_was_written_and_fits_its_cluster() {
    for sample in [etcd_cluster(3), zookeeper_ensemble(3), consul_cluster(3)] {
        let baseline = record_baseline(&sample.0, None);
        assert_eq!(parse_baseline(&format_baseline(&baseline).expect("text")), Ok(baseline.clone()));
        assert_eq!(list_changes(&baseline, &sample), [""; 0]);
        let later = Facts { taken_at: sample.0.taken_at + jiff::SignedDuration::from_hours(100), ..sample.0 };
        assert_eq!(record_baseline(&later, Some(&baseline)), baseline);
    }
}

#[test]
fn a_stranger_is_critical_whatever_it_calls_itself() {
    let baseline = record_baseline(&etcd_cluster(3).0, None);
    let changed = |change: fn(&mut Member)| {
        let mut sample = etcd_cluster(3);
        change(sample.member_mut("n3"));
        list_changes(&baseline, &sample)
    };
    assert_eq!(list_changes(&baseline, &etcd_cluster(4)), ["n4 unknown-member critical"]);
    assert_eq!(list_changes(&baseline, &etcd_cluster(2)), ["n3 missing-member warning"]);
    assert_eq!(changed(|member| member.id = "ff".into()), ["n3 replaced-member warning"]);
    assert_eq!(changed(|member| member.voter = false), ["n3 vote warning"]);
    assert_eq!(changed(|member| member.peer_urls = vec!["https://x:1".into()]), ["n3 peer-urls critical"]);
    assert_eq!(
        changed(|member| (member.id, member.peer_urls) = ("ff".into(), vec!["https://x:1".into()])),
        ["n3 unknown-member critical", "n3 missing-member warning"]
    );
}

#[test]
fn a_renewal_is_harmless_and_another_ca_is_not() {
    let mut sample = etcd_cluster(3);
    change_leaf(&mut sample, |leaf| leaf.issuer_key = Some("01".into()));
    let baseline = record_baseline(&sample.0, None);
    change_leaf(&mut sample, |leaf| leaf.fingerprint = "renewed".into());
    assert_eq!(list_changes(&baseline, &sample), ["n1 renewed-certificate info"]);
    for key in [Some("02"), None] {
        change_leaf(&mut sample, |leaf| leaf.issuer_key = key.map(Into::into));
        assert_eq!(list_changes(&baseline, &sample), ["n1 issuer warning"]);
    }
}

#[test]
fn a_weaker_setting_is_reported_and_one_that_is_unseen_is_unknown() {
    let mut sample = etcd_cluster(3);
    let strong = record_baseline(&sample.0, None);
    sample.member_mut("n2").listeners[0].plaintext = Observed::Known(true);
    assert_eq!(list_changes(&strong, &sample), ["n2 weaker-setting warning"]);
    assert_eq!(compare_security(&strong, &sample.0).problems[0].severity, Severity::Warning);
    assert_eq!(
        list_changes(&record_baseline(&sample.0, None), &etcd_cluster(3)),
        ["n2 stronger-setting info"]
    );
    sample.member_mut("n2").listeners[0].plaintext = Observed::unknown("silent");
    assert_eq!(list_changes(&strong, &sample), ["n2 unknown"]);
}

#[test]
fn a_member_that_is_down_keeps_what_was_recorded() {
    let baseline = record_baseline(&etcd_cluster(3).0, None);
    let mut sample = etcd_cluster(3).make_unreachable("n2", TroubleKind::ConnectionRefused);
    sample.member_mut("n2").listeners.clear();
    assert_eq!(record_baseline(&sample.0, Some(&baseline)), baseline);
    assert_eq!(list_changes(&baseline, &sample), ["n2 unknown"]);
}

#[test]
fn a_renewed_certificate_is_not_older_than_the_baseline() {
    let mut sample = etcd_cluster(3);
    change_leaf(&mut sample, |leaf| leaf.not_before = Timestamp::UNIX_EPOCH);
    let baseline = record_baseline(&sample.0, None);
    let first_use = |sample: &TestFacts| {
        let member = &sample.0.common.members[0];
        let (kind, leaf) = list_leaves(member).next().expect("a certificate");
        find_first_use(Some(&baseline), member, kind, leaf)
    };
    assert_eq!(first_use(&sample), to_date(Timestamp::UNIX_EPOCH));
    change_leaf(&mut sample, |leaf| leaf.fingerprint = "renewed".into());
    assert_eq!(first_use(&sample), baseline.saved);
}

#[test]
fn an_earlier_version_is_raised_only_with_a_change() {
    let facts = etcd_cluster(3).0;
    let mut earlier = record_baseline(&facts, None);
    assert_eq!(earlier.format, 2);
    earlier.format = 1;
    assert_eq!(record_baseline(&facts, Some(&earlier)), earlier);
    earlier.members.pop();
    assert_eq!(record_baseline(&facts, Some(&earlier)).format, 2);
}

#[test]
fn other_files_are_named_as_that() {
    let text = format_baseline(&record_baseline(&etcd_cluster(3).0, None)).expect("text");
    let refusal = |text: &str| parse_baseline(text).expect_err("refused");
    assert!(
        refusal(&text.replace("format = 2", "format = 3\nlater = 1")).to_string().contains("newer quorate")
    );
    assert!(refusal(&text.replace("backend", "system")).to_string().contains("line 3"));
    assert!(
        refusal(&text.replace("authentication", "authentcation"))
            .to_string()
            .contains("no setting `authentcation`")
    );
    assert!(
        refusal(&format!("{text}{}", &text[text.rfind("[[members]]").expect("a member")..]))
            .to_string()
            .contains("two members")
    );
    assert!(refusal("").to_string().contains("not a valid baseline"));
}

#[test]
fn what_the_baseline_lacks_of_a_member_is_unknown() {
    let hidden = etcd_cluster(3).make_unreachable("n2", TroubleKind::AddressUnknown);
    let mut baseline = record_baseline(&etcd_cluster(3).0, None);
    baseline.members[1].certificates.clear();
    assert_eq!(list_changes(&baseline, &etcd_cluster(3)), ["n2 unknown"; 2]);
    baseline.members[1].settings.clear();
    assert_eq!(list_changes(&baseline, &etcd_cluster(3)), ["n2 unknown"]);
    assert!(
        compare_security(&baseline, &hidden.0).gaps[0].missing.as_str().contains("add it to the endpoints")
    );
}

#[test]
fn dates_and_hashes_are_read_as_people_write_them() {
    let mut sample = etcd_cluster(1);
    change_leaf(&mut sample, |leaf| leaf.issuer_key = Some("abcd".into()));
    let baseline = record_baseline(&sample.0, None);
    let text = format_baseline(&baseline).expect("text");
    let edited = text
        .replace("abcd", "AB:CD")
        .replace(&format!("\"{}\"", baseline.saved), &baseline.saved.to_string());
    assert_eq!(parse_baseline(&edited), Ok(baseline));
}
