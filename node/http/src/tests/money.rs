//! Checks that each buyer pays exactly for what she gets, if a shop charges and refunds as the manual says. A simulated shop runs random
//! chains of replacements. Buyers request changes from an outdated view of their order (a *form*), and pay twice. The confirms that report
//! payments (*notices*) come late, repeatedly, and for any order of the chain. Sometimes the state forgets the whole chain.

use holdfast_inventory::SettingsPatch;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json as value};

use super::any_age::{DAY, WHOLE, cancel};
use super::chains::pay;
use super::{Reply, Shop};

const PRICES: [(&str, u64); 3] = [("small", 10), ("medium", 10), ("large", 35)];
const CHAINS: usize = 150;

#[derive(Clone, Debug)]
enum Op {
    /// The buyer replaces her order, based on her last view of it, which may be outdated. The fields are the new SKU (an index into
    /// `PRICES`), the new quantity, and whether she is charged twice.
    Change(usize, u64, bool),
    OpenForm,
    RefundUnit,
    /// Sends a confirm with one of the buyer's payments, picked by the first index. It goes to the order that was paid for. If that order
    /// has already recorded the payment, it goes to any order of the chain instead, picked by the second index.
    Notice(Index, Index),
    Cancel,
    Forget,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Standing {
    Unnoticed,
    Kept,
    /// The shop keeps the money, but Holdfast has not recorded the payment: the confirm came after the order was forgotten or cancelled.
    KeptByShop,
    Refunded,
}

#[derive(Debug)]
struct Payment {
    id: String,
    order: String,
    left: u64,
    standing: Standing,
}

struct Buyer<'a> {
    shop: &'a Shop,
    name: String,
    chain: Vec<String>,
    form: Value,
    payments: Vec<Payment>,
    keys: u32,
    /// How many orders at the start of `chain` the state has forgotten.
    forgotten: usize,
}

fn units(order: &Value) -> u64 {
    order["lines"][0]["quantity"].as_u64().unwrap()
}

fn price(order: &Value) -> u64 {
    PRICES.iter().find(|(sku, _)| order["lines"][0]["sku"] == *sku).unwrap().1 * units(order)
}

fn id(order: &Value) -> String {
    order["id"].as_str().unwrap().into()
}

impl Buyer<'_> {
    async fn read(&self, id: &str) -> Value {
        self.shop.get(&format!("/v1/orders/{id}")).await.body
    }

    async fn newest(&self) -> Value {
        self.read(self.chain.last().unwrap()).await
    }

    fn key(&mut self) -> String {
        self.keys += 1;
        self.keys.to_string()
    }

    async fn order(&mut self, (size, quantity): (usize, u64), mut body: Value) -> Reply {
        (body["buyer"], body["lines"]) = (value!(self.name), value!([{ "sku": PRICES[size].0, "quantity": quantity }]));
        let key = self.key();
        let answer = self.shop.buy(&key, &body.to_string()).await;
        self.chain.extend(answer.body["id"].as_str().map(Into::into));
        answer
    }

    fn charge(&mut self, order: &Value, amount: u64, twice: bool) {
        for _ in 0..u8::from(amount > 0) + u8::from(amount > 0 && twice) {
            let id = format!("pay-{}-of-{}", self.payments.len(), self.name);
            self.payments.push(Payment { id, order: self::id(order), left: amount, standing: Standing::Unnoticed });
        }
    }

    async fn refund_part(&mut self, mut amount: u64) {
        for waits in [false, true] {
            if waits && amount > 0 {
                self.notify_all().await;
            }
            for payment in self.payments.iter_mut().filter(|it| matches!(it.standing, Standing::Kept | Standing::KeptByShop)) {
                let part = amount.min(payment.left);
                (payment.left, amount) = (payment.left - part, amount - part);
            }
        }
        assert_eq!(amount, 0, "her balance does not cover a refund: {:?}", self.payments);
    }

    async fn notify_all(&mut self) {
        for at in 0..self.payments.len() {
            self.notify(at, self.payments[at].order.clone()).await;
        }
    }

    async fn notify(&mut self, at: usize, to: String) {
        let (id, standing) = (self.payments[at].id.clone(), self.payments[at].standing);
        let is_refunded = pay(self.shop, &to, &id).await.body["refund_required"] == true;
        let kept = self.read(&to).await["payment"].clone();
        self.payments[at].standing = match standing {
            Standing::Kept => {
                assert!(!is_refunded && (kept != id || to == self.payments[at].order), "a known payment is refunded or kept again: {id}");
                return;
            }
            _ if is_refunded => Standing::Refunded,
            Standing::Unnoticed if kept == id => Standing::Kept,
            Standing::Unnoticed => {
                let has_other = self.payments.iter().any(|other| other.order == to && other.standing == Standing::KeptByShop);
                let is_cancelled = self.newest().await["status"] == "cancelled";
                assert!(is_cancelled || self.chain[..self.forgotten].contains(&to), "no order lists {id}, and it is not refunded");
                if has_other { Standing::Refunded } else { Standing::KeptByShop }
            }
            _ => return,
        };
        if self.payments[at].standing == Standing::Refunded {
            self.payments[at].left = 0;
        }
    }

    async fn change(&mut self, wish: (usize, u64), twice: bool) {
        let (form, now) = (self.form.clone(), self.newest().await);
        let is_paid = form["status"] != "held";
        let terms =
            value!({ "replaces": id(&form), "if_units": units(&form), "if_held": !is_paid, "confirm": is_paid, "any_age": is_paid });
        let new = self.order(wish, terms).await;
        if new.status != 201 {
            return;
        }
        assert_eq!(units(&form), units(&now), "a stale form keeps refunded units");
        let paid = if is_paid { price(&form) } else { 0 };
        self.charge(&new.body, price(&new.body).saturating_sub(paid), twice);
        self.refund_part(paid.saturating_sub(price(&new.body))).await;
        self.form = new.body;
    }

    /// Cancels the newest order. Then refunds each payment that is recorded in an order of the chain, or that only the shop has recorded.
    async fn cancel(&mut self) {
        let mut order = cancel(self.shop, self.chain.last().unwrap(), "", WHOLE).await.body;
        while order["status"] == "cancelled" {
            let is_due = |it: &&mut Payment| order["payment"] == it.id || it.standing == Standing::KeptByShop;
            self.payments.iter_mut().filter(is_due).for_each(|payment| payment.left = 0);
            let Some(old) = order["replaces"].as_str() else { return };
            order = self.read(old).await;
        }
    }

    async fn run(&mut self, op: Op) {
        let now = self.newest().await;
        match op {
            Op::Change(size, quantity, twice) => self.change((size, quantity), twice).await,
            Op::OpenForm => self.form = now,
            Op::RefundUnit if now["status"] == "confirmed" && units(&now) > 1 => {
                let (key, body) = (self.key(), value!({ "any_age": true, "lines": [{ "sku": now["lines"][0]["sku"], "quantity": 1 }] }));
                assert_eq!(cancel(self.shop, &id(&now), &key, &body.to_string()).await.status, 200);
                self.refund_part(price(&now) / units(&now)).await;
            }
            Op::Notice(payment, order) => {
                let at = payment.index(self.payments.len());
                let to = if self.payments[at].standing == Standing::Kept { order.get(&self.chain) } else { &self.payments[at].order };
                self.notify(at, to.clone()).await;
            }
            Op::Cancel if now["status"] == "confirmed" => self.cancel().await,
            Op::Forget => {
                (0..3).for_each(|_| self.shop.node.pass(31 * DAY));
                self.forgotten = self.chain.len();
            }
            Op::RefundUnit | Op::Cancel => {}
        }
    }
}

fn op() -> impl Strategy<Value = Op> {
    prop_oneof![
        8 => (0..PRICES.len(), 1_u64..4, prop::bool::weighted(0.3)).prop_map(|(size, units, twice)| Op::Change(size, units, twice)),
        6 => Just(Op::OpenForm),
        4 => Just(Op::RefundUnit),
        12 => any::<(Index, Index)>().prop_map(|(payment, order)| Op::Notice(payment, order)),
        1 => Just(Op::Cancel),
        1 => Just(Op::Forget),
    ]
}

#[tokio::test]
pub(super) async fn every_buyer_has_paid_for_exactly_what_she_gets() {
    let (shop, mut runner) = (Shop::selling(0), TestRunner::deterministic());
    for (sku, _) in PRICES {
        shop.node.create(sku, 10_000, SettingsPatch::default());
    }
    for number in 0..CHAINS {
        let (chain, form, payments, keys, forgotten) = Default::default();
        let mut buyer = Buyer { shop: &shop, name: format!("buyer-{number}"), chain, form, payments, keys, forgotten };
        let held = buyer.order((number % PRICES.len(), 3), value!({})).await.body;
        buyer.charge(&held, price(&held), number % 4 == 0);
        buyer.form = held;
        for op in vec(op(), 1..25).new_tree(&mut runner).unwrap().current() {
            buyer.run(op).await;
        }
        buyer.notify_all().await;
        let (order, balance) = (buyer.newest().await, buyer.payments.iter().map(|payment| payment.left).sum::<u64>());
        let due = if order["status"] == "confirmed" { price(&order) } else { 0 };
        assert_eq!(balance, due, "her balance is not the price of {order}: {:?}", buyer.payments);
    }
}
