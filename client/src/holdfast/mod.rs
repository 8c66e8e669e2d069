//! The client with the groups and names of the SDKs. It has one method for each call, and returns the types that have every field.
//!
//! It only forwards to [`Client`], whose many methods keep the types of earlier releases. A new option is a field of a body or a query here.

mod lines;
mod list;
mod orders;
mod skus;

use holdfast_api::{Credential, EraseBuyer, Erasure, EventId, EventQuery, FeedEvent, Holdings, ServerTime};

pub use self::lines::{Lines, Places, WaitOptions};
pub use self::list::List;
pub use self::orders::{CancelOptions, Orders};
pub use self::skus::{Plans, Skus};
use crate::{Client, ClientConfig, ClientError, EventStream};

/// Calls the nodes of one cluster. Make one and keep it: it remembers which node serves, and which attempts may still succeed.
///
/// Clones share everything. It needs a tokio runtime with time and IO.
#[derive(Clone, Debug)]
pub struct Holdfast(Client);

/// The change feed. It goes on at another node when its own ends.
///
/// ```no_run
/// # use holdfast_client::{Holdfast, api::{EventId, EventQuery, FeedEvent}};
/// # async fn handle(_: &FeedEvent) -> std::io::Result<()> { Ok(()) }
/// /// Call it again after an error. Store `handled` together with your work.
/// async fn follow(holdfast: &Holdfast, handled: &mut Option<EventId>) -> Result<(), Box<dyn std::error::Error>> {
///     let mut feed = holdfast.events(&EventQuery { from: Some(0), buyer: None }).after(*handled);
///     loop {
///         let event = feed.next().await?;
///         handle(&event).await?;
///         *handled = Some(event.id());
///     }
/// }
/// ```
#[derive(Debug)]
pub struct Feed(EventStream);

impl Holdfast {
    /// Opens no connection yet. Fails with [`ClientError::Usage`] if an address or the credential is invalid, or if there is no address.
    pub fn new(config: ClientConfig) -> Result<Self, ClientError> {
        Client::new(config).map(Self)
    }

    /// This client with another key or token, such as a buyer's. It shares its connections with this one.
    pub fn with_credential(&self, credential: &Credential) -> Result<Self, ClientError> {
        self.0.with_credential(credential).map(Self)
    }

    /// Solves the puzzle of a rate limit if it has at most so many bits. Not for a server, which would do that work for bots.
    #[must_use]
    pub fn with_max_puzzle_bits(mut self, bits: u32) -> Self {
        self.0.max_puzzle_bits = bits;
        self
    }

    /// The calls of orders.
    pub fn orders(&self) -> Orders<'_> {
        Orders(&self.0)
    }

    /// The calls of SKUs and sales.
    pub fn skus(&self) -> Skus<'_> {
        Skus(&self.0)
    }

    /// The calls of seating plans.
    pub fn plans(&self) -> Plans<'_> {
        Plans(&self.0)
    }

    /// The calls of lines and draws.
    pub fn lines(&self) -> Lines<'_> {
        Lines(&self.0)
    }

    /// The calls of places in a line.
    pub fn places(&self) -> Places<'_> {
        Places(&self.0)
    }

    /// The change feed from `query.from` on, or from now. Without a buyer it needs the admin listener.
    pub fn events(&self, query: &EventQuery) -> Feed {
        Feed(self.0.events(query))
    }

    /// What the buyer of this client's token has of a SKU or a sale: held and confirmed orders, and a place.
    pub async fn holdings(&self, sku: &str) -> Result<Holdings, ClientError> {
        self.0.holdings(sku).await
    }

    /// Removes a buyer's name and texts from all orders and places, for good. After [`ClientError::Unknown`] call again: it erases the rest.
    /// A node searches every line first, so set [`attempt_timeout`](ClientConfig::attempt_timeout) to 20 s or more.
    pub async fn erase_buyer(&self, erase: &EraseBuyer) -> Result<Erasure, ClientError> {
        self.0.erase_buyer(erase).await
    }

    /// Cluster time.
    pub async fn time(&self) -> Result<ServerTime, ClientError> {
        self.0.time().await
    }

    /// The calls that the SDKs lack: members, keys, settings, audits and backups.
    pub fn client(&self) -> &Client {
        &self.0
    }
}

impl From<Client> for Holdfast {
    fn from(client: Client) -> Self {
        Self(client)
    }
}

impl Feed {
    /// Continues after the event with a stored id. With `None` the feed begins where its query says.
    #[must_use]
    pub fn after(self, last: Option<EventId>) -> Self {
        Self(self.0.after(last))
    }

    /// Waits for the next event, however long that takes. Dropping the future loses none.
    ///
    /// Fails if no node serves the feed for [`retry_for`](ClientConfig::retry_for), or if a node refuses it. It can be called again.
    pub async fn next(&mut self) -> Result<FeedEvent, ClientError> {
        self.0.next_or_gap().await
    }

    /// The id of the last event. Store it in the same transaction as your work.
    pub fn last_id(&self) -> Option<EventId> {
        self.0.last_id()
    }

    /// The cluster of the last event. It changes after a restore, which may have undone events that you have processed.
    pub fn cluster_id(&self) -> Option<&str> {
        self.0.cluster_id()
    }
}
