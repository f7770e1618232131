//! The login with Kerberos. The library `krb5` has the messages and all cryptography; README.md says what of it is used, and why.

mod error;
mod kdcs;
mod sources;
mod tickets;
#[cfg(test)]
mod vectors;
mod exchange;

pub(super) use exchange::{ExchangeEnd, log_in};
pub(super) use tickets::{Ticket, fetch_ticket, keep_ticket_fresh};
