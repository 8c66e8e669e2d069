//! Lines: set, draw and read them; join, wait and leave.

use std::time::Duration;

use holdfast_api::{Board, DrawLine, JoinLine, Place, Roll, SetLine, paths};
use http::Method;

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::limits::LONGEST_POLL;
use crate::{Client, ClientError};

impl Client {
    /// Gives a SKU a line, or replaces the settings of its line.
    pub async fn set_line(&self, sku: &str, settings: &SetLine) -> Result<Board, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::LINE, sku)).with_body(settings)?;
        call.request.method = Method::PUT;
        self.answer(&call).await
    }

    /// Draws a line with the public number that its beacon names. Repeating it with the same number changes nothing.
    pub async fn draw_line(&self, sku: &str, number: &str) -> Result<Board, ClientError> {
        let call = Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::DRAW, sku));
        self.answer(&call.with_body(&DrawLine { beacon: number.to_owned() })?).await
    }

    /// Ends a line for ever, and forgets its places and its roll. Its orders stay, and the SKU takes direct orders again.
    pub async fn end_line(&self, sku: &str) -> Result<Board, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::LINE, sku));
        call.request.method = Method::DELETE;
        self.answer(&call).await
    }

    /// The public board of a line.
    pub async fn board(&self, sku: &str) -> Result<Board, ClientError> {
        self.answer(&Call::read(Listener::Api, paths::fill(paths::LINE, sku))).await
    }

    /// One page of receipts. Start at 0, and pass the answer's `next` for the next page.
    pub async fn roll(&self, sku: &str, from: u32) -> Result<Roll, ClientError> {
        self.answer(&Call::read(Listener::Api, format!("{}?from={from}", paths::fill(paths::ROLL, sku)))).await
    }

    /// Joins a line. After [`ClientError::Unknown`] call again: a buyer who has a place gets that place.
    pub async fn join_line(&self, sku: &str, join: &JoinLine) -> Result<Place, ClientError> {
        self.answer(&Call::write(Listener::Api, Effect::Bounded, paths::fill(paths::LINE, sku)).with_body(join)?).await
    }

    /// A place's current state. While it is waiting, the node delays its answer for up to `wait`, or [`LONGEST_POLL`] if that is shorter.
    pub async fn line_place(&self, id: &str, wait: Duration) -> Result<Place, ClientError> {
        let (path, wait) = (paths::fill(paths::PLACE, id), wait.min(LONGEST_POLL));
        let target = if wait.is_zero() { path } else { format!("{path}?wait_ms={}", wait.as_millis()) };
        self.answer(&Call { wait, ..Call::read(Listener::Api, target) }).await
    }

    /// Leaves a line. If the turn came first, it is refused with `place-state`: release the order instead.
    pub async fn leave_line(&self, id: &str) -> Result<Place, ClientError> {
        let mut call = Call::write(Listener::Api, Effect::Bounded, paths::fill(paths::PLACE, id));
        call.request.method = Method::DELETE;
        self.answer(&call).await
    }
}
