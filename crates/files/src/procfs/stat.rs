//! `/proc/PID/stat`.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProcessStat {
    state: u8,
    pub parent: u32,
    flags: u32,
    /// The CPU time in user and kernel mode together.
    pub cpu_ticks: u64,
    threads: u32,
    /// The start time of the process, in ticks since boot.
    pub start_ticks: u64,
}

impl ProcessStat {
    /// `PID (NAME) STATE PARENT …`. The name can contain brackets: the last one ends it.
    pub fn parse(bytes: &[u8]) -> Option<ProcessStat> {
        let bracket = bytes.iter().rposition(|byte| *byte == b')')?;
        let mut fields = std::str::from_utf8(&bytes[bracket + 1..]).ok()?.split_whitespace();
        let state = *fields.next()?.as_bytes().first()?;
        let parent = fields.next()?.parse().ok()?;
        // The state is field 3, the parent field 4, the flags field 9, the CPU times fields 14 and 15, the number of threads
        // field 20 and the start time field 22.
        let flags = fields.nth(4)?.parse().ok()?;
        let cpu_ticks = fields.nth(4)?.parse::<u64>().ok()?.saturating_add(fields.next()?.parse().ok()?);
        let threads = fields.nth(4)?.parse().ok()?;
        let start_ticks = fields.nth(1)?.parse().ok()?;
        Some(ProcessStat { state, parent, flags, cpu_ticks, threads, start_ticks })
    }

    pub fn is_user_process(&self) -> bool {
        !self.is_dead() && !self.is_kernel_thread()
    }

    /// Tests the flag `PF_KTHREAD`. In a container, process 2 and its children are ordinary processes.
    pub fn is_kernel_thread(&self) -> bool {
        self.flags & 0x0020_0000 != 0
    }

    /// A process whose first thread has exited is a zombie, but other threads may still wait for the disk. Until they exit,
    /// its files and ports stay open.
    pub fn is_dead(&self) -> bool {
        matches!(self.state, b'X' | b'x') || self.state == b'Z' && self.threads <= 1
    }

    /// By a signal, such as `SIGSTOP`.
    pub fn is_stopped(&self) -> bool {
        self.state == b'T'
    }

    /// Whether it was stopped by a signal or is traced.
    pub fn is_paused(&self) -> bool {
        matches!(self.state, b'T' | b't')
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use procfs_core::FromRead;

    #[test]
    fn a_name_with_brackets_and_newlines_does_not_confuse() {
        let line = b"42 (a) S 2\n(b c)) T 1 42 42 0 -1 4194304 1 2 3 4 5 6 7 8 20 0 9 0 987654 11 12\n";
        let stat = ProcessStat::parse(line).expect("a stat line");
        assert_eq!(
            stat,
            ProcessStat {
                state: b'T',
                parent: 1,
                flags: 4_194_304,
                cpu_ticks: 11,
                threads: 9,
                start_ticks: 987_654
            }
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

    /// A panic ends the program, and the line can come from another host.
    #[test]
    fn the_library_panics_on_a_line_that_is_cut() {
        let line = b"42 (etcd)";
        assert!(
            std::panic::catch_unwind(|| procfs_core::process::Stat::from_read(&line[..]).is_ok()).is_err()
        );
        assert!(ProcessStat::parse(line).is_none());
    }
}
