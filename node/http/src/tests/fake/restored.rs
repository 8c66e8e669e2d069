//! A fake node that is restored from another.

use std::sync::atomic::Ordering;

use holdfast_inventory::catch_up::{Later, Restoring, Step};
use holdfast_inventory::{Attempt, Command, DiskId, FirstMember, Incarnation, Level, LogIndex, OpenSession, SessionId};

use super::{Fake, NODE};

impl Fake {
    /// A node that is catching up from this one's state at `point`, and the later steps if its backup `has_later` entries.
    pub(crate) fn restored(&self, point: LogIndex, has_later: bool) -> (Self, Vec<Step>) {
        let (mut fake, entries) = (Self::empty(Level::NEWEST), self.entries.lock().unwrap());
        let (before, after) = entries.split_at(point.0.try_into().unwrap());
        for entry in before {
            fake.apply(entry);
        }
        let (mut state, mut later) = (fake.inventory.read().unwrap().clone(), Later::default());
        for (index, entry) in (point.0 + 1..).zip(after).filter(|_| has_later) {
            let applied = state.apply(LogIndex(index), entry);
            later.take(Some(entry), &applied, &state);
        }
        later.mask(&state);
        let (at, founders) = (LogIndex(entries.len() as u64 + 9), [FirstMember { node: NODE, disk: DiskId(2), weight: 1, votes: true }]);
        let restoring = Restoring { cluster: 8, pending: has_later.then(|| state.last_index()), ..Restoring::new(at, &founders) };
        let stamp = fake.inventory.write().unwrap().restore(&restoring).stamp;
        let read = |order| fake.orders.order(order).map(|stored| stored.map(|stored| (stored.order, stored.options.seats().to_vec())));
        fake.inventory.write().unwrap().erase_again(&later.erasures, read).unwrap();
        for index in point.0 + 1..=at.0 {
            fake.orders.append(LogIndex(index), stamp, &[]).unwrap();
        }
        fake.now.store(self.now.load(Ordering::Relaxed), Ordering::Relaxed);
        fake.session =
            SessionId(fake.command(Command::OpenSession(OpenSession { node: NODE, incarnation: Incarnation(1), attempt: Attempt(1) })).0.0);
        (fake, later.steps)
    }
}
