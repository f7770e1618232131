//! Why a server of ZooKeeper does not start with its files.

use serde::{Deserialize, Serialize};
use std::fmt;

/// Files that a person writes: what is wrong there is no damage to the data.
pub(super) const SETTINGS_FILES: [&str; 3] = ["zoo.cfg", "dynamicConfigFile", "myid"];

/// A reason why a server does not start. Its form in JSON is one string, `AT: WHAT`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", from = "String")]
pub struct StartRefusal {
    /// The file or the directory.
    pub at: String,
    pub what: String,
}

impl StartRefusal {
    pub fn new(at: impl Into<String>, what: impl Into<String>) -> StartRefusal {
        StartRefusal { at: at.into(), what: what.into() }
    }

    pub fn is_about_settings(&self) -> bool {
        SETTINGS_FILES.contains(&self.at.as_str())
    }
}

impl fmt::Display for StartRefusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}: {}", self.at, self.what)
    }
}

impl From<StartRefusal> for String {
    fn from(refusal: StartRefusal) -> String {
        refusal.to_string()
    }
}

impl From<String> for StartRefusal {
    /// The place is the first word. Facts of 0.4.0 have no colon after the name of a log.
    fn from(stored: String) -> StartRefusal {
        let (at, what) = stored.split_once(' ').unwrap_or((&stored, ""));
        StartRefusal::new(at.trim_end_matches(':'), what)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_refusal_keeps_its_place() {
        let read = |text: &str| serde_json::from_value::<StartRefusal>(text.into()).expect("a refusal");
        let refusal = StartRefusal::new("zoo.cfg", "electionAlg=1: servers from 3.6 on do not start");
        assert_eq!(read(&refusal.to_string()), refusal);
        assert!(refusal.is_about_settings());
        let of_log = read("log.9 is empty: servers before 3.9.3 do not start");
        assert_eq!((of_log.at.as_str(), of_log.is_about_settings()), ("log.9", false));
    }
}
