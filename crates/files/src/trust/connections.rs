//! Every user of this machine can connect to a port on loopback.

use super::read_record;
use std::net::SocketAddr;
use std::path::Path;

/// Whether a connection to our port was made by our own user, as the kernel lists it. The list of a busy machine takes
/// tenths of a second to read.
pub fn is_own_connection(from: SocketAddr, port: u16) -> bool {
    let connections = read_record(Path::new("/proc/net/tcp")).unwrap_or_default();
    find_connection_owner(&String::from_utf8_lossy(&connections), from.port(), port)
        == Some(rustix::process::geteuid().as_raw())
}

/// The user of the loopback connection between two ports. `/proc/net/tcp` has address:port in hexadecimal in its second
/// and third column, the state in the fourth and the user in the eighth.
fn find_connection_owner(connections: &str, from: u16, to: u16) -> Option<u32> {
    let ends = (format!("0100007F:{from:04X}"), format!("0100007F:{to:04X}"));
    connections.lines().find_map(|line| {
        let columns: Vec<&str> = line.split_whitespace().collect();
        let is_it = columns.get(1) == Some(&ends.0.as_str()) && columns.get(2) == Some(&ends.1.as_str());
        is_it.then(|| columns.get(7)?.parse().ok()).flatten()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_owner_of_a_connection() {
        let listed = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n\
            \x20  0: 0100007F:1F90 0100007F:C350 01 00000000:00000000 00:00000000 00000000     0        0 1 1\n\
            \x20  1: 0100007F:C350 0100007F:1F90 01 00000000:00000000 00:00000000 00000000  1000        0 2 1\n";
        assert_eq!(find_connection_owner(listed, 50000, 8080), Some(1000));
        assert_eq!(find_connection_owner(listed, 50001, 8080), None);
    }
}
