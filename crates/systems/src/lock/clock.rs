//! The clock that goes on while the machine is suspended, as the clocks of the servers do.

use super::deadline::BootTime;
use crate::os;
use rustix::time::{Timespec, clock_gettime};
use std::io;
use std::os::fd::AsFd;
use std::time::Duration;
use tokio::net::unix::pipe::Receiver;

/// The time since this machine started.
pub fn boot_time() -> BootTime {
    let now = clock_gettime(os::BOOT_CLOCK);
    BootTime::new(Duration::new(now.tv_sec.unsigned_abs(), u32::try_from(now.tv_nsec).unwrap_or_default()))
}

/// Wakes at a time of this clock: after a suspend at once. The descriptor of a timer is read like a pipe.
pub struct BootTimer(Option<Receiver>);

/// Without a timer of the kernel, a suspend is noticed after this time.
const POLL_PAUSE: Duration = Duration::from_millis(100);

impl BootTimer {
    pub fn new() -> io::Result<BootTimer> {
        if !os::IS_LINUX {
            return Ok(BootTimer(None));
        }
        let timer = os::create_boot_timer()?;
        Receiver::from_owned_fd_unchecked(timer).map(Some).map(BootTimer)
    }

    /// One wait at a time: another one replaces it.
    pub async fn wait_until(&self, at: BootTime) {
        let Some(timer) = &self.0 else {
            while let Some(rest) = at.since_boot().checked_sub(boot_time().since_boot()) {
                tokio::time::sleep(rest.min(POLL_PAUSE)).await;
            }
            return;
        };
        // A time of zero would switch the timer off.
        let at = at.since_boot().max(Duration::from_nanos(1));
        let at = Timespec { tv_sec: at.as_secs().cast_signed(), tv_nsec: at.subsec_nanos().into() };
        if os::set_boot_timer(timer.as_fd(), at).is_err() {
            return;
        }
        while timer.readable().await.is_ok() {
            let mut expirations = [0; 8];
            match timer.try_read(&mut expirations) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                _ => return,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_timer_wakes_in_time_and_can_be_set_again() {
        for timer in [BootTimer::new().expect("a timer"), BootTimer(None)] {
            let began = boot_time();
            timer.wait_until(began.before(Duration::from_secs(1))).await;
            let long = timer.wait_until(began.after(Duration::from_secs(60)));
            assert!(tokio::time::timeout(Duration::from_millis(10), long).await.is_err());
            timer.wait_until(began.after(Duration::from_millis(50))).await;
            let took = boot_time().since_boot() - began.since_boot();
            assert!(took >= Duration::from_millis(50) && took < Duration::from_secs(10), "{took:?}");
        }
    }
}
