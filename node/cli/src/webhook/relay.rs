//! The loop: reads the feed, starts deliveries, saves the cursor.

use std::pin::pin;
use std::sync::Arc;

use futures_util::{Stream, StreamExt as _, stream};
use holdfast_api::{EventQuery, FeedChange, FeedEvent};
use holdfast_client::{Client, ClientError, EventStream};
use tokio::task::JoinSet;

use super::aside::Aside;
use super::courier::{Courier, Delivery};
use super::cursor::Cursor;
use super::limits::{CLUSTER_LOOK, FEED_PAUSE, SAVE_EVERY};
use super::window::Window;
use crate::failure::Failure;

pub(super) struct Relay {
    courier: Arc<Courier>,
    cursor: Cursor,
    wanted: Wanted,
    aside: Option<Aside>,
    window: Window,
    deliveries: JoinSet<Delivery>,
}

/// Which events are sent.
#[derive(Default)]
pub(super) struct Wanted {
    /// The event types to send. An empty list means all types.
    pub(super) only: Vec<String>,
    /// Whether to send the creation events of imported orders. Off by default, because a shop might ship those orders again.
    pub(super) imported: bool,
    /// Whether to ask the feed for pauses, postponements and call-offs.
    pub(super) sales: bool,
    /// Whether to ask the feed for the records of refunds.
    pub(super) refunds: bool,
}

impl Wanted {
    fn includes(&self, event: &FeedEvent) -> bool {
        let is_old = matches!(event, FeedEvent::Change(event) if event.imported);
        (self.imported || !is_old) && (self.only.is_empty() || self.only.iter().any(|name| name == event.name()))
    }
}

impl Relay {
    pub(super) fn new(courier: Arc<Courier>, cursor: Cursor, wanted: Wanted, aside: Option<Aside>) -> Self {
        Self { courier, window: Window::new(cursor.next()), cursor, wanted, aside, deliveries: JoinSet::new() }
    }

    /// Runs until it is stopped or fails. Either way it waits for the requests in flight and saves the cursor. Each of
    /// `later_clients` takes the feed over from the one before, by [`EventStream::move_to`].
    pub(super) async fn run(mut self, mut client: Client, later_clients: impl Stream<Item = (Client, usize)>) -> Result<(), Failure> {
        let mut feed = self.feed(&client);
        let mut later_clients = pin!(later_clients);
        let outcome = loop {
            let (later, sound) = tokio::select! {
                outcome = self.follow(&client, &mut feed) => {
                    if outcome.is_ok() || !self.follows_restore(&client).await {
                        break outcome;
                    }
                    // What was not delivered may be undone, such as the refunds of a wrong call-off. The rest comes again.
                    (self.deliveries, self.window) = (JoinSet::new(), Window::new(self.window.cursor()));
                    feed = self.feed(&client);
                    continue;
                }
                Some(later) = later_clients.next() => later,
            };
            feed.move_to(&later, sound);
            client = later;
        };
        self.courier.stop.cancel();
        while let Some(delivery) = self.deliveries.join_next().await {
            if let Ok(Delivery::Accepted(event)) = delivery {
                self.window.accepted(&event);
            }
        }
        self.cursor.save(self.window.cursor())?;
        tracing::info!(next = %self.cursor.next(), "stopped");
        outcome
    }

    /// The feed from the oldest event that is not accepted yet.
    fn feed(&self, client: &Client) -> EventStream {
        let feed = client.events(&EventQuery { from: Some(self.window.cursor().index), buyer: None }).with_imported();
        let feed = if self.wanted.sales { feed.with_sales() } else { feed };
        if self.wanted.refunds { feed.with_refunds() } else { feed }
    }

    /// Whether a restored cluster has taken over the addresses, and the cursor has moved on to it.
    async fn follows_restore(&mut self, client: &Client) -> bool {
        client.cluster().await.is_ok_and(|cluster| self.cursor.follow_restore(&cluster).unwrap_or(false))
    }

    /// Cancel safe.
    async fn follow(&mut self, client: &Client, feed: &mut EventStream) -> Result<(), Failure> {
        // A stream keeps its unfinished read when another branch of `select!` wins. A plain future would be dropped and started again, so
        // the timeouts that detect a silent node would never expire.
        let mut feed = pin!(stream::unfold(feed, |feed| async move { Some((next_event(feed).await, feed)) }));
        // Poll the cluster's id, because another cluster may take over the addresses. Events carry the id too, but may be rare.
        let mut clusters = pin!(stream::repeat(client).then(next_cluster_id));
        let mut save = tokio::time::interval(SAVE_EVERY);
        loop {
            let sendable = tokio::select! {
                () = self.courier.stop.cancelled() => return Ok(()),
                _ = save.tick() => {
                    self.cursor.save(self.window.cursor())?;
                    None
                }
                Some(cluster) = clusters.next() => {
                    self.cursor.check(&cluster)?;
                    None
                }
                Some(event) = feed.next(), if self.window.has_room() => {
                    // The feed may have failed because another cluster now has these addresses. If so, report that cause instead.
                    if event.is_err() && let Ok(cluster) = client.cluster().await {
                        self.cursor.check(&cluster.cluster_id)?;
                    }
                    let (event, cluster) = event?;
                    self.cursor.check(&cluster)?;
                    self.take(event)?
                }
                Some(delivery) = self.deliveries.join_next() => match delivery.map_err(std::io::Error::from)? {
                    Delivery::Accepted(event) => self.window.accepted(&event),
                    Delivery::GivenUp(event, cause) => self.set_aside(&event, &cause)?,
                    Delivery::Gone => return Err(Failure::Usage("the receiver at --url answered 410 Gone: it wants no more events".into())),
                    Delivery::Stopped => None,
                },
            };
            if let Some(event) = sendable {
                self.deliveries.spawn(Arc::clone(&self.courier).deliver(event));
            }
        }
    }

    /// Writes an event to the file of `--set-aside`. Returns the next waiting event of the same order or SKU, which may now be sent.
    fn set_aside(&mut self, event: &FeedEvent, cause: &str) -> Result<Option<FeedEvent>, Failure> {
        self.aside.as_ref().ok_or_else(|| Failure::Failed("there is no file to set an event aside".into()))?.add(event, cause)?;
        tracing::error!(event = %event.id(), "set aside, and not sent again: {cause}");
        Ok(self.window.accepted(event))
    }

    fn take(&mut self, event: FeedEvent) -> Result<Option<FeedEvent>, Failure> {
        if let FeedEvent::Gap(lost) = &event {
            tracing::warn!(event = %event.id(), order = lost.order_id, "events cannot be sent: the history of {} is lost or dropped", lost.gap);
        }
        if !self.wanted.includes(&event) {
            self.window.pass(&event);
            return Ok(None);
        }
        if matches!(&event, FeedEvent::Change(event) if event.change == FeedChange::Unknown) {
            return Err(Failure::Failed(format!(
                "event {} is newer than this program: upgrade it, or choose types with --only",
                event.id()
            )));
        }
        Ok(self.window.push(event))
    }
}

/// Polls until a node that has applied an entry returns its cluster id. Ignores errors, because reading the feed already reports them.
async fn next_cluster_id(client: &Client) -> String {
    loop {
        tokio::time::sleep(CLUSTER_LOOK).await;
        if let Some(cluster) = client.cluster().await.ok().filter(|cluster| cluster.applied > 0) {
            return cluster.cluster_id;
        }
    }
}

/// Returns the next event and the id of its cluster, retrying while the cluster is down. Fails if the cluster refuses to serve the feed,
/// for example because the API key was revoked.
async fn next_event(feed: &mut EventStream) -> Result<(FeedEvent, String), ClientError> {
    loop {
        match feed.next_or_gap().await {
            Err(ClientError::Unavailable { detail, .. }) => tracing::warn!("no node serves the feed, trying again: {detail}"),
            outcome => return Ok((outcome?, feed.cluster_id().unwrap_or_default().to_owned())),
        }
        tokio::time::sleep(FEED_PAUSE).await;
    }
}
