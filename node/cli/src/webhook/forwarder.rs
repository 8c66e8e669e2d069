//! The sender as a part of `holdfast dev`: without signals, a monitor or long backoffs.

use std::path::Path;
use std::sync::Arc;

use futures_util::stream;
use holdfast_client::Client;
use tokio_util::sync::CancellationToken;

use super::about;
use super::courier::Courier;
use super::cursor::Cursor;
use super::limits::{FORWARDER_PAUSE, USUAL_PARALLEL};
use super::receiver::{Receiver, Route, read_url};
use super::relay::{Relay, Wanted};
use super::signer::Signer;
use crate::failure::Failure;

/// Sends what `holdfast webhook --from 0 --sales` does.
pub struct Forwarder {
    receiver: Receiver,
}

impl Forwarder {
    /// Checks the receiver's address and the secret.
    pub fn new(url: &str, secret: &str) -> Result<Self, Failure> {
        let url = read_url(url).map_err(|_| Failure::Usage("the address for webhooks must be like http://127.0.0.1:3000/hooks".into()))?;
        let receiver = Receiver::new(url, Signer::new(secret).map_err(Failure::usage)?, Route::default()).map_err(Failure::failed)?;
        Ok(Self { receiver })
    }

    /// Sends until `stop` is cancelled. The file `cursor` is created if it is missing.
    pub async fn run(self, client: &Client, cursor: &Path, stop: CancellationToken) -> Result<(), Failure> {
        let cluster = client.cluster().await?.cluster_id;
        let cursor = Cursor::open(cursor, &cluster, Some(0), true).map_err(about(cursor))?;
        let courier = Courier::new(self.receiver, vec![FORWARDER_PAUSE], USUAL_PARALLEL, None, stop.child_token());
        Box::pin(
            Relay::new(Arc::new(courier), cursor, Wanted { sales: true, refunds: true, ..Wanted::default() }, None)
                .run(client.clone(), stream::empty()),
        )
        .await
    }
}
