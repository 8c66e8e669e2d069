//! Validation of the names that clients send.

use std::fmt;

use serde::{Deserialize, Serialize};
use thiserror::Error;

/// Longest buyer name, in bytes: the longest user id (the `sub` claim of a token) that an identity provider may give.
pub const MAX_BUYER_BYTES: usize = 255;

/// Longest buyer name, in bytes, while the cluster's level is below [`Level::L6_SAFEGUARDS`](crate::Level::L6_SAFEGUARDS).
pub const MAX_NAME_BYTES: usize = 64;

/// Longest SKU name, in bytes.
pub const MAX_SKU_BYTES: usize = 128;

/// Longest idempotency key, in bytes.
pub const MAX_KEY_BYTES: usize = 255;

/// Longest SKU name and idempotency key that version 0.1.0 accepts, in bytes.
pub(crate) const RELEASED_NAME_BYTES: usize = 64;

/// A validated SKU name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SkuName(Box<str>);

/// Why a name is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum NameError {
    /// The name is empty.
    #[error("must not be empty")]
    Empty,
    /// An ASCII name is longer than this limit.
    #[error("must be at most {0} characters")]
    TooLong(usize),
    /// A UTF-8 name has more bytes than this limit.
    #[error("must be at most {0} bytes")]
    TooManyBytes(usize),
    /// The name has a character outside the allowed set, which the variant's string describes.
    #[error("may hold only {0}")]
    Character(&'static str),
    /// The name is `.` or `..`, which cannot be a segment of a URL path.
    #[error("must not be '.' or '..'")]
    Dots,
    /// The name begins or ends with a space.
    #[error("must not begin or end with a space")]
    SpaceAtEnd,
}

impl SkuName {
    /// Validates `name` with [`check_sku`] and wraps it.
    pub fn new(name: &str) -> Result<Self, NameError> {
        check_sku(name)?;
        Ok(Self(name.into()))
    }

    /// Validates `name` with [`check_sku_text`] and wraps it.
    pub fn of_text(name: &str) -> Result<Self, NameError> {
        check_sku_text(name)?;
        Ok(Self(name.into()))
    }

    /// The name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether version 0.1.0 accepts this name. Other names need [`Level::L1_SHOPS`](crate::Level::L1_SHOPS).
    pub fn is_plain(&self) -> bool {
        check_sku(&self.0).is_ok()
    }
}

impl fmt::Display for SkuName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Checks a plain SKU name, the kind that version 0.1.0 accepts: 1–64 of `A–Z a–z 0–9 . _ -`.
pub fn check_sku(name: &str) -> Result<(), NameError> {
    check_length(name, RELEASED_NAME_BYTES)?;
    if name.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'_' | b'-')) {
        Ok(())
    } else {
        Err(NameError::Character("letters, digits, '.', '_' and '-'"))
    }
}

/// Checks a SKU name: 1–128 bytes of visible text, which may have plain spaces inside. Equal names must have equal bytes, so the caller
/// normalizes the text first (NFC).
pub fn check_sku_text(name: &str) -> Result<(), NameError> {
    match name.len() {
        0 => return Err(NameError::Empty),
        1..=MAX_SKU_BYTES => {}
        _ => return Err(NameError::TooManyBytes(MAX_SKU_BYTES)),
    }
    if !name.chars().all(|c| c == ' ' || !(c.is_whitespace() || c.is_control() || is_ignorable(c))) {
        return Err(NameError::Character("visible characters and plain spaces"));
    }
    if name.starts_with(' ') || name.ends_with(' ') {
        return Err(NameError::SpaceAtEnd);
    }
    if matches!(name, "." | "..") { Err(NameError::Dots) } else { Ok(()) }
}

/// Checks a buyer's name: 1–255 visible ASCII characters. Names of more than 64 need [`Level::L6_SAFEGUARDS`](crate::Level::L6_SAFEGUARDS).
pub fn check_visible(name: &str) -> Result<(), NameError> {
    check_ascii(name, MAX_BUYER_BYTES)
}

/// Checks an idempotency key: 1–255 visible ASCII characters. Keys of more than 64 need [`Level::L1_SHOPS`](crate::Level::L1_SHOPS).
pub fn check_key(key: &str) -> Result<(), NameError> {
    check_ascii(key, MAX_KEY_BYTES)
}

fn check_ascii(name: &str, most: usize) -> Result<(), NameError> {
    check_length(name, most)?;
    if name.bytes().all(|b| b.is_ascii_graphic()) { Ok(()) } else { Err(NameError::Character("visible ASCII characters without spaces")) }
}

fn check_length(name: &str, most: usize) -> Result<(), NameError> {
    match name.len() {
        0 => Err(NameError::Empty),
        length if length <= most => Ok(()),
        _ => Err(NameError::TooLong(most)),
    }
}

/// Whether `c` is invisible, so that two different names could look alike: Unicode's `Default_Ignorable_Code_Point`.
fn is_ignorable(c: char) -> bool {
    matches!(c,
        '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{115f}'..='\u{1160}' | '\u{17b4}'..='\u{17b5}' | '\u{180b}'..='\u{180f}'
        | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{3164}' | '\u{fe00}'..='\u{fe0f}'
        | '\u{feff}' | '\u{ffa0}' | '\u{fff0}'..='\u{fff8}' | '\u{1bca0}'..='\u{1bca3}' | '\u{1d173}'..='\u{1d17a}'
        | '\u{e0000}'..='\u{e0fff}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sku_may_have_any_visible_text_as_its_name() {
        for name in ["tee", "Tee größer", "T-Shirt / L (2. Wahl)", "茶 100 g", "a  b", "...", &"x".repeat(128)] {
            assert_eq!(check_sku_text(name), Ok(()), "{name:?}");
        }
        let hidden = Err(NameError::Character("visible characters and plain spaces"));
        let wrong = [
            ("", Err(NameError::Empty)),
            (&*"é".repeat(65), Err(NameError::TooManyBytes(128))),
            (" tee", Err(NameError::SpaceAtEnd)),
            ("tee ", Err(NameError::SpaceAtEnd)),
            (" ", Err(NameError::SpaceAtEnd)),
            (".", Err(NameError::Dots)),
            ("..", Err(NameError::Dots)),
            ("a\tb", hidden),
            ("a\nb", hidden),
            ("a\u{a0}b", hidden),
            ("a\u{200b}b", hidden),
            ("\u{feff}tee", hidden),
        ];
        for (name, error) in wrong {
            assert_eq!(check_sku_text(name), error, "{name:?}");
        }
    }

    #[test]
    fn plain_names_are_those_of_the_first_release() {
        let of_text = |name: &str| SkuName::of_text(name).expect("a name");
        assert!(of_text("tee_1.x-L").is_plain() && of_text(&"x".repeat(64)).is_plain());
        assert!(!of_text("a b").is_plain() && !of_text("té").is_plain() && !of_text(&"x".repeat(65)).is_plain());
    }

    #[test]
    fn keys_and_buyers_have_up_to_255_characters() {
        let long = "k".repeat(MAX_KEY_BYTES);
        assert_eq!((check_key(&long), check_visible(&long)), (Ok(()), Ok(())));
        assert_eq!(check_visible(&format!("{long}b")), Err(NameError::TooLong(255)));
        assert_eq!(check_key(&format!("{long}k")).unwrap_err().to_string(), "must be at most 255 characters");
    }
}
