//! What to do when no snapshot was saved.

use super::SaveRun;
use super::choose::{ChooseError, MemberChoice};
use crate::advice::Advice;
use crate::backend::etcd::recovery::is_login_without_quorum;
use crate::facts::{Trouble, TroubleKind};
use crate::failure::{Failure, FailureKind};
use crate::profile::SnapshotFormat;
use crate::quorum::QuorumState;
use crate::snapshot::SaveError;
use crate::suggest::check_hint;

impl SaveRun<'_> {
    pub(super) fn choose_failure(&self, error: ChooseError) -> Failure {
        let failure = Failure::failed(error.to_string());
        match error {
            ChooseError::NoMemberAnswers(_) => {
                let login = self
                    .facts
                    .common
                    .endpoints
                    .iter()
                    .filter_map(|e| e.reach.trouble())
                    .any(is_login_trouble);
                if login { self.hint_credentials(failure) } else { failure.hint(check_hint(self.target)) }
            }
            ChooseError::NotThere { there, .. } => Failure { kind: FailureKind::Usage, ..failure }
                .hint(format!("members that answer: {}", there.join(", "))),
            ChooseError::SeveralClusters(_) => {
                Failure { kind: FailureKind::Usage, ..failure }.hint("give the endpoints of one cluster")
            }
        }
    }

    pub(super) fn stream_failure(&self, choice: &MemberChoice, trouble: &Trouble) -> Failure {
        let member = &choice.member.label;
        let endpoint = &choice.member.endpoint;
        if self.target.backend.profile().backups.format == SnapshotFormat::ServerFiles
            && trouble.kind == TroubleKind::AddressUnknown
        {
            return Failure::failed(format!("{member} gives no snapshot: {}", trouble.detail))
                .hint("save it on the server's machine, or set `host` and `data_dir` of the member in the config file")
                .hint("if the AdminServer runs at another address, set `admin` of the member");
        }
        let failure = Failure::failed(format!("{member} at {endpoint} gives no snapshot: {trouble}"));
        if is_login_without_quorum(trouble) && self.quorum.state != QuorumState::Lost {
            failure.hint(Advice::from("the password was not refused;").and(check_hint(self.target)))
        } else if is_login_trouble(trouble) {
            self.hint_credentials(failure)
        } else {
            failure.hint(check_hint(self.target))
        }
    }

    pub(super) fn save_failure(&self, choice: &MemberChoice, error: SaveError) -> Failure {
        let may_be_member = matches!(
            error,
            SaveError::Trouble(_)
                | SaveError::Cut { .. }
                | SaveError::Digest(_)
                | SaveError::Incomplete(_)
                | SaveError::TooLong { .. }
                | SaveError::TooSlow { .. }
        );
        let failure = match error {
            SaveError::Trouble(trouble) => {
                let from = format!("{} at {}", choice.member.label, choice.member.endpoint);
                Failure::failed(format!("the stream from {from} broke: {trouble}; nothing was saved"))
                    .hint("try again; --idle waits longer for a slow member")
            }
            other => other.into(),
        };
        match (may_be_member, self.target.backend.profile().backups.needs_leader) {
            (false, _) => failure,
            (true, false) => failure.hint("or save from another member with --member"),
            (true, true) => failure.hint(format!(
                "only the active server saves a snapshot, and only while its seal works; {}",
                check_hint(self.target)
            )),
        }
    }

    /// What can log in, which depends on whether there is a quorum.
    fn hint_credentials(&self, failure: Failure) -> Failure {
        match self.target.backend.profile().backups.format {
SnapshotFormat::Database => self.hint_etcd_credentials(failure),
SnapshotFormat::RaftArchive => failure.hint("give a token that may save snapshots with --token-file FILE"),
SnapshotFormat::ServerFiles => failure.hint(
                "the AdminServer requires all permissions on `/`: log in with --user and --password-file, or declare `host` \
                 and `data_dir` of the member in the config file, to copy its files",
),
}
    }

    fn hint_etcd_credentials(&self, failure: Failure) -> Failure {
        // Only a quorum that is known to be lost permits more: to stop a member of a healthy cluster would do harm.
        if self.quorum.state != QuorumState::Lost {
            return failure.hint(
                "a snapshot needs the root role: log in with --user root and --password-file, or give a client \
                 certificate with CN=root (--cert, --key)",
            );
        }
        failure
            .hint(
                "authentication is on, and without a quorum no password can log in. A client certificate with CN=root \
                 can (--cert, --key), where the servers run with --client-cert-auth",
            )
            .hint(
                "else stop a member and keep its database: DATA-DIR/member/snap/db; `quorate snapshot verify` checks it, and \
                 `quorate recover run --snapshot` begins with it",
            )
    }
}

pub(super) fn is_login_trouble(trouble: &Trouble) -> bool {
    matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied)
}
