//! To whom a backup is encrypted, and the hazard of a bucket that gets one without encryption.

use crate::cli::Context;
use crate::cli::accept::{AcceptArgs, Acceptance};
use crate::cli::settings::load_config;
use crate::failure::Failure;
use crate::hazard::{Hazard, HazardName};
use crate::repository::{Recipients, is_bucket};
use crate::snapshot::PlainSecrets;
use clap::Args;
use std::path::{Path, PathBuf};

#[derive(Debug, Clone, Default, Args)]
pub(super) struct EncryptionArgs {
    /// Public key of age, or a file with some
    ///
    /// The backup is encrypted to it. Can be repeated. Default: `encrypt_to` of the cluster in the config file. Without any, a bucket
    /// gets readable secrets only with --accept plain-secrets, or with that name in `accept` of the cluster.
    #[arg(long, value_name = "RECIPIENT")]
    encrypt_to: Vec<String>,
    #[command(flatten)]
    accept: AcceptArgs,
    /// Set if no hazard may become a question.
    #[arg(skip)]
    is_unattended: bool,
}

impl EncryptionArgs {
    /// What the config file says.
    pub(super) fn unattended() -> EncryptionArgs {
        EncryptionArgs { is_unattended: true, ..EncryptionArgs::default() }
    }

    pub(super) fn read_recipients(&self, cluster: &str, context: &Context) -> Result<Recipients, Failure> {
        if !self.encrypt_to.is_empty() {
            return Recipients::parse(&self.encrypt_to);
        }
        let declared = load_config(context)?.clusters.remove(cluster);
        Recipients::parse(&declared.map(|declared| declared.encrypt_to).unwrap_or_default())
    }

    /// `None` if the data needs no search: it is encrypted, `place` is no bucket, or the hazard is accepted.
    pub(super) fn guard_bucket(
        &self,
        place: &Path,
        recipients: &Recipients,
        cluster: &str,
        context: &Context,
    ) -> Result<Option<OpenBucket>, Failure> {
        if !is_bucket(place) || !recipients.is_empty() {
            return Ok(None);
        }
        let declared = load_config(context)?.clusters.remove(cluster);
        let is_stated =
            declared.as_ref().is_some_and(|declared| declared.accept.contains(&HazardName::PlainSecrets));
        let acceptance =
            self.accept.to_acceptance(!self.is_unattended).and_if(is_stated, HazardName::PlainSecrets);
        if acceptance.has(HazardName::PlainSecrets) {
            return Ok(None);
        }
        Ok(Some(OpenBucket { place: place.to_owned(), acceptance, is_declared: declared.is_some() }))
    }
}

/// A bucket that may get only data without readable secrets.
pub(super) struct OpenBucket {
    place: PathBuf,
    acceptance: Acceptance,
    /// Whether the config file has the cluster.
    is_declared: bool,
}

impl OpenBucket {
    /// Refuses, unless nothing was found or the user accepts it on a terminal.
    pub(super) fn admit(&self, found: Option<PlainSecrets>, context: &Context) -> Result<(), Failure> {
        let Some(found) = found else { return Ok(()) };
        let safe_way = if self.is_declared {
            "Encrypt the backups: make a key with `age-keygen -o key.txt`, and set `encrypt_to` of the cluster in the config file to its \
             public key. If the bucket protects them enough, set accept = [\"plain-secrets\"] there."
        } else {
            "Encrypt the backup: make a key with `age-keygen -o key.txt`, and give its public key with --encrypt-to."
        };
        let harm = format!("anyone who can read {} may learn secrets of the cluster", self.place.display());
        let hazard = Hazard::new(HazardName::PlainSecrets, harm, found.to_string(), safe_way);
        self.acceptance.settle(&[hazard], context).map(drop)
    }
}
