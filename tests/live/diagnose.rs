//! `quorate diagnose` on real clusters with a known load and known faults (`tests/diagnose/`).

use crate::causes::run_python;
use crate::versions;

fn load_and_faults_are_named(system: &str, version: &str) {
    run_python("diagnose/run.py", &[system, version]);
}

cases!(load_and_faults_are_named {
    etcd("etcd", versions::etcd()), zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
} matrix {
    etcd_3_4("etcd", "3.4.23"), etcd_3_5("etcd", "3.5.37"), etcd_3_7("etcd", "3.7.5"), zookeeper_3_8("zookeeper", "3.8.3"), zookeeper_3_10("zookeeper", "3.10.0"),
    consul_1_13("consul", "1.13.9")
});
