//! The lab of Vault, and a recovery of it that was killed at the start of n2. Only the matrix starts Vault.

mod matrix {
    use crate::common::compatibility::names::{
        assert_nothing_lost, find_changed_values, find_lost_output, items,
    };
    use crate::common::compatibility::release::{Release, list_releases_since};
    use crate::common::wait;
    use crate::compatibility::clients::{ask_vault, assert_serves};
    use crate::compatibility::journals::{assert_finished, forget_runs, open_killed_run, read_run, recover};
    use crate::compatibility::site::Site;
    use serde_json::json;
    use std::sync::mpsc::{RecvTimeoutError, channel};
    use std::time::Duration;

    fn list_releases() -> Vec<Release> {
        list_releases_since("0.3.0")
    }

    /// Meanwhile, a key holder unseals each server that waits for it.
    fn with_key_holder(site: &Site, work: impl FnOnce()) {
        let key =
            json!({ "key": std::fs::read_to_string(site.files.dir.join("lab/unseal-key")).expect("a key") });
        let is_sealed = |endpoint: &&str| {
            ask_vault(site, endpoint, "sys/seal-status", None).is_some_and(|status| status["sealed"] == true)
        };
        std::thread::scope(|scope| {
            let (_works, ended) = channel::<()>();
            scope.spawn(move || {
                while ended.recv_timeout(Duration::from_millis(300)) == Err(RecvTimeoutError::Timeout) {
                    for endpoint in site.endpoints().into_iter().filter(is_sealed) {
                        ask_vault(site, endpoint, "sys/unseal", Some(&key));
                    }
                }
            });
            wait("n1 is active", || ask_vault(site, site.endpoints()[0], "sys/health", None).is_some());
            work();
        });
    }

    /// A standby forwards each request, so only the list of voters shows that it has joined.
    fn assert_all_vote(site: &Site) {
        wait("three servers vote", || {
            ask_vault(site, site.endpoints()[0], "sys/storage/raft/configuration", None).is_some_and(|page| {
                items(&page["data"]["config"]["servers"]).filter(|server| server["voter"] == true).count()
                    == 3
            })
        });
    }

    fn resume(site: &Site) {
        with_key_holder(site, || {
            recover(site, "resume").exits(0);
            assert_finished(site);
            assert_serves(site, &site.expected.keys, &site.expected.late_keys);
            assert_all_vote(site);
        });
    }

    #[test]
    fn a_recovery_is_resumed() {
        for release in list_releases() {
            resume(&open_killed_run(&release, "vault"));
        }
    }

    #[test]
    fn a_recovery_is_taken_over() {
        for release in list_releases() {
            let site = open_killed_run(&release, "vault");
            forget_runs(&site);
            resume(&site);
        }
    }

    #[test]
    fn a_recovery_is_rolled_back() {
        for release in list_releases() {
            let site = open_killed_run(&release, "vault");
            with_key_holder(&site, || {
                recover(&site, "rollback").exits(0);
                assert_eq!(read_run(&site)["state"], "rolled back");
                site.files.run(&["lab", "start", "n1", "n2", "n3"]).exits(0);
                assert_serves(
                    &site,
                    &[site.expected.keys.as_slice(), &site.expected.late_keys].concat(),
                    &[],
                );
                assert_all_vote(&site);
            });
        }
    }

    /// Among the invocations: the address and the token in `VAULT_*` and `BAO_*`.
    #[test]
    fn a_lab_serves_matches_its_baseline_and_is_reached_by_variables() {
        for release in list_releases() {
            let site = Site::open(&release, "lab-vault", "lab-vault");
            site.files.run(&["lab", "start", "n1", "--wait"]).exits(0);
            assert_serves(&site, &site.expected.keys, &[]);
            assert_nothing_lost(&release, &find_lost_output(&site.files, &site.files.list_invocations("")));
            let diff = site.files.list_invocations("baseline diff").remove(0);
            let today = site.files.replay(&diff).exits(0).json();
            assert_nothing_lost(&release, &find_changed_values(&diff.json(), &today, "baseline diff ", &[]));
        }
    }
}
