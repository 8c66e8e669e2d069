//! The shop learns of each offer from the feed. Its buyer walks away, or chooses her kinds of tickets and pays.

use std::borrow::Cow;
use std::cell::{Cell, RefCell};

use anyhow::{Context, Result};
use futures_util::{TryStreamExt, stream};
use holdfast_client::api::{ConfirmOrder, EventQuery, FeedChange, FeedEvent, NewLine, OrderInfo, Time};
use holdfast_client::{ClientError, Feed, Holdfast, OrderDraft};
use holdfast_harness::limits::SALE_WITHIN;
use holdfast_harness::wait;

use super::buyers::Wish;
use super::now;
use super::venue::KINDS;

const CHECKOUTS_AT_ONCE: usize = 512;

pub(super) struct Shop<'a> {
    pub(super) holdfast: &'a Holdfast,
    pub(super) wishes: &'a [Wish],
    opens_at: Time,
    last_offer_at: Cell<Time>,
    /// The id and the units of each paid order.
    paid: RefCell<Vec<(String, u32)>>,
    /// Offers that expired although their buyers wanted them.
    late: Cell<u32>,
}

/// Whether a line has made this order.
pub(super) fn is_offer(order: &OrderInfo) -> bool {
    order.node == 0 && order.replaces.is_none()
}

pub(super) fn buyer_of(order: &OrderInfo) -> Result<u32> {
    crate::crowd::number_of(&order.buyer.as_str().into())
}

impl<'a> Shop<'a> {
    pub(super) fn new(holdfast: &'a Holdfast, wishes: &'a [Wish], opens_at: Time) -> Self {
        Self { holdfast, wishes, opens_at, last_offer_at: Cell::default(), paid: RefCell::default(), late: Cell::default() }
    }

    pub(super) fn last_offer_at(&self) -> Time {
        self.last_offer_at.get()
    }

    pub(super) fn paid(&self) -> Vec<(String, u32)> {
        self.paid.borrow().clone()
    }

    pub(super) fn late(&self) -> u32 {
        self.late.get()
    }

    /// Waits until so many units were paid, including those that were returned since.
    pub(super) async fn has_sold(&self, units: u32) -> Result<()> {
        let sold = || self.paid.borrow().iter().map(|(_, units)| units).sum::<u32>();
        let waited = wait::until(&format!("{units} paid seats"), SALE_WITHIN, async || (sold() >= units).then_some(())).await;
        waited.with_context(|| format!("{} seats are paid", sold()))
    }

    /// Ends only with an error.
    pub(super) async fn run(&self) -> Result<()> {
        let feed = self.holdfast.events(&EventQuery { from: Some(1), buyer: None }).without_imported();
        stream::try_unfold(feed, next_offer).try_for_each_concurrent(CHECKOUTS_AT_ONCE, |offer| Box::pin(self.attend(offer))).await
    }

    async fn attend(&self, offer: OrderInfo) -> Result<()> {
        self.last_offer_at.set(offer.created_at);
        let wish = &self.wishes[buyer_of(&offer)? as usize];
        if wish.walks_away && offer.created_at >= self.opens_at {
            return Ok(());
        }
        if !expires_within(&offer, 0) {
            match self.check_out(&offer, wish).await {
                Ok(id) => {
                    self.paid.borrow_mut().push((id, wish.size));
                    return Ok(());
                }
                Err(error) if matches!(error.code(), Some("hold-expired" | "order-state")) && expires_within(&offer, 500) => {}
                Err(error) => return Err(error).with_context(|| format!("the checkout of {offer:?}")),
            }
        }
        self.late.set(self.late.get() + 1);
        Ok(())
    }

    /// Returns the id of the paid order.
    async fn check_out(&self, offer: &OrderInfo, wish: &Wish) -> Result<String, ClientError> {
        let (orders, mut id) = (self.holdfast.orders(), offer.id.clone());
        if let Some(kind) = wish.other_kind {
            id = orders.create(&mut with_one_ticket_of(kind, offer)).await?.order.id;
        }
        orders.confirm(&id, &ConfirmOrder::paid_by(&format!("pay-{id}"))).await?;
        Ok(id)
    }
}

fn expires_within(offer: &OrderInfo, ms: u64) -> bool {
    offer.expires_at <= Some(Time(now().0 + ms))
}

async fn next_offer(mut feed: Feed) -> Result<Option<(OrderInfo, Feed)>> {
    loop {
        if let FeedEvent::Change(event) = feed.next().await?
            && let FeedChange::OrderHeld { order, .. } = event.change
            && is_offer(&order)
        {
            return Ok(Some((order, feed)));
        }
    }
}

/// The replacement of an offer that keeps its seats.
fn with_one_ticket_of(kind: &str, offer: &OrderInfo) -> OrderDraft {
    let offered = &offer.lines[0];
    let line = |sku: String, units: u32, seats: &[String]| {
        let mut line = NewLine::new(sku, units);
        line.seats = seats.iter().cloned().map(Cow::Owned).collect();
        line
    };
    let draft = OrderDraft::new(&offer.buyer).replacing(&offer.id).if_units(offered.quantity.into());
    let draft = draft.with_line(line(offered.sku.replace(KINDS[0], kind), 1, &offered.seats[..1]));
    if offered.quantity == 1 { draft } else { draft.with_line(line(offered.sku.clone(), offered.quantity - 1, &offered.seats[1..])) }
}
