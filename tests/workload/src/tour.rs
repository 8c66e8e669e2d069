//! A sale with another in it, which may open late, after two presales. Fans order its goods, return all or a part, and pay too late. The
//! oracle judges them.

use std::collections::VecDeque;
use std::time::Duration;

use anyhow::Result;
use futures_util::future::join_all;
use holdfast_client::api::{OrderStatus, Time};
use holdfast_client::oracle::{PresaleTerms, Step};
use serde_json::json;
use tokio::time::Instant;

use crate::buyer::{Bought, change, units, way_back};
use crate::keys::TRIAL;
use crate::{Actor, NO_LIMIT, Request, Ware, lock};

/// The most units of a tour for one buyer.
pub const LIMIT: u32 = 4;

/// Name, start, end, ceiling and limit. Times are hundredths of the sale. They overlap, and the second has the higher bounds.
const PRESALES: [(&str, u64, Option<u64>, u64, u32); 2] = [("fans", 0, Some(60), 3, 2), ("club", 50, None, 6, 3)];

/// When everybody may order.
const OPENS: u64 = 80;

/// Orders that a buyer will confirm when their holds have expired.
pub(crate) type Unpaid = VecDeque<(Instant, Bought)>;

/// A tour.
#[derive(Debug)]
pub struct Tour {
    /// The top sale, the floor in it, two goods of the floor, and the balcony, which is sold at once.
    pub wares: [Ware; 5],
    fans: usize,
    /// Whether all units come back, so that it sells for a whole run.
    is_endless: bool,
    opens_at: Option<Time>,
}

impl Tour {
    /// A tour for the ordinary buyers of a long run. The caller creates its SKUs.
    pub fn endless(hold_ms: u64) -> Self {
        Self { fans: 40, is_endless: true, ..Self::new("tour", [44, 36, 12, 12], hold_ms) }
    }

    fn new(name: &str, [all, floor, children, balcony]: [u64; 4], hold_ms: u64) -> Self {
        let sku = |end: &str| format!("{name}-{end}");
        let ticket = |end, stock| Ware::goods(sku(end), stock, hold_ms).under(&sku("floor")).confirms_late();
        let wares = [
            Ware::sale(name, all).limit(LIMIT),
            Ware::sale(sku("floor"), floor).under(name).limit(3),
            ticket("adult", NO_LIMIT),
            ticket("child", children).limit(2),
            Ware::goods(sku("balcony"), balcony, 0).under(name),
        ];
        Self { wares, fans: 8, is_endless: false, opens_at: None }
    }

    /// What buyers order.
    pub fn goods(&self) -> &[Ware] {
        &self.wares[2..]
    }

    pub(crate) async fn open(actor: &Actor, number: u64, has_presales: bool) -> Result<Self> {
        let mut tour = Self::new(&format!("tour-{number}"), [12, 7, 3, 8], actor.scale.ticket_hold_ms);
        actor.stock(&tour.wares).await?;
        if has_presales {
            tour.opens_at = Some(tour.set_hours(actor).await?);
        }
        Ok(tour)
    }

    async fn set_hours(&self, actor: &Actor) -> Result<Time> {
        let (now_ms, sale, name) = (actor.now_ms().await?, &self.wares[0].sku, |text: &str| actor.recorder.name(text));
        let at = |percent| Time(now_ms + actor.share_ms(percent));
        let told = PRESALES.map(|(name, opens, closes, up_to, limit)| {
            json!({ "name": name, "opens_at": at(opens), "closes_at": closes.map(at), "up_to": up_to, "per_buyer_limit": limit })
        });
        // A cluster that asks for no keys must allow any name.
        let hours = json!({ "opens_at": at(OPENS), "presales": told, "any_name": actor.shop_key.get().is_none() });
        actor.must(&Request { if_match: Some("*".into()), ..Request::with("PATCH", format!("/v1/skus/{sale}"), &hours).admin() }).await?;
        let presales = PRESALES.map(|(presale, opens, closes, up_to, limit)| {
            let mut terms = PresaleTerms::new(name(presale), at(opens).0);
            (terms.closes_at_ms, terms.up_to, terms.per_buyer_limit) = (closes.map(|closes| at(closes).0), Some(up_to), Some(limit));
            terms
        });
        let sales = &mut lock(&actor.notes).sales;
        sales.open_at(name(sale), at(OPENS).0, &presales);
        for (fan, presale) in (0..self.fans).map(|number| self.fan(number)) {
            if let Some(presale) = presale {
                sales.entitle(name(&fan), name(presale));
            }
        }
        Ok(at(OPENS))
    }

    pub(crate) async fn play(&self, actor: &Actor) -> Result<()> {
        let until = Instant::now() + actor.scale.span;
        let come = async |_| {
            let mut unpaid = Unpaid::new();
            while Instant::now() < until {
                self.visit(actor, &mut unpaid).await;
                actor.pause(0..8).await;
            }
        };
        join_all((0..self.fans).map(come)).await;
        Ok(())
    }

    /// Performs one random action.
    pub(crate) async fn visit(&self, buyer: &Actor, unpaid: &mut Unpaid) -> Option<Bought> {
        if let Some((_, bought)) = unpaid.pop_front_if(|(due, _)| *due <= Instant::now()) {
            let is_paid = self.pay(buyer, &bought).await;
            buyer.count(if is_paid { "a late confirm" } else { "refused: a late confirm" });
        }
        match buyer.number(0..30) {
            0..4 => buyer.ask(&buyer.looking(&buyer.any(&self.wares).sku)).await.and(None),
            // A sale cannot be ordered.
            4 => buyer.place(&buyer.wish(None, &[(&self.wares[1].sku, 1)], false)).await,
            _ => self.order(buyer, unpaid).await,
        }
    }

    async fn order(&self, buyer: &Actor, unpaid: &mut Unpaid) -> Option<Bought> {
        let wish = self.wish(buyer).await;
        if buyer.one_in(8) {
            buyer.place_twice(&wish).await;
        }
        let bought = buyer.place(&wish).await?;
        let order = &bought.order;
        if self.opens_at.is_some_and(|opens_at| order.created_at < opens_at) {
            buyer.prove("an order in a presale");
        }
        if units(order) > 1 && buyer.one_in(3) {
            // The oracle knows this partial return from the feed alone.
            let part = change(&order.id, way_back(order), &json!({ "lines": [{ "sku": order.lines[0].sku, "quantity": 1 }] }));
            if buyer.attempt(buyer.driver.pick(buyer), &part.keyed(&order.id)).await.is_ok_and(|answer| answer.is_ok()) {
                buyer.count("a partial return");
            }
        }
        let due = Instant::now() + Duration::from_millis(self.goods()[0].hold_ttl_ms());
        match (order.status, buyer.number(0..10)) {
            (OrderStatus::Held, 0..5) => unpaid.push_back((due, bought.clone())),
            (OrderStatus::Held, 8..) => _ = self.pay(buyer, &bought).await,
            (_, 8..) if !self.is_endless => {}
            _ => drop(buyer.step(&bought, way_back(order)).await),
        }
        Some(bought)
    }

    /// A presale is named in the order's token if it has one, and otherwise in its body.
    async fn wish(&self, buyer: &Actor) -> Request {
        let few = || buyer.number(0..3_u32).max(1);
        let lines: Vec<_> = buyer.shuffled(self.goods()).into_iter().take(few() as usize).map(|ware| (&*ware.sku, few())).collect();
        let (fan, presale) = self.fan(buyer.number(0..self.fans));
        let wish = buyer.wish(Some(&fan), &lines, buyer.one_in(6));
        match (presale, wish.credential.as_ref() != buyer.shop_key.get()) {
            (Some(presale), true) => wish.by(buyer.token(&fan, Some(presale)).as_deref()),
            (Some(presale), false) => wish.and("presale", presale),
            (None, true) if self.opens_at.is_some() => {
                // Buyers cannot entitle themselves. The oracle finds the order if that works.
                let own = buyer.order(&format!("{TRIAL}-{}", wish.key.as_deref().unwrap_or_default()), &fan, &lines, false);
                drop(buyer.attempt(buyer.driver.pick(buyer), &own.and("presale", PRESALES[0].0).by(wish.credential.as_deref())).await);
                wish
            }
            (None, _) => wish,
        }
    }

    async fn pay(&self, buyer: &Actor, bought: &Bought) -> bool {
        let is_paid = buyer.step(bought, Step::Confirm).await.is_some();
        if self.is_endless || !buyer.one_in(4) {
            buyer.step(bought, Step::Cancel).await;
        }
        is_paid
    }

    /// A returning buyer, and the presale that the shop entitles them to.
    fn fan(&self, number: usize) -> (String, Option<&'static str>) {
        let presale = [Some(PRESALES[0].0), Some(PRESALES[0].0), Some(PRESALES[1].0), None][number % 4];
        (format!("{}-fan-{number}", self.wares[0].sku), presale.filter(|_| !self.is_endless))
    }
}
