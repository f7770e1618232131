//! The machines that a plan works on. Each is opened once, so that it logs in once.

use super::HostSpec;
use crate::host::local::LocalHost;
use crate::host::ssh::{SshHost, SshOptions};
use crate::host::{Host, HostError};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

/// The default of `--host-timeout`.
pub const HOST_TIMEOUT: Duration = Duration::from_secs(20);

pub struct Hosts {
    /// The least time for a login, and for each query.
    timeout: Duration,
    /// By their ssh destination.
    remote: RefCell<BTreeMap<String, Rc<dyn Host>>>,
}

impl Hosts {
    pub fn new(timeout: Duration) -> Hosts {
        Hosts { timeout, remote: RefCell::default() }
    }

    /// Connects to nothing.
    pub(crate) fn open(&self, spec: &HostSpec) -> Result<Rc<dyn Host>, HostError> {
        let HostSpec::Ssh(destination) = spec else { return Ok(Rc::new(LocalHost)) };
        let mut remote = self.remote.borrow_mut();
        if let Some(host) = remote.get(destination) {
            return Ok(Rc::clone(host));
        }
        let options = SshOptions { host_timeout: Some(self.timeout), ..SshOptions::default() };
        let host: Rc<dyn Host> = Rc::new(SshHost::new(destination, options)?);
        remote.insert(destination.clone(), Rc::clone(&host));
        Ok(host)
    }
}
