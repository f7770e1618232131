//! Vault answers a request only after an audit device has taken it.

use super::effects::claim_wait;
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::{Evidence, SignTotals};
use crate::explain::words::format_wait;
use crate::facts::activity::Stage;
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let failed = evidence.add_up_signs(&[SignKind::AuditFailed]);
    let audit_ms = evidence.find_slowest(Stage::Audit).map(|time| time.mean_ms).filter(|ms| *ms >= 10.0);
    let file = failed.as_ref().and_then(SignTotals::find_culprit);
    let is_full = evidence.list_signs(&[SignKind::OutOfSpace]).next().is_some();
    let (title, aid) = match (&failed, audit_ms) {
        (Some(_), _) if is_full => (
            "the disk of the audit log is full",
            "Free space on that disk: compress or move old audit logs. Then send SIGHUP to Vault.",
        ),
        (Some(_), _) => (
            "the audit device fails",
            "Repair the file, socket or syslog service that it writes to, and send SIGHUP to Vault. If only large answers fail, they do not fit a datagram: add a `file` device.",
        ),
        (None, Some(_)) => (
            "the audit device is slow",
            "Repair the disk, socket or syslog service that it writes to: `vault audit list -detailed` names it.",
        ),
        (None, None) => return None,
    };
    let explanation = Explanation::new("audit-device", title)
        .on_members(failed.iter().flat_map(|lines| &lines.members))
        .about(file)
        .because(failed.as_ref().map(|_| {
            format!(
                "Vault cannot write to {}, and refuses every request that no device has logged.",
                file.unwrap_or("it")
            )
        }))
        .because(audit_ms.map(|ms| {
            format!("An entry in the audit log takes {}, and each request waits for two.", format_wait(ms))
        }))
        .explaining(HarmKind::Audit, 1.0)
        .explaining_all(audit_ms.map(|ms| claim_wait(ms, evidence)))
        .explaining(
            HarmKind::Outage,
            if failed.is_some_and(|lines| evidence.to_span(lines.period).goes_on()) { 0.6 } else { 0.0 },
        );
    Some(explanation.advising(
        aid,
        "Rotate the audit log, and enable a second device on other storage.",
        "`vault audit list -detailed` names the devices.",
    ))
}
