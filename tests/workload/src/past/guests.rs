//! Guests order, pay and join lines. When their keys are forgotten they are erased, while clerks cancel their orders and one of their SKUs
//! is retired. Afterwards no answer and no new backup has their texts. The first guest is not erased: lists and backups must have that
//! one, or a search would prove nothing.

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{AuditInfo, FeedChange, OrderPage, OrderStatus, Time, paths};
use holdfast_client::oracle::{Deed, Step, text_in};
use memchr::memmem;
use serde_json::json;
use tokio::time::Instant;

use super::Aging;
use super::cancels::{OldOrder, UNITS};
use super::seasons::retire;
use crate::closing::Feed;
use crate::limits::{KEY_USED_FOR, LONG_HOLD_MS, SLOW_ATTEMPT_WITHIN};
use crate::lines::Joiner;
use crate::payments::{is_refunded, notice};
use crate::ware::{audit, close};
use crate::{Actor, Answer, Cue, Request, Ware};

/// The start of the name of every guest.
pub const GUEST: &str = "guest-no-";
const DIGITS: usize = 5;

const FESTIVAL: &str = "festival";
/// Goods in that sale, of which every guest has an order.
pub const GALA: &str = "festival-gala";
/// More such goods, which are retired.
const MATINEE: &str = "season-matinee";
/// In no sale.
const KEEPSAKE: &str = "keepsake";
/// Every guest gets an order from its line.
pub const POSTER: &str = "aside-poster";
/// Its draw comes after the run, so all places wait.
const RAFFLE: &str = "aside-raffle";
const STOCK: u64 = 100_000;

/// The guests of even the shortest run.
const FIRST: usize = 3;

/// The name of a guest. All are equally long, so none contains another.
pub fn guest_name(number: usize) -> String {
    format!("{GUEST}{number:0DIGITS$}")
}

/// One of the `erased` names that occurs in `bytes`.
pub fn name_in<'a>(bytes: &[u8], erased: &'a [String]) -> Option<&'a str> {
    let mut names = memmem::find_iter(bytes, GUEST).filter_map(|at| bytes.get(at..at + GUEST.len() + DIGITS));
    names.find_map(|name| text_in(name, erased.iter().map(String::as_str)))
}

/// Each of its texts contains its name.
#[derive(Debug)]
struct Guest {
    name: String,
    /// The confirmed ones: from a line, a basket that reaches beyond the sale, and one with a payment.
    orders: Vec<OldOrder>,
    place: Joiner,
    /// Whether the last order gets more payment notices instead of cancels.
    pays_again: bool,
    /// Whether the erasure that should have come too early succeeded.
    is_erased: bool,
}

#[derive(Debug)]
pub(crate) struct Guests {
    /// The one who is kept, and then those who are erased.
    handled: Vec<Guest>,
    waiting: Aging<Guest>,
    count: usize,
}

impl Guests {
    pub(crate) async fn open(actor: &Actor) -> Result<Self> {
        let [gala, matinee] = [GALA, MATINEE].map(|sku| Ware::goods(sku, STOCK, LONG_HOLD_MS).under(FESTIVAL));
        let [keepsake, poster] = [KEEPSAKE, POSTER].map(|sku| Ware::goods(sku, STOCK, 0));
        actor
            .stock(&[keepsake, poster, Ware::goods(RAFFLE, 1, LONG_HOLD_MS), Ware::sale(FESTIVAL, STOCK), gala, matinee.closing()])
            .await?;
        let draw = json!({ "order": "draw", "draw_at": Time(actor.now_ms().await? + LONG_HOLD_MS), "beacon": "dice", "any_name": true });
        for (sku, terms) in [(RAFFLE, draw), (POSTER, json!({ "order": "arrival", "max_quantity": UNITS }))] {
            actor.must(&Request::with("PUT", format!("/v1/skus/{sku}/line"), &terms).admin()).await?;
        }
        let count = actor.scale.veterans;
        let mut handled = try_join_all((0..count).map(|number| Guest::come(actor, number, MATINEE))).await?;
        Ok(Self { waiting: Aging::of(handled.split_off(FIRST)), handled, count })
    }

    /// Erases two guests. In a long run another one then comes in each turn, and one whose keys are forgotten is erased.
    pub(crate) async fn play(&mut self, actor: &Actor) -> Result<()> {
        let retiring = async {
            actor.pause(0..40).await;
            actor.must(&close(MATINEE)).await?;
            retire(actor, MATINEE).await
        };
        tokio::try_join!(retiring, self.handled[0].race(actor, false), erase(actor, &self.handled[1..]))?;
        // A node cleans its log only in a pause of three seconds.
        while actor.scale.remembers_ms.is_some() && actor.turn(0..10).await {
            let guest = Guest::come(actor, self.count, GALA).await?;
            self.count += 1;
            if guest.is_erased {
                self.handled.push(guest);
            } else if guest.orders.len() == 3 {
                // Otherwise an order or a payment without an answer may have left a hold, which prevents the erasure.
                self.waiting.push(actor, guest).await?;
            }
            if let Some(guest) = self.waiting.pop(actor).await? {
                erase(actor, std::slice::from_ref(&guest)).await?;
                self.handled.push(guest);
            }
        }
        Ok(())
    }

    /// No answer of this node has a text of an erased guest.
    pub(crate) async fn search(&self, actor: &Actor, node: u64) -> Result<()> {
        let (kept, erased) = (&self.handled[0].name, actor.recorder.erased());
        let get = |path: String| Request::get(path).admin().at(node);
        let places = |sku| get(format!("/v1/skus/{sku}/line/places?limit=1000"));
        let mut searches = vec![(Request::new("POST", paths::BACKUP).admin().at(node).within(SLOW_ATTEMPT_WITHIN), true)];
        searches.extend([POSTER, RAFFLE].map(|sku| (places(sku), true)));
        searches.extend([FESTIVAL, KEEPSAKE, POSTER].map(|sku| (get(format!("/v1/orders?sku={sku}&limit=1000")), true)));
        searches.extend([FESTIVAL, POSTER].map(|sku| (get(format!("{}?sku={sku}", paths::REFUND_RECORDS)), false)));
        for Guest { name, orders, place, .. } in &self.handled {
            searches.extend(orders.iter().map(|order| (get(format!("/v1/orders/{}/history", order.accepted.id)), false)));
            let listed: OrderPage = actor.get(&Request::get(format!("/v1/orders?buyer={name}")).at(node)).await?;
            ensure!(listed.orders.len() == if name == kept { orders.len() } else { 0 }, "I5: {name} has {listed:?}");
            // The id of a place is derived from the name.
            let place = actor.insist(&place.request("GET").at(node)).await?;
            ensure!(place.is("unknown-place") != (name == kept), "I5: {name} has the place {place:?}");
        }
        for (request, has_kept) in searches {
            let Answer { status, body, .. } = actor.insist(&request).await?;
            ensure!(status == 200 && (!has_kept || body.contains(kept)), "{} answers {status}, or lacks {kept}", request.path);
            ensure!(name_in(body.as_bytes(), &erased).is_none(), "I5: node {node} has an erased name in {}", request.path);
        }
        let page = actor.must(&places(RAFFLE)).await?;
        let gone = page["places"].as_array().into_iter().flatten().filter(|place| place["erased"] == true && place["status"] != "waiting");
        ensure!(gone.count() == self.handled.len() - 1, "I5: {erased:?} are erased, and the places are {page}");
        self.check_units(actor, node).await.map(drop)
    }

    /// Returns the orders from the line, each with the units that are left of it.
    async fn check_units(&self, actor: &Actor, node: u64) -> Result<Vec<(&OldOrder, u32)>> {
        let orders = self.handled.iter().flat_map(|guest| &guest.orders);
        let left = try_join_all(orders.clone().map(|order| order.left_at(actor, node))).await?;
        let of_line: Vec<_> = orders.zip(left).filter(|(order, _)| order.is_aside()).collect();
        let sold = u32::try_from(self.count)? * UNITS - of_line.iter().map(|(_, left)| UNITS - left).sum::<u32>();
        let audit: AuditInfo = actor.get(&audit(POSTER).at(node)).await?;
        ensure!(
            audit.conserved && (audit.stock, audit.confirmed) == (STOCK, sold.into()),
            "I12: the orders have {sold} units of {audit:?}"
        );
        let retired = actor.insist(&Request::get(paths::fill(paths::SKU, MATINEE)).admin().at(node)).await?;
        ensure!(retired.status == 404, "a retired SKU reads {retired:?}");
        Ok(of_line)
    }

    /// The feed has each order from the line, cancelled once if it is. The oracle judges the other orders.
    pub(crate) async fn check(&self, actor: &Actor, node: u64, feed: &Feed) -> Result<()> {
        for (OldOrder { accepted, .. }, left) in self.check_units(actor, node).await? {
            let cancels = feed.aside.iter().filter_map(|event| match &event.change {
                FeedChange::OrderConfirmed { order, .. } | FeedChange::OrderCancelled { order, .. } if order.id == accepted.id => {
                    Some(order.status)
                }
                _ => None,
            });
            let (told, life): (Vec<_>, _) = (cancels.collect(), [OrderStatus::Confirmed, OrderStatus::Cancelled]);
            ensure!(told == life[..=usize::from(left == 0)], "I12: the feed has {told:?}, and {left} units are left of {accepted:?}");
        }
        self.search(actor, node).await
    }
}

/// Erases guests while clerks cancel their orders. Afterwards an order can be cancelled only as a whole.
async fn erase(actor: &Actor, guests: &[Guest]) -> Result<()> {
    let erasing = async {
        actor.pause(10..50).await;
        actor.driver.cue(Cue::Erasing, actor);
        for guest in guests {
            guest.pay_again(actor, true).await?;
            actor.must(&guest.erasure(actor)).await?;
            // Once an erased order is forgotten, nothing is left to compare a payment with.
            guest.pay_again(actor, actor.scale.keeps_orders).await?;
            actor.prove("a buyer erased");
        }
        actor.driver.cue(Cue::Erased, actor);
        Ok(())
    };
    tokio::try_join!(erasing, try_join_all(guests.iter().map(|guest| guest.race(actor, true))))?;
    let afterwards = async |order: &OldOrder| {
        let part = order.cancel_part(actor, actor.driver.pick(actor), usize::MAX, 1).await?;
        let is_refused = |part: &Answer| part.is("order-erased") || order.may_have_ended() && part.is("order-state");
        ensure!(part.iter().all(is_refused), "a part of {order:?} gets {part:?}");
        if actor.one_in(2) {
            order.cancel(actor, actor.driver.pick(actor)).await?;
        }
        actor.must(&order.by_clerk(actor.reading(&order.accepted.id))).await
    };
    try_join_all(guests.iter().flat_map(|guest| &guest.orders).map(afterwards)).await.map(drop)
}

impl Guest {
    /// An erasure right after the orders must be refused.
    async fn come(actor: &Actor, number: usize, goods: &str) -> Result<Self> {
        let name = guest_name(number);
        let joining = |sku| Request::post(format!("/v1/skus/{sku}/line"), &json!({ "buyer": name }));
        let place = Joiner::join(actor, &joining(RAFFLE)).await?;
        let (began, mut served) =
            (Instant::now(), Joiner::join(actor, &joining(POSTER).and("quantity", UNITS).and("confirm", true)).await?);
        served.learn_result(actor, 0, |_| {}).await?;
        let mut orders = vec![serde_json::from_value(json!(served.shown.place.order)).context("no poster")?];
        let wish = |lines, confirm| actor.wish(Some(&name), lines, confirm).noting(&format!("order of {name}"));
        orders.extend(actor.place(&wish(&[(GALA, UNITS), (KEEPSAKE, 1)], true)).await.map(|bought| bought.order));
        if let Some(held) = actor.place(&wish(&[(goods, UNITS)], false)).await {
            orders.push(actor.get(&actor.stepping(&held.order.id, Step::Confirm).and("payment", format!("card-of-{name}"))).await?);
        }
        let orders = orders.into_iter().map(OldOrder::new).collect();
        let mut guest = Self { name, orders, place, pays_again: number.is_multiple_of(2), is_erased: false };
        // The first ones are needed unerased when the faults begin.
        if number >= FIRST {
            let answer = actor.insist(&guest.erasure(actor)).await?;
            // Faults may delay it until the keys are forgotten.
            guest.is_erased = answer.is_ok() && actor.scale.forgets && began.elapsed() > KEY_USED_FOR;
            ensure!(guest.is_erased || answer.is("buyer-active"), "erased {:?} after its first order: {answer:?}", began.elapsed());
        }
        Ok(guest)
    }

    /// Repeats its payment notice, and sends a second payment. Neither may store an erased text again.
    async fn pay_again(&self, actor: &Actor, is_compared: bool) -> Result<()> {
        let Some(paid) = self.orders.get(2).filter(|_| self.pays_again) else { return Ok(()) };
        let pay = async |kind| actor.insist(&notice(&paid.accepted.id, &format!("{kind}-of-{}", self.name))).await;
        let (own, second) = tokio::try_join!(pay("card"), pay("wallet"))?;
        let is_right = own.is_ok() && if is_compared { is_refunded(&second) } else { second.is_ok() };
        ensure!(is_right, "the payment of {} gets {own:?}, and a second one {second:?}", self.name);
        actor.count(if is_compared { "a second payment refunded" } else { "a second payment too late" });
        Ok(())
    }

    fn erasure(&self, actor: &Actor) -> Request {
        Request::post(paths::ERASURES, &json!({ "buyer": self.name }))
            .admin()
            .doing([Deed::Erase { buyer: actor.recorder.name(&self.name) }])
    }

    async fn race(&self, actor: &Actor, may_be_erased: bool) -> Result<()> {
        let race = async |order: &OldOrder| {
            actor.pause(0..70).await;
            if actor.one_in(4) { Ok(()) } else { order.race(actor, may_be_erased).await }
        };
        try_join_all(self.orders.iter().take(if self.pays_again { 2 } else { 3 }).map(race)).await.map(drop)
    }
}
