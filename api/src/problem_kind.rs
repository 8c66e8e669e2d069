//! Every problem type that this build knows: those of [`ProblemType`], which cannot grow, and the later ones.

use std::fmt;

use crate::problem_type::{Effect, Facts, Retry};
use crate::{ProblemType, URN_PREFIX};

/// Type of a problem. Names and statuses never change. It compares equal to the [`ProblemType`] that it holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum ProblemKind {
    /// A type of release 0.2.0.
    Released(ProblemType),
    /// The request names a sale where it must name goods.
    NotGoods,
    /// A choice is not under the SKU whose queue the buyer joins.
    NotAChoice,
    /// The order would exceed the ceiling of its presale.
    PresaleFull,
    /// The settings break a rule of sales.
    SaleRule,
    /// The SKU's sale is not over, so it cannot be retired.
    SkuActive,
    /// The buyer has a recent order, and cannot be erased yet.
    BuyerActive,
    /// The order's buyer was erased, so it can only be cancelled whole.
    OrderErased,
    /// A named seat is not free, or a seat to unblock is not blocked.
    SeatTaken,
    /// Enough seats are free, but not side by side.
    NotTogether,
    /// The plan, or the line to return from, has no seat of this name.
    UnknownSeat,
    /// The route has no stop of this name.
    UnknownStop,
    /// No plan has this id.
    UnknownPlan,
    /// The request is about seats, and the SKU has none.
    NoPlan,
    /// Another order has replaced this one.
    OrderReplaced,
    /// The units cannot be kept off sale.
    NoWriteOff,
    /// The stock is not the one in `if_stock`.
    StockStale,
    /// A SKU has the plan, or had it.
    PlanInUse,
    /// The order to replace does not have the units in `if_units`.
    OrderStale,
    /// The order to replace ends a chain that has the most orders allowed.
    ChainTooLong,
    /// The order was placed before history begins.
    OrderDropped,
    /// The history to drop has confirmed orders of SKUs that are not retired.
    HistoryInUse,
    /// The cluster was restored, and sells nothing until an operator ends its catch-up.
    CatchingUp,
    /// The call does not fit the state of the catch-up.
    CatchUpState,
}

impl ProblemKind {
    /// Every type, in the order of the reference table.
    pub fn all() -> impl Iterator<Item = Self> + Clone {
        let later =
            [Self::NotGoods, Self::NotAChoice, Self::PresaleFull, Self::SaleRule, Self::SkuActive, Self::BuyerActive, Self::OrderErased];
        let of_seats = [Self::SeatTaken, Self::NotTogether, Self::UnknownSeat, Self::UnknownStop, Self::UnknownPlan, Self::NoPlan];
        let of_changes = [Self::OrderReplaced, Self::NoWriteOff, Self::StockStale, Self::PlanInUse, Self::OrderStale, Self::ChainTooLong];
        ProblemType::ALL.into_iter().map(Self::Released).chain(later).chain(of_seats).chain(of_changes).chain([
            Self::OrderDropped,
            Self::HistoryInUse,
            Self::CatchingUp,
            Self::CatchUpState,
        ])
    }

    /// The type with this URN; `None` if this build does not know it.
    pub fn from_urn(urn: &str) -> Option<Self> {
        Self::all().find(|known| known.urn() == urn)
    }

    /// The same type, if release 0.2.0 had it.
    pub const fn released(self) -> Option<ProblemType> {
        if let Self::Released(kind) = self { Some(kind) } else { None }
    }

    /// See [`ProblemType::urn`].
    pub const fn urn(self) -> &'static str {
        self.facts().urn
    }

    /// See [`ProblemType::name`].
    pub fn name(self) -> &'static str {
        &self.urn()[URN_PREFIX.len()..]
    }

    /// The HTTP status.
    pub const fn status(self) -> u16 {
        self.facts().status
    }

    /// See [`ProblemType::title`].
    pub const fn title(self) -> &'static str {
        self.facts().title
    }

    /// See [`ProblemType::retry_may_help`].
    pub fn retry_may_help(self) -> bool {
        self.facts().retry == Retry::Helps
    }

    /// See [`ProblemType::certainly_no_effect`].
    pub fn certainly_no_effect(self) -> bool {
        self.facts().effect == Effect::None
    }

    const fn facts(self) -> Facts {
        const fn conflict(urn: &'static str, title: &'static str) -> Facts {
            Facts { urn, status: 409, retry: Retry::Futile, effect: Effect::None, title }
        }
        match self {
            Self::Released(kind) => kind.facts(),
            Self::NotGoods => conflict("urn:holdfast:problem:not-goods", "The SKU is a sale"),
            Self::NotAChoice => conflict("urn:holdfast:problem:not-a-choice", "The queue does not offer this choice"),
            Self::PresaleFull => conflict("urn:holdfast:problem:presale-full", "The presale has too few units left"),
            Self::SaleRule => conflict("urn:holdfast:problem:sale-rule", "The rules of sales do not allow this"),
            Self::SkuActive => conflict("urn:holdfast:problem:sku-active", "The sale of the SKU is not over"),
            Self::BuyerActive => conflict("urn:holdfast:problem:buyer-active", "The buyer has a recent order"),
            Self::OrderErased => conflict("urn:holdfast:problem:order-erased", "The buyer of the order was erased"),
            Self::SeatTaken => conflict("urn:holdfast:problem:seat-taken", "The seat is taken"),
            Self::NotTogether => conflict("urn:holdfast:problem:not-together", "Too few seats are free side by side"),
            Self::UnknownSeat => Facts { status: 422, ..conflict("urn:holdfast:problem:unknown-seat", "No such seat") },
            Self::UnknownStop => Facts { status: 422, ..conflict("urn:holdfast:problem:unknown-stop", "No such stop") },
            Self::UnknownPlan => Facts { status: 404, ..conflict("urn:holdfast:problem:unknown-plan", "No such plan") },
            Self::NoPlan => conflict("urn:holdfast:problem:no-plan", "The SKU has no seating plan"),
            Self::OrderReplaced => conflict("urn:holdfast:problem:order-replaced", "The order was replaced"),
            Self::NoWriteOff => conflict("urn:holdfast:problem:no-write-off", "The units cannot be kept off sale"),
            Self::StockStale => Facts { status: 412, ..conflict("urn:holdfast:problem:stock-stale", "The stock has changed") },
            Self::PlanInUse => conflict("urn:holdfast:problem:plan-in-use", "The plan is in use"),
            Self::OrderStale => Facts { status: 412, ..conflict("urn:holdfast:problem:order-stale", "The order has changed") },
            Self::ChainTooLong => conflict("urn:holdfast:problem:chain-too-long", "The order was replaced too often"),
            Self::OrderDropped => Facts { status: 410, ..conflict("urn:holdfast:problem:order-dropped", "The order is no longer kept") },
            Self::CatchingUp => Facts {
                status: 503,
                retry: Retry::Helps,
                ..conflict("urn:holdfast:problem:catching-up", "The cluster is catching up after a restore")
            },
            Self::CatchUpState => conflict("urn:holdfast:problem:catch-up-state", "The catch-up does not allow this now"),
            Self::HistoryInUse => conflict("urn:holdfast:problem:history-in-use", "The history has orders that may still be needed"),
        }
    }
}

impl From<ProblemType> for ProblemKind {
    fn from(kind: ProblemType) -> Self {
        Self::Released(kind)
    }
}

impl PartialEq<ProblemType> for ProblemKind {
    fn eq(&self, other: &ProblemType) -> bool {
        self.released() == Some(*other)
    }
}

impl fmt::Display for ProblemKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Problem;

    #[test]
    fn a_client_that_goes_by_the_status_judges_a_later_type_rightly() {
        for kind in ProblemKind::all().filter(|kind| kind.released().is_none()) {
            let unknown = Problem { status: kind.status(), ..Problem::default() };
            // An unknown 503 counts as an unknown outcome. That is safe: the client repeats the call with its key.
            let has_no_effect = kind.certainly_no_effect() && kind != ProblemKind::CatchingUp;
            assert_eq!((unknown.retry_may_help(), unknown.certainly_no_effect()), (kind.retry_may_help(), has_no_effect));
            assert_eq!((ProblemType::from_urn(kind.urn()), ProblemKind::from_urn(kind.urn())), (None, Some(kind)));
        }
    }
}
