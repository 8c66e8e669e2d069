//! The calls by which a restored cluster catches up. A repeated call has no further effect.

use holdfast_api::{CatchUpEnded, CatchUpResults, EndCatchUp, LaterSteps, ShopPayments, paths};

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::{Client, ClientError};

impl Client {
    /// Brings back the payments and refunds that only the shop knows.
    pub async fn catch_up_payments(&self, request: &ShopPayments) -> Result<CatchUpResults, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::CATCH_UP_PAYMENTS.to_owned()).with_body(request)?).await
    }

    /// Repeats steps that a backup has after the point that was restored.
    pub async fn catch_up_steps(&self, request: &LaterSteps) -> Result<CatchUpResults, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::CATCH_UP_STEPS.to_owned()).with_body(request)?).await
    }

    /// Ends the catch-up, so that the cluster sells again.
    pub async fn end_catch_up(&self, request: &EndCatchUp) -> Result<CatchUpEnded, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::CATCH_UP_END.to_owned()).with_body(request)?).await
    }
}
