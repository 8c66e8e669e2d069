//! Seats: plans, maps, the availability of a journey, and blocking. An order asks for seats with [`OrderDraft::with_line`].
//!
//! [`OrderDraft::with_line`]: crate::OrderDraft::with_line

use holdfast_api::{
    AvailabilityInfo, Consistency, JourneyQuery, MapQuery, NewAdjustment, NewPlan, Plan, PlanSummary, RemovePlanQuery, SeatMap, SkuInfo,
    headers, paths,
};
use http::Method;

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::{Effect, Fate};
use crate::orders::with_query;
use crate::{Client, ClientError, IdempotencyKey};

impl Client {
    /// Stores a seating plan. Pass its id to [`add_sku`](Self::add_sku) instead of a stock. The same rows always get the same id, so it is
    /// safe to call again after [`ClientError::Unknown`].
    pub async fn add_plan(&self, plan: &NewPlan) -> Result<PlanSummary, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::PLANS.to_owned()).with_body(plan)?).await
    }

    /// Reads the rows of a seating plan. They never change, so you can cache them.
    pub async fn plan(&self, id: &str) -> Result<Plan, ClientError> {
        self.answer(&Call::read(Listener::Api, paths::fill(paths::PLAN, id))).await
    }

    /// Removes a seating plan that no live SKU uses. If a retry gets `unknown-plan` after an unanswered attempt, that attempt may have
    /// removed the plan, so this call returns [`ClientError::Unknown`].
    pub async fn remove_plan(&self, id: &str, query: &RemovePlanQuery) -> Result<(), ClientError> {
        let target = with_query(&paths::fill(paths::PLAN, id), &[("forget_names", query.forget_names.then(|| "true".to_owned()))]);
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, target);
        call.request.method = Method::DELETE;
        self.reply(&call, &mut Fate::default()).await.map(drop)
    }

    /// The seats of a SKU that are free for a whole journey, by their numbers in its [`plan`](Self::plan).
    pub async fn seat_map(&self, sku: &str, query: &MapQuery) -> Result<SeatMap, ClientError> {
        let values = [
            ("from", query.from.clone()),
            ("to", query.to.clone()),
            ("blocked", query.blocked.then(|| "true".to_owned())),
            ("held", query.held.then(|| "true".to_owned())),
            consistency(query.consistency),
        ];
        self.answer(&Call::read(Listener::Api, with_query(&paths::fill(paths::MAP, sku), &values))).await
    }

    /// Like [`availability_info`](Self::availability_info), for a journey of a train.
    pub async fn journey_availability(&self, sku: &str, query: &JourneyQuery) -> Result<AvailabilityInfo, ClientError> {
        let values = [("from", query.from.clone()), ("to", query.to.clone()), consistency(query.consistency)];
        self.answer(&Call::read(Listener::Api, with_query(&paths::fill(paths::AVAILABILITY, sku), &values))).await
    }

    /// Adds, removes or sets stock, or blocks or unblocks seats, at most once per `key`. The stock of a sale is its capacity.
    pub async fn adjust(&self, sku: &str, key: &IdempotencyKey, adjustment: &NewAdjustment) -> Result<SkuInfo, ClientError> {
        let call = Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::ADJUSTMENTS, sku)).with_body(adjustment)?;
        self.answer(&Call { key: Some(key.as_str().to_owned()), ..call }.with_header(headers::IDEMPOTENCY_KEY, key.header())).await
    }
}

/// The name and value of the query parameter `consistency`.
pub(crate) fn consistency(consistency: Consistency) -> (&'static str, Option<String>) {
    let word = match consistency {
        Consistency::Local => "local",
        Consistency::Linearizable => "linearizable",
    };
    ("consistency", Some(word.to_owned()))
}
