//! The cause of each election, by the logs of real servers (`tests/elections/`).

use crate::causes::run_python;
use crate::needs;

fn recordings_hold(system: &str, version: &str) {
    run_python("elections/run.py", &["replay", system, version]);
}

cases!(recordings_hold {
    etcd_3_4("etcd", "3.4.23"), etcd_3_6("etcd", "3.6.16"), zookeeper("zookeeper", "3.9.5"), consul("consul", "1.14.11")
});

fn are_explained_as_root(system: &str, version: &str) {
    needs::root();
    run_python("elections/run.py", &["live", system, version]);
}

cases!(are_explained_as_root {} matrix {
    etcd_3_5("etcd", "3.5.37"), etcd_3_7("etcd", "3.7.5"), zookeeper("zookeeper", "3.9.5"), consul("consul", crate::versions::consul())
});
