//! The name of an order's buyer, stored inline if it is short. This saves allocations: every node keeps a held order both in the state
//! and in its event.

use std::fmt;
use std::ops::Deref;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Longest name that is stored inline. That is enough for a UUID with a prefix, and makes a `BuyerName` 48 bytes large.
const SHORT_BYTES: usize = 46;

/// A buyer's name. It is serialized as a plain string.
#[derive(Clone, PartialEq, Eq)]
pub struct BuyerName(Stored);

/// The bytes of a name, inline or on the heap. The name's length determines the variant, and unused inline bytes are zero. So the derived
/// comparison treats equal names as equal.
#[derive(Clone, PartialEq, Eq)]
enum Stored {
    Short { bytes: [u8; SHORT_BYTES], len: u8 },
    Long(Box<str>),
}

impl BuyerName {
    /// The name's bytes. Faster than dereferencing to `str`, which validates UTF-8 each time.
    #[inline]
    pub fn as_bytes(&self) -> &[u8] {
        match &self.0 {
            Stored::Short { bytes, len } => &bytes[..usize::from(*len)],
            Stored::Long(text) => text.as_bytes(),
        }
    }
}

impl From<&str> for BuyerName {
    #[inline]
    fn from(text: &str) -> Self {
        match u8::try_from(text.len()) {
            Ok(len) if text.len() <= SHORT_BYTES => {
                let mut bytes = [0; SHORT_BYTES];
                bytes[..text.len()].copy_from_slice(text.as_bytes());
                Self(Stored::Short { bytes, len })
            }
            _ => Self(Stored::Long(text.into())),
        }
    }
}

impl From<String> for BuyerName {
    fn from(text: String) -> Self {
        text.as_str().into()
    }
}

impl Default for BuyerName {
    fn default() -> Self {
        "".into()
    }
}

impl Deref for BuyerName {
    type Target = str;

    fn deref(&self) -> &str {
        std::str::from_utf8(self.as_bytes()).unwrap_or_else(|_| unreachable!("a name is made of a text"))
    }
}

impl fmt::Debug for BuyerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&**self, f)
    }
}

impl fmt::Display for BuyerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self)
    }
}

impl Serialize for BuyerName {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self)
    }
}

impl<'de> Deserialize<'de> for BuyerName {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(Self::from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec;

    #[test]
    fn a_name_of_any_length_is_its_text() {
        assert_eq!(size_of::<BuyerName>(), SHORT_BYTES + 2);
        for text in (0..300).flat_map(|count| ["x".repeat(count), "é".repeat(count)]) {
            let name = BuyerName::from(text.as_str());
            assert_eq!(matches!(name.0, Stored::Short { .. }), text.len() <= SHORT_BYTES);
            assert_eq!((&*name, name.to_string(), format!("{name:?}")), (&*text, text.clone(), format!("{text:?}")));
            assert_eq!(codec::encode(&name), codec::encode(&text));
            assert_eq!(codec::decode::<BuyerName>(&codec::encode(&text)).unwrap(), name);
        }
    }
}
