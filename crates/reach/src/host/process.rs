//! Processes, with their arguments and variables as `/proc` has them.

use std::ffi::OsString;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::PathBuf;

/// Identifies one process until the machine restarts. A process id alone can be reused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub struct ProcessId {
    pub pid: u32,
    /// Start time in clock ticks since boot.
    pub start_ticks: u64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Process {
    pub id: ProcessId,
    /// Command and arguments. A process can change them.
    pub argv: Vec<OsString>,
    /// The requested variables of its initial environment; `None` without permission to read them.
    pub env: Option<Vec<(OsString, OsString)>>,
    pub uid: u32,
    pub gid: u32,
    /// Working directory; `None` without permission to read it.
    pub cwd: Option<PathBuf>,
    /// Its program, with ` (deleted)` at the end if the file was replaced; `None` without permission to read it.
    pub exe: Option<PathBuf>,
}

impl Process {
    /// Where its program is now: an upgrade replaces the file while the server runs.
    pub fn program_path(&self) -> Option<PathBuf> {
        let exe = self.exe.as_ref()?;
        let bytes = exe.as_os_str().as_bytes();
        let path = bytes.strip_suffix(b" (deleted)").unwrap_or(bytes);
        Some(PathBuf::from(OsString::from_vec(path.to_vec())))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Signal {
    Term,
    Kill,
    Stop,
    Cont,
}

impl Signal {
    /// The name that `kill -s` accepts.
    pub fn name(self) -> &'static str {
        match self {
            Signal::Term => "TERM",
            Signal::Kill => "KILL",
            Signal::Stop => "STOP",
            Signal::Cont => "CONT",
        }
    }

    pub(super) fn to_rustix(self) -> rustix::process::Signal {
        match self {
            Signal::Term => rustix::process::Signal::TERM,
            Signal::Kill => rustix::process::Signal::KILL,
            Signal::Stop => rustix::process::Signal::STOP,
            Signal::Cont => rustix::process::Signal::CONT,
        }
    }
}

/// `a\0b\0` as words; arguments that a process overwrote may lack the last NUL.
pub(super) fn split_arguments(bytes: &[u8]) -> Vec<OsString> {
    if bytes.is_empty() {
        return Vec::new();
    }
    let bytes = bytes.strip_suffix(b"\0").unwrap_or(bytes);
    bytes.split(|byte| *byte == 0).map(|word| OsString::from_vec(word.to_vec())).collect()
}

/// Variables whose name begins with one of the prefixes. Nothing else is kept: an environment may hold secrets.
pub(super) fn filter_variables(environ: &[u8], prefixes: &[&str]) -> Vec<(OsString, OsString)> {
    let own = |bytes: &[u8]| OsString::from_vec(bytes.to_vec());
    let pairs = environ.split(|byte| *byte == 0).filter_map(|pair| {
        let equals = pair.iter().position(|byte| *byte == b'=')?;
        Some((&pair[..equals], &pair[equals + 1..]))
    });
    let wanted = |name: &[u8]| prefixes.iter().any(|prefix| name.starts_with(prefix.as_bytes()));
    pairs.filter(|(name, _)| wanted(name)).map(|(name, value)| (own(name), own(value))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_and_variables_are_bytes() {
        assert_eq!(
            split_arguments(b"a\0\0c\xff\0"),
            ["a".into(), "".into(), OsString::from_vec(b"c\xff".to_vec())]
        );
        assert_eq!(split_arguments(b"title"), ["title"]);
        assert!(split_arguments(b"").is_empty());
        let found = filter_variables(b"ETCD_NAME=a=b\0SECRET=x\0odd\0", &["ETCD_"]);
        assert_eq!(found, [("ETCD_NAME".into(), "a=b".into())]);
        assert!(filter_variables(b"A=1\0", &[]).is_empty());
    }
}
