//! F39: buyers order, pay and wait in a line, and are erased when their keys are forgotten. The oracle judges answers and the ledger. Here
//! lists, places and exports are searched for their texts.

use std::collections::VecDeque;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{OrderStatus, Time};
use holdfast_client::oracle::{Asked, Deed, Step, text_in};
use hyper::Method;
use serde_json::json;
use tokio::time::Instant;

use super::backups::Operator;
use super::{Routines, admin, api, forgotten_ms, lines};
use crate::chaos::buyer::{Bought, Buyer, Question};
use crate::chaos::fault::Made;
use crate::chaos::limits::{BETWEEN_GUESTS_MS, KEY_USED_FOR, PAST_GUESTS};
use crate::chaos::shop::{Ware, ware};
use crate::chaos::traces::{self, PREFIX};
use crate::http::{self, Answer, Call, Connection};
use crate::limits::AGREED_WITHIN;
use crate::nodes::Node;

/// The SKU of their orders. Its holds last longer than a round.
pub(super) const KEEPSAKE: Ware = ware("keepsake", 100_000, 600_000, false);

/// A buyer who is to be erased. Each of its texts contains its name.
#[derive(Debug)]
pub(super) struct Guest {
    name: String,
    /// The confirmed ones.
    orders: Vec<Bought>,
    place: String,
}

fn line() -> String {
    format!("{}of-guests", lines::PREFIX)
}

/// Lets the guests of the past come.
pub(super) async fn invite(routines: &Routines) -> Result<Vec<Guest>> {
    routines.stock(KEEPSAKE).await?;
    routines.create(&json!({ "sku": line(), "stock": 1 })).await?;
    // The draw comes after the round, so all places wait.
    let draw_at = Time(routines.now_ms().await? + lines::OFFER_MS);
    let draw = json!({ "order": "draw", "draw_at": draw_at, "beacon": "a number of the test", "any_name": true });
    let set = routines.insist(admin, &Call::new(Method::PUT, format!("/v1/skus/{}/line", line())).json(&draw)).await?;
    ensure!(set.status < 300, "the line is not set: {set:?}");
    let come = async |number: usize| {
        let mut buyer = routines.crowd.buyer(format!("guests{number}"), u64::MAX / 9 - number as u64);
        Guest::come(routines, &mut buyer, traces::name(number)).await
    };
    try_join_all((0..PAST_GUESTS).map(come)).await
}

/// Lets a guest come in each turn, and erases one whose keys are forgotten: first those of the past. Returns the erased ones.
pub(super) async fn erase(routines: &Routines, past: Vec<Guest>) -> Result<Vec<Guest>> {
    let mut waiting: VecDeque<(u64, Guest)> = past.into_iter().map(|guest| (0, guest)).collect();
    let (mut buyer, mut erased) = (routines.crowd.buyer("guests".into(), u64::MAX / 7), Vec::new());
    while routines.next_turn(BETWEEN_GUESTS_MS).await {
        let name = traces::name(waiting.len() + erased.len());
        let guest = Guest::come(routines, &mut buyer, name.clone()).await.context(name)?;
        let now_ms = routines.now_ms().await?;
        waiting.push_back((forgotten_ms(now_ms), guest));
        let Some((_, guest)) = waiting.pop_front_if(|(due_ms, _)| *due_ms <= now_ms) else { continue };
        if guest.go(routines, &mut buyer).await.context(guest.name.clone())? {
            erased.push(guest);
        } else {
            waiting.push_back((forgotten_ms(now_ms), guest));
        }
    }
    Ok(erased)
}

impl Guest {
    /// Joins the line, buys one order at once and pays for another. An erasure right afterwards must be refused.
    async fn come(routines: &Routines, buyer: &mut Buyer, name: String) -> Result<Guest> {
        let joined =
            routines.insist(api, &Call::post(format!("/v1/skus/{}/line", line()), &json!({ "buyer": name }))).await?.expect(202)?;
        let mut guest = Guest { place: joined["id"].as_str().context("a place without an id")?.to_owned(), name, orders: Vec::new() };
        let began = Instant::now();
        for at_once in [true, false] {
            let wish = buyer.wish(Some(&guest.name), &[(KEEPSAKE.sku, 2)], at_once).noting(&format!("order of {}", guest.name));
            let Some(order) = buyer.place(&wish).await else { continue };
            let pay = Call::post(format!("/v1/orders/{}/confirm", order.id), &json!({ "payment": format!("card-of-{}", guest.name) }));
            let pay = Question::Call(pay, Asked::Step { order: routines.crowd.recorder.name(&order.id), step: Step::Confirm });
            if at_once || buyer.insist(&pay).await.is_some_and(|(status, _)| status == OrderStatus::Confirmed) {
                guest.orders.push(order);
            }
        }
        if !guest.orders.is_empty() {
            let answer = guest.ask(routines).await?;
            ensure!(is_active(&answer) || began.elapsed() > KEY_USED_FOR, "erased while its orders have their keys: {answer:?}");
        }
        Ok(guest)
    }

    async fn ask(&self, routines: &Routines) -> Result<Answer> {
        let deed = Deed::Erase { buyer: routines.crowd.recorder.name(&self.name) };
        routines.act(&Call::post("/v1/erasures", &json!({ "buyer": self.name })), &[deed]).await
    }

    /// Erases the guest, reads its orders, and cancels one. False if a payment without an answer has left it a hold.
    async fn go(&self, routines: &Routines, buyer: &mut Buyer) -> Result<bool> {
        let answer = self.ask(routines).await?;
        if is_active(&answer) && self.orders.len() < 2 {
            return Ok(false);
        }
        answer.expect(200)?;
        for order in &self.orders {
            let (id, node) = (&*order.id, routines.crowd.nodes.pick());
            let part = routines.cancel_part(node, id, id, (KEEPSAKE.sku, 1)).await;
            ensure!(part.as_ref().is_none_or(|part| part.problem().as_deref() == Some("order-erased")), "a part of {id} gets {part:?}");
            if rand::random() {
                routines.cancel_any_age(routines.crowd.nodes.pick(), id).await?;
            }
            buyer.read(&order.by_shop()).await;
        }
        Ok(true)
    }
}

fn is_active(answer: &Answer) -> bool {
    answer.problem().as_deref() == Some("buyer-active")
}

/// After the last fault: no node shows a text of an erased guest.
pub(super) async fn check(nodes: &[Node], operator: &Operator, erased: &[Guest]) -> Result<Vec<Made>> {
    if erased.is_empty() {
        return Ok(Vec::new());
    }
    for node in nodes {
        let mut connection = Connection::to(node.admin);
        let export = operator.run(&[*node], &["order", "export", "--sku", KEEPSAKE.sku]).await?;
        ensure!(export.code == Some(0) && export.stdout.contains(PREFIX), "the export lacks the newest guests: {export:?}");
        let mut shown = vec![export.stdout];
        for guest in erased {
            let listed = http::read(&mut connection, &format!("/v1/orders?buyer={}", guest.name)).await?;
            ensure!(listed["orders"] == json!([]), "I5: node {} lists orders of {}: {listed}", node.id, guest.name);
            // The id of a place is derived from the name.
            let place = http::definite(node.api, &Call::get(format!("/v1/places/{}", guest.place)), AGREED_WITHIN).await?;
            ensure!(place.problem().as_deref() == Some("unknown-place"), "I5: node {} has the place {place:?}", node.id);
        }
        let page = http::read(&mut connection, &format!("/v1/skus/{}/line/places?limit=1000", line())).await?;
        let places = page["places"].as_array().context("no list of places")?;
        let gone = places.iter().filter(|place| place["erased"] == true && place["status"] != "waiting").count();
        ensure!(gone == erased.len(), "I5: {} guests are erased, and {gone} places at node {}", erased.len(), node.id);
        shown.push(page.to_string());
        let listed = http::read(&mut connection, &format!("/v1/orders?sku={}&limit=1000", KEEPSAKE.sku)).await?;
        shown.push(listed.to_string());
        for text in shown {
            let found = text_in(text.as_bytes(), erased.iter().map(|guest| &*guest.name));
            ensure!(found.is_none(), "I5: node {} shows {found:?} in {text}", node.id);
        }
    }
    Ok(erased
        .iter()
        .map(|guest| Made::fired("", format!("{} is erased with {} orders and a place", guest.name, guest.orders.len())))
        .collect())
}
