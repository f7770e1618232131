use crate::checks::zookeeper_helpers::each_server;
use crate::facts::{CommonFacts, Observed, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "four-letter-words",
    family: Family::Configuration,
    question: "Are only safe four-letter commands allowed?",
    why: "Anyone who can reach a client port can use the allowed commands. Some of them block the server for seconds \
          (wchp, wchc, dump) or reset its statistics (srst, crst).",
    runbook: None,
    thresholds: &[],
    sources: &[
        "CVE-2017-5637",
        "zookeeperAdmin.md: 4lw.commands.whitelist (from 3.5.3 on only srvr by default)",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::changing_members(
            "Set 4lw.commands.whitelist=srvr,mntr,conf,ruok in zoo.cfg and restart the servers one at a time (`quorate restart`).",
        ),
    }],
};

/// Commands that are expensive or change something.
const UNSAFE_COMMANDS: [&str; 6] = ["wchp", "wchc", "dump", "crst", "srst", "stmk"];

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    each_server(zookeeper, Severity::Warning, |member, tally| {
        let allowed = member.settings.property_setting("4lw.commands.whitelist").known().copied().flatten();
        if member.answers_any_word == Observed::Known(true)
            || allowed.is_some_and(|words| words.trim() == "*")
        {
            let message = "all four-letter commands are allowed (4lw.commands.whitelist=*)";
            return tally.add_problem(Problem::new(Severity::Warning, message));
        }
        let Some(allowed) = allowed else {
            let what = "which four-letter commands it allows";
            tally.need(what, &member.answers_any_word, Severity::Warning);
            return;
        };
        let allowed = allowed.split(',').map(str::trim).filter(|word| UNSAFE_COMMANDS.contains(word));
        let unsafe_words: Vec<String> = allowed.map(str::to_owned).collect();
        if !unsafe_words.is_empty() {
            let message = "expensive or modifying four-letter commands are allowed: {words}";
            tally.add_problem(Problem::new(Severity::Warning, message).with_value("words", unsafe_words));
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};

    #[test]
    fn unsafe_commands_are_reported() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        for (list, expected) in
            [("*", vec![Severity::Warning]), ("srvr, mntr", vec![]), ("srvr,wchp", vec![Severity::Warning])]
        {
            let mut sample = zookeeper_ensemble(1);
            sample.set_property("n1", "4lw.commands.whitelist", Some(list));
            assert_problems(&CHECK, &sample, &expected);
        }
        let mut sample = zookeeper_ensemble(1);
        sample.zookeeper_member_mut("n1").answers_any_word = Observed::Known(true);
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
    }
}
