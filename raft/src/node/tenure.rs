//! How long this node has led.

use std::sync::{Arc, Mutex, PoisonError};

use holdfast_inventory::Millis;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::LeaderView;

/// When this node became the leader; none while it does not lead.
#[derive(Debug, Default)]
pub(crate) struct Tenure(Mutex<Option<Instant>>);

impl Tenure {
    /// For how long this node has led; 0 if it does not.
    pub(crate) fn age(&self) -> Millis {
        let since = *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        Millis(since.map_or(0, |since| u64::try_from(since.elapsed().as_millis()).unwrap_or(u64::MAX)))
    }

    /// Tracks when this node gains and loses the leadership, until the node stops.
    pub(crate) async fn follow(self: Arc<Self>, mut leader: watch::Receiver<LeaderView>) {
        leader.mark_changed();
        while leader.changed().await.is_ok() {
            let leads = leader.borrow_and_update().is_self;
            *self.0.lock().unwrap_or_else(PoisonError::into_inner) = leads.then(Instant::now);
        }
    }
}
