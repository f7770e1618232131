//! Connections to pods: through a port-forward, or directly if quorate runs in the cluster. A port-forward that fails says nothing about
//! the server.

use super::StatefulSetPods;
use super::pod::MemberPod;
use crate::deadline::Deadline;
use crate::dialer::{FarEnd, Network, connect_directly, reset_connection};
use crate::facts::{Reason, ServerActivity, Trouble, TroubleKind, is_among_hosts};
use crate::kubernetes::{ChannelReceiver, ChannelSender, Channels, Frame};
use async_trait::async_trait;
use std::net::IpAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const DATA_CHANNEL: u8 = 0;

/// The caller's deadline usually ends it sooner.
const OPEN_TIMEOUT: Duration = Duration::from_secs(30);

/// The kubelet reports a port that refuses, but not one that accepts. So the report is awaited: for a pod that is ready, and at most.
const SHORTEST_WAIT: Duration = Duration::from_millis(20);
const LONGEST_WAIT: Duration = Duration::from_millis(250);

/// A refusal is expected then, and a busy node must not make a server that has crashed look as if it listened.
const WAIT_AFTER_CRASH: Duration = Duration::from_secs(3);

/// After the server's end, for a client that still writes.
const LINGER: Duration = Duration::from_secs(1);

const PIECE_BYTES: usize = 32 << 10;

#[async_trait]
impl Network for StatefulSetPods {
    fn find_ip(&self, host: &str) -> Option<IpAddr> {
        self.list_pods().iter().find(|pod| is_among_hosts(&pod.hosts, host))?.find_ip()
    }

    async fn connect(&self, host: &str, port: u16, is_in_doubt: bool) -> Result<Box<dyn FarEnd>, Trouble> {
        let pods = self.refresh_pods().await;
        let Some(pod) = pods.iter().find(|pod| is_among_hosts(&pod.hosts, host)) else {
            return Err(describe_no_way(format!("{host} is not a pod of this cluster")));
        };
        let Some(ip) = pod.find_ip() else {
            return Err(self
                .describe_stopped(pod)
                .unwrap_or_else(|| describe_no_way(format!("the pod {} has no address", pod.name))));
        };
        let opened = match self.api.is_own_cluster {
            true => connect_directly(&ip.to_string(), port).await,
            false => self.open_forward(pod, port, is_in_doubt).await,
        };
        // The status of a pod is some seconds old, so it only explains a failure.
        opened.map_err(|trouble| match trouble.kind {
            TroubleKind::PermissionDenied => describe_no_way(trouble.detail.to_string()),
            _ => self.describe_stopped(pod).unwrap_or(trouble),
        })
    }

    /// containerd waits a second for the other direction to end.
    fn closes_late(&self) -> bool {
        !self.api.is_own_cluster
    }
}

fn describe_no_way(why: String) -> Trouble {
    Trouble::new(TroubleKind::HostUnreachable, why)
}

impl StatefulSetPods {
    /// `None` if its server runs.
    fn describe_stopped(&self, pod: &MemberPod) -> Option<Trouble> {
        let name = &pod.name;
        let down = |why| Some(Trouble::new(TroubleKind::ConnectionRefused, why));
        match pod.read_activity() {
            _ if !pod.exists => down(format!("the pod {name} does not exist")),
            _ if self.is_node_lost(pod) => Some(describe_no_way(format!(
                "the node {} does not report",
                pod.find_node().unwrap_or_default()
            ))),
            ServerActivity::Running => None,
            _ => down(format!("the pod {name} is {}", pod.describe_state())),
        }
    }

    async fn open_forward(
        &self,
        pod: &MemberPod,
        port: u16,
        is_in_doubt: bool,
    ) -> Result<Box<dyn FarEnd>, Trouble> {
        let began = Deadline::after(OPEN_TIMEOUT);
        let opened = self
            .api
            .open_channels(&self.pod_path(&pod.name, &format!("portforward?ports={port}")), began)
            .await;
        let Channels { sender, receiver } = opened.map_err(|trouble| match trouble.kind {
            TroubleKind::PermissionDenied => {
                Trouble::new(trouble.kind, Reason::about("no port-forward", &trouble.detail))
            }
            _ => describe_no_way(format!("no port-forward: {}", trouble.detail)),
        })?;
        let mut from_pod = PodReader { receiver, has_begun: [false; 2], early: None };
        let wait = match pod.is_ready() {
            // A busy node takes longer for both.
            true => Duration::from_secs_f64(began.elapsed_ms() / 2000.0).clamp(SHORTEST_WAIT, LONGEST_WAIT),
            false if pod.find_last_run().is_some() && pod.read_activity() != ServerActivity::Running => {
                WAIT_AFTER_CRASH
            }
            false => LONGEST_WAIT,
        };
        if is_in_doubt {
            match Deadline::after(wait).run(from_pod.read()).await {
                Some(PodMessage::Failure(why)) => return Err(explain_failure(pod, port, &why)),
                Some(PodMessage::Broken) => {
                    return Err(describe_no_way("no port-forward: its connection broke".into()));
                }
                early => from_pod.early = early,
            }
        }
        Ok(Box::new(PortForward { sender, from_pod }))
    }
}

/// The runtime connects to the pod's loopback. A server that listens only at the pod's address refuses that too.
fn explain_failure(pod: &MemberPod, port: u16, why: &str) -> Trouble {
    match (why.contains("connection refused"), pod.server.loopback_ports.contains(&port)) {
        (true, true) => Trouble::new(TroubleKind::ConnectionRefused, "nothing listens on that port"),
        (true, false) => describe_no_way(format!(
            "a port-forward reaches only the pod's loopback, and nothing listens on port {port} there"
        )),
        (false, _) => {
            describe_no_way(format!("no port-forward: {}", why.chars().take(300).collect::<String>()))
        }
    }
}

enum PodMessage {
    Data(Vec<u8>),
    Failure(String),
    Closed,
    Broken,
}

struct PodReader {
    receiver: ChannelReceiver,
    /// The first message of each channel is the port.
    has_begun: [bool; 2],
    early: Option<PodMessage>,
}

impl PodReader {
    async fn read(&mut self) -> PodMessage {
        if let Some(early) = self.early.take() {
            return early;
        }
        loop {
            match self.receiver.receive().await {
                Frame::Data(channel @ 0..=1, _) if !self.has_begun[usize::from(channel)] => {
                    self.has_begun[usize::from(channel)] = true
                }
                Frame::Data(DATA_CHANNEL, bytes) => return PodMessage::Data(bytes),
                Frame::Data(_, why) => {
                    return PodMessage::Failure(String::from_utf8_lossy(&why).into_owned());
                }
                Frame::Closed => return PodMessage::Closed,
                Frame::Broken => return PodMessage::Broken,
            }
        }
    }
}

struct PortForward {
    sender: ChannelSender,
    from_pod: PodReader,
}

#[async_trait]
impl FarEnd for PortForward {
    async fn relay(self: Box<Self>, mut client: TcpStream) -> bool {
        let PortForward { mut sender, mut from_pod } = *self;
        let (mut from_client, mut to_client) = client.split();
        let mut has_answered = false;
        let is_whole = {
            // It reads on after the pod's end: unread bytes would reset the connection, and the client would lose its answer.
            let upload = async {
                let mut piece = vec![0; PIECE_BYTES];
                let mut is_open = true;
                while let Ok(count @ 1..) = from_client.read(&mut piece).await {
                    is_open = is_open && sender.send(DATA_CHANNEL, &piece[..count]).await;
                }
            };
            let download = async {
                loop {
                    match from_pod.read().await {
                        PodMessage::Data(bytes) if to_client.write_all(&bytes).await.is_ok() => {
                            has_answered = true
                        }
                        // A write to a server that has answered and closed is such a failure.
                        PodMessage::Failure(_) | PodMessage::Closed => {
                            return to_client.shutdown().await.is_ok();
                        }
                        PodMessage::Data(_) | PodMessage::Broken => return false,
                    }
                }
            };
            tokio::pin!(upload);
            tokio::select! {
                () = &mut upload => true,
                is_whole = download => {
                    if is_whole {
                        Deadline::after(LINGER).run(upload).await;
                    }
                    is_whole
                }
            }
        };
        if !is_whole {
            reset_connection(&client);
        }
        drop(client);
        Deadline::after(LINGER).run(sender.close()).await;
        has_answered
    }
}
