//! The SKUs with a plan. They are small, so that they are often sold out.

use anyhow::{Context, Result};
use holdfast_client::api::{NewPlan, PlanRow};
use holdfast_client::oracle::Sales;
use serde_json::json;

use super::{Theatre, admin};
use crate::chaos::limits::SEAT_HOLD_MS;
use crate::chaos::recorder::Recorder;
use crate::chaos::shop::{NO_LIMIT, Ware, ware};
use crate::http::Call;

/// A SKU with a plan.
#[derive(Clone, Copy, Debug)]
pub(super) struct Venue<'a> {
    pub(super) sku: &'a str,
    /// The goods under it. Without any it is no sale.
    pub(super) goods: &'a [&'a str],
    /// The name of each row, and the numbers of its first and last seat.
    pub(super) rows: &'a [(&'a str, u32, u32)],
    pub(super) stops: &'a [&'a str],
    pub(super) hold_ms: u64,
}

/// An aisle cuts its second row.
pub(super) const HALL: Venue<'static> =
    Venue { sku: "hall", goods: &[], rows: &[("A", 1, 7), ("B", 1, 4), ("B", 5, 8), ("C", 1, 7)], stops: &[], hold_ms: SEAT_HOLD_MS };

pub(super) const VENUES: [Venue<'static>; 3] = [
    HALL,
    Venue { sku: "train", rows: &[("1", 1, 4), ("2", 1, 4)], stops: &["Ash", "Birch", "Cedar", "Elm", "Fir"], ..HALL },
    Venue { sku: "arena", goods: &["arena-adult", "arena-child"], rows: &[("A", 1, 8), ("B", 1, 8)], ..HALL },
];

impl Venue<'_> {
    pub(super) fn plan(&self) -> Vec<PlanRow> {
        self.rows.iter().map(|(name, first, last)| PlanRow::new(*name, (*first..=*last).map(|seat| seat.to_string()).collect())).collect()
    }

    /// The full names of its seats, by their numbers.
    pub(super) fn seats(&self) -> Vec<String> {
        self.plan().iter().flat_map(|row| row.seats.iter().map(|seat| row.full_name(seat))).collect()
    }

    /// Creates its plan and its SKUs.
    pub(super) async fn open(&self, theatre: &Theatre<'_>) -> Result<()> {
        let (routines, sku) = (theatre.routines, self.sku);
        let added = routines.insist(admin, &Call::post("/v1/plans", &json!(NewPlan::new(self.plan())))).await?.expect(200)?;
        let goods = |sku: &str| json!({ "sku": sku, "hold_ttl_ms": self.hold_ms, "late_confirm": "reacquire" });
        let mut own = if self.goods.is_empty() { goods(sku) } else { json!({ "sku": sku, "kind": "sale" }) };
        own["plan"] = added["id"].as_str().context("a plan without an id")?.into();
        if !self.stops.is_empty() {
            own["stops"] = self.stops.into();
        }
        routines.create(&own).await?;
        theatre.note(|book| book.map(sku, &self.plan(), self.stops));
        for name in self.goods {
            let mut body = goods(name);
            body["sale"] = sku.into();
            routines.create(&body).await?;
            theatre.note(|book| book.goods(name, sku));
        }
        Ok(())
    }
}

/// All SKUs of the venues, for the oracle.
pub(in crate::chaos::routines) fn wares() -> impl Iterator<Item = Ware> {
    VENUES.into_iter().flat_map(|venue| {
        let stock = if venue.stops.is_empty() { venue.seats().len() as u64 } else { NO_LIMIT };
        let own = ware(venue.sku, stock, if venue.goods.is_empty() { venue.hold_ms } else { 0 }, false);
        venue.goods.iter().map(move |sku| ware(sku, NO_LIMIT, venue.hold_ms, false)).chain([own])
    })
}

/// Tells the oracle their plans and their sale.
pub(in crate::chaos::routines) fn add_sales(sales: &mut Sales, recorder: &Recorder) {
    for venue in VENUES {
        let sku = recorder.name(venue.sku);
        if venue.stops.is_empty() {
            sales.put_hall(sku);
        } else {
            sales.put_train(sku);
        }
        for goods in venue.goods {
            sales.put(recorder.name(goods), sku);
        }
    }
}
