//! Names of keys: `shop-web.1` is the first key that `shop-web` got.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

use crate::limits::MAX_HOLDER_BYTES;

/// Holder of the keys that `holdfast key root` makes. Nobody else may have the name.
pub(crate) const ROOT: &str = "root";

/// The part of a key that is no secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyName {
    name: String,
    number: u64,
}

/// The text is no name of a key's holder.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("write 1 to {MAX_HOLDER_BYTES} small letters, digits, hyphens and underscores, beginning with a letter or digit")]
pub struct BadName;

impl KeyName {
    /// Key `number` of the holder `name`.
    pub fn new(name: &str, number: u64) -> Result<Self, BadName> {
        let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
        let fits = (1..=MAX_HOLDER_BYTES).contains(&name.len())
            && name.bytes().all(|byte| is_plain(byte) || matches!(byte, b'-' | b'_'))
            && name.bytes().next().is_some_and(is_plain);
        if fits { Ok(Self { name: name.to_owned(), number }) } else { Err(BadName) }
    }

    /// The key that `holdfast key root` makes. It ends at `until`, in seconds since 1970.
    pub fn root(until: u64) -> Self {
        Self { name: ROOT.to_owned(), number: until }
    }
}

impl fmt::Display for KeyName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.name, self.number)
    }
}

impl FromStr for KeyName {
    type Err = BadName;

    fn from_str(text: &str) -> Result<Self, BadName> {
        let (name, number) = text.split_once('.').ok_or(BadName)?;
        let read = Self::new(name, number.parse().map_err(|_| BadName)?)?;
        // A key has one name: no sign and no leading zero.
        if read.to_string() == text { Ok(read) } else { Err(BadName) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_read_as_it_is_written() {
        for text in ["shop-web.1", "a.0", "7_x.18446744073709551615"] {
            assert_eq!(text.parse::<KeyName>().unwrap().to_string(), text);
        }
        let long = format!("{}.1", "x".repeat(MAX_HOLDER_BYTES + 1));
        for bad in ["", "shop-web", "shop-web.", ".1", "shop-web.01", "shop-web.+1", "Shop.1", "-a.1", "a b.1", "a.1.2", "ä.1", &long] {
            assert_eq!(bad.parse::<KeyName>(), Err(BadName), "{bad}");
        }
    }
}
