//! Interns strings: each buyer, idempotency key and order id is stored once, and referred to by a small number.

use std::collections::HashMap;
use std::sync::Arc;

/// An interned string: its number in `Names`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name(u32);

/// All names. Takes about 100 bytes for each, plus its text.
#[derive(Clone, Debug, Default)]
pub struct Names {
    known: HashMap<Arc<str>, Name>,
    texts: Vec<Arc<str>>,
}

impl Names {
    /// The number of `text`, the same every time.
    ///
    /// # Panics
    /// With more than 2^32 names.
    #[allow(clippy::expect_used, reason = "2^32 names are 400 GB")]
    pub fn number(&mut self, text: &str) -> Name {
        if let Some(name) = self.known.get(text) {
            return *name;
        }
        let name = Name(u32::try_from(self.texts.len()).expect("fewer than 2^32 names"));
        let text: Arc<str> = text.into();
        self.texts.push(Arc::clone(&text));
        self.known.insert(text, name);
        name
    }

    /// The text of a name; `?` if it is from other [`Names`].
    pub fn text(&self, name: Name) -> &str {
        self.texts.get(name.0 as usize).map_or("?", |text| text)
    }
}
