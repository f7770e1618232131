//! ZooKeeper logs who connects to its election port, and then the failure of that connection without an address. Other threads can
//! write between the two lines (QuorumCnxManager).

const ACCEPTED: &str = "Received connection request";
const FAILED: &str = "Exception reading or writing challenge";

/// The last one that has connected to the election port.
#[derive(Debug, Default)]
pub(crate) struct ElectionCaller {
    is_probe: bool,
}

impl ElectionCaller {
    /// Returns whether the line is about a probe of quorate. `names_probe`: the line itself shows that.
    pub(crate) fn attribute_line(&mut self, text: &str, names_probe: bool) -> bool {
        if self.is_probe != names_probe && text.contains(ACCEPTED) {
            self.is_probe = names_probe;
        }
        names_probe || self.is_probe && text.contains(FAILED)
    }
}
