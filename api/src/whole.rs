//! Reads whole numbers, however they are written: `40`, `40.0` and `4e1` are the same integer in JSON Schema, and some languages write every
//! number with a fraction.

use std::fmt;
use std::marker::PhantomData;

use serde::de::{Error, Unexpected, Visitor};
use serde::{Deserialize, Deserializer};

/// Larger numbers with a fraction are refused: as floats they may have lost their last digits.
const MOST_EXACT: f64 = 9_007_199_254_740_992.0;

/// An integer type of the contract.
pub(crate) trait Whole: TryFrom<i128> {
    /// Completes "expected …".
    const EXPECTED: &'static str;
}

impl Whole for u32 {
    const EXPECTED: &'static str = "a whole number from 0 to 4294967295";
}

impl Whole for u64 {
    const EXPECTED: &'static str = "a whole number, 0 or more";
}

impl Whole for i64 {
    const EXPECTED: &'static str = "a whole number";
}

/// Reads a number.
pub(crate) fn number<'de, T: Whole, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
    deserializer.deserialize_i64(WholeVisitor(PhantomData))
}

/// Reads a number or `null`.
pub(crate) fn optional<'de, T: Whole, D: Deserializer<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    Ok(Option::<Number<T>>::deserialize(deserializer)?.map(|number| number.0))
}

/// Reads a number or `null` as the requests of the contract do. For the node's own readers; not part of the contract.
#[doc(hidden)]
pub fn optional_whole<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    optional(deserializer)
}

/// Reads a number that may be absent but not `null`.
pub(crate) fn value<'de, T: Whole, D: Deserializer<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    number(deserializer).map(Some)
}

/// Reads a field that is present, even if it is `null`: see `SkuPatch`.
#[expect(clippy::option_option, reason = "absent, null and a value are three things in a patch")]
pub(crate) fn present<'de, T: Whole, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Option<T>>, D::Error> {
    optional(deserializer).map(Some)
}

/// Reads a parameter of a URL, where every value is text.
pub(crate) fn parameter<'de, T: Whole, D: Deserializer<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    Ok(Option::<Parameter<T>>::deserialize(deserializer)?.map(|number| number.0))
}

struct Number<T>(T);

impl<'de, T: Whole> Deserialize<'de> for Number<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        number(deserializer).map(Self)
    }
}

struct Parameter<T>(T);

impl<'de, T: Whole> Deserialize<'de> for Parameter<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(WholeVisitor(PhantomData)).map(Self)
    }
}

struct WholeVisitor<T>(PhantomData<T>);

impl<T: Whole> Visitor<'_> for WholeVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(T::EXPECTED)
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<T, E> {
        T::try_from(number.into()).map_err(|_| E::invalid_value(Unexpected::Unsigned(number), &self))
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<T, E> {
        T::try_from(number.into()).map_err(|_| E::invalid_value(Unexpected::Signed(number), &self))
    }

    #[expect(clippy::cast_possible_truncation, reason = "there is no fraction, and the number is far below the bound")]
    fn visit_f64<E: Error>(self, number: f64) -> Result<T, E> {
        let whole = (number.fract() == 0.0 && number.abs() <= MOST_EXACT).then_some(number as i128);
        whole.and_then(|whole| T::try_from(whole).ok()).ok_or_else(|| E::invalid_value(Unexpected::Float(number), &self))
    }

    /// Only [`parameter`] offers text: a JSON parser refuses it where a number is asked for.
    fn visit_str<E: Error>(self, text: &str) -> Result<T, E> {
        whole_digits(text)
            .and_then(|digits| digits.parse::<i128>().ok())
            .and_then(|whole| T::try_from(whole).ok())
            .ok_or_else(|| E::invalid_value(Unexpected::Str(text), &self))
    }
}

/// The digits of a whole number from 0 on, written as `40` or `40.0`. `None` for any other text.
pub fn whole_digits(text: &str) -> Option<&str> {
    let (digits, fraction) = text.split_once('.').unwrap_or((text, "0"));
    let is_whole = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    (is_whole && !fraction.is_empty() && fraction.bytes().all(|byte| byte == b'0')).then_some(digits)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read<T: Whole>(text: &str) -> Result<T, String> {
        number(&mut serde_json::Deserializer::from_str(text)).map_err(|error: serde_json::Error| error.to_string())
    }

    #[test]
    fn a_whole_number_is_read_however_it_is_written() {
        for text in ["40", "40.0", "40.000", "4e1", "4.0E+1", "400e-1"] {
            assert_eq!(read::<u32>(text), Ok(40), "{text}");
            assert_eq!(read::<u64>(text), Ok(40), "{text}");
            assert_eq!(read::<i64>(&format!("-{text}")), Ok(-40), "{text}");
        }
        assert_eq!(read::<u64>("18446744073709551615"), Ok(u64::MAX));
        assert_eq!(read::<u32>("-0.0"), Ok(0));
    }

    #[test]
    fn any_other_value_is_refused_with_what_is_expected() {
        for text in ["40.5", "-1", "-1.0", "4294967296", "4294967296.0", "1e400", "\"40\"", "true", "null", "[40]"] {
            assert!(read::<u32>(text).is_err(), "{text}");
        }
        assert!(read::<u32>("1.5").unwrap_err().contains("expected a whole number from 0 to 4294967295"));
        // As a float this number is another one.
        assert!(read::<u64>("9007199254740993.0").is_err() && read::<u64>("9007199254740993").is_ok());
    }

    #[test]
    fn digits_have_no_sign_and_no_fraction() {
        assert_eq!((whole_digits("17"), whole_digits("17.0"), whole_digits("017")), (Some("17"), Some("17"), Some("017")));
        for text in ["", ".", "1.", ".0", "1.5", "+1", "-1", " 1", "1e3", "1.0.0", "1,0"] {
            assert_eq!(whole_digits(text), None, "{text}");
        }
    }
}
