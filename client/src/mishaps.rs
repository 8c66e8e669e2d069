//! The calls for a sale that goes wrong. Each may be repeated after [`ClientError::Unknown`].

use holdfast_api::{CallOff, CallOffInfo, Postpone, Removals, RemoveBuyers, SkuInfo, paths};

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::{Client, ClientError, LineName};

impl Client {
    /// Pauses a SKU and everything under it. It takes no order and makes no offer, and its holds do not expire, but can be paid.
    pub async fn pause_sku(&self, sku: &str) -> Result<SkuInfo, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::PAUSE, sku))).await
    }

    /// Ends a pause. Each hold gets the pause's length added. A SKU that was also closed stays closed.
    pub async fn unpause_sku(&self, sku: &str) -> Result<SkuInfo, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::RESUME, sku))).await
    }

    /// Moves the opening, the closing time and the presales of a sale together, and lists them in `moved`. Every place in its line stays.
    pub async fn postpone_sku(&self, sku: &str, postpone: &Postpone) -> Result<SkuInfo, ClientError> {
        let effect = if postpone.dry_run { Effect::None } else { Effect::Unbounded };
        self.answer(&Call::write(Listener::Admin, effect, paths::fill(paths::POSTPONE, sku)).with_body(postpone)?).await
    }

    /// Calls a sale off: nobody can order, join or pay any more. With [`CallOff::refund`] the cluster then cancels its orders, and
    /// [`call_off_info`](Self::call_off_info) shows how far that is.
    pub async fn call_off_sku(&self, sku: &str, call_off: &CallOff) -> Result<SkuInfo, ClientError> {
        let effect = if call_off.dry_run { Effect::None } else { Effect::Unbounded };
        let call = Call::write(Listener::Admin, effect, paths::fill(paths::CALL_OFF, sku));
        self.answer(&if *call_off == CallOff::default() { call } else { call.with_body(call_off)? }).await
    }

    /// How far the call-off of a SKU is, and what happens to each of its items. Linearizable.
    pub async fn call_off_info(&self, sku: &str) -> Result<CallOffInfo, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::fill(paths::CALL_OFF, sku))).await
    }

    /// Removes buyers from a line for good, or undoes their removal. If a response was lost, the retry may report those buyers as
    /// unchanged.
    pub async fn remove_buyers(&self, line: impl Into<LineName<'_>>, removal: &RemoveBuyers) -> Result<Removals, ClientError> {
        let effect = if removal.dry_run { Effect::None } else { Effect::Unbounded };
        self.answer(&Call::write(Listener::Admin, effect, line.into().target(paths::REMOVALS)).with_body(removal)?).await
    }
}
