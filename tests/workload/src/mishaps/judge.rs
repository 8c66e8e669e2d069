//! Judges the orders and offers in the feed, and the answers, by the pauses and call-offs. Pure.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{ChangeEvent, HaltKind, LineInfo, OrderInfo, OrderStatus, SaleState, SkuInfo};

use holdfast_client::oracle::Gaps;

use super::halts::Halts;
use crate::limits::HOLDS_SWEPT_WITHIN_MS;

/// What buyers and operators have heard.
#[derive(Debug, Default)]
pub(super) struct Heard {
    /// The acknowledged acts, as the audit log must call them, with their answers.
    pub(super) acts: Vec<(String, SkuInfo)>,
    /// The baskets that were refused as closed, with the index of the refusal.
    pub(super) closed: Vec<(Vec<LineInfo>, u64)>,
    /// The holds that may be extended, and whether they certainly are.
    pub(super) extended: BTreeMap<String, bool>,
    pub(super) notices: Vec<Notice>,
}

/// The answer to the notice of a payment.
#[derive(Debug)]
pub(super) struct Notice {
    pub(super) order: String,
    pub(super) payment: String,
    pub(super) is_refunded: bool,
}

/// The events of one order, each with the order after it.
type Life<'a> = Vec<(&'a ChangeEvent, &'a OrderInfo)>;

struct Case<'a> {
    heard: &'a Heard,
    halts: &'a Halts<'a>,
    /// The index and the time of each event, and of the feed's end.
    entries: Vec<(u64, u64)>,
    gaps: Gaps,
}

/// `end` has the index and the time of the feed's end. Returns the rare cases that it has seen, once for each time.
pub(super) fn judge(heard: &Heard, halts: &Halts<'_>, (feed, gaps): (&[ChangeEvent], Gaps), end: (u64, u64)) -> Result<Vec<&'static str>> {
    check_answers(heard, halts)?;
    let mut lives = BTreeMap::<&str, Life<'_>>::new();
    for (event, order) in feed.iter().filter_map(|event| Some((event, event.change.order()?))) {
        lives.entry(&order.id).or_default().push((event, order));
    }
    let case = Case { heard, halts, gaps, entries: feed.iter().map(|event| (event.index, event.at.0)).chain([end]).collect() };
    let mut seen = Vec::new();
    for life in lives.values() {
        let checked = case.check_halts(life).and_then(|()| Ok([case.check_deadline(life)?, case.check_payment(life)?]));
        seen.extend(checked.with_context(|| format!("{life:?}"))?.into_iter().flatten());
    }
    Ok(seen)
}

fn check_answers(heard: &Heard, halts: &Halts<'_>) -> Result<()> {
    for (act, shown) in &heard.acts {
        let logged = halts.acts.iter().filter(|logged| logged.act == *act && logged.index <= shown.index).count();
        let acknowledged = heard.acts.iter().filter(|(other, answer)| other == act && answer.index <= shown.index).count();
        ensure!(logged >= acknowledged, "I27: `{act}` is acknowledged {acknowledged} times by {}, and logged {logged} times", shown.index);
        let mut due = halts.of_sku(&shown.sku, shown.index);
        if let Some(halt) = &mut due {
            // Without keys the audit log lacks the close of the stock job.
            halt.closed_since_halt = halt.kind == HaltKind::CalledOff && shown.halt.as_ref().is_some_and(|it| it.closed_since_halt);
        }
        let is_closed = due.iter().all(|halt| shown.state == SaleState::Closed && (shown.stopped || halt.sku != shown.sku));
        ensure!(shown.halt == due && is_closed, "I43: `{act}` is answered with {shown:?} instead of {due:?}");
    }
    for (lines, index) in &heard.closed {
        ensure!(halts.of_lines(lines, *index).is_some(), "I17: {lines:?} are refused as closed at {index}");
    }
    Ok(())
}

impl Case<'_> {
    /// No halt has let the order in, and no call-off its payment.
    fn check_halts(&self, life: &Life<'_>) -> Result<()> {
        let (accepted, order) = life[0];
        let halt = self.halts.of_lines(&order.lines, accepted.index);
        ensure!(halt.is_none(), "I43: an order or an offer is made during {halt:?}");
        let paid = life.iter().find(|(_, order)| order.status == OrderStatus::Confirmed);
        ensure!(paid.is_none_or(|(paid, _)| !self.is_called_off(order, paid.index)), "I45: a payment is accepted after a call-off");
        Ok(())
    }

    /// A hold ends at its own deadline plus the time for which its clock stood still, unless it is paid or released before.
    fn check_deadline(&self, life: &Life<'_>) -> Result<Option<&'static str>> {
        let (accepted, order) = life[0];
        let Some(own) = order.expires_at.map(|at| at.0) else { return Ok(None) };
        let (extended, more) = (self.heard.extended.get(&order.id), own - accepted.at.0);
        let [least, most] = [extended == Some(&true), extended.is_some()].map(|is_extended| own + more * u64::from(is_extended));
        let [earliest, latest] = [least, most].map(|own| self.halts.deadline(order, accepted.index, own));
        let latest = latest.map(|latest| self.gaps.latest(accepted.at.0, latest));
        // The first entry after a standstill may find more holds than it can sweep.
        let after = |ms: u64| self.entries.iter().find(|(_, at)| *at > ms + HOLDS_SWEPT_WITHIN_MS);
        let swept = latest.and_then(|latest| after(after(latest)?.1));
        ensure!(
            swept.is_none_or(|(swept, _)| life.get(1).is_some_and(|(end, _)| end.index <= *swept)),
            "I43: a hold outlasts its deadline {latest:?}"
        );
        let Some((end, ended)) = life.get(1) else { return Ok(None) };
        if ended.status == OrderStatus::Expired {
            ensure!(earliest.is_some_and(|earliest| earliest <= end.at.0), "I43: a hold expires before its deadline {earliest:?}");
            let told = match self.halts.postponements(order, accepted.index).next() {
                Some((from, _)) if from < end.at.0 => "an offer that a postponement has lengthened",
                _ if order.node == 0 => "an offer that a pause has lengthened",
                _ => "a hold that a pause has lengthened",
            };
            return Ok((earliest > Some(least)).then_some(told));
        }
        ensure!(latest.is_none_or(|latest| end.at.0 < latest), "I43: a hold is live after its deadline {latest:?}");
        Ok((ended.status == OrderStatus::Confirmed && end.at.0 >= most).then_some("a hold paid in the time that a pause gave it"))
    }

    /// A payment is kept, or refunded exactly once: by its notices, or by the cancel of its order after the call-off.
    fn check_payment(&self, life: &Life<'_>) -> Result<Option<&'static str>> {
        let order = life[0].1;
        let with = |status| life.iter().filter(move |(_, order)| order.status == status);
        let (paid, cancels) = (with(OrderStatus::Confirmed).next(), with(OrderStatus::Cancelled).collect::<Vec<_>>());
        let (kept, is_called_off) = (paid.and_then(|(_, paid)| paid.payment.as_ref()), self.is_called_off(order, u64::MAX));
        for notice in self.heard.notices.iter().filter(|notice| notice.order == order.id) {
            ensure!(
                notice.is_refunded != (kept == Some(&notice.payment)),
                "I42: a payment is both kept and refunded, or neither: {notice:?}"
            );
        }
        ensure!(cancels.len() == usize::from(paid.is_some() && is_called_off), "I45: an order has {} refunds", cancels.len());
        let mut returns = cancels.iter().copied().chain(with(OrderStatus::Released));
        ensure!(returns.all(|(event, _)| self.is_called_off(order, event.index)), "I7: an order is returned without a call-off");
        ensure!(cancels.iter().all(|(_, cancelled)| cancelled.payment.as_ref() == kept), "I45: a cancel refunds another payment");
        Ok(match with(OrderStatus::Released).next() {
            Some(_) => {
                self.heard.notices.iter().any(|it| it.order == order.id).then_some("a payment refused and refunded after a call-off")
            }
            None => (!cancels.is_empty() && kept.is_some()).then_some("a payment refunded by a call-off"),
        })
    }

    fn is_called_off(&self, order: &OrderInfo, index: u64) -> bool {
        self.halts.of_lines(&order.lines, index).is_some_and(|halt| halt.kind == HaltKind::CalledOff)
    }
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::{Act, Time};
    use serde_json::{from_value, json};

    use super::*;

    /// Times are also indexes. The pauses cover 100 to 400. A postponement and a pause cover 1,000 to 4,500.
    const ACTS: [(u64, &str); 9] = [
        (100, "pause show"),
        (200, "pause shirt"),
        (300, "resume show"),
        (400, "resume shirt"),
        (1_000, "postpone show: opens_at=1970-01-01T00:00:04.000Z"),
        (3_000, "pause shirt"),
        (4_500, "resume shirt"),
        (9_000, "call-off show"),
        (9_200, "call-off show"),
    ];

    /// Judges a basket that is held for 150 ms, and the notice of its payment.
    fn told(life: &[(u64, &str)], is_refunded: Option<bool>) -> String {
        told_of(1, life, is_refunded)
    }

    /// An order of node 0 is an offer.
    fn told_of(node: u64, life: &[(u64, &str)], is_refunded: Option<bool>) -> String {
        let acts = ACTS.map(|(at, act)| Act { index: at, at: Time(at), who: String::new(), act: format!("sku {act}"), refused: None });
        let event = |&(at, status): &(u64, &str)| {
            let order = json!({ "id": "o", "status": status, "buyer": "b", "created_at": Time(life[0].0), "node": node, "index": at,
                "lines": [{ "sku": "show-stalls", "quantity": 1 }, { "sku": "shirt", "quantity": 1 }],
                "expires_at": (status == "held").then_some(Time(at + 150)), "payment": (status != "held").then_some("p") });
            from_value(json!({ "index": at, "position": 0, "at": Time(at), "type": format!("order-{status}"), "order": order })).unwrap()
        };
        let other = from_value(json!({ "index": 20_000, "position": 0, "at": Time(20_000), "type": "sold-out", "sku": "x" })).unwrap();
        let feed: Vec<ChangeEvent> = life.iter().map(event).chain([other]).collect();
        let notices = is_refunded.map(|is_refunded| Notice { order: "o".into(), payment: "p".into(), is_refunded }).into_iter().collect();
        let judged = judge(&Heard { notices, ..Heard::default() }, &Halts::of(&acts), (&feed, Gaps::default()), (30_000, 30_000));
        judged.map_or_else(|wrong| wrong.root_cause().to_string(), |seen| format!("sound: {seen:?}"))
    }

    #[test]
    fn a_hold_gets_overlapping_pauses_once_and_none_is_made_in_them() {
        assert!(told(&[(50, "held"), (500, "expired")], None).contains("a pause has lengthened"));
        assert!(told(&[(50, "held"), (499, "expired")], None).contains("expires before"));
        assert!(told(&[(50, "held"), (500, "confirmed")], None).contains("live after"));
        assert!(told(&[(50, "held")], None).contains("outlasts"));
        assert_eq!(told(&[(400, "held"), (550, "expired")], None), "sound: []");
        for at in [100, 350, 9_000] {
            assert!(told(&[(at, "held"), (at + 500, "expired")], None).contains("is made during"), "{at}");
        }
    }

    #[test]
    fn only_an_offer_gets_the_time_until_the_new_opening() {
        assert!(told_of(0, &[(900, "held"), (4_550, "expired")], None).contains("a postponement has lengthened"));
        assert!(told_of(0, &[(900, "held"), (4_549, "expired")], None).contains("expires before"));
        assert!(told_of(0, &[(900, "held"), (4_550, "confirmed")], None).contains("live after"));
        assert_eq!(told_of(0, &[(850, "held"), (1_000, "expired")], None), "sound: []");
        assert!(told(&[(900, "held"), (1_050, "confirmed")], None).contains("live after"));
    }

    #[test]
    fn a_payment_is_refunded_exactly_once_through_a_call_off() {
        let (sold, refused) = ([(8_900, "held"), (8_950, "confirmed"), (9_100, "cancelled")], [(8_900, "held"), (9_010, "released")]);
        assert!(told(&sold, Some(false)).contains("refunded by a call-off"));
        assert!(told(&refused, Some(true)).contains("refused and refunded"));
        assert!(told(&sold, Some(true)).contains("both kept and refunded"));
        assert!(told(&refused, Some(false)).contains("or neither"));
        assert!(told(&sold[..2], Some(false)).contains("0 refunds"));
        assert!(told(&[sold[0], sold[1], sold[2], sold[2]], Some(false)).contains("2 refunds"));
        assert!(told(&[sold[0], (9_010, "confirmed"), sold[2]], Some(false)).contains("accepted after a call-off"));
    }
}
