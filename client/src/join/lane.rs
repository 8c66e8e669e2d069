//! Queues orders, or confirms, to join them. A request in flight occupies one of a few *slots*. Queued calls are sent as soon as a slot is
//! free, or when they fill a request. They never wait just to collect more calls.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, timeout_at};

use super::{Joiner, Kind, Outcome};
use crate::Client;
use crate::fate::Fate;
use crate::limits::{JOIN_PAUSE, JOIN_SLOT_TIME, JOIN_SLOTS, MAX_JOINED_BYTES, MAX_JOINED_CALLS};

#[derive(Debug, Default)]
pub(super) struct Lane {
    state: Mutex<State>,
    /// Wakes the `Dispatcher` task when a slot becomes free.
    changed: Notify,
}

#[derive(Debug, Default)]
struct State {
    slots: [SlotState; JOIN_SLOTS],
    waiting: Option<Group>,
    /// Whether a dispatcher task is waiting for a free slot.
    has_dispatcher: bool,
    paused_until: Option<Instant>,
}

#[derive(Debug, Default)]
struct SlotState {
    /// How many times the slot was taken. Each `Slot` remembers its count, so that dropping an expired `Slot` does not free a slot that
    /// another request has taken since.
    takes: u64,
    taken_until: Option<Instant>,
}

/// The calls of one request.
#[derive(Debug)]
pub(super) struct Group {
    pub(super) calls: Vec<Queued>,
    pub(super) bytes: usize,
    /// Whether the joined request was sent, and its deadline. Set just before sending, and shared with the waiting calls.
    pub(super) sent: Arc<Mutex<Fate>>,
}

/// One call of a group.
#[derive(Debug)]
pub(super) struct Queued {
    /// Its JSON.
    pub(super) item: Vec<u8>,
    pub(super) caller: oneshot::Sender<Outcome>,
    pub(super) deadlines: Deadlines,
}

/// How long a call may wait. A group mixes new calls and retries, so each has its own times.
#[derive(Clone, Copy, Debug)]
pub(super) struct Deadlines {
    /// For one of the `max_in_flight` permits.
    pub(super) turn: Instant,
    /// In a rush. `None` if the call has an open attempt.
    pub(super) rush: Option<Instant>,
}

/// Whether a new call is sent alone or waits to be joined.
pub(super) enum Entry {
    Alone(Option<Slot>),
    Waits(oneshot::Receiver<Outcome>, Arc<Mutex<Fate>>),
}

/// A permit for one request in flight. While all slots are taken, new calls wait and are joined. A slot becomes free when it is dropped, or
/// after [`JOIN_SLOT_TIME`], so that a hanging node does not block all calls.
#[derive(Debug)]
pub(crate) struct Slot {
    joiner: Arc<Joiner>,
    kind: Kind,
    index: usize,
    take: u64,
}

/// The task that sends the waiting calls as a joined request. If the task is dropped before that, as when its runtime stops, each call
/// sends its own request.
struct Dispatcher {
    joiner: Arc<Joiner>,
    kind: Kind,
    is_done: bool,
}

pub(super) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Joiner {
    pub(super) fn enter(self: &Arc<Self>, client: &Client, kind: Kind, item: Vec<u8>, deadlines: Deadlines) -> Entry {
        let gather = self.gather.load(Ordering::Relaxed);
        let mut state = locked(&self.lane(kind).state);
        if state.is_paused() || item.len() >= MAX_JOINED_BYTES {
            return Entry::Alone(None);
        }
        if state.waiting.is_none()
            && gather == 0
            && let Ok(slot) = state.take_slot(self, kind)
        {
            return Entry::Alone(Some(slot));
        }
        let too_long = state.waiting.take_if(|group| group.bytes + item.len() >= MAX_JOINED_BYTES);
        let group = state.waiting.get_or_insert_with(|| Group { calls: Vec::new(), bytes: 0, sent: Arc::default() });
        let (sender, receiver) = oneshot::channel();
        group.bytes += item.len() + ",".len();
        group.calls.push(Queued { item, caller: sender, deadlines });
        let entry = Entry::Waits(receiver, Arc::clone(&group.sent));
        let full = state.waiting.take_if(|group| group.calls.len() >= if gather == 0 { MAX_JOINED_CALLS } else { gather });
        let needs_dispatcher = gather == 0 && state.waiting.is_some() && !std::mem::replace(&mut state.has_dispatcher, true);
        drop(state);
        for group in too_long.into_iter().chain(full) {
            self.gather.fetch_min(1, Ordering::Relaxed);
            tokio::spawn(client.clone().send_joined(kind, group, None));
        }
        if needs_dispatcher {
            tokio::spawn(Dispatcher { joiner: Arc::clone(self), kind, is_done: false }.run(client.clone()));
        }
        entry
    }

    /// Stops joining calls of this kind for `JOIN_PAUSE`. Waiting calls are sent alone too. Joining then resumes, because the proxy that
    /// refused it may have been mended.
    pub(super) fn pause(&self, kind: Kind) {
        let mut state = locked(&self.lane(kind).state);
        (state.paused_until, state.waiting) = (Some(Instant::now() + JOIN_PAUSE), None);
    }
}

impl State {
    fn is_paused(&self) -> bool {
        self.paused_until.is_some_and(|until| Instant::now() < until)
    }

    /// Takes a free slot. If all are taken, the error is the time at which the first one expires.
    fn take_slot(&mut self, joiner: &Arc<Joiner>, kind: Kind) -> Result<Slot, Instant> {
        let now = Instant::now();
        let (index, slot) = self.slots.iter_mut().enumerate().min_by_key(|(_, slot)| slot.taken_until).ok_or(now)?;
        if let Some(until) = slot.taken_until.filter(|until| now < *until) {
            return Err(until);
        }
        *slot = SlotState { takes: slot.takes + 1, taken_until: Some(now + JOIN_SLOT_TIME) };
        Ok(Slot { joiner: Arc::clone(joiner), kind, index, take: slot.takes })
    }
}

impl Dispatcher {
    async fn run(mut self, client: Client) {
        let (mut group, slot) = loop {
            match self.try_take() {
                Ok(Some(taken)) => break taken,
                Ok(None) => return,
                Err(free_at) => drop(timeout_at(free_at, self.joiner.lane(self.kind).changed.notified()).await),
            }
        };
        group.calls.retain(|call| !call.caller.is_closed());
        if group.calls.len() > 1 {
            client.send_joined(self.kind, group, Some(slot)).await;
        } else if let Some(Queued { caller, .. }) = group.calls.pop() {
            drop(caller.send(Outcome::Alone(Some(slot))));
        }
    }

    /// Takes the waiting calls together with a slot; `Ok(None)` if no call waits. If no slot is free, the error says when to try again.
    fn try_take(&mut self) -> Result<Option<(Group, Slot)>, Instant> {
        let mut state = locked(&self.joiner.lane(self.kind).state);
        let slot = if state.waiting.is_some() { Some(state.take_slot(&self.joiner, self.kind)?) } else { None };
        (state.has_dispatcher, self.is_done) = (false, true);
        Ok(state.waiting.take().zip(slot))
    }
}

impl Drop for Dispatcher {
    fn drop(&mut self) {
        if !self.is_done {
            let mut state = locked(&self.joiner.lane(self.kind).state);
            (state.has_dispatcher, state.waiting) = (false, None);
        }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let lane = self.joiner.lane(self.kind);
        let mut state = locked(&lane.state);
        if state.slots[self.index].takes == self.take {
            state.slots[self.index].taken_until = None;
            lane.changed.notify_one();
        }
    }
}
