//! The shop's list of nodes, with its open connections: what a load balancer is for others.
//!
//! Orders take turns at the nodes. A node that broke off a call, refused a connection, or said that it stops gets none until its
//! `/readyz` answers 200, as the manual asks of a load balancer: a starting node takes connections, and answers every order with 503.

use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use tokio::time::{sleep, timeout};

use super::limits::CONNECT_WITHIN;
use super::line::Line;
use holdfast_harness::limits::{AVOID_DEAD_NODE, POLL_EVERY};

/// The nodes that get orders.
#[derive(Debug)]
pub(super) struct Pool {
    nodes: Mutex<Nodes>,
}

#[derive(Debug, Default)]
struct Nodes {
    places: Vec<Place>,
    turn: usize,
}

#[derive(Debug)]
struct Place {
    api: SocketAddr,
    idle: Vec<Line>,
    /// When to ask whether the node is ready again. None while it is.
    avoided_until: Option<Instant>,
}

impl Pool {
    pub(super) fn new(apis: &[SocketAddr]) -> Pool {
        let pool = Pool { nodes: Mutex::default() };
        pool.list(apis);
        pool
    }

    /// From now on the orders go to these nodes.
    pub(super) fn list(&self, apis: &[SocketAddr]) {
        let mut nodes = self.lock();
        nodes.places.retain(|place| apis.contains(&place.api));
        for &api in apis {
            if !nodes.places.iter().any(|place| place.api == api) {
                nodes.places.push(Place { api, idle: Vec::new(), avoided_until: None });
            }
        }
    }

    /// A connection to the node whose turn it is, another one than `last` if possible. To a node that cannot be reached nothing is sent:
    /// the next one gets the order. Returns when one can be reached.
    pub(super) async fn take(&self, last: Option<SocketAddr>) -> (SocketAddr, Line) {
        loop {
            let Some((api, idle)) = self.next(last) else {
                sleep(POLL_EVERY).await;
                continue;
            };
            if let Some(line) = idle {
                return (api, line);
            }
            match timeout(CONNECT_WITHIN, self.connect(api)).await {
                Ok(Some(line)) => return (api, line),
                _ => self.avoid(api),
            }
        }
    }

    /// A new connection, unless the node is down or has not been ready since it failed.
    async fn connect(&self, api: SocketAddr) -> Option<Line> {
        let mut line = Line::open(api).await.ok()?;
        if self.lock().place(api)?.avoided_until.is_some() {
            let health = line.exchange(b"GET /readyz HTTP/1.1\r\nHost: holdfast\r\n\r\n").await.ok()?;
            if health.status != 200 || health.closes {
                return None;
            }
            self.lock().place(api)?.avoided_until = None;
        }
        Some(line)
    }

    /// Keeps a connection for the next order.
    pub(super) fn give_back(&self, api: SocketAddr, line: Line) {
        if let Some(place) = self.lock().place(api) {
            place.idle.push(line);
        }
    }

    /// Sends nothing to this node for a moment.
    pub(super) fn avoid(&self, api: SocketAddr) {
        if let Some(place) = self.lock().place(api) {
            place.idle.clear();
            place.avoided_until = Some(Instant::now() + AVOID_DEAD_NODE);
        }
    }

    fn next(&self, last: Option<SocketAddr>) -> Option<(SocketAddr, Option<Line>)> {
        let (mut nodes, now) = (self.lock(), Instant::now());
        nodes.turn = nodes.turn.wrapping_add(1);
        let is_good = |place: &Place| place.avoided_until.is_none_or(|until| until <= now);
        let good: Vec<usize> = (0..nodes.places.len()).filter(|&at| is_good(&nodes.places[at])).collect();
        let others: Vec<usize> = good.iter().copied().filter(|&at| Some(nodes.places[at].api) != last).collect();
        let among = if others.is_empty() { good } else { others };
        let at = *among.get(nodes.turn % among.len().max(1))?;
        let place = &mut nodes.places[at];
        let idle = std::iter::from_fn(|| place.idle.pop()).find(Line::is_open);
        Some((place.api, idle))
    }

    fn lock(&self) -> MutexGuard<'_, Nodes> {
        self.nodes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Nodes {
    fn place(&mut self, api: SocketAddr) -> Option<&mut Place> {
        self.places.iter_mut().find(|place| place.api == api)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(port: u16) -> SocketAddr {
        ([127, 0, 0, 1], port).into()
    }

    fn next(pool: &Pool, last: Option<u16>) -> Option<u16> {
        pool.next(last.map(at)).map(|(api, _)| api.port())
    }

    #[test]
    fn a_retry_goes_to_another_node_and_orders_take_turns() {
        let pool = Pool::new(&[at(1), at(2), at(3)]);
        let turns: Vec<_> = (0..3).map(|_| next(&pool, None)).collect();
        assert!([1, 2, 3].iter().all(|port| turns.contains(&Some(*port))), "{turns:?}");
        assert!((0..9).all(|_| next(&pool, Some(2)) != Some(2)));
    }

    #[test]
    fn an_avoided_node_gets_nothing_and_the_only_good_one_gets_its_retries_too() {
        let pool = Pool::new(&[at(1), at(2)]);
        pool.avoid(at(1));
        assert!((0..9).all(|_| next(&pool, Some(2)) == Some(2)));
        pool.avoid(at(2));
        assert_eq!(next(&pool, None), None);
        pool.list(&[at(2), at(3)]);
        assert_eq!(next(&pool, None), Some(3));
    }
}
