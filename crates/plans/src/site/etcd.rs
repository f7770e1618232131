//! What only the place of an etcd member has.

use crate::discovery::EtcdPeerUrls;
use crate::facts::{Observed, Quota};
use std::path::PathBuf;

#[derive(Debug, Clone)]
pub struct EtcdSite {
    /// `etcdutl` or `etcdctl` of the server's minor version there, with its version.
    pub tool: Observed<(PathBuf, String)>,
    /// What etcd is started with there, if its process or its unit shows that.
    pub quota: Option<Quota>,
    /// Whether etcd takes the name in a client certificate as a login; known in the same way.
    pub client_cert_auth: Option<bool>,
    /// Known in the same way.
    pub peers: EtcdPeerUrls,
    /// The image of its static pod, if the tool was not found.
    pub image: Option<String>,
}

impl Default for EtcdSite {
    fn default() -> EtcdSite {
        EtcdSite {
            tool: Observed::unknown("its host was not queried"),
            quota: None,
            client_cert_auth: None,
            peers: EtcdPeerUrls::default(),
            image: None,
        }
    }
}
