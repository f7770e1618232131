//! A drill for a ticket or an audit: one page.

use super::{describe_servers, format_duration, list_audit_facts, recovery_times};
use crate::drill::evidence::DrillRecord;
use crate::drill::report::ExpectationResult;
use crate::render::Page;
use crate::render::markdown::escape_markdown;
use crate::value::format_bytes;

pub(super) fn write_markdown(record: &DrillRecord, page: &mut Page) {
    let report = &record.report;
    writeln!(page, "# Drill {}: {}\n", escape_markdown(&report.scenario), report.verdict.name());
    writeln!(page, "- Drill: {}", escape_markdown(&report.id));
    writeln!(
        page,
        "- Began: {}, took {}",
        escape_markdown(&report.began_at),
        format_duration(report.duration_ms)
    );
    writeln!(page, "- Servers: {}", escape_markdown(&describe_servers(record)));
    let machine = &report.machine;
    writeln!(
        page,
        "- Machine: {}, {}, {} processors, {}",
        escape_markdown(&machine.host),
        escape_markdown(&machine.system),
        machine.processors,
        format_bytes(machine.memory_bytes)
    );
    writeln!(page, "- quorate {}", escape_markdown(&report.quorate));
    for (name, text) in list_audit_facts(record) {
        writeln!(page, "- {name}: {}", escape_markdown(&text));
    }
    for (name, time) in recovery_times(record) {
        writeln!(page, "- {name}: **{time}**");
    }
    if let Some(writes) = &report.writes {
        writeln!(
            page,
            "- Writes: **{} acknowledged, {} lost, {} reappeared**, {} unexpected; {} unclear, of which {} took \
             effect; {} never sent; {} keys",
            writes.acknowledged,
            writes.lost,
            writes.resurrected,
            writes.invented,
            writes.in_doubt,
            writes.in_doubt_done,
            writes.never_sent,
            writes.keys
        );
    }
    for measure in &report.measures {
        writeln!(
            page,
            "- {}: {} {}",
            escape_markdown(&measure.what),
            measure.value,
            escape_markdown(&measure.unit)
        );
    }
    writeln!(page, "\n| | expectation | result |\n|---|---|---|");
    for expectation in &report.expectations {
        let held = match expectation.held {
            ExpectationResult::Yes => "holds",
            ExpectationResult::No => "**failed**",
            ExpectationResult::Unseen => "**not checked**",
        };
        writeln!(
            page,
            "| {held} | {} | {} |",
            escape_markdown(&expectation.what),
            escape_markdown(&super::describe_result(expectation))
        );
    }
    if !report.notes.is_empty() {
        writeln!(page);
    }
    for sentence in report.writes.iter().flat_map(|writes| &writes.wrong).chain(&report.notes) {
        writeln!(page, "- {}", escape_markdown(sentence));
    }
    writeln!(page, "\n| phase | from | took |\n|---|---|---|");
    for phase in &report.phases {
        writeln!(
            page,
            "| {} | {} | {} |",
            escape_markdown(&phase.name),
            format_duration(phase.began_ms),
            format_duration(phase.took_ms)
        );
    }
    write_recoveries(record, page);
    write_evidence(record, page);
}

fn write_recoveries(record: &DrillRecord, page: &mut Page) {
    for recovery in &record.report.recoveries {
        writeln!(page, "\n## Recovery {}\n", escape_markdown(&recovery.run_id));
        writeln!(page, "- Expected data loss: {}", escape_markdown(&recovery.loss));
        writeln!(
            page,
            "- Data from {}; {} of {} steps done",
            escape_markdown(&recovery.seed),
            recovery.steps_done,
            recovery.steps
        );
        let new = recovery.new_cluster.as_deref().unwrap_or("–");
        writeln!(
            page,
            "- Cluster {} became {}",
            escape_markdown(&recovery.old_cluster),
            escape_markdown(new)
        );
        writeln!(page, "- Plan: SHA-256 `{}`", recovery.plan);
        if let Some(stopped) = &recovery.stopped {
            writeln!(page, "- It stopped: {}", escape_markdown(stopped));
        }
    }
}

/// What seals the record; nothing in the page that is itself part of it.
fn write_evidence(record: &DrillRecord, page: &mut Page) {
    if record.files.is_empty() {
        return;
    }
    writeln!(page, "\n## Evidence\n\nSHA-256 of the previous record: `{}`.\n", record.follows);
    writeln!(page, "| file | size | SHA-256 |\n|---|---|---|");
    for file in &record.files {
        writeln!(
            page,
            "| {} | {} | `{}` |",
            escape_markdown(&file.path),
            format_bytes(file.bytes),
            file.sha256
        );
    }
}
