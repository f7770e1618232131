//! Processes from `/proc`.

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

/// A running process.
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
    /// As `kill -s` has it.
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

/// Some fields of `/proc/PID/stat`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProcessStat {
    state: u8,
    pub(super) parent: u32,
    flags: u32,
    threads: u32,
    pub start_ticks: u64,
}

impl ProcessStat {
    /// `PID (NAME) STATE PARENT …`. The name can contain brackets: the last one ends it.
    pub fn parse(bytes: &[u8]) -> Option<ProcessStat> {
        let bracket = bytes.iter().rposition(|byte| *byte == b')')?;
        let mut fields = std::str::from_utf8(&bytes[bracket + 1..]).ok()?.split_whitespace();
        let state = *fields.next()?.as_bytes().first()?;
        let parent = fields.next()?.parse().ok()?;
        // The state is field 3, the parent field 4, the flags field 9, the number of threads field 20 and the start time field 22.
        let flags = fields.nth(4)?.parse().ok()?;
        let threads = fields.nth(10)?.parse().ok()?;
        let start_ticks = fields.nth(1)?.parse().ok()?;
        Some(ProcessStat { state, parent, flags, threads, start_ticks })
    }

    pub fn is_user_process(&self) -> bool {
        !self.is_dead() && !self.is_kernel_thread()
    }

    /// By `PF_KTHREAD`. In a container, process 2 and its children are ordinary processes.
    pub(super) fn is_kernel_thread(&self) -> bool {
        self.flags & 0x0020_0000 != 0
    }

    /// A process whose first thread has exited is a zombie, but other threads may still wait for the disk. Until they exit,
    /// its files and ports stay open.
    pub fn is_dead(&self) -> bool {
        matches!(self.state, b'X' | b'x') || self.state == b'Z' && self.threads <= 1
    }

    /// Whether it was stopped by a signal or is traced.
    pub fn is_paused(&self) -> bool {
        matches!(self.state, b'T' | b't')
    }
}

/// The effective one of the four numbers of a line such as `Uid:` in `/proc/PID/status`.
pub(super) fn parse_effective_id(status: &[u8], key: &str) -> Option<u32> {
    let text = String::from_utf8_lossy(status);
    let line = text.lines().find_map(|line| line.strip_prefix(key))?;
    line.split_whitespace().nth(1)?.parse().ok()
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
    fn a_name_with_brackets_and_newlines_does_not_confuse() {
        let line = b"42 (a) S 2\n(b c)) T 1 42 42 0 -1 4194304 1 2 3 4 5 6 7 8 20 0 9 0 987654 11 12\n";
        let stat = ProcessStat::parse(line).expect("a stat line");
        assert_eq!(
            stat,
            ProcessStat { state: b'T', parent: 1, flags: 4_194_304, threads: 9, start_ticks: 987_654 }
        );
        assert!(stat.is_user_process() && stat.is_paused());
        assert!(ProcessStat { parent: 2, ..stat }.is_user_process(), "as in a container");
        assert!(!ProcessStat { flags: 2_129_984, ..stat }.is_user_process(), "a kernel thread");
        assert!(ProcessStat::parse(b"42 (cut").is_none());
    }

    #[test]
    fn a_zombie_whose_threads_go_on_is_not_dead() {
        let with = |state: &str, threads: &str| {
            let line =
                format!("7 (etcd) {state} 1 7 7 0 -1 4194304 1 2 3 4 5 6 7 8 20 0 {threads} 0 5 11 12\n");
            ProcessStat::parse(line.as_bytes()).expect("a stat line").is_dead()
        };
        assert!(!with("Z", "2") && with("Z", "1") && with("X", "1") && !with("D", "1"));
    }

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

    #[test]
    fn the_effective_id_is_the_second() {
        let status = b"Name:\tx\nUid:\t1\t2\t3\t4\nGid:\t5\t6\t7\t8\n";
        assert_eq!(
            (parse_effective_id(status, "Uid:"), parse_effective_id(status, "Gid:")),
            (Some(2), Some(6))
        );
    }
}
