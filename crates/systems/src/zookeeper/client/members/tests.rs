use super::super::connect::SessionResponse;
use super::super::outdated_list::replace_outdated_lists;
use super::super::parse::parse_member_list;
use super::super::wildcard_line::replace_wildcard_lines;
use super::*;
use crate::facts::EndpointOrigin::{Discovered, Given};
use crate::target::Target;
use crate::zookeeper::client::response::ServingState;

/// `server.N` on one host, with the client ports unknown.
const ONE_HOST: &str = "server.1=127.0.0.1:2881:3881:participant\nserver.2=127.0.0.1:2882:3882:participant\n\
                        server.3=127.0.0.1:2883:3883:participant";
/// A member list as the container image writes it.
const CONTAINERS: &str = "server.1=zoo1:2888:3888:participant;0.0.0.0:2181\n\
                          server.2=zoo2:2888:3888:participant;0.0.0.0:2181\n\
                          server.3=zoo3:2888:3888:participant;0.0.0.0:2181";

fn zookeeper(addresses: &[&str]) -> Zookeeper {
    let target = Target::new(
        "t".into(),
        BackendKind::Zookeeper,
        addresses.iter().map(|address| (*address).to_owned()).collect(),
    );
    Zookeeper::open(target).expect("addresses")
}

fn address(text: &str) -> Address {
    four_letter::parse_server_address(text, false).expect("an address")
}

/// A server that serves. `id`: the first byte of its session ids; `started`: when, in milliseconds.
fn serving(at: &str, mode: &str, id: u64, started: u64, list: &str) -> ServerResponse {
    let srvr = ZookeeperSrvr { mode: mode.into(), zxid: 1 << 32, ..ZookeeperSrvr::default() };
    let session = SessionResponse {
        id: Some(id << 56 | started << 16 | 7),
        config: Observed::from_option(parse_member_list(list), "/zookeeper/config names no server"),
        ..SessionResponse::default()
    };
    ServerResponse {
        session,
        ..ServerResponse::new(address(at), Given, Ok(ServingState::Serving(srvr)), 1.0)
    }
}

/// What the same server answers to the next session.
fn next_session(response: ServerResponse) -> ServerResponse {
    let session = SessionResponse { id: response.session.id.map(|id| id + 1), ..response.session };
    ServerResponse { session, ..response }
}

fn without_session(response: ServerResponse) -> ServerResponse {
    let session = SessionResponse { id: None, ..response.session };
    ServerResponse { session, ..response }
}

fn failed(at: &str, kind: TroubleKind) -> ServerResponse {
    ServerResponse::failed(address(at), Given, Trouble::new(kind, ""))
}

fn found(responses: &[ServerResponse]) -> Members {
    let given: Vec<String> = responses
        .iter()
        .filter(|response| response.origin == Given)
        .map(|response| response.address.authority())
        .collect();
    let given: Vec<&str> = given.iter().map(String::as_str).collect();
    find_members(&zookeeper(&given), responses, &ResolvedHosts::default(), None)
}

/// `NAME at ADDRESS` of each member; without an address where no response comes from it.
fn names(members: &Members, responses: &[ServerResponse]) -> Vec<String> {
    let name = |(key, member): (&String, &ListedMember)| match members.responses.get(key) {
        Some(index) => format!("{} at {}", member.name, responses[*index].address.authority()),
        None => member.name.clone(),
    };
    members.listed.iter().map(name).collect()
}

fn unlisted(members: &Members) -> Vec<&str> {
    members.unlisted.keys().map(String::as_str).collect()
}

#[test]
fn session_ids_show_which_server_is_missing() {
    let responses = [
        failed("127.0.0.1:1", TroubleKind::ConnectionRefused),
        serving("127.0.0.1:2", "follower", 3, 50, ONE_HOST),
        serving("127.0.0.1:3", "leader", 2, 90, ONE_HOST),
    ];
    let members = found(&responses);
    assert_eq!(
        names(&members, &responses),
        ["server.1 at 127.0.0.1:1", "server.2 at 127.0.0.1:3", "server.3 at 127.0.0.1:2"]
    );
    assert!(members.unlisted.is_empty() && members.possible_names.is_empty());
}

#[test]
fn without_an_id_no_name_is_guessed() {
    let responses = [
        failed("127.0.0.1:1", TroubleKind::ConnectionRefused),
        without_session(serving("127.0.0.1:2", "follower", 0, 0, ONE_HOST)),
        without_session(serving("127.0.0.1:3", "leader", 0, 0, ONE_HOST)),
    ];
    let members = found(&responses);
    assert_eq!(
        names(&members, &responses),
        ["127.0.0.1:1 at 127.0.0.1:1", "127.0.0.1:2 at 127.0.0.1:2", "127.0.0.1:3 at 127.0.0.1:3"]
    );
    let possible: Vec<&str> = members.possible_names["127.0.0.1:1"].iter().map(String::as_str).collect();
    assert_eq!(possible, ["server.1", "server.2", "server.3"]);

    // The address of the missing one was not given.
    let members = found(&responses[1..]);
    let missing = "one of server.1, server.2, server.3";
    assert!(names(&members, &responses[1..]).contains(&missing.to_owned()), "{:?}", members.listed);
    // The only one that is left needs no id.
    let responses = [
        serving("127.0.0.1:1", "follower", 1, 9, ONE_HOST),
        without_session(serving("127.0.0.1:2", "follower", 0, 0, ONE_HOST)),
        serving("127.0.0.1:3", "leader", 3, 50, ONE_HOST),
    ];
    let members = found(&responses);
    assert!(names(&members, &responses).contains(&"server.2 at 127.0.0.1:2".to_owned()));
}

#[test]
fn a_leader_may_return_the_list_from_before_a_change_of_addresses() {
    let moved = ONE_HOST.replace("127.0.0.1", "10.0.0.1");
    let mut responses = [
        serving("127.0.0.1:1", "follower", 1, 50, &moved),
        serving("127.0.0.1:2", "follower", 2, 90, &moved),
        serving("127.0.0.1:3", "leader", 3, 20, ONE_HOST),
    ];
    let all = ["server.1 at 127.0.0.1:1", "server.2 at 127.0.0.1:2", "server.3 at 127.0.0.1:3"];
    replace_outdated_lists(&mut responses);
    assert_eq!(names(&found(&responses), &responses), all);

    // With another log, it leads another ensemble.
    let mut other = serving("127.0.0.1:3", "leader", 3, 20, ONE_HOST);
    let srvr = ZookeeperSrvr { mode: "leader".into(), zxid: 2 << 32, ..ZookeeperSrvr::default() };
    other.state = Ok(ServingState::Serving(srvr));
    responses[2] = other;
    replace_outdated_lists(&mut responses);
    assert_eq!(unlisted(&found(&responses)), ["127.0.0.1:3"]);
}

#[test]
fn a_leader_may_return_the_longer_list_of_a_backup() {
    let five =
        format!("{ONE_HOST}\nserver.4=127.0.0.1:41:42:participant\nserver.5=127.0.0.1:51:52:participant");
    let count_servers = |stored: &str, started_with: Option<&str>| {
        let mut responses = [
            serving("127.0.0.1:1", "follower", 1, 50, ONE_HOST),
            serving("127.0.0.1:3", "leader", 3, 20, stored),
        ];
        responses[1].conf_list = started_with.and_then(parse_member_list);
        replace_outdated_lists(&mut responses);
        responses[1].session.config.known().expect("a list").servers.len()
    };
    assert_eq!(count_servers(&five.replace("127.0.0.1", "10.0.0.1"), None), 3, "other hosts");
    assert_eq!(count_servers(&five, Some(ONE_HOST)), 3, "the same hosts");
    assert_eq!(count_servers(&five, Some(&five)), 5, "a rolling change has not reached it");
    assert_eq!(count_servers(&five, None), 5, "nothing shows which list it runs with");
}

#[test]
fn containers_are_reached_at_published_ports() {
    // The names do not resolve here, and the ports are published in another order.
    let unresolved = |host: &str| ServerResponse {
        origin: Discovered,
        ..failed(&format!("{host}:2181"), TroubleKind::DnsFailure)
    };
    let responses = [
        serving("127.0.0.1:2181", "follower", 2, 50, CONTAINERS),
        serving("127.0.0.1:2182", "leader", 1, 90, CONTAINERS),
        serving("127.0.0.1:2183", "follower", 3, 20, CONTAINERS),
        unresolved("zoo1"),
        unresolved("zoo2"),
        unresolved("zoo3"),
    ];
    let members = found(&responses);
    assert_eq!(
        names(&members, &responses),
        ["server.1 at 127.0.0.1:2182", "server.2 at 127.0.0.1:2181", "server.3 at 127.0.0.1:2183"]
    );
    assert!(members.unlisted.is_empty());
}

#[test]
fn standalone_servers_are_separate_ensembles() {
    let alone = |at, started| serving(at, "standalone", 1, started, "");
    let three = [alone("127.0.0.1:1", 5), alone("127.0.0.1:2", 6), alone("127.0.0.1:3", 7)];
    let members = found(&three);
    assert!(
        members.listed.is_empty()
            && members.source.reason().is_some_and(|why| why.as_str().contains("standalone"))
    );
    assert_eq!(unlisted(&members), ["127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"]);

    // One server that is reached at two addresses is one ensemble.
    let members = found(&[alone("127.0.0.1:1", 5), next_session(alone("[::1]:1", 5))]);
    assert_eq!((members.listed.len(), members.unlisted.len(), members.aliases.len()), (1, 0, 1));

    // One that answers, and two that do not, are not a healthy ensemble of one.
    let refused = |at| failed(at, TroubleKind::ConnectionRefused);
    let members = found(&[alone("127.0.0.1:1", 5), refused("127.0.0.1:2"), refused("127.0.0.1:3")]);
    assert_eq!((members.listed.len(), unlisted(&members)), (3, vec!["127.0.0.1:1"]));
    assert!(members.occupied.contains_key("127.0.0.1:1"));
    let members = found(&[alone("127.0.0.1:1", 5), refused("127.0.0.1:2")]);
    assert!(members.source.reason().is_some_and(|why| why.as_str().contains("runs alone")));
    assert_eq!(unlisted(&members), ["127.0.0.1:1"]);
}

#[test]
fn a_standalone_server_beside_an_ensemble_is_shown_and_is_no_member() {
    let responses = [
        serving("127.0.0.1:1", "leader", 1, 5, ONE_HOST),
        serving("127.0.0.1:2", "follower", 2, 6, ONE_HOST),
        serving("127.0.0.1:3", "standalone", 1, 7, ""),
    ];
    let members = found(&responses);
    assert_eq!(
        names(&members, &responses),
        ["server.1 at 127.0.0.1:1", "server.2 at 127.0.0.1:2", "server.3"]
    );
    assert_eq!(unlisted(&members), ["127.0.0.1:3"]);
    assert_eq!(members.occupied.keys().collect::<Vec<_>>(), ["3"], "it has the address of the missing one");
}

#[test]
fn servers_of_another_list_are_shown() {
    let own = "server.1=127.0.0.1:2881:3881:participant";
    let responses = [
        serving("127.0.0.1:1", "leader", 1, 5, own),
        serving("127.0.0.1:2", "follower", 2, 6, own),
        serving("127.0.0.1:3", "follower", 3, 7, own),
    ];
    let members = found(&responses);
    assert_eq!(names(&members, &responses), ["server.1 at 127.0.0.1:1"]);
    assert_eq!(unlisted(&members), ["127.0.0.1:2", "127.0.0.1:3"]);

    // Two ensembles with the same ids, and one server in both lists.
    let other = "server.1=10.0.0.1:2888:3888\nserver.2=10.0.0.2:2888:3888\nserver.3=127.0.0.1:2883:3883";
    let responses = [
        serving("127.0.0.1:1", "leader", 1, 5, ONE_HOST),
        serving("127.0.0.1:2", "follower", 2, 6, ONE_HOST),
        serving("127.0.0.1:3", "follower", 3, 7, ONE_HOST),
        serving("10.0.0.1:2181", "leader", 1, 8, other),
        serving("10.0.0.2:2181", "follower", 2, 9, other),
    ];
    let members = found(&responses);
    assert_eq!(members.listed.len(), 3);
    assert_eq!(unlisted(&members), ["10.0.0.1:2181", "10.0.0.2:2181"]);
}

#[test]
fn in_its_own_list_a_server_may_listen_everywhere() {
    let list = |own: usize| {
        let line = |id: usize| {
            let host = if id == own { "0.0.0.0".to_owned() } else { format!("10.0.0.{id}") };
            format!("server.{id}={host}:2888:3888:participant;2181\n")
        };
        (1..=5).map(line).collect::<String>()
    };
    let responses = [1, 2, 3, 4, 5].map(|id| {
        let mode = if id == 5 { "leader" } else { "follower" };
        serving(&format!("10.0.0.{id}:2181"), mode, id as u64, id as u64, &list(id))
    });
    let members = found(&responses);
    assert_eq!((members.responses.len(), members.unlisted.len()), (5, 0), "{:?}", members.listed);
    let members = found(&responses[2..]);
    assert_eq!((members.listed.len(), members.responses.len()), (5, 3));
}

#[test]
fn a_server_with_two_addresses_is_one_member() {
    let mut responses = vec![
        serving("127.0.0.1:1", "leader", 1, 5, ONE_HOST),
        next_session(serving("[::1]:1", "leader", 1, 5, ONE_HOST)),
        serving("127.0.0.1:2", "follower", 2, 6, ONE_HOST),
    ];
    let members = found(&responses);
    assert_eq!((members.responses.len(), members.unlisted.len()), (2, 0));
    assert_eq!(members.response_key(1).map(String::as_str), Some("1"));
    // Another process with the id of a member is not that member.
    responses.push(serving("127.0.0.1:9", "follower", 1, 5000, ONE_HOST));
    let members = found(&responses);
    assert_eq!(unlisted(&members), ["127.0.0.1:9"]);
}

/// The list of three machines, with `host` in the line of this server.
fn list_with_wildcard(id: u64, host: &str) -> String {
    let line = |n| {
        format!("server.{n}={}:2888:3888;2181\n", if n == id { host.into() } else { format!("10.0.0.{n}") })
    };
    (1..=3).map(line).collect()
}

fn quorum_addresses(response: &ServerResponse) -> Vec<&str> {
    let list = response.session.config.known().expect("a list");
    list.servers.values().map(|server| server.quorum.as_str()).collect()
}

#[test]
fn a_wildcard_in_the_own_line_is_the_address_that_the_others_have() {
    for host in ["0.0.0.0", "[::]", "[0:0:0:0:0:0:0:0]"] {
        let mut responses = [(1, "leader"), (2, "follower"), (3, "follower")].map(|(id, mode)| {
            serving(&format!("127.0.0.1:{id}"), mode, id, 50, &list_with_wildcard(id, host))
        });
        replace_wildcard_lines(&mut responses);
        let expected = parse_member_list(&list_with_wildcard(0, ""));
        assert!(
            responses.iter().all(|response| response.session.config.known() == expected.as_ref()),
            "{host}"
        );
        let mut alone = [serving("10.0.0.2:2181", "follower", 2, 50, &list_with_wildcard(2, host))];
        replace_wildcard_lines(&mut alone);
        assert_eq!(alone[0].session.config.known(), expected.as_ref(), "{host}: where it was reached");
    }
}

#[test]
fn a_wildcard_that_another_server_connects_to_stays() {
    let copied = list_with_wildcard(1, "0.0.0.0");
    let mut responses = [
        serving("10.0.0.2:2181", "follower", 2, 50, &copied),
        serving("10.0.0.3:2181", "leader", 3, 50, &list_with_wildcard(3, "0.0.0.0")),
    ];
    replace_wildcard_lines(&mut responses);
    assert_eq!(quorum_addresses(&responses[0]), ["0.0.0.0:2888", "10.0.0.2:2888", "10.0.0.3:2888"]);
    let mut dynamic = [serving("10.0.0.1:2181", "leader", 1, 50, &format!("{copied}version=100000000"))];
    replace_wildcard_lines(&mut dynamic);
    assert_eq!(quorum_addresses(&dynamic[0])[0], "0.0.0.0:2888");
}

#[test]
fn the_files_of_a_server_outrank_a_remembered_list() {
    let mut waiting = ServerResponse::new(
        address("127.0.0.1:2181"),
        Given,
        Ok(ServingState::NotServing { is_keeper: false }),
        1.0,
    );
    waiting.local.list = parse_member_list(ONE_HOST);
    let alone = BTreeMap::from([("1".to_owned(), new_voter("n1".into(), "127.0.0.1:2181".into()))]);
    let last = LastRun { members: alone, ..LastRun::default() };
    let members =
        find_members(&zookeeper(&["127.0.0.1:2181"]), &[waiting], &ResolvedHosts::default(), Some(&last));
    assert_eq!(members.listed.len(), 3);
}

#[test]
fn a_declared_name_tells_which_server_is_silent_on_another_network() {
    let addresses = ["10.0.0.1:2181", "10.0.0.2:2181", "10.0.0.3:2181"];
    let mut zookeeper = zookeeper(&addresses);
    for (name, endpoint) in ["server.1", "server.3", "server.2"].into_iter().zip(addresses) {
        let member = crate::target::DeclaredMember { endpoint: Some(endpoint.into()), ..Default::default() };
        zookeeper.connection.target.members.insert(name.into(), member);
    }
    let responses = [
        serving(addresses[0], "follower", 1, 1, ONE_HOST),
        failed(addresses[1], TroubleKind::ConnectionRefused),
        failed(addresses[2], TroubleKind::ConnectionRefused),
    ];
    let members = find_members(&zookeeper, &responses, &ResolvedHosts::default(), None);
    assert_eq!(members.listed["3"].client_urls, [addresses[1]]);
    assert_eq!(members.listed["2"].client_urls, [addresses[2]]);
}
