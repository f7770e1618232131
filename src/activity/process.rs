//! A server's process at both ends of the window.

use super::Measurement;
use super::place::{Place, Server};
use crate::backend::usage::JavaHeap;
use crate::error::{ErrorChain, ErrorContext, bail};
use crate::facts::RunEnding;
use crate::facts::activity::{Counter, Gauge, ProcessUse, Usage};
use crate::format::process::ProcessFiles;
use std::time::Duration;

/// `$1` is the process, or empty in a container; `$2` its program; `$3` the directory of its log. The files of `$4` and `$5` are listed. Of its arguments only the heap is
/// printed: others can be secrets.
const LOOK: &str = r#"
pid=$1 data=$3 listed=$4 also_listed=$5
[ -n "$pid" ] || for dir in /proc/[0-9]*; do
    read -r name <"$dir/comm" 2>/dev/null && [ "$name" = "$2" ] && pid=${dir#/proc/} && break
done
[ -n "$pid" ] && cd "/proc/$pid" 2>/dev/null || { echo "its process was not found" >&2; exit 1; }
set -- stat status limits io net/tcp net/tcp6 /proc/uptime /proc/meminfo /proc/stat
while IFS=: read -r _ kinds group; do
    case ,$kinds, in
        ,,) root=/sys/fs/cgroup ;;
        *,memory,*) root=/sys/fs/cgroup/memory ;;
        *,cpu,*) root=/sys/fs/cgroup/cpu ;;
        *) continue ;;
    esac
    group=${group%/}
    while :; do
        for file in memory.max memory.high memory.limit_in_bytes cpu.max cpu.cfs_quota_us cpu.cfs_period_us cpu.stat; do
            [ ! -r "$root$group/$file" ] || set -- "$@" "$root$group/$file"
        done
        case $group in */*) group=${group%/*} ;; *) break ;; esac
    done
done <cgroup
head -n 1000000 "$@" 2>/dev/null
printf '\n==> heap <==\n'; tr '\0' '\n' <cmdline | grep '^-Xmx'
printf '\n==> df <==\n'; [ -z "$data" ] || df -Pk "$data" 2>/dev/null
printf '\n==> du <==\n'
for dir in "$listed" "$also_listed"; do
    [ -z "$dir" ] || (cd "$dir" && find . -type f -exec du -k {} + | head -n 50000) 2>/dev/null
done
printf '\n==> schedstat <==\n'; grep -s '' task/*/schedstat /dev/null
printf '\n==> jvm <==\n'
inner=$(sed -n 's/^NSpid:.*[[:space:]]//p' status) user=$(sed -n 's/^Uid:[[:space:]]*\([0-9]*\).*/\1/p' status)
find root/tmp/hsperfdata_*/"${inner:-$pid}" -maxdepth 0 -type f -user "$user" -size -1024k -exec od -An -v -tx1 {} \; 2>/dev/null
printf '\n==> ss <==\n'
[ "$(readlink ns/net)" != "$(readlink /proc/self/ns/net)" ] || PATH=$PATH:/usr/sbin:/sbin ss -tin state established 2>/dev/null | head -n 100000
# The ls of BusyBox has no -q. The name of a file can have a line that looks like a heading.
printf '\n==> fd <==\n'; ls -ln fd 2>/dev/null | grep '^l'
exit 0
"#;
/// The kernel counts CPU time in ticks of 10 ms.
const LEAST_DISTANCE: Duration = Duration::from_millis(500);

/// The output of both looks.
pub(super) struct Looks {
    pub(super) first: String,
    pub(super) last: String,
}

impl Looks {
    pub(super) fn describe_use(&self) -> Result<ProcessUse, ErrorChain> {
        let used = ProcessFiles::parse(&self.last).describe_use(&ProcessFiles::parse(&self.first));
        used.context("its process has ended")
    }
}

pub(super) async fn look_twice(server: &Server, run: &Measurement<'_>) -> Result<Looks, ErrorChain> {
    let pid = match (&server.place, server.pid, &server.data_dir) {
        (Place::Container(..), ..) => String::new(),
        (Place::Machine(_), Some(pid), _) => pid.to_string(),
        (Place::Machine(_), None, Some(_)) => bail!("its process was not found"),
        (Place::Machine(_), None, None) => {
            bail!("set `data_dir` of the member in the config file");
        }
    };
    let dir = server
        .log_dir
        .as_ref()
        .or(server.data_dir.as_ref())
        .map(|dir| dir.to_string_lossy())
        .unwrap_or_default();
    let arguments = [pid.as_str(), run.facts.common.backend.profile().program, &dir];
    let first = server.place.read_text(LOOK, &arguments, run.deadline()).await?;
    tokio::time::sleep(run.window.remaining().max(LEAST_DISTANCE)).await;
    let data_dir = server.data_dir.as_deref();
    let log_dir = server.log_dir.as_deref().filter(|log| data_dir.is_none_or(|data| !log.starts_with(data)));
    let [data_dir, log_dir] =
        [data_dir, log_dir].map(|dir| dir.map(|dir| dir.to_string_lossy()).unwrap_or_default());
    let arguments = [&arguments[..], &[&data_dir, &log_dir]].concat();
    Ok(Looks { first, last: server.place.read_text(LOOK, &arguments, run.deadline()).await? })
}

/// Adds what the service knows, and takes from the spec and the metrics what the machine did not show.
pub(super) fn complete_use(
    seen: ProcessUse,
    server: Option<&Server>,
    usage: Option<&Usage>,
    heap: Option<JavaHeap>,
) -> ProcessUse {
    let gauge = |gauge| Some(usage?.gauge(gauge)? as u64);
    let service = server.and_then(|server| server.service.as_ref());
    let limits = server.map(|server| server.limits).unwrap_or_default();
    ProcessUse {
        memory_bytes: seen.memory_bytes.or(gauge(Gauge::MemoryBytes)).or(gauge(Gauge::HeapBytes)),
        memory_limit_bytes: seen.memory_limit_bytes.into_iter().chain(limits.memory_bytes).min(),
        heap_bytes: heap.map(|heap| heap.used_bytes),
        heap_limit_bytes: seen.heap_limit_bytes.or(heap.map(|heap| heap.limit_bytes)),
        cpu_cores: seen.cpu_cores.or_else(|| usage?.rate(Counter::CpuSeconds)),
        cpu_limit_cores: seen.cpu_limit_cores.or(limits.cpu_cores),
        open_files: seen.open_files.or(gauge(Gauge::OpenFiles)),
        open_files_limit: seen.open_files_limit.or(gauge(Gauge::OpenFilesLimit)),
        restarts: service.and_then(|service| service.restarts),
        was_out_of_memory: service.is_some_and(|service| service.ending == Some(RunEnding::OutOfMemory)),
        ..seen
    }
}
