//! `quorate doctor`: what this machine has. Read-only; for each missing program it shows how to install it.

use super::{Context, OutputFormat, block_on};
use crate::failure::Failure;
use crate::lab::servers::{ProgramOrigin, ServerCandidate, ServerProgram, ServerSearch, Unusable};
use crate::render::{Page, escape};
use crate::{lab, trust};
use clap::Args;
use futures_util::future::join_all;
use rustix::fs::{Access, access};
use rustix::process::{Resource, getrlimit};
use schemars::JsonSchema;
use serde::Serialize;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

/// Show which servers, tools and limits this machine has
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate doctor\n  \
    quorate doctor -o json | jq '.servers[] | {server, version, path}'\n\n\
    Exit codes: 0 ok, also if something is missing · 64 usage")]
pub(super) struct DoctorArgs {
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// Result of `quorate doctor`.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct DoctorReport {
    /// `quorate.doctor/v1`.
    schema: &'static str,
    /// Version of this quorate.
    quorate: &'static str,
    /// Servers for the lab: from environment variables, from PATH, from quorate's cache (newest first), then from the
    /// distribution's package.
    servers: Vec<ServerReport>,
    /// Programs that some commands use.
    tools: Vec<ToolReport>,
    /// Directory for state between runs.
    state_dir: StateDirReport,
    /// Open files limit of this process; `null` for no limit.
    open_files_limit: Option<u64>,
}

/// One server, found or missing.
#[derive(Debug, Serialize, JsonSchema)]
struct ServerReport {
    /// `etcd`, `zookeeper`, `consul`, `vault`.
    server: &'static str,
    /// Its version; `null` if it is missing or does not report one.
    version: Option<String>,
    /// Where it was found: the environment variable, `PATH`, `installed`, `package`; `null` if it is missing.
    from: Option<&'static str>,
    /// Its path.
    path: Option<String>,
    /// The problem, or how to install it.
    note: Option<String>,
}

/// One tool.
#[derive(Debug, Serialize, JsonSchema)]
struct ToolReport {
    /// Program name.
    tool: &'static str,
    /// What quorate uses it for.
    needed_for: &'static str,
    /// Its path; `null` if it is missing.
    path: Option<String>,
    /// Version line that it prints.
    version: Option<String>,
    /// Why it was not run.
    note: Option<&'static str>,
    #[serde(skip)]
    debian_package: &'static str,
}

/// The state directory.
#[derive(Debug, Serialize, JsonSchema)]
struct StateDirReport {
    /// Its path; `null` if neither `HOME` nor `XDG_STATE_HOME` is set.
    path: Option<String>,
    /// Whether it is writable or can be created.
    writable: bool,
}

pub(super) fn run(args: &DoctorArgs, context: &Context) -> Result<u8, Failure> {
    let report = block_on(examine_machine(context))?;
    context.answer(args.output, &report, |page| write_report(&report, page))
}

async fn examine_machine(context: &Context) -> DoctorReport {
    let (servers, tools) =
        tokio::join!(find_servers(context), join_all(TOOLS.iter().map(|t| find_tool(t, context))));
    DoctorReport {
        schema: "quorate.doctor/v1",
        quorate: env!("CARGO_PKG_VERSION"),
        servers,
        tools,
        state_dir: examine_state_dir(context),
        open_files_limit: getrlimit(Resource::Nofile).current,
    }
}

/// Every server that can be found: by environment, on PATH, in the cache, and from a package.
async fn find_servers(context: &Context) -> Vec<ServerReport> {
    // Each asks programs for their version and waits for them: all at once, on threads of their own.
    let searches = lab::SERVER_PROGRAMS.iter().map(|program| {
        let env = context.env.clone();
        let cwd = context.cwd.clone();
        tokio::task::spawn_blocking(move || find_server(program, &ServerSearch { env: &env, cwd: &cwd }))
    });
    join_all(searches).await.into_iter().flat_map(Result::unwrap_or_default).collect()
}

fn find_server(program: &ServerProgram, search: &ServerSearch<'_>) -> Vec<ServerReport> {
    let candidates = search.list_candidates(program);
    if candidates.is_empty() {
        let note = Some(format!("not found: {}", program.installation_advice(None)));
        return vec![ServerReport { server: program.server, version: None, from: None, path: None, note }];
    }
    candidates.into_iter().map(|candidate| server_report(program, candidate)).collect()
}

const FOREIGN_NOTE: &str = "not run: another user could have changed it";

fn server_report(program: &ServerProgram, candidate: ServerCandidate) -> ServerReport {
    let note = match candidate.version {
        Ok(_) => None,
        Err(Unusable::Silent) => Some("it does not report its version".to_owned()),
        Err(Unusable::Foreign) => Some(FOREIGN_NOTE.to_owned()),
        Err(Unusable::Absent) => {
            Some(format!("{} is not set to {}", program.variable, program.form.describe()))
        }
    };
    let (from, path) = match candidate.origin {
        ProgramOrigin::Environment => (program.variable, candidate.path.as_path()),
        ProgramOrigin::Path => ("PATH", candidate.path.as_path()),
        ProgramOrigin::Package => ("package", candidate.path.as_path()),
        // The directory that `scripts/servers` created also contains other programs of that version.
        ProgramOrigin::Cache => ("installed", candidate.path.parent().unwrap_or(&candidate.path)),
    };
    let path = Some(path.display().to_string());
    ServerReport { server: program.server, version: candidate.version.ok(), from: Some(from), path, note }
}

struct OptionalTool {
    program: &'static str,
    debian_package: &'static str,
    needed_for: &'static str,
    version_args: &'static [&'static str],
}

const TOOLS: &[OptionalTool] = &[
    OptionalTool {
        program: "protoc",
        debian_package: "protobuf-compiler",
        needed_for: "cargo install --git",
        version_args: &["--version"],
    },
    OptionalTool {
        program: "fio",
        debian_package: "fio",
        needed_for: "comparison with `probe disk`",
        version_args: &["--version"],
    },
    OptionalTool {
        program: "ssh",
        debian_package: "openssh-client",
        needed_for: "members on other machines",
        version_args: &["-V"],
    },
    OptionalTool {
        program: "strace",
        debian_package: "strace",
        needed_for: "the drill slow-disk",
        version_args: &["--version"],
    },
    OptionalTool {
        program: "shellcheck",
        debian_package: "shellcheck",
        needed_for: "tests of generated scripts",
        version_args: &["--version"],
    },
    OptionalTool {
        program: "java",
        debian_package: "default-jre-headless",
        needed_for: "ZooKeeper labs",
        version_args: &["-version"],
    },
    OptionalTool {
        program: "ip",
        debian_package: "iproute2",
        needed_for: "labs with network partitions (`lab up --isolated`)",
        version_args: &["-V"],
    },
];

async fn find_tool(tool: &OptionalTool, context: &Context) -> ToolReport {
    let &OptionalTool { program, debian_package, needed_for, version_args } = tool;
    let path = ServerSearch { env: &context.env, cwd: &context.cwd }.find_on_path(program);
    let (version, note) = match &path {
        Some(path) if trust::may_run(path) => (read_version(path, version_args).await, None),
        Some(_) => (None, Some(FOREIGN_NOTE)),
        None => (None, None),
    };
    let path = path.map(|p| p.display().to_string());
    ToolReport { tool: program, needed_for, path, version, note, debian_package }
}

/// Timeout for printing a version: long enough for Java on a cold disk.
const VERSION_TIMEOUT: Duration = Duration::from_secs(5);

/// The first line with a digit that the program says, on stdout or stderr.
async fn read_version(program: &Path, arguments: &[&str]) -> Option<String> {
    let mut command = trust::async_command(program);
    command.args(arguments).stdin(Stdio::null()).kill_on_drop(true);
    let output = tokio::time::timeout(VERSION_TIMEOUT, command.output()).await.ok()?.ok()?;
    let text = [output.stdout, output.stderr].concat();
    let text = String::from_utf8_lossy(&text);
    text.lines().find(|line| line.contains(|c: char| c.is_ascii_digit())).map(|line| line.trim().to_owned())
}

fn examine_state_dir(context: &Context) -> StateDirReport {
    let path = context.state_dir();
    let writable = path.as_ref().is_some_and(|path| {
        let nearest = path.ancestors().find(|dir| dir.exists());
        nearest.is_some_and(|dir| dir.is_dir() && access(dir, Access::WRITE_OK | Access::EXEC_OK).is_ok())
    });
    StateDirReport { path: path.map(|p| p.display().to_string()), writable }
}

fn write_report(report: &DoctorReport, page: &mut Page) {
    let cell = |value: &Option<String>| value.as_deref().map_or_else(|| "-".into(), escape);
    let servers: Vec<Vec<String>> = report
        .servers
        .iter()
        .map(|s| {
            let place = match (&s.path, &s.note) {
                (Some(path), None) => escape(path),
                (Some(path), Some(note)) => format!("{}: {note}", escape(path)),
                (None, _) => "not found".to_owned(),
            };
            vec![s.server.to_owned(), cell(&s.version), s.from.unwrap_or("-").to_owned(), place]
        })
        .collect();
    let tools: Vec<Vec<String>> = report
        .tools
        .iter()
        .map(|t| {
            let version = match (&t.path, t.note) {
                (None, _) => format!("missing (package {})", t.debian_package),
                (Some(path), Some(note)) => format!("{}: {note}", escape(path)),
                (Some(path), None) => escape(t.version.as_ref().unwrap_or(path)),
            };
            vec![t.tool.to_owned(), version, t.needed_for.to_owned()]
        })
        .collect();
    writeln!(page, "quorate {}\n", report.quorate);
    page.grid(&["SERVER", "VERSION", "FROM", "WHERE"], &servers, &["WHERE"]);
    page.table(&["TOOL", "VERSION", "FOR"], &tools, &["VERSION", "FOR"]);
    let verdict =
        if report.state_dir.writable { "writable" } else { "not writable: no comparison with earlier runs" };
    writeln!(page, "\nstate       {} ({verdict})", cell(&report.state_dir.path));
    let limit = report.open_files_limit.map_or_else(|| "unlimited".into(), |limit| limit.to_string());
    writeln!(page, "open files  {limit}");
    write_installation_advice(report, page);
}

/// Below the tables, where no command or URL is broken by the end of a cell.
fn write_installation_advice(report: &DoctorReport, page: &mut Page) {
    for program in lab::SERVER_PROGRAMS {
        if report.servers.iter().any(|found| found.server == program.server && found.version.is_some()) {
            continue;
        }
        writeln!(page, "\nFor labs and drills of {}, install it in one of these ways:", program.server);
        for command in program.install_commands {
            writeln!(page, "  {command}");
        }
        writeln!(page, "  download it from {}", program.download_url);
        writeln!(page, "    and set {} to {}", program.variable, program.form.describe_value());
    }
}
