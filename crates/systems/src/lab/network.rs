//! The network of an isolated lab: a bridge on this machine, and for each member a namespace with its own address. A
//! link between two members is blocked on both sides with a neighbour entry for a missing hardware address: packets
//! are dropped silently, as in a real network failure, while this machine still reaches every member.
//!
//! Needs root and iproute2; every command is an argument vector.

use super::state::{Lab, LabMember, LabNetwork};
use super::{LabError, io_error, random_bytes};
use crate::trust;
use std::path::Path;

/// A locally administered hardware address that no device has.
const UNREACHABLE_MAC: &str = "02:00:00:00:00:01";
const MEMBER_INTERFACE: &str = "eth0";
/// Each lab has one /24 subnet of 10.231.0.0/16.
const SUBNETS: u8 = 254;

pub(super) fn require_root() -> Result<(), LabError> {
    let uid = rustix::process::geteuid();
    if uid.is_root() { Ok(()) } else { Err(LabError::NotRoot { uid: uid.as_raw() }) }
}

/// Creates the lab's bridge. Records the index and the hardware address first, so that the bridge can be found and
/// removed if quorate is killed in between.
pub(super) fn make_bridge(lab: &mut Lab) -> Result<u8, LabError> {
    let [first, a, b, c, d] = random_bytes::<5>()?;
    let mac = format!("02:51:{a:02x}:{b:02x}:{c:02x}:{d:02x}");
    let indexes = (0..SUBNETS).map(|step| 1 + (first % SUBNETS + step) % SUBNETS);
    for index in indexes {
        if Path::new(&format!("/sys/class/net/{}", bridge_name(index))).exists() {
            continue;
        }
        lab.network = Some(LabNetwork { index, mac: mac.clone() });
        lab.write()?;
        match run_ip(&["link", "add", "name", &bridge_name(index), "address", &mac, "type", "bridge"]) {
            Ok(()) => {}
            Err(LabError::Network { reason, .. }) if reason.contains("File exists") => continue,
            Err(error) => return Err(error),
        }
        run_ip(&["addr", "add", &format!("10.231.{index}.1/24"), "dev", &bridge_name(index)])?;
        run_ip(&["link", "set", &bridge_name(index), "up"])?;
        return Ok(index);
    }
    Err(LabError::Network {
        command: "ip link add".into(),
        reason: "every subnet of 10.231.0.0/16 is in use".into(),
    })
}

pub(super) fn member_address(index: u8, position: usize) -> String {
    format!("10.231.{index}.{}", 11 + position)
}

pub(super) fn member_namespace(index: u8, member: &str) -> String {
    format!("{}-{member}", bridge_name(index))
}

/// Creates a namespace for each member and connects it to the bridge.
pub(super) fn connect_members(lab: &Lab) -> Result<(), LabError> {
    let Some(network) = &lab.network else { return Ok(()) };
    let bridge = bridge_name(network.index);
    for (position, member) in lab.members.iter().enumerate() {
        let Some(namespace) = &member.namespace else { continue };
        let outside = link_name(network.index, position);
        run_ip(&["netns", "add", namespace])?;
        run_ip(&[
            "link",
            "add",
            &outside,
            "type",
            "veth",
            "peer",
            "name",
            MEMBER_INTERFACE,
            "netns",
            namespace,
        ])?;
        run_ip(&["link", "set", &outside, "master", &bridge])?;
        run_ip(&["link", "set", &outside, "up"])?;
        run_ip(&[
            "-n",
            namespace,
            "addr",
            "add",
            &format!("{}/24", member.address),
            "dev",
            MEMBER_INTERFACE,
        ])?;
        run_ip(&["-n", namespace, "link", "set", MEMBER_INTERFACE, "up"])?;
        run_ip(&["-n", namespace, "link", "set", "lo", "up"])?;
    }
    Ok(())
}

/// Blocks every link between members of different groups of `lab.partition`, and restores all others.
pub(super) fn apply_partition(lab: &Lab) -> Result<(), LabError> {
    let group = |member: &LabMember| lab.partition.iter().position(|group| group.contains(&member.name));
    for here in &lab.members {
        let Some(namespace) = &here.namespace else { continue };
        for there in lab.members.iter().filter(|there| there.name != here.name) {
            if group(here) == group(there) {
                restore_link(namespace, &there.address)?;
            } else {
                block_link(namespace, &there.address)?;
            }
        }
    }
    Ok(())
}

fn block_link(namespace: &str, address: &str) -> Result<(), LabError> {
    run_ip(&[
        "-n",
        namespace,
        "neigh",
        "replace",
        address,
        "lladdr",
        UNREACHABLE_MAC,
        "dev",
        MEMBER_INTERFACE,
        "nud",
        "permanent",
    ])
}

fn restore_link(namespace: &str, address: &str) -> Result<(), LabError> {
    match run_ip(&["-n", namespace, "neigh", "del", address, "dev", MEMBER_INTERFACE]) {
        // The link was not blocked.
        Err(LabError::Network { reason, .. }) if reason.contains("No such file") => Ok(()),
        other => other,
    }
}

/// Removes what [`make_bridge`] and [`connect_members`] created, and nothing of other labs.
pub(super) fn remove_network(lab: &Lab) -> Result<(), LabError> {
    let Some(network) = &lab.network else { return Ok(()) };
    let address = trust::read_text(format!("/sys/class/net/{}/address", bridge_name(network.index)));
    if address.ok().as_deref().map(str::trim) != Some(network.mac.as_str()) {
        return Ok(());
    }
    for (position, member) in lab.members.iter().enumerate() {
        // The link first: removing the namespace also removes the link, but later.
        let outside = link_name(network.index, position);
        if Path::new("/sys/class/net").join(&outside).exists() {
            run_ip(&["link", "del", &outside])?;
        }
        if let Some(namespace) =
            member.namespace.as_ref().filter(|n| Path::new("/run/netns").join(n).exists())
        {
            run_ip(&["netns", "del", namespace])?;
        }
    }
    run_ip(&["link", "del", &bridge_name(network.index)])
}

fn bridge_name(index: u8) -> String {
    format!("qlab{index}")
}

fn link_name(index: u8, position: usize) -> String {
    format!("ql{index}-{}", position + 1)
}

fn run_ip(arguments: &[&str]) -> Result<(), LabError> {
    let output = trust::command("ip").args(arguments).output().map_err(|error| match error.kind() {
        std::io::ErrorKind::NotFound => LabError::Network {
            command: "ip".into(),
            reason: "program not found: install the package iproute2".into(),
        },
        _ => io_error("cannot run", Path::new("ip"))(error),
    })?;
    if output.status.success() {
        return Ok(());
    }
    Err(LabError::Network {
        command: format!("ip {}", arguments.join(" ")),
        reason: String::from_utf8_lossy(&output.stderr).trim().to_owned(),
    })
}
