//! What the files of operations and conditions have in common.

pub(super) use super::condition::{Condition, Scope, ScriptContext};
pub(super) use super::driver::{
    LiveDriver, POLL_INTERVAL, QUERY_TIMEOUT, SERVER_TIMEOUT, TRANSFER_TIMEOUT, met_or, try_endpoints,
};
pub(super) use super::executor::CheckResult;
#[cfg(test)]
pub(super) use super::model::ModelState;
pub(super) use super::operation::{Operation, Resource};
pub(super) use super::part::{is_whole, join_part, path_in_part};
pub(super) use super::shell::{
    chain_words, decimal_id, format_mode, function_call, owner_and_mode, path_text, to_argv,
};
pub(super) use super::supervisor::{Delay, met_unless};
pub(super) use super::variants::variants;
pub(super) use crate::consent::Consent;
pub(super) use crate::error::{ErrorChain, ErrorContext, bail, format_err};
pub(super) use crate::host::{FileContent, Host};
pub(super) use crate::plan::{LOCAL_HOST, MemberRef, Ownership};
pub(super) use crate::transport::Deadline;
pub(super) use async_trait::async_trait;
pub(super) use schemars::JsonSchema;
pub(super) use serde::{Deserialize, Serialize};
pub(super) use std::path::{Path, PathBuf};
