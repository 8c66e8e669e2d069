//! Connections that are accepted, but wait until the node has finished the work that it has begun.
//!
//! A handshake and a refusal cost as much as a sale. A node that started every connection at once would spend twice its capacity on
//! refusals alone. The kernel's backlog could hold the crowd for free, but a shop and a health check would wait there too. So the listener
//! accepts all within its budget, and looks at the first bytes. Until its turn a connection is a bare socket, without a task or a timer.
//!
//! | module | holds |
//! |---|---|
//! | `budget` | how many connections are accepted |
//! | `pace` | how many connections start |
//! | `queues` | which one starts next |

mod budget;
mod pace;
mod queues;

use std::collections::VecDeque;
use std::io;
use std::net::{IpAddr, TcpStream};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU64, AtomicUsize};

use tokio::sync::OwnedSemaphorePermit;
use tokio::time::Instant;

pub(crate) use self::budget::{Budget, processor_time};
pub(crate) use self::pace::{Allowance, Load, Pace};
use self::queues::Queues;
use crate::clients::Role;
use crate::limits::{FIRST_BYTES, LOOKS_AT_NEWCOMER};
use crate::software::Software;

/// The metrics of a listener that lets new connections wait.
#[derive(Debug, Default)]
pub struct NewcomerCounts {
    pub(crate) waiting: AtomicUsize,
    pub(crate) shed: AtomicU64,
}

impl NewcomerCounts {
    /// Connections that wait now.
    pub fn waiting(&self) -> usize {
        self.waiting.load(Relaxed)
    }

    /// Connections that were closed without having had their turn.
    pub fn shed(&self) -> u64 {
        self.shed.load(Relaxed)
    }
}

/// An accepted connection that has no task yet.
pub(crate) struct Newcomer {
    /// Does not block.
    pub(crate) stream: TcpStream,
    pub(crate) address: IpAddr,
    pub(crate) arrived: Instant,
    pub(crate) permit: OwnedSemaphorePermit,
    /// Whether the permit is one of those above `max_connections`.
    pub(crate) is_above_limit: bool,
}

/// The waiting connections of a listener.
pub(crate) struct Newcomers {
    /// Those whose program is not known yet, by the number of the next look at them.
    unread: [VecDeque<Newcomer>; LOOKS_AT_NEWCOMER.len()],
    queues: Queues<Newcomer>,
    first_bytes: Box<[u8]>,
}

impl Newcomers {
    pub(crate) fn new() -> Self {
        Self { unread: Default::default(), queues: Queues::new(), first_bytes: vec![0; FIRST_BYTES].into() }
    }

    pub(crate) fn len(&self) -> usize {
        self.queues.len() + self.unread.iter().map(VecDeque::len).sum::<usize>()
    }

    pub(crate) fn add(&mut self, newcomer: Newcomer) {
        self.unread[0].push_back(newcomer);
    }

    /// Takes a connection whose program has become known, or that has been silent at every look. Closes those whose client has left.
    pub(crate) fn next_identified(&mut self, now: Instant) -> Option<(Newcomer, Software)> {
        for (look, age) in LOOKS_AT_NEWCOMER.into_iter().enumerate() {
            while let Some(newcomer) = self.unread[look].pop_front_if(|first| now >= first.arrived + age) {
                let software = match newcomer.stream.peek(&mut self.first_bytes) {
                    Ok(length @ 1..) => Software::of(&self.first_bytes[..length]),
                    Err(error) if error.kind() == io::ErrorKind::WouldBlock => None,
                    Ok(0) | Err(_) => continue,
                };
                match (software, self.unread.get_mut(look + 1)) {
                    (None, Some(later)) => later.push_back(newcomer),
                    _ => return Some((newcomer, software.unwrap_or(Software::UNKNOWN))),
                }
            }
        }
        None
    }

    pub(crate) fn enqueue(&mut self, newcomer: Newcomer, software: Software, role: Role) {
        self.queues.push(software, role, newcomer.arrived, newcomer);
    }

    /// Takes the connection whose turn it is, and charges it to `allowance`.
    pub(crate) fn next(&mut self, now: Instant, allowance: &mut Allowance) -> Option<Newcomer> {
        if allowance.anybody > 0
            && let Some(newcomer) = self.queues.next(now, |_| true).or_else(|| self.take_unread())
        {
            allowance.anybody -= 1;
            return Some(newcomer);
        }
        if allowance.passing > 0
            && let Some(newcomer) = self.queues.next_beside_crowd(now)
        {
            allowance.passing -= 1;
            return Some(newcomer);
        }
        allowance.proxies = allowance.proxies.checked_sub(1)?;
        self.queues.next(now, |role| role == Role::Proxy)
    }

    /// A connection need not be identified if it has nobody to pass.
    fn take_unread(&mut self) -> Option<Newcomer> {
        self.unread.iter_mut().rev().find_map(|unread| unread.pop_front_if(|first| !first.is_above_limit))
    }

    /// Takes a connection that has waited too long.
    pub(crate) fn expired(&mut self, now: Instant) -> Option<Newcomer> {
        self.queues.expired(now)
    }

    /// Takes a connection of a crowd, so that a full listener can look at a new one.
    pub(crate) fn dispensable(&mut self) -> Option<Newcomer> {
        self.queues.dispensable()
    }
}
