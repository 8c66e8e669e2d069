//! The change feed of one cluster.

use holdfast_api::{EventId, FeedEvent};
use thiserror::Error;

use crate::{ClientError, EventStream};

/// The change feed. It reconnects to another node when its connection ends.
///
/// It stops before an imported order with [`ClientError::Usage`], unless you have chosen [`with_imported`](Self::with_imported) or
/// [`without_imported`](Self::without_imported).
///
/// ```no_run
/// # use holdfast_client::{Holdfast, api::{EventId, EventQuery, FeedEvent}};
/// # async fn handle(_: &FeedEvent) -> std::io::Result<()> { Ok(()) }
/// /// Store it together with your work.
/// struct Handled {
///     event: Option<EventId>,
///     cluster: Option<String>,
/// }
///
/// /// Call it again after an error, unless the cluster has changed.
/// async fn follow(holdfast: &Holdfast, handled: &mut Handled) -> Result<(), Box<dyn std::error::Error>> {
///     let all = EventQuery { from: Some(0), buyer: None };
///     let mut feed = holdfast.events(&all).without_imported().after(handled.event).of_cluster(handled.cluster.clone());
///     loop {
///         let event = feed.next().await?;
///         handle(&event).await?;
///         *handled = Handled { event: feed.last_id(), cluster: feed.cluster_id().map(str::to_owned) };
///     }
/// }
/// ```
#[derive(Debug)]
pub struct Feed {
    stream: EventStream,
    cluster_id: Option<String>,
}

/// Why a feed gives no next event.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum FeedError {
    /// No node serves the feed, or a node refuses it. The same feed can go on later.
    #[error(transparent)]
    Call(#[from] ClientError),
    /// Another cluster serves the feed, as after a restore. That cluster may lack events that you have already processed.
    #[error("the feed is now that of the cluster {cluster_id}: compare your orders with it, then follow it anew")]
    #[non_exhaustive]
    ClusterChanged {
        /// The cluster that answers now.
        cluster_id: String,
    },
}

impl Feed {
    pub(super) fn new(stream: EventStream) -> Self {
        Self { stream, cluster_id: None }
    }

    /// Continues after the event `last`, whose id you have stored. With `None` the feed begins where its query says.
    #[must_use]
    pub fn after(self, last: Option<EventId>) -> Self {
        Self { stream: self.stream.after(last), ..self }
    }

    /// Leaves out the events that are marked as [`imported`](holdfast_api::ChangeEvent::imported), so that you do not ship old orders again.
    #[must_use]
    pub fn without_imported(self) -> Self {
        Self { stream: self.stream.without_imported(), ..self }
    }

    /// Returns the events that are marked as [`imported`](holdfast_api::ChangeEvent::imported) too.
    #[must_use]
    pub fn with_imported(self) -> Self {
        Self { stream: self.stream.with_imported(), ..self }
    }

    /// Adds pauses, postponements and call-offs. A node refuses that for the feed of a buyer.
    #[must_use]
    pub fn with_sales(self) -> Self {
        Self { stream: self.stream.with_sales(), ..self }
    }

    /// Adds the events `refund-due`. Without an admin address it follows the api listener, which needs
    /// a key and sends nothing but these events and gaps. A node refuses that for the feed of a buyer.
    #[must_use]
    pub fn with_refunds(self) -> Self {
        Self { stream: self.stream.with_refunds(), ..self }
    }

    /// Accepts events only from the cluster `cluster_id`. With `None` it accepts only the first cluster that answers.
    #[must_use]
    pub fn of_cluster(self, cluster_id: Option<String>) -> Self {
        Self { cluster_id, ..self }
    }

    /// Waits for the next event, however long that takes. Dropping the future loses none.
    ///
    /// Fails if no node serves the feed for [`retry_for`](crate::ClientConfig::retry_for), if a node refuses it, or if the cluster changes.
    pub async fn next(&mut self) -> Result<FeedEvent, FeedError> {
        self.stream.next_from(|found| check_cluster(&mut self.cluster_id, found)).await
    }

    /// Like [`next`](Self::next), but returns `None` after everything that happened before the first of these calls. Either method can go on
    /// from there.
    pub async fn next_until_caught_up(&mut self) -> Result<Option<FeedEvent>, FeedError> {
        self.stream.read(false, &mut |found: &str| check_cluster(&mut self.cluster_id, found)).await
    }

    /// The id of the last event, or of where the feed has caught up. Store it in the same transaction as your work.
    pub fn last_id(&self) -> Option<EventId> {
        self.stream.last_id()
    }

    /// The cluster whose events these are. Store it with [`last_id`](Self::last_id).
    pub fn cluster_id(&self) -> Option<&str> {
        self.cluster_id.as_deref()
    }
}

fn check_cluster(expected: &mut Option<String>, found: &str) -> Result<(), FeedError> {
    let is_same = expected.get_or_insert_with(|| found.to_owned()) == found;
    if is_same { Ok(()) } else { Err(FeedError::ClusterChanged { cluster_id: found.to_owned() }) }
}
