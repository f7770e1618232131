//! Which cluster counts, if the servers that answer belong to several.

use super::response::MemberStatus;
use crate::facts::RaftServer;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::rc::Rc;

pub(super) enum MainCluster<'a> {
    /// No server reported a raft configuration with servers in it.
    Unknown,
    One {
        configuration: &'a Vec<RaftServer>,
        id: Option<String>,
    },
    /// The number of clusters that have equally many servers.
    Several(usize),
}

impl MainCluster<'_> {
    pub(super) fn id(&self) -> Option<&String> {
        match self {
            MainCluster::One { id, .. } => id.as_ref(),
            MainCluster::Unknown | MainCluster::Several(_) => None,
        }
    }
}

/// The cluster whose configuration most servers have; of as many, the one with more servers.
pub(super) fn choose_main_cluster(statuses: &[Rc<MemberStatus>]) -> MainCluster<'_> {
    let reported: Vec<(&MemberStatus, &Vec<RaftServer>)> = statuses
        .iter()
        .filter_map(|status| Some((status.as_ref(), status.configuration.as_ref().ok()?)))
        .filter(|(_, configuration)| !configuration.is_empty())
        .collect();
    let same = |configuration: &[RaftServer]| {
        let members = configuration_members(configuration);
        reported.iter().filter(|(_, other)| configuration_members(other) == members).collect::<Vec<_>>()
    };
    let weight = |configuration: &[RaftServer]| (same(configuration).len(), configuration.len());
    let mut ranked: Vec<&Vec<RaftServer>> =
        reported.iter().map(|(_, configuration)| *configuration).collect();
    ranked.sort_by_key(|configuration| Reverse(weight(configuration)));
    let Some(main) = ranked.first().copied() else { return MainCluster::Unknown };
    let mut equal: Vec<&Vec<RaftServer>> = Vec::new();
    for configuration in ranked.into_iter().filter(|other| weight(other) == weight(main)) {
        if equal.iter().all(|other| !have_common_server(other, configuration)) {
            equal.push(configuration);
        }
    }
    // A server that was restarted without a leader reports no cluster id.
    let related = reported.iter().filter(|(_, other)| have_common_server(main, other));
    let id = same(main).into_iter().chain(related).find_map(|(status, _)| status.cluster_id());
    match equal.len() {
        1 => MainCluster::One { configuration: main, id },
        clusters => MainCluster::Several(clusters),
    }
}

/// What a configuration decides, without its order and the names.
fn configuration_members(configuration: &[RaftServer]) -> BTreeSet<(&str, &str, bool)> {
    configuration.iter().map(|server| (server.id.as_str(), server.address.as_str(), server.voter)).collect()
}

fn have_common_server(one: &[RaftServer], other: &[RaftServer]) -> bool {
    one.iter().any(|server| other.iter().any(|candidate| candidate.id == server.id))
}
