//! admin-exposed for ZooKeeper: its AdminServer answers anyone, in plaintext.

use crate::checks::zookeeper_helpers::each_server;
use crate::facts::{CommonFacts, Observed, ZookeeperFacts};
use crate::finding::{Fix, Outcome, Problem, Severity};
use crate::policy::Policy;

const REMEDY: Fix = Fix::changing_members(
    "Set admin.serverAddress=127.0.0.1 (or admin.enableServer=false) in zoo.cfg and restart the \
                      servers one at a time. Keep passwords in files: ssl.keyStore.passwordPath (3.8 and later).",
);

pub(super) fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    each_server(zookeeper, Severity::Warning, |member, tally| {
        // An AdminServer that does not answer us is not exposed to us.
        let Observed::Known(admin) = &member.admin else { return };
        // A connection over loopback does not show whether it also listens on other addresses; its settings do.
        let local_only = admin.listens_loopback.unwrap_or(admin.loopback);
        let problem = if !admin.leaks.is_empty() {
            let severity = if local_only { Severity::Warning } else { Severity::Critical };
            let problem = Problem::new(severity, "its AdminServer ({url}) shows {leaks} to anyone");
            problem.with_value("leaks", admin.leaks.clone())
        } else if !local_only {
            let message = "its AdminServer ({url}) is open to anyone, without TLS: it shows settings and sessions; from \
                           3.9 on it also serves snapshots and restores to clients with a password";
            Problem::new(Severity::Warning, message)
        } else {
            return;
        };
        tally.add_problem(problem.with_value("url", admin.url.as_str()).with_remedy(REMEDY));
    })
}

#[cfg(test)]
mod tests {
    use super::super::CHECK;
    use super::*;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};

    #[test]
    fn passwords_are_worse_than_an_open_page() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        for (here_only, leaks, expected) in
            [(true, 1, Severity::Warning), (false, 1, Severity::Critical), (false, 0, Severity::Warning)]
        {
            let mut sample = zookeeper_ensemble(1);
            let member = sample.zookeeper_member_mut("n1");
            member.admin = member.admin.map(|admin| {
                let mut admin = admin.clone();
                admin.listens_loopback = Some(here_only);
                admin.leaks = vec!["zookeeper.ssl.keyStore.password".to_owned(); leaks];
                admin
            });
            assert_problems(&CHECK, &sample, &[expected]);
        }
    }
}
