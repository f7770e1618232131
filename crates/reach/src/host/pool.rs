//! The machines that a plan works on. Each is opened once, so that it logs in once.

use super::HostSpec;
use crate::host::local::LocalHost;
use crate::host::ssh::{SshHost, SshOptions};
use crate::host::volumes::VolumeHosts;
use crate::host::{Host, HostError};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

/// The default of `--host-timeout`.
pub const HOST_TIMEOUT: Duration = Duration::from_secs(20);

pub struct Hosts {
    /// The least time for a login, and for each query.
    timeout: Duration,
    remote: RefCell<BTreeMap<HostSpec, Rc<dyn Host>>>,
    volumes: Option<Arc<VolumeHosts>>,
    is_for_one_look: bool,
}

impl Hosts {
    pub fn new(timeout: Duration) -> Hosts {
        Hosts { timeout, remote: RefCell::default(), volumes: None, is_for_one_look: false }
    }

    /// See [`SshHost::for_one_look`]. Not for a run, which must notice a host that comes back.
    pub fn for_one_look(timeout: Duration) -> Hosts {
        Hosts { is_for_one_look: true, ..Hosts::new(timeout) }
    }

    pub fn timeout(&self) -> Duration {
        self.timeout
    }

    /// A cluster in pods or containers needs these volume hosts.
    #[must_use]
    pub fn with_volumes(self, volumes: Option<Arc<VolumeHosts>>) -> Hosts {
        Hosts { volumes, ..self }
    }

    /// Opening a host does not connect to it.
    pub fn open(&self, spec: &HostSpec) -> Result<Rc<dyn Host>, HostError> {
        let destination = match (spec, &self.volumes) {
            (HostSpec::Local, _) => return Ok(Rc::new(LocalHost)),
            (HostSpec::Ssh(destination) | HostSpec::SshSudo(destination), _) => destination,
            (HostSpec::Container(name), Some(volumes)) => return Ok(Rc::new(volumes.open(name))),
            (HostSpec::Container(name), None) => return Err(super::refuse_without_platform(name)),
        };
        let mut remote = self.remote.borrow_mut();
        if let Some(host) = remote.get(spec) {
            return Ok(Rc::clone(host));
        }
        let options =
            SshOptions { host_timeout: Some(self.timeout), sudo: spec.uses_sudo(), ..SshOptions::default() };
        let host = SshHost::new(destination, options)?;
        let host: Rc<dyn Host> = Rc::new(if self.is_for_one_look { host.for_one_look() } else { host });
        remote.insert(spec.clone(), Rc::clone(&host));
        Ok(host)
    }
}
