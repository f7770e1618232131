//! What the folder of a system provides. Its plain properties are in its `Profile`.

use crate::backend::{Backend, OpenError};
use crate::discovery::Discovery;
use crate::facts::BackendKind;
use crate::lab::member::LabServer;
use crate::lock::LockService;
use crate::target::Target;

pub(crate) trait System: Sync {
    /// Reads the TLS files of the target; does not connect.
    fn open(&self, target: &Target) -> Result<Box<dyn Backend>, OpenError>;

    /// Opens the target's lock service without connecting. A system without locks refuses here.
    fn open_locks(&self, target: &Target) -> Result<Box<dyn LockService>, OpenError>;

    fn discovery(&self) -> &dyn Discovery;

    fn lab(&self) -> &dyn LabServer;
}

pub(crate) fn find_system(kind: BackendKind) -> &'static dyn System {
    match kind {
        BackendKind::Etcd => &crate::etcd::EtcdSystem,
        BackendKind::Zookeeper => &crate::zookeeper::ZookeeperSystem,
        BackendKind::Consul => &crate::consul::ConsulSystem,
        BackendKind::Vault => &crate::vault::VaultSystem,
    }
}
