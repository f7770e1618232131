//! The routes that the config file asks for.

use crate::address::Address;
use crate::dialer::Dialer;
use crate::failure::Failure;
use crate::host::HostSpec;
use crate::host::ssh::add_tunnels;
use crate::target::DeclaredMember;
use std::collections::BTreeMap;

const NO_PORT: u16 = 1;

pub(super) fn open_tunnels(members: &BTreeMap<String, DeclaredMember>) -> Result<Dialer, Failure> {
    let mut dialer = Dialer::default();
    for (name, member) in members.iter().filter(|(_, member)| member.has_tunnel) {
        let Some(destination) = member.host.as_ref().and_then(HostSpec::ssh_destination) else { continue };
        let urls = member.endpoint.iter().chain(&member.metrics).chain(&member.admin);
        let parse = |url: &String| {
            let address = Address::parse(url.rsplit("://").next().unwrap_or(url), false, NO_PORT).ok();
            address.filter(|address| address.port != NO_PORT).ok_or_else(|| {
                Failure::usage(format!("the tunnel to {name} needs a port in {url}")).hint("write HOST:PORT")
            })
        };
        let addresses = urls.map(parse).collect::<Result<Vec<Address>, _>>()?;
        if let Some(taken) = addresses.iter().find(|address| dialer.find_route(address).is_some()) {
            return Err(Failure::usage(format!("{name} and another member have a tunnel to {}", taken.authority()))
                .hint("write the name or address of each member's machine: its tunnel also finds a server on loopback"));
        }
        dialer = add_tunnels(dialer, destination, &addresses)
            .map_err(|error| Failure::failed(error).context(format!("cannot open a tunnel to {name}")))?;
    }
    Ok(dialer)
}
