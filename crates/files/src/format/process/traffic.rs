//! What the kernel counts for each TCP connection, from the output of `ss -tin state established`.

use super::ProcessFiles;
use core::net::{IpAddr, SocketAddr};
use std::collections::BTreeMap;

/// The traffic of one end of a connection.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct SocketTraffic {
    pub received_bytes: u64,
    pub sent_bytes: u64,
    pub segments: u64,
    pub resent_segments: u64,
    pub round_trip_ms: f64,
}

/// The local and the remote address.
type Ends = (SocketAddr, SocketAddr);

/// What each connection has carried between two looks; `None` without `ss`. A new connection counts from its beginning.
pub fn measure_traffic(
    first: &ProcessFiles<'_>,
    last: &ProcessFiles<'_>,
) -> Option<BTreeMap<Ends, SocketTraffic>> {
    let (before, mut now) = (parse_listing(first.text("ss"))?, parse_listing(last.text("ss"))?);
    for (traffic, earlier) in now.iter_mut().filter_map(|(ends, traffic)| Some((traffic, before.get(ends)?)))
    {
        traffic.received_bytes = traffic.received_bytes.saturating_sub(earlier.received_bytes);
        traffic.sent_bytes = traffic.sent_bytes.saturating_sub(earlier.sent_bytes);
        traffic.segments = traffic.segments.saturating_sub(earlier.segments);
        traffic.resent_segments = traffic.resent_segments.saturating_sub(earlier.resent_segments);
    }
    Some(now)
}

/// After the heading, each connection has a line with its addresses, and one with its figures.
fn parse_listing(text: &str) -> Option<BTreeMap<Ends, SocketTraffic>> {
    let lines: Vec<&str> = text.strip_prefix("Recv-Q")?.lines().collect();
    let parse = |pair: &[&str]| {
        let mut addresses = pair[0].split_whitespace().skip(2).map(parse_address);
        Some(((addresses.next()??, addresses.next()??), parse_figures(pair[1])?))
    };
    Some(lines.windows(2).filter_map(parse).collect())
}

/// Parses an address such as `[::ffff:10.0.0.1]:2181` or `10.0.0.1%eth0:2181`.
fn parse_address(text: &str) -> Option<SocketAddr> {
    let (host, port) = text.rsplit_once(':')?;
    let host: IpAddr = host.split('%').next()?.trim_matches(['[', ']']).parse().ok()?;
    Some(SocketAddr::new(host.to_canonical(), port.parse().ok()?))
}

/// A count of zero is left out.
fn parse_figures(line: &str) -> Option<SocketTraffic> {
    let find = |name: &str| line.split_whitespace().find_map(|word| word.strip_prefix(name));
    let count =
        |name| find(name).and_then(|value| value.rsplit('/').next()?.parse::<u64>().ok()).unwrap_or_default();
    Some(SocketTraffic {
        received_bytes: count("bytes_received:"),
        sent_bytes: count("bytes_acked:"),
        segments: count("data_segs_out:"),
        // The peer has reported some of them as duplicates, so they were late, and not lost.
        resent_segments: count("retrans:").saturating_sub(count("dsack_dups:")),
        round_trip_ms: find("rtt:")?.split('/').next()?.parse().ok().filter(|ms: &f64| ms.is_finite())?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_counts_from_the_first_look() {
        let look = |bytes: u64, resent: &str| {
            format!(
                "==> ss <==\nRecv-Q Send-Q Local Address:Port Peer Address:Port Process\n0 0 [::ffff:10.0.0.1]:2181 [::ffff:10.0.0.9]:40000\n\
                 \t cubic rto:204 rtt:2.5/3.9 bytes_acked:{bytes} bytes_received:{bytes} data_segs_out:{bytes} {resent} minrtt:0.007\n"
            )
        };
        let (first, last) = (look(100, ""), look(160, "retrans:1/9 dsack_dups:2"));
        let measured =
            measure_traffic(&ProcessFiles::parse(&first), &ProcessFiles::parse(&last)).expect("it has ss");
        let ends = ("10.0.0.1:2181".parse().expect("valid"), "10.0.0.9:40000".parse().expect("valid"));
        let expected = SocketTraffic {
            received_bytes: 60,
            sent_bytes: 60,
            segments: 60,
            resent_segments: 7,
            round_trip_ms: 2.5,
        };
        assert_eq!(measured, [(ends, expected)].into());
        assert_eq!(measure_traffic(&ProcessFiles::default(), &ProcessFiles::parse(&last)), None);
    }
}
