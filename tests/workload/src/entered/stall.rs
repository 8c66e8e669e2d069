//! The SKUs at which staff enter orders. The rules in the way of each stay the same for the whole run.

use anyhow::Result;
use holdfast_client::api::limits::MAX_PLACE_QUANTITY;
use holdfast_client::api::{Rule, Time};
use serde_json::json;

use super::ENTERED;
use crate::limits::LONG_HOLD_MS;
use crate::lines::Joiner;
use crate::ware::close;
use crate::{Actor, Request, Ware};

pub(super) const PRESALE: &str = "fans";
const STOCK: u64 = 7;
const LIMIT: u32 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// On sale, in a sale with fewer units.
    Open,
    /// The same without units, until imports bring them.
    Empty,
    Closed,
    /// Only its presale runs.
    Early,
    /// On sale, and kept for a draw.
    Draw,
    /// Both.
    EarlyDraw,
    /// A buyer waits for more units than it has.
    Queue,
}

#[derive(Clone, Debug)]
pub(super) struct Stall {
    pub(super) kind: Kind,
    pub(super) goods: String,
    sale: Option<String>,
}

impl Kind {
    pub(super) const ALL: [Self; 7] = [Self::Open, Self::Empty, Self::Closed, Self::Early, Self::Draw, Self::EarlyDraw, Self::Queue];

    /// An entered order must name one rule of each group.
    pub(super) fn rules(self) -> &'static [&'static [Rule]] {
        match self {
            Self::Open | Self::Empty => &[],
            Self::Closed => &[&[Rule::Hours]],
            Self::Early => &[&[Rule::Hours, Rule::Presale]],
            Self::Draw | Self::Queue => &[&[Rule::Line]],
            Self::EarlyDraw => &[&[Rule::Hours, Rule::Presale], &[Rule::Line]],
        }
    }

    /// How an entered order is counted.
    pub(super) fn passed(self) -> &'static str {
        match self {
            Self::Open | Self::Empty => "entered on sale",
            Self::Closed => "entered past the hours",
            Self::Early => "entered past a presale",
            Self::Draw | Self::Queue => "entered past a line",
            Self::EarlyDraw => "entered past a presale and a line",
        }
    }

    pub(super) fn has_presale(self) -> bool {
        matches!(self, Self::Early | Self::EarlyDraw)
    }

    pub(super) fn has_line(self) -> bool {
        matches!(self, Self::Draw | Self::EarlyDraw | Self::Queue)
    }

    /// A cluster may forget what buyers have of a closed SKU, and the queue's buyer wants many units.
    pub(super) fn limit(self) -> Option<u32> {
        (!matches!(self, Self::Closed | Self::Queue)).then_some(LIMIT)
    }
}

impl Stall {
    pub(super) fn new(sale: u32, kind: Kind) -> Self {
        let goods = format!("aside{ENTERED}{sale}-{kind:?}").to_lowercase();
        Self { kind, sale: matches!(kind, Kind::Open | Kind::Empty).then(|| format!("{goods}-sale")), goods }
    }

    pub(super) async fn open(actor: &Actor, sale: u32, kind: Kind) -> Result<Self> {
        let (stall, now_ms) = (Self::new(sale, kind), actor.now_ms().await?);
        let (later, mut stocks) = (Time(now_ms + LONG_HOLD_MS), stall.stocks());
        let mut goods = Ware::goods(&stall.goods, stocks.next().map_or(0, |(_, stock)| stock), 0);
        if let Some((sale, stock)) = stocks.next() {
            actor.create(&Ware::sale(sale, stock)).await?;
            goods = goods.under(sale);
        }
        drop(stocks);
        if let Some(limit) = kind.limit() {
            goods = goods.limit(limit);
        }
        if kind.has_presale() {
            let presales = json!([{ "name": PRESALE, "opens_at": Time(now_ms.saturating_sub(LONG_HOLD_MS)) }]);
            goods = goods.with("opens_at", json!(later)).with("presales", presales).with("any_name", true);
        }
        actor.create(&goods).await?;
        if kind == Kind::Closed {
            actor.must(&close(&stall.goods)).await?;
        }
        if kind.has_line() {
            let (terms, units) = match kind {
                Kind::Queue => (json!({ "order": "arrival", "max_quantity": MAX_PLACE_QUANTITY }), MAX_PLACE_QUANTITY),
                _ => (json!({ "order": "draw", "draw_at": later, "any_name": true }), 1),
            };
            actor.must(&Request::with("PUT", stall.line(), &terms).admin()).await?;
            Joiner::join(actor, &Request::post(stall.line(), &json!({ "buyer": "patient", "quantity": units }))).await?;
        }
        Ok(stall)
    }

    /// The goods and the sale above them, each with its first stock.
    pub(super) fn stocks(&self) -> impl Iterator<Item = (&str, u64)> {
        let [goods, sale] = if self.kind == Kind::Empty { [0, 0] } else { [STOCK, STOCK - 2] };
        [(&*self.goods, goods)].into_iter().chain(self.sale.as_deref().map(|name| (name, sale)))
    }

    pub(super) fn line(&self) -> String {
        format!("/v1/skus/{}/line", self.goods)
    }
}
