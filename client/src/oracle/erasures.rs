//! Checks erasures: an erased buyer's name is gone from the ledger and from later answers (I5), and no other order is erased (I7).
//!
//! The ledger shows an erased order without its buyer. The other checks need that name, so it is first put back from the history.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap, HashSet};

use holdfast_api::OrderStatus;

use super::acts::{Act, Deed};
use super::body::Body;
use super::call::{Asked, Call, Heard};
use super::case::Case;
use super::history::History;
use super::judgement::{Invariant, Judgement};
use super::known::KnownIndexes;
use super::ledger::{Ledger, LedgerOrder};
use super::names::Name;

/// The first of `texts` that occurs in `bytes`, such as an export, a backup or a file of a node.
pub fn text_in<'a>(bytes: &[u8], texts: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let all = String::from_utf8_lossy(bytes);
    texts.into_iter().find(|text| all.contains(text))
}

/// The erasures of a history, and the orders that the ledger shows as erased.
pub(super) struct Erasures<'a> {
    /// For each buyer, the attempts to erase that buyer that may have taken effect.
    asked: HashMap<Name, Vec<&'a Act>>,
    orders: HashSet<u32>,
}

impl<'a> Erasures<'a> {
    pub(super) fn of(history: &'a History, ledger: &Ledger) -> Self {
        let mut asked: HashMap<Name, Vec<&Act>> = HashMap::new();
        for act in history.acts().iter().filter(|act| act.may_have_had_effect()) {
            if let Deed::Erase { buyer } = act.deed {
                asked.entry(buyer).or_default().push(act);
            }
        }
        let erased = (0u32..).zip(ledger.orders()).filter(|(_, order)| history.names.text(order.buyer).is_empty());
        Self { asked, orders: erased.map(|(number, _)| number).collect() }
    }

    /// Returns the ledger with the buyers' names restored in erased orders. The name comes from the call that got the order as its
    /// response, or else from an erased buyer's matching attempt whose outcome is unknown. If there is neither, the name stays empty, and a
    /// later check reports the order as never requested.
    pub(super) fn named<'l>(&self, history: &History, ledger: &'l Ledger, known: &KnownIndexes) -> Cow<'l, Ledger> {
        if self.orders.is_empty() {
            return Cow::Borrowed(ledger);
        }
        let (mut named, mut heard_of, mut answered) = (ledger.clone(), HashSet::new(), HashSet::new());
        let mut open: BTreeMap<Name, Vec<(&Call, &Body)>> = BTreeMap::new();
        for call in history.calls() {
            let Asked::Order { key, body, .. } = call.asked else { continue };
            let body = history.body_of(body);
            if let Heard::Order { id, .. } = call.heard {
                answered.insert(key);
                let Some(number) = ledger.number(id) else { continue };
                if heard_of.insert(number) && self.orders.contains(&number) {
                    named.set_buyer(number, body.buyer);
                }
            } else if call.heard.is_unknown() && self.asked.contains_key(&body.buyer) {
                open.entry(key).or_default().push((call, body));
            }
        }
        open.retain(|key, _| !answered.contains(key));
        let mut unheard: Vec<(u32, &LedgerOrder)> =
            (0u32..).zip(ledger.orders()).filter(|(number, _)| !heard_of.contains(number)).collect();
        // Match the orders that still have a buyer first, so that an erased order cannot take their idempotency keys.
        unheard.sort_by_key(|(number, _)| self.orders.contains(number));
        for (number, order) in unheard {
            let is_erased = self.orders.contains(&number);
            let fits = |(call, body): &&(&Call, &Body)| (is_erased || body.buyer == order.buyer) && may_have_made(call, body, order, known);
            let Some((key, buyer)) = open.iter().find_map(|(key, attempts)| Some((*key, attempts.iter().find(fits)?.1.buyer))) else {
                continue;
            };
            open.remove(&key);
            named.set_buyer(number, buyer);
        }
        Cow::Owned(named)
    }

    fn of_buyer(&self, order: &LedgerOrder) -> impl Iterator<Item = &'a Act> + use<'a, '_> {
        self.asked.get(&order.buyer).into_iter().flatten().copied()
    }

    /// Checks that exactly the right orders are erased, in the ledger and in every response. `case.ledger` must be the result of `named`.
    pub(super) fn check(&self, case: &Case<'_>, judgement: &mut Judgement) {
        // An acknowledged erasure must have erased each of the buyer's orders that was certainly in the log before the erasure was
        // requested.
        let covers = |act: &Act, order: &LedgerOrder| act.done_by().is_some() && order.index <= case.known.index_before(act.began_us);
        for (number, order) in (0u32..).zip(case.ledger.orders()) {
            let is_held = || case.replay.phases(number).last().is_some_and(|last| last.status == OrderStatus::Held);
            if !self.orders.contains(&number) {
                if let Some(act) = self.of_buyer(order).find(|act| covers(act, order)) {
                    let details = || format!("the ledger has the name in {}, after {}", case.describe(number), case.history.tell_act(act));
                    judgement.violation(Invariant::I5, details);
                }
            } else if !self.of_buyer(order).any(|act| act.done_by().is_none_or(|index| order.index < index)) {
                judgement.violation(Invariant::I7, || format!("no client asked to erase {}", case.describe(number)));
            } else if is_held() {
                judgement.violation(Invariant::I12, || format!("erased while it is held: {}", case.describe(number)));
            }
        }
        for call in case.history.calls() {
            let Heard::Order { id, index, content: Some(content), .. } = call.heard else { continue };
            let Some(number) = case.ledger.number(id) else { continue };
            let order = case.order(number);
            let precedes = |act: &&Act| covers(act, order) && act.ended_us < call.began_us && is_applied_at(case.history, act, index);
            if content.is_erased() {
                if !self.orders.contains(&number) || !self.of_buyer(order).any(|act| act.began_us <= call.ended_us) {
                    judgement.violation(Invariant::I7, || format!("shown as erased, which it was not: {}", case.history.tell(call)));
                }
            } else if let Some(act) = self.of_buyer(order).find(precedes) {
                let details = || format!("an answer has the name: {}, after {}", case.history.tell(call), case.history.tell_act(act));
                judgement.violation(Invariant::I5, details);
            }
        }
    }
}

fn may_have_made(call: &Call, body: &Body, order: &LedgerOrder, known: &KnownIndexes) -> bool {
    let is_in_time = matches!(call.asked, Asked::Order { apply_before, .. } if apply_before.is_none_or(|before| order.at_ms < before));
    let is_as_asked = body.lines == order.lines && !(body.confirm && order.expires_at_ms.is_some());
    is_in_time && is_as_asked && known.index_before(call.began_us) < order.index
}

/// Whether a node at `index` has certainly applied an acknowledged erasure. The erasure's response does not tell at which index it was
/// applied. But an order that was requested after that response comes later in the log, so this looks for such an order at or before
/// `index`.
fn is_applied_at(history: &History, erasure: &Act, index: u64) -> bool {
    let placed = |call: &Call| match (call.asked, call.heard) {
        (Asked::Order { .. }, Heard::Order { index, replayed: false, .. }) => Some(index),
        _ => None,
    };
    history.calls().iter().filter(|call| erasure.ended_us < call.began_us).filter_map(placed).any(|placed| placed <= index)
}
