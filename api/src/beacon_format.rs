//! The format of a draw's public number. Each spelling of a number gives another draw, so a format leaves only one.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::limits::{MAX_BEACON_BYTES, MAX_FORMAT_NUMBERS};

/// How the number of a beacon is spelled. As text it is a word and a count, such as `ascending:6`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
#[non_exhaustive]
pub enum BeaconFormat {
    /// So many whole numbers in ascending order, without leading zeros, with single spaces between them: `3 11 19`.
    Ascending(u16),
    /// One number without sign, separators or leading zeros, with so many digits behind its point: `1204.50`.
    Decimal(u16),
    /// So many digits: `0071`.
    Digits(u16),
    /// So many lower-case hex digits: `0a7f`.
    Hex(u16),
}

/// A text is no [`BeaconFormat`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BadBeaconFormat;

impl BeaconFormat {
    /// Whether `number` is spelled in this format. The nodes have their own code for this.
    pub fn allows(self, number: &str) -> bool {
        let has = |text: &str, count: u16, digits: &str| text.len() == usize::from(count) && text.chars().all(|c| digits.contains(c));
        let is_whole = |text: &str| text == "0" || !text.is_empty() && !text.starts_with('0') && text.chars().all(|c| c.is_ascii_digit());
        match self {
            Self::Ascending(count) => {
                let numbers: Vec<&str> = number.split(' ').collect();
                numbers.len() == usize::from(count) && numbers.iter().all(|n| is_whole(n)) && numbers.is_sorted_by_key(|n| (n.len(), *n))
            }
            Self::Decimal(places) => match number.split_once('.') {
                Some((whole, rest)) => places > 0 && is_whole(whole) && has(rest, places, "0123456789"),
                None => places == 0 && is_whole(number),
            },
            Self::Digits(count) => has(number, count, "0123456789"),
            Self::Hex(count) => has(number, count, "0123456789abcdef"),
        }
    }

    /// The format for people.
    pub fn in_words(self) -> String {
        match self {
            Self::Ascending(count) => {
                format!("{count} whole numbers in ascending order, without leading zeros, with single spaces between them")
            }
            Self::Decimal(0) => "a whole number without sign, separators or leading zeros".to_owned(),
            Self::Decimal(places) => format!("a number without sign, separators or leading zeros, with {places} digits behind a point"),
            Self::Digits(count) => format!("{count} digits"),
            Self::Hex(count) => format!("{count} lower-case hex digits"),
        }
    }
}

impl FromStr for BeaconFormat {
    type Err = BadBeaconFormat;

    fn from_str(text: &str) -> Result<Self, BadBeaconFormat> {
        let (word, count) = text.split_once(':').ok_or(BadBeaconFormat)?;
        let count: u16 = count.parse().map_err(|_| BadBeaconFormat)?;
        let is_length = (1..=MAX_BEACON_BYTES).contains(&count.into());
        let format = match word {
            "ascending" if (1..=MAX_FORMAT_NUMBERS).contains(&count) => Self::Ascending(count),
            "decimal" if count <= MAX_FORMAT_NUMBERS => Self::Decimal(count),
            "digits" if is_length => Self::Digits(count),
            "hex" if is_length => Self::Hex(count),
            _ => return Err(BadBeaconFormat),
        };
        if format.to_string() == text { Ok(format) } else { Err(BadBeaconFormat) }
    }
}

impl TryFrom<String> for BeaconFormat {
    type Error = BadBeaconFormat;

    fn try_from(text: String) -> Result<Self, BadBeaconFormat> {
        text.parse()
    }
}

impl From<BeaconFormat> for String {
    fn from(format: BeaconFormat) -> Self {
        format.to_string()
    }
}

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

impl fmt::Display for BadBeaconFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "must be ascending:N or decimal:N with N up to {MAX_FORMAT_NUMBERS}, or digits:N or hex:N with N up to {MAX_BEACON_BYTES}"
        )
    }
}

impl std::error::Error for BadBeaconFormat {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_format_has_one_text_within_its_bounds() {
        for text in ["ascending:1", "ascending:100", "decimal:0", "digits:500", "hex:64"] {
            assert_eq!(text.parse::<BeaconFormat>().unwrap().to_string(), text);
        }
        for text in ["", "hex", "hex:", "hex:0", "hex:501", "hex:064", "hex:+6", "HEX:6", "ascending:0", "decimal:101", "dice:2"] {
            assert_eq!(text.parse::<BeaconFormat>(), Err(BadBeaconFormat), "{text}");
        }
    }
}
