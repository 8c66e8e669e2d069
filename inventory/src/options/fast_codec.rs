//! Encodes and decodes order options. The texts and amounts of a typical purchase are handled by hand for speed, and all other options by the
//! general codec. So a new option needs no code here.

use super::{Optional, Options};
use crate::fast_codec::{Onto, Rest};
use crate::{InlineText, OrderOption, OrderOptions, codec};

/// The serialized variant numbers of [`OrderOption::Payment`] and [`OrderOption::Paid`].
const PAYMENT: u8 = 3;
const PAID: u8 = 35;

impl OrderOption {
    /// The option's text if it is a `Reference`, `Metadata` or `Payment`. `None` for all other options.
    #[inline]
    pub(crate) fn text(&self) -> Option<&InlineText> {
        match self {
            Self::Reference(text) | Self::Metadata(text) | Self::Payment(text) => Some(text),
            _ => None,
        }
    }

    /// An upper bound of its encoded size.
    #[inline]
    pub(crate) fn most_bytes(&self) -> usize {
        // A variant's number takes at most 5 bytes, and a length 9.
        match self {
            Self::Paid(paid) => 5 + paid.most_bytes(),
            _ => self.text().map_or_else(|| codec::length(self), |text| 5 + 9 + text.len()),
        }
    }
}

impl Onto<'_> {
    #[inline]
    pub(crate) fn options(&mut self, options: &OrderOptions) {
        self.number(options.0.len() as u64);
        for option in options.iter() {
            match option.text() {
                None if let OrderOption::Paid(paid) = option => {
                    self.0.push(PAID);
                    self.amounts(paid);
                }
                Some(text) => {
                    self.0.push(option.rank());
                    self.text(text.as_bytes());
                }
                None => codec::encode_onto(option, self.0),
            }
        }
    }
}

impl Rest<'_> {
    /// Decodes an option list without validating it.
    #[inline]
    pub(crate) fn options(&mut self) -> Option<OrderOptions> {
        let count = self.number()?;
        let mut options = Options::NONE;
        for _ in 0..count {
            let option;
            if let [PAYMENT, rest @ ..] = self.0 {
                self.0 = rest;
                option = OrderOption::Payment(self.inline_text()?);
            } else if let [PAID, rest @ ..] = self.0 {
                self.0 = rest;
                option = OrderOption::Paid(self.amounts()?.into());
            } else {
                (option, self.0) = codec::decode_first(self.0).ok()?;
            }
            options.0.push(option);
        }
        Some(options)
    }
}
