//! What buyers do in the tour: they order its goods, return all or a part, and pay too late.

use std::time::Duration;

use holdfast_client::oracle::{Asked, Step};
use rand::RngExt;
use serde_json::json;
use tokio::time::Instant;

use super::{Buyer, Wish};
use crate::call::Call;
use crate::cluster::host;
use crate::keys::token;
use crate::limits::{ATTEMPT_WITHIN, FANS, TICKET_HOLD_MS};
use crate::tour::{BALCONY, FLOOR, GOODS, SKUS, fan};

impl Buyer {
    /// Does one random action in the tour.
    pub(super) async fn visit_tour(&mut self) {
        if let Some((_, order)) = self.unpaid.pop_front_if(|(due, _)| *due <= Instant::now()) {
            self.step(&order, Step::Confirm, None).await;
            self.count("tour-late-confirm");
            if self.random.random_range(0..4) > 0 {
                self.step(&order, Step::Cancel, None).await;
            }
        }
        match self.random.random_range(0..30) {
            0..4 => {
                let sku = SKUS[self.random.random_range(0..SKUS.len())].sku;
                self.look(sku).await;
            }
            4 => {
                let wish = self.wish(None, &[(FLOOR.sku, 1)], false);
                self.place(&wish).await;
            }
            _ => self.order_tickets().await,
        }
    }

    async fn order_tickets(&mut self) {
        let (first, count) = (self.random.random_range(0..GOODS.len()), self.random.random_range(0..3).max(1));
        let goods = GOODS.iter().cycle().skip(first).take(count);
        let lines: Vec<(&str, u32)> = goods.map(|ware| (ware.sku, self.random.random_range(0..3).max(1))).collect();
        let (name, presale) = fan(self.random.random_range(0..FANS));
        let confirm = self.random.random_range(0..6) == 0;
        let mut wish = self.wish(Some(&name), &lines, confirm);
        match presale {
            // Where the cluster asks for no keys it reads no tokens.
            Some(presale) if wish.own.is_some() && self.shop.is_some() => wish.presale = Some(presale),
            Some(presale) => wish.body["presale"] = presale.into(),
            None => self.entitle_oneself(&wish).await,
        }
        let Some(order) = self.place(&wish).await else { return };
        self.count("tour-order");
        let is_held = !confirm && lines.iter().any(|(sku, _)| *sku != BALCONY.sku);
        if lines.iter().map(|(_, units)| units).sum::<u32>() > 1 && self.random.random_range(0..3) == 0 {
            self.return_one(&order, lines[0].0, if is_held { "release" } else { "cancel" }).await;
        }
        match (is_held, self.random.random_range(0..10)) {
            (true, 0..5) => self.unpaid.push_back((Instant::now() + Duration::from_millis(TICKET_HOLD_MS), order)),
            (true, 5..8) => self.step(&order, Step::Release, wish.own.as_deref()).await,
            (true, _) => self.step(&order, Step::Confirm, None).await,
            (false, 0..8) => self.step(&order, Step::Cancel, None).await,
            (false, _) => {}
        }
    }

    /// Names a presale in the body of a request with a token. The oracle finds the order if that works.
    async fn entitle_oneself(&mut self, wish: &Wish) {
        let (Some((key, _)), Some(buyer)) = (&self.shop, &wish.own) else { return };
        let mut body = wish.body.clone();
        body["presale"] = fan(0).1.into();
        // A key of its own: this refusal comes before the key is looked up.
        let name = format!("{}-unentitled", wish.key);
        let call = Call::post("/v1/orders", &body).header("idempotency-key", &name).key(&token(key, buyer, None));
        let asked = Asked::Order { key: self.recorder.name(&name), body: wish.body_id, apply_before: None };
        let (node, within) = self.turn();
        self.recorder.attempt(node, asked, &call, within).await;
    }

    /// One attempt to return one unit. The oracle knows partial returns from the feed alone.
    async fn return_one(&mut self, order: &str, sku: &str, step: &str) {
        let call = Call::post(format!("/v1/orders/{order}/{step}"), &json!({ "lines": [{ "sku": sku, "quantity": 1 }] }));
        let (node, _) = self.turn();
        if call.header("idempotency-key", order).ask(&host(node), ATTEMPT_WITHIN).await.is_ok_and(|answer| answer.status == 200) {
            self.count("tour-partial-return");
        }
    }

    fn count(&self, what: &'static str) {
        self.tour.iter().for_each(|progress| progress.count(what));
    }
}
