//! The connections of clients. When there are too many, the client with the most idle ones loses its oldest.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::rc::Rc;
use tokio::task::JoinHandle;

struct Connection {
    client: IpAddr,
    /// Whether an answer is being prepared for it.
    is_busy: Rc<Cell<bool>>,
    task: JoinHandle<()>,
}

pub(super) struct Connections {
    limit: usize,
    /// The open connections, oldest first.
    open: Vec<Connection>,
}

impl Connections {
    pub(super) fn new(limit: usize) -> Connections {
        Connections { limit, open: Vec::new() }
    }

    /// Returns whether another connection was closed for it.
    pub(super) fn add(&mut self, client: IpAddr, is_busy: Rc<Cell<bool>>, task: JoinHandle<()>) -> bool {
        self.open.retain(|connection| !connection.task.is_finished());
        self.open.push(Connection { client, is_busy, task });
        if self.open.len() <= self.limit {
            return false;
        }
        // By the client: how many are idle, and the place of the oldest.
        let mut idle = BTreeMap::<IpAddr, (usize, usize)>::new();
        for (at, connection) in
            self.open.iter().enumerate().filter(|(_, connection)| !connection.is_busy.get())
        {
            idle.entry(connection.client).or_insert((0, at)).0 += 1;
        }
        if let Some((_, at)) = idle.into_values().max_by_key(|(count, at)| (*count, std::cmp::Reverse(*at))) {
            self.open.remove(at).task.abort();
        }
        true
    }
}
