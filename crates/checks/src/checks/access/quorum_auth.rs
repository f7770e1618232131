use crate::checks::versions::release::Release;
use crate::checks::zookeeper_helpers::{each_server, is_true, shared_unknown_reason};
use crate::facts::{CommonFacts, Reason, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "quorum-auth",
    family: Family::Access,
    question: "Is SASL authentication between the servers complete?",
    why: "Partial SASL does not protect: a server that offers but does not require SASL accepts servers without it, \
          and a release with CVE-2023-44981 accepts anyone. A server that joins the quorum can read and write all \
          data.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "zookeeperAdmin.md: quorum.auth.enableSasl, quorum.auth.learnerRequireSasl, quorum.auth.serverRequireSasl",
        "CVE-2023-44981: fixed in 3.7.2, 3.8.3, 3.9.1",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::changing_members(
            "Set the reported quorum.auth settings to true on every server, one setting for each rolling \
                 restart: enableSasl first, then learnerRequireSasl, then serverRequireSasl. From 3.9 on, \
                 DIGEST-MD5 also needs fips-mode=false; without it the servers cannot connect to each other.",
        ),
    }],
};

const SASL_SETTINGS: [&str; 3] =
    ["quorum.auth.enableSasl", "quorum.auth.learnerRequireSasl", "quorum.auth.serverRequireSasl"];

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    if let Some(why) = shared_unknown_reason(zookeeper, |member| &member.settings.file) {
        return Outcome::unknown(Reason::about("the servers' settings", why), Severity::Warning);
    }
    let mut all_off = true;
    let outcome = each_server(zookeeper, Severity::Warning, |member, tally| {
        let is_on = |key: &str| is_true(&member.settings.parsed_setting(key)) == Some(true);
        all_off &= is_true(&member.settings.parsed_setting(SASL_SETTINGS[0])) == Some(false);
        if tally.need("its zoo.cfg", &member.settings.file, Severity::Warning).is_none() {
            return;
        }
        let off = SASL_SETTINGS.iter().filter(|key| !is_on(key));
        let off: Vec<String> = off.map(|key| (*key).to_owned()).collect();
        if !off.is_empty() {
            let message = "SASL between the servers is not complete: not true: {settings}";
            tally.add_problem(Problem::new(Severity::Warning, message).with_value("settings", off));
        }
        let version = member.srvr.known().map(|srvr| srvr.version.as_str()).unwrap_or_default();
        if is_on(SASL_SETTINGS[0]) && Release::parse(version).is_some_and(has_sasl_bypass) {
            let message = "SASL between the servers is on, but {version} accepts a login with an incomplete name from \
                           anyone (CVE-2023-44981)";
            let problem = Problem::new(Severity::Critical, message).with_value("version", version);
            tally.add_problem(problem.with_remedy(
                Fix::changing_members("Upgrade to 3.8.3 or 3.9.1 or later; until then, allow the quorum and election ports in the firewall \
                 only between the servers."),
            ));
        }
    });
    if all_off && zookeeper.responding_members().next().is_some() {
        return Outcome::NotApplicable("the servers do not use SASL between each other: see peer-tls".into());
    }
    outcome
}

/// First fixed patches of the lines that have one.
fn has_sasl_bypass(release: Release) -> bool {
    let fixed = match release.line() {
        (3, 7) => Release::new(3, 7, 2),
        (3, 8) => Release::new(3, 8, 3),
        (3, 9) => Release::new(3, 9, 1),
        line => return line < (3, 7),
    };
    release < fixed
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, zookeeper_ensemble};
    use crate::facts::Observed;

    fn with_sasl(keys: &[&str], version: &str) -> TestFacts {
        let mut sample = zookeeper_ensemble(2);
        for name in ["n1", "n2"] {
            keys.iter().for_each(|key| sample.set_file_setting(name, key, Some("true")));
            sample.srvr_mut(name).version = version.into();
        }
        sample
    }

    #[test]
    fn partial_sasl_and_bypassable_releases_are_reported() {
        use Severity::{Critical, Warning};
        assert!(matches!(zookeeper_ensemble(3).run_check(&CHECK), Outcome::NotApplicable(_)));
        assert_problems(&CHECK, &with_sasl(&SASL_SETTINGS, "3.9.5"), &[]);
        assert_problems(&CHECK, &with_sasl(&SASL_SETTINGS[..2], "3.9.5"), &[Warning, Warning]);
        assert_problems(&CHECK, &with_sasl(&SASL_SETTINGS, "3.9.0"), &[Critical, Critical]);
        assert_problems(&CHECK, &with_sasl(&SASL_SETTINGS, "3.8.3"), &[]);
        assert_problems(&CHECK, &with_sasl(&SASL_SETTINGS, "3.6.4"), &[Critical, Critical]);
        let mut one = zookeeper_ensemble(2);
        SASL_SETTINGS.iter().for_each(|key| one.set_file_setting("n1", key, Some("true")));
        assert_problems(&CHECK, &one, &[Warning]);
        one.zookeeper_member_mut("n2").settings.file = Observed::unknown("elsewhere");
        assert_unknown(&CHECK, &one, Warning);
        assert_unknown(&CHECK, &zookeeper_ensemble(1).stop_member("n1"), Warning);
    }
}
