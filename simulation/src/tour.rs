//! A sale with another in it, whose goods the ordinary buyers order. With some seeds it opens late, after two presales.

use std::time::Duration;

use holdfast_client::api::Time;
use holdfast_client::oracle::{Names, PresaleTerms, Sales};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::limits::{FANS, TICKET_HOLD_MS};
use crate::shop::{NO_LIMIT, Ware, ware};

/// The top sale. Buyers soon reach its capacity and its limit.
pub(crate) const TOUR: Ware = Ware { is_sale: true, limit: Some(4), ..ware("tour", 12, 0) };
/// A sale in it.
pub(crate) const FLOOR: Ware = Ware { is_sale: true, sale: Some(TOUR.sku), limit: Some(3), ..ware("floor", 7, 0) };
/// Bounded by its sales alone.
pub(crate) const ADULT: Ware = Ware { sale: Some(FLOOR.sku), confirms_late: true, ..ware("adult", NO_LIMIT, TICKET_HOLD_MS) };
/// Has a stock and a limit of its own.
pub(crate) const CHILD: Ware = Ware { sku: "child", stock: 3, limit: Some(2), ..ADULT };
/// Lies directly in the top sale, and is sold at once.
pub(crate) const BALCONY: Ware = Ware { sale: Some(TOUR.sku), ..ware("balcony", 8, 0) };

/// What buyers order.
pub(crate) const GOODS: [Ware; 3] = [ADULT, CHILD, BALCONY];
/// All its SKUs, each behind its sale.
pub(crate) const SKUS: [Ware; 5] = [TOUR, FLOOR, ADULT, CHILD, BALCONY];

/// A presale. Its times are tenths of the load.
struct Presale {
    name: &'static str,
    opens: u32,
    closes: Option<u32>,
    up_to: u64,
    limit: u32,
}

/// They overlap, and the second has the higher bounds.
const PRESALES: [Presale; 2] = [
    Presale { name: "fans", opens: 0, closes: Some(6), up_to: 3, limit: 2 },
    Presale { name: "club", opens: 5, closes: None, up_to: 6, limit: 3 },
];

/// When everybody may order, in tenths of the load.
const OPENS: u32 = 8;

/// The hours of a tour with presales.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Hours {
    from: Duration,
    load: Duration,
}

impl Hours {
    /// For buyers who come from now on, for this long.
    pub(crate) fn starting_now(load: Duration) -> Self {
        Self { from: Cluster::true_time(), load }
    }

    /// The request body that sets them. A cluster that asks for no keys must allow any name.
    pub(crate) fn settings(self, any_name: bool) -> Value {
        let presale = |presale: &Presale| {
            let mut told = json!({ "name": presale.name, "opens_at": self.at(presale.opens), "up_to": presale.up_to });
            told["per_buyer_limit"] = presale.limit.into();
            if let Some(closes) = presale.closes {
                told["closes_at"] = json!(self.at(closes));
            }
            told
        };
        json!({ "opens_at": self.at(OPENS), "presales": PRESALES.iter().map(presale).collect::<Vec<_>>(), "any_name": any_name })
    }

    /// Tells the oracle the hours, and who is entitled.
    pub(crate) fn add_to(self, sales: &mut Sales, names: &mut Names) {
        let presales = PRESALES.map(|presale| {
            let mut terms = PresaleTerms::new(names.number(presale.name), self.at(presale.opens).0);
            terms.closes_at_ms = presale.closes.map(|closes| self.at(closes).0);
            (terms.up_to, terms.per_buyer_limit) = (Some(presale.up_to), Some(presale.limit));
            terms
        });
        sales.open_at(names.number(TOUR.sku), self.at(OPENS).0, &presales);
        for (name, presale) in (0..FANS).map(fan) {
            if let Some(presale) = presale {
                sales.entitle(names.number(&name), names.number(presale));
            }
        }
    }

    fn at(self, tenths: u32) -> Time {
        Time((self.from + self.load * tenths / 10).as_millis().try_into().unwrap_or(u64::MAX))
    }
}

/// One of the tour's returning buyers, and the presale that the shop entitles them to.
pub(crate) fn fan(number: usize) -> (String, Option<&'static str>) {
    (format!("fan-{number}"), [Some(PRESALES[0].name), Some(PRESALES[0].name), Some(PRESALES[1].name), None][number % 4])
}
