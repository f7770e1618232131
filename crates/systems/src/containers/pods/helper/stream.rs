//! The connection to a helper: an exec in its container.

use crate::error::{ErrorChain, format_err};
use crate::host::volumes::HelperStream;
use crate::kubernetes::{Channels, Frame};
use async_trait::async_trait;
use serde_json::Value;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

pub(super) struct ExecStream {
    pub(super) channels: Channels,
    pub(super) is_ended: Arc<AtomicBool>,
}

const STDIN: u8 = 0;
const STDOUT: u8 = 1;
const BROKEN: &str = "the connection to its helper broke";

#[async_trait]
impl HelperStream for ExecStream {
    async fn send(&mut self, bytes: &[u8]) -> Result<(), ErrorChain> {
        if self.channels.sender.send(STDIN, bytes).await { Ok(()) } else { Err(ErrorChain::msg(BROKEN)) }
    }

    async fn receive(&mut self) -> Result<Vec<u8>, ErrorChain> {
        match self.channels.receiver.receive().await {
            Frame::Data(STDOUT, bytes) => Ok(bytes),
            Frame::Data(_, status) => {
                let status: Value = serde_json::from_slice(&status).unwrap_or_default();
                Err(format_err!(
                    "its helper has ended: {}",
                    status["message"].as_str().unwrap_or("it gave no message")
                ))
            }
            Frame::Closed | Frame::Broken => Err(ErrorChain::msg(BROKEN)),
        }
    }

    fn is_outdated(&self) -> bool {
        self.is_ended.load(Ordering::Relaxed)
    }
}
