//! F31, at the end of a round: every backup is sound and as new as promised. Some are restored, and compared with the cluster that made them.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use holdfast_client::api::{ActPage, ChangeEvent, OrderStatus, Time, paths};
use holdfast_client::oracle::{Asked, Change, Deed, Entry, Heard, History, Ledger, LedgerOrder, Name, Sales};
use holdfast_workload::closing::{Feed, THE_END};
use holdfast_workload::past::{HEIR_STOCK, OLD, OLD_STOCK, POSTER, SEASON};
use holdfast_workload::shop::HOT;
use holdfast_workload::{Recorder, lock, settings};
use rand::seq::IndexedRandom;
use serde_json::{Value, json};

use super::backups::Taken;
use super::{catching_up, restored_seats};
use crate::chaos::crowd::Crowd;
use crate::chaos::fault::Made;
use crate::chaos::limits::RESTORED;
use crate::chaos::protection::run_in;
use crate::chaos::shop::{self, COLLECTOR};
use crate::chaos::site::Site;
use crate::chaos::{closing, traces};
use crate::cluster::Cluster;
use crate::http::{self, Call, Connection};
use crate::limits::READY_WITHIN;
use crate::turn::Turn;
use crate::{checks, operator, wait};

pub(super) async fn check(turn: &Turn, site: &Site, crowd: &Crowd, taken: &[Taken], feed: &Feed) -> Result<Vec<Made>> {
    let recorder = &crowd.recorder;
    // The last is the folder of the continuous backup, which has the most history.
    let older = taken.split_last().map_or(&[][..], |(_, older)| older);
    let chosen: Vec<u64> = older.sample(&mut rand::rng(), RESTORED - 1).chain(taken.last()).map(|backup| backup.began_us).collect();
    let mut made = Vec::new();
    for backup in taken {
        let file = backup.file.to_str().context("a path that is not text")?;
        run_in(site.cluster.dir(), &site.cluster.options().program, &["restore", "--check", file]).await.context("I25")?;
        // Log files keep the texts that are erased later.
        if backup.file.is_file() {
            traces::ensure_none_in(&backup.file, &recorder.erased_in_state_at(backup.index))?;
        }
        let promised = acknowledged_before(&recorder.book().history, backup.began_us);
        let newest = promised.iter().map(|(_, index)| *index).max().unwrap_or(0);
        ensure!(newest <= backup.index, "I25: index {newest} was acknowledged before {backup:?}");
        let told = format!("a backup at index {} has the {} orders that were acknowledged before it", backup.index, promised.len());
        made.push(if promised.is_empty() {
            Made::not_run("a backup came before the first order")
        } else if chosen.contains(&backup.began_us) {
            let restored = restore(turn, site, crowd, (file, backup.index), &promised, feed).await;
            let (variant, restored) = restored.with_context(|| format!("I25: {backup:?}"))?;
            Made::fired(variant, format!("{told}; {restored}"))
        } else {
            Made::fired("checked", told)
        });
    }
    Ok(made)
}

/// Id and index of each order whose first acknowledgement came before that time.
pub(super) fn acknowledged_before(history: &History, until_us: u64) -> Vec<(Name, u64)> {
    let calls = history.calls().iter().filter(|call| call.ended_us < until_us && matches!(call.asked, Asked::Order { .. }));
    calls
        .filter_map(|call| if let Heard::Order { id, index, replayed: false, .. } = call.heard { Some((id, index)) } else { None })
        .collect()
}

/// Starts a new cluster from the file. It must have the history, the stock and the sales of the old one at `index`, and sell. Returns the
/// variant and the evidence.
async fn restore(
    turn: &Turn,
    site: &Site,
    crowd: &Crowd,
    (file, index): (&str, u64),
    promised: &[(Name, u64)],
    Feed { ledger: old, aside: old_events, seats: old_seats, .. }: &Feed,
) -> Result<(&'static str, String)> {
    let (mut cluster, _protection) = catching_up::start(turn, site, &[file]).await?;
    let units = catching_up::units(&cluster).await?;
    let recorder = &crowd.recorder;
    for ware in shop::wares(crowd) {
        let audit = operator::Audit::of(cluster.admin(2), &ware.sku).await?;
        let due = sold_at(old, &lock(&crowd.notes).sales, recorder.name(&ware.sku), ware.stock, index);
        audit.ensure_conserved()?;
        ensure!((audit.stock, audit.confirmed) == due, "stock and confirmed units of {} were {due:?}, and are {audit:?}", ware.sku);
    }
    check_upkeep(&cluster, recorder, index).await?;
    let mut seat_book = restored_seats::look(&cluster).await?;
    catching_up::end(site, &mut cluster).await?;
    check_sales(crowd, &cluster, index).await?;
    if let Some(book) = &mut seat_book {
        restored_seats::order(&cluster, book).await?;
    }
    let end = json!({ "delta": 1, "reason": "delivery", "reference": THE_END });
    let end = Call::post(format!("/v1/skus/{HOT}/adjustments"), &end).header("idempotency-key", THE_END);
    let order = json!({ "buyer": "restored", "lines": [{ "sku": HOT, "quantity": 1 }] });
    let order = Call::post("/v1/orders", &order).header("idempotency-key", "restored");
    for (what, listener, call) in [("an order", cluster.api(3), order), ("an adjustment", cluster.admin(1), end)] {
        wait::until(what, READY_WITHIN, async || http::call(listener, &call).await.ok().filter(|answer| answer.status < 300)).await?;
    }
    let Feed { ledger: new, aside: new_events, seats, .. } =
        closing::read_feed(cluster.admin(3), recorder, &recorder.erased_in_state_at(index)).await?;
    let entries = same_until(old, &new, index)?;
    // A later erasure has taken names from the old feed, and with them the ids of their places.
    let erased = recorder.erased();
    let nameless = |event: &ChangeEvent| {
        let mut event = json!(event);
        if event["sku"] == POSTER {
            event["place"].take();
        }
        // A stage's plan may have been removed or added again since, and the names of its seats with it.
        for line in ["/order/lines/0", "/returned/0"] {
            if let Some(line) = event.pointer_mut(line)
                && line["sku"].as_str().is_some_and(|sku| sku.starts_with(SEASON) && sku.contains("stage-"))
            {
                line["seats"].take();
            }
        }
        // An erasure or a retirement also changes these fields of earlier events.
        event["retired"].take();
        for field in ["erased", "payment", "refund", "retired", "replaced_by"] {
            event["order"][field].take();
        }
        erased.iter().fold(event.to_string(), |text, name| text.replace(name, ""))
    };
    let until = |events: &[ChangeEvent]| events.iter().filter(|event| event.index <= index).map(nameless).collect::<Vec<_>>();
    let (due, got) = (until(old_events), until(&new_events));
    ensure!(due == got, "the events of lines and payments differ: {:?}", due.iter().zip(&got).find(|(due, got)| due != got));
    if let Some((id, _)) = promised.iter().find(|(id, _)| new.number(*id).is_none()) {
        bail!("the acknowledged order {} is lost", recorder.book().history.names.text(*id));
    }
    if let Some(order) = new.orders().iter().find(|order| order.index > index && old.number(order.id).is_some()) {
        bail!("the id {} is given again", recorder.book().history.names.text(order.id));
    }
    if let Some(book) = &seat_book {
        restored_seats::check(book, old_seats, &seats, index)?;
    }
    let cancelled = cancel_old(&cluster, recorder, &new).await?;
    checks::replicas_agree(&cluster.ids().into_iter().map(|id| cluster.admin(id)).collect::<Vec<_>>()).await?;
    cluster.end().await?;
    if Path::new(file).is_dir() {
        catching_up::from_an_earlier_point(turn, site, file, &units).await?;
    }
    let variant = if seat_book.is_some() { "restored, with seats" } else { "restored" };
    Ok((variant, format!("the restored cluster has the same {entries} changes, sells, and cancels {cancelled} old orders")))
}

/// It has the settings that the old cluster had at `index`, and not those of its own configuration. No SKU that was retired by then is back.
async fn check_upkeep(restored: &Cluster, recorder: &Recorder, index: u64) -> Result<()> {
    for (setting, value) in settings::values(&http::read(&mut Connection::to(restored.admin(2)), "/v1/cluster/settings").await?)? {
        let possible = recorder.book().history.settings_at(setting, index, u64::MAX);
        ensure!(possible.is_empty() || possible.contains(&value), "{setting} was one of {possible:?}, and is {value}");
    }
    for sku in recorder.done_by(index, |deed| if let Deed::Retire { sku } = deed { Some(*sku) } else { None }) {
        let answer = http::definite(restored.admin(2), &Call::get(format!("/v1/skus/{sku}")), READY_WITHIN).await?;
        ensure!(answer.status == 404 || is_namesake(&answer.expect(200)?), "the retired {sku} is back: {answer:?}");
    }
    Ok(())
}

/// Whether a SKU is another than the retired one of its name, which was closed. Besides the heir, an unanswered attempt to create the
/// first one can take the name, if a fault delays it until after the retirement.
fn is_namesake(sku: &Value) -> bool {
    sku["stock"] == HEIR_STOCK || sku["state"] == "open" && sku["version"] == 1
}

/// Cancels all old orders, also those that were cancelled before the backup. Exactly their stock must be back. Returns their number.
async fn cancel_old(restored: &Cluster, recorder: &Recorder, ledger: &Ledger) -> Result<usize> {
    let sku = recorder.name(OLD);
    let old: Vec<Name> = ledger.orders().iter().filter(|order| order.lines[0].sku == sku).map(|order| order.id).collect();
    for (id, node) in old.iter().zip(restored.ids().into_iter().cycle()) {
        let path = format!("/v1/orders/{}/cancel", recorder.book().history.names.text(*id));
        http::definite(restored.api(node), &Call::post(path, &json!({ "any_age": true })), READY_WITHIN).await?.expect(200)?;
    }
    if !old.is_empty() {
        let audit = operator::Audit::of(restored.admin(1), OLD).await?;
        audit.ensure_conserved()?;
        ensure!((audit.stock, audit.sold()) == (OLD_STOCK, 0), "I2: all orders of {OLD} are cancelled, and it has {audit:?}");
    }
    Ok(old.len())
}

/// Whether two ledgers have the same order. One may have lost its buyer by a later erasure.
fn is_same(was: &LedgerOrder, is: &LedgerOrder) -> bool {
    let matches = was.content.zip(is.content).is_some_and(|(was, is)| was.matches(is));
    was == is || matches && *was == LedgerOrder { buyer: was.buyer, content: was.content, ..is.clone() }
}

fn entries_until(ledger: &Ledger, index: u64) -> &[Entry] {
    &ledger.entries()[..ledger.entries().partition_point(|entry| entry.place.0 <= index)]
}

/// Fails unless both ledgers are the same up to `index`. Returns the number of these entries.
fn same_until(old: &Ledger, new: &Ledger, index: u64) -> Result<usize> {
    let (was, is) = (entries_until(old, index), entries_until(new, index));
    let differing = was.iter().zip(is).find(|(was, is)| was != is);
    ensure!(was == is, "the history has {} changes instead of {}; the first that differs: {differing:?}", is.len(), was.len());
    let differing = old.orders().iter().zip(new.orders()).find(|(was, is)| was.index <= index && !is_same(was, is));
    ensure!(differing.is_none(), "an order has changed: {differing:?}");
    Ok(was.len())
}

/// The stock of a SKU and its confirmed units at `index`; of a sale, those of all goods under it. Held ones say nothing: they expire in the
/// restored cluster.
fn sold_at(ledger: &Ledger, sales: &Sales, sku: Name, mut stock: u64, index: u64) -> (u64, u64) {
    let (mut confirmed, mut left) = (HashSet::new(), HashMap::new());
    for entry in entries_until(ledger, index) {
        match entry.change {
            Change::Order(order, OrderStatus::Confirmed) => drop(confirmed.insert(order)),
            Change::Order(order, OrderStatus::Cancelled) => drop(confirmed.remove(&order)),
            Change::Reduced(number) => left.extend(ledger.reductions().get(number as usize).map(|part| (part.order, &part.left))),
            Change::Adjusted { sku: adjusted, stock: now, .. } if adjusted == sku => stock = now,
            _ => {}
        }
    }
    let lines = confirmed.iter().flat_map(|order| left.get(order).copied().unwrap_or(&ledger.orders()[*order as usize].lines));
    (stock, lines.filter(|line| sales.path(line.sku).any(|on| on == sku)).map(|line| u64::from(line.units)).sum())
}

/// When the SKU was postponed after `index`, by the audit log.
async fn postponed_after(node: &mut Connection, sku: &str, index: u64) -> Result<Option<Time>> {
    let (wanted, mut before) = (format!("sku postpone {sku}:"), Some(String::new()));
    while let Some(query) = before {
        let page: ActPage = serde_json::from_value(http::read(node, &format!("{}?limit=1000{query}", paths::ACCESS_LOG)).await?)?;
        let done = page.acts.iter().filter(|act| act.index > index && act.refused.is_none() && act.act.starts_with(&wanted));
        if let Some(at) = done.map(|act| act.at).min() {
            return Ok(Some(at));
        }
        before = page.next.map(|next| format!("&before={next}"));
    }
    Ok(None)
}

/// `sku` with its opening put off to `opens_at`, and its presales by as much. What lies before `past` stays.
fn postponed(sku: &Value, opens_at: &Value, Time(past): Time) -> Result<Value> {
    let ms = |time: &Value| serde_json::from_value::<Time>(time.clone()).map(|time| time.0);
    let delay = ms(opens_at)?.checked_sub(ms(&sku["opens_at"])?.max(past)).context("a postponed sale opens earlier")?;
    let mut sku = sku.clone();
    sku["opens_at"] = opens_at.clone();
    for presale in sku["presales"].as_array_mut().into_iter().flatten() {
        if ms(&presale["closes_at"])? > past {
            for field in ["opens_at", "closes_at"] {
                presale[field] = json!(Time(ms(&presale[field])?.max(past) + delay));
            }
        }
    }
    Ok(sku)
}

/// Every restored SKU has the sale and the presales that it has in the old cluster, unless it had none yet. The tour remembers its buyers.
async fn check_sales(crowd: &Crowd, restored: &Cluster, index: u64) -> Result<()> {
    let mut old = Connection::to(crowd.nodes.pick().admin);
    for sku in &catching_up::skus(restored).await? {
        let name = sku["sku"].as_str().context("a SKU without a name")?;
        // The old cluster may have retired it since.
        if name.starts_with(SEASON) {
            continue;
        }
        let was = http::read(&mut old, &format!("/v1/skus/{name}")).await?;
        let mut due = sku.clone();
        if !sku["opens_at"].is_null()
            && sku["opens_at"] != was["opens_at"]
            && let Some(at) = postponed_after(&mut old, name, index).await?
        {
            due = postponed(sku, &was["opens_at"], at)?;
        }
        // A presale is set together with the opening, after the creation.
        let hours = ["opens_at", "presales"].into_iter().filter(|_| !sku["opens_at"].is_null());
        let differs = ["kind", "sale", "unlimited", "per_buyer_limit"].into_iter().chain(hours).find(|field| due[field] != was[field]);
        ensure!(differs.is_none(), "{differs:?} differs: {was} has become {sku}");
    }
    if let Some(tour) = &crowd.tour {
        let order = json!({ "buyer": COLLECTOR, "lines": [{ "sku": tour.goods()[0].sku, "quantity": 1 }] });
        let order = Call::post("/v1/orders", &order).header("idempotency-key", "one-more");
        let answer = http::definite(restored.api(2), &order, READY_WITHIN).await?;
        let is_refused = answer.problem().as_deref() == Some("buyer-limit") && answer.expect(409)?["sku"] == tour.wares[0].sku;
        ensure!(is_refused, "I11: a buyer at the limit of {} gets {answer:?}", tour.wares[0].sku);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use holdfast_client::oracle::{LedgerOrder, Line, Names};

    use super::*;

    /// One confirmed order of two units at each of these indexes.
    fn ledger(names: &mut Names, buyer: &str, indexes: &[u64]) -> Ledger {
        let mut ledger = Ledger::default();
        for &index in indexes {
            let (id, buyer, lines) = (names.number(&format!("o{index}")), names.number(buyer), [Line { sku: names.number("x"), units: 2 }]);
            let order =
                LedgerOrder { id, index, at_ms: 0, expires_at_ms: None, buyer, lines: lines.into(), node: 1, key: None, content: None };
            let number = ledger.accept(order);
            ledger.enter(Entry { place: (index, 0), at_ms: 0, change: Change::Order(number, OrderStatus::Confirmed) });
        }
        ledger
    }

    #[test]
    fn a_sku_that_was_never_closed_is_not_the_retired_one() {
        let is_new = |(state, version)| is_namesake(&json!({ "stock": 40, "state": state, "version": version }));
        assert_eq!([("open", 1), ("closed", 1), ("closed", 2), ("open", 3)].map(is_new), [true, false, false, false]);
    }

    #[test]
    fn a_postponement_moves_the_hours_together_but_for_those_that_are_past() {
        let sku = |opens, from, to| json!({ "opens_at": Time(opens), "presales": [{ "opens_at": Time(from), "closes_at": Time(to) }] });
        let put_off = |to, now| postponed(&sku(30, 10, 20), &json!(Time(to)), Time(now)).ok();
        let due = [sku(35, 15, 25), sku(35, 17, 25), sku(35, 10, 20), sku(35, 10, 20)];
        assert_eq!([0, 12, 20, 32].map(|now| put_off(35, now)), due.map(Some));
        assert_eq!(put_off(25, 0), None);
    }

    #[test]
    fn a_restored_ledger_may_differ_only_after_the_index_of_its_backup() {
        let names = &mut Names::default();
        let old = ledger(names, "ann", &[1, 2, 3]);
        assert_eq!(same_until(&old, &ledger(names, "ann", &[1, 2, 900]), 2).unwrap(), 2);
        assert!(same_until(&old, &ledger(names, "ann", &[1, 900]), 2).is_err());
        assert!(same_until(&old, &ledger(names, "bob", &[1, 2]), 2).is_err());
        let (mut sales, [x, sale, other]) = (Sales::default(), ["x", "sale", "other"].map(|sku| names.number(sku)));
        sales.put(x, sale);
        assert_eq!([x, sale, other].map(|sku| sold_at(&old, &sales, sku, 10, 2)), [(10, 4), (10, 4), (10, 0)]);
    }
}
