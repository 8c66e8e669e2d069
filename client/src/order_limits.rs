//! Operator calls for the rate limits on orders.

use holdfast_api::{Limits, PatchLimits, paths};
use http::Method;

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::{Client, ClientError};

impl Client {
    /// The limits on new orders.
    pub async fn limits(&self) -> Result<Limits, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::LIMITS.to_owned())).await
    }

    /// Changes the limits on new orders. A repeated call has no further effect.
    pub async fn patch_limits(&self, patch: &PatchLimits) -> Result<Limits, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, paths::LIMITS.to_owned()).with_body(patch)?;
        call.request.method = Method::PATCH;
        self.answer(&call).await
    }
}
