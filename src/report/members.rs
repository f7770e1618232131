//! The members of a cluster in its report.

use super::{CertificateReport, ClockReport, LatencyReport, MemberReport, format_rfc3339};
use crate::facts::{EtcdFacts, Facts, Member, NativeFacts, Role};
use jiff::Timestamp;

/// Members by name, as people count them: `n2` before `n10`. Servers that are not members are last.
pub(super) fn member_reports(facts: &Facts) -> Vec<MemberReport> {
    let mut members: Vec<&Member> = facts.common.members.iter().collect();
    members.sort_by_cached_key(|member| {
        let label = member.label();
        let stem = label.trim_end_matches(|c: char| c.is_ascii_digit()).len();
        (label[..stem].to_owned(), label[stem..].parse::<u64>().unwrap_or(0), label)
    });
    members.extend(&facts.common.unlisted);
    members.into_iter().map(|member| member_report(member, &facts.native, facts.taken_at)).collect()
}

fn member_report(member: &Member, native: &NativeFacts, now: Timestamp) -> MemberReport {
    let non_empty = |text: &String| (!text.is_empty()).then(|| text.clone());
    let store = store_numbers(member, native);
    MemberReport {
        name: non_empty(&member.name),
        id: non_empty(&member.id).filter(|_| member.possible_names.is_empty()),
        role: if member.reachable || member.role == Role::Learner {
            member.role.name()
        } else {
            Role::Unknown.name()
        },
        voter: member.voter,
        reachable: member.reachable,
        version: member.version.known().cloned(),
        endpoint: member.endpoint.clone(),
        trouble: member.trouble.as_ref().map(|t| t.name().to_owned()),
        fsync_p99_ms: member.log_sync.known().map(|l| LatencyReport {
            low: l.p99_low_ms,
            high: l.p99_high_ms,
            samples: l.samples,
            window: l.window.label(),
        }),
        zone: member.zone.clone(),
        term: member.term.known().copied(),
        applied_lag: store.applied_lag,
        revision: store.revision,
        db_size_bytes: store.size,
        db_in_use_bytes: store.in_use,
        certificate: first_certificate_to_expire(member, now),
        clock_ms: member.clock.known().map(|c| ClockReport {
            offset: round_to_micros(c.offset_ms),
            uncertainty: round_to_micros(c.uncertainty_ms),
        }),
    }
}

/// Rounds to the microsecond: more digits would only be noise.
fn round_to_micros(ms: f64) -> f64 {
    (ms * 1000.0).round() / 1000.0
}

/// What a member's store holds, in its backend's own numbers.
#[derive(Debug, Default)]
struct StoreNumbers {
    applied_lag: Option<u64>,
    revision: Option<u64>,
    size: Option<u64>,
    in_use: Option<u64>,
}

fn store_numbers(member: &Member, native: &NativeFacts) -> StoreNumbers {
    let applied: Vec<(&String, u64)> = match native {
        NativeFacts::Etcd(etcd) => return etcd_store_numbers(member, etcd),
        NativeFacts::Zookeeper(zookeeper) => {
            zookeeper.members.iter().filter_map(|m| Some((&m.id, *m.zxid.known()?))).collect()
        }
        NativeFacts::Vault(vault) => {
            let highest = vault.servers.iter().filter_map(|server| server.applied_index).max();
            let own = vault.find_answer(member).and_then(|server| server.applied_index);
            return StoreNumbers {
                applied_lag: highest.zip(own).map(|(highest, own)| highest - own),
                ..StoreNumbers::default()
            };
        }
        NativeFacts::Consul(consul) => {
            consul.members.iter().filter_map(|m| Some((&m.id, *m.applied_index.known()?))).collect()
        }
    };
    StoreNumbers { applied_lag: applied_lag(&applied, &member.id), ..StoreNumbers::default() }
}

fn etcd_store_numbers(member: &Member, etcd: &EtcdFacts) -> StoreNumbers {
    let Some(status) = etcd.find_status(member) else { return StoreNumbers::default() };
    StoreNumbers {
        applied_lag: Some(etcd.find_log_end(status).saturating_sub(status.raft_applied)),
        revision: Some(status.revision),
        size: Some(status.db_size),
        in_use: Some(status.db_in_use),
    }
}

/// How far a member is behind the one that has applied most. `applied`: indexes by member id.
fn applied_lag(applied: &[(&String, u64)], id: &str) -> Option<u64> {
    let (_, own) = applied.iter().find(|(member, _)| *member == id)?;
    let highest = applied.iter().map(|(_, index)| index).max()?;
    Some(highest.saturating_sub(*own))
}

pub(super) fn first_certificate_to_expire(member: &Member, now: Timestamp) -> Option<CertificateReport> {
    let served = member.listeners.iter().filter_map(|l| Some((l, l.chain.known()?)));
    let leaves = served.filter_map(|(l, chain)| Some((l, chain.first()?)));
    let (listener, leaf) = leaves
        .filter(|(_, leaf)| !crate::checks::is_renewed_by_consul(leaf, now))
        .min_by_key(|(_, leaf)| leaf.not_after)?;
    Some(CertificateReport {
        listener: listener.kind.name(),
        address: listener.address.clone(),
        not_after: format_rfc3339(leaf.not_after),
        days_left: (leaf.not_after.as_second() - now.as_second()).div_euclid(86_400),
    })
}
