//! Whether alarms and permissions let a write through, as etcd's `etcdserver/apply/` decides it.

use super::super::wal::request::{Header, KeyRange, Request, RequestOp, Txn};
use super::access::{Access, CORRUPT, NO_SPACE, Right};
use super::log::{KeySpan, Write, as_write, list_puts, list_writes};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Permit {
    Yes,
    No,
    /// Older servers check neither nested transactions nor the leases and previous values of puts in a transaction. No file says
    /// which patch release the server had.
    OnlyByOlderServers,
}

/// `leased` gives the keys of a lease. It is asked only where they matter.
pub(super) fn judge_request(
    access: &Access,
    request: &Request,
    leased: &dyn Fn(i64) -> Vec<Vec<u8>>,
) -> Permit {
    let header = request.header.clone().unwrap_or_default();
    let user = User { access, header: &header, leased };
    let passes = |is_strict: bool| {
        let mut operations = request.txn.iter().flat_map(|txn| txn.success.iter().chain(&txn.failure));
        let needs_space = request.put.is_some()
            || operations.any(|one| one.put.is_some())
            || is_strict && list_puts(request).next().is_some();
        !access.has_alarm(CORRUPT)
            && !(needs_space && access.has_alarm(NO_SPACE))
            && (!access.is_enabled || user.may_request(request, is_strict))
    };
    match () {
        _ if passes(true) => Permit::Yes,
        _ if passes(false) => Permit::OnlyByOlderServers,
        _ => Permit::No,
    }
}

struct User<'a> {
    access: &'a Access,
    header: &'a Header,
    leased: &'a dyn Fn(i64) -> Vec<Vec<u8>>,
}

impl User<'_> {
    fn may_request(&self, request: &Request, is_strict: bool) -> bool {
        match &request.txn {
            Some(txn) => self.may_run(txn, is_strict),
            None => {
                list_writes(request).iter().all(|write| self.may_write(write, true))
                    && request.delete_range.as_ref().is_none_or(|delete| self.may_read_previous(delete))
            }
        }
    }

    fn may_run(&self, txn: &Txn, is_strict: bool) -> bool {
        let may_do = |operation: &RequestOp| {
            operation.range.as_ref().is_none_or(|range| self.may_read(&range.key, &range.range_end))
                && as_write(operation).is_none_or(|write| self.may_write(&write, is_strict))
                && operation.delete_range.as_ref().is_none_or(|delete| self.may_read_previous(delete))
                && operation.txn.as_ref().is_none_or(|nested| !is_strict || self.may_run(nested, true))
        };
        txn.compare.iter().all(|one| self.may_read(&one.key, &one.range_end))
            && txn.success.iter().chain(&txn.failure).all(may_do)
    }

    fn may_write(&self, write: &Write<'_>, is_strict: bool) -> bool {
        let permits = |span: KeySpan<'_>| self.access.permits(self.header, Right::Write, span);
        let owns_lease = |lease: i64| {
            lease == 0
                || self.access.is_admin(self.header)
                || (self.leased)(lease).iter().all(|key| permits(KeySpan::of_key(key)))
        };
        match write {
            Write::Put(put) => {
                let may_read = !put.returns_previous || self.may_read(&put.key, &[]);
                permits(KeySpan::of_key(&put.key)) && (!is_strict || may_read && owns_lease(put.lease))
            }
            Write::Delete(span) => permits(*span),
            Write::Revoke(lease) => owns_lease(*lease),
        }
    }

    fn may_read_previous(&self, delete: &KeyRange) -> bool {
        delete.returns_previous == 0 || self.may_read(&delete.key, &delete.range_end)
    }

    fn may_read(&self, key: &[u8], range_end: &[u8]) -> bool {
        self.access.permits(self.header, Right::Read, KeySpan { key, range_end })
    }
}
