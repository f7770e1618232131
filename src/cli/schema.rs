//! `quorate schema`: JSON schemas of the outputs and of the config file.

use super::probe::TlsReport;
use super::{Context, doctor, drill, elect, explain, lock, recover, runbook, size, snapshot};
use crate::config;
use crate::failure::Failure;
use crate::lab::state::Lab;
use crate::nearest::closest_match;
use crate::offline::zookeeper::ZookeeperLogLine;
use crate::offline::{
    ConsulFilesReport, InspectReport, LogLine, SnapshotReport, SurvivorsReport, VaultFilesReport,
    ZookeeperFilesReport,
};
use crate::probe::commit::CommitReport;
use crate::probe::disk::DiskReport;
use crate::render::lab::LabsReport;
use crate::report::CheckReport;
use crate::report::membership::{ChangeReport, MemberListReport};
use crate::report::server_log::ServerLogReport;
use crate::report::status::StatusReport;
use crate::report::upkeep::UpkeepReport;
use clap::Args;
use schemars::{Schema, schema_for};

/// Print the JSON schema of an output, or of the config file
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate schema\n  \
    quorate schema check > check.schema.json\n  \
    quorate schema config > quorate.schema.json   # for completion in an editor\n\n\
    Exit codes: 0 ok · 64 unknown schema")]
pub(super) struct SchemaArgs {
    /// Name of the schema [default: list all names]
    #[arg(value_name = "NAME")]
    name: Option<String>,
}

struct KnownSchema {
    name: &'static str,
    about: &'static str,
    make: fn() -> Schema,
}

const SCHEMAS: &[KnownSchema] = &[
    KnownSchema {
        name: "check",
        about: "quorate check, diagnose -o json",
        make: || schema_for!(CheckReport),
    },
    KnownSchema {
        name: "failure",
        about: "quorate recover plan, member, restart -o json, if it is refused",
        make: || schema_for!(super::failure::FailureReport),
    },
    KnownSchema { name: "status", about: "quorate status -o json", make: || schema_for!(StatusReport) },
    KnownSchema {
        name: "member-list",
        about: "quorate member list -o json",
        make: || schema_for!(MemberListReport),
    },
    KnownSchema {
        name: "member-change",
        about: "quorate member add, remove, promote, replace, update, lead -o json",
        make: || schema_for!(ChangeReport),
    },
    KnownSchema { name: "defrag", about: "quorate defrag -o json", make: || schema_for!(UpkeepReport) },
    KnownSchema { name: "restart", about: "quorate restart -o json", make: || schema_for!(UpkeepReport) },
    KnownSchema {
        name: "inspect",
        about: "quorate inspect -o json",
        make: || schema_for!(InspectReport<'_>),
    },
    KnownSchema {
        name: "inspect-zookeeper",
        about: "quorate inspect -o json, for ZooKeeper files",
        make: || schema_for!(ZookeeperFilesReport<'_>),
    },
    KnownSchema {
        name: "inspect-zookeeper-log",
        about: "one line of quorate inspect --log -o json, for ZooKeeper logs",
        make: || schema_for!(ZookeeperLogLine),
    },
    KnownSchema {
        name: "inspect-vault",
        about: "quorate inspect -o json, for Vault files",
        make: || schema_for!(VaultFilesReport<'_>),
    },
    KnownSchema {
        name: "inspect-consul",
        about: "quorate inspect -o json, for Consul files",
        make: || schema_for!(ConsulFilesReport<'_>),
    },
    KnownSchema {
        name: "inspect-consul-log",
        about: "one line of quorate inspect --log -o json, for Consul and Vault",
        make: || schema_for!(super::inspect::consul::ConsulLogLine),
    },
    KnownSchema {
        name: "inspect-log",
        about: "one line of quorate inspect --log -o json",
        make: || schema_for!(LogLine),
    },
    KnownSchema {
        name: "inspect-server-log",
        about: "quorate inspect -o json, for the text log of a server",
        make: || schema_for!(ServerLogReport),
    },
    KnownSchema {
        name: "inspect-survivors",
        about: "quorate inspect --survivors -o json",
        make: || schema_for!(SurvivorsReport),
    },
    KnownSchema {
        name: "explain",
        about: "quorate explain -o json",
        make: || schema_for!(explain::ExplainReport),
    },
    KnownSchema { name: "size", about: "quorate size -o json", make: || schema_for!(size::SizeReport) },
    KnownSchema { name: "probe-disk", about: "quorate probe disk -o json", make: || schema_for!(DiskReport) },
    KnownSchema {
        name: "probe-commit",
        about: "quorate probe commit -o json",
        make: || schema_for!(CommitReport),
    },
    KnownSchema { name: "probe-tls", about: "quorate probe tls -o json", make: || schema_for!(TlsReport) },
    KnownSchema {
        name: "snapshot",
        about: "the manifest FILE.json next to a snapshot",
        make: || schema_for!(crate::offline::SnapshotManifest),
    },
    KnownSchema {
        name: "snapshot-save",
        about: "quorate snapshot save -o json",
        make: || schema_for!(snapshot::SaveReport),
    },
    KnownSchema {
        name: "snapshot-salvage",
        about: "quorate snapshot salvage -o json",
        make: || schema_for!(crate::snapshot::salvage::SalvageReport),
    },
    KnownSchema {
        name: "snapshot-rebuild",
        about: "quorate snapshot rebuild -o json",
        make: || schema_for!(snapshot::RebuildReport),
    },
    KnownSchema {
        name: "snapshot-verify",
        about: "quorate snapshot verify -o json, and inspect",
        make: || schema_for!(SnapshotReport),
    },
    KnownSchema {
        name: "snapshot-diff",
        about: "quorate snapshot diff -o json",
        make: || schema_for!(crate::snapshot_diff::DiffReport),
    },
    KnownSchema {
        name: "snapshot-get",
        about: "quorate snapshot get -o json",
        make: || schema_for!(crate::report::keys::GetReport),
    },
    KnownSchema {
        name: "snapshot-history",
        about: "quorate snapshot get --history -o json",
        make: || schema_for!(crate::report::keys::HistoryReport),
    },
    KnownSchema {
        name: "snapshot-restore",
        about: "quorate snapshot restore -o json",
        make: || schema_for!(crate::report::keys::RestoreReport),
    },
    KnownSchema {
        name: "snapshot-list",
        about: "quorate snapshot list -o json",
        make: || schema_for!(snapshot::ListReport),
    },
    KnownSchema {
        name: "snapshot-prune",
        about: "quorate snapshot prune -o json",
        make: || schema_for!(snapshot::PruneReport),
    },
    KnownSchema {
        name: "baseline",
        about: "quorate baseline save and diff -o json",
        make: || schema_for!(super::baseline::BaselineReport),
    },
    KnownSchema {
        name: "config-show",
        about: "quorate config show -o json",
        make: || schema_for!(super::config::ConfigShowReport),
    },
    KnownSchema {
        name: "config-check",
        about: "quorate config check -o json",
        make: || schema_for!(super::config::ConfigCheckReport),
    },
    KnownSchema {
        name: "plan",
        about: "quorate recover plan -o json",
        make: || schema_for!(crate::plan::Plan),
    },
    KnownSchema {
        name: "recover",
        about: "quorate recover run, resume, rollback -o json",
        make: || schema_for!(crate::report::recovery::RecoveryReport),
    },
    KnownSchema {
        name: "recover-status",
        about: "quorate recover status -o json",
        make: || schema_for!(recover::RunsReport),
    },
    KnownSchema {
        name: "recover-clean",
        about: "quorate recover clean -o json",
        make: || schema_for!(crate::report::clean::CleanReport),
    },
    KnownSchema {
        name: "recover-journal",
        about: "one line of journal.jsonl of a recovery run",
        make: || schema_for!(crate::plan::journal::JournalLine),
    },
    KnownSchema {
        name: "runbooks",
        about: "quorate runbook list and show -o json",
        make: || schema_for!(runbook::RunbooksReport),
    },
    KnownSchema {
        name: "lock-show",
        about: "quorate lock show -o json",
        make: || schema_for!(lock::LockShowReport),
    },
    KnownSchema {
        name: "elect-show",
        about: "quorate elect show -o json",
        make: || schema_for!(elect::ElectShowReport),
    },
    KnownSchema {
        name: "drill",
        about: "quorate drill run and show -o json, and record.json in the evidence directory",
        make: || schema_for!(crate::drill::evidence::DrillRecord),
    },
    KnownSchema {
        name: "drill-list",
        about: "quorate drill list -o json",
        make: || schema_for!(drill::DrillListDocument),
    },
    KnownSchema {
        name: "drill-due",
        about: "quorate drill due -o json",
        make: || schema_for!(drill::DrillDueDocument),
    },
    KnownSchema {
        name: "doctor",
        about: "quorate doctor -o json",
        make: || schema_for!(doctor::DoctorReport),
    },
    KnownSchema {
        name: "lab",
        about: "quorate lab up -o json, and lab.json of a lab",
        make: || schema_for!(Lab),
    },
    KnownSchema { name: "labs", about: "quorate lab status -o json", make: || schema_for!(LabsReport) },
    KnownSchema { name: "config", about: "the config file, quorate.toml", make: config::config_schema },
];

pub(super) fn run(args: &SchemaArgs, context: &Context) -> Result<u8, Failure> {
    if let Some(name) = &args.name {
        let schema = find_schema(name)?;
        return context.print_page(|page| page.json(&schema));
    }
    let rows: Vec<Vec<String>> =
        SCHEMAS.iter().map(|known| vec![known.name.to_owned(), known.about.to_owned()]).collect();
    context.print_page(|page| page.grid(&["SCHEMA", "OF"], &rows, &["OF"]))
}

fn find_schema(wanted: &str) -> Result<Schema, Failure> {
    let names = || SCHEMAS.iter().map(|known| known.name);
    match SCHEMAS.iter().find(|known| known.name == wanted) {
        Some(known) => Ok((known.make)()),
        None => {
            let failure = Failure::usage(format!("unknown schema `{wanted}`"));
            Err(match closest_match(wanted, names()) {
                Some(nearest) => failure.hint(format!("did you mean `{nearest}`?")),
                None => failure.hint(format!("known schemas: {}", names().collect::<Vec<_>>().join(", "))),
            })
        }
    }
}
