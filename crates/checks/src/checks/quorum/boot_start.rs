use crate::facts::{BootStart, CommonFacts, Observed, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Tally};
use crate::policy::Policy;
use jiff::Timestamp;

pub(in crate::checks) const CHECK: Check = Check {
    slug: "boot-start",
    family: Family::Quorum,
    question: "Does every member start again after a reboot?",
    why: "A server that was started by hand runs until its host reboots, and nothing shows the difference before. If a \
          majority stays down after a power failure or a round of updates, the quorum is lost.",
    runbook: Some("member-does-not-start"),
    thresholds: &[],
    sources: &[
        "`systemctl show` on each `host` of the config file, for the member's unit or the kubelet",
        "the restart policy of a container of Docker or podman",
    ],
    rules: &[Rule::Common { judge, remedy: Remedy::same(Fix::new("Enable the service of the member.")) }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    let mut tally = Tally::new();
    let mut judged = 0_usize;
    for member in &facts.members {
        let Some(boot) = &member.boot else { continue };
        judged += 1;
        match &boot.start {
            Observed::Known(BootStart::Automatic | BootStart::Hidden) => {}
            Observed::Known(BootStart::Manual(manual)) => tally.add_problem(
                Problem::new(Severity::Warning, "it stays down after a reboot: {why}")
                    .on_member(member.label())
                    .with_value("why", manual.why.as_str())
                    .with_value("fix", manual.advise(&boot.host))
                    .with_remedy(Fix::new("{fix}")),
            ),
            // The user of a monitoring system often may not log in to the hosts. That must not fail its checks.
            Observed::Unknown(why) => {
                tally.add_gap_on(
                    member.label(),
                    Reason::about("whether it starts after a reboot", why),
                    Severity::Info,
                );
            }
        }
    }
    if judged == 0 {
        return Outcome::NotApplicable(
            "no member is known to run as a unit, a static pod or a container of Docker".into(),
        );
    }
    tally.add_evidence("members", judged);
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{consul_cluster, etcd_cluster, vault_cluster, zookeeper_ensemble};
    use crate::facts::{ManualStart, MemberBoot};

    #[test]
    fn a_disabled_unit_is_reported_with_its_command_on_every_system() {
        for mut sample in [etcd_cluster(3), zookeeper_ensemble(3), consul_cluster(3), vault_cluster(3)] {
            assert!(matches!(CHECK.run(&sample.0, &Policy::default()), Outcome::NotApplicable(_)));
            let mut judge = |start| {
                sample.0.common.members[1].boot = Some(MemberBoot { host: "h2".into(), start });
                CHECK.run(&sample.0, &Policy::default())
            };
            assert!(matches!(judge(Observed::Known(BootStart::Automatic)), Outcome::Clear(_)));
            let command = Some("systemctl enable a".to_owned());
            let manual = ManualStart { why: "the unit a is disabled".into(), command, setting: None };
            let Outcome::Judged { problems, .. } = judge(Observed::Known(BootStart::Manual(manual))) else {
                unreachable!("no finding");
            };
            assert!(format!("{problems:?}").contains("Run `systemctl enable a` on h2."), "{problems:?}");
            let unread = judge(Observed::unknown("h2 cannot be reached"));
            assert!(
                matches!(unread, Outcome::Judged { problems, gaps } if problems.is_empty() && gaps.len() == 1)
            );
        }
    }
}
