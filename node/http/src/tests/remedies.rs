//! Remedies in any order: each payment has goods or exactly one refund, and goods whose time has passed stay over.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hasher;

use holdfast_api::Time;
use serde_json::{Value, json as value};
use siphasher::sip::SipHasher13;

use super::any_age::{WHOLE, age, bought, cancel};
use super::call_offs::{END, send};
use super::chains::pay;
use super::fake::START;
use super::guarded::step;
use super::sales::{basket, create, patch, rows};
use super::{Reply, Shop, get, json};
use crate::port::Port;

const SEEDS: u64 = 60;
const STEPS: usize = 120;
const SKUS: [&str; 5] = ["tour", "other", "mon", "tue", "wed"];

async fn tour() -> Shop {
    let shop = Shop::selling(9);
    for sale in &SKUS[..2] {
        assert_eq!(shop.admin(create(&value!({ "sku": sale, "kind": "sale", "opens_at": Time(START - 60_000) }))).await.status, 201);
    }
    for (sku, lasts) in SKUS[2..].iter().zip([4_000, 12_000, 900_000]) {
        let goods = value!({ "sku": sku, "sale": "tour", "stock": 6, "hold_ttl_ms": 1_500, "late_confirm": "reacquire", "closes_at": Time(START + lasts) });
        assert_eq!(shop.admin(create(&goods)).await.status, 201);
    }
    shop
}

async fn act(shop: &Shop, sku: &str, verb: &str) -> Reply {
    shop.admin(json("POST", &format!("/v1/skus/{sku}/{verb}"), &[], "")).await
}

async fn refunds(shop: &Shop, sku: &str) -> Value {
    shop.get(&format!("/v1/skus/{sku}/refunds")).await.body["refunds"].take()
}

struct Run {
    shop: Shop,
    random: SipHasher13,
    /// Each order that was paid, and whether a confirm has asked for its refund.
    paid: BTreeMap<String, bool>,
    /// The SKU whose call-off has cancelled each order.
    lists: BTreeMap<String, String>,
    over: BTreeSet<&'static str>,
    /// Goods that were retired while they were called off.
    void: BTreeSet<&'static str>,
}

impl Run {
    fn below(&mut self, end: usize) -> usize {
        self.random.write_u8(0);
        usize::from(self.random.finish().to_le_bytes()[0]) % end
    }

    async fn sku(&self, name: &str) -> Value {
        self.shop.get(&format!("/v1/skus/{name}")).await.body
    }

    /// The id, the status and the goods of each order.
    async fn orders(&self) -> Vec<[String; 3]> {
        let page = self.shop.admin(get("/v1/orders?limit=1000")).await.body;
        let read =
            |order: &Value| [&order["id"], &order["status"], &order["lines"][0]["sku"]].map(|text| text.as_str().unwrap().to_owned());
        page["orders"].as_array().unwrap().iter().map(read).collect()
    }

    async fn notice(&mut self, order: &str) {
        let reply = pay(&self.shop, order, &format!("pay-{order}")).await;
        assert!(reply.status == 200 || reply.body["refund_required"].is_boolean(), "{reply:?}");
        *self.paid.entry(order.into()).or_default() |= reply.body["refund_required"] == true;
    }

    /// Does the work of all call-offs. It spares retired goods.
    async fn cancel_called_off(&mut self) {
        for [id, _, goods] in self.orders().await.into_iter().filter(|[_, status, _]| status == "confirmed") {
            let halt = self.sku(&goods).await["halt"].take();
            if halt["kind"] == "called_off" {
                assert_eq!(cancel(&self.shop, &id, "", WHOLE).await.status, 200);
                self.lists.insert(id, halt["sku"].as_str().unwrap().into());
            }
        }
    }

    /// Only closed goods leave a sale that is stopped.
    async fn move_to(&self, goods: &str, sale: &str) {
        let was_open = self.sku(goods).await["stopped"] != true;
        if was_open {
            act(&self.shop, goods, "close").await;
        }
        self.shop.admin(patch(goods, &value!({ "sale": sale }))).await;
        if was_open {
            act(&self.shop, goods, "open").await;
        }
    }

    async fn step(&mut self, buyer: &str) {
        let (sku, sale, goods, kind) = (SKUS[self.below(5)], SKUS[self.below(2)], SKUS[2 + self.below(3)], self.below(32));
        match kind {
            0..8 => {
                let mut order = basket(buyer, &[(goods, 1)]);
                order["confirm"] = (kind < 3).into();
                let reply = self.shop.buy(buyer, &order.to_string()).await;
                assert!(reply.status != 201 || !self.over.contains(goods), "{goods} sells again");
            }
            8..11 => {
                let join = value!({ "buyer": buyer, "choices": [goods] }).to_string();
                self.shop.api(json("POST", "/v1/skus/tour/line", &[], &join)).await;
            }
            11..14 => {
                if let Some([id, ..]) = self.orders().await.get(self.below(4)) {
                    self.notice(id).await;
                }
            }
            14..18 => self.shop.node.pass(1_000),
            18..22 => _ = act(&self.shop, sku, ["close", "pause", "resume", "call-off"][kind - 18]).await,
            22..27 => {
                act(&self.shop, sku, "resume").await;
                send(&self.shop, sku, "open", END).await;
            }
            27 => {
                let to = value!({ "opens_at": Time(self.shop.node.time().now.0 + 500) }).to_string();
                self.shop.admin(json("POST", &format!("/v1/skus/{sku}/postpone"), &[], &to)).await;
            }
            28 => self.move_to(goods, sale).await,
            29 => {
                if self.sku(sku).await["halt"]["kind"] == "called_off" && act(&self.shop, sku, "retire").await.status == 200 {
                    self.void.insert(sku);
                }
            }
            _ => self.cancel_called_off().await,
        }
        let closes_at: Option<Time> = serde_json::from_value(self.sku(goods).await["closes_at"].take()).unwrap();
        self.over.extend(closes_at.filter(|at| at.0 <= self.shop.node.time().now.0).map(|_| goods));
    }

    /// Counts the payments that have goods, a refund by their confirm, and one by a list.
    async fn finish(&mut self, seed: u64, counts: &mut [usize; 3]) {
        for [id, ..] in self.orders().await {
            self.notice(&id).await;
        }
        // Random steps seldom retire goods between their call-off and its cancels, and without holds.
        if seed % 4 == 1 && act(&self.shop, "wed", "call-off").await.status == 200 && act(&self.shop, "wed", "retire").await.status == 200 {
            self.void.insert("wed");
        }
        self.cancel_called_off().await;
        for [id, status, goods] in self.orders().await {
            let Some(&is_refused) = self.paid.get(&id) else { continue };
            let list = refunds(&self.shop, self.lists.get(&id).unwrap_or(&goods)).await;
            let listed = list.as_array().into_iter().flatten().filter(|row| row["order"] == id && row["in_call_off"] == true).count();
            let ends = [usize::from(status == "confirmed" && !self.void.contains(&*goods)), usize::from(is_refused), listed];
            assert_eq!(ends.iter().sum::<usize>(), 1, "seed {seed}: goods or one refund for {id} of {goods}, {status}: {ends:?}");
            counts.iter_mut().zip(ends).for_each(|(count, end)| *count += end);
        }
    }
}

#[tokio::test]
pub(super) async fn random_remedies_give_each_payment_goods_or_one_refund() {
    let mut counts = [0; 3];
    for seed in 0..SEEDS {
        let (paid, lists, over, void) = Default::default();
        let mut run = Run { shop: tour().await, random: SipHasher13::new_with_keys(seed, 0), paid, lists, over, void };
        // Goods neither move nor retire while a line runs.
        if seed % 3 == 0 {
            assert!(run.shop.admin(json("PUT", "/v1/skus/tour/line", &[], r#"{"order":"arrival"}"#)).await.status.is_success());
        }
        for number in 0..STEPS {
            run.step(&format!("buyer-{number}")).await;
        }
        run.finish(seed, &mut counts).await;
    }
    println!("payments with goods, refunded by a confirm, refunded by a list: {counts:?}");
    assert!(counts.iter().all(|count| *count >= 30), "{counts:?}");
}

#[tokio::test]
async fn a_row_without_a_payment_takes_the_first_that_arrives_and_outlasts_its_sku() {
    let shop = tour().await;
    let (ann, bob, cy) = (bought(&shop, "ann", "wed", 1).await, bought(&shop, "bob", "wed", 1).await, bought(&shop, "cy", "wed", 1).await);
    cancel(&shop, &cy, "", WHOLE).await;
    act(&shop, "wed", "call-off").await;
    assert_eq!(act(&shop, "wed", "retire").await.body["rule"], "called-off");
    for order in [&ann, &bob] {
        cancel(&shop, order, "", WHOLE).await;
    }
    for (order, payment, is_refunded) in [(&ann, "first", false), (&ann, "second", true), (&ann, "first", false), (&cy, "early", true)] {
        assert_eq!(pay(&shop, order, payment).await.body["refund_required"], is_refunded, "{payment}");
    }
    assert_eq!(shop.api(step(&bob, "confirm")).await.body["refund_required"], false);
    age(&shop);
    assert_eq!(pay(&shop, &bob, "old").await.body["refund_required"], false);
    assert_eq!(pay(&shop, &ann, "second").await.body["refund_required"], true);
    assert_eq!(act(&shop, "wed", "retire").await.status, 200);
    assert_eq!(rows(&refunds(&shop, "wed").await, "in_call_off payments"), value!([[false, ["early"]], [true, []], [true, ["first"]]]));
}

#[tokio::test]
async fn a_postponement_shows_what_moves_and_its_preview_moves_nothing() {
    let shop = tour().await;
    shop.node.pass(20_000);
    let to = Time(shop.node.time().now.0 + 10_000);
    let put_off = async |sku: &str, dry_run: bool| {
        let body = value!({ "opens_at": to, "dry_run": dry_run }).to_string();
        shop.admin(json("POST", &format!("/v1/skus/{sku}/postpone"), &[], &body)).await.body
    };
    for dry_run in [true, false] {
        let moved = put_off("tour", dry_run).await;
        assert_eq!(
            rows(&moved["moved"], "sku field after"),
            value!([["tour", "opens_at", to], ["wed", "closes_at", Time(START + 910_000)]])
        );
        assert!(put_off("mon", dry_run).await["detail"].as_str().unwrap().contains("has ended"));
    }
}

#[tokio::test]
async fn at_the_previous_level_the_retry_of_an_opening_leaves_the_halt_and_every_mode_audits_its_end() {
    let shop = Shop::of_old_data(holdfast_inventory::Level::PREVIOUS);
    act(&shop, "tee", "call-off").await;
    act(&shop, "tee", "close").await;
    for (key, state) in [("job", "closed"), ("job", "closed"), ("merchant", "open")] {
        assert_eq!(shop.admin(json("POST", "/v1/skus/tee/open", &[("idempotency-key", key)], "")).await.body["state"], state);
    }
    assert_eq!(shop.admin(get("/v1/access/log")).await.body["acts"][0]["act"], "sku open tee");
}

#[tokio::test]
async fn a_second_call_off_marks_the_refunds_of_the_first() {
    let shop = tour().await;
    for buyer in ["ann", "bob"] {
        send(&shop, "wed", "open", END).await;
        let order = bought(&shop, buyer, "wed", 1).await;
        act(&shop, "wed", "call-off").await;
        cancel(&shop, &order, "", WHOLE).await;
    }
    let list = refunds(&shop, "wed").await;
    assert_eq!(rows(&list, "buyer in_call_off"), value!([["bob", true], ["ann", true]]));
    assert_eq!([0, 1].map(|row| list[row]["note"].as_str().unwrap().contains("earlier call-off")), [false, true]);
}
