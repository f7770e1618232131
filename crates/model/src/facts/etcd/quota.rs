use super::{EtcdMember, EtcdStatus};
use crate::facts::Observed;

/// etcd server/storage/quota.go: DefaultQuotaBytes.
const DEFAULT_QUOTA: u64 = 2 << 30;

/// A member's limit on its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Quota {
    Bytes(u64),
    /// A negative setting: the file may grow until the disk is full.
    Disabled,
}

impl EtcdMember {
    /// Takes the quota from Status where that is correct (3.6.6 and later), and otherwise from the metrics.
    pub fn quota(&self, status: &EtcdStatus) -> Observed<Quota> {
        let numbers: Vec<u32> = status.version.split('.').map_while(|number| number.parse().ok()).collect();
        let number = match status.quota.filter(|_| numbers >= vec![3, 6, 6]) {
            Some(quota) => Observed::Known(quota as f64),
            None => self
                .metrics
                .and_then(|m| Observed::from_option(m.quota, "this version publishes no such metric")),
        };
        number.map(|bytes| Quota::from_setting(*bytes))
    }
}

impl Quota {
    /// Interprets the value of `--quota-backend-bytes`, which is 0 by default.
    pub fn from_setting(bytes: f64) -> Quota {
        match bytes {
            negative if negative < 0.0 => Quota::Disabled,
            0.0 => Quota::Bytes(DEFAULT_QUOTA),
            bytes => Quota::Bytes(bytes as u64),
        }
    }
}
