//! Whether a Consul server can join the one at another place.

use super::{KEYRING_FILE, Site};
use crate::facts::Member;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::shell::path_text;

/// Refuses a server that would start, and never get a vote.
pub(crate) fn check_can_join(member: &Member, site: &Site, survivor: &Site) -> Result<(), Refusal> {
    let name = member.label();
    if let (Some(own), Some(known)) = (site.consul.gossip_keys(), survivor.consul.gossip_keys())
        && own.first().map_or(!known.is_empty(), |key| !known.contains(key))
    {
        let [from, to] = [survivor, site].map(|site| path_text(&site.data_dir.join(KEYRING_FILE)));
        let repair = match survivor.consul.keyring {
            Some(_) => format!("Copy {from} from {}, with its owner, to {to}", survivor.host),
            None => format!(
                "Use the same `encrypt` setting as on {}, and move {to} away if it exists",
                survivor.host
            ),
        };
        return refuse_start(format!("{name} has another gossip key than the cluster"), &repair, site);
    }
    let Some(own) = &site.consul.setup else { return Ok(()) };
    if let Some(id) =
        own.node_id.as_ref().filter(|id| is_node_id(&member.id) && !id.eq_ignore_ascii_case(&member.id))
    {
        let why = format!("{name} is configured with the node id {id}, but raft knows it as {}", member.id);
        return refuse_start(why, "Remove `node_id` from its configuration", site);
    }
    let Some(other) = &survivor.consul.setup else { return Ok(()) };
    if own.datacenter != other.datacenter {
        let why =
            format!("{name} is configured for the datacenter {}, not {}", own.datacenter, other.datacenter);
        return refuse_start(why, "Correct `datacenter` in its configuration", site);
    }
    let trusted = &site.consul.authorities;
    let wanted = &survivor.consul.authorities;
    if !trusted.is_empty() && !wanted.is_empty() && trusted.is_disjoint(wanted) {
        let why = format!("{name} trusts another CA than the cluster");
        return refuse_start(
            why,
            "Install the CA of the cluster, and a certificate that it has signed,",
            site,
        );
    }
    Ok(())
}

pub(crate) fn refuse_start(why: String, repair: &str, site: &Site) -> Result<(), Refusal> {
    Err(Refusal::new(
        RefusalRule::CannotStart,
        why,
        format!("{repair} on {}. Then make the plan again.", site.describe_shell()),
    ))
}

pub(crate) fn is_node_id(text: &str) -> bool {
    text.len() == 36 && text.chars().all(|c| c.is_ascii_hexdigit() || c == '-')
}
