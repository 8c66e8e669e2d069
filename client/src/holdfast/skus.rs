//! The calls of SKUs, and of their seating plans.

use holdfast_api::{
    AvailabilityInfo, JourneyQuery, MapQuery, NewAdjustment, NewPlan, NewSku, OpenSku, Plan, PlanSummary, RemovePlanQuery, RetireSku,
    Retirement, SeatMap, SkuInfo, SkuPage, SkuPatch, SkuQuery,
};

use super::List;
use crate::{Client, ClientError, IdempotencyKey};

/// The calls of SKUs and sales. All but [`availability`](Self::availability) and [`map`](Self::map) need the admin listener.
///
/// Changes of SKUs have no deadline, so an unanswered attempt may take effect at any time. If its retry is refused, the call returns
/// [`ClientError::Unknown`]: read the SKU to see what happened.
#[derive(Clone, Copy, Debug)]
pub struct Skus<'a>(pub(super) &'a Client);

/// The calls of seating plans. A plan never changes, so you can cache it.
#[derive(Clone, Copy, Debug)]
pub struct Plans<'a>(pub(super) &'a Client);

impl<'a> Skus<'a> {
    /// Reads how many units can be bought now. For a sale, the response also covers each SKU under it. For a train, `query` names the
    /// journey.
    pub async fn availability(self, sku: &str, query: &JourneyQuery) -> Result<AvailabilityInfo, ClientError> {
        self.0.journey_availability(sku, query).await
    }

    /// Reads which seats are free, by their numbers in the [plan](Plans::get). For a train, `query` names the journey.
    pub async fn map(self, sku: &str, query: &MapQuery) -> Result<SeatMap, ClientError> {
        self.0.seat_map(sku, query).await
    }

    /// Puts stock or the seats of a plan on sale, or makes a sale for other SKUs.
    ///
    /// ```no_run
    /// # async fn create(holdfast: holdfast_client::Holdfast) -> Result<(), holdfast_client::ClientError> {
    /// use holdfast_client::api::NewSku;
    ///
    /// let mut sale = NewSku::sale("runner");
    /// sale.per_buyer_limit = Some(1);
    /// holdfast.skus().create(&sale).await?;
    /// let mut size = NewSku::goods("runner-42");
    /// (size.sale, size.stock) = (Some("runner".into()), Some(800));
    /// holdfast.skus().create(&size).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn create(self, sku: &NewSku) -> Result<SkuInfo, ClientError> {
        self.0.add_sku(sku).await
    }

    /// A SKU with its settings.
    pub async fn get(self, sku: &str) -> Result<SkuInfo, ClientError> {
        self.0.sku_info(sku).await
    }

    /// One page of SKUs, in the order of their creation.
    pub async fn page(self, query: &SkuQuery) -> Result<SkuPage, ClientError> {
        self.0.sku_page(query).await
    }

    /// Iterates over all SKUs that match `query`, and reads the pages as needed.
    pub fn list(self, query: SkuQuery) -> List<'a, SkuInfo> {
        List::new(query.cursor.clone(), move |cursor| {
            let mut query = query.clone();
            query.cursor = cursor;
            async move { self.page(&query).await.map(|page| (page.skus, page.next)) }
        })
    }

    /// Changes the settings if they are still at `version`.
    pub async fn update(self, sku: &str, version: u64, patch: &SkuPatch) -> Result<SkuInfo, ClientError> {
        self.0.change_sku(sku, version, patch).await
    }

    /// Adds, removes or sets stock, or blocks or unblocks seats, at most once for each idempotency key.
    pub async fn adjust(self, sku: &str, key: &IdempotencyKey, adjustment: &NewAdjustment) -> Result<SkuInfo, ClientError> {
        self.0.adjust(sku, key, adjustment).await
    }

    /// Closes a SKU at once: it takes no new orders, and neither does any SKU under it.
    pub async fn close(self, sku: &str) -> Result<SkuInfo, ClientError> {
        self.0.stop_sku(sku).await
    }

    /// Opens a closed SKU again, at once. A pause or a call-off stays.
    pub async fn open(self, sku: &str) -> Result<SkuInfo, ClientError> {
        self.0.resume_sku(sku).await
    }

    /// Like [`open`](Self::open), with options. [`OpenSku::end_call_off`] also ends a call-off.
    pub async fn open_with(self, sku: &str, open: OpenSku) -> Result<SkuInfo, ClientError> {
        self.0.open_with(sku, open).await
    }

    /// Retires a closed SKU without holds, for good. Its name becomes free, and its orders stay.
    pub async fn retire(self, sku: &str, retire: &RetireSku) -> Result<Retirement, ClientError> {
        self.0.retire_sku(sku, retire).await
    }

    /// Removes a SKU, provided that no order has any of its units.
    pub async fn remove(self, sku: &str) -> Result<(), ClientError> {
        self.0.remove_sku(sku).await
    }
}

impl Plans<'_> {
    /// Stores a seating plan. Give its id to a new SKU instead of a stock. The same plan always gets the same id, so repeating the call is
    /// safe.
    ///
    /// ```no_run
    /// # async fn sell(holdfast: holdfast_client::Holdfast, rows: holdfast_client::api::NewPlan) -> Result<(), holdfast_client::ClientError> {
    /// use holdfast_client::OrderDraft;
    /// use holdfast_client::api::{NewLine, NewSku};
    ///
    /// let mut train = NewSku::goods("g1");
    /// train.plan = Some(holdfast.plans().add(&rows).await?.id);
    /// train.stops = vec!["Beijing".into(), "Jinan".into(), "Nanjing".into()];
    /// holdfast.skus().create(&train).await?;
    ///
    /// let mut line = NewLine::new("g1", 2);
    /// line.from = Some("Jinan".into());
    /// let placed = holdfast.orders().create(&mut OrderDraft::new("ann").with_line(line)).await?;
    /// println!("{:?}", placed.order.lines[0].seats);
    /// # Ok(())
    /// # }
    /// ```
    pub async fn add(self, plan: &NewPlan) -> Result<PlanSummary, ClientError> {
        self.0.add_plan(plan).await
    }

    /// The rows of a plan, best first.
    pub async fn get(self, id: &str) -> Result<Plan, ClientError> {
        self.0.plan(id).await
    }

    /// Removes a plan that no live SKU has.
    pub async fn remove(self, id: &str, query: &RemovePlanQuery) -> Result<(), ClientError> {
        self.0.remove_plan(id, query).await
    }
}
