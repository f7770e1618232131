//! What Linux shows of a process, from the output of `head` on several files: `==> PATH <==` precedes each.

mod disk_usage;
mod jvm;
mod sockets;
mod traffic;

pub use sockets::{Socket, SocketTable};
pub use traffic::{SocketTraffic, measure_traffic};

use crate::facts::activity::{CpuWait, MachineLoad, ProcessUse};
use crate::procfs::{self, KernelStats, ProcessStat, TICKS_PER_SECOND};
use std::collections::BTreeMap;

/// A control group of version 1 without a limit reports nearly 2^63.
const NO_LIMIT_BYTES: u64 = 1 << 60;

/// The files of one moment. Those of the process are named without their directory, such as `status`.
#[derive(Debug, Default)]
pub struct ProcessFiles<'a>(BTreeMap<&'a str, &'a str>);

impl<'a> ProcessFiles<'a> {
    pub fn parse(text: &'a str) -> ProcessFiles<'a> {
        let parts = text.strip_prefix("==> ").unwrap_or(text).split("\n==> ");
        ProcessFiles(parts.filter_map(|part| part.split_once(" <==\n")).collect())
    }

    pub fn text(&self, file: &str) -> &'a str {
        self.0.get(file).copied().unwrap_or_default()
    }

    fn find_number(&self, file: &str, name: &str) -> Option<u64> {
        procfs::find_number(self.text(file).as_bytes(), name)
    }

    fn find_kibibytes(&self, file: &str, name: &str) -> Option<u64> {
        procfs::find_kibibytes(self.text(file).as_bytes(), name)
    }

    fn read_stat(&self) -> Option<ProcessStat> {
        ProcessStat::parse(self.text("stat").as_bytes())
    }

    fn read_uptime(&self) -> Option<f64> {
        procfs::parse_uptime(self.text("/proc/uptime").as_bytes())
    }

    /// Lists the process's control group and those above it that have this file, in version 2 or 1.
    fn list_groups(&self, file: &'static str) -> impl Iterator<Item = &'a str> {
        self.0.keys().filter_map(move |path| path.strip_suffix(file))
    }

    fn find_memory_limit(&self) -> Option<u64> {
        let limits = ["/memory.max", "/memory.high", "/memory.limit_in_bytes"].into_iter().flat_map(|file| {
            self.list_groups(file).filter_map(move |group| self.find_number(&format!("{group}{file}"), ""))
        });
        limits
            .filter(|bytes| *bytes < NO_LIMIT_BYTES)
            .chain(self.find_kibibytes("/proc/meminfo", "MemTotal:"))
            .min()
    }

    /// The lowest quota, and the group that has it.
    fn find_cpu_limit(&self) -> Option<(f64, &'a str)> {
        let read = |group: &'a str| {
            let files = ["cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"]
                .map(|file| self.text(&format!("{group}/{file}")));
            let mut numbers = files.iter().flat_map(|text| text.split_whitespace()).map(str::parse::<u64>);
            let (quota, period) = (numbers.next()?.ok()?, numbers.next()?.ok()?);
            (period > 0).then(|| (quota as f64 / period as f64, group))
        };
        self.list_groups("/cpu.stat").filter_map(read).min_by(|a, b| a.0.total_cmp(&b.0))
    }

    /// `None` without the permission to list them.
    fn count_open_files(&self) -> Option<u64> {
        Some(self.text("fd").lines().filter(|line| line.contains(" -> ")).count() as u64)
            .filter(|count| *count > 0)
    }

    /// A column of `df -Pk`.
    fn find_disk_column(&self, column: usize) -> Option<&'a str> {
        self.text("df").lines().nth(1)?.split_whitespace().nth(column)
    }

    fn find_disk_bytes(&self, column: usize) -> Option<u64> {
        self.find_disk_column(column)?.parse::<u64>().ok()?.checked_mul(1024)
    }

    fn find_free_bytes(&self) -> Option<u64> {
        self.find_disk_bytes(3)
    }

    /// For each thread: nanoseconds on a CPU, nanoseconds of waiting for one, and its turns.
    fn list_threads(&self) -> BTreeMap<&'a str, [u64; 3]> {
        let parse = |line: &'a str| {
            let (thread, numbers) = line.split_once(':')?;
            let numbers: Vec<u64> = numbers.split(' ').filter_map(|number| number.parse().ok()).collect();
            Some((thread, numbers.try_into().ok()?))
        };
        self.text("schedstat").lines().filter_map(parse).collect()
    }

    fn measure_cpu_wait(&self, earlier: &ProcessFiles<'_>) -> Option<CpuWait> {
        let (now, before) = (self.list_threads(), earlier.list_threads());
        let grown = |at: usize| -> f64 {
            now.iter()
                .filter_map(|(thread, now)| now[at].checked_sub(before.get(thread)?[at]))
                .map(|amount| amount as f64)
                .sum()
        };
        let (ran, waited, turns) = (grown(0), grown(1), grown(2));
        (turns > 0.0).then(|| CpuWait {
            percent: (waited / (ran + waited).max(1.0) * 100.0).round(),
            mean_ms: waited / turns / 1e6,
        })
    }

    /// Levels are those of `self`, and rates those since `earlier`. `None` if the process was not found.
    pub fn describe_use(&self, earlier: &ProcessFiles<'_>) -> Option<ProcessUse> {
        let (stat, earlier_stat) = (self.read_stat()?, earlier.read_stat());
        let is_same = earlier_stat.is_some_and(|earlier| earlier.start_ticks == stat.start_ticks);
        let seconds = self.read_uptime().zip(earlier.read_uptime()).map(|(now, then)| now - then);
        let seconds = seconds.filter(|seconds| *seconds > 0.0 && is_same);
        let grown = |file: &str, name| {
            Some(self.find_number(file, name)?.checked_sub(earlier.find_number(file, name)?)? as f64)
        };
        let cpu_limit = self.find_cpu_limit();
        let throttled = || {
            let file = format!("{}/cpu.stat", cpu_limit?.1);
            Some(grown(&file, "nr_throttled ")? / grown(&file, "nr_periods ")?.max(1.0) * 100.0)
        };
        let cpu = || {
            Some(
                stat.cpu_ticks.checked_sub(earlier_stat?.cpu_ticks)? as f64
                    / TICKS_PER_SECOND as f64
                    / seconds?,
            )
        };
        let written = grown("io", "write_bytes:");
        // Other programs fill and free a shared disk in bursts.
        let filled = || {
            Some(
                (earlier.find_free_bytes()?.saturating_sub(self.find_free_bytes()?) as f64).min(written?)
                    / seconds?,
            )
        };
        Some(ProcessUse {
            memory_bytes: self.find_kibibytes("status", "RssAnon:"),
            memory_limit_bytes: self.find_memory_limit(),
            swapped_bytes: self.find_kibibytes("status", "VmSwap:"),
            heap_limit_bytes: self.text("heap").lines().rev().find_map(parse_heap_option),
            cpu_cores: cpu(),
            cpu_limit_cores: cpu_limit.map(|(cores, _)| cores),
            throttled_percent: throttled(),
            open_files: self.count_open_files(),
            open_files_limit: self.find_number("limits", "Max open files"),
            disk_bytes_per_second: written.zip(seconds).map(|(bytes, seconds)| bytes / seconds),
            disk_free_bytes: self.find_free_bytes(),
            disk_fill_bytes_per_second: filled(),
            files: disk_usage::group_files(self.text("du")),
            is_suspended: stat.is_stopped() && earlier_stat.is_some_and(|earlier| earlier.is_stopped()),
            machine: self.describe_machine(earlier),
            cpu_wait: seconds.and_then(|_| self.measure_cpu_wait(earlier)),
            collections: seconds
                .and_then(|seconds| jvm::measure_collections(self.text("jvm"), earlier.text("jvm"), seconds)),
            disk_total_bytes: self.find_disk_bytes(1),
            disk_device: self
                .find_disk_column(0)
                .filter(|device| device.starts_with("/dev/"))
                .map(str::to_owned),
            ..ProcessUse::default()
        })
    }

    fn describe_machine(&self, earlier: &ProcessFiles<'_>) -> Option<MachineLoad> {
        let now = procfs::parse_kernel_stats(self.text("/proc/stat"))?;
        let then = procfs::parse_kernel_stats(earlier.text("/proc/stat"))?;
        let ticks = list_cpu_ticks(&now)?.into_iter().zip(list_cpu_ticks(&then)?);
        let grown: Vec<f64> = ticks.map(|(now, then)| now as f64 - then as f64).collect();
        let [_, _, _, idle, iowait, _, _, steal] = grown[..] else { return None };
        let all = Some(grown.iter().sum::<f64>()).filter(|all| *all > 0.0)?;
        let percent = |ticks: f64| (ticks / all * 100.0).round();
        Some(MachineLoad {
            cores: now.cpu_time.len() as u64,
            busy_percent: percent(all - idle - iowait - steal),
            iowait_percent: percent(iowait),
            steal_percent: percent(steal),
        })
    }
}

/// The time of guests is part of `user` and `nice`.
fn list_cpu_ticks(stats: &KernelStats) -> Option<[u64; 8]> {
    let cpu = &stats.total;
    Some([cpu.user, cpu.nice, cpu.system, cpu.idle, cpu.iowait?, cpu.irq?, cpu.softirq?, cpu.steal?])
}

/// Bytes, by an argument such as `-Xmx4g`.
pub fn parse_heap_option(argument: &str) -> Option<u64> {
    let size = argument.strip_prefix("-Xmx")?;
    let digits = size.trim_end_matches(char::is_alphabetic);
    let power =
        ["", "k", "m", "g", "t"].iter().position(|unit| size[digits.len()..].eq_ignore_ascii_case(unit))?;
    digits.parse::<u64>().ok()?.checked_mul(1 << (10 * power))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write_files(uptime: u64, group: &str) -> String {
        let ticks = uptime * 25;
        format!(
            "==> stat <==\n7 (a) b) S 1 7 7 0 -1 0 0 0 0 0 {ticks} {ticks} 0 0 20 0 9 0 4242 0\n\n\
             ==> status <==\nRssAnon:\t 2048 kB\nVmSwap:\t 0 kB\n\n\
             ==> limits <==\nMax open files            400                  800                  files\n\n\
             ==> /proc/uptime <==\n{uptime}.00 1.00\n\n==> /proc/meminfo <==\nMemTotal: 8388608 kB\n\n\
             ==> /proc/stat <==\ncpu  {ticks} 0 0 {ticks} {ticks} 0 0 {ticks} 0 0\ncpu0 1 0 0 0\nctxt 0\nbtime 0\nprocesses 0\n\n\
             ==> schedstat <==\ntask/7/schedstat:{uptime}000000 {}000000 {uptime}\ntask/{uptime}/schedstat:9 9 9\n\n\
             ==> heap <==\n-Xmx1000m\n-Xmx2G\n\n{group}",
            3 * uptime
        )
    }

    #[test]
    fn the_lowest_limits_count_in_both_versions_of_control_groups() {
        let second = |periods: u64| {
            format!(
                "==> /c/a/b/memory.max <==\nmax\n\n==> /c/a/memory.max <==\n4096\n\n==> /c/a/b/cpu.max <==\nmax 100000\n\n\
                 ==> /c/a/b/cpu.stat <==\nnr_periods 0\n\n==> /c/a/cpu.max <==\n50000 100000\n\n\
                 ==> /c/a/cpu.stat <==\nnr_periods {periods}\nnr_throttled {}\n",
                periods / 4
            )
        };
        let first = |periods: u64| {
            format!(
                "==> /m/a/memory.limit_in_bytes <==\n4096\n\n==> /m/memory.limit_in_bytes <==\n9223372036854771712\n\n\
                 ==> /c/cpu.cfs_quota_us <==\n-1\n\n==> /c/cpu.cfs_period_us <==\n100000\n\n==> /c/cpu.stat <==\nnr_periods 0\n\n\
                 ==> /c/a/cpu.cfs_quota_us <==\n50000\n\n==> /c/a/cpu.cfs_period_us <==\n100000\n\n\
                 ==> /c/a/cpu.stat <==\nnr_periods {periods}\nnr_throttled {}\n",
                periods / 4
            )
        };
        for group in [&second as &dyn Fn(u64) -> String, &first] {
            let (then, now) = (write_files(100, &group(100)), write_files(110, &group(200)));
            let used = ProcessFiles::parse(&now).describe_use(&ProcessFiles::parse(&then)).expect("valid");
            assert_eq!(
                (used.memory_bytes, used.memory_limit_bytes, used.heap_limit_bytes),
                (Some(2 << 20), Some(4096), Some(2 << 30))
            );
            assert_eq!(
                (used.cpu_cores, used.cpu_limit_cores, used.throttled_percent),
                (Some(0.5), Some(0.5), Some(25.0))
            );
            assert_eq!(used.cpu_wait, Some(CpuWait { percent: 75.0, mean_ms: 3.0 }));
            assert_eq!((used.open_files, used.open_files_limit), (None, Some(400)));
            assert_eq!(
                used.machine,
                Some(MachineLoad { cores: 1, busy_percent: 25.0, iowait_percent: 25.0, steal_percent: 25.0 })
            );
        }
    }

    #[test]
    fn a_process_that_is_gone_or_new_has_no_rates() {
        let now = write_files(110, "");
        assert_eq!(ProcessFiles::default().describe_use(&ProcessFiles::parse(&now)), None);
        let other = write_files(100, "").replace("4242", "17");
        let used = ProcessFiles::parse(&now).describe_use(&ProcessFiles::parse(&other)).expect("valid");
        assert_eq!((used.cpu_cores, used.memory_limit_bytes), (None, Some(8 << 30)));
    }
}
