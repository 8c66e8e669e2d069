//! The streams of the change feed.
//!
//! Each operator's stream reads the order log itself, because it sends nearly all of it. Buyers may have thousands of streams with a few
//! events each. So one shared task reads the order log, and delivers each event to its buyer's streams. A stream that starts in the past
//! first catches up with that task.
//!
//! Promises:
//!
//! * A stream sends every event once and in order. Any node can continue it after its `Last-Event-ID`, also before its first event.
//! * A slow client delays nobody. A stream buffers at most [`MAX_WAITING_BYTES`], and then falls back to reading history itself. The kernel
//!   closes the connection of a client that reads nothing.
//! * Buyers and operators have separate limits on open streams and on concurrent reads.
//! * A stream cannot begin at a position that the cluster has not reached.
//! * Streams end when the node drains. Only `caught-up` tells a reader that it has everything.
//!
//! A node that installed a snapshot may still be fetching history from a peer. A stream waits for missing pages, and never skips them. It
//! also waits if an event refers to an order whose data is on such a page. Once an operator accepts the gap, the stream sends `history-gap`
//! instead, and continues.
//!
//! | module | holds |
//! |---|---|
//! | `history`, `item` | reads the order log; what the feed reports of an event, and its frame |
//! | `sale_change` | pauses, postponements and call-offs |
//! | `all` | the stream of an operator |
//! | `one_buyer`, `leap` | the stream of a buyer; skips the history in which the buyer did nothing |
//! | `events` | the handlers |
//! | `shared_reader` | the task that reads for all buyers |
//! | `latest` | the newest few events, for the console |
//! | `position` | whether the cluster has reached a reader's position, and how far behind that is |
//! | `new_entries` | waits for new entries |
//!
//! [`MAX_WAITING_BYTES`]: crate::limits::MAX_WAITING_BYTES

mod all;
mod events;
mod history;
mod item;
mod latest;
mod leap;
mod new_entries;
mod one_buyer;
mod position;
mod sale_change;
mod shared_reader;
#[cfg(test)]
mod tests;

pub(crate) use history::after;
pub(crate) use latest::latest;
pub(crate) use position::{first_stamp, refuse_future};

use holdfast_api::{FeedEvent, FeedQuery, ProblemType as P};

use crate::gate::endpoints;
use crate::spec::response_headers::CLUSTER;
use crate::spec::{Answer, Header, Listener, Permission, Schema, query};

endpoints! {
    /// Streams changes of orders and stock as server-sent events.
    FOLLOW_EVENTS = "followEvents" GET EVENTS => events::events_all | on api events::events_own {
        listener: Listener::Both, may: Permission::ReadOrders, query: query::<FeedQuery>(), headers: &[Header::LastEventId],
        answer: Answer::Events(Schema::of::<FeedEvent>()), sends: &[CLUSTER],
        problems: &[P::NoLeader, P::Overloaded, P::Draining, P::Stale],
    }
}
