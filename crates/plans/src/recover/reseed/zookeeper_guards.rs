//! Settings and files of ZooKeeper servers with which a recovery would lose data, or stop halfway.

use super::listed_ids::is_server_id;
use crate::advice::advice;
use crate::facts::{CommonFacts, Member, ZookeeperFiles};
use crate::format::zookeeper::settings::parse_settings;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::site::{ServerConfig, Site};
use std::collections::BTreeSet;

/// `BinaryInputArchive` reads so many bytes more than `jute.maxbuffer`, at least.
const MIN_EXTRA_BYTES: u64 = 1024;
const DEFAULT_MAX_BUFFER: u64 = 0xf_ffff;

pub(super) fn check_joiner(member: &Member, site: &Site, common: &CommonFacts) -> Result<(), Refusal> {
    check_server_id(member, site)?;
    site.check_identity(member)?;
    check_member_list(member, site, common)
}

pub(super) fn check_like_survivor(member: &Member, site: &Site, survivor: &Site) -> Result<(), Refusal> {
    check_log_dir(member, site, survivor)?;
    check_snapshot_settings(member, site, survivor)
}

#[derive(Clone, Copy)]
pub(in crate::recover) struct RecordLimits {
    /// `jute.maxbuffer`, in bytes.
    pub(in crate::recover) limit: u64,
    /// The bytes that a record may have beyond `limit`.
    pub(in crate::recover) extra: u64,
}

impl ServerConfig {
    pub(in crate::recover) fn read_record_limits(&self) -> RecordLimits {
        let size = |key: &str| parse_java_number(&self.find_property(key)?);
        let limit = size("jute.maxbuffer").unwrap_or(DEFAULT_MAX_BUFFER);
        let extra = size("zookeeper.jute.maxbuffer.extrasize").unwrap_or(limit).max(MIN_EXTRA_BYTES);
        RecordLimits { limit, extra }
    }

    /// A setting that zoo.cfg has and the server does not know becomes a property with the prefix `zookeeper.`.
    pub(crate) fn find_property(&self, key: &str) -> Option<String> {
        let in_file = key.strip_prefix("zookeeper.").and_then(|key| parse_settings(&self.text).remove(key));
        in_file.or_else(|| self.properties.get(key).cloned()).map(|value| value.to_ascii_lowercase())
    }
}

/// With another list, such as none in the `zoo.cfg` of a new package, the server serves its copy apart from the others.
pub(super) fn check_member_list(member: &Member, site: &Site, common: &CommonFacts) -> Result<(), Refusal> {
    let Some(config) = site.zookeeper.config.known() else { return Ok(()) };
    let list = config.read_member_list().unwrap_or_default();
    let listed: BTreeSet<&str> =
        list.servers.iter().filter(|(_, server)| !server.observer).map(|(id, _)| id.as_str()).collect();
    let is_listed = |voter: &Member| !is_server_id(&voter.id) || listed.contains(voter.id.as_str());
    if listed.len() == common.voters().count() && common.voters().all(is_listed) || common.members.len() == 1
    {
        return Ok(());
    }
    Err(Refusal::new(
        RefusalRule::CannotStart,
        format!(
            "{} is configured with other voters than the ensemble: it could serve apart from them",
            member.label()
        ),
        format!(
            "Write the `server.N` lines of the ensemble to {} on {}, or to its `dynamicConfigFile`. Then make the plan again.",
            config.path.display(),
            site.host
        ),
    ))
}

/// Without a survivor, the backup shows which settings it was written with.
pub(super) fn check_reads_backup(
    member: &Member,
    site: &Site,
    files: &ZookeeperFiles,
) -> Result<(), Refusal> {
    let Some(config) = site.zookeeper.config.known() else { return Ok(()) };
    let Some(option) = find_missing_option(config, files) else { return Ok(()) };
    Err(Refusal::new(
        RefusalRule::CannotStart,
        format!("{} does not load all of this backup without the Java option -D{option}", member.label()),
        format!(
            "Add it to `SERVER_JVMFLAGS` in `java.env` beside {} on {}.",
            config.path.display(),
            site.host
        ),
    ))
}

fn find_missing_option(config: &ServerConfig, files: &ZookeeperFiles) -> Option<String> {
    let is_on = |key: &str, default: bool| config.find_property(key).map_or(default, |value| value == "true");
    // The two blocks at the end of a snapshot are taken for each other.
    let with_last_zxid = files.snapshots.first().filter(|snapshot| snapshot.has_last_zxid == Some(true));
    if let Some(has_digest) = with_last_zxid.and_then(|snapshot| snapshot.has_digest)
        && has_digest != is_on("zookeeper.digest.enabled", true)
    {
        return Some(format!("zookeeper.digest.enabled={has_digest}"));
    }
    let has_ttl = files.tree.as_ref().is_some_and(|tree| tree.ttl_nodes > 0);
    if has_ttl && !is_on("zookeeper.extendedTypesEnabled", false) {
        return Some("zookeeper.extendedTypesEnabled=true".to_owned());
    }
    let values = files.tree.iter().flat_map(|tree| &tree.biggest_values).map(|value| value.bytes);
    let longest = values.chain(files.logs.iter().map(|log| log.longest_bytes)).max()?;
    let RecordLimits { limit, extra } = config.read_record_limits();
    (longest > limit.saturating_add(extra)).then(|| format!("jute.maxbuffer={}", longest + MIN_EXTRA_BYTES))
}

fn parse_java_number(text: &str) -> Option<u64> {
    text.strip_prefix("0x").map_or_else(|| text.parse(), |hex| u64::from_str_radix(hex, 16)).ok()
}

/// Refuses where it is not known which server of the ensemble a member is: a new `myid` would be wrong.
fn check_server_id(member: &Member, site: &Site) -> Result<(), Refusal> {
    if is_server_id(&member.id) { Ok(()) } else { Err(refuse_unknown_id(member, site)) }
}

pub(super) fn refuse_unknown_id(member: &Member, site: &Site) -> Refusal {
    let name = member.label();
    let instead = match (site.identity.known(), site.zookeeper.config.known()) {
        (Some(Some(_)), None) => advice!("No server reports the list, and the zoo.cfg of {name} was \
             not found. Start a server that has its data, or set `service` in the config file to the \
             systemd unit or static pod that names the zoo.cfg. Otherwise recover by hand: `quorate runbook \
             show zookeeper-stuck-quorum`.", name),
        _ => format!(
            "For every member, write the number of its line `server.N` to `myid` in its data directory: for {name}, {} on {}. \
             Then make the plan again.",
            site.data_dir.join("myid").display(),
            site.host
        ).into(),
    };
    let why = format!("it is not known which server of the member list {name} is");
    Refusal::new(RefusalRule::Undecided, why, instead)
}

/// Refuses a copy that may lack the newest transactions: no log was found, and there may be a `dataLogDir`.
pub(super) fn check_log_is_known(
    member: &Member,
    files: &ZookeeperFiles,
    site: Option<&Site>,
) -> Result<(), Refusal> {
    let has_log = files.start.as_ref().is_some_and(|start| start.log_seen);
    let Some((site, why)) = site.and_then(|site| Some((site, site.wal_unknown.as_ref()?))) else {
        return Ok(());
    };
    if has_log {
        return Ok(());
    }
    Err(Refusal::new(
        RefusalRule::NoSite,
        format!("the transaction logs of {} were not found: {why}", member.label()),
        format!(
            "Set `wal_dir` of that member in the config file to its `dataLogDir`; if it has none, to {}.",
            site.data_dir.display()
        ),
    ))
}

/// Refuses when the server may have a `dataLogDir` that is not known: its old logs would be read with the new data.
fn check_log_dir(member: &Member, site: &Site, survivor: &Site) -> Result<(), Refusal> {
    let (Some(why), Some(log)) = (&site.wal_unknown, &survivor.wal_dir) else { return Ok(()) };
    let log = log.parent().unwrap_or(log);
    Err(Refusal::new(
        RefusalRule::NoSite,
        format!(
            "the survivor has its logs in {}, but the `dataLogDir` of {} is unknown: {why}",
            log.display(),
            member.label()
        ),
        format!(
            "Set `wal_dir` of that member in the config file to its `dataLogDir`; if it has none, to {}.",
            site.data_dir.display()
        ),
    ))
}

/// Settings that decide what a server makes of a snapshot, with their defaults. A server with another value of the first
/// refused every snapshot (tried with 3.9.5). Without the last, a leader takes nodes with a time to live for those of a
/// session that has ended, and deletes them (`EphemeralType.get`).
const SNAPSHOT_SETTINGS: [(&str, &str); 4] = [
    ("zookeeper.digest.enabled", "true"),
    ("zookeeper.serializeLastProcessedZxid.enabled", "true"),
    ("jute.maxbuffer", "1048575"),
    ("zookeeper.extendedTypesEnabled", "false"),
];

/// Refuses when the start of a server shows that it reads snapshots differently from the survivor.
fn check_snapshot_settings(member: &Member, site: &Site, survivor: &Site) -> Result<(), Refusal> {
    let (Some(own), Some(other)) = (site.zookeeper.config.known(), survivor.zookeeper.config.known()) else {
        return Ok(());
    };
    for (key, default) in SNAPSHOT_SETTINGS {
        let value = |config: &ServerConfig| config.find_property(key).unwrap_or_else(|| default.to_owned());
        if value(own) != value(other) {
            return Err(Refusal::new(
                RefusalRule::CannotStart,
                format!(
                    "{} is started with {key}={}, the survivor with {}: it may not load all of the survivor's snapshot",
                    member.label(),
                    value(own),
                    value(other)
                ),
                format!(
                    "Give the server of {} the same Java options as the others, in `java.env` beside {}.",
                    member.label(),
                    own.path.display()
                ),
            ));
        }
    }
    Ok(())
}
