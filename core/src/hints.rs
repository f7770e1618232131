//! Errors of other modules as failures: their exit code, and what to do next.

use crate::backend::OpenError;
use crate::consent::ConsentError;
use crate::failure::{Failure, FailureKind};
use crate::lab::LabError;
use crate::offline::{RankError, Unrecognised};
use crate::probe::disk::DiskError;
use crate::quote;
use crate::snapshot::{OpenError as BackupError, SaveError};
use crate::transport::tls_files::{CA_FILE, TlsFileError};
use std::io;

impl From<TlsFileError> for Failure {
    fn from(error: TlsFileError) -> Self {
        let hint = match &error {
            TlsFileError::Unreadable { .. } => {
                "check the path (in the config file it is relative to that file) and its permissions"
            }
            TlsFileError::WrongContent { .. } => {
                "give a file in PEM, DER or base64 form, or a PKCS#12 or JKS store"
            }
            TlsFileError::Password { what: CA_FILE, .. } => {
                "give its password with --truststore-password-file FILE (or tls.truststore_password_file)"
            }
            TlsFileError::Password { .. } => {
                "give its password with --keystore-password-file FILE (or tls.keystore_password_file)"
            }
            TlsFileError::Encrypted { .. } => {
                "give its passphrase with --keystore-password-file FILE. If that does not open it, decrypt it with \
                 `openssl pkey -in KEY -out PLAINKEY` and give PLAINKEY"
            }
            TlsFileError::HalfAPair { .. } => {
                "give both --cert and --key (or tls.cert and tls.key), or one file with both as --cert"
            }
            TlsFileError::Mismatch { .. } => "give the key that the certificate was made with",
        };
        Failure::usage(error.to_string()).hint(hint)
    }
}

impl From<OpenError> for Failure {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Tls(error) => error.into(),
            other => Failure::usage(other.to_string()),
        }
    }
}

impl From<LabError> for Failure {
    fn from(error: LabError) -> Self {
        let kind = match &error {
            LabError::Exists { .. }
            | LabError::NotEmpty(_)
            | LabError::NotALab(_)
            | LabError::Newer { .. }
            | LabError::NotRoot { .. }
            | LabError::NotIsolated(_)
            | LabError::Busy(_) => FailureKind::Refused,
            LabError::Name(_)
            | LabError::NoSuchLab { .. }
            | LabError::WhichLab { .. }
            | LabError::NoSuchMember { .. }
            | LabError::Groups { .. }
            | LabError::PortRange(_)
            | LabError::Signal(_) => FailureKind::Usage,
            LabError::Server(_)
            | LabError::Homeless
            | LabError::NoFreePorts { .. }
            | LabError::Network { .. }
            | LabError::NotReady { .. }
            | LabError::Unstoppable { .. }
            | LabError::Interrupted
            | LabError::Certificates(_)
            | LabError::Io { .. } => FailureKind::Failed,
        };
        let hint = lab_hint(&error);
        let failure = Failure { kind, message: error.to_string(), hints: Vec::new() };
        hint.into_iter().fold(failure, Failure::hint)
    }
}

fn lab_hint(error: &LabError) -> Option<String> {
    let known = |what: &str, known: &[String]| {
        Some(if known.is_empty() {
            "make one with `quorate lab up etcd`".to_owned()
        } else {
            format!("known {what}: {}", known.join(", "))
        })
    };
    match error {
        LabError::Server(error) => Some(error.hint()),
        LabError::Exists { name, .. } => {
            let down = quote::command_line("quorate lab down", &[name]);
            Some(format!("take it down with `{down}`, or give another --name"))
        }
        LabError::Homeless => Some("set HOME, or XDG_STATE_HOME to an absolute path".into()),
        LabError::NotEmpty(_) => Some("give --dir an empty directory, or one that does not exist; `quorate lab down --dir` removes a kept lab".into()),
        LabError::Newer { .. } => Some("use the newer quorate for this lab, also to take it down".into()),
        LabError::NotALab(_) => Some("remove it yourself if it is of no use".into()),
        LabError::NoSuchLab { known: labs, .. } | LabError::WhichLab { known: labs } => known("labs", labs),
        LabError::NoSuchMember { known: members, .. } => known("members", members),
        LabError::Groups { .. } => Some("write groups such as 'n1,n2|n3', in quotes".into()),
        LabError::Signal(_) => Some("write a number such as 9, or a name such as TERM".into()),
        LabError::NotRoot { .. } => Some("run as root, or leave out --isolated".into()),
        LabError::NotIsolated(_) => {
            Some("make one with `quorate lab up etcd --isolated` (needs root)".into())
        }
        LabError::Busy(_) => Some("try again when it is done, or see `quorate lab status`".into()),
        LabError::NotReady { .. } => {
            Some("see the log above; --timeout gives a slow machine more time".into())
        }
        LabError::NoFreePorts { .. } => {
            Some("remove labs (`quorate lab status`, `quorate lab down`), or give more ports in QUORATE_LAB_PORTS".into())
        }
        LabError::Name(_)
        | LabError::PortRange(_)
        | LabError::Network { .. }
        | LabError::Unstoppable { .. }
        | LabError::Interrupted
        | LabError::Certificates(_)
        | LabError::Io { .. } => None,
    }
}

impl From<SaveError> for Failure {
    fn from(error: SaveError) -> Self {
        let failure = Failure::failed(error.to_string());
        match error {
            SaveError::Exists(_) => Failure { kind: FailureKind::Refused, ..failure }
                .hint("give another name, or pass --force to rename the existing file"),
            SaveError::NewerManifest(..) => {
                Failure { kind: FailureKind::Refused, ..failure }.hint("give another name")
            }
            SaveError::Link(_) => Failure { kind: FailureKind::Refused, ..failure }
                .hint("give the path that the link points to"),
            SaveError::Strange(_) => Failure { kind: FailureKind::Usage, ..failure },
            SaveError::NoSpace { .. } => failure.hint("free some space, or give a directory on another disk"),
            SaveError::Cut { .. }
            | SaveError::Digest(_)
            | SaveError::Incomplete(_)
            | SaveError::TooLong { .. }
            | SaveError::TooSlow { .. } => {
                failure.hint("nothing was saved; try again, or another member with --from")
            }
            SaveError::Damaged(_) => failure
                .hint("nothing was saved; save from another member with --from, and check this one's disk")
                .hint("to keep what it has as evidence, stop it and copy DATA-DIR/member"),
            SaveError::Trouble(_) | SaveError::Host(_) | SaveError::File { .. } => failure,
        }
    }
}

impl From<DiskError> for Failure {
    fn from(error: DiskError) -> Self {
        match &error {
            DiskError::Directory { .. } => {
                Failure::usage(error.to_string()).hint("give a writable directory on the disk to measure")
            }
            DiskError::NoSpace { .. } => Failure::failed(error.to_string())
                .hint("free some disk space, or use a smaller --size (1MiB gives 455 samples)"),
            DiskError::Call { .. } => Failure::failed(error.to_string()),
        }
    }
}

impl From<ConsentError> for Failure {
    fn from(denied: ConsentError) -> Self {
        let failure = Failure::refused(denied.to_string());
        match denied {
            ConsentError::NoTerminal => failure.hint("check with --dry-run first, then pass --yes"),
            ConsentError::NotConfirmed | ConsentError::Unreadable(_) => failure,
        }
    }
}

impl From<Unrecognised> for Failure {
    fn from(error: Unrecognised) -> Self {
        match &error {
            Unrecognised::Absent(_) => Failure::usage(error.to_string()),
            Unrecognised::Unreadable { error: cause, .. } => {
                let failure =
                    Failure { kind: FailureKind::Undecided, message: error.to_string(), hints: Vec::new() };
                match cause.kind() {
                    io::ErrorKind::PermissionDenied => {
                        failure.hint("run it as root, or as the user that the server runs as")
                    }
                    _ => failure,
                }
            }
            Unrecognised::Other { instead, .. } => {
                let failure = Failure::usage(error.to_string());
                match instead {
                    Some(instead) => failure.hint(format!("give {instead}")),
                    None => failure.hint(
                        "give a data directory, a directory of etcd's log files, a snapshot, or a database file",
                    ),
                }
            }
        }
    }
}

impl From<BackupError> for Failure {
    fn from(error: BackupError) -> Self {
        let message = error.to_string();
        match error {
            BackupError::Unrecognised(error) => error.into(),
            BackupError::Damaged { .. } => Failure::failed(message).hint("use another copy of it"),
            BackupError::Refused { .. } => {
                Failure::usage(message).hint("if you trust it, unpack it yourself, and give the backup in it")
            }
            BackupError::Scratch { .. } => {
                Failure { kind: FailureKind::Undecided, message, hints: Vec::new() }.hint(
                    "set TMPDIR to a directory that you can write and that has room for the unpacked backup",
                )
            }
        }
    }
}

impl From<RankError> for Failure {
    fn from(error: RankError) -> Self {
        match &error {
            RankError::Nothing | RankError::DifferentClusters(_) => {
                Failure::usage(error.to_string()).hint("give copies of one cluster only")
            }
            RankError::Contradiction { .. } => Failure::failed(error.to_string()).hint(
                "two clusters were made with one token and the same members; find out which one clients used",
            ),
        }
    }
}
