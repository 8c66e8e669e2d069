//! The order in which waiting connections start.
//!
//! Each kind of client has a queue, and the queues take turns. So a shop or a health check waits for one connection of each other kind,
//! however large the crowd is.
//!
//! A queue keeps the order of arrival during a burst. Once its first connection has waited for [`NEWCOMER_BURST`], the latest goes first.
//! Otherwise a lasting overload would serve only clients that are about to give up. A proxy's queue always keeps its order, because a proxy
//! answers 504 for each connection that it gives up.

use std::collections::VecDeque;

use tokio::time::Instant;

use crate::clients::Role;
use crate::limits::{LONG_NEWCOMER_QUEUE, MAX_NEWCOMER_QUEUES, NEWCOMER_BURST, NEWCOMER_WAIT};
use crate::software::Software;

/// Connections of type `T`, each with the time of its arrival.
pub(super) struct Queues<T>(VecDeque<Queue<T>>);

/// Never empty.
struct Queue<T> {
    software: Software,
    role: Role,
    entries: VecDeque<(Instant, T)>,
}

impl<T> Queues<T> {
    pub(super) const fn new() -> Self {
        Self(VecDeque::new())
    }

    pub(super) fn len(&self) -> usize {
        self.0.iter().map(|queue| queue.entries.len()).sum()
    }

    pub(super) fn push(&mut self, software: Software, role: Role, arrived: Instant, connection: T) {
        let find = |software| self.0.iter().position(|queue| queue.software == software && queue.role == role);
        let software = if self.0.len() < MAX_NEWCOMER_QUEUES || find(software).is_some() { software } else { Software::UNKNOWN };
        match find(software) {
            Some(at) => self.0[at].entries.push_back((arrived, connection)),
            None => self.0.push_back(Queue { software, role, entries: [(arrived, connection)].into() }),
        }
    }

    /// Takes a connection from the next queue whose role `is_wanted`.
    pub(super) fn next(&mut self, now: Instant, is_wanted: impl Fn(Role) -> bool) -> Option<T> {
        self.take_turn(now, self.0.iter().position(|queue| is_wanted(queue.role))?)
    }

    /// Takes a connection from the next queue that is not the longest.
    pub(super) fn next_beside_crowd(&mut self, now: Instant) -> Option<T> {
        let (_, longest) = self.longest()?;
        self.take_turn(now, (0..self.0.len()).find(|at| *at != longest)?)
    }

    fn take_turn(&mut self, now: Instant, at: usize) -> Option<T> {
        let mut queue = self.0.remove(at)?;
        let keeps_order = queue.role == Role::Proxy || now < queue.entries.front()?.0 + NEWCOMER_BURST;
        let (_, connection) = if keeps_order { queue.entries.pop_front() } else { queue.entries.pop_back() }?;
        if !queue.entries.is_empty() {
            self.0.push_back(queue);
        }
        Some(connection)
    }

    /// Takes a connection that has waited too long.
    pub(super) fn expired(&mut self, now: Instant) -> Option<T> {
        self.take_first(self.0.iter().position(|queue| now >= queue.entries[0].0 + NEWCOMER_WAIT)?)
    }

    /// Takes the first connection of the longest queue, if that is a crowd's.
    pub(super) fn dispensable(&mut self) -> Option<T> {
        let (_, at) = self.longest().filter(|(length, _)| *length >= LONG_NEWCOMER_QUEUE)?;
        self.take_first(at)
    }

    /// Its length and its position.
    fn longest(&self) -> Option<(usize, usize)> {
        self.0.iter().map(|queue| queue.entries.len()).zip(0..).max()
    }

    fn take_first(&mut self, at: usize) -> Option<T> {
        let (_, connection) = self.0[at].entries.pop_front()?;
        self.0.retain(|queue| !queue.entries.is_empty());
        Some(connection)
    }
}

#[cfg(test)]
mod tests {
    use std::iter::from_fn;

    use super::*;

    const BROWSER: Software = Software(1);

    fn crowd(role: Role, size: usize, arrived: Instant) -> Queues<usize> {
        let mut queues = Queues::new();
        (0..size).for_each(|number| queues.push(BROWSER, role, arrived, number));
        queues
    }

    fn order(mut queues: Queues<usize>, now: Instant) -> Vec<usize> {
        from_fn(|| queues.next(now, |_| true)).collect()
    }

    #[test]
    fn another_program_and_a_known_shop_with_the_same_one_pass_a_crowd() {
        let now = Instant::now();
        let mut queues = crowd(Role::Stranger, 3, now);
        queues.push(Software(2), Role::Stranger, now, 10);
        queues.push(BROWSER, Role::Shop, now, 20);
        assert_eq!(order(queues, now), [0, 10, 20, 1, 2]);
    }

    #[test]
    fn all_but_the_crowd_can_be_taken_beside_it() {
        let now = Instant::now();
        let mut queues = crowd(Role::Stranger, 3, now);
        queues.push(Software(2), Role::Stranger, now, 10);
        queues.push(BROWSER, Role::Shop, now, 20);
        assert_eq!(from_fn(|| queues.next_beside_crowd(now)).collect::<Vec<_>>(), [10, 20]);
    }

    #[test]
    fn after_a_burst_the_latest_goes_first_except_for_a_proxy() {
        let now = Instant::now();
        assert_eq!(order(crowd(Role::Stranger, 3, now), now + NEWCOMER_BURST), [2, 1, 0]);
        assert_eq!(order(crowd(Role::Proxy, 3, now), now + NEWCOMER_BURST), [0, 1, 2]);
    }

    #[test]
    fn only_a_crowd_makes_room_and_every_wait_ends() {
        let now = Instant::now();
        let mut queues = crowd(Role::Stranger, LONG_NEWCOMER_QUEUE, now);
        queues.push(Software(2), Role::Stranger, now, 1_000);
        assert_eq!([queues.dispensable(), queues.dispensable(), queues.expired(now + NEWCOMER_BURST)], [Some(0), None, None]);
        assert_eq!(from_fn(|| queues.expired(now + NEWCOMER_WAIT)).count(), LONG_NEWCOMER_QUEUE);
        assert_eq!(queues.len(), 0);
    }

    #[test]
    fn made_up_programs_share_a_queue_and_do_not_take_that_of_a_shop() {
        let (mut queues, now) = (Queues::new(), Instant::now());
        (1..=1_000).for_each(|number| queues.push(Software(number), Role::Stranger, now, 0));
        queues.push(Software(5_000), Role::Shop, now, 1);
        assert_eq!(order(queues, now).iter().position(|number| *number == 1), Some(MAX_NEWCOMER_QUEUES + 1));
    }
}
