//! The WebSockets of `port-forward` and `exec`. Each message begins with the number of its channel. kube's own readers end in the
//! same way after a broken connection as after a closed one, so they cannot tell a cut answer from a whole one.

use super::throttle::{Backoff, read_pause_of_error};
use super::{ApiServer, Method, build_request, classify_client_error, run_request};
use crate::deadline::Deadline;
use crate::diagnostic::Activity;
use crate::facts::Trouble;
use futures_util::{Sink, SinkExt, Stream, StreamExt};
use std::pin::Pin;
use tokio_tungstenite::tungstenite::{Error, Message};

pub struct Channels {
    pub sender: ChannelSender,
    pub receiver: ChannelReceiver,
}

pub struct ChannelSender(Pin<Box<dyn Sink<Message, Error = Error> + Send>>);

pub struct ChannelReceiver(Pin<Box<dyn Stream<Item = Result<Message, Error>> + Send>>);

#[derive(Debug, PartialEq, Eq)]
pub enum Frame {
    /// The channel, and bytes: never none.
    Data(u8, Vec<u8>),
    /// The other side has sent everything.
    Closed,
    Broken,
}

impl ApiServer {
    pub async fn open_channels(&self, path: &str, deadline: Deadline) -> Result<Channels, Trouble> {
        let mut backoff = Backoff::new(deadline);
        let connection = loop {
            let request = build_request(Method::GET, path, Vec::new())?;
            let activity = Activity::begin(|| {
                format!("request {} Kubernetes {}", request.method(), request.uri().path())
            });
            let client = self.client.clone();
            let opened = run_request(async move { Ok(client.connect(request).await) }, deadline).await;
            let wanted = opened.as_ref().ok().and_then(|answer| read_pause_of_error(answer.as_ref().err()?));
            let opened = activity.end_with(opened.and_then(|answer| answer.map_err(classify_client_error)));
            if !backoff.wait(wanted).await {
                break opened?;
            }
        };
        let (sink, stream) = connection.into_stream().split();
        Ok(Channels { sender: ChannelSender(Box::pin(sink)), receiver: ChannelReceiver(Box::pin(stream)) })
    }
}

impl ChannelSender {
    /// False if the connection has ended.
    pub async fn send(&mut self, channel: u8, bytes: &[u8]) -> bool {
        self.0.send(Message::binary([&[channel], bytes].concat())).await.is_ok()
    }

    pub async fn close(&mut self) {
        // It may have ended already.
        let _ = self.0.close().await;
    }
}

impl ChannelReceiver {
    pub async fn receive(&mut self) -> Frame {
        loop {
            match self.0.next().await {
                Some(Ok(Message::Binary(bytes))) if bytes.len() > 1 => {
                    return Frame::Data(bytes[0], bytes[1..].to_vec());
                }
                Some(Ok(Message::Close(_))) => return Frame::Closed,
                Some(Ok(_)) => {}
                Some(Err(_)) | None => return Frame::Broken,
            }
        }
    }
}
