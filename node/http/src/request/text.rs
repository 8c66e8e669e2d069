//! Text that people see as equal has equal bytes: a keyboard and a spreadsheet may write the same umlaut as one character or as two.

use std::borrow::Cow;

use holdfast_inventory::{NameError, check_sku, check_sku_text};
use unicode_normalization::{UnicodeNormalization, is_nfc};

/// The text in its normal form (NFC).
pub(crate) fn normalized(text: &str) -> Cow<'_, str> {
    if text.is_ascii() || is_nfc(text) { Cow::Borrowed(text) } else { Cow::Owned(text.nfc().collect()) }
}

/// Checks the name of a SKU, and returns it as the state has it: equal texts have equal bytes (NFC).
pub(crate) fn normal(name: &str) -> Result<Cow<'_, str>, NameError> {
    // Most names are plain, and an order checks each of its names.
    if check_sku(name).is_ok() {
        return Ok(Cow::Borrowed(name));
    }
    let name = normalized(name);
    check_sku_text(&name).map(|()| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_texts_are_one_name() {
        assert_eq!(normal("Tee gro\u{308}\u{df}er").as_deref(), Ok("Tee gr\u{f6}\u{df}er"));
        for same in ["tee-m", "BLK/42 EU", "gr\u{f6}\u{df}er", "100 % #5"] {
            assert!(matches!(normal(same), Ok(Cow::Borrowed(name)) if name == same), "{same}");
        }
        for bad in ["", " a", "a\tb", &"x".repeat(129)] {
            assert!(normal(bad).is_err(), "{bad}");
        }
        assert!(normal("..").is_ok(), "0.1.0 created such SKUs; `SkuName::of_text` refuses new ones");
    }
}
