//! The state of a unit, as `systemctl show` prints it.

use crate::service::RunStatus;

#[derive(Debug, Default, PartialEq)]
pub(super) struct UnitProperties {
    pub(super) load: String,
    pub(super) active: String,
    sub: String,
    main_pid: String,
    job: String,
    result: String,
    pub(super) file_state: String,
    pub(super) drop_ins: String,
}

impl UnitProperties {
    pub(super) fn parse(text: &str) -> UnitProperties {
        let mut properties = UnitProperties::default();
        for (key, value) in text.lines().filter_map(|line| line.split_once('=')) {
            let field = match key {
                "LoadState" => &mut properties.load,
                "ActiveState" => &mut properties.active,
                "SubState" => &mut properties.sub,
                "MainPID" => &mut properties.main_pid,
                "Job" => &mut properties.job,
                "Result" => &mut properties.result,
                "UnitFileState" => &mut properties.file_state,
                "DropInPaths" => &mut properties.drop_ins,
                _ => continue,
            };
            value.clone_into(field);
        }
        properties
    }

    /// `deactivating` is still running, and with `Restart=always` a unit is `activating` until it restarts.
    pub(super) fn run_status(&self) -> RunStatus {
        match self.active.as_str() {
            "inactive" | "failed" if matches!(self.main_pid.as_str(), "0" | "") => RunStatus::Stopped,
            "active" | "activating" | "reloading" | "deactivating" | "inactive" | "failed" => {
                RunStatus::Running
            }
            "" => RunStatus::Unknown("systemctl reports no state".into()),
            other => RunStatus::Unknown(format!("systemctl reports {other}")),
        }
    }

    pub(super) fn has_job(&self) -> bool {
        !matches!(self.job.as_str(), "" | "0")
    }

    pub(super) fn describe(&self) -> String {
        format!("{} ({}), result {}", self.active, self.sub, self.result)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_rests_without_a_process_has_stopped() {
        let status = |active: &str, pid: &str| {
            UnitProperties::parse(&format!("MainPID={pid}\nActiveState={active}\nId=a=b\nodd\n")).run_status()
        };
        assert_eq!(status("inactive", "0"), RunStatus::Stopped);
        assert_eq!(status("failed", "0"), RunStatus::Stopped);
        for (active, pid) in [("active", "7"), ("activating", "0"), ("deactivating", "7"), ("failed", "7")] {
            assert_eq!(status(active, pid), RunStatus::Running, "{active}");
        }
        assert!(matches!(status("", "0"), RunStatus::Unknown(_)));
        assert!(matches!(status("maintenance", "0"), RunStatus::Unknown(_)));
    }

    #[test]
    fn a_queued_job_is_seen() {
        assert!(UnitProperties::parse("Job=12\n").has_job());
        assert!(!UnitProperties::parse("Job=\n").has_job() && !UnitProperties::parse("").has_job());
    }
}
