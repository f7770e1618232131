use crate::facts::parse_alarm;
use crate::facts::{CommonFacts, EtcdDatabase, EtcdFacts, EtcdFiles, Member, Quota};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Tally, each_member};
use crate::policy::Policy;
use std::collections::{BTreeMap, BTreeSet};

const REMEDY: Fix = Fix::changing_members(
    "NOSPACE: `quorate defrag` saves a snapshot, compacts, defragments and disarms. \
                      CORRUPT: the member that the alarm names may have the only right data. Replace \
                      no member before you have compared them (`quorate runbook show etcd-data-divergence`), then disarm.",
);

const MAKE_ROOM: Fix = Fix::new(
    "`quorate defrag` saves a snapshot, compacts, defragments and disarms. Set --auto-compaction-retention, so \
                         that the history does not fill the quota again.",
);

const ONLY_DISARM: Fix = Fix::new(
    "Every database uses less than half of its quota again, so only the alarm is left: `etcdctl alarm disarm`. \
                           Set --auto-compaction-retention, so that the history does not fill the quota again.",
);

pub(super) const CHECK: Check = Check {
    slug: "alarms",
    family: Family::Disk,
    question: "Is the cluster free of alarms?",
    why: "A NOSPACE alarm makes the whole cluster refuse writes; a CORRUPT alarm means that members have different \
          data. An alarm stays until it is disarmed.",
    runbook: Some("nospace"),
    thresholds: &[],
    sources: &[
        "https://etcd.io/docs/v3.6/op-guide/maintenance/#space-quota",
        "https://etcd.io/docs/v3.6/op-guide/data_corruption/",
        "etcd server/etcdserver/api/v3rpc/maintenance.go: Status lists every alarm in `errors`",
    ],
    rules: &[Rule::Etcd { judge, remedy: REMEDY }, Rule::EtcdFile { judge: judge_file, remedy: REMEDY }],
};

/// etcd's words, among the errors of its status.
const NO_LEADER: &str = "no leader";

/// One alarm: the member it is about (hex id; empty when the server does not name one) and its type.
type AlarmKey = (String, String);

fn judge(etcd: &EtcdFacts, common: &CommonFacts, _: &Policy) -> Outcome {
    let mut alarms: BTreeMap<AlarmKey, Vec<String>> = BTreeMap::new();
    let mut other: BTreeSet<&str> = BTreeSet::new();
    let members = etcd.responding_members(common);
    let mut tally = each_member(members, Severity::Critical, |(member, status), _| {
        for error in &status.errors {
            match parse_alarm(error) {
                Some(alarm) => alarms.entry(alarm).or_default().push(member.label()),
                // The check `leader-agreement` reports this error.
                None if error.contains(NO_LEADER) => {}
                None => _ = other.insert(error),
            }
        }
    });
    // Every member reports the alarms of the whole cluster.
    let mut statuses = etcd.responding_members(common).map(|(_, status)| status).peekable();
    if statuses.peek().is_some() && statuses.all(|status| status.without_login) {
        tally.add_gap(
            "the alarms: authentication is on. Log in with --user and --password-file",
            Severity::Critical,
        );
    }
    for ((id, kind), reporters) in alarms {
        let remedy = match kind.as_str() {
            "NOSPACE" if has_room(etcd, common) => ONLY_DISARM,
            "NOSPACE" => MAKE_ROOM,
            _ => REMEDY,
        };
        let problem = alarm_problem(&id, kind, common).with_value("reported_by", reporters);
        tally.add_problem(Problem { remedy: problem.remedy.or(Some(remedy)), ..problem });
    }
    for error in other {
        tally.add_problem(
            Problem::new(Severity::Warning, "the server reports: {error}").with_value("error", error),
        );
    }
    tally.add_evidence("members_asked", etcd.responding_members(common).count());
    tally.into_outcome()
}

/// Whether every database is so far below its quota that the alarm would not come back at once.
fn has_room(etcd: &EtcdFacts, common: &CommonFacts) -> bool {
    let roomy =
        etcd.responding_members(common).filter(|(member, status)| match member.quota(status).known() {
            Some(Quota::Bytes(quota)) => status.db_size < quota / 2,
            Some(Quota::Disabled) => true,
            None => false,
        });
    roomy.count() == common.members.len()
}

/// A restore raises the stored alarm again, with a member id that no longer exists.
fn judge_file(database: &EtcdDatabase, files: &EtcdFiles, _: &Policy) -> Outcome {
    let mut tally = Tally::new();
    for alarm in &database.alarms {
        let message =
            "it contains a {alarm} alarm for {member}: a cluster restored from it starts with this alarm";
        let problem = Problem::new(Severity::Warning, message)
            .with_value("alarm", alarm.alarm.as_str())
            .with_value("member", files.member_label(&alarm.member));
        tally.add_problem(problem.with_remedy(
            Fix::new("After a restore: check that the cause is gone (NOSPACE: free disk space and quota; CORRUPT: all members \
             have the same data), then run `etcdctl alarm disarm`. Until then a NOSPACE alarm blocks every write."),
        ));
    }
    tally.into_outcome()
}

fn alarm_problem(id: &str, kind: String, common: &CommonFacts) -> Problem {
    let means = match kind.as_str() {
        "NOSPACE" => "the cluster refuses every write until the alarm is disarmed",
        "CORRUPT" => "the member has different data than the others",
        _ => "this version of quorate does not know this alarm",
    };
    let listed = common.find_member(id).map(Member::label);
    let problem = match &listed {
        Some(member) => Problem::new(Severity::Critical, "{alarm} alarm for this member: {means}")
            .on_member(member.clone())
            .with_prohibitions((kind == "CORRUPT").then_some(Prohibition::Restart)),
        None if id.is_empty() => Problem::new(Severity::Critical, "{alarm} alarm without a member id: {means}"),
        // Without a member list no id can be matched.
        None if common.members.is_empty() => {
            Problem::new(Severity::Critical, "{alarm} alarm for member {id}: {means}")
        }
        None => Problem::new(
            Severity::Critical,
            "{alarm} alarm for member {id}, which does not exist: {means}. The alarm is left over from a removed \
             member or from before a restore",
        )
        .with_remedy(
            Fix::new("Check that the current members have free space and the same data (`quorate check --deep`), then run \
             `etcdctl alarm disarm`. The alarm blocks the cluster even though its member is gone."),
        ),
    };
    problem.with_value("alarm", kind).with_value("id", id).with_value("means", means)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};

    fn cluster_reporting(errors: &[&str]) -> TestFacts {
        let mut sample = etcd_cluster(3);
        for name in ["n1", "n2", "n3"] {
            sample.status_mut(name).errors = errors.iter().map(|e| (*e).to_owned()).collect();
        }
        sample
    }

    #[test]
    fn alarms_of_all_versions_are_parsed() {
        let id = "64d16d8b525e87bc".to_owned();
        // 3.4 to 3.6, then 3.7.
        for text in
            ["memberID:7264708119075129276 alarm:NOSPACE ", "memberID:7264708119075129276  alarm:NOSPACE"]
        {
            assert_eq!(parse_alarm(text), Some((id.clone(), "NOSPACE".into())));
        }
        assert_eq!(parse_alarm("alarm:CORRUPT "), Some((String::new(), "CORRUPT".into())));
        assert_eq!(parse_alarm("etcdserver: no leader"), None);
    }

    #[test]
    fn an_alarm_is_reported_once() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &cluster_reporting(&["memberID:2 alarm:NOSPACE "]), &[Severity::Critical]);
        assert_problems(
            &CHECK,
            &cluster_reporting(&["memberID:2 alarm:NOSPACE ", "memberID:3 alarm:NOSPACE "]),
            &[Severity::Critical; 2],
        );
        assert_problems(&CHECK, &cluster_reporting(&["etcdserver: no leader"]), &[]);
        assert_problems(&CHECK, &cluster_reporting(&["etcdserver: something new"]), &[Severity::Warning]);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }

    #[test]
    fn an_alarm_of_an_unknown_member_is_a_leftover() {
        let Outcome::Judged { problems, .. } =
            cluster_reporting(&["memberID:99 alarm:NOSPACE "]).run_check(&CHECK)
        else {
            unreachable!("an alarm")
        };
        assert!(problems[0].sentence().contains("which does not exist"));
        assert_eq!(problems[0].member, None);
    }
}
