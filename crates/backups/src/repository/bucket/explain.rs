//! A fault that ends a request, as an error with its kind and with advice.

use super::fault::{Action, Answer, Cause, Fault};
use super::settings::Provider;
use crate::facts::TroubleKind;
use crate::failure::Failure;
use crate::quote::shell_join;
use crate::repository::{StoreError, StoreErrorKind};

/// What a request was about.
pub(super) struct Subject<'a> {
    pub(super) provider: Provider,
    /// The Azure storage account.
    pub(super) account: Option<&'a str>,
    pub(super) bucket: &'a str,
    pub(super) key: &'a str,
    pub(super) action: Action,
    /// Says where the keys come from.
    pub(super) keys_hint: &'a str,
    /// Whether the settings have led to the store before.
    pub(super) has_answered: bool,
}

const RIGHTS_HINT: &str =
    "`save` and `follow` need the rights to list, read and write; only `prune` needs that to delete";

impl Subject<'_> {
    fn name_bucket(&self) -> String {
        format!("{}://{}", self.provider.scheme(), self.bucket)
    }

    fn name_object(&self) -> String {
        format!("{}/{}", self.name_bucket(), self.key)
    }

    fn verb(&self) -> &'static str {
        match self.action {
            Action::List => "list",
            Action::Read => "read",
            Action::Write => "write",
            Action::Delete => "delete",
            Action::Abort => "abort the upload of",
        }
    }

    pub(super) fn describe(&self, fault: &Fault) -> String {
        format!("cannot {} {}: {fault}", self.verb(), self.name_object())
    }

    /// It is part of the message: those who pass over an archived object print no hints.
    fn suggest_restore(&self) -> String {
        let (bucket, key) = (self.bucket, shell_join(&[self.key.to_owned()]));
        match self.provider {
            Provider::Amazon => format!(
                "restore it with `aws s3api restore-object --bucket {bucket} --key {key} --restore-request Days=7`"
            ),
            Provider::Azure => format!(
                "restore it with `az storage blob set-tier --account-name {} --container-name {bucket} --name {key} --tier Hot`",
                shell_join(&[self.account.unwrap_or("ACCOUNT").to_owned()])
            ),
            Provider::Google => "restore it with the tools of the store".to_owned(),
        }
    }

    fn suggest_for_connection(&self, fault: &Fault) -> String {
        let endpoint = self.provider.endpoint_variable();
        match fault {
            Fault::Connection { trouble, .. } if trouble.kind == TroubleKind::WrongCa => {
                match self.provider {
                    Provider::Amazon => {
                        "name the file of its CA in AWS_CA_BUNDLE or SSL_CERT_FILE".to_owned()
                    }
                    _ => "name the file of its CA in SSL_CERT_FILE".to_owned(),
                }
            }
            Fault::Login(_) => self.keys_hint.to_owned(),
            _ => format!("check the address of the store; {endpoint} sets it"),
        }
    }

    pub(super) fn explain(&self, fault: &Fault) -> StoreError {
        use StoreErrorKind::*;
        let (bucket, object) = (self.name_bucket(), self.name_object());
        let plain = || Failure::failed(self.describe(fault));
        // What has worked in this process is no wrong setting.
        let of_settings = if self.has_answered { Other } else { Final };
        let (kind, failure) = match fault.classify(self.action) {
            Cause::Busy | Cause::UploadGone => (Other, plain()),
            Cause::Unreachable | Cause::Foreign => (Other, plain().hint(self.suggest_for_connection(fault))),
            Cause::Untrusted => (of_settings, plain().hint(self.suggest_for_connection(fault))),
            Cause::NoKey => (of_settings, plain().hint(self.keys_hint.to_owned())),
            Cause::WrongClock => (Other, plain().hint("correct the clock of this machine")),
            Cause::Full => (Other, plain().hint("prune the repository, or raise the quota of the bucket")),
            Cause::NoBucket => (
                Final,
                Failure::failed(format!("there is no bucket {bucket}"))
                    .hint("create it first, or check the endpoint and the region"),
            ),
            Cause::WrongRegion => match fault {
                Fault::Answer(Answer { region: Some(region), .. }) => (
                    Final,
                    Failure::failed(format!("{bucket} is in the region {region}"))
                        .hint(format!("set AWS_REGION={}", shell_join(std::slice::from_ref(region)))),
                ),
                _ => (Final, plain().hint("check the region and the endpoint of the bucket")),
            },
            Cause::BadKey => (
                Final,
                Failure::failed(format!("{bucket} does not accept the access key: {fault}"))
                    .hint(self.keys_hint.to_owned()),
            ),
            Cause::Denied => (
                Denied,
                Failure::failed(format!("the access key may not {} {object}: {fault}", self.verb()))
                    .hint(RIGHTS_HINT),
            ),
            Cause::Retained => (
                Denied,
                plain().hint("let `prune` keep backups for at least as long as the bucket locks them"),
            ),
            Cause::Absent => (Absent, Failure::failed(format!("there is no {object}"))),
            Cause::Exists => (Exists, Failure::refused(format!("{object} exists already"))),
            Cause::Archived => (
                Archived,
                Failure::failed(format!("{object} is in an archive tier: {}", self.suggest_restore()))
                    .hint("a restore can take hours; then run this command again"),
            ),
            Cause::BeyondEnd | Cause::NeedsChecksum | Cause::NotImplemented | Cause::Rejected => {
                (Final, plain())
            }
        };
        StoreError { kind, failure }
    }
}

#[cfg(test)]
mod tests {
    use super::super::fault::tests::{answer, connection};
    use super::*;

    fn subject(provider: Provider) -> Subject<'static> {
        Subject {
            provider,
            account: Some("a"),
            bucket: "b",
            key: "p/a b.zst",
            action: Action::Read,
            keys_hint: "keys",
            has_answered: false,
        }
    }

    #[test]
    fn an_archived_object_is_named_with_its_restore() {
        let amazon = subject(Provider::Amazon).explain(&answer(403, "InvalidObjectState", ""));
        assert_eq!(amazon.kind, StoreErrorKind::Archived);
        assert_eq!(
            amazon.failure.to_string(),
            "s3://b/p/a b.zst is in an archive tier: restore it with \
             `aws s3api restore-object --bucket b --key 'p/a b.zst' --restore-request Days=7`"
        );
        let azure = subject(Provider::Azure).explain(&answer(409, "BlobArchived", ""));
        assert_eq!(azure.kind, StoreErrorKind::Archived);
        assert!(
            azure
                .failure
                .to_string()
                .contains("az storage blob set-tier --account-name a --container-name b")
        );
    }

    #[test]
    fn only_what_may_pass_is_other() {
        let (first, later) =
            (subject(Provider::Amazon), Subject { has_answered: true, ..subject(Provider::Amazon) });
        let kinds = |fault| (first.explain(&fault).kind, later.explain(&fault).kind);
        let (other, last) = (StoreErrorKind::Other, StoreErrorKind::Final);
        assert_eq!(kinds(answer(503, "SlowDown", "")), (other, other));
        assert_eq!(kinds(answer(507, "XMinioStorageFull", "")), (other, other));
        assert_eq!(kinds(connection(TroubleKind::ConnectionRefused)), (other, other));
        assert_eq!(kinds(connection(TroubleKind::WrongCa)), (last, other));
        assert_eq!(kinds(answer(404, "NoSuchBucket", "")), (last, last));
        assert_eq!(kinds(answer(400, "InvalidArgument", "")), (last, last));
    }

    #[test]
    fn the_region_of_the_bucket_is_passed_on() {
        let moved = Answer { status: 301, region: Some("eu-west-1".to_owned()), ..Answer::default() };
        let error = subject(Provider::Amazon).explain(&Fault::Answer(moved));
        assert_eq!(error.failure.hints, ["set AWS_REGION=eu-west-1".into()]);
    }
}
