//! The client for shops, whose methods are grouped and named as in the SDKs. It has one method for each call, and returns the newest
//! response types.
//!
//! It only forwards to [`Client`]. A new option is a field of a body or a query here.

mod feed;
mod lines;
mod list;
mod orders;
mod refunds;
mod skus;

use holdfast_api::{Credential, EraseBuyer, Erasure, EventQuery, Holdings, ServerTime};

pub use self::feed::{Feed, FeedError};
pub use self::lines::{Lines, Places, WaitOptions};
pub use self::list::List;
pub use self::orders::{CancelOptions, Orders};
pub use self::refunds::Refunds;
pub use self::skus::{Plans, Skus};
use crate::{Client, ClientConfig, ClientError};

/// Calls the nodes of one cluster. Make one and keep it: it remembers which node serves, and which attempts may still succeed.
///
/// Clones share everything. It needs a tokio runtime with time and IO.
#[derive(Clone, Debug)]
pub struct Holdfast(Client);

impl Holdfast {
    /// Opens no connection yet. Fails with [`ClientError::Usage`] if an address or the credential is invalid, or if there is no address.
    pub fn new(config: ClientConfig) -> Result<Self, ClientError> {
        Client::new(config).map(Self)
    }

    /// Returns a client with another API key or token, such as a buyer's. Both clients share their connections.
    pub fn with_credential(&self, credential: &Credential) -> Result<Self, ClientError> {
        self.0.with_credential(credential).map(Self)
    }

    /// Makes the client solve a rate limit's puzzle if its difficulty is at most `bits`. Do not use this in a shop's backend, which would
    /// then solve the puzzles on behalf of bots.
    #[must_use]
    pub fn with_max_puzzle_bits(mut self, bits: u32) -> Self {
        self.0.max_puzzle_bits = bits;
        self
    }

    /// Whether orders and confirms that are in progress at the same time may share a request. Default: `true`.
    #[must_use]
    pub fn with_join_calls(self, join_calls: bool) -> Self {
        Self(self.0.with_join_calls(join_calls))
    }

    /// The calls of orders.
    pub fn orders(&self) -> Orders<'_> {
        Orders(&self.0)
    }

    /// The calls of refunds.
    pub fn refunds(&self) -> Refunds<'_> {
        Refunds(&self.0)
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
        Feed::new(self.0.events(query))
    }

    /// Reads the held and confirmed orders, and the place in line, that a buyer has for a SKU or a sale. The client's token names the
    /// buyer.
    pub async fn holdings(&self, sku: &str) -> Result<Holdings, ClientError> {
        self.0.holdings(sku).await
    }

    /// Removes a buyer's name and texts from all orders and places, for good. After [`ClientError::Unknown`] call again: it erases the
    /// rest. A node searches every waiting line first, so set [`attempt_timeout`](ClientConfig::attempt_timeout) to 20 s or more.
    pub async fn erase_buyer(&self, erase: &EraseBuyer) -> Result<Erasure, ClientError> {
        self.0.erase_buyer(erase).await
    }

    /// Cluster time.
    pub async fn time(&self) -> Result<ServerTime, ClientError> {
        self.0.time().await
    }

    /// The underlying client, for the calls that the SDKs lack: members, keys, settings, audits and backups.
    pub fn client(&self) -> &Client {
        &self.0
    }
}

impl From<Client> for Holdfast {
    fn from(client: Client) -> Self {
        Self(client)
    }
}
