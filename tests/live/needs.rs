//! What a test needs of its machine. The runners (`scripts/run-tests`, `.config/nextest.toml`) provide it by the test's name. These
//! functions fail where name and need do not match, so that no test runs beside too much load or passes without testing.

use crate::common::variable;

/// The test mounts, makes namespaces or acts as another user.
#[track_caller]
pub(crate) fn root() {
    assert!(rustix::process::geteuid().is_root(), "this test needs root");
    if let Some(name) = variable("NEXTEST_TEST_NAME") {
        assert!(name.contains("as_root"), "this test needs root: its name must contain `as_root`");
    }
}

/// Under `make test`, a fixed version would pass only on machines that happen to have it.
#[track_caller]
pub(crate) fn server(backend: &str, version: &str) {
    if let Some(chosen) = variable(&format!("QUORATE_TEST_{}", backend.to_uppercase())) {
        assert_eq!(version, chosen, "a test of .config/live-tests takes its version from versions.rs");
    }
}

/// The test has an upper time limit, or keeps the processors busy.
#[track_caller]
pub(crate) fn whole_machine() {
    group(&["alone"]);
}

/// The test is in one of these groups. `cargo test` has none.
#[track_caller]
pub(crate) fn group(groups: &[&str]) {
    if let Some(own) = variable("NEXTEST_TEST_GROUP") {
        assert!(
            groups.contains(&own.as_str()),
            "put this test in the group {} of .config/nextest.toml",
            groups[0]
        );
    }
}
