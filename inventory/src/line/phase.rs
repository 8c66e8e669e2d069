//! Commands on the line of any phase of a sale: a presale, or the public sale with its waiting list. They exist from
//! [`Level::LINES_OF_PHASES`](crate::Level::LINES_OF_PHASES) on. The serialized layout is frozen: append variants, but never add a field.

use serde::{Deserialize, Serialize};

use super::{DrawSecret, LineTerms};
use crate::{MAX_SALE_SKUS, Millis, SkuId, Stamp};

/// What a [`LineCommand::Phase`](crate::LineCommand::Phase) does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PhaseChange {
    /// Like [`LineCommand::Set`](crate::LineCommand::Set), but a new line takes the place of one that has ended.
    Set {
        /// The basic terms, which replace any earlier ones.
        terms: LineTerms,
        /// The other terms, which do so too.
        more: Box<MoreTerms>,
        /// Fresh random bytes for the draw.
        secret: DrawSecret,
    },
    /// See [`LineCommand::Draw`](crate::LineCommand::Draw).
    Draw(Box<str>),
    /// See [`LineCommand::End`](crate::LineCommand::End).
    End,
    /// See [`OperatorCommand::SetNotice`](crate::OperatorCommand::SetNotice).
    Notice(Option<Box<str>>),
}

/// The terms of a line that [`LineTerms`] has no field for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoreTerms {
    /// First stamp at which buyers can join. Until then the line keeps its units, as it does for a draw.
    pub joins_at: Option<Stamp>,
    /// The goods and sales whose goods a place gets that has chosen a sale, best first. Empty: all goods, in order of creation.
    pub ranking: Vec<SkuId>,
    /// Only for a SKU's own line.
    pub waiting_list: Option<ListTerms>,
}

/// The terms of the waiting list as which a line ends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListTerms {
    /// From this stamp on the list does not wait for a sell-out. It counts only if it is after the SKU's opening.
    pub opens_at: Option<Stamp>,
    /// How long its offers are held, if that is longer than the line's time.
    pub offer_ttl: Option<Millis>,
}

impl MoreTerms {
    /// Whether these are valid beside `terms`, for the line of a presale or else for a SKU's own.
    pub(crate) fn is_in_bounds(&self, terms: &LineTerms, of_presale: bool) -> bool {
        self.joins_at.zip(terms.order.draw_at()).is_none_or(|(joins_at, draw_at)| joins_at < draw_at)
            && self.ranking.len() <= usize::from(MAX_SALE_SKUS)
            && (1..self.ranking.len()).all(|at| !self.ranking[..at].contains(&self.ranking[at]))
            && !(of_presale && self.waiting_list.is_some())
    }
}
