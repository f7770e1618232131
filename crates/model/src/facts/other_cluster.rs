//! A second cluster behind the name of the one that was asked.

use super::{CommonFacts, Member};
use serde::{Deserialize, Serialize};

/// A server that leads, or follows, a cluster with another member list.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ForeignServer {
    /// The server's client address, as the user has written it.
    pub endpoint: String,
    /// The server's name in the config file.
    pub name: Option<String>,
    /// Whether the config file has its address only as that of a former member.
    pub is_retired: bool,
    /// `None` where the system has none, or reports it only after a login.
    pub cluster_id: Option<String>,
}

impl ForeignServer {
    /// `NAME (ADDRESS)`, or only the address.
    pub fn describe(&self) -> String {
        match &self.name {
            Some(name) => format!("{name} ({})", self.endpoint),
            None => self.endpoint.clone(),
        }
    }
}

impl Member {
    pub fn names_itself_leader(&self) -> bool {
        self.leader.known().is_some_and(|leader| leader.as_ref() == Some(&self.id))
    }
}

impl CommonFacts {
    /// Whether the answers come from several clusters. It is then not known which of them is the one that is meant.
    pub fn shows_several_clusters(&self) -> bool {
        self.cluster_ids.len() > 1 || !self.foreign_servers.is_empty() || self.find_leader_apart().is_some()
    }

    /// Two leaders, of which the first does not list the second. A leader that is only cut off keeps the member list.
    pub fn find_leader_apart(&self) -> Option<(&Member, &Member)> {
        let leaders = || self.members.iter().filter(|member| member.names_itself_leader());
        let lists = |leader: &Member, other: &Member| {
            let mut views =
                self.views.iter().filter(|view| view.interface == "client" && view.source == leader.id);
            views.all(|view| view.members.contains_key(&other.id))
        };
        leaders().find_map(|leader| {
            Some((leader, leaders().find(|other| other.id != leader.id && !lists(leader, other))?))
        })
    }
}
