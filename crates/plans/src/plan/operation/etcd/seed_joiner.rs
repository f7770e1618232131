use super::log_files::move_earlier_log;
use crate::backend::etcd::recovery::MemberEntry;
use crate::format::etcd::wal::{FIRST_SEGMENT_NAME, LogIdentity, build_first_segment};
use crate::format::etcd::{MemberRecord, build_member_database};
use crate::plan::operation::partial_path::{new_part_path, publish_dir};
use crate::plan::prelude::*;

/// The data directory of a member that joins: a log that holds only who it is and of which cluster. It is what etcd's
/// own first start writes before anything else; with it the server ignores `--initial-cluster*`, so neither its unit nor
/// its manifest has to be changed, and it can never found a cluster of its own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SeedJoiner {
    /// On which host.
    pub host: String,
    /// Client URL of the member that is asked for the id.
    pub through: String,
    /// The cluster it joins.
    pub cluster_id: String,
    /// Its name.
    pub name: String,
    /// Its peer URL.
    pub peer_url: String,
    /// Every member at that time, as `--initial-cluster` would have it: for who starts the server by hand.
    pub initial_cluster: String,
    /// Its data directory, or the part of it that is made, which must be free; until it is whole it is called `….part`.
    pub dir: PathBuf,
    /// Which part of the data directory that is; nothing for all of it.
    #[serde(default, skip_serializing_if = "is_whole")]
    pub part: PathBuf,
    /// The directory of its log, where it is not in that part.
    pub wal_dir: Option<PathBuf>,
    /// Where that log is made; another step puts it in its place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_log: Option<PathBuf>,
    /// Whom it belongs to.
    pub owner: Option<Ownership>,
}

#[async_trait(?Send)]
impl Operation for SeedJoiner {
    /// How the server joins when it is started by hand: its other arguments come in place of the dots.
    fn commands(&self) -> Vec<Vec<String>> {
        let mut argv = to_argv(["etcd", "..."]);
        argv.extend([format!("--name={}", self.name), format!("--data-dir={}", self.data_dir().display())]);
        argv.extend(self.wal_dir.iter().map(|wal| format!("--wal-dir={}", wal.display())));
        argv.push(format!("--initial-advertise-peer-urls={}", self.peer_url));
        argv.push(format!("--initial-cluster={}", self.initial_cluster));
        argv.push("--initial-cluster-state=existing".to_owned());
        vec![argv]
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let wal = self.new_log.as_deref().map(path_text).unwrap_or_default();
        let (owner, mode) = owner_and_mode(self.owner);
        let cluster = decimal_id(&self.cluster_id);
        let dir = path_text(&self.dir);
        let member = [self.through.as_str(), &cluster, &self.cluster_id, &self.peer_url];
        let part = path_text(&self.part);
        let place = [dir.as_str(), &part, &wal, &owner, &mode];
        Some(vec![function_call("seed_joiner", &[&member[..], &place].concat())])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        let dirs = [Some(&self.dir), self.new_log.as_ref()].into_iter().flatten();
        let dirs = dirs.map(|dir| Resource::BuiltPath(&self.host, dir));
        dirs.chain([Resource::Member(&self.through)]).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        // The name of a new pod resolves late. A joiner that knows the leader publishes itself before a snapshot can reach it, gets that
        // entry inside the snapshot, and serves only after its next attempt, 7 s later.
        let is_pod = driver
            .target
            .containers
            .as_ref()
            .is_some_and(|containers| containers.platform.describe().stateful_set.is_some());
        self.make_directory(driver, consent, if is_pod { |_| &[] } else { |members| members }).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        self.new_log.iter().try_for_each(|log| model.create_path(log, &self.cluster_id))?;
        model.create_empty_replica(&self.dir, &self.cluster_id, 0)
    }
}

impl SeedJoiner {
    /// `known` chooses the members that its database lists.
    pub(super) async fn make_directory(
        &self,
        driver: &LiveDriver,
        consent: &Consent,
        known: fn(&[MemberEntry]) -> &[MemberEntry],
    ) -> Result<(), ErrorChain> {
        let deadline = Deadline::after(QUERY_TIMEOUT);
        let (cluster, members) = driver.etcd()?.fetch_members(&self.through, deadline).await?;
        if cluster != self.cluster_id {
            bail!("{} belongs to cluster {cluster}", self.through);
        }
        let member = members.iter().find(|member| member.peer_urls.contains(&self.peer_url));
        let member = member.with_context(|| format!("{} is not a member", self.peer_url))?;
        let identity = LogIdentity { member: parse_id(&member.id)?, cluster: parse_id(&cluster)? };
        let log = build_first_segment(identity);
        let database = build_member_database(&to_records(known(&members))?)?;
        let host = driver.find_host(&self.host)?;
        if let Some(wal) = &self.new_log {
            move_earlier_log(host, consent, wal, &cluster).await?;
            let part = new_part_path(wal)?;
            make_dir(host, consent, &part).await?;
            write_file(host, consent, &part.join(FIRST_SEGMENT_NAME), &log).await?;
            publish_dir(host, consent, &part, wal, self.owner).await?;
        }
        let part = new_part_path(&self.dir)?;
        let place = |file: &str| path_in_part(&part, &self.part, file);
        for dir in
            ["", "member", "member/snap"].into_iter().filter(|dir| Path::new(dir).starts_with(&self.part))
        {
            make_dir(host, consent, &place(dir)).await?;
        }
        write_file(host, consent, &place("member/snap/db"), &database).await?;
        if self.new_log.is_none() {
            make_dir(host, consent, &place("member/wal")).await?;
            write_file(host, consent, &place("member/wal").join(FIRST_SEGMENT_NAME), &log).await?;
        }
        publish_dir(host, consent, &part, &self.dir, self.owner).await
    }

    /// The data directory as the server is given it.
    fn data_dir(&self) -> &Path {
        self.dir.ancestors().nth(self.part.components().count()).unwrap_or(&self.dir)
    }
}

/// The members as a database keeps them. Without them the joiner connects to no member until it has the leader's snapshot,
/// and only then do the five seconds begin after which etcd takes the next member.
fn to_records(members: &[MemberEntry]) -> Result<Vec<MemberRecord>, ErrorChain> {
    let known = members.iter().map(|member| {
        Ok(MemberRecord {
            id: parse_id(&member.id)?,
            peer_urls: member.peer_urls.clone(),
            is_learner: member.learner,
            name: member.name.clone(),
            client_urls: member.client_urls.clone(),
        })
    });
    known.collect()
}

fn parse_id(hex: &str) -> Result<u64, ErrorChain> {
    u64::from_str_radix(hex, 16).map_err(|_| format_err!("{hex} is not an id"))
}

async fn make_dir(host: &dyn Host, consent: &Consent, dir: &Path) -> Result<(), ErrorChain> {
    host.make_dir(consent, dir, 0o700, Deadline::after(QUERY_TIMEOUT)).await.map_err(ErrorChain::from)
}

async fn write_file(host: &dyn Host, consent: &Consent, path: &Path, bytes: &[u8]) -> Result<(), ErrorChain> {
    host.write_new_file(consent, path, FileContent::Bytes(bytes), 0o600, Deadline::after(QUERY_TIMEOUT))
        .await
        .map_err(ErrorChain::from)
}
