//! A shipper of a system without locks. It saves only full snapshots, so a second one would only save them twice.
use super::outbox::Outbox;
use super::{Follower, Progress};
use crate::failure::Failure;
use crate::interrupt;
use crate::lock::LockRequest;

impl Follower {
    pub(super) async fn run_unelected(&self, request: &LockRequest, outbox: &Outbox) -> Result<(), Failure> {
        (self.notify)(&format!("writing to {}", self.repository.place()));
        let mut follower = self.clone();
        while !interrupt::is_requested() {
            if let Ok(Some(recipients)) = follower.find_new_recipients() {
                follower.recipients = recipients;
            }
            let progress = &Progress::new();
            tokio::select! {
                ended = follower.lead(progress, outbox) => ended?,
                target = follower.wait_for_new_login(request) => follower.target = target,
                () = interrupt::wait_for_ctrl_c_or_term() => break,
            }
        }
        Ok(())
    }
}
