//! What each refusal counts as in the tally.

use holdfast_inventory::{Refusal, SeatRefusal};

use super::Seen;

impl Seen {
    /// What a refusal counts as. `judged`: apply gave it, not a Desk.
    pub(super) fn of(refusal: &Refusal, judged: bool) -> Self {
        match refusal {
            Refusal::KeyReused => Self::KeyReused,
            Refusal::TooLate => Self::TooLate,
            Refusal::Capacity { .. } => Self::Capacity,
            Refusal::NotOpen { .. } | Refusal::Closed { .. } | Refusal::UnknownSku { .. } => Self::NotOnSale,
            Refusal::BuyerLimit { .. } => Self::BuyerLimit,
            Refusal::Refilling { .. } => Self::Refilling,
            Refusal::InsufficientStock { .. } => Self::Insufficient,
            Refusal::SoldOut { .. } if judged => Self::SoldOutJudged,
            Refusal::SoldOut { .. } => Self::SoldOutAfterReadIndex,
            Refusal::UnknownOrder | Refusal::OrderState { .. } => Self::WrongState,
            Refusal::Replaced => Self::AlreadyReplaced,
            Refusal::Offered => Self::OfferKept,
            Refusal::NoWriteOff { .. } => Self::NoWriteOff,
            Refusal::NothingGivenUp => Self::NothingGivenUp,
            Refusal::OtherPayment => Self::OtherPayment,
            Refusal::Erased => Self::PartOfErased,
            Refusal::Seats { why: SeatRefusal::Taken(_) | SeatRefusal::NotTogether { .. }, .. } => Self::SeatsTaken,
            Refusal::Seats { .. } => Self::WrongWish,
            Refusal::HoldTooLong { .. } => Self::HoldTooLong,
            Refusal::OrderChanged => Self::OrderChanged,
            Refusal::MoreThanLeft { .. } => Self::MoreThanLeft,
            Refusal::HoldExpired { .. } => Self::HoldExpired,
            Refusal::InLine { waiting: 0, .. } => Self::KeptForDraw,
            Refusal::InLine { .. } => Self::InLine,
            Refusal::NotGoods { .. } => Self::NotGoods,
            Refusal::NotAChoice { .. } | Refusal::NoChoice { .. } | Refusal::ChoiceStays { .. } => Self::WrongChoice,
            Refusal::PresaleFull { .. } => Self::PresaleFull,
            Refusal::TicketsUsed { .. } => Self::TicketsUsed,
            Refusal::NoLine { .. }
            | Refusal::LineFull { .. }
            | Refusal::TooManyUnits { .. }
            | Refusal::OtherPlace { .. }
            | Refusal::UnknownPlace
            | Refusal::PlaceOver { .. }
            | Refusal::Removed { .. }
            | Refusal::PlaceServed { .. } => Self::PlaceRefused,
        }
    }
}
