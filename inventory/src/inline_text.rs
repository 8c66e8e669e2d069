//! A text that is stored inline if it is short: a buyer's name, a reference, metadata or a payment id. A purchase's texts pass through its
//! request, its hold and its events, and so need neither an allocation nor a reference count.

use std::borrow::Cow;
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Longest text that is stored inline. That is enough for a UUID with a prefix, and makes an `InlineText` 48 bytes large.
const SHORT_BYTES: usize = 46;

/// An immutable text whose clones allocate nothing. It is serialized as a plain string.
///
/// Dereferencing it to `str` validates its UTF-8 each time. Its own methods do not.
#[derive(Clone, PartialEq, Eq)]
pub struct InlineText(Stored);

/// A buyer's name.
pub type BuyerName = InlineText;

/// The bytes of a text, inline or on the heap. The text's length determines the variant, and unused inline bytes are zero. So the derived
/// comparison treats equal texts as equal.
#[derive(Clone, PartialEq, Eq)]
enum Stored {
    Short { bytes: [u8; SHORT_BYTES], len: u8 },
    Long(Arc<str>),
}

impl InlineText {
    /// The text's bytes.
    #[inline]
    pub fn as_bytes(&self) -> &[u8] {
        match &self.0 {
            Stored::Short { bytes, len } => &bytes[..usize::from(*len)],
            Stored::Long(text) => text.as_bytes(),
        }
    }

    /// The text's length in bytes.
    #[inline]
    pub fn len(&self) -> usize {
        self.as_bytes().len()
    }

    /// Whether the text has no bytes.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.as_bytes().is_empty()
    }

    /// The text that these bytes encode. None unless they are UTF-8. The test for ASCII is several times faster than that for UTF-8.
    #[inline]
    pub(crate) fn from_utf8(bytes: &[u8]) -> Option<Self> {
        if bytes.len() <= SHORT_BYTES && bytes.is_ascii() { Self::short(bytes) } else { std::str::from_utf8(bytes).ok().map(Self::from) }
    }

    /// None if `text` is too long. It must be UTF-8.
    #[inline]
    fn short(text: &[u8]) -> Option<Self> {
        let mut bytes = [0; SHORT_BYTES];
        bytes.get_mut(..text.len())?.copy_from_slice(text);
        Some(Self(Stored::Short { bytes, len: u8::try_from(text.len()).ok()? }))
    }
}

impl From<&str> for InlineText {
    #[inline]
    fn from(text: &str) -> Self {
        Self::short(text.as_bytes()).unwrap_or_else(|| Self(Stored::Long(text.into())))
    }
}

impl From<String> for InlineText {
    fn from(text: String) -> Self {
        text.as_str().into()
    }
}

impl From<Cow<'_, str>> for InlineText {
    #[inline]
    fn from(text: Cow<'_, str>) -> Self {
        Self::from(&*text)
    }
}

impl Default for InlineText {
    fn default() -> Self {
        "".into()
    }
}

impl Deref for InlineText {
    type Target = str;

    #[inline]
    fn deref(&self) -> &str {
        match &self.0 {
            Stored::Short { .. } => std::str::from_utf8(self.as_bytes()).unwrap_or_else(|_| unreachable!("it is made of a text")),
            Stored::Long(text) => text,
        }
    }
}

impl fmt::Debug for InlineText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&**self, f)
    }
}

impl fmt::Display for InlineText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self)
    }
}

impl Serialize for InlineText {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self)
    }
}

impl<'de> Deserialize<'de> for InlineText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(Self::from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec;

    #[test]
    fn it_is_its_text_at_any_length() {
        assert_eq!(size_of::<InlineText>(), SHORT_BYTES + 2);
        for text in (0..300).flat_map(|count| ["x".repeat(count), "é".repeat(count)]) {
            let inline = InlineText::from(text.as_str());
            assert_eq!(matches!(inline.0, Stored::Short { .. }), text.len() <= SHORT_BYTES);
            assert_eq!((&*inline, inline.to_string(), format!("{inline:?}")), (&*text, text.clone(), format!("{text:?}")));
            assert_eq!((inline.len(), inline.is_empty()), (text.len(), text.is_empty()));
            assert_eq!(codec::encode(&inline), codec::encode(&text));
            assert_eq!(codec::decode::<InlineText>(&codec::encode(&text)).unwrap(), inline);
            assert_eq!(InlineText::from_utf8(text.as_bytes()), Some(inline));
            let mut cut = text.into_bytes();
            cut.push(0xc3);
            assert_eq!(InlineText::from_utf8(&cut), None);
        }
    }
}
