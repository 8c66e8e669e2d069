//! The format of a beacon's number. Each spelling of a number gives a different seed, so a format allows exactly one spelling.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{MAX_BEACON_BYTES, MAX_FORMAT_NUMBERS};

/// How a beacon's number is spelled. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BeaconFormat {
    /// This many whole numbers in ascending order, without leading zeros and with single spaces between them.
    Ascending(u16),
    /// One number without sign or leading zeros, with this many digits after the decimal point. With zero such digits it has no point.
    Decimal(u16),
    /// Exactly this many decimal digits.
    Digits(u16),
    /// Exactly this many lower-case hex digits.
    Hex(u16),
}

impl BeaconFormat {
    pub(crate) fn is_in_bounds(self) -> bool {
        match self {
            Self::Ascending(count) => (1..=MAX_FORMAT_NUMBERS).contains(&count),
            Self::Decimal(places) => places <= MAX_FORMAT_NUMBERS,
            Self::Digits(count) | Self::Hex(count) => (1..=MAX_BEACON_BYTES).contains(&count.into()),
        }
    }

    /// Whether `number` is spelled in this format.
    pub fn allows(self, number: &str) -> bool {
        match self {
            Self::Ascending(count) => {
                let parts = || number.split(' ');
                parts().count() == usize::from(count) && parts().all(is_whole) && parts().map(|part| (part.len(), part)).is_sorted()
            }
            Self::Decimal(0) => is_whole(number),
            Self::Decimal(places) => {
                number.split_once('.').is_some_and(|(whole, rest)| is_whole(whole) && Self::Digits(places).allows(rest))
            }
            Self::Digits(count) => number.len() == usize::from(count) && number.bytes().all(|byte| byte.is_ascii_digit()),
            Self::Hex(count) => number.len() == usize::from(count) && number.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f')),
        }
    }
}

fn is_whole(text: &str) -> bool {
    matches!(text.as_bytes(), [b'0'] | [b'1'..=b'9', ..]) && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Formats the value as the HTTP API spells it. The audit log stores this text, so changing it requires a new level.
impl fmt::Display for BeaconFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ascending(count) => write!(f, "ascending:{count}"),
            Self::Decimal(places) => write!(f, "decimal:{places}"),
            Self::Digits(count) => write!(f, "digits:{count}"),
            Self::Hex(count) => write!(f, "hex:{count}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_has_one_spelling() {
        let cases: [(_, _, &[&str]); 5] = [
            (BeaconFormat::Ascending(3), "0 9 10", &["0 10 9", "0 09 10", "00 9 10", "0  9 10", "0,9,10", "0 9", "0 9 10 ", "+0 9 10"]),
            (BeaconFormat::Decimal(2), "1204.50", &["1204.5", "1204.500", "01204.50", "1,204.50", "1204,50", "+1204.50", ".50", "1204"]),
            (BeaconFormat::Decimal(0), "70", &["070", "70.", "70.0", "7e1", ""]),
            (BeaconFormat::Digits(4), "0071", &["71", "00071", "0 71", "٠٧"]),
            (BeaconFormat::Hex(4), "0a7f", &["0A7F", "a7f", "0x7f", "0a7f "]),
        ];
        for (format, right, wrong) in cases {
            assert!(format.allows(right), "{format}");
            assert_eq!(wrong.iter().find(|number| format.allows(number)), None, "{format}");
        }
    }
}
