//! Turns random steps into the requests of a batch.

use std::borrow::Cow;

use holdfast_inventory::*;

use super::ops::{ModelRequest, lines_of, order};
use crate::against_the_model::Run;

impl Run {
    pub(crate) fn request(&self, ask: ModelRequest) -> Request<'static> {
        match ask {
            ModelRequest::Order { buyer, key, lines, confirm, late } => {
                let apply_before = if late { Stamp(self.clock) } else { Stamp(u64::MAX) };
                Request::Order(OrderRequest { confirm, apply_before, ..order(buyer, key, &lines) })
            }
            ModelRequest::OrderWith { buyer, key, lines, confirm, hold, noted } => {
                let options = OrderOptions::of_order(hold.map(|ttl| Millis(ttl.into())), noted.0.then_some("A-1"), noted.1.then_some("{}"));
                Request::Order(OrderRequest { confirm: confirm && hold.is_none(), ..order(buyer, key, &lines) }).with(options)
            }
            ModelRequest::Entitled { buyer, key, lines, presale } => {
                Request::Order(order(buyer, key, &lines)).with(OrderOption::Presale(presale.into()).into())
            }
            ModelRequest::Part { cancels, pick, key, lines, spoilt } => {
                let step = self.transition(pick, true, spoilt);
                // Make the partial return name mostly SKUs that the order has, so that it is often valid.
                let skus: Vec<u8> = step
                    .content
                    .iter()
                    .flat_map(|content| &content.lines)
                    .map(|line| u8::try_from(line.sku.0).expect("one of few"))
                    .collect();
                let lines: Vec<_> =
                    lines.iter().map(|&(n, units)| (skus.get(usize::from(n) % 4).copied().unwrap_or(n % 6), units)).collect();
                let part = Part { step, caller: "shop".into(), key: format!("part-{key}").into(), lines: lines_of(&lines) };
                if cancels { Request::CancelPart(Box::new(part)) } else { Request::ReleasePart(Box::new(part)) }
            }
            ModelRequest::AnyAge { pick, ago, part } => self.any_age(pick, ago, part),
            ModelRequest::Step { kind, pick, content, spoilt } => self.step(kind, pick, content, spoilt),
            ModelRequest::Pay { pick, payment } => {
                Request::Confirm(self.transition(pick, true, false)).with(OrderOption::Payment(payment.to_string().into()).into())
            }
            ModelRequest::Return { sku, units } => Request::Return { sku: SkuId(u32::from(sku) % 6), units: u64::from(units) },
        }
    }

    fn transition(&self, pick: u8, content: bool, spoilt: bool) -> Transition<'static> {
        let recent = self.contents.values().rev().take(12).nth(usize::from(pick) % 12);
        let unknown = OrderRef { index: LogIndex(u64::from(pick)), position: 9 };
        let content = recent.filter(|_| content).map(|order| Content {
            buyer: Cow::Owned(order.buyer.to_string()),
            lines: order.lines.iter().map(|line| OrderLine { units: line.units + u32::from(spoilt), ..*line }).collect(),
            created: order.created,
            node: order.node,
        });
        Transition { order: recent.map_or(unknown, |order| order.at), content, apply_before: Stamp(u64::MAX) }
    }

    fn step(&self, kind: u8, pick: u8, content: bool, spoilt: bool) -> Request<'static> {
        let step = self.transition(pick, content, spoilt);
        match kind % 5 {
            0 | 4 => Request::Confirm(step),
            1 => Request::Release(step),
            2 => Request::Cancel(step),
            _ => Request::Extend(step),
        }
    }
}
