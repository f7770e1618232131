//! Which keys of which moment: the options that `snapshot get` and `snapshot restore` share.

use crate::cli::Context;
use crate::cli::backup_source::{GivenTime, IdentityArgs, MomentArgs, parse_time};
use crate::error::{ErrorChain, ErrorContext};
use crate::failure::Failure;
use crate::format::keys::Selector;
use crate::repository::{ClusterKeys, KeyBackup, SelectedMoment};
use clap::Args;
use jiff::Timestamp;
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(super) struct KeyArgs {
    /// Select this key; can be repeated
    #[arg(long = "key", value_name = "KEY")]
    pub(super) keys: Vec<OsString>,
    /// Select this prefix; can be repeated
    ///
    /// For ZooKeeper: this znode, and all below it.
    #[arg(long = "prefix", value_name = "PREFIX")]
    prefixes: Vec<OsString>,
    /// Select all keys
    #[arg(long, conflicts_with = "prefixes", hide_short_help = true)]
    pub(super) all_keys: bool,
    /// Select a namespace and its objects
    ///
    /// As they were before its deletion began, unless you give another moment. Can be repeated.
    #[arg(long = "kubernetes-namespace", value_name = "NAME", value_parser = parse_namespace, conflicts_with_all = ["prefixes", "all_keys"])]
    pub(super) namespaces: Vec<String>,
    /// Keys and prefixes are given in hexadecimal
    #[arg(long, hide_short_help = true)]
    hex: bool,
    /// Use the moment before their deletion
    ///
    /// Each key and prefix gets its own moment. If the last deletion is smaller than an earlier one, you may have to choose.
    #[arg(long, conflicts_with_all = ["to_time", "to_revision"])]
    pub(super) before_deletion: bool,
    #[command(flatten)]
    pub(super) moment: MomentArgs,
    /// With a repository: search its changes from this time on
    #[arg(long, value_name = "TIME", value_parser = parse_time, conflicts_with_all = ["to_time", "to_revision"], hide_short_help = true)]
    from_time: Option<GivenTime>,
    #[command(flatten)]
    pub(super) identity: IdentityArgs,
    /// Name or id of the cluster, if several share the repository
    #[arg(long, value_name = "NAME", hide_short_help = true)]
    pub(super) cluster: Option<String>,
    /// Log directory of a data directory, if it is separate
    #[arg(long, value_name = "DIR", hide_short_help = true)]
    pub(super) wal_dir: Option<PathBuf>,
}

fn parse_namespace(text: &str) -> Result<String, ErrorChain> {
    let is_label =
        !text.is_empty() && text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
    is_label.then(|| text.to_owned()).context("a namespace has only lower-case letters, digits and `-`")
}

fn decode_hex(text: &[u8]) -> Option<Vec<u8>> {
    let read_digit = |byte: &u8| char::from(*byte).to_digit(16);
    text.chunks(2)
        .map(|pair| u8::try_from(read_digit(&pair[0])? * 16 + read_digit(pair.get(1)?)?).ok())
        .collect()
}

impl KeyArgs {
    /// `keys` are those of `--key` that select a key.
    pub(super) fn list_selectors(&self, keys: &[OsString]) -> Result<Vec<Selector>, Failure> {
        if !keys.is_empty() && !self.namespaces.is_empty() {
            return Err(Failure::usage("--kubernetes-namespace cannot be used with --key"));
        }
        let decode = |text: &OsString| match self.hex {
            true => decode_hex(text.as_bytes())
                .ok_or_else(|| Failure::usage(format!("--hex: {} is not hexadecimal", text.display()))),
            false => Ok(text.as_bytes().to_vec()),
        };
        let keys = keys.iter().map(|key| decode(key).map(Selector::Key));
        let prefixes = self.prefixes.iter().map(|prefix| decode(prefix).map(Selector::Prefix));
        let others = self
            .namespaces
            .iter()
            .cloned()
            .map(Selector::Namespace)
            .chain(self.all_keys.then(|| Selector::Prefix(Vec::new())));
        keys.chain(prefixes).chain(others.map(Ok)).collect()
    }

    pub(super) fn find_since(&self, context: &Context) -> Result<Option<Timestamp>, Failure> {
        self.from_time.map(|time| time.resolve(context.now())).transpose()
    }

    /// Returns the moments, oldest first.
    pub(super) fn choose_moments(
        &self,
        selectors: Vec<Selector>,
        backup: &KeyBackup<'_>,
        cluster: Option<&dyn ClusterKeys>,
        context: &Context,
    ) -> Result<Vec<SelectedMoment>, Failure> {
        if !self.before_deletion && (self.namespaces.is_empty() || self.moment.is_given()) {
            if self.from_time.is_some() {
                return Err(Failure::usage("--from-time only limits a search of the changes")
                    .hint("give the moment with --to-time"));
            }
            return Ok(vec![SelectedMoment {
                moment: self.moment.to_moment(context)?,
                selectors,
                deletions: Vec::new(),
                is_guessed: false,
                ends_at_deletion: false,
            }]);
        }
        backup.choose_moments(selectors, self.find_since(context)?, self.before_deletion, cluster)
    }
}
