//! How every command reads a backup that the user names: its keys, and the moment of a repository.

use super::Context;
use super::cluster_or_path::{CLUSTER_PREFIX, Operand, refuse_ambiguous_word};
use super::settings::{explain_unknown_cluster, find_closed_file, find_declared_origin, load_config};
use crate::error::{ErrorChain, ErrorContext};
use crate::failure::Failure;
use crate::offline::{ClusterOrigin, read_manifest};
use crate::plan::runs::RunDirs;
use crate::plan::undone_restore::UndoneRestore;
use crate::repository::{
    BackupRequest, ClusterFilter, FetchedBackup, Identities, Moment, RebuiltMoment, Tolerance, open_backup,
};
use crate::snapshot::OpenedBackup;
use clap::Args;
use jiff::{Span, Timestamp, tz::TimeZone};
use std::path::{Path, PathBuf};

#[derive(Debug, Default, Args)]
pub(super) struct IdentityArgs {
    /// File with the private key of an encrypted backup
    ///
    /// From `age-keygen`. Can be repeated. Default: $QUORATE_IDENTITY.
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    identity: Vec<PathBuf>,
}

impl IdentityArgs {
    pub(super) fn read(&self, context: &Context) -> Result<Identities, Failure> {
        let of_variable = context.var("QUORATE_IDENTITY").filter(|_| self.identity.is_empty());
        Identities::read(
            &self.identity.iter().cloned().chain(of_variable.map(PathBuf::from)).collect::<Vec<_>>(),
        )
    }

    /// Lists the identity files as a later command has to name them. A pipe, such as `<(age -d FILE)`, cannot be read again.
    pub(super) fn list_lasting_files(&self, context: &Context) -> Vec<String> {
        let name = |path: &PathBuf| match path.is_file() {
            true => context.cwd.join(path).display().to_string(),
            false => "FILE".to_owned(),
        };
        self.identity.iter().map(name).collect()
    }

    pub(super) fn is_given(&self, context: &Context) -> bool {
        !self.identity.is_empty() || context.var("QUORATE_IDENTITY").is_some()
    }
}

#[derive(Debug, Default, Args)]
pub(super) struct MomentArgs {
    /// Moment of a repository [default: the newest]
    ///
    /// A time with its zone, such as 2026-03-01T14:03:00Z or the output of `date`; @SECONDS; or "10m ago".
    #[arg(long, value_name = "TIME", value_parser = parse_time, hide_short_help = true)]
    to_time: Option<GivenTime>,
    /// With a repository: the last revision, raft index or zxid
    ///
    /// A cluster that was wiped has had a revision twice. Then add --to-time with any time at which it had the data that you want.
    #[arg(long, value_name = "N", value_parser = parse_position, hide_short_help = true)]
    to_revision: Option<i64>,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum GivenTime {
    At(Timestamp),
    /// The span is negative.
    Ago(Span),
}

/// A time without an offset is refused: the wrong hour would restore the mistake.
pub(super) fn parse_time(text: &str) -> Result<GivenTime, ErrorChain> {
    let text = text.trim();
    let ago = || text.parse().ok().filter(|_| text.ends_with(" ago")).map(GivenTime::Ago);
    super::pasted_time::parse_pasted_time(text).map(GivenTime::At).or_else(ago).context("write a time with its offset, such as 2026-03-01T14:03:00Z or 2026-03-01T15:03+01:00, or \"10m ago\"")
}

/// In decimal, or a zxid in hex.
pub(super) fn parse_position(text: &str) -> Result<i64, ErrorChain> {
    i64::try_from(super::inspect::parse_index(text)?).map_err(ErrorChain::from)
}

pub(super) fn choose_moment(
    time: Option<GivenTime>,
    position: Option<i64>,
    now: Timestamp,
) -> Result<Moment, Failure> {
    let time = time.map(|time| time.resolve(now)).transpose()?;
    Ok(match position {
        Some(position) => Moment::Position(position, time),
        None => time.map_or(Moment::Newest, Moment::Time),
    })
}

impl GivenTime {
    pub(super) fn resolve(self, now: Timestamp) -> Result<Timestamp, Failure> {
        let time = match self {
            GivenTime::At(time) => time,
            GivenTime::Ago(span) => now.to_zoned_datetime(TimeZone::UTC).saturating_add(span).timestamp(),
        };
        if time > now {
            let message =
                format!("that time is in the future: it is {} now", crate::value::format_rfc3339(now));
            return Err(Failure::usage(message).hint("check its offset from UTC"));
        }
        Ok(time)
    }
}

impl MomentArgs {
    pub(super) fn is_given(&self) -> bool {
        self.to_time.is_some() || self.to_revision.is_some()
    }

    pub(super) fn to_moment(&self, context: &Context) -> Result<Moment, Failure> {
        choose_moment(self.to_time, self.to_revision, context.now())
    }
}

/// A cluster as the config file declares it, beside the others there.
pub(super) struct DeclaredCluster {
    origin: ClusterOrigin,
    others: Vec<String>,
}

impl DeclaredCluster {
    pub(super) fn new(origin: ClusterOrigin, context: &Context) -> Result<DeclaredCluster, Failure> {
        let clusters = load_config(context)?.clusters;
        // A URL can name a cluster that the config file has under a name.
        let is_own = |name: &str, cluster| match clusters.contains_key(&origin.name) {
            true => name == origin.name,
            false => find_declared_origin(name, cluster, context).shares_endpoint(&origin),
        };
        let others = clusters
            .iter()
            .filter(|(name, cluster)| !is_own(name, cluster))
            .map(|(name, _)| name.clone())
            .collect();
        Ok(DeclaredCluster { origin, others })
    }

    /// The filter accepts only the cluster's own snapshots.
    pub(super) fn to_filter(&self) -> ClusterFilter<'_> {
        ClusterFilter::Declared(&self.origin, &self.others)
    }

    /// The filter for a repository that the user has named in addition to the cluster.
    pub(super) fn to_preference(&self) -> ClusterFilter<'_> {
        ClusterFilter::Preferred(&self.origin, &self.others)
    }
}

/// What an argument names that may be a path, a bucket or a cluster.
pub(super) struct NamedPlace {
    pub(super) path: PathBuf,
    cluster: Option<DeclaredCluster>,
}

impl NamedPlace {
    /// For the first operand of a command that reads a file, a directory or a bucket.
    pub(super) fn find(given: &Path, context: &Context) -> Result<NamedPlace, Failure> {
        NamedPlace::choose(given, given.exists(), context)
    }

    /// Finds the place for a command that takes no single file.
    pub(super) fn find_directory(given: &Path, context: &Context) -> Result<NamedPlace, Failure> {
        NamedPlace::choose(given, given.is_dir(), context)
    }

    fn choose(given: &Path, is_path: bool, context: &Context) -> Result<NamedPlace, Failure> {
        let as_path = NamedPlace { path: given.to_owned(), cluster: None };
        let may_be_cluster =
            |word: &&str| word.starts_with(CLUSTER_PREFIX) || *word != "-" && !word.contains('/');
        let Some(word) = given.to_str().filter(may_be_cluster) else { return Ok(as_path) };
        let config = load_config(context)?;
        let spelled = word.strip_prefix(CLUSTER_PREFIX);
        let name = spelled.unwrap_or(word);
        let may_be_path = is_path && spelled.is_none();
        let Some(cluster) = config.clusters.get(name) else {
            let may_be_hidden = !given.exists() && !word.contains('.') && find_closed_file(context).is_some();
            return if spelled.is_some() || may_be_hidden {
                Err(explain_unknown_cluster(name, &config, context))
            } else {
                Ok(as_path)
            };
        };
        let Some(path) = cluster.snapshots.clone() else {
            return if may_be_path { Ok(as_path) } else { Err(explain_missing_place(name, context)) };
        };
        if may_be_path && !is_same_place(given, &path) {
            return Err(refuse_ambiguous_word(word, Operand::First, context));
        }
        let origin = find_declared_origin(name, cluster, context);
        Ok(NamedPlace { path, cluster: Some(DeclaredCluster::new(origin, context)?) })
    }

    pub(super) fn to_filter(&self) -> ClusterFilter<'_> {
        self.cluster.as_ref().map_or(ClusterFilter::Any, DeclaredCluster::to_filter)
    }

    pub(super) fn is_cluster(&self) -> bool {
        self.cluster.is_some()
    }

    pub(super) fn cluster_name(&self) -> Option<&str> {
        self.cluster.as_ref().map(|cluster| cluster.origin.name.as_str())
    }
}

pub(super) fn explain_missing_place(cluster: &str, context: &Context) -> Failure {
    if let Some(closed) = find_closed_file(context) {
        return Failure::usage(format!(
            "the place for backups is unknown: this user may not read {}",
            closed.display()
        ))
        .hint("run the command with sudo");
    }
    Failure::usage(format!("the config file names no place for the backups of {cluster}"))
        .hint("set `snapshots` of the cluster to a directory or to s3://BUCKET/PREFIX")
}

/// Whether two spellings name one directory, or one prefix of a bucket.
pub(super) fn is_same_place(one: &Path, other: &Path) -> bool {
    match (one.canonicalize(), other.canonicalize()) {
        (Ok(one), Ok(other)) => one == other,
        _ => one == other,
    }
}

/// Reads the keys once: they may come from a pipe.
pub(super) struct BackupReader<'c> {
    context: &'c Context,
    identities: Identities,
    pub(super) cluster: ClusterFilter<'c>,
    pub(super) tolerance: Tolerance,
    /// Where plain files are made, instead of `$TMPDIR`.
    pub(super) scratch: Option<&'c Path>,
}

impl<'c> BackupReader<'c> {
    pub(super) fn new(args: &IdentityArgs, context: &'c Context) -> Result<BackupReader<'c>, Failure> {
        Ok(BackupReader {
            context,
            identities: args.read(context)?,
            cluster: ClusterFilter::Any,
            tolerance: Tolerance::default(),
            scratch: None,
        })
    }

    pub(super) fn list_public_keys(&self) -> Vec<String> {
        self.identities.list_public_keys()
    }

    pub(super) fn fetch(&self, given: &Path, moment: Moment) -> Result<FetchedBackup, Failure> {
        let fetched =
            self.with_request(given, |request| open_backup(given, &BackupRequest { moment, ..request }))?;
        let undone = self.find_undone_restore(&fetched.backup, fetched.rebuilt.as_ref());
        match undone.filter(|_| moment == Moment::Newest) {
            Some(undone) if self.tolerance == Tolerance::Exact => return Err(undone.refuse()),
            Some(undone) => self.context.notify(&format!("warning: {}", undone.describe())),
            None => {}
        }
        Ok(fetched)
    }

    pub(super) fn find_undone_restore(
        &self,
        backup: &OpenedBackup,
        rebuilt: Option<&RebuiltMoment>,
    ) -> Option<UndoneRestore> {
        let manifest = read_manifest(backup.path()).ok()??;
        UndoneRestore::find(
            &RunDirs::in_state_dir(self.context.state_dir()).ok()?,
            &manifest,
            &rebuilt?.moment,
        )
    }

    /// The request is for the newest moment.
    pub(super) fn with_request<T>(
        &self,
        given: &Path,
        read: impl FnOnce(BackupRequest<'_>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let context = self.context;
        if given == Path::new("-") && context.stdin_terminal {
            return Err(Failure::usage("standard input is a terminal")
                .hint("pipe a snapshot into it, or give a file"));
        }
        let request = BackupRequest {
            access: &context.repository_access(),
            identities: &self.identities,
            moment: Moment::Newest,
            cluster: self.cluster,
            tolerance: self.tolerance,
            now: context.now(),
            scratch: self.scratch,
            notify: &|line| context.notify(line),
        };
        read(request)
    }

    /// If the path is a repository, this opens its newest moment.
    pub(super) fn open(&self, given: &Path) -> Result<OpenedBackup, Failure> {
        Ok(self.fetch(given, Moment::Newest)?.backup)
    }
}
