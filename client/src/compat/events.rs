//! The older way to read the change feed.

use holdfast_api::Event;

use crate::{ClientError, EventStream};

/// Kept for programs written against earlier releases.
impl EventStream {
    /// Older form of [`next_or_gap`](Self::next_or_gap). `Event` has no variant for a gap in history, so a gap appears as an unknown event.
    pub async fn next(&mut self) -> Result<Event, ClientError> {
        self.next_or_gap().await.map(Event::from)
    }
}
