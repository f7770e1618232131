//! Most member lists have no client ports: each server has `clientPort` in its own file, usually with the same value. If one
//! address is given, its port is tried on the hosts of the other members. A wrong guess says nothing about a member, so only
//! answers of members are used.

use super::identity::{Identity, ResolvedHosts, identify_server};
use super::response::{ServerResponse, own_member_list};
use crate::facts::{ZookeeperConfig, ZookeeperServer};
use crate::transport::address::Address;

#[derive(Default)]
pub(super) struct GuessedPorts {
    list: ZookeeperConfig,
    pub(super) addresses: Vec<Address>,
}

impl GuessedPorts {
    pub(super) fn from_response(given: &ServerResponse) -> GuessedPorts {
        let Some(list) = own_member_list(given).known().copied().or(given.local.list.as_ref()) else {
            return GuessedPorts::default();
        };
        match identify_server(given, list, &ResolvedHosts::default()) {
            Identity::Listed(id) => {
                let answered = if given.is_shared() { "" } else { &id };
                GuessedPorts {
                    addresses: guess_addresses(list, answered, &given.address),
                    list: list.clone(),
                }
            }
            Identity::Unlisted | Identity::Unknown => GuessedPorts::default(),
        }
    }

    pub(super) fn is_wrong_guess(&self, response: &ServerResponse) -> bool {
        let is_member = || {
            matches!(identify_server(response, &self.list, &ResolvedHosts::default()), Identity::Listed(_))
        };
        self.addresses.contains(&response.address) && !(response.state.is_ok() && is_member())
    }
}

/// Servers on one host cannot have the same port.
fn guess_addresses(list: &ZookeeperConfig, own_id: &str, given: &Address) -> Vec<Address> {
    let guess = |server: &ZookeeperServer| {
        Some(Address { host: Address::parse(&server.quorum, false, 0).ok()?.host, ..given.clone() })
    };
    let all: Vec<Address> = list.servers.values().filter_map(guess).collect();
    let others = list
        .servers
        .iter()
        .filter(|(id, server)| *id != own_id && server.client.is_none() && server.secure_client.is_none());
    others
        .filter_map(|(_, server)| guess(server))
        .filter(|address| !address.is_loopback() && !address.is_unspecified() && address != given)
        .filter(|address| all.iter().filter(|other| *other == address).count() == 1)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::super::parse::parse_member_list;
    use super::*;

    #[test]
    fn only_a_server_with_a_host_of_its_own_and_no_listed_port_is_guessed() {
        let list = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2;9\nserver.4=d:1:2\nserver.5=d:3:4\nserver.6=localhost:1:2\n";
        let given = Address::parse("127.0.0.1:2182", false, 0).expect("an address");
        let guessed = guess_addresses(&parse_member_list(list).expect("a list"), "1", &given);
        assert_eq!(guessed.iter().map(Address::authority).collect::<Vec<_>>(), ["b:2182"]);
    }
}
