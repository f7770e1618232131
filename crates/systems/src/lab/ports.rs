//! Free ports, reserved until the servers start.

use super::{LabError, random_bytes};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, TcpListener};
use std::ops::RangeInclusive;

/// The range that the user gives: `20000-20099`.
const RANGE_VARIABLE: &str = "QUORATE_LAB_PORTS";

/// Below the ephemeral ports (Linux: from 32768): the kernel could give one of those to an outgoing connection while a
/// killed member is restarted.
const DEFAULT_RANGE: RangeInclusive<u16> = 20_000..=31_999;

/// Ports that are bound until this is dropped.
pub(super) struct ReservedPorts {
    pub(super) ports: Vec<u16>,
    _listeners: Vec<TcpListener>,
}

/// The ports that labs may use.
pub(super) fn port_range(env: &BTreeMap<String, String>) -> Result<RangeInclusive<u16>, LabError> {
    let Some(text) = env.get(RANGE_VARIABLE).filter(|text| !text.is_empty()) else {
        return Ok(DEFAULT_RANGE);
    };
    let range = text.split_once('-').and_then(|(first, last)| Some(first.parse().ok()?..=last.parse().ok()?));
    let range = range.filter(|range| *range.start() > 0 && !range.is_empty());
    range.ok_or_else(|| LabError::PortRange(text.clone()))
}

/// Reserves free ports of 127.0.0.1 that are not in `taken`, which contains the ports of stopped members.
pub(super) fn reserve_ports(
    count: usize,
    range: &RangeInclusive<u16>,
    taken: &BTreeSet<u16>,
) -> Result<ReservedPorts, LabError> {
    let start =
        u16::from_le_bytes(random_bytes::<2>()?) % (range.end() - range.start()).max(1) + range.start();
    let listeners: Vec<TcpListener> = (start..=*range.end())
        .chain(*range.start()..start)
        // In a log, such a port is taken for the source of a probe.
        .filter(|port| !taken.contains(port) && (*port < 30_000 || port % 100 != 77))
        .filter_map(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok())
        .take(count)
        .collect();
    if listeners.len() < count {
        return Err(LabError::NoFreePorts { count, first: *range.start(), last: *range.end() });
    }
    let wrong = |source| LabError::Io { what: "cannot find a free port".to_owned(), source };
    let ports =
        listeners.iter().map(|l| Ok(l.local_addr()?.port())).collect::<Result<_, _>>().map_err(wrong)?;
    Ok(ReservedPorts { ports, _listeners: listeners })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_two_holders_share_a_port() {
        let one = reserve_ports(20, &DEFAULT_RANGE, &BTreeSet::new()).expect("ports");
        let two = reserve_ports(20, &DEFAULT_RANGE, &one.ports.iter().copied().collect()).expect("ports");
        let all: BTreeSet<u16> = one.ports.iter().chain(&two.ports).copied().collect();
        assert_eq!(all.len(), 40);
    }

    #[test]
    fn ports_are_in_the_range_of_the_user() {
        let given = |text: &str| port_range(&[(RANGE_VARIABLE.to_owned(), text.to_owned())].into());
        assert_eq!(given("").expect("the default"), DEFAULT_RANGE);
        let range = given("19000-19009").expect("a range");
        let reserved = reserve_ports(4, &range, &(19_000..=19_004).collect()).expect("ports");
        assert!(reserved.ports.iter().all(|port| (19_005..=19_009).contains(port)), "{:?}", reserved.ports);
        assert!(matches!(reserve_ports(11, &range, &BTreeSet::new()), Err(LabError::NoFreePorts { .. })));
        for wrong in ["19000", "0-10", "10-9", "a-b", "1-70000"] {
            assert!(matches!(given(wrong), Err(LabError::PortRange(_))), "{wrong}");
        }
    }
}
