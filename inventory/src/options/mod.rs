//! Option lists: the place for any new field of an order, a status change, a partial return, an event or a SKU.
//!
//! The encoding is positional, so a serialized struct cannot grow, but a list of enum values can. A new field is therefore a variant at
//! the end of [`OrderOption`] or [`SkuOption`], with its level. Requests, events, snapshots and the digest carry the list without
//! knowing its variants.
//!
//! The fields of [`Level::L1_SHOPS`] have older serialized forms. A list with only those fields is still written in the older form, so
//! that it needs no higher level. Decoding converts that form, so all other code sees only lists.

mod books;
mod change;
mod entered;
mod fast_codec;
mod list;
mod order;
mod read;
mod sku;
mod take_back;

use serde::{Deserialize, Serialize};

pub use books::*;
pub use change::*;
pub use entered::*;
use list::List;
pub use order::*;
pub use sku::*;
pub use take_back::*;

use crate::Level;

/// An enum whose variants are optional fields, which an option list can store.
pub trait Optional: Clone {
    /// The variant's serialized number, by which a list is sorted.
    fn rank(&self) -> u8;

    /// The level that introduced the variant.
    fn level(&self) -> Level;

    /// Whether the option's value is valid.
    fn is_in_bounds(&self) -> bool;
}

/// A list of optional fields. It has at most one option of each variant, in the order of the variants. The serialized layout is frozen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Options<T>(List<T>);

impl<T> Default for Options<T> {
    fn default() -> Self {
        Self::NONE
    }
}

impl<T> Options<T> {
    /// The empty list.
    pub const NONE: Self = Self(List::Any(Vec::new()));

    /// Whether the list has no options.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The options, in the order of their variants.
    pub fn iter(&self) -> impl Iterator<Item = &T> + Clone {
        self.0.iter()
    }
}

impl<T: Optional> Options<T> {
    /// Adds an option, or replaces the one of the same variant.
    #[inline]
    pub fn set(&mut self, option: T) {
        if self.0.last().is_none_or(|last| last.rank() < option.rank()) {
            return self.0.push(option);
        }
        match self.0.binary_search_by_key(&option.rank(), T::rank) {
            Ok(at) => self.0[at] = option,
            Err(at) => self.0.insert(at, option),
        }
    }

    /// Returns a copy with only the options for which `wanted` is true.
    #[must_use]
    pub fn only(&self, wanted: impl Fn(&T) -> bool) -> Self {
        Self(List::Any(self.iter().filter(|option| wanted(option)).cloned().collect()))
    }

    /// The highest level that any of the options needs.
    pub fn level(&self) -> Level {
        self.iter().map(T::level).max().unwrap_or_default()
    }

    /// Whether the list is sorted, has no duplicates, and has valid values. `apply` must check this, because decoding does not.
    pub(crate) fn is_well_formed(&self) -> bool {
        self.0.is_sorted_by(|one, next| one.rank() < next.rank()) && self.iter().all(T::is_in_bounds)
    }
}

impl<T: Optional> Extend<T> for Options<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, options: I) {
        options.into_iter().for_each(|option| self.set(option));
    }
}

impl<T: Optional> FromIterator<T> for Options<T> {
    fn from_iter<I: IntoIterator<Item = T>>(options: I) -> Self {
        let mut list = Self::NONE;
        list.extend(options);
        list
    }
}

impl<T> From<T> for Options<T> {
    fn from(option: T) -> Self {
        Self(List::One(option))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Millis, codec};

    #[test]
    fn a_list_has_one_written_form_and_any_other_is_malformed() {
        let [short, long] = [1, 2].map(|ttl| OrderOption::HoldTtl(Millis(ttl)));
        let reference = OrderOption::Reference("A-1".into());
        let list: OrderOptions = [reference.clone(), short.clone(), long.clone()].into_iter().collect();
        assert_eq!(list, Options(List::Any(vec![long.clone(), reference.clone()])));
        assert!(list.is_well_formed());
        for malformed in [vec![reference, long.clone()], vec![short, long], vec![OrderOption::Payment("".into())]] {
            assert!(!Options(List::Any(malformed)).is_well_formed());
        }
    }

    #[test]
    fn the_rank_of_an_option_is_its_written_number() {
        let texts = [OrderOption::Reference, OrderOption::Metadata, OrderOption::Payment].map(|option| option("x".into()));
        let of_sales = [OrderOption::Presale("x".into()), OrderOption::Choices(crate::Choices::new())];
        let forgotten = OrderOption::Forgotten { read_at: crate::LogIndex(1), status: crate::Status::Confirmed };
        for option in [OrderOption::HoldTtl(Millis(1)), OrderOption::By(Author::Buyer), forgotten].into_iter().chain(texts).chain(of_sales)
        {
            assert_eq!(codec::encode(&option)[0], option.rank());
        }
        for option in [OrderOption::SeatPreferences(Vec::new()), OrderOption::Seats([].into()), OrderOption::SeatsBack([].into())] {
            assert_eq!(codec::encode(&option)[0], option.rank());
        }
        let of_seats = [SkuOption::Plan(crate::PlanId([0; 16])), SkuOption::Stops([].into())];
        for option in [SkuOption::MaxHoldTtl(None), SkuOption::IsSale, SkuOption::InSale(None), SkuOption::Presales(Vec::new())]
            .into_iter()
            .chain(of_seats)
        {
            assert_eq!(codec::encode(&option)[0], option.rank());
        }
    }
}
