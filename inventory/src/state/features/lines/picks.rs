//! The choices of one place, and sets of choices, as the numbers that a waiting line has given them.

use std::ops::{BitAnd, BitOr};

use serde::{Deserialize, Serialize};

use crate::{MAX_CHOICES, MAX_SALE_SKUS};

/// The most choices of one line: its sale, and the SKUs under it.
pub(super) const MOST_NUMBERS: usize = MAX_SALE_SKUS as usize + 1;

/// In the narrow form, the bit of the choice that the place received.
const GOT: u8 = 0x80;

/// What a place asks for. The serialized layout is frozen. Snapshots and the digest prefer the [narrow](Self::narrow) form, which is the
/// only one below level 16.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Picks {
    /// Preferred first, padded with zeros.
    pub(super) chosen: [u16; MAX_CHOICES],
    /// The goods that the place received, or zero. They are not among `chosen` if it got them as the best of a sale.
    got: u16,
}

/// A set of choices.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Numbers([u64; MOST_NUMBERS / 64 + 1]);

impl Picks {
    /// The value for a place in a line that is not a sale's, where there is nothing to choose.
    pub(super) const NONE: Self = Self { chosen: [0; MAX_CHOICES], got: 0 };

    pub(super) fn numbers(self) -> impl DoubleEndedIterator<Item = u16> {
        self.chosen.into_iter().enumerate().filter(|(at, number)| *at == 0 || *number != 0).map(|(_, number)| number)
    }

    /// The number of the goods that the place was served with. None until then, and in a waiting line that is not a sale's.
    pub(super) fn got(self) -> Option<u16> {
        (self.got != 0).then_some(self.got)
    }

    pub(super) fn served(self, got: u16) -> Self {
        Self { got, ..self }
    }

    pub(super) fn unserved(self) -> Self {
        self.served(0)
    }

    /// Whether there is at least one choice, the numbers are distinct and at most `most`, and zeros appear only at the end.
    pub(super) fn is_valid(self, most: usize) -> bool {
        let all = self.chosen;
        let follows = |at: usize| all[at] == 0 || all[at - 1] != 0 && !all[..at].contains(&all[at]);
        (1..MAX_CHOICES).all(follows) && self.numbers().chain(self.got()).all(|number| (1..=most).contains(&usize::from(number)))
    }

    /// One byte for each choice, with the bit [`GOT`]. None if that cannot express these picks.
    pub(super) fn narrow(self) -> Option<[u8; MAX_CHOICES]> {
        let fits = self.chosen.iter().all(|number| *number < u16::from(GOT)) && self.got().is_none_or(|got| self.chosen.contains(&got));
        fits.then(|| self.chosen.map(|number| number.to_le_bytes()[0] | if self.got() == Some(number) { GOT } else { 0 }))
    }

    fn of_narrow(bytes: [u8; MAX_CHOICES]) -> Self {
        let got = bytes.into_iter().find(|byte| byte & GOT != 0).unwrap_or(0);
        Self { chosen: bytes.map(|byte| u16::from(byte & !GOT)), got: u16::from(got & !GOT) }
    }
}

impl Numbers {
    pub(super) fn has(&self, number: u16) -> bool {
        self.0.get(usize::from(number / 64)).is_some_and(|word| word & (1 << (number % 64)) != 0)
    }

    pub(super) fn set(&mut self, number: u16, is_in: bool) {
        if let Some(word) = self.0.get_mut(usize::from(number / 64)) {
            *word = *word & !(1 << (number % 64)) | u64::from(is_in) << (number % 64);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl BitOr for Numbers {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(std::array::from_fn(|at| self.0[at] | other.0[at]))
    }
}

impl BitAnd for Numbers {
    type Output = Self;

    fn bitand(self, other: Self) -> Self {
        Self(std::array::from_fn(|at| self.0[at] & other.0[at]))
    }
}

/// Writes and reads a page whose picks all have a narrow form.
pub(super) mod narrow_page {
    use std::sync::Arc;

    use serde::{Deserialize, Deserializer, Serializer};

    use super::Picks;
    use crate::MAX_CHOICES;

    pub(in crate::state) fn serialize<S: Serializer>(page: &[Picks], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(page.iter().map(|picks| picks.narrow().unwrap_or_default()))
    }

    pub(in crate::state) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Arc<Vec<Picks>>, D::Error> {
        let page = Vec::<[u8; MAX_CHOICES]>::deserialize(deserializer)?;
        Ok(Arc::new(page.into_iter().map(Picks::of_narrow).collect()))
    }
}
