//! `/metrics`: the exporter itself.

use super::Exporter;
use crate::procfs::find_kibibytes;
use crate::trust;
use rustix::process::{Resource, getrlimit};
use rustix::time::{ClockId, clock_gettime};
use std::cell::Cell;
use std::fmt::Write as _;

#[derive(Default)]
pub(super) struct Counters {
    probes: Cell<u64>,
    probe_seconds: Cell<f64>,
    pub(super) refused: Cell<u64>,
    pub(super) withheld: Cell<u64>,
}

impl Counters {
    pub(super) fn count_probe(&self, ms: f64) {
        self.probes.update(|count| count + 1);
        self.probe_seconds.update(|sum| sum + ms / 1000.0);
    }
}

/// `in_flight`: the requests that count for the limit now. `are_files_valid`: of the listener.
pub(super) fn draw_own_metrics(exporter: &Exporter, in_flight: usize, are_files_valid: bool) -> String {
    let (fleet, counters) = (exporter.fleet.borrow(), &exporter.counters);
    let cpu = clock_gettime(ClockId::ProcessCPUTime);
    let open_files = std::fs::read_dir("/proc/self/fd").ok().map(|entries| entries.count() as f64);
    let is_in_force = fleet.reload_error.is_none() && are_files_valid;
    let metrics = [
        ("quorate_exporter_clusters", "Clusters in the config file.", Some(fleet.clusters.len() as f64)),
        (
            "quorate_exporter_reload_successful",
            "Whether the present config file, certificate and token are in force.",
            Some(u8::from(is_in_force).into()),
        ),
        (
            "quorate_exporter_reload_timestamp_seconds",
            "When the config file in force was read.",
            Some(fleet.loaded_at.as_second() as f64),
        ),
        ("quorate_exporter_probes_total", "Checks of a cluster.", Some(counters.probes.get() as f64)),
        (
            "quorate_exporter_probe_seconds_total",
            "Duration of those checks.",
            Some(counters.probe_seconds.get()),
        ),
        (
            "quorate_exporter_requests_in_flight",
            "Probes and pages that are being answered.",
            Some(in_flight as f64),
        ),
        (
            "quorate_exporter_requests_refused_total",
            "Requests and connections beyond the limit.",
            Some(counters.refused.get() as f64),
        ),
        (
            "quorate_exporter_results_withheld_total",
            "Results that its own load may have spoiled.",
            Some(counters.withheld.get() as f64),
        ),
        (
            "process_cpu_seconds_total",
            "CPU time, user and system.",
            Some(cpu.tv_sec as f64 + cpu.tv_nsec as f64 / 1e9),
        ),
        ("process_resident_memory_bytes", "Resident memory.", read_resident_bytes()),
        ("process_open_fds", "Open file descriptors.", open_files),
        (
            "process_max_fds",
            "Limit of open file descriptors.",
            getrlimit(Resource::Nofile).current.map(|limit| limit as f64),
        ),
    ];
    let mut page = concat!(
        "# HELP quorate_exporter_build_info Version of quorate.\n# TYPE quorate_exporter_build_info gauge\n",
        "quorate_exporter_build_info{version=\"",
        env!("QUORATE_VERSION"),
        "\"} 1\n"
    )
    .to_owned();
    for (name, help, value) in metrics {
        let kind = if name.ends_with("_total") { "counter" } else { "gauge" };
        if let Some(value) = value {
            let _ = writeln!(page, "# HELP {name} {help}\n# TYPE {name} {kind}\n{name} {value}");
        }
    }
    page
}

fn read_resident_bytes() -> Option<f64> {
    let status = trust::read_text("/proc/self/status").ok()?;
    Some(find_kibibytes(status.as_bytes(), "VmRSS:")? as f64)
}
