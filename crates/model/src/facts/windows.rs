//! The same facts over another time.

use super::{Facts, LongerWindow, Member, NativeFacts, Observed};

impl Facts {
    pub fn count_longer_windows(&self) -> usize {
        let most = match &self.native {
            NativeFacts::Etcd(etcd) => etcd.members.iter().map(|member| member.longer_windows.len()).max(),
            NativeFacts::Zookeeper(zookeeper) => {
                zookeeper.members.iter().map(|member| member.longer_windows.len()).max()
            }
            NativeFacts::Consul(_) | NativeFacts::Vault(_) => None,
        };
        most.unwrap_or_default()
    }

    /// Puts the counters and latencies of each member's longer window with this index in the place of those since the last run.
    pub fn use_longer_window(&mut self, index: usize) {
        let members = &mut self.common.members;
        match &mut self.native {
            NativeFacts::Etcd(etcd) => {
                for native in &mut etcd.members {
                    replace_window(
                        native.longer_windows.get(index),
                        &mut native.window,
                        &native.endpoint,
                        members,
                    );
                }
            }
            NativeFacts::Zookeeper(zookeeper) => {
                for native in &mut zookeeper.members {
                    replace_window(
                        native.longer_windows.get(index),
                        &mut native.window,
                        &native.endpoint,
                        members,
                    );
                }
            }
            NativeFacts::Consul(_) | NativeFacts::Vault(_) => {}
        }
    }
}

fn replace_window<W: Clone>(
    longer: Option<&LongerWindow<W>>,
    counters: &mut Observed<W>,
    endpoint: &str,
    members: &mut [Member],
) {
    let Some(longer) = longer else { return };
    counters.clone_from(&longer.counters);
    for member in members.iter_mut().filter(|member| member.endpoint.as_deref() == Some(endpoint)) {
        member.log_sync.clone_from(&longer.log_sync);
        member.store_commit.clone_from(&longer.store_commit);
    }
}
