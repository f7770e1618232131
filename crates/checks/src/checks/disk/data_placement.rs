use crate::checks::zookeeper_helpers::{each_server, shared_unknown_reason};
use crate::facts::{CommonFacts, Reason, ZookeeperFacts, ZookeeperMember};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "data-placement",
    family: Family::Disk,
    question: "Is the data on permanent storage, and the log on its own disk?",
    why: "Directories such as /tmp are emptied at boot or are in memory. A server that restarts without its data \
          still has a full vote, and committed data can be lost. A log on the same disk as the snapshots waits while \
          a snapshot is written.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "zookeeperAdmin.md: dataLogDir, \"having a dedicated log device has a large impact on throughput\"",
        "ZooKeeper conf/zoo_sample.cfg: \"do not use /tmp for storage, /tmp here is just example sakes\"",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::changing_members(
            "Stop the server and move dataDir to a permanent directory. Put the log on its own device: set \
                 dataLogDir.",
        ),
    }],
};

/// Directories that may be empty after a reboot.
const TEMPORARY_DIRECTORIES: [&str; 5] = ["/tmp", "/var/tmp", "/dev/shm", "/run", "/var/run"];

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    if let Some(why) = shared_unknown_reason(zookeeper, |member| &member.settings.running)
        && zookeeper.responding_members().all(|member| configured_directory(member, "dataDir").is_none())
    {
        return Outcome::unknown(Reason::about("the servers' directories", why), Severity::Warning);
    }
    each_server(zookeeper, Severity::Warning, |member, tally| {
        let Some(data) = configured_directory(member, "dataDir") else {
            let why = member.settings.running.reason_or("the server does not report it");
            return tally.add_gap(Reason::about("dataDir", why), Severity::Warning);
        };
        let log = configured_directory(member, "dataLogDir").unwrap_or(data);
        if let Some(lost) = [data, log].into_iter().find(|path| is_temporary(path)) {
            let message = "its data is in {path}, which may be empty after the next reboot";
            tally.add_problem(Problem::new(Severity::Warning, message).with_value("path", lost));
        } else if data == log {
            let message = "snapshots and log are both in {path}: writing a snapshot delays client writes";
            tally.add_problem(Problem::new(Severity::Info, message).with_value("path", data));
        } else if let Some(device) = shared_device(member) {
            // Two partitions of one disk are two devices here: this sees only what is on one file system.
            let message = "dataDir and dataLogDir are on the same file system (device {device}): writing a snapshot \
                           delays client writes";
            let device = format!("{}:{}", device >> 8 & 0xfff, device & 0xff);
            tally.add_problem(Problem::new(Severity::Info, message).with_value("device", device));
        }
    })
}

fn is_temporary(path: &str) -> bool {
    TEMPORARY_DIRECTORIES
        .iter()
        .any(|dir| path.strip_prefix(dir).is_some_and(|rest| rest.is_empty() || rest.starts_with('/')))
}

/// The device of both directories, if the server's machine is this one.
fn shared_device(member: &ZookeeperMember) -> Option<u64> {
    let local = member.here.known()?;
    let device = |key: &str| local.directories.iter().find(|dir| dir.key == key).map(|dir| dir.device);
    device("dataDir").filter(|data| device("dataLogDir") == Some(*data))
}

fn configured_directory<'a>(member: &'a ZookeeperMember, key: &str) -> Option<&'a str> {
    let settings = [&member.settings.running, &member.settings.file];
    let path = settings.into_iter().find_map(|map| map.known()?.get(key))?;
    Some(path.trim_end_matches("/version-2")).filter(|path| !path.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};
    use crate::facts::Observed;

    #[test]
    fn temporary_and_shared_directories() {
        for (data, log, expected) in [
            ("/var/lib/zk", "/txn/zk", vec![]),
            ("/var/lib/zk", "/var/lib/zk", vec![Severity::Info]),
            ("/tmp/zookeeper", "/txn/zk", vec![Severity::Warning]),
            ("/tmpfiles/zk", "/txn/zk", vec![]),
            ("/var/lib/zk", "/dev/shm/zk", vec![Severity::Warning]),
        ] {
            let mut sample = zookeeper_ensemble(1);
            let map = [("dataDir".to_owned(), data.to_owned()), ("dataLogDir".to_owned(), log.to_owned())];
            sample.zookeeper_member_mut("n1").settings.running = Observed::Known(map.into());
            assert_problems(&CHECK, &sample, &expected);
        }
        let mut sample = zookeeper_ensemble(1);
        sample.zookeeper_local_mut("n1").directories[1].device = 1;
        assert_problems(&CHECK, &sample, &[Severity::Info]);
    }
}
