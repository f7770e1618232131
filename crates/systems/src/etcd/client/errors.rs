//! The errors of etcd on which quorate decides. gRPC's codes do not tell them apart, so they are known by their words
//! (api/v3rpc/rpctypes/error.go).

use crate::facts::Trouble;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EtcdError {
    Compacted,
    FutureRevision,
    NoSpace,
    LeaseNotFound,
    AuthNotEnabled,
    /// A wrong user or password.
    AuthFailed,
    NotForLearner,
    TooManyOperations,
    RequestTooLarge,
    /// gRPC refuses what is much larger before etcd sees it.
    MessageTooLarge,
    /// The response exceeds quorate's own limit.
    AnswerTooLarge,
}

impl EtcdError {
    pub fn is_cause_of(self, trouble: &Trouble) -> bool {
        trouble.detail.as_str().contains(match self {
            EtcdError::Compacted => "required revision has been compacted",
            EtcdError::FutureRevision => "required revision is a future revision",
            EtcdError::NoSpace => "database space exceeded",
            EtcdError::LeaseNotFound => "lease not found",
            EtcdError::AuthNotEnabled => "authentication is not enabled",
            EtcdError::AuthFailed => "authentication failed",
            EtcdError::NotForLearner => "not supported for learner",
            EtcdError::TooManyOperations => "too many operations in txn request",
            EtcdError::RequestTooLarge => "request is too large",
            EtcdError::MessageTooLarge => "message larger than max",
            EtcdError::AnswerTooLarge => "message length too large",
        })
    }
}
